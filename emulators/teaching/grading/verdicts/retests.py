"""Tests a case again if it may have passed only through shared memory or an edited harness.

The source text cannot show whether such a shortcut matters, but a test without it can.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace

from emulators.execution.course.catalog import current_course
from emulators.execution.course.templates.harness import changed_harness_parts
from emulators.support.base.phrases import listed
from emulators.teaching.grading.outcome import CouldNotRun, Outcome
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.verdict import Verdict

CaseTest = Callable[[Submission], Verdict]
"""A function that tests a submission with one particular case."""

_MAX_SUSPECTS = 4
"""Up to this many shared variables are tried one by one. If there are more, all are blamed."""


# -- shared memory


def retest_with_separate_memory(
    verdict: Verdict, variables: Collection[str], submission: Submission, test: CaseTest
) -> Verdict:
    """Test a case again, with a separate copy of the shared `variables` for each device.

    `verdict` is from the first test, in which the devices shared the variables. It is returned
    unless the second test loses points. In that case the result is a failure that names the
    variables which the program relies on, or else the error that has ended the second test.
    """
    if not variables or not _has_points_to_confirm(verdict):
        return verdict
    # The case has just worked, so an exception in it is now the program's doing.
    submission = replace(submission, sound_cases=[verdict.case.name])
    quick_submission = replace(submission, evidence=False, until_failure=True, out=None)

    def fails_when_separated(names: Sequence[str]) -> bool:
        return _is_worse(test(_separate_variables(quick_submission, names)), verdict)

    suspects = sorted(variables)
    # A full test would overwrite the recording of a broken rule, so a quick one goes first.
    if verdict.only_rule and not fails_when_separated(suspects):
        return verdict
    retest = test(_separate_variables(submission, suspects))
    if retest.is_grader_error:
        return retest
    if not _is_worse(retest, verdict):
        return verdict

    # Blame the variables that each matter alone, or all of them if none can be singled out.
    culprits = []
    if 1 < len(suspects) <= _MAX_SUSPECTS:
        culprits = [name for name in suspects if fails_when_separated([name])]
    shortcut = f"it works only because the devices share {listed(culprits or suspects)}"
    hint = (
        "real devices share no memory: keep a device's state in self, and send what others need to "
        "know in messages"
    )
    return _blame_shortcut(retest, shortcut, "when each has its own copy", hint)


def _separate_variables(submission: Submission, names: Sequence[str]) -> Submission:
    """Return a submission in whose runs each device has its own copy of these variables."""
    return replace(submission, run_options={**submission.run_options, "separate": tuple(names)})


# -- an edited harness


def retest_with_provided_harness(
    verdict: Verdict, submission: Submission, test: CaseTest
) -> Verdict:
    """Test a case again with the template's harness, if the student has changed that code.

    The harness is the provided code that drives the student's algorithm. `verdict` is from the
    first test, with the harness as submitted. It is returned unless the second test loses points.
    """
    if not _has_points_to_confirm(verdict):
        return verdict
    try:
        parts = changed_harness_parts(submission.lecture, submission.file, submission.rests_on)
    except CouldNotRun, OSError, SyntaxError:  # The case has passed without loading the file.
        return verdict
    if not parts:
        return verdict

    run_options = {**submission.run_options, "provided_harness": True}
    retest = test(replace(submission, run_options=run_options, sound_cases=[verdict.case.name]))
    if retest.is_grader_error:
        return retest
    if not _is_worse(retest, verdict):
        return verdict

    shortcut = f"it passes only because provided code was changed ({listed(parts)})"
    hint = "undo your changes to the provided code: your solution has to work with it as it is"
    if submission.file.resolve() == current_course().solution_path(submission.lecture):
        hint = f"if the tasks allow this change, add editable={tuple(parts)} to your declaration"
    failure = _blame_shortcut(retest, shortcut, "with the template's version", hint)
    return replace(failure, needs_own_harness=True)


# -- what both retests share


def _has_points_to_confirm(verdict: Verdict) -> bool:
    return verdict.outcome is Outcome.PASSED or verdict.only_rule


def _is_worse(retest: Verdict, verdict: Verdict) -> bool:
    """Return whether a second test fails to confirm the points of the first `verdict`."""
    if retest.only_rule:
        return not verdict.only_rule
    return not retest.has_full_points


def _blame_shortcut(retest: Verdict, shortcut: str, circumstance: str, hint: str) -> Verdict:
    """Turn the verdict of a second test into a failure that says why the first one has passed.

    `shortcut` is that reason, and `circumstance` says what was different in the second test.
    """
    return replace(
        retest,
        outcome=Outcome.FAILED,
        happened=f"{shortcut}; {circumstance}, {retest.happened}",
        gist=shortcut,
        shortcut=shortcut,
        hint=hint,
    )
