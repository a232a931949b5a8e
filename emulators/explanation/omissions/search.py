"""Looks for every kind of omission in a failed run."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.omissions.early_returns import find_early_return, find_return_of_partner
from emulators.explanation.omissions.lost_state import find_loss_in_restart, find_loss_in_transfer
from emulators.explanation.omissions.missed_messages import (
    find_dropped_message,
    find_early_read,
    find_read_before_answer,
)
from emulators.explanation.omissions.unsent_messages import (
    find_message_to_itself,
    find_unsent_message,
)
from emulators.explanation.omissions.waiting import find_waiting_devices
from emulators.explanation.slicing import Reached, nearest
from emulators.explanation.slicing_criteria import Lead
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.tracing.executions import Execution

_DISTANCE = 0.8
"""How far from a violation the lines are that show what did not happen."""


@dataclass
class Omissions:
    """What did not happen in a run."""

    steps: list[StepDraft]
    reached: list[Reached]
    """The slice of the violation, which also follows the lines of the omissions."""
    certain: StepDraft | None
    """A step that explains the failure by itself, if there is one."""
    tells_of_mail: bool
    """Whether a step says what has become of the messages to a device."""

    @property
    def evidence(self) -> list[Execution]:
        """The executions that must be shown with the steps."""
        return [step.evidence[0] for step in self.steps if step.evidence]

    @property
    def starts(self) -> list[Reached]:
        """Where a slice starts that follows the lines of the steps."""
        return _starts_in(self.steps)


def find_omissions(
    graph: DependenceGraph,
    leads: Sequence[Lead],
    central: Sequence[Lead],
    starts: Sequence[Reached],
) -> Omissions:
    """Return the omissions behind a violation. The `central` leads are those that it names."""
    early_return = find_early_return(graph, central)
    any_return = early_return or find_return_of_partner(graph, central)
    dropped = find_dropped_message(graph, central)
    waiting = find_waiting_devices(graph, leads, any_return is not None)
    to_itself = find_message_to_itself(graph, any_return.device) if any_return else None
    if any_return and to_itself:  # the address is at fault, and not the reason for the return
        any_return.evidence = []
    unsent = find_unsent_message(graph, central)
    steps = list(filter(None, [unsent, to_itself, any_return, dropped, waiting]))
    reached = nearest(graph, [*starts, *_starts_in(steps)])

    # These omissions count only if the slice has come to them.
    early_read = find_early_read(graph, reached)
    empty_read = early_read or find_read_before_answer(graph, central)
    steps += filter(None, [empty_read, find_loss_in_restart(graph, leads, reached)])
    steps += find_loss_in_transfer(graph, reached)

    is_unopened = dropped is not None and dropped.cause is not None and not dropped.cause.is_used
    certain = (
        unsent or to_itself or early_return or early_read or (dropped if is_unopened else None)
    )
    return Omissions(steps, reached, certain, tells_of_mail=bool(any_return or waiting))


def _starts_in(steps: Sequence[StepDraft]) -> list[Reached]:
    return [Reached(_DISTANCE, execution) for step in steps for execution in step.evidence]
