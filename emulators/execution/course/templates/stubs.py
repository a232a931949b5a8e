"""Finds the parts of a file that are still the stubs which the student was given.

Today's templates call `todo` in a stub, so a run shows it. Earlier ones did not, and their stubs
are recognized by the fingerprints in the lecture's `EarlierTemplates`.
"""

from __future__ import annotations

import ast
from pathlib import Path
from typing import NamedTuple

from emulators.engine.inspection.class_source import FunctionNode, classes_in, reachable_definitions
from emulators.engine.inspection.fingerprints import loose_fingerprint, structural_fingerprint
from emulators.engine.inspection.syntax_trees import first_line
from emulators.execution.course.earlier_templates import ORIGINAL, earlier_templates_for_file
from emulators.execution.course.templates.open_functions import calls_todo, is_empty_function


class Stub(NamedTuple):
    """A class or a method that is still as in an earlier template."""

    name: str
    """`Class` or `Class.method`."""
    file: Path
    definition: ast.ClassDef | FunctionNode

    @property
    def gist(self) -> str:
        """What is missing, without the location."""
        return f"{self.name} is still as in the template"

    def is_among(self, first_lines: set[int]) -> bool:
        """Return whether this is a class, or a method that begins in one of these lines."""
        is_class = isinstance(self.definition, ast.ClassDef)
        return is_class or first_line(self.definition) in first_lines

    def __str__(self) -> str:
        return f"{self.gist} ({self.file.name}, line {self.definition.lineno})"


def find_stubs(lecture: int, file: Path, algorithm: str, template: str = "") -> list[Stub]:
    """Return the stubs of earlier templates in a class, and in the classes that it uses.

    `template` is the value of ``--template``. A file that cannot be read or parsed has no stubs.
    """
    stubs = _match_stubs(file, algorithm)
    if not any(is_empty_function(stub.definition) for stub in stubs):
        return stubs

    # Imported here, because most runs never ask, and start faster without it.
    from emulators.execution.course.templates.choice import choose_template
    from emulators.execution.course.templates.detection import has_original_template

    if not has_original_template(lecture) or choose_template(lecture, file, template) == ORIGINAL:
        return stubs
    # The student got a `todo` there, and has chosen to leave the method empty.
    return [stub for stub in stubs if not is_empty_function(stub.definition)]


def has_template_todo(file: Path, algorithm: str, template: Path) -> bool:
    """Return whether a class uses a method with a `todo` that is the same in today's template."""
    stubs = {
        (name, loose_fingerprint(definition))
        for name, definition in _list_definitions(template, algorithm)
        if isinstance(definition, FunctionNode) and calls_todo(definition)
    }
    definitions = _list_definitions(file, algorithm)
    return any((name, loose_fingerprint(definition)) in stubs for name, definition in definitions)


def may_be_abandoned(file: Path, algorithm: str) -> bool:
    """Return whether a class has a `todo`, a stub or an empty `run`.

    This is a reason to look for its task in other classes too. It never decides a verdict.
    """
    for name, definition in _list_definitions(file, algorithm):
        if isinstance(definition, FunctionNode) and calls_todo(definition):
            return True
        if name.endswith(".run") and is_empty_function(definition):
            return True
    return bool(_match_stubs(file, algorithm))


def _match_stubs(file: Path, algorithm: str) -> list[Stub]:
    left_open = earlier_templates_for_file(file).left_open
    stubs = []
    for name, definition in _list_definitions(file, algorithm):
        if name not in left_open:
            continue
        if isinstance(definition, ast.ClassDef):
            fingerprint = structural_fingerprint(part=definition, made=definition)
        else:
            fingerprint = loose_fingerprint(definition)
        if fingerprint in left_open[name].split():
            stubs.append(Stub(name, file, definition))
    return stubs


def _list_definitions(file: Path, algorithm: str) -> list[tuple[str, ast.ClassDef | FunctionNode]]:
    try:
        return list(reachable_definitions(classes_in(file), algorithm))
    except OSError, SyntaxError, ValueError:
        return []
