"""Key moments of lecture 3: what a receipt does to a logical clock, and a corrected physical one.

The stamps are the student's, so the sentences only quote them. Whether two events are concurrent is
taken from the messages of the run.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import Any

from emulators.api.lectures import Event, KeyMoments, Turn, peek


class ClockMoments(KeyMoments):
    """Passes each turn on to the finder for logical clocks or to that for physical clocks."""

    def __init__(self) -> None:
        self._stamps = _Stamps()
        self._corrections = _Corrections()

    def read(self, device: Any) -> float | None:
        """Return what a client adds to its physical clock."""
        correction: float | None = peek.attribute(device, "correction", (int, float))
        return correction

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Report the receipts that move a clock in a way worth seeing."""
        if peek.has(turn.device, "stamps"):
            yield from self._stamps.describe(turn)
        elif turn.after is not None:
            yield from self._corrections.describe(turn)


class _Stamps:
    """Follows the chat. A *past* is a set of events, as a number with one bit for each event."""

    def __init__(self) -> None:
        self._events = 0
        self._past_of_device: defaultdict[int, int] = defaultdict(int)
        self._past_of_message: dict[int, int] = {}

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        chats = [event for event in turn.events if event.kind in ("send", "receive")]
        stamps = peek.attribute(turn.device, "stamps", list) or []
        first_position = len(stamps) - len(chats)
        # A clock that raises an exception leaves an event without a stamp.
        is_stamped = first_position >= 0 and not turn.of_kind("fail")
        for position, event in enumerate(chats, first_position):
            is_concurrent = self._add(event)
            if event.kind == "receive" and is_stamped:
                previous = stamps[position - 1] if position else None
                sentence = _describe_receipt(event, previous, stamps[position], is_concurrent)
                if sentence:
                    yield event, sentence

    def _add(self, event: Event) -> bool:
        """Add an event. Return whether its message is concurrent with the device's last event."""
        own = self._past_of_device[event.device]
        carried = self._past_of_message.pop(event.envelope.serial, 0)
        both = own | carried
        self._past_of_device[event.device] = both | (1 << self._events)
        self._events += 1
        if event.kind == "send":
            self._past_of_message[event.envelope.serial] = self._past_of_device[event.device]
        return both not in (own, carried)


def _describe_receipt(event: Event, previous: object, new: object, is_concurrent: bool) -> str:
    from lectures.lecture03_time.chat import written

    device = f"device {event.device}"
    sent = event.envelope.field("stamp")
    if isinstance(sent, (int, float)) and isinstance(new, (int, float)):
        if new <= sent:
            receipt = f"{device} stamps the receipt {written(new)}"
            return f"{receipt}, although the send was stamped {written(sent)}"
        if isinstance(previous, int) and isinstance(new, int) and previous < sent:
            return f"{device}'s clock jumps from {previous} to {new}: the message has stamp {sent}"
    elif is_concurrent and previous is not None and new not in (previous, sent):
        stamps = f"{written(previous)} and {written(sent)}"
        if _is_merge_and_tick(previous, sent, new, event.device):
            return f"{device} merges the concurrent {stamps}, then ticks: {written(new)}"
        return f"{stamps} are concurrent: {device} turns them into {written(new)}"
    return ""


def _is_merge_and_tick(previous: Any, sent: Any, new: Any, index: int) -> bool:
    """Return whether a vector is the maximum of two others, plus 1 in a device's own entry."""
    if not all(isinstance(stamp, (list, tuple)) for stamp in (previous, sent, new)):
        return False
    try:
        expected = [max(pair) for pair in zip(previous, sent, strict=True)]
        expected[index] += 1
    except (IndexError, TypeError, ValueError):
        return False
    return list(new) == expected


class _Corrections:
    """Measures the round trips from which a client corrects its clock."""

    def __init__(self) -> None:
        self._asked_at: dict[tuple[int, str], float] = {}  # by client and number of the request
        self._round_trips: defaultdict[int, list[float]] = defaultdict(list)

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        answers = turn.received("Answer")
        for event in answers:
            asked_at = self._asked_at.pop(_exchange_of(event), None)
            if asked_at is not None:
                self._round_trips[turn.actor].append(event.seconds - asked_at)
        for event in turn.sent("Request"):
            self._asked_at[_exchange_of(event)] = event.seconds

        if not answers or turn.after == turn.before:
            return
        round_trips = self._round_trips.pop(turn.actor, [])
        corrects = f"device {turn.actor} corrects its clock by {turn.after:+.3f} s"
        if len(round_trips) == 1:
            yield answers[-1], f"{corrects}, after a round trip of {round_trips[0]:.3f} s"
        elif round_trips:
            yield answers[-1], f"{corrects}, after {len(round_trips)} round trips to the server"


def _exchange_of(event: Event) -> tuple[int, str]:
    return event.device, repr(event.envelope.field("number"))
