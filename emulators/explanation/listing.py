"""The lines of code of one step, each with the values that it had in that step."""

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


def list_code_lines(statement: Statement) -> list[int]:
    """Return the lines of a statement that have more than brackets; of a long one, the first."""
    source = statement.function.source
    lines = [
        line for line in statement.lines if source[line - 1].partition("#")[0].strip(" \t()[]{}:,")
    ]
    return lines[:MAX_LINES_PER_STEP] or [statement.lines[0]]


def list_lines(
    history: TraceHistory, executions: Sequence[Execution], marked: Collection[Execution]
) -> list[WhyLine]:
    """Return the lines of some executions, which are in order of time.

    The values stand beside the last line of a statement. A line that has several executions, such
    as a comprehension and its condition, is listed once.
    """
    by_line: dict[tuple[str, int], list[Execution]] = {}
    for execution in executions:
        for line in list_code_lines(execution.statement):
            by_line.setdefault((execution.statement.function.file, line), []).append(execution)

    # A statement that is still waiting has no result yet.
    unfinished = [
        execution
        for waiting in history.waiting.values()
        if waiting is not None and not history.is_cut
        for execution in waiting.iter_call_stack()
        if execution.outcome is None
    ]
    lines = []
    for (file, line), sharing in by_line.items():
        ending = [other for other in sharing if list_code_lines(other.statement)[-1] == line]
        first = sharing[0]
        function = first.statement.function.display_function
        is_marked = any(other in marked and other.statement.lines[0] == line for other in sharing)
        finished = [other for other in ending if other not in unfinished or not other.writes]
        values = _values_of_line(finished, history.names)
        if any(_leads_into_else(other, executions) for other in ending):
            values += ", so the else branch runs"
        summaries = [summarize_execution(other, history.names) for other in reversed(finished)]
        lines.append(
            WhyLine(
                display_path(file),
                line,
                function.title,
                _without_comment(function.source[line - 1]),
                replace_unprintable(values),
                is_marked,
                first.cause.device,
                first.step,
                replace_unprintable("; ".join(filter(None, summaries))),
            )
        )
    return lines


def _values_of_line(executions: Sequence[Execution], names: Names) -> str:
    """Return the values of the innermost execution of a line, and the effects of the others."""
    if not executions:
        return ""
    *outer, innermost = executions
    texts = [
        describe_execution(innermost, names),
        *(describe_result(other, names) for other in reversed(outer)),
    ]
    return "; ".join(filter(None, texts))


def _leads_into_else(condition: Execution, shown: Sequence[Execution]) -> bool:
    """Return whether the next line is indented below a false condition, as if that were true."""
    statement = condition.statement
    later = shown[shown.index(condition) + 1 :]
    if not later or condition.outcome is not False or statement.is_while:
        return False
    following = later[0].statement
    is_inside = later[0].call is condition.call and following.lines[0] in statement.block
    return is_inside and _indentation(following) > _indentation(statement)


def _indentation(statement: Statement) -> int:
    line = statement.function.source[statement.lines[0] - 1]
    return len(line) - len(line.lstrip())


def _without_comment(line: str) -> str:
    if "#" in line:
        # Tokenizing fails if the statement goes on in the next line.
        with contextlib.suppress(tokenize.TokenError, SyntaxError):
            for token in tokenize.generate_tokens(io.StringIO(line).readline):
                if token.type == tokenize.COMMENT:
                    line = line[: token.start[1]]
    return replace_unprintable(cut_text(line.rstrip().expandtabs(4), _MAX_CODE_LENGTH))
