"""From saving a file to its first verdict in the start window, beside `grade` of the same file."""

from __future__ import annotations

import os
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import psutil
from PyQt6.QtTest import QTest

from benchmarks.measuring import ROOT, report
from emulators.base.files import temporary_folder
from emulators.course.catalog import current_course
from emulators.grading.mutants import load_mutants
from emulators.window.app import destroy_windows, get_application
from emulators.window.start.start_window import StartWindow
from emulators.window.start.student_work import list_case_names
from emulators.window.widgets.user_settings import SETTINGS_VARIABLE

WRONG = {1: "stops_one_short", 12: "reply_is_not_passed_on", 18: "vote_counted_twice"}
TURNS = 3
ENOUGH = 15
"""Seconds of `grade` after which it is not repeated."""


def grade(lecture: int, folder: Path) -> float:
    """Return the real seconds of the fastest of some calls of `grade`."""
    command = [sys.executable, str(ROOT / "exercise_runner.py"), "grade", "--lecture", str(lecture)]
    times: list[float] = []
    while len(times) < TURNS and sum(times) < ENOUGH:
        began = time.perf_counter()
        subprocess.run([*command, "--exercises", "."], cwd=folder, capture_output=True, check=False)
        times.append(time.perf_counter() - began)
    return min(times)


def wait(condition: Callable[[], object]) -> None:
    """Let the window work until something holds."""
    while not condition():
        QTest.qWait(2)


def think() -> None:
    """Wait as a student does between two saves: until the window's processes are idle."""
    before, now = None, 0.0
    while now != before:
        QTest.qWait(500)
        before, now = (
            now,
            sum(sum(child.cpu_times()[:2]) for child in psutil.Process().children(True)),
        )


def first_verdict(window: StartWindow, until: Callable[[], object] = lambda: True) -> float:
    """Save the file with one more line; return the real seconds until a check has a verdict.

    The check goes on `until` something holds.
    """
    work, checker = window.work, window.checker
    assert work is not None
    think()
    before = work.origins.copy()
    began = time.perf_counter()
    work.file.write_bytes(work.file.read_bytes() + b"# edited\n")
    wait(lambda: checker.provisional_passes or work.origins != before)
    seconds = time.perf_counter() - began
    wait(until)
    checker.stop()
    return seconds


def rows(window: StartWindow, lecture: int, folder: Path) -> Iterator[list[str]]:
    """Return the figures of a right solution in its first and its slowest task, and a wrong one."""
    solution = current_course().solution_path(lecture)
    mutant = next(known for known in load_mutants(lecture) if known.name == WRONG[lecture])
    folder.mkdir()
    (folder / solution.name).write_bytes(solution.read_bytes())
    window.set_file(folder / solution.name)
    work = window.work
    assert work is not None

    def row(what: str, seconds: float, of_grade: float) -> list[str]:
        figures = f"{seconds:.2f} s", f"{of_grade:.1f} s", f"{seconds / of_grade:.2f}"
        return [str(lecture), what, *figures]

    of_tasks = []
    for index, task in enumerate(work.outline.tasks):
        if task.cases:
            window.choose_task(index)
            turns = 1 if of_tasks else TURNS
            of_tasks.append(statistics.median(first_verdict(window) for _ in range(turns)))
    of_grade = grade(lecture, folder)
    yield row("right, first task", of_tasks[0], of_grade)
    yield row("right, slowest task", max(of_tasks), of_grade)
    folder = mutant.write(folder / "wrong")
    window.set_file(folder / solution.name)
    tasks = window.work.outline.tasks
    window.choose_task(
        next(at for at, one in enumerate(tasks) if mutant.caught_by[0] in list_case_names(one))
    )
    new = first_verdict(window, lambda: window.work.get_task_state(window.work.task) == "failed")
    again = statistics.median(first_verdict(window) for _ in range(TURNS))
    of_grade = grade(lecture, folder)
    yield row("wrong, first save", new, of_grade)
    yield row("wrong, later saves", again, of_grade)


def main() -> None:
    """Print the table."""
    os.environ.setdefault("QT_QPA_PLATFORM", "offscreen")
    get_application()
    with temporary_folder() as folder:
        os.environ[SETTINGS_VARIABLE] = str(folder / "settings.ini")
        window = StartWindow()
        window.show()
        found = [row for number in WRONG for row in rows(window, number, folder / str(number))]
        window.close()
        destroy_windows()
    heads = "lecture", "solution", "first verdict", "grade", "ratio (goal: 0.33)"
    report("From saving to the first verdict", heads, found)
