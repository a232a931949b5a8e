"""Lecture 15: the replication game.

Clients read and write a single value, and each of your nodes keeps a copy of it. A gateway forwards
each request to one node. Together, the nodes must behave like a single copy, even when messages are
delayed or lost and nodes crash.

Write `process_read_request` and `process_write_request` in `Node` (tasks 1 to 5). Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 15 --algorithm ReplicationNetwork --type async --devices 8

The rules, the tasks and the node API are in docs/lectures/15.md.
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

# Keep these names unchanged. The grader depends on them:
# Node, Gateway, ReplicationNetwork, level, ROUTING
# Keep the imports too, even the unused ones. Commands such as `game` look them up in this file.

level = 1  # how hostile the network is, from 1 (no faults) to 6 (all faults at once)
ROUTING = "round-robin"  # how the gateway chooses a node: "round-robin", or "leader" for task 6


# Starting with task 2, define your own messages here as subclasses of ServerMessage.


class Node(BaseNode):
    """A node with a copy of the value. `self.nodes` lists all nodes, including this one."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.value: Any = None

    @endpoint(ClientReadRequest)
    def process_read_request(self, request: ClientReadRequest) -> ClientReadResponse | None:
        """Return a response with the current value, or None if this node cannot determine it."""
        # TODO (tasks 1 to 5): start with `self.value`. Later, query other nodes with
        # `self.send_message` and wait for their replies with `wait_all` or `wait_any`.
        todo("Node.process_read_request: determine the value and return it")
        return None

    @endpoint(ClientWriteRequest)
    def process_write_request(self, request: ClientWriteRequest) -> ClientWriteResponse | None:
        """Store `request.value` and return a response. Return None if the write may have failed."""
        # TODO (tasks 1 to 5): remember that a node handles several requests at once and that
        # messages can arrive out of order.
        todo("Node.process_write_request: store the value and confirm the write")
        return None


# The next two classes are provided.


class Gateway(BaseGateway):
    """The gateway, configured by `level` and `ROUTING` above."""

    def settings(self):
        return level, ROUTING


class ReplicationNetwork(BaseNetwork):
    """Device 0 is the gateway. NUMBER_OF_CLIENTS clients come next, and the rest are nodes."""

    gateway = Gateway
    node = Node
