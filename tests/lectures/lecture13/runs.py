"""Chooses the runs for the suite of lecture 13.

The last two devices of a run are the observer and the master, so 4 devices are 2 nodes.
"""

from emulators.api.lectures import Limits

SYNC = ("sync",)
ASYNC = ("async",)
BOTH_TYPES = ("sync", "async")
LONG = Limits(rounds=2000, time=200, messages=20_000)


def build_hostile_runs(submission, runs, **options):
    """Return runs with 3 or 4 nodes, in which the adversary delays messages.

    `runs` is their number, and `options` are those of `Submission.stress`.
    """
    return submission.stress(runs=runs, devices=(5, 6), **options)


def build_busy_runs(submission, devices, seeds, snapshots):
    """Return runs with slow channels that hold many transfers at once, mostly of equal amounts."""
    return submission.runs(
        types=ASYNC,
        devices=devices,
        seeds=seeds,
        network={"latency": "0.3s:0.6s"},
        mix=("equal_values", "long_backlog"),
        settings={"SNAPSHOTS": snapshots, "TRANSFERS": 60},
        limits=LONG,
    )
