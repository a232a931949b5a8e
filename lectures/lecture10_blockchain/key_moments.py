"""The key moments of lecture 10: a fork arises, a miner gives up its branch, or all agree."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek

NAME_LENGTH = 4
"""A block is named by this many digits of its hash."""


class _ReceivedChain(NamedTuple):
    """A chain that a miner has received, with the event that brought it."""

    receipt: Event
    blocks: Sequence[Any]


class ForkMoments(KeyMoments):
    """Compares a miner's chain with the one that it had before, and with those of the others."""

    def read(self, device: Any) -> list[Any]:
        """Return a miner's blocks. Hashing is slow, so `describe` hashes only those it needs."""
        return list(_peek_chain(device))

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield a caption if a miner drops blocks, starts a fork, or is the last to get a block."""
        old_chain = turn.before
        new_chain = turn.after
        if not old_chain or not new_chain:
            return
        if not _is_prefix(old_chain, new_chain):
            yield from _describe_switch(turn)
        elif len(new_chain) > len(old_chain):
            yield from _describe_fork(turn)
            yield from _describe_agreement(turn)


def _peek_chain(device: object) -> Sequence[Any]:
    """Return a miner's blocks, or an empty sequence for any other device."""
    blockchain = peek.attribute(device, "blockchain")
    return _as_blocks(peek.attribute(blockchain, "chain"))


def _as_blocks(value: object) -> Sequence[Any]:
    """Return a value if it looks like a list of blocks, and otherwise an empty sequence."""
    if isinstance(value, list) and value and peek.has(value[-1], "previous_hash"):
        return value
    return ()


def _name_block(block: Any) -> str:
    return str(block.hash)[:NAME_LENGTH]


def _shares_block(chain: Sequence[Any], other_chain: Sequence[Any], height: int) -> bool:
    """Return whether `other_chain` has the block that `chain` has at `height`."""
    if height >= len(other_chain):
        return False
    block = chain[height]
    other_block = other_chain[height]
    return block is other_block or bool(block.hash == other_block.hash)


def _is_prefix(chain: Sequence[Any], other_chain: Sequence[Any]) -> bool:
    """Return whether `other_chain` begins with `chain`, which must not be empty.

    Comparing the last block is enough, because its hash depends on all earlier blocks.
    """
    return _shares_block(chain, other_chain, len(chain) - 1)


def _iter_received_chains(turn: Turn) -> Iterator[_ReceivedChain]:
    for receipt in turn.received():
        if blocks := _as_blocks(receipt.envelope.fields.get("chain")):
            yield _ReceivedChain(receipt, blocks)


def _describe_fork(turn: Turn) -> Iterator[tuple[Event, str, str]]:
    """Yield a caption if a miner has just announced a new block that starts a fork.

    That is the case if another miner has a different block with the same parent.
    """
    chain = turn.after
    height = len(chain) - 1
    is_adopted = any(_is_prefix(chain, offer.blocks) for offer in _iter_received_chains(turn))
    if is_adopted or not turn.sent():
        return
    for index, device in enumerate(turn.devices):
        rival_chain = _peek_chain(device)
        if index in turn.crashed or len(rival_chain) <= height or _is_prefix(chain, rival_chain):
            continue
        if _shares_block(chain, rival_chain, height - 1):
            new_block = f"device {turn.actor} mines block {_name_block(chain[height])}"
            rival_block = f"device {index} has {_name_block(rival_chain[height])}"
            yield turn.sent()[-1], f"a fork: {new_block}, but {rival_block} in that place", "fork"
            return


def _describe_agreement(turn: Turn) -> Iterator[tuple[Event, str, str]]:
    """Yield a caption if a miner's chain has just grown to equal those of all other miners."""
    running = [device for index, device in enumerate(turn.devices) if index not in turn.crashed]
    chains = [chain for chain in map(_peek_chain, running) if chain]
    are_equal = all(
        len(chain) == len(turn.after) and _is_prefix(turn.after, chain) for chain in chains
    )
    if len(chains) > 1 and are_equal:
        action = f"device {turn.actor} adds block {_name_block(turn.after[-1])}"
        yield turn.last, f"{action}: {len(chains)} miners now have the same chain", "agreement"


def _describe_switch(turn: Turn) -> Iterator[tuple[Event, str, str]]:
    """Yield a caption if a miner has dropped blocks in order to adopt a chain that it received."""
    old_chain = turn.before
    new_chain = turn.after
    offers = [offer for offer in _iter_received_chains(turn) if _is_prefix(offer.blocks, new_chain)]
    if not offers:
        return
    receipt, adopted_chain = max(offers, key=lambda offer: len(offer.blocks))
    if _is_prefix(adopted_chain, old_chain) and len(adopted_chain) < len(new_chain):
        return  # It already had those blocks, so it has dropped others for another reason.

    blocks = _describe_dropped_blocks(old_chain, adopted_chain)
    action = f"device {turn.actor} drops {blocks} for device {receipt.envelope.sender}'s"
    if len(adopted_chain) > len(old_chain):
        reason = f"{len(adopted_chain)} beats {len(old_chain)}"
        yield receipt, f"{action} longer chain: {reason}", "longer chain"
    elif len(adopted_chain) == len(old_chain):
        yield receipt, f"{action} chain, which is equally long", "equal chain"
    else:
        yield receipt, f"{action} chain, although that is shorter", "shorter chain"


def _describe_dropped_blocks(old_chain: Sequence[Any], new_chain: Sequence[Any]) -> str:
    """Return a phrase such as "block 0a3f" or "2 blocks" for what a change of chain drops.

    The caller ensures that `new_chain` lacks at least the last block of `old_chain`.
    """
    common_length = len(old_chain) - 1
    while common_length > 0 and not _shares_block(old_chain, new_chain, common_length - 1):
        common_length -= 1
    dropped_count = len(old_chain) - common_length
    if dropped_count == 1:
        return f"block {_name_block(old_chain[-1])}"
    return f"{dropped_count} blocks"
