"""Pairs the tasks in a lecture's text with the cases of its suite.

The web site and the start window both show the result: each task with its text, its checklist, the
algorithm to run for it, and the line of the template at which its work begins.
"""

from __future__ import annotations

import ast
import itertools
import math
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

import msgspec

from emulators.execution.course.declaration import Lecture
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.reports.text_report import describe_hand_marked_tasks
from emulators.teaching.handout.task_texts import TaskText, capitalize_sentence, parse_tasks
from emulators.teaching.handout.template_lines import TemplateLines

_NAME_IN_BACKTICKS = re.compile(r"`(?:\w+\.)*(\w+)(?:\([^`]*\))?`")
"""Matches code such as `Gossip` or `self.medium.send(message)`, and captures its last name."""
_TITLE_LINE = re.compile(r"\A\s*# .*")
_GIVEN_CODE_TASK = TaskText(
    label="",
    title="The provided code still works",
    text="There is nothing to write here, and no points. But your changes must not break this.",
)


class SiteCase(msgspec.Struct):
    """A row in the checklist of a task."""

    name: str
    sentence: str
    points: float
    bonus: bool


class SiteTask(msgspec.Struct):
    """A task as students see it. `Task` in web/site/src/course/course.ts explains the fields."""

    label: str
    title: str
    level: str
    bonus: bool
    text: str
    hints: tuple[str, ...]
    cases: list[SiteCase]
    algorithm: str
    line: int
    hand_points: float = 0
    is_counterexample: bool = False


@dataclass
class _TaskWithCases:
    wording: TaskText
    cases: list[Case]
    hand_marked: dict[str, float] = field(default_factory=dict)
    """The points of the task itself or of its steps, if they are marked by hand."""

    @property
    def text(self) -> str:
        """The text of the task, after a sentence on what is marked by hand."""
        if not self.hand_marked:
            return self.wording.text
        sentence = capitalize_sentence(describe_hand_marked_tasks(self.hand_marked))
        return f"**{sentence}.**\n\n{self.wording.text}".rstrip()

    @property
    def mentioned_names(self) -> list[str]:
        """The Python names that the task's title and text have in backticks."""
        return _NAME_IN_BACKTICKS.findall(f"{self.wording.title}\n{self.wording.text}")

    @property
    def main_cases(self) -> list[Case]:
        """The cases that earn points, or all cases if none does."""
        scoring_cases = [case for case in self.cases if case.points]
        return scoring_cases or self.cases

    @property
    def is_counterexample(self) -> bool:
        """Whether the student writes only an input for a provided algorithm."""
        return bool(self.cases) and all(case.counterexample for case in self.main_cases)

    @property
    def is_bonus(self) -> bool:
        """Whether the task is optional. Its cases decide that; without any, its text does."""
        if self.hand_marked:
            return False
        if not self.cases:
            return self.wording.bonus
        return all(case.bonus for case in self.main_cases)


def build_lecture_tasks(
    lecture: Lecture,
    text: str,
    cases: Sequence[Case],
    hand_marked: Mapping[str, float],
    template: ast.Module,
    algorithms: Sequence[str],
) -> list[SiteTask]:
    """Return a lecture's tasks by number. There is at least one, even without `text` or `cases`.

    `algorithms` are the classes of the template that can be run, with the default one first.
    `hand_marked` has the points of the tasks that are marked by hand.
    """
    # A task is shown without the rest of the text, so its links to sections must name the file.
    text = text.replace("](#", f"]({lecture.number:02}.md#")
    description = _TITLE_LINE.sub("", text).strip() or _format_docstring(template)
    task_texts = parse_tasks(text)
    if not task_texts and not cases:
        instructions = description
        if not instructions and template.body:
            instructions = "Read the program, change it, and run it."
        task_texts = [TaskText("1", lecture.title, text=instructions)]
    tasks = build_site_tasks(
        lecture.number, task_texts, cases, hand_marked, template, algorithms, description
    )
    return sorted(tasks, key=_rank_by_number)


def _rank_by_number(task: SiteTask) -> tuple[float, str]:
    """Return a sort key that puts 2b between 2 and 3, and a task without a number last."""
    match = re.match(r"(\d+)(.*)", task.label)
    return (int(match[1]), match[2]) if match else (math.inf, "")


def get_lecture_text(lecture: Lecture, text: str, template: ast.Module) -> str:
    """Return a lecture's `text`. If that is empty, make one from the docstring of its template."""
    if text:
        return text
    return f"# Lecture {lecture.number}: {lecture.title}\n\n{_format_docstring(template)}"


def _format_docstring(template: ast.Module) -> str:
    """Return the docstring of a template without its first line, as a Markdown code block."""
    docstring = ast.get_docstring(template) or ""
    _, _, body = docstring.partition("\n")
    return "\n".join(f"    {line}" for line in body.strip("\n").splitlines())


def build_site_tasks(
    lecture: int,
    texts: Sequence[TaskText],
    cases: Sequence[Case],
    hand_marked: Mapping[str, float],
    template: ast.Module,
    algorithms: Sequence[str],
    description: str,
) -> Iterator[SiteTask]:
    """Yield a task for each of the `texts`, and further tasks for the cases that belong to none.

    A task that names none of the `algorithms` runs the first. If there are no `texts`, each task
    shows the `description` of the whole lecture.
    """
    template_lines = TemplateLines(template)
    fallback_text = "" if texts else description
    tasks = _assign_cases(texts, cases, fallback_text)
    _add_hand_marked_tasks(tasks, hand_marked)
    for task in tasks:
        algorithm = _choose_algorithm(task, lecture, algorithms)
        yield SiteTask(
            label=task.wording.label,
            title=task.wording.title,
            level=task.wording.level,
            bonus=task.is_bonus,
            text=task.text,
            hints=task.wording.hints,
            cases=_build_checklist(task.cases),
            algorithm=algorithm,
            line=template_lines.find_next_task_line(
                algorithm, task.main_cases, task.mentioned_names
            ),
            hand_points=sum(task.hand_marked.values()),
            is_counterexample=task.is_counterexample,
        )


def _choose_algorithm(task: _TaskWithCases, lecture_number: int, algorithms: Sequence[str]) -> str:
    """Return the class that Run uses for a task, or "" if there is none.

    The task's cases are the best clue, then the commands in its text, then the names it mentions.
    """
    candidates = [case.algorithm for case in task.main_cases]
    for line in task.wording.text.splitlines():
        if re.search(rf"--lecture[ =]{lecture_number}\b", line):
            candidates += re.findall(r"--algorithm[ =](\w+)", line)
    candidates += [name for name in task.mentioned_names if name in algorithms]
    candidates += algorithms
    return candidates[0] if candidates else ""


def _build_checklist(cases: Sequence[Case]) -> list[SiteCase]:
    """Return a row for each case. If all test the same class, the rows do not repeat its name."""
    has_one_algorithm = len({case.algorithm for case in cases}) == 1
    rows = []
    for case in cases:
        sentence = " ".join(case.sentence.split())
        prefix = f"{case.algorithm}: "
        if has_one_algorithm and sentence.startswith(prefix):
            sentence = capitalize_sentence(sentence.removeprefix(prefix))
        rows.append(SiteCase(case.name, sentence, case.points, case.bonus))
    return rows


# -- which case belongs to which task


def _assign_cases(
    texts: Sequence[TaskText], cases: Sequence[Case], fallback_text: str
) -> list[_TaskWithCases]:
    """Put each case into exactly one task. A case that fits none of the `texts` gets a new task."""
    tasks = [_TaskWithCases(text, []) for text in texts]
    # Cases that name their task go first, so that others of the same algorithm can join them.
    # Cases of provided code go last, so that they get their own task only if nothing else fits.
    for case in sorted(cases, key=lambda case: (not case.task, case.given)):
        task = _find_task(case, tasks)
        if task is None:
            task = _TaskWithCases(_make_task_text(case, fallback_text), [])
            tasks.append(task)
        task.cases.append(case)

    used_labels = {task.wording.label for task in tasks}
    free_labels = (str(number) for number in itertools.count(1) if str(number) not in used_labels)
    for task in tasks:
        task.cases.sort(key=cases.index)
        if not task.wording.label:
            task.wording = task.wording._replace(label=next(free_labels))
    return tasks


def _add_hand_marked_tasks(tasks: list[_TaskWithCases], hand_marked: Mapping[str, float]) -> None:
    """Note in each task what is marked by hand. A task that the text lacks is appended."""
    for name, points in hand_marked.items():
        label, _, _ = name.removeprefix("task ").partition(".")
        task = next((task for task in tasks if task.wording.label == label), None)
        if task is None:
            task = _TaskWithCases(TaskText(label, "Set by your instructor"), [])
            tasks.append(task)
        task.hand_marked[name] = points


def _find_task(case: Case, tasks: Sequence[_TaskWithCases]) -> _TaskWithCases | None:
    """Return the task that a case names, or else the first task about the same algorithm.

    The algorithm counts only if the case names no task. Return None if no task matches.
    """
    label = _get_task_label(case)
    for task in tasks:
        is_match = task.wording.label == label if label else _is_about_same_algorithm(task, case)
        if is_match:
            return task
    return None


def _is_about_same_algorithm(task: _TaskWithCases, case: Case) -> bool:
    """Return whether a task is the place for a case that does not name its task."""
    if any(other.algorithm == case.algorithm and not other.counterexample for other in task.cases):
        return True
    if case.given:
        return task.wording is _GIVEN_CODE_TASK
    return case.algorithm in _NAME_IN_BACKTICKS.findall(task.wording.title)


def _make_task_text(case: Case, fallback_text: str) -> TaskText:
    """Make up a task's title and text for a case that has no task in the lecture's text."""
    label = _get_task_label(case)
    if case.given and not label:
        return _GIVEN_CODE_TASK
    title = f"`{case.algorithm}`"
    return TaskText(label, title, text=fallback_text or f"Make {title} pass these checks.")


def _get_task_label(case: Case) -> str:
    """Return the label of the task that a case names, such as "2b" for "2b.1", or else ""."""
    return case.task.partition(".")[0]
