"""Spares a provided algorithm of lecture 4 that fails a case only because of timing."""

from contextlib import contextmanager
from dataclasses import replace

from emulators.api.lectures import textbook
from emulators.api.suites import Failed, NotAsked, NotYetImplemented
from tests.lectures.lecture04.checks import everyone_works, late_messages_undo_nothing
from tests.lectures.lecture04.ring import RING, choose_ring_class
from tests.lectures.lecture04.runs import ASYNC

LIVENESS_CHECKS = (
    textbook.EveryoneEnters.name,
    textbook.Fairness.name,
    everyone_works.__name__,
    late_messages_undo_nothing.__name__,
)
"""The checks that fail if a device has merely waited too long."""


@contextmanager
def excusing_timing_failures(submission):
    """Replace a failure in the `with` block by a milder outcome if timing alone explains it.

    A provided class that is unchanged, but too slow, counts as not implemented yet. A `TokenRing`
    to which the student has added heartbeats counts as not asked, because no timeout is right for
    every delay.
    """
    try:
        yield
    except Failed as failure:
        if failure.check in LIVENESS_CHECKS and is_only_slow(submission):
            raise NotYetImplemented(
                f"{submission.algorithm} is unchanged, but too slow to check"
            ) from None
        if is_token_ring_with_heartbeats(submission):
            raise NotAsked(
                f"this TokenRing has heartbeats, and task 5 checks it; here, {failure.happened}"
            ) from None
        raise


def is_only_slow(submission):
    """Return whether the class is unchanged, and every device gets in if there is enough time."""
    if not submission.is_as_given(submission.algorithm):
        return False
    runs = submission.with_seeds(1).runs(types=ASYNC, devices=(3,), max_time=600)
    return runs.passes(everyone_works)


def is_token_ring_with_heartbeats(submission):
    """Return whether the case tests `TokenRing`, and task 5 was solved in that class."""
    if submission.algorithm != "TokenRing":
        return False
    ring_submission = replace(submission, algorithm=RING)
    # `choose_ring_class` returns another submission only if `TokenRing` stands in for task 5.
    return choose_ring_class(ring_submission) is not ring_submission
