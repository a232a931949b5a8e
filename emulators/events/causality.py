"""Logical clocks: Lamport and vector clocks of a trace, and the relation happened-before.

Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System", CACM 21(7), 1978;
vector clocks: Fidge 1988 and Mattern 1989 ([CDK] 14.4). Each step of
a device advances its clock; a receive also merges the clock of the send. Rounds, faults and what a
person does to a run (pick, lose, crash …) are no steps: they have no clock and no order.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator
from typing import Any

from emulators.events.model import Event

CLOCKED_KINDS = frozenset(
    {"send", "receive", "undeliverable", "ask", "enter", "leave"}
    | {"cut", "log", "invoke", "respond", "refuse", "end", "fail"}
)
"""The kinds of events that advance the clock of a device."""
VectorClock = dict[int, int]
"""Number of steps by device; a device that is missing has none."""


def _message(event: Event) -> Hashable:
    """Return an identifier of the message in an event; duplicates have the same."""
    return id(event.subject[5])


def lamport_clocks(
    events: Iterable[Any], message: Callable[[Any], Hashable] = _message
) -> Iterator[int]:
    """Return the Lamport time of each event; 0 for events that are no step of a device.

    `message` identifies the message of an event.
    """
    clocks: dict[int, int] = {}
    sent: dict[Hashable, int] = {}
    for event in events:
        if event.device is None or event.kind not in CLOCKED_KINDS:
            yield 0
            continue
        time = clocks.get(event.device, 0)
        if event.kind == "receive":
            time = max(time, sent.get(message(event), 0))
        time += 1
        clocks[event.device] = time
        if event.kind == "send":
            sent[message(event)] = time
        yield time


def vector_clocks(
    events: Iterable[Any], message: Callable[[Any], Hashable] = _message
) -> Iterator[VectorClock]:
    """Yield the vector clock of each event of a `Trace`, as a dictionary from device index to
    count.

    An event that is not a step of a device, such as the start of a round or a fault, has an empty
    clock. `message` is a function that identifies the message in an event.
    """
    clocks: dict[int, VectorClock] = {}
    sent: dict[Hashable, VectorClock] = {}
    for event in events:
        if event.device is None or event.kind not in CLOCKED_KINDS:
            yield {}
            continue
        clock = dict(clocks.get(event.device, {}))
        if event.kind == "receive":
            for device, step in sent.get(message(event), {}).items():
                clock[device] = max(step, clock.get(device, 0))
        clock[event.device] = clock.get(event.device, 0) + 1
        clocks[event.device] = clock
        if event.kind == "send":
            sent[message(event)] = clock
        yield clock


def happened_before(one: VectorClock, other: VectorClock) -> bool:
    """Return whether the event with vector clock `one` happened before the event with vector clock
    `other`.

    An event with an empty clock is neither before nor after any other.
    """
    return (
        bool(one)
        and one != other
        and all(step <= other.get(device, 0) for device, step in one.items())
    )


def concurrent(one: VectorClock, other: VectorClock) -> bool:
    """Return whether the events with these two vector clocks are concurrent: neither happened
    before the other. The result is false if either clock is empty.
    """
    return (
        bool(one and other)
        and one != other
        and not happened_before(one, other)
        and not happened_before(other, one)
    )
