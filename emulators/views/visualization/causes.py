"""Computes the causal past and future of the events of a run.

The past of an event contains a prefix of each device's events, and its future a suffix, so one row
per device describes either. What the user or the network does, such as a loss or a crash, is not
part of the causal order.

See Lamport, CACM 21(7), 1978; for vector clocks, Fidge 1988 and Mattern 1989 ([CDK] 14.4).
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import NamedTuple

from emulators.engine.events import causality
from emulators.engine.scenarios.fault_kinds import INTERVENTION_EVENTS
from emulators.views.visualization.description import NO_ROW
from emulators.views.visualization.history import EventIndex

# The relations that an event can have to the selected one.
SELECTED = "selected"
PAST = "past"
FUTURE = "future"
CONCURRENT = "concurrent"

DEVICE_ACTION_KINDS = (INTERVENTION_EVENTS - {"crash"}) | {"request"}
"""These events advance no logical clock, but have their place among those of their device."""
_ORDERED_KINDS = causality.CLOCKED_KINDS | DEVICE_ACTION_KINDS


class _Delivery(NamedTuple):
    sender: int
    send_row: int
    receiver: int


@dataclass(frozen=True)
class CausalCone:
    """The events that happened before the event in `row`, and those that it happened before.

    A device's events up to the row `past[device]` are in the past, and those from `future[device]`
    on are in the future. The ones in between are concurrent.
    """

    row: int
    past: dict[int, int]
    future: dict[int, int]

    def classify(self, row: int, device: int | None) -> str:
        """Return how an event of a device relates to this cone's event, or "" for no device."""
        if row == self.row:
            return SELECTED
        if device is None:
            return ""
        if device in self.past and row <= self.past[device]:
            return PAST
        if device in self.future and row >= self.future[device]:
            return FUTURE
        return CONCURRENT


def build_relation_lookup(history: EventIndex, row: int) -> Callable[[int], str] | None:
    """Return a function that maps any row to its causal relation to the event in `row`.

    Return None if that event is not part of the causal order.
    """
    cone = find_causal_cone(history, row)
    if cone is None:
        return None

    def find_relation(other_row: int) -> str:
        return cone.classify(other_row, find_acting_device(history, other_row))

    return find_relation


def find_causal_cone(history: EventIndex, row: int) -> CausalCone | None:
    """Return the past and future of an event, or None if it is not part of the causal order."""
    device = find_acting_device(history, row)
    if device is None:
        return None
    return CausalCone(row, _find_past(history, row, device), _find_future(history, row, device))


def _find_past(history: EventIndex, row: int, device: int) -> dict[int, int]:
    """Follow messages backward from an event, and return each device's last row in its past."""
    past = {device: row}
    for earlier_row in range(row, -1, -1):
        delivery = _find_delivery(history, earlier_row)
        if delivery is not None and earlier_row <= past.get(delivery.receiver, NO_ROW):
            past[delivery.sender] = max(delivery.send_row, past.get(delivery.sender, NO_ROW))
    return past


def _find_future(history: EventIndex, row: int, device: int) -> dict[int, int]:
    """Follow messages forward from an event, and return each device's first row in its future."""
    future = {device: row}
    for later_row in range(row + 1, len(history)):
        delivery = _find_delivery(history, later_row)
        if delivery is None or delivery.sender not in future:
            continue
        if delivery.send_row >= future[delivery.sender]:
            future.setdefault(delivery.receiver, later_row)
    return future


def _find_delivery(history: EventIndex, row: int) -> _Delivery | None:
    """Return who sent and who received the message in a row, or None if that is not a receipt."""
    event = history.rows[row]
    if event.kind != "receive":
        return None
    send_row = history.find_send_row(event)
    if send_row is None:
        return None
    sender = history.rows[send_row].device
    if sender is None or event.device is None:
        return None
    return _Delivery(sender, send_row, receiver=event.device)


def find_acting_device(history: EventIndex, row: int) -> int | None:
    """Return the device of an event, or None if the event is not part of the causal order."""
    if not 0 <= row < len(history):
        return None
    event = history.rows[row]
    return event.device if event.kind in _ORDERED_KINDS else None


def iter_causal_pasts(history: EventIndex) -> Iterator[tuple[int, ...]]:
    """Yield for each event the last row of every other device in its past, or `NO_ROW`.

    This works like a vector clock whose entries are rows. An event that is not part of the causal
    order yields an empty tuple.
    """
    device_count = len(history.lanes)
    empty_past = (NO_ROW,) * device_count
    past_by_device = [empty_past] * device_count
    past_by_row: dict[int, tuple[int, ...]] = {}
    for row in range(len(history)):
        device = find_acting_device(history, row)
        if device is None:
            yield ()
            continue
        delivery = _find_delivery(history, row)
        if delivery is not None and delivery.sender != device and delivery.send_row in past_by_row:
            # As in a vector clock, a receipt takes the maximum of each entry.
            senders_past = past_by_row[delivery.send_row]
            merged_past = list(map(max, past_by_device[device], senders_past, strict=False))
            merged_past[delivery.sender] = max(merged_past[delivery.sender], delivery.send_row)
            past_by_device[device] = tuple(merged_past)
        past_by_row[row] = past_by_device[device]
        yield past_by_device[device]
