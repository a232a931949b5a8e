"""Causal past and future of the events of a run.

The past of an event is a beginning of every device's events, and its future an end of them, so
both are told by one row a device. Lamport, CACM 21(7), 1978; vector clocks: Fidge 1988 and Mattern
1989 ([CDK] 14.4). What a person or the network does (a loss, a choice, a crash) stands beside the
order.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from emulators.events import causality
from emulators.visualization.history import EventIndex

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


def relation_to(history: EventIndex, row: int) -> Callable[[int], str] | None:
    """Return a function that says what any event is to this one, if this one has a cone."""
    cone = causal_cone(history, row)
    if cone is None:
        return None
    return lambda other: cone.relation(other, device_of_step(history, other))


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
    return event.device if event is not None and event.kind in causality.CLOCKED_KINDS else None


def pasts(history: EventIndex) -> Iterator[tuple[int, ...]]:
    """Return for each event the last row of every other device in its past, or -1.

    An event that is no step of a device has no past.
    """
    known = [(-1,) * len(history.lanes)] * len(history.lanes)
    at_send: dict[int, tuple[int, ...]] = {}
    for row in range(len(history)):
        device = device_of_step(history, row)
        if device is None:
            yield ()
            continue
        source, start = _sender(history, row)
        if start in at_send and source != device:
            past = [*map(max, known[device], at_send[start])]
            past[source] = max(past[source], start)
            known[device] = tuple(past)
        at_send[row] = known[device]
        yield known[device]
