"""How long it takes to grade a beginner's endless loop or flood, compared with a correct solution.

The programs are in data/runaways.toml. This version and two earlier releases each run `grade --jobs
1` on a program and on the reference solution. The figures are ratios of CPU time.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import NamedTuple

from benchmarks.support.command_line import make_parser, run_main
from benchmarks.support.installations import CURRENT, RUNNER, Installation, install_release
from benchmarks.support.paths import DATA, SOLUTIONS
from benchmarks.support.submissions import replace_once, write_submission
from benchmarks.support.tables import print_table
from emulators.support.base.files import temporary_folder
from emulators.support.base.input_limits import read_toml

RELEASES = ("6409a664", "ea6a4343")
"""The commits of releases 1.4 and 1.5."""


class Runaway(NamedTuple):
    """The reference solution of a lecture, with the text `old` replaced by `new`."""

    lecture: int
    algorithm: str
    old: str
    new: str

    def write(self, folder: Path) -> None:
        """Write the program into a folder, as a submission. Raises `UsageError`."""
        reference = (SOLUTIONS / f"exercise{self.lecture}.py").read_text(encoding="utf-8")
        write_submission(self.lecture, replace_once(reference, self.old, self.new), folder)


class TimedGrade(NamedTuple):
    """The CPU time that `grade` took, and the outcome of each case."""

    seconds: float
    outcomes: list[str]


def load_runaways() -> dict[str, Runaway]:
    """Return the programs of data/runaways.toml by name."""
    entries = read_toml(DATA / "runaways.toml", "file of programs")
    return {name: Runaway(**entry) for name, entry in entries.items()}


def grade(installation: Installation, folder: Path, *options: str) -> TimedGrade:
    """Run `grade` with these options on the submission in a folder."""
    with temporary_folder() as recordings:
        folders = ["--exercises", folder, "--record", recordings]
        result = installation.run(RUNNER, "grade", *options, *folders, "--jobs=1", "--json")
    cases = json.loads(result.stdout)["cases"]
    return TimedGrade(result.seconds, [case["outcome"] for case in cases])


@cache
def grade_reference(installation: Installation, *options: str) -> TimedGrade:
    """Run `grade` with these options on the reference solution."""
    return grade(installation, SOLUTIONS, *options)


def measure_runaway(installation: Installation, runaway: Runaway, *, whole: bool) -> list[str]:
    """Grade a program, and return two table cells: its relative time, and its passed cases.

    With `whole`, all algorithms of the lecture are graded, and not just the faulty one.
    """
    options = [f"--lecture={runaway.lecture}"]
    if not whole:
        options.append(f"--algorithm={runaway.algorithm}")
    reference = grade_reference(installation, *options)
    if "passed" not in reference.outcomes:
        return ["cannot run it", ""]  # The solution needs a newer template than the release has.
    with temporary_folder() as folder:
        runaway.write(folder)
        seconds, outcomes = grade(installation, folder, *options)
    ratio = seconds / reference.seconds
    return [f"{ratio:.1f} ({seconds:.1f} s)", f"{outcomes.count('passed')} of {len(outcomes)}"]


def report_runaways(
    installations: Sequence[Installation], runaways: Mapping[str, Runaway], *, whole: bool
) -> None:
    """Print a table with a row for each program, and two columns for each installation."""
    headers = ["program", "lecture"]
    for installation in installations:
        headers += [installation.name, "cases passed"]
    rows = []
    for name, runaway in runaways.items():
        row = [name.replace("_", " "), str(runaway.lecture)]
        for installation in installations:
            row += measure_runaway(installation, runaway, whole=whole)
        rows.append(row)
    print_table("CPU time of grade / time for the reference solution", headers, rows)


def main(arguments: Sequence[str] = ()) -> None:
    """Grade the programs that the arguments name, or all of them. Raises `UsageError`."""
    runaways = load_runaways()
    parser = make_parser("runaways", __doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help="only these programs")
    parser.add_argument("--whole", action="store_true", help="grade all algorithms of a lecture")
    parser.add_argument("--today", action="store_true", help="leave out the releases")
    options = parser.parse_args(arguments)
    for name in options.names:
        if name not in runaways:
            parser.error(f"no program {name!r}; there are {', '.join(runaways)}")
    if options.names:
        runaways = {name: runaways[name] for name in options.names}

    CURRENT.write_bytecode()
    commits = () if options.today else RELEASES
    with contextlib.ExitStack() as stack:
        releases = [stack.enter_context(install_release(commit)) for commit in commits]
        installations = [*filter(None, releases), CURRENT]
        report_runaways(installations, runaways, whole=options.whole)


if __name__ == "__main__":
    run_main(main)
