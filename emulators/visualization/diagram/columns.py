"""Columns of the space-time diagram: how far to the right each event stands.

A column is a round in a synchronous network, and one message delay in an asynchronous one. The
position of an event is the number of its column, plus a fraction if its device has several points
in that column. It depends only on earlier events, so nothing moves when a run goes on, and nothing
betrays what will happen. docs/design/picture.md gives the reasons for the rules.

The page has no twin of this module: its story carries the positions.
"""

from __future__ import annotations

import math
from bisect import bisect_left
from collections import defaultdict
from typing import NamedTuple

from emulators.base.time_units import DEFAULT_LATENCY, ticks
from emulators.visualization.description import EventRow

_SPREAD = 0.6
"""The part of a column over which the points of one device spread."""
_STEP = 0.2
"""The share of the remaining spread that each further point takes."""
_FULL = 0.5
"""From this fraction on, an asynchronous column has no room for another point of a device."""
_BORDER = 0.85
"""The fraction at which the network changes between two columns."""
_LOST_AFTER = 0.55
"""How much of its way to the next column a lost message gets."""
_DIGITS = 4
_MIN_STEP = 0.0001
_INSTANT = ticks(0.002)
"""Events of a device within this time are one reaction. Real processes take a little time."""

_SENDS = frozenset({"send", "undeliverable"})
_IN_TRANSIT = frozenset({"pick", "duplicate", "delay", "corrupt"})
_NETWORK_CHANGES = frozenset({"partition", "heal"})
_INTERVENTIONS = frozenset({"request", "timeout", "crash", "restart", "pause", "resume"})
_OPENINGS = frozenset({"invoke", "enter"})
_CLOSINGS = frozenset({"respond", "leave"})
_SILENT = frozenset({"log", "call", "switch", "end"})
"""Events that interrupt neither a broadcast nor the collecting of replies."""


_Channel = tuple[int | None, int | None]


class _Receipt(NamedTuple):
    row: int
    send: int | None


class _Point(NamedTuple):
    """A point on a lane so far, from its `first_row` on.

    `latest` is its last event that is not silent, and `asker` the sender of its last receipt.
    """

    position: float
    first_row: int
    time: int
    latest: EventRow
    asker: int | None


class _Limits(NamedTuple):
    """What the events so far mean for the next one.

    No event stands before `barrier`. `opened` and `closed` are the furthest beginning and end of an
    operation or a critical section. `round` is the column of the current round, if any.
    """

    barrier: float = -1.0
    opened: float = -1.0
    closed: float = -1.0
    round: int | None = None
    network_change: EventRow | None = None


def column_of(position: float) -> int:
    """Return the column of a position. What precedes the first column belongs to it."""
    return max(0, math.floor(position))


class Columns:
    """The `positions` of the events of a run by row, and the `rows` in each column.

    Guarantees that a receipt stands to the right of its send, and that no event of a device stands
    to the left of an earlier one. Adding or removing an event takes constant or logarithmic time.
    """

    def __init__(self) -> None:
        self.positions: list[float] = []
        self.rows: list[list[int]] = []
        self._events: list[EventRow] = []
        self._limits = _Limits()
        self._furthest = -1.0
        # Each of the following grows with the events, so that `truncate` only has to pop.
        self._times: list[int] = []
        self._before: list[tuple[_Limits, float]] = []
        self._point_of: list[_Point | None] = []
        self._lanes: defaultdict[int | None, list[_Point]] = defaultdict(list)
        self._sends: defaultdict[_Channel, list[int]] = defaultdict(list)
        self._receipts: defaultdict[_Channel, list[_Receipt]] = defaultdict(list)
        self._total_delays = [0]

    def add(self, event: EventRow, send: int | None) -> None:
        """Place the next event. `send` is the row in which its message was sent, if it has one."""
        row = len(self.positions)
        kind = event.kind
        self._before.append((self._limits, self._furthest))
        point = None
        if kind == "round":
            position = self._begin_round()
        elif kind in _NETWORK_CHANGES:
            position = self._change_network(event)
        elif kind == "lose" and send is not None:
            position = self._position_of_loss(event, send)
        elif kind in _IN_TRANSIT and send is not None:
            position = self.positions[send]
        elif event.device is None or kind in _IN_TRANSIT or kind == "lose":
            position = max(self._furthest, self._limits.round or 0)
        else:
            point = self._place_on_lane(row, event, send)
            position = point.position
            self._record(row, event, send, point)
        if kind == "swap":
            self._limits = self._limits._replace(round=None, barrier=len(self.rows))

        self.positions.append(position)
        self._events.append(event)
        self._times.append(event.time)
        self._point_of.append(point)
        column = column_of(position)
        while len(self.rows) <= column:
            self.rows.append([])
        self.rows[column].append(row)

    def truncate(self, count: int) -> None:
        """Remove all events after the first `count`."""
        while len(self.positions) > count:
            event = self._events.pop()
            self._times.pop()
            self._limits, self._furthest = self._before.pop()
            self.rows[column_of(self.positions.pop())].pop()
            if self._point_of.pop() is None:
                continue
            self._lanes[event.device].pop()
            channel = event.source, event.destination
            if event.kind in _SENDS:
                self._sends[channel].pop()
            elif event.kind == "receive":
                self._receipts[channel].pop()
                self._total_delays.pop()
        while self.rows and not self.rows[-1]:
            self.rows.pop()

    # -- events of the network

    def _begin_round(self) -> float:
        is_first = self._limits.round is None and self._furthest < 0
        column = 0 if is_first else len(self.rows)
        self._limits = self._limits._replace(round=column)
        return column

    def _change_network(self, event: EventRow) -> float:
        """Place a partition or its healing after all that has happened, and before the rest."""
        limits = self._limits
        previous = self._limits.network_change
        if previous and (previous.step, previous.time) == (event.step, event.time):
            return max(limits.barrier, self._furthest)
        if limits.round is None:
            position = round(math.floor(self._furthest) + _BORDER, _DIGITS)
            if position <= limits.barrier:
                position += 1
        elif self._furthest < limits.round - 1 + _SPREAD:
            position = limits.round - 1 + _BORDER
        else:
            position = self._after(max(self._furthest, limits.round))
        position = round(position, _DIGITS)
        self._limits = limits._replace(barrier=position, network_change=event)
        self._furthest = max(self._furthest, position)
        return position

    def _position_of_loss(self, event: EventRow, send: int) -> float:
        start = self.positions[send]
        usual = round(start + _LOST_AFTER * (math.floor(start) + 1 - start), _DIGITS)
        return max(usual, self._furthest if event.by_person else self._limits.barrier)

    # -- events of devices

    def _place_on_lane(self, row: int, event: EventRow, send: int | None) -> _Point:
        """Return the last point of the event's device if the event joins it, or else a new one."""
        lane = self._lanes[event.device]
        last = lane[-1] if lane else None
        is_reaction = last is not None and event.time - last.time <= _INSTANT
        earliest = self._earliest(event, send, is_reaction)
        asker = event.source if event.kind == "receive" else None
        if last is None:
            return _Point(earliest, row, event.time, event, asker)
        if event.kind == "receive":
            joins = self._is_collected(event, send, last)
        else:
            joins = is_reaction and self._continues(event, last)
            asker = last.asker if is_reaction else None
        if joins and last.position >= earliest:
            latest = last.latest if event.kind in _SILENT else event
            return _Point(last.position, last.first_row, event.time, latest, asker)
        if earliest <= last.position:
            earliest = self._after(last.position)
        if event.kind == "receive" and self._is_overtaken(event, send, earliest):
            earliest = math.floor(earliest) + 1
        return _Point(earliest, row, event.time, event, asker)

    def _earliest(self, event: EventRow, send: int | None, is_reaction: bool) -> float:
        """Return the first position that the events of other devices leave for an event."""
        limits = self._limits
        kind = event.kind
        earliest = max(limits.barrier, limits.round or 0)
        if kind in _INTERVENTIONS:
            earliest = max(earliest, self._furthest)
        # Whether operations or critical sections overlap is a matter of real time, not of causes.
        elif kind in _OPENINGS and limits.closed >= earliest:
            earliest = self._after(limits.closed)
        elif kind in _CLOSINGS and limits.opened >= earliest:
            earliest = self._after(limits.opened)

        sent_at = self.positions[send] if kind == "receive" and send is not None else None
        if limits.round is not None:
            if sent_at is not None and sent_at >= earliest:
                return self._after(sent_at)
            return earliest
        if sent_at is not None:
            earliest = max(earliest, math.floor(sent_at) + 1, self._column_after_past(event.time))
        elif not is_reaction:
            frontier = math.floor(self._furthest)
            earliest = max(earliest, frontier, self._column_after_past(event.time))
        return math.ceil(earliest) if earliest % 1 > _SPREAD else earliest

    def _column_after_past(self, time: int) -> int:
        """Return the first column after all that has happened two average delays before a time."""
        receipts = len(self._total_delays) - 1
        recent = 2 * self._total_delays[-1] / receipts if receipts else ticks(DEFAULT_LATENCY[1])
        old_rows = bisect_left(self._times, time - max(recent, _INSTANT))
        _, furthest = self._before[old_rows]
        return math.floor(furthest) + 1

    def _after(self, position: float) -> float:
        """Return the position of the point that follows another one."""
        column = math.floor(position)
        if self._limits.round is None and position - column >= _FULL:
            return column + 1
        step = max(_STEP * (column + _SPREAD - position), _MIN_STEP)
        return round(position + step, _DIGITS)

    def _is_collected(self, receipt: EventRow, send: int | None, point: _Point) -> bool:
        """Return whether a message is one more of those that a point has received.

        These are equal messages, or replies of one class. Two from one sender never share a point,
        because their order would be lost.
        """
        latest = point.latest
        if latest.kind != "receive" or latest.type != receipt.type:
            return False
        earlier = self._receipts[receipt.source, receipt.destination]
        if earlier and earlier[-1].row >= point.first_row:
            return False
        if latest.text == receipt.text:
            return True
        latest_send = self._receipts[latest.source, latest.destination][-1].send
        return self._is_reply(send) and self._is_reply(latest_send)

    def _is_reply(self, send: int | None) -> bool:
        """Return whether a message goes back to the device whose message has triggered it."""
        if send is None:
            return False
        point = self._point_of[send]
        return point is not None and point.asker == self._events[send].destination

    def _continues(self, event: EventRow, point: _Point) -> bool:
        """Return whether an event belongs to the reaction at a point: its sends come last."""
        latest = point.latest
        if event.kind in _SILENT:
            return True
        if event.kind in _INTERVENTIONS or latest.kind == "crash":
            return False
        if latest.kind not in _SENDS:
            return not (event.kind in _OPENINGS and latest.kind in _OPENINGS)
        if event.kind not in _SENDS or event.type != latest.type:
            return False
        earlier = self._sends[event.source, event.destination]
        return not earlier or earlier[-1] < point.first_row

    def _is_overtaken(self, receipt: EventRow, send: int | None, position: float) -> bool:
        """Return whether a later message from the same sender has arrived in the same column."""
        earlier = self._receipts[receipt.source, receipt.destination]
        if send is None or not earlier or self._limits.round is not None:
            return False
        other = earlier[-1]
        is_later = other.send is not None and other.send > send
        return is_later and self.positions[other.row] >= math.floor(position)

    def _record(self, row: int, event: EventRow, send: int | None, point: _Point) -> None:
        kind = event.kind
        position = point.position
        limits = self._limits
        self._lanes[event.device].append(point)
        self._furthest = max(self._furthest, position)
        if kind in _SENDS:
            self._sends[event.source, event.destination].append(row)
        elif kind == "receive":
            delay = 0 if send is None else event.time - self._times[send]
            self._total_delays.append(self._total_delays[-1] + delay)
            self._receipts[event.source, event.destination].append(_Receipt(row, send))
        elif kind in _INTERVENTIONS:
            self._limits = limits._replace(barrier=position)
        elif kind in _OPENINGS:
            self._limits = limits._replace(opened=max(limits.opened, position))
        elif kind in _CLOSINGS:
            self._limits = limits._replace(closed=max(limits.closed, position))
