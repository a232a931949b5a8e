"""What the steps of a run have done to the subjects of a violation or a question."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from emulators.events.snapshots import ABSENT
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.slicing_criteria import Lead
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.step_text import describe_change, prepare_describer, shorten_message
from emulators.explanation.tracing.executions import OUTSIDE, Cause, Execution
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.explanation.tracing.positions import locate_event
from emulators.explanation.tracing.watched_values import WatchedValue
from emulators.scenarios.fault_kinds import FAULT_BY_EVENT

_MAX_CHANGES = 2
"""Of each value, only the last changes are told."""


class StepEffect(NamedTuple):
    """A change of a value or an event, in words that leave out the device."""

    text: str
    clock: int
    execution: Execution | None = None
    happening: TracedEvent | None = None


def effects_by_cause(
    graph: DependenceGraph, leads: Sequence[Lead], other_steps: Sequence[StepDraft]
) -> dict[Cause, list[StepEffect]]:
    """Return the causes that some leads name, the most telling first, each with its effects.

    An event that is one of the `other_steps` is left out.
    """
    told = {step.position for step in other_steps if step.cause is None}
    leads = [
        lead for lead in leads if not lead.happening or locate_event(lead.happening) not in told
    ]
    history = graph.history
    values = [history.values[lead.subject] for lead in leads if lead.subject in history.values]
    effects: dict[Cause, dict[str, StepEffect]] = {}
    for lead in leads:
        for cause, effect in _effects_on(graph, lead, values):
            if cause is None or cause.kind == OUTSIDE or not cause.number:
                continue
            by_text = effects.setdefault(cause, {})
            if effect is not None:
                by_text[effect.text] = effect
    return {
        cause: sorted(by_text.values(), key=lambda effect: effect.clock)
        for cause, by_text in effects.items()
    }


def describe_event_effect(history: TraceHistory, happening: TracedEvent) -> StepEffect:
    """Return what a device does in an event, as in "enters the critical section"."""
    text = prepare_describer(history, happening).predicate(happening.event)
    text = shorten_message(text, happening.event)
    return StepEffect(text, happening.clock, happening.execution, happening)


def _effects_on(
    graph: DependenceGraph, lead: Lead, values: Sequence[WatchedValue]
) -> list[tuple[Cause | None, StepEffect | None]]:
    history = graph.history
    effects: list[tuple[Cause | None, StepEffect | None]] = []
    for change in reversed(lead.changes[-_MAX_CHANGES:]):
        writer = change.execution
        is_initial = writer is not None and writer.statement.function.name == "__init__"
        if not change.is_restart and not is_initial:
            text = describe_change(history.values[lead.subject], change.old, change.new)
            effects.append((change.cause, StepEffect(text, change.clock, writer)))

    causes = [*lead.handled, lead.refusal.cause] if lead.refusal else lead.handled
    for cause in causes:
        effects.append((cause, None))
        own = (watched for watched in values if watched.subject.device == cause.device)
        effects += [(cause, _effect_on_value(graph, cause, watched)) for watched in own]

    happening = lead.happening
    if happening is not None and happening.kind not in FAULT_BY_EVENT and not lead.handled:
        effects.append((happening.cause, describe_event_effect(history, happening)))
    return effects


def _effect_on_value(
    graph: DependenceGraph, cause: Cause, watched: WatchedValue
) -> StepEffect | None:
    """Return what a cause has done to a value, or that it has left the value as it was."""
    changes = [change for change in watched.changes if change.cause is cause]
    if changes:
        last = changes[-1]
        return StepEffect(describe_change(watched, last.old, last.new), last.clock, last.execution)
    executions = graph.get_executions(cause)
    if not executions:
        return None
    clock = executions[-1].number
    earlier = watched.list_changes_until(clock)
    value = earlier[-1].new if earlier else ABSENT
    return StepEffect(describe_change(watched, value, value), clock)
