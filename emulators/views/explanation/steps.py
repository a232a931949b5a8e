"""Divides a traced run into steps. A step is all that one device does for one cause.

The construction of a device is a step too, and so is each call that a check makes. A step is
larger than those of the stepping views, which stop at every single send.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field
from itertools import groupby

from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT
from emulators.views.explanation.history_search import list_preceding
from emulators.views.explanation.tracing.executions import (
    BATCH,
    MESSAGE,
    OUTSIDE,
    RESUME,
    START,
    CallRecord,
    Cause,
    Execution,
)
from emulators.views.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.views.explanation.tracing.mailboxes import NONBLOCKING_RECEIVE_CALLS, RECEIVE_CALLS
from emulators.views.explanation.tracing.positions import (
    TracePosition,
    locate_event,
    locate_execution,
)
from emulators.views.explanation.tracing.statements import StatementKind

_CONSTRUCTOR_NAMES = ("__init__", "__new__", "create_device")
_MAX_CLOCK_TURNS = 10
"""A loop that reads the clock more often than this is waiting for the time to pass."""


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
        self._outermost_calls: dict[CallRecord, CallRecord] = {}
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
        """Put an execution into its step. `previous` is the one before it in the same call."""
        cause = self._first_causes.get(execution.cause, execution.cause)
        call = None
        if cause.kind in (START, OUTSIDE):
            root = self._find_outermost_call(execution)
            if root.function.is_body:
                return
            if cause.kind == OUTSIDE or root.function.name in _CONSTRUCTOR_NAMES:
                call = root

        step = self._continue_last_step(cause, execution) or self._steps.get(call or cause)
        if step is None:
            step = self._begin_step(
                cause, locate_execution(self._history, execution), call, previous
            )
        elif step.executions == [cause.taken_by] and len(step.executions[0].messages) > 1:
            # The other messages that the same line has taken may have been handled first.
            step.position = locate_execution(self._history, execution)
        if previous and self._gets_result_in(step, previous, execution):
            self._assign(previous, step)
        self._assign(execution, step)
        self._last_steps[cause.device] = step

    def _find_outermost_call(self, execution: Execution) -> CallRecord:
        """Return the call at the bottom of the stack, without walking a deep stack each time."""
        for caller in execution.iter_call_stack():
            outermost = self._outermost_calls.get(caller.call, caller.call)
            if caller.call in self._outermost_calls:
                break
        self._outermost_calls[execution.outermost.call] = outermost
        return outermost

    def _continue_last_step(self, cause: Cause, execution: Execution) -> TracedStep | None:
        """Make a cause part of its device's last step and return that, if they belong together."""
        step = self._last_steps.get(cause.device)
        if step is None or cause.kind not in (MESSAGE, BATCH):
            return None
        # A message that was waited for is the cause until the next, whichever are used meanwhile.
        is_awaited = _is_awaited(step.cause)
        if cause.kind == MESSAGE:
            is_older = cause.number < step.cause.number and cause.time == step.cause.time
            # The line that calls a function can begin a step long before the function waits.
            is_after_wait = step.cause.taken_by and step.cause.taken_by.number < execution.number
            return step if is_awaited and is_older and is_after_wait else None
        if cause.batch is step.cause.batch or (is_awaited and step.cause in cause.batch):
            self._first_causes[cause] = step.cause
            return step
        return None

    def _begin_step(
        self, cause: Cause, position: TracePosition, call: CallRecord | None, wait: Execution | None
    ) -> TracedStep:
        """Return a new step, or that of `wait` if it has only paused to read the clock."""
        step = self._last_steps.get(cause.device)
        if step and wait and self.by_execution.get(wait) is step and _is_pause(step, wait, cause):
            self._first_causes[cause] = step.cause
            return step
        step = TracedStep(cause, position, call)
        self._steps[call or cause] = step
        return step

    def _gets_result_in(self, step: TracedStep, wait: Execution, successor: Execution) -> bool:
        """Return whether a line like ``message = wait_for_message(1)`` ends only in a new step."""
        if self.by_execution.get(wait, step) is step or wait.events or wait.parent:
            return False
        statement = wait.statement
        if statement.has_comprehension:
            return any(self.find(message) is step for message in wait.messages)
        if step.cause.kind != RESUME or self._history.gaps.is_superseded(wait, successor):
            return False
        # At a ``yield``, and between the turns of a ``for``, it is other code that has waited.
        if statement.kind is StatementKind.RETURN or successor.statement.kind is StatementKind.ITEM:
            return False
        return statement.uses_result and any(effect.endswith("()") for effect in statement.effects)

    def _assign(self, execution: Execution, step: TracedStep) -> None:
        if execution in self.by_execution:
            self.by_execution[execution].executions.remove(execution)
        self.by_execution[execution] = step
        step.executions.append(execution)

    def _add_event(self, event: TracedEvent) -> None:
        if event.cause is None or event.kind in FAULT_BY_EVENT:
            return
        execution = event.execution
        if event.kind in ("fail", "end") and event.cause.kind in (MESSAGE, BATCH):
            recent = list_preceding(self._history.executions, event.clock)
            execution = next(
                (other for other in recent if other.cause.device == event.device), None
            )
        step = self.by_execution.get(execution) if execution else None
        if step is None or event.kind == "receive" or not self._may_have(step, event.cause):
            step = self.find(event.cause)
        if step is None:  # No line begins in it.
            last_step = self._last_steps.get(event.device)
            wait = last_step.executions[-1] if last_step and last_step.executions else None
            cause = self._first_causes.get(event.cause, event.cause)
            step = self._begin_step(cause, locate_event(event), None, wait)
        step.events.append(event)

    def _may_have(self, step: TracedStep, cause: Cause) -> bool:
        """Return whether an event for a cause belongs to the step of the line that made it."""
        if step.call is not None:
            return True
        if cause.kind == BATCH:
            is_same_batch = step.cause in cause.batch or step.cause.batch is cause.batch
            return is_same_batch and self.find(cause) is None
        return (
            _is_awaited(step.cause)
            and step.device == cause.device
            and cause.number < step.cause.number
        )


def _is_pause(step: TracedStep, wait: Execution, cause: Cause) -> bool:
    """Return whether a cause merely resumes a step whose line `wait` has read the clock."""
    if cause.kind != RESUME or cause.time - wait.cause.time != Scheduler.clock_read_duration:
        return False
    turns = sum(other.statement is wait.statement for other in step.executions)
    return 0 < turns <= _MAX_CLOCK_TURNS


def _is_awaited(cause: Cause) -> bool:
    """Return whether a cause is a message that a line has taken alone, with a call that waits."""
    taker = cause.taken_by
    if taker is None or taker.cause is not cause or taker.statement.has_comprehension:
        return False
    return not taker.statement.effects.isdisjoint(RECEIVE_CALLS - NONBLOCKING_RECEIVE_CALLS)


def _find_inseparable_batches(history: TraceHistory) -> dict[Cause, Cause]:
    """Map the causes in a batch to a single one, unless its messages are handled one by one."""
    causes = [
        execution.cause
        for execution in history.executions
        if execution.cause.kind == MESSAGE
        and execution.statement.kind is not StatementKind.LOOP
        and (execution is not execution.cause.taken_by or len(execution.messages) == 1)
    ]
    causes.sort(key=lambda cause: cause.device or 0)  # Other devices may run in between.
    turns = Counter(cause for cause, _ in groupby(causes))

    def is_inseparable(message: Cause) -> bool:
        return message.is_merged or turns[message] > 1 or message not in history.by_cause

    batches: dict[Cause, Cause] = {}
    for cause in history.by_cause:
        if cause.batch and cause.batch[0] in batches:
            batches[cause] = batches[cause.batch[0]]
        elif not all(map(_is_awaited, cause.batch)) and any(map(is_inseparable, cause.batch)):
            batches.update(dict.fromkeys(cause.batch, cause))
    return batches
