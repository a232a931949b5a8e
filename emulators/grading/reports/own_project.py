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
from typing import Any

from emulators.course.catalog import current_course
from emulators.grading.grader import Report
from emulators.grading.verdict import Evidence, Verdict
from emulators.start.file_locations import ORIGINALS, PACKAGE, SCRIPT

_PROGRAM = f"python3 {SCRIPT}"
_SEPARATOR = r"[\\/]+"
_NAME = r"[^\s\\/'\",;:()]+"
_GRADERS_OPTIONS = re.compile(r""" --course (?:'[^']*'|"[^"]*"|\S+)| --exercises submission\b""")
_FIT_FOR_ANY_SHELL = re.compile(r"[\w .,()+-]+\.py")
"""A name that means the same between double quotes in sh, cmd and PowerShell."""


@dataclass(frozen=True)
class OwnProject:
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
        return replace(report, verdicts=tuple(map(self._verdict, report.verdicts)))

    @property
    def preparation(self) -> str:
        """The sentence that says where the commands expect the program."""
        place, handed_in = f"exercises/{self._name}", PurePosixPath(self.file)
        if handed_in.suffix == ".ipynb":
            return f"copy the code of your notebook's cells into {place}; then, in your project:"
        if handed_in.name != self._name:
            return f"save your program as {place}; then, in your project:"
        return f"in your project, with your file as {place}:"

    @cached_property
    def _template(self) -> str:
        return current_course().template(self.lecture).name

    @cached_property
    def _name(self) -> str:
        """The name of the program's file: the student's own, if a command can have it."""
        name = PurePosixPath(self.file).name
        return name if _FIT_FOR_ANY_SHELL.fullmatch(name) else self._template

    def _command(self, *words: str) -> str:
        file = [] if self._name == self._template else ["--file", f"exercises/{self._name}"]
        quoted = (
            word if re.fullmatch(r"[\w./-]+", word) else f'"{word}"' for word in (*words, *file)
        )
        return " ".join([_PROGRAM, *quoted])

    def _commands(self, evidence: Evidence) -> tuple[str, str]:
        """Return the command that runs it again, and the one that opens it in the window."""
        if evidence.recording is not None:
            seeds = ["--seeds", str(self.seeds)] if self.seeds else []
            template = ["--template", self.rests_on] if self.rests_on else []
            replay = ["--replay", f"grading/{evidence.recording.name}", *evidence.options]
            grade = self._command("grade", "--lecture", str(self.lecture), *seeds, *template)
            return grade, f"{self._command(*replay)} --gui"
        if "--seed" in evidence.options:
            again = self._command(*evidence.options)
            return again, f"{again} --gui"
        return "", ""

    def _verdict(self, verdict: Verdict) -> Verdict:
        evidence = verdict.evidence
        if evidence is not None:
            replay, window = ("", "") if verdict.case.hidden else self._commands(evidence)
            played = evidence.played and {
                name: {**value, "file": self.text(value["file"])}
                if name == "source"
                else self._value(value)
                for name, value in evidence.played.items()
            }
            lines = tuple(map(self.text, evidence.lines))
            exempt = self.text(evidence.exempt)
            evidence = Evidence(evidence.run, lines, None, replay, window, played, exempt)
        return replace(
            verdict,
            happened=self.text(verdict.happened),
            expected=self.text(verdict.expected),
            hint=self.text(verdict.hint),
            looked_at=self.text(verdict.looked_at),
            details=tuple(map(self.text, verdict.details)),
            evidence=evidence,
        )

    def _value(self, value: Any) -> Any:
        if isinstance(value, dict):
            return {name: self._value(part) for name, part in value.items()}
        if isinstance(value, (list, tuple)):
            return [self._value(part) for part in value]
        return self.text(value) if isinstance(value, str) else value

    def text(self, text: str) -> str:
        """Return a text without the grader's folders, and with the student's name for the file."""
        text = _GRADERS_OPTIONS.sub("", text)
        for pattern, replacement in self._replacements:
            text = pattern.sub(replacement, text)
        return text

    @cached_property
    def _replacements(self) -> list[tuple[re.Pattern[str], str]]:
        projects = _any_of([ORIGINALS, os.path.dirname(PACKAGE), *current_course().homes])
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
