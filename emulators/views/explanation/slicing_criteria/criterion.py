"""The slicing criterion of a subject, which the rest of an explanation is built from."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from emulators.execution.properties.subjects import Subject
from emulators.views.explanation.execution_traits import has_iterated
from emulators.views.explanation.tracing.executions import CallRecord, Cause, Execution
from emulators.views.explanation.tracing.history import TracedEvent
from emulators.views.explanation.tracing.watched_values import ValueChange


@dataclass
class SlicingCriterion:
    """Where the slice for one subject starts, and what the history says about that subject."""

    subject: Subject
    origin: Execution | None = None
    """The execution that made the subject what it is."""
    suspects: list[Execution] = field(default_factory=list)
    """Other executions that had a part in it, or could have made it different."""
    changes: Sequence[ValueChange] = ()
    """For a value, its changes in order of time."""
    traced_event: TracedEvent | None = None
    """For an event, that event. For a message, its send."""
    cause: Cause | None = None
    """What a device was handling when it should have acted, such as the ignored message."""
    blocking_condition: Execution | None = None
    """The condition that skipped the code which should have run."""
    call: CallRecord | None = None
    """For a call, that call. For a local variable, the call that it belongs to."""

    @property
    def decisive_execution(self) -> Execution | None:
        """The execution that made the subject what it is, or that kept it from changing."""
        if self.origin is not None:
            return self.origin
        condition = self.blocking_condition
        # A loop that ran its body may or may not have left out an iteration.
        if condition is None or has_iterated(condition):
            return None
        return condition
