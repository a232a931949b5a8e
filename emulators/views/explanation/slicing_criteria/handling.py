"""How a device has handled a cause, such as a message: what it did, and what it skipped."""

from __future__ import annotations

from collections.abc import Collection

from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.execution_traits import has_iterated, is_idle
from emulators.views.explanation.history_search import drop_repeated_statements
from emulators.views.explanation.tracing.executions import Cause, Execution
from emulators.views.explanation.tracing.statements import StatementKind


def list_handler_executions(graph: DependenceGraph, cause: Cause) -> list[Execution]:
    """Return the last execution of each statement for a cause, the latest first, without waits."""
    executions = reversed(graph.get_executions(cause))
    return drop_repeated_statements(execution for execution in executions if not is_idle(execution))


def find_blocking_conditions(
    graph: DependenceGraph, cause: Cause, effects: Collection[str] = ()
) -> list[Execution]:
    """Return the conditions that kept a cause from having some `effects`, the likeliest first.

    If no effects are given, any lasting effect counts.
    """
    executions = reversed(graph.get_executions(cause))
    candidates = [other for other in executions if _is_blocking(graph, other, effects)]
    conditions = [other for other in candidates if not other.statement.is_dispatch]
    if not conditions and not graph.has_had_effect(cause):
        # A test of the message's class counts only if nothing at all has handled the message.
        return drop_repeated_statements(candidates)

    def compute_sort_key(condition: Execution) -> tuple[bool, ...]:
        # False sorts first, so filters come first, loops last, and the keys in question win ties.
        is_filter = condition.statement.kind is StatementKind.FILTER
        return not is_filter, has_iterated(condition), not graph.has_seen_keys(condition)

    return drop_repeated_statements(sorted(conditions, key=compute_sort_key))


def _is_blocking(graph: DependenceGraph, execution: Execution, effects: Collection[str]) -> bool:
    """Return whether an execution is a condition that skipped one of the `effects`.

    A condition that skipped anything for the keys in question counts as well.
    """
    statement = execution.statement
    if statement.is_while and execution.outcome:  # the code after the loop is only postponed
        return False
    skipped_effects = graph.find_skipped_effects(execution)
    is_failed_filter = statement.kind is StatementKind.FILTER and execution.outcome == 0
    if (is_failed_filter or skipped_effects) and graph.has_seen_keys(execution):
        return True
    if is_idle(execution):
        return False
    if effects:
        return not skipped_effects.isdisjoint(effects)
    return any(_is_lasting(effect, execution) for effect in skipped_effects)


def _is_lasting(effect: str, condition: Execution) -> bool:
    """Return whether an effect that a condition skipped would have outlived the current cause."""
    is_local_assignment = effect.startswith("=")
    if is_local_assignment:
        # A local variable lasts only if its call spans several causes, as `run` does.
        return condition.call.executions[0].cause is not condition.cause
    return effect != "print()"
