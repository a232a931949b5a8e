"""Chooses the paths of a gradebook and its files, so that no other lecture's grades are lost."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from emulators.support.base.errors import UsageError
from emulators.support.base.file_copies import append_to_stem
from emulators.support.base.user_paths import anchor_path
from emulators.support.bootstrap.file_locations import format_command_line
from emulators.teaching.classroom.gradebook.table import LEADING_COLUMNS, read_gradebook
from emulators.teaching.grading.cases.case import Case

OWNER_FILE = ".class"
"""The file in the folder of results that says whose they are; see `ownership`."""


@dataclass(frozen=True)
class GradebookPaths:
    """The gradebook, the folder of results, the instructor's page, the decisions and the marks."""

    gradebook: Path
    results: Path
    overview: Path
    decisions: Path
    marks: Path


def choose_paths(
    lecture: int, cases: Sequence[Case], gradebook: Path | None, results: Path | None
) -> GradebookPaths:
    """Return the paths for grading a class: those that the user gave, and defaults for the rest.

    If another lecture's grades are at a default path, this lecture's number is added to the name.
    If they are at a path that the user gave, `UsageError` is raised.
    """
    if gradebook is not None and gradebook.is_dir():
        raise UsageError(f"--gradebook: {gradebook} is a folder")

    def find_other_lecture(path: Path) -> str | None:
        # A grading that still runs, or was interrupted, has a folder of results but no gradebook.
        if gradebook is None and not read_gradebook(path):
            return _find_other_lecture_in_results(lecture, path.with_suffix(".results"))
        return _find_other_lecture_in_gradebook(lecture, cases, path)

    gradebook_path = _choose_free_path(
        lecture,
        option="--gradebook",
        requested_path=gradebook,
        default_path=anchor_path("grades.csv"),
        find_other_lecture=find_other_lecture,
    )
    results_path = _choose_free_path(
        lecture,
        option="--results",
        requested_path=results,
        default_path=gradebook_path.with_suffix(".results"),
        find_other_lecture=partial(_find_other_lecture_in_results, lecture),
    )
    # The other files are named after the default folder of results, which lies
    # beside the gradebook and may have the lecture's number in its name. If the user has chosen
    # the folder, they are named after the gradebook instead, unless that has no suffix to replace.
    if results is not None and (gradebook_path.suffix or not results_path.stem):
        base_path = gradebook_path
    else:
        base_path = results_path
    return GradebookPaths(
        gradebook=gradebook_path,
        results=results_path,
        overview=base_path.with_suffix(".html"),
        decisions=base_path.with_suffix(".toml"),
        marks=base_path.with_suffix(".marks"),
    )


def _choose_free_path(
    lecture: int,
    option: str,
    requested_path: Path | None,
    default_path: Path,
    find_other_lecture: Callable[[Path], str | None],
) -> Path:
    """Return the path for an option. Raises `UsageError` if it has another lecture's grades.

    `find_other_lecture` names the other lecture whose grades are at a path, if there is one.
    """
    lecture_tag = f"lecture{lecture}"
    numbered_path = append_to_stem(default_path, lecture_tag)
    if requested_path is not None:
        path = requested_path
    elif numbered_path.exists() or find_other_lecture(default_path):
        path = numbered_path
    else:
        path = default_path

    if other_lecture := find_other_lecture(path):
        advice = format_command_line([option, append_to_stem(path, lecture_tag)])
        raise UsageError(
            f"{path} has the grades of {other_lecture}: choose a different name, as in {advice}"
        )
    return path


def _find_other_lecture_in_gradebook(lecture: int, cases: Sequence[Case], path: Path) -> str | None:
    """Return a text such as ``lecture 42`` if a gradebook is another lecture's."""
    rows = read_gradebook(path)
    if not rows:
        return None
    for row in rows:
        if match := re.match(r"\d+", row.get("lecture", "")):
            number = match.group()
            return None if number == str(lecture) else f"lecture {number}"

    # Without a column that names the lecture, at least half of the cases must be this lecture's.
    case_columns = set(rows[0]).difference(LEADING_COLUMNS)
    shared_columns = case_columns.intersection(case.name.lower() for case in cases)
    if len(shared_columns) < min(len(case_columns), len(cases)) / 2:
        return "another lecture"
    return None


def _find_other_lecture_in_results(lecture: int, folder: Path) -> str | None:
    """Return a text such as ``lecture 42`` if a folder has only other lectures' results."""
    if not folder.is_dir():
        return None
    other_lectures = []
    for file in [folder / OWNER_FILE, *folder.glob("*.json")]:
        try:
            stored_lecture = json.loads(file.read_bytes())["lecture"]
        except OSError, ValueError, LookupError, TypeError:
            continue  # the file is not a result
        if stored_lecture == lecture:
            return None
        other_lectures.append(stored_lecture)
    return f"lecture {other_lectures[0]}" if other_lectures else None
