"""Two stores that fail over. With `IS_CARELESS`, a server that has been replaced answers reads."""

import random
import time
from dataclasses import dataclass

from emulators.api.students import Device, MessageStub, System, invoke, respond

IS_CARELESS = True
OPERATIONS = 6
BEAT = 0.25
TAKEOVER = 1.0
"""The silence after which a server is replaced."""
PATIENCE = 0.4


@dataclass
class Order(MessageStub):
    customer: int
    number: int
    shelf: str
    item: int | None


@dataclass
class Receipt(MessageStub):
    number: int
    item: int | None


class Shelves:
    """Registers that execute each order once."""

    def __init__(self):
        self.version = 0
        self.items = {}
        self.receipts = {}

    def execute(self, order):
        number, _ = self.receipts.get(order.customer, (0, None))
        if order.number > number:
            self.version += 1
            if order.item is not None:
                self.items[order.shelf] = order.item
            self.receipts[order.customer] = order.number, self.items.get(order.shelf)


class Server(Device):
    """Has a copy of the shelves, and calls `beat` regularly."""

    serves = True

    def run(self):
        self.shelves = Shelves()
        self.keep_beating()
        while True:
            self.handle(self.medium.wait_for_message())

    def keep_beating(self):
        self.beat()
        self.medium.set_timer(BEAT, self.keep_beating)

    def adopt(self, shelves):
        if shelves.version > self.shelves.version:
            self.shelves = shelves

    def pass_on(self, order, to):
        self.medium.send(
            Order(self.index, to, order.customer, order.number, order.shelf, order.item)
        )

    def answer_read(self, order):
        item = self.shelves.items.get(order.shelf)
        self.medium.send(Receipt(self.index, order.customer, order.number, item))

    def send_receipt(self, customer):
        self.medium.send(Receipt(self.index, customer, *self.shelves.receipts[customer]))


class Customer(Device):
    """Reads and writes at `server`, and calls `on_silence` whenever it waits in vain."""

    server = 1

    def run(self):
        for number in range(1, OPERATIONS + 1):
            time.sleep(random.uniform(0, 0.3))
            shelf = random.choice("ab")
            item = random.choice((None, 100 * self.index + number))
            invoke(self, "read" if item is None else "write", item, shelf)
            receipt = self.place_order(number, shelf, item)
            respond(self, receipt.item if item is None else None)

    def place_order(self, number, shelf, item):
        while True:
            self.medium.send(Order(self.index, self.server, self.index, number, shelf, item))
            while message := self.medium.wait_for_message(PATIENCE):
                if isinstance(message, Master):
                    self.server = message.mirror
                elif message.number == number:
                    return message
            self.on_silence()


@dataclass
class Executed(MessageStub):
    customer: int
    shelves: Shelves


# A primary and a backup


class WhoIsMaster(MessageStub):
    pass


@dataclass
class Master(MessageStub):
    mirror: int


class Arbiter(Device):
    """Promotes mirror 2 for good once mirror 1 has been silent."""

    serves = True

    def run(self):
        master = 1
        last_heard = 0.0
        while True:
            asker = self.medium.wait_for_message().source
            if asker == 1:
                last_heard = self.medium.now
            elif self.medium.now - last_heard > TAKEOVER:
                master = 2
            self.medium.send(Master(self.index, asker, master))


class Mirror(Server):
    """Mirror 1 has each order executed by mirror 2, which refuses once it is the master."""

    master = 1

    def beat(self):
        self.medium.send(WhoIsMaster(self.index, 0))

    def handle(self, message):
        if isinstance(message, Master):
            self.master = max(self.master, message.mirror)
        elif isinstance(message, Executed):
            self.adopt(message.shelves)
            self.send_receipt(message.customer)
        elif self.index == self.master == 2 and message.source != 1:
            self.shelves.execute(message)
            self.send_receipt(message.customer)
        elif self.index == self.master == 1:
            if IS_CARELESS and message.item is None:
                self.answer_read(message)
            else:
                self.pass_on(message, to=2)
        elif message.source == self.master == 1:
            self.shelves.execute(message)
            self.medium.send(Executed(self.index, 1, message.customer, self.shelves))


class AskingCustomer(Customer):
    def on_silence(self):
        self.medium.send(WhoIsMaster(self.index, 0))


class Mirrors(System):
    roles = {Arbiter: 1, Mirror: 2, AskingCustomer: ...}


# A lease


@dataclass
class Claim(MessageStub):
    time: float


@dataclass
class Lease(MessageStub):
    until: float
    shelves: Shelves


class Vault(Device):
    """Stores the shelves, and leases them to one clerk at a time."""

    serves = True

    def run(self):
        shelves = Shelves()
        holder = 1
        expiry = TAKEOVER
        while True:
            message = self.medium.wait_for_message()
            clerk = message.source
            if isinstance(message, Order):
                if clerk == holder:
                    shelves.execute(message)
                    self.medium.send(Executed(self.index, clerk, message.customer, shelves))
            elif clerk == holder or self.medium.now > expiry:
                holder = clerk
                expiry = self.medium.now + TAKEOVER
                self.medium.send(Lease(self.index, clerk, message.time + TAKEOVER, shelves))


class Clerk(Server):
    """Writes through to the vault, and answers reads from its copy while it has the lease."""

    until = 0.0

    def beat(self):
        self.medium.send(Claim(self.index, 0, self.medium.now))

    def has_lease(self):
        return self.until > (0 if IS_CARELESS else self.medium.now)

    def handle(self, message):
        if isinstance(message, Lease):
            self.adopt(message.shelves)
            self.until = max(self.until, message.until)
        elif isinstance(message, Executed):
            self.adopt(message.shelves)
            self.send_receipt(message.customer)
        elif self.has_lease() and message.item is None:
            self.answer_read(message)
        elif self.has_lease():
            self.pass_on(message, to=0)


class WanderingCustomer(Customer):
    def on_silence(self):
        self.server = 1 if self.server == 2 else 2


class Leases(System):
    roles = {Vault: 1, Clerk: 2, WanderingCustomer: ...}
