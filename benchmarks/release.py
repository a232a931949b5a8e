"""What people wait for, side by side with a release: short hostile runs, and `grade`.

    python3 benchmarks release

The release comes out of the history of this repository. Each side grades its own reference with its
own suite. Both have their bytecode from the second turn on, as an installed program has.
A ratio is the median of turns that follow each other: a machine's speed drifts.
"""

from __future__ import annotations

import io
import os
import resource
import subprocess
import sys
import tempfile
import zipfile
from pathlib import Path
from statistics import median

from benchmarks.measuring import ROOT, report

RELEASE = "791e26b"
DATA = ROOT / "benchmarks" / "data"
_IN_A_LIST = {"tuple(self.log[previous:])": "self.log[previous:]"}
ENTRIES = {
    "a tuple of named tuples": {},
    "a list of dataclasses": {**_IN_A_LIST, "class Entry(NamedTuple):": "@dataclass\nclass Entry:"},
    "a list of dictionaries": {
        **_IN_A_LIST,
        "Entry(self.term, command)": "{'term': self.term, 'command': list(command)}",
        "].term if": "]['term'] if",
        "entry.term": "entry['term']",
        "entry.command": "entry['command']",
    },
}
"""By what a message of Raft carries: the texts to replace in its file."""
_SOLVED = ("--exercises", "tests/solutions")
GRADED = {
    "lecture 1": (("--lecture", "1", *_SOLVED), 7, "1.5"),
    "lecture 4": (("--lecture", "4", *_SOLVED), 3, "1.5"),
    "lecture 5": (("--lecture", "5", *_SOLVED), 3, "1.5"),
    "lecture 4, untouched": (("--lecture", "4"), 3, "5"),
}
"""By name: the options of `grade`, the number of turns, and the goal."""


class Side:
    """The framework in a folder. Its bytecode goes to the folder `scratch`."""

    def __init__(self, root: Path, scratch: Path) -> None:
        self._root, self._scratch = root, scratch

    def python(self, *arguments: object) -> str:
        """Run Python in the folder; return what it prints."""
        own = {"PYTHONPATH": str(self._root), "PYTHONHASHSEED": "0", "PYTHONDONTWRITEBYTECODE": ""}
        return subprocess.run(
            [sys.executable, *map(str, arguments)],
            cwd=self._root,
            env={**os.environ, **own, "PYTHONPYCACHEPREFIX": str(self._scratch / "bytecode")},
            stdout=subprocess.PIPE,
            text=True,
            check=True,
        ).stdout

    def hostile(self, measure: str, folder: Path) -> str:
        """Return a measure of many runs of the Raft in a folder."""
        return self.python(DATA / "hostile_runs.py", measure, folder)

    def seconds(self, *arguments: object) -> float:
        """Run Python in the folder; return its processor time, with that of its workers."""
        before = _time_of_children()
        self.python(*arguments)
        return _time_of_children() - before

    def grade(self, *options: str) -> float:
        """Return the processor time of `grade`."""
        return self.seconds("exercise_runner.py", "grade", *options)


def _time_of_children() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def measure_hostile_runs(release: Side, today: Side, folder: Path) -> None:
    """Measure the runs of Raft, and print."""
    rows = []
    for name, changes in ENTRIES.items():
        text = (DATA / "raft.py").read_text(encoding="utf-8")
        for old, new in changes.items():
            text = text.replace(old, new)
        (folder / "demo.py").write_text(text, encoding="utf-8")
        is_same = release.hostile("record", folder) == today.hostile("record", folder)
        turns = [
            [float(side.hostile("time", folder)) for side in (release, today)] for _ in range(9)
        ]
        then, now = map(median, zip(*turns, strict=True))
        ratio = median(ours / theirs for theirs, ours in turns)
        share = float(today.hostile("share", folder))
        speeds = f"{then:,.0f}", f"{now:,.0f}", f"{ratio:.2f}", "2"
        rows.append([name, *speeds, f"{share:.0%}", "the same" if is_same else "DIFFERENT"])
    heads = ["entries", RELEASE, "today", "ratio", "bar", "the Raft's share", "recordings"]
    report("Messages a second in short hostile runs with properties", heads, rows)


def measure_grade(release: Side, today: Side) -> None:
    """Measure `grade`, and print."""
    rows = []
    for name, (options, goes, bar) in GRADED.items():
        turns = [
            (today.grade(*options, "--jobs", "1"), release.grade(*options), today.grade(*options))
            for _ in range(goes)
        ]
        cells = [
            f"{median(turn[side] for turn in turns):.1f} s: "
            f"{median(turn[1] / turn[side] for turn in turns):.2f}"
            for side in (0, 2)
        ]
        rows.append([name, f"{median(turn[1] for turn in turns):.1f} s", *cells, bar])
    heads = ["", RELEASE, "today on one core: ratio", "on all cores: ratio", "bar"]
    report("Processor time of grade", heads, rows)


def unpack_release(folder: Path, release: str = RELEASE) -> bool:
    """Write the files of a release into a folder, or say why not; return whether it is there."""
    archive = subprocess.run(
        ["git", "archive", "--format=zip", release], cwd=ROOT, capture_output=True, check=False
    )
    if archive.returncode:
        print(f"\nThe release {release} is not here: clone the repository with its history.")
        return False
    zipfile.ZipFile(io.BytesIO(archive.stdout)).extractall(folder)
    return True


def main() -> None:
    """Measure and print."""
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        if not unpack_release(scratch / RELEASE):
            return
        release, today = Side(scratch / RELEASE, scratch), Side(ROOT, scratch)
        measure_hostile_runs(release, today, scratch)
        measure_grade(release, today)


if __name__ == "__main__":
    main()
