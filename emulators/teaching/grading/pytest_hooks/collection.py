"""Collection for pytest: finds the suites of a course, and creates a test for each of their cases.

A course may use suites that lie outside its folder, such as those of the installed package. These
external suites get the same node ids as if they were in the course's `tests/lectures`.
"""

from __future__ import annotations

from collections.abc import Generator, Iterator
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path
from typing import Any

import pytest

from emulators.execution.course.catalog import current_course, using_course
from emulators.execution.course.declaration import Lecture
from emulators.execution.course.declared_names import check_declared_names
from emulators.execution.course.importing import prepare_suite_imports
from emulators.support.base.errors import UsageError
from emulators.support.bootstrap.course_folders import defines_lectures
from emulators.teaching.grading.cases.case import Case, get_cases
from emulators.teaching.grading.cases.suite_files import (
    describe_known_suites,
    is_copy,
    list_lectures_with_suites,
    parse_lecture_number,
)
from emulators.teaching.grading.cases.suites import describe_missing_decorator, load_cases
from emulators.teaching.grading.outcome import CouldNotRun
from emulators.teaching.grading.pytest_hooks.options import get_exercises_folder, get_named_lectures
from emulators.teaching.grading.submission import Submission

_EXTERNAL_SUITES_KEY = pytest.StashKey[set[Path]]()
"""The files of the external suites that the command line has named by their node ids."""


def using_course_of(suite_file: Path) -> AbstractContextManager[object]:
    """Return a context manager that switches to the course of a suite, if that is another one."""
    folder = _get_course_folder(suite_file)
    is_current = any(folder.samefile(root) for root in current_course().roots)
    if is_current or not (folder / "exercises").is_dir():
        return nullcontext()
    return using_course(folder)


def _get_course_folder(suite_file: Path) -> Path:
    """Return COURSE for a file in COURSE/tests/lectures."""
    return suite_file.resolve().parent.parent.parent


def get_case(item: pytest.Item) -> Case | None:
    """Return the case that a test stands for, or None if it is an ordinary test."""
    if not hasattr(item, "callspec"):  # Only parametrized tests have one.
        return None
    parameter = item.callspec.params.get("submission")
    return parameter if isinstance(parameter, Case) else None


# -- The hooks, in the order of a session


def pytest_sessionstart(session: pytest.Session) -> None:
    """Stop with one line if the course's settings have a mistake, or a lecture cannot be graded."""
    try:
        list_lectures_with_suites()
        for lecture in get_named_lectures(session.config):
            _check_named_lecture(session.config, lecture)
    except (UsageError, CouldNotRun) as error:
        raise pytest.UsageError(str(error)) from None


@pytest.hookimpl(tryfirst=True)
def pytest_collection(session: pytest.Session) -> None:
    """Accept the node ids of suites outside the course as arguments, by giving them real paths."""
    config = session.config
    external_suites: set[Path] = set()
    config.stash[_EXTERNAL_SUITES_KEY] = external_suites
    for index, argument in enumerate(config.args):
        file_name, separator, test_name = argument.partition("::")
        path = Path(config.invocation_params.dir, file_name)
        lecture = parse_lecture_number(path)
        if lecture is None or path.exists() or not path.match("tests/lectures/*"):
            continue
        real_file = current_course().suite_path(lecture)
        if real_file.is_file():
            config.args[index] = f"{real_file}{separator}{test_name}"
            external_suites.add(real_file)


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Ignore the tests that are not asked for, copies of suites, and folders of other people."""
    is_among_suites = collection_path.match("tests*/lectures*/*")
    if is_among_suites and any(map(is_copy, (collection_path, *collection_path.parents[:2]))):
        return True
    lecture = parse_lecture_number(collection_path)
    if lecture is None:
        is_foreign = _may_hold_submissions(collection_path) and _collects_whole_course(config)
        is_unwanted_file = bool(get_named_lectures(config)) and collection_path.is_file()
        is_ignored = is_foreign or is_unwanted_file
    else:
        is_left_out_of_course = _collects_whole_course(config) and lecture not in current_course()
        is_ignored = is_left_out_of_course or not _is_lecture_selected(config, lecture)
    return True if is_ignored else None  # False would keep other plugins from ignoring the path.


@pytest.hookimpl(tryfirst=True)
def pytest_pycollect_makemodule(
    module_path: Path, parent: pytest.Collector
) -> pytest.Module | None:
    """Let a suite outside the course keep the node id by which the command line has named it."""
    if module_path in parent.config.stash.get(_EXTERNAL_SUITES_KEY, set()):
        return _create_external_suite_node(parent, module_path)
    return None


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(
    collector: pytest.Collector,
) -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    """Add the suites outside the course to the session, and import each suite in its course."""
    lecture = parse_lecture_number(collector.path)
    if lecture is None:
        report = yield
        if isinstance(collector, pytest.Session) and _collects_whole_course(collector.config):
            report.result.extend(_collect_external_suites(collector))
        return report

    with using_course_of(collector.path):
        prepare_suite_imports(str(collector.path))
        report = yield
        try:
            if report.failed:
                # Our own loader describes a mistake in a suite in one line, without a traceback.
                load_cases(lecture)
            if _is_lecture_selected(collector.config, lecture):
                for warning in check_declared_names(lecture):
                    collector.warn(pytest.PytestWarning(warning))
        except UsageError as error:
            report.outcome = "failed"
            report.longrepr = str(error)
    return report


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Create one test for each algorithm to which a case function applies."""
    cases = get_cases(metafunc.function)
    if not cases:
        return
    # As with `grade`, a warning is no failure, whatever the settings of pytest say.
    allow_warnings = pytest.mark.filterwarnings("default")
    parameters = [pytest.param(case, id=case.algorithm, marks=allow_warnings) for case in cases]
    metafunc.parametrize("submission", parameters, indirect=True)


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Put the lectures in the order of their numbers, after all other tests."""

    def get_rank(item: pytest.Item) -> int:
        lecture = parse_lecture_number(item.path)
        return -1 if lecture is None else lecture

    items.sort(key=get_rank)


@pytest.fixture
def submission(request: pytest.FixtureRequest) -> Any:
    """The case to test. The fixture is named after the parameter that every case function has."""
    if not hasattr(request, "param"):
        pytest.fail(describe_missing_decorator(request.function), pytrace=False)
    return request.param


# -- Suites outside the course


def _collect_external_suites(session: pytest.Session) -> Iterator[pytest.Module]:
    """Yield the suites that pytest does not find by itself, such as the installed package's."""
    config = session.config
    course = current_course()
    for lecture in course.valid_lectures():
        file = course.suite_path(lecture.number)
        if not _is_lecture_selected(config, lecture.number) or not file.is_file():
            continue
        is_found_by_pytest = _get_course_folder(file) in _resolve_path_arguments(config)
        if _is_lecture_in_use(config, lecture) and not is_found_by_pytest:
            yield _create_external_suite_node(session, file)


def _is_lecture_in_use(config: pytest.Config, lecture: Lecture) -> bool:
    """Return whether a lecture should be graded as a part of the current course.

    If a course defines its own lectures, a built-in lecture counts only if its exercise file
    exists, or if ``--lecture`` asks for it.
    """
    course = current_course()
    if course.is_user_defined(lecture.number) or not defines_lectures(course.folder):
        return True
    exercise_file = get_exercises_folder(config) / f"{lecture.file}.py"
    return lecture.number in get_named_lectures(config) or exercise_file.is_file()


def _create_external_suite_node(parent: pytest.Collector, file: Path) -> pytest.Module:
    """Return the node for a suite outside the course, named as if it were in the course."""
    return pytest.Module.from_parent(parent, path=file, nodeid=f"tests/lectures/{file.name}")


# -- What the command line asks for


def _check_named_lecture(config: pytest.Config, lecture: int) -> None:
    """Raise `UsageError` if the session lacks a lecture's suite, or `CouldNotRun` if its file."""
    if not _collects_whole_course(config):
        name = f"test_lecture{lecture}.py"
        paths = _resolve_path_arguments(config)
        if not any(path.name == name or any(path.rglob(name)) for path in paths):
            raise UsageError(f"--lecture {lecture}: {name} is not among the files to test")
    elif lecture not in list_lectures_with_suites():
        raise UsageError(
            f"there is no suite for lecture {lecture}; there are suites for "
            f"{describe_known_suites()}"
        )
    else:
        _ = Submission(lecture, get_exercises_folder(config)).file


def _is_lecture_selected(config: pytest.Config, lecture: int) -> bool:
    named_lectures = get_named_lectures(config)
    return not named_lectures or lecture in named_lectures


def _collects_whole_course(config: pytest.Config) -> bool:
    """Return whether pytest was started in or for the course's folder, or that of its exercises."""
    course = current_course()
    paths = _resolve_path_arguments(config)
    return Path(course.folder).resolve() in paths or course.exercises_folder in paths


def _resolve_path_arguments(config: pytest.Config) -> set[Path]:
    files = (argument.partition("::")[0] for argument in config.args)
    return {Path(config.invocation_params.dir, file).resolve() for file in files}


def _may_hold_submissions(path: Path) -> bool:
    """Return whether a path is a folder of the course other than `tests` and `exercises`.

    Downloads and results are kept in such folders, under any name. pytest would run each
    `conftest.py` and test file that a student has handed in, outside the sandbox.
    """
    is_at_top = path.parent.resolve() == Path(current_course().folder).resolve()
    return is_at_top and path.is_dir() and path.name not in ("tests", "exercises")
