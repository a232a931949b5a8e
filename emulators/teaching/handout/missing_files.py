"""Finds files that a lecture uses on the instructor's computer, but that students would not get.

No analysis of source can find them all. So a fresh process loads each suite as students get it, and
observes which files it uses. If the suite is the course's own, or there are undeclared data files
beside the suites, that process also grades the template and the solution.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.course.catalog import current_course
from emulators.execution.course.manifest import MANIFEST_NAME
from emulators.execution.course.templates.unedited import TEMPLATE_MANIFEST, folder_for_copies
from emulators.execution.workers.local import LocalPool
from emulators.execution.workers.worker import current_worker
from emulators.support.base.clutter import find_paths, is_clutter
from emulators.support.base.source_locations import display_path
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.course_folders import COURSE_SETTINGS_FILE, LECTURES_FOLDER
from emulators.support.bootstrap.progress import with_progress
from emulators.teaching.grading.cases.suite_files import list_helper_files
from emulators.teaching.grading.cases.suites import collect_cases, load_suite
from emulators.teaching.grading.grader import Grader, prepare_data
from emulators.teaching.grading.submission import Submission

_COURSE_CODE_FOLDERS = (LECTURES_FOLDER, "exercises", os.path.join("tests", "solutions"))
_COURSE_METADATA_FILES = (COURSE_SETTINGS_FILE, TEMPLATE_MANIFEST, MANIFEST_NAME)


class _LectureTrial(NamedTuple):
    """A worker's job: to load a lecture's suite from this source, and perhaps to run its cases."""

    lecture: int
    suite_source: bytes
    runs_cases: bool


def find_missing_files(numbers: Sequence[int], given: Mapping[str, bytes]) -> Iterator[str]:
    """Raise `UsageError` if some lectures use a file of the course that is not handed out.

    Yield a warning for any other such file, which may be only a library's or the solution's.
    `numbers` are the lectures, and `given` maps the paths of the handout's files to their contents.
    """
    course = current_course()
    known_paths = {Path(root, name).resolve() for root in course.roots for name in given}

    # A data file beside the suites is undeclared if it is neither handed out nor a lecture's data.
    data_files = {file.resolve() for file in list_helper_files() if file.suffix != ".py"}
    for lecture in course.valid_lectures():
        data_files -= {file.resolve() for file in course.data_files(lecture.number).values()}
    has_undeclared_data = bool(data_files - known_paths)

    with LocalPool(1) as pool:
        for number in with_progress("Looking for missing files", numbers, "lectures"):
            suite_source = given.get(f"tests/lectures/test_lecture{number}.py", b"")
            runs_cases = has_undeclared_data or not course.has_provided_suite(number)
            trial = _LectureTrial(number, suite_source, runs_cases)
            future = pool.submit(_observe_used_paths, trial)
            if error := future.exception():
                yield f"lecture {number} was not checked for missing files: {error}"
                continue
            used_paths = {Path(path).resolve() for path in future.result()}
            for path in sorted(used_paths - known_paths):
                if _is_left_behind(path, known_paths) and not _is_read_by_framework(path):
                    use = f"{course[number]} uses {display_path(str(path))}"
                    if _could_be_data(path, number):
                        raise UsageError(
                            f"{use}, which is not handed out; name it in `data` of the lecture's "
                            "declaration, or keep it in tests/lectures if only hidden cases use it"
                        )
                    yield f"{use}, which cannot be handed out from there"
                known_paths.add(path)  # The worker will list it for later lectures too.


def _could_be_data(path: Path, number: int) -> bool:
    """Return whether a path is in the course, and not with a lecture's solution."""
    course = current_course()
    if path.is_relative_to(course.solution_path(number).parent.resolve()):
        return False
    return any(path.is_relative_to(Path(root).resolve()) for root in course.roots)


def _is_left_behind(path: Path, known_paths: set[Path]) -> bool:
    """Return whether students would lack a path that is not itself among the `known_paths`.

    They would lack any existing file, and any non-empty folder with no known path inside it.
    """
    if not path.is_dir():
        return path.is_file() and not is_clutter(path.name)
    has_files = bool(find_paths(path, "*"))
    return has_files and not any(known_path.is_relative_to(path) for known_path in known_paths)


def _is_read_by_framework(path: Path) -> bool:
    """Return whether we read a path ourselves, to learn about the course or to try a solution."""
    roots = [Path(root).resolve() for root in current_course().roots]
    if path.suffix == ".py" or path.is_dir():
        code_folders = [root / folder for root in roots for folder in _COURSE_CODE_FOLDERS]
        return any(path.is_relative_to(folder) for folder in code_folders)
    metadata_files = [root / name for root in roots for name in _COURSE_METADATA_FILES]
    return path in metadata_files


def _observe_used_paths(trial: _LectureTrial) -> list[str]:
    """Run a trial in a worker, and return all paths that this worker has used so far."""
    current_worker().watch_files()
    # A mistake in the course is reported when the handout is built.
    with capture_output(), contextlib.suppress(UsageError):
        _run_trial(trial)
    # The grader makes these copies of templates by itself, on a student's computer too.
    copies = folder_for_copies().resolve()
    paths = [path for path, _ in current_worker().used_files()]
    return [path for path in paths if not Path(path).resolve().is_relative_to(copies)]


def _run_trial(trial: _LectureTrial) -> None:
    """Load a lecture and its suite. If asked to, grade the template and the solution briefly."""
    course = current_course()
    number = trial.lecture
    course.lecture(number)  # This loads the declaration, which may read files too.
    cases = collect_cases(load_suite(course.suite_path(number), trial.suite_source))
    if not trial.runs_cases:
        return
    for file in (course.template_path(number), course.solution_path(number)):
        if file.is_file():
            prepare_data(number)
            submission = Submission(number, file, seeds=1, evidence=False)
            list(Grader(cases, submission).grade_all())  # Only the files that this uses matter.
