"""Checks that no template earns points as it is.

An instructor may have solved a task in the template by accident. A template may also provide a
class that another lecture asks students to write.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterable
from pathlib import Path

from emulators.engine.inspection.device_classes import find_algorithms
from emulators.execution.course.catalog import current_course
from emulators.support.base.source_locations import display_path
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.progress import with_progress
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader, prepare_data
from emulators.teaching.grading.submission import Submission


def check_templates_are_unsolved(names: Iterable[str]) -> None:
    """Raise `UsageError` if an exercise file among the `names` of a handout earns points.

    A template is graded for its own lecture, and for any other that gives points for its classes.
    """
    course = current_course()
    cases_by_lecture = {}
    for number in list_lectures_with_suites():
        with contextlib.suppress(UsageError):  # A later week's suite may be unfinished.
            cases_by_lecture[number] = load_cases(number)

    templates = {
        f"exercises/{lecture.file}.py": lecture.number for lecture in course.valid_lectures()
    }
    exercise_files = [
        name for name in names if name.startswith("exercises/") and name.endswith(".py")
    ]
    for name in with_progress("Looking for solved templates", exercise_files, "files"):
        if name in templates:
            template = course.template_path(templates[name])
        else:  # A template imports it, or a lecture lists it as data.
            template = next(file for root in course.roots if (file := Path(root, name)).is_file())
        classes = find_algorithms(template)
        for lecture, cases in cases_by_lecture.items():
            rewards_classes = any(case.points and case.algorithm in classes for case in cases)
            if lecture != templates.get(name) and not rewards_classes:
                continue
            prepare_data(lecture)
            points = compute_points(template, lecture, cases)
            if round(points - course[lecture].template_points, 2) > 0:
                max_points = sum(case.points for case in cases)
                raise UsageError(
                    f"students would get {display_path(str(template))}, which already earns "
                    f"{points:g} of the {max_points:g} points of lecture {lecture}; restore the "
                    f"template, or put template_points={points:g} into that lecture's declaration"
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
