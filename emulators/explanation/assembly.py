"""Assembles the parts that were chosen for an explanation into a `Why` that fits on a screen."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from emulators.base.phrases import replace_unprintable
from emulators.events.envelopes import SERIAL
from emulators.explanation.answer import Why
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.faults import draft_fault_steps
from emulators.explanation.report_helpers import attach_device_names
from emulators.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.step_effects import StepEffect, collect_step_effects
from emulators.explanation.timeline import TimelineBuilder
from emulators.explanation.tracing.executions import OUTSIDE, Cause, Execution
from emulators.explanation.tracing.history import TraceHistory

MAX_ROWS = 16
"""The height of an explanation in a terminal, not counting what the program has printed."""
_MAX_STEPS = 6
_MAX_CONTEXT_STEPS = 2
_MIN_EXECUTIONS = 3
"""This many executions stay even if the explanation then has too many rows."""


@dataclass
class ExplanationParts:
    """What was chosen for an explanation."""

    criteria: Sequence[SlicingCriterion]
    selection: Sequence[Execution]
    """The executions to show, the most important first."""
    omission_steps: Sequence[StepDraft]
    marked_execution: Execution | None
    clock: int
    """Faults after this many executions have no part in the explanation."""
    sentence: str = ""
    notes: Sequence[str] = ()


def assemble_explanation(graph: DependenceGraph, parts: ExplanationParts) -> Why:
    """Build an explanation, and drop its least important parts until it is short enough."""
    effects = collect_step_effects(graph, parts.criteria, parts.omission_steps)
    marked_executions = [parts.marked_execution] if parts.marked_execution else []
    timeline = TimelineBuilder(graph.history, effects, marked_executions)
    selection = list(parts.selection)
    context = _choose_context(parts, effects)
    while True:
        why = _build_explanation(graph.history, timeline, parts, selection, context)
        if _is_short_enough(why):
            return why
        # Drop all steps of context but one, then the spare lines, and only then that last step.
        if len(context) <= 1 and len(selection) > _MIN_EXECUTIONS:
            selection.pop()
        elif context:
            context.pop()
        else:
            return why


def _choose_context(
    parts: ExplanationParts, effects: Mapping[Cause, Sequence[StepEffect]]
) -> list[Cause]:
    """Return the causes that get a step although none of their lines is shown.

    A cause, such as a received message, qualifies if it has an effect on a subject. So does the
    cause for which the device of the first subject should have acted.
    """
    causes_with_lines = {execution.cause for execution in parts.selection}
    subject_cause = parts.criteria[0].cause if parts.criteria else None
    context = [
        cause
        for cause in effects
        if cause not in causes_with_lines and (effects[cause] or cause is subject_cause)
    ]
    return context[:_MAX_CONTEXT_STEPS]


def _build_explanation(
    history: TraceHistory,
    timeline: TimelineBuilder,
    parts: ExplanationParts,
    selection: Sequence[Execution],
    context: Sequence[Cause],
) -> Why:
    """Build the explanation that shows `selection`, and a step for each cause in `context`."""
    # Which faults matter depends on the other steps, so those are drafted first.
    drafts = timeline.draft_steps(selection, context, parts.omission_steps)
    fault_steps = draft_fault_steps(history, parts.criteria, drafts, selection, parts.clock)
    steps, lines = timeline.build(selection, context, [*parts.omission_steps, *fault_steps])
    why = Why(
        sentence=replace_unprintable(parts.sentence),
        steps=steps,
        lines=lines,
        notes=tuple(replace_unprintable(note) for note in parts.notes),
        step=_find_causing_step(history, parts.criteria[0]) if parts.criteria else None,
        message=_find_causing_message(parts.criteria[0]) if parts.criteria else 0,
    )
    return attach_device_names(why, history.names)


def _is_short_enough(why: Why) -> bool:
    printed_rows = sum(len(step.printed) for step in why.steps)
    return len(why.text()) - printed_rows <= MAX_ROWS and len(why.steps) <= _MAX_STEPS


def _find_causing_step(history: TraceHistory, criterion: SlicingCriterion) -> int | None:
    """Return the number of the step that is responsible for a criterion's subject, or None.

    That is the step of a value's last change, of a missed reaction, of an event, or else of the
    decisive line.
    """
    end_step = history.steps + 1  # the stepping views show the end of the run as a step
    if criterion.changes:
        return min(criterion.changes[-1].step, end_step)
    if criterion.cause is not None:
        return criterion.cause.first_step
    if criterion.traced_event is not None:
        return criterion.traced_event.step
    execution = criterion.decisive_execution
    if execution is None or execution.cause.kind == OUTSIDE:
        return None
    return min(execution.step, end_step)


def _find_causing_message(criterion: SlicingCriterion) -> int:
    """Return the serial of the message whose handling led to a criterion's subject, or 0."""
    cause = _find_cause(criterion)
    if cause is None or cause.envelope is None:
        return 0
    return cause.envelope[SERIAL]


def _find_cause(criterion: SlicingCriterion) -> Cause | None:
    """Return what a device was handling when it made a subject what it is."""
    if criterion.changes and criterion.changes[-1].cause is not None:
        return criterion.changes[-1].cause
    if criterion.cause is not None:
        return criterion.cause
    if criterion.traced_event is not None and criterion.traced_event.cause is not None:
        return criterion.traced_event.cause
    execution = criterion.decisive_execution
    return None if execution is None else execution.cause
