"""The paths of a gradebook and its files, chosen so that no other grades are overwritten."""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from emulators.base.errors import UsageError
from emulators.bootstrap.file_locations import format_command_line
from emulators.grading.cases.case import Case
from emulators.grading.gradebook.table import BEFORE_CASES, read_gradebook
from emulators.grading.gradebook.written_files import renamed


@dataclass(frozen=True)
class GradebookPaths:
    """The gradebook, the folder of results, the instructor's page and the file of decisions."""

    gradebook: Path
    results: Path
    overview: Path
    decisions: Path

    def count_missing_students(self, submissions: Collection[str]) -> int:
        """Return the number of students in the gradebook who are none of these."""
        there = {name.strip().lstrip("'") for name in submissions}  # a quote keeps off formulas
        rows = read_gradebook(self.gradebook)
        return sum(row["submission"].lstrip("'") not in there for row in rows)


def choose_paths(
    lecture: int, cases: Sequence[Case], gradebook: Path | None, results: Path | None
) -> GradebookPaths:
    """Return the places that were asked for, and the usual ones for all else.

    Where another lecture has a usual name, the number of this one is added to it. Raises
    `UsageError` if another lecture has a place that was asked for.
    """

    def free(asked: Path | None, usual: Path, other: Callable[[Path], str], option: str) -> Path:
        own = renamed(usual, f"lecture{lecture}")
        path = asked or (own if own.exists() or other(usual) else usual)
        if whose := other(path):
            advice = format_command_line([option, renamed(path, f"lecture{lecture}")])
            raise UsageError(
                f"{path} has the grades of {whose}: choose a different name, as in {advice}"
            )
        return path

    if gradebook is not None and gradebook.is_dir():
        raise UsageError(f"--gradebook: {gradebook} is a folder")
    in_book = partial(_other_in_book, lecture, cases)
    book = free(gradebook, Path("grades.csv"), in_book, "--gradebook")
    in_folder = partial(_other_in_results, lecture)
    folder = free(results, book.with_suffix(".results"), in_folder, "--results")
    stem = book if results and (book.suffix or not folder.stem) else folder
    return GradebookPaths(book, folder, stem.with_suffix(".html"), stem.with_suffix(".toml"))


def _other_in_book(lecture: int, cases: Sequence[Case], path: Path) -> str:
    """Return in words which other lecture a gradebook is for, or an empty text."""
    rows = read_gradebook(path)
    numbers = (re.match(r"\d+", row.get("lecture", "")) for row in rows)
    if told := next(filter(None, numbers), None):
        return "" if told[0] == str(lecture) else f"lecture {told[0]}"
    columns = set(rows[0]).difference(BEFORE_CASES) if rows else set()
    shared = columns.intersection(case.name.lower() for case in cases)
    return "another lecture" if 2 * len(shared) < min(len(columns), len(cases)) else ""


def _other_in_results(lecture: int, folder: Path) -> str:
    """Return in words which other lecture a folder of results is for, or an empty text."""
    told = []
    for file in folder.glob("*.json") if folder.is_dir() else ():
        with contextlib.suppress(OSError, ValueError, LookupError, TypeError):
            told.append(json.loads(file.read_bytes())["lecture"])
        if lecture in told:
            return ""
    return f"lecture {told[0]}" if told else ""
