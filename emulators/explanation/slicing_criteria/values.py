"""The slicing criterion for an attribute of a device: what wrote it, and what could have."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from emulators.events.snapshots import ABSENT, attribute_names_in
from emulators.explanation.dependence_kinds import DependenceKind, Edge, rank_edges
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.execution_traits import is_in_constructor
from emulators.explanation.history_search import BEFORE_RUN, STABLE
from emulators.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.explanation.slicing_criteria.searches import (
    MAX_ALTERNATIVES,
    drop_repeated_statements,
    find_handler_edges,
    find_recent_action_edges,
    rank_blocking_conditions,
)
from emulators.explanation.tracing.executions import Execution
from emulators.explanation.tracing.watched_values import ValueChange, WatchedValue
from emulators.properties.subjects import Subject

MAX_CHANGES_TO_RESTART = 2
"""A restart matters only if it is among this many last changes of the value."""


def find_value_criterion(
    graph: DependenceGraph, subject: Subject, step: int | None
) -> SlicingCriterion:
    """Return the criterion for a value of a device, as it is in `step` or else at the goal."""
    clock = graph.history.goal_clock
    watched_value = graph.history.values[subject]
    changes = watched_value.list_changes_until(clock, step)
    criterion = SlicingCriterion(subject, changes=changes)
    if changes:
        criterion.edges += _find_restart_edges(graph, subject.device, changes)
        criterion.edges += _find_writer_edges(changes)
        criterion.edges += _find_last_step_edges(graph, subject, changes[-1])

    # The value may also be wrong because a later write was skipped, or has changed nothing.
    effects = collect_write_effects(watched_value)
    since = changes[-1].clock if changes else BEFORE_RUN
    conditions = graph.find_skipping_conditions(effects, subject.device, since, clock)
    criterion.edges += rank_blocking_conditions(conditions)
    if conditions and _is_never_updated(changes):
        criterion.blocking_condition = conditions[0]

    criterion.edges += _find_ineffective_write_edges(graph, criterion, effects, since)
    if not changes and (constant := graph.find_constant(str(subject.path[0]), subject.device)):
        criterion.edges.append(Edge(constant, DependenceKind.DECIDES))
    criterion.edges += find_recent_action_edges(graph, subject.device, clock)
    return criterion


def collect_write_effects(watched_value: WatchedValue) -> set[str]:
    """Return the `Statement.effects`, such as ".term", by which code could change a value."""
    names = [key for key in watched_value.path if isinstance(key, str)]
    names += attribute_names_in(watched_value.value)
    return {f".{name.lstrip('_')}" for name in names}


def _find_restart_edges(
    graph: DependenceGraph, device: int | None, changes: Sequence[ValueChange]
) -> list[Edge]:
    """If a restart has lately reset the value, point to the declaration of what is `stable`."""
    if not any(change.is_restart for change in changes[-MAX_CHANGES_TO_RESTART:]):
        return []
    declaration = graph.find_constant(STABLE, device)
    if declaration is None:
        return []
    kind = DependenceKind.DECIDES if changes[-1].is_restart else DependenceKind.LOST
    return [Edge(declaration, kind)]


def _find_writer_edges(changes: Sequence[ValueChange]) -> Iterator[Edge]:
    """Yield edges to the last few statements that changed a value, the latest first."""
    writers = [change.execution for change in reversed(changes) if change.execution is not None]
    for rank, writer in enumerate(drop_repeated_statements(writers)[:MAX_ALTERNATIVES]):
        if is_in_constructor(writer):
            yield Edge(writer, DependenceKind.FIRST_VALUE, rank)
        elif changes[-1].is_untraced:  # the write that decided the value is unknown
            yield Edge(writer, DependenceKind.ATTRIBUTE, rank)
        else:
            yield Edge(writer, DependenceKind.DECIDES, rank)


def _find_last_step_edges(
    graph: DependenceGraph, subject: Subject, last_change: ValueChange
) -> Iterator[Edge]:
    """Yield edges to other lines that ran for the same cause as the last change of a value.

    For an item such as ``table[5]``, these are the lines that wrote the same key. If untraced code
    made the change, the last lines that ran for the cause are included too.
    """
    cause = last_change.cause
    if cause is None:
        return
    if len(subject.path) > 1:
        key = subject.path[-1]
        writers = [
            execution
            for execution in reversed(graph.get_executions(cause))
            if any(write.key == key for write in execution.writes)
        ]
        yield from rank_edges(drop_repeated_statements(writers), DependenceKind.WRITES_KEY)
    if last_change.execution is None:
        yield from find_handler_edges(graph, cause)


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


def _find_ineffective_write_edges(
    graph: DependenceGraph, criterion: SlicingCriterion, effects: Collection[str], since: int
) -> Iterator[Edge]:
    """Yield edges to the statements that wrote to the value's attribute without changing the value.

    `effects` are those that could change the value, and `since` is the clock of its last change.
    """
    subject = criterion.subject
    changers = {change.execution for change in criterion.changes}
    last_executions = graph.find_last_executions(subject.device, graph.history.goal_clock)
    writers = [
        other for other in last_executions if other not in changers and _writes_to(other, effects)
    ]
    if not writers:
        return
    yield from rank_edges(writers[:MAX_ALTERNATIVES], DependenceKind.LEAVES)

    # A wrong value that is copied from a message counts even if it changes nothing.
    last_writer = writers[0]
    is_whole_attribute = len(subject.path) == 1
    if is_whole_attribute and last_writer.messages and last_writer.number >= since:
        yield Edge(last_writer, DependenceKind.WRITES_KEY)


def _writes_to(execution: Execution, effects: Collection[str]) -> bool:
    """Return whether an execution outside a constructor made a write with one of the `effects`."""
    if not execution.writes or is_in_constructor(execution):
        return False
    return not execution.statement.effects.isdisjoint(effects)
