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

from emulators.api.students import Medium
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


class QueryRequest(ServerMessage):
    """What is your copy?"""


class QueryAnswer(ServerMessage):
    def __init__(self, stamp, value: Any) -> None:
        super().__init__()
        self.stamp = stamp
        self.value = value


class StoreRequest(ServerMessage):
    def __init__(self, stamp, value: Any) -> None:
        super().__init__()
        self.stamp = stamp
        self.value = value


class StoreAnswer(ServerMessage):
    """I have this value or a newer one."""


class Node(BaseNode):
    """A node with a copy of the value. `self.nodes` lists all nodes, including this one."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.value: Any = None
        self.majority = len(self.nodes) // 2 + 1
        self.stamp = (0, 0)
        self.chosen = 0  # the highest number that this node has put into a stamp

    @endpoint(ClientReadRequest)
    def process_read_request(self, request: ClientReadRequest) -> ClientReadResponse | None:
        copies = self.query()
        if copies is None:
            return None
        stamp, value = max(copies, key=lambda copy: copy[0])
        return ClientReadResponse(value) if self.store(stamp, value) else None

    @endpoint(ClientWriteRequest)
    def process_write_request(self, request: ClientWriteRequest) -> ClientWriteResponse | None:
        copies = self.query()
        if copies is None:
            return None
        self.chosen = 1 + max(self.chosen, *(stamp[0] for stamp, _ in copies))
        return (
            ClientWriteResponse() if self.store((self.chosen, self.index), request.value) else None
        )

    def query(self):
        answers = self.gather(QueryRequest, self.majority)
        return answers and [(answer.stamp, answer.value) for answer in answers]

    def store(self, stamp, value) -> bool:
        return self.gather(lambda: StoreRequest(stamp, value), self.majority) is not None

    def gather(self, make, count: int):
        """Answers of `count` different nodes, or None. Repeats the request to silent nodes."""
        sent = []

        def answers():
            return {node: r.answer for node, r in sent if r.answer is not None}

        for _ in range(10):
            heard = answers()
            sent += [
                (node, self.send_message(node, make())) for node in self.nodes if node not in heard
            ]
            if self.wait_until(lambda: len(answers()) >= count, 6):
                return list(answers().values())
            if self.stopped:
                break
        return None

    @endpoint(QueryRequest)
    def process_query(self, request: QueryRequest) -> QueryAnswer:
        return QueryAnswer(self.stamp, self.value)

    @endpoint(StoreRequest)
    def process_store(self, request: StoreRequest) -> StoreAnswer:
        if request.stamp > self.stamp:
            self.stamp, self.value = request.stamp, request.value
        return StoreAnswer()


# The next two classes are provided.


class Gateway(BaseGateway):
    """The gateway, configured by `level` and `ROUTING` above."""

    def settings(self):
        return level, ROUTING


class ReplicationNetwork(BaseNetwork):
    """Device 0 is the gateway. NUMBER_OF_CLIENTS clients come next, and the rest are nodes."""

    gateway = Gateway
    node = Node


class Heartbeat(ServerMessage):
    """I am alive."""


class LeaderNode(Node):
    """The lowest node that is heard leads. It still uses majorities for everything."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.silence = {node: 0 for node in self.nodes if node < index}

    @every(5)
    def beat(self):
        for node in self.silence:
            self.silence[node] += 1
        for node in self.nodes:
            if node > self.index:
                self.send_message(node, Heartbeat())
        if all(beats > 5 for beats in self.silence.values()):
            self.send_message(GATEWAY, LeaderMessage())

    @endpoint(Heartbeat)
    def process_heartbeat(self, message: Heartbeat) -> None:
        self.silence[message.source] = 0


class LeaderNetwork(ReplicationNetwork):
    node = LeaderNode
