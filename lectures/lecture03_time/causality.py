"""Properties of logical clocks: stamps are compared with the messages that a run really had."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from emulators.api.lectures import Event, Property, about, frozen, happened_before, required
from lectures.lecture03_time.chat import Name, written

_RETURN = "does each of the two methods return the stamp?"


def _called(name: Name) -> str:
    return f"event {name[1]} of device {name[0]}"


def stamping(event: Event) -> about.Subject:
    """Return the stamp that a sending carries, or the call that has stamped a receipt."""
    if event.kind == "send":
        return about.message(event, "stamp")
    return about.call(event.device, "stamp_receive", frozen(event.envelope.field("stamp")))


class _OfStamps(Property):
    """Base class that knows which event happened before which, and the stamp of each."""

    vacuous = ("stamps", "no event was stamped")

    def __init__(self) -> None:
        super().__init__()
        self.causes: dict[Name, tuple[Name, ...]] = {}  # the direct ones
        self.past: dict[Name, frozenset[Name]] = {}  # all that happened before
        self.counts: dict[int, int] = {}
        self.stamps: dict[Name, Any] = {}
        self._events: dict[Name, Event] = {}

    def on_send(self, event: Event) -> None:
        """Note a sending."""
        self._add(event)

    def on_receive(self, event: Event) -> None:
        """Note a receipt, with the sending as a cause."""
        assert event.envelope is not None
        self._add(event, (event.envelope.sender, event.envelope.required("event")))

    def _add(self, event: Event, *sending: Name) -> None:
        assert event.device is not None
        before = (event.device, self.counts.get(event.device, 0))
        self.counts[event.device] = before[1] + 1
        name = (event.device, before[1] + 1)
        causes = self.causes[name] = tuple(
            cause for cause in (*sending, before) if cause in self.causes
        )
        self.past[name] = frozenset(causes).union(*(self.past[cause] for cause in causes))
        self._events[name] = event

    def on_change(self, event: Event) -> None:
        """Judge the stamps that a device has made since the last look."""
        assert event.device is not None
        stamps = required(self.device[event.device], "stamps")
        for number, stamp in enumerate(stamps, start=1):
            name = (event.device, number)
            if name in self.causes and name not in self.stamps and self.violation is None:
                self.stamps[name] = stamp
                self.judge(name)

    def judge(self, name: Name) -> None:
        """Judge the stamp of an event."""

    def looked_at(self) -> str:
        """Return how many stamps there were."""
        return f"{len(self.stamps)} stamps"

    def others(self, name: Name) -> list[Name]:
        """Return the other events that have a stamp: the direct causes, then the latest first."""
        names = dict.fromkeys([*self.causes[name], *reversed(self.stamps)])
        return [other for other in names if other != name and other in self.stamps]

    def chain(self, first: Name, last: Name) -> list[Name]:
        """Return events that lead from one to another, with these two; none if there is no way."""
        if first not in self.past[last]:
            return []
        if first in self.causes[last]:
            return [first, last]
        leading = (cause for cause in self.causes[last] if first in self.past[cause])
        return [*self.chain(first, min(leading, key=lambda cause: len(self.past[cause]))), last]

    def stamping(self, name: Name) -> about.Subject:
        """Return what has made the stamp of an event."""
        return stamping(self._events[name])

    def blame(
        self, reason: str, first: Name, second: Name, hint: str, *subjects: about.Subject
    ) -> None:
        """Report two events, with the chain between them, or that there is none."""
        chain = self.chain(first, second) or self.chain(second, first)
        names = chain or [name for name in self._events if name in (first, second)]
        told = [f"{_called(name)} ({self._note(name)})" for name in names]
        if chain:
            reason += f"\n  the chain: {' → '.join(told)}"
        elif first != second:
            reason += f"\n  no chain leads from {' to '.join(told)}, or back"
        events = [self._events[name] for name in names]
        self.violated(reason, *events, hint=hint, notes=[*map(self._note, names)], about=subjects)

    def _note(self, name: Name) -> str:
        return f"stamp {written(self.stamps[name])}" if name in self.stamps else "no stamp yet"

    def blame_order(self, cause: Name, effect: Name) -> None:
        """Report an event whose stamp is not larger than that of one of its causes."""
        if self._events[effect].kind == "receive":
            what, hint = "a receipt", "a receipt has two causes: is its stamp larger than both?"
        else:
            what = "a send"
            hint = "does the clock advance at each event, and does it store the stamp it returns?"
        stamp, other = written(self.stamps[effect]), written(self.stamps[cause])
        reason = f"device {effect[0]} stamps {what} with {stamp}, although a cause has {other}"
        self.blame(reason, cause, effect, hint, self.stamping(effect), self.stamping(cause))

    def blame_form(self, name: Name, wanted: str) -> None:
        """Report a stamp that is none."""
        reason = f"device {name[0]} returns the stamp {written(self.stamps[name])}, not {wanted}"
        self.blame(reason, name, name, _RETURN * (self.stamps[name] is None), self.stamping(name))


class ClockCondition(_OfStamps):
    """If an event happened before another, it has the smaller stamp."""

    def judge(self, name: Name) -> None:
        """Compare a new stamp with those of its causes."""
        stamp = self.stamps[name]
        try:
            stamp < stamp  # noqa: B015  (whether it can be compared at all)
            for other in self.others(name):
                if other in self.past[name] and not self.stamps[other] < stamp:
                    self.blame_order(other, name)
        except TypeError:
            self.blame_form(name, "a number")


class StrongClockCondition(_OfStamps):
    """An event has a smaller vector than another if and only if it happened before it."""

    def __init__(self) -> None:
        super().__init__()
        self.vectors: dict[Name, dict[int, int]] = {}

    def judge(self, name: Name) -> None:
        """Compare a new vector with all others."""
        vector = self.vectors[name] = self._vector(self.stamps[name])
        if not vector:
            return self.blame_form(name, f"a list of {self.number_of_devices} numbers")
        for other in self.others(name):
            known = self.vectors[other]
            if other in self.past[name]:
                if not happened_before(known, vector):
                    return self.blame_order(other, name)
            elif name not in self.past[other]:
                if known == vector or happened_before(known, vector):
                    return self._blame_concurrent(other, name)
                if happened_before(vector, known):
                    return self._blame_concurrent(name, other)
        return None

    def _vector(self, stamp: object) -> dict[int, int]:
        """Return the entries of a list or a dictionary by device; none for anything else."""
        devices = range(self.number_of_devices)
        if isinstance(stamp, Mapping) and all(key in devices for key in stamp):
            stamp = [stamp.get(device, 0) for device in devices]
        if not isinstance(stamp, Sequence) or len(stamp) != len(devices):
            return {}
        is_vector = all(isinstance(entry, (int, float)) for entry in stamp)
        return dict(enumerate(stamp)) if is_vector else {}

    def _blame_concurrent(self, smaller: Name, larger: Name) -> None:
        low, high = written(self.stamps[smaller]), written(self.stamps[larger])
        self.blame(
            f"two events are concurrent, although their stamps say {low} ≤ {high}",
            smaller,
            larger,
            f"device {larger[0]} has not heard of {_called(smaller)}: why is its entry for "
            f"device {smaller[0]} not smaller? Who may add to an entry, and when?",
            self.stamping(larger),
            self.stamping(smaller),
        )


class Comparison(_OfStamps):
    """happened_before returns True if and only if the first event happened before the second."""

    vacuous = ("answers", "no stamps were compared")

    def __init__(self) -> None:
        super().__init__()
        self.answers: dict[int, int] = {}

    def on_change(self, event: Event) -> None:
        """Judge what a device says of the pairs of events that it has seen."""
        super().on_change(event)
        assert event.device is not None
        earlier = required(self.device[event.device], "earlier")
        if earlier:
            self.answers[event.device] = len(earlier)
        pairs = [pair for pair in earlier if all(name in self.stamps for name in pair)]
        for first, second in sorted(pairs, key=lambda pair: pair[0] == pair[1]):
            if earlier[first, second] != (first in self.past[second]):
                return self._blame_answer(event.device, first, second, earlier[first, second])
        return None

    def _blame_answer(self, device: int, first: Name, second: Name, answer: bool) -> None:
        if not answer:
            truth, hint = "the first event is a cause", ""
        elif first == second:
            truth, hint = "they are the same event", "does an event happen before itself?"
        elif second in self.past[first]:
            truth, hint = "the second event is a cause", "which of the two has to be smaller?"
        else:
            truth, hint = "the events are concurrent", "every entry counts (rule 5)"
        call = f"happened_before({written(self.stamps[first])}, {written(self.stamps[second])})"
        stamps = (frozen(self.stamps[name]) for name in (first, second))
        answering = about.call(device, "happened_before", *stamps)
        self.blame(f"{call} is {answer}, although {truth}", first, second, hint, answering)

    def looked_at(self) -> str:
        """Return how many pairs were compared."""
        return f"{sum(self.answers.values())} pairs"
