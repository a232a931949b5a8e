"""A student's own project: its file and its commands, in place of those of the grader."""

from __future__ import annotations

import os
import re
import sys
import tempfile
from collections.abc import Iterable
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import PurePosixPath

from emulators.bootstrap.file_locations import PACKAGE_DIR, PROVIDED_COURSE_DIR, RUNNER_SCRIPT
from emulators.course.catalog import current_course
from emulators.grading.outcome import Evidence
from emulators.grading.verdicts.report import Report
from emulators.grading.verdicts.verdict import Verdict
from emulators.visualization.packing import replace_texts

_PROGRAM = f"python3 {RUNNER_SCRIPT}"
_SEPARATOR = r"[\\/]+"
_NAME = r"[^\s\\/'\",;:()]+"
_GRADERS_OPTIONS = re.compile(r""" --course (?:'[^']*'|"[^"]*"|\S+)| --exercises submission\b""")
_FIT_FOR_ANY_SHELL = re.compile(r"[\w .,()+-]+\.py")
"""A name that means the same between double quotes in sh, cmd and PowerShell."""


@dataclass(frozen=True)
class StudentProject:
    """The project folder of a student who has handed in `file`, and has nothing of the grader's.

    `seeds` and `rests_on` are the options with which the file was graded. The same options give the
    same runs, so `grade` writes the recordings there once more.
    """

    lecture: int
    file: str
    seeds: int | None = None
    rests_on: str = ""

    def report(self, report: Report) -> Report:
        """Return a report from an isolated process with the commands and paths of this project."""
        published = {verdict.case.algorithm for verdict in report.verdicts}
        published.update(current_course()[self.lecture].algorithms)
        verdicts = (self._verdict(verdict, published) for verdict in report.verdicts)
        return replace(report, verdicts=tuple(verdicts))

    @property
    def is_notebook(self) -> bool:
        """Whether the program was handed in as a notebook."""
        return self.file.lower().endswith(".ipynb")

    @property
    def preparation(self) -> str:
        """The sentence that says where the commands expect the program."""
        what = "the code of your notebook's cells" if self.is_notebook else "your program"
        return f"with {what} saved as exercises/{self._name}, in your project and in this order:"

    @cached_property
    def _template(self) -> str:
        return current_course().template_path(self.lecture).name

    @cached_property
    def _name(self) -> str:
        """The name of the program's file: the student's own, if a command can have it."""
        name = PurePosixPath(self.file).name
        return name if _FIT_FOR_ANY_SHELL.fullmatch(name) else self._template

    def _command(self, *words: str) -> str:
        file = [] if self._name == self._template else ["--file", f"exercises/{self._name}"]
        quoted = (
            word if re.fullmatch(r"[\w./=-]+", word) else f'"{word}"' for word in (*words, *file)
        )
        return " ".join([_PROGRAM, *quoted])

    def _commands(self, evidence: Evidence, stand_in: str) -> tuple[str, str]:
        """Return the command that grades again, and the one that opens the recording of that."""
        seeds = ["--seeds", str(self.seeds)] if self.seeds else []
        template = ["--template", self.rests_on] if self.rests_on else []
        names = ["--algorithm", stand_in] if stand_in else []
        grade = self._command("grade", "--lecture", str(self.lecture), *names, *seeds, *template)
        if evidence.recording is None:
            return grade, ""
        recording = f"grading/{evidence.recording.name}"
        return grade, self._command("--replay", recording, *evidence.options, "--gui")

    def _verdict(self, verdict: Verdict, published: set[str]) -> Verdict:
        evidence = verdict.evidence
        if evidence is not None:
            case, own = verdict.case, evidence.algorithm
            stand_in = "" if own in published else f"{case.algorithm}={own}"
            replay, window = ("", "") if case.hidden else self._commands(evidence, stand_in)
            played = evidence.played and {
                "story": replace_texts(evidence.played["story"], self.text)
            }
            lines = tuple(map(self.text, evidence.lines))
            exempt = self.text(evidence.exempt)
            evidence = Evidence(
                evidence.run, lines, None, replay, window, played, exempt, why=evidence.why
            )
        return replace(
            verdict,
            happened=self.text(verdict.happened),
            expected=self.text(verdict.expected),
            hint=self.text(verdict.hint),
            looked_at=self.text(verdict.looked_at),
            details=tuple(map(self.text, verdict.details)),
            notes=tuple(map(self.text, verdict.notes)),
            evidence=evidence,
        )

    def text(self, text: str) -> str:
        """Return a text without the grader's folders, and with the student's name for the file."""
        text = _GRADERS_OPTIONS.sub("", text)
        for pattern, replacement in self._replacements:
            text = pattern.sub(replacement, text)
        return text

    @cached_property
    def _replacements(self) -> list[tuple[re.Pattern[str], str]]:
        projects = _any_of(
            [PROVIDED_COURSE_DIR, os.path.dirname(PACKAGE_DIR), *current_course().roots]
        )
        pythons = [sys.prefix, sys.base_prefix, *filter(os.path.isabs, sys.path)]
        others = _any_of([*pythons, tempfile.gettempdir(), os.getcwd(), os.path.expanduser("~")])
        patterns = {
            rf"{projects}{_SEPARATOR}": "",
            _any_of([sys.executable]): "python3",
            rf"(?:{projects}|{others})(?:{_SEPARATOR}{_NAME})*?({_SEPARATOR}{_NAME}\.py)\b": r"…\1",
            rf"(?:{projects}|{others})(?:{_SEPARATOR}{_NAME})*": "…",
            rf"(?<![\w/\\.-])submission{_SEPARATOR}(?=\w)": "",
            rf"(?<![\w/\\.-]){re.escape(self._template)}\b": self._name,
        }
        return [(re.compile(pattern), replacement) for pattern, replacement in patterns.items()]


def _any_of(paths: Iterable[str]) -> str:
    """Return a pattern for these paths, in any spelling of their separators; the longest first."""
    spellings = {spell(path) for path in paths for spell in (os.path.abspath, os.path.realpath)}
    patterns = (
        _SEPARATOR.join(map(re.escape, re.split(_SEPARATOR, path)))
        for path in sorted(spellings, key=len, reverse=True)
        if os.path.basename(path)  # the root is everybody's
    )
    return rf"(?<![\w./\\-])(?:{'|'.join(patterns)})(?![\w-])"
