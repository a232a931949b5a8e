"""Builds the excerpt under a step: its lines as they stand in the file, with their values."""

from __future__ import annotations

import ast
import contextlib
import io
import tokenize
from collections.abc import Collection, Iterator, Mapping, Sequence

from emulators.engine.events.scalar_text import cut_text
from emulators.support.base.device_names import Names
from emulators.support.base.phrases import replace_unprintable
from emulators.support.base.source_locations import display_path
from emulators.views.explanation.answer import WhyLine
from emulators.views.explanation.execution_traits import begins_iteration, list_callees
from emulators.views.explanation.line_text import (
    describe_execution,
    describe_result,
    summarize_execution,
)
from emulators.views.explanation.tracing.executions import Execution
from emulators.views.explanation.tracing.history import TraceHistory
from emulators.views.explanation.tracing.mailboxes import RECEIVE_CALLS
from emulators.views.explanation.tracing.statements import SourceFunction, StatementKind
from emulators.views.explanation.tracing.syntax_nodes import get_line_range

_MAX_LINES_PER_STATEMENT = 10
_MAX_CODE_LENGTH = 160
_MAX_BRIEF_WIDTH = 88
"""A line of little relevance gets a comment only if both fit into one row."""
_MAX_BRIEF_REASON = 44
"""But a condition keeps a reason of this length, or else says only "True" or "False"."""
_TAB_SIZE = 4


def list_lines(
    history: TraceHistory,
    executions: Mapping[Execution, str],
    marked: Execution | None,
    relevant: Collection[Execution],
) -> list[WhyLine]:
    """Return the excerpt for some executions of a turn, as `choose_iterations` gives them.

    Functions come in the order in which they begin to run, and their lines in that of the file.
    The `relevant` executions get all their values and a summary. Others get at most a brief result.
    """
    by_function: dict[SourceFunction, list[Execution]] = {}
    for execution in sorted(executions, key=_find_start):
        by_function.setdefault(execution.statement.function.display_function, []).append(execution)

    lines = []
    for function, function_executions in by_function.items():
        owners, ending_in = _assign_lines(history, function, function_executions)
        marked_line = marked.statement.lines[0] if marked in function_executions else None
        for number, owner in sorted(owners.items()):
            ending_here = ending_in.get(number, [])
            is_relevant = any(execution in relevant for execution in ending_here)
            comment = _compose_comment(ending_here, executions, history.names, is_relevant)
            if marked in ending_here:  # A loop that raises has not simply run out.
                comment = comment.removesuffix("ran 0 times").removesuffix(": ")
            summaries = [
                summarize_execution(execution, history.names)
                for execution in reversed(ending_here)
                if execution in relevant
            ]
            line = WhyLine(
                file=display_path(function.file),
                line=number,
                function=function.title,
                code=_format_code(function.source[number - 1]),
                values=replace_unprintable(comment),
                is_marked=number == marked_line,
                device=owner.cause.device,
                step=ending_here[0].step if ending_here else owner.step,
                summary=replace_unprintable("; ".join(text for text in summaries if text)),
            )
            lines.append(line)
    return lines


# Which lines are shown


def _assign_lines(
    history: TraceHistory, function: SourceFunction, executions: Sequence[Execution]
) -> tuple[dict[int, Execution], dict[int, list[Execution]]]:
    """Return two maps by line number.

    The first has the execution for which the line is shown. The second has the executions
    that end in the line, whose values go beside it.
    """
    owners: dict[int, Execution] = {}
    ending_in: dict[int, list[Execution]] = {}
    for execution in executions:
        numbers = _list_code_lines(function, execution.statement.lines)
        for number in [*_find_heads(function, function.node, numbers[0]), *numbers]:
            owners.setdefault(number, execution)
        if not _has_pending_write(history, execution):  # Values go beside a statement's last line.
            ending_in.setdefault(numbers[-1], []).append(execution)
    return owners, ending_in


def _list_code_lines(function: SourceFunction, lines: range) -> list[int]:
    """Return those lines of a statement that have more than brackets, punctuation and comments."""
    numbers = [lines[0]]
    for number in lines[1:]:
        code, _, _ = function.source[number - 1].partition("#")
        if code.strip(" \t()[]{}:,"):
            numbers.append(number)
    return numbers[:_MAX_LINES_PER_STATEMENT]


def _find_heads(function: SourceFunction, node: ast.AST, line: int) -> Iterator[int]:
    """Yield the lines in `node`, such as ``def``, ``for`` and ``else``, that a line is under."""
    for field in ("body", "handlers", "cases", "orelse", "finalbody"):
        block = getattr(node, field, [])
        for child in block:
            if line not in _get_span(child):
                continue
            first_line = _get_span(block[0]).start
            is_elif = function.source[first_line - 1].lstrip().startswith(("elif ", "elif("))
            if not is_elif and not isinstance(node, ast.Module):
                yield _get_span(node).start
            if not is_elif and field in ("orelse", "finalbody"):
                # The syntax tree does not have the line of these keywords.
                while not function.source[first_line - 1].lstrip().startswith(("else", "finally")):
                    first_line -= 1
                yield first_line
            yield from _find_heads(function, child, line)


def _get_span(node: ast.AST) -> range:
    if isinstance(node, ast.match_case):
        return get_line_range(node.pattern, node.body[-1])
    return get_line_range(node)


def _has_pending_write(history: TraceHistory, execution: Execution) -> bool:
    """Return whether the run ended while a statement was waiting for the value that it writes."""
    if history.is_cut or not execution.writes or execution.outcome is not None:
        return False
    return any(
        waiting is not None and execution in waiting.iter_call_stack()
        for waiting in history.waiting.values()
    )


def _format_code(line: str) -> str:
    code = _remove_comment(line).rstrip().expandtabs(_TAB_SIZE)
    return replace_unprintable(cut_text(code, _MAX_CODE_LENGTH))


def _remove_comment(line: str) -> str:
    if "#" not in line:
        return line
    # The "#" may be part of a string. Tokenizing fails if the statement goes on in the next line.
    with contextlib.suppress(tokenize.TokenError, SyntaxError):
        for token in tokenize.generate_tokens(io.StringIO(line).readline):
            if token.type == tokenize.COMMENT:
                _, column = token.start
                return line[:column]
    return line


# The comment beside a line


def _compose_comment(
    executions: Sequence[Execution],
    shown: Mapping[Execution, str],
    names: Names,
    is_relevant: bool,
) -> str:
    """Return the comment for the executions that end in a line: only what a reader needs."""
    if not executions:
        return ""
    comment = _describe_executions(executions, names, is_relevant)
    innermost = executions[-1]
    statement = innermost.statement
    turn = shown[innermost]
    code = _format_code(statement.function.source[statement.lines[-1] - 1])

    if not is_relevant:
        is_test = statement.kind is StatementKind.TEST and innermost.outcome is not None
        if is_test and len(comment) > _MAX_BRIEF_REASON:
            comment = str(bool(innermost.outcome))
        elif not is_test and (turn or len(code + comment) > _MAX_BRIEF_WIDTH):
            comment = ""

    is_plain_true = comment == "True" and (statement.is_while or not turn)
    if is_plain_true and _has_body_below(innermost, shown):
        return ""  # the body below it says so
    if comment == code.strip().removeprefix("self.") or _sends_literals(innermost):
        comment = ""  # as for ``votes = set()``
    if not turn or statement.is_endless:
        return comment
    return f"{turn}: {comment}" if comment else turn


def _describe_executions(executions: Sequence[Execution], names: Names, is_relevant: bool) -> str:
    """Describe a line's innermost execution in full, and only the results of those around it."""
    *outer_executions, innermost = executions
    statement = innermost.statement
    # What a line has read before a wait is out of date.
    has_received = innermost.messages and not statement.effects.isdisjoint(RECEIVE_CALLS)
    is_complete = innermost.bound_values or innermost.outcome is not None
    has_waited = (has_received and is_complete) or _find_start(innermost) > innermost.number
    describe = describe_execution if is_relevant and not has_waited else describe_result
    texts = [describe(innermost, names)]
    texts += [describe_result(execution, names) for execution in reversed(outer_executions)]

    if begins_iteration(statement) and outer_executions and all(texts):
        return f"{texts[-1]}, here {texts[0]}"
    return "; ".join(text for text in texts if text)


def _sends_literals(execution: Execution) -> bool:
    match execution.statement.nodes:
        case [ast.Expr(ast.Call(args=[ast.Call(args=arguments, keywords=keywords)]))]:
            values = [*arguments, *(keyword.value for keyword in keywords)]
            is_send = [kind for kind, _, _, _ in execution.events] == ["send"]
            return (
                is_send and bool(values) and all(isinstance(node, ast.Constant) for node in values)
            )
    return False


def _find_start(execution: Execution) -> int:
    """Return the clock at which a line does its work. That is after a call in which it waits."""
    for call in list_callees(execution):
        if call.executions[0].cause.time < execution.cause.time:
            return call.executions[-1].number + 1
    return execution.number


def _has_body_below(condition: Execution, shown: Mapping[Execution, str]) -> bool:
    statement = condition.statement
    return any(
        other.call is condition.call
        and not turn
        and statement.lines[-1] < other.statement.lines[0] < statement.block.stop
        for other, turn in shown.items()
    )
