"""Searches of the history that the criteria for several kinds of subjects share."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence

from emulators.explanation.dependence_kinds import DependenceKind, Edge, rank_edges
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.execution_traits import has_iterated, is_idle
from emulators.explanation.tracing.executions import Cause, Execution
from emulators.explanation.tracing.statements import Statement, StatementKind

MAX_ALTERNATIVES = 3
"""How many starting points of one kind are proposed, such as the last writers of a value."""
MAX_HANDLER_LINES = 16
_MAX_RECENT_ACTIONS = 5
_MAX_HOPS = 8
_MAX_MESSAGES_PER_HOP = 16
_MAX_LINES_PER_RECEIPT = 2
_SEND_CALLS = frozenset({"send()", "broadcast()"})


def drop_repeated_statements(executions: Iterable[Execution]) -> list[Execution]:
    """Keep only the first of these executions for each statement."""
    by_statement: dict[Statement, Execution] = {}
    for execution in executions:
        by_statement.setdefault(execution.statement, execution)
    return list(by_statement.values())


def find_recent_action_edges(graph: DependenceGraph, device: int | None, clock: int) -> list[Edge]:
    """Return edges to the last statements before `clock` in which a device wrote or sent."""
    last_executions = graph.find_last_executions(device, clock)
    actions = [execution for execution in last_executions if execution.writes or execution.events]
    return list(rank_edges(actions[:_MAX_RECENT_ACTIONS], DependenceKind.LATELY))


def find_handler_edges(
    graph: DependenceGraph, cause: Cause, kind: DependenceKind = DependenceKind.HANDLES
) -> list[Edge]:
    """Return edges of this `kind` to the last statements that a device ran for a cause."""
    executions = _list_handler_executions(graph, cause)
    return list(rank_edges(executions[:MAX_HANDLER_LINES], kind))


def _list_handler_executions(graph: DependenceGraph, cause: Cause) -> list[Execution]:
    """Return the last execution of each statement for a cause, the latest first, without waits."""
    executions = reversed(graph.get_executions(cause))
    return drop_repeated_statements(execution for execution in executions if not is_idle(execution))


# Conditions that skipped something


def rank_blocking_conditions(conditions: Sequence[Execution]) -> Iterator[Edge]:
    """Yield edges to conditions that skipped some code.

    Loops that ran their bodies are ranked separately, because they may not have skipped anything.
    """
    tests = [condition for condition in conditions if not has_iterated(condition)]
    loops = [condition for condition in conditions if has_iterated(condition)]
    yield from rank_edges(tests, DependenceKind.TURNS_AWAY)
    yield from rank_edges(loops, DependenceKind.LOOPS)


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


# Following messages forward


def follow_sent_messages(graph: DependenceGraph, cause: Cause) -> Iterator[Edge]:
    """Follow the messages that were sent for a cause from device to device, breadth first.

    A *dead end* is a receipt after which the receiver sends nothing, so a missing reply may have
    been lost there. Yield edges to the lines at each dead end, and to the writes on the way.
    """
    history = graph.history
    causes = [cause]
    dead_end_rank = 0  # the number of earlier hops with a dead end; nearer ones matter more
    for hop in range(_MAX_HOPS):
        causes = _find_next_receipts(graph, causes)
        dead_ends = [receipt for receipt in causes if not history.get_sent_serials(receipt)]
        for receipt in dead_ends:
            for execution in _explain_dead_end(graph, receipt):
                yield Edge(execution, DependenceKind.FOLLOWS, dead_end_rank)
        for receipt in causes[:MAX_ALTERNATIVES]:
            for execution in _summarize_receipt(graph, receipt):
                yield Edge(execution, DependenceKind.PASSES, hop)
        if dead_ends:
            dead_end_rank += 1


def _find_next_receipts(graph: DependenceGraph, causes: Sequence[Cause]) -> list[Cause]:
    """Return the receipts of the last messages that were sent for some causes."""
    history = graph.history
    serials: list[int] = []
    for cause in causes:
        serials += history.get_sent_serials(cause)
    receipts = [history.find_receipt(serial) for serial in serials[-_MAX_MESSAGES_PER_HOP:]]
    return [receipt for receipt in receipts if receipt is not None]


def _explain_dead_end(graph: DependenceGraph, receipt: Cause) -> list[Execution]:
    """Return the conditions that skipped a send after a receipt, and the last lines that ran."""
    conditions = find_blocking_conditions(graph, receipt, _SEND_CALLS)
    last_executions = _list_handler_executions(graph, receipt)[:_MAX_LINES_PER_RECEIPT]
    return conditions + last_executions


def _summarize_receipt(graph: DependenceGraph, receipt: Cause) -> list[Execution]:
    """Return the last writes after a receipt, and the likeliest blocking condition, if any."""
    writers = [other for other in _list_handler_executions(graph, receipt) if other.writes]
    executions = writers[:_MAX_LINES_PER_RECEIPT]
    if conditions := find_blocking_conditions(graph, receipt):
        executions.append(conditions[0])
    return executions
