"""Finds the variables that a template's own code shares, for which no student is to blame."""

from __future__ import annotations

import ast
import os
from contextlib import suppress
from functools import lru_cache
from types import ModuleType

from emulators.engine.inspection.attributes import mangle_private_name
from emulators.engine.inspection.source import read_source, syntax_tree_or_empty
from emulators.engine.inspection.syntax_trees import find_nodes
from emulators.execution.course.catalog import current_course
from emulators.execution.course.templates.provided_code import per_run_sources
from emulators.execution.course.templates.unedited import provided_template_text
from emulators.execution.runs.shared_memory.variables import AttributeVariable, ProgramVariable
from emulators.support.base.source_locations import is_per_run_file

_CURRENT_CLASS = ("cls", "type(self)", "self.__class__")
"""The expressions by which a method refers to its own class."""


class TemplateVariables:
    """The globals and class variables that the functions of a template may change."""

    def __init__(self, *sources: bytes) -> None:
        """`sources` are a template and its per-run modules, which count as a single file."""
        statements = [node for source in sources for node in syntax_tree_or_empty(source).body]
        tree = ast.Module(body=statements, type_ignores=[])
        functions = find_nodes(ast.FunctionDef, tree)
        used_names = {node.id for node in find_nodes(ast.Name, *functions)}
        used_names |= {node.attr for node in find_nodes(ast.Attribute, *functions)}

        # Functions may mutate a global object that they use, assign to a name that they declare
        # `global`, or change something that was imported, unless that is a module's constant.
        non_constants = _non_constant_names(tree.body)
        constants = _assignments(tree.body).keys() - non_constants
        imported = {alias.asname or alias.name for alias in find_nodes(ast.alias, tree)}
        self._globals = (used_names & non_constants) | (imported - constants)
        for statement in find_nodes(ast.Global, tree):
            self._globals.update(statement.names)

        # Likewise, they may mutate a class variable that they use, or assign to it.
        self._shared_by_class: dict[str, set[str]] = {}
        self._class_assignments: dict[str, dict[str, ast.expr]] = {}
        for node in find_nodes(ast.ClassDef, tree):
            self._shared_by_class[node.name] = used_names & _non_constant_names(node.body)
            self._class_assignments[node.name] = _assignments(node.body)
        self._shared_by_any_class: set[str] = set()
        for attribute in find_nodes(ast.Attribute, *functions):
            if not isinstance(attribute.ctx, ast.Store):
                continue
            owner = ast.unparse(attribute.value)  # `Node` in `Node.count = 0`
            if owner in self._shared_by_class:
                self._shared_by_class[owner].add(attribute.attr)
            elif owner in _CURRENT_CLASS:  # it may be any subclass
                self._shared_by_any_class.add(attribute.attr)

    def __contains__(self, variable: ProgramVariable) -> bool:
        """Return whether the template shares a variable, even if the student has renamed it."""
        if not isinstance(variable, AttributeVariable):
            return False
        if isinstance(variable.holder, ModuleType):
            return variable.attribute in self._globals
        if not isinstance(variable.holder, type):
            return False
        class_name = variable.holder.__name__
        names = self._shared_by_any_class | self._class_variables(class_name)
        if any(variable.attribute == mangle_private_name(name, class_name) for name in names):
            return True
        bases = variable.holder.__mro__
        return any(variable.attribute in self._renamed_variables(base) for base in bases)

    def _renamed_variables(self, student_class: type) -> list[str]:
        """Return the new names of the shared class variables that a student has renamed.

        A variable counts as renamed if it is missing from the student's class, and the student has
        added another variable with the same initial value.
        """
        initial_values = self._initial_values_of_missing(student_class)
        if not initial_values:
            return []

        class_name = student_class.__name__
        assigned = self._class_assignments.get(class_name, {})
        provided = {mangle_private_name(name, class_name) for name in assigned}
        added_variables = {
            name: value
            for name, value in vars(student_class).items()
            if name not in provided and not name.endswith("__")
        }
        new_names = []
        for initial in initial_values:
            matches = [
                name for name, value in added_variables.items() if _equals_literal(value, initial)
            ]
            if matches:
                new_name = matches[0]
                new_names.append(new_name)
                del added_variables[new_name]  # it cannot replace a second variable
        return new_names

    def _initial_values_of_missing(self, student_class: type) -> list[object]:
        """Return the initial values of the template's shared variables that a class lacks.

        The student may have removed or renamed these variables. Values that are not literals are
        skipped.
        """
        class_name = student_class.__name__
        values = []
        for name, expression in self._class_assignments.get(class_name, {}).items():
            is_shared = (
                name in self._shared_by_class[class_name] or name in self._shared_by_any_class
            )
            if is_shared and mangle_private_name(name, class_name) not in vars(student_class):
                with suppress(ValueError):  # it is not a literal
                    values.append(ast.literal_eval(expression))
        return values

    def _class_variables(self, class_name: str) -> set[str]:
        """Return the names of the shared variables of a class in the template.

        If the template has no class with this name, return the shared variables of all its classes.
        """
        if class_name in self._shared_by_class:
            return self._shared_by_class[class_name]
        # Students copy provided classes under other names.
        return {name for names in self._shared_by_class.values() for name in names}


def template_variables(lecture: int, file: str) -> list[TemplateVariables]:
    """Return the variables of the templates that a file may be based on.

    These are the template with the same file name, and the template of the lecture. A per-run
    module is its own template, because students do not edit it.
    """
    if is_per_run_file(file):
        return [_parse_template(read_source(file))]
    course = current_course()
    templates = {os.path.basename(file)}
    if lecture in course:
        templates.add(f"{course[lecture].file}.py")
    sources = (provided_template_text(template, file, course.roots) for template in templates)
    return [
        _parse_template(source, *_per_run_sources_or_empty(source)) for source in sources if source
    ]


def _per_run_sources_or_empty(template: bytes) -> list[bytes]:
    try:
        return per_run_sources(template)
    except SyntaxError:  # A broken template is reported when it is loaded.
        return []


@lru_cache(maxsize=16)
def _parse_template(*sources: bytes) -> TemplateVariables:
    return TemplateVariables(*sources)


def _non_constant_names(statements: list[ast.stmt]) -> set[str]:
    return {name for name, value in _assignments(statements).items() if not _is_constant(value)}


def _assignments(statements: list[ast.stmt]) -> dict[str, ast.expr]:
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


def _equals_literal(value: object, literal: object) -> bool:
    """Return whether a value equals a literal and has its type, so that 0 does not match False."""
    return type(value) is type(literal) and value == literal


def _is_constant(value: ast.expr) -> bool:
    """Return whether an expression is a literal such as `"text"`, `None` or `-1`."""
    if isinstance(value, ast.UnaryOp):  # a negative number
        value = value.operand
    return isinstance(value, ast.Constant)
