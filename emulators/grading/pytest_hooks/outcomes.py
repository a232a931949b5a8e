"""Outcomes for pytest: grades a case as `grade` does, and passes, fails or skips its test.

`pytest_pyfunc_call` gets the suite's grader, has it grade the case, and finds the cause of a
failure. Each step has a section below. On the way it fills in a `CaseGrade`, which
`pytest_runtest_makereport` attaches to the test's report for `score`.
"""

from __future__ import annotations

import sys
from collections.abc import Generator
from functools import partial
from pathlib import Path
from typing import NoReturn, TypedDict

import pytest

from emulators.base.errors import UsageError
from emulators.base.source_locations import SourceLocation
from emulators.bootstrap.hashing import has_unwanted_random_hashes
from emulators.grading.cases.algorithm_option import parse_algorithm_option
from emulators.grading.cases.case import Case
from emulators.grading.cases.suites import load_cases
from emulators.grading.grader import Grader, prepare_data
from emulators.grading.outcome import CouldNotRun, Outcome
from emulators.grading.parallel.case_worker import CaseWorkerInitializer
from emulators.grading.parallel.parallel_grader import ParallelGrader
from emulators.grading.pytest_hooks.collection import get_case, get_lecture_number, using_course_of
from emulators.grading.pytest_hooks.options import get_exercises_folder, get_option
from emulators.grading.reports.causes import compute_mistake_key, compute_symptom
from emulators.grading.reports.text_report import (
    describe_further_failure,
    format_locate_offer,
    format_verdict,
    get_headline,
)
from emulators.grading.submission import Submission
from emulators.grading.verdicts.verdict import Verdict
from emulators.runs.stuck_code import SingleThreadOutput, on_stuck_code, print_stuck_code
from emulators.workers.local import LocalPool


class CaseGrade(TypedDict):
    """What the report of a test says about its case, in a form that xdist can send."""

    suite: str
    case: str
    outcome: str
    """Empty for a case that is not graded."""
    happened: str
    cause: str
    """A key that is equal for failures which show the same mistake."""
    follows: bool
    """Whether the case is skipped because another test already reports its cause."""
    further_failures: dict[str, str]
    """The case's line for the summary, by its symptom, if that differs from its cause's."""
    locate_offer: str | None
    notes: list[str]
    only_rule: bool


class _FixedHashPool(LocalPool):
    """A pool that takes every case from the start. It never forks, which would copy the hashes."""

    _uses_workers = True

    def capacity(self) -> int:
        """Return how many cases may run now. With 0, the caller must do the work itself."""
        return self._size if self._uses_workers else 0

    def fall_back(self, error: BaseException) -> None:
        """Leave the remaining cases to the caller, whatever the error is."""
        self._uses_workers = False


GRADE_ATTRIBUTE = "grade"
"""The attribute of a test's report that holds its `CaseGrade`."""
_GRADERS_KEY = pytest.StashKey[dict[Path, Grader]]()
_POOL_KEY = pytest.StashKey[_FixedHashPool]()
_GRADE_KEY = pytest.StashKey[CaseGrade]()
_SUMMARY_KEY = pytest.StashKey[str]()


def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Test a case with the grader, instead of calling its function. Leave other tests to pytest."""
    collected_case = get_case(pyfuncitem)
    if collected_case is None:
        return None
    grade = _create_empty_grade(pyfuncitem.path, collected_case)
    pyfuncitem.stash[_GRADE_KEY] = grade

    report_stuck_code = partial(_print_stuck_code_uncaptured, pyfuncitem.config)
    with using_course_of(pyfuncitem.path), on_stuck_code(report_stuck_code):
        try:
            grader = _get_grader(pyfuncitem.config, pyfuncitem.path)
        except (UsageError, CouldNotRun) as error:
            grade["cause"] = grade["happened"] = str(error)
            raise pytest.fail.Exception(str(error), pytrace=False) from None

        verdict = _grade_or_skip(pyfuncitem, collected_case, grader)
        grade["outcome"] = str(verdict.outcome)
        grade["happened"] = verdict.happened_with_names
        grade["only_rule"] = verdict.only_rule
        grade["notes"] = list(verdict.notes)
        if verdict.outcome is Outcome.PASSED:
            return True
        cause = _find_cause_or_skip(pyfuncitem, verdict, grader)

    pyfuncitem.stash[_SUMMARY_KEY] = _summarize_failure(cause)
    pytest.fail(format_verdict(cause), pytrace=False)


def _create_empty_grade(suite_file: Path, case: Case) -> CaseGrade:
    return CaseGrade(
        suite=str(suite_file),
        case=case.name,
        outcome="",
        happened="",
        cause="",
        follows=False,
        further_failures={},
        locate_offer=None,
        notes=[],
        only_rule=False,
    )


def _print_stuck_code_uncaptured(config: pytest.Config, location: SourceLocation) -> None:
    """Say where a program is stuck. The process is about to end, so captured text would be lost."""
    if capture_manager := config.pluginmanager.getplugin("capturemanager"):
        capture_manager.suspend_global_capture()
        sys.stdout = SingleThreadOutput(sys.stdout)  # The stuck program may still be printing.
    print_stuck_code(location)


# -- The grader of a suite


def _get_grader(config: pytest.Config, suite_file: Path) -> Grader:
    graders = config.stash.setdefault(_GRADERS_KEY, {})
    if suite_file not in graders:
        graders[suite_file] = _create_grader(config, get_lecture_number(suite_file))
    return graders[suite_file]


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
    for value in get_option(config, "--algorithm") or ():
        class_names |= parse_algorithm_option(value, cases, submission.list_classes())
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
    if case.name in grader.cases and _needs_worker_for_hashes():
        _grade_in_worker(item, case, grader)
    return grader.grade(case)


def _needs_worker_for_hashes() -> bool:
    """Return whether cases should go to a worker, to have the same hashes as on the command line.

    pytest cannot restart itself with these hashes if an editor has called `pytest.main()`.
    """
    if "ipykernel" in sys.modules:  # A notebook replays a failed run itself, with its own hashes.
        return False
    # A debugger would not stop in a worker, and coverage would not be measured there. pytest always
    # imports `pdb`, so that is no sign of a debugger.
    is_traced = sys.gettrace() is not None
    if sys.version_info >= (3, 12):
        tools = (sys.monitoring.DEBUGGER_ID, sys.monitoring.COVERAGE_ID)
        is_traced |= any(sys.monitoring.get_tool(tool) for tool in tools)
    return has_unwanted_random_hashes() and not is_traced


def _grade_in_worker(item: pytest.Item, case: Case, grader: Grader) -> None:
    """Have the suite's worker grade a case. The grader stores the verdict."""
    suite = item.getparent(pytest.Module) or item
    if _POOL_KEY not in suite.stash:
        suite.stash[_POOL_KEY] = _FixedHashPool(1, CaseWorkerInitializer(grader))
        suite.addfinalizer(partial(_close_pool, suite.stash))
    for _ in ParallelGrader(grader, [case]).grade_in(suite.stash[_POOL_KEY]):
        pass


def _close_pool(stash: pytest.Stash) -> None:
    stash[_POOL_KEY].shutdown(cancel_futures=True)
    del stash[_POOL_KEY]  # Another order of the tests may return to this suite.


# -- The cause of a failure


def _find_cause_or_skip(item: pytest.Item, verdict: Verdict, grader: Grader) -> Verdict:
    """Return the verdict to show for a test whose case has not passed, or skip the test.

    The result is the verdict of the case that has blocked this case, or else `verdict` itself. The
    test is skipped if `verdict` does not count as a failure, or if the blocking case fails in its
    own test. The cause is also stored in the test's `CaseGrade`, for the summary.
    """
    if not verdict.is_failure(get_option(item.config, "--require-all")):
        _skip_with_verdict(verdict)

    cause = grader.known_verdicts[verdict.blocker] if verdict.blocker else verdict
    grade = item.stash[_GRADE_KEY]
    grade["cause"] = repr(compute_mistake_key(cause))
    if verdict.outcome is Outcome.FAILED:
        grade["locate_offer"] = format_locate_offer(grader.submission)
        symptom = compute_symptom(verdict)
        if symptom != compute_symptom(cause):
            grade["further_failures"] = {symptom: describe_further_failure(verdict)}

    if cause is not verdict and _fails_own_test(cause, grader, item):
        grade["follows"] = True
        _skip_with_verdict(verdict)
    return cause


def _skip_with_verdict(verdict: Verdict) -> NoReturn:
    pytest.skip(f"{verdict.outcome.label}: {verdict.happened_with_names}")


def _fails_own_test(verdict: Verdict, grader: Grader, item: pytest.Item) -> bool:
    """Return whether the case of a verdict has a test in this session, and makes that test fail.

    `item` is any test of the same suite.
    """
    suite_cases = (get_case(other) for other in item.session.items if other.path == item.path)
    has_test = any(case and case.name == verdict.case.name for case in suite_cases)
    is_failure = verdict.is_failure(get_option(item.config, "--require-all"))
    return has_test and is_failure and grader.is_asked_for(verdict.case)


def _summarize_failure(verdict: Verdict) -> str:
    first_line = get_headline(verdict)
    if verdict.outcome is Outcome.FAILED:
        return first_line
    return f"{verdict.outcome.label}: {first_line}"


# -- The report of a test


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Add the grade to the report of a case, and make the report point at the case."""
    report = yield
    if call.when != "call" or _GRADE_KEY not in item.stash:
        return report
    grade = item.stash[_GRADE_KEY]
    setattr(report, GRADE_ATTRIBUTE, grade)

    if isinstance(report.longrepr, tuple):  # The test was skipped, at a line of this module.
        _file, _line, reason = report.longrepr
        report.longrepr = (str(item.path), get_line_number(item.location), reason)
    elif grade["cause"] and (crash := getattr(report.longrepr, "reprcrash", None)):
        # pytest shows this message in its short summary of the failures.
        first_line, _, _ = crash.message.removeprefix("Failed: ").partition("\n")
        crash.message = item.stash.get(_SUMMARY_KEY, first_line)
    return report


def get_line_number(location: tuple[str, int | None, str]) -> int:
    """Return the line of pytest's location of a test, counted from 1 rather than from 0."""
    _file, line_index, _name = location
    return 1 if line_index is None else line_index + 1
