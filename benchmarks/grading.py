"""What grading costs: each suite, one submission on several cores, and a whole class.

    python3 benchmarks grading

The suites grade the reference solutions, since a failing solution finishes sooner. The class
submits the solution of lecture 1 under many names. The cluster consists of two Dask workers on this
computer, and starting them is not timed.
"""

from __future__ import annotations

import contextlib
import logging
import time
from collections.abc import Iterator
from functools import partial

from benchmarks.support.command_line import make_parser
from benchmarks.support.installations import CURRENT, RUNNER, build_call_arguments
from benchmarks.support.measuring import Stopwatch, measure_rates
from benchmarks.support.paths import SOLUTIONS
from benchmarks.support.tables import print_rates, print_table
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.processes.child_process import available_cores
from emulators.teaching.classroom.batch.isolated_process import GradingJob, grade_in_parallel
from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.submission import Submission

CLASS_SIZE = 100
SUBMISSION_OPTIONS = {
    "solution of lecture 1": ["--lecture=1", f"--exercises={SOLUTIONS}"],
    "solution of lecture 4": ["--lecture=4", f"--exercises={SOLUTIONS}"],
    "solution of lecture 5": ["--lecture=5", f"--exercises={SOLUTIONS}"],
    "template of lecture 4": ["--lecture=4"],
}
"""The submissions that are graded on one core and on all, with their options for `grade`."""


def grade_reference(lecture: int) -> int:
    """Grade a lecture's reference solution in this process, and return the number of cases."""
    grader = Grader(load_cases(lecture), Submission(lecture, SOLUTIONS))
    verdicts = list(grader.grade_all())
    return len(verdicts)


def report_suites() -> None:
    """Print the CPU time of each lecture's suite, in a new process for each."""
    rows = []
    for lecture in list_lectures_with_suites():
        result = CURRENT.run(*build_call_arguments(grade_reference, lecture)).check()
        case_count = result.stdout.splitlines()[-1]
        title = BUILTIN_COURSE[lecture].title
        rows.append([f"{lecture}: {title}", case_count, f"{result.seconds:.1f} s"])
    print_table("Each suite on its reference solution", ["lecture", "cases", "CPU time"], rows)


def report_cores() -> None:
    """Print the wall-clock time and the CPU time of `grade` on one core and on all cores."""
    rows = []
    for name, options in SUBMISSION_OPTIONS.items():
        for cores in (1, available_cores()):
            with Stopwatch(time.perf_counter) as wall_clock:
                cpu_seconds = CURRENT.measure_seconds(RUNNER, "grade", *options, "--jobs", cores)
            rows.append([name, str(cores), f"{wall_clock.seconds:.1f} s", f"{cpu_seconds:.1f} s"])
    headers = ["submission", "cores", "wall-clock time", "CPU time"]
    print_table("One submission on one core and on all", headers, rows)


def grade_class(size: int, parallel_jobs: int, cluster_address: str = "") -> int:
    """Grade `size` copies of the solution of lecture 1, and return the number of results."""
    solution = SOLUTIONS / "exercise1.py"
    files = ((solution.name, solution.read_bytes()),)
    entries = [Entry(f"student{number}", files) for number in range(size)]
    jobs = [GradingJob(lecture=1, entry=entry, seeds=2) for entry in entries]
    records = list(grade_in_parallel(jobs, parallel_jobs, cluster_address))
    assert all(record.done for record in records)
    return len(records)


@contextlib.contextmanager
def start_local_cluster() -> Iterator[str]:
    """Start two Dask workers on this computer, and yield the address of their scheduler."""
    from distributed import LocalCluster

    cluster = LocalCluster(  # type: ignore[no-untyped-call]
        n_workers=2, threads_per_worker=1, dashboard_address=None, silence_logs=logging.CRITICAL
    )
    with cluster:
        address = cluster.scheduler_address
        # This makes the workers import the framework before anything is timed.
        grade_class(size=2, parallel_jobs=1, cluster_address=address)
        yield address


def report_class() -> None:
    """Print how many submissions of a class are graded per minute, locally and on a cluster."""
    with start_local_cluster() as address:
        workloads = {
            "one at a time": partial(grade_class, CLASS_SIZE, parallel_jobs=1),
            "two at a time": partial(grade_class, CLASS_SIZE, parallel_jobs=2),
            "cluster": partial(grade_class, CLASS_SIZE, parallel_jobs=2, cluster_address=address),
        }
        rates = measure_rates(workloads, turns=1, clock=time.perf_counter)
    rates_per_minute = {name: 60 * rate for name, rate in rates.items()}
    rows = {f"{CLASS_SIZE} submissions": rates_per_minute}
    print_rates("Submissions per minute", rows, baseline="one at a time")


def main() -> None:
    """Print all three tables."""
    CURRENT.write_bytecode()
    report_suites()
    report_cores()
    report_class()


if __name__ == "__main__":
    make_parser("grading", __doc__).parse_args()
    main()
