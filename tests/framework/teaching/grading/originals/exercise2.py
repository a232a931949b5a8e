"""A right solution of lecture 2 on the template of the original course."""

from emulators.Device import Device
from emulators.MessageStub import MessageStub

# given as in the original course: `run`, which compares a device by `is` and never ends


class RipMessage(MessageStub):
    def __init__(self, sender, destination, table):
        super().__init__(sender, destination)
        self.table = table


class RoutableMessage(MessageStub):
    def __init__(self, sender, destination, first_node, last_node, content):
        super().__init__(sender, destination)
        self.content = content
        self.first_node = first_node
        self.last_node = last_node


class RipCommunication(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.neighbors = [(index - 1) % number_of_devices, (index + 1) % number_of_devices]
        self.routing_table = dict()
        self.has_greeted = False

    def run(self):
        for neigh in self.neighbors:
            self.routing_table[neigh] = (neigh, 1)
        self.routing_table[self.index] = (self.index, 0)
        for neigh in self.neighbors:
            self.medium.send(RipMessage(self.index, neigh, self.routing_table))
        while True:
            self.greet()
            ingoing = self.medium.receive()
            if ingoing is None:
                self.medium.wait_for_next_round()
                continue
            if type(ingoing) is RipMessage:
                returned_table = self.merge_tables(ingoing.source, ingoing.table)
                if returned_table is not None:
                    self.routing_table = returned_table
                    for neigh in self.neighbors:
                        self.medium.send(RipMessage(self.index, neigh, self.routing_table))
            if type(ingoing) is RoutableMessage:
                if ingoing.last_node is self.index:
                    print(f"\tDevice {self.index}: delivered {ingoing.content}")
                    continue
                self.route(ingoing.first_node, ingoing.last_node, ingoing.content)
            self.medium.wait_for_next_round()

    def greet(self):
        if self.index == 0 and not self.has_greeted and self.routing_table_complete():
            self.has_greeted = True
            self.route(0, self.number_of_devices // 2, "hello")

    def route(self, first, last, content):
        (next_hop, distance) = self.routing_table[last]
        self.medium.send(RoutableMessage(self.index, next_hop, first, last, content))

    def merge_tables(self, src, table):
        changed = False
        new_table = dict(self.routing_table)
        for dest in table:
            (hop, distance) = table[dest]
            if dest not in new_table or distance + 1 < new_table[dest][1]:
                new_table[dest] = (src, distance + 1)
                changed = True
        return new_table if changed else None

    def routing_table_complete(self):
        if len(self.routing_table) < self.number_of_devices:
            return False
        for row in self.routing_table:
            (next_hop, distance) = self.routing_table[row]
            if distance > (self.number_of_devices / 2):
                return False
        return True

    def print_result(self):
        print(f"\tDevice {self.index} has routing table: {self.routing_table}")
