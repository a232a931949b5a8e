"""Removes the hidden cases from the source of a suite, along with all that only they use.

A helper or a constant can reveal as much as the case itself. A slice is a set of statements with
all that they depend on. We slice the suite twice, for the hidden cases and for the visible ones,
and drop what is only in the first slice.
"""

from __future__ import annotations

import ast
import copy
from collections.abc import Iterable, Iterator
from pathlib import Path

from emulators.engine.inspection.name_usage import (
    DefinitionNode,
    ImportNode,
    find_bound_names,
    find_read_names,
    find_root_variable,
)
from emulators.engine.inspection.slicing import Slice, build_writer_lookup
from emulators.engine.inspection.source import decode_source_leniently, parse_source
from emulators.engine.inspection.syntax_trees import first_line, is_docstring
from emulators.execution.course.course_errors import format_course_error
from emulators.support.base.errors import describe
from emulators.support.base.usage_error import UsageError
from emulators.teaching.grading.cases.case import get_cases, is_shared_step
from emulators.teaching.grading.cases.hidden_summary import HIDDEN_CASES, HiddenCases
from emulators.teaching.grading.cases.suite_files import parse_lecture_number
from emulators.teaching.grading.cases.suites import collect_cases, load_suite

_NOTICE = '''{name} = {values}


def test_hidden_cases():
    """Tells pytest what `grade` says about the cases that are not in this file."""
    import pytest

    pytest.skip({message!r})
'''


def remove_hidden_cases(file: Path) -> bytes:
    """Return a suite as students get it. Raises `UsageError` if its cases cannot be separated."""
    suite = load_suite(file)
    hidden_names = {
        name for name, value in vars(suite).items() if any(case.hidden for case in get_cases(value))
    }
    if not hidden_names:
        return file.read_bytes()

    source = decode_source_leniently(file.read_bytes())
    statements = parse_source(source).body
    graded_names = {
        name
        for name, value in vars(suite).items()
        if name.startswith("test_") or is_shared_step(value)
    }
    public_parts = _select_public_parts(statements, graded_names, hidden_names, file)
    text = _format_public_source(source, statements, public_parts)

    cases = collect_cases(suite, parse_lecture_number(file))
    summary = HiddenCases.from_cases(cases)
    if summary.cases:  # There are none to report if all hidden cases are skipped.
        notice = _NOTICE.format(name=HIDDEN_CASES, values=summary._asdict(), message=str(summary))
        text += f"\n\n{notice}"
    text = text.lstrip()
    _check_remaining_cases(text, file, [case.name for case in cases if not case.hidden])
    return text.encode()


def _check_remaining_cases(text: str, file: Path, visible_cases: list[str]) -> None:
    """Raise `UsageError` unless the cut `text` of a suite loads, and has just the visible cases."""
    try:
        remaining_cases = [case.name for case in collect_cases(load_suite(file, text))]
    except UsageError as error:
        problem = describe(error.__context__ or error)
    else:
        if remaining_cases == visible_cases:
            return
        problem = "other cases would be removed too"
    raise UsageError(
        f"the hidden cases cannot be taken out of {file} ({problem}): make each a separate "
        "function at the top level of that file"
    )


# -- choosing what stays


def _select_public_parts(
    statements: list[ast.stmt], graded_names: set[str], hidden_names: set[str], file: Path
) -> set[ast.stmt]:
    """Return the parts of a suite that students get.

    The grader calls the functions with `graded_names`, of which `hidden_names` are hidden. Raises
    `UsageError`, naming `file`, if a visible case needs a hidden case.
    """
    written_names = _split_into_parts(statements)
    parts = list(written_names)
    read_names = {part: find_read_names(part) for part in parts}
    find_writers = build_writer_lookup(written_names)

    def with_dependencies(roots: Iterable[ast.stmt]) -> set[ast.stmt]:
        code_slice = Slice(find_writers, lambda part: read_names[part])
        code_slice.add_statements(roots)
        return set(code_slice.statements)

    hidden_cases = {part for part in parts if written_names[part] & hidden_names}
    graded_parts = {part for part in parts if written_names[part] & graded_names}
    visible_slice = with_dependencies(graded_parts - hidden_cases)
    for part in parts:
        used_cases = read_names[part] & hidden_names
        if part in visible_slice and used_cases:
            problem = f"students get this code, and it uses the hidden case {min(used_cases)}"
            raise UsageError(format_course_error("suite", str(file), part.lineno, problem))

    private_parts = with_dependencies(hidden_cases) - visible_slice
    # An import reveals little, so it may stay if a part that no case uses needs it.
    private_code = {part for part in private_parts if not isinstance(part, ImportNode)}
    secrets = hidden_cases | private_code

    # Every other part stays with all that it needs, unless that would include a secret.
    public_parts: set[ast.stmt] = set()
    for part in set(parts) - private_parts:
        needed_parts = with_dependencies([part])
        if needed_parts.isdisjoint(secrets):
            public_parts |= needed_parts
    return public_parts


def _split_into_parts(statements: list[ast.stmt]) -> dict[ast.stmt, set[str]]:
    """Map each part of a suite to the names that it binds or changes.

    The parts are the top-level statements, with one import for each imported name.
    """
    written_names: dict[ast.stmt, set[str]] = {}
    imported_names: set[str] = set()
    for statement in statements:
        if isinstance(statement, ImportNode):
            for alias in statement.names:
                single_import = _restrict_import(statement, [alias])
                written_names[single_import] = find_bound_names(single_import)
            imported_names |= find_bound_names(statement)
        else:
            # A call such as `random.seed(1)` is no part of the definition of `random`.
            mutated_names = set(_find_mutated_names(statement)) - imported_names
            written_names[statement] = find_bound_names(statement) | mutated_names
    return written_names


def _restrict_import(statement: ImportNode, aliases: list[ast.alias]) -> ImportNode:
    new_statement = copy.copy(statement)
    new_statement.names = aliases
    return new_statement


def _find_mutated_names(node: ast.AST) -> Iterator[str]:
    """Yield the variables whose objects a statement changes, as ``SEEDS.append(7)`` does."""
    if isinstance(node, DefinitionNode):
        return
    target: ast.expr | None = None
    match node:
        case ast.Attribute(ctx=ast.Store()) | ast.Subscript(ctx=ast.Store()):
            target = node
        case ast.Expr(value=ast.Call(func=ast.Attribute() | ast.Subscript() as method)):
            target = method  # A call whose result is not used is there for its effect.
    if target is not None and (variable := find_root_variable(target)):
        yield variable
    for child in ast.iter_child_nodes(node):
        yield from _find_mutated_names(child)


# -- writing what stays


def _format_public_source(
    source: str, statements: list[ast.stmt], public_parts: set[ast.stmt]
) -> str:
    """Return the source of a suite's public parts, with the comments right above each of them."""
    lines = source.split("\n")
    public_versions = _find_public_versions(statements, public_parts)
    # Each of these lines holds several statements, which may have to be separated.
    shared_lines = {statement.lineno for statement in statements if statement.col_offset}

    output_lines = []
    previous_end = 0
    for statement in statements:
        start = first_line(statement) - 1
        end = statement.end_lineno or statement.lineno
        if statement in public_versions:
            output_lines += _select_leading_comments(lines[previous_end:start])
            version = public_versions[statement]
            # Copy the original lines if possible, because `unparse` loses comments and layout.
            if version is statement and not statement.col_offset and end not in shared_lines:
                output_lines += lines[start:end]
            else:
                output_lines.append(ast.unparse(version))
        previous_end = end
    return "\n".join(output_lines).strip() + "\n"


def _find_public_versions(
    statements: list[ast.stmt], public_parts: set[ast.stmt]
) -> dict[ast.stmt, ast.stmt]:
    """Map each statement that stays in a suite to the version of it that students get.

    That is the statement itself, except for an import of which only some names stay.
    """
    public_aliases = set()
    for part in public_parts:
        if isinstance(part, ImportNode):
            public_aliases.update(part.names)

    versions: dict[ast.stmt, ast.stmt] = {}
    follows_removed_statement = False
    for statement in statements:
        if isinstance(statement, ImportNode):
            aliases = [alias for alias in statement.names if alias in public_aliases]
            if aliases == statement.names:
                versions[statement] = statement
            elif aliases:
                versions[statement] = _restrict_import(statement, aliases)
        elif statement in public_parts:
            # A string below a statement is its documentation, and goes away with it.
            documents_removed_code = follows_removed_statement and is_docstring(statement)
            if not documents_removed_code:
                versions[statement] = statement
        follows_removed_statement = statement not in versions
    return versions


def _select_leading_comments(lines: list[str]) -> list[str]:
    """Return the comments at the end of some lines, and the blank lines right above them."""
    start = len(lines)
    while start > 0 and lines[start - 1].startswith("#"):
        start -= 1
    while start > 0 and not lines[start - 1].strip():
        start -= 1
    return lines[start:]
