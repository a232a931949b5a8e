"""Selects the edits that are worth a trial, and puts the most promising ones first.

`rank_candidates` orders the edits that may repair a wrong program. Only the student's own lines are
edited, which `find_student_lines` finds by comparing the program with its template.
"""

from __future__ import annotations

import ast
from collections import Counter
from collections.abc import Collection, Iterator
from typing import NamedTuple

from emulators.engine.inspection.fingerprints import exact_fingerprint
from emulators.engine.inspection.source import syntax_tree_or_empty
from emulators.engine.inspection.syntax_trees import find_nodes
from emulators.execution.course.catalog import current_course
from emulators.execution.course.templates.unchanged import is_unchanged_class
from emulators.execution.course.templates.unedited import provided_template_text
from emulators.teaching.grading.locating.edit_families import generate_edits
from emulators.teaching.grading.locating.edits import RARITY, Edit
from emulators.teaching.grading.locating.syntax import (
    DEFINITIONS,
    Scope,
    list_blocks,
    list_child_expressions,
    walk_editable_nodes,
)
from emulators.teaching.grading.submission import Submission
from emulators.views.explanation.tracing.syntax_nodes import copy_node

# Factors for the rarity of an edit: in a suspect line, in the function of one, and elsewhere.
_SUSPECT_LINE_FACTOR = 1.0
_SUSPECT_SCOPE_FACTOR = 1.8
_UNSUSPECTED_FACTOR = 2.5


class EditCandidate(NamedTuple):
    """An edit that is worth a trial."""

    edit: Edit
    line: int
    """The line that is reported if the edit repairs the program."""
    statement_line: int
    """The first line of the edited statement. A run that does not reach it is not affected."""
    rarity: float
    """The higher this is, the less likely the edit is to repair the program."""


# -- ranking the edits


def rank_candidates(
    tree: ast.Module,
    student_lines: Collection[int],
    reached_lines: Collection[int],
    suspect_lines: Collection[int],
) -> list[EditCandidate]:
    """Return the edits of the student's lines that a failing run has reached, best first.

    An edit ranks higher if its kind is a common slip, and if it is in or near a suspect line.
    """
    statement_starts = {}
    for statement in find_nodes(ast.stmt, tree):
        for header_line in _get_header_lines(statement):
            statement_starts[header_line] = statement.lineno

    # If the first line of a statement is suspect, so are its other lines.
    suspects = {
        line
        for line, start in statement_starts.items()
        if line in suspect_lines or start in suspect_lines
    }
    nodes = list(walk_editable_nodes(tree))
    suspect_scopes = {scope for scope, node in nodes if getattr(node, "lineno", 0) in suspects}

    candidates = []
    for scope, node in nodes:
        scope_factor = _SUSPECT_SCOPE_FACTOR if scope in suspect_scopes else _UNSUSPECTED_FACTOR
        for edit in generate_edits(node):
            line = _choose_line_to_blame(edit, student_lines, suspects)
            statement_line = statement_starts.get(edit.first_line, 0)
            if line is None or statement_line not in reached_lines:
                continue
            factor = _SUSPECT_LINE_FACTOR if line in suspects else scope_factor
            candidates.append(EditCandidate(edit, line, statement_line, factor * RARITY[edit.kind]))
    return sorted(candidates, key=lambda candidate: candidate.rarity)


def _choose_line_to_blame(
    edit: Edit, student_lines: Collection[int], suspect_lines: Collection[int]
) -> int | None:
    """Return the line to report for an edit, preferably a suspect one.

    Return None if the edit only concerns code that the template has provided.
    """
    lines = [line for line in edit.lines if line in student_lines]
    if not lines and edit.kind in ("indent", "dedent") and edit.first_line in student_lines:
        lines = edit.lines  # A provided line is on the wrong side of the student's loop or branch.
    for line in lines:
        if line in suspect_lines:
            return line
    return lines[0] if lines else None


# -- which lines are the student's


class _StatementKey(NamedTuple):
    """Identifies a statement regardless of its line, and of the statements inside it."""

    scope: Scope
    depth: int
    fingerprint: str


def find_student_lines(tree: ast.Module, submission: Submission) -> set[int]:
    """Return the lines of the statements that a student has written, changed or indented.

    If the template is unknown, because the file has taken its place, all lines count.
    """
    roots = current_course().roots_of(submission.lecture)
    template_text = provided_template_text(submission.template.name, submission.file, roots)
    template_tree = syntax_tree_or_empty(template_text or "")
    template_counts = Counter(key for key, _ in _walk_keyed_statements(template_tree))

    # This recognizes the classes that the templates of earlier courses provided.
    unchanged_classes = {
        node.name
        for node in tree.body
        if isinstance(node, ast.ClassDef) and is_unchanged_class(submission.file, node.name)
    }
    statements = list(_walk_keyed_statements(tree))
    student_counts = Counter(key for key, _ in statements)

    lines: set[int] = set()
    for key, statement in statements:
        if key.scope and key.scope[0] in unchanged_classes:
            continue
        # Of several equal statements, any may be the one that was added.
        if student_counts[key] > template_counts[key]:
            lines.update(_get_header_lines(statement))
    return lines


def _walk_keyed_statements(
    node: ast.AST, scope: Scope = (), depth: int = 0
) -> Iterator[tuple[_StatementKey, ast.stmt]]:
    """Yield the statements below a node, each with a key that is equal for an unchanged one.

    `scope` names the definitions around the node, and `depth` is its nesting in the innermost one.
    """
    for child in ast.iter_child_nodes(node):
        if isinstance(child, ast.stmt):
            header = copy_node(child, body=[], orelse=[], finalbody=[], handlers=[], cases=[])
            yield _StatementKey(scope, depth, exact_fingerprint(header)), child
        if isinstance(child, DEFINITIONS):
            yield from _walk_keyed_statements(child, (*scope, child.name))
        elif not isinstance(child, ast.expr):
            yield from _walk_keyed_statements(child, scope, depth + 1)


def _get_header_lines(statement: ast.stmt) -> range:
    """Return the lines of a statement, without those of the statements inside it."""
    if list_blocks(statement):
        expressions = list_child_expressions(statement)
        end_lines = [expression.end_lineno or expression.lineno for expression in expressions]
        last_line = max(end_lines, default=statement.lineno)
    else:
        last_line = statement.end_lineno or statement.lineno
    return range(statement.lineno, last_line + 1)
