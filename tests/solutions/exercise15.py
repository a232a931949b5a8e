"""Lecture 15, reference solution: a majority register, a leader, and three incorrect registers.

This is the algorithm by Attiya, Bar-Noy and Dolev (1995), extended to multiple writers as in Lynch
and Shvartsman (1997). Rule numbers refer to docs/lectures/15.md.

Each node stores a value and a stamp. A stamp consists of a counter and the index of the node that
chose it, and stamps are compared by counter first. Every operation has two phases:

- The query phase asks all nodes for their values and stamps and waits for a majority (rule 2). Any
  two majorities overlap, so the query finds the latest completed write or a newer one.
- The store phase sends a value to all nodes and waits until a majority has confirmed it. A write
  stores its new value with a higher stamp (rule 3). A read writes back the newest value it found so
  that no later read can return an older one (rule 4).

Both kinds of request are safe to repeat, so a node that does not reply is asked again.

In `LeaderNetwork`, the leader is the lowest-numbered node that still sends heartbeats. Because one
node serves all requests, the replies usually agree and a read can skip the store phase. Two leaders
do no harm because every operation still needs a majority. A leader that served reads from its own
copy would have to be sure that there is no other leader.
"""

from dataclasses import dataclass

import exercises.exercise15 as given
from emulators.api.students import Medium
from exercises.exercise15 import (
    ClientReadRequest,
    ClientReadResponse,
    ClientWriteRequest,
    ClientWriteResponse,
    LeaderMessage,
)
from lectures.lecture15_game.server import Request, ServerMessage, endpoint, every

ATTEMPTS = 4  # the maximum number of times a phase asks each node
PATIENCE = 12  # how long each attempt waits for replies, in rounds
ALIVE_INTERVAL = 5  # the time between heartbeats, in rounds
SILENCE = 6  # the number of heartbeats a node may miss before it is presumed to have crashed

Stamp = tuple[int, int]


class QueryRequest(ServerMessage):
    """Asks a node for its value and stamp."""


@dataclass
class QueryResponse(ServerMessage):
    """A node's current value and stamp."""

    stamp: Stamp
    value: object


@dataclass
class StoreRequest(ServerMessage):
    """Asks a node to store a value unless the node already has a newer one."""

    stamp: Stamp
    value: object


class StoreResponse(ServerMessage):
    """Confirms that a node has the value or a newer one."""


class Node(given.Node):
    """A node that consults a majority in both phases of every operation."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.stamp: Stamp = (0, 0)
        self.counter = 0  # the highest counter this node has used in a stamp

    def quorum(self) -> int:
        """Return the size of a majority."""
        return len(self.nodes) // 2 + 1

    def process_read_request(self, request: ClientReadRequest) -> ClientReadResponse | None:
        answers = self.ask(QueryRequest(), self.quorum())
        if answers is None:
            return None
        newest = max(answers, key=lambda answer: answer.stamp)
        if self.ask(StoreRequest(newest.stamp, newest.value), self.quorum()) is None:
            return None
        return ClientReadResponse(newest.value)

    def process_write_request(self, request: ClientWriteRequest) -> ClientWriteResponse | None:
        answers = self.ask(QueryRequest(), self.quorum())
        if answers is None:
            return None
        stamp = self.next_stamp(max(answer.stamp for answer in answers))
        if self.ask(StoreRequest(stamp, request.value), self.quorum()) is None:
            return None
        return ClientWriteResponse()

    def next_stamp(self, greatest: Stamp) -> Stamp:
        """Return a stamp higher than `greatest` that this node has never used before (rule 1)."""
        self.counter = max(self.counter, greatest[0]) + 1
        return (self.counter, self.index)

    def ask(self, message: ServerMessage, count: int) -> list | None:
        """Send a request to all nodes. Return at least `count` answers, or None on timeout."""
        requests: list[Request] = []

        def answers() -> dict[int, ServerMessage]:
            # A node that was asked twice may answer twice, but it must count only once.
            received = [request.answer for request in requests if request.answer is not None]
            return {answer.source: answer for answer in received}

        for _ in range(ATTEMPTS):
            silent = [node for node in self.nodes if node not in answers()]
            requests += [self.send_message(node, message) for node in silent]
            if self.wait_until(lambda: len(answers()) >= count, PATIENCE):
                return list(answers().values())
        return None

    @endpoint(QueryRequest)
    def process_query(self, request: QueryRequest) -> QueryResponse:
        return QueryResponse(self.stamp, self.value)

    @endpoint(StoreRequest)
    def process_store(self, request: StoreRequest) -> StoreResponse:
        if request.stamp > self.stamp:
            self.stamp, self.value = request.stamp, request.value
        return StoreResponse()


class ReplicationNetwork(given.ReplicationNetwork):
    """The template's gateway and clients, using the node class defined above."""

    node = Node


# Task 6 (bonus): a leader


class AliveMessage(ServerMessage):
    """A heartbeat, which shows that its sender has not crashed."""


class LeaderNode(Node):
    """A node that sends heartbeats and announces itself to the gateway while it is the leader."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.beats = 0  # the number of heartbeats sent, which serves as this node's clock
        self.last_seen = dict.fromkeys(self.nodes, 0)  # when each node's last heartbeat arrived

    def leader(self) -> int:
        """Return the lowest index among the nodes that have sent a heartbeat recently."""
        return min(node for node in self.nodes if self.beats - self.last_seen[node] <= SILENCE)

    @every(ALIVE_INTERVAL)
    def send_heartbeat(self) -> None:
        self.beats += 1
        self.last_seen[self.index] = self.beats
        for node in self.nodes:
            if node != self.index:
                self.send_message(node, AliveMessage())
        if self.leader() == self.index:
            self.send_message(given.GATEWAY, LeaderMessage())

    @endpoint(AliveMessage)
    def process_alive(self, message: AliveMessage) -> None:
        self.last_seen[message.source] = self.beats

    def process_read_request(self, request: ClientReadRequest) -> ClientReadResponse | None:
        """Read as before, but skip the write-back if a majority already has the value."""
        answers = self.ask(QueryRequest(), self.quorum())
        if answers is None:
            return None
        newest = max(answers, key=lambda answer: answer.stamp)
        agreed = all(answer.stamp == newest.stamp for answer in answers)
        if agreed or self.ask(StoreRequest(newest.stamp, newest.value), self.quorum()):
            return ClientReadResponse(newest.value)
        return None


class LeaderNetwork(given.ReplicationNetwork):
    """Nodes that elect a leader. Run it with `--set ROUTING=leader`."""

    node = LeaderNode


# Registers that are wrong on purpose, for demonstrations in class


class WriteAllNode(Node):
    """Writes to all nodes but reads only its own copy."""

    def process_read_request(self, request: ClientReadRequest) -> ClientReadResponse:
        return ClientReadResponse(self.value)

    def process_write_request(self, request: ClientWriteRequest) -> ClientWriteResponse | None:
        stamp = self.next_stamp(self.stamp)
        if self.ask(StoreRequest(stamp, request.value), len(self.nodes)) is None:
            return None
        return ClientWriteResponse()


class WriteAllNetwork(given.ReplicationNetwork):
    """After one read returns a new value, a read at another node can still return the old one."""

    node = WriteAllNode


class WrongMajorityNode(Node):
    """Mistakes exactly half of the nodes for a majority."""

    def quorum(self) -> int:
        return (len(self.nodes) + 1) // 2


class WrongMajorityNetwork(given.ReplicationNetwork):
    """With an even number of nodes, a read and a write can reach disjoint halves."""

    node = WrongMajorityNode


class NoWriteBackNode(Node):
    """Reads from a majority but does not write back the value it found."""

    def process_read_request(self, request: ClientReadRequest) -> ClientReadResponse | None:
        answers = self.ask(QueryRequest(), self.quorum())
        if answers is None:
            return None
        return ClientReadResponse(max(answers, key=lambda answer: answer.stamp).value)


class NoWriteBackNetwork(given.ReplicationNetwork):
    """While a write is in progress, one read can find its value and a later read can miss it."""

    node = NoWriteBackNode
