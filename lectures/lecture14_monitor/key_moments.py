"""The key moments of lecture 14: the token brings the state, and a task runs or has to wait."""

from __future__ import annotations

import struct
from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek


class _MonitorSnapshot(NamedTuple):
    """A device's copy of the state, which is a `counter` or a `buffer` in the provided programs."""

    counter: int | None
    buffer: tuple[Any, ...] | None
    false_predicates: int
    """How often the device has held the token, but found its predicate false."""


class MonitorMoments(KeyMoments):
    """Describes each task by comparing the state that it leaves with the state that it was sent."""

    def __init__(self) -> None:
        self._states_in_transit: dict[int, _MonitorSnapshot] = {}  # By the serial of the token.
        self._last_task: tuple[int, _MonitorSnapshot] | None = None  # Its device and its result.

    def read(self, device: Any) -> _MonitorSnapshot:
        """Return a snapshot of a device's state, which a `Turn` offers as `before` and `after`."""
        state = peek.attribute(device, "state")
        counter = peek.attribute(state, "value", int) if peek.is_a(state, "Counter") else None
        items = peek.attribute(state, "values", list)
        buffer = None if items is None else tuple(items)
        false_predicates = peek.attribute(device, "false_predicates", int) or 0
        return _MonitorSnapshot(counter, buffer, false_predicates)

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield a caption for what a device does when it gets the token.

        The states after each task and in each token are stored, so that the caption for a later
        task can say what that task has changed.
        """
        receipts = turn.received("MonitorToken")
        if peek.is_a(turn.device, "SafeMonitorDevice") and not receipts:
            yield from self._describe_safe_monitor(turn)
        for receipt in receipts:
            yield from self._describe_token_receipt(turn, receipt)

        if turn.of_kind("enter"):
            self._last_task = (turn.actor, turn.after)
        for event in turn.sent("MonitorToken"):
            if _is_serialization_of(event.envelope.field("state"), turn.after):
                self._states_in_transit[event.envelope.serial] = turn.after

    def _describe_token_receipt(
        self, turn: Turn, receipt: Event
    ) -> Iterator[tuple[Event, str, str]]:
        """Yield a caption for the wait or the task that follows the arrival of a token."""
        token_state = self._states_in_transit.pop(receipt.envelope.serial, None)
        entries = turn.of_kind("enter")
        if _has_false_predicate(turn):
            yield _describe_wait(turn, receipt)
        elif token_state is not None and entries:
            yield from _describe_task(turn, entries[0], token_state, receipt.envelope.sender)

    def _describe_safe_monitor(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield a caption for a turn in a fault-tolerant monitor, whose token may be any message.

        The state in such a token cannot be read. So the state after a task is compared with the
        state after the previous task, if another device has executed that. An unchanged counter
        shows that the earlier increment was lost.
        """
        entries = turn.of_kind("enter")
        if not entries:
            if _has_false_predicate(turn):
                yield _describe_wait(turn, turn.last)
            return
        if self._last_task is None:
            return
        previous_device, previous_state = self._last_task
        if previous_device == turn.actor:
            return

        counter = turn.after.counter
        if counter is not None and counter == previous_state.counter:
            repetition = f"device {turn.actor} makes the count {counter} again"
            loss = f"the update of device {previous_device} is lost"
            yield entries[0], f"{repetition}: {loss}", "lost update"
        elif previous_state.counter is None or counter == previous_state.counter + 1:
            yield from _describe_task(turn, entries[0], previous_state, previous_device)


def _has_false_predicate(turn: Turn) -> bool:
    """Return whether a device has found its predicate false during a turn."""
    old_state: _MonitorSnapshot = turn.before
    new_state: _MonitorSnapshot = turn.after
    return new_state.false_predicates > old_state.false_predicates


def _is_serialization_of(data: object, state: _MonitorSnapshot) -> bool:
    """Return whether the bytes `data` from a token encode `state`.

    The provided classes serialize a counter or a buffer as big-endian 32-bit integers.
    """
    numbers = (state.counter,) if state.buffer is None else state.buffer
    try:
        return data == struct.pack(f">{len(numbers)}i", *numbers)
    except struct.error:  # The state is neither a counter nor a buffer of integers.
        return False


def _describe_wait(turn: Turn, event: Event) -> tuple[Event, str, str]:
    """Return the key moment of a false predicate: at `event`, or where the token leaves again."""
    reason = _explain_false_predicate(turn)
    if handovers := turn.sent("MonitorToken"):
        caption = f"device {turn.actor} passes the token on, and must wait: {reason}"
        return handovers[-1], caption, "wait"
    return event, f"device {turn.actor} has the token, but must wait: {reason}", "wait"


def _explain_false_predicate(turn: Turn) -> str:
    """Return why a device has to wait, as precisely as its program allows."""
    buffer = turn.after.buffer
    if buffer is not None and peek.is_a(turn.device, "BoundedBuffer"):
        capacity = peek.constant(turn.device, "produce", "CAPACITY")
        is_producer = turn.actor == 0
        if is_producer and len(buffer) == capacity:
            return "the buffer is full"
        if not is_producer and not buffer:
            return "the buffer is empty"
    return "its condition is false"


def _describe_task(
    turn: Turn, entry: Event, old_state: _MonitorSnapshot, sender: int
) -> Iterator[tuple[Event, str, str]]:
    """Yield a caption that says how the task that begins at `entry` has changed the shared state.

    `old_state` is the state that came from device `sender`. There is no caption unless the state
    is a counter, or a buffer that has gained or lost one item.
    """
    device = f"device {turn.actor}"
    new_state = turn.after
    if old_state.counter is not None and new_state.counter is not None:
        arrival = f"the token brings the count {old_state.counter} from device {sender}"
        yield entry, f"{arrival}, and {device} makes it {new_state.counter}", "count"
        return

    old_buffer = old_state.buffer
    new_buffer = new_state.buffer
    if old_buffer is None or new_buffer is None:
        return
    if old_buffer and new_buffer == old_buffer[1:]:
        action = f"{device} takes item {old_buffer[0]}"
        yield entry, f"{action}: the buffer has come with the token", "take"
    elif new_buffer and new_buffer[:-1] == old_buffer:
        action = f"puts item {new_buffer[-1]} into its buffer"
        yield entry, f"{device} has the token, and {action}", "put"
