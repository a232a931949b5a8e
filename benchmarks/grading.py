"""What grading costs: one submission on one core and on all; a class on one, two, and a cluster.

    python3 benchmarks grading

The suites grade the reference solutions, since a failing one finishes sooner. The class submits one
solution of lecture 1 under many names. The cluster is two Dask workers on this machine; starting
them is not counted.
"""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
import time
from collections.abc import Iterator

from benchmarks.measuring import ROOT, Candidate, in_process, rates, report, table
from emulators.course.catalog import BUILTIN_COURSE
from emulators.grading.batch.isolated_process import GradingJob, grade_in_parallel
from emulators.grading.batch.submitted_files import Entry
from emulators.grading.cases.suite_files import list_lectures_with_suites
from emulators.processes.child_process import available_cores

SOLUTIONS = ROOT / "tests" / "solutions"
BAR = 20.0
SUBMISSIONS = 100


def suite_seconds(lecture: int) -> tuple[float, int]:
    """Return the processor time of a suite on the reference solution, and the number of cases."""
    measured = in_process("benchmarks.grading", lecture)
    return measured.seconds, int(measured.output.split()[-1])


def judge_here(lecture: int) -> int:
    """Judge the reference solution in this process; return the number of cases."""
    from emulators.grading.cases.suites import load_cases
    from emulators.grading.grader import Grader
    from emulators.grading.submission import Submission

    return len(list(Grader(load_cases(lecture), Submission(lecture, SOLUTIONS)).grade_all()))


def jobs(count: int, lecture: int = 1, seeds: int | None = 2) -> list[GradingJob]:
    """Return a class that hands in the reference solution `count` times."""
    file = f"{BUILTIN_COURSE[lecture].file}.py"
    data = (SOLUTIONS / file).read_bytes()
    return [GradingJob(lecture, Entry(f"student{n}", ((file, data),)), seeds) for n in range(count)]


def a_class(count: int, at_a_time: int, cluster: str = "") -> Candidate:
    """Return the grading of a class."""

    def candidate() -> int:
        records = list(grade_in_parallel(jobs(count), at_a_time, cluster))
        assert all(record.done for record in records)
        return len(records)

    return candidate


@contextlib.contextmanager
def two_workers() -> Iterator[str]:
    """Give the address of a cluster of two workers on this machine."""
    from distributed import LocalCluster

    with LocalCluster(
        n_workers=2, threads_per_worker=1, dashboard_address=None, silence_logs=50
    ) as cluster:
        list(
            grade_in_parallel(jobs(2), 1, cluster.scheduler_address)
        )  # the workers import the framework
        yield cluster.scheduler_address


def measure_suites() -> None:
    """Measure the suite of each lecture, and print."""
    rows = []
    for lecture in list_lectures_with_suites():
        seconds, cases = suite_seconds(lecture)
        title = f"{lecture}: {BUILTIN_COURSE[lecture].title}"
        rows.append([title, str(cases), f"{seconds:.1f} s", f"{BAR:g} s"])
    heads = ["lecture", "cases", "processor time", "goal"]
    report("The suite of each lecture on one submission", heads, rows)


def command_seconds(*options: object) -> tuple[float, float]:
    """Return the real time of `grade`, and the processor time of all its processes."""
    command = [sys.executable, "exercise_runner.py", "grade", *map(str, options)]
    began, before = time.perf_counter(), sum(os.times()[2:4])
    subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.DEVNULL)
    return time.perf_counter() - began, sum(os.times()[2:4]) - before


def measure_cores() -> None:
    """Measure one submission on one core and on all, and print."""
    submissions = {
        **{f"solution of lecture {n}": (n, "--exercises", SOLUTIONS) for n in (1, 4, 5)},
        "untouched lecture 4": (4,),
    }
    rows = []
    for name, options in submissions.items():
        alone, together = (
            command_seconds("--lecture", *options, "--jobs", n) for n in (1, available_cores())
        )
        seconds = (alone[0], together[0], alone[1], together[1])
        rows.append([name, *(f"{part:.1f} s" for part in seconds)])
    heads = ["submission", "real, one", "real, all", "processor, one", "processor, all"]
    report(f"One submission on one core, and on all {available_cores()}", heads, rows)


def measure_class() -> None:
    """Measure a class, and print."""
    with two_workers() as address:
        candidates = {
            "one at a time": a_class(SUBMISSIONS, 1),
            "two at a time": a_class(SUBMISSIONS, 2),
            "two workers": a_class(SUBMISSIONS, 2, address),
        }
        found = rates(candidates, goes=1, clock=time.perf_counter)
    a_minute = {name: 60 * rate for name, rate in found.items()}
    table(
        "Submissions per minute",
        {f"{SUBMISSIONS} submissions": a_minute},
        "one at a time",
        {f"{SUBMISSIONS} submissions": "1.7, and the cluster within 15 % of it"},
    )


def main() -> None:
    """Measure and print."""
    measure_suites()
    measure_cores()
    measure_class()


if __name__ == "__main__":
    if sys.argv[1:]:
        print(judge_here(int(sys.argv[1])))
    else:
        main()
