"""Journal: the finished runs of an experiment in a file, so that it can go on after a break.

The file is a cache. It counts only while no file of the program has changed, and is removed when
the experiment is complete. Where it cannot be written, the experiment does without it.
"""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Iterator
from hashlib import sha256
from pathlib import Path

import msgspec

from emulators.check.property_files import reference_in
from emulators.course.catalog import current_course
from emulators.experiments.plan import Plan, first_of_each_program
from emulators.experiments.workers import Done
from emulators.runs.config import exercise_file
from emulators.start.version import __version__


class Journal:
    """The journal of a plan, beside its first exercise file. Its heading stands for the files."""

    def __init__(self, plan: Plan) -> None:
        question = repr([[point.words for point in plan.points], plan.seeds, plan.measures])
        folder = exercise_file(plan.points[0].config).parent / "__pycache__"
        self._path = folder / f"sweep-{_digest(question)}.jsonl"
        states = [(str(path.resolve()), _state(path)) for path in sorted({*_files(plan)})]
        self._heading = _digest(repr([__version__, sys.version, states])).encode()
        self.is_kept = self._has_runs = False

    def begin(self, anew: bool) -> list[Done]:
        """Return the runs that are finished already, unless all shall be done `anew`."""
        finished = [] if anew else [*self._read()]
        with contextlib.suppress(OSError):
            self._path.parent.mkdir(exist_ok=True)
            with self._path.open("ab" if finished else "wb") as file:
                file.write(b"\n" if finished else self._heading + b"\n")  # after half a line
            self.is_kept, self._has_runs = True, bool(finished)
        return finished

    def add(self, done: Done) -> None:
        """Note a finished run."""
        try:
            if self.is_kept:
                with self._path.open("ab") as file:
                    file.write(msgspec.json.encode(done) + b"\n")
                self._has_runs = True
        except UnicodeError:  # half a character in a message of the program: that run is done again
            pass
        except OSError:
            self.is_kept = False

    def end(self, is_needed: bool) -> None:
        """Remove the file, unless it has runs and `is_needed` to go on."""
        self.is_kept = self.is_kept and self._has_runs and is_needed
        if not self.is_kept:
            with contextlib.suppress(OSError):
                self._path.unlink()
                self._path.parent.rmdir()

    def _read(self) -> Iterator[Done]:
        with contextlib.suppress(OSError), self._path.open("rb") as file:
            if file.readline().strip() == self._heading:
                for line in file:
                    with contextlib.suppress(ValueError, msgspec.DecodeError):
                        yield msgspec.json.decode(line, type=Done)


def _files(plan: Plan) -> Iterator[Path]:
    """Return the files on which the runs may depend."""
    course = current_course()
    for config, *_ in first_of_each_program(plan.points).values():
        yield from exercise_file(config).parent.glob("*.py")
        if config.lecture in course and (declaration := course.declaration(config.lecture)):
            yield from declaration.rglob("*.py") if declaration.is_dir() else [declaration]
        checks = (name for text in config.checks for name in text.split(","))
        for reference in filter(None, map(reference_in, checks)):
            yield from reference.path.parent.glob("*.py")
    words = {word for point in plan.points for word in point.words}
    yield from (Path(word) for word in words if _state(Path(word)))


def _state(path: Path) -> tuple[int, int] | None:
    """Return the size of a file and the time of its last change; None if there is no such file."""
    with contextlib.suppress(OSError, ValueError):
        if path.is_file():
            return path.stat().st_size, path.stat().st_mtime_ns
    return None


def _digest(text: str) -> str:
    return sha256(text.encode(errors="replace")).hexdigest()[:16]
