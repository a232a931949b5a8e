"""Observes at which steps of a run methods are called, errors occur and properties are violated.

Properties know events and times, but nothing of steps. `emulators.views.visualization.failure` uses
these observations to find the step at which it shows a failure.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple

from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.simulation.simulation import Simulation
from emulators.execution.properties.fault_log import FaultLog
from emulators.execution.properties.guard import PropertyGuard
from emulators.execution.properties.property import Property
from emulators.execution.properties.violation import Violation
from emulators.support.base.errors import safe_str
from emulators.views.visualization.description import EventRow, Failure

_MAX_RECORDED_CALLS = 100_000
_NO_EVENT: RawEvent = ("", 0, None, None)


class RunPosition(NamedTuple):
    """A point in a run: its step, and the number of rows until then."""

    step: int
    row_count: int


class StepObserver(Observer):
    """Records the positions of a run's watched calls, first errors and violations.

    It gets each event after the properties have. `rows` is the narrator's growing list, and
    `step_now` returns the step of something that happens without a row.
    """

    def __init__(self, rows: Sequence[EventRow], step_now: Callable[[], int]) -> None:
        self.first_errors: dict[int | None, RunPosition] = {}
        """Where each device first failed. The key None stands for the run itself."""
        self.failure_cache: dict[tuple[int, str], Failure] = {}
        """The failures that have been described for this run, by step and reason."""
        self._rows = rows
        self._get_current_step = step_now
        self._properties: list[Property | PropertyGuard] = []
        self._violation_positions: dict[tuple[str, str], RunPosition] = {}
        """Where each violation was first seen, by its property and its reason."""
        self._calls: list[tuple[RawEvent, RunPosition]] = []
        self._last_event = _NO_EVENT
        self._last_position = RunPosition(step=0, row_count=0)

    def watch(self, run: Simulation) -> None:
        """Begin to observe a run that already has all its properties."""
        self._properties = [
            observer
            for observer in run.observers
            if isinstance(observer, (Property, PropertyGuard))
        ]
        FaultLog.for_run(run)  # The description of a failure will need the run's faults.
        run.observe(self)
        run.scheduler.after_step.append(self._after_task)

    def find_violation(self, violation: Violation) -> RunPosition | None:
        """Return where a violation was found, or None if only the end of the run has shown it."""
        return self._violation_positions.get((violation.property, violation.reason))

    def has_violation_at(self, step: int) -> bool:
        """Return whether a violation was found at a step."""
        return any(position.step == step for position in self._violation_positions.values())

    def find_call(self, call: RawEvent) -> RunPosition | None:
        """Return where a watched method was called, or None. The event may be a copy.

        Among the device's calls at that time, the last one with the same text is preferred.
        """
        kind, time, device, subject = call
        similar_position = None
        for recorded_call, position in reversed(self._calls):
            other_kind, other_time, other_device, other_subject = recorded_call
            if (other_kind, other_time, other_device) != (kind, time, device):
                continue
            if safe_str(other_subject) == safe_str(subject):
                return position
            if similar_position is None:
                similar_position = position
        return similar_position

    def on_event(self, event: RawEvent) -> None:
        """Record any violation that the properties have found at an event."""
        rows = self._rows
        has_new_row = len(rows) > self._last_position.row_count
        step = rows[-1].step if has_new_row else self._get_current_step()
        self._observe(event, RunPosition(step, len(rows)))

    def on_fail(self, event: RawEvent) -> None:
        """Record the first error of a device, or of the run."""
        _, _, device, _ = event
        self.first_errors.setdefault(device, self._last_position)

    def on_call(self, event: RawEvent) -> None:
        """Record a call, and any violation that the properties have found at it."""
        position = self._get_current_position()
        self._observe(event, position)
        if len(self._calls) < _MAX_RECORDED_CALLS:
            self._calls.append((event, position))

    def _observe(self, event: RawEvent, position: RunPosition) -> None:
        """Remember an event as the last one, and record the violations that have appeared."""
        last_kind, last_time, last_device, _ = self._last_event
        _, time, device, _ = event
        # The properties see a change of attributes only just before the next event. If the device
        # has just received a message, the change belongs to that receipt.
        follows_receipt = last_kind == "receive" and last_time == time and last_device == device
        change_position = self._last_position if follows_receipt else position
        self._last_event = event
        self._last_position = position
        self._record_violations(position, change_position)

    def _after_task(self, _task: object) -> None:
        """Record the violations that have appeared between a task's last event and its wait."""
        self._record_violations(self._last_position, change_position=None)

    def _record_violations(
        self, event_position: RunPosition, change_position: RunPosition | None
    ) -> None:
        """Record the position in the run of each violation that has newly appeared.

        A violation by an event gets `event_position`. A violation by a change of attributes gets
        `change_position`, or the current position if that is None.
        """
        for checker in self._properties:
            violation = checker.violation
            if violation is None or getattr(checker, "is_over", False):
                continue
            if violation.changed is None:
                position = event_position
            elif change_position is not None:
                position = change_position
            else:
                position = self._get_current_position()
            self._violation_positions.setdefault((violation.property, violation.reason), position)

    def _get_current_position(self) -> RunPosition:
        return RunPosition(self._get_current_step(), len(self._rows))
