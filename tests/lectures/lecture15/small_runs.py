"""The small runs that a report shows instead of a long one, if they fail the same check.

Each is described by a dictionary for the `smaller` argument of `Submission.runs`. These runs never
change the points, but every correct program has to pass them.
"""

from functools import partial
from typing import NamedTuple

from emulators.api.lectures import ROUND, seconds
from tests.lectures.lecture15.clients import IDLE_CLIENTS, ClientDriver
from tests.lectures.lecture15.game import (
    FIRST_NODE,
    is_between_nodes,
    lose_all_between_nodes,
    spreads_value,
)

NODE_A = FIRST_NODE
NODE_B = FIRST_NODE + 1
WRITE_A = ("write", NODE_A)
WRITE_B = ("write", NODE_B)
READ_A = ("read", NODE_A)
READ_B = ("read", NODE_B)


class Phase(NamedTuple):
    """A part of a story in which some operations begin at once. It lasts until all have ended."""

    operations: list
    """Each is a pair of "read" or "write", and a node."""
    deaf_node: int | None = None
    """A node that hears no other node during the phase."""


# -- stories


def a_write_and_a_read(story, start_round=0, outage=0):
    """From `start_round` on, the first running node serves a write, and then the second a read.

    For the first `outage` seconds of each operation, all messages between nodes are lost.
    """
    clients = ClientDriver(story)
    if start_round > 0:
        story.wait(seconds(start_round * ROUND))
    running_nodes = story.devices[FIRST_NODE:]
    for operation, node in zip(("write", "read"), running_nodes, strict=False):
        if outage > 0:
            lost_messages = lose_all_between_nodes(story)
            clients.begin(operation, node.index)
            story.wait(outage)
            lost_messages.end()
        else:
            clients.begin(operation, node.index)
        clients.wait_for_all()


def few_operations(story, phases):
    """The clients go through the phases one after another."""
    clients = ClientDriver(story)
    for phase in phases:
        if phase.deaf_node is not None:
            lose_messages_to(story, phase.deaf_node)
        for operation, node in phase.operations:
            clients.begin(operation, node)
        clients.wait_for_all()
        if phase.deaf_node is not None:
            story.heal()


def lose_messages_to(story, node):
    """Drop all that other nodes send to a node, until the network heals."""
    story.lose(
        lambda message: is_between_nodes(message) and message.destination == node,
        f"the messages from other nodes to {story.name(node)}",
    )


def a_write_stays_at_its_node(story):
    """No other node gets the value of a write, and the node that serves the write is read."""
    clients = ClientDriver(story)
    story.lose(spreads_value, "the messages between nodes that carry the new value")
    clients.perform("write", NODE_A, within=1.2)
    clients.begin("read", NODE_A)
    clients.wait_for_all()


# -- the options of the runs


def build_story_options(story, seeds=1, **options):
    """Return the options for small runs in which the clients do only what `story` tells them.

    A list of such dictionaries can be passed to `Submission.runs` as `smaller`. If a long run
    fails, the report then shows a small run that fails in the same way.
    """
    return {
        "story": story,
        "settings": IDLE_CLIENTS,
        "types": ("async",),
        "seeds": seeds,
        **options,
    }


def build_phase_options(*phases, nodes, seeds=1):
    """Return the options for small runs in which the clients go through `phases` in order.

    `nodes` is the number of nodes. As with `build_story_options`, a report may show such a run
    instead of a long one.
    """
    story = partial(few_operations, phases=phases)
    return build_story_options(story, seeds, devices=(FIRST_NODE + nodes,))


SMALL_SAFETY_RUNS = [
    build_phase_options(Phase([WRITE_A]), Phase([READ_B]), nodes=2),
    build_phase_options(Phase([WRITE_A], deaf_node=NODE_B), Phase([READ_B]), nodes=3),
    build_phase_options(Phase([READ_A]), Phase([READ_A], deaf_node=NODE_A), nodes=3),
    build_phase_options(Phase([WRITE_A]), Phase([WRITE_A], deaf_node=NODE_A), nodes=3),
    build_story_options(a_write_stays_at_its_node, devices=(7,)),
    build_phase_options(Phase([WRITE_B]), Phase([WRITE_A]), Phase([READ_B]), nodes=2),
    build_phase_options(Phase([WRITE_A, WRITE_A]), nodes=2, seeds=10),
    build_phase_options(Phase([WRITE_A, WRITE_B]), Phase([READ_A, READ_B]), nodes=2, seeds=6),
    build_phase_options(
        Phase([WRITE_A]), Phase([WRITE_A]), Phase([WRITE_B]), Phase([READ_A]), nodes=2
    ),
]
"""Small runs for the checks of safety. Among two nodes, an operation costs about 12 messages."""
