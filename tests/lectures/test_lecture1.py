"""Lecture 1: gossip on a complete graph and on a ring, with as few messages as possible.

The checks and the runs that these cases use are in the package `lecture01` beside this file.
"""

from contextlib import suppress

from emulators.api.lectures import CannotTell, textbook
from emulators.api.suites import CouldNotRun, Failed, case, every_case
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
    ANY_ORDER,
    build_hostile_runs,
    build_overtaking_runs,
    choose_large_size,
    limit_floods,
    list_termination_checks,
    rate_class,
    require_secrets_from_messages,
    require_spreading_without_end,
    require_success_with_any_delay,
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
    hint="which device failed to pass a secret on, or stopped listening too early?",
)
def test_everybody_knows_everything(submission):
    """Every device learns every secret."""
    # Two devices make the shortest report, but a failure with only two belongs to a later case.
    if not submission.runs(devices=(3,)).passes(everybody_learns_everything, until_failure=True):
        submission.runs(devices=(2, 3)).satisfy(everybody_learns_everything)
    submission.runs(devices=(5, 10), seeds=3).satisfy(everybody_learns_everything)
    delayed_runs = build_overtaking_runs(submission, devices=(3, 7), latency=ANY_ORDER)
    delayed_runs.satisfy(everybody_learns_everything)


@case(
    "Gossip",
    task="1",
    after=[test_everybody_knows_everything],
    hint="a device may send only what it knows, and at first it knows only its own index",
)
def test_no_secret_comes_from_nowhere(submission):
    """Secrets arrive even if messages overtake each other, and none is invented."""
    runs = build_overtaking_runs(submission, devices=(3, 6), seeds=5)
    try:
        runs.satisfy(NothingInvented, every_secret_arrives)
    except Failed as failure:
        if failure.check == NothingInvented.name:
            raise
        if submission.passes(test_everybody_knows_everything, until_failure=True):
            raise  # No earlier report shows this failure.
        raise CouldNotRun(f"the secrets have to spread first: {failure.happened}") from None


@case(
    "Gossip",
    task="1",
    after=[test_everybody_knows_everything],
    hint="when has a device heard enough, and when does no other device need it anymore?",
)
def test_every_run_returns(submission):
    """Every `run` returns, but not too early, no matter how long messages are delayed."""
    checks = [textbook.Termination, every_secret_arrives]
    if not submission.is_original:
        # The earlier cases may have had only short delays. What fails even so has cost points.
        earlier_checks = [everybody_learns_everything, NothingInvented]
        with suppress(CouldNotRun, CannotTell):
            if submission.runs(devices=(3,), seeds=1).passes(*earlier_checks):
                checks += earlier_checks
    require_success_with_any_delay(submission, checks, devices=(2, 3, 5, 10))


@case(
    "Gossip",
    task="1",
    after=[test_every_run_returns],
    hint="does the number of messages or of rounds explode?",
)
def test_fifty_devices(submission):
    """The algorithm also works with many devices."""
    small_run = submission.runs(devices=(10,), seeds=1).first_run()
    runs = submission.runs(devices=(choose_large_size(small_run),), seeds=2)
    if small_run.ended == "done":
        runs.satisfy(everybody_learns_everything, textbook.Termination)
    else:  # The previous case has already taken off a point for that.
        require_spreading_without_end(submission, runs, small_run)


# -- task 2: fewer messages


@case("ImprovedGossip", task="2", hint="one device could collect all secrets first")
def test_improved_everybody_knows_everything(submission):
    """ImprovedGossip: every device learns every secret, and its `run` returns."""
    termination = list_termination_checks(submission, earlier_tasks=["Gossip"])
    checks = [everybody_learns_everything, NothingInvented, *termination]
    require_success_with_any_delay(submission, checks, devices=(2, 3, 5, 10))


@case(
    "ImprovedGossip",
    task="2",
    after=[test_improved_everybody_knows_everything],
    hint="count the messages that tell their receiver nothing new",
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
    hint="all devices but one must send before any knows everything; what must happen next?",
)
def test_improved_is_optimal(submission):
    """ImprovedGossip: it sends no more messages than necessary."""
    checks = [everybody_learns_everything, fewest_between_devices]
    rules = [no_extra_message_to_itself]
    submission.runs(devices=(2, 3, 4, 5, 8, 13), seeds=2).satisfy(*checks, rules=rules)
    build_overtaking_runs(submission, devices=(4, 5), seeds=3).satisfy(*checks, rules=rules)
    # A secret that long delays keep from a device has already cost a point in task 2.
    hostile_runs = build_hostile_runs(submission, devices=(4, 5), seeds=3)
    hostile_runs.satisfy(fewest_between_devices, rules=rules)


# -- task 1b: on a ring


@case("RingGossip", task="1b", hint=RING_HINT, without=[secrets_come_from_messages])
def test_the_ring_is_respected(submission):
    """RingGossip: a device sends only to its left and right neighbors."""
    submission.runs(devices=(2, 3, 6), seeds=3).satisfy(only_neighbors_talk)


@case(
    "RingGossip",
    task="1b",
    after=[test_the_ring_is_respected],
    hint="news must travel all around the ring: which device stopped before passing it on?",
)
def test_everybody_on_the_ring_knows_everything(submission):
    """RingGossip: every device learns every secret, and its `run` returns."""
    termination = list_termination_checks(submission, earlier_tasks=["Gossip", "ImprovedGossip"])
    checks = [only_neighbors_talk, everybody_learns_everything, NothingInvented, *termination]
    require_success_with_any_delay(submission, checks, devices=(2, 3, 4, 7, 12))


# -- task 2b (bonus): the fewest messages on a ring


@case(
    "ImprovedRingGossip",
    bonus=True,
    points=2,
    task="2b",
    after=[test_everybody_on_the_ring_knows_everything],
    hint="which secrets does a message carry after it has gone around the ring once?",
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
