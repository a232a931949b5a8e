"""Blockchains: valid, the same for all, the longest, and with every transaction once."""

from types import SimpleNamespace

import pytest

from emulators.MessageStub import MessageStub
from emulators.support.base.cannot_tell import Missing
from exercises.exercise10 import Block, Blockchain
from lectures.lecture10_blockchain import original
from tests.framework.execution.properties.histories import asked, device, guilty, verdict

pytestmark = pytest.mark.slow


class BlockchainMessage(MessageStub):
    """As in lecture 10."""


class TransactionMessage(MessageStub):
    """As in lecture 10."""


def mined(*blocks):
    """A valid chain with these transactions."""
    made = Blockchain()
    for transactions in blocks:
        nonce = 0
        last = made.last_block
        while not made.add_block(Block(last.index + 1, transactions, 0, last.hash, nonce)):
            nonce += 1
    return made.chain


def miner(index, chain, *pool):
    blockchain = SimpleNamespace(chain=chain, difficulty=4, unconfirmed_transactions=list(pool))
    return device(index, blockchain=blockchain)


A = mined(["a"])
AB = mined(["a"], ["b"])
C = mined(["c"])


@pytest.mark.parametrize(
    ("damage", "answer"),
    [
        (lambda chain: chain.pop(1), "block 0 is followed by block 2"),
        (lambda chain: setattr(chain[2], "previous_hash", "0"), "does not carry the hash of"),
        (lambda chain: chain.pop(0), "it begins with block 1 instead of the genesis block"),
        (lambda chain: chain.clear(), "it has no block"),
        (lambda chain: setattr(chain[2], "nonce", -1), "block 2 has no proof of work"),
    ],
    ids=["gap", "link", "genesis", "empty", "work"],
)
def test_what_is_wrong_with_a_chain_is_said(damage, answer):
    chain = mined(["a"], ["b"])
    assert not verdict(asked("valid_chains", 10), devices=[miner(0, chain), device(1)])
    damage(chain)
    found = verdict(asked("valid_chains", 10), devices=[miner(0, chain)])
    assert found.startswith("the chain of miner 0 is not valid: ")
    assert answer in found


def shown(chain, kind="receive"):
    return [(kind, 2, 0, 1, {"chain": chain}, BlockchainMessage)]


def test_a_shorter_chain_is_a_beginning_of_the_longer_one():
    fork = [miner(0, C), miner(2, AB)]
    assert not verdict(asked("common_prefix", 10), devices=[miner(0, A), miner(2, AB)])
    assert not verdict(asked("common_prefix", 10), devices=[miner(0, A), miner(2, C)])  # a tie
    assert verdict(asked("common_prefix", 10), devices=fork) == (
        "from block 1 on, the chain of miner 0 differs from the chain of miner 2, "
        "which has 3 blocks"
    )
    # while the run is not over, the last blocks may differ
    assert not verdict(asked("common_prefix", 10), devices=fork, standing={0: None})
    longer = [miner(0, mined("c", "d", "e")), miner(2, mined("a", "b", "c", "d"))]
    assert verdict(asked("common_prefix", 10), devices=longer, standing={0: None})
    # who left before the last news could not hear of the fork
    assert not verdict(asked("common_prefix", 10), shown(AB, "send"), devices=fork)
    assert verdict(asked("common_prefix", 10), [*shown(AB, "send"), *shown(AB)], devices=fork)


def test_a_longer_valid_chain_has_to_be_taken():
    checker = asked("longest_chain", 10)
    assert verdict(checker, shown(AB), [miner(0, A), miner(2, AB)]) == (
        "miner 0 ends with 2 blocks, although it was shown a valid chain of 3 by device 2"
    )
    assert guilty(checker) == ["receive 0"]
    assert not verdict(asked("longest_chain", 10), shown(AB), [miner(0, AB)])
    forged = mined(["a"], ["b"])
    forged[1].transactions.append("x")
    assert not verdict(asked("longest_chain", 10), shown(forged), [miner(0, A)])


def sent(*transactions):
    return [
        (kind, 1, 0, number, {"transaction": text}, TransactionMessage)
        for number, text in enumerate(transactions)
        for kind in ("send", "receive")
    ]


LOST = "the transaction 'c' is neither in the chain nor in the pool of a miner"
TWICE = mined(["a"], ["a"])


@pytest.mark.parametrize(
    ("history", "miners", "why"),
    [
        (sent("a", "c"), [miner(0, A, "c"), device(1)], ""),
        (sent("a", "c"), [miner(0, A), miner(2, C)], ""),
        (sent("a", "c"), [miner(0, A), device(1)], LOST),
        (sent("a", "a"), [miner(0, TWICE), device(1)], ""),
        (
            sent("a"),
            [miner(0, TWICE), device(1)],
            "the transaction 'a' is in the chain 2 times, but was sent once",
        ),
    ],
    ids=["pool", "tie", "lost", "two of them", "twice"],
)
def test_a_transaction_is_in_a_chain_or_a_pool_as_often_as_it_was_sent(history, miners, why):
    checker = asked("no_transaction_lost", 10)
    assert verdict(checker, history, miners) == why
    assert why != LOST or guilty(checker) == ["send 1"]


def test_a_tie_in_which_each_has_seen_the_other_chain_is_two_chains():
    tie = [miner(0, A), miner(2, C)]
    seen = [*shown(C), ("receive", 0, 2, 2, {"chain": A}, BlockchainMessage)]
    prefix = asked("common_prefix", 10)
    assert verdict(prefix, seen, tie) == (
        "miners 0 and 2 end with different chains of 2 blocks, from block 1 on"
    )
    assert guilty(prefix) == ["receive 0", "receive 2"]
    assert not verdict(original.CommonPrefix(), seen, tie)
    mining = [miner(0, A, "c"), miner(2, C)]
    assert not verdict(asked("common_prefix", 10), seen, mining, standing={0: None})


@pytest.mark.parametrize(
    "name", ["valid_chains", "common_prefix", "longest_chain", "no_transaction_lost"]
)
def test_miners_that_do_nothing_leave_nothing_to_judge(name):
    promise = asked(name, 10)
    assert not verdict(promise, devices=[miner(0, mined()), miner(2, mined())])
    assert promise.not_judged()
    with pytest.raises(Missing, match="blockchain"):
        verdict(asked(name, 10), devices=[device(0, ledger=A)])


def test_only_the_published_class_excuses_a_miner():
    def judged(class_name):
        keeper = type(class_name, (SimpleNamespace,), {})(**vars(miner(0, A)), is_attacker=True)
        promise = asked("longest_chain", 10)
        return bool(verdict(promise, shown(AB), [keeper, miner(2, AB)])), promise.exempt()

    assert judged("EvilAttackingMiner") == (True, {})
    assert judged("BlockchainAttacker") == (False, {0: "it is a BlockchainAttacker"})


def test_a_longer_chain_with_another_genesis_block_need_not_be_taken():
    other = [Block(0, ["x"], 0, "0"), *AB[1:]]
    assert not verdict(asked("longest_chain", 10), shown(other), [miner(0, A)])


def test_a_miner_that_has_crashed_owes_nothing():
    history = [*sent("a", "c"), ("crash", 0)]
    assert not verdict(asked("no_transaction_lost", 10), history, [miner(0, A), miner(2, A)])
