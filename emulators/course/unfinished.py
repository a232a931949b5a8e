"""Finds the parts of an exercise that are not implemented yet.

An empty method makes a case "not implemented yet" only if the failing run called it. The run is
repeated to find that out.
"""

from __future__ import annotations

import ast
from collections.abc import Container
from functools import lru_cache
from pathlib import Path

from emulators.course.earlier_templates import EarlierTemplates, earlier_templates_for_file
from emulators.inspection.class_source import (
    FunctionNode,
    classes_in,
    methods_by_qualified_name,
    reachable_definitions,
)
from emulators.inspection.fingerprints import (
    is_noop_or_print,
    loose_fingerprint,
    structural_fingerprint,
)
from emulators.inspection.syntax_trees import first_line

UNTOUCHED = "still as in the template"


def open_parts(
    file: Path, algorithm: str, template: Path | None = None, reached: Container[int] | None = None
) -> list[str]:
    """Describe the unimplemented methods of a class, and of the classes that it uses.

    A method is unimplemented if it is empty where the template has a `todo`, if it is an empty
    `run`, or if it is still the stub of an earlier template.

    `algorithm` is the name of the class. If `reached` is given, only the methods that start on one
    of those lines count. The result is empty for a file that does not parse.
    """
    parts = unfinished_parts_with_lines(file, algorithm, template, reached)
    return [format_with_location(description, file, line) for description, line in parts]


def format_with_location(words: str, file: Path, line: int) -> str:
    """Append the file name and the line number to a description."""
    return f"{words} ({file.name}, line {line})"


def unfinished_parts_with_lines(
    file: Path, algorithm: str, template: Path | None = None, reached: Container[int] | None = None
) -> list[tuple[str, int]]:
    """Return a description and a line number for each unimplemented class or method.

    This covers the class named `algorithm` and the classes that it uses. If `reached` is given,
    only the methods that start on one of those lines count. The result is empty if a file cannot be
    read or parsed.
    """
    try:
        todo_methods = set() if template is None else _methods_with_todo(template)
        definitions = list(reachable_definitions(classes_in(file), algorithm))
        earlier = earlier_templates_for_file(template or file)
        parts = []
        for name, definition in definitions:
            is_method = "." in name
            if is_method and reached is not None and first_line(definition) not in reached:
                continue
            if state := _describe_if_unfinished(name, definition, todo_methods, earlier):
                parts.append((f"{name} is {state}", definition.lineno))
    except (OSError, SyntaxError, ValueError):
        return []
    return parts


def has_unfinished_parts(file: Path, algorithm: str) -> bool:
    """Return whether any part of a class calls `todo`, or is still an empty or untouched stub."""
    try:
        definitions = dict(reachable_definitions(classes_in(file), algorithm))
    except (OSError, SyntaxError, ValueError):
        return False
    earlier = earlier_templates_for_file(file)
    for name, definition in definitions.items():
        if isinstance(definition, FunctionNode) and _calls_todo(definition):
            return True
        if _describe_if_unfinished(name, definition, todo_methods=set(), earlier=earlier):
            return True
    return False


def is_left_to_student(function: FunctionNode) -> bool:
    """Return whether a template's function is for students to write: empty, or with a `todo`."""
    return _calls_todo(function) or _is_empty_function(function)


def _methods_with_todo(template: Path) -> set[str]:
    """Return the qualified names of a template's methods that call `todo`."""
    methods = methods_by_qualified_name(classes_in(template))
    return {name for name, method in methods.items() if _calls_todo(method)}


def _describe_if_unfinished(
    name: str, definition: ast.AST, todo_methods: set[str], earlier: EarlierTemplates
) -> str:
    """Say in what way a class or method is unfinished, or return an empty string if it is not.

    `todo_methods` names the methods that call `todo` in the current template.
    """
    if _is_untouched_stub(name, definition, earlier):
        return f"empty, {UNTOUCHED}" if _is_empty_function(definition) else UNTOUCHED
    is_task_for_student = name in todo_methods or name in earlier.left_open
    needs_code = is_task_for_student or name.endswith(".run")
    return "empty" if needs_code and _is_empty_function(definition) else ""


def _is_untouched_stub(name: str, definition: ast.AST, earlier: EarlierTemplates) -> bool:
    """Return whether a class or method is still the stub that an earlier template provided.

    `earlier.left_open` has the space-separated fingerprints of these stubs, by name.
    """
    fingerprints = earlier.left_open.get(name, "").split()
    if not fingerprints:
        return False
    if isinstance(definition, ast.ClassDef):
        return structural_fingerprint(definition, definition) in fingerprints
    return loose_fingerprint(definition) in fingerprints


@lru_cache(maxsize=1024)
def _calls_todo(function: ast.AST) -> bool:
    return any(
        isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "todo"
        for node in ast.walk(function)
    )


def _is_empty_function(node: ast.AST) -> bool:
    """Return whether a node is a function that does nothing except perhaps print."""
    if not isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
        return False
    return all(is_noop_or_print(statement) for statement in node.body)
