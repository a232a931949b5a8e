"""Lecture 13: snapshots of a bank by the marker rules of Chandy and Lamport.

The checks, runs and scripts that these cases use are in the package `lecture13` beside this file.
A variant of the algorithm may break a rule and still be correct. So where a rule is broken, a case
adds runs with busy channels, in which a real bug does harm.
"""

from emulators.api.suites import case, every_case
from lectures.lecture13_bank.rules import BeginRule
from tests.lectures.lecture13.checks import (
    EXACT_MONEY,
    GUARANTEES,
    RULES,
    TERMINATION,
    balances_follow_the_transfers,
    no_money_separates_record_and_token,
    who_begins_records,
    who_begins_tells_all,
)
from tests.lectures.lecture13.runs import (
    ASYNC,
    BOTH_TYPES,
    LONG,
    SYNC,
    build_busy_runs,
    build_hostile_runs,
)
from tests.lectures.lecture13.scripts import (
    MONEY_IN_TRANSIT,
    TWO_AT_A_TIME,
    build_newcomer_runs,
    build_script_runs,
    prints,
)

BANK = "Bank"
TOKEN_METHODS = ("begin_snapshot", "receive_token")
ONE_SNAPSHOT = {"SNAPSHOTS": 1}
"""Keeping several snapshots apart counts only in the cases about that."""


@every_case
def without_rounds(submission):
    """Rounds are an edge case, so a case has them only if it asks for them."""
    yield submission.with_defaults(types=ASYNC)


# -- task 2.1: the tokens


@case(
    BANK,
    task="2.1",
    parts=("begin_snapshot",),
    hint="begin_snapshot must both record the balance and send a token to every other node",
)
def test_who_begins_sends_tokens(submission):
    """The node that starts a snapshot records and immediately sends a token to all others."""
    runs = submission.runs(devices=(5, 6), seeds=2, limits=LONG)
    runs.satisfy(who_begins_records, who_begins_tells_all, rules=[BeginRule], each=True)
    if submission.has_broken_a_rule:  # A late token does harm only if money gets ahead of it.
        busy_runs = build_busy_runs(submission, devices=(5,), seeds=2, snapshots=4)
        busy_runs.satisfy(no_money_separates_record_and_token)


@case(
    BANK,
    points=2,
    task="2.1",
    parts=TOKEN_METHODS,
    after=[test_who_begins_sends_tokens],
    hint="the first token of a snapshot makes a node record; each token closes one channel",
)
def test_every_record_is_completed(submission):
    """Every node records for each snapshot and closes all its channels."""
    checks = ["complete_records", TERMINATION, who_begins_records]
    settings = submission.known_settings(**ONE_SNAPSHOT)
    hostile_runs = build_hostile_runs(submission, runs=8, settings=settings)
    hostile_runs.satisfy(*checks, rules=["closing_rule"], each=True)
    if submission.has_broken_a_rule:  # A channel that closes at the wrong time loses or adds money.
        busy_runs = build_busy_runs(submission, devices=(5,), seeds=3, snapshots=4)
        busy_runs.satisfy("conservation", "channel_states", each=True)


@case(
    BANK,
    points=2,
    task="2.1",
    parts=TOKEN_METHODS,
    after=[test_every_record_is_completed],
    hint="at the first token, record immediately, and send your tokens before anything else",
)
def test_every_cut_is_consistent(submission):
    """Money that is received before a cut was also sent before it."""
    checks = ["consistent_cut", TERMINATION, who_begins_records]
    settings = submission.known_settings(**ONE_SNAPSHOT)
    hostile_runs = build_hostile_runs(submission, runs=9, settings=settings)
    hostile_runs.satisfy(*checks, rules=["token_rules"], each=True)
    if submission.has_broken_a_rule:
        busy_runs = build_busy_runs(submission, devices=(5,), seeds=3, snapshots=4)
        busy_runs.satisfy("consistent_cut", TERMINATION)


# -- task 2.2: the money in transit


@case(
    BANK,
    points=2,
    task="2.2",
    after=[test_every_record_is_completed],
    hint="record an amount only in the state of its own channel, and only while that is open",
)
def test_channels_are_exactly_what_is_on_its_way(submission):
    """The state of a channel is the money that was in transit."""
    hostile_runs = build_hostile_runs(submission, runs=8, settings=ONE_SNAPSHOT)
    hostile_runs.satisfy(*EXACT_MONEY, rules=["money_rules"])
    busy_runs = build_busy_runs(submission, devices=(5,), seeds=3, snapshots=1)
    checks = [*EXACT_MONEY, who_begins_records, balances_follow_the_transfers]
    busy_runs.satisfy(*checks, rules=["money_rules"], each=True)


# -- task 2.3: every snapshot accounts for all the money


@case(
    BANK,
    points=2,
    task="2.3",
    after=[test_every_cut_is_consistent, test_channels_are_exactly_what_is_on_its_way],
    hint="each snapshot has a separate record, and an amount may belong to several of them",
)
def test_every_snapshot_has_all_money(submission):
    """Every snapshot accounts for all the money, even when several are taken at once."""
    hostile_runs = build_hostile_runs(submission, runs=12)
    hostile_runs.satisfy(*GUARANTEES, rules=RULES)
    busy_runs = build_busy_runs(submission, devices=(5,), seeds=1, snapshots=11)
    busy_runs.satisfy(*GUARANTEES, who_begins_records, rules=RULES, each=True)


@case(
    BANK,
    task="2.3",
    after=[test_every_snapshot_has_all_money],
)
def test_twenty_nodes(submission):
    """With twenty nodes, with two, and in rounds, every snapshot accounts for all the money."""
    runs = submission.runs(devices=(22,), seeds=1, settings=ONE_SNAPSHOT, limits=LONG)
    runs.satisfy(*GUARANTEES, who_begins_records, each=True)
    two_nodes = submission.stress(runs=8, devices=(4,), types=BOTH_TYPES, settings=ONE_SNAPSHOT)
    two_nodes.satisfy(*GUARANTEES)
    build_hostile_runs(submission, runs=6, types=SYNC, settings=ONE_SNAPSHOT).satisfy(*GUARANTEES)
    busy_runs = build_busy_runs(submission, devices=(4,), seeds=1, snapshots=1)
    busy_runs.satisfy(*GUARANTEES, who_begins_records)


@case(
    BANK,
    task="2.3",
    after=[test_channels_are_exactly_what_is_on_its_way],
    hint="money is in transit if it was sent before the cut and received after it",
)
def test_a_script_finds_what_is_on_its_way(submission):
    """In exercises/bank.txt, the snapshot finds 100 in transit from node 2 to node 1."""
    runs = build_script_runs(submission, MONEY_IN_TRANSIT)
    # Any exact snapshot keeps the guarantees. Only the rules lead to this particular one.
    expected_states = prints("Node 1 = 700", "Node 2 = 700", "channel(2->1) = 100")
    runs.satisfy(*GUARANTEES, who_begins_records, rules=[expected_states])


@case(
    BANK,
    task="2.3",
    after=[test_a_script_finds_what_is_on_its_way, test_every_snapshot_has_all_money],
    hint="an amount can be in transit in one snapshot and part of a balance in another",
)
def test_two_snapshots_of_one_script_differ(submission):
    """Two snapshots that are taken at the same time have separate records."""
    states_by_snapshot = {
        1: prints("Node 1 = 700", "Node 2 = 700", "channel(2->1) = 100"),
        2: prints("Node 1 = 700", "Node 2 = 400", "channel(1->2) = 300", "channel(2->1) = 100"),
    }
    for snapshot, expected_states in states_by_snapshot.items():
        runs = build_script_runs(submission, TWO_AT_A_TIME.format(snapshot=snapshot))
        runs.satisfy(*GUARANTEES, who_begins_records, rules=[expected_states])
    newcomer_states = prints("Node 2 = 500", "channel(1->10) = 1000", "channel(10->3) = 40")
    build_newcomer_runs(submission).satisfy(*GUARANTEES, rules=[*RULES, newcomer_states])
