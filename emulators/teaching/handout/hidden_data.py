"""Finds data files that students would get, although only hidden cases read them.

No analysis of source can tell which file a case reads. So a fresh process grades the solution, with
and without the hidden cases, and observes what it opens.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator, Mapping
from pathlib import Path
from traceback import walk_stack
from types import FrameType
from typing import Any

from emulators.engine.inspection.device_classes import find_algorithms
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.course.catalog import current_course
from emulators.execution.course.templates.unedited import folder_for_copies
from emulators.execution.isolation import audit_hook, working_folder
from emulators.execution.workers.local import LocalPool
from emulators.support.base.usage_error import UsageError
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.suites import collect_cases, load_suite
from emulators.teaching.grading.grader import Grader, prepare_data
from emulators.teaching.grading.submission import Submission
from emulators.teaching.handout.hidden_cases import remove_hidden_cases


def check_for_hidden_data(given: Mapping[str, bytes]) -> None:
    """Raise `UsageError` if only hidden cases read a data file among the `given` ones of a handout.

    The hidden cases of all lectures count, because a pattern may match a later lecture's files.
    """
    course = current_course()
    names = {
        name
        for lecture in course.valid_lectures()
        for name, file in course.data_files(lecture.number).items()
        if name in given and file.suffix != ".py" and file.is_relative_to(course.roots[0])
    }
    if not names:
        return
    public_sources = dict(_cut_suites_with_hidden_cases())
    if not public_sources:
        return
    with LocalPool(1) as pool:
        future = pool.submit(_find_hidden_data, (public_sources, names))
        if error := future.exception():
            raise UsageError(f"cannot tell which data the hidden cases read: {error}")
        secrets = future.result()
    if secrets:
        raise UsageError(
            f"students would get {min(secrets)}, which only hidden cases read; move it from `data` "
            "into tests/lectures, or read it in a visible case if it is no secret"
        )


def _cut_suites_with_hidden_cases() -> Iterator[tuple[int, bytes]]:
    """Yield each lecture that has hidden cases, with the source of its suite without them."""
    course = current_course()
    for lecture in course.valid_lectures():
        suite = course.suite_path(lecture.number)
        with contextlib.suppress(UsageError):  # A later week's suite may be unfinished.
            if suite.is_file() and (source := remove_hidden_cases(suite)) != suite.read_bytes():
                yield lecture.number, source


def _find_hidden_data(job: tuple[dict[int, bytes], set[str]]) -> set[str]:
    """In a worker, return those data files that only the hidden cases of some lectures read."""
    public_sources, names = job
    course = current_course()
    observer = _DataObserver(names)
    # What students get runs first, since a module that both use reads its files only once.
    public_names = set()
    for number, source in public_sources.items():
        public_names |= observer.observe(number, hidden=False, source=source)
    secrets = set()
    for number in public_sources:
        secrets |= observer.observe(number, hidden=True) - public_names
    for lecture in course.valid_lectures():
        has_secret = not secrets.isdisjoint(course.data_files(lecture.number))
        if has_secret and lecture.number not in public_sources:
            secrets -= observer.observe(lecture.number, hidden=False)
    return secrets


class _DataObserver:
    """Observes which of some data files are opened, in the course or in a working folder."""

    def __init__(self, names: set[str]) -> None:
        self._names = names
        self._opened_names: set[str] = set()
        self._root = Path(current_course().roots[0]).resolve()
        self._copies = folder_for_copies().resolve()
        audit_hook.add_listener(self._record)

    def observe(self, number: int, hidden: bool, source: bytes | None = None) -> set[str]:
        """Return the files that a lecture's hidden or visible cases read with its solution.

        `source` replaces the text of the suite. Without a solution, the template is graded.
        """
        course = current_course()
        suite = course.suite_path(number)
        program = course.solution_path(number)
        if not program.is_file():
            program = course.template_path(number)
        prepare_data(number)
        self._opened_names = set()
        with capture_output(), contextlib.suppress(UsageError):
            cases = list(collect_cases(load_suite(suite, source))) if suite.is_file() else []
            if not hidden:
                cases += _build_plain_runs(program)
            grader = Grader(cases, Submission(number, program, evidence=False))
            for case in cases:
                if case.hidden == hidden:
                    grader.grade_ahead(case)  # It runs even if an earlier case fails.
        return self._opened_names

    def _record(self, event: str, arguments: tuple[Any, ...], frame: FrameType | None) -> None:
        if event != "open" or isinstance(arguments[0], int):
            return
        path = Path(os.path.realpath(os.fsdecode(arguments[0])))
        if path.is_relative_to(self._copies):
            parts = path.relative_to(self._copies).parts[2:]  # below the working folder
        elif path.is_relative_to(self._root):
            parts = path.relative_to(self._root).parts
        else:
            return
        name = "/".join(parts)
        if name not in self._names:
            return
        # Each working folder is filled with all data, whatever the case reads.
        callers = [caller.f_globals.get("__name__") for caller, _ in walk_stack(frame)]
        if working_folder.__name__ not in callers:
            self._opened_names.add(name)


def _build_plain_runs(program: Path) -> list[Case]:
    """Return a case for each class, which runs it as a student does while working on it."""

    def run(submission: Submission) -> None:
        submission.runs(seeds=1).first_run()

    classes = find_algorithms(program)
    return [Case(f"plain run of {name}", "It runs.", run, name) for name in classes]
