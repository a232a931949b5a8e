"""Lecture 13, reference solution: the Chandy-Lamport marker rules.

Rule numbers refer to docs/lectures/13.md. See also Chandy and Lamport, ACM TOCS 3(1), 1985,
section 3.2.

The cut is consistent. Because channels are FIFO, any amount a node sends after recording its
balance travels behind the token. The receiver records its balance when the token arrives, if not
earlier, so it always does so before the amount arrives.

The channel states are exact. Any amount a node sends before recording its balance travels ahead of
the token. If the amount arrives before the receiver records its own balance, it is part of that
balance. Otherwise, it is part of the channel state. Either way, it is counted exactly once.

Every record is eventually complete because a token is sent on every channel and none is lost.

Without FIFO, an amount can overtake the token ahead of it and be counted twice. A token can also
overtake an amount, which is then not counted at all.
"""

import exercises.exercise13 as template
from exercises.exercise13 import SnapshotToken, Transfer

FIFO = template.FIFO
SCRIPT = template.SCRIPT


class BankNode(template.BankNode):
    """A node that follows the marker rules."""

    def receive_money(self, message: Transfer):
        """Rule 3: add the amount to every snapshot that is still recording this channel."""
        self.balance += message.amount
        for record in self.records.values():
            if message.source in record.open:
                record.channels[message.source].append(message.amount)

    def begin_snapshot(self, snapshot: int):
        """Rule 1: record the balance and send the tokens before any other message."""
        self.record(snapshot)
        for other in self.others:
            self.medium.send(SnapshotToken(self.index, other, snapshot))

    def receive_token(self, message: SnapshotToken):
        """Rules 2 and 4: the first token starts a record, and each token completes its channel."""
        if message.snapshot not in self.records:
            self.begin_snapshot(message.snapshot)
        self.records[message.snapshot].open.discard(message.source)


class Bank(template.Bank):
    """The template's bank, using the node class defined above."""

    node = BankNode
