"""Logical clocks: the Lamport and vector clocks of a trace, and the happened-before relation.

Each step of a device advances its clock, and a receive also merges in the clock of the send.
Rounds, faults and the user's actions (pick, lose, crash …) are not steps of a device, so they have
no clock and are not ordered.

See Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System", CACM 21(7), 1978.
Vector clocks are due to Fidge 1988 and Mattern 1989 ([CDK] 14.4).
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator
from typing import Any

from emulators.engine.events.envelopes import FIELDS
from emulators.engine.events.model import Event

CLOCKED_KINDS = frozenset(
    {"send", "receive", "undeliverable", "ask", "enter", "leave"}
    | {"cut", "log", "invoke", "respond", "refuse", "end", "fail"}
)
"""The kinds of events that advance the clock of a device. Replays of early timeouts rely on it."""
VectorClock = dict[int, int]
"""The number of steps of each device, by index. A missing device has taken none."""


def _message_identity(event: Event) -> Hashable:
    """Return a key that is the same for the send of a message and for each of its receives.

    A duplicate has a new serial number, but shares its `fields` with the original.
    """
    return id(event.subject[FIELDS])


def lamport_clocks(
    events: Iterable[Any], message: Callable[[Any], Hashable] = _message_identity
) -> Iterator[int]:
    """Yield the Lamport time of each event, or 0 for an event that is not a step of a device.

    `message` is a function that identifies the message in an event.
    """
    clocks: dict[int, int] = {}
    clock_at_send: dict[Hashable, int] = {}
    for event in events:
        if event.device is None or event.kind not in CLOCKED_KINDS:
            yield 0
            continue
        time = clocks.get(event.device, 0)
        if event.kind == "receive":
            time = max(time, clock_at_send.get(message(event), 0))
        time += 1
        clocks[event.device] = time
        if event.kind == "send":
            clock_at_send[message(event)] = time
        yield time


def vector_clocks(
    events: Iterable[Any], message: Callable[[Any], Hashable] = _message_identity
) -> Iterator[VectorClock]:
    """Yield the vector clock of each event of a `Trace`, as a dictionary from device index to
    count.

    An event that is not a step of a device, such as the start of a round or a fault, has an empty
    clock. `message` is a function that identifies the message in an event.
    """
    clocks: dict[int, VectorClock] = {}
    clock_at_send: dict[Hashable, VectorClock] = {}
    for event in events:
        if event.device is None or event.kind not in CLOCKED_KINDS:
            yield {}
            continue
        clock = dict(clocks.get(event.device, {}))
        if event.kind == "receive":
            for device, step in clock_at_send.get(message(event), {}).items():
                clock[device] = max(step, clock.get(device, 0))
        clock[event.device] = clock.get(event.device, 0) + 1
        clocks[event.device] = clock
        if event.kind == "send":
            clock_at_send[message(event)] = clock
        yield clock


def happened_before(one: VectorClock, other: VectorClock) -> bool:
    """Return whether the event with vector clock `one` happened before the event with vector clock
    `other`.

    An event with an empty clock is neither before nor after any other.
    """
    if not one or one == other:
        return False
    return all(steps <= other.get(device, 0) for device, steps in one.items())


def concurrent(one: VectorClock, other: VectorClock) -> bool:
    """Return whether the events with these two vector clocks are concurrent: neither happened
    before the other. The result is false if either clock is empty.
    """
    if not one or not other or one == other:
        return False
    return not happened_before(one, other) and not happened_before(other, one)
