"""Lecture 16: mutual exclusion with quorums.

The algorithms of Sanders and Maekawa are provided, and must keep working. The task is a reliable
channel beneath Sanders' algorithm, with which it goes on although messages are lost.

The checks and the runs that these cases use are in the package `lecture16` beside this file.
"""

from emulators.api.suites import case
from tests.lectures.lecture16.checks import (
    LONG_OUTAGE_ROUNDS,
    everyone_enters_again_and_again,
    nobody_gives_up,
    the_network_is_not_flooded,
    what_is_lost_is_sent_again,
)
from tests.lectures.lecture16.runs import (
    ASYNC,
    LONG,
    SHORT,
    SHORT_OUTAGE_ROUNDS,
    SYNC,
    VERY_LONG,
    build_outage_run,
    build_sync_runs,
    require_channel,
    require_quorums,
)

GUARANTEES = ("mutual_exclusion", "deadlock", "everyone_enters")
RULES = ("vote_rules", "channel_rules")


# -- provided


@case(
    ("Sanders", "Maekawa"),
    given=True,
    hint="any two quorums need a device in common, and a device has one vote",
)
def test_never_two_are_inside(submission):
    """{algorithm}: at most one device is inside, and any two have asked a common device (ME1)."""
    # Maekawa may deadlock before any device enters, which leaves no quorums to compare.
    is_deadlock_free = submission.algorithm == "Sanders"
    runs = submission.runs(devices=(2, 4, 7, 9), seeds=4, limits=SHORT)
    runs.satisfy("mutual_exclusion", "coteries", each=is_deadlock_free)


@case(
    "Sanders",
    given=True,
    needs=[test_never_two_are_inside],
    hint="a voter that has said Yes too early has to ask for its vote back, and a waiting device "
    "has to give it back",
)
def test_everyone_gets_in(submission):
    """Sanders: every device gets in, again and again (ME2)."""
    runs = submission.runs(devices=(2, 4, 7, 9), seeds=2, limits=LONG)
    runs.satisfy("everyone_enters", "fairness", everyone_enters_again_and_again)
    submission.stress(runs=40).satisfy()


@case("Sanders", given=True, hint="the queue of a voter is ordered by (timestamp, index)")
def test_the_oldest_request_gets_the_vote(submission):
    """Sanders: a voter says Yes to the oldest request that it knows of."""
    submission.runs(devices=(4, 9), seeds=4, limits=SHORT).satisfy("oldest_first")


# -- task 4: lost messages
#
# So that one slip costs one case, only the first case has 2 or 12 devices. Only the last one has
# `async`, long delays and early timeouts, which make a device resend a message that was not lost.


@case(
    "ReliableSanders",
    task="4.2",
    hint="a number is unique only for its sender, numbers may arrive in any order, "
    "and a message to oneself has no number",
)
def test_the_channel_changes_nothing(submission):
    """ReliableSanders: if nothing is lost, each of 2 to 12 devices gets in, one at a time."""
    small_runs = build_sync_runs(submission, devices=(2, 4), seeds=3)
    small_runs.satisfy("mutual_exclusion", everyone_enters_again_and_again)
    large_runs = build_sync_runs(submission, devices=(12,), seeds=2, max_messages=20_000)
    large_runs.satisfy("mutual_exclusion", everyone_enters_again_and_again)
    require_quorums(submission)
    require_channel(submission, example_runs=small_runs)


@case(
    "ReliableSanders",
    task="4.2",
    after=[test_the_channel_changes_nothing],
    hint="a Received can be lost, so acknowledge every copy, but never acknowledge a Received",
)
def test_what_is_answered_is_not_sent_again(submission):
    """ReliableSanders: a message is resent until it is acknowledged, but not after that."""
    lossless_runs = build_sync_runs(submission, devices=(4,), seeds=2)
    lossless_runs.satisfy(the_network_is_not_flooded, rules=["channel_rules"])
    lossy_runs = build_sync_runs(submission, devices=(4,), seeds=3, network={"loss": 0.3})
    lossy_runs.satisfy(the_network_is_not_flooded, rules=["channel_rules"])
    build_outage_run(submission, SHORT_OUTAGE_ROUNDS).satisfy(what_is_lost_is_sent_again)
    build_outage_run(submission, LONG_OUTAGE_ROUNDS).satisfy(nobody_gives_up)
    require_quorums(submission)


@case(
    "ReliableSanders",
    points=2,
    task="4.2",
    after=[test_what_is_answered_is_not_sent_again],
    hint="any copy may be lost, and so may any acknowledgment",
)
def test_it_goes_on_when_messages_are_lost(submission):
    """ReliableSanders: however many messages are lost for a while, every device gets in."""
    runs = build_sync_runs(submission, VERY_LONG, devices=(4, 7), seeds=1, network={"loss": 0.2})
    runs.satisfy("mutual_exclusion", everyone_enters_again_and_again, rules=RULES)
    stress = submission.stress(runs=12, types=SYNC, faults=("loss",), corners={})
    stress.satisfy(*GUARANTEES, rules=RULES)
    build_outage_run(submission, LONG_OUTAGE_ROUNDS).satisfy(nobody_gives_up)
    require_quorums(submission)


@case(
    "ReliableSanders",
    points=2,
    task="4.2",
    after=[test_what_is_answered_is_not_sent_again],
    hint="a resent message keeps its number, and its receiver remembers what it has handled",
)
def test_a_second_copy_changes_nothing(submission):
    """ReliableSanders: a second copy of a message or acknowledgment does no harm, also in async."""
    duplicates = {"duplicate": 0.3}
    runs = submission.runs(types=SYNC, devices=(4,), seeds=1, network=duplicates, limits=LONG)
    runs.satisfy("mutual_exclusion", everyone_enters_again_and_again, rules=RULES)
    # A flood has already cost the cases above, unless it happens only in async.
    async_runs = submission.runs(types=ASYNC, devices=(4,), seeds=2, mix=(), limits=LONG)
    async_runs.satisfy(everyone_enters_again_and_again, rules=(*RULES, the_network_is_not_flooded))
    submission.stress(runs=32, devices=(3, 4, 5, 6)).satisfy(*GUARANTEES, rules=RULES)
    require_quorums(submission)
