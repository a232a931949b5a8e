"""Chooses the runs for the suite of lecture 1, and limits them so that a flood stays cheap.

All runs are asynchronous, because the tasks are stated for that type of network.
"""

from emulators.api.lectures import Limits, frozen, textbook, ticks
from tests.lectures.lecture01.checks import (
    NothingKnownInAdvance,
    NothingKnownInAdvanceInOriginal,
    as_few_as_possible,
    everybody_learns_everything,
    fewer_than_everybody_to_everybody,
    holds,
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
SHORT_TIME = 20
"""Virtual seconds for a program that spreads all secrets at once, and then does not end."""
FULL_MESSAGES_PER_PAIR = 4_000
"""This is generous, because a correct program may tell all others everything in every turn."""
FLOOD_MESSAGES_PER_PAIR = 300
"""For a program that does not end even with two devices."""
MAX_MESSAGES = 100_000
STUCK = Limits(time=10, messages=3_000)
"""For a program that does not spread the secrets, and only repeats itself after half this time."""
STARVED = Limits(time=FULL_TIME, messages=500)
"""For a program in which one device uses up all messages of the pilot runs before the others get to
receive. With fewer messages, a run of 20 devices would not count as a flood."""

LONG_SMALL_RUN = 10_000
"""A program that is stopped after this many messages among 10 devices may, in a larger network,
exceed the grader's limit on bytes before it reaches its limit on messages."""
FIRST_MESSAGE_LIMITS = (4_000, 16_000)
"""The limits on messages with which such a program is tried first."""

MESSAGE_LIMIT_FOR_LARGE_RUN = 300
"""A program may send this many messages among 10 devices, but is then too slow to run with 50."""


# -- the budget for floods


def limit_floods(submission):
    """Return a copy of the submission whose runs are asynchronous, and have suitable limits.

    A program that does not end by itself gets lower limits, so that its runs stay cheap.
    """
    return submission.with_defaults(types=ASYNC, limits=measure_budget(submission))


def build_budget(seconds, messages_per_pair):
    """Return a function that chooses the limits for a number of devices."""

    def choose_limits(devices):
        pairs = max(3, devices) ** 2
        return Limits(time=seconds, messages=min(messages_per_pair * pairs, MAX_MESSAGES))

    return choose_limits


def measure_budget(submission):
    """Return the `limits` for the runs of a program.

    A program that ends by itself gets the full budget. Any other program would use up its limits in
    every run, so pilot runs find out whether lower limits are enough to judge it. If a device
    fails in a pilot run, that run is None, and the program gets the full budget too.
    """
    run = build_brief_run(submission, devices=7).pilot()
    if run is None or run.ended == "done":
        return build_budget(FULL_TIME, FULL_MESSAGES_PER_PAIR)

    # A program that does not even end with two devices is flooding the network.
    limits = Limits(time=FULL_TIME, messages=8_000)
    pair_run = submission.runs(types=ASYNC, devices=(2,), seeds=1, limits=limits).pilot()
    if pair_run is None:
        return build_budget(FULL_TIME, FULL_MESSAGES_PER_PAIR)
    if is_starved(run) and is_starved(pair_run):
        return STARVED
    seconds = SHORT_TIME if is_spread_at_once(run) else FULL_TIME
    if pair_run.ended == "done":
        return build_budget(seconds, FULL_MESSAGES_PER_PAIR)
    if is_stuck(run) and is_stuck(pair_run):
        # The program may merely be slow, and fail only with two devices.
        limits = limits._replace(time=LONGEST_DELAY)
        trio_run = submission.runs(types=ASYNC, devices=(3,), seeds=1, limits=limits).pilot()
        if trio_run is not None and is_stuck(trio_run):
            return STUCK
    return build_budget(seconds, FLOOD_MESSAGES_PER_PAIR)


def is_starved(run):
    """Return whether a run uses up its messages before each device can have received one."""
    return run.stopped_by == "messages" and run.statistics.received < len(run.devices)


def is_stuck(run):
    """Return whether a run uses up its time in vain, although it soon has nothing new to send."""
    if run.stopped_by != "time" or holds(everybody_learns_everything, run):
        return False
    first_times = {}
    for event in run.trace.of("send"):
        first_times.setdefault(frozen(event.envelope.fields), event.time)
    return all(time < ticks(STUCK.time / 2) for time in first_times.values())


def is_spread_at_once(run):
    """Return whether all messages are sent in the first two seconds, and spread every secret."""
    if any(event.time >= ticks(2) for event in run.trace.of("send")):
        return False
    return holds(everybody_learns_everything, run)


def choose_large_size(small_run):
    """Return the size of the largest network to test, given a run with 10 devices."""
    return 50 if small_run.statistics.sent < MESSAGE_LIMIT_FOR_LARGE_RUN else 20


# -- runs


def build_brief_run(submission, devices, limits=BRIEF):
    """Return `Runs` with a single short run."""
    return submission.runs(types=ASYNC, devices=(devices,), seeds=1, limits=limits)


def build_overtaking_runs(submission, devices, seeds=10, **options):
    """Return runs in which messages overtake each other, and waiting a fixed time is not enough.

    Short delays will do for a program that ends quickly in a quick network, so a timeout that it
    has only as a last resort costs nothing here. Any other program gets `build_hostile_runs`.
    """
    if not submission.is_original:
        quick_run = submission.aside().runs(devices=(3,), seeds=1, max_time=QUICK_RUN_TIME).pilot()
        if quick_run is not None and quick_run.ended == "done":
            return submission.runs(devices=devices, seeds=seeds, latency=ANY_ORDER)
    return build_hostile_runs(submission, devices, seeds, **options)


def build_hostile_runs(submission, devices, seeds=10, **options):
    """Return runs against the adversary, which delays messages as it likes.

    The original course asks for less, so a file from that course gets ordinary runs with `options`.
    So does a program that gets stuck or starves its devices without any adversary.
    """
    if submission.is_original or submission.defaults.get("limits") in (STUCK, STARVED):
        return submission.runs(devices=devices, seeds=seeds, **options)
    return submission.stress(runs=2 * seeds, devices=devices)


# -- parts of several cases


def require_success_with_any_delay(submission, checks, devices):
    """Apply the `checks` against the adversary, and in a run in which every message is very late.

    Only one case of each class does so, so that a device which gives up waiting costs one point.
    """
    build_hostile_runs(submission, devices).satisfy(*checks)
    # A program that need not end would use up the limits of so long a run.
    if submission.is_original or textbook.Termination not in checks:
        return
    limits = Limits(time=20 * LONGEST_DELAY, messages=MAX_MESSAGES)
    network = {"latency": f"{LONGEST_DELAY}s"}
    submission.runs(devices=(2,), seeds=1, network=network, limits=limits).satisfy(*checks)


def require_spreading_without_end(submission, runs, small_run):
    """Check only that the `runs` spread all secrets, for a program whose `small_run` has not ended.

    A flood may pass with a low limit on messages, or it would fail again for not ending. It must
    have kept the secrets for all of `small_run`, since a short run hides a bug that appears late.
    """
    is_flood = small_run.statistics.sent >= LONG_SMALL_RUN
    if is_flood and holds(everybody_learns_everything, small_run):
        for messages in FIRST_MESSAGE_LIMITS:
            short_runs = runs.with_limits(Limits(messages=messages))
            if short_runs.passes(everybody_learns_everything, until_failure=True):
                submission.coverage.note(f"the largest runs were stopped at {messages:,} messages")
                return
    runs.satisfy(everybody_learns_everything)


def require_secrets_from_messages(submission):
    """Fail a program that computes the secrets instead of learning them from messages.

    One run is enough to show that, and inspecting the devices at every event is slow.
    """
    check = NothingKnownInAdvanceInOriginal if submission.is_original else NothingKnownInAdvance
    pilot = build_brief_run(submission, devices=7).pilot()
    is_silent = pilot is not None and pilot.stopped_by == "time" and not pilot.statistics.sent
    may_start_late = is_silent and measure_budget(submission) is not STUCK
    limits = BRIEF._replace(time=FULL_TIME) if may_start_late else BRIEF
    build_brief_run(submission, devices=5, limits=limits).satisfy(check)


def list_termination_checks(submission, earlier_tasks):
    """Return `[Termination]`, or an empty list to avoid deducting twice for the same mistake.

    A student may submit one class for several tasks. If that class also serves for an algorithm in
    `earlier_tasks` and does not terminate, it has already lost the point in that task.
    """
    class_name = submission.name_of(submission.algorithm)
    if any(submission.name_of(algorithm) == class_name for algorithm in earlier_tasks):
        runs = limit_floods(submission).runs(devices=(2, 3, 5, 10))
        if not runs.passes(textbook.Termination):
            return []
    return [textbook.Termination]


def rate_class(submission):
    """Return a rating, by task, of how well the submission's class solves each task.

    The original course has no fixed class names. So if the class for a task is missing, the grader
    uses the class with the best positive rating. A class that fails to spread all secrets gets no
    ratings.
    """
    run = build_brief_run(submission, devices=7).first_run()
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
