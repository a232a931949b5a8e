"""Provided code for lecture 15: the clients, the gateway, and their messages.

A client sends each read or write to the gateway, which forwards it to one node and passes the
node's response back. When all clients have finished, the gateway tells the nodes to stop.
"""

import random
from typing import Any, ClassVar

from emulators.api.lectures import choosing
from emulators.api.students import Medium, invoke, respond
from lectures.lecture15_game.score import Score
from lectures.lecture15_game.server import Server, ServerMessage, endpoint, wait_all

# Each run gets its own copy of this module so that --set can change the constants.
__per_run__ = True

LEVELS = {
    1: "no faults",
    2: "delays",
    3: "loss",
    4: "a crash",
    5: "partitions",
    6: "everything at once",
}

GATEWAY = 0  # the gateway's index
NUMBER_OF_CLIENTS = 3
OPERATIONS_PER_CLIENT = 30
SHARE_OF_READS = 0.7  # the probability that an operation is a read
LONGEST_BREAK = 2  # the longest pause before a client's next operation, in rounds
CLIENT_TIMEOUT = 80  # how long a client waits for the gateway, in rounds
GATEWAY_TIMEOUT = 70  # how long the gateway waits for a node, in rounds
FAREWELLS = 12  # the maximum number of attempts to deliver a QuitMessage
FAREWELL_TIMEOUT = 5  # the time between those attempts, in rounds


class ClientReadRequest(ServerMessage):
    """A request to read the value."""


class ClientReadResponse(ServerMessage):
    """The response to a read. It carries the value that was read."""

    def __init__(self, value: Any) -> None:
        super().__init__()
        self.value = value


class ClientWriteRequest(ServerMessage):
    """A request to write a new value."""

    def __init__(self, value: Any) -> None:
        super().__init__()
        self.value = value


class ClientWriteResponse(ServerMessage):
    """Confirms that a write has taken effect."""


class LeaderMessage(ServerMessage):
    """Asks the gateway to forward all requests to the sender. Requires `ROUTING = "leader"`."""


class QuitMessage(ServerMessage):
    """Tells the gateway that a client has finished, or tells a node that the game is over."""


class QuitAnswer(ServerMessage):
    """Acknowledges a `QuitMessage`."""


def _node_indices(number_of_devices: int) -> list[int]:
    """Return the indices of the nodes, which come after the gateway and the clients."""
    return list(range(1 + NUMBER_OF_CLIENTS, number_of_devices))


class BaseNode(Server):
    """The base class of `Node`. It knows the other nodes and stops when the game is over."""

    value: Any
    """This node's copy of the value."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.nodes = _node_indices(number_of_devices)  # including this one

    @endpoint(QuitMessage)
    def process_quit(self, message: QuitMessage) -> QuitAnswer:
        """Stop this node when the game is over."""
        self.stop()
        return QuitAnswer()

    def print_result(self) -> None:
        """Print this node's copy of the value."""
        print(f"Node {self.index}: {self.value}")

    def appearance(self) -> dict[str, str]:
        """Show this node's copy of the value."""
        return {"text": str(self.value)}


class BaseGateway(Server):
    """Forwards requests to the nodes and responses to the clients, and keeps score.

    It never retries a request. If a node does not respond, the client gets no response either.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.nodes = _node_indices(number_of_devices)
        self.leader: int | None = None
        self.forwarded = 0
        self.clients_done: set[int] = set()
        self.score = Score.of(self, ignored=(QuitMessage, QuitAnswer))

    def settings(self) -> tuple[int, str]:
        """Return `level` and `ROUTING`. The exercise file overrides this method."""
        raise NotImplementedError

    def next_node(self) -> int:
        """Return the leader if there is one to route to, or else the next node in turn."""
        _, routing = self.settings()
        if routing == "leader" and self.leader is not None:
            return self.leader
        self.forwarded += 1
        return self.nodes[self.forwarded % len(self.nodes)]

    @endpoint(ClientReadRequest)
    def process_read_request(self, request: ClientReadRequest) -> ClientReadResponse | None:
        """Forward a read to a node and return the response."""
        forwarded = self.send_message(self.next_node(), ClientReadRequest(), GATEWAY_TIMEOUT)
        response = forwarded.wait()
        return None if response is None else ClientReadResponse(response.value)

    @endpoint(ClientWriteRequest)
    def process_write_request(self, request: ClientWriteRequest) -> ClientWriteResponse | None:
        """Forward a write to a node and return the response."""
        message = ClientWriteRequest(request.value)
        forwarded = self.send_message(self.next_node(), message, GATEWAY_TIMEOUT)
        response = forwarded.wait()
        return None if response is None else ClientWriteResponse()

    @endpoint(LeaderMessage)
    def process_leader(self, message: LeaderMessage) -> None:
        """Treat the sender as the leader from now on."""
        self.leader = message.source

    @endpoint(QuitMessage)
    def process_quit(self, message: QuitMessage) -> QuitAnswer:
        """Record that a client has finished. End the game if it was the last one."""
        self.clients_done.add(message.source)
        if len(self.clients_done) == NUMBER_OF_CLIENTS:
            self.start(self.say_goodbye)
        return QuitAnswer()

    def say_goodbye(self) -> None:
        """Tell the nodes that the game is over, retrying if necessary, and then stop."""
        remaining = self.nodes
        for _ in range(FAREWELLS):
            requests = {
                node: self.send_message(node, QuitMessage(), FAREWELL_TIMEOUT) for node in remaining
            }
            wait_all(requests.values())
            remaining = [node for node, request in requests.items() if request.answer is None]
            if not remaining:
                break
        self.stop()

    def print_result(self) -> None:
        """Print the level and the score."""
        level, _ = self.settings()
        if level in LEVELS:
            print(f"Level {level}: {LEVELS[level]}")
        for line in self.score.lines():
            print(line)

    def appearance(self) -> dict[str, str]:
        """Show the gateway as a diamond."""
        return {"text": "gateway", "shape": "diamond"}


class Client(Server):
    """Performs random reads and writes, one at a time."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.writes = 0
        self.answered = 0
        # A description of the latest operation. It ends with "…" while a response is pending.
        self.last = "nothing yet"
        self._has_timed_out = False

    def work(self) -> None:
        """Perform all operations and then quit."""
        for number in range(1, OPERATIONS_PER_CLIENT + 1):
            self.pause(random.randint(0, LONGEST_BREAK))
            with choosing(number):
                is_read = random.random() < SHARE_OF_READS
            if is_read:
                self.read()
            else:
                self.write()
        self.say_goodbye()

    def read(self) -> None:
        """Read the value, giving up after `CLIENT_TIMEOUT` rounds."""
        self.last = "reads …"
        invoke(self, "read")
        response = self.send_message(GATEWAY, ClientReadRequest(), CLIENT_TIMEOUT).wait()
        if response is None:
            self._has_timed_out = True
            self.last = "read: no answer"
        else:
            respond(self, response.value)
            self.answered += 1
            self.last = f"read {response.value}"

    def write(self) -> None:
        """Write a new value, giving up after `CLIENT_TIMEOUT` rounds."""
        self.writes += 1
        value = 100 * self.index + self.writes  # client 3 writes 301, 302 and so on
        self.last = f"writes {value} …"
        invoke(self, "write", value)
        response = self.send_message(GATEWAY, ClientWriteRequest(value), CLIENT_TIMEOUT).wait()
        if response is None:
            self._has_timed_out = True
            self.last = f"write {value}: no answer"
        else:
            respond(self)
            self.answered += 1
            self.last = f"wrote {value}"

    def has_given_up(self) -> bool:
        """Return whether every operation has timed out. That some do is part of the game."""
        return self._has_timed_out and not self.answered

    def say_goodbye(self) -> None:
        """Tell the gateway that this client has finished, and then stop."""
        for _ in range(FAREWELLS):
            if self.send_message(GATEWAY, QuitMessage(), FAREWELL_TIMEOUT).wait():
                break
        self.stop()

    def print_result(self) -> None:
        """Print the number of answered operations and the outcome of the last one."""
        summary = f"{self.answered} of {OPERATIONS_PER_CLIENT} operations answered"
        print(f"Client {self.index}: {summary} (most recent: {self.last})")

    def appearance(self) -> dict[str, str]:
        """Show the client as a square labeled with its latest operation."""
        return {"text": self.last, "shape": "square"}


class BaseNetwork:
    """Creates the game's devices: first the gateway, then the clients, and finally the nodes."""

    gateway: ClassVar[type[Server]]
    """The gateway class."""
    node: ClassVar[type[Server]]
    """The node class."""

    def __new__(cls, index: int, number_of_devices: int, medium: Medium) -> Any:
        """Create the device with the given index."""
        if index == GATEWAY:
            return cls.gateway(index, number_of_devices, medium)
        if index <= NUMBER_OF_CLIENTS:
            return Client(index, number_of_devices, medium)
        return cls.node(index, number_of_devices, medium)
