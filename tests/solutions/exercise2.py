"""Lecture 2, reference solution: RIP on a ring.

The classes build on each other:

    TableRip               builds the ring, merges tables, and compares rules A and B (tasks 1 to 4)
    RipCommunication       also sends a message to the opposite side of the ring (task 5)
    HastyRip               stops once a message for it arrives, stranding others (task 6)
    TerminatingRip         stops when no other device needs it anymore (task 6)
    NegativeCostRip        has a link that costs -1, so the distances decrease forever (task 7)
    NegativeCostNoEchoRip  has the same link but ignores routes that double back (task 7)
    LinkFailureRip         recovers when the link from device 0 to the last device fails (task 8)
"""

from emulators.api.students import Device, Medium, MessageStub
from exercises.exercise2 import RipCommunication as Template
from exercises.exercise2 import RipMessage, RoutableMessage, Table, in_words

# The test suite looks for the provided messages in this module.
__all__ = ["RipMessage", "RoutableMessage"]


def every_destination_known(table: Table, number_of_devices: int) -> bool:
    """Rule A: there is a route to every other device, although it may be a detour."""
    return len(table) >= number_of_devices - 1


def no_detour(table: Table, number_of_devices: int) -> bool:
    """Rule B: rule A holds, and no route is longer than half the ring.

    A ring has two routes to each destination, of lengths d and n - d. A route is therefore optimal
    if and only if it has at most n / 2 links, so this rule is exact. However, it relies on the
    network topology and would not work on the Internet.
    """
    farthest = max(distance for _, distance in table.values())
    return every_destination_known(table, number_of_devices) and farthest <= number_of_devices / 2


class TableRip(Template):
    """RIP on a ring whose links all cost 1 and never fail."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        # Skip the template's constructor, which connects the devices in a line.
        Device.__init__(self, index, number_of_devices, medium)
        left = (index - 1) % number_of_devices
        right = (index + 1) % number_of_devices
        self.neighbors = sorted({left, right})  # With two devices, left and right are the same.
        self.routing_table = {other: (other, self.cost(other)) for other in self.neighbors}
        self.complete_by_rule_a = 0  # how often the table appeared to be complete
        self.complete_by_rule_b = 0

    def cost(self, neighbor: int) -> int:
        """Return the cost of the link to a neighbor."""
        return 1

    def merge_tables(self, src: int, table: Table) -> Table | None:
        """Accept every offer of a new or shorter route (rules 3 and 4).

        Distances can only decrease, so an old table that arrives late does no harm.
        """
        merged = dict(self.routing_table)
        for destination, (_, distance) in table.items():
            offer = distance + self.cost(src)
            if destination == self.index:
                continue
            if destination not in merged or offer < merged[destination][1]:
                merged[destination] = (src, offer)
        return merged if merged != self.routing_table else None

    def routing_table_complete(self) -> bool:
        if every_destination_known(self.routing_table, self.number_of_devices):
            self.complete_by_rule_a += 1
        if no_detour(self.routing_table, self.number_of_devices):
            self.complete_by_rule_b += 1
            return True
        return False

    def use_network(self) -> None:
        self.medium.log("routing table is complete")

    def print_result(self) -> None:
        counts = f"{self.complete_by_rule_a} by rule A, {self.complete_by_rule_b} by rule B"
        print(f"Device {self.index}: completions: {counts}; {in_words(self.routing_table)}")


class RipCommunication(TableRip):
    """Sends a message to the opposite side of the ring once the table is complete.

    The message arrives even if the other tables are still incomplete. The next hop must have a
    route, because it offered one, and routes are never removed.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.received: list[RoutableMessage] = []  # the messages delivered to this device

    def use_network(self) -> None:
        opposite = (self.index + self.number_of_devices // 2) % self.number_of_devices
        self.send_far(opposite, "hello")

    def send_far(self, last_node: int, content: str) -> None:
        self.route(RoutableMessage(self.index, self.index, self.index, last_node, content))

    def deliver(self, message: RoutableMessage) -> None:
        super().deliver(message)
        self.received.append(message)


class HastyRip(RipCommunication):
    """Stops as soon as a message addressed to it arrives, so it fails to forward later messages."""

    def may_stop(self) -> bool:
        return len(self.received) > 0


class QuitMessage(MessageStub):
    """Announces that all devices are done. The receiver forwards this message and stops."""

    def __str__(self) -> str:
        return f"QuitMessage {self.source} -> {self.destination}"


class TerminatingRip(RipCommunication):
    """Stops when no other device needs this one anymore.

    A device reports "done" to device 0 once its table is complete and it has received "hello".
    When device 0 has n reports, all tables are complete and no RoutableMessage is in transit.
    Device 0 then sends a QuitMessage to its neighbors and stops. Each device that receives a
    QuitMessage forwards it and stops too.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.ready = False  # whether the table is complete
        self.greeted = False  # whether the message for this device has arrived
        self.reports = 0  # Only device 0 receives reports.
        self.quit = False

    def use_network(self) -> None:
        super().use_network()
        self.ready = True
        self.report_when_done()

    def deliver(self, message: RoutableMessage) -> None:
        super().deliver(message)
        if message.content == "done":
            self.count_report()
        else:
            self.greeted = True
            self.report_when_done()

    def report_when_done(self) -> None:
        if self.ready and self.greeted:
            self.send_far(0, "done")

    def count_report(self) -> None:
        self.reports += 1
        if self.reports == self.number_of_devices:
            self.stop_and_pass_on()

    def handle_ingoing(self, message: MessageStub) -> None:
        if isinstance(message, QuitMessage):
            self.stop_and_pass_on()
        else:
            super().handle_ingoing(message)

    def stop_and_pass_on(self) -> None:
        self.quit = True
        for neighbor in self.neighbors:
            self.medium.send(QuitMessage(self.index, neighbor))

    def may_stop(self) -> bool:
        return self.quit


class LinkFailureRip(TableRip):
    """After a while, the link between the last device and device 0 fails, leaving a line.

    Routes can now get worse, so this class needs the full protocol:

    - When a link fails, the devices at both ends set the distance of every route over that link to
      infinity and send their tables.
    - An offer from a route's next hop is accepted even if it is worse than the current route.
    - Tables are also sent at regular intervals. Otherwise, an old table that arrives late could
      restore an outdated route, and nothing would ever correct it.
    - An offer that leads back through this device counts as infinite. Otherwise, two devices could
      pass a message back and forth, each believing that the other has a route.
    - Infinity is n because a route without a cycle has at most n - 1 links.
    """

    PERIOD = 5  # the number of rounds between regular updates

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.infinity = number_of_devices
        self.failure = 2 * number_of_devices + 10  # the round in which the link fails
        self.lifetime = self.failure + 4 * number_of_devices + 20

    def run(self) -> None:
        self.table_changed()
        for now in range(1, self.lifetime):
            self.medium.wait_for_next_round()
            for message in self.medium.receive_all():
                if message.source in self.neighbors:  # Messages on the failed link are lost.
                    self.handle_ingoing(message)
            if now == self.failure:
                self.first_link_fails()
            if now % self.PERIOD == 0:
                self.send_table()

    def first_link_fails(self) -> None:
        ends = {0: self.number_of_devices - 1, self.number_of_devices - 1: 0}
        if self.index in ends and self.number_of_devices > 2:
            self.lose_neighbor(ends[self.index])

    def lose_neighbor(self, lost: int) -> None:
        self.neighbors.remove(lost)
        for destination, (next_hop, _) in self.routing_table.items():
            if next_hop == lost:
                self.routing_table[destination] = (lost, self.infinity)
        self.send_table()

    def merge_tables(self, src: int, table: Table) -> Table | None:
        merged = dict(self.routing_table)
        for destination, (next_hop, distance) in table.items():
            if destination == self.index:
                continue
            if next_hop == self.index:
                distance = self.infinity
            offer = min(distance + self.cost(src), self.infinity)
            known_hop, known_distance = merged.get(destination, (src, self.infinity))
            if offer < known_distance or known_hop == src:
                merged[destination] = (src, offer)
        return merged if merged != self.routing_table else None


class NegativeCostRip(TableRip):
    """The link between devices 0 and 1 costs -1, and all other links cost 1.

    Crossing this link and coming back costs -2, which makes any route "shorter". The two devices
    keep accepting their own routes back from each other, so the tables never converge.
    """

    def cost(self, neighbor: int) -> int:
        return -1 if {self.index, neighbor} == {0, 1} else 1

    def use_network(self) -> None:
        """Do nothing. Rule B is meaningless here because distances no longer count links."""


class NegativeCostNoEchoRip(NegativeCostRip):
    """Ignores offers that lead back through this device (`Rr.link ≠ n` in [CDK]).

    A route can no longer double back, so the only cycle is the whole ring. That cycle costs
    (n - 1) - 1, which is positive for three or more devices, so the tables converge. With two
    devices, there is nothing to learn. If the link cost less than -(n - 1), even this class would
    not converge.
    """

    def merge_tables(self, src: int, table: Table) -> Table | None:
        offers = {
            destination: (next_hop, distance)
            for destination, (next_hop, distance) in table.items()
            if next_hop != self.index
        }
        return super().merge_tables(src, offers)
