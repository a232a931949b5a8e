"""Lecture 5: multicast. What each class promises is checked at the application above it.

`FifoTOSEQMulticast` is the task, and `FifoOverlapMulticast` and `ISISMulticast` are the bonus. The
other classes are provided, and must keep working.

The checks and the runs that these cases use are in the package `lecture05` beside this file.
"""

from emulators.api.lectures import multicast
from emulators.api.suites import case
from tests.lectures.lecture05.checks import (
    MostIsDelivered,
    MostIsDeliveredInGroups,
    NoFixedTurns,
    NothingSkipped,
)
from tests.lectures.lecture05.runs import (
    ASYNC,
    ISIS_RULES,
    LONG_DELAYS,
    ONE_EACH_AT_ONCE,
    OVERTAKING,
    RELIABILITY,
    SHORT,
    blaming_double_numbers,
    build_swapped_pair_runs,
    choose_group_agreement,
    has_payload_limit,
    require_attempt_at_fifo,
    require_edge_cases,
    require_fifo_of_added_payloads,
    require_isis_order,
    require_order,
    require_overlap,
    require_reliability,
    require_some_delivery,
    require_voting,
)

PROVIDED_MULTICASTS = (
    "BasicMulticast",
    "ReliableMulticast",
    "ReliableIPMulticast",
    "TOSEQMulticast",
    "COMulticast",
)


# -- provided


@case(
    PROVIDED_MULTICASTS,
    given=True,
    hint="the lecture text says what each provided class guarantees",
)
def test_a_given_multicast_keeps_its_promise(submission):
    """{algorithm}: it satisfies the properties it promises, as long as no device fails."""
    submission.runs(devices=(2, 4), seeds=2, limits=SHORT).satisfy(*submission.promises)
    submission.stress(runs=24, faults=("delay",)).satisfy()


# -- task 3: a total order that is FIFO too, in a new class or in TOSEQMulticast itself


@case(
    "FifoTOSEQMulticast",
    task="3",
    hint="every payload that is held back must be delivered in the end",
)
def test_everything_is_delivered_once(submission):
    """FifoTOSEQMulticast: every payload is delivered exactly once by every device.
    With 2 or 11 devices, and in sync, the order is right too.
    """
    submission = submission.or_improved("TOSEQMulticast")
    require_attempt_at_fifo(submission)
    with blaming_double_numbers(submission):
        require_some_delivery(submission, size=3)
        require_reliability(submission, devices=(4,))
    seeds = 3 if has_payload_limit(submission) else 10
    submission.runs(devices=(3,), seeds=seeds, max_time=10, **OVERTAKING).satisfy(*RELIABILITY)
    require_edge_cases(submission, "fifo", "total_order")


@case(
    "FifoTOSEQMulticast",
    points=3,
    task="3",
    hint="a sender's payloads can overtake each other on their way to the sequencer",
)
def test_the_total_order_is_fifo(submission):
    """FifoTOSEQMulticast: the one order of all devices keeps each sender's payloads in order."""
    submission = submission.or_improved("TOSEQMulticast")
    require_order(submission, "fifo")
    require_fifo_of_added_payloads(submission)
    # FIFO order alone is easy: two provided classes have it, as does one that drops what is late.
    submission.runs(devices=(3,), seeds=1, mix=(), **LONG_DELAYS).satisfy(
        "total_order", NothingSkipped
    )
    fast_runs = submission.runs(types=ASYNC, devices=(4,), seeds=2, mix=(), max_time=12)
    fast_runs.satisfy(NoFixedTurns)


@case(
    "FifoTOSEQMulticast",
    points=2,
    task="3",
    after=[test_the_total_order_is_fifo],
    hint="rules 2 and 3 give a total order, and your change for FIFO order must keep it",
)
def test_the_order_is_total(submission):
    """FifoTOSEQMulticast: all devices deliver in the same order."""
    submission = submission.or_improved("TOSEQMulticast")
    require_attempt_at_fifo(submission)
    require_order(submission, "total_order")


# -- task 4 (bonus): groups that overlap


@case(
    "FifoOverlapMulticast",
    bonus=True,
    task="4",
    hint="a device must not wait for a payload sent to a group that it does not belong to",
)
def test_nobody_waits_for_another_group(submission):
    """FifoOverlapMulticast: the groups overlap, and recipients deliver a payload once, in turn.
    This also holds with 2 or 11 devices, and in sync.
    """
    agreement = choose_group_agreement(submission)
    require_some_delivery(submission, size=3)
    require_overlap(submission)
    require_reliability(submission, devices=(3, 6), agreement=agreement)
    if not submission.is_original:  # The provided class passes all of the above.
        submission.runs(devices=(3,), seeds=2, mix=(), **LONG_DELAYS).satisfy("fifo")
        require_edge_cases(submission, "fifo", agreement=agreement)


@case(
    "FifoOverlapMulticast",
    bonus=True,
    points=2,
    task="4",
    after=[test_nobody_waits_for_another_group],
    hint="a payload waits for all earlier ones that its sender has sent to any of the receiver's "
    "groups",
)
def test_fifo_holds_between_groups(submission):
    """FifoOverlapMulticast: each sender's payloads stay in order, whichever group they go to."""
    delivery = MostIsDeliveredInGroups(members=multicast.ADDRESSED)
    require_order(submission, "fifo", devices=(3, 6), delivery=delivery)
    # FIFO order alone is easy with a single group, or by dropping what is late.
    require_overlap(submission)
    runs = build_swapped_pair_runs(submission, size=6)
    runs.satisfy("integrity", "validity", choose_group_agreement(submission))
    if submission.is_original:  # The previous case asks such a file for no order.
        require_edge_cases(submission, "fifo")


# -- task 5 (bonus): repair ISIS


@case(
    "ISISMulticast",
    bonus=True,
    task="5",
    hint="the held-back message with the smallest number is delivered once it is agreed (rule 8)",
)
def test_isis_delivers_everything_once(submission):
    """ISISMulticast: all vote, and deliver every payload once, in one order, despite any delay.
    This also holds with 2 or 11 devices, and in sync.
    """
    require_some_delivery(submission, size=3)
    require_voting(submission)
    require_reliability(submission, devices=(4,))
    if not submission.is_original:  # The provided class passes all of the above.
        require_isis_order(submission)
        require_edge_cases(submission, "total_order", rules=ISIS_RULES)


@case(
    "ISISMulticast",
    bonus=True,
    points=2,
    task="5",
    after=[test_isis_delivers_everything_once],
    hint="two messages may get the same number, and all devices must break that tie in the same "
    "way",
)
def test_isis_is_total_though_numbers_tie(submission):
    """ISISMulticast: all devices deliver in the same order, even when numbers are equal."""
    if submission.is_original:
        require_isis_order(submission)
        require_edge_cases(submission, "total_order", rules=ISIS_RULES)
    else:  # Payloads that are sent at once often tie, even without long delays.
        settings = submission.known_settings(**ONE_EACH_AT_ONCE)
        runs = submission.runs(
            types=ASYNC, devices=(3,), seeds=8, settings=settings, mix=(), limits=SHORT
        )
        runs.satisfy("total_order", MostIsDelivered)
    require_voting(submission)
