"""Short recordings of everything that can be run: each class of each lecture, both networks."""

from __future__ import annotations

import contextlib
import io
import re
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from emulators.engine.inspection.device_classes import find_algorithms
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.runs.run import RunConfig, prepared
from emulators.support.base.old_rules import OLD_RULE_KEYS
from tests.framework.command_line import ROOT
from tests.untouched import find_changed_exercises

FOLDERS = {"template": ROOT / "exercises", "solution": ROOT / "tests" / "solutions"}
DEVICES = 6


class Case(NamedTuple):
    """One class of one exercise file in one type of network."""

    folder: str
    lecture: int
    algorithm: str
    network: str

    def __str__(self) -> str:
        return "-".join(map(str, self))

    def config(self, scratch: Path, seed: int = 7) -> RunConfig:
        """Return a short run of it; what it writes goes to `scratch`."""
        books = {"NUMBER_OF_BOOKS": 2, "BOOKS_FOLDER": str(books_in(scratch))}
        return RunConfig(
            self.lecture,
            self.algorithm,
            self.network,
            DEVICES,
            seed,
            FOLDERS[self.folder],
            max_rounds=30 if self.network == "sync" else None,
            max_time=3.0 if self.network == "async" else None,
            max_messages=500,
            settings={**books, "RESULTS_FOLDER": str(scratch / "results")}
            if self.lecture == 9
            else {},
        )


def books_in(scratch: Path) -> Path:
    """Return a folder with two small books."""
    folder = scratch / "books"
    if not folder.is_dir():
        folder.mkdir()
        for name in ("one", "two"):
            (folder / f"{name}.txt").write_text(f"the words of book {name}\n" * 9)
    return folder


def cases() -> Iterator[Case]:
    """Return everything that can be run, but for exercises that a student has changed."""
    lectures = [
        lecture
        for lecture in BUILTIN_COURSE.values()
        if f"{lecture.file}.py" not in find_changed_exercises()
    ]
    for folder, path in FOLDERS.items():
        for lecture in lectures:
            file = path / f"{lecture.file}.py"
            for algorithm in find_algorithms(file) if file.is_file() else ():
                declared = lecture.algorithms.get(algorithm)
                if declared and declared.only_extended:
                    continue
                for network in ("sync", "async"):
                    yield Case(folder, lecture.number, algorithm, network)


def main_cases() -> list[Case]:
    """Return the main class of each lecture, in both networks."""
    first = {}
    for case in cases():
        name = next(iter(BUILTIN_COURSE[case.lecture].fixed_size_algorithms), case.algorithm)
        first.setdefault((case.lecture, case.network), case._replace(algorithm=name))
    return list(first.values())


def record(config: RunConfig, file: Path) -> bytes:
    """Run and record; return the recording."""
    nowhere = io.StringIO()
    with (
        contextlib.redirect_stdout(nowhere),
        contextlib.redirect_stderr(nowhere),
        prepared(config, quiet=True, record=file) as made,
    ):
        made.go()
    return file.read_bytes()


def as_old_recording(content: bytes) -> bytes:
    """Return a recording without the keys that name its release and its rules."""
    rules = rb',"(%s)":true(?=[,}])' % "|".join(OLD_RULE_KEYS).encode()
    return re.sub(rb',"release":"[^"]*"|' + rules, b"", content)
