"""Lecture 12, with a table of routes in a class of its own, and a dispatch table."""

import random
import threading
from dataclasses import dataclass

from emulators.api.students import Medium, MessageStub
from lectures.lecture12_aodv.given import BaseAodvNode, DataMessage, QuitMessage, TopologyCreator

probability_arc = 0.2  # the probability that any two devices are neighbors


@dataclass(frozen=True)
class Route:
    hop: int
    age: int
    length: int

    def rank(self):
        return self.age, -self.length


class RouteBook:
    def __init__(self, next_hops):
        self.next_hops = next_hops
        self.routes = {}

    def consider(self, target, route):
        known = self.routes.get(target)
        if known is None or route.rank() > known.rank():
            self.routes[target] = route
            self.next_hops[target] = route.hop


class AodvNode(BaseAodvNode):
    """A device that sends one data message of its own and forwards messages for other devices."""

    # All devices share this counter. It is not part of AODV and is used only to end the run.
    data_messages_received = 0
    messages_lock = threading.Lock()  # protects the counter

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.neighbors = TopologyCreator.get_topology(number_of_devices, probability_arc)[index]
        self.forward_path: dict[int, int] = {}
        self.book = RouteBook(self.forward_path)
        self.trail = {}  # (first, number of the flood) -> previous hop
        self.floods = 0
        self.replies = 0
        self.outgoing_message_cache: list[DataMessage] = []
        self.saved_data: list[str] = []

    def run(self):
        others = [index for index in range(self.number_of_devices) if index != self.index]
        last = random.choice(others)
        data = f"hello {last}, this is {self.index}"
        self.send_data(DataMessage(self.index, self.index, last, data))
        while True:
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.medium.wait_for_next_round()

    def next_hop(self, last: int) -> int | None:
        return self.forward_path.get(last)

    def send_data(self, message: DataMessage) -> None:
        """Send data to its next hop. If no route is known, cache the data and request a route."""
        hop = self.next_hop(message.last)
        if hop is None:
            self.outgoing_message_cache.append(message)
            self.send_route_request(message.last)
        else:
            message.source = self.index
            message.destination = hop
            self.medium.send(message)

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        handlers = {
            QuitMessage: lambda _: True,
            AodvRreqMessage: self.handle_route_request,
            AodvRrepMessage: self.handle_route_reply,
            DataMessage: self.handle_data,
        }
        finished = handlers[type(ingoing)](ingoing)
        if finished:
            self.send_quit()
        return not finished

    def handle_data(self, ingoing: "DataMessage") -> bool | None:
        arrived = ingoing.last == self.index
        return self.data_arrived(ingoing) if arrived else self.send_data(ingoing)

    def flood(self, first: int, last: int, number: int) -> None:
        for neighbor in self.neighbors:
            self.medium.send(AodvRreqMessage(self.index, neighbor, first, last, number))

    def send_route_request(self, last: int) -> None:
        self.floods += 1
        self.trail[self.index, self.floods] = self.index
        self.flood(self.index, last, self.floods)

    def handle_route_request(self, ingoing: "AodvRreqMessage") -> None:
        key = ingoing.first, ingoing.number
        if key in self.trail:
            return
        self.trail[key] = ingoing.source
        if ingoing.last == self.index:
            self.replies += 1
            self.send_back(ingoing, self.replies, 0)
        else:
            self.flood(ingoing.first, ingoing.last, ingoing.number)

    def send_back(self, about, age: int, length: int) -> None:
        hop = self.trail[about.first, about.number]
        self.medium.send(
            AodvRrepMessage(self.index, hop, about.first, about.last, about.number, age, length)
        )

    def handle_route_reply(self, ingoing: "AodvRrepMessage") -> None:
        route = Route(ingoing.source, ingoing.age, ingoing.length + 1)
        self.book.consider(ingoing.last, route)
        if ingoing.first != self.index:
            self.send_back(ingoing, route.age, route.length)
        cache = self.outgoing_message_cache
        ready = [data for data in cache if data.last in self.forward_path]
        self.outgoing_message_cache = [data for data in cache if data not in ready]
        for data in ready:
            self.send_data(data)

    def data_arrived(self, message: DataMessage) -> bool:
        """Save data addressed to this device. Return True if all data has now been delivered."""
        self.saved_data.append(message.data)
        with AodvNode.messages_lock:
            AodvNode.data_messages_received += 1
            return AodvNode.data_messages_received == self.number_of_devices


@dataclass
class AodvRreqMessage(MessageStub):
    first: int
    last: int
    number: int


@dataclass
class AodvRrepMessage(MessageStub):
    first: int
    last: int
    number: int
    age: int
    length: int
