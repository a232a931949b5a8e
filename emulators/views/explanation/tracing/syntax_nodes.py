"""Helpers that build and copy syntax nodes, so that instrumentation never changes a cached tree.

Every new node has an *anchor*: a node of the program whose line number it takes. That keeps the
line numbers in tracebacks the same as without hooks.
"""

from __future__ import annotations

import ast
from collections.abc import Sequence
from typing import Any

LOAD = ast.Load()
STORE = ast.Store()


def copy_node[Node: ast.AST](node: Node, /, **changes: Any) -> Node:
    """Return a shallow copy of a node, in which the fields in `changes` are replaced."""
    node_class = type(node)
    duplicate = node_class.__new__(node_class)
    vars(duplicate).update(vars(node), **changes)
    return duplicate


def make_node[Node: ast.AST](node_class: type[Node], anchor: Any, /, **fields: Any) -> Node:
    """Return a new syntax node that has the line number of the node `anchor`."""
    node = node_class(**fields)
    line = anchor.lineno
    vars(node).update(lineno=line, end_lineno=line, col_offset=0, end_col_offset=0)
    return node


def make_constant(value: object, anchor: ast.AST) -> ast.expr:
    """Return the node for a literal, on the line of `anchor`."""
    return make_node(ast.Constant, anchor, value=value, kind=None)


def make_name(name: str, anchor: ast.AST, context: ast.expr_context = LOAD) -> ast.expr:
    """Return the node for a variable, on the line of `anchor`."""
    return make_node(ast.Name, anchor, id=name, ctx=context)


def make_attribute(variable: str, attribute: str, anchor: ast.AST) -> ast.expr:
    """Return the node for ``variable.attribute``, on the line of `anchor`."""
    owner = make_name(variable, anchor)
    return make_node(ast.Attribute, anchor, value=owner, attr=attribute, ctx=LOAD)


def make_call(function: ast.expr, arguments: Sequence[object], anchor: ast.AST) -> ast.expr:
    """Return the node for a call. An argument that is not a syntax node becomes a literal."""
    argument_nodes = [
        argument if isinstance(argument, ast.expr) else make_constant(argument, anchor)
        for argument in arguments
    ]
    return make_node(ast.Call, anchor, func=function, args=argument_nodes, keywords=[])


def make_sequence(hook: ast.expr, result: ast.expr, anchor: ast.AST) -> ast.expr:
    """Return an expression that first calls `hook`, and then evaluates to `result`.

    The expression is ``hook or result``, so the hook must return None.
    """
    return make_node(ast.BoolOp, anchor, op=ast.Or(), values=[hook, result])


def get_line_range(first: Any, last: Any = None) -> range:
    """Return the line numbers from the start of the node `first` to the end of the node `last`.

    Without `last`, these are the lines of `first`.
    """
    if last is None:
        last = first
    return range(first.lineno, last.end_lineno + 1)


def list_bound_names(target: ast.AST) -> list[str]:
    """Return the variables that the target of an assignment binds, from left to right."""
    match target:
        case ast.Name(id=name, ctx=ast.Store()):
            return [name]
        case ast.Starred(value=inner_target):
            return list_bound_names(inner_target)
        case ast.Tuple(elts=elements) | ast.List(elts=elements):
            names = []
            for element in elements:
                names += list_bound_names(element)
            return names
    return []
