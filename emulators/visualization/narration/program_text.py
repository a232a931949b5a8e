"""Text of a program: its conditions, and which of its functions send messages."""

from __future__ import annotations

import ast
from collections.abc import Callable
from functools import lru_cache
from typing import Any, NamedTuple

from emulators.inspection.source import (
    cached_source_lines,
    refresh_line_cache,
    syntax_tree_or_empty,
)
from emulators.inspection.syntax_trees import called_name, find_nodes
from emulators.visualization.narration.guarded_calls import is_of_program


class Test(NamedTuple):
    """A condition, and the functions that the program calls if it is true, or false."""

    test: ast.expr
    if_true: set[str]
    if_false: set[str]


class Program:
    """A file of a program: its conditions and lists by their lines, and its functions."""

    def __init__(self, file: str) -> None:
        self.tree = syntax_tree_or_empty("".join(cached_source_lines(file)))
        self.functions = find_nodes(ast.FunctionDef, self.tree)
        self.tests: dict[int, Test] = {}
        self.queues: set[int] = set()
        for node in ast.walk(self.tree):
            for part in (getattr(node, "body", ()), getattr(node, "orelse", ())):
                self._note(part if isinstance(part, list) else [])

    def _note(self, block: list[ast.stmt]) -> None:
        for number, one in enumerate(block):
            if isinstance(one, ast.If):
                leaves = isinstance(one.body[-1], (ast.Return, ast.Continue, ast.Break))
                rest = block[number + 1 :] if leaves else []
                self.tests[one.lineno] = Test(
                    one.test, _called(*one.body), _called(*one.orelse, *rest)
                )
            elif isinstance(one, ast.Expr) and _called(one) & {"append", "add"}:
                self.queues.add(one.lineno)


@lru_cache(maxsize=64)
def program_in(file: str) -> Program:
    """Return a file as it is read; an empty one if it cannot be."""
    return Program(file)


@lru_cache(maxsize=16)
def senders_of(kind: type) -> frozenset[str]:
    """Return the names of the functions that send something, in the files of a class."""
    codes = (getattr(one, "__code__", None) for part in kind.__mro__ for one in vars(part).values())
    files = {
        code.co_filename for code in codes if code is not None and is_of_program(code.co_filename)
    }
    functions = [one for file in files for one in program_in(file).functions]
    return frozenset(_closure({"send"}, functions, lambda one, known: _called(*one.body) & known))


def _closure(
    known: set[str],
    functions: list[ast.FunctionDef],
    belongs: Callable[[ast.FunctionDef, set[str]], object],
) -> set[str]:
    """Extend `known` by the names of the functions that satisfy `belongs`, up to a fixed point."""
    count = -1
    while len(known) > count:
        count = len(known)
        known |= {one.name for one in functions if belongs(one, known)}
    return known


def _called(*nodes: ast.AST) -> set[str]:
    """Return the names of the functions that are called in parts of a program."""
    return set(map(called_name, find_nodes(ast.Call, *nodes)))


@lru_cache(maxsize=1024)
def tests_around(file: str, line: int) -> list[tuple[ast.expr, bool]]:
    """Return the conditions around a line of a function, the closest first, and whether each was
    true; without those that only choose to whom a message is sent.
    """
    found: list[tuple[ast.expr, bool]] = []
    routing = {"self.index"}
    node: Any = program_in(file).tree
    while node is not None:
        inner = None
        for name, value in ast.iter_fields(node):
            for part in value if isinstance(value, list) else ():
                if isinstance(part, ast.stmt) and part.lineno <= line <= (part.end_lineno or 0):
                    inner = part
                    if isinstance(node, ast.If):
                        found.insert(0, (node.test, name == "body"))
        if isinstance(inner, (ast.FunctionDef, ast.AsyncFunctionDef)):
            found.clear()
        elif isinstance(inner, ast.For):
            routing.update(map(ast.unparse, ast.walk(inner.target)))
        node = inner
    return [one for one in found if routing.isdisjoint(map(ast.unparse, ast.walk(one[0])))]


def forget_programs() -> None:
    """Read the files of programs anew, which may have been edited."""
    refresh_line_cache()
    for cached in (program_in, tests_around, senders_of):
        cached.cache_clear()
