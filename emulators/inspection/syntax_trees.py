"""Syntax trees of a running program: the definitions of its functions, and the nodes in them."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from functools import cached_property, lru_cache
from types import CodeType, FunctionType, MethodType
from typing import TypeVar

from emulators.base.source_locations import is_program_file
from emulators.inspection.source import current_source_text, syntax_tree_or_empty

_Node = TypeVar("_Node", bound=ast.AST)


class ParsedFile:
    """The syntax tree of a file, in which each node knows the one around it."""

    def __init__(self, text: str) -> None:
        self.tree = syntax_tree_or_empty(text)

    @cached_property
    def _parents(self) -> dict[ast.AST, ast.AST]:
        return {part: node for node in _nodes_in(self.tree) for part in ast.iter_child_nodes(node)}

    @cached_property
    def functions_by_line(self) -> dict[int, ast.FunctionDef]:
        """All functions and methods, by their first lines."""
        return {first_line(node): node for node in find_nodes(ast.FunctionDef, self.tree)}

    def ancestors(self, node: ast.AST) -> Iterator[ast.AST]:
        """Return the nodes that contain a node, the innermost first."""
        while node in self._parents:
            node = self._parents[node]
            yield node

    def enclosing_function(self, node: ast.AST) -> ast.FunctionDef | None:
        """Return the innermost function that contains a node."""
        return next((up for up in self.ancestors(node) if isinstance(up, ast.FunctionDef)), None)

    def class_name_at(self, line: int) -> str:
        """Return the name of the innermost class that contains a line, or an empty text."""
        classes = reversed(find_nodes(ast.ClassDef, self.tree))
        return next((c.name for c in classes if c.lineno <= line <= (c.end_lineno or 0)), "")


def parse_file(file: str) -> ParsedFile:
    """Return the source that a file has now; an empty one if it cannot be read or parsed."""
    return parse_text(current_source_text(file))


parse_text = lru_cache(maxsize=16)(ParsedFile)
"""Returns the source that has this text."""


# -- nodes


def find_nodes(kind: type[_Node], *roots: ast.AST | None) -> list[_Node]:
    """Return the nodes of a kind in some syntax trees, outer ones first."""
    return [node for root in roots if root for node in _nodes_in(root) if isinstance(node, kind)]


@lru_cache(maxsize=64)  # a failing run is repeated many times to shrink it
def _nodes_in(root: ast.AST) -> list[ast.AST]:
    return list(ast.walk(root))


def called_name(node: ast.AST) -> str:
    """Return the name of the function or method that a call calls; "" for any other node."""
    called = node.func if isinstance(node, ast.Call) else None
    return str(getattr(called, "attr", getattr(called, "id", "")))


def first_line(statement: ast.stmt) -> int:
    """Return the line in which a statement begins, with its decorators."""
    decorators: list[ast.expr] = getattr(statement, "decorator_list", [])
    return decorators[0].lineno if decorators else statement.lineno


# -- functions


def definition_of(function: object) -> ast.FunctionDef | None:
    """Return the syntax tree of a function or method of the student, or None for anything else."""
    function = function.__func__ if isinstance(function, MethodType) else function
    if isinstance(function, FunctionType) and is_program_file(function.__code__.co_filename):
        return definition_of_code(function.__code__)
    return None


def definition_of_code(code: CodeType) -> ast.FunctionDef | None:
    """Return the ``def`` that some code was compiled from; None if its file has no such one."""
    found = parse_file(code.co_filename).functions_by_line.get(code.co_firstlineno)
    return found if found is not None and found.name == code.co_name else None


def student_method_definitions(kind: type) -> list[ast.FunctionDef]:
    """Return the syntax trees of the methods that the student's files give a class."""
    found = (definition_of(value) for base in kind.__mro__ for value in vars(base).values())
    return [method for method in found if method is not None]
