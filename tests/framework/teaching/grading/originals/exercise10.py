import json
import time
from hashlib import sha256

from emulators.Device import Device
from emulators.MessageStub import MessageStub
from exercises.exercise10 import *

# given as in the original course: a client sends the same text each time, and a miner adds its
# reward to its own pool


class Block:
    def __init__(self, index, transactions, timestamp, previous_hash, nonce=0):
        self.index = index
        self.transactions = transactions
        self.timestamp = timestamp
        self.previous_hash = previous_hash
        self.nonce = nonce

    @property
    def hash(self):
        return sha256(json.dumps(self.__dict__, sort_keys=True).encode()).hexdigest()

    @property
    def hash_binary(self):
        return "{0:0256b}".format(int(self.hash, 16))


class Blockchain:
    def __init__(self):
        self.unconfirmed_transactions = []
        self.chain = []

    def create_genesis_block(self):
        self.chain.append(Block(0, [], time.time(), "0"))

    @property
    def last_block(self):
        return self.chain[-1] if self.chain else None

    difficulty = 4

    def proof_of_work(self, block):
        return block.hash_binary.startswith("0" * Blockchain.difficulty)

    def add_block(self, block):
        if self.last_block.hash != block.previous_hash or not self.proof_of_work(block):
            return False
        self.chain.append(block)
        return True

    def add_new_transaction(self, transaction):
        self.unconfirmed_transactions.append(transaction)


class BlockchainMiner(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.blockchain = Blockchain()
        BlockchainNetwork.miners.append(index)
        self.next_nonce = 0

    def try_mining(self):
        last_block = self.blockchain.last_block
        new_block = Block(
            index=last_block.index + 1,
            transactions=self.blockchain.unconfirmed_transactions,
            timestamp=time.time(),
            previous_hash=last_block.hash,
            nonce=self.next_nonce,
        )
        proof = self.blockchain.proof_of_work(new_block)
        if proof:
            self.blockchain.add_block(new_block)
            self.blockchain.unconfirmed_transactions = []
            self.next_nonce = 0
        else:
            self.next_nonce += 1
        return proof

    def disseminate_chain(self):
        for m in BlockchainNetwork.miners:
            if not m == self.index:
                self.medium.send(BlockchainMessage(self.index, m, self.blockchain.chain))
        self.blockchain.add_new_transaction(f"(miner {self.index} gets incentive)")

    def do_some_work(self):
        if len(self.blockchain.chain) == 0:
            if self.index == 0:
                self.blockchain.create_genesis_block()
                self.disseminate_chain()
            else:
                return
        if self.try_mining():
            self.disseminate_chain()

    def run(self):
        self.blockchain.add_new_transaction(f"(miner {self.index} gets incentive)")
        while True:
            self.do_some_work()
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing):
        if isinstance(ingoing, BlockchainMessage):
            if len(ingoing.chain) > len(self.blockchain.chain) and self.valid(ingoing.chain):
                self.take(list(ingoing.chain))
        elif isinstance(ingoing, BlockchainRequestMessage):
            self.medium.send(BlockchainMessage(self.index, ingoing.source, self.blockchain.chain))
        elif isinstance(ingoing, TransactionMessage):
            self.blockchain.add_new_transaction(ingoing.transaction)
        elif isinstance(ingoing, QuitMessage):
            return False
        return True

    def valid(self, chain):
        own = self.blockchain.chain
        if own and chain[0].hash != own[0].hash:
            return False
        for before, block in zip(chain, chain[1:]):
            if block.previous_hash != before.hash or block.index != before.index + 1:
                return False
            if not self.blockchain.proof_of_work(block):
                return False
        return True

    def take(self, chain):
        common = 0
        own = self.blockchain.chain
        while common < len(own) and own[common].hash == chain[common].hash:
            common += 1
        dropped = [t for block in own[common:] for t in block.transactions]
        there = [t for block in chain for t in block.transactions]
        self.blockchain.chain = chain
        self.blockchain.unconfirmed_transactions = [
            t for t in dropped + self.blockchain.unconfirmed_transactions if t not in there
        ]
        self.next_nonce = 0

    def print_result(self):
        print("Miner " + str(self.index) + " quits")


class BlockchainClient(Device):
    def __init__(self, index, number_of_devices, medium, my_miner):
        super().__init__(index, number_of_devices, medium)
        self.my_miner = my_miner

    def run(self):
        self.request_blockchain()
        while True:
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.medium.wait_for_next_round()

    def send_transaction(self):
        text = f"(transaction by client {self.index})"
        self.medium.send(TransactionMessage(self.index, self.my_miner, text))

    def request_blockchain(self):
        self.medium.send(BlockchainRequestMessage(self.index, self.my_miner))

    def handle_ingoing(self, ingoing):
        if isinstance(ingoing, BlockchainMessage):
            if 20 <= len(ingoing.chain):
                self.medium.send(QuitMessage(self.index, self.my_miner))
                return False
            self.send_transaction()
            self.request_blockchain()
        return True

    def print_result(self):
        print(f"client {self.index} quits")


class BlockchainNetwork:
    miners = []

    def __new__(cls, index, number_of_devices, medium):
        if index % 2 == 0:
            return BlockchainMiner(index, number_of_devices, medium)
        else:
            return BlockchainClient(index, number_of_devices, medium, index - 1)
