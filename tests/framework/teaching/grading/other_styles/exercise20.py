"""Lecture 20 in another style: deltas without causal order, polling, and nodes that pull."""

import time
from dataclasses import dataclass

from emulators.api.students import MessageStub, System, reply, request
from lectures.lecture20_eventual_consistency import given


class Counter(given.BaseCounter):
    """A log of all steps."""

    def __init__(self, index, number_of_replicas):
        super().__init__(index, number_of_replicas)
        self.steps = {}

    def increment(self, amount):
        delta = Counter(self.index, self.number_of_replicas)
        delta.steps[self.index, len(self.steps)] = amount
        self.merge(delta)
        return delta

    def decrement(self, amount):
        return self.increment(-amount)

    def value(self):
        return sum(self.steps.values())

    def merge(self, other):
        self.steps.update(other.steps)


class Register(given.BaseRegister):
    """A hybrid clock; the value breaks ties."""

    last = None

    def write(self, value):
        self.last = max(time.time(), self.last[0] + 0.001) if self.last else time.time(), value

    def value(self):
        return self.last and self.last[1]

    def merge(self, other):
        self.last = max(filter(None, (self.last, other.last)), default=None)


class ORSet(given.BaseSet):
    """Living dots, and all dots that were ever seen."""

    def __init__(self, index, number_of_replicas):
        super().__init__(index, number_of_replicas)
        self.dots, self.seen = {}, set()

    def add(self, element):
        delta = self.remove(element)
        dot = self.index, sum(maker == self.index for maker, _ in self.seen)
        delta.dots[dot] = element
        delta.seen.add(dot)
        self.merge(delta)
        return delta

    def remove(self, element):
        delta = ORSet(self.index, self.number_of_replicas)
        delta.seen = {dot for dot, held in self.dots.items() if held == element}
        self.merge(delta)
        return delta

    def value(self):
        return frozenset(self.dots.values())

    def merge(self, other):
        gone = (self.seen - self.dots.keys()) | (other.seen - other.dots.keys())
        both = self.dots | other.dots
        self.dots = {dot: element for dot, element in both.items() if dot not in gone}
        self.seen |= other.seen


@dataclass
class Delta(MessageStub):
    number: int
    piece: object


@dataclass
class Thanks(MessageStub):
    number: int


class AntiEntropy(given.Replica):
    """Each update goes to everybody until it is confirmed; nothing is passed on."""

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.owed, self.count = {}, 0

    def updated(self, result):
        self.count += 1
        for other in self.medium.neighbors:
            self.owed[other, self.count] = result or self.data

    def run(self):
        while True:
            for message in self.medium.receive_all():
                if isinstance(message, Thanks):
                    self.owed.pop((message.source, message.number), None)
                else:
                    self.data.merge(message.piece)
                    self.medium.send(Thanks(self.index, message.source, message.number))
            for (other, number), piece in self.owed.items():
                self.medium.send(Delta(self.index, other, number, piece))
            time.sleep(0.7)


class CounterOnce(given.SendOnce):
    data_type = Counter


class RegisterOnce(given.SendOnce):
    data_type = Register


class SetOnce(given.SendOnce):
    data_type = ORSet


class SharedCounter(AntiEntropy):
    data_type = Counter


class SharedRegister(AntiEntropy):
    data_type = Register


class SharedSet(AntiEntropy):
    data_type = ORSet


def newest(*carts):
    """A cart has, for each value, all values before it."""
    joined = {value: past for cart in carts for value, past in cart.items()}
    return {
        value: past
        for value, past in joined.items()
        if not any(value in other for other in joined.values())
    }


@dataclass
class Cart(MessageStub):
    kind: str
    cart: dict


class Node(given.StorageNode):
    """Home nodes pull from all other nodes, and say what they have."""

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.cart = {}

    def value(self):
        return list(self.cart)

    def run(self):
        due = self.medium.now
        while True:
            if self.index in given.HOME and self.medium.now >= due:
                due = self.medium.now + 1.5
                for node in {*self.medium.ids_of(Node)} - {self.index}:
                    self.medium.send(Cart(self.index, node, "pull", self.cart))
            if message := self.medium.wait_for_message(0.5):
                self.handle(message)

    def handle(self, message):
        if message.kind == "client":
            self.cart = newest(self.cart, message.cart)
            reply(self, message, Cart(self.index, message.source, "answer", self.cart))
        elif message.kind == "answer":
            self.cart = newest(self.cart, message.cart)
        elif self.index in given.HOME:
            self.medium.send(Cart(self.index, message.source, "answer", self.cart))
        else:
            news = newest(self.cart, message.cart).keys() - message.cart.keys()
            self.cart = {value: past for value, past in self.cart.items() if value in news}
            if self.cart:
                self.medium.send(Cart(self.index, message.source, "answer", self.cart))


class Client(given.Shopper):
    """It asks one node after the other, and begins with those that have answered last."""

    past = frozenset()
    order = given.HOME + given.STAND_INS

    def quorum(self, cart):
        answers = {}
        while len(answers) < 2:
            nodes = [node for node in self.order if node not in answers]
            answer = request(self, Cart(self.index, nodes[0], "client", cart), 0.3, to=nodes)
            answers[answer.source] = answer.cart
            self.order = (answer.source, *(node for node in self.order if node != answer.source))
        return newest(*answers.values())

    def get(self):
        cart = self.quorum({})
        self.past = self.past.union(cart, *cart.values())
        return cart.keys()

    def put(self, value):
        self.quorum({value: self.past})
        self.past |= {value}


class Dynamo(System):
    roles = {Node: 5, Client: ...}
