"""Clients draw tickets from a server, over a network that may lose and repeat messages."""

from dataclasses import dataclass

from emulators.api.students import Device, MessageStub, System, reply, request


class Draw(MessageStub):
    """From a client."""


@dataclass
class Ticket(MessageStub):
    """The answer to `Draw`."""

    number: int


class Server(Device):
    """Gives each client one ticket, however often it asks."""

    serves = True
    stable = ("tickets",)

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.tickets = {}

    def run(self):
        while True:
            draw = self.medium.wait_for_message()
            number = self.tickets.setdefault(draw.source, len(self.tickets) + 1)
            reply(self, draw, Ticket(self.index, draw.source, number))


class Client(Device):
    """Asks until it has a ticket."""

    time_unit = "seconds"
    ticket = None

    def run(self):
        (server,) = self.medium.ids_of(Server)
        self.ticket = request(self, Draw(self.index, server), timeout=0.3).number

    def print_result(self):
        print(f"Client {self.index} has ticket {self.ticket}")


class Tickets(System):
    """One server; all other devices are clients."""

    roles = {Server: 1, Client: ...}
