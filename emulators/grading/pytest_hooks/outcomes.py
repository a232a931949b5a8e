"""Outcomes for pytest: tests a case as `grade` does, and passes, fails or skips its test."""

from __future__ import annotations

import sys
from collections.abc import Generator
from functools import partial
from pathlib import Path
from typing import TypedDict

import pytest

from emulators.base.errors import UsageError
from emulators.base.source_locations import SourceLocation
from emulators.course.catalog import current_course
from emulators.grading.cases.algorithm_option import parse_algorithm_option
from emulators.grading.cases.suite_files import parse_lecture_number
from emulators.grading.cases.suites import load_cases
from emulators.grading.grader import Grader, prepare_data
from emulators.grading.outcome import CouldNotRun, Outcome
from emulators.grading.pytest_hooks.collection import case_of, in_course_of
from emulators.grading.pytest_hooks.options import option
from emulators.grading.reports.causes import compute_mistake_key
from emulators.grading.reports.text_report import format_verdict
from emulators.grading.submission import Submission
from emulators.grading.verdicts.verdict import Verdict
from emulators.runs.stuck_code import SingleThreadOutput, on_stuck_code, print_stuck_code


class Grade(TypedDict):
    """What the report of a test says about its case, in a form that xdist can send.

    `outcome` is empty for a case that is not graded. Failures with the same `cause` show one
    mistake; a case that `follows` from another one's failure is skipped.
    """

    suite: str
    case: str
    outcome: str
    happened: str
    cause: str
    follows: bool
    notes: list[str]
    only_rule: bool


GRADE = "grade"
"""The attribute of a report that has its `Grade`."""
_judgings = pytest.StashKey[dict[Path, Grader]]()
_grade = pytest.StashKey[Grade]()
_summary = pytest.StashKey[str]()


def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Test a case with the grader, instead of calling its function."""
    collected, config = case_of(pyfuncitem), pyfuncitem.config
    if collected is None:
        return None
    grade = pyfuncitem.stash[_grade] = Grade(
        suite=str(pyfuncitem.path),
        case=collected.name,
        outcome="",
        happened="",
        cause="",
        follows=False,
        notes=[],
        only_rule=False,
    )
    with in_course_of(pyfuncitem.path), on_stuck_code(partial(_say_past_capture, config)):
        try:
            judging = _judging(config, pyfuncitem.path)
        except (UsageError, CouldNotRun) as error:
            grade["cause"] = grade["happened"] = str(error)
            raise pytest.fail.Exception(str(error), pytrace=False) from None
        if collected.name not in judging.cases and pyfuncitem.get_closest_marker("xfail"):
            pytest.skip("pytest.mark.xfail leaves it out")
        case = judging.cases.get(collected.name, collected)
        if not judging.is_asked_for(case):
            is_named = bool(judging.submission.names)
            pytest.skip("--algorithm asks for another one" if is_named else "given, and unchanged")
        verdict = judging.grade(case)
        grade["outcome"], grade["happened"] = str(verdict.outcome), verdict.happened_with_names
        grade["only_rule"] = verdict.only_rule
        grade["notes"] = list(verdict.notes)
        if verdict.outcome is Outcome.PASSED:
            return True
        if not verdict.is_failure(option(config, "--require-all")):
            pytest.skip(f"{verdict.outcome.label}: {verdict.happened_with_names}")
        cause = judging.known_verdicts[verdict.blocker] if verdict.blocker else verdict
        grade["cause"] = repr(compute_mistake_key(cause))
        grade["follows"] = cause is not verdict and _is_reported(cause, judging, pyfuncitem)
    if grade["follows"]:
        pytest.skip(f"{verdict.outcome.label}: {verdict.happened_with_names}")
    pyfuncitem.stash[_summary] = _reason(cause)
    pytest.fail(format_verdict(cause), pytrace=False)


def _is_reported(cause: Verdict, judging: Grader, item: pytest.Item) -> bool:
    """Return whether a verdict makes its own test fail in this session."""
    chosen = (case_of(other) for other in item.session.items if other.path == item.path)
    is_chosen = any(case and case.name == cause.case.name for case in chosen)
    fails = cause.is_failure(option(item.config, "--require-all"))
    return is_chosen and fails and judging.is_asked_for(cause.case)


def _reason(verdict: Verdict) -> str:
    """Return in one line why a case did not pass."""
    happened = verdict.happened_with_names.partition("\n")[0]
    return happened if verdict.outcome is Outcome.FAILED else f"{verdict.outcome.label}: {happened}"


def _say_past_capture(config: pytest.Config, place: SourceLocation) -> None:
    if capture := config.pluginmanager.getplugin("capturemanager"):
        capture.suspend_global_capture()
        sys.stdout = SingleThreadOutput(sys.stdout)
    print_stuck_code(place)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Add its grade to the report of a case, and let the report point at the case."""
    report = yield
    if call.when == "call" and _grade in item.stash:
        setattr(report, GRADE, item.stash[_grade])
        if isinstance(report.longrepr, tuple):
            report.longrepr = (str(item.path), (item.location[1] or 0) + 1, report.longrepr[2])
        elif item.stash[_grade]["cause"] and (crash := getattr(report.longrepr, "reprcrash", None)):
            first = crash.message.removeprefix("Failed: ").partition("\n")[0]
            crash.message = item.stash.get(_summary, first)
    return report


def _judging(config: pytest.Config, file: Path) -> Grader:
    made = config.stash.setdefault(_judgings, {})
    if file not in made:
        made[file] = _new_judging(config, parse_lecture_number(file) or 0)
    return made[file]


def _new_judging(config: pytest.Config, lecture: int) -> Grader:
    submission = Submission(
        lecture,
        Path(option(config, "--exercises") or current_course().exercises_folder),
        seeds=option(config, "--grading-seeds"),
        out=Path(option(config, "--grading-out") or "grading"),
        rests_on=option(config, "--template") or "",
        pages=False,
    )
    cases = load_cases(lecture)
    names: dict[str, str] = {}
    for asked in option(config, "--algorithm") or ():
        names |= parse_algorithm_option(asked, cases, submission.list_classes())
    prepare_data(lecture)
    return Grader(
        cases, submission.with_class_names(names), full=submission.is_user_defined_solution()
    )
