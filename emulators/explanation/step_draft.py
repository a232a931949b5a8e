"""A step of an explanation that is still being put together, and has no lines yet."""

from __future__ import annotations

from dataclasses import dataclass, field

from emulators.explanation.tracing.executions import Cause, Execution
from emulators.explanation.tracing.positions import TracePosition


@dataclass(eq=False)
class StepDraft:
    """What a step says, when it happens, and which executions belong under it."""

    position: TracePosition
    text: str
    """One or two whole sentences."""
    device: int | None
    step: int
    """The number of the step in the stepping views."""
    cause: Cause | None = None
    """If it is set, everything that the device does for this cause belongs to the step."""
    evidence: list[Execution] = field(default_factory=list)
    """Executions that belong to the step, along with the calls that they make. The first one is
    always shown."""
    effect: str = ""
    """How the step changes the values in question."""
    is_fault: bool = False
