"""What a worker finds out about a submission besides its verdicts, for the class overview."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from emulators.base.usage_error import UsageError
from emulators.grading.cases.case import Case
from emulators.grading.grader import Grader
from emulators.grading.outcome import CouldNotRun, Outcome
from emulators.grading.submission import Submission
from emulators.grading.verdicts.verdict import Verdict
from emulators.kernel.decisions import Seeded
from emulators.kernel.scheduler import activate_scheduler
from emulators.runs.config import RunConfig
from emulators.runs.load_errors import UnloadableFile
from emulators.runs.program import load
from emulators.stand_ins.output_capture import capture_output


def ungraded_classes(judging: Grader) -> tuple[list[str], list[str]]:
    """Return the student's classes that no case tests, and the published ones that are missing."""
    submission = judging.submission
    if submission.names or not submission.ungraded_classes:
        return [], []
    asked = dict.fromkeys(case.algorithm for case in judging.cases.values() if not case.given)
    replaced = dict(submission.stand_ins)
    missing = [name for name in submission.list_missing_algorithms(asked) if name not in replaced]
    return list(submission.ungraded_classes), missing


def load_error(judging: Grader, judge: Callable[[Case, Submission], Verdict]) -> str:
    """Return why the file does not load, or an empty string. Call this after the last verdict.

    Loading runs student code, so it is done as a case, by `judge`.
    """
    outcomes = {verdict.outcome for verdict in judging.known_verdicts.values()}
    if Outcome.COULD_NOT_RUN not in outcomes or outcomes & {Outcome.PASSED, Outcome.FAILED}:
        return ""
    first = next(iter(judging.cases.values()))
    verdict = judge(replace(first, name="", function=_load), judging.submission)
    return verdict.happened if verdict.outcome is Outcome.COULD_NOT_RUN else ""


def _load(submission: Submission) -> None:
    submission.list_classes()  # names a syntax error in the same words as the cases do
    config = RunConfig(submission.lecture, submission.algorithm, exercises=submission.folder)
    try:
        with capture_output(), activate_scheduler(config.create_scheduler(Seeded(0))):
            load(config)
    except UnloadableFile as error:
        raise CouldNotRun(str(error)) from None
    except UsageError:  # It loads, but lacks this class.
        return
