"""Reads and validates chains of blocks, and the messages that carry them.

The class of a block belongs to the student's program, and a Byzantine miner may send anything. So
these functions go by the names of attributes, and most of them tolerate values that are not blocks.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from typing import Any

from emulators.api.lectures import Event

Block = Any
Chain = Sequence[Block]


def read_carried_chain(event: Event) -> Chain:
    """Return the blocks in a `BlockchainMessage`, which holds a list or a whole `Blockchain`."""
    payload = event.envelope.required("chain")
    blocks = getattr(payload, "chain", payload)
    return blocks if isinstance(blocks, (list, tuple)) else ()


def read_hash(block: Block) -> str:
    """Return the hash of a block, or an empty string if the value is not a block."""
    return str(getattr(block, "hash", ""))


def list_transactions(chain: Chain) -> list[Any]:
    """Return all transactions in a chain, oldest first."""
    transactions: list[Any] = []
    for block in chain:
        transactions.extend(getattr(block, "transactions", ()))
    return transactions


def list_transaction_texts(chain: Chain) -> list[str]:
    """Return the transactions in a chain as strings, since they may be of any class."""
    return [str(transaction) for transaction in list_transactions(chain)]


def format_bits(digest: str) -> str:
    """Convert a hexadecimal SHA-256 hash to a string of 256 zeros and ones."""
    return f"{int(digest, 16):0256b}"


def has_proof_of_work(block: Block, zeros: int) -> bool:
    """Return whether the hash of a block begins with `zeros` zero bits."""
    digest = read_hash(block) or "f" * 64  # A missing hash counts as one without any zeros.
    return format_bits(digest).startswith("0" * zeros)


def describe_defect(chain: Chain, zeros: int, genesis: str = "") -> str:
    """Return why a chain is invalid, or an empty string if it is valid.

    A proof of work needs `zeros` zero bits. If given, `genesis` is the hash of the first block.
    """
    if not chain:
        return "it has no block"
    if not all(hasattr(block, "previous_hash") for block in chain):
        return "it contains something that is not a block"
    if chain[0].index != 0:
        return f"it begins with block {chain[0].index} instead of the genesis block"
    if genesis and chain[0].hash != genesis:
        return "it does not begin with the genesis block"
    for parent, block in pairwise(chain):
        if block.index != parent.index + 1:
            return f"block {parent.index} is followed by block {block.index}"
        if block.previous_hash != parent.hash:
            return f"block {block.index} does not carry the hash of block {parent.index}"
        if not has_proof_of_work(block, zeros):
            return f"block {block.index} has no proof of work: its hash lacks {zeros} leading zeros"
    return ""


def find_fork(chain: Chain, other_chain: Chain) -> int | None:
    """Return the first height at which two chains differ, or None if one is a prefix."""
    for height, (block, other_block) in enumerate(zip(chain, other_chain, strict=False)):
        if read_hash(block) != read_hash(other_block):
            return height
    return None


def find_genesis_hash(events: Sequence[Event]) -> str:
    """Return the hash of the very first block that these messages carry, or an empty string."""
    for event in events:
        if chain := read_carried_chain(event):
            return read_hash(chain[0])
    return ""
