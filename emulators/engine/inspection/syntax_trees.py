"""Links a running program to its syntax trees: finds its functions' definitions and nodes."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from functools import cached_property, lru_cache
from types import CodeType, FunctionType, MethodType

from emulators.engine.inspection.source import current_source_text, syntax_tree_or_empty
from emulators.support.base.source_locations import is_program_file


class ParsedFile:
    """The syntax tree of a file, with lookups for the nodes that surround a node or a line."""

    def __init__(self, text: str) -> None:
        self.tree = syntax_tree_or_empty(text)

    @cached_property
    def _parents(self) -> dict[ast.AST, ast.AST]:
        return {
            child: node for node in _nodes_in(self.tree) for child in ast.iter_child_nodes(node)
        }

    @cached_property
    def functions_by_line(self) -> dict[int, ast.FunctionDef]:
        """All functions and methods, by their first lines."""
        return {first_line(node): node for node in find_nodes(ast.FunctionDef, self.tree)}

    def ancestors(self, node: ast.AST) -> Iterator[ast.AST]:
        """Yield the nodes that contain a node, the innermost first."""
        while node in self._parents:
            node = self._parents[node]
            yield node

    def enclosing_function(self, node: ast.AST) -> ast.FunctionDef | None:
        """Return the innermost function that contains a node."""
        for ancestor in self.ancestors(node):
            if isinstance(ancestor, ast.FunctionDef):
                return ancestor
        return None

    def class_name_at(self, line: int) -> str:
        """Return the name of the innermost class that contains a line, or "" if there is none."""
        for definition in reversed(find_nodes(ast.ClassDef, self.tree)):
            last_line = definition.end_lineno or 0
            if definition.lineno <= line <= last_line:
                return definition.name
        return ""


def parse_file(file: str) -> ParsedFile:
    """Parse the current text of a file. The tree is empty if it cannot be read or parsed."""
    return parse_text(current_source_text(file))


parse_text = lru_cache(maxsize=16)(ParsedFile)
"""Returns the `ParsedFile` for a text, from a cache."""


# -- nodes


def find_nodes[Node: ast.AST](kind: type[Node], *roots: ast.AST | None) -> list[Node]:
    """Return the nodes of the class `kind` in some syntax trees, outer ones first."""
    nodes: list[Node] = []
    for root in roots:
        if root is not None:
            nodes += [node for node in _nodes_in(root) if isinstance(node, kind)]
    return nodes


@lru_cache(maxsize=64)  # a failing run is repeated many times to shrink it
def _nodes_in(root: ast.AST) -> list[ast.AST]:
    return list(ast.walk(root))


def called_name(node: ast.AST) -> str:
    """Return the name of the function or method in a call node, or "" for any other node."""
    match node:
        case ast.Call(func=ast.Name(id=name) | ast.Attribute(attr=name)):
            return name
    return ""


def is_docstring(statement: ast.AST) -> bool:
    """Return whether a statement is a bare constant, such as a docstring or ``...``."""
    return isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant)


def first_line(statement: ast.stmt) -> int:
    """Return the line in which a statement begins, with its decorators."""
    decorators: list[ast.expr] = getattr(statement, "decorator_list", [])
    return decorators[0].lineno if decorators else statement.lineno


# -- functions


def definition_of(function: object) -> ast.FunctionDef | None:
    """Return the syntax tree of a function or method of the student, or None for anything else."""
    if isinstance(function, MethodType):
        function = function.__func__
    if isinstance(function, FunctionType) and is_program_file(function.__code__.co_filename):
        return definition_of_code(function.__code__)
    return None


def definition_of_code(code: CodeType) -> ast.FunctionDef | None:
    """Return the ``def`` from which a code object was compiled, or None if its file lacks it."""
    definition = parse_file(code.co_filename).functions_by_line.get(code.co_firstlineno)
    if definition is not None and definition.name == code.co_name:
        return definition
    return None


def student_method_definitions(kind: type) -> list[ast.FunctionDef]:
    """Return the syntax trees of all methods of the class `kind` that a student wrote."""
    definitions = (definition_of(member) for base in kind.__mro__ for member in vars(base).values())
    return [method for method in definitions if method is not None]
