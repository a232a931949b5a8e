"""Mutants: wrong solutions with which a suite is tested.

A mutant is the reference solution or the template with one small edit. It has to fail the cases
that are meant to catch it, and for the right reason. Each mutant is a TOML file in
``tests/mutants/lectureN``.

``grade --mutants`` and `handout` both test a mutant with `Mutant.open_grader`, on the seeds that
a student's file gets. The stored seed is only a shortcut for quick tests: see `find_misses`.
"""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from emulators.execution.course.catalog import current_course
from emulators.execution.runs.signal_handlers import handle_signals
from emulators.execution.runs.stuck_code import on_stuck_code
from emulators.support.base.clutter import find_paths
from emulators.support.base.errors import UsageError
from emulators.support.base.files import temporary_folder, write_atomically
from emulators.support.base.input_limits import read_text, read_toml
from emulators.support.base.phrases import listed
from emulators.support.base.source_locations import SourceLocation, display_path
from emulators.support.base.usage_error import format_suggestion, warn
from emulators.support.bootstrap.file_locations import PROVIDED_COURSE_DIR
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.single_case import grade_case
from emulators.teaching.grading.verdicts.verdict import Verdict

MUTANTS = Path(PROVIDED_COURSE_DIR, "tests", "mutants")
"""The folder with the mutants of the lectures that come with the framework."""
SOLUTIONS = Path(PROVIDED_COURSE_DIR, "tests", "solutions")
"""The folder with the reference solutions of these lectures."""
_REQUIRED_KEYS = ("mistake", "edits", "old", "new", "caught_by", "reason")
_FINAL_SEED_LINE = re.compile(r"\nseed = \d+\s*\Z")


@dataclass(frozen=True)
class Mutant:
    """A solution with one mistake, and the cases that have to catch it."""

    lecture: int
    name: str
    mistake: str
    """A description of the mistake."""
    edited_file: str
    """Which file is edited: ``template`` or ``solution``."""
    replacements: tuple[tuple[str, str], ...]
    """The edit, as pairs of an old and a new text."""
    caught_by: tuple[str, ...]
    """The names of the cases that have to fail."""
    reason: str
    """A text that the verdict of each of these cases has to contain."""
    seed: int = 1
    """A seed whose run is enough to show the mistake. `handout` uses a student's seeds."""

    def __str__(self) -> str:
        return f"{self.lecture}-{self.name}"

    def write(self, folder: Path, *, solution: Path | None = None) -> Path:
        """Write the wrong solution into a folder, as a submission, and return that folder.

        `solution` is the file to edit if this is a mutant of another solution than the reference.
        Raises `UsageError` unless each text to be replaced occurs exactly once.
        """
        course = current_course()
        if self.edited_file == "solution":
            source = solution or course.solution_path(self.lecture)
        else:
            source = course.template_path(self.lecture)
        text = read_text(source, self.edited_file)
        for old_text, new_text in self.replacements:
            count = text.count(old_text)
            if count != 1:
                raise UsageError(
                    f"mutant {self}: {old_text!r} has to occur once in "
                    f"{display_path(str(source))}, but is found {count} times"
                )
            text = text.replace(old_text, new_text)
        folder.mkdir(parents=True, exist_ok=True)
        (folder / source.name).write_text(text, encoding="utf-8")
        return folder

    def select_cases(self, cases: Iterable[Case]) -> list[Case]:
        """Return the cases that `caught_by` names. Raises `UsageError` for an unknown name."""
        cases_by_name = {case.name: case for case in cases}
        for name in self.caught_by:
            if name not in cases_by_name:
                advice = format_suggestion(name, cases_by_name)
                raise UsageError(f"mutant {self}: caught_by has the unknown case {name!r}{advice}")
        return [case for name, case in cases_by_name.items() if name in self.caught_by]

    @contextmanager
    def open_grader(self, cases: Sequence[Case], seeds: int | None = None) -> Iterator[Grader]:
        """Provide a grader whose submission is the mutant. Raises `UsageError` as `write` does.

        `seeds` is how many seeds each case tries, or None for its default.
        """
        is_interrupted = False

        def interrupt(_signal_number: int, _frame: object) -> None:
            nonlocal is_interrupted
            is_interrupted = True
            raise KeyboardInterrupt

        def report_stuck_code(location: SourceLocation) -> None:
            warn(
                f"mutant {self} loops in line {location.line} and catches every exception, "
                "so nothing more can be tested"
            )

        with (
            temporary_folder() as folder,
            on_stuck_code(report_stuck_code),
            handle_signals({"SIGINT": interrupt}),
        ):
            if self.edited_file == "solution":  # It may import the modules beside it.
                for path in find_paths(current_course().solution_path(self.lecture).parent, "*.py"):
                    shutil.copyfile(path, folder / path.name)
            self.write(folder)
            yield Grader(cases, Submission(self.lecture, folder, seeds=seeds, evidence=False))
        if is_interrupted:  # A search swallows Ctrl-C, and its case would seem to miss the mutant.
            raise KeyboardInterrupt

    def is_caught(self, verdict: Verdict) -> bool:
        """Return whether a verdict is a failure for the reason that this mutant expects."""
        return verdict.outcome is Outcome.FAILED and self.reason in verdict.happened

    def describe_miss(self, verdict: Verdict, case_title: str) -> str:
        """Say in one line why a verdict does not count as catching the mutant."""
        miss = f"{case_title} does not catch mutant {self}"
        if verdict.outcome is Outcome.PASSED:
            return f"{miss}: {' '.join(self.mistake.split())}"

        happened = " ".join(verdict.happened.split())
        # The temporary folder of the mutant's file means nothing to the reader.
        file_name = current_course().solution_path(self.lecture).name
        happened = re.sub(rf"\S*[/\\](?={re.escape(file_name)})", "", happened)
        if verdict.outcome is Outcome.FAILED:
            return f"{case_title} fails mutant {self}, but not with {self.reason!r}: {happened}"
        return f"{miss}; {verdict.outcome.label}: {happened}"

    def find_misses(
        self, cases: Iterable[Case], folder: Path, seed: int, kind: type[Submission] = Submission
    ) -> list[Verdict]:
        """Test the mutant with one seed, and return the verdicts that fail to catch it.

        Only the cases in `caught_by` are used. `folder` is where `write` has put the mutant, and
        `kind` is the class of the submission that the cases receive.
        """
        submission = kind(self.lecture, folder, seeds=1, first=seed, in_turns=True, evidence=False)
        verdicts = [grade_case(case, submission) for case in self.select_cases(cases)]
        return [verdict for verdict in verdicts if not self.is_caught(verdict)]


def load_mutants(lecture: int | None = None, folder: Path | None = None) -> Iterator[Mutant]:
    """Yield the mutants of one lecture, or of all. Raises `UsageError` for an invalid file.

    `folder` replaces the course's ``tests/mutants``.
    """
    lectures = list(current_course()) if lecture is None else [lecture]
    for number in lectures:
        for path in find_paths(_find_lecture_folder(number, folder), "*.toml"):
            yield read_mutant(number, path)


def write_seed(mutant: Mutant, seed: int, folder: Path | None = None) -> None:
    """Store the seed that shows a mutant's mistake in the last line of its file.

    `folder` replaces the course's ``tests/mutants``.
    """
    path = _find_lecture_folder(mutant.lecture, folder) / f"{mutant.name}.toml"
    text = path.read_text(encoding="utf-8")
    text_without_seed = _FINAL_SEED_LINE.sub("", text).rstrip("\n")
    write_atomically(path, f"{text_without_seed}\nseed = {seed}\n".encode())


def _find_lecture_folder(lecture: int, mutants_folder: Path | None) -> Path:
    if mutants_folder is None:
        return current_course().mutants_folder(lecture)
    return mutants_folder / f"lecture{lecture}"


def read_mutant(lecture: int, path: Path) -> Mutant:
    """Read the TOML file of a mutant. Raises `UsageError` if it is invalid."""
    table = read_toml(path, "mutant")
    if problem := _find_problem(table):
        raise UsageError(f"{display_path(str(path))}: {problem}")
    replacements = zip(_as_list(table["old"]), _as_list(table["new"]), strict=True)
    return Mutant(
        lecture,
        name=path.stem,
        mistake=table["mistake"],
        edited_file=table["edits"],
        replacements=tuple(replacements),
        caught_by=tuple(_as_list(table["caught_by"])),
        reason=table["reason"],
        seed=table.get("seed", 1),
    )


def _find_problem(table: dict[str, Any]) -> str | None:
    known_keys = (*_REQUIRED_KEYS, "seed")
    for key in table:
        if key not in known_keys:
            return f"the mutant has the unknown key {key!r}{format_suggestion(key, known_keys)}"
    if missing_keys := [key for key in _REQUIRED_KEYS if key not in table]:
        return f"the mutant lacks {listed(map(repr, missing_keys))}"

    for key in ("mistake", "reason"):
        if not isinstance(table[key], str):
            return f"{key} must be a text"
    for key in ("old", "new", "caught_by"):
        if not all(isinstance(item, str) for item in _as_list(table[key])):
            return f"{key} must be a text, or a list of texts"
    if len(_as_list(table["old"])) != len(_as_list(table["new"])):
        return "old and new must have the same number of texts"
    if table["edits"] not in ("template", "solution"):
        return "edits must be template or solution"
    if not isinstance(table.get("seed", 1), int):
        return "seed must be an integer"
    return None


def _as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [value]
