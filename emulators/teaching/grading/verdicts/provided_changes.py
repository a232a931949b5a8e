"""The note that tells students and instructors which provided code a submission has changed.

The note is based on the source text, and never costs points. `retests` decides about those. Nor
does `runs_only_provided_code`, which tells a report where not to offer ``--locate``.
`is_untouched` keeps a template from being tried without its calls of `todo`.
"""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterable
from pathlib import Path

from emulators.engine.inspection.file_parts import Binding, FileParts, names_read, split_into_parts
from emulators.engine.inspection.slicing import Slice
from emulators.engine.inspection.source import read_source
from emulators.engine.inspection.syntax_trees import find_nodes
from emulators.execution.course.catalog import Course, current_course
from emulators.execution.course.earlier_templates import earlier_templates
from emulators.execution.course.templates.detection import classes_with_removed_code
from emulators.execution.course.templates.provided_code import ProvidedCode, load_provided_code
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.outcome import NotPassed
from emulators.teaching.grading.submission import Submission

_MAX_LISTED_PARTS = 8


def describe_provided_changes(
    submission: Submission, cases: Iterable[Case], solution_edits: Collection[str] | None = None
) -> str:
    """Return a sentence about the provided code that a submission has changed, or an empty string.

    A process that cannot read the reference solution passes the result of `list_solution_edits`.
    """
    try:
        parts = _list_forbidden_changes(submission, cases, solution_edits)
    except NotPassed, OSError, SyntaxError, RecursionError:  # Each case says what is wrong.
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
    except OSError, SyntaxError:
        return []


def runs_only_provided_code(submission: Submission, case: Case) -> bool:
    """Return whether the class of a case, and all that it refers to, is as the template has it.

    No line of the student's can then be at fault. Such a case may check data, such as a list of
    steps that breaks a provided algorithm. When in doubt, the answer is False.
    """
    try:
        provided = load_provided_code(submission.lecture, submission.file)
        if provided is None:
            return False
        file = provided.parse_parts(read_source(submission.file))
    except NotPassed, OSError, SyntaxError, RecursionError:
        return False

    class_name = submission.name_of(case.algorithm)
    code = _slice_class(file, class_name)
    for part in file.bindings:
        owner, _, member = part.partition(".")
        changes = provided.student_bindings(part, file) if owner in code.names else []
        # A value that nothing mentions does no harm, such as a new member of an enumeration.
        is_used = not member or member in code.names
        if any(is_used or not isinstance(change.statement, ast.Assign) for change in changes):
            return False
    return class_name in file.bindings


def is_untouched(submission: Submission, case: Case) -> bool:
    """Return whether the student has yet to change the class of a case, or what it refers to."""

    def fingerprint_class(path: Path) -> set[str]:
        file = split_into_parts(read_source(path), path.stem)
        code = _slice_class(file, submission.name_of(case.algorithm))
        return {Binding(statement).fingerprint for statement in code.statements}

    try:
        return fingerprint_class(submission.file) == fingerprint_class(submission.template)
    except NotPassed, OSError, SyntaxError, RecursionError:
        return False


def _slice_class(file: FileParts, class_name: str) -> Slice:
    """Return the statements of a class, and of all in its file that it refers to."""

    def find_statements(name: str) -> list[ast.stmt]:
        parts = [name, *file.members(name)]
        return [binding.statement for part in parts for binding in file.bindings.get(part, ())]

    def find_reads(statement: ast.stmt) -> set[str]:
        return names_read(statement) | {node.attr for node in find_nodes(ast.Attribute, statement)}

    code = Slice(find_statements, find_reads)
    code.add_names([class_name])
    return code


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
