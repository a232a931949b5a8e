"""Clients that write to a server, for the benchmark `recording`. 11 devices send 2,000 messages."""

from dataclasses import dataclass

from emulators.api.students import Device, MessageStub

WRITES = 100
"""How often each client writes."""
ROWS = 10
"""The number of rows in a message, and in the table of each device."""


@dataclass
class Put(MessageStub):
    """A client's request."""

    key: int
    rows: list[tuple[int, str]]


@dataclass
class Done(MessageStub):
    """The server's answer."""

    key: int


class Store(Device):
    """Device 0 is a server. Every other device writes to it, and waits for the answer."""

    def run(self) -> None:
        """Serve all writes, or make those of one client."""
        self.table = {key: [key, "x"] for key in range(ROWS)}
        if self.index == 0:
            for count in range(WRITES * (self.number_of_devices - 1)):
                put = self.medium.wait_for_message()
                self.table[put.key] = [count, "y"]
                self.medium.send(Done(0, put.source, put.key))
        else:
            rows = [(row, f"v{row}") for row in range(ROWS)]
            for count in range(WRITES):
                self.medium.send(Put(self.index, 0, count % ROWS, rows))
                self.table[self.medium.wait_for_message().key] = [count, "z"]
