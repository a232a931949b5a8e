"""Tests a case again if it may have passed through shared memory or an edited harness."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace

from emulators.base.phrases import listed
from emulators.course.harness import can_restore_harness, changed_harness_parts
from emulators.grading.outcome import CouldNotRun, Outcome
from emulators.grading.runs import NO_FAILURE
from emulators.grading.submission import Submission
from emulators.grading.verdict import Verdict

Test = Callable[[Submission], Verdict]
"""Tests one case on a submission."""
_NOT_PASSED = (Outcome.FAILED, Outcome.COULD_NOT_RUN, Outcome.NOT_YET_IMPLEMENTED)
_MAX_SUSPECTS = 4
"""Of more variables than this, all are named, rather than each being tried alone."""
_USE_MESSAGES = (
    "real devices share no memory: keep a device's state in self, and send what others need to "
    "know in messages"
)
_UNDO_CHANGES = "undo your changes to the provided code: your solution has to work with it as it is"


def with_separate_memory(
    verdict: Verdict, variables: Collection[str], submission: Submission, test: Test
) -> Verdict:
    """Return the verdict that a case gets if each device has its own copy of some variables.

    `verdict` is the one that it got while the devices shared them.
    """
    if not variables or not (verdict.outcome is Outcome.PASSED or verdict.only_rule):
        return verdict

    def test_apart(names: Sequence[str], briefly: bool) -> Verdict | None:
        """Return the verdict with these variables separated, if that is worse."""
        options = {**submission.run_options, "separate": tuple(names)}
        # The case has just worked, so an exception in it is now the program's doing.
        apart = replace(submission, run_options=options, sound_cases=[verdict.case.name])
        if briefly:
            apart = replace(apart, evidence=False, until_failure=True, out=None)
        retest = test(apart)
        if retest.only_rule:
            return None if verdict.only_rule else retest
        return retest if retest.outcome in _NOT_PASSED else None

    suspects = sorted(variables)
    if verdict.only_rule and not test_apart(suspects, briefly=True):  # spares the rule's recording
        return verdict
    failure = test_apart(suspects, briefly=False)
    if failure is None:
        return verdict
    if 1 < len(suspects) <= _MAX_SUSPECTS:
        suspects = [name for name in suspects if test_apart([name], briefly=True)] or suspects
    cause = f"it works only because the devices share {listed(suspects)}"
    return replace(
        failure,
        outcome=Outcome.FAILED,
        happened=f"{cause}; when each has its own copy, {failure.happened}",
        gist=cause,
        shortcut=cause,
        hint=_USE_MESSAGES,
    )


def with_provided_harness(verdict: Verdict, submission: Submission, test: Test) -> Verdict:
    """Return the verdict that a case gets with the template's version of the lecture's harness.

    `verdict` is the one that it got with the harness as it was submitted.
    """
    if not (verdict.outcome is Outcome.PASSED or verdict.only_rule):
        return verdict
    try:
        parts = changed_harness_parts(submission.lecture, submission.file, submission.rests_on)
    except (CouldNotRun, OSError, SyntaxError):  # the case has passed without loading the file
        return verdict
    if not parts:
        return verdict
    if not can_restore_harness(submission.lecture, submission.file):
        return replace(verdict, harness_misfits=True)
    retest = test(
        replace(submission, run_options={**submission.run_options, "provided_harness": True})
    )
    if retest.earns or (retest.only_rule and verdict.only_rule):
        return verdict
    if not _shows_a_mistake(retest):
        remark = f"not tested with the template's {listed(parts)}: {retest.happened}"
        looked_at = "; ".join(filter(None, [verdict.looked_at, remark]))
        return replace(verdict, looked_at=looked_at, harness_misfits=True)
    cause = f"it passes only because provided code was changed ({listed(parts)})"
    return replace(
        retest,
        outcome=Outcome.FAILED,
        happened=f"{cause}; with the template's version, {retest.happened}",
        gist=cause,
        shortcut=cause,
        hint=_UNDO_CHANGES,
    )


def _shows_a_mistake(retest: Verdict) -> bool:
    """Return whether a check has failed, or the harness has called code that is not written yet.

    An exception shows nothing: the student's code may need an attribute or a message format that
    the template's version lacks.
    """
    if retest.outcome is Outcome.FAILED:
        return retest.expected != NO_FAILURE
    return retest.outcome is Outcome.NOT_YET_IMPLEMENTED
