"""The outline of a lecture as the start window shows it: its text, tasks and test cases."""

from __future__ import annotations

import ast
import contextlib
import re
from typing import NamedTuple

from emulators.engine.inspection.source import cached_syntax_tree
from emulators.execution.course.catalog import current_course
from emulators.execution.course.declaration import Lecture
from emulators.execution.course.roles import algorithms_and_parts, default_algorithm
from emulators.support.base.usage_error import UsageError
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.hidden_summary import read_hidden_cases
from emulators.teaching.grading.cases.suites import load_cases, load_hand_marked_tasks
from emulators.teaching.handout.site_tasks import (
    SiteCase,
    SiteTask,
    build_lecture_tasks,
    get_lecture_text,
)
from emulators.ui.checklists.program_version import ProgramVersion
from emulators.ui.checklists.wording import to_sentence

_RUN_COMMAND = re.compile(r"(?:exercise_runner\.py|exercise-runner)(?: run)? (--[^\n`<#]*)")
"""Matches an example of the `run` command in Markdown, and captures its options."""
_OPTION = re.compile(r"--([\w-]+)[ =](\w+)")


class Outline(NamedTuple):
    """A lecture's text and its tasks."""

    text: str
    """The text of the lecture, in Markdown."""
    tasks: list[SiteTask]
    """The tasks, of which there is always at least one."""
    note: str
    """A note that some cases are hidden, or on why they could not be loaded. It may be empty."""

    @property
    def cases(self) -> dict[str, SiteCase]:
        """The test cases of all tasks, by name."""
        return {case.name: case for task in self.tasks for case in task.cases}

    def find_task(self, case_name: str) -> SiteTask | None:
        """Return the task to which a test case belongs, or None if there is no such case."""
        for task in self.tasks:
            if any(case.name == case_name for case in task.cases):
                return task
        return None

    def find_network_type(self, lecture: int, task: SiteTask, algorithm: str) -> str:
        """Return the ``--type`` with which the example commands run an algorithm, or else "".

        The examples in the task's text take precedence over those in the lecture's text. If none
        runs this algorithm, the result is the type on which all of the lecture's examples agree.
        `lecture` is the number of this lecture; examples for other lectures are ignored.
        """
        task_examples = _parse_example_runs(task.text, lecture)
        lecture_examples = [
            example for example in _parse_example_runs(self.text, lecture) if "type" in example
        ]
        for example in task_examples + lecture_examples:
            if example.get("algorithm") == algorithm:
                return example.get("type", "")
        network_types = {example["type"] for example in lecture_examples}
        return network_types.pop() if len(network_types) == 1 else ""


def _parse_example_runs(text: str, lecture: int) -> list[dict[str, str]]:
    """Find the example commands in a text that run a lecture in a simulated network.

    Each is returned as a dictionary of its options, such as ``{"lecture": "4", "type": "sync"}``.
    """
    examples = []
    for arguments in _RUN_COMMAND.findall(text):
        options = dict(_OPTION.findall(arguments))
        is_simulated = options.get("type") in (None, "sync", "async")
        if is_simulated and options.get("lecture") == str(lecture):
            examples.append(options)
    return examples


def build_outline(lecture: Lecture, program: ProgramVersion) -> Outline:
    """Return the outline of a lecture. The student's program is parsed, but not run."""
    try:
        text = current_course().text_path(lecture.number).read_text("utf-8-sig", errors="replace")
    except OSError:
        text = ""

    tree = ast.Module(body=[], type_ignores=[])
    algorithms: list[str] = []
    # The student needs the outline even while their program is broken.
    with contextlib.suppress(OSError, SyntaxError, ValueError, UsageError):
        tree = cached_syntax_tree(program.source)
        algorithms, _ = algorithms_and_parts(lecture, program.file)

    cases, note = _load_cases_with_note(lecture.number)
    hand_marked = {}
    with contextlib.suppress(UsageError):  # The note says that the suite does not load.
        hand_marked = load_hand_marked_tasks(lecture.number)
    if preferred_algorithm := default_algorithm(lecture, algorithms):
        algorithms = [preferred_algorithm, *algorithms]  # the first one is the default
    tasks = build_lecture_tasks(lecture, text, cases, hand_marked, tree, algorithms)
    return Outline(get_lecture_text(lecture, text, tree), tasks, note)


def _load_cases_with_note(number: int) -> tuple[list[Case], str]:
    """Return a lecture's test cases, and a note if some are hidden or the suite does not load."""
    if not current_course().suite_path(number).is_file():
        return [], ""
    try:
        cases = load_cases(number)
        hidden_summary = read_hidden_cases(number)
    except UsageError as error:
        return [], to_sentence(str(error))
    if not hidden_summary.cases:
        return cases, ""
    return cases, f"In this lecture, {hidden_summary}: only your instructor can check that."
