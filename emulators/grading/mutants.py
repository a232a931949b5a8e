"""Mutants: wrong solutions, each the reference solution or the template with one small edit.

A suite is tested with them: each fails in the cases meant for it, for a reason that is about its
mistake. They lie in tests/mutants, one TOML file each, in a folder per lecture.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from emulators.base.errors import UsageError
from emulators.base.files import write_atomically
from emulators.base.input_limits import read_text, read_toml
from emulators.bootstrap.file_locations import PROVIDED_COURSE_DIR
from emulators.course.catalog import current_course
from emulators.grading.grader import judged
from emulators.grading.outcome import Outcome
from emulators.grading.submission import Submission
from emulators.grading.suites import Case
from emulators.grading.verdict import Verdict

MUTANTS = Path(PROVIDED_COURSE_DIR, "tests", "mutants")
SOLUTIONS = Path(PROVIDED_COURSE_DIR, "tests", "solutions")
"""Those of the lectures that come with the framework."""
_KEYS = {"mistake", "edits", "old", "new", "caught_by", "reason"}
_SEED = re.compile(r"\nseed = \d+\s*\Z")


@dataclass(frozen=True)
class Mutant:
    """A solution with one mistake: the texts to replace, and the cases that must fail.

    `replaced` are pairs of an old and a new text. `edited` is ``template`` or ``solution``. Each
    case of `caught_by` fails, and what it says happened contains `reason`. The run of `seed` is
    enough for that.
    """

    lecture: int
    name: str
    mistake: str
    edited: str
    replaced: tuple[tuple[str, str], ...]
    caught_by: tuple[str, ...]
    reason: str
    seed: int = 1

    def __str__(self) -> str:
        return f"{self.lecture}-{self.name}"

    def write(self, folder: Path) -> Path:
        """Write the wrong solution as a submission into a folder; return the folder.

        Raises `UsageError` unless each old text is found exactly once.
        """
        course = current_course()
        source = (course.solution_path if self.edited == "solution" else course.template_path)(
            self.lecture
        )
        file = source.name
        text = read_text(source, self.edited)
        for old, new in self.replaced:
            if text.count(old) != 1:
                raise UsageError(
                    f"mutant {self}: {old!r} is found {text.count(old)} times in {source}"
                )
            text = text.replace(old, new)
        folder.mkdir(parents=True, exist_ok=True)
        (folder / file).write_text(text, encoding="utf-8")
        return folder

    def is_caught(self, verdict: Verdict) -> bool:
        """Return whether a verdict fails because of the mistake."""
        return verdict.outcome is Outcome.FAILED and self.reason in verdict.happened

    def missed(
        self, cases: Iterable[Case], folder: Path, seed: int, kind: type[Submission] = Submission
    ) -> list[Verdict]:
        """Return the verdicts that should have failed because of the mistake, but did not.

        The mutant was written to the folder; `kind` of submission is what the cases see.
        """
        once = kind(self.lecture, folder, seeds=1, first=seed, in_turns=True, evidence=False)
        by_name = {case.name: case for case in cases}
        verdicts = [judged(by_name[name], once) for name in self.caught_by]
        return [verdict for verdict in verdicts if not self.is_caught(verdict)]


def mutants(lecture: int | None = None, folder: Path | None = None) -> Iterator[Mutant]:
    """Return the mutants of a lecture, or of all. Raises `UsageError` for a damaged file."""
    for number in current_course() if lecture is None else [lecture]:
        for path in sorted(_folder(number, folder).glob("*.toml")):
            yield _read(number, path)


def _folder(lecture: int, above: Path | None) -> Path:
    return above / f"lecture{lecture}" if above else current_course().mutants_folder(lecture)


def _read(lecture: int, path: Path) -> Mutant:
    values = read_toml(path, "mutant")
    if set(values) - {"seed"} != _KEYS or values["edits"] not in ("template", "solution"):
        raise UsageError(
            f"{path}: a mutant has {', '.join(sorted(_KEYS))} and optionally a seed; edits must "
            "be template or solution"
        )
    return Mutant(
        lecture,
        path.stem,
        values["mistake"],
        values["edits"],
        tuple(zip(_several(values["old"]), _several(values["new"]), strict=True)),
        tuple(values["caught_by"]),
        values["reason"],
        values.get("seed", 1),
    )


def write_seed(mutant: Mutant, seed: int, folder: Path | None = None) -> None:
    """Write the seed that shows the mistake to the end of a mutant's file."""
    path = _folder(mutant.lecture, folder) / f"{mutant.name}.toml"
    text = _SEED.sub("", path.read_text(encoding="utf-8")).rstrip("\n")
    write_atomically(path, f"{text}\nseed = {seed}\n".encode())


def _several(value: str | list[str]) -> list[str]:
    return [value] if isinstance(value, str) else value
