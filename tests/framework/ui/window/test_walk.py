"""What a person sees of a run while walking through it."""

import re
import sys
from difflib import SequenceMatcher

import pytest

from emulators.engine.scenarios.network import Network
from emulators.execution.runs.run import EXERCISES, RunConfig
from emulators.views.visualization.block_tree import Block, assign_rows
from tests.exercise_runs import SOLUTIONS
from tests.framework.command_line import command
from tests.framework.ui.window.window_helpers import (
    TALK,
    Heard,
    config,
    counts_messages,
    names_line,
    settled,
    started,
    without_durations,
)
from tests.framework.views.visualization.sentence_facts import list_numbers


def state(device):
    return {line.name: line.text for line in device.state if not line.depth}


def changed(device):
    """Return the former values of the attributes that a step has changed."""
    lines = [(device.state[change.line], change.before) for change in device.changed]
    return {line.name: before for line, before in lines if not line.depth}


def words(sentence):
    return "".join(part.text for part in sentence)


class Shown:
    """A session that has done what it is asked for, and what it has said."""

    def __init__(self, session):
        self.session = session
        self.noted = Heard(session.noted)
        self.failed = Heard(session.failed)

    @property
    def snapshot(self):
        return self.session.snapshot

    @property
    def events(self):
        return self.session.events

    def do(self, move, *arguments, times=1):
        for _ in range(times):
            self.session.request(move, *arguments)
            settled(self.session)


@pytest.fixture
def walk(app):
    """Begin to walk through runs."""
    made = []

    def walk(config):
        made.append(started(config))
        return Shown(made[-1])

    yield walk
    for session in made:
        assert session.close()


@pytest.fixture
def begin(walk, tmp_path):
    return lambda source=TALK, **options: walk(config(tmp_path, source, **options))


@pytest.fixture
def shown(begin):
    return begin()


def test_a_step_is_one_message_and_names_what_it_changed(begin):
    shown = begin(TALK.replace("self.leader = None", "self.leader = None; self.friend = object()"))
    shown.do("step")
    assert [event.kind for event in shown.snapshot.events] == ["round", "send"]
    while shown.events[-1].kind != "receive":
        shown.do("step")
    receiver = shown.snapshot.devices[shown.events[-1].device]
    assert changed(receiver) == {"heard": "0", "leader": "None"}  # `friend` is what it was
    assert state(receiver)["heard"] == "1"


def test_what_is_printed_is_that_up_to_where_the_run_stands(shown):
    def lines():
        return without_durations(shown.snapshot.output).splitlines()

    shown.do("finish")
    everything = lines()
    assert sum("is done" in line for line in everything) == 3
    assert "heard 4" in everything
    assert counts_messages(shown.snapshot.output, sent=15)
    shown.do("back")
    assert "heard" not in shown.snapshot.output
    shown.do("go_to", 3)
    assert lines() == []
    shown.do("finish")
    assert lines() == everything


def test_a_run_stops_where_a_breakpoint_becomes_true_and_not_at_once_again(shown, snapshot):
    shown.session.request("add_breakpoint", "round 3")
    shown.do("run", 0)
    assert list_numbers(shown.snapshot.step.detail) == [3]
    assert shown.noted.values == snapshot
    shown.do("run", 0)
    assert shown.snapshot.ended


@pytest.mark.slow
def test_running_until_a_device_is_in_a_state(shown, snapshot):
    shown.do("run_until", "device[2].leader == 1")
    assert state(shown.snapshot.devices[2])["leader"] == "1"
    shown.do("run_until", "device[2].leader == 1")
    assert shown.noted.values[-1] == snapshot(name="already true")
    shown.do("run_until", "device[2].leeder == 1")
    assert "leader" in shown.failed.values[-1]
    assert shown.failed.values[-1] == snapshot(name="misspelled")
    shown.do("run_until", "device[2].leader == 7")
    assert shown.snapshot.ended
    assert shown.noted.values[-1] == snapshot(name="never true")


@pytest.mark.slow
def test_the_next_event_of_a_device(shown):
    for _ in range(4):
        shown.do("run_to_device_event", 1)
        assert shown.events[-1].device == 1


def test_going_back_is_exact_though_the_file_was_broken_until_a_restart(shown, tmp_path):
    shown.do("step", times=5)
    before = list(shown.events)
    config(tmp_path, "class Talker(")  # half a file is saved
    shown.do("back")
    shown.do("step")
    assert shown.events == before
    shown.do("restart", False)
    shown.do("step")
    assert [names_line(told, "exercise1.py", 1) for told in shown.failed.values] == [True]
    assert shown.events[:-1] == before  # The old run has gone on.
    config(tmp_path, TALK.replace("range(5)", "range(1)"))
    shown.do("step")
    shown.do("back")


def test_texts_that_would_raise_are_never_asked_for_and_looks_come_from_the_file(begin):
    source = TALK.replace('return f"Hello', 'raise ValueError(1); return f"').replace(
        "self.leader = None", "self.leader = Bad()"
    )
    shown = begin(
        source
        + """
    def appearance(self):
        if self.index == 2: raise ValueError('none')
        return {'text': self.index * 11, 'color': 'red', 'shape': 'square'}

class Bad(int):
    def __repr__(self):
        return 1 / 0
    __str__ = __repr__
"""
    )
    shown.do("step")
    assert shown.events[-1].text == "Hello(text=0)"
    devices = shown.snapshot.devices
    assert state(devices[0])["leader"] == "0"
    assert (devices[1].text, devices[1].color, devices[1].shape) == ("11", "red", "square")
    assert re.search(r"appearance.*none", devices[2].text)


def test_the_docstring_of_appearance_explains_the_text_beside_a_device(begin):
    appearance = """
    def appearance(self):
        "H is what a device has heard."
        return {"text": f"{self.heard}H"}
"""
    session = begin(TALK + appearance)
    assert session.snapshot.devices[0].legend == "H is what a device has heard."


@pytest.mark.slow
def test_a_snapshot_tells_of_the_topology_and_of_partitions(begin):
    plain = begin().snapshot.step.network
    assert (plain.edges, len(plain.places), plain.splits) == (None, 3, ())
    split = {"groups": "halves", "start": 2, "heal": 4}
    shown = begin(network=Network.parse({"topology": "line", "partition": [split]}))
    assert shown.snapshot.step.network.edges == ((0, 1), (1, 2))
    assert shown.snapshot.step.network.places == ((0.0, 0.5), (0.5, 0.5), (1.0, 0.5))
    seen = set()
    while not shown.snapshot.ended:
        seen.add(shown.snapshot.step.network.splits)
        shown.do("step")
    assert seen == {(), (((0,), (1, 2)),)}
    texts = [row.text for row in shown.events if row.kind in ("partition", "heal")]
    assert texts == ["0 | 1 2", "0 | 1 2"]


def test_what_a_run_prints_is_kept_and_what_others_print_meanwhile_is_passed_on(shown, capsys):
    shown.session.moved.connect(lambda snapshot: print("passed on"))
    shown.do("finish")
    assert set(capsys.readouterr().out.splitlines()) == {"passed on"}
    assert "passed on" not in shown.snapshot.output
    assert "is done" in shown.snapshot.output
    assert sys.stdout.writable()


@pytest.mark.slow
def test_a_grant_is_told_with_the_entry_that_follows_from_it(walk, snapshot):
    shown = walk(RunConfig(4, "Centralised", "stepping", 3, seed=1))
    shown.do("run_until", "kind == 'receive' and receiver != 0")
    step = shown.snapshot.step
    assert "inside" in step.devices[step.actor].flags
    assert list_numbers(words(step.sentence)) == [step.actor]
    assert words(step.sentence) == snapshot
    assert changed(step.devices[step.actor]) == {"granted": "False"}


CHANGING = """
import enum
from emulators.Device import Device
from emulators.MessageStub import MessageStub
State = enum.Enum("State", ["WANTED", "HELD"])

class Talker(Device):
    def run(self):
        self._rn = OLD
        self.medium.send(MessageStub(self.index, self.index))
        self.medium.wait_for_next_round()
        self._rn = NEW
        self.medium.receive()
"""


@pytest.mark.parametrize(
    ("old", "new"),
    [
        pytest.param("1", "2", id="number"),
        pytest.param("State.WANTED", "State.HELD", id="enum"),
        pytest.param("[1, 2, 3, 4, 5]", "[1, 9, 3, 4, 5]", id="item"),
        pytest.param("[]", "[4]", id="first item"),
        pytest.param("['first one']", "['first one', 'second']", id="further item"),
    ],
)
def test_a_change_is_said_in_short(begin, old, new, snapshot):
    shown = begin(CHANGING.replace("OLD", old).replace("NEW", new), devices=2)
    shown.do("step", times=3)
    assert shown.snapshot.devices[0].changes == snapshot


def test_the_longest_chain_is_in_the_first_row_and_a_fork_below_it():
    tree = [Block("a", "", 0, -1), Block("b", "a", 1, 0), Block("c", "a", 1, 2, (2,))]
    assert assign_rows([*tree, Block("d", "c", 2, 0, (0,))]) == {"a": 0, "c": 0, "d": 0, "b": 1}


@pytest.mark.sampled(every=8)
@pytest.mark.parametrize(
    ("lecture", "algorithm", "devices", "seen"),
    [
        (8, "GfsNetwork", 6, lambda shown: shown.devices[0].name == "master 0"),
        (
            2,
            "RipCommunication",
            5,
            lambda shown: (0, 2) not in shown.network.edges and len(shown.network.edges) == 4,
        ),
        (8, "GfsNetwork", 6, lambda shown: shown.devices[1].name == "chunk server 1"),
        (
            8,
            "GfsNetwork",
            6,
            lambda shown: shown.network.places[0][1] < shown.network.places[1][1],
        ),
        (11, "ChordNetwork", 5, lambda shown: len(set(shown.network.places)) == 5),
        (16, "Sanders", 5, lambda shown: shown.devices[0].color == "green"),
        (16, "Sanders", 9, lambda shown: shown.network.places[3] == (0.5, 0.0)),  # its matrix
        (10, "BlockchainNetwork", 4, lambda shown: shown.blocks[0].holders == (0, 2)),
        (13, "Bank", 5, lambda shown: shown.devices[4].label == "M"),
    ],
)
def test_a_lecture_has_its_own_picture(walk, lecture, algorithm, devices, seen):
    assert seen(walk(RunConfig(lecture, algorithm, "stepping", devices, seed=1)).snapshot.step)


@pytest.mark.slow
def test_a_violation_is_shown_beside_a_run_in_which_a_message_comes_later(walk, tmp_path):
    source = (EXERCISES / "exercise4.py").read_text(encoding="utf-8")
    wrong = source.replace("if self._state == State.HELD or (", "if (")  # who is inside grants
    (tmp_path / "exercise4.py").write_text(wrong, encoding="utf-8")
    config = RunConfig(
        *(4, "RicartAgrawala", "stepping", 3, 1), exercises=tmp_path, checks=("mutual_exclusion",)
    )
    shown = walk(config)
    compared = Heard(shown.session.compared)
    shown.do("finish")
    assert not shown.snapshot.lights[0].holds
    shown.do("avoid_violation")
    ((left_title, right_title, left, right),) = compared.values
    assert shown.noted.values
    assert list_numbers(f"{left_title} {right_title}") == [
        branch.number for branch in shown.snapshot.branches
    ]
    assert left != right


def find_longest_shared_text(first, second):
    match = SequenceMatcher(None, first, second, autojunk=False).find_longest_match()
    return first[match.a : match.a + match.size]


@pytest.mark.slow
def test_a_saved_counterexample_is_compared_with_the_order_that_explore_names(walk, tmp_path):
    named = ("--lecture", 4, "--algorithm", "Maekawa", "--devices", 2, "--strategy", "bfs")
    printed = command("explore", *named, "--save", tmp_path / "run").out
    shown = walk(RunConfig(0, "PingPong", "stepping", seed=1))
    compared = Heard(shown.session.compared)
    shown.do("open", str(tmp_path / "run"))
    shown.do("avoid_violation")
    ((_, _, left, right),) = compared.values
    note = shown.noted.values[-1]
    # The window and the command put different words around the same description of the order.
    order = find_longest_shared_text(note, printed)
    assert len(order) > len(note) / 2
    assert list_numbers(order) == list_numbers(note) != []
    assert [any(row.kind == "enter" for row in rows) for rows in (left, right)] == [False, True]


@pytest.fixture
def told(walk):
    def told(algorithm, steps, seed=5, **options):
        """Return the headlines by step."""
        shown = walk(RunConfig(4, algorithm, "stepping", 3, seed=seed, **options))
        found = {}
        for step in range(1, steps + 1):
            shown.do("step")
            found[step] = words(shown.snapshot.step.sentence)
        return found

    return told


def test_an_answer_is_told_with_its_reason(told, snapshot):
    found = told("RicartAgrawala", 9, seed=2)
    assert [found[7], found[9]] == snapshot(name="answers")
    # Nobody has got anything yet, so these have no reason.
    assert [found[step] for step in range(1, 5)] == snapshot(name="requests")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("algorithm", "step"),
    [
        ("RicartAgrawala", 23),
        ("RicartAgrawala", 24),
        ("SuzukiKasami", 3),
        ("Maekawa", 9),
        ("TokenRing", 2),
        ("Pinger", 4),  # has no reason
    ],
)
def test_a_device_that_does_not_answer_says_why(told, algorithm, step, snapshot):
    assert told(algorithm, step, synchronous=False)[step] == snapshot


def test_the_reason_is_that_of_the_program(told, tmp_path, snapshot):
    (tmp_path / "exercise4.py").write_text(
        """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Shy(Device):
    def run(self):
        self.tired = self.index == 1
        self.medium.send(MessageStub(self.index, (self.index + 1) % 3))
        while True:
            message = self.medium.wait_for_message()
            print("a line that decides nothing")
            if self.tired:
                continue
            self.medium.send(MessageStub(self.index, message.source))
""",
        encoding="utf-8",
    )
    headlines = told("Shy", 8, exercises=tmp_path).values()
    reasons = [headline for headline in headlines if "tired" in headline]
    assert reasons
    assert reasons[0] == snapshot


@pytest.mark.slow
def test_a_recording_opens_with_its_own_program_or_asks_for_it(walk, tmp_path):
    shown = walk(RunConfig(1, "Gossip", "stepping", 3, seed=1))
    missing = Heard(shown.session.program_missing)
    opened = Heard(shown.session.opened)
    mine = tmp_path / "exercise1.py"
    mine.write_text(f"{(SOLUTIONS / mine.name).read_text('utf-8')}# mine", encoding="utf-8")
    for name, place in (("solution", SOLUTIONS), ("mine", tmp_path)):
        command(
            "--lecture",
            1,
            "--algorithm",
            "Gossip",
            "--exercises",
            place,
            "--record",
            tmp_path / name,
        )
    shown.do("open", str(tmp_path / "solution"))
    assert (missing.values, opened.values[-1].exercises) == ([], SOLUTIONS)
    shown = walk(RunConfig(1, "Gossip", "stepping", 3, seed=1))
    missing = Heard(shown.session.program_missing)
    opened = Heard(shown.session.opened)
    shown.do("open", str(tmp_path / "mine"))
    assert (missing.values, opened.values) == ([str(tmp_path / "mine")], [])
    shown.do("open", str(tmp_path / "mine"), str(mine))
    assert opened.values[-1].exercises == mine
