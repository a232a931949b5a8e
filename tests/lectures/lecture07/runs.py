"""Chooses the runs for the suite of lecture 7, and has the steps that several cases share.

A program has two constants that matter here: `STARTER` is the device that starts the election, and
`FAILED` is one that pretends to have failed.
"""

from contextlib import contextmanager
from dataclasses import replace

from emulators.api.lectures import Limits, about
from emulators.api.suites import Failed, NotAsked
from lectures.lecture07_bully import original
from tests.lectures.lecture07.checks import (
    list_election_checks,
    somebody_else_starts,
    the_largest_alive_wins,
)
from tests.lectures.lecture07.observations import find_leader, list_received_votes

# These limits are generous: an election among 9 devices takes 80 messages.
SYNC_LIMITS = Limits(rounds=1000, messages=5_000)
ASYNC_LIMITS = Limits(time=100, messages=10_000)

NO_DEVICE = -1
"""The value of `FAILED` with which all devices take part."""


# -- networks and settings


def use_sync_network(submission):
    """Return the submission with runs in rounds, in which only the suite lets devices fail."""
    settings = choose_settings(submission)
    return submission.with_defaults(types=("sync",), limits=SYNC_LIMITS, settings=settings)


def use_async_network(submission):
    """Return the submission with asynchronous runs, in which only the suite lets devices fail."""
    settings = choose_settings(submission)
    return submission.with_defaults(types=("async",), limits=ASYNC_LIMITS, settings=settings)


def choose_settings(submission):
    """Return the settings that keep a program from simulating a failure by itself.

    If the student has left a device's index in the constant `FAILED`, the settings reset it.
    """
    if submission.is_original or submission.constant("FAILED", NO_DEVICE) == NO_DEVICE:
        return {}
    return {"FAILED": NO_DEVICE}


def let_device_start(submission, starter):
    """Return a copy of the submission in whose runs the device `starter` starts the election.

    A negative `STARTER`, which makes all devices start at once, is left as it is.
    """
    settings = choose_settings(submission)
    own_starter = submission.constant("STARTER", starter)
    if own_starter >= 0 and own_starter != starter:
        settings["STARTER"] = starter
    return submission.with_defaults(settings=settings)


@contextmanager
def excusing_original_files(submission):
    """Turn a failure in an async network into *not asked* for a file from the original course."""
    try:
        yield
    except Failed as failure:
        if submission.is_original:
            raise NotAsked(f"{original.ROUNDS_ONLY}; in async {failure.happened}") from None
        raise


# -- scenarios; the grader calls a function of `devices` and `seed` once for each run


def schedule_crashes(round_by_device):
    """Return a scenario in which each of these devices crashes in the given round."""
    crashes = [{"device": device, "at": f"{number}r"} for device, number in round_by_device.items()]
    return {"crash": crashes}


def crash_one_large_device(devices, seed):
    """Return a scenario in which the largest or the second largest device is down at the start."""
    victim = devices - 2 if seed % 2 else devices - 1
    return schedule_crashes({victim: 0})


def crash_two_largest_devices(devices, seed):
    """Return a scenario in which the largest device is down, and the next largest crashes later.

    Twelve seeds try each round from 2 to 13 for the second crash. In some of them, the device has
    answered the others, but has not announced itself yet.
    """
    crash_round = 2 + (seed + 4) % 12
    return schedule_crashes({devices - 1: 0, devices - 2: crash_round})


def crash_starter_or_larger_half(devices, seed):
    """Return one of two scenarios with several crashes, depending on the seed.

    For an odd seed, the largest device is down, and the starter (device 1) crashes once it has
    asked the others. For an even seed, the larger half of the devices is down from the start.
    """
    if seed % 2:
        return schedule_crashes({devices - 1: 0, 1: 2})
    larger_half = range(devices // 2, devices)
    return schedule_crashes(dict.fromkeys(larger_half, 0))


# -- parts of several cases


def require_election_despite_crashes(submission):
    """Check that the largest live device wins a real election, although others have crashed."""
    checks = [the_largest_alive_wins, *list_election_checks(submission)]
    runs = submission.runs(devices=(3, 5, 8), seeds=3, network=crash_one_large_device)
    runs.satisfy(*checks, rules=["election_rules"])
    if not submission.is_original:
        harder_runs = let_device_start(submission, 1).runs(
            devices=(7,), seeds=2, network=crash_starter_or_larger_half
        )
        harder_runs.satisfy(*checks, rules=["election_rules"])
    require_that_answers_count(submission)


def require_election_among_eleven(submission):
    """Check that the largest device wins even if its index has two digits."""
    if submission.is_original:  # The first case has checked this.
        return
    # An election for each question is wasteful but correct. Each device then doubles the messages.
    options = {"devices": (11,), "max_messages": 20_000}
    runs = submission.runs(seeds=3, **options)
    # Indices that are compared as strings go unnoticed if device 0 asks first: "0" < "10".
    runs += let_device_start(submission, 2).runs(seeds=1, mix=(), **options)
    runs.satisfy(the_largest_alive_wins)


def require_that_answers_count(submission):
    """Fail a program whose starter, device 0, ignores an answer from a larger device.

    Two runs are compared: device 1 answers and then crashes, or it is down from the start. After an
    answer, device 0 must wait for an announcement, so it cannot act alike in both runs. An
    exception in such a lone survivor is left to the case in which a leader fails.
    """
    answered_runs = build_lone_survivor_run(submission, crash_round=5)
    run = answered_runs.pilot()
    if run is None:
        return
    answers = [event for event in list_received_votes(run, 0) if event.envelope.sender == 1]
    # The last device alive has nobody to tell, so only its end shows when it has won.
    if not answers or find_leader(run, 0) != 0 or run.ended != "done":
        return
    unanswered_run = build_lone_survivor_run(submission, crash_round=0).pilot()
    if unanswered_run is None:
        return
    if list_starter_actions(run) == list_starter_actions(unanswered_run):
        violation = run.wrong(
            "device 1 has answered, but device 0 acts exactly as it does without that answer",
            answers[0],
            hint="after an answer, a device waits for an announcement (rule 3)",
            about=about.ignored(answers[0]),
        )
        raise answered_runs.blame(run, violation=violation)


def build_lone_survivor_run(submission, crash_round):
    """Return `Runs` with one run in which device 2 is down, and device 1 crashes in some round."""
    submission = let_device_start(use_sync_network(submission), 0)
    network = schedule_crashes({2: 0, 1: crash_round})
    return submission.runs(devices=(3,), seeds=1, network=network, mix=())


def list_starter_actions(run):
    """Return the kind and the time of each event in which device 0 sends or ends."""
    events = run.trace.of("send", "end")
    return [(event.kind, event.time) for event in events if event.device == 0]


def require_election_without_starter(submission):
    """Check the election if the starter, device 0, crashes once it has asked, or even before."""
    if submission.is_original:  # The original course does not ask for this.
        return
    submission = let_device_start(submission, 0)
    runs = submission.runs(devices=(7,), seeds=1, network=schedule_crashes({6: 0, 0: 2}))
    runs.satisfy(the_largest_alive_wins)

    runs = submission.runs(devices=(4,), seeds=1, network=schedule_crashes({0: 0}), mix=())
    # Runs that belong to a case fail with a general reason if nothing is sent. Detach these runs
    # from the case, so that the check can give its more specific reason.
    replace(runs, case=None).satisfy(somebody_else_starts)


def stress_election(submission, *, runs, devices, rules):
    """Check the election's `rules` in synchronous runs against the adversary.

    Files from the original course are spared.
    """
    if submission.is_original:
        return
    settings = choose_settings(submission)
    stress = submission.stress(runs=runs, types=("sync",), devices=devices, settings=settings)
    stress.satisfy(rules=rules)
