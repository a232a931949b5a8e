"""Files that a lecture uses for the instructor, and that students would not get.

A fresh process loads each suite as students get it, and observes which files are used. A suite that
is the course's own, or has unknown data beside it, also grades the lecture's solution there.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from emulators.base.source_locations import display_path
from emulators.base.usage_error import UsageError
from emulators.bootstrap.course_folders import COURSE_SETTINGS_FILE, LECTURES_FOLDER
from emulators.bootstrap.progress import with_progress
from emulators.course.catalog import current_course
from emulators.course.manifest import MANIFEST_NAME
from emulators.course.provided_templates import TEMPLATE_MANIFEST
from emulators.grading.cases.suite_files import list_helper_files
from emulators.grading.cases.suites import collect_cases, load_suite
from emulators.grading.grader import Grader, prepare_data
from emulators.grading.submission import Submission
from emulators.stand_ins.output_capture import capture_output
from emulators.workers.local import LocalPool
from emulators.workers.worker import current_worker


class _Trial(NamedTuple):
    """Order to try a lecture with the `source` of its suite; if it `grades`, with all its cases."""

    lecture: int
    source: bytes
    grades: bool


def missing_files(numbers: Sequence[int], given: Mapping[str, bytes]) -> Iterator[str]:
    """Return a warning for each file that some lectures use, and that is not among the `given`."""
    course = current_course()
    known = {Path(home, name).resolve() for home in course.roots for name in given}
    of_lectures = {
        file for lecture in course.valid_lectures() for file in _files_of(lecture.number)
    }
    beside = {file.resolve() for file in list_helper_files() if file.suffix != ".py"}
    has_unknown = bool(beside - known - of_lectures)
    with LocalPool(1) as pool:
        for number in with_progress("Looking for missing files", numbers, "lectures"):
            source = given.get(f"tests/lectures/test_lecture{number}.py", b"")
            trial = _Trial(number, source, has_unknown or not course.has_provided_suite(number))
            future = pool.submit(_used_paths, trial)
            if error := future.exception():
                yield f"lecture {number} was not checked for missing files: {error}"
                continue
            for file in sorted({Path(path).resolve() for path in future.result()} - known):
                is_lacking = file.is_file() or (file.is_dir() and _is_left_behind(file, known))
                known.add(file)
                if is_lacking and not _is_of_the_course(file):
                    yield (
                        f"{course[number]} uses {display_path(str(file))}, "
                        "which is not handed out; name it in `data` of the lecture's declaration"
                    )


def _files_of(number: int) -> list[Path]:
    return [file.resolve() for file in current_course().data_files(number).values()]


def _is_left_behind(folder: Path, known: set[Path]) -> bool:
    """Return whether a folder has files, of which students get none."""
    return any(folder.iterdir()) and not any(file.is_relative_to(folder) for file in known)


def _is_of_the_course(file: Path) -> bool:
    """Return whether the framework reads a file to know the course, or to try its solution."""
    folders = (LECTURES_FOLDER, "exercises", os.path.join("tests", "solutions"))
    homes = [Path(home).resolve() for home in current_course().roots]
    if file.suffix == ".py" or file.is_dir():
        return any(file.is_relative_to(home / folder) for home in homes for folder in folders)
    return any(
        file == home / name
        for home in homes
        for name in (COURSE_SETTINGS_FILE, TEMPLATE_MANIFEST, MANIFEST_NAME)
    )


def _used_paths(trial: _Trial) -> list[str]:
    """Do a trial in a worker, and return the paths that the worker has used so far."""
    current_worker().watch_files()
    with capture_output(), contextlib.suppress(UsageError):  # the handout says it
        _try(trial)
    return [path for path, _ in current_worker().used_files()]


def _try(trial: _Trial) -> None:
    course, number = current_course(), trial.lecture
    course.lecture(number)
    cases = collect_cases(load_suite(course.suite_path(number), trial.source))
    programs = (course.template_path(number), course.solution_path(number)) if trial.grades else ()
    for file in filter(Path.is_file, programs):
        prepare_data(number)
        [*Grader(cases, Submission(number, file, seeds=1, evidence=False)).grade_all()]
