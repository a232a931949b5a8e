"""Lecture 12: AODV routing in an ad hoc wireless network.

Each device has data for one other device but can send messages only to its neighbors. It finds a
route on demand by flooding the network with a request and waiting for a reply.

In `AodvNode`, write `send_route_request` and `handle_route_request` (task 2), followed by
`handle_route_reply` and `next_hop` (task 3). Search for TODO.

Run it with at least 2 devices:
    python3 exercise_runner.py --lecture 12 --algorithm AodvNode --type async --devices 10

The rules and tasks are in docs/lectures/12.md.
The topology generator and the other message classes are in lectures/lecture12_aodv/given.py.
"""

import threading
from dataclasses import dataclass
from typing import Optional

from emulators.api.students import Device, Medium, MessageStub, todo
from lectures.lecture12_aodv.given import BaseAodvNode, DataMessage, QuitMessage, TopologyCreator

# Keep these names unchanged. The grader depends on them:
# probability_arc, AodvNode.neighbors, AodvNode.forward_path, AodvNode.saved_data,
# AodvRreqMessage.first, AodvRreqMessage.last, AodvRrepMessage.first, AodvRrepMessage.last
# Keep the imports too.

probability_arc = 0.2  # the probability that any two devices are neighbors


@dataclass(eq=False)
class AodvRreqMessage(MessageStub):
    """A route request (RREQ). Device `first` is looking for a route to device `last`."""

    first: int
    last: int
    # TODO (task 2): Add any fields you need. The constructor takes the sender and the destination,
    # followed by the fields in the order listed here.

    def __str__(self):
        return f"RREQ {self.source} -> {self.destination}: ({self.first} -> {self.last})"


@dataclass(eq=False)
class AodvRrepMessage(MessageStub):
    """A route reply (RREP). It has the same `first` and `last` values as the request it answers."""

    first: int
    last: int
    # TODO (tasks 2 to 4): Add any fields you need.

    def __str__(self):
        return f"RREP {self.source} -> {self.destination}: ({self.first} -> {self.last})"


class AodvNode(BaseAodvNode):
    """A device that sends one data message of its own and forwards messages for other devices."""

    # All devices share this counter. It is not part of AODV and is used only to end the run.
    data_messages_received = 0
    messages_lock = threading.Lock()  # protects the counter

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.neighbors = TopologyCreator.get_topology(number_of_devices, probability_arc)[index]
        # Store only next hops in forward_path. Keep other route information in a separate table.
        self.forward_path: dict[int, int] = {}  # maps `last` to the next hop toward that device
        self.reverse_path = {}  # maps `first` (or a key of your choice) to the next hop back
        self.bcast_ids = []  # the route requests that this device has seen
        self.outgoing_message_cache: list[DataMessage] = []  # data waiting for a route
        self.saved_data: list[str] = []  # data delivered to this device

    def send_route_request(self, last: int) -> None:
        """Start looking for a route to `last`."""
        # TODO (task 2, rule 1): What can you use as the broadcast id?
        todo("AodvNode.send_route_request: ask all neighbors for a route")

    def handle_route_request(self, ingoing: AodvRreqMessage) -> None:
        # TODO (task 2, rules 2 and 3): Use self.bcast_ids and self.reverse_path.
        todo("AodvNode.handle_route_request: record the sender, then answer or forward the RREQ")

    def handle_route_reply(self, ingoing: AodvRrepMessage) -> None:
        # TODO (task 3, rules 4 and 5): Pass cached data to self.send_data. Task 4 adds rule 6.
        todo("AodvNode.handle_route_reply: record the route and forward the RREP or send the data")

    def next_hop(self, last: int) -> int | None:
        """Return the next hop on the route to `last`, or None if no route is known."""
        # TODO (task 3, rule 5): Use self.forward_path.
        todo("AodvNode.next_hop: look up the next hop toward a device")
        return None

    # The remaining methods are complete.

    def run(self):
        last = self.choose_destination()
        data = f"hello {last}, this is {self.index}"
        self.send_data(DataMessage(self.index, self.index, last, data))
        while True:
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.medium.wait_for_next_round()

    def send_data(self, message: DataMessage) -> None:
        """Send data to its next hop. If no route is known, cache the data and request a route."""
        hop = self.next_hop(message.last)
        if hop is None:
            self.outgoing_message_cache.append(message)
            self.send_route_request(message.last)
        else:
            message.source = self.index
            message.destination = hop
            self.medium.send(message)

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        """Handle one message. Return True if the device should keep running."""
        if isinstance(ingoing, QuitMessage):
            self.send_quit()
            return False
        if isinstance(ingoing, AodvRreqMessage):
            self.handle_route_request(ingoing)
        elif isinstance(ingoing, AodvRrepMessage):
            self.handle_route_reply(ingoing)
        elif isinstance(ingoing, DataMessage):
            if ingoing.last != self.index:
                self.send_data(ingoing)
            elif self.data_arrived(ingoing):
                self.send_quit()
                return False
        return True

    def data_arrived(self, message: DataMessage) -> bool:
        """Save data addressed to this device. Return True if all data has now been delivered."""
        self.saved_data.append(message.data)
        with AodvNode.messages_lock:
            AodvNode.data_messages_received += 1
            return AodvNode.data_messages_received == self.number_of_devices
