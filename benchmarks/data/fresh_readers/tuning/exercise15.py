"""Lecture 15: the replication game. Nodes keep copies of one value; the network is against them.

Roles
    Device 0 is the gateway, devices 1 to NUMBER_OF_CLIENTS are clients, all others are nodes.
    Clients read and write ONE value (a register). They know only the gateway.
    The gateway hands each request to a node, and the node's answer back to the client. (given)
    Nodes keep the value, each a copy of its own. (class Node)

Rules of the game
    1. Each client does OPERATIONS_PER_CLIENT operations, one after the other, each a read or a
       write of a value that was never written before. If there is no answer for CLIENT_TIMEOUT
       rounds, it goes on with the next one. A write without an answer may have happened, or not.
    2. The gateway takes one node after the other (ROUTING = "round-robin"), or always the node that
       has sent it a LeaderMessage (ROUTING = "leader"). It never repeats a request.
    3. Nodes may send each other whatever they like, and any number of them may crash.
    4. `level` says how hostile the network is: 1 no faults, 2 delays, 3 loss, 4 a crash,
       5 partitions, 6 all of it, and messages that come twice.
    5. The score: are the operations LINEARIZABLE, that is, is there one order of all of them in
       which every read returns what was written last, and in which each operation has its place
       between its request and its answer? If not, you have lost. If so: how many operations were
       answered (points out of 100), how fast, and how many messages did it take?

Messages
    ClientReadRequest    client -> gateway -> node      what is the value?
    ClientReadResponse   node -> gateway -> client      this
    ClientWriteRequest   client -> gateway -> node      this is the new value
    ClientWriteResponse  node -> gateway -> client      it is written
    LeaderMessage        node -> gateway                send requests to me
    QuitMessage          client -> gateway -> node      the game is over
    QuitAnswer           and back

How a node works is in server.py: endpoints, threads, send_message, wait, wait_any, wait_all, every.

Sources
    H. Attiya, A. Bar-Noy, D. Dolev: Sharing memory robustly in message-passing systems, JACM 1995.
    M. Herlihy, J. Wing: Linearizability: a correctness condition for concurrent objects, 1990.
    [CDK] Coulouris, Dollimore, Kindberg, Blair: Distributed Systems, 5th edition, 18.2.1.

Run it
    python3 exercise_runner.py --lecture 15 --algorithm ReplicationNetwork --type async --devices 8
"""

import random
import threading
from dataclasses import dataclass, field
from typing import Any, ClassVar

from emulators.Medium import Medium
from emulators.operations import invoke, respond
from exercises.server import ROUND, Server, ServerMessage, endpoint, every, wait_all
from lectures.lecture15_game.score import Score

# Keep these names: the grader reads level, ROUTING and NUMBER_OF_CLIENTS, or sets them.
level = 1
LEVELS = {
    1: "no faults",
    2: "delays",
    3: "loss",
    4: "a crash",
    5: "partitions",
    6: "everything at once",
}

NUMBER_OF_CLIENTS = 3
OPERATIONS_PER_CLIENT = 30
SHARE_OF_READS = 0.7
LONGEST_BREAK = 2  # rounds between two operations of a client
ROUTING = "round-robin"  # or "leader"
CLIENT_TIMEOUT = 80  # rounds
GATEWAY_TIMEOUT = 70
FAREWELLS = 12  # how often QuitMessage is sent to those who do not answer it
FAREWELL_TIMEOUT = 5

GATEWAY = 0

RESEND_EVERY = 3  # rounds
GIVE_UP_AFTER = 68  # rounds
BEAT_EVERY = 3  # rounds
SILENT_BEATS = 4  # after so many the first successor claims the lead; each further one, 2 later
SUPPORT_LASTS = 6  # beats


# Keep these names too: the grader reads ClientReadRequest, ClientWriteRequest and LeaderMessage.
class ClientReadRequest(ServerMessage):
    """What is the value?"""


class ClientReadResponse(ServerMessage):
    """The value that was read."""

    def __init__(self, value: Any) -> None:
        super().__init__()
        self.value = value


class ClientWriteRequest(ServerMessage):
    """This is the new value."""

    def __init__(self, value: Any) -> None:
        super().__init__()
        self.value = value


class ClientWriteResponse(ServerMessage):
    """It is written."""


class LeaderMessage(ServerMessage):
    """From a node to the gateway: send all requests to me (if ROUTING is "leader")."""


class QuitMessage(ServerMessage):
    """From a client: I am done. From the gateway: the game is over."""


class QuitAnswer(ServerMessage):
    """I have heard it."""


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


class Node(Server):
    """Keeps a copy of the value, after Attiya, Bar-Noy and Dolev.

    All operations of a node share one stream of probes and echoes. A read whose value is known to
    be on a majority needs no second phase.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.value: Any = None
        self.nodes = list(range(1 + NUMBER_OF_CLIENTS, number_of_devices))  # this one included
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

    @endpoint(QuitMessage)
    def process_quit(self, message: QuitMessage) -> QuitAnswer:
        self.stop()
        return QuitAnswer()

    def print_result(self) -> None:
        print(f"Node {self.index}: {self.value}")

    def appearance(self) -> dict[str, str]:
        return {"text": str(self.value)}


class Gateway(Server):
    """Hands requests to nodes and answers to clients. Prints the score."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.nodes = list(range(1 + NUMBER_OF_CLIENTS, number_of_devices))
        self.leader: int | None = None
        self.forwarded = 0
        self.clients_done: set[int] = set()
        self.score = Score.of(self, ignored=(QuitMessage, QuitAnswer))

    def next_node(self) -> int:
        if ROUTING == "leader" and self.leader is not None:
            return self.leader
        self.forwarded += 1
        return self.nodes[self.forwarded % len(self.nodes)]

    @endpoint(ClientReadRequest)
    def process_read_request(self, request: ClientReadRequest) -> ClientReadResponse | None:
        forwarded = self.send_message(self.next_node(), ClientReadRequest(), GATEWAY_TIMEOUT)
        answer = forwarded.wait()
        return None if answer is None else ClientReadResponse(answer.value)

    @endpoint(ClientWriteRequest)
    def process_write_request(self, request: ClientWriteRequest) -> ClientWriteResponse | None:
        message = ClientWriteRequest(request.value)
        forwarded = self.send_message(self.next_node(), message, GATEWAY_TIMEOUT)
        return None if forwarded.wait() is None else ClientWriteResponse()

    @endpoint(LeaderMessage)
    def process_leader(self, message: LeaderMessage) -> None:
        self.leader = message.source

    @endpoint(QuitMessage)
    def process_quit(self, message: QuitMessage) -> QuitAnswer:
        self.clients_done.add(message.source)
        if len(self.clients_done) == NUMBER_OF_CLIENTS:
            self.start(self.say_goodbye)
        return QuitAnswer()

    def say_goodbye(self) -> None:
        """Tell the nodes that the game is over, several times if need be, and end."""
        left = self.nodes
        for _ in range(FAREWELLS):
            requests = {
                node: self.send_message(node, QuitMessage(), FAREWELL_TIMEOUT) for node in left
            }
            wait_all(requests.values())
            left = [node for node, request in requests.items() if request.answer is None]
            if not left:
                break
        self.stop()

    def print_result(self) -> None:
        if level in LEVELS:
            print(f"Level {level}: {LEVELS[level]}")
        for line in self.score.lines():
            print(line)

    def appearance(self) -> dict[str, str]:
        return {"text": "gateway", "shape": "diamond"}


class Client(Server):
    """Reads and writes, one operation after the other."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.writes = 0
        self.answered = 0
        self.last = "nothing yet"

    def work(self) -> None:
        for _ in range(OPERATIONS_PER_CLIENT):
            self.pause(random.randint(0, LONGEST_BREAK))
            if random.random() < SHARE_OF_READS:
                self.read()
            else:
                self.write()
        self.say_goodbye()

    def read(self) -> None:
        self.last = "reads …"
        invoke(self, "read")
        answer = self.send_message(GATEWAY, ClientReadRequest(), CLIENT_TIMEOUT).wait()
        if answer is None:
            self.last = "read: no answer"
        else:
            respond(self, answer.value)
            self.answered += 1
            self.last = f"read {answer.value}"

    def write(self) -> None:
        self.writes += 1
        value = 100 * self.index + self.writes  # nobody else writes this one
        self.last = f"writes {value} …"
        invoke(self, "write", value)
        answer = self.send_message(GATEWAY, ClientWriteRequest(value), CLIENT_TIMEOUT).wait()
        if answer is None:
            self.last = f"write {value}: no answer"
        else:
            respond(self)
            self.answered += 1
            self.last = f"wrote {value}"

    def say_goodbye(self) -> None:
        for _ in range(FAREWELLS):
            if self.send_message(GATEWAY, QuitMessage(), FAREWELL_TIMEOUT).wait():
                break
        self.stop()

    def print_result(self) -> None:
        print(
            f"Client {self.index}: {self.answered} of {OPERATIONS_PER_CLIENT} operations answered,"
            f" the last: {self.last}"
        )

    def appearance(self) -> dict[str, str]:
        return {"text": self.last, "shape": "square"}


class ReplicationNetwork:
    """Decides by index what a device is. A subclass can have another class of nodes."""

    node: ClassVar[type[Node]] = Node

    def __new__(cls, index: int, number_of_devices: int, medium: Medium):
        if index == GATEWAY:
            return Gateway(index, number_of_devices, medium)
        if index <= NUMBER_OF_CLIENTS:
            return Client(index, number_of_devices, medium)
        return cls.node(index, number_of_devices, medium)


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
