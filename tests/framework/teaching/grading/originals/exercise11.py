import random
import time

from emulators.Device import Device
from emulators.MessageStub import MessageStub

# given as in the original course: a client that stores one text at each address, sleeps, and quits;
# a node keeps what is stored without its key

address_size = 6
all_nodes = []
all_routing_data = []


class RoutingData:
    def __init__(self, index, chord_id, prev, finger_table):
        self.index = index
        self.chord_id = chord_id
        self.prev = prev
        self.finger_table = finger_table


def in_between(candidate, low, high):
    if low == high:
        return False
    if low < high:
        return candidate > low and candidate < high
    else:
        return candidate > low or candidate < high


class ChordNode(Device):
    def __init__(self, index, number_of_devices, medium, connected, routing_data):
        super().__init__(index, number_of_devices, medium)
        self.connected = connected
        self.routing_data = routing_data
        self.saved_data = []

    def run(self):
        while True:
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.medium.wait_for_next_round()

    def is_request_for_me(self, guid):
        own = self.routing_data.chord_id
        return guid == own or in_between(guid, self.routing_data.prev[1], own)

    def next_hop(self, guid):
        own = self.routing_data.chord_id
        fingers = self.routing_data.finger_table
        if guid == fingers[0][1] or in_between(guid, own, fingers[0][1]):
            return fingers[0][0]
        for index, chord_id in reversed(fingers):
            if chord_id == guid or in_between(chord_id, own, guid):
                return index
        return fingers[0][0]

    def handle_ingoing(self, ingoing):
        if isinstance(ingoing, PutMessage):
            if self.is_request_for_me(ingoing.guid):
                self.saved_data.append(ingoing.data)
            else:
                next_hop = self.next_hop(ingoing.guid)
                self.medium.send(PutMessage(self.index, next_hop, ingoing.guid, ingoing.data))
        if isinstance(ingoing, GetReqMessage):
            pass
        if isinstance(ingoing, StartJoinMessage):
            pass
        if isinstance(ingoing, JoinReqMessage):
            pass
        if isinstance(ingoing, QuitMessage):
            return False
        return True

    def print_result(self):
        if self.routing_data is not None:
            my_range = self.routing_data.chord_id - self.routing_data.prev[1]
            if my_range < 0:
                my_range += pow(2, address_size)
            print(
                f"Chord node {self.index} quits, it managed {my_range} addresses, "
                f"it had {len(self.saved_data)} data blocks"
            )
        else:
            print(f"Chord node {self.index} quits, it was still disconnected")


class ChordClient(Device):
    def run(self):
        for guid in range(pow(2, address_size)):
            self.medium.send(PutMessage(self.index, 2, guid, "hello"))
        time.sleep(10)
        for i in range(1, self.number_of_devices):
            self.medium.send(QuitMessage(self.index, i))
        return

    def print_result(self):
        print(f"client {self.index} quits")


class ChordNetwork:
    def init_routing_tables(number_of_devices):
        N = number_of_devices - 2
        while len(all_nodes) < N:
            new_chord_id = random.randint(0, pow(2, address_size) - 1)
            if new_chord_id not in all_nodes:
                all_nodes.append(new_chord_id)
        all_nodes.sort()
        for id in range(N):
            prev_id = (id - 1) % N
            fingers = []
            for i in range(address_size):
                at_least = (all_nodes[id] + pow(2, i)) % pow(2, address_size)
                candidate = (id + 1) % N
                while in_between(all_nodes[candidate], all_nodes[id], at_least):
                    candidate = (candidate + 1) % N
                fingers.append((candidate + 2, all_nodes[candidate]))
            prev = (prev_id + 2, all_nodes[prev_id])
            all_routing_data.append(RoutingData(id + 2, all_nodes[id], prev, fingers))

    def __new__(cls, index, number_of_devices, medium):
        if all_nodes == []:
            cls.init_routing_tables(number_of_devices)
        if index == 0:
            return ChordClient(index, number_of_devices, medium)
        if index == 1:
            return ChordNode(index, number_of_devices, medium, False, None)
        return ChordNode(index, number_of_devices, medium, True, all_routing_data[index - 2])


class QuitMessage(MessageStub):
    pass


class PutMessage(MessageStub):
    def __init__(self, sender, destination, guid, data):
        super().__init__(sender, destination)
        self.guid = guid
        self.data = data


class GetReqMessage(MessageStub):
    def __init__(self, sender, destination, guid):
        super().__init__(sender, destination)
        self.guid = guid


class GetRspMessage(MessageStub):
    def __init__(self, sender, destination, guid, data):
        super().__init__(sender, destination)
        self.guid = guid
        self.data = data


class StartJoinMessage(MessageStub):
    pass


class JoinReqMessage(MessageStub):
    pass
