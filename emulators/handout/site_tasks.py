"""Tasks of a lecture on a web site: each with its words, its cases and its line in the template."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator, Sequence

import msgspec

from emulators.course.class_source import Function, used_parts
from emulators.grading.suites import Case
from emulators.handout.task_texts import TaskText

_NAMED = re.compile(r"--algorithm[ =](\w+)")


class SiteCase(msgspec.Struct):
    """A row in the checklist of a task."""

    name: str
    sentence: str
    points: float
    bonus: bool


class SiteTask(msgspec.Struct):
    """A task, as `Task` in site/src/course/course.ts."""

    label: str
    title: str
    level: str
    bonus: bool
    text: str
    hints: tuple[str, ...]
    cases: list[SiteCase]
    algorithm: str
    line: int


def site_tasks(
    texts: Sequence[TaskText], cases: Sequence[Case], template: ast.Module, first_algorithm: str
) -> list[SiteTask]:
    """Return the tasks of a text with their cases, and further tasks for the other cases."""
    classes = {node.name: node for node in template.body if isinstance(node, ast.ClassDef)}
    tasks = []
    for text, own in _with_cases(texts, cases):
        counted = [case for case in own if case.points] or own
        named = (*(case.algorithm for case in counted), *_NAMED.findall(text.text))
        algorithm = next(iter(named), first_algorithm)
        parts = [part for case in counted if case.algorithm == algorithm for part in case.parts]
        is_bonus = all(case.bonus for case in counted) if own else text.level.startswith("bonus")
        tasks.append(
            SiteTask(
                *(text.label, text.title, text.level, is_bonus, text.text, text.hints),
                cases=[*_rows(own)],
                algorithm=algorithm,
                line=_line(classes, algorithm, parts),
            )
        )
    return tasks


def _with_cases(
    texts: Sequence[TaskText], cases: Sequence[Case]
) -> list[tuple[TaskText, list[Case]]]:
    """Return tasks with their cases, so that each case is in exactly one."""
    tasks: dict[str, tuple[TaskText, list[Case]]] = {text.label: (text, []) for text in texts}
    for case in cases:
        label = case.task.partition(".")[0] or case.algorithm
        tasks.setdefault(label, (TaskText(label, f"`{case.algorithm}`"), []))[1].append(case)
    return [*tasks.values()]


def _rows(cases: Sequence[Case]) -> Iterator[SiteCase]:
    has_one_class = len({case.algorithm for case in cases}) == 1
    for case in cases:
        sentence = " ".join(case.sentence.split())
        if has_one_class and sentence.startswith(name := f"{case.algorithm}: "):
            sentence = sentence.removeprefix(name)
            sentence = sentence[:1].upper() + sentence[1:]
        yield SiteCase(case.name, sentence, case.points, case.bonus)


def _line(classes: dict[str, ast.ClassDef], algorithm: str, parts: Sequence[str]) -> int:
    """Return the line of the first `todo` in some methods of a class, or else that of the class."""
    if algorithm not in classes:
        return 0
    todos = [
        node.lineno
        for _, method in used_parts(classes, algorithm)
        if isinstance(method, Function) and (method.name in parts or not parts)
        for node in ast.walk(method)
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "todo"
    ]
    return min(todos, default=classes[algorithm].lineno)
