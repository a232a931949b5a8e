"""Compiler for programs that catch every exception, which would keep their tasks from ending.

``while True`` around ``try … except: pass`` swallows `Killed` each time, and the task would stay in
memory with its whole run. So each handler of such a file begins with a call that raises `Killed`
again once the scheduler insists. So does the statement after a ``with``, which may suppress it too.

A file that a script imports itself has no such calls. Its device is never resumed again, and stays
in memory.
"""

from __future__ import annotations

import ast
import re
from types import CodeType

from emulators.kernel.coroutines import Killed
from emulators.kernel.thread_state import thread_state

_MAY_CATCH_ALL = re.compile(rb"\bexcept[\s\\]*:|\bBaseException\b")
"""Quick test that saves most files from being parsed."""


def _end_if_insisted() -> None:
    if thread_state.is_force_killing:
        raise Killed


_CHECK = "__end_if_insisted__"
REQUIRED_BUILTINS = {_CHECK: _end_if_insisted}
"""What the compiled code needs among its built-in names."""


def compile_program(source: bytes, file: str) -> CodeType:
    """Return the code of a file whose functions run as tasks; its lines keep their numbers."""
    if not _MAY_CATCH_ALL.search(source):
        return compile(source, file, "exec", dont_inherit=True)
    tree = compile(source, file, "exec", ast.PyCF_ONLY_AST, dont_inherit=True)  # with warnings
    assert isinstance(tree, ast.Module)
    return compile_tree(tree, source, file)


def compile_tree(tree: ast.Module, source: bytes, file: str) -> CodeType:
    """Return the code of a syntax tree, which is changed for that; `source` is its text."""
    for node in [*ast.walk(tree)] if _MAY_CATCH_ALL.search(source) else ():
        if isinstance(node, ast.ExceptHandler):
            node.body.insert(0, _check_at(node.body[0]))
        for name in ("body", "orelse", "finalbody"):
            if isinstance(block := getattr(node, name, None), list):
                block[:] = [part for statement in block for part in _checked(statement)]
    return compile(tree, file, "exec", dont_inherit=True)


def _checked(statement: ast.stmt) -> list[ast.stmt]:
    return [statement, _check_at(statement)] if isinstance(statement, ast.With) else [statement]


def _check_at(statement: ast.stmt) -> ast.stmt:
    check = ast.Expr(ast.Call(ast.Name(_CHECK, ast.Load()), [], []))
    return ast.fix_missing_locations(ast.copy_location(check, statement))
