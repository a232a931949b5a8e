"""A value reads the same in every report, and two values that differ never look alike."""

import json

import pytest

from emulators.engine.events.differences import format_pair
from emulators.engine.events.error_text import format_error
from emulators.engine.events.value_text import format_value
from emulators.engine.inspection.attributes import LABEL_BY_CLASS
from emulators.execution.properties.linearizability.history import History
from emulators.execution.properties.textbook.consensus import Agreement
from tests.framework.command_line import command

PROGRAM = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub
from emulators.requests import request


class Plain:
    def __init__(self, n):
        self.n = n


class Own(Plain):
    def __repr__(self):
        return "mine"


class Note(MessageStub):
    def __str__(self):
        return "my note"


class Node(Device):
    def run(self):
        self.price = 0.1 + 0.2
        if self.index == 0:
            self.medium.send(Note(0, 1))
        else:
            {statement}
"""


class Entry:
    def __init__(self, term):
        self.term = term


class Refused(Exception):
    def __str__(self):
        return "not the leader"


def program_options(tmp_path, statement):
    path = tmp_path / "node.py"
    path.write_text(PROGRAM.format(statement=statement), encoding="utf-8")
    return "--file", path, "--algorithm", "Node", "--devices", 2


@pytest.mark.parametrize("name", ["run", "explore", "stress"])
def test_every_command_shows_the_objects_in_an_exception_by_their_fields(name, tmp_path):
    answer = command(name, *program_options(tmp_path, "assert False, {Plain(1): Own(2)}"))
    assert "AssertionError: {Plain(n=1): Own(n=2)}" in answer.out.splitlines()[-1]
    assert "0x" not in answer.out + answer.err


@pytest.mark.parametrize(
    ("statement", "shown", "recorded"),
    [
        ("{}[Own(1)]", "KeyError: Own(n=1)", "KeyError: mine"),
        ("request(self, Note(1, 0), 1)", "received Note, which", "received my note, which"),
        ("self.medium.send(Note(1, Own(1)))", "device Own(n=1), which", "device mine, which"),
        ("self.medium.log([Own(1)])", "Device 1: [Own(n=1)]", '"s":"[mine]"'),
        ("self.medium.log(f'has {Plain(1)}')", "Device 1: has Plain\n", '"s":"has Plain"'),
        ("assert self.price == 0.3", "price = 0.30000000000000004", "AssertionError"),
    ],
)
def test_a_report_formats_what_a_recording_stores_as_str(statement, shown, recorded, tmp_path):
    options = program_options(tmp_path, statement)
    recording = tmp_path / "run.jsonl"
    answer = command(*options, "--record", recording)
    assert shown in answer.out + answer.err
    assert recorded in recording.read_text(encoding="utf-8")
    replay = command("--replay", recording, "--file", tmp_path / "node.py", "--json")
    assert not json.loads(replay.out)["departure"]


@pytest.mark.parametrize(
    ("error", "text"),
    [
        (KeyError("x"), "KeyError: 'x'"),
        (KeyError(3), "KeyError: 3"),
        (ValueError(), "ValueError"),
        (ValueError("too old", Entry(1)), "ValueError: ('too old', Entry(term=1))"),
        (ValueError(f"{Entry(1)!r} is not in list"), "ValueError: Entry is not in list"),
        (AssertionError((0.1 + 0.2, 0.3)), "AssertionError: (0.30000000000000004, 0.3)"),
        (Refused(Entry(1)), "Refused: not the leader"),
    ],
)
def test_an_exception_is_shown_without_addresses(error, text):
    assert format_error(error) == text


@pytest.mark.parametrize(
    ("first", "second", "endings"),
    [
        (1 / 3, 0.5, ("0.333333", "0.5")),
        (0.1 + 0.2, 0.1 + 0.2, ("0.3", "0.3")),
        (1.0000001, 1, ("1.0000001", "1")),
        ([0.1 + 0.2], [0.3], ("[0.30000000000000004]", "[0.3]")),
        ([0] * 99 + [1], [0] * 100, ("in all] ([99] is 1)", "in all] ([99] is 0)")),
        (Entry("a" * 99 + "b"), Entry("a" * 100), ("(term[99:] is 'b')", "(term[99:] is 'a')")),
        (dict.fromkeys(range(99), 0), dict.fromkeys(range(99), 0) | {50: 1}, ("is 0)", "is 1)")),
    ],
)
def test_a_pair_shows_a_difference_that_rounding_or_shortening_would_hide(first, second, endings):
    first_text, second_text = format_pair(first, second)
    assert first_text.endswith(endings[0])
    assert second_text.endswith(endings[1])


@pytest.mark.slow
def test_two_values_that_contain_themselves_can_be_compared():
    first = []
    second = []
    first += [first] * 9
    second += [second] * 9
    assert format_pair(first, second) == (format_value(first), format_value(second))


def test_a_label_is_exact_if_the_report_is(monkeypatch):
    monkeypatch.setitem(LABEL_BY_CLASS, Entry, "Term {term}")
    assert format_value(Entry(0.1 + 0.2), exact=True) == "Term 0.30000000000000004"


def test_disagreement_shows_the_decisions_as_the_devices_passed_them():
    agreement = Agreement()
    for device, price in enumerate([0.3, 0.1 + 0.2]):
        agreement.on_call(("call", 0, device, ("consensus_reached", {"prices": [price]})))
    assert agreement.violation.reason == (
        "device 1 decides {'prices': [0.30000000000000004]}, "
        "but device 0 has decided {'prices': [0.3]}"
    )


def test_an_operation_shows_its_argument_and_its_result_by_their_fields():
    history = History()
    history.invoke(0, "swap", {"entry": Entry(1)}, key="x")
    assert str(history.respond(0, Entry(2))) == "swap x {'entry': Entry(term=1)} -> Entry(term=2)"
