"""Chooses whose values stand beside a line that ran several times in one turn.

An *iteration* is one pass of a loop, or one call of a function. All lines of a loop or a function
are shown in the same iteration, so that a false condition never stands above a body that ran. A
line that did not run in it says so, and so does a ``while`` loop that is past its first iteration.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence

from emulators.views.explanation.execution_traits import begins_iteration
from emulators.views.explanation.tracing.executions import CallRecord, Execution
from emulators.views.explanation.tracing.statements import SourceFunction, Statement, StatementKind

_Iterations = dict[Statement | SourceFunction, int]
"""For the head of a loop or for a function, the clock at which one of its iterations began."""
_BEFORE_TURN = -1


def choose_iterations(
    executions: Sequence[Execution],
    preferred: Iterable[Execution],
    focus: Collection[Execution],
    is_whole_trace: bool,
) -> dict[Execution, str]:
    """Return one execution for each statement, with words such as "in a later call" if needed.

    `executions` are those of a turn in order of time, and `preferred` has those that may be shown,
    the most relevant first. The executions in `focus` are shown even if their iteration is not.
    The tests of a ``while`` loop are counted only in a whole trace, which has no gap and no cut.
    """
    iterations = _find_iterations(executions)
    # A turn often ends one iteration of a loop, and runs the next one up to its wait.
    counts = Counter(execution.statement for execution in executions)
    shown_iterations: _Iterations = {
        head: start
        for own_iterations in iterations.values()
        for head, start in own_iterations.items()
        if start == _BEFORE_TURN and isinstance(head, Statement) and counts[head] == 1
    }
    labels = {}
    # The last test of a ``while`` loop begins an iteration in which nothing else happens.
    for execution in sorted(
        preferred, key=lambda other: other.statement.is_while and other.outcome is not None
    ):
        labels[execution] = _describe_difference(iterations[execution], shown_iterations)
        if not labels[execution]:
            shown_iterations.update(iterations[execution])

    chosen: dict[Statement, Execution] = {}
    for execution in sorted(labels, key=lambda other: (other not in focus, bool(labels[other]))):
        chosen.setdefault(execution.statement, execution)
    for execution in chosen.values():
        if execution.statement.is_while and is_whole_trace and not labels[execution]:
            labels[execution] = _describe_repeated_test(execution, iterations)
    return {execution: labels[execution] for execution in chosen.values()}


def _describe_repeated_test(shown: Execution, iterations: dict[Execution, _Iterations]) -> str:
    """Say which test of a ``while`` loop is shown, if it is not the first in its turn."""
    head = shown.statement
    # The loop begins anew in each iteration of the loops and functions around it.
    outer_iterations = {
        owner: start for owner, start in iterations[shown].items() if owner is not head
    }
    tests = [
        other
        for other in iterations
        if other.statement is head and outer_iterations.items() <= iterations[other].items()
    ]
    number = tests.index(shown) + 1
    return f"in test {number} of {len(tests)}" if number > 1 else ""


def _find_iterations(executions: Sequence[Execution]) -> dict[Execution, _Iterations]:
    """Return the iterations in which each execution lies, including those of its callers."""
    iterations: dict[Execution, _Iterations] = {}
    loop_starts: dict[tuple[CallRecord, Statement], int] = {}
    statements = {execution.outermost.statement for execution in executions}
    loop_heads = {statement: _list_loop_heads(statement) for statement in statements}
    for execution in executions:
        call = execution.call
        own_iterations = dict(iterations.get(call.caller, {})) if call.caller else {}
        own_iterations[call.function] = call.executions[0].number
        for head in loop_heads[execution.outermost.statement]:
            if head is execution.statement:
                loop_starts[call, head] = execution.number
            own_iterations[head] = loop_starts.get((call, head), _BEFORE_TURN)
        iterations[execution] = own_iterations
    return iterations


def _list_loop_heads(statement: Statement) -> list[Statement]:
    """Return the statements that begin each iteration of the loops around a statement."""
    heads = []
    for head in statement.function.statements:
        is_head = head.is_while or begins_iteration(head)
        if is_head and head.function is statement.function and head.loop is not None:
            is_own_loop = statement.kind is StatementKind.LOOP and statement.lines == head.lines
            if statement.lines[0] in head.loop and not is_own_loop:
                heads.append(head)
    return heads


def _describe_difference(iterations: _Iterations, shown_iterations: _Iterations) -> str:
    for owner, start in iterations.items():
        shown_start = shown_iterations.get(owner, start)
        if start != shown_start:
            if shown_start == _BEFORE_TURN:
                return "afterward"
            noun = "iteration" if isinstance(owner, Statement) else "call"
            return f"in an earlier {noun}" if start < shown_start else f"in a later {noun}"
    return ""
