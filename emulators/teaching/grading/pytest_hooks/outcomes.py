"""Outcomes for pytest: grades a case as `grade` does, and gives its test the matching outcome.

A case that could not be tested is an error, as in the file of ``grade --junit``. pytest has errors
only outside a test's call, so `pytest_runtest_setup` does the grading. `pytest_pyfunc_call` then
passes, fails or skips the other tests. A bonus that goes wrong beside required cases is *xfailed*,
which fails nothing. Each report carries a `CaseGrade` for `score`.
"""

from __future__ import annotations

import sys
from collections.abc import Generator
from functools import partial
from pathlib import Path
from typing import TypedDict

import pytest

from emulators.execution.course.catalog import current_course
from emulators.execution.runs.stuck_code import SingleThreadOutput, on_stuck_code, print_stuck_code
from emulators.execution.workers.local import FixedHashPool
from emulators.support.base.errors import UsageError
from emulators.support.base.outcomes import BAD
from emulators.support.base.source_locations import SourceLocation
from emulators.support.base.wrapping import get_terminal_width
from emulators.support.bootstrap.hashing import needs_other_process
from emulators.teaching.grading.cases.algorithm_option import parse_algorithm_options
from emulators.teaching.grading.cases.case import Case, has_only_bonus
from emulators.teaching.grading.cases.suite_files import parse_lecture_number
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader, prepare_data
from emulators.teaching.grading.outcome import CouldNotRun, Outcome
from emulators.teaching.grading.parallel.case_worker import CaseWorkerInitializer
from emulators.teaching.grading.parallel.parallel_grader import ParallelGrader
from emulators.teaching.grading.pytest_hooks.collection import get_case, using_course_of
from emulators.teaching.grading.pytest_hooks.options import (
    get_exercises_folder,
    get_option,
    requires_all,
)
from emulators.teaching.grading.reports.causes import compute_mistake_key
from emulators.teaching.grading.reports.text_report import (
    WIDTH,
    format_locate_offer,
    format_run_and_verdict,
    format_verdict,
    summarize_failure,
)
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.verdict import Verdict


class CaseGrade(TypedDict):
    """What the report of a test says about its case, in a form that xdist can send."""

    suite: str
    lecture: int | None
    """None if the case is not in the suite of a lecture, but in some other file."""
    case: str
    outcome: str
    """Empty for a case that is not graded."""
    happened: str
    summary: str
    """One line that says why the test does not pass."""
    cause: str
    """A key that is equal for failures which show the same mistake."""
    bonus_failure: str | None
    """The explanation of a bonus case that has gone wrong, which pytest would not show."""
    locate_offer: str | None
    notes: list[str]
    only_rule: bool


GRADE_ATTRIBUTE = "grade"
"""The attribute of a test's report that holds its `CaseGrade`."""
WIDTH_KEY = pytest.StashKey[int]()
"""The width to which explanations are wrapped."""
_GRADERS_KEY = pytest.StashKey[dict[Path, Grader]]()
_POOL_KEY = pytest.StashKey[FixedHashPool]()
_GRADE_KEY = pytest.StashKey[CaseGrade]()
_VERDICT_KEY = pytest.StashKey[Verdict]()
_IS_FAILURE_KEY = pytest.StashKey[bool]()
_ERROR_OUTCOMES = (Outcome.COULD_NOT_RUN, Outcome.FRAMEWORK_ERROR, Outcome.SUITE_ERROR)


def pytest_configure(config: pytest.Config) -> None:
    """Measure the terminal, which cannot be done while the output of a test is captured."""
    config.stash[WIDTH_KEY] = get_terminal_width() or WIDTH


@pytest.hookimpl(trylast=True)  # Marks and fixtures come first.
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Grade the case of a test, and make the test an error if the case could not be tested."""
    collected_case = get_case(item)
    if collected_case is None or get_option(item.config, "--setup-only"):
        return
    report_stuck_code = partial(_print_stuck_code_uncaptured, item.config)
    with using_course_of(item.path), on_stuck_code(report_stuck_code):
        lecture = _find_lecture(item)
        grade = item.stash[_GRADE_KEY] = _create_empty_grade(item.path, lecture, collected_case)
        if lecture is None:
            pytest.skip("this file is not the suite of a lecture")
        graders = item.config.stash.setdefault(_GRADERS_KEY, {})
        try:
            if item.path not in graders:
                graders[item.path] = _create_grader(item.config, lecture)
        except (UsageError, CouldNotRun) as error:
            grade["cause"] = grade["summary"] = str(error).partition("\n")[0]
            raise pytest.fail.Exception(str(error), pytrace=False) from None

        grader = graders[item.path]
        verdict = item.stash[_VERDICT_KEY] = _grade_or_skip(item, collected_case, grader)
        grade["outcome"] = str(verdict.outcome)
        grade["happened"] = verdict.happened_with_names
        grade["summary"] = summarize_failure(verdict)
        grade["only_rule"] = verdict.only_rule
        grade["notes"] = list(verdict.notes)
        if verdict.outcome is Outcome.FAILED:
            grade["locate_offer"] = format_locate_offer(grader.submission, [verdict.case])
        else:
            grade["summary"] = f"{verdict.outcome.label}: {grade['summary']}"
        item.stash[_IS_FAILURE_KEY] = _is_failure(item, verdict, grader)
    if item.stash[_IS_FAILURE_KEY] and verdict.outcome in _ERROR_OUTCOMES:
        pytest.fail(_explain(item, verdict), pytrace=False)


def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Report the verdict on a case instead of calling its function. Leave other tests to pytest."""
    verdict = pyfuncitem.stash.get(_VERDICT_KEY, None)
    if verdict is None:
        return None
    if pyfuncitem.stash[_IS_FAILURE_KEY]:
        pytest.fail(_explain(pyfuncitem, verdict), pytrace=False)
    if verdict.outcome.tone == BAD:
        grade = pyfuncitem.stash[_GRADE_KEY]
        grade["bonus_failure"] = _explain(pyfuncitem, verdict, is_last=True)
        pytest.xfail(f"bonus: {grade['summary']}")
    if verdict.outcome is not Outcome.PASSED:
        pytest.skip(f"{verdict.outcome.label}: {verdict.happened_with_names}")
    return True


def _find_lecture(item: pytest.Item) -> int | None:
    """Return the lecture of a test's file, unless the session has another suite for it."""
    lecture = parse_lecture_number(item.path)
    if lecture is None:
        return None
    suite = current_course().suite_path(lecture).resolve()
    if item.path.resolve() == suite:
        return lecture
    files = {other.path for other in item.session.items}
    return None if any(file.resolve() == suite for file in files) else lecture


def _create_empty_grade(suite_file: Path, lecture: int | None, case: Case) -> CaseGrade:
    return CaseGrade(
        suite=str(suite_file),
        lecture=lecture,
        case=case.name,
        outcome="",
        happened="",
        summary="",
        cause="",
        bonus_failure=None,
        locate_offer=None,
        notes=[],
        only_rule=False,
    )


def _is_failure(item: pytest.Item, verdict: Verdict, grader: Grader) -> bool:
    """Decide as `Report.is_failure` does, for the cases of the suite that the session grades."""
    tests = [other for other in item.session.items if other.path == item.path]
    names = {case.name for case in map(get_case, tests) if case}
    cases = (case for case in grader.cases.values() if case.name in names)
    bonus_decides = has_only_bonus(filter(grader.is_asked_for, cases))
    return verdict.is_failure(requires_all(item.config), bonus_decides)


def _explain(item: pytest.Item, verdict: Verdict, is_last: bool = False) -> str:
    """Return the explanation of a verdict's cause, and note the cause, so `score` sees a repeat.

    The cause may be an earlier case, whose own test does not have to be in this session. If the
    explanation `is_last`, no summary of pytest follows it, so it ends with the verdict.
    """
    grade = item.stash[_GRADE_KEY]
    grader = item.config.stash[_GRADERS_KEY][item.path]
    cause = grader.known_verdicts[verdict.blocker] if verdict.blocker else verdict
    grade["cause"] = repr(compute_mistake_key(cause))
    width = item.config.stash[WIDTH_KEY]
    if is_last and cause is verdict:
        paragraphs = filter(None, format_run_and_verdict(verdict, None, width))
        return "\n\n".join("\n".join(paragraph) for paragraph in paragraphs)
    explanation = format_verdict(cause, width)
    if cause is not verdict:
        explanation = f"{grade['summary']}\n\nStart with this earlier case: {explanation}"
    return explanation


def _print_stuck_code_uncaptured(config: pytest.Config, location: SourceLocation) -> None:
    """Say where a program is stuck. The process is about to end, so captured text would be lost."""
    if capture_manager := config.pluginmanager.getplugin("capturemanager"):
        capture_manager.suspend_global_capture()
        sys.stdout = SingleThreadOutput(sys.stdout)  # The stuck program may still be printing.
    print_stuck_code(location)


# -- The grader of a suite


def _create_grader(config: pytest.Config, lecture: int) -> Grader:
    submission = Submission(
        lecture,
        get_exercises_folder(config),
        seeds=get_option(config, "--grading-seeds"),
        out=Path(get_option(config, "--grading-out") or "grading"),
        rests_on=get_option(config, "--template") or "",
        pages=False,
    )
    cases = load_cases(lecture)
    class_names: dict[str, str] = {}
    if algorithms := get_option(config, "--algorithm"):
        class_names = parse_algorithm_options(algorithms, cases, submission.list_classes())
    prepare_data(lecture)
    return Grader(
        cases, submission.with_class_names(class_names), full=submission.is_user_defined_solution()
    )


# -- Grading a case


def _grade_or_skip(item: pytest.Item, collected_case: Case, grader: Grader) -> Verdict:
    """Return the verdict on the case of a test. Skip the test if `grade` would leave it out."""
    if collected_case.name not in grader.cases and item.get_closest_marker("xfail"):
        pytest.skip("pytest.mark.xfail leaves it out")
    case = grader.cases.get(collected_case.name, collected_case)
    if not grader.is_asked_for(case):
        if grader.submission.names:
            pytest.skip("--algorithm asks for another one")
        pytest.skip("given, and unchanged")
    # pytest cannot restart with fixed hashes if an editor or a notebook has called `pytest.main()`.
    if case.name in grader.cases and needs_other_process():
        _grade_in_worker(item, case, grader)
    return grader.grade(case)


def _grade_in_worker(item: pytest.Item, case: Case, grader: Grader) -> None:
    """Have the suite's worker grade a case. The grader stores the verdict."""
    suite = item.getparent(pytest.Module) or item
    if _POOL_KEY not in suite.stash:
        suite.stash[_POOL_KEY] = FixedHashPool(
            1, CaseWorkerInitializer(grader, is_only_worker=True)
        )
        suite.addfinalizer(partial(_close_pool, suite.stash))
    for _ in ParallelGrader(grader, [case]).grade_in(suite.stash[_POOL_KEY]):
        pass


def _close_pool(stash: pytest.Stash) -> None:
    stash[_POOL_KEY].shutdown(cancel_futures=True)
    del stash[_POOL_KEY]  # Another order of the tests may return to this suite.


# -- The report of a test


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Add the grade to the report of a case, and make the report point at the case."""
    report = yield
    if call.when == "teardown" or _GRADE_KEY not in item.stash:
        return report
    grade = item.stash[_GRADE_KEY]
    setattr(report, GRADE_ATTRIBUTE, grade)

    if isinstance(report.longrepr, tuple):  # The test was skipped, at a line of this module.
        _file, _line, reason = report.longrepr
        _file, line_index, _name = item.location
        report.longrepr = (str(item.path), (line_index or 0) + 1, reason)
    elif (
        report.failed and grade["cause"] and (crash := getattr(report.longrepr, "reprcrash", None))
    ):
        crash.message = grade["summary"]  # pytest shows this in its short summary of the failures.
    return report
