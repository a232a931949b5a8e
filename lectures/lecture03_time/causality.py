"""The properties of logical clocks, which compare stamps with the true causal order of a run.

That order is Lamport's happened-before relation. It is derived from the messages of the run, so
it does not depend on the student's stamps.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from emulators.api.lectures import Event, Property, about, frozen, happened_before, required, words
from lectures.lecture03_time.chat import written

_EventId = tuple[int, int]
"""A device, and the number of one of its sends and receipts, counted from 1.

This is a plain tuple, because a search copies and compares many of them in every state.
"""


def _describe_event(event_id: _EventId) -> str:
    device, number = event_id
    return f"event {number} of device {device}"


def locate_stamp(event: Event) -> about.Subject:
    """Return where the stamp of a send or a receipt comes from, for a report to point at.

    For a send, that is the field `stamp` of the message. For a receipt, it is the call of
    `stamp_receive`.
    """
    if event.kind == "send":
        return about.message(event, "stamp")
    return about.call(event.device, "stamp_receive", frozen(event.envelope.field("stamp")))


class _StampProperty(Property):
    """Base class that tracks which event happened before which, and the stamp of each."""

    vacuous = ("stamps", "no event was stamped")

    def __init__(self) -> None:
        super().__init__()
        self.direct_causes: dict[_EventId, tuple[_EventId, ...]] = {}
        self.all_causes: dict[_EventId, frozenset[_EventId]] = {}
        self.event_counts: dict[int, int] = {}
        self.stamps: dict[_EventId, Any] = {}
        self._events: dict[_EventId, Event] = {}

    def on_send(self, event: Event) -> None:
        """Add a send event to the causal order."""
        self._add_event(event, remote_causes=[])

    def on_receive(self, event: Event) -> None:
        """Add a receipt to the causal order, after the event in which its message was sent."""
        send_id = (event.envelope.sender, event.envelope.required("event"))
        self._add_event(event, remote_causes=[send_id])

    def _add_event(self, event: Event, remote_causes: list[_EventId]) -> None:
        """Add an event that follows both `remote_causes` and the previous event of its device."""
        number = self.event_counts.get(event.device, 0) + 1
        self.event_counts[event.device] = number
        event_id = (event.device, number)
        previous_id = (event.device, number - 1)

        candidates = [*remote_causes, previous_id]  # A device's first event has no previous one.
        causes = tuple(cause for cause in candidates if cause in self.direct_causes)
        indirect_causes = [self.all_causes[cause] for cause in causes]
        self.direct_causes[event_id] = causes
        self.all_causes[event_id] = frozenset(causes).union(*indirect_causes)
        self._events[event_id] = event

    def on_change(self, event: Event) -> None:
        """Check the stamps that a device has added since it was last inspected."""
        stamps = required(self.device[event.device], "stamps")
        for number, stamp in enumerate(stamps, start=1):
            event_id = (event.device, number)
            is_new = event_id in self.direct_causes and event_id not in self.stamps
            if is_new and self.violation is None:
                self.stamps[event_id] = stamp
                self.check_stamp(event_id)

    def check_stamp(self, name: _EventId) -> None:
        """Check the stamp that an event has just been given. Subclasses override this.

        `name` is the event's ID: its device and its number.
        """

    def is_compared(self, first: _EventId, second: _EventId) -> bool:
        """Return whether the property applies to two events. A weaker property narrows this."""
        return first in self.stamps and second in self.stamps

    def looked_at(self) -> str:
        """Summarize how many stamps were checked."""
        return words.plural(len(self.stamps), "stamp")

    def _list_other_events(self, event_id: _EventId) -> list[_EventId]:
        """Return all other events that have a stamp, in the order in which to compare them.

        The direct causes of `event_id` come first, and then the rest from newest to oldest. With
        this order, a report shows two events that are close to each other.
        """
        candidates = dict.fromkeys([*self.direct_causes[event_id], *reversed(self.stamps)])
        return [
            other for other in candidates if other != event_id and self.is_compared(other, event_id)
        ]

    def _find_chain(self, first: _EventId, last: _EventId) -> list[_EventId]:
        """Return a chain of events that leads from `first` to `last`, including both.

        Each event is a direct cause of the next. The list is empty unless `first` happened before
        `last`.
        """
        if first not in self.all_causes[last]:
            return []
        direct_causes = self.direct_causes[last]
        if first in direct_causes:
            return [first, last]
        # Step back to a direct cause that `first` leads to, preferring the smallest causal past.
        candidates = [cause for cause in direct_causes if first in self.all_causes[cause]]
        earliest_cause = min(candidates, key=lambda cause: len(self.all_causes[cause]))
        return [*self._find_chain(first, earliest_cause), last]

    def _locate_stamps(self, *event_ids: _EventId) -> list[about.Subject]:
        return [locate_stamp(self._events[event_id]) for event_id in event_ids]

    def _describe_stamp(self, event_id: _EventId) -> str:
        if event_id not in self.stamps:
            return "no stamp yet"
        return f"stamp {written(self.stamps[event_id])}"

    def _report_pair(
        self,
        reason: str,
        first: _EventId,
        second: _EventId,
        *,
        hint: str,
        subjects: list[about.Subject],
    ) -> None:
        """Report a violation about two events, with the causal chain that connects them.

        If the events are concurrent, the report says that there is no chain. For a violation about
        a single event, `first` and `second` are equal.
        """
        chain = self._find_chain(first, second)
        if not chain:
            chain = self._find_chain(second, first)
        event_ids = chain
        if not chain:  # Show just the two events, in the order in which they occurred.
            event_ids = [event_id for event_id in self._events if event_id in (first, second)]

        labels = [
            f"{_describe_event(event_id)} ({self._describe_stamp(event_id)})"
            for event_id in event_ids
        ]
        if chain:
            reason += f"\n  the chain: {' → '.join(labels)}"
        elif first != second:
            reason += f"\n  no chain leads from {' to '.join(labels)}, or back"
        events = [self._events[event_id] for event_id in event_ids]
        notes = [self._describe_stamp(event_id) for event_id in event_ids]
        self.violated(reason, *events, hint=hint, notes=notes, about=subjects)

    def _report_wrong_order(self, cause: _EventId, effect: _EventId) -> None:
        """Report that the stamp of `effect` is not larger than the stamp of its `cause`."""
        if self._events[effect].kind == "receive":
            action = "a receipt"
            hint = "a receipt needs a larger stamp than both its message and the previous event"
        else:
            action = "a send"
            hint = "every event advances the clock, and the result is its stamp (rules 2 and 4)"
        device, _ = effect
        reason = (
            f"device {device} stamps {action} with {written(self.stamps[effect])}, "
            f"although a cause has {written(self.stamps[cause])}"
        )
        subjects = self._locate_stamps(effect, cause)
        self._report_pair(reason, cause, effect, hint=hint, subjects=subjects)

    def _report_wrong_type(self, event_id: _EventId, expected_type: str) -> None:
        """Report a stamp that is not what `expected_type` describes, such as "a number"."""
        stamp = self.stamps[event_id]
        device, _ = event_id
        reason = f"device {device} returns the stamp {written(stamp)}, not {expected_type}"
        hint = "stamp_send and stamp_receive both return the stamp" if stamp is None else ""
        subjects = self._locate_stamps(event_id)
        self._report_pair(reason, event_id, event_id, hint=hint, subjects=subjects)


class ClockCondition(_StampProperty):
    """If an event happened before another, it has the smaller stamp."""

    def check_stamp(self, name: _EventId) -> None:
        """Report a new stamp that is not larger than the stamps of all its event's causes.

        `name` is the event's ID. A stamp that does not support `<` is reported too.
        """
        stamp = self.stamps[name]
        try:
            # This raises `TypeError` for a stamp that cannot be ordered, even if there is no cause
            # to compare it with.
            stamp < stamp  # noqa: B015
            for other in self._list_other_events(name):
                if other in self.all_causes[name] and not self.stamps[other] < stamp:
                    self._report_wrong_order(other, name)
        except TypeError:
            self._report_wrong_type(name, "a number")


class StrongClockCondition(_StampProperty):
    """An event has a smaller vector than another if and only if it happened before it."""

    def __init__(self) -> None:
        super().__init__()
        self.vectors: dict[_EventId, dict[int, int]] = {}

    def check_stamp(self, name: _EventId) -> None:
        """Compare a new vector stamp with those of all other events. `name` is its event's ID."""
        self.vectors[name] = self._parse_vector(self.stamps[name])
        if not self.vectors[name]:
            self._report_wrong_type(name, f"a list of {self.number_of_devices} numbers")
            return
        for other in self._list_other_events(name):
            self._compare_vectors(other, name)
            if self.violation is not None:
                return

    def _compare_vectors(self, old_id: _EventId, new_id: _EventId) -> None:
        """Report two events if the order of their vectors differs from their causal order.

        `new_id` has just been stamped, and `old_id` was stamped earlier. A cause must have the
        smaller vector, and concurrent events must have incomparable vectors.
        """
        old_vector = self.vectors[old_id]
        new_vector = self.vectors[new_id]
        if old_id in self.all_causes[new_id]:
            if not happened_before(old_vector, new_vector):
                self._report_wrong_order(old_id, new_id)
        elif new_id not in self.all_causes[old_id]:
            if old_vector == new_vector or happened_before(old_vector, new_vector):
                self._report_concurrent(old_id, new_id)
            elif happened_before(new_vector, old_vector):
                self._report_concurrent(new_id, old_id)

    def _parse_vector(self, stamp: object) -> dict[int, int]:
        """Return a vector stamp as a dictionary from device to entry, or {} if it is malformed.

        A stamp may be a sequence with a number for each device, or a mapping that omits zeros.
        """
        devices = range(self.number_of_devices)
        if isinstance(stamp, Mapping) and all(key in devices for key in stamp):
            stamp = [stamp.get(device, 0) for device in devices]
        if not isinstance(stamp, Sequence) or len(stamp) != len(devices):
            return {}
        is_vector = all(isinstance(entry, (int, float)) for entry in stamp)
        return dict(enumerate(stamp)) if is_vector else {}

    def _report_concurrent(self, smaller: _EventId, larger: _EventId) -> None:
        """Report two concurrent events whose vectors are ordered, although they should not be.

        The vector of the event `smaller` is less than or equal to that of the event `larger`.
        """
        smaller_device, _ = smaller
        larger_device, _ = larger
        comparison = f"{written(self.stamps[smaller])} ≤ {written(self.stamps[larger])}"
        self._report_pair(
            f"two events are concurrent, although their stamps say {comparison}",
            smaller,
            larger,
            hint=f"device {larger_device} has not heard of {_describe_event(smaller)}, so its "
            f"entry for device {smaller_device} must be smaller than that event's (rules 3 and 4)",
            subjects=self._locate_stamps(larger, smaller),
        )


class Comparison(_StampProperty):
    """happened_before returns True if and only if the first event happened before the second."""

    vacuous = ("answer_counts", "no stamps were compared")

    def __init__(self) -> None:
        super().__init__()
        self.answer_counts: dict[int, int] = {}

    def on_change(self, event: Event) -> None:
        """Check what a device's `happened_before` has returned for each pair of events.

        The provided code stores these answers in the device's dictionary `earlier`.
        """
        super().on_change(event)
        answers = required(self.device[event.device], "earlier")
        if answers:
            self.answer_counts[event.device] = len(answers)
        pairs = [pair for pair in answers if self.is_compared(*pair)]
        # A mistake about two different events is more instructive, so such pairs come first.
        pairs.sort(key=_is_same_event)
        for first, second in pairs:
            answer = answers[first, second]
            is_cause = first in self.all_causes[second]
            if answer != is_cause:
                self._report_answer(event.device, first, second, answer)
                return

    def _report_answer(self, device: int, first: _EventId, second: _EventId, answer: bool) -> None:
        """Report the wrong answer of a device to whether `first` happened before `second`."""
        if not answer:
            truth, hint = "the first event is a cause", ""
        elif first == second:
            truth, hint = "they are the same event", "the two stamps must differ (rule 5)"
        elif second in self.all_causes[first]:
            truth, hint = "the second event is a cause", "the cause has the smaller stamp (rule 5)"
        else:
            truth, hint = "the events are concurrent", "every entry counts (rule 5)"
        first_stamp = self.stamps[first]
        second_stamp = self.stamps[second]
        call = f"happened_before({written(first_stamp)}, {written(second_stamp)})"
        subject = about.call(device, "happened_before", frozen(first_stamp), frozen(second_stamp))
        reason = f"{call} is {answer}, although {truth}"
        self._report_pair(reason, first, second, hint=hint, subjects=[subject])

    def looked_at(self) -> str:
        """Summarize how many pairs of stamps were compared."""
        return f"{sum(self.answer_counts.values())} pairs"


def _is_same_event(pair: tuple[_EventId, _EventId]) -> bool:
    first, second = pair
    return first == second
