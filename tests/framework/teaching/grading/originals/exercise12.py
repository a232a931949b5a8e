import random
import threading

from emulators.Device import Device
from emulators.MessageStub import MessageStub
from exercises.exercise12 import *

# given as in the original course: the run ends when as much data has come as there are devices,
# counted in a class variable

probability_arc = 0.2


class AodvNode(Device):
    data_messages_received = 0
    messages_lock = threading.Lock()

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.neighbors = TopologyCreator.get_topology(number_of_devices, probability_arc)[index]
        self.forward_path = {}
        self.reverse_path = {}
        self.bcast_ids = []
        self.saved_data = []
        self.outgoing_message_cache = []
        self.requests = 0

    def run(self):
        last = random.randint(0, self.number_of_devices - 1)
        self.medium.send(DataMessage(self.index, self.index, last, f"Hi. I am {self.index}."))
        while True:
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.medium.wait_for_next_round()

    def next_hop(self, last):
        return self.forward_path.get(last)

    def handle_ingoing(self, ingoing):
        if isinstance(ingoing, DataMessage):
            if self.index == ingoing.last:
                self.saved_data.append(ingoing.data)
                AodvNode.messages_lock.acquire()
                AodvNode.data_messages_received += 1
                AodvNode.messages_lock.release()
                if AodvNode.data_messages_received == self.number_of_devices:
                    for i in range(0, self.number_of_devices):
                        self.medium.send(QuitMessage(self.index, i))
            else:
                next = self.next_hop(ingoing.last)
                if next is not None:
                    self.medium.send(DataMessage(self.index, next, ingoing.last, ingoing.data))
                    return True
                self.outgoing_message_cache.append(ingoing)
                self.requests += 1
                self.bcast_ids.append((self.index, self.requests))
                for n in self.neighbors:
                    self.medium.send(
                        AodvRreqMessage(self.index, n, self.index, ingoing.last, self.requests)
                    )
        if isinstance(ingoing, AodvRreqMessage):
            if (ingoing.first, ingoing.bcast_id) in self.bcast_ids:
                return True
            self.bcast_ids.append((ingoing.first, ingoing.bcast_id))
            if ingoing.first not in self.reverse_path:
                self.reverse_path[ingoing.first] = ingoing.source
            if self.index == ingoing.last:
                self.medium.send(
                    AodvRrepMessage(self.index, ingoing.source, ingoing.first, ingoing.last)
                )
            else:
                for n in self.neighbors:
                    self.medium.send(
                        AodvRreqMessage(
                            self.index, n, ingoing.first, ingoing.last, ingoing.bcast_id
                        )
                    )
        if isinstance(ingoing, AodvRrepMessage):
            if ingoing.last not in self.forward_path:
                self.forward_path[ingoing.last] = ingoing.source
            if self.index == ingoing.first:
                for message in list(self.outgoing_message_cache):
                    if message.last == ingoing.last:
                        self.outgoing_message_cache.remove(message)
                        self.medium.send(
                            DataMessage(self.index, ingoing.source, message.last, message.data)
                        )
            else:
                back = self.reverse_path[ingoing.first]
                self.medium.send(AodvRrepMessage(self.index, back, ingoing.first, ingoing.last))
        if isinstance(ingoing, QuitMessage):
            return False
        return True

    def print_result(self):
        print(
            f"AODV node {self.index} quits: neighbours = {self.neighbors}, "
            f"forward paths = {self.forward_path}, reverse paths = {self.reverse_path}, "
            f"saved data = {self.saved_data}, "
            f"length of message cache (should be 0) = {len(self.outgoing_message_cache)}"
        )


class TopologyCreator:
    __topology = None

    def __check_connected(topology):
        queue = [0]
        visited = [0]
        while queue:
            for neigh in topology.get(queue.pop(0)):
                if neigh not in visited:
                    visited.append(neigh)
                    queue.append(neigh)
        for n in topology:
            if n not in visited:
                return (visited[-1], n)
        return None

    def __create_topology(number_of_devices, probability):
        topology = {i: [] for i in range(number_of_devices)}
        for i in range(0, number_of_devices):
            for j in range(0, i):
                if random.random() < probability:
                    topology[i].append(j)
                    topology[j].append(i)
        while TopologyCreator.__check_connected(topology) is not None:
            (i, j) = TopologyCreator.__check_connected(topology)
            topology[i].append(j)
            topology[j].append(i)
        return topology

    @classmethod
    def get_topology(cls, number_of_devices, probability):
        if cls.__topology is None:
            cls.__topology = TopologyCreator.__create_topology(number_of_devices, probability)
        return cls.__topology


class AodvRreqMessage(MessageStub):
    def __init__(self, sender, destination, first, last, bcast_id):
        super().__init__(sender, destination)
        self.first = first
        self.last = last
        self.bcast_id = bcast_id
