"""The trace on disk: a header, a line for each event, an end; every value in one canonical form."""

import collections
import contextlib
import dataclasses
import decimal
import enum
import io
import json
from typing import Any

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.engine.events import recorder as recorder_module
from emulators.engine.events.canonical_json import to_canonical_json
from emulators.engine.events.model import Trace
from emulators.engine.events.recorder import Recorder
from emulators.engine.events.recording import RecordingHeader, RecordingLine, encode_lines
from emulators.engine.events.recording_reader import Recorded
from emulators.engine.kernel.decisions import Recording, Seeded
from emulators.engine.kernel.scheduler import Scheduler
from tests.framework.device_runs import Note, device


class Colour(enum.Enum):
    RED = 1


@dataclasses.dataclass
class Point:
    x: int
    tags: set[str]


class Slotted:
    __slots__ = ("x",)

    def __init__(self):
        self.x = 3


class Number(int):
    pass


def text(value):
    """Return the canonical form of a value as JSON."""
    return encode_lines([RecordingLine("log", 0, s=to_canonical_json(value))]).decode()


FORMS = [
    ({"b", "a", "c"}, ["a", "b", "c"]),
    (frozenset({2, 1}), [1, 2]),
    ({1, "a", None}, ["a", 1, None]),
    ((1, (2, 3)), [1, [2, 3]]),
    ({(1, 2): 3}, [[[1, 2], 3]]),
    ({1: 2, "1": 3}, [[1, 2], ["1", 3]]),
    (Colour.RED, "Colour.RED"),
    (Point(1, {"b", "a"}), {"class": "Point", "x": 1, "tags": ["a", "b"]}),
    (Slotted(), {"class": "Slotted", "x": 3}),
    (Number(5), 5),
    (collections.Counter("aab"), {"a": 2, "b": 1}),
    (collections.deque([1, 2]), {"class": "deque", "parts": [1, 2]}),
    (decimal.Decimal("1.5"), {"class": "Decimal", "parts": ["1.5"]}),
    (ValueError("x"), {"class": "ValueError", "parts": ["x"]}),
    (1 + 2j, {"class": "complex", "parts": [1.0, 2.0]}),
    (Point, "<Point>"),
    (len, "<len>"),
    ("\ud800", "\\ud800"),
    ("é", "é"),
    (2**70, 2**70),
    (10**5000, hex(10**5000)),
]


@pytest.mark.parametrize(("value", "form"), FORMS, ids=lambda value: type(value).__name__)
def test_a_value_has_one_form_also_in_a_message(value, form):
    assert to_canonical_json(value) == form
    assert json.loads(text(value))["s"] == form
    lines = map(json.loads, recorded_run((value,))[0].splitlines())
    assert [line["f"]["text"] for line in lines if line.get("e") == "send"] == [form] * 2


def test_what_contains_itself_ends_and_only_then_parts_are_left_out():
    endless: list[Any] = []
    endless.append(endless)
    assert "…" in text(endless)
    people = [Slotted() for _ in range(30)]
    for person in people:
        person.x = people
    assert "…" in text(people)
    assert "…" not in text([(0, 0)] * 9_000)


# -- writing and reading


def recorded_run(contents=(1, 2, 3), choices=None, observers=()):
    """Let two devices exchange some contents; return the recording and the trace in memory."""

    @device
    def exchange(self):
        for content in contents:
            self.medium.send(Note(self.index, 1 - self.index, content))
            self.medium.wait_for_next_round()
            self.medium.receive_all()

    recording = choices or Recording(Seeded(1))
    file = io.BytesIO()
    trace = Trace()
    recorder = Recorder(file, RecordingHeader(0, "Exchange", "async", 2, 1, "digest"), recording)
    scheduler = Scheduler(recording)
    watching = [*observers, recorder, trace]
    AsyncEmulator(2, exchange, quiet=True, observers=watching, scheduler=scheduler).run()
    recorder.close("done", scheduler.now)
    return file.getvalue(), trace


def read(path, content):
    path.write_bytes(content)
    with contextlib.closing(Recorded(path)) as recorded:
        return recorded, list(recorded.lines())


def test_a_recording_has_every_decision_and_event_in_order_and_each_message_once(tmp_path):
    class Noting(Seeded):
        def between(self, low, high):
            draw = super().between(low, high)
            return lambda: asked.append(draw()) or asked[-1]

    asked = []
    content, trace = recorded_run(choices=Recording(Noting(1)))
    header, *lines, last = map(json.loads, content.splitlines())
    assert (header["format"], header["algorithm"]) == ("distributed-run", "Exchange")
    assert [(line["e"], line["t"], line["d"]) for line in lines] == [
        (event.kind, event.time, event.device) for event in trace
    ]
    assert (last["e"], last["s"]) == ("finish", ["done", len(trace)])
    assert [decision for line in lines for decision in line.get("c", ())] == asked != []
    sent = {line["m"]: line["f"]["text"] for line in lines if line["e"] == "send"}
    received = [line for line in lines if line["e"] == "receive"]
    assert sorted(sent.values()) == [1, 1, 2, 2, 3, 3]
    assert received
    assert all(line["m"] in sent and "f" not in line for line in received)
    recorded, back = read(tmp_path / "run", content)
    assert recorded.header.algorithm == "Exchange"
    assert content.splitlines(keepends=True)[1:] == [encode_lines([line]) for line in back]


def test_events_are_written_in_pieces_and_do_not_pile_up_in_memory(monkeypatch):
    class Watch:
        def on_send(self, event):
            waiting.append(len(recording.taken))

    contents = tuple(range(300))
    whole = recorded_run(contents)[0]
    monkeypatch.setattr(recorder_module, "_CHUNK_SIZE", 50)
    recording = Recording(Seeded(1))
    waiting = []
    assert recorded_run(contents, recording, [Watch()])[0] == whole
    assert 50 <= max(waiting) < 100


def test_a_recording_cut_anywhere_has_the_events_before_the_cut(tmp_path):
    content = recorded_run()[0].rstrip(b"\n")
    for length in range(content.index(b"\n") + 1, len(content), 7):
        recorded, [*events, end] = read(tmp_path / "run", content[:length])
        assert recorded.is_truncated
        assert content[:length].count(b"\n") - 1 <= len(events) == end.s[1]
