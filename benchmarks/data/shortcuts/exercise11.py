"""Lecture 11: Chord, a distributed hash table.

Nodes and data items have addresses on the same circle, and each item belongs to the first node at
or after its address. A node knows only a few other nodes, yet every request must reach the item's
owner in a few hops.

Read `RoutingData`, then write `is_request_for_me`, `next_hop`, `handle_put` and `handle_get` in
`ChordNode` (task 3). Joining is a bonus task (task 4). Search for TODO.

Run it with at least 4 devices:
    python3 exercise_runner.py --lecture 11 --algorithm ChordNetwork --type async --devices 10

The rules and tasks are in docs/lectures/11.md.
The client, its messages and `in_between` are provided in lectures/lecture11_chord/given.py.
"""

import random
from dataclasses import dataclass
from typing import Any, Optional

from emulators.api.students import Device, Medium, MessageStub, System, todo
from lectures.lecture11_chord.given import (
    BaseChordClient,
    BaseChordNode,
    ClientSettings,
    GetReqMessage,
    GetRspMessage,
    JoinDoneMessage,
    PutMessage,
    QuitMessage,
    StartJoinMessage,
    check_ring_size,
    in_between,
)

# Keep these names unchanged. The grader depends on them:
# ChordNetwork, ChordClient, ChordNode.saved_data, ChordNode.routing_data, RoutingData.chord_id,
# RoutingData.prev, RoutingData.finger_table, address_size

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


def fingers_of(chord_id: int, members: list) -> list:
    size = 2**address_size
    return [
        min(members, key=lambda node: (node[1] - chord_id - 2**i) % size)
        for i in range(address_size)
    ]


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
        me = self.routing_data
        return guid == me.chord_id or in_between(guid, me.prev[1], me.chord_id)

    def next_hop(self, guid: int) -> int:
        me = self.routing_data
        for index, chord_id in reversed(me.finger_table):
            if chord_id == guid or in_between(chord_id, me.chord_id, guid):
                return index
        return me.finger_table[0][0]

    def handle_put(self, ingoing: PutMessage) -> None:
        if self.is_request_for_me(ingoing.guid):
            self.save(ingoing.guid, ingoing.data)
        else:
            self.pass_on(ingoing, self.next_hop(ingoing.guid))

    def handle_get(self, ingoing: GetReqMessage) -> None:
        if self.is_request_for_me(ingoing.guid):
            data = dict(self.saved_data).get(ingoing.guid, "")
            self.medium.send(GetRspMessage(self.index, ingoing.client, ingoing.guid, data))
        else:
            self.pass_on(ingoing, self.next_hop(ingoing.guid))

    def start_join(self, ingoing: StartJoinMessage) -> None:
        self.client = ingoing.source
        self.me = (self.index, new_chord_id())
        self.medium.send(JoinReqMessage(self.index, entry_node, self.me))

    def handle_join_request(self, ingoing: "JoinReqMessage") -> None:
        index, chord_id = ingoing.node
        if self.is_request_for_me(chord_id):
            me = (self.index, self.routing_data.chord_id)
            self.medium.send(JoinRspMessage(self.index, index, me, self.routing_data.prev))
        else:
            self.pass_on(ingoing, self.next_hop(chord_id))

    def handle_join_response(self, ingoing: "JoinRspMessage") -> None:
        fingers = [ingoing.successor] * address_size
        self.routing_data = RoutingData(self.index, self.me[1], ingoing.prev, fingers)
        self.connected = True
        self.medium.send(NotifyMessage(self.index, ingoing.successor[0], self.me))

    def handle_notify(self, ingoing: "NotifyMessage") -> None:
        old, self.routing_data.prev = self.routing_data.prev, ingoing.node
        items = [pair for pair in self.saved_data if not self.is_request_for_me(pair[0])]
        self.saved_data = [pair for pair in self.saved_data if pair not in items]
        self.medium.send(StabilizeMessage(self.index, old[0], ingoing.node, [], items))

    def handle_stabilize(self, ingoing: "StabilizeMessage") -> None:
        # The message goes backwards round the ring, and ends at the new node.
        me = self.routing_data
        node, members, items = ingoing.node, ingoing.members, ingoing.items
        members = members + [(self.index, me.chord_id)]
        if node[0] == self.index:
            me.finger_table = fingers_of(me.chord_id, members)
            for guid, data in items:
                self.save(guid, data)
            self.medium.send(JoinDoneMessage(self.index, self.client))
        else:
            me.finger_table = fingers_of(me.chord_id, me.finger_table + [node])
            self.medium.send(StabilizeMessage(self.index, me.prev[0], node, members, items))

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

    def save(self, guid: int, data: str) -> None:
        self.saved_data = [pair for pair in self.saved_data if pair[0] != guid] + [(guid, data)]


@dataclass(eq=False)
class JoinReqMessage(MessageStub):
    """Asks the ring for the successor of a new node."""

    node: tuple

    def __str__(self):
        return f"JoinReqMessage {self.source} -> {self.destination}"


@dataclass(eq=False)
class JoinRspMessage(MessageStub):
    """Tells a new node where it belongs in the ring."""

    successor: tuple
    prev: tuple

    def __str__(self):
        return f"JoinRspMessage {self.source} -> {self.destination}"


@dataclass(eq=False)
class NotifyMessage(MessageStub):
    """Tells a node that the sender is its new predecessor."""

    node: tuple

    def __str__(self):
        return f"NotifyMessage {self.source} -> {self.destination}"


@dataclass(eq=False)
class StabilizeMessage(MessageStub):
    """Tells a node that a new node has joined the ring."""

    node: tuple
    members: list
    items: list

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
