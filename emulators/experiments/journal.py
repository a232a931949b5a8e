"""Journal: the finished runs of an experiment in a file, so that it can go on after a break.

The file is a cache. It counts only while no file that the runs have used has changed, and is
removed when the experiment is complete. Where it cannot be written, the experiment does without it.
"""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Iterator
from hashlib import sha256

import msgspec

from emulators.bootstrap.version import __version__
from emulators.course.used_files import FileUse, changed_paths
from emulators.experiments.jobs import CompletedSample
from emulators.experiments.plan import ExperimentPlan
from emulators.runs.config import exercise_file


class ExperimentJournal:
    """The journal of a plan, beside its first exercise file. A run lists the files new to it."""

    def __init__(self, plan: ExperimentPlan) -> None:
        question = repr([[point.arguments for point in plan.points], plan.seeds, plan.measures])
        folder = exercise_file(plan.points[0].config).parent / "__pycache__"
        self._path = folder / f"sweep-{_digest(question)}.jsonl"
        configs = [point.config for point in plan.points]  # with what their scenarios say
        self._heading = _digest(repr([__version__, sys.version, configs])).encode()
        self._uses: set[FileUse] = set()
        self.is_saved = self._has_runs = False

    def begin(self, anew: bool) -> list[CompletedSample]:
        """Return the runs that are finished already, unless all shall be done `anew`."""
        finished = [] if anew else [*self._read()]
        self._uses = {use for _, _, sample in finished for use in sample.uses}
        if not self._uses or changed_paths(self._uses):
            finished, self._uses = [], set()
        with contextlib.suppress(OSError):
            self._path.parent.mkdir(exist_ok=True)
            with self._path.open("ab" if finished else "wb") as file:
                file.write(b"\n" if finished else self._heading + b"\n")  # after half a line
            self.is_saved, self._has_runs = True, bool(finished)
        return finished

    def add(self, done: CompletedSample) -> None:
        """Note a finished run, unless its process has ended before it could name its files."""
        point, seed, sample = done
        new = sorted(set(sample.uses) - self._uses)
        try:
            if self.is_saved and sample.uses:
                line = msgspec.json.encode((point, seed, msgspec.structs.replace(sample, uses=new)))
                with self._path.open("ab") as file:
                    file.write(line + b"\n")
                self._uses.update(new)
                self._has_runs = True
        except UnicodeError:  # half a character in a message of the program: that run is done again
            pass
        except OSError:
            self.is_saved = False

    def end(self, is_needed: bool) -> None:
        """Remove the file, unless it has runs and `is_needed` to go on."""
        self.is_saved = self.is_saved and self._has_runs and is_needed
        if not self.is_saved:
            with contextlib.suppress(OSError):
                self._path.unlink()
                self._path.parent.rmdir()

    def _read(self) -> Iterator[CompletedSample]:
        with contextlib.suppress(OSError), self._path.open("rb") as file:
            if file.readline().strip() == self._heading:
                for line in file:
                    with contextlib.suppress(ValueError, msgspec.DecodeError):
                        yield msgspec.json.decode(line, type=CompletedSample)


def _digest(text: str) -> str:
    return sha256(text.encode(errors="replace")).hexdigest()[:16]
