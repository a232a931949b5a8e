"""The paths of a gradebook and its files, chosen so that no other grades are overwritten."""

from __future__ import annotations

import contextlib
import hashlib
import itertools
import json
import re
import shutil
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from emulators.errors import UsageError
from emulators.files import write_whole
from emulators.grading.gradebook.table import BEFORE_CASES, read_gradebook
from emulators.grading.suites import Case

_WRITTEN = ".gradebooks"
"""The file among the results that has the hash of each gradebook that was written from them."""


@dataclass(frozen=True)
class Places:
    """The gradebook, the folder of results, the instructor's page and the file of decisions."""

    gradebook: Path
    results: Path
    overview: Path
    decisions: Path

    def keep_copy(self, submissions: Collection[str]) -> str:
        """Copy a gradebook that has what the next one would lack; return a sentence about it."""
        rows = read_gradebook(self.gradebook)
        there = {name.strip().lstrip("'") for name in submissions}  # a quote keeps off formulas
        gone = [row for row in rows if row["submission"].lstrip("'") not in there]
        known = self._written()
        is_foreign = not rows and self.gradebook.is_file() and self.gradebook.stat().st_size > 0
        if not (gone or is_foreign or (rows and known and _digest(self.gradebook) not in known)):
            return ""
        copies = (_renamed(self.gradebook, f"before{number}") for number in itertools.count(1))
        copy = next(path for path in copies if not path.exists())
        try:
            shutil.copyfile(self.gradebook, copy)
        except OSError as error:
            raise UsageError(f"cannot write {copy}: {error.strerror}") from None
        if is_foreign:
            return f"{self.gradebook} was another file than a gradebook: kept as {copy}"
        if gone:
            return f"{self.gradebook} had {len(gone)} who are not in this download: kept as {copy}"
        return f"{self.gradebook} was edited: kept as {copy}; write decisions in {self.decisions}"

    def remember(self) -> None:
        """Note what the gradebook is like now, to tell later whether somebody has edited it."""
        if self.gradebook.is_file():
            with contextlib.suppress(OSError):
                digests = dict.fromkeys([*self._written(), _digest(self.gradebook)])
                write_whole(self.results / _WRITTEN, "\n".join(digests).encode())

    def _written(self) -> list[str]:
        try:
            return (self.results / _WRITTEN).read_text("ascii", "replace").split()
        except OSError:
            return []


def places(
    lecture: int, cases: Sequence[Case], gradebook: Path | None, results: Path | None
) -> Places:
    """Return the places that were asked for, and the usual ones for all else.

    Where another lecture has a usual name, the number of this one is added to it. Raises
    `UsageError` if another lecture has a place that was asked for.
    """

    def free(asked: Path | None, usual: Path, other: Callable[[Path], str], option: str) -> Path:
        own = _renamed(usual, f"lecture{lecture}")
        path = asked or (own if own.exists() or other(usual) else usual)
        if whose := other(path):
            advice = f"{option} {_renamed(path, f'lecture{lecture}')}"
            raise UsageError(f"{path} has the grades of {whose}: name another, as in {advice}")
        return path

    if gradebook is not None and gradebook.is_dir():
        raise UsageError(f"--gradebook: {gradebook} is a folder")
    in_book = partial(_other_in_book, lecture, cases)
    book = free(gradebook, Path("grades.csv"), in_book, "--gradebook")
    in_folder = partial(_other_in_results, lecture)
    folder = free(results, book.with_suffix(".results"), in_folder, "--results")
    stem = book if results and (book.suffix or not folder.stem) else folder
    return Places(book, folder, stem.with_suffix(".html"), stem.with_suffix(".toml"))


def _renamed(path: Path, addition: str) -> Path:
    return path.with_name(f"{path.stem}-{addition}{path.suffix}")


def _other_in_book(lecture: int, cases: Sequence[Case], path: Path) -> str:
    """Return in words which other lecture a gradebook is for, or an empty text."""
    rows = read_gradebook(path)
    numbers = (re.match(r"\d+", row.get("lecture", "")) for row in rows)
    if told := next(filter(None, numbers), None):
        return "" if told[0] == str(lecture) else f"lecture {told[0]}"
    columns = set(rows[0]).difference(BEFORE_CASES) if rows else set()
    shared = columns.intersection(case.name.lower() for case in cases)
    return "another lecture" if 2 * len(shared) < min(len(columns), len(cases)) else ""


def _other_in_results(lecture: int, folder: Path) -> str:
    """Return in words which other lecture a folder of results is for, or an empty text."""
    told = []
    for file in folder.glob("*.json") if folder.is_dir() else ():
        with contextlib.suppress(OSError, ValueError, LookupError, TypeError):
            told.append(json.loads(file.read_bytes())["lecture"])
        if lecture in told:
            return ""
    return f"lecture {told[0]}" if told else ""


def _digest(file: Path) -> str:
    return hashlib.sha256(file.read_bytes()).hexdigest()[:16]
