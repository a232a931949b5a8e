"""The slicing criterion for an attribute of a device: what wrote it, and what could have."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from emulators.engine.events.snapshots import ABSENT, attribute_names_in
from emulators.execution.properties.subjects import Subject
from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.execution_traits import is_in_constructor
from emulators.views.explanation.history_search import BEFORE_RUN, STABLE, drop_repeated_statements
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.slicing_criteria.handling import list_handler_executions
from emulators.views.explanation.tracing.executions import Execution
from emulators.views.explanation.tracing.watched_values import ValueChange, WatchedValue


def find_value_criterion(
    graph: DependenceGraph, subject: Subject, step: int | None
) -> SlicingCriterion:
    """Return the criterion for a value of a device, as it is in `step` or else at the goal."""
    clock = graph.history.goal_clock
    watched_value = graph.history.values[subject]
    changes = watched_value.list_changes_until(clock, step)
    criterion = SlicingCriterion(subject, changes=changes)
    writers = [change.execution for change in reversed(changes) if change.execution is not None]
    updates = [writer for writer in writers if not is_in_constructor(writer)]
    if not changes:
        criterion.origin = graph.find_constant(str(subject.path[0]), subject.device)
    elif changes[-1].is_restart:
        criterion.origin = graph.find_constant(STABLE, subject.device)
    elif updates and not changes[-1].is_untraced:
        criterion.origin = updates[0]
    criterion.suspects = drop_repeated_statements(writers)
    if changes and changes[-1].execution is None and changes[-1].cause is not None:
        criterion.suspects += list_handler_executions(graph, changes[-1].cause)

    # The value may also be wrong because a later write was skipped, or has changed nothing.
    effects = collect_write_effects(watched_value)
    since = changes[-1].clock if changes else BEFORE_RUN
    conditions = graph.find_skipping_conditions(effects, subject.device, since, clock)
    if conditions and _is_never_updated(changes):
        criterion.blocking_condition = conditions[0]
    criterion.suspects += conditions
    last_executions = graph.find_last_executions(subject.device, clock)
    criterion.suspects += [other for other in last_executions if _writes_to(other, effects)]
    return criterion


def collect_write_effects(watched_value: WatchedValue) -> set[str]:
    """Return the `Statement.effects`, such as ".term", by which code could change a value."""
    names = [key for key in watched_value.path if isinstance(key, str)]
    names += attribute_names_in(watched_value.value)
    return {f".{name.lstrip('_')}" for name in names}


def _is_never_updated(changes: Sequence[ValueChange]) -> bool:
    """Return whether the `changes` of a value show that the program never updated it.

    Such a value was never set, was only initialized, or was changed by no line of the program.
    """
    if not changes:
        return True
    last_change = changes[-1]
    if last_change.is_untraced:
        return False
    if all(change.execution is None for change in changes):
        return True
    writer = last_change.execution
    is_first_value = last_change.old is ABSENT
    return is_first_value and (writer is None or is_in_constructor(writer))


def _writes_to(execution: Execution, effects: Collection[str]) -> bool:
    """Return whether an execution outside a constructor made a write with one of the `effects`."""
    if not execution.writes or is_in_constructor(execution):
        return False
    return not execution.statement.effects.isdisjoint(effects)
