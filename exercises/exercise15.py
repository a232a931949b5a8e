"""Lecture 15: the replication game. Nodes keep copies of one value; the network is against them.

Clients read and write a single value. A gateway forwards each request to one of your nodes. The
nodes must behave like a single copy, even when messages are late or lost and a node crashes.

Write `process_read_request` and `process_write_request` in `Node` (tasks 1 to 5). Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 15 --algorithm ReplicationNetwork --type async --devices 8

The rules, the tasks and the methods that a node can call are in docs/lectures/15.md.
The messages, the clients and the gateway are provided in lectures/lecture15_game/given.py.
"""

import random
from dataclasses import dataclass
from typing import Any

from emulators.api.students import Medium, todo
from lectures.lecture15_game.given import (
    CLIENT_TIMEOUT,
    FAREWELL_TIMEOUT,
    FAREWELLS,
    GATEWAY,
    GATEWAY_TIMEOUT,
    LEVELS,
    LONGEST_BREAK,
    NUMBER_OF_CLIENTS,
    OPERATIONS_PER_CLIENT,
    SHARE_OF_READS,
    BaseGateway,
    BaseNetwork,
    BaseNode,
    Client,
    ClientReadRequest,
    ClientReadResponse,
    ClientWriteRequest,
    ClientWriteResponse,
    LeaderMessage,
    QuitAnswer,
    QuitMessage,
)
from lectures.lecture15_game.score import Score
from lectures.lecture15_game.server import (
    Server,
    ServerMessage,
    endpoint,
    every,
    wait_all,
    wait_any,
)

# Keep these names, because the grader reads them: Node, Gateway, ReplicationNetwork, level and
# ROUTING. Keep the imports too.

level = 1  # how hostile the network is, from 1 (no faults) to 6 (all faults at once)
ROUTING = "round-robin"  # how the gateway chooses a node: "round-robin", or "leader" for task 6


# From task 2 on, define the messages that your nodes exchange here. They extend ServerMessage.


class Node(BaseNode):
    """A node with a copy of the value. `self.nodes` lists all nodes, including this one."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.value: Any = None

    @endpoint(ClientReadRequest)
    def process_read_request(self, request: ClientReadRequest) -> ClientReadResponse | None:
        """Return a response with the current value, or None if this node cannot determine it."""
        # TODO (tasks 1 to 5): start with `self.value`. Later, ask other nodes with
        # `self.send_message`, and wait for their replies with `wait_all` or `wait_any`.
        todo("Node.process_read_request: determine the value and return it")
        return None

    @endpoint(ClientWriteRequest)
    def process_write_request(self, request: ClientWriteRequest) -> ClientWriteResponse | None:
        """Store `request.value` and return a response, or None if the write may have failed."""
        # TODO (tasks 1 to 5): remember that a node handles several requests at the same time, and
        # that messages can overtake each other.
        todo("Node.process_write_request: store the value and confirm the write")
        return None


# The next two classes are provided.


class Gateway(BaseGateway):
    """The gateway, with the two settings from the top of this file."""

    def settings(self):
        return level, ROUTING


class ReplicationNetwork(BaseNetwork):
    """Device 0 is the gateway, the next NUMBER_OF_CLIENTS are clients, and the rest are nodes."""

    gateway = Gateway
    node = Node
