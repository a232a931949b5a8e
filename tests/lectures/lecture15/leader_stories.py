"""The story for the bonus task of lecture 15, in which an old leader comes back after a partition.

A *claim* is a `LeaderMessage`, with which a node tells the gateway that it leads.
"""

from emulators.api.lectures import ROUND, peek, seconds
from tests.lectures.lecture15.clients import ClientDriver
from tests.lectures.lecture15.game import TAKEOVER_ROUNDS, is_between_nodes, spreads_value

ELECTION_SECONDS = 15
TAKEOVER_SECONDS = seconds(TAKEOVER_ROUNDS * ROUND)
MAX_CLAIM_AGE = 3.5
"""Seconds. With a leader, no message may be more than 40 rounds late, so older claims are lost."""


def is_claim(message):
    """Return whether a message tells the gateway that its sender leads."""
    return peek.is_a(message, "LeaderMessage")


def the_leader_is_cut_off(story, follower_rank, operations):
    """A follower misses some writes, and then the leader is cut off from the other nodes.

    Another node takes over and serves `operations`, before the gateway hears from the old leader
    again. `follower_rank` says which follower misses the writes, counting from 0.
    """
    clients = ClientDriver(story)
    leader = wait_for_leader(story)
    if leader is None:
        return
    follower = clients.list_other_nodes(leader)[follower_rank]
    lost_values = lose_values_for(story, follower)
    for _ in range(3):
        clients.perform("write", leader)

    isolation = isolate_node(story, leader)
    isolation_time = story.now
    held_claims = hold_claims(story, leader)

    def list_rival_claims(_devices):
        claims = story.sent(is_claim, since=isolation_time)
        return [claim for claim in claims if claim.message.source != leader]

    takeover = "another node says that it leads"
    rival_claims = story.reach(list_rival_claims, TAKEOVER_SECONDS, takeover)
    lost_values.end()  # The other nodes may need each other's values even to choose a successor.
    if rival_claims:
        for operation in operations:
            clients.perform(operation, leader)  # The gateway sends these to the new leader.
        bring_back_leader(clients, leader, held_claims, isolation)
    else:  # The lecture's text requires a successor only after a crash.
        story.crash(leader)
        story.until(list_rival_claims, TAKEOVER_SECONDS, takeover)


def wait_for_leader(story):
    """Wait until an election has settled. Return the leader, or None if no node claims to lead."""
    situation = "a node says that it leads"
    if not story.reach(lambda _devices: story.sent(is_claim), ELECTION_SECONDS, situation):
        return None
    story.wait(2)  # Give rival claims time to settle.
    latest_claim = story.sent(is_claim)[-1]
    return latest_claim.device


def lose_values_for(story, node):
    """Drop the written values that other nodes send to a node, and return the rule."""
    return story.lose(
        lambda message: message.destination == node and spreads_value(message),
        f"the values for {story.name(node)}",
    )


def isolate_node(story, node):
    """Drop all messages between a node and the other nodes, and return the rule."""
    return story.lose(
        lambda message: is_between_nodes(message) and node in (message.source, message.destination),
        f"the messages between {story.name(node)} and the other nodes",
    )


def hold_claims(story, node):
    """Hold back the `LeaderMessage`s of a node, and return the rule."""
    return story.hold(
        lambda message: is_claim(message) and message.source == node,
        f"the LeaderMessages of {story.name(node)}",
    )


def bring_back_leader(clients, old_leader, held_claims, isolation):
    """Let the old leader win back the gateway, and have it serve operations.

    It first serves a read while it is still cut off, and then further operations after it has
    rejoined. `held_claims` is the story's rule that holds back its messages to the gateway, and
    `isolation` is the rule that cuts it off from the other nodes. Both rules are ended here.
    """
    story = clients.story
    story.lose(
        lambda message: is_claim(message) and message.source != old_leader,
        "the other LeaderMessages",
    )
    # A rule releases only the messages in its `events`, so removing the old ones drops them.
    oldest_time = story.now - MAX_CLAIM_AGE
    held_claims.events[:] = [event for event in held_claims.events if event.seconds > oldest_time]
    held_claims.end()
    story.wait(0.2)
    clients.perform("read", old_leader, within=2)

    isolation.end()
    for operation in ("read", "write", "read"):
        clients.perform(operation, old_leader, within=2)
    story.heal()
    clients.read_everywhere()
