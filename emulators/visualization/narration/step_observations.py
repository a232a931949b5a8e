"""Observes at which steps of a run methods are called and properties are violated."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple

from emulators.base.errors import safe_str
from emulators.events.model import Observer, RawEvent
from emulators.properties.fault_log import FaultLog
from emulators.properties.guard import PropertyGuard
from emulators.properties.property import Property
from emulators.properties.violation import Violation
from emulators.simulation.simulation import Simulation
from emulators.visualization.description import EventRow, Failure

_MOST_CALLS = 100_000


class Sighting(NamedTuple):
    """A moment of a run: its step, and how many rows there were."""

    step: int
    rows: int


class Sightings(Observer):
    """Observer that notes the steps of calls, of errors, and of the violations that are found.

    It hears of each event after the properties. `step_now` returns the step of what happens without
    an event. `errors` has the first of each device; `told` keeps the failures that are described.
    """

    def __init__(self, rows: Sequence[EventRow], step_now: Callable[[], int]) -> None:
        self.told: dict[tuple[object, ...], Failure] = {}
        self.errors: dict[int | None, Sighting] = {}
        self._rows, self._step_now = rows, step_now
        self._judges: list[Property | PropertyGuard] = []
        self._violations: dict[tuple[str, str], Sighting] = {}
        self._calls: list[tuple[RawEvent, Sighting]] = []
        self._last: tuple[RawEvent, Sighting] = ("", 0, None, None), Sighting(0, 0)

    def watch(self, run: Simulation) -> None:
        """Begin to follow a run that has all its properties."""
        kinds = Property, PropertyGuard
        self._judges = [judge for judge in run.observers if isinstance(judge, kinds)]
        FaultLog.for_run(run)
        run.observe(self)
        run.scheduler.after_step.append(self._after_task)

    def of_violation(self, violation: Violation) -> Sighting | None:
        """Return when a violation was found; None if only the end of the run has shown it."""
        return self._violations.get((violation.property, violation.reason))

    def has_violation_at(self, step: int) -> bool:
        """Return whether a violation was found at a step."""
        return any(sighting.step == step for sighting in self._violations.values())

    def of_call(self, call: RawEvent) -> Sighting | None:
        """Return when a method was called; the event may be a copy."""
        alike = [pair for pair in self._calls if pair[0][:3] == call[:3]]
        same = [pair for pair in alike if safe_str(pair[0][3]) == safe_str(call[3])]
        return (same or alike)[-1][1] if alike else None

    def on_event(self, event: RawEvent) -> None:
        """Note what the properties have made of an event."""
        rows = self._rows
        has_row = len(rows) > self._last[1].rows
        self._hear(event, Sighting(rows[-1].step if has_row else self._step_now(), len(rows)))

    def on_fail(self, event: RawEvent) -> None:
        """Note the first error of a device, or of the run."""
        self.errors.setdefault(event[2], self._last[1])

    def on_call(self, event: RawEvent) -> None:
        """Note a call, and what the properties have made of it."""
        self._hear(event, Sighting(self._step_now(), len(self._rows)))
        if len(self._calls) < _MOST_CALLS:
            self._calls.append(self._last)

    def _hear(self, event: RawEvent, now: Sighting) -> None:
        """A change is seen just before an event. One that follows a receipt belongs to that."""
        before, then = self._last
        self._last = event, now
        follows_receipt = before[0] == "receive" and before[1:3] == event[1:3]
        self._look(now, then if follows_receipt else now)

    def _after_task(self, item: object) -> None:
        self._look(self._last[1], None)

    def _look(self, of_event: Sighting, of_change: Sighting | None) -> None:
        for judge in self._judges:
            violation = judge.violation
            if violation is not None and not getattr(judge, "is_over", False):
                when = of_event if violation.changed is None else of_change
                when = when or Sighting(self._step_now(), len(self._rows))
                self._violations.setdefault((violation.property, violation.reason), when)
