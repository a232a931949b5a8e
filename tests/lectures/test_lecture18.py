"""Lecture 18: Raft.

Most cases run stories. A story steers the servers into a situation, and the lecture's properties
check what they do there. It waits for what it observes, and requires only the bounds in the text.
If a correct Raft does not have to reach the situation, the story reports whether it did.
Where the order of the next few messages decides, a search takes over at the end of the story.

A broken rule costs points once, in its own task, whose first case checks only the outcomes. A case
fails if safety rests on the rule, and otherwise loses a quarter of its points.

A bug that shows only in rounds costs one case of a task, so no other case of the task runs in them.
The same goes for four servers, where half is no majority: only the adversary's cases have four.

The stories and the checks are in the package `lecture18` beside this file.
"""

from emulators.api.suites import case
from lectures.lecture18_raft.bounds import LONGEST_LOG
from tests.lectures.lecture18.checks import list_outcomes
from tests.lectures.lecture18.election_stories import (
    a_heartbeat_is_answered_from_later_terms,
    a_vote_request_is_answered_from_later_terms,
    no_message_arrives,
    nothing_fails,
    one_voter_at_a_time,
    partitions_come_and_go,
    the_leader_crashes,
    two_candidates_share_a_term,
    votes_arrive_in_a_later_term,
)
from tests.lectures.lecture18.late_snapshot_stories import (
    a_snapshot_arrives_after_its_commit,
    a_snapshot_arrives_after_its_entries,
)
from tests.lectures.lecture18.read_stories import (
    a_leader_in_a_minority_gets_a_read,
    deposed_leader_gets_a_read,
    new_leader_gets_a_read,
)
from tests.lectures.lecture18.recovery_stories import (
    all_servers_restart,
    leaders_keep_failing,
    servers_crash_after_sending,
)
from tests.lectures.lecture18.replication_stories import (
    a_leader_returns_with_a_longer_log,
    a_leader_returns_with_a_partly_right_log,
    commands_in_a_calm_network,
    figure_8,
    followers_are_far_behind,
    followers_miss_entries,
    old_messages_are_duplicated,
    only_the_old_leader_can_win,
    replies_arrive_in_a_later_term,
    the_leader_is_in_a_minority,
    the_leader_is_left_alone,
    unusual_commands,
)
from tests.lectures.lecture18.retry_stories import (
    a_new_leader_inherits_an_operation,
    answers_are_lost,
    requests_are_duplicated,
    unusual_values,
)
from tests.lectures.lecture18.runs import (
    ASYNC,
    BOTH_TYPES,
    FIFO,
    SYNC,
    check_outcomes_and_rules,
    check_pending_read,
    check_story,
)
from tests.lectures.lecture18.snapshot_stories import (
    a_follower_needs_a_snapshot,
    a_snapshot_meets_a_conflicting_log,
)

# -- task 1: elect a leader


@case("Election", points=2, task="1")
def test_a_leader_is_elected(submission):
    """The servers elect a leader and keep it, within the message budget."""
    check_story(submission, nothing_fails, servers=(3,), with_rules=False)


@case("Election", points=2, task="1", after=[test_a_leader_is_elected])
def test_a_lost_leader_is_replaced(submission):
    """A majority replaces a leader that is cut off; a minority elects nobody."""
    check_story(submission, nothing_fails, servers=(3,))
    check_story(submission, a_heartbeat_is_answered_from_later_terms, servers=(3,))
    check_story(submission, a_vote_request_is_answered_from_later_terms, servers=(3,))
    with submission.only_a_rule():
        check_story(submission, no_message_arrives, servers=(3,))
    check_story(submission, partitions_come_and_go, servers=(3, 5))


@case("Election", points=2, task="1", after=[test_a_leader_is_elected])
def test_each_vote_counts_once(submission):
    """A server votes once per term, and a vote counts once and only in its own term."""
    check_story(submission, two_candidates_share_a_term, servers=(3, 5))
    check_story(submission, votes_arrive_in_a_later_term, servers=(3,))
    check_story(submission, one_voter_at_a_time, servers=(5,))
    check_story(submission, the_leader_crashes, servers=(3,))


@case("Election", task="1", after=[test_a_lost_leader_is_replaced, test_each_vote_counts_once])
def test_elections_survive_an_adversary(submission):
    """Under any faults, and also in rounds, a leader is elected, and no term has two."""
    check_outcomes_and_rules(submission, submission.stress(runs=7))
    check_story(submission, nothing_fails, servers=(4,))
    check_story(submission, the_leader_crashes, servers=(3,))
    check_story(submission, nothing_fails, servers=(3,), types=SYNC, with_rules=False)
    check_story(submission, partitions_come_and_go, servers=(3,), types=SYNC)


# -- task 2: replicate the log


@case("Replication", points=2, task="2", after=[test_a_leader_is_elected])
def test_commands_are_applied(submission):
    """All servers apply the leader's commands in the same order, within the message budget."""
    check_story(
        submission, commands_in_a_calm_network, servers=(3,), network=FIFO, with_rules=False
    )
    fewer_servers = {"devices": (3,), "seeds": 3}
    runs = submission.runs(
        types=ASYNC, devices=(4,), seeds=1, network=FIFO, smaller=[fewer_servers]
    )
    runs.satisfy(*list_outcomes(submission))


@case("Replication", points=2, task="2", after=[test_commands_are_applied])
def test_only_a_majority_agrees(submission):
    """A leader in a minority commits nothing, while the majority makes progress."""
    check_story(submission, unusual_commands, servers=(3,), network=FIFO)
    check_story(submission, the_leader_is_in_a_minority, servers=(3, 5), network=FIFO)


@case("Replication", points=2, task="2", after=[test_commands_are_applied])
def test_a_follower_catches_up(submission):
    """A follower that has missed entries is not elected, and it catches up on all of them."""
    check_story(submission, followers_miss_entries, servers=(3,), network=FIFO)
    check_story(submission, only_the_old_leader_can_win, servers=(3,), network=FIFO)


@case("Replication", points=2, task="2", after=[test_commands_are_applied])
def test_a_leader_rejoins(submission):
    """A leader that was cut off cannot win, and drops its extra entries, also in rounds."""
    check_story(submission, a_leader_returns_with_a_longer_log, servers=(3,), types=BOTH_TYPES)
    check_story(submission, a_leader_returns_with_a_partly_right_log, servers=(5,))
    check_story(
        submission,
        commands_in_a_calm_network,
        servers=(3,),
        types=SYNC,
        network=FIFO,
        with_rules=False,
    )


@case("Replication", points=2, task="2", after=[test_a_leader_rejoins])
def test_old_messages_do_no_harm(submission):
    """A late or duplicated AppendEntries or reply neither removes nor commits anything."""
    check_story(submission, old_messages_are_duplicated, servers=(3,))
    check_story(submission, replies_arrive_in_a_later_term, servers=(5,))


@case("Replication", points=2, task="2", after=[test_commands_are_applied])
def test_figure_8(submission):
    """An entry from an earlier term is not committed by counting its replicas."""
    check_story(submission, figure_8, servers=(3,))
    check_story(submission, the_leader_is_left_alone, servers=(3,))


@case("Replication", points=2, task="2", after=[test_old_messages_do_no_harm, test_figure_8])
def test_the_log_survives_an_adversary(submission):
    """The logs stay safe whatever the network does, and all servers eventually agree."""
    check_outcomes_and_rules(submission, submission.stress(runs=9))
    check_story(submission, commands_in_a_calm_network, servers=(4,), network=FIFO)
    check_story(submission, the_leader_is_left_alone, servers=(3,))


# -- task 3: survive restarts


@case("Recovery", points=2, task="3", after=[test_commands_are_applied])
def test_servers_restart(submission):
    """The term, the vote and the log survive a restart of all servers at once, also in rounds."""
    check_story(submission, all_servers_restart, servers=(3,), types=BOTH_TYPES, with_rules=False)


@case("Recovery", points=2, task="3", after=[test_servers_restart])
def test_what_is_said_is_stored(submission):
    """A server that crashes right after a vote or a reply keeps its word."""
    check_story(submission, servers_crash_after_sending, servers=(3,), seeds=2)


@case("Recovery", points=2, task="3", after=[test_what_is_said_is_stored])
def test_churn(submission):
    """No committed entry is lost while leaders repeatedly crash, restart and are cut off."""
    check_story(submission, leaders_keep_failing, servers=(3, 5))
    check_outcomes_and_rules(submission, submission.stress(runs=8))


# -- task 4: a key-value store


@case("Store", points=2, task="4", after=[test_commands_are_applied])
def test_the_store_answers(submission):
    """All clients receive answers that are consistent with a single store, also in rounds."""
    runs = submission.runs(settings={"CLIENTS": 2, "OPERATIONS": 6}, devices=(5,), seeds=1)
    runs.satisfy(*list_outcomes(submission))


@case("Store", points=2, task="4", after=[test_the_store_answers])
def test_no_read_is_stale(submission):
    """A get sees every completed write, even if its leader is new or has just been replaced."""
    check_story(submission, a_leader_in_a_minority_gets_a_read, servers=(5,), clients=2)
    check_pending_read(submission, new_leader_gets_a_read, clients=2)
    check_pending_read(submission, deposed_leader_gets_a_read, clients=3)


@case("Store", points=2, task="4", after=[test_the_store_answers])
def test_a_request_is_applied_once(submission):
    """A repeated request, even to a new leader, takes effect once and gets the same result."""
    check_story(submission, unusual_values, servers=(3,), clients=2)
    check_story(submission, answers_are_lost, servers=(3,), clients=2)
    check_story(submission, a_new_leader_inherits_an_operation, servers=(3,), clients=2)
    check_story(submission, requests_are_duplicated, servers=(3,), clients=2)


@case("Store", points=2, task="4", after=[test_a_request_is_applied_once, test_servers_restart])
def test_the_store_survives_an_adversary(submission):
    """The store is linearizable under all faults, and every client is answered once they stop."""
    check_outcomes_and_rules(submission, submission.stress(runs=6))


# -- task 5 (bonus): catch up fast


@case("Replication", task="5", bonus=True, after=[test_commands_are_applied])
def test_catching_up_is_fast(submission):
    """A follower that is far behind or has many conflicts catches up after a few refusals."""
    check_story(submission, followers_are_far_behind, servers=(3, 5), with_rules=False)


# -- task 6 (bonus): snapshots


@case("CompactStore", points=2, task="6", bonus=True, after=[test_the_store_survives_an_adversary])
def test_snapshots(submission):
    """Logs stay short, and a lagging or restarted server recovers its state from a snapshot."""
    check_story(submission, a_follower_needs_a_snapshot, servers=(3,), clients=2)
    check_story(
        submission, a_snapshot_arrives_after_its_entries, servers=(3,), clients=LONGEST_LOG + 2
    )
    check_story(submission, a_snapshot_arrives_after_its_commit, servers=(3,), clients=1)
    check_story(
        submission, a_snapshot_meets_a_conflicting_log, servers=(3,), clients=LONGEST_LOG + 4
    )
    check_outcomes_and_rules(submission, submission.stress(runs=4, settings={"OPERATIONS": 8}))
