"""Helpers that build and copy syntax nodes, so that instrumentation never changes a cached tree."""

from __future__ import annotations

import ast
from typing import Any, TypeVar

_Node = TypeVar("_Node", bound=ast.AST)
LOAD, STORE = ast.Load(), ast.Store()


def copy_node(node: _Node, /, **changes: Any) -> _Node:
    """Return a copy of a node with some other fields."""
    copied = type(node).__new__(type(node))
    vars(copied).update(vars(node), **changes)
    return copied


def new_node(kind: type[_Node], at: Any, /, **fields: Any) -> _Node:
    """Return a new node on the first line of another one."""
    node, line = kind.__new__(kind), at.lineno
    vars(node).update(fields, lineno=line, end_lineno=line, col_offset=0, end_col_offset=0)
    return node


def constant_node(value: object, at: ast.AST) -> ast.expr:
    """Return a literal on the line of another node."""
    return new_node(ast.Constant, at, value=value, kind=None)


def name_node(name: str, at: ast.AST, context: ast.expr_context = LOAD) -> ast.expr:
    """Return a variable on the line of another node."""
    return new_node(ast.Name, at, id=name, ctx=context)


def line_range(first: Any, last: Any = None) -> range:
    """Return the line numbers from the start of one node to its end, or to that of `last`."""
    return range(first.lineno, (last or first).end_lineno + 1)


def names_bound_by(target: ast.AST | None) -> list[str]:
    """Return the variables to which the target of an assignment gives a value."""
    if isinstance(target, ast.Name):
        return [target.id] if isinstance(target.ctx, ast.Store) else []
    if isinstance(target, ast.Starred):
        return names_bound_by(target.value)
    return [name for part in getattr(target, "elts", ()) for name in names_bound_by(part)]
