"""Source of a suite without its hidden cases, and without whatever only they use."""

from __future__ import annotations

import ast
import copy
import symtable
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType

from emulators.base.errors import describe
from emulators.base.usage_error import UsageError
from emulators.course.course_errors import format_course_error
from emulators.grading.cases.case import get_cases
from emulators.grading.cases.hidden_summary import HIDDEN_CASES, HiddenCases
from emulators.grading.cases.suites import collect_cases, load_suite
from emulators.inspection.source import decode_source_leniently, parse_source, symbol_table_of
from emulators.inspection.syntax_trees import first_line

_NOTICE = '''{name} = {values}


def test_hidden_cases():
    """Tells pytest what `grade` says about the cases that are not in this file."""
    import pytest

    pytest.skip({words!r})
'''


@dataclass(frozen=True, eq=False)
class _Part:
    """A statement at the top level of a suite, or one name of an import there."""

    statement: ast.stmt
    defines: frozenset[str]
    uses: frozenset[str] = frozenset()
    alias: ast.alias | None = None


def without_hidden_cases(file: Path) -> bytes:
    """Return a suite as students get it. Raises `UsageError` if its cases cannot be told apart."""
    suite = load_suite(file)
    names = {name for name, value in vars(suite).items() if _is_hidden(value)}
    if not names:
        return file.read_bytes()
    source = decode_source_leniently(file.read_bytes())
    tree = parse_source(source)
    texts = _texts(source, tree.body, _kept(list(_parts(tree.body)), names, file))
    hidden = HiddenCases.from_cases(collect_cases(suite))
    notice = _NOTICE.format(name=HIDDEN_CASES, values=hidden._asdict(), words=str(hidden))
    text = f"{''.join(texts).strip()}\n" + f"\n\n{notice}" * bool(
        hidden.cases
    )  # or all are skipped
    text = text.lstrip()
    _check(text, file, [case.name for case in collect_cases(suite) if not case.hidden])
    return text.encode()


def _is_hidden(value: object) -> bool:
    return any(case.hidden for case in get_cases(value))


def _kept(parts: list[_Part], names: set[str], file: Path) -> set[_Part]:
    """Return the parts of a suite that stay, given the names of its hidden functions."""
    hidden = {part for part in parts if part.defines & names}
    tests = {part for part in parts if any(name.startswith("test_") for name in part.defines)}
    needed = _with_all_they_use(tests - hidden, parts)
    for part in parts:
        if part in needed and (used := part.uses & names):
            what = f"students get this code, and it uses the hidden case {min(used)}"
            raise UsageError(format_course_error("suite", str(file), part.statement.lineno, what))
    theirs = _with_all_they_use(hidden, parts) - needed
    secret = hidden | {part for part in theirs if part.alias is None}
    others = (part for part in parts if part not in theirs)
    return _with_all_they_use(
        (part for part in others if not _with_all_they_use([part], parts) & secret), parts
    )


def _with_all_they_use(first: Iterable[_Part], parts: list[_Part]) -> set[_Part]:
    found: set[_Part] = set()
    new = set(first)
    while new:
        found |= new
        names = {name for part in new for name in part.uses}
        new = {part for part in parts if part.defines & names} - found
    return found


def _parts(statements: list[ast.stmt]) -> Iterator[_Part]:
    imported: set[str] = set()
    for statement in statements:
        if isinstance(statement, (ast.Import, ast.ImportFrom)):
            for alias in statement.names:
                name = alias.asname or alias.name.partition(".")[0]
                imported.add(name)
                yield _Part(statement, frozenset({name}), alias=alias)
            continue
        table = symbol_table_of(ast.unparse(statement))
        symbols = table.get_symbols()
        bound = {name.get_name() for name in symbols if name.is_assigned() or name.is_imported()}
        changed = set(_changed(statement)) - imported
        yield _Part(statement, frozenset(bound | changed), frozenset(_globals_read(table)))


def _globals_read(table: symtable.SymbolTable, is_top: bool = True) -> Iterator[str]:
    for symbol in table.get_symbols():
        if symbol.is_referenced() and (is_top or symbol.is_global()):
            yield symbol.get_name()
    for child in table.get_children():
        yield from _globals_read(child, False)


def _changed(node: ast.AST) -> Iterator[str]:
    """Return the names whose objects a statement fills, as ``SEEDS.append(7)`` does."""
    if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
        return
    is_call = isinstance(node, ast.Expr) and isinstance(node.value, ast.Call)
    target: ast.AST = node.value.func if is_call else node  # type: ignore[attr-defined]
    if isinstance(target, (ast.Attribute, ast.Subscript)) and (
        is_call or isinstance(target.ctx, ast.Store)
    ):
        while isinstance(target, (ast.Attribute, ast.Subscript)):
            target = target.value
        if isinstance(target, ast.Name):
            yield target.id
    for child in ast.iter_child_nodes(node):
        yield from _changed(child)


def _texts(source: str, statements: list[ast.stmt], kept: set[_Part]) -> Iterator[str]:
    """Return the text of each statement that stays, with the comments right above it."""
    lines = source.split("\n")
    staying = {part.statement for part in kept}
    aliases = {part.alias for part in kept}
    for before, statement, after in zip(
        [None, *statements], statements, [*statements[1:], None], strict=False
    ):
        is_text = isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant)
        if is_text and before is not None and before not in staying:
            staying.discard(statement)  # it describes what stands above it
        if statement not in staying:
            continue
        first = first_line(statement)
        text = "\n".join(lines[first - 1 : statement.end_lineno])
        if isinstance(statement, (ast.Import, ast.ImportFrom)) and set(statement.names) - aliases:
            shorter = copy.copy(statement)
            shorter.names = [alias for alias in statement.names if alias in aliases]
            text = ast.unparse(shorter)
        elif statement.col_offset or (after and after.lineno == statement.end_lineno):
            text = ast.unparse(statement)  # it shares a line
        between = lines[before.end_lineno if before else 0 : first - 1]
        yield "\n".join([*_right_above(between), text, ""])


def _right_above(lines: list[str]) -> list[str]:
    """Return the last lines before a statement: empty ones, and then its comments."""
    start = len(lines)
    while start and lines[start - 1].startswith("#"):
        start -= 1
    while start and not lines[start - 1].strip():
        start -= 1
    return lines[start:]


def _check(text: str, file: Path, visible: list[str]) -> None:
    """Raise `UsageError` unless a suite loads, and has exactly the cases that are not hidden."""
    try:
        suite: ModuleType = load_suite(file, text)
        problem = (
            ""
            if [case.name for case in collect_cases(suite)] == visible
            else "other cases would be removed too"
        )
    except UsageError as error:
        problem = describe(error.__context__ or error)
    if problem:
        raise UsageError(
            f"the hidden cases cannot be taken out of {file} ({problem}): make each a separate "
            "function at the top level of that file"
        )
