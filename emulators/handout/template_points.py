"""Points that a template earns as it is: one that was solved in place is a solution."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator
from pathlib import Path

from emulators.base.source_locations import display_path
from emulators.base.usage_error import UsageError
from emulators.bootstrap.progress import with_progress
from emulators.course.catalog import current_course
from emulators.grading.cases.case import Case
from emulators.grading.cases.suite_files import list_lectures_with_suites
from emulators.grading.cases.suites import load_cases
from emulators.grading.grader import Grader, prepare_data
from emulators.grading.submission import Submission
from emulators.inspection.device_classes import find_algorithms


def solved_templates(numbers: Iterable[int]) -> Iterator[str]:
    """Return a warning wherever the template of one of some lectures earns points.

    It is graded for its own lecture, and for any other whose suite asks for a class that it has.
    """
    course = current_course()
    suites = dict(_suites())
    for number in with_progress("Looking for solved templates", [*numbers], "lectures"):
        template = course.template_path(number)
        classes = find_algorithms(template) if template.is_file() else []
        for lecture, cases in suites.items() if classes else ():
            if lecture == number or any(case.algorithm in classes for case in cases if case.points):
                prepare_data(lecture)
                if points := points_of(template, lecture, cases):
                    name, most = display_path(str(template)), sum(case.points for case in cases)
                    earned = f"{points:g} of the {most:g} points of lecture {lecture}"
                    yield f"students get {name}, which already earns {earned}"


def _suites() -> Iterator[tuple[int, list[Case]]]:
    """Return the cases of each lecture, but for one of a later week whose suite has a mistake."""
    for number in list_lectures_with_suites():
        with contextlib.suppress(UsageError):
            yield number, load_cases(number)


def points_of(file: Path, lecture: int, cases: list[Case]) -> float:
    """Return the points of a file. One run of each case is enough to show that it has none."""

    def points(seeds: int | None) -> float:
        submission = Submission(lecture, file, seeds=seeds, evidence=False, until_failure=True)
        judging = Grader(cases, submission)
        return sum(judging.grade(case).points for case in cases if case.points)

    return points(1) and points(None)
