"""Looks for every kind of omission in a failed run."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.omissions.dropped_messages import find_dropped_message
from emulators.views.explanation.omissions.early_reads import (
    find_early_read,
    find_read_before_answer,
)
from emulators.views.explanation.omissions.early_returns import (
    find_early_return,
    find_return_of_partner,
)
from emulators.views.explanation.omissions.lost_state import find_loss_in_restart
from emulators.views.explanation.omissions.unsent_messages import (
    find_message_to_itself,
    find_unsent_message,
)
from emulators.views.explanation.omissions.waiting import find_waiting_devices
from emulators.views.explanation.slicing import Slice, compute_slice, list_near_executions
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.step_draft import StepDraft
from emulators.views.explanation.tracing.executions import Write


@dataclass
class Omissions:
    """What did not happen in a run."""

    steps: list[StepDraft]
    distances: Slice
    """The slice of the violation, which also follows the evidence of the omissions."""
    covers_mail: bool
    """Whether a step says what has become of the messages to a device."""


def find_omissions(
    graph: DependenceGraph,
    criteria: Sequence[SlicingCriterion],
    central_criteria: Sequence[SlicingCriterion],
    last_write: Write | None,
) -> Omissions:
    """Find the omissions behind a violation, and compute its slice from them and the criteria.

    The `central_criteria` are those of the subjects that the violation names itself.
    `last_write` has made the state from which a wrong answer was computed.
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
    candidates = (unsent_message, message_to_itself, any_return, dropped_message, waiting)
    steps = [step for step in candidates if step]
    starts = [execution for step in steps for execution in step.evidence]
    starts += [criterion.origin for criterion in criteria if criterion.origin]
    starts += [execution for criterion in criteria for execution in criterion.suspects]
    distances = compute_slice(graph, starts)

    # These omissions count only if the slice has come to them.
    early_read = find_early_read(graph, distances)
    empty_read = early_read or find_read_before_answer(graph, central_criteria)
    near_writes = [write for near in list_near_executions(distances) for _, write in near.reads]
    loss = find_loss_in_restart(graph, criteria, [last_write, *near_writes])
    steps += [step for step in (empty_read, loss) if step]
    return Omissions(steps, distances, covers_mail=any_return is not None)
