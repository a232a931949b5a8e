"""Lecture 2: the routing information protocol (RIP).

The rules (distance vector routing)
    A device knows its neighbors. Its routing table has a row for every destination it has
    heard of: the neighbor to send to (the next hop), and the distance, counted in links.
    At first the table holds the neighbors, each at distance 1.
    A device sends its whole table to all neighbors at first, and whenever its table has changed.
    When a table comes from neighbor `src`, every row of it is an offer: the destination can be
    reached through `src`, and is one link further away from here than from `src`.
    A device takes an offer when it has no row for that destination, or a longer one.
    (The full protocol also lets the next hop itself make a row worse, sends tables regularly,
    and has an infinite distance, for links that fail: docs/lectures/02.md.)

    A RoutableMessage travels over many links: each device on the way looks up the last node
    in its routing table, and hands the message to the next hop.

Source: [CDK] section 3.3.5, pages 115 to 118 (Coulouris, Dollimore, Kindberg, Blair: Distributed
Systems, 5th edition); C. Hedrick: Routing Information Protocol, RFC 1058 (1988).

Messages
    RipMessage        table: the routing table of the sender, {destination: (next hop, distance)}
    RoutableMessage   first_node, last_node: where it starts and where it must arrive; content
                      (source and destination are the two ends of one link, as always)

Given: both messages, exchange of tables, routing.
The grader reads RipMessage and RoutableMessage: keep their names and their fields.
To do: the ring in `__init__`, `merge_tables`, then `routing_table_complete`, `use_network`
    and `may_stop`. The bonus classes are called TerminatingRip and LinkFailureRip.

Run it with, for instance
    python3 exercise_runner.py --lecture 2 --algorithm RipCommunication --type async --devices 10
The tasks are in docs/lectures/02.md.
"""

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


class RipCommunication(Device):
    """A device that finds out the way to all others, and passes messages on."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        ring = {(index - 1) % number_of_devices, (index + 1) % number_of_devices}
        self.neighbors = sorted(ring - {index})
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
