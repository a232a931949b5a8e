"""A right JOIN on the template of the original course: the newcomer's message tours the ring."""

import random
import time

from emulators.Device import Device
from emulators.MessageStub import MessageStub

address_size = 6
all_nodes = []
all_routing_data = []


def distance(start, end):
    return (end - start) % 2**address_size


def find_owner(members, address):
    return min(members, key=lambda member: distance(address, member[1]))


class RoutingData:
    def __init__(self, index, chord_id, members):
        self.index = index
        self.chord_id = chord_id
        self.update(members)

    def update(self, members):
        self.prev = max(members, key=lambda member: distance(self.chord_id, member[1]))
        self.finger_table = [
            find_owner(members, self.chord_id + 2**number) for number in range(address_size)
        ]


class QuitMessage(MessageStub):
    pass


class PutMessage(MessageStub):
    def __init__(self, sender, destination, guid, data):
        super().__init__(sender, destination)
        self.guid = guid
        self.data = data


class StartJoinMessage(MessageStub):
    def __init__(self, sender, destination, chord_id):
        super().__init__(sender, destination)
        self.chord_id = chord_id


class JoinReqMessage(MessageStub):
    def __init__(self, sender, destination, members):
        super().__init__(sender, destination)
        self.members = members


class NotifyMessage(JoinReqMessage):
    pass


class ChordNode(Device):
    def __init__(self, index, number_of_devices, medium, routing_data):
        super().__init__(index, number_of_devices, medium)
        self.routing_data = routing_data
        self.saved_data = []

    def run(self):
        while True:
            for ingoing in self.medium.receive_all():
                if isinstance(ingoing, QuitMessage):
                    return
                self.handle_ingoing(ingoing)
            self.medium.wait_for_next_round()

    def is_request_for_me(self, guid):
        own = self.routing_data.chord_id
        return distance(guid, own) < distance(self.routing_data.prev[1], own)

    def next_hop(self, guid):
        own = self.routing_data.chord_id
        for index, chord_id in reversed(self.routing_data.finger_table):
            if 0 < distance(own, chord_id) <= distance(own, guid):
                return index
        return self.routing_data.finger_table[0][0]

    def store(self, guid, data):
        if self.is_request_for_me(guid):
            self.saved_data.append((guid, data))
        else:
            self.medium.send(PutMessage(self.index, self.next_hop(guid), guid, data))

    def handle_ingoing(self, ingoing):
        if isinstance(ingoing, PutMessage):
            self.store(ingoing.guid, ingoing.data)
        elif isinstance(ingoing, StartJoinMessage):
            self.medium.send(JoinReqMessage(1, 2, [(1, ingoing.chord_id)]))
        elif isinstance(ingoing, NotifyMessage):
            self.take_place(ingoing.members)
        else:
            self.pass_around(ingoing.members)

    def pass_around(self, members):
        myself = (self.index, self.routing_data.chord_id)
        if myself in members:
            self.medium.send(NotifyMessage(self.index, 1, members))
        else:
            successor, _ = self.routing_data.finger_table[0]
            self.medium.send(JoinReqMessage(self.index, successor, [*members, myself]))

    def take_place(self, members):
        if self.index == 1:
            self.routing_data = RoutingData(*members[0], members)
            for index, _ in members[1:]:
                self.medium.send(NotifyMessage(1, index, members))
            return
        self.routing_data.update(members)
        items, self.saved_data = self.saved_data, []
        for guid, data in items:
            if self.is_request_for_me(guid):
                self.saved_data.append((guid, data))
            else:
                self.medium.send(PutMessage(self.index, 1, guid, data))

    def print_result(self):
        print(f"Chord node {self.index} quits, it had {len(self.saved_data)} data blocks")


class ChordClient(Device):
    def run(self):
        for guid in range(2**address_size):
            self.medium.send(PutMessage(self.index, 2, guid, "hello"))
        time.sleep(3)
        free_ids = sorted(set(range(2**address_size)) - set(all_nodes))
        self.medium.send(StartJoinMessage(self.index, 1, random.choice(free_ids)))
        time.sleep(10)
        for i in range(1, self.number_of_devices):
            self.medium.send(QuitMessage(self.index, i))

    def print_result(self):
        print(f"client {self.index} quits")


class ChordNetwork:
    def __new__(cls, index, number_of_devices, medium):
        if not all_nodes:
            all_nodes.extend(sorted(random.sample(range(2**address_size), number_of_devices - 2)))
            members = list(enumerate(all_nodes, start=2))
            all_routing_data.extend(RoutingData(*member, members) for member in members)
        if index == 0:
            return ChordClient(index, number_of_devices, medium)
        routing_data = all_routing_data[index - 2] if index > 1 else None
        return ChordNode(index, number_of_devices, medium, routing_data)
