"""Lecture 11 without the join, with distances on the circle and comprehensions."""

import random
from dataclasses import dataclass
from typing import Any

from emulators.api.students import Device, Medium, MessageStub, System, todo
from lectures.lecture11_chord.given import (
    BaseChordClient,
    BaseChordNode,
    ClientSettings,
    GetReqMessage,
    GetRspMessage,
    PutMessage,
    QuitMessage,
    StartJoinMessage,
    check_ring_size,
)

address_size = 6  # the circle has 2**address_size addresses
number_of_puts = 10  # the number of items the client stores
entry_node = 2  # the device through which the client and device 1 reach the ring


class RoutingData:
    """What a node knows about the ring. Other nodes appear as (device index, chord id) pairs."""

    def __init__(
        self, index: int, chord_id: int, prev: tuple[int, int], finger_table: list[tuple[int, int]]
    ):
        self.index = index
        self.chord_id = chord_id
        self.prev = prev  # the predecessor
        self.finger_table = finger_table  # entry 0 is the successor (rule 2)

    def to_string(self) -> str:
        fingers = ", ".join(str(chord_id) for _, chord_id in self.finger_table)
        return f"chord id {self.chord_id}, prev {self.prev[1]}, fingers {fingers}"


class Arc:
    """The addresses after `start`, up to and including `end`."""

    def __init__(self, start: int, end: int):
        self.start = start
        self.length = self.offset(end)

    def offset(self, address: int) -> int:
        return (address - self.start) % 2**address_size

    def __contains__(self, address: int) -> bool:
        return 0 < self.offset(address) <= self.length


class ChordNode(BaseChordNode):
    """A node that stores the items it owns and forwards all other requests."""

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        connected: bool,
        routing_data: RoutingData | None,
    ):
        super().__init__(index, number_of_devices, medium)
        self.connected = connected  # whether this node is in the ring (for your own use)
        self.routing_data: RoutingData | Any = routing_data  # None on device 1 until it joins
        self.saved_data: list[tuple[int, str]] = []  # (guid, data) pairs

    def is_request_for_me(self, guid: int) -> bool:
        return guid in Arc(self.routing_data.prev[1], self.routing_data.chord_id)

    def next_hop(self, guid: int) -> int:
        way = Arc(self.routing_data.chord_id, guid)
        fingers = self.routing_data.finger_table
        usable = [finger for finger in fingers if finger[1] in way]
        best = max(usable, key=lambda finger: way.offset(finger[1]), default=fingers[0])
        return best[0]

    def serve(self, message, action) -> None:
        if self.is_request_for_me(message.guid):
            action()
        else:
            self.pass_on(message, self.next_hop(message.guid))

    def handle_put(self, ingoing: "PutMessage") -> None:
        self.serve(ingoing, lambda: self.saved_data.append((ingoing.guid, ingoing.data)))

    def handle_get(self, ingoing: "GetReqMessage") -> None:
        def answer():
            found = next((data for guid, data in self.saved_data if guid == ingoing.guid), "")
            self.medium.send(GetRspMessage(self.index, ingoing.client, ingoing.guid, found))

        self.serve(ingoing, answer)

    # TODO (task 4): The next five methods handle joining. Their messages are defined below.

    def start_join(self, ingoing: StartJoinMessage) -> None:
        # Save `ingoing.source` because the client expects a JoinDoneMessage (rule 8).
        todo("ChordNode.start_join: pick a chord id and look up its owner (rule 5)")

    def handle_join_request(self, ingoing: "JoinReqMessage") -> None:
        # `pass_on` overwrites `source`, so the request needs its own field for the new node.
        todo("ChordNode.handle_join_request: reply to the request or forward it (rule 5)")

    def handle_join_response(self, ingoing: "JoinRspMessage") -> None:
        todo("ChordNode.handle_join_response: set routing_data and notify the successor (rule 6)")

    def handle_notify(self, ingoing: "NotifyMessage") -> None:
        todo("ChordNode.handle_notify: accept and announce the new predecessor (rules 6 and 7)")

    def handle_stabilize(self, ingoing: "StabilizeMessage") -> None:
        # Which other nodes need a new finger? How does device 1 know when they are all up to date?
        todo("ChordNode.handle_stabilize: update the finger table (rules 7 and 8)")

    # The remaining methods are complete.

    def pass_on(self, message: MessageStub, destination: int) -> None:
        """Forward a message to another device, changing only its source and destination."""
        message.source = self.index
        message.destination = destination
        self.medium.send(message)

    def run(self):
        while True:
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        """Handle one message. Return False to stop the node."""
        if isinstance(ingoing, QuitMessage):
            return False
        if isinstance(ingoing, PutMessage):
            self.handle_put(ingoing)
        elif isinstance(ingoing, GetReqMessage):
            self.handle_get(ingoing)
        elif isinstance(ingoing, StartJoinMessage):
            self.start_join(ingoing)
        elif isinstance(ingoing, JoinReqMessage):
            self.handle_join_request(ingoing)
        elif isinstance(ingoing, JoinRspMessage):
            self.handle_join_response(ingoing)
        elif isinstance(ingoing, NotifyMessage):
            self.handle_notify(ingoing)
        elif isinstance(ingoing, StabilizeMessage):
            self.handle_stabilize(ingoing)
        return True


# TODO (task 4): Add fields to these four messages, one per line, as in `chord_id: int`. Each
# constructor takes the sender, the destination, and then your fields in order.


@dataclass(eq=False)
class JoinReqMessage(MessageStub):
    """Asks the ring for the successor of a new node."""

    def __str__(self):
        return f"JoinReqMessage {self.source} -> {self.destination}"


@dataclass(eq=False)
class JoinRspMessage(MessageStub):
    """Tells a new node where it belongs in the ring."""

    def __str__(self):
        return f"JoinRspMessage {self.source} -> {self.destination}"


@dataclass(eq=False)
class NotifyMessage(MessageStub):
    """Tells a node that the sender is its new predecessor."""

    def __str__(self):
        return f"NotifyMessage {self.source} -> {self.destination}"


@dataclass(eq=False)
class StabilizeMessage(MessageStub):
    """Tells a node that a new node has joined the ring."""

    def __str__(self):
        return f"StabilizeMessage {self.source} -> {self.destination}"


# The rest of this file sets up the ring. Your nodes must not read these two lists.
all_nodes: list[int] = []  # the chord ids that are in use
all_routing_data: list[RoutingData] = []  # entry k belongs to device k + 2


def new_chord_id() -> int:
    """Reserve and return a random unused address. Real Chord hashes the node's IP address."""
    unused = [address for address in range(2**address_size) if address not in all_nodes]
    chord_id = random.choice(unused)
    all_nodes.append(chord_id)
    return chord_id


class ChordNetwork(System):
    """Creates a client (device 0), a node that joins later (device 1), and the initial ring."""

    @staticmethod
    def init_routing_tables(number_of_devices: int) -> None:
        """Give the ring nodes increasing chord ids and compute their finger tables (rule 2)."""
        all_nodes.clear()
        all_routing_data.clear()
        for _ in range(2, number_of_devices):
            new_chord_id()
        all_nodes.sort()
        ring = list(enumerate(all_nodes, start=2))  # (device index, chord id) pairs

        def owner(address: int) -> tuple[int, int]:
            for index, chord_id in ring:
                if chord_id >= address:
                    return index, chord_id
            return ring[0]  # past the largest chord id, the circle wraps around

        for position, (index, chord_id) in enumerate(ring):
            prev = ring[position - 1]  # wraps around for the first node
            fingers = [owner((chord_id + 2**i) % 2**address_size) for i in range(address_size)]
            all_routing_data.append(RoutingData(index, chord_id, prev, fingers))

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        if index == 0:
            check_size(number_of_devices)
            cls.init_routing_tables(number_of_devices)
            return ChordClient(index, number_of_devices, medium)
        if index == 1:
            return ChordNode(index, number_of_devices, medium, False, None)
        return ChordNode(index, number_of_devices, medium, True, all_routing_data[index - 2])


class ChordClient(BaseChordClient):
    """The provided client, configured with the constants at the top of this file."""

    patience = 10  # the client's timeout in rounds is this value times the number of devices

    def client_settings(self) -> ClientSettings:
        return ClientSettings(address_size, number_of_puts, entry_node)


def check_size(number_of_devices: int) -> None:
    check_ring_size(number_of_devices, address_size)
