"""Other programs read Mermaid, ShiViz and CSV files, so none of these texts may ever change."""

import pytest

from emulators.engine.events.model import EVENT_KINDS
from emulators.MessageStub import MessageStub
from emulators.support.base.errors import Failure, Unresponsive
from emulators.views.export.event_table import build_event_table
from emulators.views.export.formats import write_export
from emulators.views.export.frozen_text import FrozenTexts
from emulators.views.export.repeated_run import load_recorded_data
from emulators.views.export.text_formats import format_table_event
from emulators.views.visualization.description import EventRow
from tests.framework.command_line import command, write_exercise


class Vote(MessageStub):
    pass


def envelope(cls=Vote, serial=1, **fields):
    return (0, serial, 0, 1, cls, {"_source": 0, "_destination": 1, **fields}, False, 0)


def exported(*events):
    """Return the text and the sentence of the last of some events."""
    texts = FrozenTexts()
    rows = []
    for kind, device, subject in events:
        texts.add((kind, 0, device, subject))
        row_kind = "respond" if kind == "refuse" else kind
        is_message = isinstance(subject, tuple) and len(subject) == len(envelope())
        route = {}
        if is_message:
            _, serial, *_ = subject
            route = {"message": serial, "source": 0, "destination": 1}
        rows.append(EventRow(len(rows), row_kind, 0, device, text="for people", **route))
    rows = list(texts.reword(rows))
    table = build_event_table(rows, devices=2)
    return rows[-1].text, format_table_event(table, table["events"][-1])


VOTE = envelope(value=5)
FAILURE = Failure(0, "", "reworded", recorded_problem="no way")
CASES = [
    ("send", 0, VOTE, "Vote 5", "Device 0 sends Vote 5 to device 1"),
    ("receive", 1, VOTE, "Vote 5", "Device 1 receives Vote 5 from device 0"),
    ("undeliverable", 0, VOTE, "Vote 5", "Vote 5 from device 0 is addressed to nobody"),
    ("lose", 1, VOTE, "Vote 5", "Vote 5 from device 0 to device 1 is lost"),
    ("duplicate", 1, VOTE, "Vote 5", "Vote 5 from device 0 to device 1 is duplicated"),
    ("delay", 1, VOTE, "Vote 5", "Vote 5 from device 0 to device 1 is delayed"),
    ("corrupt", 1, VOTE, "Vote 5", "Vote 5 from device 0 to device 1 is altered in transit"),
    ("ask", 0, None, "", "Device 0 wants to enter the critical section"),
    ("enter", 0, None, "", "Device 0 enters the critical section"),
    ("leave", 0, None, "", "Device 0 leaves the critical section"),
    ("cut", 0, 2, "2", "Device 0 records its state for snapshot 2"),
    ("log", 0, "two\nlines", "two lines", "Device 0: two lines"),
    ("invoke", 0, ("put", 1.0, "x"), "put x 1.0", "Device 0 asks: put x 1.0"),
    ("respond", 0, 2.0, "2.0", "Device 0's 2.0"),
    ("respond", 0, "", "''", "Device 0's ''"),
    ("respond", 0, None, "", "Device 0's "),
    ("refuse", 0, "busy", "refused", "Device 0's refused"),
    ("todo", 0, ("vote", "a.py", 3), "vote", "Not implemented yet: vote"),
    ("end", 0, None, "", "Device 0 has finished"),
    ("fail", 0, FAILURE, "no way", "Device 0 fails: no way"),
    ("fail", None, FAILURE, "no way", "No way"),
    ("crash", 0, None, "", "Device 0 crashes"),
    ("restart", 0, None, "", "Device 0 restarts"),
    ("pause", 0, "3 times slower", "3 times slower", "Device 0 pauses"),
    ("resume", 0, None, "", "Device 0 resumes"),
    ("timeout", 0, None, "", "Device 0 times out early"),
    ("switch", 0, "a to b", "a to b", "Device 0 switches threads: a to b"),
    ("partition", None, [[0, 2], [1]], "0 2 | 1", "The network is cut: 0 2 | 1"),
    ("heal", None, [[0, 2], [1]], "0 2 | 1", "The network heals: 0 2 | 1"),
    ("swap", None, "sync", "sync", "The network is sync from now on"),
    ("request", 0, "enter", "enter", "You ask device 0 to enter"),
    ("live", None, True, "the automatic clients are off", "The automatic clients are off"),
    ("live", None, False, "the run continues to its end", "The run continues to its end"),
    ("idle", None, "all wait", "all wait", "All wait"),
]


@pytest.mark.parametrize(("kind", "device", "subject", "text", "whole"), CASES)
def test_an_event_keeps_its_text_and_its_sentence(kind, device, subject, text, whole):
    assert exported((kind, device, subject)) == (text, whole)


def test_the_cases_cover_every_kind_of_event_that_is_exported():
    assert {kind for kind, *_ in CASES} == set(EVENT_KINDS) - {"round", "pick"}


def test_none_is_the_result_of_an_operation_without_an_argument():
    text, _ = exported(("invoke", 0, ("get", None, "x")), ("respond", 0, None))
    assert text == "None"


@pytest.mark.parametrize(
    ("own_text", "text"),
    [
        ("PingMessage 0 -> 1: ping", "ping"),
        ("PingMessage 0 -> 1", "Ping"),
        ("PairMessage 0 -> 1: (1, 2)", "Pair (1, 2)"),
        ("Vote from 0 to 1: a=1, b=2", "Vote from a=1, b=2"),
        ("", "Own"),
        ("x" * 301, "x" * 299 + "…"),
    ],
)
def test_a_message_is_its_own_text_without_the_route(own_text, text):
    class Own(MessageStub):
        def __str__(self):
            return own_text

    assert exported(("send", 0, envelope(Own)))[0] == text


def test_a_text_that_had_to_be_stopped_is_not_asked_for_again():
    calls = []

    class Endless(MessageStub):
        def __str__(self):
            calls.append(self)
            raise Unresponsive

    text, _ = exported(("send", 0, envelope(Endless, 1)), ("send", 0, envelope(Endless, 2)))
    assert text.startswith("<Endless: ")
    assert len(calls) == 1


BIDDER = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Bid(MessageStub):
    def __init__(self, source, destination, price):
        super().__init__(source, destination)
        self.price = price

class Bidder(Device):
    def run(self):
        if self.index == 0:
            self.medium.send(Bid(0, 1, 10.0))
"""


@pytest.mark.parametrize(
    ("suffix", "line"),
    [
        (".mmd", "d0--)d1: Bid 10.0 (not received)"),
        (".log", "Device 0 sends Bid 10.0 to device 1"),
        (".csv", ",send,0,0,0,1,Bid 10.0,13"),
    ],
)
def test_the_command_and_a_script_write_the_frozen_text(tmp_path, suffix, line):
    options = write_exercise(tmp_path, BIDDER)
    recording = tmp_path / "run.jsonl"
    by_command = tmp_path / f"command{suffix}"
    by_script = tmp_path / f"script{suffix}"
    command(*options, "--algorithm", "Bidder", "--record", recording)

    command("export", recording, *options[:2], "--to", by_command)
    data, _ = load_recorded_data(recording, tmp_path)
    write_export(data, by_script)

    assert line in by_command.read_text("utf-8")
    assert by_script.read_bytes() == by_command.read_bytes()
