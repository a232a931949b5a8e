"""Lecture 15: the replication game.

Clients read and write a single value, and each of your nodes keeps a copy of it. A gateway forwards
each request to one node. Together, the nodes must behave like a single copy, even when messages are
delayed or lost and nodes crash.

Run it:
    python3 exercise_runner.py --lecture 15 --algorithm ReplicationNetwork --type async --devices 8

The rules, the tasks and the node API are in docs/lectures/15.md.
The messages, the clients and the gateway are provided in lectures/lecture15_game/given.py.
"""

import random
import threading
from typing import Any

from emulators.api.students import Medium
from lectures.lecture15_game.given import (  # noqa: F401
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
from lectures.lecture15_game.score import Score  # noqa: F401
from lectures.lecture15_game.server import (  # noqa: F401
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

GATHERING = 2  # rounds for which a node collects operations into one batch
RESEND_AFTER = 8  # rounds
RESENDS = 8  # how many such periods one batch may use up
BEAT = 10  # rounds between the beats of a leader
SILENT_BEATS = 6  # more than a period and the latest message together


class Sync(ServerMessage):
    """Request and answer between nodes: a copy (stamp, value), or None to ask only."""

    def __init__(self, copy: tuple | None = None) -> None:
        super().__init__()
        self.copy = copy


class Beat(ServerMessage):
    """From a leader to the other nodes: I am here."""


class Node(BaseNode):
    """Keeps a copy of the value, and serves operations in batches, on majorities.

    All operations of a batch have begun before it asks anybody, and end after it has stored. So
    they can take effect together: the writes in their order, and then the reads.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.value: Any = None
        self.stamp = (0, 0)  # a number, and the node that chose it
        self.peers = tuple(node for node in self.nodes if node != index)
        self.needed = len(self.nodes) // 2  # peers that make a majority with this node
        self.batch: dict | None = None  # the one that still takes operations

    @endpoint(ClientReadRequest)
    def process_read_request(self, request: ClientReadRequest) -> ClientReadResponse | None:
        """Return the answer to a client, or None if there cannot be one."""
        copy = self.join(())
        return None if copy is None else ClientReadResponse(copy[1])

    @endpoint(ClientWriteRequest)
    def process_write_request(self, request: ClientWriteRequest) -> ClientWriteResponse | None:
        """Return the answer to a client, or None if it is not certain that the value is written."""
        return None if self.join((request.value,)) is None else ClientWriteResponse()

    @endpoint(Sync)
    def process_sync(self, request: Sync) -> Sync:
        if request.copy is not None:
            self.adopt(request.copy)
        return Sync((self.stamp, self.value))

    def adopt(self, copy: tuple) -> None:
        if tuple(copy[0]) > self.stamp:
            self.stamp, self.value = tuple(copy[0]), copy[1]

    def join(self, writes: tuple) -> tuple | None:
        """Take part in the next batch, and return its outcome. The first to join carries it out."""
        batch = self.batch
        if batch is not None:
            batch["writes"] += writes
            batch["over"].wait()
            return batch["outcome"]
        batch = self.batch = {"writes": writes, "over": threading.Event(), "outcome": None}
        self.pause(GATHERING)
        self.batch = None
        batch["outcome"] = self.carry_out(batch["writes"])
        batch["over"].set()
        return batch["outcome"]

    def carry_out(self, writes: tuple) -> tuple | None:
        """Return the newest copy once a majority has it, or None if the time is up."""
        periods = iter(range(RESENDS))
        copies = self.ask_majority(None, random.sample(self.peers, self.needed), periods)
        if copies is None:
            return None
        for copy in copies:
            self.adopt(copy)
        if writes:
            self.adopt(((self.stamp[0] + 1, self.index), writes[-1]))
        newest = (self.stamp, self.value)
        if sum(tuple(stamp) == self.stamp for stamp, _ in copies) >= self.needed:
            return newest
        return None if self.ask_majority(newest, self.peers, periods) is None else newest

    def ask_majority(self, copy: tuple | None, first, periods) -> tuple | None:
        """Ask the first peers, and then all that are silent, until enough have answered."""
        sent: tuple = ()

        def heard() -> dict:
            return {peer: one.answer.copy for peer, one in sent if one.answer is not None}

        asked = first
        while not self.stopped:
            sent += tuple((peer, self.send_message(peer, Sync(copy))) for peer in asked)
            if self.wait_until(lambda: len(heard()) >= self.needed, RESEND_AFTER):
                return tuple(heard().values())
            if next(periods, None) is None:
                break
            asked = [peer for peer in self.peers if peer not in heard()]
        return None


class Gateway(BaseGateway):
    """The gateway, configured by `level` and `ROUTING` above."""

    def settings(self):
        return level, ROUTING


class ReplicationNetwork(BaseNetwork):
    """Device 0 is the gateway. NUMBER_OF_CLIENTS clients come next, and the rest are nodes."""

    gateway = Gateway
    node = Node


class LeaderNode(Node):
    """Leads while it hears no node with a larger index. A leader asks majorities like any node."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        rank = sum(peer > index for peer in self.peers)
        self.patience = SILENT_BEATS + rank - 1 if rank else 0
        self.silence = 0  # periods since a node with a larger index was heard

    def work(self) -> None:
        recent: tuple = ()  # the beats of the last periods
        while not self.stopped:
            if self.silence >= self.patience:
                beats = tuple((peer, self.send_message(peer, Beat())) for peer in self.peers)
                recent = (*recent[-SILENT_BEATS:], beats)
                backers = {peer for old in recent for peer, one in old if one.answer is not None}
                if len(recent) <= SILENT_BEATS or len(backers) >= self.needed:
                    self.send_message(GATEWAY, LeaderMessage())
            else:
                recent = ()
            self.pause(BEAT)
            self.silence += 1

    @endpoint(Beat)
    def process_beat(self, beat: Beat) -> ServerMessage:
        if beat.source > self.index:
            self.silence = 0
        return ServerMessage()


class LeaderNetwork(ReplicationNetwork):
    """The game with nodes that choose a leader."""

    node = LeaderNode
