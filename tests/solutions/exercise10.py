"""Reference solution for lecture 10: the longest chain rule, signatures, and a majority attack.

The rule numbers refer to docs/lectures/10.md. Rule 4 follows section 5 of Nakamoto's paper.

Bitcoin keeps whichever of two equally long chains arrived first and lets the next block break the
tie. Here, mining stops when no transactions are waiting, so that block may never come. All miners
therefore break a tie immediately and in the same way: the chain with the smaller last hash wins.

Comparing chains by length and then by hash gives a total order, and every new chain is sent to all
miners. Once all messages have arrived, every miner therefore has the best chain that was ever
found. A miner that stops early has a prefix of that chain.
"""

import random
from dataclasses import dataclass

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey

import exercises.exercise10 as given
from emulators.api.students import Device, Medium, MessageStub
from exercises.exercise10 import (
    TRANSACTIONS_PER_CLIENT,
    Block,
    Blockchain,
    TransactionMessage,
)


class BlockchainMiner(given.BlockchainMiner):
    """A miner that keeps the best valid chain it has seen."""

    def consider_chain(self, chain: list[Block]) -> None:
        if self.is_valid(chain) and self.is_better(chain):
            self.adopt(chain)

    def is_valid(self, chain: list[Block]) -> bool:
        """Check a chain by rebuilding it from the genesis block, one block at a time (rule 4)."""
        rebuilt = Blockchain()
        if not chain or chain[0].hash != rebuilt.last_block.hash:
            return False
        return all(rebuilt.add_block(block) for block in chain[1:])

    def is_better(self, chain: list[Block]) -> bool:
        """Return whether a chain is longer (rule 4) or wins the tiebreak (rule 5)."""
        mine = self.blockchain.chain
        if len(chain) != len(mine):
            return len(chain) > len(mine)
        return chain[-1].hash < mine[-1].hash

    def adopt(self, chain: list[Block]) -> None:
        """Switch to `chain`. Any known transaction that it lacks goes into the pool (rule 5)."""
        waiting = transactions_of(self.blockchain.chain) + self.blockchain.unconfirmed_transactions
        in_new_chain = transactions_of(chain)
        self.blockchain.chain = chain
        self.blockchain.unconfirmed_transactions = [
            transaction for transaction in waiting if transaction not in in_new_chain
        ]


def transactions_of(chain: list[Block]) -> list:
    return [transaction for block in chain for transaction in block.transactions]


class BlockchainNetwork(given.BlockchainNetwork):
    """The template's network, with this solution's miner."""

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        if index % 2 == 0:
            return BlockchainMiner(index, number_of_devices, medium)
        return given.BlockchainClient(index, number_of_devices, medium, my_miner=index - 1)


# Task 5: signed transactions


@dataclass(frozen=True)
class SignedTransaction:
    """A transaction signed by its author, who is identified by the public key."""

    text: str
    public_key: bytes
    signature: bytes

    @staticmethod
    def sign(text: str, key: Ed25519PrivateKey) -> "SignedTransaction":
        public_key = key.public_key().public_bytes_raw()
        return SignedTransaction(text, public_key, key.sign(text.encode()))

    def is_genuine(self) -> bool:
        try:
            public_key = Ed25519PublicKey.from_public_bytes(self.public_key)
            public_key.verify(self.signature, self.text.encode())
        except (InvalidSignature, ValueError):
            return False
        return True

    def __str__(self) -> str:
        return f"{self.text} signed {self.signature.hex()} by {self.public_key.hex()}"


class SignedBlockchainMiner(BlockchainMiner):
    """Rejects any transaction without a valid signature, whether from a client or in a chain."""

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, TransactionMessage) and not is_genuine(ingoing.transaction):
            return True
        return super().handle_ingoing(ingoing)

    def is_valid(self, chain: list[Block]) -> bool:
        return super().is_valid(chain) and all(map(is_genuine, transactions_of(chain)))


def is_genuine(transaction: object) -> bool:
    return isinstance(transaction, SignedTransaction) and transaction.is_genuine()


class SignedBlockchainClient(given.BlockchainClient):
    """Signs its transactions with its own private key."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium, my_miner: int):
        super().__init__(index, number_of_devices, medium, my_miner)
        # The key comes from `random` so that runs are reproducible. A real system must use
        # Ed25519PrivateKey.generate(), whose result nobody can predict.
        self.key = Ed25519PrivateKey.from_private_bytes(random.randbytes(32))

    def new_transaction(self) -> SignedTransaction:
        return SignedTransaction.sign(super().new_transaction(), self.key)


class SignedBlockchainNetwork(given.BlockchainNetwork):
    """A network whose clients sign their transactions and whose miners verify them."""

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        if index % 2 == 0:
            return SignedBlockchainMiner(index, number_of_devices, medium)
        return SignedBlockchainClient(index, number_of_devices, medium, my_miner=index - 1)


# Task 6: a majority attack

FRACTION_OF_ATTACKERS = 0.5  # the attackers are the miners with the lowest indices
IGNORED_BLOCKS = 5  # the number of blocks that the attackers remove from the chain


@dataclass
class ForkMessage(MessageStub):
    """Shares the current state of the secret fork with another attacker."""

    chain: list[Block]

    def __str__(self) -> str:
        return f"Fork {self.source} -> {self.destination}: {len(self.chain)} blocks"


class BlockchainAttacker(BlockchainMiner):
    """Mines a fork that omits the last few blocks and publishes it once it is the longest chain.

    Until then, the attackers work on the fork together and keep it secret. Every block has a valid
    proof of work, so the honest miners have no reason to reject the fork.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.is_attacking = False
        self.has_attacked = False
        self.public_length = 0  # the length of the longest chain that others have published

    def consider_chain(self, chain: list[Block]) -> None:
        self.public_length = max(self.public_length, len(chain))
        if self.is_attacking:
            return
        super().consider_chain(chain)
        if not self.has_attacked and len(self.blockchain.chain) > IGNORED_BLOCKS + 1:
            self.work_on(self.blockchain.chain[:-IGNORED_BLOCKS])

    def work_on(self, fork: list[Block]) -> None:
        self.is_attacking = True
        self.adopt(fork)
        self.next_nonce = 0

    def do_some_work(self) -> None:
        # A miner with an empty pool does not mine, but the fork has to keep growing.
        if self.is_attacking and not self.blockchain.unconfirmed_transactions:
            self.blockchain.add_new_transaction(f"reward of {self.index} at {self.medium.now}")
        super().do_some_work()

    def disseminate_chain(self) -> None:
        if self.is_attacking and len(self.blockchain.chain) <= self.public_length:
            for miner in attackers(self.number_of_devices):
                if miner != self.index:
                    self.medium.send(ForkMessage(self.index, miner, self.blockchain.chain))
            return
        self.has_attacked = self.has_attacked or self.is_attacking
        self.is_attacking = False
        super().disseminate_chain()

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if not isinstance(ingoing, ForkMessage):
            return super().handle_ingoing(ingoing)
        is_progress = not self.is_attacking or len(ingoing.chain) > len(self.blockchain.chain)
        if is_progress and not self.has_attacked:
            self.work_on(ingoing.chain)
        return True


def attackers(number_of_devices: int) -> range:
    """Return the indices of the miners that attack."""
    return range(0, round(FRACTION_OF_ATTACKERS * number_of_devices), 2)


class AttackedBlockchainNetwork(given.BlockchainNetwork):
    """A network in which the miners with the lowest indices attack."""

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        # The clients read the template's constant, so pass on any change made to this file's copy.
        given.TRANSACTIONS_PER_CLIENT = TRANSACTIONS_PER_CLIENT
        if index in attackers(number_of_devices):
            return BlockchainAttacker(index, number_of_devices, medium)
        if index % 2 == 0:
            return BlockchainMiner(index, number_of_devices, medium)
        return given.BlockchainClient(index, number_of_devices, medium, my_miner=index - 1)
