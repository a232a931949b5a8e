"""Tests a case as if the student had deleted the calls of `todo` that end it.

A call is *left over* if its task then passes as a whole. Single cases do not count, because code
that does nothing passes many a safety property.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace

from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.provided_changes import is_untouched
from emulators.teaching.grading.verdicts.verdict import Verdict
from emulators.todo import ANY_TEXT

CaseJudge = Callable[[Case, Submission], Verdict]
"""A function that tests a submission with one case, as `grade_case` does."""

_MAX_ATTEMPTS = 10
"""Each attempt may reach further calls."""


def skip_todos(submission: Submission, texts: Iterable[str]) -> Submission:
    """Return a submission in whose runs the calls of `todo` with these texts do nothing."""
    skipped_todos = tuple(sorted(set(texts)))
    if not skipped_todos:
        return submission
    return replace(
        submission, run_options={**submission.run_options, "skipped_todos": skipped_todos}
    )


def grade_without_todos(judge: CaseJudge, case: Case, submission: Submission) -> Verdict:
    """Test a case until no `todo` ends it, and enter the skipped ones as its `leftover_todos`.

    Those of an untouched template are never skipped.
    """
    verdict = judge(case, submission)
    if not verdict.todos or is_untouched(submission, case):
        return verdict
    skipped_todos: tuple[str, ...] = ()
    for _ in range(_MAX_ATTEMPTS):
        skipped_todos += verdict.todos
        verdict = judge(case, skip_todos(submission, skipped_todos))
        if not verdict.todos:
            break
    else:  # The program makes up new texts as it runs.
        verdict = judge(case, skip_todos(submission, [ANY_TEXT]))
    return replace(verdict, leftover_todos=skipped_todos)


def list_cases_of_task(case: Case, cases: Iterable[Case]) -> list[Case]:
    """Return a case, and then the others that have to pass for its task to count as finished.

    Hidden cases are not among them, since a student's own `grade` must come to the same result.
    """
    others = [
        other
        for other in cases
        if (other.task, other.algorithm) == (case.task, case.algorithm)
        and other.name != case.name
        and not (other.given or other.hidden)
        and (case.bonus or not other.bonus)
    ]
    return [case, *others]
