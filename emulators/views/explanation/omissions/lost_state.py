"""Finds state that a device has lost in a restart."""

from __future__ import annotations

from collections.abc import Sequence

from emulators.support.base.device_names import capitalize_first, device_name
from emulators.views.explanation.change_text import describe_change, format_change
from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.execution_traits import find_restart_write
from emulators.views.explanation.history_search import STABLE, list_preceding
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.step_draft import StepDraft
from emulators.views.explanation.tracing.executions import Execution, Write
from emulators.views.explanation.tracing.history import TracedEvent
from emulators.views.explanation.tracing.mailboxes import find_events
from emulators.views.explanation.tracing.positions import locate_event

_MAX_CHANGES_TO_RESTART = 2
"""A restart matters only if it is among this many last changes of the value."""


def find_loss_in_restart(
    graph: DependenceGraph, criteria: Sequence[SlicingCriterion], inputs: Sequence[Write | None]
) -> StepDraft | None:
    """Return the step in which a device restarted and lost a value that the failure depends on.

    That value is either a subject, or was read from one of the writes in `inputs`.
    """
    return _find_lost_subject(graph, criteria) or _find_lost_input(graph, inputs)


def _find_lost_subject(
    graph: DependenceGraph, criteria: Sequence[SlicingCriterion]
) -> StepDraft | None:
    """Find a value among the subjects that a restart has lately reset."""
    history = graph.history
    for criterion in criteria:
        for change in reversed(criterion.changes[-_MAX_CHANGES_TO_RESTART:]):
            if not change.is_restart:
                continue
            restarts = find_events(history, criterion.subject.device, "restart")
            earlier_restarts = [restart for restart in restarts if restart.clock <= change.clock]
            if earlier_restarts:
                text = describe_change(history.values[criterion.subject], change.old, change.new)
                return _draft_restart_step(graph, earlier_restarts[-1], text, change.execution)
    return None


def _find_lost_input(graph: DependenceGraph, inputs: Sequence[Write | None]) -> StepDraft | None:
    for write in inputs:
        if reset := find_restart_write(write):
            [restart] = list_preceding(graph.history.traced_events, reset.restart + 1, limit=1)
            text = format_change(reset.key, reset.old, reset.new)
            return _draft_restart_step(graph, restart, text, reset.execution)
    return None


def _draft_restart_step(
    graph: DependenceGraph, restart: TracedEvent, change_text: str, reset_by: Execution | None
) -> StepDraft:
    """Return the step for a loss. `reset_by` is the constructor's line that reset the value."""
    _, _, device, _ = restart.event
    name = capitalize_first(device_name(device, graph.history.names))
    stable_declaration = graph.find_constant(STABLE, device)
    return StepDraft(
        position=locate_event(restart),
        text=f"{name} restarts.",
        device=device,
        step=restart.step,
        evidence=[line for line in (stable_declaration, reset_by) if line is not None],
        effect=f"{change_text}: lost in the restart",
        is_fault=True,
    )
