"""Provided code for lecture 10: the messages, the client, and the miner's base class.

The rule numbers refer to docs/lectures/10.md.
"""

import random
from dataclasses import dataclass
from typing import Any

from emulators.api.students import Device, Medium, MessageStub

# Each run gets its own copy of this module, so changes to its classes do not outlast the run.
__per_run__ = True

_SEND_PROBABILITY = 0.2
"""The probability that a client sends its next transaction in any given round."""


@dataclass(eq=False)
class TransactionMessage(MessageStub):
    """Asks a miner to add a transaction to the chain."""

    transaction: Any

    def __str__(self) -> str:
        return f"Transaction {self.source} -> {self.destination}: {self.transaction}"


class BlockchainRequestMessage(MessageStub):
    """Asks a miner for its chain."""

    def __str__(self) -> str:
        return f"BlockchainRequest {self.source} -> {self.destination}"


@dataclass(eq=False)
class BlockchainMessage(MessageStub):
    """Carries a whole chain as a list of blocks, starting with the genesis block."""

    chain: list[Any]

    def __str__(self) -> str:
        last_hash = self.chain[-1].hash[:6] if self.chain else "nothing"
        blocks = "1 block" if len(self.chain) == 1 else f"{len(self.chain)} blocks"
        return f"Blockchain {self.source} -> {self.destination}: {blocks}, the last is {last_hash}"


class QuitMessage(MessageStub):
    """Announces that a client is done. The client's miner forwards it to the other miners."""

    def __str__(self) -> str:
        return f"Quit {self.source} -> {self.destination}"


class BaseBlockchainMiner(Device):
    """Prints a miner's chain at the end of a run."""

    blockchain: Any
    blocks_mined: int

    def print_result(self) -> None:
        """Print the size of the chain and the abbreviated hashes of its last four blocks."""
        chain = self.blockchain.chain
        transaction_count = sum(len(block.transactions) for block in chain)
        last_hashes = " ".join(block.hash[:6] for block in chain[-4:])
        print(
            f"Miner {self.index}: blocks including genesis: {len(chain)}"
            f" (found here: {self.blocks_mined}), transactions: {transaction_count},"
            f" last: {last_hashes}"
        )


@dataclass
class ClientSettings:
    """The values from the exercise file that control a client."""

    transactions: int
    """The number of transactions to send."""
    request_interval: int
    """The number of rounds between requests for the chain."""
    timeout: float
    """The number of rounds to wait for a new block before giving up."""


class BaseBlockchainClient(Device):
    """Sends transactions to its miner and waits until they are all in the chain (rule 1)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium, my_miner: int) -> None:
        super().__init__(index, number_of_devices, medium)
        self.my_miner = my_miner
        self.sent: list[Any] = []
        self.confirmed = 0  # the number of sent transactions in the last chain received
        self.length_seen = 0  # the length of that chain
        self.rounds = 0
        self.rounds_without_news = 0  # rounds since `confirmed` or `length_seen` last changed

    def client_settings(self) -> ClientSettings:
        """Return the current settings. The subclass in the exercise file supplies them."""
        raise NotImplementedError

    def run(self) -> None:
        """Send the transactions at random times and poll the miner until they are confirmed."""
        while not self.is_done() and not self.has_given_up():
            for ingoing in self.medium.receive_all():
                self.handle_ingoing(ingoing)
            settings = self.client_settings()
            if len(self.sent) < settings.transactions and random.random() < _SEND_PROBABILITY:
                self.send_transaction()
            if self.rounds % settings.request_interval == 0:
                self.request_blockchain()
            self.rounds += 1
            self.rounds_without_news += 1
            self.medium.wait_for_next_round()
        self.medium.send(QuitMessage(self.index, self.my_miner))

    def is_done(self) -> bool:
        """Return whether all of this client's transactions are in the chain."""
        return self.confirmed == self.client_settings().transactions

    def has_given_up(self) -> bool:
        """Return whether the chain has stayed the same for too long (rule 6)."""
        settings = self.client_settings()
        # The client does not see a new block until its next request.
        return self.rounds_without_news > settings.request_interval + settings.timeout

    def send_transaction(self) -> None:
        """Create a transaction and send it to the miner."""
        transaction = self.new_transaction()
        self.sent.append(transaction)
        self.medium.send(TransactionMessage(self.index, self.my_miner, transaction))

    def new_transaction(self) -> Any:
        """Return a unique string. A subclass may return any other kind of transaction."""
        return f"payment {len(self.sent) + 1} of client {self.index}"

    def request_blockchain(self) -> None:
        """Ask the miner for its chain."""
        self.medium.send(BlockchainRequestMessage(self.index, self.my_miner))

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        """Count this client's transactions in a chain from the miner. Always return True."""
        if isinstance(ingoing, BlockchainMessage):
            mined = [transaction for block in ingoing.chain for transaction in block.transactions]
            confirmed = sum(transaction in mined for transaction in self.sent)
            if confirmed != self.confirmed or len(ingoing.chain) != self.length_seen:
                self.rounds_without_news = 0
            self.confirmed = confirmed
            self.length_seen = len(ingoing.chain)
        return True

    def print_result(self) -> None:
        """Print the number of this client's transactions that are in the chain."""
        text = (
            f"Client {self.index}: {self.confirmed} of {len(self.sent)} transactions in the chain"
        )
        print(text if self.is_done() else f"{text}, gave up")
