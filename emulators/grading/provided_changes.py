"""The note that tells students and instructors which provided code a submission has changed."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from emulators.course.catalog import Course, current_course
from emulators.course.earlier_templates import ORIGINAL, earlier_templates
from emulators.course.provided_code import ProvidedCode, load_provided_code
from emulators.course.provided_templates import template_edition_paths
from emulators.course.template_detection import classes_with_removed_code
from emulators.grading.outcome import NotPassed
from emulators.grading.submission import Submission
from emulators.grading.suites import Case
from emulators.grading.verdict import Verdict
from emulators.inspection.source import read_source

_MAX_NAMES = 8


def note_on_changes(
    submission: Submission, cases: Iterable[Case], solution_edits: Collection[str] | None = None
) -> str:
    """Return a sentence about the provided code that a submission has changed, or an empty text.

    A process that cannot read the reference solution passes the `solution_edits`.
    """
    try:
        parts = _changed_parts(submission, cases, solution_edits)
    except (NotPassed, OSError, SyntaxError, RecursionError):  # each case says what is wrong
        return ""
    return f"Provided code was changed: {_listed(parts)}" if parts else ""


def with_misfits(note: str, verdicts: Iterable[Verdict]) -> str:
    """Add to a note that some points rest on the changed code alone, if they do."""
    if note and any(verdict.harness_misfits for verdict in verdicts):
        return f"{note} (graded as submitted, because the template's version does not fit the rest)"
    return note


def edits_of_solution(course: Course, lecture: int) -> list[str]:
    """Return the parts of any edition of the template that the reference solution changes."""
    try:
        solution = read_source(course.solution_path(lecture))
        edits = []
        for template in template_edition_paths(course, lecture):
            provided = ProvidedCode(course, lecture, template)
            edits += provided.changed_parts(provided.parse_parts(solution))
        return list(dict.fromkeys(edits))
    except (OSError, SyntaxError):
        return []


def _changed_parts(
    submission: Submission, cases: Iterable[Case], solution_edits: Collection[str] | None
) -> list[str]:
    lecture = submission.lecture
    file = submission.file
    provided = load_provided_code(lecture, file)
    if provided is None:
        return []
    if submission.template_name == ORIGINAL:
        editable = earlier_templates(lecture).editable
        harness = [name for name in current_course()[lecture].harness if name not in editable]
        return classes_with_removed_code(lecture, file, harness)
    parts = provided.parse_parts(read_source(file))
    graded = {case.algorithm for case in cases if case.points and not case.given}
    changes = provided.forbidden_changes(parts, graded, ())
    if not changes:  # the usual case, in which the solution need not be read
        return []
    if solution_edits is None:
        solution_edits = edits_of_solution(current_course(), lecture)
    return provided.forbidden_changes(parts, graded, solution_edits)


def _listed(parts: Sequence[str]) -> str:
    names = ", ".join(parts[:_MAX_NAMES])
    return names if len(parts) <= _MAX_NAMES else f"{names} and {len(parts) - _MAX_NAMES} more"
