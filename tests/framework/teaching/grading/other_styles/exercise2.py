from typing import Dict, Tuple, Union

from emulators.api.students import Device, Medium, MessageStub
from lectures.lecture02_routing.given import RipMessage, RoutableMessage, in_words


class RipCommunication(Device):
    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.neighbors = [(index + 1) % number_of_devices, (index - 1) % number_of_devices]
        # my own row is in my table, too
        self.routing_table = {index: (index, 0)}
        for neigh in self.neighbors:
            self.routing_table[neigh] = (neigh, 1)
        self.sent_it = False
        self.idle = 0

    def run(self):
        self.table_changed()
        while True:
            ingoing = self.medium().receive()
            if ingoing is None:
                self.idle += 1
                if self.idle % 10 == 0:  # the book sends tables regularly, too
                    self.send_table()
                self.medium().wait_for_next_round()
                continue
            self.handle_ingoing(ingoing)

    def merge_tables(self, src: int, table: Dict[int, Tuple[int, int]]) -> Union[Dict, None]:
        new = {k: v for k, v in self.routing_table.items()}
        changed = False
        for dst in table:
            cost = 1 + table[dst][1]
            if dst not in new.keys() or cost < new[dst][1]:
                new[dst] = (src, cost)
                changed = True
        if changed:
            return new
        return None

    def routing_table_complete(self) -> bool:
        if len(self.routing_table) < self.number_of_devices():
            return False
        return all(row[1] <= self.number_of_devices() // 2 for row in self.routing_table.values())

    def use_network(self):
        if not self.sent_it:
            self.sent_it = True
            if self.index() == 0:
                far = self.number_of_devices() // 2
                hop = self.routing_table[far][0]
                self.medium().send(RoutableMessage(0, hop, 0, far, "hello"))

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
