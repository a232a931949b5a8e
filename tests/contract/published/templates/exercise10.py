"""Lecture 10: a Bitcoin-style blockchain with real proof of work.

Miners pack their clients' transactions into blocks and send each other their chains. When two
miners find a block at about the same time, the chain forks. All miners must still end up with the
same chain, and no transaction may be lost.

Read `Block` and `Blockchain`, then write `BlockchainMiner.consider_chain` (task 3). Search for
TODO.

Run it with an even number of devices:
    python3 exercise_runner.py --lecture 10 --algorithm BlockchainNetwork --type async --devices 4

The rules and tasks are in docs/lectures/10.md.
The messages and the client are provided in lectures/lecture10_blockchain/given.py.
"""

import hashlib
import random
import time
from typing import ClassVar

from emulators.api.students import Device, Medium, MessageStub, System, todo
from lectures.lecture10_blockchain.given import (
    BaseBlockchainClient,
    BaseBlockchainMiner,
    BlockchainMessage,
    BlockchainRequestMessage,
    ClientSettings,
    QuitMessage,
    TransactionMessage,
)

# Keep these names unchanged. The grader depends on them:
# BlockchainNetwork, BlockchainMiner.blockchain, Blockchain.chain, Blockchain.difficulty,
# Blockchain.unconfirmed_transactions, Block.index, Block.transactions, Block.timestamp,
# Block.previous_hash, Block.nonce, Block.hash, TRANSACTIONS_PER_CLIENT
# Keep Block's constructor too. In task 6, use BlockchainAttacker and FRACTION_OF_ATTACKERS.

TRANSACTIONS_PER_CLIENT = 3
NONCES_PER_STEP = 1  # the number of nonces a miner tries per round (its mining speed)
REQUEST_INTERVAL = 10  # the number of rounds between a client's requests for the chain
PATIENCE = 25  # a client's timeout, as a multiple of the expected mining time
LINGER = 20  # the number of rounds a miner waits for late blocks before stopping


class BlockchainMiner(BaseBlockchainMiner):
    """Mines blocks for its client and follows the longest valid chain."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        BlockchainNetwork.miners.append(index)
        self.blockchain: Blockchain = Blockchain()
        self.next_nonce = 0
        self.blocks_mined = 0
        self.miners_done: set[int] = set()  # the miners whose clients are done
        self.last_hash = ""  # the last block's hash as of the previous round
        self.quiet_rounds = 0  # the number of rounds since the chain last changed

    def consider_chain(self, chain: list["Block"]) -> None:
        """Decide whether to replace this miner's chain with one received from another miner."""
        # TODO (task 3, rules 4 and 5): Compare `chain` with `self.blockchain.chain`. If you adopt
        # the new chain, also update the pool (`self.blockchain.unconfirmed_transactions`).
        # `Blockchain.add_block` checks a single block against its predecessor.
        todo("adopt another miner's chain if it is better, without losing any transactions")

    # The remaining methods are complete.

    def run(self) -> None:
        while not self.may_stop():
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.do_some_work()
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        """Handle one message. Return False to stop the miner."""
        if isinstance(ingoing, BlockchainMessage):
            self.consider_chain(ingoing.chain)
        elif isinstance(ingoing, TransactionMessage):
            self.blockchain.add_new_transaction(ingoing.transaction)
        elif isinstance(ingoing, BlockchainRequestMessage):
            self.medium.send(BlockchainMessage(self.index, ingoing.source, self.blockchain.chain))
        elif isinstance(ingoing, QuitMessage):
            self.note_quit(ingoing.source)
        return True

    def do_some_work(self) -> None:
        """Mine if transactions are waiting. If a block is found, tell the other miners."""
        if self.blockchain.unconfirmed_transactions and self.try_mining():
            self.disseminate_chain()

    def try_mining(self) -> bool:
        """Try the next few nonces on a new block. Return True if one of them works (rule 2)."""
        transactions = list(self.blockchain.unconfirmed_transactions)
        previous = self.blockchain.last_block
        block = Block(previous.index + 1, transactions, time.time(), previous.hash)
        for _ in range(NONCES_PER_STEP):
            block.nonce = self.next_nonce
            self.next_nonce += 1
            if self.blockchain.add_block(block):
                self.blockchain.unconfirmed_transactions = []
                self.next_nonce = 0
                self.blocks_mined += 1
                return True
        return False

    def disseminate_chain(self) -> None:
        """Send the whole chain to all other miners (rule 3)."""
        for miner in BlockchainNetwork.miners:
            if miner != self.index:
                self.medium.send(BlockchainMessage(self.index, miner, self.blockchain.chain))

    def note_quit(self, source: int) -> None:
        """Record that a client is done. If it is this miner's client, tell the other miners."""
        if source in BlockchainNetwork.miners:
            self.miners_done.add(source)
            return
        self.miners_done.add(self.index)
        for miner in BlockchainNetwork.miners:
            if miner != self.index:
                self.medium.send(QuitMessage(self.index, miner))

    def may_stop(self) -> bool:
        """Update the count of quiet rounds and return whether the miner can stop (rule 6)."""
        last_hash = self.blockchain.last_block.hash
        self.quiet_rounds = self.quiet_rounds + 1 if last_hash == self.last_hash else 0
        self.last_hash = last_hash
        return (
            len(self.miners_done) == len(BlockchainNetwork.miners)
            and not self.blockchain.unconfirmed_transactions
            and self.quiet_rounds > LINGER
        )


class Block:
    """A batch of transactions, linked to the previous block by that block's hash."""

    def __init__(
        self, index: int, transactions: list, timestamp: float, previous_hash: str, nonce: int = 0
    ):
        self.index = index  # the position in the chain (0 for the genesis block)
        self.transactions = transactions
        self.timestamp = timestamp
        self.previous_hash = previous_hash
        self.nonce = nonce  # a miner varies this number until the hash starts with enough zeros

    def to_string(self) -> str:
        """Return the string that is hashed."""
        transactions = ", ".join(str(transaction) for transaction in self.transactions)
        return (
            f"block {self.index} [{transactions}] at {self.timestamp}"
            f" after {self.previous_hash} nonce {self.nonce}"
        )

    @property
    def hash(self) -> str:
        """The SHA-256 hash of the block, as 64 hexadecimal digits."""
        return hashlib.sha256(self.to_string().encode()).hexdigest()

    @property
    def hash_binary(self) -> str:
        """The same hash, as a string of 256 binary digits."""
        return f"{int(self.hash, 16):0256b}"


class Blockchain:
    """One miner's chain and its pool of unconfirmed transactions."""

    # The number of leading zero bits that a block's hash must have. Mining a block takes
    # 2**difficulty attempts on average.
    difficulty = 4

    def __init__(self):
        self.unconfirmed_transactions: list = []  # the pool
        self.chain: list[Block] = []
        self.create_genesis_block()

    def create_genesis_block(self) -> None:
        """Create the first block, which is the same for all miners and needs no proof of work."""
        self.chain = [Block(0, [], 0, "0")]

    @property
    def last_block(self) -> Block:
        return self.chain[-1]

    def proof_of_work(self, block: Block) -> bool:
        """Return whether the block's hash starts with enough zero bits."""
        return block.hash_binary.startswith("0" * self.difficulty)

    def add_block(self, block: Block) -> bool:
        """Append the block if it is a valid next block. Return True if it was appended."""
        is_valid = (
            block.index == self.last_block.index + 1
            and block.previous_hash == self.last_block.hash
            and self.proof_of_work(block)
        )
        if is_valid:
            self.chain.append(block)
        return is_valid

    def add_new_transaction(self, transaction) -> None:
        self.unconfirmed_transactions.append(transaction)

    def to_string(self) -> str:
        return "\n".join(block.to_string() for block in self.chain)


class BlockchainClient(BaseBlockchainClient):
    """The provided client (rule 1), configured with the constants at the top of this file."""

    def client_settings(self) -> ClientSettings:
        rounds_per_block = 2**Blockchain.difficulty / max(NONCES_PER_STEP, 1)
        timeout = PATIENCE * rounds_per_block
        return ClientSettings(TRANSACTIONS_PER_CLIENT, REQUEST_INTERVAL, timeout)


class BlockchainNetwork(System):
    """Creates the devices. Each even-numbered device is a miner, and the next is its client."""

    miners: ClassVar[list[int]] = []  # each miner adds its index when it is created

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        if index % 2 == 0:
            return BlockchainMiner(index, number_of_devices, medium)
        return BlockchainClient(index, number_of_devices, medium, my_miner=index - 1)
