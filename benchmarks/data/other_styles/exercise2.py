"""Lecture 2, with a dataclass for offers and with comprehensions."""

from dataclasses import dataclass

from emulators.api.students import Device, Medium, MessageStub
from lectures.lecture02_routing.given import RipMessage, RoutableMessage, Table, in_words


@dataclass(frozen=True)
class Offer:
    target: int
    via: int
    hops: int

    def beats(self, row: tuple[int, int] | None) -> bool:
        return row is None or self.hops < row[1]

    @property
    def row(self) -> tuple[int, int]:
        return self.via, self.hops


class RipCommunication(Device):
    """A router that learns a route to every other device and forwards messages."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.neighbors = sorted({(index + step) % number_of_devices for step in (1, -1)})
        self.routing_table: Table = {neighbor: (neighbor, 1) for neighbor in self.neighbors}
        self.greeted = False

    def merge_tables(self, src: int, table: Table) -> Table | None:
        offers = [
            Offer(target, src, hops + 1)
            for target, (via, hops) in table.items()
            if target != self.index
        ]
        taken = {o.target: o.row for o in offers if o.beats(self.routing_table.get(o.target))}
        return self.routing_table | taken if taken else None

    def routing_table_complete(self) -> bool:
        others = set(range(self.number_of_devices)) - {self.index}
        half = self.number_of_devices // 2
        return all(o in self.routing_table and self.routing_table[o][1] <= half for o in others)

    def use_network(self) -> None:
        if not self.greeted:
            self.greeted = True
            farthest = max(self.routing_table, key=lambda target: self.routing_table[target][1])
            self.route(RoutableMessage(self.index, self.index, self.index, farthest, "hello"))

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
