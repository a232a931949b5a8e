"""Finds the line of a template at which the work on a task begins, for an editor to jump to."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence

from emulators.engine.inspection.class_source import FunctionNode, methods_of, slice_definitions
from emulators.teaching.grading.cases.case import Case


class TemplateLines:
    """Finds the starting line of each task in a template. Ask for the tasks in their order."""

    def __init__(self, template: ast.Module) -> None:
        self._template = template
        self._classes = {
            node.name: node for node in template.body if isinstance(node, ast.ClassDef)
        }
        self._claimed_todo_lines: set[int] = set()

    def find_next_task_line(
        self, algorithm: str, cases: Sequence[Case], names: Sequence[str]
    ) -> int:
        """Return the line where a task begins, or 0 if the template has no class `algorithm`.

        `cases` are the task's test cases, and `names` are the identifiers that its text mentions.
        We prefer a ``todo()`` that the cases test and that no earlier task has claimed, then a
        mentioned function or variable, and finally a class. This task claims all the ``todo()``
        calls that its cases test, so the result depends on the order of the calls.
        """
        if algorithm not in self._classes:
            return 0
        class_by_todo_line: dict[int, ast.ClassDef] = {}
        for case in cases:
            class_by_todo_line.update(self._find_todos(case))
        candidates = [line for line in class_by_todo_line if line not in self._claimed_todo_lines]
        self._claimed_todo_lines.update(class_by_todo_line)

        definition_lines = self._find_definition_lines(algorithm)
        candidates += [definition_lines[name] for name in names if name in definition_lines]
        candidates += [definition.lineno for definition in class_by_todo_line.values()]
        candidates += [self._classes[name].lineno for name in names if name in self._classes]
        return candidates[0] if candidates else self._classes[algorithm].lineno

    def _find_todos(self, case: Case) -> Iterator[tuple[int, ast.ClassDef]]:
        """Yield the line of each ``todo()`` in the methods that a case tests, with its class."""
        for definition in self._find_used_classes(case.algorithm):
            for method in methods_of(definition):
                spellings = {method.name, f"{definition.name}.{method.name}"}
                # A case that names no parts tests all methods.
                if not case.parts or not spellings.isdisjoint(case.parts):
                    for line in sorted(_find_todo_lines(method)):
                        yield line, definition

    def _find_definition_lines(self, algorithm: str) -> dict[str, int]:
        """Return the line of each member of the classes that an algorithm uses, and of each global.

        If a name is defined several times, the first member wins.
        """
        statements = []
        for definition in self._find_used_classes(algorithm):
            statements += definition.body
        statements += self._template.body

        lines: dict[str, int] = {}
        for statement in statements:
            match statement:
                case ast.Assign(targets=[ast.Name(name)]) | ast.AnnAssign(target=ast.Name(name)):
                    lines.setdefault(name, statement.lineno)
                case ast.FunctionDef(name=name) | ast.AsyncFunctionDef(name=name):
                    lines.setdefault(name, statement.lineno)
        return lines

    def _find_used_classes(self, algorithm: str) -> list[ast.ClassDef]:
        """Return a class and all classes that it names, directly or not, in the file's order."""
        used_classes = slice_definitions(self._classes, algorithm)
        return [definition for definition in self._classes.values() if definition in used_classes]


def _find_todo_lines(method: FunctionNode) -> Iterator[int]:
    for node in ast.walk(method):
        match node:
            case ast.Call(func=ast.Name(id="todo")):
                yield node.lineno
