"""Lecture 19: two-phase commit, with a fault at every message of a run, and with pairs of faults.

The helpers are in the package `lecture19` beside this file. A case consists of these steps from
`lecture19/runs.py`, which use a coordinator and two banks unless you pass `devices`:

- `inject_at_each_message` tries faults from `lecture19/faults.py` at one message after another.
- `require_promises` checks everything in a run, for example with `closed=2` or a `network`.
- `require_safety` checks that no bank decides wrongly, in a `story` from `lecture19/stories.py`.
- `require_promises_under_stress` checks everything in runs with random faults.

A bug that shows only in rounds, or only with five banks, costs one case of tasks 2 to 4:
`test_against_the_adversary`. Task 5 is stated for rounds.

A story can also slow down a link, with `story.set_latency`. To add a case, copy a short one such as
`test_a_crash_after_each_send`. The instructors' guide "Write a grading suite" explains cases and
stories. This command runs one case alone:

    pytest --lecture 19 --exercises=tests/solutions -k a_crash_after_each_send
"""

from emulators.api.suites import case
from tests.lectures.lecture19.checks import (
    blocked_beside_a_commit,
    blocked_beside_an_abort,
    the_uncertain_wait,
)
from tests.lectures.lecture19.faults import (
    FOREVER,
    LONG,
    PAST_DEADLINE,
    SHORT,
    VERY_LONG,
    CrashBeforeLastVote,
    combine,
    crash_banks,
    crash_receiver,
    crash_sender,
    cut_link,
    delay_message,
    duplicate_all_messages,
    duplicate_message,
    isolate_bank,
    lose_message,
    stall_link,
)
from tests.lectures.lecture19.runs import (
    BANK_1_TIMES_OUT_FIRST,
    SAFETY,
    SYNC,
    build_network,
    inject_at_each_message,
    require_blocking_scenario,
    require_every_vote,
    require_promises,
    require_promises_under_stress,
    require_safety,
)
from tests.lectures.lecture19.stories import (
    a_bank_is_asked_before_it_votes,
    a_vote_comes_after_the_decision,
    an_abort_is_cut_short,
    an_account_is_closed_at_the_start,
    no_vote_and_no_decision_comes,
)

SCENARIO_HINT = "a run without faults shows in which round each message is sent and received"
UP_TO_FOUR_BANKS = (3, 4, 5)
"""Numbers of devices. Without them, the adversary sometimes chooses five banks."""

# -- task 2: without faults (task 1 is done on paper)


@case("TwoPhaseCommit", task="2")
def test_all_commit(submission):
    """No bank commits before all have voted, and all commit if they can and nothing fails."""
    require_promises(submission, devices=(3, 4))
    require_promises(submission, devices=(4,), network=build_network(distant_bank=2))
    require_every_vote(submission)


@case("TwoPhaseCommit", task="2", after=[test_all_commit])
def test_one_no_aborts_all(submission):
    """If one account refuses, all banks abort."""
    for closed_bank in (1, 2, 3):
        require_promises(submission, closed=closed_bank, devices=(4,))
    for closed_bank in (1, 2):
        require_promises(submission, closed=closed_bank, network=build_network(distant_bank=1))
        require_promises(submission, closed=closed_bank, network=build_network(distant_bank=2))
    for closed_bank in (1, 2):
        require_safety(submission, story=an_account_is_closed_at_the_start(closed_bank))
    require_promises_under_stress(submission, runs=6, faults=(), devices=UP_TO_FOUR_BANKS)


# -- task 3: lost and late messages


@case("TwoPhaseCommit", task="3", after=[test_one_no_aborts_all])
def test_a_lost_message(submission):
    """All banks reach the same decision if any one or two messages are lost."""
    inject_at_each_message(submission, [lose_message, cut_link(PAST_DEADLINE)], closed=2)
    inject_at_each_message(submission, [lose_message], then=[lose_message])
    inject_at_each_message(submission, [cut_link(VERY_LONG)])
    require_safety(submission, story=no_vote_and_no_decision_comes)


@case("TwoPhaseCommit", task="3", after=[test_a_lost_message])
def test_a_late_message(submission):
    """All banks reach the same decision, once, if any message is delayed or duplicated."""
    late_copy = duplicate_message(after=LONG)
    inject_at_each_message(submission, [late_copy, delay_message(0.7), stall_link(PAST_DEADLINE)])
    inject_at_each_message(submission, [late_copy, delay_message(LONG)], closed=2)
    duplicating_network = {**build_network(distant_bank=2), "duplicate": 1}
    inject_at_each_message(submission, [lose_message], network=duplicating_network)
    inject_at_each_message(
        submission, [stall_link(3)], guarantees=SAFETY, network=BANK_1_TIMES_OUT_FIRST
    )
    copy_and_crash = combine(duplicate_message(after=SHORT), crash_sender(FOREVER))
    inject_at_each_message(submission, [copy_and_crash])
    require_safety(submission, story=a_vote_comes_after_the_decision)
    network_faults = ("loss", "duplicate", "delay", "partition")
    require_promises_under_stress(
        submission, runs=16, faults=network_faults, devices=UP_TO_FOUR_BANKS
    )


@case("TwoPhaseCommit", task="3", after=[test_a_lost_message])
def test_a_device_that_stays_down(submission):
    """If a device stays down, the others decide, unless they must wait for the coordinator."""
    for bank in (1, 2):
        require_promises(submission, network={"crash": [{"device": bank, "at": "0s"}]})
    inject_at_each_message(submission, [crash_sender(FOREVER)], devices=(4,))
    losses_and_crashes = [
        combine(lose_message, crash_banks([1], FOREVER)),
        combine(lose_message, crash_banks([1], FOREVER, after=0)),
        combine(lose_message, crash_banks([2], FOREVER, after=0)),
    ]
    inject_at_each_message(submission, losses_and_crashes)


# -- task 4: crashes


@case("TwoPhaseCommit", points=2, task="4", after=[test_a_lost_message])
def test_a_crash_after_each_send(submission):
    """All banks reach the same decision if a device crashes and restarts after any send."""
    inject_at_each_message(submission, [crash_sender(0), crash_sender(SHORT), crash_sender(LONG)])
    inject_at_each_message(submission, [crash_sender(SHORT)], closed=2)


@case("TwoPhaseCommit", task="4", after=[test_a_crash_after_each_send])
def test_the_uncertain_wait(submission):
    """Participants that have voted yes wait for the coordinator, however long it is down."""
    require_promises(submission, the_uncertain_wait, devices=(3, 4), adversary=CrashBeforeLastVote)


@case("TwoPhaseCommit", points=2, task="4", after=[test_a_crash_after_each_send])
def test_a_crash_and_another_fault(submission):
    """All banks reach the same decision if another fault precedes or follows a crash."""
    short_crash = crash_sender(SHORT)
    copies_after_restart = combine(crash_receiver(SHORT), duplicate_all_messages(after=1))
    combined_faults = [
        copies_after_restart,
        combine(stall_link(3), crash_receiver(SHORT, after=2.5)),
        combine(crash_sender(LONG), crash_receiver(LONG)),
        combine(lose_message, crash_sender(FOREVER), crash_receiver(SHORT)),
        combine(short_crash, isolate_bank(1, PAST_DEADLINE)),
        combine(short_crash, isolate_bank(2, PAST_DEADLINE)),
    ]
    inject_at_each_message(submission, combined_faults)
    inject_at_each_message(submission, [copies_after_restart], closed=2)
    inject_at_each_message(submission, [lose_message, short_crash], then=[short_crash])
    require_safety(submission, story=an_abort_is_cut_short)


@case("TwoPhaseCommit", task="4", after=[test_a_late_message, test_a_crash_and_another_fault])
def test_against_the_adversary(submission):
    """All properties hold under a mix of all faults, and also in rounds or with five banks."""
    # Without this step, a program that always aborts would pass, since it survives any fault.
    require_promises(submission, devices=(3, 6))
    require_promises_under_stress(submission, runs=30)
    require_promises(submission, types=SYNC, devices=(3, 6))
    for closed_bank in (1, 2, 3):
        require_promises(submission, closed=closed_bank, types=SYNC, devices=(4,))
    inject_at_each_message(submission, [crash_sender(SHORT)], types=SYNC, devices=(4,))


# -- task 5: show that it blocks


@case("TwoPhaseCommit", task="5", after=[test_a_device_that_stays_down], hint=SCENARIO_HINT)
def test_blocked_beside_a_commit(submission):
    """In your scenario "commit", a bank is blocked while the other has committed."""
    require_blocking_scenario(submission, "commit", blocked_beside_a_commit)


@case("TwoPhaseCommit", task="5", after=[test_a_device_that_stays_down], hint=SCENARIO_HINT)
def test_blocked_beside_an_abort(submission):
    """In your scenario "abort", a bank is blocked while the other has aborted."""
    require_blocking_scenario(submission, "abort", blocked_beside_an_abort)


# -- task 6 (bonus): ask the others


@case("CooperativeCommit", bonus=True, task="6")
def test_asking_ends_the_wait(submission):
    """Without the coordinator, all banks decide unless all are uncertain, also in rounds."""
    fatal_crash = crash_sender(FOREVER)
    inject_at_each_message(submission, [fatal_crash], devices=(4,))
    inject_at_each_message(submission, [fatal_crash], devices=(4,), closed=3, types=SYNC)
    inject_at_each_message(submission, [fatal_crash], then=[lose_message])
    crash_and_outages = [
        combine(fatal_crash, isolate_bank(1, VERY_LONG)),
        combine(fatal_crash, crash_banks([1, 2], SHORT)),
    ]
    inject_at_each_message(submission, crash_and_outages)
    two_fatal_crashes = combine(fatal_crash, crash_banks([2], FOREVER))
    inject_at_each_message(submission, [two_fatal_crashes], devices=(4,))


@case("CooperativeCommit", bonus=True, task="6", after=[test_asking_ends_the_wait])
def test_asking_is_no_guessing(submission):
    """If no running bank knows the outcome, they all wait, and the other properties still hold."""
    require_promises(submission, the_uncertain_wait, devices=(3, 4), adversary=CrashBeforeLastVote)
    two_long_crashes = combine(crash_sender(LONG), crash_receiver(LONG))
    inject_at_each_message(submission, [two_long_crashes], devices=(4,))
    for with_crash in (False, True):
        story = a_bank_is_asked_before_it_votes(with_crash)
        require_safety(submission, story=story, network=BANK_1_TIMES_OUT_FIRST)
    # Without this step, banks that never ask each other would pass, since they never guess either.
    inject_at_each_message(submission, [crash_sender(FOREVER)])
    require_promises_under_stress(submission, runs=20)
