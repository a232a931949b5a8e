"""Example command lines for hints: runs that work in this course, and longer searches."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING

from emulators.bootstrap.course_folders import SUITES_FOLDER
from emulators.bootstrap.file_locations import IN_BROWSER
from emulators.course.catalog import current_course
from emulators.inspection.device_classes import find_algorithms

if TYPE_CHECKING:
    from collections.abc import Iterator

    from emulators.course.declaration import Lecture


def suggest_run_options(word: str) -> str:
    """Return the options that run an exercise file or an algorithm, or an empty text."""
    name = os.path.basename(word).removesuffix(".py")
    for lecture, found in _lectures_with_algorithms():
        chosen = {known.lower(): known for known in found}.get(name.lower(), "")
        if name == lecture.file:
            chosen = _usual(lecture)
        if chosen:
            return f"--lecture {lecture.number} --algorithm {chosen}"
    found = _algorithms_in(word) if word.endswith(".py") and word.split() == [word] else []
    return f"--file {word} --algorithm {found[-1]}" if found else ""


def find_example_runs() -> tuple[list[str], list[str]]:
    """Return the options of two runs to begin with: the course's first, and its first graded."""
    course, runs = current_course(), []
    for lecture, _ in _lectures_with_algorithms():
        runs.append(["--lecture", str(lecture.number), "--algorithm", _usual(lecture)])
        suite = course.locate(lecture.number, SUITES_FOLDER, f"test_lecture{lecture.number}.py")
        if os.path.isfile(suite):
            return runs[0], runs[-1]
    first = next(iter(runs), ["--lecture", "N", "--algorithm", "NAME"])
    return first, first


def _lectures_with_algorithms() -> Iterator[tuple[Lecture, list[str]]]:
    course = current_course()
    for lecture in course.valid_lectures():
        if found := _algorithms_in(
            course.locate(lecture.number, "exercises", f"{lecture.file}.py")
        ):
            yield lecture, found


def _algorithms_in(file: str) -> list[str]:
    try:
        return find_algorithms(file)
    except (OSError, SyntaxError, ValueError):
        return []


def _usual(lecture: Lecture) -> str:
    from emulators.course.roles import algorithms_and_parts, default_algorithm

    file = current_course().locate(lecture.number, "exercises", f"{lecture.file}.py")
    return default_algorithm(
        lecture, algorithms_and_parts(lecture, file)[0] or _algorithms_in(file)
    )


def format_budget_hint(budget: float) -> str:
    """Return the hint for a search that has found nothing in so many seconds."""
    more = f"--budget {3 * budget:g}{' in the command below the log' if IN_BROWSER else ''}"
    return f"the time limit of {budget:g} s was reached; use {more} to search longer"
