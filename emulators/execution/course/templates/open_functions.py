"""Recognizes the functions that a template leaves to the student."""

from __future__ import annotations

import ast
from functools import lru_cache

from emulators.engine.inspection.class_source import FunctionNode
from emulators.engine.inspection.fingerprints import is_noop_or_print


def is_left_to_student(function: FunctionNode) -> bool:
    """Return whether a template's function is for students to write: empty, or with a `todo`."""
    return calls_todo(function) or is_empty_function(function)


@lru_cache(maxsize=1024)
def calls_todo(function: ast.AST) -> bool:
    """Return whether a function has a call of `todo`, reachable or not."""
    return any(
        isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "todo"
        for node in ast.walk(function)
    )


def is_empty_function(node: ast.AST) -> bool:
    """Return whether a node is a function that does nothing except perhaps print."""
    return isinstance(node, FunctionNode) and all(map(is_noop_or_print, node.body))
