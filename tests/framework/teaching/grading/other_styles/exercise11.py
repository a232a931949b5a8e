import random

from emulators.api.students import Device, Medium, MessageStub, System
from lectures.lecture11_chord.given import (
    BaseChordClient,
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


def up(low, high):
    # how far is it from low up to high
    return (high - low) % 2**address_size


def fingers_of(chord_id, ring):
    return [min(ring, key=lambda node: up(chord_id + 2**i, node[1])) for i in range(address_size)]


class ChordNode(Device):
    def __init__(self, index, number_of_devices, medium: Medium, connected, routing_data):
        super().__init__(index, number_of_devices, medium)
        self.connected = connected
        self.routing_data = routing_data
        self.saved_data = {}

    def run(self):
        # a node never stops by itself: the client says when
        while True:
            ingoing = self.medium().receive()
            if ingoing is None:
                self.medium().wait_for_next_round()
            elif not self.handle_ingoing(ingoing):
                return

    def is_request_for_me(self, guid):
        me = self.routing_data
        # nearer to me than to the one before me
        return up(guid, me.chord_id) < up(me.prev[1], me.chord_id)

    def next_hop(self, guid):
        # the closest preceding node, as in the paper; else the successor
        best, far = self.routing_data.finger_table[0][0], -1
        for index, node in self.routing_data.finger_table:
            if in_between(node, self.routing_data.chord_id, guid):
                if up(self.routing_data.chord_id, node) > far:
                    best, far = index, up(self.routing_data.chord_id, node)
        return best

    def routed(self, message, guid):
        # True when it has to go on, and does
        if self.is_request_for_me(guid):
            return False
        message.source = self.index()
        message.destination = self.next_hop(guid)
        self.medium().send(message)
        return True

    def handle_ingoing(self, ingoing: MessageStub):
        if isinstance(ingoing, PutMessage):
            if not self.routed(ingoing, ingoing.guid):
                self.saved_data[ingoing.guid] = ingoing.data
        elif isinstance(ingoing, GetReqMessage):
            if not self.routed(ingoing, ingoing.guid):
                data = self.saved_data.get(ingoing.guid, "")
                self.medium().send(GetRspMessage(self.index(), 0, ingoing.guid, data))
        elif isinstance(ingoing, StartJoinMessage):
            self.my_id = random.choice([a for a in range(2**address_size) if a not in all_nodes])
            self.medium().send(JoinReqMessage(self.index(), 2, self.index(), self.my_id))
        elif isinstance(ingoing, JoinReqMessage):
            if not self.routed(ingoing, ingoing.chord_id):
                self.let_in(ingoing.new, ingoing.chord_id)
        elif isinstance(ingoing, JoinRspMessage):
            self.saved_data.update(ingoing.data)
            self.prev = ingoing.prev
            self.medium().send(
                StabilizeMessage(
                    self.index(), ingoing.next[0], (self.index(), self.my_id), [ingoing.next]
                )
            )
        elif isinstance(ingoing, StabilizeMessage):
            self.walk(ingoing)
        elif isinstance(ingoing, QuitMessage):
            return False
        return True

    def let_in(self, new, chord_id):
        me = self.routing_data
        old, me.prev = me.prev, (new, chord_id)
        moving = {g: d for g, d in self.saved_data.items() if not self.is_request_for_me(g)}
        self.saved_data = {g: d for g, d in self.saved_data.items() if g not in moving}
        self.medium().send(
            JoinRspMessage(self.index(), new, (self.index(), me.chord_id), old, moving)
        )

    def walk(self, message):
        # once around the ring, upwards; the new node learns who is there
        if message.new[0] == self.index():
            ring = [message.new, *message.seen]
            self.routing_data = RoutingData(
                self.index(), self.my_id, self.prev, fingers_of(self.my_id, ring)
            )
            self.medium().send(JoinDoneMessage(self.index(), 0))
            return
        me = self.routing_data
        known = [*me.finger_table, message.new, (self.index(), me.chord_id)]
        me.finger_table = fingers_of(me.chord_id, known)
        seen = [*message.seen, (self.index(), me.chord_id)]
        self.medium().send(StabilizeMessage(self.index(), me.finger_table[0][0], message.new, seen))

    def print_result(self):
        print(f"Chord node {self.index()} quits, it was still connected")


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


class JoinReqMessage(MessageStub):
    def __init__(self, sender: int, destination: int, new, chord_id):
        super().__init__(sender, destination)
        self.new = new
        self.chord_id = chord_id


class JoinRspMessage(MessageStub):
    def __init__(self, sender: int, destination: int, following, prev, data):
        super().__init__(sender, destination)
        self.next = following
        self.prev = prev
        self.data = data


class StabilizeMessage(MessageStub):
    def __init__(self, sender: int, destination: int, new, seen):
        super().__init__(sender, destination)
        self.new = new
        self.seen = seen
