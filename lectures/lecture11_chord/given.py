"""Provided code for lecture 11: the messages, the client, and the node's base class.

The rules are in docs/lectures/11.md.
"""

import random
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from emulators.api.lectures import choosing
from emulators.api.students import Device, Medium, MessageStub

# Each run gets its own copy of this module, so changes to its classes do not outlast the run.
__per_run__ = True

_JOINING_NODE = 1


def in_between(candidate: int, low: int, high: int) -> bool:
    """Return whether `candidate` lies strictly between `low` and `high`, going up from `low`.

    The interval may wrap around, so ``in_between(2, 60, 5)`` is true. If `low` equals `high`, the
    interval is the whole circle except for that address.
    """
    if low < high:
        return low < candidate < high
    return candidate > low or candidate < high


def check_ring_size(number_of_devices: int, address_size: int) -> None:
    """Raise `ValueError` unless the ring has at least two nodes and enough ids for all nodes."""
    addresses = 2**address_size
    max_devices = addresses + 1  # the client needs no chord id
    if not 4 <= number_of_devices <= max_devices:
        raise ValueError(
            f"ChordNetwork needs 4 to {max_devices} devices (a client, a node that joins, and a "
            f"ring of at least 2 nodes with different ids below {addresses}), "
            f"not {number_of_devices}"
        )


@dataclass(eq=False)
class PutMessage(MessageStub):
    """Asks the ring to store data under a guid."""

    guid: int
    data: str

    def __str__(self) -> str:
        return f"PutMessage {self.source} -> {self.destination}: ({self.guid}, {self.data})"


class GetReqMessage(MessageStub):
    """Asks the ring for the data stored under a guid."""

    def __init__(self, sender: int, destination: int, guid: int) -> None:
        super().__init__(sender, destination)
        self.guid = guid
        self.client = sender  # unlike `source`, this stays the same when the message is forwarded

    def __str__(self) -> str:
        return f"GetReqMessage {self.source} -> {self.destination}: ({self.guid})"


@dataclass(eq=False)
class GetRspMessage(MessageStub):
    """The reply to a GET. Its `data` is an empty string if nothing is stored under the guid."""

    guid: int
    data: str

    def __str__(self) -> str:
        return f"GetRspMessage {self.source} -> {self.destination}: ({self.guid}, {self.data})"


class StartJoinMessage(MessageStub):
    """Tells device 1 to join the ring."""

    def __str__(self) -> str:
        return f"StartJoinMessage {self.source} -> {self.destination}"


class JoinDoneMessage(MessageStub):
    """Tells the client that device 1 has joined and that the ring is correct again."""

    def __str__(self) -> str:
        return f"JoinDoneMessage {self.source} -> {self.destination}"


class QuitMessage(MessageStub):
    """Tells a node that the run is over."""

    def __str__(self) -> str:
        return f"QuitMessage {self.source} -> {self.destination}"


class BaseChordNode(Device):
    """Prints a node's state at the end of a run."""

    routing_data: Any
    saved_data: list[tuple[int, str]]

    def print_result(self) -> None:
        """Print the node's position in the ring and the data it stores."""
        place = self.routing_data.to_string() if self.routing_data else "not in the ring"
        chord_id = getattr(self.routing_data, "chord_id", None)
        name = f"Newcomer (device {self.index})"
        if chord_id is not None:
            name = f"Node {chord_id} (device {self.index})"
        print(f"{name}: {place}; saved data {self.saved_data}")


@dataclass
class ClientSettings:
    """The values from the exercise file that control the client."""

    address_size: int
    number_of_puts: int
    entry_node: int


class BaseChordClient(Device):
    """Stores data, looks it up, tells device 1 to join, looks the data up again, and ends the run.

    If a step makes no progress for too long, the client records the failure and moves on.
    """

    patience: int
    """The client's timeout in rounds is this value times the number of devices."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.stored: dict[int, str] = {}  # the data sent in PUTs, by guid
        self.found: dict[int, str] = {}  # the data returned by the latest GETs, by guid
        self.joined = False
        self.results: list[str] = []
        self._has_timed_out = False

    def client_settings(self) -> ClientSettings:
        """Return the current settings. The subclass in the exercise file supplies them."""
        raise NotImplementedError

    def run(self) -> None:
        """Carry out each step in turn, then stop the nodes."""
        self.put_data()
        all_found = self.get_data()
        self.let_device_1_join()
        if all_found:
            self.get_data()
        for index in range(1, self.number_of_devices):
            self.medium.send(QuitMessage(self.index, index))

    def put_data(self) -> None:
        """Store one item per round, each under a different random guid."""
        settings = self.client_settings()
        addresses = range(2**settings.address_size)
        with choosing("guid"):
            guids = random.sample(addresses, min(settings.number_of_puts, len(addresses)))
        for guid in guids:
            self.stored[guid] = f"data {guid}"
            self.medium.send(PutMessage(self.index, settings.entry_node, guid, self.stored[guid]))
            self.medium.wait_for_next_round()

    def get_data(self) -> bool:
        """Look up every stored item and return whether all of them were found in time."""
        self.found = {}
        for guid in self.stored:
            self._send_get(guid)
        self.wait_until(lambda: len(self.found) == len(self.stored))
        self.results.append(f"found {len(self.found)} of {len(self.stored)}")
        return len(self.found) == len(self.stored)

    def _send_get(self, guid: int) -> None:
        self.medium.send(GetReqMessage(self.index, self.client_settings().entry_node, guid))

    def let_device_1_join(self) -> None:
        """Tell device 1 to join the ring and wait for its confirmation."""
        self.medium.send(StartJoinMessage(self.index, _JOINING_NODE))
        self.wait_until(lambda: self.joined)
        self.results.append("device 1 joined" if self.joined else "device 1 did not join")

    def wait_until(self, condition: Callable[[], bool]) -> None:
        """Handle messages until `condition` holds or the client times out."""
        quiet_rounds = 0
        while not condition() and quiet_rounds < self.patience * self.number_of_devices:
            self.medium.wait_for_next_round()
            quiet_rounds += 1
            for ingoing in self.medium.receive_all():
                if self.handle_ingoing(ingoing):
                    quiet_rounds = 0
        if not condition():
            self._has_timed_out = True

    def has_given_up(self) -> bool:
        """Return whether the client has timed out in any step."""
        return self._has_timed_out

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        """Handle one message and return whether it counts as progress."""
        if isinstance(ingoing, JoinDoneMessage):
            self.joined = True
            return True
        if isinstance(ingoing, GetRspMessage) and ingoing.guid not in self.found:
            if ingoing.data == self.stored.get(ingoing.guid):
                self.found[ingoing.guid] = ingoing.data
                return True
            # The GET may have overtaken its PUT, or the item may be moving to a new owner.
            self._send_get(ingoing.guid)
        return False

    def print_result(self) -> None:
        """Print the outcome of each step."""
        outcomes = [f"sent {len(self.stored)}", *self.results]
        print(f"Client {self.index}: {', '.join(outcomes)}")
