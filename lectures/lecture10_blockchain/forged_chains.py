"""Builds invalid chains with real proofs of work, for the Byzantine miners in `forgers`.

A forged block has the class of the block that it is made from, so it is hashed as the student's
program hashes its own.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from lectures.lecture10_blockchain.chains import Block, format_bits

FORGED_TIMESTAMP = 123456.0
"""The timestamp by which a check recognizes a forged block."""
FORGED_TRANSACTION = "all to me"
PROOF_BITS = "0000"
"""The hash of a forged block begins with these bits, so a run must have a difficulty of 4."""
BLOCK_FIELDS = ("index", "transactions", "timestamp", "previous_hash", "nonce")
"""The parameters of a block's constructor, in order."""

_ALMOST_PROOF_BITS = "0001"
_LARGE_HASH_BITS = "1111"
_SMALL_HASH_BITS = "00000000"
_EXTRA_BLOCKS = 3
"""A forged chain is this much longer than the true one, so that a careless miner adopts it."""


def forge_next_block(before: Block, transactions: list[Any]) -> Block:
    """Return a forged block with a valid proof of work that follows the block `before`."""
    block_class = type(before)
    nonce = -1  # `mine_block` increments the nonce first, so mining starts at 0.
    block = block_class(before.index + 1, transactions, FORGED_TIMESTAMP, before.hash, nonce)
    return mine_block(block)


def replace_fields(block: Block, **fields: Any) -> Block:
    """Return a copy of a block with new values for some of its fields."""
    arguments = [fields.get(name, getattr(block, name)) for name in BLOCK_FIELDS]
    return type(block)(*arguments)


def mine_block(block: Block, bits: str = PROOF_BITS) -> Block:
    """Return a copy of a block with the next nonce for which its hash begins with `bits`."""
    nonce = block.nonce
    while True:
        nonce += 1
        candidate = replace_fields(block, nonce=nonce)
        if format_bits(candidate.hash).startswith(bits):
            return candidate


def falsify_field(name: str, block: Block) -> Block:
    """Return a copy of a block with a different value in the field `name`."""
    if name == "transactions":
        return replace_fields(block, transactions=[*block.transactions, FORGED_TRANSACTION])
    if name == "previous_hash":
        return replace_fields(block, previous_hash="0" * 64)
    return replace_fields(block, **{name: getattr(block, name) + 1})


def extend_chain(chain: list[Block], length: int) -> list[Block]:
    """Return a copy of a chain that is extended to `length` with valid, empty blocks."""
    blocks = list(chain)
    while len(blocks) < length:
        blocks.append(forge_next_block(blocks[-1], []))
    return blocks


def pad_chain(chain: list[Block]) -> list[Block]:
    """Return a longer copy of a chain, whose new blocks all have a wrong index, link and proof."""
    block = replace_fields(
        chain[-1], transactions=[], timestamp=FORGED_TIMESTAMP, previous_hash="0" * 64
    )
    return chain + [mine_block(block, _LARGE_HASH_BITS)] * _EXTRA_BLOCKS


def iter_forged_chains(true: list[Block]) -> Iterator[list[Block]]:
    """Yield forgeries of the valid chain `true`, each of which has exactly one defect.

    Apart from its defect, each forgery is long enough to replace or to tie with the valid chain.
    """
    long_chain = extend_chain(true, len(true) + _EXTRA_BLOCKS)
    yield from _iter_altered_history(long_chain)
    # Try the first mined block, the first block that the true chain lacks, and the last block.
    for height in (1, len(true), len(long_chain) - 1):
        yield from _iter_invalid_blocks(long_chain, height)

    genesis, _, *later_blocks = long_chain
    yield long_chain[1:]  # The genesis block is missing.
    yield [genesis, *later_blocks]  # Block 1 is missing.
    yield [*long_chain, long_chain[-1]]  # The last block comes twice.
    yield from _iter_invalid_ties(true)


def _iter_altered_history(chain: list[Block]) -> Iterator[list[Block]]:
    """Yield copies of a chain in which one field of the genesis block or of block 1 is changed.

    A changed genesis block is tried twice: with the old blocks after it, which breaks a link, and
    with newly mined ones. A changed block 1 gets a new proof of work, so only its link is broken.
    """
    for name in BLOCK_FIELDS:
        false_genesis = falsify_field(name, chain[0])
        yield _replace_block(chain, 0, false_genesis)
        yield _rebuild_from(chain, 0, false_genesis)
    for name in ("transactions", "timestamp", "nonce"):
        false_block = mine_block(falsify_field(name, chain[1]))
        yield _replace_block(chain, 1, false_block)


def _iter_invalid_blocks(chain: list[Block], height: int) -> Iterator[list[Block]]:
    """Yield copies of a chain in which the block at `height` has a wrong proof, index or link."""
    block = chain[height]
    yield _rebuild_from(chain, height, mine_block(block, _ALMOST_PROOF_BITS))
    for name in ("index", "previous_hash"):
        yield _rebuild_from(chain, height, mine_block(falsify_field(name, block)))


def _iter_invalid_ties(chain: list[Block]) -> Iterator[list[Block]]:
    """Yield copies of a chain with an invalid last block.

    A program may break a tie in favor of the smaller or the larger hash, so both are tried.
    """
    *earlier_blocks, last_block = chain
    for bits in (_ALMOST_PROOF_BITS, _LARGE_HASH_BITS):
        unproven_block = mine_block(falsify_field("timestamp", last_block), bits)
        yield [*earlier_blocks, unproven_block]
    unlinked_block = mine_block(falsify_field("previous_hash", last_block), _SMALL_HASH_BITS)
    yield [*earlier_blocks, unlinked_block]


def _replace_block(chain: list[Block], height: int, block: Block) -> list[Block]:
    """Return a copy of a chain with another block at `height`.

    The later blocks stay as they are, so the link from the next block is broken.
    """
    blocks = list(chain)
    blocks[height] = block
    return blocks


def _rebuild_from(chain: list[Block], height: int, block: Block) -> list[Block]:
    """Return a copy of a chain with another block at `height`, and new valid blocks after it."""
    return extend_chain([*chain[:height], block], len(chain))
