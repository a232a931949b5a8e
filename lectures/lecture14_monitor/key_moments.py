"""Key moments of lecture 14: the token brings the state, and a task runs or has to wait."""

from __future__ import annotations

import struct
from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek


class _Monitor(NamedTuple):
    """A device's copy of the state, which is a `counter` or a `buffer` in the provided programs."""

    counter: int | None
    buffer: tuple[Any, ...] | None
    false_predicates: int


class MonitorMoments(KeyMoments):
    """Remembers the state with which the token has left, to compare it with what a task leaves."""

    def __init__(self) -> None:
        self._in_transit: dict[int, _Monitor] = {}  # by the serial number of the token's message
        self._last_task: tuple[int, _Monitor] | None = None  # its device, and the state it left

    def read(self, device: Any) -> _Monitor:
        """Return a device's copy of the state, and how often its predicate has been false."""
        state = peek.attribute(device, "state")
        counter = peek.attribute(state, "value", int) if peek.is_a(state, "Counter") else None
        items = peek.attribute(state, "values", list)
        failures = peek.attribute(device, "false_predicates", int) or 0
        return _Monitor(counter, None if items is None else tuple(items), failures)

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Report what a device does when the token arrives."""
        if peek.is_a(turn.device, "SafeMonitorDevice") and not turn.received("MonitorToken"):
            yield from self._describe_safe_monitor(turn)
        if turn.of_kind("enter"):
            self._last_task = (turn.actor, turn.after)
        for event in turn.received("MonitorToken"):
            brought = self._in_transit.pop(event.envelope.serial, None)
            if turn.after.false_predicates > turn.before.false_predicates:
                yield event, _describe_wait(turn)
            elif brought is not None and turn.of_kind("enter"):
                sentence = _describe_task(turn, brought, event.envelope.sender)
                if sentence:
                    yield turn.of_kind("enter")[0], sentence
        for event in turn.sent("MonitorToken"):
            if _carries(event.envelope.field("state"), turn.after):
                self._in_transit[event.envelope.serial] = turn.after

    def _describe_safe_monitor(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Compare a task with the one before it, because the token may have any form here."""
        entries = turn.of_kind("enter")
        if turn.after.false_predicates > turn.before.false_predicates and not entries:
            yield turn.last, _describe_wait(turn)
        if not entries or self._last_task is None:
            return
        previous, left = self._last_task
        if previous == turn.actor:
            return
        counter = turn.after.counter
        follows_on = left.counter is None or counter == left.counter + 1
        if counter is not None and counter == left.counter:
            again = f"device {turn.actor} makes the count {counter} again"
            yield entries[0], f"{again}: the update of device {previous} is lost"
        elif follows_on and (sentence := _describe_task(turn, left, previous)):
            yield entries[0], sentence


def _describe_wait(turn: Turn) -> str:
    return f"device {turn.actor} has the token, but must wait: {_obstacle(turn)}"


def _carries(data: object, monitor: _Monitor) -> bool:
    """Return whether the bytes in a token are a device's state, as the template serializes it."""
    numbers = (monitor.counter,) if monitor.buffer is None else monitor.buffer
    try:
        return data == struct.pack(f">{len(numbers)}i", *numbers)
    except struct.error:
        return False


def _obstacle(turn: Turn) -> str:
    """Return why the predicate of a device is false."""
    buffer = turn.after.buffer
    if buffer is not None and peek.is_a(turn.device, "BoundedBuffer"):
        capacity = peek.constant(turn.device, "produce", "CAPACITY")
        if turn.actor > 0 and not buffer:
            return "the buffer is empty"
        if turn.actor == 0 and len(buffer) == capacity:
            return "the buffer is full"
    return "its condition is false"


def _describe_task(turn: Turn, brought: _Monitor, sender: int) -> str:
    device = f"device {turn.actor}"
    counter, buffer, _ = turn.after
    if brought.counter is not None and counter is not None:
        brings = f"the token brings the count {brought.counter} from device {sender}"
        return f"{brings}, and {device} makes it {counter}"
    if brought.buffer is None or buffer is None:
        return ""
    if brought.buffer and buffer == brought.buffer[1:]:
        return f"{device} takes item {brought.buffer[0]}: the buffer has come with the token"
    if buffer and buffer[:-1] == brought.buffer:
        return f"{device} has the token, and puts item {buffer[-1]} into its buffer"
    return ""
