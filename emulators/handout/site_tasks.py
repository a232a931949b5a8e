"""Tasks of a lecture, for site and start window: each with its words, its cases and its line."""

from __future__ import annotations

import ast
import itertools
import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

import msgspec

from emulators.course.declaration import Lecture
from emulators.grading.suites import Case
from emulators.handout.task_texts import TaskText, capitalized, tasks_in
from emulators.handout.template_lines import TemplateLines

_IN_CODE = re.compile(r"`(?:\w+\.)*(\w+)(?:\([^`]*\))?`")
_TITLE = re.compile(r"\A\s*# .*")
_WITHOUT_WORDS = "Read the program, change it, and run it."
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


def build_lecture_tasks(
    lecture: Lecture,
    text: str,
    cases: Sequence[Case],
    template: ast.Module,
    algorithms: Sequence[str],
) -> list[SiteTask]:
    """Return the tasks of a lecture, which may lack a `text` or `cases`: at least one."""
    apart = text.replace("](#", f"]({lecture.number:02}.md#")  # a task is shown without the rest
    description = _TITLE.sub("", apart).strip() or _description(template)
    texts = tasks_in(apart)
    if not texts and not cases:
        words = description or (_WITHOUT_WORDS if template.body else "")
        texts = [TaskText("1", lecture.title, text=words)]
    return [*build_site_tasks(lecture.number, texts, cases, template, algorithms, description)]


def get_lecture_text(lecture: Lecture, text: str, template: ast.Module) -> str:
    """Return the `text` of a lecture, or else one that is made of the docstring of its template."""
    return text or f"# Lecture {lecture.number}: {lecture.title}\n\n{_description(template)}"


def _description(template: ast.Module) -> str:
    """Return the docstring of a template without its title, as a block of Markdown."""
    lines = (ast.get_docstring(template) or "").partition("\n")[2].strip("\n").splitlines()
    return "\n".join(f"    {line}" for line in lines)


def build_site_tasks(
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
            own = TaskText(label, name, text=description or f"Make {name} pass these checks.")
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
