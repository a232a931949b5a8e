"""Lecture 2, with a dataclass for offers and with comprehensions."""

from dataclasses import dataclass
from typing import Any

from emulators.Device import Device
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub

# {destination: (next hop, distance)}
Table = dict[int, tuple[int, int]]


class RipMessage(MessageStub):
    """The routing table of the sender."""

    def __init__(self, sender: int, destination: int, table: Table) -> None:
        super().__init__(sender, destination)
        self.table = table

    def __str__(self) -> str:
        return f"RipMessage {self.source} -> {self.destination}: {in_words(self.table)}"


class RoutableMessage(MessageStub):
    """A message for `last_node`, on its way from hop to hop."""

    def __init__(
        self, sender: int, destination: int, first_node: int, last_node: int, content: Any
    ) -> None:
        super().__init__(sender, destination)
        self.first_node = first_node
        self.last_node = last_node
        self.content = content

    def __str__(self) -> str:
        hop = f"RoutableMessage {self.source} -> {self.destination}"
        return f"{hop}: from {self.first_node} to {self.last_node}: {self.content}"


def in_words(table: Table) -> str:
    """The rows of a table in one line: `3 via 2 (4)` is destination 3, next hop 2, distance 4."""
    rows = [f"{destination} via {hop} ({far})" for destination, (hop, far) in sorted(table.items())]
    return ", ".join(rows)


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
    """A device that finds out the way to all others, and passes messages on."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.neighbors = sorted({(index + step) % number_of_devices for step in (1, -1)})
        self.routing_table: Table = {neighbor: (neighbor, 1) for neighbor in self.neighbors}
        self.greeted = False

    def run(self) -> None:
        self.table_changed()
        while not self.may_stop():
            message = self.medium.receive()
            if message is None:  # nothing here now: let time pass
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
        """The table is new or different: tell the neighbors, and see whether it is complete."""
        self.send_table()
        if self.routing_table_complete():
            self.use_network()

    def send_table(self) -> None:
        for neighbor in self.neighbors:
            self.medium.send(RipMessage(self.index, neighbor, self.routing_table))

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
        """May this device stop? A router in the Internet never does: then a limit ends the run."""
        return False

    def route(self, message: RoutableMessage) -> None:
        """Deliver a message that is for me, hand on one that is for somebody else."""
        if message.last_node == self.index:
            self.deliver(message)
        elif message.last_node in self.routing_table:
            next_hop, _ = self.routing_table[message.last_node]
            message.source, message.destination = self.index, next_hop
            self.medium.send(message)
        else:
            self.medium.log(f"knows no way to {message.last_node}, drops: {message.content}")

    def deliver(self, message: RoutableMessage) -> None:
        """A message has arrived at its last node, which is this device."""
        self.medium.log(f"got from {message.first_node}: {message.content}")

    def print_result(self) -> None:
        known = f"{len(self.routing_table)} of {self.number_of_devices - 1}"
        print(f"Device {self.index}: knows {known} destinations: {in_words(self.routing_table)}")
