"""The stories for task 3 of lecture 18, in which servers crash and restart.

Each story takes the `Stage` of its run as `story`, and a `Cluster`.
"""

from lectures.lecture18_raft.bounds import ELECT_WITHIN
from lectures.lecture18_raft.messages import AppendEntries, RequestVote
from tests.lectures.lecture18.message_filters import is_ack, is_granted_vote, match_class

CHURN_FAULTS = 12
CHURN_PAUSES = (0.02, 0.1, 0.5, 1.0)
"""Seconds between a command and the next fault, which thus hits any stage of the replication."""


def all_servers_restart(story, cluster):
    """All servers crash and restart, twice.

    The second time, a minority has missed the last entry, and comes back with only the leader.
    """
    cluster.expect_agreement()
    story.crash(*cluster.servers)
    story.restart(*cluster.servers)
    leader = cluster.expect_agreement()

    stragglers = cluster.choose_minority_without(leader)
    majority = cluster.list_others(*stragglers)
    story.crash(*stragglers)
    cluster.expect_agreement(majority)
    story.crash(*majority)
    story.restart(leader, *stragglers)  # Of these, only the leader has had the last entry.
    cluster.expect_agreement([leader, *stragglers])
    story.restart(*cluster.list_crashed())
    cluster.expect_agreement()


def servers_crash_after_sending(story, cluster):
    """A candidate, a voter, a follower and a leader each crash right after sending a message."""
    crash_and_restart(story, cluster, match_class(RequestVote), "a RequestVote")
    crash_and_restart(story, cluster, is_granted_vote, "a vote")
    crash_follower_after_ack(story, cluster)
    crash_leader_after_new_entry(story, cluster)
    cluster.expect_agreement()


def crash_follower_after_ack(story, cluster):
    """Submit a command, and restart the first follower that confirms it."""
    leader = cluster.expect_agreement()
    last_index = cluster.inspect(leader).last_index
    crash_and_restart(
        story,
        cluster,
        lambda message: is_ack(message) and message.match_index > last_index,
        "the reply that confirms a new entry",
        trigger=lambda: cluster.submit(leader),
    )


def crash_leader_after_new_entry(story, cluster):
    """Submit a command, and restart the leader as soon as it has sent that entry."""
    leader = cluster.expect_leader()
    last_index = cluster.inspect(leader).last_index

    def has_new_entry(message):
        if not isinstance(message, AppendEntries):
            return False
        return message.prev_log_index + len(message.entries) > last_index

    # The leader may crash inside `submit`, so `cluster.submit` would miss its result.
    crash_and_restart(
        story,
        cluster,
        has_new_entry,
        "a new entry",
        trigger=lambda: story.cue(leader, "submit", "Z"),
    )


def crash_and_restart(story, cluster, is_fatal, description, trigger=None):
    """Crash and restart the next server that sends a message for which `is_fatal` is true.

    `description` names such a message in the report. `trigger` is a function that provokes one.
    """
    crashes = story.crash_after(is_fatal, description)
    if trigger is not None:
        trigger()
    story.reach(
        lambda devices: bool(crashes.events),
        within=ELECT_WITHIN,
        situation=f"a server crashes after {description}",
    )
    story.restart(*cluster.list_crashed())


def leaders_keep_failing(story, cluster):
    """Each leader gets a command, and soon afterward there is a random fault or a restart."""
    cluster.expect_agreement()
    for _ in range(CHURN_FAULTS):
        for leader in cluster.list_leaders(cluster.list_running()):
            cluster.submit(leader)
        story.wait(story.random.choice(CHURN_PAUSES))
        disturb_at_random(story, cluster)
    story.heal()
    story.restart(*cluster.list_crashed())
    cluster.expect_agreement()


def disturb_at_random(story, cluster):
    """Restart a crashed server, or else crash or cut off a running one, preferably a leader."""
    rng = story.random
    running_servers = cluster.list_running()
    crashed_servers = cluster.list_crashed()
    leaders = cluster.list_leaders(running_servers)
    victim = rng.choice(leaders or running_servers)

    lacks_majority = len(running_servers) < cluster.majority
    if lacks_majority or (crashed_servers and rng.random() < 0.5):
        story.restart(rng.choice(crashed_servers))
    elif rng.random() < 0.5:
        story.crash(victim)
    else:
        cluster.repartition([victim])
