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

from emulators.api.students import Device, Medium, MessageStub, todo
from lectures.lecture02_routing.given import RipMessage, RoutableMessage, Table, in_words

# Keep these names unchanged. The grader depends on them:
# RipMessage, RoutableMessage, RipCommunication, RipCommunication.neighbors,
# RipCommunication.routing_table, RipCommunication.merge_tables,
# RipCommunication.routing_table_complete


class RipCommunication(Device):
    """A router that learns a route to every other device and forwards messages."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        # TODO (task 1): The devices currently form a line (0 - 1 - 2 - ...). Make it a ring.
        self.neighbors = [i for i in (index - 1, index + 1) if 0 <= i < number_of_devices]
        todo("RipCommunication.__init__: connect the devices in a ring")

        # The table has the form {destination: (next hop, distance)}. See rule 1.
        self.routing_table: Table = {neighbor: (neighbor, 1) for neighbor in self.neighbors}

    def merge_tables(self, src: int, table: Table) -> Table | None:
        """Merge `table`, received from neighbor `src`, with this device's routing table.

        Return the new routing table, or None if nothing changes.
        """
        # TODO (task 2, rules 3 and 4): Build a new table. The caller stores and sends it.
        todo("merge_tables: accept every route that is new or shorter")
        return None

    def routing_table_complete(self) -> bool:
        """Return True if the routing table is known to be complete."""
        # TODO (task 4): Try rules A and B, and count how often each one returns True.
        todo("routing_table_complete: decide whether the table is complete")
        return False

    def use_network(self) -> None:
        """Send a test message. Called whenever `routing_table_complete` returns True."""
        # TODO (task 5): Create a RoutableMessage and pass it to self.route.
        todo("use_network: send a RoutableMessage to a device that is not a neighbor")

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
