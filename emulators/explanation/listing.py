"""Listing: the chosen lines of a function with their code and values, fitted to one screen."""

from __future__ import annotations

import contextlib
import io
import tokenize
from collections.abc import Iterator

from msgspec import structs

from emulators.base.device_names import NO_NAMES, Names, device_name
from emulators.base.phrases import replace_unprintable
from emulators.base.source_locations import display_path
from emulators.explanation.answer import MOST_ROWS, Why, WhyLine
from emulators.explanation.executions import Cause, Execution
from emulators.explanation.line_text import effect_of, values_of
from emulators.explanation.slicing import Shown
from emulators.explanation.statements import Function, Kind, Statement

_LONGEST_LINE = 160


def on_one_screen(why: Why, lines: dict[Shown, WhyLine]) -> Why:
    """Return an answer with its lines; the farthest lose values that need a row of their own."""
    for shown in [*sorted(lines, key=_dispensable), None]:
        why = structs.replace(why, lines=tuple(lines.values()))
        rows = len(why.text())
        if rows <= MOST_ROWS or shown is None:
            break
        line, whose = lines[shown], _whose(shown.execution.cause, why.device_names)
        for rest in () if line.is_marked else (whose * line.values.startswith(whose), ""):
            bare = {**lines, shown: structs.replace(line, values=rest)}
            if len(structs.replace(why, lines=tuple(bare.values())).text()) < rows:
                lines = bare
                break
    return why


def _dispensable(line: Shown) -> tuple[bool, float]:
    return line.execution.statement.kind is Kind.TEST, -line.distance


def listing_of(
    function: Function,
    shown: list[Shown],
    filters: list[Execution],
    marked: set[Statement],
    places: dict[object, int],
    names: Names = NO_NAMES,
) -> Iterator[tuple[Shown, WhyLine]]:
    """Return the lines of a function in order. Values of another step say of which.

    If several devices have run the lines, each line says whose it is.
    """
    anchor, homes = shown[0].execution.cause, _homes_of_values(shown, filters)
    devices = {line.execution.cause.device for line in shown if line.has_run is not None}
    for line in sorted(shown, key=_number):
        execution = line.execution
        inner = [
            other
            for other in filters
            if other.outer is execution and other.statement.lines[-1] == line.line
        ]
        told = (
            [*inner[:1], *[execution] * (homes.get(execution) == line.line)] if line.has_run else []
        )
        texts = [values_of(first, names) for first in told[:1]]
        texts += [effect_of(later, names) for later in told[1:]]
        values = "; ".join(filter(None, texts)) or _skipped(line, shown)
        if values and (when := _when(execution.cause, anchor, places)):
            values += f" ({when})"
        if len(devices) > 1 and (values or homes.get(execution) == line.line):
            values = ": ".join(filter(None, (_whose(execution.cause, names), values)))
        is_marked = any(other.statement in marked for other in told)
        file, code = display_path(function.file), _code_of(function.source[line.line - 1])
        yield (
            line,
            WhyLine(
                file,
                line.line,
                function.title,
                code,
                replace_unprintable(values),
                is_marked,
                execution.cause.device,
                execution.step,
            ),
        )


def _homes_of_values(shown: list[Shown], filters: list[Execution]) -> dict[Execution, int]:
    """Return the line for the values of each execution: its last, or with a filter its first."""
    lines: dict[Execution, list[int]] = {}
    for line in shown:
        if line.has_run and line.line in line.execution.statement.lines:
            lines.setdefault(line.execution, []).append(line.line)
    filtered = {other.outer for other in filters}
    return {known: (min if known in filtered else max)(own) for known, own in lines.items()}


def _skipped(line: Shown, shown: list[Shown]) -> str:
    """Return the word for a line that was skipped, unless others of its branch have values."""
    if line.has_run is not False:
        return ""
    end = line.execution.statement.branches[False][-1].end_lineno or line.line
    return (
        "" if any(other.has_run and line.line < other.line <= end for other in shown) else "skipped"
    )


def _number(line: Shown) -> int:
    return line.line


def _whose(cause: Cause, names: Names) -> str:
    return "" if cause.device is None else device_name(cause.device, names)


def _when(cause: Cause, anchor: Cause, places: dict[object, int]) -> str:
    if cause is anchor:
        return ""
    if cause in places:
        return f"see {places[cause]}."  # not "step": the stepper has other numbers
    if cause.device != anchor.device and cause.device is not None:
        return ""
    return "earlier" if cause.number < anchor.number else "later"


def _code_of(line: str) -> str:
    """Return a line of the source without its comment."""
    with contextlib.suppress(tokenize.TokenError, SyntaxError):  # it goes on in the next line
        for token in tokenize.generate_tokens(io.StringIO(line).readline) if "#" in line else ():
            if token.type == tokenize.COMMENT:
                line = line[: token.start[1]]
    code = line.rstrip().expandtabs(4)
    return replace_unprintable(
        code if len(code) <= _LONGEST_LINE else f"{code[: _LONGEST_LINE - 1]}…"
    )
