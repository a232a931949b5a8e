"""Reference solution for lecture 11: routing and joining in Chord.

The rule numbers refer to docs/lectures/11.md.

In the paper by Stoica et al., nodes run `stabilize` and `fix_fingers` periodically because nodes
can join and leave at any time. Here only one node joins, so a single trip around the ring is
enough. The successor sends a StabilizeMessage to its former predecessor, and each node forwards it
to its own `prev` until it reaches the new node.

The message carries the new node's routing data. Each node along the way checks whether the new node
should be one of its fingers, and vice versa. By the time the message reaches the new node, all
tables are correct.
"""

from dataclasses import dataclass

import exercises.exercise11 as template
from emulators.api.students import Device, Medium
from exercises.exercise11 import (
    ChordClient,
    GetReqMessage,
    GetRspMessage,
    JoinDoneMessage,
    PutMessage,
    RoutingData,
    StartJoinMessage,
    all_routing_data,
    check_size,
    entry_node,
    in_between,
    new_chord_id,
)


def distance(low: int, high: int) -> int:
    """Return the number of steps from one address to another, going up around the circle."""
    return (high - low) % 2**template.address_size


def improve_fingers(table: RoutingData, node: tuple[int, int]) -> None:
    """Replace each finger with `node` if `node` is closer to that finger's start address."""
    for i, finger in enumerate(table.finger_table):
        start = table.chord_id + 2**i
        if distance(start, node[1]) < distance(start, finger[1]):
            table.finger_table[i] = node


class ChordNode(template.ChordNode):
    """A node that routes requests and supports joining."""

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        connected: bool,
        routing_data: RoutingData | None,
    ):
        super().__init__(index, number_of_devices, medium, connected, routing_data)
        self.chord_id = routing_data.chord_id if routing_data else -1
        self.join_started_by = -1

    # Task 3: routing

    def is_request_for_me(self, guid: int) -> bool:
        """Return whether a guid is after `prev`, up to and including this node (rule 1)."""
        return guid == self.chord_id or in_between(guid, self.routing_data.prev[1], self.chord_id)

    def next_hop(self, guid: int) -> int:
        """Return the farthest finger that is not past the guid, or else the successor (rule 3)."""
        for index, node in reversed(self.routing_data.finger_table):
            if node == guid or in_between(node, self.chord_id, guid):
                return index
        successor, _ = self.routing_data.finger_table[0]
        return successor

    def handle_put(self, ingoing: PutMessage) -> None:
        if self.is_request_for_me(ingoing.guid):
            self.saved_data = [item for item in self.saved_data if item[0] != ingoing.guid]
            self.saved_data.append((ingoing.guid, ingoing.data))
        else:
            self.pass_on(ingoing, self.next_hop(ingoing.guid))

    def handle_get(self, ingoing: GetReqMessage) -> None:
        if self.is_request_for_me(ingoing.guid):
            data = dict(self.saved_data).get(ingoing.guid, "")
            self.medium.send(GetRspMessage(self.index, ingoing.client, ingoing.guid, data))
        else:
            self.pass_on(ingoing, self.next_hop(ingoing.guid))

    # Task 4: joining

    def start_join(self, ingoing: StartJoinMessage) -> None:
        """Pick a chord id and look up its current owner, which will be the successor (rule 5)."""
        self.join_started_by = ingoing.source
        self.chord_id = new_chord_id()
        newcomer = (self.index, self.chord_id)
        self.medium.send(JoinReqMessage(self.index, entry_node, newcomer))

    def handle_join_request(self, ingoing: "JoinReqMessage") -> None:
        """Reply if this node owns the new chord id, and forward the request otherwise (rule 5)."""
        newcomer, chord_id = ingoing.newcomer
        if self.is_request_for_me(chord_id):
            owner = (self.index, self.chord_id)
            self.medium.send(JoinRspMessage(self.index, newcomer, owner, self.routing_data.prev))
        else:
            self.pass_on(ingoing, self.next_hop(chord_id))

    def handle_join_response(self, ingoing: "JoinRspMessage") -> None:
        """Enter the ring and notify the successor (rule 6)."""
        # Until better fingers are known, routing through the successor is slow but correct.
        fingers = [ingoing.successor] * template.address_size
        self.routing_data = RoutingData(self.index, self.chord_id, ingoing.prev, fingers)
        improve_fingers(self.routing_data, (self.index, self.chord_id))
        self.connected = True
        self.medium.send(NotifyMessage(self.index, ingoing.successor[0], self.routing_data))

    def handle_notify(self, ingoing: "NotifyMessage") -> None:
        """Make the new node `prev`, hand over its items, and announce it (rules 6 and 7)."""
        newcomer = ingoing.newcomer
        old_prev, _ = self.routing_data.prev
        self.routing_data.prev = (newcomer.index, newcomer.chord_id)
        for guid, data in self.saved_data:
            if not self.is_request_for_me(guid):
                self.medium.send(PutMessage(self.index, newcomer.index, guid, data))
        self.saved_data = [item for item in self.saved_data if self.is_request_for_me(item[0])]
        self.medium.send(StabilizeMessage(self.index, old_prev, newcomer))

    def handle_stabilize(self, ingoing: "StabilizeMessage") -> None:
        """Update both finger tables (rule 7), or finish the join at the new node (rule 8)."""
        newcomer = ingoing.newcomer
        if newcomer.index == self.index:
            self.routing_data.finger_table = newcomer.finger_table
            self.medium.send(JoinDoneMessage(self.index, self.join_started_by))
            return
        improve_fingers(self.routing_data, (newcomer.index, newcomer.chord_id))
        improve_fingers(newcomer, (self.index, self.chord_id))
        self.pass_on(ingoing, self.routing_data.prev[0])


class ChordNetwork(template.ChordNetwork):
    """The template's network, with this solution's nodes."""

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        if index == 0:
            check_size(number_of_devices)
            cls.init_routing_tables(number_of_devices)
            return ChordClient(index, number_of_devices, medium)
        if index == 1:
            return ChordNode(index, number_of_devices, medium, False, None)
        return ChordNode(index, number_of_devices, medium, True, all_routing_data[index - 2])


@dataclass
class JoinReqMessage(template.JoinReqMessage):
    """Asks for the successor of a new node. It is routed like a PUT, by that node's chord id."""

    newcomer: tuple[int, int]  # (device index, chord id)

    def __str__(self):
        return f"{super().__str__()}: (new node {self.newcomer[1]})"


@dataclass
class JoinRspMessage(template.JoinRspMessage):
    """Tells the new node that it belongs between `prev` and `successor`."""

    successor: tuple[int, int]
    prev: tuple[int, int]

    def __str__(self):
        return f"{super().__str__()}: (between {self.prev[1]} and {self.successor[1]})"


@dataclass
class NotifyMessage(template.NotifyMessage):
    """Carries the new node's routing data to its successor."""

    newcomer: RoutingData

    def __str__(self):
        return f"{super().__str__()}: (new node {self.newcomer.chord_id})"


@dataclass
class StabilizeMessage(template.StabilizeMessage):
    """Carries the new node's routing data backward around the ring to the new node."""

    newcomer: RoutingData

    def __str__(self):
        return f"{super().__str__()}: (new node {self.newcomer.chord_id})"
