"""The events of a run as rows, indexed by device, message and time for the diagrams.

The past of an event is a beginning of every device's events, and its future an end of them, so
both are told by one row a device. Lamport, CACM 21(7), 1978; vector clocks: Fidge 1988 and Mattern
1989 ([CDK] 14.4). What a person or the network does (a loss, a choice, a crash) stands beside the
order.
"""

from __future__ import annotations

import contextlib
import itertools
import math
from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from types import SimpleNamespace
from typing import Any

from emulators.course.layout import Layout
from emulators.errors import Unresponsive
from emulators.page.run_data import event_text, message_label
from emulators.trace import causality
from emulators.trace.events import MESSAGE_KINDS, Event, RawEnvelope, RawEvent, Trace
from emulators.window.snapshot import STEPS, EventRow
from emulators.window.student_code_guards import StudentCalls

NETWORK_EVENTS = frozenset(
    {"pick", "lose", "duplicate", "delay", "corrupt", "partition", "heal", "swap", "round"}
)
"""Events that happen to the network and not at a device."""
FLYING, RECEIVED, LOST, NOBODY = "flying", "received", "lost", "nobody"
_BEGINS = {"enter": "inside", "crash": "crashed", "end": "ended", "round": "rounds"}
_ENDS = {
    "leave": ("inside",),
    "crash": ("inside",),
    "restart": ("crashed", "ended"),
    "swap": ("rounds",),
}
"""Which times of a device, or of the network, an event begins and ends."""


_MARKS: dict[str, tuple[tuple[str, bool], ...]] = {
    "ask": (("waiting", True),),
    "enter": (("waiting", False), ("inside", True)),
    "leave": (("inside", False),),
    "crash": (("crashed", True), ("inside", False), ("waiting", False)),
    "restart": (("crashed", False), ("failed", False)),
    "fail": (("failed", True),),
    "end": (("waiting", False),),
    "pause": (("paused", True),),
    "resume": (("paused", False),),
}


class EventRows:
    """Converts the events of a trace to rows, only those that are new.

    Rounds in which nothing happens share a row. `sent` has the row in which each message was sent,
    `names` those of devices that have one of their own, and `miners` who was first to send a block.
    Invariant: `_starts` has, for each row told so far, its first event in `_trace`.
    """

    def __init__(self, student_calls: StudentCalls, layout: Layout) -> None:
        self._layout = layout
        self._student_calls = student_calls
        self.sent: dict[int, EventRow] = {}
        self.names: dict[int, str] = {}
        self.miners: dict[str, int] = {}
        self._trace = Trace()
        self._seen = 0
        self._starts: list[int] = []
        self._marks: list[tuple[int, int | None, str, bool]] = []
        self._now: dict[int | None, set[str]] = {}
        self._marked = 0

    @property
    def count(self) -> int:
        """Number of rows so far."""
        return len(self._starts)

    def update(self, trace: Trace) -> tuple[int, tuple[EventRow, ...]]:
        """Convert a trace's new events to rows; return how many old rows stay, and the new rows."""
        seen = self._seen
        if trace is not self._trace:
            seen = _common(self._trace, trace, seen)
            self._trace = trace
        if seen == len(trace) == self._seen:
            return self.count, ()
        kept = bisect_left(self._starts, seen)
        back = seen < self._seen or trace[seen].kind == "round"
        if kept and back and trace[self._starts[kept - 1]].kind == "round":
            kept -= 1
            seen = self._starts[kept]
        self._forget(kept)
        rows: list[EventRow] = []
        first = 0
        for at in range(seen, len(trace)):
            kind, time, _, subject = trace[at]
            if kind == "round" and rows and rows[-1].kind == "round":
                text = f"Rounds {first} to {subject}"
                rows[-1] = EventRow(rows[-1].row, kind, time, None, text=text)
                continue
            if kind == "round":
                first = subject
            rows.append(self._row(self.count, trace[at]))
            self._starts.append(at)
        self._seen = len(trace)
        return kept, tuple(rows)

    def row_of(self, event: RawEvent) -> int:
        """Return the row of an event, or -1."""
        for at in range(len(self._trace) - 1, -1, -1):
            if self._trace[at][:3] == event[:3]:
                return bisect_right(self._starts, at) - 1
        return -1

    def marks(self) -> dict[int | None, set[str]]:
        """Return how devices are now: in the critical section, waiting, crashed …"""
        if self._marked < 0:  # some were taken back
            self._now, self._marked = {}, 0
        for _, device, mark, on in self._marks[self._marked :]:
            known = self._now.setdefault(device, set())
            (known.add if on else known.discard)(mark)
        self._marked = len(self._marks)
        return self._now

    def _forget(self, kept: int) -> None:
        del self._starts[kept:]
        while self._marks and self._marks[-1][0] >= kept:
            self._marks.pop()
            self._marked = -1
        while self.sent:
            serial, row = self.sent.popitem()
            if row.row < kept:
                self.sent[serial] = row
                break

    def _row(self, number: int, event: Event) -> EventRow:
        kind, time, device, subject = event
        if kind in MESSAGE_KINDS:
            return self._message_row(number, kind, time, device, subject)
        self._marks += [(number, device, mark, on) for mark, on in _MARKS.get(kind, ())]
        text = f"Round {subject}" if kind == "round" else event_text(kind, subject)
        return EventRow(number, kind, time, device, text=text, names=self.names)

    def _message_row(
        self, number: int, kind: str, time: int, device: int | None, envelope: RawEnvelope
    ) -> EventRow:
        serial = envelope[1]
        before = self.sent.get(serial)
        text = self._text(envelope) if before is None else before.text
        to = envelope[3]
        row = EventRow(
            number,
            kind,
            time,
            device if type(device) is int else None,
            serial,
            envelope[2],
            int(to) if isinstance(to, (int, float)) else None,
            envelope[4].__name__,
            text,
            self.names,
        )
        if kind in ("send", "duplicate"):
            self.sent[serial] = row
            if self._layout.picture.chain is not None:
                self._note_miners(envelope)
        return row

    def _note_miners(self, envelope: RawEnvelope) -> None:
        """Note who has mined the blocks of a chain: whoever is the first to send them."""

        def note() -> None:
            for name, _ in self._layout.chain(SimpleNamespace(**envelope[5])):
                self.miners.setdefault(name, envelope[2])

        with contextlib.suppress(Exception, Unresponsive):
            self._student_calls.call(envelope[4], "chain", note)

    def _text(self, envelope: RawEnvelope) -> str:
        """Return a message as one line of text."""
        kind = envelope[4]
        try:
            return self._student_calls.call(kind, "text", lambda: message_label(envelope))
        except (Exception, Unresponsive) as error:
            return f"<{kind.__name__}: {error}>"


def _common(one: Trace, other: Trace, most: int) -> int:
    """Return the number of events at the beginning that two traces have in common.

    The classes of messages are left out: each run loads its own.
    """
    for number, (a, b) in enumerate(zip(one, other, strict=False)):
        if number >= most or a[:3] != b[:3]:
            return number
        if a[0] in MESSAGE_KINDS:
            x, y = a[3], b[3]
            if x[:3] != y[:3] or (x[6] and x[5] != y[5]):
                return number
    return min(most, len(one), len(other))


@dataclass
class Arrow:
    """Arrow of a message from the row of its send to the row of its receive; `origin` is the send
    of the message of which this one is a copy.
    """

    message: int
    source: int
    destination: int
    start: int
    origin: int
    fate: str
    end: int | None = None


class EventIndex:
    """Index of all events of a run. `cuts` has, for each snapshot, the row in which each device
    has recorded its state.
    """

    def __init__(self, devices: int = 0) -> None:
        self.rows: list[EventRow] = []
        self.lanes: list[list[int]] = [[] for _ in range(devices)]
        self.rounds: list[int] = []
        self.steps: list[int] = []
        self.arrows: list[Arrow] = []
        self.cuts: dict[str, dict[int, int]] = {}
        self._times: defaultdict[tuple[str, int | None], list[list[Any]]] = defaultdict(list)
        self._of_message: dict[int, Arrow] = {}
        self._partitions = 0
        self._clocks: dict[str, tuple[list[Any], Iterator[Any]]] = {}

    def __len__(self) -> int:
        return len(self.rows)

    def lane(self, device: int) -> list[int]:
        """Return the rows of the events of one device."""
        while len(self.lanes) <= device:
            self.lanes.append([])
        return self.lanes[device]

    def extend(self, rows: Iterable[EventRow]) -> None:
        """Add the next events."""
        for row in rows:
            self._add(len(self.rows), row)

    def _add(self, at: int, row: EventRow) -> None:
        self.rows.append(row)
        kind, device = row.kind, row.device
        if device is not None and kind not in NETWORK_EVENTS:
            self.lane(device).append(at)
        if kind in STEPS:
            self.steps.append(at)
        if kind in ("send", "duplicate", "undeliverable"):
            self._sent(at, row)
        elif kind in ("receive", "lose") and row.message in self._of_message:
            arrow = self._of_message[row.message]
            arrow.end, arrow.fate = at, RECEIVED if kind == "receive" else LOST
        elif kind == "cut" and device is not None:
            snapshot = self.cuts.setdefault(row.text.rpartition(" ")[2], {})
            snapshot.setdefault(device, at)
        elif kind == "round":
            self.rounds.append(at)
        elif kind in ("partition", "heal"):
            self._partitions += 1 if kind == "partition" else -1
            self._mark("split", None, at, self._partitions > 0)
        for what in _ENDS.get(kind, ()):
            self._mark(what, device, at, False)
        if kind in _BEGINS:
            self._mark(_BEGINS[kind], device, at, True)

    def _mark(self, what: str, device: int | None, at: int, begins: bool) -> None:
        times = self._times[what, device]
        is_open = bool(times) and times[-1][1] is None
        if begins and not is_open:
            times.append([at, None])
        elif is_open and not begins:
            times[-1][1] = at

    def _sent(self, at: int, row: EventRow) -> None:
        source, to = (-1 if end is None else end for end in (row.source, row.destination))
        fate = NOBODY if row.kind == "undeliverable" else FLYING
        arrow = Arrow(row.message, source, to, at, at, fate)
        if row.kind == "duplicate":
            same = (
                one.origin
                for one in reversed(self.arrows)
                if (one.source, one.destination) == (source, to)
                and self.rows[one.start].text == row.text
            )
            arrow.origin = next(same, at)
        self.arrows.append(arrow)
        self._of_message[row.message] = arrow

    def truncate(self, count: int) -> None:
        """Remove all events after the first `count`."""
        if count >= len(self):
            return
        self._clocks.clear()
        for row in self.rows[count:]:
            self._partitions += {"partition": -1, "heal": 1}.get(row.kind, 0)
        del self.rows[count:]
        for numbers in (self.rounds, self.steps, *self.lanes):
            del numbers[bisect_left(numbers, count) :]
        while self.arrows and self.arrows[-1].start >= count:
            del self._of_message[self.arrows.pop().message]
        for arrow in self.arrows:
            if arrow.end is not None and arrow.end >= count:
                arrow.end, arrow.fate = None, FLYING
        self._forget_times(count)

    def _forget_times(self, count: int) -> None:
        for times in self._times.values():
            while times and times[-1][0] >= count:
                times.pop()
            if times and (times[-1][1] or 0) >= count:
                times[-1][1] = None
        kept = {
            snapshot: {device: row for device, row in found.items() if row < count}
            for snapshot, found in self.cuts.items()
        }
        self.cuts = {snapshot: found for snapshot, found in kept.items() if found}

    # -- finding

    def times(self, what: str, device: int | None, first: float, last: float) -> list[list[float]]:
        """Return when a device was inside, crashed or ended, or the network split or in rounds."""
        found = self._times.get((what, device), ())
        return [
            [start, last + 0.5 if end is None else end]
            for start, end in found
            if start <= last and (end is None or end >= first)
        ]

    def origin(self, event: EventRow) -> int | None:
        """Return the row in which the message of an event was sent."""
        arrow = self._of_message.get(event.message)
        return None if arrow is None else arrow.origin

    def arrows_between(self, first: float, last: float) -> list[Arrow]:
        """Return the arrows that can be seen between two rows."""
        until = bisect_right(self.arrows, last, key=lambda arrow: arrow.start)
        return [one for one in self.arrows[:until] if (one.end or one.start) >= first]

    def clock(self, kind: str, row: int) -> Any:
        """Return the logical clock of an event, ``lamport`` or ``vector`` (emulators/trace)."""
        if kind not in self._clocks:
            new = getattr(causality, f"{kind}_clocks")
            rows = (self.rows[at] for at in itertools.count())
            self._clocks[kind] = [], new(rows, self.origin)
        known, others = self._clocks[kind]
        while len(known) <= row:
            known.append(next(others))
        return known[row]

    def position(self, row: int) -> int:
        """Return the number of steps of the run up to the event in a row."""
        return bisect_right(self.steps, row)


# -- causal past and future

SELECTED, PAST, FUTURE, CONCURRENT = "selected", "past", "future", "concurrent"


@dataclass(frozen=True)
class CausalCone:
    """The events that happened before an event, and those that it happened before.

    All events of a device up to `past[device]` are in the past, all from `future[device]` on in
    the future, those between are concurrent.
    """

    row: int
    past: dict[int, int]
    future: dict[int, int]

    def relation(self, row: int, device: int | None) -> str:
        """Return whether an event is in the past or future of the selected one, or concurrent."""
        if row == self.row:
            return SELECTED
        if device is None:
            return ""
        if row <= self.past.get(device, -1):
            return PAST
        return FUTURE if row >= self.future.get(device, math.inf) else CONCURRENT


def causal_cone(history: EventIndex, row: int) -> CausalCone | None:
    """Return past and future of an event, or None for one that is no step of a device."""
    device = device_of_step(history, row)
    if device is None:
        return None
    rows, past, future = history.rows, {device: row}, {device: row}
    for at in range(row, -1, -1):
        source, start = _sender(history, at)
        if at <= past.get(rows[at].device, -1) and start > past.get(source, -1):  # type: ignore[arg-type]
            past[source] = start
    for at in range(row + 1, len(rows)):
        source, start = _sender(history, at)
        if start >= future.get(source, len(rows)):
            future.setdefault(rows[at].device, at)  # type: ignore[arg-type]
    return CausalCone(row, past, future)


def _sender(history: EventIndex, row: int) -> tuple[int, int]:
    """Return by which device, and in which row, a message that is received was sent; else -1."""
    start = history.origin(history.rows[row]) if history.rows[row].kind == "receive" else None
    source = None if start is None else history.rows[start].device
    return (-1, -1) if start is None or source is None else (source, start)


def device_of_step(history: EventIndex, row: int) -> int | None:
    """Return the device at which an event is a step, or None."""
    event = history.rows[row] if 0 <= row < len(history) else None
    return event.device if event is not None and event.kind in causality.STEPS else None
