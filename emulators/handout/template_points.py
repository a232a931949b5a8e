"""Points that a template earns as it is: one that was solved in place is a solution."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from pathlib import Path

from emulators.course.catalog import current_course
from emulators.errors import shown_path
from emulators.grading.grader import Judging, prepare_data
from emulators.grading.submission import Submission
from emulators.grading.suites import Case, cases_in, load_suite


def solved_templates(numbers: Iterable[int]) -> Iterator[str]:
    """Return a warning for each of some lectures whose template earns points."""
    course = current_course()
    for number in numbers:
        template, suite = course.template(number), course.suite(number)
        if template.is_file() and suite.is_file():
            prepare_data(number)
            cases = cases_in(load_suite(suite))
            if points := points_of(template, number, cases):
                name, most = shown_path(str(template)), sum(case.points for case in cases)
                yield f"students get {name}, which already earns {points:g} of {most:g} points"


def points_of(file: Path, lecture: int, cases: list[Case]) -> float:
    """Return the points of a file. One run of each case is enough to show that it has none."""

    def points(seeds: int | None) -> float:
        judging = Judging(cases, Submission(lecture, file, seeds=seeds, evidence=False))
        return sum(judging.verdict(case).points for case in cases if case.points)

    return points(1) and points(None)
