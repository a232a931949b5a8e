"""Builds the example command lines that hints and error messages suggest.

The examples are taken from the current course, so that they work when the user pastes them.
"""

from __future__ import annotations

import os
from typing import TYPE_CHECKING, NamedTuple

from emulators.engine.inspection.device_classes import find_algorithms
from emulators.execution.course.catalog import current_course
from emulators.support.bootstrap.course_folders import SUITES_FOLDER
from emulators.support.bootstrap.file_locations import IN_BROWSER

if TYPE_CHECKING:
    from collections.abc import Iterator

    from emulators.execution.course.declaration import Lecture

_SUGGESTED_BUDGET_FACTOR = 3


class ExampleRuns(NamedTuple):
    """The command-line arguments of two runs that a newcomer can start with."""

    first: list[str]
    """The default algorithm of the course's first lecture."""
    first_graded: list[str]
    """The default algorithm of the first lecture that has a test suite."""


def suggest_run_options(word: str) -> str:
    """Return the options that run `word`, which may name an algorithm or a Python file.

    The result is empty if the word names neither.
    """
    name = os.path.basename(word).removesuffix(".py")
    for lecture, algorithms in _iter_lectures_with_algorithms():
        if name == lecture.file:
            algorithm = _find_default_algorithm(lecture)
        else:
            by_lowercase_name = {candidate.lower(): candidate for candidate in algorithms}
            algorithm = by_lowercase_name.get(name.lower(), "")
        if algorithm:
            return f"--lecture {lecture.number} --algorithm {algorithm}"

    has_whitespace = any(character.isspace() for character in word)
    if has_whitespace or not word.endswith(".py"):
        return ""
    algorithms = _read_algorithm_names(word)
    return f"--file {word} --algorithm {algorithms[-1]}" if algorithms else ""


def find_example_runs() -> ExampleRuns:
    """Return two runs to suggest to a newcomer, with placeholders if the course has none."""
    course = current_course()
    runs = []
    for lecture, _ in _iter_lectures_with_algorithms():
        run = ["--lecture", str(lecture.number), "--algorithm", _find_default_algorithm(lecture)]
        runs.append(run)
        suite = course.locate(lecture.number, SUITES_FOLDER, f"test_lecture{lecture.number}.py")
        if os.path.isfile(suite):
            return ExampleRuns(first=runs[0], first_graded=run)
    fallback = runs[0] if runs else ["--lecture", "N", "--algorithm", "NAME"]
    return ExampleRuns(first=fallback, first_graded=fallback)


def _iter_lectures_with_algorithms() -> Iterator[tuple[Lecture, list[str]]]:
    for lecture in current_course().valid_lectures():
        if algorithms := _read_algorithm_names(_locate_exercise_file(lecture)):
            yield lecture, algorithms


def _locate_exercise_file(lecture: Lecture) -> str:
    return current_course().locate(lecture.number, "exercises", f"{lecture.file}.py")


def _read_algorithm_names(file: str) -> list[str]:
    try:
        return find_algorithms(file)
    except OSError, SyntaxError, ValueError:
        return []


def _find_default_algorithm(lecture: Lecture) -> str:
    from emulators.execution.course.roles import algorithms_and_parts, default_algorithm

    file = _locate_exercise_file(lecture)
    algorithms, _ = algorithms_and_parts(lecture, file)
    if not algorithms:
        algorithms = _read_algorithm_names(file)
    return default_algorithm(lecture, algorithms)


def format_budget_hint(budget: float) -> str:
    """Suggest a longer search after one that has found nothing in `budget` seconds."""
    suggestion = f"--budget {_SUGGESTED_BUDGET_FACTOR * budget:g}"
    if IN_BROWSER:
        suggestion += " in the command below the log"
    return f"the time limit of {budget:g} s was reached; use {suggestion} to search longer"
