"""Matches the classes in a student's file with the algorithms that the lecture asks for."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING

from emulators.course.unfinished import find_duplicated_class, has_unfinished_parts
from emulators.grading.outcome import CouldNotRun
from emulators.inspection.class_source import defines_class
from emulators.inspection.device_classes import find_algorithms

if TYPE_CHECKING:
    from emulators.grading.submission import Submission


def is_missing(submission: Submission, algorithm: str, classes: list[str]) -> bool:
    """Return whether none of the file's `classes` is a finished implementation of `algorithm`."""
    if algorithm in dict(submission.names):
        return False
    return algorithm not in classes or has_unfinished_parts(submission.file, algorithm)


def unnamed_student_classes(submission: Submission) -> list[str]:
    """Return the classes that the student has added, unless the user named them for a task."""
    named = dict(submission.names).values()
    classes = submission.algorithms()
    template = submission.template
    provided = find_algorithms(template) if template.is_file() else []
    return [
        name
        for name in classes
        if name not in provided and name not in named and _is_written_by_student(submission, name)
    ]


def _is_written_by_student(submission: Submission, name: str) -> bool:
    """Return whether a class is neither imported nor a copy of a provided one."""
    if not defines_class(submission.file, name):
        return False
    return not find_duplicated_class(submission.file, name, submission.template)


def match_best_classes(
    submission: Submission, published: Iterable[str], tried: Callable[[str], dict[str, int]]
) -> Submission:
    """Return the submission with the best-scoring class in the place of each missing algorithm.

    `tried` returns the score of a class for each algorithm.
    """
    try:
        there = submission.algorithms()
    except CouldNotRun:
        return submission
    missing = [name for name in published if is_missing(submission, name, there)]
    if not missing or submission.names:
        return submission
    marks = {one: tried(one) for one in there if not has_unfinished_parts(submission.file, one)}
    found = dict(submission.found)
    for name in missing:
        ranks = {one: (marks[one].get(name, 0), one == found.get(name)) for one in marks}
        best = max(ranks, key=ranks.__getitem__, default="")
        if best and ranks[best][0]:
            found[name] = best
    own = (*submission.others, *dict(submission.found).values())
    return submission.with_found(found, [one for one in own if one not in found.values()])
