"""Scores the text that `grade` prints for a wrong program: does it show a faulty line?"""

from __future__ import annotations

import re
from collections.abc import Collection
from typing import NamedTuple

from benchmarks.support.changed_lines import extract_code_lines

_CODE_ROW = re.compile(r" +(?P<marker>> +)?(?:\S+\.py:)?(?P<number>\d+)  +(?P<code>\S.*)")
"""A row such as ``  >   42  self.count += 1``. The number may follow the name of a file."""
_FAILURE_HEADING = re.compile(r"^FAILED ", re.MULTILINE)
_COMPARED_CHARACTERS = 30
"""A report may shorten a long line, so only its beginning is compared with the file."""


class CodeRow(NamedTuple):
    """A line of code in a report. `is_marked` says whether a ``>`` points at it."""

    number: int
    code: str
    is_marked: bool


class ReportScore(NamedTuple):
    """How well a report points to the mistake, and how long it is."""

    shows_fault: bool
    shows_fault_or_neighbor: bool
    code_lines: int
    """The number of lines of code in the explanation of the failure to work on first."""
    rows: int
    """The number of rows in the whole output."""
    marks_other_line: bool


def parse_code_rows(report: str) -> list[CodeRow]:
    """Return the lines of code that a report lists."""
    rows = []
    for line in report.splitlines():
        if match := _CODE_ROW.fullmatch(line):
            is_marked = match["marker"] is not None
            rows.append(CodeRow(int(match["number"]), match["code"], is_marked))
    return rows


def score_report(report: str, source: str, faulty_lines: Collection[int]) -> ReportScore:
    """Score the output of `grade` for a program with this source and these faulty lines."""
    source_lines = extract_code_lines(source)
    rows = parse_code_rows(report)
    # A row may have the number of a faulty line and still come from another file.
    rows_from_source = [row for row in rows if _shows_code(row, source_lines.get(row.number, ""))]
    faulty_rows = [row for row in rows_from_source if row.number in faulty_lines]
    nearby_lines = _add_neighbors(faulty_lines, source_lines.keys())
    return ReportScore(
        shows_fault=bool(faulty_rows),
        shows_fault_or_neighbor=any(row.number in nearby_lines for row in rows_from_source),
        code_lines=len(parse_code_rows(_find_main_explanation(report))),
        rows=len(report.splitlines()),
        marks_other_line=any(row.is_marked and row not in faulty_rows for row in rows),
    )


def _find_main_explanation(report: str) -> str:
    """Return the part of a report that has the steps of the failure to work on first.

    That failure comes last, and its run stands above its heading. In earlier releases it comes
    first, and its run stands below, so that no run precedes the first heading.
    """
    parts = _FAILURE_HEADING.split(report)
    if len(parts) == 1:
        return ""
    begins_with_run = "\n  in: " in parts[0] or parse_code_rows(parts[0])
    return parts[-2] if begins_with_run else parts[1]


def _shows_code(row: CodeRow, source_line: str) -> bool:
    """Return whether a row of a report has the same code as a line of the source."""
    return _shorten_for_comparison(row.code) == _shorten_for_comparison(source_line)


def _shorten_for_comparison(code: str) -> str:
    code_without_comment, _, _ = code.partition("#")
    return code_without_comment.strip()[:_COMPARED_CHARACTERS]


def _add_neighbors(faulty_lines: Collection[int], code_lines: Collection[int]) -> set[int]:
    """Return the numbers of the faulty lines, and of the nearest code before and after each."""
    lines = set(faulty_lines)
    for faulty_line in faulty_lines:
        earlier_lines = [line for line in code_lines if line < faulty_line]
        later_lines = [line for line in code_lines if line > faulty_line]
        lines.add(max(earlier_lines, default=faulty_line))
        lines.add(min(later_lines, default=faulty_line))
    return lines
