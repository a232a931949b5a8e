"""The stories for task 4 of lecture 18 that tempt a server to answer a get with a stale value.

The last two are for programs that keep reads out of the log (*ReadIndex*). They end while the get
is still pending, so that a search can take over. They take only the `Stage` of their run, and
return a function that continues the story in an ordinary run.
"""

from functools import partial

from lectures.lecture18_raft.messages import AppendEntries
from tests.lectures.lecture18.cluster import Cluster
from tests.lectures.lecture18.message_filters import is_ack, match_route
from tests.lectures.lecture18.timing import (
    BEFORE_TIMEOUT,
    LONGEST_TIMEOUT,
    SHORT_EXCHANGE,
    SHORT_LATENCY,
)


def a_leader_in_a_minority_gets_a_read(story, cluster):
    """A client that is cut off with the old leader reads a key that the majority has changed."""
    reader, writer = cluster.clients
    leader = cluster.expect_leader()
    cluster.perform(reader, "put", "x", "a")
    minority = cluster.choose_minority_with(leader)
    story.cut([*minority, reader])
    cluster.expect_leader(cluster.list_others(*minority))
    cluster.perform(writer, "put", "x", "b")

    expect_answer = cluster.start_operation(reader, "get", "x")
    story.wait(LONGEST_TIMEOUT)
    story.heal()
    expect_answer()
    cluster.expect_leader()


def new_leader_gets_a_read(story):
    """A new leader is asked for a key before it knows that the last put is committed.

    This server has led before, so whatever it remembers of that term is misleading. Its only
    follower lacks the put. That follower's refusal confirms the leadership, but commits nothing.

    Return a function that delays the commit a little longer, and then expects the answer.
    """
    cluster = Cluster(story)
    reader, writer = cluster.clients
    story.set_latency(SHORT_LATENCY)
    heir = cluster.elect_quickly(cluster.servers)
    cluster.perform(writer, "put", "x", "a", via=heir)
    story.cut([heir])
    old_leader = cluster.elect_quickly(cluster.list_others(heir))
    [third_server] = cluster.list_others(old_leader, heir)
    story.heal()

    hide_next_commit(story, cluster, old_leader, third_server)
    cluster.perform(writer, "put", "x", "b", via=old_leader)
    story.cut([old_leader])
    new_leader = cluster.elect_quickly([heir, third_server])
    [follower] = cluster.list_others(old_leader, new_leader)

    expect_answer = start_read_with_late_replies(story, cluster, reader, new_leader, follower)

    def is_commit_unknown(devices):
        return cluster.inspect(new_leader).commit_index < cluster.inspect(old_leader).commit_index

    story.reach(
        is_commit_unknown,
        within=0,
        situation="the new leader does not know yet that the last put is committed",
    )
    return partial(delay_commit, story, expect_answer)


def hide_next_commit(story, cluster, leader, follower):
    """Let a leader commit its next entries without any other server learning of the commit.

    `follower` does not even receive these entries.
    """
    state = cluster.inspect(leader)

    def is_withheld(message):
        if not isinstance(message, AppendEntries) or message.term != state.term:
            return False
        return message.destination == follower or message.leader_commit > state.last_index

    story.lose(
        is_withheld,
        f"server {leader}'s AppendEntries to server {follower}, "
        "and those that announce a new commit",
    )


def start_read_with_late_replies(story, cluster, reader, leader, follower):
    """Start a get at a leader, and leave its follower's last replies in transit.

    Return a function that expects the answer.
    """
    replies = story.lose(match_route(follower, leader), f"the replies of server {follower}")
    expect_answer = cluster.start_operation(reader, "get", "x", via=leader)
    with story.told_as(f"the last replies of server {follower} are in transit after all"):
        story.wait(BEFORE_TIMEOUT)  # The leader may wait for a heartbeat to ask if it still leads.
        replies.end()
        story.repeat(keep_last_of_each_class(replies.events), "these replies")
    return expect_answer


def delay_commit(story, expect_answer):
    """Keep the leader from committing for a moment, and then call `expect_answer`."""
    acks = story.lose(is_ack, "the replies that confirm entries")
    story.wait(BEFORE_TIMEOUT)
    acks.end()
    expect_answer()


def deposed_leader_gets_a_read(story):
    """A leader gets a read just after it has been replaced, followed by outdated replies.

    The replies answer an earlier heartbeat or an earlier get, so they do not prove that the server
    still leads. Everything happens so fast that a lease would still be valid on its clock.

    Return a function that gives the old leader time to answer, although it must not.
    """
    cluster = Cluster(story)
    reader, writer, early_reader = cluster.clients
    story.set_latency(SHORT_LATENCY)
    old_leader = cluster.elect_quickly(cluster.servers)
    election_time = story.now
    followers = cluster.list_others(old_leader)
    cluster.perform(writer, "put", "x", "a", via=old_leader)
    cluster.perform(reader, "get", "x", via=old_leader)

    story.lose(
        lambda message: message.source in followers and message.destination == old_leader,
        f"the other servers' messages to server {old_leader}",
    )
    cluster.start_operation(early_reader, "get", "x", via=old_leader)
    story.wait(SHORT_EXCHANGE)
    witness = followers[0]
    old_replies = story.sent(match_route(witness, old_leader), since=election_time)

    story.lose(
        lambda message: message.source == old_leader and message.destination in followers,
        f"server {old_leader}'s messages to the other servers",
    )
    new_leader = cluster.elect_quickly(followers)
    cluster.perform(writer, "put", "x", "b", via=new_leader)

    cluster.start_operation(reader, "get", "x", via=old_leader)
    with story.told_as(f"server {witness}'s replies from before this get are in transit"):
        story.wait(SHORT_EXCHANGE)
        story.repeat(keep_last_of_each_class(old_replies), "these replies")
    return partial(story.wait, BEFORE_TIMEOUT)


def keep_last_of_each_class(sends):
    """Return only the last send of each message class.

    Every additional message in transit would multiply the orders that a search has to try.
    """
    last_by_class = {type(send.message): send for send in sends}
    return list(last_by_class.values())
