"""Helpers that inspect and build syntax trees, for the code that generates edits.

What cannot be part of an algorithm is never edited: strings, annotations, and code that only shows
or logs something.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator

DEFINITIONS = (ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)
ASSIGNMENTS = (ast.Assign, ast.AugAssign, ast.AnnAssign)
EXITS = (ast.Return, ast.Break, ast.Continue)
LOOPS = (ast.For, ast.While)

_DISPLAY_MEMBERS = {"print_result", "appearance", "__str__", "__repr__"}
_LOGGING_FUNCTIONS = {"print", "log"}

Scope = tuple[str, ...]
"""The names of the classes and functions around a node, outermost first."""


# -- inspecting nodes


def walk_editable_nodes(node: ast.AST, scope: Scope = ()) -> Iterator[tuple[Scope, ast.AST]]:
    """Yield a node and its descendants, each with the names of the definitions around it.

    Annotations are left out, and so is code that cannot affect the algorithm.
    """
    if is_cosmetic(node):
        return
    if isinstance(node, DEFINITIONS):
        scope = (*scope, node.name)
    yield scope, node
    annotations = (getattr(node, "annotation", None), getattr(node, "returns", None))
    for child in ast.iter_child_nodes(node):
        if child not in annotations:
            yield from walk_editable_nodes(child, scope)


def is_cosmetic(node: ast.AST) -> bool:
    """Return whether a node only documents, formats, logs or displays something."""
    match node:
        case ast.Expr(ast.Constant()) | ast.JoinedStr() | ast.AnnAssign(value=None):
            return True  # a docstring, an f-string, or an annotation without a value
        case ast.Expr(ast.Call(ast.Name(function_name) | ast.Attribute(attr=function_name))):
            return function_name in _LOGGING_FUNCTIONS
    return any(name in _DISPLAY_MEMBERS for name in list_defined_names(node))


def list_blocks(node: ast.AST) -> list[list[ast.stmt]]:
    """Return the non-empty lists of statements that belong directly to a node."""
    fields = (getattr(node, name, None) for name in ("body", "orelse", "finalbody"))
    return [field for field in fields if isinstance(field, list) and field]


def list_child_expressions(node: ast.AST) -> list[ast.expr]:
    """Return the expressions that belong directly to a node, such as the condition of a loop."""
    return [child for child in ast.iter_child_nodes(node) if isinstance(child, ast.expr)]


def list_defined_names(statement: ast.AST) -> list[str]:
    """Return the names that a definition or an assignment binds."""
    if isinstance(statement, DEFINITIONS):
        return [statement.name]
    if not isinstance(statement, ASSIGNMENTS):
        return []
    names = (node for node in ast.walk(statement) if isinstance(node, ast.Name))
    return [name.id for name in names if isinstance(name.ctx, ast.Store)]


# -- building expressions


def build_self_attribute(attribute: str) -> ast.Attribute:
    """Return the expression ``self.attribute``."""
    return ast.Attribute(ast.Name("self", ast.Load()), attribute, ast.Load())


def build_call(function: str, *arguments: ast.expr) -> ast.Call:
    """Return the expression ``function(*arguments)``."""
    return ast.Call(func=ast.Name(function, ast.Load()), args=list(arguments), keywords=[])


def build_method_call(owner: ast.expr, method: str, *arguments: ast.expr) -> ast.Call:
    """Return the expression ``owner.method(*arguments)``."""
    function = ast.Attribute(owner, method, ast.Load())
    return ast.Call(func=function, args=list(arguments), keywords=[])
