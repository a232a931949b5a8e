"""The key moments of lecture 3: a receipt moves a logical clock, or a client corrects its clock.

The stamps are the student's and may be wrong, so the captions only quote them. Whether two events
are concurrent is derived from the messages of the run.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import Any

from emulators.api.lectures import Event, KeyMoments, Turn, peek


class ClockMoments(KeyMoments):
    """Passes each turn on to the narrator for logical clocks, or to that for physical clocks."""

    def __init__(self) -> None:
        self._stamp_narrator = _StampNarrator()
        self._correction_narrator = _CorrectionNarrator()

    def read(self, device: Any) -> float | None:
        """Return a client's clock correction, or None for a device that has none.

        `describe` gets this result as `turn.before` and `turn.after`.
        """
        correction: float | None = peek.attribute(device, "correction", (int, float))
        return correction

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield captions for the receipts in a turn that move a clock in an instructive way."""
        if peek.has(turn.device, "stamps"):
            yield from self._stamp_narrator.describe(turn)
        elif turn.after is not None:
            yield from self._correction_narrator.describe(turn)


class _StampNarrator:
    """Describes what the receipt of a chat message does to a logical clock."""

    def __init__(self) -> None:
        # A causal past is a set of events. It is stored as an integer with one bit for each event.
        self._event_count = 0
        self._past_by_device: defaultdict[int, int] = defaultdict(int)
        self._past_by_message: dict[int, int] = {}

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield a caption for each receipt in a turn that moves the clock in a notable way.

        A device appends one stamp for each send and receipt. So the events of this turn correspond
        to the last entries of its list `stamps`.
        """
        events = [event for event in turn.events if event.kind in ("send", "receive")]
        stamps = peek.attribute(turn.device, "stamps", list) or []
        first_position = len(stamps) - len(events)
        # A clock that raises an exception leaves an event without a stamp.
        has_all_stamps = first_position >= 0 and not turn.of_kind("fail")
        for position, event in enumerate(events, start=first_position):
            is_concurrent = self._add_event(event)
            if event.kind == "receive" and has_all_stamps:
                old_stamp = stamps[position - 1] if position > 0 else None
                yield from _describe_receipt(event, old_stamp, stamps[position], is_concurrent)

    def _add_event(self, event: Event) -> bool:
        """Add a send or a receipt to the causal past of its device.

        Returns whether it receives a message that is concurrent with the device's previous event.
        """
        # A past is a bit set with one bit for each event, so `|` forms the union.
        device_past = self._past_by_device[event.device]
        message_past = self._past_by_message.pop(event.envelope.serial, 0)
        joint_past = device_past | message_past
        self._past_by_device[event.device] = joint_past | (1 << self._event_count)
        self._event_count += 1
        if event.kind == "send":
            self._past_by_message[event.envelope.serial] = self._past_by_device[event.device]
        # Two events are concurrent if neither one's past contains the other's.
        return joint_past not in (device_past, message_past)


def _describe_receipt(
    event: Event, old_stamp: object, new_stamp: object, is_concurrent: bool
) -> Iterator[tuple[Event, str, str]]:
    """Yield a caption for a receipt that moves a clock, unless it does so in an ordinary way.

    `old_stamp` is the stamp of the device's previous event, and `new_stamp` is that of the receipt.
    `is_concurrent` says whether the message is concurrent with that previous event.

    A scalar clock gets a caption if it jumps, or fails to pass the message's stamp. A vector clock
    gets a caption if it merges concurrent stamps.
    """
    from lectures.lecture03_time.chat import written

    device = f"device {event.device}"
    message_stamp = event.envelope.field("stamp")
    if isinstance(message_stamp, (int, float)) and isinstance(new_stamp, (int, float)):
        is_lamport_clock = isinstance(new_stamp, int)
        if new_stamp <= message_stamp:
            receipt = f"{device} stamps the receipt {written(new_stamp)}"
            send = f"the send was stamped {written(message_stamp)}"
            yield event, f"{receipt}, although {send}", "wrong order"
        elif is_lamport_clock and isinstance(old_stamp, int) and old_stamp < message_stamp:
            jump = f"{device}'s clock jumps from {old_stamp} to {new_stamp}"
            yield event, f"{jump}: the message has stamp {message_stamp}", "jump"
    elif is_concurrent and old_stamp is not None and new_stamp not in (old_stamp, message_stamp):
        both_stamps = f"{written(old_stamp)} and {written(message_stamp)}"
        if _is_merge_and_tick(old_stamp, message_stamp, new_stamp, event.device):
            merge = f"{device} merges the concurrent {both_stamps}"
            yield event, f"{merge}, then ticks: {written(new_stamp)}", "merge"
        else:
            outcome = f"{device} turns them into {written(new_stamp)}"
            yield event, f"{both_stamps} are concurrent: {outcome}", "other merge"


def _is_merge_and_tick(old_stamp: Any, message_stamp: Any, new_stamp: Any, device: int) -> bool:
    """Return whether `new_stamp` is the maximum of the other two vectors, plus 1 for `device`."""
    if not all(isinstance(stamp, (list, tuple)) for stamp in (old_stamp, message_stamp, new_stamp)):
        return False
    try:
        expected_stamp = [max(entries) for entries in zip(old_stamp, message_stamp, strict=True)]
        expected_stamp[device] += 1
    except IndexError, TypeError, ValueError:
        return False
    return list(new_stamp) == expected_stamp


class _CorrectionNarrator:
    """Describes how a client corrects its clock, and after which round trips."""

    def __init__(self) -> None:
        self._request_times: dict[tuple[int, str], float] = {}
        # For each client, the round trips since its last correction.
        self._round_trips: defaultdict[int, list[float]] = defaultdict(list)

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Measure a client's round trips, and yield a caption if its correction has changed.

        The caption is attached to the last answer that the client has received in this turn.
        """
        answers = turn.received("Answer")
        for answer in answers:
            request_time = self._request_times.pop(_identify_exchange(answer), None)
            if request_time is not None:
                self._round_trips[turn.actor].append(answer.seconds - request_time)
        for request in turn.sent("Request"):
            self._request_times[_identify_exchange(request)] = request.seconds

        if not answers or turn.after == turn.before:
            return
        round_trips = self._round_trips.pop(turn.actor, [])
        correction = f"device {turn.actor} corrects its clock by {turn.after:+.3f} s"
        if turn.before:  # The clock moves only by the difference.
            correction = f"device {turn.actor} changes its correction to {turn.after:+.3f} s"
        if len(round_trips) == 1:
            round_trip = f"round trip of {round_trips[0]:.3f} s"
            caption = f"{correction}, after a {round_trip}"
            if abs(_measure_error(turn)) <= round_trips[0] / 2:
                caption = f"{correction}: the error is at most half the {round_trip}"
            yield answers[-1], caption, "correction"
        elif round_trips:
            caption = f"{correction}, after {len(round_trips)} round trips to the server"
            yield answers[-1], caption, "correction"


def _measure_error(turn: Turn) -> float:
    """Return how many seconds a client's corrected clock is ahead at the end of its turn."""
    true_time = turn.last.seconds
    clock = peek.attribute(turn.device.medium, "clock")  # None if it shows the true time
    own_time = true_time if clock is None else clock.at(true_time)
    return float(own_time + turn.after - true_time)


def _identify_exchange(event: Event) -> tuple[int, str]:
    """Return a key that is equal when a client sends a request and when it receives the answer."""
    return event.device, repr(event.envelope.field("number"))  # The "number" may be unhashable.
