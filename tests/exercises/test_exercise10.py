"""Lecture 10: the given parts of the blockchain."""

import pytest

from exercises import exercise10 as given
from lectures.lecture10_blockchain.signatures import is_signed, public_key, sign
from tests.exercise_runs import run

pytestmark = pytest.mark.slow
KINDS = ["sync", "async"]


def mined(chain, transactions):
    """Return the chain with one more block that has its proof of work."""
    blockchain = given.Blockchain()
    blockchain.chain = list(chain)
    last = blockchain.last_block
    nonce = 0
    while True:
        block = given.Block(last.index + 1, transactions, 1.5, last.hash, nonce)
        if blockchain.add_block(block):
            return blockchain.chain
        nonce += 1


class Outbox:
    """A medium for a device that is tested alone: keeps what it sends."""

    def __init__(self):
        self.sent = []

    def send(self, message):
        self.sent.append(message)


GENESIS = given.Blockchain().chain


# -- blocks and chains


def test_the_hash_of_a_block_covers_every_field():
    fields = {"index": 1, "transactions": ["a"], "timestamp": 0.5, "previous_hash": "x", "nonce": 7}
    changes = {
        "index": 2,
        "transactions": ["b"],
        "timestamp": 0.6,
        "previous_hash": "y",
        "nonce": 8,
    }
    original = given.Block(**fields)
    changed = [given.Block(**{**fields, name: value}) for name, value in changes.items()]
    assert len({original.hash} | {block.hash for block in changed}) == 6


def test_a_block_without_proof_of_work_is_refused():
    blockchain = given.Blockchain()
    refused = 0
    for nonce in range(200):
        block = given.Block(1, ["a"], 0, GENESIS[0].hash, nonce)
        zeros = block.hash_binary.startswith("0000")
        assert blockchain.proof_of_work(block) == zeros
        assert blockchain.add_block(block) == zeros
        blockchain.create_genesis_block()
        refused += not zeros
    assert 150 < refused < 200


def test_a_block_that_does_not_fit_is_refused_in_spite_of_its_work():
    _, block = mined(GENESIS, ["a"])
    blockchain = given.Blockchain()
    assert blockchain.add_block(block)
    assert not blockchain.add_block(block)
    assert len(blockchain.chain) == 2


# -- the template


def test_timestamps_are_virtual_time():
    result = run(10, "BlockchainNetwork", "async", devices=4, seed=1)
    stamps = [block.timestamp for block in result.devices[0].blockchain.chain[1:]]
    assert stamps == sorted(stamps)
    again = run(10, "BlockchainNetwork", "async", devices=4, seed=1)
    assert stamps == [block.timestamp for block in again.devices[0].blockchain.chain[1:]]


@pytest.mark.parametrize("kind", KINDS)
def test_more_zeros_take_more_rounds(kind):
    def last_event(difficulty):
        settings = {"difficulty": difficulty}
        result = run(10, "BlockchainNetwork", kind, devices=2, seed=1, settings=settings)
        assert result.ended == "done"
        return result.trace[-1].time

    assert last_event(8) > last_event(1)


def test_a_client_gives_up_only_when_the_chain_has_not_changed_for_long():
    client = given.BlockchainClient(1, 2, Outbox(), 0)
    client.rounds_without_news = 20 * 2**given.Blockchain.difficulty
    assert not client.has_given_up()
    client.rounds_without_news *= 2
    assert client.has_given_up()
    client.handle_ingoing(given.BlockchainMessage(0, 1, GENESIS))
    assert not client.has_given_up()


def test_a_signature_fits_its_own_text_and_key_only():
    key = public_key(b"mine")
    signature = sign(b"mine", "I pay 5")
    assert (len(signature), is_signed(key, "I pay 5", signature)) == (64, True)
    assert not is_signed(key, "I pay 6", signature)
    assert not is_signed(public_key(b"other"), "I pay 5", signature)
    assert not is_signed(key, "I pay 5", b"")
