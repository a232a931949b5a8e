"""The time from saving a file to the first verdict in the start window, compared with `grade`.

    python3 benchmarks start_window

For each of three lectures, the reference solution and one mutant are saved with a comment added.
The times are wall-clock times.
"""

from __future__ import annotations

import shutil
import time
from collections.abc import Callable
from pathlib import Path
from statistics import median

import psutil
from PyQt6.QtCore import QEventLoop, QTimer

from benchmarks.support.command_line import make_parser
from benchmarks.support.installations import CURRENT, RUNNER
from benchmarks.support.measuring import Stopwatch
from benchmarks.support.offscreen import offscreen_application
from benchmarks.support.tables import print_table
from emulators.execution.course.catalog import current_course
from emulators.support.base.files import temporary_folder
from emulators.teaching.grading.mutants import load_mutants
from emulators.ui.window.start.start_window import StartWindow
from emulators.ui.window.start.student_work import StudentWork, list_case_names

MUTANTS = {1: "stops_one_short", 12: "reply_is_not_passed_on", 18: "vote_counted_twice"}
"""The lectures to measure, each with the name of one of its mutants."""
TURNS = 3
MAX_GRADE_SECONDS = 15
"""Once `grade` has taken this long for a file, it is not repeated."""
_POLL_MS = 2
_IDLE_MS = 500


def time_grade(lecture: int, folder: Path) -> float:
    """Return the shortest wall-clock time of `grade` for the submission in a folder."""
    options = ["--lecture", lecture, "--exercises", folder, "--record", folder / "recordings"]
    durations: list[float] = []
    while len(durations) < TURNS and sum(durations) < MAX_GRADE_SECONDS:
        with Stopwatch(time.perf_counter) as stopwatch:
            CURRENT.run(RUNNER, "grade", *options)
        durations.append(stopwatch.seconds)
    return min(durations)


def _process_events_for(milliseconds: int) -> None:
    loop = QEventLoop()
    QTimer.singleShot(milliseconds, loop.quit)
    loop.exec()


def _wait_until(condition: Callable[[], object]) -> None:
    while not condition():
        _process_events_for(_POLL_MS)


def _sum_cpu_seconds_of_children() -> float:
    total = 0.0
    for child in psutil.Process().children(recursive=True):
        times = child.cpu_times()
        total += times.user + times.system
    return total


def _wait_until_children_are_idle() -> None:
    """Wait until the window's processes stop using CPU time, as they do while a student thinks."""
    previous_seconds = 0.0
    while True:
        _process_events_for(_IDLE_MS)
        seconds = _sum_cpu_seconds_of_children()
        if seconds == previous_seconds:
            return
        previous_seconds = seconds


def time_first_verdict(window: StartWindow, *, until_task_fails: bool = False) -> float:
    """Edit and save the window's file, and return the wall-clock seconds until the first verdict.

    The check is then stopped. With `until_task_fails`, it first runs until the task has failed.
    """
    work = window.work
    assert work is not None
    _wait_until_children_are_idle()
    # A new result of a case changes its entry in `origins`.
    previous_origins = work.origins.copy()
    with Stopwatch(time.perf_counter) as stopwatch:
        work.file.write_bytes(work.file.read_bytes() + b"# edited\n")
        _wait_until(lambda: window.checker.provisional_passes or work.origins != previous_origins)
    if until_task_fails:
        _wait_until(lambda: work.get_task_state(work.task) == "failed")
    window.checker.stop()
    return stopwatch.seconds


def _open_submission(window: StartWindow, lecture: int, folder: Path) -> StudentWork:
    """Open a lecture's exercise file from a folder, and return the window's model of that file."""
    window.set_file(folder / current_course().solution_path(lecture).name)
    assert window.work is not None
    return window.work


def time_reference(window: StartWindow, lecture: int, folder: Path) -> dict[str, float]:
    """Put the reference solution into a new folder. Return the seconds to a verdict, by label."""
    folder.mkdir()
    shutil.copy(current_course().solution_path(lecture), folder)
    work = _open_submission(window, lecture, folder)
    graded_tasks = [index for index, task in enumerate(work.outline.tasks) if task.cases]

    window.choose_task(graded_tasks[0])
    first_task_seconds = median(time_first_verdict(window) for _ in range(TURNS))
    slowest_seconds = first_task_seconds
    for index in graded_tasks[1:]:
        window.choose_task(index)
        slowest_seconds = max(slowest_seconds, time_first_verdict(window))
    return {"correct, first task": first_task_seconds, "correct, slowest task": slowest_seconds}


def time_mutant(window: StartWindow, lecture: int, folder: Path) -> dict[str, float]:
    """Put the lecture's mutant into a new folder. Return the seconds to a verdict, by label."""
    mutants = {mutant.name: mutant for mutant in load_mutants(lecture)}
    mutant = mutants[MUTANTS[lecture]]
    mutant.write(folder)
    work = _open_submission(window, lecture, folder)
    for index, task in enumerate(work.outline.tasks):
        if mutant.caught_by[0] in list_case_names(task):
            window.choose_task(index)
            break

    # The first check has to reach the failure, so that the later ones can benefit from knowing it.
    first_seconds = time_first_verdict(window, until_task_fails=True)
    later_seconds = median(time_first_verdict(window) for _ in range(TURNS))
    return {"wrong, first save": first_seconds, "wrong, later saves": later_seconds}


def measure_lecture(window: StartWindow, lecture: int, scratch: Path) -> list[list[str]]:
    """Return the table rows for the reference solution and the mutant of a lecture."""
    rows = []
    for name, time_submission in [("reference", time_reference), ("mutant", time_mutant)]:
        folder = scratch / f"{name}{lecture}"
        verdict_seconds = time_submission(window, lecture, folder)
        grade_seconds = time_grade(lecture, folder)
        for label, seconds in verdict_seconds.items():
            times = [f"{seconds:.2f} s", f"{grade_seconds:.1f} s"]
            rows.append([str(lecture), label, *times, f"{seconds / grade_seconds:.2f}"])
    return rows


def main() -> None:
    """Print the times for each lecture."""
    CURRENT.write_bytecode()
    rows = []
    with offscreen_application(), temporary_folder() as scratch:
        window = StartWindow()
        window.show()
        for lecture in MUTANTS:
            rows.extend(measure_lecture(window, lecture, scratch))
        window.close()
    headers = ["lecture", "solution", "first verdict", "grade", "ratio"]
    print_table("From saving to the first verdict", headers, rows)


if __name__ == "__main__":
    make_parser("start_window", __doc__).parse_args()
    main()
