"""Finds what the steps of a run have done to the subjects of a violation or a question."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from emulators.events.snapshots import ABSENT
from emulators.explanation.change_text import describe_change
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.execution_traits import is_in_constructor
from emulators.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.explanation.tracing.executions import Cause, Execution
from emulators.explanation.tracing.watched_values import WatchedValue
from emulators.scenarios.fault_kinds import FAULT_BY_EVENT

_MAX_CHANGES_PER_VALUE = 2


class StepEffect(NamedTuple):
    """What a step has done to a value. Its `text` does not name the device."""

    text: str
    clock: int
    execution: Execution | None = None


def collect_step_effects(
    graph: DependenceGraph, criteria: Sequence[SlicingCriterion]
) -> dict[Cause, list[StepEffect]]:
    """Return the causes that concern the subjects, each with what it has done to their values.

    The most important cause comes first. A cause may have no effects, as for an ignored message.
    """
    all_values = graph.history.values
    all_subjects = [criterion.subject for criterion in criteria]
    values = [all_values[subject] for subject in all_subjects if subject in all_values]
    effects_by_cause: dict[Cause, list[StepEffect]] = {}
    for criterion in criteria:
        for cause, effects in _find_effects(graph, criterion, values):
            is_first_subject = criterion is criteria[0]
            if cause is not None and (effects or is_first_subject or criterion.traced_event):
                effects_by_cause.setdefault(cause, []).extend(effects)
    return effects_by_cause


def _find_effects(
    graph: DependenceGraph, criterion: SlicingCriterion, values: Sequence[WatchedValue]
) -> Iterator[tuple[Cause | None, list[StepEffect]]]:
    """Yield each cause that matters to a criterion's subject, together with its effects.

    These are the causes of a value's last changes, the causes for which a device should have acted,
    and the cause of an event. Where a device should have acted, the effects say what became of each
    of the watched `values`.
    """
    history = graph.history
    for change in reversed(criterion.changes[-_MAX_CHANGES_PER_VALUE:]):
        is_initial = change.execution is not None and is_in_constructor(change.execution)
        if not change.is_restart and not is_initial:
            text = describe_change(history.values[criterion.subject], change.old, change.new)
            yield change.cause, [StepEffect(text, change.clock, change.execution)]

    if criterion.cause is not None:
        yield criterion.cause, _describe_effects_on_values(graph, criterion.cause, values)
    if criterion.blocking_condition is not None:
        cause = criterion.blocking_condition.cause
        yield cause, _describe_effects_on_values(graph, cause, values)

    event = criterion.traced_event
    if event is not None and event.kind not in FAULT_BY_EVENT and criterion.cause is None:
        yield event.cause, []


def _describe_effects_on_values(
    graph: DependenceGraph, cause: Cause, values: Sequence[WatchedValue]
) -> list[StepEffect]:
    """For each value of the cause's device, say how the cause changed it, or that it did not."""
    executions = graph.get_executions(cause)
    effects = []
    for watched_value in values:
        if watched_value.subject.device != cause.device:
            continue
        if changes := [change for change in watched_value.changes if change.cause is cause]:
            last_change = changes[-1]
            text = describe_change(watched_value, last_change.old, last_change.new)
            effects.append(StepEffect(text, last_change.clock, last_change.execution))
        elif executions:
            effects.append(_describe_unchanged_value(watched_value, clock=executions[-1].number))
    return effects


def _describe_unchanged_value(watched_value: WatchedValue, clock: int) -> StepEffect:
    """Return an effect such as "term stays 2", with the value as it was at `clock`."""
    changes = watched_value.list_changes_until(clock)
    value = changes[-1].new if changes else ABSENT
    return StepEffect(describe_change(watched_value, old=value, new=value), clock)
