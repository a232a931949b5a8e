"""The variables through which a template's own code shares memory, which is no student's fault."""

from __future__ import annotations

import ast
import os
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from types import ModuleType

from emulators.course.catalog import current_course
from emulators.course.provided_templates import provided_template_text
from emulators.inspection.attributes import mangle_private_name
from emulators.inspection.source import syntax_tree_or_empty
from emulators.inspection.syntax_trees import find_nodes
from emulators.runs.shared_memory.variables import AttributeVariable, ProgramVariable

_OWN_CLASS = ("cls", "type(self)", "self.__class__")


class TemplateVariables:
    """The globals and class variables that the functions of a template may change."""

    def __init__(self, source: bytes) -> None:
        tree = syntax_tree_or_empty(source)
        functions = find_nodes(ast.FunctionDef, tree)
        used = {node.id for node in find_nodes(ast.Name, *functions)}
        used |= {node.attr for node in find_nodes(ast.Attribute, *functions)}

        self._globals = used & _names_of_objects(tree.body)
        self._globals |= {name for node in find_nodes(ast.Global, tree) for name in node.names}
        self._globals |= {node.asname or node.name for node in find_nodes(ast.alias, tree)}

        classes = find_nodes(ast.ClassDef, tree)
        self._of_class = {node.name: used & _names_of_objects(node.body) for node in classes}
        self._class_bodies = {node.name: _assignments(node.body) for node in classes}
        self._of_any_class: set[str] = set()
        for owner, name in _assigned_attributes(functions):
            if owner in self._of_class:
                self._of_class[owner].add(name)
            elif owner in _OWN_CLASS:  # it may be any subclass
                self._of_any_class.add(name)

    def __contains__(self, variable: ProgramVariable) -> bool:
        if not isinstance(variable, AttributeVariable):
            return False
        if isinstance(variable.holder, ModuleType):
            return variable.attribute in self._globals
        if not isinstance(variable.holder, type):
            return False
        owner = variable.holder.__name__
        names = self._of_any_class | self._class_variables(owner)
        if any(variable.attribute == mangle_private_name(name, owner) for name in names):
            return True
        return any(variable.attribute in self._renamed(base) for base in variable.holder.__mro__)

    def _renamed(self, kind: type) -> list[str]:
        """Return the names that a student has given to the shared variables of a provided class.

        An added variable takes the place of a missing one if it has the same initial value.
        """
        added = self._added_variables(kind)
        new_names = []
        for initial in self._initial_values_of_missing(kind):
            matches = [name for name, value in added.items() if _is_same(value, initial)]
            if matches:
                new_names.append(matches[0])
                del added[matches[0]]  # it cannot replace a second one
        return new_names

    def _added_variables(self, kind: type) -> dict[str, object]:
        """Return the attributes of a class to which the template assigns nothing."""
        owner = kind.__name__
        provided = {mangle_private_name(name, owner) for name in self._class_bodies.get(owner, {})}
        return {
            name: value
            for name, value in vars(kind).items()
            if name not in provided and not name.endswith("__")
        }

    def _initial_values_of_missing(self, kind: type) -> list[object]:
        """Return the literals that the template assigns to shared variables which a class lacks."""
        owner = kind.__name__
        values = []
        for name, expression in self._class_bodies.get(owner, {}).items():
            is_shared = name in self._of_class[owner] or name in self._of_any_class
            if is_shared and mangle_private_name(name, owner) not in vars(kind):
                with suppress(ValueError):  # it is no literal
                    values.append(ast.literal_eval(expression))
        return values

    def _class_variables(self, owner: str) -> set[str]:
        if owner in self._of_class:
            return self._of_class[owner]
        # Students copy provided classes under other names.
        return {name for names in self._of_class.values() for name in names}


def template_variables(lecture: int, file: str) -> list[TemplateVariables]:
    """Return the variables of the templates on which a file of the program may rest."""
    course = current_course()
    templates = {os.path.basename(file)}
    if lecture in course:
        templates.add(f"{course[lecture].file}.py")
    sources = (provided_template_text(template, file, course.roots) for template in templates)
    return [_variables_in(source) for source in sources if source]


@lru_cache(maxsize=16)
def _variables_in(source: bytes) -> TemplateVariables:
    return TemplateVariables(source)


def _assigned_attributes(functions: list[ast.FunctionDef]) -> Iterator[tuple[str, str]]:
    """Return the owner and the name of each assignment such as `Node.count = 0`."""
    for node in find_nodes(ast.Attribute, *functions):
        if isinstance(node.ctx, ast.Store):
            yield ast.unparse(node.value), node.attr


def _names_of_objects(statements: list[ast.stmt]) -> set[str]:
    """Return the names to which some statements assign anything but a literal constant."""
    return {name for name, value in _assignments(statements).items() if not _is_constant(value)}


def _assignments(statements: list[ast.stmt]) -> dict[str, ast.expr]:
    """Return the expression that some statements assign to each name."""
    values: dict[str, ast.expr] = {}
    for statement in statements:
        if isinstance(statement, ast.Assign):
            targets = statement.targets
        elif isinstance(statement, ast.AnnAssign):
            targets = [statement.target]
        else:
            continue
        for target in targets:
            if isinstance(target, ast.Name) and statement.value is not None:
                values[target.id] = statement.value
    return values


def _is_same(value: object, literal: object) -> bool:
    """Return whether a value equals a literal and has its type, so that 0 does not match False."""
    return type(value) is type(literal) and value == literal


def _is_constant(value: ast.expr) -> bool:
    if isinstance(value, ast.UnaryOp):  # a negative number
        value = value.operand
    return isinstance(value, ast.Constant)
