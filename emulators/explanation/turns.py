"""Chooses whose values stand beside a line that ran several times in one step.

A *turn* is one iteration of a loop, or one call of a function. All lines of a loop or a function
are shown in the same turn, so that a false condition never stands above a body that ran. A line
that did not run in that turn says so, and so does a ``while`` loop that is not in its first turn.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence

from emulators.explanation.execution_traits import begins_iteration
from emulators.explanation.tracing.executions import CallRecord, Execution
from emulators.explanation.tracing.statements import SourceFunction, Statement, StatementKind

_Turns = dict[Statement | SourceFunction, int]
"""For the head of a loop or for a function, the clock at which one of its turns began."""
_BEFORE_STEP = -1


def choose_turns(
    executions: Sequence[Execution],
    preferred: Iterable[Execution],
    focus: Collection[Execution],
    is_whole_trace: bool,
) -> dict[Execution, str]:
    """Return one execution for each statement, with words such as "in a later call" if needed.

    `executions` are those of a step in order of time, and `preferred` has those that may be shown,
    the most relevant first. The executions in `focus` are shown even if their turn is not.
    The tests of a ``while`` loop are counted only in a whole trace, which has no gap and no cut.
    """
    turns = _find_turns(executions)
    # A step often ends one turn of a loop, and runs the next one up to its wait.
    counts = Counter(execution.statement for execution in executions)
    shown_turns: _Turns = {
        head: start
        for own_turns in turns.values()
        for head, start in own_turns.items()
        if start == _BEFORE_STEP and isinstance(head, Statement) and counts[head] == 1
    }
    labels = {}
    # The last test of a ``while`` loop begins a turn in which nothing else happens.
    for execution in sorted(
        preferred, key=lambda other: other.statement.is_while and other.outcome is not None
    ):
        labels[execution] = _describe_difference(turns[execution], shown_turns)
        if not labels[execution]:
            shown_turns.update(turns[execution])

    chosen: dict[Statement, Execution] = {}
    for execution in sorted(labels, key=lambda other: (other not in focus, bool(labels[other]))):
        chosen.setdefault(execution.statement, execution)
    for execution in chosen.values():
        if execution.statement.is_while and is_whole_trace and not labels[execution]:
            labels[execution] = _describe_repeated_test(execution, turns)
    return {execution: labels[execution] for execution in chosen.values()}


def _describe_repeated_test(shown: Execution, turns: dict[Execution, _Turns]) -> str:
    """Say which test of a ``while`` loop is shown, if it is not the first in its step."""
    head = shown.statement
    # The loop begins anew in each turn of the loops and functions around it.
    outer_turns = {owner: start for owner, start in turns[shown].items() if owner is not head}
    tests = [
        other
        for other in turns
        if other.statement is head and outer_turns.items() <= turns[other].items()
    ]
    number = tests.index(shown) + 1
    return f"in test {number} of {len(tests)}" if number > 1 else ""


def _find_turns(executions: Sequence[Execution]) -> dict[Execution, _Turns]:
    """Return the turns in which each execution lies, including those of its callers."""
    turns: dict[Execution, _Turns] = {}
    loop_starts: dict[tuple[CallRecord, Statement], int] = {}
    statements = {execution.outermost.statement for execution in executions}
    loop_heads = {statement: _list_loop_heads(statement) for statement in statements}
    for execution in executions:
        call = execution.call
        own_turns = dict(turns.get(call.caller, {})) if call.caller else {}
        own_turns[call.function] = call.executions[0].number
        for head in loop_heads[execution.outermost.statement]:
            if head is execution.statement:
                loop_starts[call, head] = execution.number
            own_turns[head] = loop_starts.get((call, head), _BEFORE_STEP)
        turns[execution] = own_turns
    return turns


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


def _describe_difference(turns: _Turns, shown_turns: _Turns) -> str:
    for owner, start in turns.items():
        shown_start = shown_turns.get(owner, start)
        if start != shown_start:
            if shown_start == _BEFORE_STEP:
                return "afterward"
            noun = "iteration" if isinstance(owner, Statement) else "call"
            return f"in an earlier {noun}" if start < shown_start else f"in a later {noun}"
    return ""
