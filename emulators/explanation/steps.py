"""Divides a traced run into steps. A step is all that one device does for one cause.

The construction of a device is a step too, and so is each call that a check makes. A step is
larger than those of the stepping views, which stop at every single send.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field
from itertools import groupby

from emulators.base.time_units import ticks
from emulators.explanation.tracing.executions import (
    OUTSIDE,
    RESUME,
    START,
    CallRecord,
    Cause,
    Execution,
)
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.explanation.tracing.positions import TracePosition, locate_event, locate_execution
from emulators.explanation.tracing.statements import StatementKind
from emulators.scenarios.fault_kinds import FAULT_BY_EVENT

_CONSTRUCTOR_NAMES = ("__init__", "__new__", "create_device")
_MAX_PAUSE = ticks(0.0005)
"""Reading the clock lets a little time pass. Such a pause does not end a step."""


@dataclass(eq=False)
class TracedStep:
    """The executions and the events for one cause, each in order of time."""

    cause: Cause
    position: TracePosition
    call: CallRecord | None = None
    """For a construction, or for a call by a check, the outermost call."""
    executions: list[Execution] = field(default_factory=list)
    events: list[TracedEvent] = field(default_factory=list)

    @property
    def device(self) -> int | None:
        """The device that takes the step."""
        return self.cause.device if self.call is None else self.call.owner

    @property
    def is_construction(self) -> bool:
        """Whether the step creates its device."""
        return self.call is not None and self.call.function.name in _CONSTRUCTOR_NAMES


class StepIndex:
    """The steps of a history. Code at the top level of a file or class belongs to none."""

    def __init__(self, history: TraceHistory) -> None:
        self._history = history
        self._first_causes = _find_inseparable_batches(history)
        """For a cause that has no step of its own, the cause of the step that includes it."""
        self._last_steps: dict[int | None, TracedStep] = {}  # by device
        self._steps: dict[Cause | CallRecord, TracedStep] = {}
        self.by_execution: dict[Execution, TracedStep] = {}
        last_executions: dict[CallRecord, Execution] = {}
        for execution in history.executions:
            self._add_execution(execution, last_executions.get(execution.call))
            last_executions[execution.call] = execution
        for event in history.traced_events:
            self._add_event(event)
        self.in_order = sorted(self._steps.values(), key=lambda step: step.position)

    def find(self, cause: Cause | None) -> TracedStep | None:
        """Return the step in which a device handles a cause."""
        return None if cause is None else self._steps.get(self._first_causes.get(cause, cause))

    def _add_execution(self, execution: Execution, previous: Execution | None) -> None:
        cause = self._first_causes.get(execution.cause, execution.cause)
        call = None
        if cause.kind in (START, OUTSIDE):
            *_, root = execution.iter_call_stack()
            if root.call.function.is_body:
                return
            if cause.kind == OUTSIDE or root.call.function.name in _CONSTRUCTOR_NAMES:
                call = root.call

        step = self._steps.get(call or cause)
        previous_step = self.by_execution.get(previous) if previous else None
        if step is None and previous_step and self._is_pause(previous_step, cause):
            step = previous_step
            self._first_causes[cause] = step.cause
        elif step is None:
            step = TracedStep(cause, locate_execution(self._history, execution), call)
            self._steps[call or cause] = step

        # A line such as `message = wait_for_message(1)` has its result only when the wait is over.
        has_waited = previous_step is not None and previous_step.cause.time < step.cause.time
        if previous and has_waited and self._has_late_result(previous, execution):
            self.by_execution[previous].executions.remove(previous)
            self.by_execution[previous] = step
            step.executions.append(previous)
        step.executions.append(execution)
        self.by_execution[execution] = step
        self._last_steps[cause.device] = step

    def _is_pause(self, step: TracedStep, next_cause: Cause) -> bool:
        is_soon = 0 < next_cause.time - step.cause.time <= _MAX_PAUSE
        is_next = self._last_steps.get(next_cause.device) is step
        return next_cause.kind == RESUME and is_soon and is_next

    def _has_late_result(self, wait: Execution, successor: Execution) -> bool:
        statement = wait.statement
        if wait.events or wait.parent or statement.kind is StatementKind.RETURN:
            return False
        return statement.uses_result and not self._history.gaps.is_superseded(wait, successor)

    def _add_event(self, event: TracedEvent) -> None:
        if event.cause is None or event.kind in FAULT_BY_EVENT:
            return
        step = self.by_execution.get(event.execution) if event.execution else None
        if step is None or step.call is None:
            cause = self._first_causes.get(event.cause, event.cause)
            step = self._steps.setdefault(cause, TracedStep(cause, locate_event(event)))
        step.events.append(event)


def _find_inseparable_batches(history: TraceHistory) -> dict[Cause, Cause]:
    """Map the causes in a batch to a single one, unless its messages are handled one by one."""
    actions = [other for other in history.executions if other.writes or other.events]
    turns = Counter(cause for cause, _ in groupby(action.cause for action in actions))
    batches: dict[Cause, Cause] = {}
    for cause in history.by_cause:
        if cause.batch and cause.batch[0] in batches:
            batches[cause] = batches[cause.batch[0]]
        elif any(
            message.is_merged or turns[message] > 1 or message not in history.by_cause
            for message in cause.batch
        ):
            batches.update(dict.fromkeys(cause.batch, cause))
    return batches
