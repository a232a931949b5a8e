"""The variables through which a template's own code shares memory, which is no student's fault.

They are known by their short names, because students copy provided classes under other names.
"""

from __future__ import annotations

import ast
import os
from functools import lru_cache

from emulators.course.catalog import current_course
from emulators.course.given_templates import given_text
from emulators.inspection.source import tree_or_empty
from emulators.inspection.syntax import all_of


def provided_names(lecture: int, file: str) -> frozenset[str]:
    """Return the names of the variables that the template of a program's file shares."""
    course = current_course()
    templates = {os.path.basename(file)}
    if lecture in course:
        templates.add(f"{course[lecture].file}.py")
    texts = (given_text(template, file, course.homes) for template in templates)
    return frozenset(name for text in texts if text for name in _shared_in(text))


@lru_cache(maxsize=16)
def _shared_in(template: bytes) -> frozenset[str]:
    tree = tree_or_empty(template)
    functions = all_of(ast.FunctionDef, tree)
    classes = all_of(ast.ClassDef, tree)
    used = {node.id for node in all_of(ast.Name, *functions)}
    used |= {node.attr for node in all_of(ast.Attribute, *functions)}

    shared = {name for node in all_of(ast.Global, tree) for name in node.names}
    shared |= {node.asname or node.name for node in all_of(ast.alias, tree)}
    for body in (tree.body, *(node.body for node in classes)):
        shared |= used & _names_of_objects(body)
    class_references = {"cls", "type(self)", "self.__class__", *(node.name for node in classes)}
    for node in all_of(ast.Attribute, *functions):
        if isinstance(node.ctx, ast.Store) and ast.unparse(node.value) in class_references:
            shared.add(node.attr)
    private = {name for name in shared if name.startswith("__")}
    shared |= {f"_{node.name.lstrip('_')}{name}" for node in classes for name in private}
    return frozenset(shared)


def _names_of_objects(statements: list[ast.stmt]) -> set[str]:
    """Return the names to which some statements assign anything but a literal constant."""
    names: set[str] = set()
    for statement in statements:
        if isinstance(statement, ast.Assign):
            targets = statement.targets
        elif isinstance(statement, ast.AnnAssign):
            targets = [statement.target]
        else:
            continue
        if statement.value is not None and not isinstance(statement.value, ast.Constant):
            names.update(target.id for target in targets if isinstance(target, ast.Name))
    return names
