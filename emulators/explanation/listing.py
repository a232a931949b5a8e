"""Builds the listing under a step: its lines of code, each with a comment that gives its values."""

from __future__ import annotations

import contextlib
import io
import tokenize
from collections.abc import Collection, Sequence

from emulators.base.device_names import Names
from emulators.base.phrases import replace_unprintable
from emulators.base.source_locations import display_path
from emulators.events.scalar_text import cut_text
from emulators.explanation.answer import WhyLine
from emulators.explanation.line_text import describe_execution, describe_result, summarize_execution
from emulators.explanation.tracing.executions import Execution
from emulators.explanation.tracing.history import TraceHistory
from emulators.explanation.tracing.statements import Statement

MAX_LINES_PER_STEP = 3
_MAX_CODE_LENGTH = 160
_TAB_SIZE = 4


def list_code_lines(statement: Statement) -> list[int]:
    """Return the numbers of the lines that are shown for a statement.

    These are its first few lines that have more than brackets, punctuation and comments.
    """
    source = statement.function.source
    numbers = [number for number in statement.lines if _has_code(source[number - 1])]
    if not numbers:
        return [statement.lines[0]]
    return numbers[:MAX_LINES_PER_STEP]


def _has_code(line: str) -> bool:
    code, _, _ = line.partition("#")
    return bool(code.strip(" \t()[]{}:,"))


def list_lines(
    history: TraceHistory, executions: Sequence[Execution], marked: Collection[Execution]
) -> list[WhyLine]:
    """Return the listing for the executions of one step, which must be in order of time.

    A line that has several executions, such as a comprehension and its condition, is listed once.
    The first line of each `marked` execution gets the marker.
    """
    executions_by_line: dict[tuple[str, int], list[Execution]] = {}
    for execution in executions:
        file = execution.statement.function.file
        for number in list_code_lines(execution.statement):
            executions_by_line.setdefault((file, number), []).append(execution)

    return [
        _build_line(history, number, line_executions, executions, marked)
        for (_, number), line_executions in executions_by_line.items()
    ]


def _build_line(
    history: TraceHistory,
    number: int,
    executions: Sequence[Execution],
    step_executions: Sequence[Execution],
    marked: Collection[Execution],
) -> WhyLine:
    """Build the listing's entry for the source line with this `number`, including its comment.

    `executions` are those whose statements cover the line, and `step_executions` are all executions
    of the step. The line gets the marker if a `marked` execution begins in it.
    """
    # The values of a statement go beside its last line.
    ending_here = [other for other in executions if list_code_lines(other.statement)[-1] == number]
    completed_executions = [
        other for other in ending_here if not _has_pending_write(history, other)
    ]
    comment = _compose_comment(completed_executions, history.names)
    if any(_is_followed_by_else(other, step_executions) for other in ending_here):
        comment += ", so the else branch runs"
    summaries = [
        summarize_execution(other, history.names) for other in reversed(completed_executions)
    ]
    summary = "; ".join(text for text in summaries if text)

    first_execution = executions[0]
    function = first_execution.statement.function.display_function
    starting_here = [other for other in executions if other.statement.lines[0] == number]
    return WhyLine(
        file=display_path(first_execution.statement.function.file),
        line=number,
        function=function.title,
        code=_format_code(function.source[number - 1]),
        values=replace_unprintable(comment),
        is_marked=any(other in marked for other in starting_here),
        device=first_execution.cause.device,
        step=first_execution.step,
        summary=replace_unprintable(summary),
    )


def _has_pending_write(history: TraceHistory, execution: Execution) -> bool:
    """Return whether the run ended while a statement was waiting for the value that it writes."""
    if history.is_cut or not execution.writes or execution.outcome is not None:
        return False
    return any(
        waiting is not None and execution in waiting.iter_call_stack()
        for waiting in history.waiting.values()
    )


def _compose_comment(executions: Sequence[Execution], names: Names) -> str:
    """Describe a line's innermost execution in full, and only the results of those around it."""
    if not executions:
        return ""
    *outer_executions, innermost = executions
    texts = [describe_execution(innermost, names)]
    texts += [describe_result(execution, names) for execution in reversed(outer_executions)]
    return "; ".join(text for text in texts if text)


def _is_followed_by_else(condition: Execution, executions: Sequence[Execution]) -> bool:
    """Return whether a condition was false, and the next of the `executions` is in its ``else``.

    The listing omits the ``else:`` itself, so it would look as if the condition had been true.
    """
    statement = condition.statement
    next_index = executions.index(condition) + 1
    if next_index == len(executions) or condition.outcome is not False or statement.is_while:
        return False
    successor = executions[next_index]
    return (
        successor.call is condition.call
        and successor.statement.lines[0] in statement.block
        and _measure_indentation(successor.statement) > _measure_indentation(statement)
    )


def _measure_indentation(statement: Statement) -> int:
    line = statement.function.source[statement.lines[0] - 1]
    return len(line) - len(line.lstrip())


def _format_code(line: str) -> str:
    """Prepare a line of source for display: without its comment, printable, and not too long."""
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
