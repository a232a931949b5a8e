"""What a worker finds out about a submission besides its verdicts, for the class overview."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.load_errors import UnloadableFile
from emulators.execution.runs.program import load_silently
from emulators.support.base.usage_error import UsageError
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.outcome import CouldNotRun, Outcome
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.verdict import Verdict


def find_unmatched_classes(grader: Grader) -> tuple[list[str], list[str]]:
    """Return the student's classes that no case tests, and the expected classes that are missing.

    Together they suggest that a class is misnamed. Both lists are empty if every class is tested,
    or if the user has said which classes to grade.
    """
    submission = grader.submission
    if submission.names or not submission.ungraded_classes:
        return [], []
    algorithms = dict.fromkeys(case.algorithm for case in grader.cases.values() if not case.given)
    stand_ins = dict(submission.stand_ins)
    missing_classes = [
        name for name in submission.list_missing_algorithms(algorithms) if name not in stand_ins
    ]
    return list(submission.ungraded_classes), missing_classes


def find_load_error(grader: Grader, grade_case: Callable[[Case, Submission], Verdict]) -> str:
    """Return why the file does not load, or an empty string. Call this after the last verdict.

    Loading runs student code, so it is wrapped in a case and handed to `grade_case`.
    """
    outcomes = {verdict.outcome for verdict in grader.known_verdicts.values()}
    has_run = Outcome.PASSED in outcomes or Outcome.FAILED in outcomes
    if has_run or Outcome.COULD_NOT_RUN not in outcomes:
        return ""
    any_case = next(iter(grader.cases.values()))
    loading_case = replace(any_case, name="", function=_load_program)
    verdict = grade_case(loading_case, grader.submission)
    return verdict.happened if verdict.outcome is Outcome.COULD_NOT_RUN else ""


def _load_program(submission: Submission) -> None:
    """Load the submitted file without running it. Raises `CouldNotRun` if that fails."""
    submission.list_classes()  # This reports a syntax error in the same words as the cases do.
    config = RunConfig(submission.lecture, submission.algorithm, exercises=submission.folder)
    try:
        load_silently(config)
    except UnloadableFile as error:
        raise CouldNotRun(str(error)) from None
    except UsageError:  # The file loads, but lacks the class of this algorithm.
        return
