"""Checks that no template earns points as it is.

An instructor may have solved a task in the template by accident. A template may also provide a
class that another lecture asks students to write.
"""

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


def find_solved_templates(numbers: Iterable[int]) -> Iterator[str]:
    """Yield a warning wherever the template of one of the lectures `numbers` earns points.

    A template is graded for its own lecture, and for any other that gives points for its classes.
    An algorithm that its own lecture declares is there on purpose, and may be another's bonus task.
    """
    course = current_course()
    cases_by_lecture = {}
    for number in list_lectures_with_suites():
        with contextlib.suppress(UsageError):  # A later week's suite may be unfinished.
            cases_by_lecture[number] = load_cases(number)

    for number in with_progress("Looking for solved templates", list(numbers), "lectures"):
        template = course.template_path(number)
        classes = find_algorithms(template) if template.is_file() else []
        if not classes:
            continue
        for lecture, cases in cases_by_lecture.items():
            rewards_classes = any(
                case.points and case.algorithm in classes
                for case in cases
                if not (case.bonus and case.algorithm in course[number].algorithms)
            )
            if lecture != number and not rewards_classes:
                continue
            prepare_data(lecture)
            if points := compute_points(template, lecture, cases):
                max_points = sum(case.points for case in cases)
                yield (
                    f"students get {display_path(str(template))}, which already earns "
                    f"{points:g} of the {max_points:g} points of lecture {lecture}"
                )


def compute_points(file: Path, lecture: int, cases: list[Case]) -> float:
    """Return the points that a file earns in some cases of a lecture."""

    def grade(seeds: int | None) -> float:
        submission = Submission(lecture, file, seeds=seeds, evidence=False, until_failure=True)
        grader = Grader(cases, submission)
        return sum(grader.grade(case).points for case in cases if case.points)

    # One run of each case is usually enough to show that a template earns nothing.
    if grade(seeds=1) == 0:
        return 0
    return grade(seeds=None)
