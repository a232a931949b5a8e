"""History of a run: its events as rows, indexed by device, message and time for the diagrams."""

from __future__ import annotations

import itertools
from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any

from emulators.picture.description import STEPS, EventRow
from emulators.trace import causality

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
        self._flying: dict[int, Arrow] = {}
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
            self._flying.pop(arrow.start, None)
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
        if fate == FLYING:
            self._flying[at] = arrow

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
        self._flying = {arrow.start: arrow for arrow in self.arrows if arrow.fate == FLYING}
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
        """Return the number of the step to which the event in a row belongs."""
        return self.rows[row].step

    def in_transit(self) -> list[EventRow]:
        """Return the events in which the messages were sent that are on their way, oldest first."""
        return [self.rows[start] for start in self._flying]
