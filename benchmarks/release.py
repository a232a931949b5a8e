"""What people wait for, side by side with a release: `stress` on Raft, and `grade`.

    python -m benchmarks.release [--only stress|grade] [--runs N] [--lecture N]

The release comes out of the history of this repository. Both sides attack the same files; each
grades its own references with its own suites. They work at the same time on one core, so that a
machine whose speed drifts slows both alike. Both have their bytecode, as an installed program has.
"""

from __future__ import annotations

import argparse
import io
import os
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Sequence
from pathlib import Path

from benchmarks.measuring import ROOT, report
from emulators.course.catalog import BUILTIN_COURSE

RELEASE = "7d95332b"
DATA = ROOT / "benchmarks" / "data"
_REFERENCE = "tests/solutions/exercise18.py"
_WAITS = "            self.handle(self.medium.wait_for_message())\n"
_POLLS = """\
            for message in self.medium.receive_all():
                self.handle(message)
            time.sleep(0.02)
"""
RAFTS = {
    "waits for messages": (_REFERENCE, {}),
    "polls every 20 ms": (_REFERENCE, {_WAITS: _POLLS, "import random": "import random, time"}),
    "polls every 50 ms, with an outbox": ("tests/framework/grading/strangers/exercise18.py", {}),
}
"""By how a server gets its messages: a file of the release, and the texts to replace in it."""
GOALS = {"all": "1.2"}
"""The most processor time of `grade`, as a share of that of the release."""


class Side:
    """The framework in a folder. Its bytecode goes to the folder `scratch`."""

    def __init__(self, root: Path, scratch: Path) -> None:
        self.root, self._scratch = root, scratch

    def start(
        self, *arguments: object, output: int = subprocess.DEVNULL, errors: int | None = None
    ) -> subprocess.Popen[str]:
        """Start Python in the folder."""
        own = {"PYTHONPATH": str(self.root), "PYTHONHASHSEED": "0", "PYTHONDONTWRITEBYTECODE": ""}
        return subprocess.Popen(
            [sys.executable, *map(str, arguments)],
            cwd=self.root,
            env={**os.environ, **own, "PYTHONPYCACHEPREFIX": str(self._scratch / "bytecode")},
            stdout=output,
            stderr=errors,
            text=True,
        )

    def python(self, *arguments: object) -> str:
        """Run Python in the folder; return what it prints."""
        process = self.start(*arguments, output=subprocess.PIPE)
        printed, _ = process.communicate()
        if process.returncode:
            raise subprocess.CalledProcessError(process.returncode, process.args)
        return printed

    def seconds(self, *arguments: object) -> float:
        """Run Python in the folder; return its processor time, with that of its workers."""
        return seconds_of(self.start(*arguments))


def seconds_of(process: subprocess.Popen[str]) -> float:
    """Wait for a process, and return its processor time. Raises an error if it fails."""
    _, status, used = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode:
        raise subprocess.CalledProcessError(process.returncode, process.args)
    return used.ru_utime + used.ru_stime


def side_by_side(sides: Sequence[Side], *command: object) -> list[float]:
    """Do a command on all sides at once, on one core if possible; return their processor times."""
    processes = [side.start("exercise_runner.py", *command, "--jobs", 1) for side in sides]
    if sys.platform == "linux":
        for process in processes:
            os.sched_setaffinity(process.pid, {max(os.sched_getaffinity(0))})
    return [*map(seconds_of, processes)]


def measure_stress(release: Side, today: Side, runs: int, folder: Path) -> None:
    """Measure the whole command `stress` on each Raft, and print."""
    command = "stress", "--lecture", 18, "--algorithm", "Recovery", "--exercises", folder
    rows = []
    for name, (file, changes) in RAFTS.items():
        text = (release.root / file).read_text(encoding="utf-8")
        for old, new in changes.items():
            assert text.count(old) == 1, old
            text = text.replace(old, new)
        (folder / "exercise18.py").write_text(text, encoding="utf-8")
        side_by_side((release, today), *command, "--runs", 2)
        then, now = side_by_side((release, today), *command, "--runs", runs)
        rows.append([name, f"{runs / then:.1f}", f"{runs / now:.1f}", f"{then / now:.2f}"])
    report("Runs of stress per second", ["a Raft that", RELEASE, "today", "ratio"], rows)


def measure_grade(release: Side, today: Side, lectures: Sequence[int]) -> None:
    """Measure `grade` on the references of some lectures, and print."""
    command = "grade", "--exercises", "tests/solutions", "--lecture"
    side_by_side((release, today), *command, 7)  # the shortest suite
    times = {f"lecture {n}": side_by_side((release, today), *command, n) for n in lectures}
    times["all"] = [*map(sum, zip(*times.values(), strict=True))]
    rows = [
        [name, f"{then:.1f} s", f"{now:.1f} s", f"{now / then:.2f}", GOALS.get(name, "")]
        for name, (then, now) in times.items()
    ]
    report("Processor time of grade", ["", RELEASE, "today", "ratio", "goal"], rows)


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


def main(arguments: Sequence[str] = ()) -> None:
    """Measure and print."""
    graded = [number for number in BUILTIN_COURSE if BUILTIN_COURSE.suite_path(number).is_file()]
    parser = argparse.ArgumentParser(description="stress and grade, side by side with a release")
    parser.add_argument("--only", choices=["stress", "grade"])
    parser.add_argument("--runs", type=int, default=300)
    parser.add_argument("--lecture", type=int, action="append", choices=graded)
    options = parser.parse_args(arguments)
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        if not unpack_release(scratch / RELEASE):
            return
        release, today = Side(scratch / RELEASE, scratch), Side(ROOT, scratch)
        for side in (release, today):
            side.seconds("-m", "compileall", "-q", "emulators", "lectures", "tests/lectures")
        if options.only != "grade":
            measure_stress(release, today, options.runs, scratch)
        if options.only != "stress":
            measure_grade(release, today, options.lecture or graded)


if __name__ == "__main__":
    main(sys.argv[1:])
