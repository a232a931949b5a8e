"""Loads a suite, which is a file of test functions, and collects its cases.

`load_cases` does both steps: `load_suite` runs the file, and `collect_cases` lists its cases. This
works without pytest, but collects the same cases as pytest does.
"""

from __future__ import annotations

import importlib.util
import inspect
import sys
from collections.abc import Mapping
from dataclasses import replace
from functools import lru_cache
from pathlib import Path
from types import ModuleType

from emulators.execution.course.catalog import current_course
from emulators.execution.course.course_errors import describe_course_error, format_course_error
from emulators.execution.course.declared_names import check_declared_names
from emulators.execution.course.importing import prepare_suite_imports
from emulators.execution.properties.assert_rewriting import compile_with_assertions
from emulators.support.base.errors import UsageError
from emulators.support.base.usage_error import warn
from emulators.teaching.grading.cases.case import Case, CaseFunction, get_cases, is_shared_step
from emulators.teaching.grading.cases.course_points import (
    apply_course_points,
    find_hand_marked_tasks,
)
from emulators.teaching.grading.cases.hidden_summary import read_hidden_cases
from emulators.teaching.grading.cases.pytest_marks import describe_skip_mark
from emulators.teaching.grading.cases.suite_files import (
    describe_known_suites,
    warn_of_outdated_copy,
)
from emulators.teaching.grading.cases.uncollected_cases import find_uncollected_cases

_compile_suite = lru_cache(maxsize=64)(compile_with_assertions)


def load_cases(lecture: int, folder: Path | None = None, *, warns: bool = False) -> list[Case]:
    """Return the cases of a lecture, from its suite in `folder`, or else from the course's suite.

    With `warns`, check the names in the declaration, and warn of each case that is skipped.
    Raises `UsageError` if there is no suite, if it has no cases, or if it does not load.
    """
    course = current_course()
    path = folder / f"test_lecture{lecture}.py" if folder else course.suite_path(lecture)
    if not path.is_file():
        lectures = describe_known_suites(folder)
        raise UsageError(
            f"there is no suite for lecture {lecture}; there are suites for {lectures}"
        )
    if folder is None:
        course.lecture(lecture)  # Load the declaration, since the suite may import from its folder.

    suite = load_suite(path)
    cases = collect_cases(suite, None if folder else lecture)
    if warns:
        warn_of_outdated_copy(lecture)
        _warn_of_skipped_cases(suite)
        for warning in check_declared_names(lecture):
            warn(warning)
    if cases:
        return cases

    hidden = read_hidden_cases(lecture)
    if hidden.cases:
        raise UsageError(f"only your instructor can grade lecture {lecture}: {hidden}")
    problem = "it has no cases: a case is a function test_… with @case above it, and not skipped"
    raise UsageError(format_course_error("suite", str(path), line=1, what=problem))


def load_hand_marked_tasks(lecture: int) -> dict[str, float]:
    """Return the points of the tasks that the course marks by hand, by names such as ``task 1``."""
    course = current_course()
    if not course.get_points(lecture).points:
        return {}
    path = course.suite_path(lecture)
    functions = _list_case_functions(load_suite(path)) if path.is_file() else []
    declared_cases = [case for function in functions for case in get_cases(function)]
    tasks = find_hand_marked_tasks(lecture, declared_cases)
    return {name: points for name, points in tasks.items() if points}


def _warn_of_skipped_cases(suite: ModuleType) -> None:
    for function in _list_case_functions(suite):
        if mark := describe_skip_mark(function, suite):
            warn(f"{function.__name__} is not graded and has no points, because of {mark}")


def describe_missing_decorator(function: CaseFunction) -> str:
    """Return the message for a test that takes a submission, but is not a case."""
    code = function.__code__
    problem = f"{function.__name__} has no @case, so it would not be graded"
    return format_course_error("suite", code.co_filename, code.co_firstlineno, problem)


# -- Running the file of a suite


def load_suite(path: Path, source: str | bytes | None = None) -> ModuleType:
    """Run the file of a suite, or `source` in place of its text, and return the module.

    Raises `UsageError` if the suite raises an exception, or has a case that would not be graded.
    """
    try:
        suite = _execute_suite(path, source)
    except KeyboardInterrupt:
        raise
    except BaseException as error:  # `sys.exit` and `pytest.skip` do not raise an `Exception`.
        mistake = describe_course_error(error)
        if not mistake:
            raise
        raise UsageError(mistake) from None

    cases = [case for function in _list_case_functions(suite) for case in get_cases(function)]
    text = path.read_bytes() if source is None else source
    lost_cases = list(find_uncollected_cases(suite, text, cases))
    if lost_cases:
        line, problem = min(lost_cases)
        raise UsageError(format_course_error("suite", str(path), line, problem))
    for name, value in vars(suite).items():
        is_test = name.startswith("test_") and inspect.isfunction(value)
        if is_test and not get_cases(value) and "submission" in inspect.signature(value).parameters:
            raise UsageError(describe_missing_decorator(value))
    return suite


def _execute_suite(path: Path, source: str | bytes | None) -> ModuleType:
    """Run a suite's file, or `source` in its place, as a new module of `tests.lectures`."""
    prepare_suite_imports(str(path))
    name = f"tests.lectures.{path.stem}"
    spec = importlib.util.spec_from_file_location(name, path)
    assert spec is not None
    module = importlib.util.module_from_spec(spec)
    previous_module = sys.modules.get(name)
    sys.modules[name] = module  # `dataclass` looks up the module of the class that it decorates.
    try:
        text = path.read_bytes() if source is None else source
        exec(_compile_suite(text, str(path)), vars(module))
    finally:
        if previous_module is not None:
            sys.modules[name] = previous_module
    return module


# -- Collecting its cases


def collect_cases(suite: ModuleType, lecture: int | None = None) -> list[Case]:
    """Return the cases of a suite in the order of its file, except for those that a mark skips.

    If a case builds on a skipped case, it inherits the skipped case's predecessors instead. With a
    `lecture`, the cases have the points that the course sets for it.
    """
    steps = dict.fromkeys(filter(is_shared_step, vars(suite).values()))
    cases = []
    skipped_cases: dict[str, Case] = {}
    for function in _list_case_functions(suite):
        is_skipped = describe_skip_mark(function, suite) is not None
        for declared_case in get_cases(function):
            case = _bypass_skipped_cases(declared_case, skipped_cases)
            if is_skipped:
                skipped_cases[case.name] = case
            else:
                shared_steps = tuple(step for step in steps if step not in case.without)
                cases.append(replace(case, shared_steps=shared_steps))
    if lecture is None:
        return cases
    return apply_course_points(lecture, cases, skipped_cases.values())


def _bypass_skipped_cases(case: Case, skipped_cases: Mapping[str, Case]) -> Case:
    """Return a copy of a case whose predecessors do not include any of the `skipped_cases`.

    If C builds on a skipped B, and B builds on A, then C now builds directly on A. A has to pass
    only if C required B to pass and B required A to pass. Otherwise A is listed in `after`.
    """
    if skipped_cases.keys().isdisjoint(case.needs):
        return case
    needs: list[str] = []
    must_pass: set[str] = set()
    for name in case.needs:
        skipped = skipped_cases.get(name)
        if skipped is None:
            needs.append(name)
            if case.requires(name):
                must_pass.add(name)
        else:
            needs.extend(skipped.needs)
            if case.requires(name):
                must_pass.update(earlier for earlier in skipped.needs if skipped.requires(earlier))
    after = tuple(name for name in needs if name not in must_pass)
    return replace(case, needs=tuple(needs), after=after)


def _list_case_functions(suite: ModuleType) -> list[CaseFunction]:
    """Return the test functions of a suite that have cases. One with two names is listed once."""
    functions_by_id = {}
    for name, value in vars(suite).items():
        if name.startswith("test_") and get_cases(value):
            functions_by_id[id(value)] = value
    return list(functions_by_id.values())
