"""Tasks of a lecture on a web site: each with its words, its cases and its line in the template."""

from __future__ import annotations

import ast
import itertools
import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

import msgspec

from emulators.grading.suites import Case
from emulators.handout.task_texts import TaskText, capitalized
from emulators.handout.template_lines import TemplateLines

_IN_CODE = re.compile(r"`(?:\w+\.)*(\w+)(?:\([^`]*\))?`")
_GIVEN = TaskText(
    "",
    "The given code still works",
    text="There is nothing to write here, and no points. But your changes must not break this.",
)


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


class _Task(NamedTuple):
    text: TaskText
    cases: list[Case]

    @property
    def names(self) -> list[str]:
        """The names of Python in its title and its text."""
        return _IN_CODE.findall(f"{self.text.title}\n{self.text.text}")


def site_tasks(
    lecture: int,
    texts: Sequence[TaskText],
    cases: Sequence[Case],
    template: ast.Module,
    algorithms: Sequence[str],
    description: str,
) -> Iterator[SiteTask]:
    """Return the tasks of a text with their cases, and further tasks for all other cases.

    A task that names none of the `algorithms` runs the first. Without `texts`, the `description`
    of the lecture stands in each task.
    """
    lines = TemplateLines(template)
    for task in _with_cases(texts, cases, "" if texts else description):
        text = task.text
        counted = [case for case in task.cases if case.points] or task.cases
        named = (
            *(case.algorithm for case in counted),
            *_in_commands(text.text, lecture),
            *(name for name in task.names if name in algorithms),
            *algorithms,
        )
        algorithm = next(iter(named), "")
        yield SiteTask(
            label=text.label,
            title=text.title,
            level=text.level,
            bonus=all(case.bonus for case in counted) if counted else text.bonus,
            text=text.text,
            hints=text.hints,
            cases=[*_rows(task.cases)],
            algorithm=algorithm,
            line=lines.of_next_task(algorithm, counted, task.names),
        )


def _with_cases(texts: Sequence[TaskText], cases: Sequence[Case], description: str) -> list[_Task]:
    """Return tasks with their cases, so that each case is in exactly one.

    A case without a label goes to the first task about its algorithm.
    """
    tasks = [_Task(text, []) for text in texts]
    for case in sorted(cases, key=lambda case: (not case.task, case.given)):
        label = case.task.partition(".")[0]
        if label:
            fitting = [task for task in tasks if task.text.label == label]
        else:
            fitting = [task for task in tasks if _is_about(task, case)]
        if not fitting:
            name = f"`{case.algorithm}`"
            own = TaskText(label, name, text=description or f"Let {name} pass these checks.")
            fitting = [_Task(_GIVEN if case.given and not label else own, [])]
            tasks += fitting
        fitting[0].cases.append(case)
    labels = {task.text.label for task in tasks}
    free = (label for label in map(str, itertools.count(1)) if label not in labels)
    return [
        _Task(text._replace(label=text.label or next(free)), sorted(own, key=cases.index))
        for text, own in tasks
    ]


def _is_about(task: _Task, case: Case) -> bool:
    if any(other.algorithm == case.algorithm for other in task.cases):
        return True
    return (
        task.text is _GIVEN if case.given else case.algorithm in _IN_CODE.findall(task.text.title)
    )


def _in_commands(text: str, lecture: int) -> list[str]:
    """Return the algorithms of a lecture that the commands in a text run."""
    commands = (line for line in text.splitlines() if re.search(rf"--lecture[ =]{lecture}\b", line))
    return re.findall(r"--algorithm[ =](\w+)", "\n".join(commands))


def _rows(cases: Sequence[Case]) -> Iterator[SiteCase]:
    has_one_class = len({case.algorithm for case in cases}) == 1
    for case in cases:
        sentence = " ".join(case.sentence.split())
        if has_one_class and sentence.startswith(name := f"{case.algorithm}: "):
            sentence = capitalized(sentence.removeprefix(name))
        yield SiteCase(case.name, sentence, case.points, case.bonus)
