"""Chooses the runs for the suite of lecture 1, and limits them so that a flood stays cheap.

All runs are asynchronous, because the tasks are stated for that type of network. The original
course does not ask a program to cope with long delays, so its files get milder runs.
"""

from emulators.api.lectures import Limits, textbook
from tests.lectures.lecture01.checks import (
    NothingKnownInAdvance,
    NothingKnownInAdvanceInOriginal,
    as_few_as_possible,
    everybody_learns_everything,
    fewer_than_everybody_to_everybody,
    fewest_between_devices,
    holds,
    no_extra_message_to_itself,
    only_neighbors_talk,
)

ASYNC = ("async",)
BRIEF = Limits(time=20, messages=3_000)

ANY_ORDER = (0, 1.0)
"""A range of delays in seconds, so wide that messages overtake each other."""
QUICK_RUN_TIME = max(ANY_ORDER)
"""A program that ends within these seconds has no fixed wait that outlasts those delays."""
LONGEST_DELAY = 70
"""Seconds that outlast a timeout of one minute."""

FULL_TIME = 200
"""Virtual seconds for a run."""
MAX_MESSAGES = 100_000
MAX_FLOOD_MESSAGES = 12_000
"""For a run that will not end. A longer one could exceed the grader's limit on bytes."""
STARVED = Limits(time=FULL_TIME, messages=500)
"""For a program in which one device uses up all messages before the others get to receive."""

MESSAGE_LIMIT_FOR_LARGE_RUN = 300
"""A program may send this many messages among 10 devices, but is then too slow to run with 50."""


# -- limits


def limit_floods(submission):
    """Return a copy of the submission whose runs are asynchronous, and have suitable limits."""
    return submission.with_defaults(types=ASYNC, limits=choose_limits(submission))


def choose_limits(submission):
    """Return the `limits` for the runs of a program.

    A program that never ends would use up its limits in every run, so it gets lower ones. One that
    is merely slow or talkative does not end in the pilot run either, but does with two devices.
    """
    run = build_pilot_run(submission).pilot()
    if run is None or run.ended == "done":
        return generous_limits
    limits = Limits(time=FULL_TIME, messages=8_000)
    pair_run = submission.runs(types=ASYNC, devices=(2,), seeds=1, limits=limits).pilot()
    if pair_run is None or pair_run.ended == "done":
        return generous_limits
    return STARVED if is_starved(run) and is_starved(pair_run) else flood_limits


def is_starved(run):
    """Return whether a run uses up its messages before each device can have received one."""
    return run.stopped_by == "messages" and run.statistics.received < len(run.devices)


def generous_limits(devices):
    """Return limits for a correct program, which may tell all others everything in every turn."""
    return Limits(time=FULL_TIME, messages=min(4_000 * max(3, devices) ** 2, MAX_MESSAGES))


def flood_limits(devices):
    """Return limits within which a program that never ends can still spread the secrets.

    A run goes on after they have spread, because a device may yet lose a secret or invent one.
    """
    return Limits(time=FULL_TIME, messages=min(300 * devices**2, MAX_FLOOD_MESSAGES))


def choose_large_size(small_run):
    """Return the size of the largest network to test, given a run with 10 devices."""
    return 50 if small_run.statistics.sent < MESSAGE_LIMIT_FOR_LARGE_RUN else 20


# -- runs


def build_pilot_run(submission):
    """Return `Runs` with a single short run, which shows what kind of program this is."""
    return submission.runs(types=ASYNC, devices=(7,), seeds=1, limits=BRIEF)


def build_hostile_runs(submission, devices, seeds=10, **options):
    """Return runs against the adversary, which holds messages back for up to 20 seconds.

    A file from the original course gets ordinary runs with the `options` instead.
    """
    if submission.is_original:
        return submission.runs(devices=devices, seeds=seeds, **options)
    return submission.stress(runs=2 * seeds, devices=devices)


def build_overtaking_runs(submission, devices, seeds=10, latency=ANY_ORDER):
    """Return runs in which messages overtake each other, and waiting a fixed time is not enough.

    Short delays will do for a program that ends quickly in a quick network, so a timeout that it
    has only as a last resort costs nothing here. Any other program gets `build_hostile_runs`.
    """
    if submission.is_original:
        has_short_delays = submission.algorithm == "Gossip"
    else:
        quick_run = submission.aside().runs(devices=(3,), seeds=1, max_time=QUICK_RUN_TIME).pilot()
        has_short_delays = quick_run is not None and quick_run.ended == "done"
    if has_short_delays:
        return submission.runs(devices=devices, seeds=seeds, latency=latency)
    return build_hostile_runs(submission, devices, seeds)


def build_very_late_run(submission):
    """Return `Runs` with one run of two devices, in which every message takes over a minute."""
    if submission.is_original:
        return submission.runs(devices=(2,), seeds=1)
    limits = Limits(time=20 * LONGEST_DELAY, messages=MAX_MESSAGES)
    network = {"latency": f"{LONGEST_DELAY}s"}
    return submission.runs(devices=(2,), seeds=1, network=network, limits=limits)


def build_large_runs(submission):
    """Return runs with as many devices as the program's number of messages allows.

    They have to end only if a smaller run does, since never ending is another case's concern.
    """
    small_runs = submission.runs(devices=(10,), seeds=1).with_checks(everybody_learns_everything)
    small_run = small_runs.first_run()
    size = choose_large_size(small_run)
    if small_run.ended != "done":
        return submission.runs(devices=(size,), seeds=1, max_messages=MAX_FLOOD_MESSAGES)
    return submission.runs(devices=(size,), seeds=2).with_checks(textbook.Termination)


# -- parts of cases


def require_secrets_from_messages(submission):
    """Fail a program that computes the secrets instead of learning them from messages.

    One run is enough to show that, and inspecting the devices at every event is slow.
    """
    check = NothingKnownInAdvanceInOriginal if submission.is_original else NothingKnownInAdvance
    submission.runs(devices=(5,), seeds=1, max_messages=BRIEF.messages).satisfy(check)


def require_fewest_with_two_devices(submission):
    """Count the messages between two devices. Whatever else fails with two belongs to task 2."""
    runs = submission.runs(devices=(2,), seeds=1)
    runs.satisfy_only(fewest_between_devices)
    with submission.only_a_rule():
        runs.satisfy_only(no_extra_message_to_itself)


def rate_class(submission):
    """Return a rating, by task, of how well the submission's class solves each task.

    The original course has no fixed class names. So if the class for a task is missing, the grader
    uses the class with the best positive rating. A class that fails to spread all secrets gets no
    ratings.
    """
    run = build_pilot_run(submission).first_run()
    if not holds(everybody_learns_everything, run):
        return {}

    is_on_ring = holds(only_neighbors_talk, run)
    is_optimal = holds(as_few_as_possible, run)
    saves_messages = holds(fewer_than_everybody_to_everybody, run)

    rating = 2 if run.ended == "done" else 1
    improved_rating = 0
    if saves_messages:
        improved_rating += rating
    if is_optimal:
        improved_rating += 2 * rating
    return {
        "Gossip": rating,
        "ImprovedGossip": improved_rating,
        "RingGossip": rating if is_on_ring else 0,
        "ImprovedRingGossip": rating if is_on_ring and is_optimal else 0,
    }
