"""Looks for every kind of omission in a failed run."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.omissions.dropped_messages import find_dropped_message
from emulators.explanation.omissions.early_reads import find_early_read, find_read_before_answer
from emulators.explanation.omissions.early_returns import find_early_return, find_return_of_partner
from emulators.explanation.omissions.lost_state import find_loss_in_restart, find_loss_in_transfer
from emulators.explanation.omissions.unsent_messages import (
    find_message_to_itself,
    find_unsent_message,
)
from emulators.explanation.omissions.waiting import find_waiting_devices
from emulators.explanation.slicing import SliceEntry, compute_slice
from emulators.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.tracing.executions import Execution

_EVIDENCE_DISTANCE = 0.8
"""The distance from the violation at which a slice starts in the evidence of an omission."""


@dataclass
class Omissions:
    """What did not happen in a run."""

    steps: list[StepDraft]
    slice_entries: list[SliceEntry]
    """The slice of the violation, which also follows the evidence of the omissions."""
    conclusive_step: StepDraft | None
    """A step that explains the failure by itself, if there is one."""
    covers_mail: bool
    """Whether a step says what has become of the messages to a device."""

    @property
    def evidence(self) -> list[Execution]:
        """The executions that must be shown with the steps."""
        return [step.evidence[0] for step in self.steps if step.evidence]

    @property
    def starts(self) -> list[SliceEntry]:
        """The starting points for a slice that follows the evidence of the steps."""
        return _list_evidence_starts(self.steps)


def find_omissions(
    graph: DependenceGraph,
    criteria: Sequence[SlicingCriterion],
    central_criteria: Sequence[SlicingCriterion],
    starts: Sequence[SliceEntry],
) -> Omissions:
    """Find the omissions behind a violation, and compute its slice from them and from `starts`.

    The `central_criteria` are those of the subjects that the violation names itself.
    """
    # These omissions are found without a slice, and their evidence adds to its starting points.
    early_return = find_early_return(graph, central_criteria)
    any_return = early_return or find_return_of_partner(graph, central_criteria)
    dropped_message = find_dropped_message(graph, central_criteria)
    waiting = find_waiting_devices(graph, criteria, has_early_return=any_return is not None)
    message_to_itself = None
    if any_return is not None:
        message_to_itself = find_message_to_itself(graph, any_return.device)
        if message_to_itself is not None:  # the mistake is the address, and not the return
            any_return.evidence = []
    unsent_message = find_unsent_message(graph, central_criteria)
    steps = _drop_none([unsent_message, message_to_itself, any_return, dropped_message, waiting])
    entries = compute_slice(graph, [*starts, *_list_evidence_starts(steps)])

    # These omissions count only if the slice has come to them.
    early_read = find_early_read(graph, entries)
    empty_read = early_read or find_read_before_answer(graph, central_criteria)
    steps += _drop_none([empty_read, find_loss_in_restart(graph, criteria, entries)])
    steps += find_loss_in_transfer(graph, entries)

    # These omissions explain a failure by themselves. The first one that was found is used.
    conclusive_steps = _drop_none([unsent_message, message_to_itself, early_return, early_read])
    if dropped_message is not None and _is_unopened(dropped_message):
        conclusive_steps.append(dropped_message)
    return Omissions(
        steps=steps,
        slice_entries=entries,
        conclusive_step=conclusive_steps[0] if conclusive_steps else None,
        covers_mail=any_return is not None or waiting is not None,
    )


def _drop_none(steps: Iterable[StepDraft | None]) -> list[StepDraft]:
    return [step for step in steps if step is not None]


def _is_unopened(step: StepDraft) -> bool:
    """Return whether the program never looked at the message that it received in a step."""
    return step.cause is not None and not step.cause.is_used


def _list_evidence_starts(steps: Sequence[StepDraft]) -> list[SliceEntry]:
    starts = []
    for step in steps:
        starts += [SliceEntry(_EVIDENCE_DISTANCE, execution) for execution in step.evidence]
    return starts
