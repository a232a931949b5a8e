import random
import time
from typing import ClassVar

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric import ed25519

from emulators.api.students import Device, Medium, MessageStub, System
from exercises.exercise10 import *


class BlockchainMiner(BaseBlockchainMiner):
    # never stops: somebody could still ask for the chain

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.blockchain = Blockchain()
        self.next_nonce = 0
        self.blocks_mined = 0
        self.everything = []  # all transactions of my client
        BlockchainNetwork.miners.append(index)

    def run(self) -> None:
        while not self.may_stop():
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.do_some_work()
            self.medium.wait_for_next_round()

    def may_stop(self):
        return False

    def do_some_work(self):
        # what is not in the chain has to be mined, whatever became of it before
        done = [t for b in self.blockchain.chain for t in b.transactions]
        self.blockchain.unconfirmed_transactions = [t for t in self.everything if t not in done]
        if self.blockchain.unconfirmed_transactions and self.try_mining():
            self.disseminate_chain()

    def try_mining(self):
        last = self.blockchain.last_block
        todo = self.blockchain.unconfirmed_transactions[:]
        self.next_nonce = random.randrange(10**9)
        return self.blockchain.add_block(
            Block(last.index + 1, todo, time.time(), last.hash, self.next_nonce)
        )

    def disseminate_chain(self) -> None:
        """Send the whole chain to all other miners (rule 3)."""
        for miner in BlockchainNetwork.miners:
            if miner != self.index:
                self.medium.send(BlockchainMessage(self.index, miner, self.blockchain.chain))

    def trusted(self, transaction):
        return True

    def check(self, chain):
        wanted = Blockchain().chain[0].to_string()
        for i in range(len(chain)):
            if i == 0 and chain[0].to_string() != wanted:
                return False
            if i > 0:
                if chain[i].index != i or chain[i].previous_hash != chain[i - 1].hash:
                    return False
                if not self.blockchain.proof_of_work(chain[i]):
                    return False
            for t in chain[i].transactions:
                if not self.trusted(t):
                    return False
        return len(chain) > 0

    def handle_ingoing(self, ingoing: MessageStub):
        if type(ingoing) is TransactionMessage:
            if self.trusted(ingoing.transaction):
                self.everything.append(ingoing.transaction)
        elif type(ingoing) is BlockchainRequestMessage:
            self.medium().send(
                BlockchainMessage(self.index(), ingoing.source, list(self.blockchain.chain))
            )
        elif type(ingoing) is BlockchainMessage and self.check(ingoing.chain):
            mine, other = self.blockchain.chain, ingoing.chain
            if (len(other), other[-1].to_string()) > (len(mine), mine[-1].to_string()):
                self.blockchain.chain = other
                self.disseminate_chain()  # gossip: perhaps somebody has missed it
            elif len(other) < len(mine):
                self.medium().send(
                    BlockchainMessage(self.index(), ingoing.source, list(self.blockchain.chain))
                )
        return True


class BlockchainClient(BaseBlockchainClient):
    """The provided client (rule 1), configured with the constants at the top of this file."""

    def client_settings(self) -> ClientSettings:
        rounds_per_block = 2**Blockchain.difficulty / max(NONCES_PER_STEP, 1)
        timeout = PATIENCE * rounds_per_block
        return ClientSettings(TRANSACTIONS_PER_CLIENT, REQUEST_INTERVAL, timeout)


class HastyClient(Device):
    def __init__(self, index: int, number_of_devices: int, medium: Medium, my_miner: int):
        super().__init__(index, number_of_devices, medium)
        self.my_miner = my_miner

    def transaction(self, i):
        return f"({self.index()}, transaction {i})"

    def run(self):
        for i in range(random.randint(2, 5)):
            self.send_transaction(self.transaction(i))
            for _ in range(random.randint(0, 9)):
                self.medium().wait_for_next_round()
        self.request_blockchain()
        for ingoing in self.medium().receive_all():
            self.handle_ingoing(ingoing)

    def send_transaction(self, transaction):
        self.medium().send(TransactionMessage(self.index(), self.my_miner, transaction))

    def request_blockchain(self):
        self.medium().send(BlockchainRequestMessage(self.index(), self.my_miner))

    def handle_ingoing(self, ingoing: MessageStub):
        return True

    def print_result(self):
        print(f"Client {self.index()} quits")


class BlockchainNetwork(System):
    """Creates the devices. Each even-numbered device is a miner, and the next is its client."""

    miners: ClassVar[list[int]] = []  # each miner adds its index when it is created

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        if index % 2 == 0:
            return BlockchainMiner(index, number_of_devices, medium)
        return HastyClient(index, number_of_devices, medium, my_miner=index - 1)


class SignedMiner(BlockchainMiner):
    def trusted(self, transaction):
        try:
            text, key, signature = transaction
            public = ed25519.Ed25519PublicKey.from_public_bytes(bytes.fromhex(key))
            public.verify(bytes.fromhex(signature), text.encode())
            return True
        except (InvalidSignature, ValueError):
            return False


class SignedClient(HastyClient):
    def transaction(self, i):
        if i == 0:
            self.key = ed25519.Ed25519PrivateKey.from_private_bytes(random.randbytes(32))
        text = f"I, {self.index()}, pay {random.randint(1, 100)} to {i}"
        public = self.key.public_key().public_bytes_raw().hex()
        return text, public, self.key.sign(text.encode()).hex()


class SignedBlockchainNetwork:
    def __new__(cls, index: int, number_of_devices: int, medium: Medium):
        if index % 2 == 0:
            return SignedMiner(index, number_of_devices, medium)
        return SignedClient(index, number_of_devices, medium, index - 1)
