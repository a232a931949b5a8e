"""A complete bank that follows Chandy and Lamport's marker rules. The ``bank`` command runs it.

This file is run like an exercise file, but it does not depend on the lecture 13 template.
"""

from __future__ import annotations

from typing import Any

from emulators.api.students import MessageStub
from lectures.lecture13_bank.given import BaseBank
from lectures.lecture13_bank.nodes import Command, Node, Reply

__all__ = ["Bank", "BankNode", "Command", "Reply", "SnapshotToken", "Transfer"]

TRANSFERS = 10
SNAPSHOTS = 3
SCRIPT = ""
FIFO = True


class Transfer(MessageStub):
    """An amount of money in transit."""

    def __init__(self, sender: int, destination: int, amount: int) -> None:
        super().__init__(sender, destination)
        self.amount = amount


class SnapshotToken(MessageStub):
    """A marker. Messages ahead of it were sent before the sender recorded its balance."""

    def __init__(self, sender: int, destination: int, snapshot: int) -> None:
        super().__init__(sender, destination)
        self.snapshot = snapshot


class BankNode(Node):
    """A node that follows the marker rules (Chandy and Lamport 1985, section 3.2)."""

    def send_money(self, destination: int, amount: int) -> None:
        """Send an amount to another node."""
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
        """Record the balance and immediately send a token on each outgoing channel."""
        self.record(snapshot)
        for other in self.others:
            self.medium.send(SnapshotToken(self.index, other, snapshot))


class Bank(BaseBank):
    """A bank of `BankNode`s, whose run fails if its script has an invalid command."""

    node = BankNode

    @staticmethod
    def master_settings() -> dict[str, Any]:
        """Return the keyword arguments for the `Master`."""
        return {"transfers": TRANSFERS, "snapshots": SNAPSHOTS, "script": SCRIPT, "strict": True}
