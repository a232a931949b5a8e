"""The limits and the basic kinds of runs in the suite of lecture 6.

The provided application raises an exception in `consensus_reached` when two devices disagree. These
runs do not count that as a failure, because a property describes the disagreement better.
"""

from emulators.api.lectures import Limits
from tests.lectures.lecture06.proposals import build_equal_proposals

SYNC_LIMITS = Limits(rounds=100, messages=20_000)
ASYNC_LIMITS = Limits(time=60, messages=20_000)
LARGE_LIMITS = Limits(time=60, messages=120_000)
STRESS_LIMITS = Limits(rounds=200, time=100, messages=20_000)

LONG_DELAYS = (0, 1)
"""A range of latencies, in seconds, at which messages often arrive after a timeout."""


def build_sync_runs(submission, **options):
    """Return runs with rounds. `options` are those of `Submission.runs`."""
    return submission.runs(
        types=("sync",), limits=SYNC_LIMITS, judged_apart="consensus_reached", **options
    )


def build_async_runs(submission, limits=ASYNC_LIMITS, **options):
    """Return runs without rounds. `options` are those of `Submission.runs`."""
    return submission.runs(
        types=("async",), limits=limits, judged_apart="consensus_reached", **options
    )


def build_hostile_runs(submission, **options):
    """Return runs against the adversary. `options` are those of `Submission.stress`."""
    return submission.stress(limits=STRESS_LIMITS, judged_apart="consensus_reached", **options)


def perform_unanimous_run(submission, devices, proposal, checks=()):
    """Perform one run with rounds in which all devices propose the same value, and return it.

    It shows how the program behaves. `checks` are the names of properties that follow the run.
    """
    runs = build_sync_runs(
        submission.with_seeds(1),
        devices=(devices,),
        decisions=build_equal_proposals(proposal),
        checks=checks,
    )
    return runs.first_run()
