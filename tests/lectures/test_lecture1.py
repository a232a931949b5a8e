"""Lecture 1: gossip on a complete graph and on a ring, with as few messages as possible.

Two devices are an edge case, and so are very long delays. Each class meets them in one case, so
that such a slip costs one point. The checks and the runs that these cases use are in the package
`lecture01` beside this file.
"""

from emulators.api.lectures import textbook
from emulators.api.suites import case, every_case
from lectures.lecture01_gossip.properties import NothingInvented
from tests.lectures.lecture01.checks import (
    RING_HINT,
    every_secret_arrives,
    everybody_learns_everything,
    fewer_than_everybody_to_everybody,
    fewest_between_devices,
    no_extra_message_to_itself,
    only_neighbors_talk,
)
from tests.lectures.lecture01.runs import (
    build_hostile_runs,
    build_large_runs,
    build_overtaking_runs,
    build_very_late_run,
    limit_floods,
    rate_class,
    require_fewest_with_two_devices,
    require_secrets_from_messages,
)

# -- what all cases share


@every_case
def floods_stay_cheap(submission):
    yield limit_floods(submission)


@every_case
def secrets_come_from_messages(submission):
    yield submission
    require_secrets_from_messages(submission)


# -- task 1: everybody learns everything


@case(
    "Gossip",
    points=2,
    task="1",
    fits=rate_class,
    hint="a device learns the secrets of others only from the messages that it receives",
)
def test_everybody_knows_everything(submission):
    """Every device learns every secret."""
    submission.runs(devices=(3, 5, 10), seeds=3).satisfy(everybody_learns_everything)
    build_overtaking_runs(submission, devices=(3, 7)).satisfy(everybody_learns_everything)


@case(
    "Gossip",
    task="1",
    after=[test_everybody_knows_everything],
    hint="a device may send only what it knows, and at first it knows only its own index",
)
def test_no_secret_comes_from_nowhere(submission):
    """Secrets arrive even if messages overtake each other, and none is invented."""
    runs = build_overtaking_runs(submission, devices=(3, 6), seeds=5)
    runs.satisfy(NothingInvented, every_secret_arrives)


@case(
    "Gossip",
    task="1",
    after=[test_everybody_knows_everything],
    hint="a device may return once it knows every secret, and no other device needs it anymore",
)
def test_every_run_returns(submission):
    """Every `run` returns, but not too early, even with two devices or very long delays."""
    checks = [everybody_learns_everything, NothingInvented, textbook.Termination]
    build_hostile_runs(submission, devices=(2, 3, 5, 10)).satisfy(*checks)
    build_very_late_run(submission).satisfy(*checks)


@case("Gossip", task="1", after=[test_every_run_returns])
def test_fifty_devices(submission):
    """The algorithm also works with many devices."""
    build_large_runs(submission).satisfy(everybody_learns_everything)


# -- task 2: fewer messages


@case("ImprovedGossip", task="2", hint="one device could collect all secrets first")
def test_improved_everybody_knows_everything(submission):
    """ImprovedGossip: it saves messages, and all devices learn everything and return, even two."""
    checks = [everybody_learns_everything, NothingInvented, textbook.Termination]
    build_hostile_runs(submission, devices=(2, 3, 5, 10)).satisfy(*checks)
    build_very_late_run(submission).satisfy(*checks)
    submission.runs(devices=(10,), seeds=1).satisfy(fewer_than_everybody_to_everybody)


@case(
    "ImprovedGossip",
    task="2",
    after=[test_improved_everybody_knows_everything],
    hint="a message that tells its receiver nothing new need not be sent",
)
def test_improved_sends_fewer_messages(submission):
    """ImprovedGossip: it sends fewer messages than when everybody tells everybody."""
    checks = [everybody_learns_everything, NothingInvented, fewer_than_everybody_to_everybody]
    submission.runs(devices=(4, 10), seeds=2).satisfy(*checks)
    build_overtaking_runs(submission, devices=(4, 5), seeds=3).satisfy(*checks)


# -- task 3: the fewest messages


@case(
    "ImprovedGossip",
    points=2,
    task="3",
    after=[test_improved_sends_fewer_messages],
    hint="all devices but one must send before any can know everything",
)
def test_improved_is_optimal(submission):
    """ImprovedGossip: it sends no more messages than necessary."""
    checks = [everybody_learns_everything, fewest_between_devices]
    rules = [no_extra_message_to_itself]
    submission.runs(devices=(3, 4, 5, 8, 13), seeds=2).satisfy(*checks, rules=rules)
    build_overtaking_runs(submission, devices=(4, 5), seeds=3).satisfy(*checks, rules=rules)
    hostile_runs = build_hostile_runs(submission, devices=(4, 5), seeds=3)
    hostile_runs.satisfy(fewest_between_devices, rules=rules)
    require_fewest_with_two_devices(submission)


# -- task 1b: on a ring


@case("RingGossip", task="1b", hint=RING_HINT, without=[secrets_come_from_messages])
def test_the_ring_is_respected(submission):
    """RingGossip: a device sends only to its left and right neighbors."""
    submission.runs(devices=(3, 6), seeds=3).satisfy(only_neighbors_talk)


@case(
    "RingGossip",
    task="1b",
    after=[test_the_ring_is_respected],
    hint="on a ring, a secret reaches a distant device only if those in between pass it on",
)
def test_everybody_on_the_ring_knows_everything(submission):
    """RingGossip: every device learns every secret and returns, even if there are only two."""
    checks = [everybody_learns_everything, NothingInvented, textbook.Termination]
    build_hostile_runs(submission, devices=(2, 3, 4, 7, 12)).satisfy(only_neighbors_talk, *checks)
    build_very_late_run(submission).satisfy(only_neighbors_talk, *checks)


# -- task 2b (bonus): the fewest messages on a ring


@case(
    "ImprovedRingGossip",
    bonus=True,
    points=2,
    task="2b",
    after=[test_everybody_on_the_ring_knows_everything],
    hint="a message can carry all the secrets that its sender knows at that moment (rule 3)",
)
def test_the_ring_is_optimal(submission):
    """ImprovedRingGossip: on the ring, too, it sends no more messages than necessary."""
    build_hostile_runs(submission, devices=(2, 3, 4, 5, 11), seeds=5).satisfy(
        only_neighbors_talk,
        everybody_learns_everything,
        NothingInvented,
        fewest_between_devices,
        rules=[no_extra_message_to_itself],
    )
