"""Chooses the runs for the suite of lecture 5, and has the steps that several cases share."""

from contextlib import contextmanager
from dataclasses import replace
from functools import partial

from emulators.api.lectures import Limits, multicast, textbook
from emulators.api.suites import CouldNotRun, Failed
from tests.lectures.lecture05.checks import (
    AgreementInProvidedGroups,
    AllHaveAVote,
    GroupsOverlap,
    MostIsDelivered,
    NoSequencer,
    NothingHeldBack,
    OneAtATime,
    OrderOfArrival,
    one_number_per_message,
)

SYNC = ("sync",)
ASYNC = ("async",)
RELIABILITY = ("integrity", "validity", "agreement")
ISIS_RULES = ("rising_proposals",)
SHORT = Limits(rounds=60, time=6)

OVERTAKING = {"types": ASYNC, "latency": (0, 0.3)}
"""Options for runs in which messages overtake each other now and then."""
LONG_DELAYS = {"types": ASYNC, "latency": (0, 1), "limits": Limits(time=12)}
"""Options for runs in which messages overtake each other so often that a wrong order shows."""
LONG_RUN = {"types": ASYNC, "limits": Limits(time=60, messages=1_000)}
"""Options for runs that are long enough for an application that seldom sends."""
ONE_EACH_AT_ONCE = {"CONTENTS": 1, "PAUSE": 0.02}
TWO_AT_ONCE = {"CONTENTS": 2, "PAUSE": 0.02}
FEW_PAYLOADS = [{"seeds": 8, "settings": {"CONTENTS": count, "PAUSE": 0.02}} for count in (2, 3)]
"""Smaller runs, which a report can show instead of a long one."""


# -- runs


def slow_down_one_link(devices, seed):
    """Return a scenario in which messages are slow on one link, which the seed chooses."""
    slow_link = {"from": seed % devices, "to": (seed + 1) % devices, "latency": "0s:1s"}
    return {"latency": "0s:0.1s", "link": [slow_link]}


def has_payload_limit(submission):
    """Return whether the applications can be told how many payloads to send."""
    no_limit = -1  # The result of `constant` if the program does not define `CONTENTS`.
    max_payloads = submission.constant("CONTENTS", usual=no_limit)
    return max_payloads >= 0


def build_swapped_pair_runs(submission, size):
    """Return runs in which each device sends two payloads, which often swap places on their way."""
    settings = submission.known_settings(**TWO_AT_ONCE)
    return submission.runs(devices=(size,), seeds=4, settings=settings, mix=(), **LONG_DELAYS)


def add_long_backlog_run(runs, submission):
    """Return `runs` plus one that exposes a program that compares payload numbers as text.

    That run is left out if the number of payloads cannot be limited.
    """
    if not has_payload_limit(submission):
        return runs
    backlog = ("long_backlog",)
    return runs + submission.runs(devices=(3,), seeds=1, max_time=6, mix=backlog, **OVERTAKING)


def build_stress_runs(submission, runs):
    """Return this number of `runs` against the adversary, with at least three devices."""
    has_groups = submission.algorithm == "FifoOverlapMulticast"
    return submission.stress(runs=runs, devices=(3, 4, 5, 6) if has_groups else (3, 4))


# -- steps of several cases


@contextmanager
def blaming_double_numbers(submission):
    """If the `with` block finds the multicast unreliable, look for a message with two numbers.

    That is closer to the mistake than the payload which is then missing, so it is reported instead.
    """
    try:
        yield
    except Failed as failure:
        if failure.check not in RELIABILITY:
            raise
        runs = submission.runs(devices=(3,), seeds=1, mix=(), smaller=FEW_PAYLOADS, **LONG_DELAYS)
        runs.satisfy_only(one_number_per_message)
        raise


def require_some_delivery(submission, size):
    """Fail a program that delivers nothing, or is unreliable, in one run with `size` devices."""
    runs = submission.runs(devices=(size,), seeds=1, smaller=FEW_PAYLOADS, **LONG_RUN)
    runs.satisfy(*RELIABILITY, multicast.Delivered)


def require_reliability(submission, devices, agreement="agreement"):
    """Fail unless every payload is delivered exactly once, without waiting for a later one.

    `devices` are the sizes of the first, short runs. `agreement` is the property that checks
    agreement in those runs, so that a case can pass a stricter one than the lecture's.
    """
    short_runs = submission.runs(types=ASYNC, devices=devices, seeds=2, limits=SHORT)
    add_long_backlog_run(short_runs, submission).satisfy("integrity", "validity", agreement)
    require_prompt_delivery(submission, size=3)
    build_stress_runs(submission, runs=18).satisfy(*RELIABILITY)


def require_prompt_delivery(submission, size):
    """Fail a program that holds back a payload although no message is in transit anymore."""
    # If the applications never stop sending, the network is quiet only by chance. Use more seeds.
    seeds = 1 if has_payload_limit(submission) else 10
    options = {"devices": (size,), "seeds": seeds, "mix": ()}
    submission.runs(smaller=FEW_PAYLOADS, **options, **LONG_RUN).satisfy(NothingHeldBack)
    overtaking_runs = submission.runs(smaller=FEW_PAYLOADS, max_time=30, **options, **OVERTAKING)
    overtaking_runs.satisfy(NothingHeldBack)


def require_order(submission, order, *, devices=(3, 5), rules=(), delivery=MostIsDelivered):
    """Fail unless the property `order` holds, with short, long and very long message delays.

    `devices` are the network sizes for the long delays. The property `delivery` checks first that
    enough is delivered for an order to mean something. If it fails, the case is not tested, unless
    the program delivers everything as long as each device sends only two payloads.
    """
    try:
        submission.runs(devices=(3,), seeds=2, mix=(), **LONG_DELAYS).satisfy(delivery)
    except Failed as failure:
        if not delivers_swapped_pairs(submission):
            raise CouldNotRun(f"there is no order to judge: {failure.happened}") from None

    runs = submission.runs(types=ASYNC, devices=(4,), seeds=1, limits=SHORT)
    runs += submission.runs(devices=devices, seeds=2, **LONG_DELAYS)
    runs = add_long_backlog_run(runs, submission)
    runs += submission.runs(devices=(3,), seeds=3, latency=(0, 8), mix=(), **LONG_RUN)
    runs.satisfy(order, rules=rules)
    build_stress_runs(submission, runs=30).satisfy(order, rules=rules)


def require_edge_cases(submission, *orders, agreement="agreement", rules=()):
    """Require reliability and the `orders` with 2 and 11 devices, and in `sync`.

    No other step has such runs, and only one case of a class calls this one, so that a slip in an
    edge case costs only that case.
    """
    checks = ("integrity", "validity", agreement, *orders)
    runs = submission.runs(devices=(2,), seeds=2, limits=SHORT)
    runs += submission.runs(types=SYNC, devices=(4,), seeds=2, limits=SHORT)
    if has_payload_limit(submission):  # Indices with two digits must not be compared as text.
        runs += submission.runs(
            devices=(11,), seeds=1, settings={"CONTENTS": 2}, mix=(), max_time=6, **OVERTAKING
        )
    runs.satisfy(*checks, rules=rules)
    require_prompt_delivery(submission, size=2)
    submission.stress(runs=8, devices=(2,)).satisfy(*RELIABILITY, *orders, rules=rules)


def delivers_swapped_pairs(submission):
    """Return whether a single held-back payload is released, even if a longer queue gets stuck."""
    if not has_payload_limit(submission):
        return False
    runs = build_swapped_pair_runs(submission.aside().with_seeds(None), size=4)
    return runs.passes(*RELIABILITY, multicast.Delivered, until_failure=True)


# -- steps of one task


def require_attempt_at_fifo(submission):
    """Fail the case if the class still behaves like the provided sequencer.

    That sequencer delivers payloads in their order of arrival, and thereby breaks FIFO order. Any
    other problem is ignored here, because the case itself reports it.
    """
    try:
        runs = submission.runs(devices=(3,), seeds=8, mix=(), **LONG_DELAYS)
        if runs.passes(OrderOfArrival, until_failure=True):
            runs.satisfy("fifo")
    except CouldNotRun:
        return
    except Failed as failure:
        if failure.check == textbook.Fifo.name:
            raise


def require_fifo_of_added_payloads(submission):
    """Make payloads compete in a file from the original course whose application never lets them.

    That course does not say when the application sends. A correct program may rely on the form of
    its own payloads, so nothing but the order counts in these runs.
    """
    if not submission.is_original:
        return
    runs = submission.with_seeds(3).runs(devices=(3,), latency=(0, 8), mix=(), **LONG_RUN)
    if not runs.passes(OneAtATime, until_failure=True):
        return
    for config in runs.configs:
        single_run = replace(runs, configs=[config], repair=add_payloads)
        single_run.satisfy_only("fifo", "the grader has sent a second payload after each one")


def add_payloads(devices):
    """Make each application send a second payload right after each text: "2#1000" after "2#1".

    Both calls come from the application's thread, so a `send` that blocks still keeps them apart.
    """

    def send_two(send, *arguments, **keywords):
        result = send(*arguments, **keywords)
        if len(arguments) == 1 and isinstance(arguments[0], str):
            send(arguments[0] + "000", **keywords)
        return result

    for device in devices:
        if hasattr(device, "send"):
            device.send = partial(send_two, device.send)


def choose_group_agreement(submission):
    """Return the property that checks agreement within groups.

    The original course provides no groups, so its files get the lecture's usual property.
    """
    if submission.is_original:
        return "agreement"
    return AgreementInProvidedGroups(members=multicast.ADDRESSED)


def require_overlap(submission):
    """Fail a class in which no device sends to two groups that overlap."""
    runs = submission.runs(devices=(6,), seeds=1, mix=(), **LONG_RUN)
    runs.satisfy(multicast.Grouped, GroupsOverlap)


def require_isis_order(submission):
    """Fail unless the order is total with any delays, even if one link is slower than the rest."""
    require_order(submission, "total_order", rules=ISIS_RULES)
    slow_link_runs = submission.runs(
        types=ASYNC, devices=(3, 4), seeds=6, network=slow_down_one_link, max_time=12
    )
    slow_link_runs.satisfy("total_order", "agreement", rules=ISIS_RULES)


def require_voting(submission):
    """Fail a class that orders payloads without asking all devices, or ignores their votes."""
    submission.runs(devices=(4,), seeds=1, **LONG_DELAYS).satisfy(AllHaveAVote, NoSequencer)
