"""History of a run: its events as rows, indexed by device, message and time for the diagrams."""

from __future__ import annotations

import itertools
from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from emulators.base.time_units import seconds
from emulators.events import causality
from emulators.visualization.description import STEPS, EventRow, is_step_row
from emulators.visualization.diagram.columns import Columns
from emulators.visualization.partitions import Groups, Partition, combine_splits, parse_split

NETWORK_EVENTS = frozenset(
    {"pick", "lose", "duplicate", "delay", "corrupt", "partition", "heal", "swap", "round"}
)
"""Events that happen to the network and not at a device."""
FLYING, RECEIVED, LOST, NOBODY = "flying", "received", "lost", "nobody"
CROWD = 13
"""Devices from which on a diagram folds the lanes of those that are not involved."""
_UNFOLDED = (0, 1, 2, 3, 4, 5)
"""The devices of a crowd that have lanes at first."""
_NO_PARTITION = Partition()
_BEGINS = {
    "enter": "inside",
    "crash": "crashed",
    "end": "ended",
    "invoke": "operation",
}
_ENDS = {
    "leave": ("inside",),
    "crash": ("inside", "operation"),
    "end": ("operation",),
    "restart": ("crashed", "ended"),
    "invoke": ("operation",),
    "respond": ("operation",),
}
"""Which spans of a device, or of the network, an event begins and ends."""


@dataclass(slots=True)
class Arrow:
    """Arrow of a message from the row of its send to the row of its receive; `origin` is the send
    of the message of which this one is a copy. Equal messages of a broadcast have one `group`.
    """

    message: int
    source: int
    destination: int
    start: int
    origin: int
    fate: str
    end: int | None = None
    group: int = -1


@dataclass
class Span:
    """What lasts from one row to another: a device is inside, crashed or ended, or does an
    operation. The cut of a snapshot begins and ends in one row. The network has a `partition`,
    and from then on the `lanes` of a diagram stand in an order that keeps its groups together.
    """

    kind: str
    device: int | None
    start: int
    end: int | None = None
    text: str = ""
    partition: Partition = _NO_PARTITION
    lanes: tuple[int, ...] = ()


def lanes_at(partitions: Sequence[Span], row: int) -> tuple[int, ...]:
    """Return the devices in the order that the last partition up to a row has given them."""
    return next((span.lanes for span in reversed(partitions) if span.start <= row), ())


class EventIndex:
    """Index of all events of a run.

    `columns` says where each event stands in the space-time diagram.
    `times` has the round or the time of each row in words. `unfolded` has the devices of a crowd
    that have a lane of their own: at the beginning, and after each row. Of `partitions` one holds
    at a time; changes that are made at one moment are one change.
    """

    def __init__(self, devices: int = 0) -> None:
        self.rows: list[EventRow] = []
        self.lanes: list[list[int]] = [[] for _ in range(devices)]
        self.rounds: list[int] = []
        self.steps: list[int] = []
        self.arrows: list[Arrow] = []
        self.spans: list[Span] = []
        self.partitions: list[Span] = []
        self.cuts: list[Span] = []
        self.times: list[str] = []
        self.columns = Columns()
        self.unfolded: list[tuple[int, ...]] = [_UNFOLDED]
        self._involved: list[tuple[int, ...]] = [_UNFOLDED[::-1]]
        self._flying: dict[int, Arrow] = {}
        self._open: list[tuple[Span, ...]] = [()]
        """The spans that last at the beginning, and after each row."""
        self._splits: list[Groups] = []
        self._changes: list[int] = []
        self._of_message: dict[int, Arrow] = {}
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
        if is_step_row(row):
            self.steps.append(at)
        if kind in ("send", "duplicate", "undeliverable"):
            self._sent(at, row)
        elif kind in ("receive", "lose") and row.message in self._of_message:
            arrow = self._of_message[row.message]
            arrow.end, arrow.fate = at, RECEIVED if kind == "receive" else LOST
            self._flying.pop(arrow.start, None)
        elif kind == "cut":
            self.spans.append(Span(kind, device, at, at, f"snapshot {row.text.rpartition(' ')[2]}"))
            self.cuts.append(self.spans[-1])
        elif kind == "round":
            self.rounds.append(at)
        elif kind in ("partition", "heal"):
            self._note_partition(at)
        lasting = self._open[-1]
        if kind in _ENDS or kind in _BEGINS:
            lasting = self._note_spans(at, row)
        self._open.append(lasting)
        self.columns.add(row, self.origin(row))
        self.times.append(self._time_of(row))
        self._unfold(at, row)

    def _note_spans(self, at: int, row: EventRow) -> tuple[Span, ...]:
        """End and begin the spans of an event, and return those that last after it."""
        lasting = self._open[-1]
        for kind in _ENDS.get(row.kind, ()):
            spans = [span for span in lasting if (span.kind, span.device) == (kind, row.device)]
            if spans:
                ended = next((span for span in spans if span.text == row.text), spans[0])
                ended.end = at
                lasting = tuple(span for span in lasting if span is not ended)
        if row.kind in _BEGINS:
            self.spans.append(Span(_BEGINS[row.kind], row.device, at, None, row.text))
            lasting = (*lasting, self.spans[-1])
        return lasting

    def _note_partition(self, at: int) -> None:
        row, spans, devices = self.rows[at], self.partitions, range(len(self.lanes))
        self._changes.append(at)
        if row.kind == "partition":
            self._splits.append(parse_split(row.text))
        elif parse_split(row.text) in self._splits:
            self._splits.remove(parse_split(row.text))
        partition, start = combine_splits(tuple(self._splits), len(devices)), at
        if spans and spans[-1].end is None:
            first = self.rows[spans[-1].start]
            if partition == spans[-1].partition:
                return
            if (first.step, first.time) == (row.step, row.time):
                start = spans.pop().start
            else:
                spans[-1].end = at
        if partition:
            lanes = partition.sort_by_group(spans[-1].lanes if spans else devices)
            spans.append(Span("partition", None, start, None, "", partition, lanes))

    def _time_of(self, row: EventRow) -> str:
        if row.kind == "round":
            return f"round {row.text.rpartition(' ')[2]}"
        is_in_rounds = row.kind != "swap" and self.times and self.times[-1].startswith("round")
        return self.times[-1] if is_in_rounds else f"{seconds(row.time):.3f} s"

    def _unfold(self, at: int, row: EventRow) -> None:
        """Give the ends of a message the lanes of those that were not involved for longest.

        No other lane moves. The further receivers of a broadcast stay folded.
        """
        lanes, involved = self.unfolded[-1], self._involved[-1]
        if len(self.lanes) >= CROWD and row.kind in STEPS:
            is_further = row.kind == "send" and self.arrows[-1].group != at
            ends = {row.source, None if is_further else row.destination}
            devices = sorted(end for end in ends if end is not None and 0 <= end < len(self.lanes))
            others = [device for device in involved if device not in devices]
            for device in devices:
                if device not in lanes:
                    place = lanes.index(others.pop(0))
                    lanes = (*lanes[:place], device, *lanes[place + 1 :])
            involved = (*others, *devices)
        self.unfolded.append(lanes)
        self._involved.append(involved)

    def _sent(self, at: int, row: EventRow) -> None:
        source, to = (-1 if end is None else end for end in (row.source, row.destination))
        fate = NOBODY if row.kind == "undeliverable" else FLYING
        arrow = Arrow(row.message, source, to, at, at, fate, None, at)
        if row.kind == "send" and self.arrows and _goes_on(self.rows[self.arrows[-1].start], row):
            arrow.group = self.arrows[-1].group
        if row.kind == "duplicate":
            same = (
                earlier.origin
                for earlier in reversed(self.arrows)
                if (earlier.source, earlier.destination) == (source, to)
                and self.rows[earlier.start].text == row.text
            )
            arrow.origin = next(same, at)
        self.arrows.append(arrow)
        self._of_message[row.message] = arrow
        if fate == FLYING:
            self._flying[at] = arrow

    def truncate(self, count: int) -> None:
        """Remove all events after the first `count`."""
        if count >= len(self):
            return
        self._clocks.clear()
        self._truncate_arrows(count)
        self.columns.truncate(count)
        del self.rows[count:], self.times[count:]
        del self.unfolded[count + 1 :], self._involved[count + 1 :], self._open[count + 1 :]
        for numbers in (self.rounds, self.steps, *self.lanes):
            del numbers[bisect_left(numbers, count) :]
        for spans in (self.spans, self.cuts):
            del spans[bisect_left(spans, count, key=_start) :]
        for span in self._open[-1]:
            span.end = None
        if self._changes and self._changes[-1] >= count:
            changes = self._changes[: bisect_left(self._changes, count)]
            self.partitions, self._splits, self._changes = [], [], []
            for at in changes:
                self._note_partition(at)

    def _truncate_arrows(self, count: int) -> None:
        while self.arrows and self.arrows[-1].start >= count:
            arrow = self.arrows.pop()
            del self._of_message[arrow.message]
            self._flying.pop(arrow.start, None)
        for row in self.rows[count:]:
            ended = self._of_message.get(row.message)
            if ended is not None and ended.end is not None and ended.end >= count:
                ended.end, ended.fate = None, FLYING
                self._flying[ended.start] = ended
        self._flying = dict(sorted(self._flying.items()))

    # -- finding

    @property
    def others(self) -> tuple[str, ...]:
        """The names of the folded lane of a crowd: as usual, and with one more device unfolded."""
        folded = len(self.lanes) - len(_UNFOLDED)
        return (f"{folded} others", f"{folded - 1} others") if len(self.lanes) >= CROWD else ()

    def origin(self, event: EventRow) -> int | None:
        """Return the row in which the message of an event was sent."""
        arrow = self._of_message.get(event.message)
        return None if arrow is None else arrow.origin

    def arrow_of(self, row: int) -> Arrow | None:
        """Return the arrow of the message that an event is about."""
        return self._of_message.get(self.rows[row].message)

    def arrows_of(self, rows: Iterable[int]) -> Iterator[Arrow]:
        """Return the arrows of the messages that some events are about, each once."""
        messages = {self.rows[row].message for row in rows}
        return filter(None, map(self._of_message.get, messages))

    def spans_between(self, first: int, last: int) -> list[Span]:
        """Return the spans that last at some time from one row to another."""
        begin = bisect_left(self.spans, first, key=_start)
        end = bisect_right(self.spans, last, key=_start)
        return [*self._open[first], *self.spans[begin:end]]

    def arrows_in_transit(self, count: int) -> Iterator[Arrow]:
        """Return the arrows that are in transit after the first `count` rows, the newest first."""
        if count == len(self):
            return reversed(self._flying.values())
        sent = (arrow for arrow in reversed(self.arrows) if arrow.start < count)
        return (arrow for arrow in sent if arrow.fate == FLYING or (arrow.end or 0) >= count)

    def clock(self, kind: str, row: int) -> Any:
        """Return the logical clock of an event, ``lamport`` or ``vector`` (emulators/events)."""
        if kind not in self._clocks:
            new = getattr(causality, f"{kind}_clocks")
            rows = (self.rows[at] for at in itertools.count())
            self._clocks[kind] = [], new(rows, self.origin)
        known, others = self._clocks[kind]
        while len(known) <= row:
            known.append(next(others))
        return known[row]

    def position(self, row: int) -> int:
        """Return the number of the step to which the event in a row belongs."""
        return self.rows[row].step

    def in_transit(self) -> list[EventRow]:
        """Return the events in which the messages were sent that are on their way, oldest first."""
        return [self.rows[start] for start in self._flying]


def _start(span: Span) -> int:
    return span.start


def _goes_on(before: EventRow, send: EventRow) -> bool:
    """Return whether a message is the one that was sent just before, for another device."""
    is_next = before.step + 1 == send.step and before.destination != send.destination
    return is_next and (before.source, before.text) == (send.source, send.text)
