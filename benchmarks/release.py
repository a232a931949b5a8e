"""The commands that people wait for, `stress` and `grade`, compared with an earlier release.

The release comes from the history of this repository. Both versions attack the same Raft files, and
each grades its own reference solutions with its own suites. They run at the same time on one core,
so that a machine whose speed drifts slows both alike.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from benchmarks.support.command_line import make_parser, parse_positive_integer, run_main
from benchmarks.support.installations import CURRENT, RELEASE, RUNNER, Installation, install_release
from benchmarks.support.submissions import replace_once, write_submission
from benchmarks.support.tables import print_table
from emulators.support.base.files import temporary_folder
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites

RAFT_LECTURE = 18
WARM_UP_LECTURE = 7
"""The lecture with the shortest suite."""
_WAITING_CODE = "            self.handle(self.medium.wait_for_message())\n"
_POLLING_CODE = """\
            for message in self.medium.receive_all():
                self.handle(message)
            time.sleep(0.02)
"""


class CommandSeconds(NamedTuple):
    """The CPU time of the same command in the release and in this version."""

    release: float
    current: float


def run_side_by_side(release: Installation, *command: object) -> CommandSeconds:
    """Run a command in the release and in this version at once, on one core if possible."""
    release_process = release.start(RUNNER, *command, "--jobs", 1)
    current_process = CURRENT.start(RUNNER, *command, "--jobs", 1)
    release_process.pin_to_last_core()
    current_process.pin_to_last_core()
    release_result = release_process.wait()
    current_result = current_process.wait()
    return CommandSeconds(release_result.check().seconds, current_result.check().seconds)


def read_raft_variants(root: Path) -> dict[str, str]:
    """Return three Raft implementations from a source tree, by how their servers get messages."""
    reference = (root / "tests/solutions/exercise18.py").read_text(encoding="utf-8")
    polling_reference = replace_once(reference, _WAITING_CODE, _POLLING_CODE)
    polling_reference = replace_once(polling_reference, "import random", "import random, time")
    independent_file = root / "tests/framework/teaching/grading/strangers/exercise18.py"
    return {
        "waits for messages": reference,
        "polls every 20 ms": polling_reference,
        "polls every 50 ms, with an outbox": independent_file.read_text(encoding="utf-8"),
    }


def compare_stress(release: Installation, runs: int) -> None:
    """Print the runs per second of the whole command `stress`, for each Raft implementation."""
    rows = []
    with temporary_folder() as folder:
        options = ["--lecture", RAFT_LECTURE, "--algorithm", "Recovery", "--exercises", folder]
        for name, source in read_raft_variants(release.root).items():
            write_submission(RAFT_LECTURE, source, folder)
            run_side_by_side(release, "stress", *options, "--runs", 2)  # warms up the caches
            seconds = run_side_by_side(release, "stress", *options, "--runs", runs)
            rates = [f"{runs / seconds.release:.1f}", f"{runs / seconds.current:.1f}"]
            rows.append([name, *rates, f"{seconds.release / seconds.current:.2f}"])
    print_table("Runs of stress per second", ["a Raft that", RELEASE, CURRENT.name, "ratio"], rows)


def compare_grade(release: Installation, lectures: Sequence[int]) -> None:
    """Print the CPU time of `grade` on the reference solutions of these lectures."""

    def grade(lecture: int) -> CommandSeconds:
        options = ["--lecture", lecture, "--exercises", "tests/solutions"]
        return run_side_by_side(release, "grade", *options)

    grade(WARM_UP_LECTURE)
    times = {str(lecture): grade(lecture) for lecture in lectures}
    times["all"] = CommandSeconds(
        release=sum(seconds.release for seconds in times.values()),
        current=sum(seconds.current for seconds in times.values()),
    )
    rows = []
    for label, seconds in times.items():
        ratio = seconds.current / seconds.release
        rows.append([label, f"{seconds.release:.1f} s", f"{seconds.current:.1f} s", f"{ratio:.2f}"])
    print_table("CPU time of grade", ["lecture", RELEASE, CURRENT.name, "ratio"], rows)


def main(arguments: Sequence[str] = ()) -> None:
    """Print the comparisons that the arguments ask for. Raises `UsageError`."""
    graded_lectures = list_lectures_with_suites()
    parser = make_parser("release", __doc__)
    parser.add_argument("--only", choices=["stress", "grade"], help="only this command")
    parser.add_argument(
        "--runs", type=parse_positive_integer, default=300, help="runs of stress (300)"
    )
    parser.add_argument(
        "--lecture", type=int, action="append", choices=graded_lectures, help="grade only this one"
    )
    options = parser.parse_args(arguments)
    CURRENT.write_bytecode()
    with install_release() as release:
        if release is None:
            return
        if options.only != "grade":
            compare_stress(release, options.runs)
        if options.only != "stress":
            compare_grade(release, options.lecture or graded_lectures)


if __name__ == "__main__":
    run_main(main)
