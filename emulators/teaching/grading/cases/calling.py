"""Calls the function of a case inside its suite's `every_case` steps, and sees that it has checked.

A case passes by returning, so any slip that skips the checking would give away its points.
"""

from __future__ import annotations

import inspect
from collections.abc import Sequence
from contextlib import closing

from emulators.engine.inspection.check_code import RAISE, find_reachable_names
from emulators.execution.properties.assertions import ASSERTION_CLASS
from emulators.execution.properties.mistakes import mistake_at_definition
from emulators.execution.properties.violation import Violation
from emulators.support.base.source_locations import is_engine_file
from emulators.teaching.grading.cases.case import Case, CaseFunction
from emulators.teaching.grading.outcome import NotPassed
from emulators.teaching.grading.series.idle_checks import STORY_DEMANDS
from emulators.teaching.grading.submission import Submission

_DEMANDS = STORY_DEMANDS | {"satisfy", "satisfy_only", "with_checks", "require_work"}
"""A case can check something only if its code uses one of these names."""


def call_case(case: Case, submission: Submission) -> None:
    """Test a submission with a case. Raises `NotPassed`, or `PropertyMistake` for a slip."""
    code = getattr(case.function, "__code__", None)
    if code is not None and is_engine_file(code.co_filename):
        case.function(submission)  # The grader poses its own questions as cases too.
    else:
        _call_within(case.shared_steps, case, submission)


def _call_within(steps: Sequence[CaseFunction], case: Case, submission: Submission) -> None:
    activity = submission.coverage.activity
    activity.begin_part()
    if not steps:
        try:
            inspect.signature(case.function, follow_wrapped=False).bind(submission)
        except TypeError:
            problem = "a case takes only the submission: for parameters, use a loop in the case"
            raise mistake_at_definition(problem, case.function) from None
        with activity.blaming_assertions():
            result = case.function(submission)
        _require_checks(case, submission, result)
        return

    step, *inner_steps = steps
    with activity.blaming_assertions(), closing(step(submission)) as generator:
        prepared = next(generator, None)
        if not isinstance(prepared, Submission):
            raise mistake_at_definition("it has to yield the submission for the case", step)
        _call_within(inner_steps, case, prepared)
        activity.begin_part()
        for _ in generator:
            raise mistake_at_definition("it has to yield only once", step)


def _require_checks(case: Case, submission: Submission, result: object) -> None:
    """Raise an exception if a case has returned, with `result`, but must not count as passed."""

    def slip(problem: str) -> Exception:
        return mistake_at_definition(problem, case.function)

    activity = submission.coverage.activity
    if inspect.isgenerator(result) or inspect.iscoroutine(result):
        result.close()
        raise slip("a case cannot use yield or async, because its code would never run")
    if result is False or (isinstance(result, (str, Violation, NotPassed)) and result):
        raise slip("what a case returns is ignored: use assert to make it fail")
    if activity.has_checked or case.given:
        return

    names = find_reachable_names(case.function)
    may_fail_on_a_run = "with_checks" in names or not names.isdisjoint(STORY_DEMANDS)
    if activity.undecided_search and not (activity.has_looked_at_runs and may_fail_on_a_run):
        raise activity.undecided_search

    is_run_by_hand = "configs" in names
    if activity.has_described and not activity.has_performed and not is_run_by_hand:
        raise slip("it describes runs, but never makes them: call satisfy(…), or loop over them")
    if names.isdisjoint(_DEMANDS):
        raise slip("it checks nothing: call satisfy(…) on its runs, or assert something about each")
    if not activity.has_read_program and "folder" not in names:
        raise slip("it neither makes a run nor looks at the submission: is a call of runs missing?")
    if activity.idle_call is not None and RAISE not in names:
        raise activity.idle_call
    # A case that raises `Failed` itself is left to decide about a silent program too.
    if ASSERTION_CLASS in names:
        activity.require_messages()
