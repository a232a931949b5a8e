"""What an explanation says about a fault, or about something that did not happen."""

from __future__ import annotations

from dataclasses import dataclass, field

from emulators.views.explanation.tracing.executions import Cause, Execution
from emulators.views.explanation.tracing.positions import TracePosition


@dataclass(eq=False)
class StepDraft:
    """A step of its own or, if it has a `cause`, an addition to the step for that cause."""

    position: TracePosition
    text: str
    """Whole sentences. In an addition, they follow the sentence of the step."""
    device: int | None
    step: int
    """The number of the step in the stepping views."""
    cause: Cause | None = None
    action: str = ""
    """For an addition, a part of the step's sentence, such as "returns from run()"."""
    evidence: list[Execution] = field(default_factory=list)
    """The executions that show it, the most telling first."""
    effect: str = ""
    """How the step changes the values in question."""
    is_fault: bool = False
    lost_messages: tuple[int, ...] = ()
