"""Collection for pytest: the suites of a course, and a test for each algorithm of a case."""

from __future__ import annotations

from collections.abc import Generator, Iterator
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path
from typing import Any

import pytest

from emulators.base.errors import UsageError
from emulators.bootstrap.course_folders import defines_lectures
from emulators.course.catalog import current_course, using_course
from emulators.course.importing import prepare_suite_imports
from emulators.grading.cases.case import Case, get_cases
from emulators.grading.cases.suite_files import (
    describe_known_suites,
    list_lectures_with_suites,
    parse_lecture_number,
)
from emulators.grading.cases.suites import load_cases
from emulators.grading.pytest_hooks.options import option

_named_elsewhere = pytest.StashKey[set[Path]]()


def in_course_of(file: Path) -> AbstractContextManager[object]:
    """Return a context manager for the course in which a suite lies."""
    folder = file.resolve().parent.parent.parent
    is_known = any(folder.samefile(home) for home in current_course().roots)
    return (
        using_course(folder) if not is_known and (folder / "exercises").is_dir() else nullcontext()
    )


def case_of(item: pytest.Item) -> Case | None:
    """Return the case that a test stands for; None for any other test."""
    case = item.callspec.params.get("submission") if hasattr(item, "callspec") else None
    return case if isinstance(case, Case) else None


def _named_folders(config: pytest.Config) -> set[Path]:
    return {Path(config.invocation_params.dir, name).resolve() for name in config.args}


def _is_whole_course(config: pytest.Config) -> bool:
    """Return whether pytest was started in or for the course's folder, or that of its exercises."""
    course = current_course()
    return not _named_folders(config).isdisjoint(
        [Path(course.folder).resolve(), course.exercises_folder]
    )


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Ignore the suites that are not asked for, and other courses inside this one."""
    wanted, lecture = option(config, "--lecture"), parse_lecture_number(collection_path)
    if lecture is not None:
        is_left_out = _is_whole_course(config) and lecture not in current_course()
        return is_left_out or wanted not in (None, lecture) or None
    parts = [collection_path / "tests" / "lectures", collection_path / "exercises"]
    is_other = all(map(Path.is_dir, parts)) and collection_path != Path(current_course().folder)
    return (is_other and _is_whole_course(config)) or None


def _suites_elsewhere(session: pytest.Session) -> Iterator[pytest.Module]:
    """Return the suites that pytest does not find by itself, such as the installed package's.

    A course of one's own is graded by one of ours only if it has the exercise file.
    """
    config, course = session.config, current_course()
    wanted, folder = (
        option(config, "--lecture"),
        option(config, "--exercises") or course.exercises_folder,
    )
    for lecture in course.valid_lectures():
        number, file = lecture.number, course.suite_path(lecture.number)
        if wanted not in (None, number) or not file.is_file():
            continue
        is_taught = course.is_user_defined(number) or not defines_lectures(course.folder)
        is_asked = is_taught or wanted == number or Path(folder, f"{lecture.file}.py").is_file()
        if is_asked and file.resolve().parents[2] not in _named_folders(config):
            yield _suite_node(session, file)


def _suite_node(parent: pytest.Collector, file: Path) -> pytest.Module:
    """Return the node for a suite that lies elsewhere, named as if it were in the course."""
    return pytest.Module.from_parent(parent, path=file, nodeid=f"tests/lectures/{file.name}")


@pytest.hookimpl(tryfirst=True)
def pytest_collection(session: pytest.Session) -> None:
    """Accept the names that pytest prints for suites that lie elsewhere."""
    config = session.config
    suites = config.stash[_named_elsewhere] = set()
    for position, argument in enumerate(config.args):
        name, separator, case = argument.partition("::")
        path = Path(config.invocation_params.dir, name)
        lecture = parse_lecture_number(path)
        if lecture is None or path.exists() or not path.match("tests/lectures/*"):
            continue
        file = current_course().suite_path(lecture)
        if file.is_file():
            config.args[position] = f"{file}{separator}{case}"
            suites.add(file)


@pytest.hookimpl(tryfirst=True)
def pytest_pycollect_makemodule(
    module_path: Path, parent: pytest.Collector
) -> pytest.Module | None:
    """Let a suite that was asked for by such a name keep it."""
    if module_path in parent.config.stash.get(_named_elsewhere, set()):
        return _suite_node(parent, module_path)
    return None


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(
    collector: pytest.Collector,
) -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    """Add the suites that lie elsewhere; import a suite within its course."""
    lecture = parse_lecture_number(collector.path)
    if lecture is None:
        report = yield
        if isinstance(collector, pytest.Session) and _is_whole_course(collector.config):
            report.result += _suites_elsewhere(collector)
        return report
    with in_course_of(collector.path):
        prepare_suite_imports(str(collector.path))
        report = yield
        try:
            if report.failed:
                load_cases(lecture)
        except UsageError as error:  # a mistake in the suite, in one line
            report.longrepr = str(error)
    return report


def pytest_sessionstart() -> None:
    """End with one line if the settings of the course have a mistake."""
    try:
        list_lectures_with_suites()
    except UsageError as error:
        raise pytest.UsageError(str(error)) from None


def pytest_terminal_summary(terminalreporter: Any, config: pytest.Config) -> None:
    """Say so if the course has no suite for ``--lecture``."""
    wanted, known = option(config, "--lecture"), list_lectures_with_suites()
    if _is_whole_course(config) and wanted not in (None, *known):
        others = f"; there are suites for {describe_known_suites()}" if known else ""
        terminalreporter.line(f"there is no suite for lecture {wanted}{others}", red=True)


@pytest.fixture
def submission(request: pytest.FixtureRequest) -> Any:
    """Fixture: the case to test."""
    return request.param


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Create one test for each algorithm of a case. As for `grade`, a warning is no failure."""
    mark = pytest.mark.filterwarnings("default")
    if cases := get_cases(metafunc.function):
        tests = [pytest.param(case, id=case.algorithm, marks=mark) for case in cases]
        metafunc.parametrize("submission", tests, indirect=True)


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Put the lectures in the order of their numbers, after all other tests."""
    items.sort(
        key=lambda item: -1 if (number := parse_lecture_number(item.path)) is None else number
    )
