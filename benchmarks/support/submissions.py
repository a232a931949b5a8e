"""Builds the programs that the benchmarks grade, by editing correct solutions."""

from __future__ import annotations

from pathlib import Path

from emulators.engine.options.values import ensure_list
from emulators.execution.course.catalog import current_course
from emulators.support.base.errors import UsageError
from emulators.support.base.input_limits import read_text, read_toml

_REQUIRED_KEYS = ("task", "old", "new")


def replace_once(source: str, old: str, new: str) -> str:
    """Replace `old` with `new` in a program. Raises `UsageError` unless it occurs exactly once."""
    count = source.count(old)
    if count != 1:
        raise UsageError(f"{old!r} is found {count} times")
    return source.replace(old, new)


def read_edited_solution(solution: Path, edits_file: Path) -> str:
    """Return the source of a solution after the edits of a TOML file. Raises `UsageError`.

    The file's keys `old` and `new` hold either one text each, or two lists of the same length.
    """
    edits = read_toml(edits_file, "mistake")
    for key in _REQUIRED_KEYS:
        if key not in edits:
            raise UsageError(f"{edits_file} has no {key}")
    source = read_text(solution, "solution")
    try:
        for old, new in zip(ensure_list(edits["old"]), ensure_list(edits["new"]), strict=True):
            source = replace_once(source, old, new)
    except UsageError as error:
        raise UsageError(f"{edits_file}: {error}") from None
    return source


def write_submission(lecture: int, source: str, folder: Path) -> Path:
    """Write a program into a folder as the exercise file of a lecture, and return that file."""
    folder.mkdir(parents=True, exist_ok=True)
    file = folder / current_course().solution_path(lecture).name
    file.write_text(source, encoding="utf-8")
    return file


def strip_subtask(task: str) -> str:
    """Return the number of the whole task: ``4`` for ``4``, ``4.2`` and ``4b``."""
    number, _, _ = task.partition(".")
    return number.rstrip("abcdefgh")
