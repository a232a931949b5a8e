"""Chooses the runs for the suite of lecture 11, and has the steps that several cases share."""

from dataclasses import replace
from itertools import product

from emulators.api.lectures import Limits
from lectures.lecture11_chord.knowledge import (
    JoinsByMessages,
    JoinsThroughAnyNode,
    UnforeseenData,
    answers_come_from_the_owners,
)
from lectures.lecture11_chord.original import adapt_to_client
from lectures.lecture11_chord.ring import CLIENT, DEFAULT_BITS, NEWCOMER
from tests.lectures.lecture11.checks import device_1_takes_a_free_id, the_nodes_route

SYNC = ("sync",)
ASYNC = ("async",)

LIMITS = Limits(messages=20_000)
NO_JOIN = {"crash": [{"device": NEWCOMER, "at": "0r", "off": True}]}
"""A scenario in which device 1 is off from the start, so that the ring never changes."""
FEW_PUTS = ("short_backlog",)
"""The corner case for runs in which the data does not matter."""


# -- runs


def build_runs(submission, devices, **options):
    """Return runs with the given numbers of `devices`, adapted to the student's program.

    No run has more devices than the circle has addresses. `options` are those of `Submission.runs`.
    """
    options["devices"] = devices
    if submission.is_original:
        trial_options = {"network": NO_JOIN, "limits": LIMITS}
        options = adapt_to_client(submission, trial_options, **options)
    else:
        options["smaller"] = list_smaller_runs(devices)
    options["devices"] = {limit_to_circle(submission, size) for size in options["devices"]}
    return submission.runs(limits=LIMITS, **options)


def list_smaller_runs(sizes):
    """Return the options of short runs, which a report may show in place of a long failing run.

    They have few PUTs, and 4 devices or the smallest of `sizes`, but no more than 10.
    """
    modest_size = min(*sizes, 10)
    return [
        {"devices": (size,), "seeds": 8, "settings": {"number_of_puts": put_count}}
        for size, put_count in product(sorted({4, modest_size}), (1, 3))
    ]


def limit_to_circle(submission, devices):
    """Return `devices`, or the number of addresses on the program's circle if that is lower."""
    return min(devices, 2 ** submission.constant("address_size", DEFAULT_BITS))


def build_full_circle_runs(submission, devices, **options):
    """Return runs in which the client stores data under every address, if it can be told to."""
    return build_runs(submission, devices, seeds=1, mix=("long_backlog",), **options)


def build_small_and_sync_runs(submission, **options):
    """Return runs with the smallest ring, and runs in rounds. One case of each task has them."""
    runs = build_runs(submission, devices=(4, 10), types=SYNC, seeds=2, **options)
    runs += build_runs(submission, devices=(4,), seeds=2, **options)
    return runs + build_full_circle_runs(submission, devices=(4,), **options)


def build_slow_runs(submission):
    """Return runs in which messages overtake each other, with delays that the client tolerates."""
    if has_adjustable_timeout(submission):
        return submission.stress(runs=20, devices=(4, 5, 6))
    return build_runs(submission, devices=(4, 10), seeds=10, latency=(0, 0.2))


def choose_seeds(submission, usual, original):
    """Return the number of seeds: `original` for a file of the original course, else `usual`."""
    return original if submission.is_original else usual


def has_adjustable_timeout(submission):
    """Return whether a run can extend the client's timeout, which is the constant `patience`."""
    return not submission.is_original and bool(submission.constant("patience", 0))


# -- parts of several cases


def require_real_answers(submission):
    """Fail a program that makes up the answer to a GET, or takes it from the entry node's copy."""
    if submission.is_original:
        return
    scenario = {**NO_JOIN, "byzantine": [{"device": CLIENT, "class": UnforeseenData}]}
    # The client does not recognize its data, so the run is cut short and only one check counts.
    runs = submission.runs(
        devices=(limit_to_circle(submission, 14),),
        seeds=1,
        network=scenario,
        limits=LIMITS,
        max_rounds=20,
    )
    runs.satisfy_only(answers_come_from_the_owners, "the grader has changed the client's data")


def require_free_chord_id(submission):
    """Fail a program whose new node takes an id that is in use, on a circle with one free address.

    Nothing else counts in these runs, because so crowded a ring is full of edge cases.
    """
    if submission.is_original:  # The original course has no `new_chord_id`.
        return
    bits = 3
    settings = submission.known_settings(address_size=bits, number_of_puts=1)
    for seed in range(submission.first, submission.first + 3):  # A blind draw may be lucky.
        runs = replace(submission, first=seed).runs(
            devices=(2**bits + 1,),  # The client needs no address.
            seeds=1,
            settings=settings,
            mix=(),
            limits=LIMITS,
        )
        runs.satisfy_only(device_1_takes_a_free_id, "the circle has only one free address")


def require_join_by_messages(submission, *checks, original_finger_count=None):
    """Fail a program whose nodes look each other up in global lists, or that fails the `checks`.

    The original template also has these lists "only for initialization". For a file that is based
    on it, `original_finger_count` limits how many fingers of each node are checked.
    """
    runs = build_runs(submission, devices=(16,), seeds=2, mix=FEW_PUTS)
    if submission.is_original:
        runs.satisfy(JoinsThroughAnyNode(original_finger_count))
    else:
        entry_node = submission.constant("entry_node", usual=2)
        runs.satisfy(JoinsByMessages(entry_node), *checks)


def require_routing_by_nodes(submission):
    """Fail a file from the original course whose client, which it may change, does the routing."""
    if submission.is_original:
        runs = build_runs(submission.with_seeds(4), devices=(20,), network=NO_JOIN)
        runs.satisfy_once(the_nodes_route)
