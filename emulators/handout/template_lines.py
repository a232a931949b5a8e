"""The line of a template at which the work on a task begins."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence

from emulators.grading.cases.case import Case
from emulators.inspection.class_source import FunctionNode, methods_of


class TemplateLines:
    """Finds the lines of the tasks of a lecture, which are asked for in their order."""

    def __init__(self, template: ast.Module) -> None:
        self._template = template
        self._classes = {
            node.name: node for node in template.body if isinstance(node, ast.ClassDef)
        }
        self._taken: set[int] = set()

    def of_next_task(self, algorithm: str, cases: Sequence[Case], names: Sequence[str]) -> int:
        """Return the line for a task whose text has some `names`, or 0 if its class is not there.

        That is the first `todo` of its cases that no earlier task is about; or else a method or
        a variable that it names; or else a class.
        """
        if algorithm not in self._classes:
            return 0
        todos = {line: owner for case in cases for line, owner in self._todos(case)}
        new = [line for line in todos if line not in self._taken]
        self._taken.update(todos)
        members = self._members(algorithm)
        lines = (
            *new,
            *(members[name] for name in names if name in members),
            *(owner.lineno for owner in todos.values()),
            *(self._classes[name].lineno for name in (*names, algorithm) if name in self._classes),
        )
        return lines[0]

    def _used(self, algorithm: str) -> list[ast.ClassDef]:
        """Return a class and all that it names, directly or not, in the order of the file."""
        names = [algorithm]
        for name in names:
            nodes = ast.walk(self._classes[name]) if name in self._classes else ()
            names += {node.id for node in nodes if isinstance(node, ast.Name)} - set(names)
        return [owner for name, owner in self._classes.items() if name in names]

    def _todos(self, case: Case) -> Iterator[tuple[int, ast.ClassDef]]:
        """Return the lines of the calls of `todo` that a case is about, each with its class."""
        for owner in self._used(case.algorithm):
            for method in methods_of(owner):
                if not case.parts or {method.name, f"{owner.name}.{method.name}"} & {*case.parts}:
                    yield from ((line, owner) for line in sorted(_lines_of_todos(method)))

    def _members(self, algorithm: str) -> dict[str, int]:
        """Return the lines of the functions and variables of the file and of some classes."""
        lines: dict[str, int] = {}
        for body in (*(owner.body for owner in self._used(algorithm)), self._template.body):
            for statement in body:
                for name in _defined(statement):
                    lines.setdefault(name, statement.lineno)
        return lines


def _lines_of_todos(method: FunctionNode) -> Iterator[int]:
    for node in ast.walk(method):
        match node:
            case ast.Call(func=ast.Name(id="todo")):
                yield node.lineno


def _defined(statement: ast.stmt) -> list[str]:
    match statement:
        case ast.Assign(targets=[ast.Name(id=name)]) | ast.AnnAssign(target=ast.Name(id=name)):
            return [name]
    return [statement.name] if isinstance(statement, FunctionNode) else []
