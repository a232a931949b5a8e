"""Lecture 2: the Routing Information Protocol (RIP).

At first, a device knows only its neighbors. By exchanging routing tables with them, it learns the
shortest route to every other device.

Complete `RipCommunication`: first `__init__` (task 1), then `merge_tables` (task 2),
`routing_table_complete` (task 4) and `use_network` (task 5). Search for TODO. For the bonus tasks,
add the classes `TerminatingRip` and `LinkFailureRip` at the end of this file.

Run it:
    python3 exercise_runner.py --lecture 2 --algorithm RipCommunication --type async --devices 10

The rules and tasks are in docs/lectures/02.md.
The messages are provided in lectures/lecture02_routing/given.py.
"""

from emulators.api.students import Device, Medium, MessageStub
from lectures.lecture02_routing.given import RipMessage, RoutableMessage, Table, in_words

# Keep these names unchanged. The grader depends on them:
# RipMessage, RoutableMessage, RipCommunication, RipCommunication.neighbors,
# RipCommunication.routing_table, RipCommunication.merge_tables,
# RipCommunication.routing_table_complete


class RipCommunication(Device):
    """A router that learns a route to every other device and forwards messages."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        ring = {(index - 1) % number_of_devices, (index + 1) % number_of_devices}
        self.neighbors = sorted(ring - {index})
        self.routing_table: Table = {neighbor: (neighbor, 1) for neighbor in self.neighbors}
        self.greeted = False

    def merge_tables(self, src: int, table: Table) -> Table | None:
        merged = dict(self.routing_table)
        for destination, (_, distance) in table.items():
            if destination == self.index:
                continue
            if destination not in merged or distance + 1 < merged[destination][1]:
                merged[destination] = (src, distance + 1)
        return merged if merged != self.routing_table else None

    def routing_table_complete(self) -> bool:
        n = self.number_of_devices
        rows = self.routing_table.values()
        return len(rows) == n - 1 and all(distance <= n // 2 for _, distance in rows)

    def use_network(self) -> None:
        if not self.greeted:
            self.greeted = True
            far = (self.index + self.number_of_devices // 2) % self.number_of_devices
            self.route(RoutableMessage(self.index, far, self.index, far, "hello"))

    def may_stop(self) -> bool:
        """Return True if this device may stop. A real router never stops, but see task 6."""
        return False

    # The methods below are already implemented.

    def run(self) -> None:
        self.table_changed()
        while not self.may_stop():
            message = self.medium.receive()
            if message is None:
                self.medium.wait_for_next_round()
            else:
                self.handle_ingoing(message)

    def handle_ingoing(self, message: MessageStub) -> None:
        if isinstance(message, RipMessage):
            merged = self.merge_tables(message.source, message.table)
            if merged is not None:
                self.routing_table = merged
                self.table_changed()
        elif isinstance(message, RoutableMessage):
            self.route(message)

    def table_changed(self) -> None:
        """Send the new table to the neighbors (rule 2) and check whether it is complete."""
        self.send_table()
        if self.routing_table_complete():
            self.use_network()

    def send_table(self) -> None:
        for neighbor in self.neighbors:
            self.medium.send(RipMessage(self.index, neighbor, self.routing_table))

    def route(self, message: RoutableMessage) -> None:
        """Deliver the message if it is for this device; otherwise, forward it (rule 5)."""
        if message.last_node == self.index:
            self.deliver(message)
        elif message.last_node in self.routing_table:
            next_hop, _ = self.routing_table[message.last_node]
            message.source = self.index
            message.destination = next_hop
            self.medium.send(message)
        else:
            self.medium.log(f"knows no way to {message.last_node}, drops: {message.content}")

    def deliver(self, message: RoutableMessage) -> None:
        """Handle a message that has reached its final destination."""
        self.medium.log(f"got from {message.first_node}: {message.content}")

    def print_result(self) -> None:
        known = f"{len(self.routing_table)} of {self.number_of_devices - 1} destinations"
        print(f"Device {self.index}: knows {known}: {in_words(self.routing_table)}")


class Done(MessageStub):
    """These devices have a complete table and have got their message."""

    def __init__(self, sender: int, destination: int, devices) -> None:
        super().__init__(sender, destination)
        self.devices = devices


class TerminatingRip(RipCommunication):
    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.got_message = False
        self.done: set[int] = set()

    def deliver(self, message: RoutableMessage) -> None:
        super().deliver(message)
        self.got_message = True

    def handle_ingoing(self, message: MessageStub) -> None:
        known = len(self.done)
        if isinstance(message, Done):
            self.done |= message.devices
        else:
            super().handle_ingoing(message)
        if self.got_message and self.greeted:
            self.done.add(self.index)
        if len(self.done) > known:
            for neighbor in self.neighbors:
                self.medium.send(Done(self.index, neighbor, self.done))

    def may_stop(self) -> bool:
        return len(self.done) == self.number_of_devices


class LinkFailureRip(RipCommunication):
    FAILS_AFTER = 30
    PERIOD = 5
    INFINITY = 16

    def run(self) -> None:
        self.table_changed()
        rounds = 0
        while True:
            for message in self.medium.receive_all():
                if message.source in self.neighbors or isinstance(message, RoutableMessage):
                    self.handle_ingoing(message)
            rounds += 1
            if rounds == self.FAILS_AFTER:
                self.fail_link()
            if rounds % self.PERIOD == 0:
                self.send_table()
            self.medium.wait_for_next_round()

    def fail_link(self) -> None:
        last = self.number_of_devices - 1
        if self.index in (0, last):
            lost = last - self.index
            self.neighbors = [i for i in self.neighbors if i != lost]
            self.routing_table = {
                destination: (hop, self.INFINITY if hop == lost else distance)
                for destination, (hop, distance) in self.routing_table.items()
            }
            self.send_table()

    def merge_tables(self, src: int, table: Table) -> Table | None:
        merged = dict(self.routing_table)
        for destination, (hop, distance) in table.items():
            if destination == self.index:
                continue
            offer = self.INFINITY if hop == self.index else min(distance + 1, self.INFINITY)
            my_hop, my_distance = merged.get(destination, (None, self.INFINITY))
            if offer < my_distance or my_hop == src:
                merged[destination] = (src, offer)
        return merged if merged != self.routing_table else None
