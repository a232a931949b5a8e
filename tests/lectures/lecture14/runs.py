"""The limits and settings for the suite of lecture 14, and the steps that several cases share."""

from emulators.api.lectures import Limits, about
from tests.lectures.lecture14.bonus_checks import SAFE_MONITOR_ENTRIES, has_concurrent_readers
from tests.lectures.lecture14.checks import nobody_lends_the_token, only_requests_move_the_token
from tests.lectures.lecture14.scenarios import mute_one_device
from tests.lectures.lecture14.trace_queries import list_first_entries

SYNC = ("sync",)
ASYNC = ("async",)
BOTH_TYPES = ("sync", "async")

MAX_MESSAGES = 30_000
"""This is far below the lecture's own limit, so that a flood does not keep the grader busy."""
BRIEF = Limits(rounds=60, time=6, messages=10_000)
LONG = Limits(rounds=5000, time=500, messages=MAX_MESSAGES)
STRESS_LIMITS = Limits(rounds=2000, time=200, messages=MAX_MESSAGES)
SAFE_MONITOR_LIMITS = Limits(rounds=3000, time=300, messages=MAX_MESSAGES)
"""The text of task 6 states these limits."""

BUSY = {"ENTRIES": 8, "THINKING": 0}
"""Each device asks for the token again as soon as it has finished a task."""
SAFE_MONITOR_SETTINGS = {"ENTRIES": SAFE_MONITOR_ENTRIES}


def build_hostile_runs(submission, runs):
    """Return runs against the adversary, without the edge cases of 2 and of many devices."""
    return submission.stress(runs=runs, devices=(3, 4, 5), limits=STRESS_LIMITS)


def build_runs_with_idle_holder(submission, devices):
    """Return runs in which all requests arrive after device 0 has finished its only task.

    `release` cannot serve such requests, so `handle_request` has to.
    """
    return submission.runs(
        types=ASYNC,
        devices=devices,
        seeds=1,
        latency=(1.5, 1.5),
        settings={"ENTRIES": 1, "FINISH_ROUNDS": 60},
        limits=BRIEF,
    )


def require_demand_driven_token(submission, *checks):
    """Fail a program whose token circulates by itself, or is lent out by a central server.

    Such a program would pass all other checks. To expose it, all messages of one device are lost in
    this run. The further `checks` must hold in the same run.
    """
    runs = submission.runs(
        types=ASYNC,
        devices=(5,),
        seeds=1,
        network=mute_one_device,
        settings={"ENTRIES": 8, "THINKING": 10},
        mix=(),
        limits=Limits(time=5, messages=1_000),
    )
    runs.satisfy(only_requests_move_the_token, nobody_lends_the_token, *checks)


def require_concurrent_readers(runs):
    """Fail unless two devices read at the same time in at least one of the runs."""
    last_run = None
    for run in runs:
        if has_concurrent_readers(run):
            return
        last_run = run
    reason = "there is never more than one reader at a time"
    first_reader = 1
    violation = last_run.wrong(reason, about=about.call(first_reader, "execute"))
    raise runs.blame(last_run, violation=violation)


def require_one_successor_in_rounds(submission):
    """Fail a program that makes two new tokens if all devices miss the old one in the same round.

    Only mutual exclusion counts, because other mistakes in rounds belong to the case about losses.
    """
    runs = submission.runs(
        types=SYNC,
        devices=(4,),
        seeds=1,
        network={"crash": [{"device": 0, "at": "1r"}]},
        settings=SAFE_MONITOR_SETTINGS,
        limits=SAFE_MONITOR_LIMITS,
    )
    runs.satisfy_only("mutual_exclusion", "device 0 crashes while it has the token")


def require_message_driven_turns(submission):
    """Fail a program whose devices take turns by the clock instead of passing a token.

    A run in which all messages are lost is compared with a normal run. A real monitor must then be
    slower, get stuck or fail, and any of those is accepted here.
    """
    size = 3
    submission = submission.with_seeds(1).with_defaults(
        types=SYNC,
        devices=(size,),
        settings=SAFE_MONITOR_SETTINGS,
        limits=Limits(rounds=600, messages=2_000),
    )
    silent_runs = submission.runs(network={"loss": 1})
    silent_run = silent_runs.observe()
    silent_entries = list_first_entries(silent_run)
    # Devices that fail or get stuck without messages evidently depend on them.
    if silent_run.failures or len(silent_entries) < size:
        return

    normal_entries = list_first_entries(submission.runs().observe())
    if len(normal_entries) == size and silent_entries[-1].seconds <= normal_entries[-1].seconds:
        violation = silent_run.wrong(
            "all messages are lost, but the devices take turns as quickly as with messages",
            *silent_entries,
            hint="only the token lets a device enter, and the clock does not",
            about=about.event(silent_entries[-1]),
        )
        raise silent_runs.blame(silent_run, "the run without messages", violation)
