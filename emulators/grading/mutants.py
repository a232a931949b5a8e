"""Mutants: wrong solutions with which a suite is tested.

A mutant is the reference solution or the template with one small edit. It has to fail the cases
that are meant to catch it, and for the right reason. Each mutant is a TOML file in
``tests/mutants/lectureN``.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from emulators.base.clutter import find_paths
from emulators.base.errors import UsageError
from emulators.base.files import write_atomically
from emulators.base.input_limits import read_text, read_toml
from emulators.bootstrap.file_locations import PROVIDED_COURSE_DIR
from emulators.course.catalog import current_course
from emulators.grading.cases.case import Case
from emulators.grading.outcome import Outcome
from emulators.grading.submission import Submission
from emulators.grading.verdicts.single_case import grade_case
from emulators.grading.verdicts.verdict import Verdict

MUTANTS = Path(PROVIDED_COURSE_DIR, "tests", "mutants")
"""The folder with the mutants of the lectures that come with the framework."""
SOLUTIONS = Path(PROVIDED_COURSE_DIR, "tests", "solutions")
"""The folder with the reference solutions of these lectures."""
_REQUIRED_KEYS = {"mistake", "edits", "old", "new", "caught_by", "reason"}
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
    """A seed whose run is enough to show the mistake."""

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
                raise UsageError(f"mutant {self}: {old_text!r} is found {count} times in {source}")
            text = text.replace(old_text, new_text)
        folder.mkdir(parents=True, exist_ok=True)
        (folder / source.name).write_text(text, encoding="utf-8")
        return folder

    def is_caught(self, verdict: Verdict) -> bool:
        """Return whether a verdict is a failure for the reason that this mutant expects."""
        return verdict.outcome is Outcome.FAILED and self.reason in verdict.happened

    def find_misses(
        self, cases: Iterable[Case], folder: Path, seed: int, kind: type[Submission] = Submission
    ) -> list[Verdict]:
        """Test the mutant with one seed, and return the verdicts that fail to catch it.

        Only the cases in `caught_by` are used. `folder` is where `write` has put the mutant, and
        `kind` is the class of the submission that the cases receive.
        """
        submission = kind(self.lecture, folder, seeds=1, first=seed, in_turns=True, evidence=False)
        cases_by_name = {case.name: case for case in cases}
        verdicts = [grade_case(cases_by_name[name], submission) for name in self.caught_by]
        return [verdict for verdict in verdicts if not self.is_caught(verdict)]


def load_mutants(lecture: int | None = None, folder: Path | None = None) -> Iterator[Mutant]:
    """Yield the mutants of one lecture, or of all. Raises `UsageError` for an invalid file.

    `folder` replaces the course's ``tests/mutants``.
    """
    lectures = list(current_course()) if lecture is None else [lecture]
    for number in lectures:
        for path in find_paths(_find_lecture_folder(number, folder), "*.toml"):
            yield _read_mutant(number, path)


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


def _read_mutant(lecture: int, path: Path) -> Mutant:
    """Read the TOML file of a mutant. Raises `UsageError` if it has the wrong keys."""
    table = read_toml(path, "mutant")
    has_right_keys = set(table) - {"seed"} == _REQUIRED_KEYS
    if not has_right_keys or table["edits"] not in ("template", "solution"):
        raise UsageError(
            f"{path}: a mutant has {', '.join(sorted(_REQUIRED_KEYS))} and optionally a seed; "
            "edits must be template or solution"
        )
    replacements = zip(_as_list(table["old"]), _as_list(table["new"]), strict=True)
    return Mutant(
        lecture,
        name=path.stem,
        mistake=table["mistake"],
        edited_file=table["edits"],
        replacements=tuple(replacements),
        caught_by=tuple(table["caught_by"]),
        reason=table["reason"],
        seed=table.get("seed", 1),
    )


def _as_list(value: str | list[str]) -> list[str]:
    return [value] if isinstance(value, str) else value
