"""Outline of a lecture: its text, and its tasks with their cases."""

from __future__ import annotations

import ast
import contextlib
import re
from typing import NamedTuple

from emulators.base.usage_error import UsageError
from emulators.checklists.program_version import ProgramVersion
from emulators.checklists.wording import to_sentence
from emulators.course.catalog import current_course
from emulators.course.declaration import Lecture
from emulators.course.roles import algorithms_and_parts, default_algorithm
from emulators.grading.cases.case import Case
from emulators.grading.cases.hidden_summary import read_hidden_cases
from emulators.grading.cases.suites import load_cases
from emulators.handout.site_tasks import SiteCase, SiteTask, build_lecture_tasks, get_lecture_text
from emulators.inspection.source import cached_syntax_tree

_RUN = re.compile(r"(?:exercise_runner\.py|exercise-runner)(?: run)? (--[^\n`<#]*)")
_OPTION = re.compile(r"--([\w-]+)[ =](\w+)")


class Outline(NamedTuple):
    """The `text` of a lecture in Markdown, and at least one task.

    The `remark` says which cases are hidden, or why there are none.
    """

    text: str
    tasks: list[SiteTask]
    note: str

    @property
    def cases(self) -> dict[str, SiteCase]:
        """The cases of all tasks, by their names."""
        return {case.name: case for task in self.tasks for case in task.cases}

    def find_task(self, name: str) -> SiteTask | None:
        """Return the task that has a case."""
        return next((task for task in self.tasks for case in task.cases if case.name == name), None)

    def find_network_type(self, lecture: int, task: SiteTask, algorithm: str) -> str:
        """Return ``sync`` or ``async`` as the texts run an algorithm, or "" if they do not say.

        The commands of the task come first, then those of the lecture. For an algorithm without
        any, it is the timing that all commands of the lecture agree on.
        """
        of_lecture = [run for run in _runs(self.text, lecture) if "type" in run]
        for run in (*_runs(task.text, lecture), *of_lecture):
            if run.get("algorithm") == algorithm:
                return run.get("type", "")
        kinds = {run["type"] for run in of_lecture}
        return kinds.pop() if len(kinds) == 1 else ""


def _runs(text: str, lecture: int) -> list[dict[str, str]]:
    """Return the options of the commands in a text that simulate a run of a lecture."""
    runs = (dict(_OPTION.findall(command)) for command in _RUN.findall(text))
    return [
        run
        for run in runs
        if run.get("lecture") == str(lecture) and run.get("type") in (None, "sync", "async")
    ]


def build_outline(lecture: Lecture, program: ProgramVersion) -> Outline:
    """Return the outline of a lecture, with the cases of `grade`. The program does not run."""
    text, tree, algorithms = "", ast.Module([], []), []
    with contextlib.suppress(OSError):
        text = current_course().text_path(lecture.number).read_text("utf-8-sig", "replace")
    with contextlib.suppress(OSError, SyntaxError, ValueError, UsageError):
        tree = cached_syntax_tree(program.source)
        algorithms = algorithms_and_parts(lecture, program.file)[0]
    cases, remark = _cases(lecture.number)
    first_and_all = [*filter(None, [default_algorithm(lecture, algorithms)]), *algorithms]
    tasks = build_lecture_tasks(lecture, text, cases, tree, first_and_all)
    return Outline(get_lecture_text(lecture, text, tree), tasks, remark)


def _cases(number: int) -> tuple[list[Case], str]:
    if not current_course().suite_path(number).is_file():
        return [], ""
    try:
        cases, hidden = load_cases(number), read_hidden_cases(number)
    except UsageError as error:
        return [], to_sentence(str(error))
    return cases, f"In this lecture, {hidden}: only your instructor can check that." * bool(
        hidden.cases
    )
