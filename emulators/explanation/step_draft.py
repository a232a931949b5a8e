"""A step of an explanation while it is put together, before its lines are chosen."""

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
    """Its number in the stepping views."""
    cause: Cause | None = None
    """If it is given, everything that the device does for this cause belongs to the step."""
    evidence: list[Execution] = field(default_factory=list)
    """Executions that belong to the step, with the calls that they make. The first is shown."""
    effect: str = ""
    is_fault: bool = False
