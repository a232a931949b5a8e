"""Lecture 6: consensus. The King algorithm is the task; kings that lie and Paxos go further.

The checks and the runs that these cases use are in the package `lecture06` beside this file.
"""

from emulators.api.lectures import consensus
from emulators.api.suites import case
from tests.lectures.lecture06.king_attacks import (
    require_agreement_despite_divider,
    require_agreement_despite_pretender,
    require_agreement_despite_second_liar,
    require_agreement_on_split_votes,
    require_agreement_whoever_lies,
    require_integrity_despite_liars,
    require_kings_to_break_a_tie,
)
from tests.lectures.lecture06.king_checks import (
    AGREEMENT,
    BYZANTINE_CONSENSUS,
    choose_validity,
    device_0_lies,
    everybody_listens,
)
from tests.lectures.lecture06.king_runs import (
    RuleUse,
    build_async_king_runs,
    can_check_king_rules,
    check_honest_devices,
    require_decisions_from_messages,
    require_no_dictator,
)
from tests.lectures.lecture06.lies import find_lies
from tests.lectures.lecture06.paxos_checks import (
    CRASH_TOLERANCE,
    SAFETY,
    a_value_is_proposed,
    choose_decision_checks,
    proposals_are_made,
    something_is_accepted,
)
from tests.lectures.lecture06.paxos_runs import (
    build_deciding_runs,
    build_delayed_runs,
    build_paxos_runs,
    build_runs_with_retries,
    crash_any_device,
    crash_last_device_early,
    excusing_single_attempt,
    require_acceptor_rules,
    require_all_rules,
    require_competing_values,
    require_newest_value,
    require_own_numbers_in_edge_sizes,
    require_proposer_rules,
    require_recovery_from_crashed_rival,
    require_rivals,
    search_duels,
    skip_seeds,
)
from tests.lectures.lecture06.proposals import build_tie_options, build_unanimous_options
from tests.lectures.lecture06.runs import (
    LARGE_LIMITS,
    LONG_DELAYS,
    STRESS_LIMITS,
    build_async_runs,
    build_hostile_runs,
    build_sync_runs,
)

PAXOS_METHODS = (
    "Proposer.check_prepare",
    "Proposer.handle_promise",
    "Proposer.handle_accept",
    "Acceptor.handle_prepare",
    "Acceptor.handle_request_accept",
)


# -- the provided algorithms


@case(
    ("FResilientConsensus", "SingleByzantine"),
    given=True,
    hint="the docstring in lectures/lecture06_consensus/given.py describes the algorithm",
)
def test_what_is_given_decides(submission):
    """{algorithm}: without faults, all devices decide the same value."""
    build_sync_runs(submission, devices=(4, 5, 7), seeds=5).satisfy("agreement", "termination")


# -- task 1: the king


@case("King", task="1.2", hint="tell the application: consensus_reached(value)")
def test_king_decides(submission):
    """King: every device hears the others, and decides."""
    check_honest_devices(
        submission,
        consensus.Decision,
        other_checks=[everybody_listens],
        rule_use=RuleUse.IGNORE,
        devices=(5, 6, 9),
        seeds=2,
    )


@case(
    "King",
    points=2,
    task="1.2",
    after=[test_king_decides],
    hint="a device keeps a majority value with more than n/2 + f votes, and otherwise adopts the "
    "king's (rule 2)",
)
def test_king_agrees(submission):
    """King: all devices decide the same value, which is their proposal if that is unanimous."""
    # The last case of King has 13 devices, unless the file is from the original course.
    sizes = (5, 6, 9, 13) if submission.is_original else (5, 6, 9)
    check_honest_devices(submission, *AGREEMENT, consensus.Validity, devices=sizes, seeds=6)
    # Without a liar, only a tie needs the king. An even number of devices can tie in every phase.
    tie = build_tie_options(submission)
    check_honest_devices(submission, *AGREEMENT, devices=(6, 8), seeds=6, **tie)
    unanimity = build_unanimous_options(submission)
    check_honest_devices(
        submission, consensus.ByzantineIntegrity, devices=(5, 9), seeds=2, **unanimity
    )
    require_decisions_from_messages(submission)


@case(
    "King",
    task="1.4",
    after=[test_king_agrees],
    hint="the kings take turns, and a value with more than n/2 + f votes always stays (rule 2)",
)
def test_king_keeps_what_all_propose(submission):
    """King: if all honest devices propose the same value, they decide it despite the liars.
    If they do not, they still agree.
    """
    lies = find_lies(submission)
    require_integrity_despite_liars(submission, lies)
    # A single vote also keeps what all propose, with one king or none, but a liar can split it.
    if submission.is_original:  # In that course, f may be fixed at 1.
        require_agreement_on_split_votes(submission, lies)
        require_no_dictator(submission)
    else:
        require_kings_to_break_a_tie(submission, lies)
    require_decisions_from_messages(submission)


@case(
    "King",
    points=2,
    task="1.3",
    after=[test_king_keeps_what_all_propose],
    hint="up to f of the kings may be liars, and up to f of the votes for a value may be lies",
)
def test_king_agrees_though_a_device_lies(submission):
    """King: the honest devices decide the same value no matter who lies, even the king."""
    lies = find_lies(submission)
    if submission.is_original:  # The previous case has checked split votes.
        require_no_dictator(submission)
    else:
        require_agreement_on_split_votes(submission, lies)
    # The rules expose a mistake in a few runs. Without them, it takes many to find a disagreement.
    can_check_rules = can_check_king_rules(submission)
    if can_check_rules:
        require_agreement_whoever_lies(submission, lies, seeds=10)
    if not can_check_rules or submission.has_broken_a_rule:
        require_agreement_whoever_lies(submission, lies, seeds=40)
    require_decisions_from_messages(submission)


@case(
    "King",
    task="1.3",
    after=[test_king_agrees_though_a_device_lies],
    hint="only one vote per device counts, and in the king's round only the king's (rules 1 and 2)",
)
def test_only_the_king_is_heard_in_its_round(submission):
    """King: the honest devices agree even if a liar votes twice or speaks out of turn.
    They also agree in a network of 13 devices.
    """
    if submission.is_original:
        # A pretender cannot disturb a program that has no king's round, or ignores what it hears.
        require_decisions_from_messages(submission)
        require_no_dictator(submission)
        require_agreement_despite_divider(submission)
        require_agreement_despite_pretender(submission)
        return
    build_hostile_runs(submission, runs=60).satisfy(*BYZANTINE_CONSENSUS, rules=["king_rules"])
    if submission.has_broken_a_rule:  # Only a few lies turn a broken rule into a disagreement.
        build_hostile_runs(submission, runs=300, devices=(5, 6)).satisfy(*BYZANTINE_CONSENSUS)
    check_honest_devices(submission, *AGREEMENT, consensus.Validity, devices=(13,), seeds=6)
    require_decisions_from_messages(submission)


# -- task 1b (bonus): a king that lies


@case(
    "ByzantineKing",
    bonus=True,
    task="1b",
    hint="device 0 uses lie_to_all, and does not report a decision",
)
def test_a_byzantine_king(submission):
    """ByzantineKing: device 0 lies, but the others still decide the same value."""
    check_honest_devices(
        submission, *AGREEMENT, other_checks=[device_0_lies], faulty=[0], devices=(5, 6, 9), seeds=4
    )
    unanimity = build_unanimous_options(submission)
    check_honest_devices(
        submission, consensus.ByzantineIntegrity, faulty=[0], devices=(5, 9), seeds=2, **unanimity
    )
    require_agreement_despite_second_liar(submission)
    require_decisions_from_messages(submission)


# -- task 1c (bonus): without rounds


@case(
    "AsyncKing",
    bonus=True,
    points=2,
    task="1c",
    hint="label each message with its phase and round, and keep messages that arrive too early",
)
def test_a_king_without_rounds(submission):
    """AsyncKing: in async, all devices decide the same value, even if messages are late."""
    runs = build_async_king_runs(submission, runs=30, devices=(4, 5, 9))
    runs.satisfy(*AGREEMENT, choose_validity(submission))
    require_decisions_from_messages(submission)
    require_no_dictator(submission)


# -- task 2 (bonus): Paxos
#
# So that one slip costs one case, only `test_paxos_decides_among_many` needs Paxos to work with
# fewer than 3 devices, or more than 7.


@case(
    "PAXOS",
    bonus=True,
    task="2.2",
    parts=PAXOS_METHODS,
    hint="with k acceptors device i can use the numbers i, k + i, 2k + i, …",
)
def test_paxos_numbers_are_unique(submission):
    """PAXOS: proposals are made, and no two proposers use the same number."""
    runs = build_paxos_runs(submission, devices=(3, 4, 5), seeds=3)
    runs.satisfy("own_numbers", proposals_are_made)
    if not submission.is_original:  # The original course asks for only one attempt.
        build_runs_with_retries(submission, seeds=1).satisfy("own_numbers")
    require_own_numbers_in_edge_sizes(submission)
    require_rivals(submission)


@case(
    "PAXOS",
    bonus=True,
    points=2,
    task="2.2",
    parts=PAXOS_METHODS,
    hint="once a majority has promised, the value accepted under the largest number is proposed "
    "(rule 4)",
)
def test_paxos_proposers_follow_the_rules(submission):
    """PAXOS: a proposer waits for a majority of promises, and proposes their newest value.

    A wrong proposer is often lucky: so it is judged by what it does, and not by what comes of it.
    """
    if submission.is_original:  # In the original course, no acceptor stays for a late proposer.
        require_proposer_rules(build_delayed_runs(submission, runs=100), a_value_is_proposed)
        slow_runs = build_async_runs(submission, devices=(5,), seeds=120, latency=LONG_DELAYS)
        require_proposer_rules(slow_runs)
        require_competing_values(submission)
        return
    require_proposer_rules(build_delayed_runs(submission, runs=24), "validity", a_value_is_proposed)
    require_proposer_rules(build_runs_with_retries(submission, seeds=8))
    if submission.has_broken_a_rule:  # It takes more runs to see whether that does harm.
        require_proposer_rules(build_runs_with_retries(skip_seeds(submission, 8), seeds=16))
    require_rivals(submission)
    require_newest_value(submission)


@case(
    "PAXOS",
    bonus=True,
    points=2,
    task="2.2",
    parts=PAXOS_METHODS,
    after=[test_paxos_numbers_are_unique, test_paxos_proposers_follow_the_rules],
    hint="an acceptor keeps its promises, and reports what it last accepted (rules 6 to 8)",
)
def test_paxos_chooses_one_value(submission):
    """PAXOS: values are accepted, but only one by a majority, and that one was proposed."""
    if submission.is_original:
        delayed_runs = build_delayed_runs(submission, runs=80)
        delayed_runs.satisfy("one_value_chosen", "acceptor_rules", something_is_accepted)
        require_competing_values(submission)
        return
    delayed_runs = build_delayed_runs(submission, runs=24)
    require_acceptor_rules(delayed_runs, "one_value_chosen", something_is_accepted)
    require_all_rules(build_runs_with_retries(submission, seeds=3), *SAFETY)
    stress = submission.stress(runs=60, devices=(3, 4, 5), limits=STRESS_LIMITS)
    require_all_rules(stress, *SAFETY)
    search_duels(submission, *SAFETY)
    require_rivals(submission)


@case(
    "PAXOS",
    bonus=True,
    points=2,
    task="2.2",
    parts=PAXOS_METHODS,
    after=[test_paxos_numbers_are_unique, test_paxos_chooses_one_value],
    hint="a rejected proposer receives no answer, so it needs a timeout, which should be "
    "partly random",
)
def test_paxos_decides(submission):
    """PAXOS: every device eventually decides."""
    checks = choose_decision_checks(submission, for_original=["termination"])
    build_deciding_runs(submission, devices=(3, 5), seeds=8).satisfy(*checks)
    if not submission.is_original:  # With long delays, the first attempts may all fail.
        slow_runs = build_paxos_runs(submission, devices=(3, 4, 5), seeds=12, latency=LONG_DELAYS)
        slow_runs.satisfy(*checks)


@case(
    "PAXOS",
    bonus=True,
    task="2.3",
    parts=PAXOS_METHODS,
    after=[test_paxos_decides],
    hint="proposers can interrupt each other, so each waits for a random time that grows with "
    "every attempt (rule 5)",
)
def test_paxos_decides_among_many(submission):
    """PAXOS: 20 and 30 devices in async decide, too, and 2 devices agree."""
    checks = choose_decision_checks(submission, for_original=["agreement", "termination"])
    build_deciding_runs(submission, devices=(20, 30), seeds=1, limits=LARGE_LIMITS).satisfy(*checks)
    if not submission.is_original:  # The original template takes one of two for a majority.
        build_paxos_runs(submission, devices=(2,), seeds=8).satisfy(*checks)
        pair_runs = build_hostile_runs(submission, runs=12, faults=("delay",), devices=(2,))
        pair_runs.satisfy("one_value_chosen", "agreement", "validity")


@case(
    "PAXOS",
    bonus=True,
    task="2.3",
    parts=PAXOS_METHODS,
    after=[test_paxos_decides],
    hint="a majority is enough, and a device that has crashed never answers",
)
def test_paxos_survives_a_crash(submission):
    """PAXOS: when one of five devices fails, at any time, the others decide the same value."""
    if submission.is_original:  # The runs below give all its devices the same value.
        require_competing_values(submission)
    with excusing_single_attempt(submission):
        for scenario in (crash_any_device, crash_last_device_early):
            runs = build_deciding_runs(submission, devices=(5,), seeds=8, network=scenario)
            runs.satisfy(*CRASH_TOLERANCE)
    require_recovery_from_crashed_rival(submission)
