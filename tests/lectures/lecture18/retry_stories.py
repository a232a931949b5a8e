"""The stories for task 4 of lecture 18 that test whether each operation takes effect exactly once.

Each story takes the `Stage` of its run as `story`, and a `Cluster` with two clients.
"""

from lectures.lecture18_raft.bounds import ELECT_WITHIN
from lectures.lecture18_raft.given import PATIENCE
from lectures.lecture18_raft.messages import Reply, Request
from tests.lectures.lecture18.message_filters import is_ack, match_class
from tests.lectures.lecture18.timing import ANSWER_WITHIN, ROUND_TRIP

TIME_TO_TRY_ALL_SERVERS = 4 * PATIENCE
"""Seconds in which a client that gets no answer asks each of three servers."""


def unusual_values(story, cluster):
    """Values are empty or equal, a key is new, and a client does the same thing twice."""
    first_client, second_client = cluster.clients
    cluster.expect_leader()
    cluster.perform(first_client, "get", "x")
    cluster.perform(second_client, "append", "x", "a")
    cluster.perform(second_client, "append", "x", "a")
    cluster.perform(first_client, "append", "y", "")
    cluster.perform(first_client, "append", "x", "")
    cluster.perform(second_client, "put", "x", "")
    cluster.perform(first_client, "get", "x")


def answers_are_lost(story, cluster):
    """A client has to retry a get, a put and an append, because the answers are lost.

    Each time, another client changes the key in between. Before the append is answered, all servers
    also restart.
    """
    _, second_client = cluster.clients
    cluster.expect_leader()
    retry_after_a_write(story, cluster, "get", "x")
    retry_after_a_write(story, cluster, "put", "x", "a")
    retry_after_a_write(story, cluster, "append", "x", "b", with_restart=True)
    cluster.perform(second_client, "get", "x")


def retry_after_a_write(story, cluster, *operation, with_restart=False):
    """Lose the answers to the first client's operation until the second client has changed x.

    With `with_restart`, all servers also restart before an answer gets through.
    """
    client, writer = cluster.clients
    answers = story.lose(
        lambda message: isinstance(message, Reply) and message.ok and message.destination == client,
        f"the answers to client {client}",
    )
    expect_answer = cluster.start_operation(client, *operation)
    story.reach(
        lambda devices: bool(answers.events), within=ANSWER_WITHIN, situation="an answer is lost"
    )
    cluster.perform(writer, "append", "x", "c")
    if with_restart:
        story.crash(*cluster.servers)
        story.restart(*cluster.servers)
    answers.end()
    expect_answer()


def a_new_leader_inherits_an_operation(story, cluster):
    """A new leader has an operation that is not committed yet, and is asked for it again."""
    first_client, second_client = cluster.clients
    old_leader = cluster.expect_leader()
    acks = story.lose(is_ack, "the replies that confirm entries")
    story.cue(first_client, "ask_first", old_leader)
    expect_first_answer = cluster.start_operation(first_client, "append", "x", "a")
    story.wait(ROUND_TRIP)
    story.cut([old_leader])

    heirs = story.reach(
        lambda devices: list_heirs(cluster, old_leader),
        within=ELECT_WITHIN,
        situation="a new leader inherits an operation",
    )
    if heirs:
        for heir in heirs:
            story.cue(second_client, "ask_first", heir)
    expect_second_answer = cluster.start_operation(second_client, "append", "x", "b")
    story.wait(TIME_TO_TRY_ALL_SERVERS)
    acks.end()
    expect_first_answer()
    expect_second_answer()
    cluster.perform(second_client, "get", "x")


def list_heirs(cluster, old_leader):
    """Return the leaders, other than `old_leader`, that have a command in their log."""

    def has_command(server):
        return any(entry.command for entry in cluster.inspect(server).log)

    leaders = cluster.list_leaders(cluster.list_others(old_leader))
    return [leader for leader in leaders if has_command(leader)]


def requests_are_duplicated(story, cluster):
    """Copies of requests arrive at once, after other operations, and after a change of leader."""
    first_client, second_client = cluster.clients
    leader = cluster.expect_leader()
    cluster.perform(first_client, "put", "x", "a")
    expect_answer = cluster.start_operation(first_client, "append", "x", "b")
    last_request = story.sent(match_class(Request))[-1]
    story.repeat([last_request, last_request], "this request")
    expect_answer()

    story.lose(
        lambda message: isinstance(message, Reply) and message.destination == first_client,
        f"the answers to client {first_client}",
    )
    expect_delayed_answer = cluster.start_operation(first_client, "append", "x", "c")
    story.wait(2 * ROUND_TRIP)
    cluster.perform(second_client, "append", "x", "d")
    repeat_appends(story)

    story.cut([leader])
    cluster.expect_leader(cluster.list_others(leader))
    cluster.repartition([leader])  # This lets the answers through again.
    expect_delayed_answer()
    repeat_appends(story)
    story.heal()
    cluster.expect_leader()
    cluster.perform(second_client, "get", "x")


def repeat_appends(story):
    """Send each append again to every server that has been asked for it.

    Puts are left out, because a repeated put could hide that the appends have taken effect twice.
    """
    requests = story.sent(
        lambda message: isinstance(message, Request) and message.operation.name == "append"
    )
    distinct_requests = {
        (send.envelope.destination, send.message.operation): send for send in requests
    }
    story.repeat(distinct_requests.values(), "all append requests")
    story.wait(ROUND_TRIP)
