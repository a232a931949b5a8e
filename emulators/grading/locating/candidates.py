"""Selects the edits that are worth a trial, and puts the most promising ones first."""

from __future__ import annotations

import ast
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from emulators.course.catalog import current_course
from emulators.course.provided_templates import provided_template_text
from emulators.course.unchanged_classes import is_unchanged_class
from emulators.grading.locating.edits import (
    DEFINITIONS,
    RARITY,
    Edit,
    blocks_of,
    changed,
    editable_nodes,
    edits_of,
)
from emulators.grading.submission import Submission
from emulators.inspection.fingerprints import exact_fingerprint
from emulators.inspection.source import syntax_tree_or_empty

# Factors for the rarity of an edit: in a suspect line, in the function of one, and elsewhere.
_SUSPECT = 1.0
_NEAR_SUSPECT = 1.8
_OTHER = 2.5


class Candidate(NamedTuple):
    """An edit, and the `line` that is reported if it makes all cases pass.

    The edit has no effect on a run that does not reach the statement in `statement_line`.
    """

    edit: Edit
    line: int
    statement_line: int


def own_lines(tree: ast.Module, submission: Submission) -> set[int]:
    """Return the lines of the statements that a student has written, changed or indented.

    If the template is unknown, because the file has taken its place, all lines count.
    """
    file = submission.file
    roots = current_course().roots_of(submission.lecture)
    template_text = provided_template_text(submission.template.name, file, roots)
    provided = Counter(
        key for key, _ in _keyed_statements(syntax_tree_or_empty(template_text or ""), ())
    )
    # This recognizes the classes that the templates of earlier courses provided.
    unchanged_classes = {
        node.name
        for node in tree.body
        if isinstance(node, ast.ClassDef) and is_unchanged_class(file, node.name)
    }
    statements = list(_keyed_statements(tree, ()))
    written = Counter(key for key, _ in statements)
    lines: set[int] = set()
    for key, statement in statements:
        # Of several equal statements, any may be the one that was added.
        if written[key] > provided[key] and unchanged_classes.isdisjoint(key.scope[:1]):
            lines.update(_header_lines(statement))
    return lines


class _StatementKey(NamedTuple):
    scope: tuple[str, ...]
    depth: int
    header: str


def _keyed_statements(
    node: ast.AST, scope: tuple[str, ...], depth: int = 0
) -> Iterator[tuple[_StatementKey, ast.stmt]]:
    """Yield the statements below a node, each with a key that is equal for an unchanged one."""
    for child in ast.iter_child_nodes(node):
        if isinstance(child, ast.stmt):
            header = changed(child, body=[], orelse=[], finalbody=[], handlers=[], cases=[])
            yield _StatementKey(scope, depth, exact_fingerprint(header)), child
        if isinstance(child, DEFINITIONS):
            yield from _keyed_statements(child, (*scope, child.name))
        elif not isinstance(child, ast.expr):
            yield from _keyed_statements(child, scope, depth + 1)


def _header_lines(statement: ast.stmt) -> range:
    """Return the lines of a statement, without those of the statements inside it."""
    parts = [statement] if not blocks_of(statement) else _expressions_of(statement)
    ends = [part.end_lineno or part.lineno for part in parts]
    return range(statement.lineno, max(ends, default=statement.lineno) + 1)


def _expressions_of(statement: ast.stmt) -> Sequence[ast.expr]:
    return [child for child in ast.iter_child_nodes(statement) if isinstance(child, ast.expr)]


def _statement_lines(tree: ast.Module) -> dict[int, int]:
    """Return for each line of code the first line of its statement."""
    statements = (node for node in ast.walk(tree) if isinstance(node, ast.stmt))
    return {line: statement.lineno for statement in statements for line in _header_lines(statement)}


def _lines_to_blame(edit: Edit, own: Collection[int]) -> list[int]:
    """Return the lines for which an edit may be reported; none if it is all in provided code."""
    lines = [line for line in edit.lines if line in own]
    if not lines and edit.kind in ("indent", "dedent") and edit.old[0].lineno in own:
        return edit.lines  # a provided line is on the wrong side of the student's loop or branch
    return lines


def ranked_candidates(
    tree: ast.Module, own: Collection[int], reached: Collection[int], suspects: Collection[int]
) -> list[Candidate]:
    """Return the edits of a student's `own` lines that a failing run has `reached`, best first."""
    starts = _statement_lines(tree)
    suspects = {line for line, start in starts.items() if line in suspects or start in suspects}
    nodes = list(editable_nodes(tree))
    suspect_scopes = {scope for scope, node in nodes if getattr(node, "lineno", 0) in suspects}
    ranked: list[tuple[float, Candidate]] = []
    for scope, node in nodes:
        for edit in edits_of(node):
            lines = _lines_to_blame(edit, own)
            statement_line = starts.get(edit.old[0].lineno, 0)
            if not lines or statement_line not in reached:
                continue
            line = next((line for line in lines if line in suspects), lines[0])
            if line in suspects:
                factor = _SUSPECT
            else:
                factor = _NEAR_SUSPECT if scope in suspect_scopes else _OTHER
            ranked.append((factor * RARITY[edit.kind], Candidate(edit, line, statement_line)))
    ranked.sort(key=lambda entry: entry[0])
    return [candidate for _, candidate in ranked]
