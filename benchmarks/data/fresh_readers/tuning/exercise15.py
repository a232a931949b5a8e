"""Lecture 15: the replication game.

Clients read and write a single value, and each of your nodes keeps a copy of it. A gateway forwards
each request to one node. Together, the nodes must behave like a single copy, even when messages are
delayed or lost and nodes crash.

Run it:
    python3 exercise_runner.py --lecture 15 --algorithm ReplicationNetwork --type async --devices 8

The rules, the tasks and the node API are in docs/lectures/15.md.
The messages, the clients and the gateway are provided in lectures/lecture15_game/given.py.
"""

import threading
from dataclasses import dataclass, field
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
    ROUND,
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

RESEND_EVERY = 3  # rounds
GIVE_UP_AFTER = 68  # rounds
BEAT_EVERY = 3  # rounds
SILENT_BEATS = 4  # after so many the first successor claims the lead; each further one, 2 later
SUPPORT_LASTS = 6  # beats


@dataclass(frozen=True, order=True)
class Version:
    """A value, with the number and the writer that give it its place among all writes."""

    counter: int = 0
    writer: int = 0
    value: Any = field(default=None, compare=False)


class Gossip(ServerMessage):
    """The newest version that the sender has."""

    def __init__(self, epoch: int, version: Version) -> None:
        super().__init__()
        self.epoch = epoch
        self.version = version


class Probe(Gossip):
    """Take this version if it is newer than yours, and tell me what you have."""


class Echo(Gossip):
    """What I had after the probe of this epoch."""


@dataclass
class Peer:
    """What is known of another node. Both only grow, so late and double messages do no harm."""

    echoed: int = 0
    holds: Version = Version()


@dataclass
class Operation:
    """A read or a write. First a majority echoes its epoch, then a majority holds its target."""

    epoch: int
    is_write: bool
    value: Any
    target: Version | None = None
    done: threading.Event = field(default_factory=threading.Event)

    def is_served_by(self, peer: Peer) -> bool:
        return peer.echoed >= self.epoch if self.target is None else peer.holds >= self.target


class Node(BaseNode):
    """Keeps a copy of the value, after Attiya, Bar-Noy and Dolev.

    All operations of a node share one stream of probes and echoes. A read whose value is known to
    be on a majority needs no second phase.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.value: Any = None
        self.version = Version()
        self.peers = {node: Peer() for node in self.nodes if node != index}
        self.helpers_needed = len(self.nodes) // 2  # with this node, they are a majority
        self.epoch = 0  # how many operations have begun here
        self.pending: dict[int, Operation] = {}

    @endpoint(ClientReadRequest)
    def process_read_request(self, request: ClientReadRequest) -> ClientReadResponse | None:
        """Return the answer to a client, or None if there cannot be one."""
        version = self.perform(is_write=False)
        return None if version is None else ClientReadResponse(version.value)

    @endpoint(ClientWriteRequest)
    def process_write_request(self, request: ClientWriteRequest) -> ClientWriteResponse | None:
        """Return the answer to a client, or None if it is not certain that the value is written."""
        version = self.perform(is_write=True, value=request.value)
        return None if version is None else ClientWriteResponse()

    def perform(self, is_write: bool, value: Any = None) -> Version | None:
        """Return the version that was read or written, once a majority holds it or a newer one."""
        self.epoch += 1
        operation = self.pending[self.epoch] = Operation(self.epoch, is_write, value)
        self.probe()
        self.advance()
        operation.done.wait(GIVE_UP_AFTER * ROUND)
        self.pending.pop(operation.epoch, None)
        return operation.target if operation.done.is_set() else None

    @every(RESEND_EVERY)
    def probe(self) -> None:
        """Send one probe to each node for which some operation waits."""
        for node, peer in self.peers.items():
            if not all(operation.is_served_by(peer) for operation in self.pending.values()):
                self.send_message(node, Probe(self.epoch, self.version))

    @endpoint(Probe)
    def process_probe(self, probe: Probe) -> None:
        self.learn(probe)
        self.send_message(probe.source, Echo(probe.epoch, self.version))
        self.advance()

    @endpoint(Echo)
    def process_echo(self, echo: Echo) -> None:
        self.learn(echo)
        peer = self.peers[echo.source]
        peer.echoed = max(peer.echoed, echo.epoch)
        self.advance()

    def learn(self, gossip: Gossip) -> None:
        peer = self.peers[gossip.source]
        peer.holds = max(peer.holds, gossip.version)
        self.adopt(gossip.version)

    def adopt(self, version: Version) -> None:
        if version > self.version:
            self.version, self.value = version, version.value

    def advance(self) -> None:
        """Move on each operation that has its majority."""
        must_spread = False
        for operation in list(self.pending.values()):
            if operation.target is None and self.has_majority(operation):
                if operation.is_write:
                    self.adopt(Version(self.version.counter + 1, self.index, operation.value))
                operation.target = self.version
                must_spread |= not self.has_majority(operation)
            if operation.target is not None and self.has_majority(operation):
                self.pending.pop(operation.epoch, None)
                operation.done.set()
        if must_spread:
            self.probe()

    def has_majority(self, operation: Operation) -> bool:
        return sum(map(operation.is_served_by, self.peers.values())) >= self.helpers_needed


class Gateway(BaseGateway):
    """The gateway, configured by `level` and `ROUTING` above."""

    def settings(self):
        return level, ROUTING


class ReplicationNetwork(BaseNetwork):
    """Device 0 is the gateway. NUMBER_OF_CLIENTS clients come next, and the rest are nodes."""

    gateway = Gateway
    node = Node


@dataclass(frozen=True, order=True)
class Claim:
    """A claim to the lead. The larger one wins."""

    term: int
    node: int


class Heartbeat(ServerMessage):
    """I lead, under this claim."""

    def __init__(self, claim: Claim) -> None:
        super().__init__()
        self.claim = claim


class Allegiance(ServerMessage):
    """This is the claim that I follow."""

    def __init__(self, claim: Claim) -> None:
        super().__init__()
        self.claim = claim


class LeaderNode(Node):
    """The last node leads at first; when a leader falls silent, the one before it claims the lead.

    The leader only attracts the requests. It still asks a majority, so two leaders do no harm.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.claim = Claim(0, self.nodes[-1])
        self.beats = 0
        self.last_heard = 0  # the beat in which the leader was last heard
        self.support: dict[int, int] = {}  # follower -> the beat in which it last said so

    @property
    def leads(self) -> bool:
        return self.claim.node == self.index

    def work(self) -> None:
        if self.leads:
            self.send_message(GATEWAY, LeaderMessage())

    @every(BEAT_EVERY)
    def beat(self) -> None:
        if self.stopped:
            return
        self.beats += 1
        rank = (self.claim.node - self.index - 1) % len(self.nodes)
        if not self.leads and self.beats - self.last_heard > SILENT_BEATS + 2 * rank:
            self.follow(Claim(self.claim.term + 1, self.index))
        if self.leads:
            for node in self.peers:
                self.send_message(node, Heartbeat(self.claim))
            if self.is_supported():
                self.send_message(GATEWAY, LeaderMessage())

    @endpoint(Heartbeat)
    def process_heartbeat(self, heartbeat: Heartbeat) -> None:
        self.follow(heartbeat.claim)
        self.send_message(heartbeat.source, Allegiance(self.claim))

    @endpoint(Allegiance)
    def process_allegiance(self, allegiance: Allegiance) -> None:
        if allegiance.claim > self.claim:
            self.follow(allegiance.claim)
        elif self.leads and allegiance.claim == self.claim:
            was_supported = self.is_supported()
            self.support[allegiance.source] = self.beats
            if not was_supported and self.is_supported():
                self.send_message(GATEWAY, LeaderMessage())

    def follow(self, claim: Claim) -> None:
        if claim > self.claim:
            self.claim = claim
            self.support.clear()
        if claim == self.claim:
            self.last_heard = self.beats

    def is_supported(self) -> bool:
        recent = sum(self.beats - beat <= SUPPORT_LASTS for beat in self.support.values())
        return recent >= self.helpers_needed


class LeaderNetwork(ReplicationNetwork):
    """The game with a leader."""

    node = LeaderNode
