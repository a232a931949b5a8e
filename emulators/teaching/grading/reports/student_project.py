"""Rewrites a report from the grader's computer so that it makes sense on the student's.

The grader runs a submission in a temporary folder, under the file name of the template. A student's
page must show neither that folder nor the instructor's, and its commands must work in the student's
own project.
"""

from __future__ import annotations

import os
import re
import sys
import tempfile
from collections.abc import Iterable
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import PurePosixPath
from typing import Any

from emulators.execution.course.catalog import current_course
from emulators.support.bootstrap.file_locations import (
    FRAMEWORK_ROOT,
    PROVIDED_COURSE_DIR,
    RUNNER_SCRIPT,
)
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.outcome import Evidence
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.verdict import Verdict
from emulators.views.explanation.answer import Why
from emulators.views.visualization.packing import replace_texts

_SEPARATOR = r"[\\/]+"
_PATH_PART = r"[^\s\\/'\",;:()]+"
_PATH_START = r"(?<![\w/\\.-])"
_GRADER_OPTIONS = re.compile(r""" --course (?:'[^']*'|"[^"]*"|\S+)| --exercises submission\b""")
_UNQUOTED_ARGUMENT = re.compile(r"[\w./=-]+")
_PORTABLE_FILE_NAME = re.compile(r"[\w .,()+-]+\.py")
"""A name that means the same between double quotes in sh, cmd and PowerShell."""


@dataclass(frozen=True)
class StudentProject:
    """The project folder of a student, which has their program but none of the grader's files.

    Grading with the same options gives the same runs. So instead of sending recordings, a page has
    the student run `grade` once more, which writes them into the project.
    """

    lecture: int
    file: str
    """The path of the graded file among those that were handed in."""
    seeds: int | None = None
    """The option ``--seeds`` with which the file was graded."""
    rests_on: str = ""
    """The option ``--template`` with which the file was graded."""

    @property
    def is_notebook(self) -> bool:
        """Whether the program was handed in as a notebook."""
        return self.file.lower().endswith(".ipynb")

    @property
    def preparation(self) -> str:
        """The sentence that tells the student where the commands expect the program."""
        code = "the code of your notebook's cells" if self.is_notebook else "your program"
        path = f"exercises/{self._file_name}"
        return f"with {code} saved as {path}, in your project and in this order:"

    @cached_property
    def _template_name(self) -> str:
        return current_course().template_path(self.lecture).name

    @cached_property
    def _file_name(self) -> str:
        """The student's name for the file if it is safe in a command, and else the template's."""
        name = PurePosixPath(self.file).name
        return name if _PORTABLE_FILE_NAME.fullmatch(name) else self._template_name

    # -- the report, from the whole down to its evidence

    def rewrite_report(self, report: Report) -> Report:
        """Return a copy of the grader's report that has the commands and paths of this project."""
        course_algorithms = {verdict.case.algorithm for verdict in report.verdicts}
        course_algorithms.update(current_course()[self.lecture].algorithms)
        verdicts = tuple(
            self._rewrite_verdict(verdict, course_algorithms) for verdict in report.verdicts
        )
        return replace(report, verdicts=verdicts)

    def _rewrite_verdict(self, verdict: Verdict, course_algorithms: set[str]) -> Verdict:
        evidence = verdict.evidence
        if evidence is not None:
            evidence = self._rewrite_evidence(evidence, verdict.case, course_algorithms)
        return replace(
            verdict,
            happened=self.rewrite_text(verdict.happened),
            expected=self.rewrite_text(verdict.expected),
            hint=self.rewrite_text(verdict.hint),
            looked_at=self.rewrite_text(verdict.looked_at),
            details=tuple(self.rewrite_text(detail) for detail in verdict.details),
            notes=tuple(self.rewrite_text(note) for note in verdict.notes),
            evidence=evidence,
        )

    def _rewrite_evidence(
        self, evidence: Evidence, case: Case, course_algorithms: set[str]
    ) -> Evidence:
        """Return a failed case's evidence with this project's paths, and commands to repeat it."""
        grade_command = ""
        window_command = ""
        if not case.hidden:  # the student's suite does not have the hidden cases
            grade_command = self._format_grade_command(case, evidence.algorithm, course_algorithms)
            if evidence.recording is not None:
                replay = ["--replay", f"grading/{evidence.recording.name}", *evidence.options]
                window_command = self._format_command([*replay, "--gui"])

        player_data = evidence.played
        if player_data:
            player_data = {"story": replace_texts(player_data["story"], self.rewrite_text)}
        return Evidence(
            run=evidence.run,
            lines=tuple(self.rewrite_text(line) for line in evidence.lines),
            replay=grade_command,
            window=window_command,
            played=player_data,
            exempt=self.rewrite_text(evidence.exempt),
            why=None if evidence.why is None else self._rewrite_why(evidence.why),
        )

    def _rewrite_why(self, why: Why) -> Why:
        def rewrite(value: Any) -> Any:
            if isinstance(value, dict):
                return {key: rewrite(item) for key, item in value.items()}
            if isinstance(value, list):
                return [rewrite(item) for item in value]
            return self.rewrite_text(value) if isinstance(value, str) else value

        return Why.from_dict(rewrite(why.as_dict()))

    # -- commands for the student's computer

    def _format_grade_command(
        self, case: Case, student_class: str, course_algorithms: set[str]
    ) -> str:
        """Return the command that grades the program again, with the options that the class had."""
        arguments = ["grade", "--lecture", str(self.lecture)]
        if student_class not in course_algorithms:  # the student has renamed the class
            arguments += ["--algorithm", f"{case.algorithm}={student_class}"]
        if self.seeds:
            arguments += ["--seeds", str(self.seeds)]
        if self.rests_on:
            arguments += ["--template", self.rests_on]
        return self._format_command(arguments)

    def _format_command(self, arguments: list[str]) -> str:
        if self._file_name != self._template_name:
            arguments = [*arguments, "--file", f"exercises/{self._file_name}"]
        quoted_arguments = " ".join(_quote(argument) for argument in arguments)
        return f"python3 {RUNNER_SCRIPT} {quoted_arguments}"

    # -- paths in texts

    def rewrite_text(self, text: str) -> str:
        """Remove the grader's folders from a text, and give the file the student's name for it."""
        text = _GRADER_OPTIONS.sub("", text)
        if "/" in text or "\\" in text:  # Few texts have a path, and the patterns are slow.
            for pattern, replacement in self._path_replacements:
                text = pattern.sub(replacement, text)
        if self._file_name == self._template_name:
            return text
        # The grader has saved the program as the template's file.
        return re.sub(rf"{_PATH_START}{re.escape(self._template_name)}\b", self._file_name, text)

    @cached_property
    def _path_replacements(self) -> list[tuple[re.Pattern[str], str]]:
        """Patterns for the grader's paths with their replacements, to be applied in this order."""
        project_roots = [PROVIDED_COURSE_DIR, FRAMEWORK_ROOT, *current_course().roots]
        project_folder = _build_path_pattern(project_roots)
        # The text of an error might also reveal these folders outside the project.
        system_folders = [sys.prefix, sys.base_prefix]
        system_folders += [path for path in sys.path if os.path.isabs(path)]
        system_folders += [tempfile.gettempdir(), os.getcwd(), os.path.expanduser("~")]
        system_folder = _build_path_pattern(system_folders)
        any_folder = rf"(?:{project_folder}|{system_folder})"
        child = rf"{_SEPARATOR}{_PATH_PART}"
        replacements = [
            # A path in the project becomes relative, because the student has that file too.
            (rf"{project_folder}{_SEPARATOR}", ""),
            (_build_path_pattern([sys.executable]), "python3"),
            # Of any other path, only the name of a Python file remains.
            (rf"{any_folder}(?:{child})*?({child}\.py)\b", r"…\1"),
            (rf"{any_folder}(?:{child})*", "…"),
            # The grader has saved the program in the folder "submission".
            (rf"{_PATH_START}submission{_SEPARATOR}(?=\w)", ""),
        ]
        return [(re.compile(pattern), replacement) for pattern, replacement in replacements]


def _quote(argument: str) -> str:
    """Quote an argument if necessary. Double quotes work in sh, cmd and PowerShell alike."""
    return argument if _UNQUOTED_ARGUMENT.fullmatch(argument) else f'"{argument}"'


def _build_path_pattern(paths: Iterable[str]) -> str:
    """Return a regular expression for any of the paths, written with either kind of slash."""
    spellings = set()
    for path in paths:
        spellings.add(os.path.abspath(path))
        spellings.add(os.path.realpath(path))

    alternatives = []
    # The longest path comes first, so that a folder does not match in place of its subfolder.
    for spelling in sorted(spellings, key=len, reverse=True):
        if os.path.basename(spelling):  # the root folder would match every path
            parts = [re.escape(part) for part in re.split(_SEPARATOR, spelling)]
            alternatives.append(_SEPARATOR.join(parts))
    return rf"(?<![\w./\\-])(?:{'|'.join(alternatives)})(?![\w-])"
