"""The note that tells students and instructors which provided code a submission has changed.

The note is based on the source text, and never costs points. `retests` decides about those.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable

from emulators.course.catalog import Course, current_course
from emulators.course.earlier_templates import earlier_templates
from emulators.course.templates.detection import classes_with_removed_code
from emulators.course.templates.provided_code import ProvidedCode, load_provided_code
from emulators.grading.cases.case import Case
from emulators.grading.outcome import NotPassed
from emulators.grading.submission import Submission
from emulators.inspection.source import read_source

_MAX_LISTED_PARTS = 8


def describe_provided_changes(
    submission: Submission, cases: Iterable[Case], solution_edits: Collection[str] | None = None
) -> str:
    """Return a sentence about the provided code that a submission has changed, or an empty string.

    A process that cannot read the reference solution passes the result of `list_solution_edits`.
    """
    try:
        parts = _list_forbidden_changes(submission, cases, solution_edits)
    except (NotPassed, OSError, SyntaxError, RecursionError):  # Each case says what is wrong.
        return ""
    if not parts:
        return ""
    note = f"Provided code was changed: {', '.join(parts[:_MAX_LISTED_PARTS])}"
    if len(parts) > _MAX_LISTED_PARTS:
        note += f" and {len(parts) - _MAX_LISTED_PARTS} more"
    return note


def list_solution_edits(course: Course, lecture: int) -> list[str]:
    """Return the parts of the template that the reference solution changes.

    Students may change these too. The list is empty if the solution cannot be read.
    """
    try:
        solution = read_source(course.solution_path(lecture))
        provided = ProvidedCode(course, lecture, course.template_path(lecture))
        return provided.changed_parts(provided.parse_parts(solution))
    except (OSError, SyntaxError):
        return []


def _list_forbidden_changes(
    submission: Submission, cases: Iterable[Case], solution_edits: Collection[str] | None
) -> list[str]:
    lecture = submission.lecture
    file = submission.file
    provided = load_provided_code(lecture, file)
    if provided is None:
        return []
    if submission.is_original:
        # We have only hashes of the original course's templates, so only removals are noticed.
        editable = earlier_templates(lecture).editable
        harness = [name for name in provided.declared_harness if name not in editable]
        return classes_with_removed_code(lecture, file, harness)

    parts = provided.parse_parts(read_source(file))
    graded_classes = {case.algorithm for case in cases if not case.given}
    if not provided.forbidden_changes(parts, graded_classes, ()):
        return []  # This is the usual case, in which the solution need not be read.
    if solution_edits is None:
        solution_edits = list_solution_edits(current_course(), lecture)
    return provided.forbidden_changes(parts, graded_classes, solution_edits)
