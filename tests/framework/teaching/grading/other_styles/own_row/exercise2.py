"""RIP that advertises a row for itself, and notes in each routed message where it has been."""

from emulators.api.students import Device
from lectures.lecture02_routing.given import RipMessage, RoutableMessage


class Parcel:
    def __init__(self):
        self.visited = []


class RipCommunication(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.neighbors = sorted({(index + step) % number_of_devices for step in (1, -1)})
        self.routing_table = {neighbor: (neighbor, 1) for neighbor in self.neighbors}

    def run(self):
        self.table_changed()
        while True:
            message = self.medium.receive()
            if message is None:
                self.medium.wait_for_next_round()
            elif isinstance(message, RoutableMessage):
                self.route(message)
            elif merged := self.merge_tables(message.source, message.table):
                self.routing_table = merged
                self.table_changed()

    def table_changed(self):
        table = {**self.routing_table, self.index: (self.index, 0)}
        for receiver in (*self.neighbors, self.index):
            self.medium.send(RipMessage(self.index, receiver, table))
        if self.routing_table_complete():
            far = (self.index + self.number_of_devices // 2) % self.number_of_devices
            self.route(RoutableMessage(self.index, self.index, self.index, far, Parcel()))

    def merge_tables(self, src, table):
        merged = dict(self.routing_table)
        for destination, (_, distance) in table.items():
            is_better = destination not in merged or distance + 1 < merged[destination][1]
            if is_better and destination != self.index:
                merged[destination] = (src, distance + 1)
        return merged if merged != self.routing_table else None

    def routing_table_complete(self):
        distances = [distance for _, distance in self.routing_table.values()]
        size = self.number_of_devices
        return len(distances) == size - 1 and max(distances) <= size // 2

    def route(self, message):
        if message.last_node != self.index:
            message.content.visited.append(self.index)
            message.source = self.index
            message.destination = self.routing_table[message.last_node][0]
            self.medium.send(message)
