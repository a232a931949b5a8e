"""The finished bank of the command ``bank``: Chandy and Lamport's marker rules, ready to run.

A folder with a file of this name can be run like an exercise. It knows nothing of the exercise.
"""

from __future__ import annotations

from typing import Any

from emulators.course.bank_nodes import Command, Node, Observer, Reply
from emulators.course.bank_script_runner import Master
from emulators.MessageStub import MessageStub

__all__ = ["Bank", "BankNode", "Command", "Reply", "SnapshotToken", "Transfer"]

SCRIPT = ""
FIFO = True


class Transfer(MessageStub):
    """An amount of money on its way."""

    def __init__(self, sender: int, destination: int, amount: int) -> None:
        super().__init__(sender, destination)
        self.amount = amount


class SnapshotToken(MessageStub):
    """Marker: what its sender has sent before belongs to the time before its record."""

    def __init__(self, sender: int, destination: int, snapshot: int) -> None:
        super().__init__(sender, destination)
        self.snapshot = snapshot


class BankNode(Node):
    """A node that keeps the marker rules (Chandy and Lamport 1985, section 3.2)."""

    def send_money(self, destination: int, amount: int) -> None:
        """Put an amount on its way."""
        self.balance -= amount
        self.medium.send(Transfer(self.index, destination, amount))

    def handle(self, message: MessageStub) -> None:
        """Handle money or a snapshot token that arrives on a channel."""
        if isinstance(message, Transfer):
            self.balance += message.amount
            for record in self.records.values():
                if message.source in record.open:
                    record.channels[message.source].append(message.amount)
        elif isinstance(message, SnapshotToken):
            if message.snapshot not in self.records:
                self.begin_snapshot(message.snapshot)
            self.records[message.snapshot].open.discard(message.source)

    def begin_snapshot(self, snapshot: int) -> None:
        """Record the balance; then, before anything else, send a token into each channel."""
        self.record(snapshot)
        for other in self.others:
            self.medium.send(SnapshotToken(self.index, other, snapshot))


class Bank:
    """Makes each device: the nodes, then the observer, then the master."""

    def __new__(cls, index: int, number_of_devices: int, medium: Any) -> Any:
        """Return the device of an index."""
        observer = number_of_devices - 2
        if index > observer:
            return Master(
                *(index, number_of_devices, medium), observer=observer, script=SCRIPT, strict=True
            )
        kind = Observer if index == observer else BankNode
        return kind(index, number_of_devices, medium)
