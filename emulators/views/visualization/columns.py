"""Assigns each event of a run its horizontal position in the space-time diagram.

A column is a round in a synchronous network, and one message delay in an asynchronous one. The
position of an event is the number of its column, plus a fraction if its device has several points
in that column. It depends only on earlier events, so it stays the same when a run goes on, and does
not give away what will happen. The docstring of `diagram` gives the reasons for the rules.

The HTML page needs no counterpart of this module, because its story carries the positions.
"""

from __future__ import annotations

import math
from bisect import bisect_left
from collections import defaultdict
from typing import NamedTuple

from emulators.engine.events.model import CHANNEL_FAULT_KINDS
from emulators.engine.scenarios.fault_kinds import INTERVENTION_EVENTS, NETWORK_FAULT_EVENTS
from emulators.support.base.time_units import DEFAULT_LATENCY, ticks
from emulators.views.visualization.description import EventRow

_POINT_SPREAD = 0.6
"""The fraction of a column over which the points of one device spread."""
_NEXT_POINT_SHARE = 0.2
"""The share of the remaining spread that each further point takes."""
_FULL_COLUMN_FRACTION = 0.5
"""From this fraction on, an asynchronous column has no room for another point of a device."""
_NETWORK_CHANGE_FRACTION = 0.85
"""The fraction of a column at which a partition begins or heals, after all of its points."""
_LOST_MESSAGE_SHARE = 0.55
"""The share of its way to the next column that a lost message travels."""
_POSITION_DIGITS = 4
_MIN_POINT_DISTANCE = 0.0001
_BEFORE_FIRST_COLUMN = -1.0
_REACTION_TICKS = ticks(0.002)
"""Events of a device within this time are one reaction. Real processes take a little time."""

_SEND_KINDS = frozenset({"send", "undeliverable"})
_IN_TRANSIT_KINDS = CHANNEL_FAULT_KINDS - {"lose"}
_INTERVENTION_KINDS = INTERVENTION_EVENTS | {"request"}
_OPENING_KINDS = frozenset({"invoke", "enter"})
_CLOSING_KINDS = frozenset({"respond", "leave"})
_SILENT_KINDS = frozenset({"log", "call", "switch", "end"})
"""Events that interrupt neither a broadcast nor the collecting of replies."""

_Channel = tuple[int | None, int | None]
"""The source and the destination of a message."""


class _Receipt(NamedTuple):
    row: int
    send_row: int | None


class _LanePoint(NamedTuple):
    """A point on a lane, as it is after one of the events that share it."""

    position: float
    first_row: int
    time: int
    latest_event: EventRow
    """The latest event at the point, not counting silent ones that have joined it."""
    trigger_sender: int | None
    """The sender of the message to which the device is reacting, if any."""


class _Limits(NamedTuple):
    """The constraints that the events so far put on the position of the next one."""

    barrier: float = _BEFORE_FIRST_COLUMN
    """No further event may be placed before this position."""
    latest_opening: float = _BEFORE_FIRST_COLUMN
    """The rightmost beginning of an operation or a critical section."""
    latest_closing: float = _BEFORE_FIRST_COLUMN
    """The rightmost end of an operation or a critical section."""
    latest_loss: float = _BEFORE_FIRST_COLUMN
    """The rightmost end of a lost message. A restart or a heal comes after it."""
    round_column: int | None = None
    """The column of the current round, or None while the network is asynchronous."""
    network_change: EventRow | None = None
    """The latest event that began or healed a partition."""

    @property
    def min_column(self) -> int:
        """The column of the current round, or 0 while the network is asynchronous."""
        return 0 if self.round_column is None else self.round_column


def position_to_column(position: float) -> int:
    """Return the column that contains a position. Negative positions belong to column 0."""
    return max(0, math.floor(position))


class ColumnLayout:
    """The `positions` of the events of a run, indexed by row, and the `rows_by_column`.

    It guarantees that a receipt is to the right of its send, and that no event of a device is to
    the left of an earlier one. Adding or removing an event takes constant or logarithmic time.
    """

    def __init__(self) -> None:
        self.positions: list[float] = []
        self.rows_by_column: list[list[int]] = []
        self._limits = _Limits()
        self._max_position = _BEFORE_FIRST_COLUMN

        # All of the following only grow with the events, so that `truncate` just has to pop.
        self._events: list[EventRow] = []
        self._times: list[int] = []
        self._limits_before_row: list[_Limits] = []
        self._max_position_before_row: list[float] = []
        self._point_by_row: list[_LanePoint | None] = []
        self._points_by_device: defaultdict[int | None, list[_LanePoint]] = defaultdict(list)
        self._send_rows: defaultdict[_Channel, list[int]] = defaultdict(list)
        self._receipts: defaultdict[_Channel, list[_Receipt]] = defaultdict(list)
        self._delay_sums = [0]
        """Item n is the total delay of the first n messages that were received."""

    def get_first_row(self, column: int) -> int:
        """Return the row of the event that opened a column."""
        return self.rows_by_column[column][0]

    def count_columns(self, row_count: int) -> int:
        """Return how many columns the first `row_count` events occupy."""
        # Columns are opened from left to right, so their first rows are sorted.
        return bisect_left(self.rows_by_column, row_count, key=lambda rows: rows[0])

    def add(self, event: EventRow, send_row: int | None) -> None:
        """Place the next event. `send_row` is where its message was sent, if it is about one."""
        row = len(self.positions)
        self._limits_before_row.append(self._limits)
        self._max_position_before_row.append(self._max_position)

        point = None
        position = self._place_network_event(event, send_row)
        if position is None:
            point = self._place_on_lane(row, event, send_row)
            position = point.position
            self._record_lane_event(row, event, send_row, point)
        if event.kind == "swap":
            # The network changes its type, which starts a new column unless the run has not begun.
            has_begun = self._max_position >= 0
            barrier = len(self.rows_by_column) if has_begun else self._limits.barrier
            self._limits = self._limits._replace(round_column=None, barrier=barrier)

        self.positions.append(position)
        self._events.append(event)
        self._times.append(event.time)
        self._point_by_row.append(point)
        column = position_to_column(position)
        while len(self.rows_by_column) <= column:
            self.rows_by_column.append([])
        self.rows_by_column[column].append(row)

    def truncate(self, count: int) -> None:
        """Remove all events after the first `count`."""
        while len(self.positions) > count:
            self._remove_last_event()
        while self.rows_by_column and not self.rows_by_column[-1]:
            self.rows_by_column.pop()

    def _remove_last_event(self) -> None:
        """Undo the latest `add`, except that its column stays even if it is now empty."""
        event = self._events.pop()
        self._times.pop()
        self._limits = self._limits_before_row.pop()
        self._max_position = self._max_position_before_row.pop()
        position = self.positions.pop()
        self.rows_by_column[position_to_column(position)].pop()

        point = self._point_by_row.pop()
        if point is None:
            return
        self._points_by_device[event.device].pop()
        channel = (event.source, event.destination)
        if event.kind in _SEND_KINDS:
            self._send_rows[channel].pop()
        elif event.kind == "receive":
            self._receipts[channel].pop()
            self._delay_sums.pop()

    # -- events of the network

    def _place_network_event(self, event: EventRow, send_row: int | None) -> float | None:
        """Return the position of an event that is on no lane, or None if it belongs on one."""
        kind = event.kind
        if kind == "round":
            return self._begin_round()
        if kind in NETWORK_FAULT_EVENTS:
            return self._place_network_change(event)
        if kind == "lose" and send_row is not None:
            return self._place_loss(event, send_row)
        # If the rows begin after a message was sent, its duplicate is its own origin.
        if kind in _IN_TRANSIT_KINDS and send_row is not None and send_row < len(self.positions):
            return self._place_fault_in_transit(event, send_row)
        # Any other event of the network stands at the latest position so far.
        if event.device is None or kind in _IN_TRANSIT_KINDS or kind == "lose":
            return max(self._max_position, self._limits.min_column)
        return None

    def _begin_round(self) -> float:
        """Open the column of a new round, and return its position."""
        is_start_of_run = self._limits.round_column is None and self._max_position < 0
        column = 0 if is_start_of_run else len(self.rows_by_column)
        self._limits = self._limits._replace(round_column=column)
        return column

    def _place_network_change(self, event: EventRow) -> float:
        """Place a change of the links after all earlier events, and before all later ones."""
        limits = self._limits
        previous = limits.network_change
        if previous is not None and previous.step == event.step and previous.time == event.time:
            # Changes that are made at the same time share a position.
            return max(limits.barrier, self._max_position)

        position = round(self._find_gap_for_network_change(), _POSITION_DIGITS)
        if event.kind == "heal":
            position = max(position, limits.latest_loss)
        self._limits = limits._replace(barrier=position, network_change=event)
        self._max_position = max(self._max_position, position)
        return position

    def _find_gap_for_network_change(self) -> float:
        """Return a position after all events so far, if possible in the gap between two columns."""
        round_column = self._limits.round_column
        if round_column is None:
            newest_column = math.floor(self._max_position)
            position = round(newest_column + _NETWORK_CHANGE_FRACTION, _POSITION_DIGITS)
            is_taken = position <= self._limits.barrier
            return position + 1 if is_taken else position

        previous_column = round_column - 1
        is_gap_before_round_free = self._max_position < previous_column + _POINT_SPREAD
        if is_gap_before_round_free:
            return previous_column + _NETWORK_CHANGE_FRACTION
        return self._compute_next_position(max(self._max_position, round_column))

    def _place_fault_in_transit(self, event: EventRow, send_row: int) -> float:
        """Return where a message is delayed, copied or changed: as it is sent, or else now."""
        min_position = max(self.positions[send_row], self._limits.min_column)
        if event.step == self._events[send_row].step:
            return min_position
        position = max(min_position, self._max_position, self._limits.barrier)
        if event.by_person:
            self._limits = self._limits._replace(barrier=position)
        return position

    def _place_loss(self, event: EventRow, send_row: int) -> float:
        """Return where a lost message ends: usually part of the way to the next column."""
        start = self.positions[send_row]
        distance_to_next_column = math.floor(start) + 1 - start
        position = round(start + _LOST_MESSAGE_SHARE * distance_to_next_column, _POSITION_DIGITS)
        position = max(position, self._limits.barrier, self._limits.min_column)
        if event.by_person:  # The message is lost after everything that the user has seen.
            position = max(position, self._max_position)
        self._limits = self._limits._replace(latest_loss=max(self._limits.latest_loss, position))
        return position

    # -- events of devices

    def _place_on_lane(self, row: int, event: EventRow, send_row: int | None) -> _LanePoint:
        """Return the point on its device's lane at which an event is drawn.

        The event shares the device's last point if it belongs with the events there, and if that
        point is far enough to the right. Otherwise it gets a new point further right.
        """
        points = self._points_by_device[event.device]
        is_receipt = event.kind == "receive"
        trigger_sender = event.source if is_receipt else None
        if not points:
            position = self._find_min_position(event, send_row, is_reaction=False)
            return _LanePoint(position, row, event.time, event, trigger_sender)

        last_point = points[-1]
        is_reaction = event.time - last_point.time <= _REACTION_TICKS
        position = self._find_min_position(event, send_row, is_reaction)
        if is_receipt:
            can_join = self._can_receipt_join(event, send_row, last_point)
        elif is_reaction:
            can_join = self._can_reaction_join(event, last_point)
            trigger_sender = last_point.trigger_sender
        else:
            can_join = False

        if can_join and last_point.position >= position:
            latest_event = last_point.latest_event if event.kind in _SILENT_KINDS else event
            return _LanePoint(
                last_point.position, last_point.first_row, event.time, latest_event, trigger_sender
            )

        if position <= last_point.position:
            position = self._compute_next_position(last_point.position)
        # Moving an overtaken message to the next column makes the two arrows cross visibly.
        if is_receipt and self._is_overtaken(event, send_row, position):
            position = math.floor(position) + 1
        return _LanePoint(position, row, event.time, event, trigger_sender)

    def _find_min_position(self, event: EventRow, send_row: int | None, is_reaction: bool) -> float:
        """Return the leftmost position that the events of other devices allow for an event.

        `is_reaction` says whether the event directly follows the previous one of its device.
        """
        position = self._apply_limits(event.kind)
        send_position = None
        if event.kind == "receive" and send_row is not None:
            send_position = self.positions[send_row]

        is_synchronous = self._limits.round_column is not None
        if is_synchronous:
            if send_position is not None and send_position >= position:
                return self._compute_next_position(send_position)
            return position

        # In an asynchronous network, no event stands left of an earlier one, and a message takes at
        # least one column.
        position = max(position, self._max_position)
        if send_position is not None:
            position = max(position, math.floor(send_position) + 1)
        if send_position is not None or not is_reaction:
            position = max(position, self._find_recent_column(event.time))
        is_between_columns = position % 1 > _POINT_SPREAD
        return math.ceil(position) if is_between_columns else position

    def _apply_limits(self, kind: str) -> float:
        """Return the leftmost position that the current limits allow for an event of some kind."""
        limits = self._limits
        position = max(limits.barrier, limits.min_column)
        if kind in _INTERVENTION_KINDS:
            position = max(position, self._max_position)
            # Level with the cross of a lost message, a restart would seem to be its cause.
            if kind == "restart" and limits.latest_loss >= position:
                return self._compute_next_position(limits.latest_loss)
            return position
        # Whether operations or critical sections overlap is a matter of real time, not of causes.
        if kind in _OPENING_KINDS and limits.latest_closing >= position:
            return self._compute_next_position(limits.latest_closing)
        if kind in _CLOSING_KINDS and limits.latest_opening >= position:
            return self._compute_next_position(limits.latest_opening)
        return position

    def _find_recent_column(self, time: int) -> int:
        """Return the first column that lies to the right of all old events.

        An event is old if it happened more than two average message delays before `time`. Using
        this column as a lower bound keeps a late event from being drawn among much earlier ones.
        """
        receipt_count = len(self._delay_sums) - 1
        if receipt_count:
            max_age = 2 * self._delay_sums[-1] / receipt_count
        else:
            _, max_latency = DEFAULT_LATENCY
            max_age = ticks(max_latency)
        first_recent_row = bisect_left(self._times, time - max(max_age, _REACTION_TICKS))
        return math.floor(self._max_position_before_row[first_recent_row]) + 1

    def _compute_next_position(self, position: float) -> float:
        """Return the position for a point that follows another. Gaps shrink within a column."""
        column = math.floor(position)
        is_asynchronous = self._limits.round_column is None
        if is_asynchronous and position - column >= _FULL_COLUMN_FRACTION:
            return column + 1
        remaining_spread = column + _POINT_SPREAD - position
        distance = max(_NEXT_POINT_SHARE * remaining_spread, _MIN_POINT_DISTANCE)
        return round(position + distance, _POSITION_DIGITS)

    def _can_receipt_join(self, receipt: EventRow, send_row: int | None, point: _LanePoint) -> bool:
        """Return whether a receipt can share a point with the receipts that are already there.

        It can if the messages are equal, or are replies of one class. Two messages from the same
        sender never share a point, because their order would be lost.
        """
        previous = point.latest_event
        if previous.kind != "receive" or previous.type != receipt.type:
            return False
        channel_receipts = self._receipts[receipt.source, receipt.destination]
        if channel_receipts and channel_receipts[-1].row >= point.first_row:
            return False
        if previous.text == receipt.text:
            return True
        previous_receipt = self._receipts[previous.source, previous.destination][-1]
        return self._is_reply(send_row) and self._is_reply(previous_receipt.send_row)

    def _is_reply(self, send_row: int | None) -> bool:
        """Return whether a message goes back to the device whose message triggered it."""
        if send_row is None:
            return False
        point = self._point_by_row[send_row]
        return point is not None and point.trigger_sender == self._events[send_row].destination

    def _can_reaction_join(self, event: EventRow, point: _LanePoint) -> bool:
        """Return whether an event that directly follows those at a point can share that point.

        Sends come last at a point: after one, only the rest of the same broadcast can join.
        """
        previous = point.latest_event
        if event.kind in _SILENT_KINDS:
            return True
        if event.kind in _INTERVENTION_KINDS or previous.kind == "crash":
            return False
        if previous.kind not in _SEND_KINDS:
            is_second_opening = event.kind in _OPENING_KINDS and previous.kind in _OPENING_KINDS
            return not is_second_opening
        if event.kind not in _SEND_KINDS or event.type != previous.type:
            return False
        # Two messages on one channel never share a point, because their order would be lost.
        channel_sends = self._send_rows[event.source, event.destination]
        return not channel_sends or channel_sends[-1] < point.first_row

    def _is_overtaken(self, receipt: EventRow, send_row: int | None, position: float) -> bool:
        """Return whether a later message on the same channel has just arrived in the same column.

        This is only considered in an asynchronous network.
        """
        channel_receipts = self._receipts[receipt.source, receipt.destination]
        if send_row is None or not channel_receipts or self._limits.round_column is not None:
            return False
        previous = channel_receipts[-1]
        was_sent_later = previous.send_row is not None and previous.send_row > send_row
        return was_sent_later and self.positions[previous.row] >= math.floor(position)

    def _record_lane_event(
        self, row: int, event: EventRow, send_row: int | None, point: _LanePoint
    ) -> None:
        kind = event.kind
        position = point.position
        limits = self._limits
        self._points_by_device[event.device].append(point)
        self._max_position = max(self._max_position, position)
        if kind in _SEND_KINDS:
            self._send_rows[event.source, event.destination].append(row)
        elif kind == "receive":
            delay = 0 if send_row is None else event.time - self._times[send_row]
            self._delay_sums.append(self._delay_sums[-1] + delay)
            self._receipts[event.source, event.destination].append(_Receipt(row, send_row))
        elif kind in _INTERVENTION_KINDS:
            self._limits = limits._replace(barrier=position)
        elif kind in _OPENING_KINDS:
            self._limits = limits._replace(latest_opening=max(limits.latest_opening, position))
        elif kind in _CLOSING_KINDS:
            self._limits = limits._replace(latest_closing=max(limits.latest_closing, position))
