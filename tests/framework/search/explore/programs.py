"""Programs for the explorer: reference solutions, whole or with a planted mistake."""

from __future__ import annotations

from pathlib import Path

from emulators.execution.runs.run import EXERCISES
from emulators.teaching.grading.mutants import SOLUTIONS, load_mutants

DATA = Path(__file__).resolve().parent / "data"


def edited(text: str, *edits: tuple[str, str]) -> str:
    """Return a text with each old part, which is there once, replaced by a new one."""
    for old, new in edits:
        assert text.count(old) == 1, (old, text.count(old))
        text = text.replace(old, new)
    return text


def extended(
    folder: Path, lecture: int, data: str, *edits: tuple[str, str], home: Path = EXERCISES
) -> Path:
    """Write the file of a lecture with a file of `data` behind it, edited; return the folder."""
    name = f"exercise{lecture}.py"
    source = "".join(path.read_text(encoding="utf-8") for path in (home / name, DATA / data))
    (folder / name).write_text(edited(source, *edits), encoding="utf-8")
    return folder


def paxos(folder: Path, *edits: tuple[str, str]) -> Path:
    """Write `OneShot`, the solution of lecture 6 with one role a device; return the folder."""
    return extended(folder, 6, "paxos_roles.py", *edits, home=SOLUTIONS)


def mutant(folder: Path, lecture: int, name: str) -> Path:
    """Write a mutant of the suites; return the folder."""
    return next(mutant for mutant in load_mutants(lecture) if mutant.name == name).write(folder)


def talkers(folder: Path, *edits: tuple[str, str]) -> Path:
    """Write the multicasts of lecture 5 with an application that needs no thread."""
    return extended(folder, 5, "talkers.py", ("CONTENTS = 2", "CONTENTS = 1"), *edits)


def template(folder: Path, lecture: int, *edits: tuple[str, str]) -> Path:
    """Write an edited template; return the folder."""
    name = f"exercise{lecture}.py"
    source = (EXERCISES / name).read_text(encoding="utf-8")
    (folder / name).write_text(edited(source, *edits), encoding="utf-8")
    return folder
