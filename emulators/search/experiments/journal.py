"""Saves the finished runs of an experiment, so that it can resume after an interruption.

The journal is only a cache. It is valid as long as none of the files that the runs used has
changed, and it is removed when the experiment is complete. If it cannot be written, the experiment
continues without it.

The first line is a hash of the versions and the run configurations. Every other line is one run in
JSON, which lists only those used files that no earlier line has.
"""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Iterator
from hashlib import sha256

import msgspec

from emulators.execution.course.used_files import FileUse, changed_paths
from emulators.execution.runs.config import exercise_file
from emulators.search.experiments.jobs import CompletedSample
from emulators.search.experiments.plan import ExperimentPlan
from emulators.support.bootstrap.version import __version__


class ExperimentJournal:
    """The journal of a plan, stored in the ``__pycache__`` next to its first exercise file.

    `is_saved` says whether the file is being written or, after `end`, whether it was kept.
    """

    def __init__(self, plan: ExperimentPlan) -> None:
        arguments = [point.arguments for point in plan.points]
        plan_hash = _short_hash(repr([arguments, plan.seeds, plan.measures]))
        folder = exercise_file(plan.points[0].config).parent / "__pycache__"
        self._path = folder / f"sweep-{plan_hash}.jsonl"
        # Unlike the arguments, the configurations include the contents of scenario files.
        configs = [point.config for point in plan.points]
        self._header = _short_hash(repr([__version__, sys.version, configs])).encode()
        self._recorded_uses: set[FileUse] = set()
        self._has_runs = False
        self.is_saved = False

    def begin(self, anew: bool) -> list[CompletedSample]:
        """Prepare the file for appending, and return the runs that an earlier attempt has saved.

        These runs are discarded if `anew` is true, or if a file that they used has changed.
        """
        finished_runs = [] if anew else list(self._read_runs())
        self._recorded_uses = {use for _, _, sample in finished_runs for use in sample.uses}
        if not self._recorded_uses or changed_paths(self._recorded_uses):
            finished_runs = []
            self._recorded_uses = set()
        with contextlib.suppress(OSError):
            self._path.parent.mkdir(exist_ok=True)
            if finished_runs:
                self._append(b"\n")  # The interruption may have left half a line.
            else:
                self._path.write_bytes(self._header + b"\n")
            self.is_saved = True
            self._has_runs = bool(finished_runs)
        return finished_runs

    def add(self, done: CompletedSample) -> None:
        """Append a finished run, with the files that it used and that no earlier run has listed.

        A run without any used files is skipped: its worker died before it could report them. If the
        journal cannot be written, `is_saved` becomes false and later runs are skipped too.
        """
        point_index, seed, sample = done
        if not self.is_saved or not sample.uses:
            return
        new_uses = sorted(set(sample.uses) - self._recorded_uses)
        entry = (point_index, seed, msgspec.structs.replace(sample, uses=new_uses))
        try:
            self._append(msgspec.json.encode(entry) + b"\n")
        except UnicodeError:
            pass  # The program's message has a lone surrogate. This run is repeated on resuming.
        except OSError:
            self.is_saved = False
        else:
            self._recorded_uses.update(new_uses)
            self._has_runs = True

    def end(self, is_needed: bool) -> None:
        """Keep the file if it has runs and `is_needed` for resuming, and otherwise remove it.

        Afterward, `is_saved` says whether the file was kept.
        """
        is_worth_keeping = self._has_runs and is_needed
        self.is_saved = self.is_saved and is_worth_keeping
        if not self.is_saved:
            with contextlib.suppress(OSError):
                self._path.unlink()
                self._path.parent.rmdir()  # This fails unless the folder is empty.

    def _append(self, data: bytes) -> None:
        with self._path.open("ab") as file:
            file.write(data)

    def _read_runs(self) -> Iterator[CompletedSample]:
        """Yield the saved runs if the header still matches. Damaged lines are skipped."""
        with contextlib.suppress(OSError), self._path.open("rb") as file:
            if file.readline().strip() != self._header:
                return
            for line in file:
                with contextlib.suppress(ValueError, msgspec.DecodeError):
                    yield msgspec.json.decode(line, type=CompletedSample)


def _short_hash(text: str) -> str:
    return sha256(text.encode(errors="replace")).hexdigest()[:16]
