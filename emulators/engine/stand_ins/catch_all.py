"""Compiles programs so that their tasks can be ended even if they catch every exception.

The scheduler ends a task by raising `Killed` in it. A ``while True`` around ``try … except: pass``
swallows that exception each time, and the task would stay in memory with its whole run. So we
insert a check at the start of each handler in such a file, which raises `Killed` again once the
scheduler forces the task to end. A check also follows each ``with``, which may suppress it too.

A file that a script imports itself has no such checks. Its device is never resumed again, and stays
in memory.
"""

from __future__ import annotations

import ast
import re
from types import CodeType

from emulators.engine.inspection.source import raise_if_merge_conflict
from emulators.engine.kernel.coroutines import Killed
from emulators.engine.kernel.thread_state import thread_state

_MAY_CATCH_ALL = re.compile(rb"\bexcept[\s\\]*:|\bBaseException\b")
"""A quick test that spares most files the rewriting of their syntax tree."""


def _raise_if_force_killed() -> None:
    if thread_state.is_force_killing:
        raise Killed


_CHECK_NAME = "__end_if_insisted__"
REQUIRED_BUILTINS = {_CHECK_NAME: _raise_if_force_killed}
"""The names that the compiled code needs among its built-ins."""


def compile_program(source: bytes, file: str) -> CodeType:
    """Compile a file whose functions run as tasks. Line numbers are preserved."""
    try:
        if not _MAY_CATCH_ALL.search(source):
            return compile(source, file, "exec", dont_inherit=True, optimize=0)
        # Unlike `parse_source`, this lets Python show its warnings about the source.
        tree = compile(source, file, "exec", ast.PyCF_ONLY_AST, dont_inherit=True)
    except SyntaxError as error:
        raise_if_merge_conflict(source, file, error)
        raise
    assert isinstance(tree, ast.Module)
    return compile_tree(tree, source, file)


def compile_tree(tree: ast.Module, source: bytes, file: str) -> CodeType:
    """Compile the syntax tree of `source`. Any checks that it needs are inserted in place."""
    if _MAY_CATCH_ALL.search(source):
        _insert_checks(tree)
    return compile(tree, file, "exec", dont_inherit=True, optimize=0)


def _insert_checks(tree: ast.Module) -> None:
    """Insert a check for `Killed` at the start of each handler and after each ``with``."""
    for node in list(ast.walk(tree)):
        if isinstance(node, ast.ExceptHandler):
            node.body.insert(0, _make_check(node.body[0]))
        for field in ("body", "orelse", "finalbody"):
            block = getattr(node, field, None)
            if isinstance(block, list):  # the body of a lambda is a single expression
                block[:] = _add_checks_after_with(block)


def _add_checks_after_with(block: list[ast.stmt]) -> list[ast.stmt]:
    statements = []
    for statement in block:
        statements.append(statement)
        if isinstance(statement, ast.With):
            statements.append(_make_check(statement))
    return statements


def _make_check(statement: ast.stmt) -> ast.stmt:
    """Return a statement that checks for `Killed`, at the source position of `statement`."""
    check = ast.Expr(ast.Call(ast.Name(_CHECK_NAME, ast.Load()), [], []))
    return ast.fix_missing_locations(ast.copy_location(check, statement))
