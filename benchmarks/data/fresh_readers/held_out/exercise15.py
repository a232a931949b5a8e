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
from typing import Any, ClassVar

from emulators.Medium import Medium
from emulators.operations import invoke, respond
from exercises.server import Server, ServerMessage, endpoint, every, wait_all, wait_any  # noqa: F401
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

GATHERING = 2  # rounds for which a node collects operations into one batch
RESEND_AFTER = 8  # rounds
RESENDS = 8  # how many such periods one batch may use up
BEAT = 10  # rounds between the beats of a leader
SILENT_BEATS = 6  # more than a period and the latest message together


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


class Sync(ServerMessage):
    """Request and answer between nodes: a copy (stamp, value), or None to ask only."""

    def __init__(self, copy: tuple | None = None) -> None:
        super().__init__()
        self.copy = copy


class Beat(ServerMessage):
    """From a leader to the other nodes: I am here."""


class Node(Server):
    """Keeps a copy of the value, and serves operations in batches, on majorities.

    All operations of a batch have begun before it asks anybody, and end after it has stored. So
    they can take effect together: the writes in their order, and then the reads.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.value: Any = None
        self.stamp = (0, 0)  # a number, and the node that chose it
        self.nodes = list(range(1 + NUMBER_OF_CLIENTS, number_of_devices))  # this one included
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
