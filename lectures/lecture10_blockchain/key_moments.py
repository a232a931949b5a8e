"""Key moments of lecture 10: a fork arises, and a miner gives up its side of one."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from emulators.api.lectures import Event, KeyMoments, Turn, peek

NAME_LENGTH = 4
"""So many digits of its hash name a block."""


class ForkMoments(KeyMoments):
    """Compares a miner's chain with the one that it had before, and with those of the others."""

    def read(self, device: Any) -> list[Any]:
        """Return the blocks of a miner. Hashing is slow, so only a few are hashed later."""
        return list(_chain_of(device))

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Report blocks that a miner drops, or else a new block that competes with another."""
        old = turn.before
        new = turn.after
        if not old or not new:
            return
        if _is_in(old, len(old) - 1, new):
            if len(new) > len(old):
                yield from _fork(turn)
        else:
            yield from _switch(turn)


def _chain_of(device: object) -> Sequence[Any]:
    return _as_blocks(peek.attribute(peek.attribute(device, "blockchain"), "chain"))


def _as_blocks(chain: object) -> Sequence[Any]:
    is_chain = isinstance(chain, list) and bool(chain) and peek.has(chain[-1], "previous_hash")
    return chain if isinstance(chain, list) and is_chain else ()


def _name(block: Any) -> str:
    return str(block.hash)[:NAME_LENGTH]


def _is_in(chain: Sequence[Any], height: int, other: Sequence[Any]) -> bool:
    """Return whether the block of a chain at some height is in another chain too."""
    if height >= len(other):
        return False
    return chain[height] is other[height] or bool(chain[height].hash == other[height].hash)


def _fork(turn: Turn) -> Iterator[tuple[Event, str]]:
    """Report a block that the miner has found itself, if it starts a branch of its own."""
    height = len(turn.after) - 1
    is_mined_here = not any(_is_in(turn.after, height, chain) for _, chain in _offers(turn))
    if not is_mined_here or not turn.sent():
        return
    for index, device in enumerate(turn.devices):
        rival = _chain_of(device)
        if len(rival) <= height or _is_in(turn.after, height, rival):
            continue
        if _is_in(turn.after, height - 1, rival):
            mines = f"device {turn.actor} mines block {_name(turn.after[height])}"
            rival_block = f"device {index} has {_name(rival[height])}"
            yield turn.sent()[-1], f"a fork: {mines}, but {rival_block} in that place"
            return


def _offers(turn: Turn) -> Iterator[tuple[Event, Sequence[Any]]]:
    """Yield the receipts of a turn that bring a chain, each with that chain."""
    for event in turn.received():
        if chain := _as_blocks(event.envelope.fields.get("chain")):
            yield event, chain


def _switch(turn: Turn) -> Iterator[tuple[Event, str]]:
    """Report the receipt of the chain for which a miner has dropped blocks."""
    old = turn.before
    taken = [offer for offer in _offers(turn) if _is_in(offer[1], len(offer[1]) - 1, turn.after)]
    if not taken:
        return
    event, chain = max(taken, key=lambda offer: len(offer[1]))
    if _is_in(chain, len(chain) - 1, old) and len(chain) < len(turn.after):
        return  # it knew that chain, and has cut its own back for another reason

    kept = len(old) - 1
    while kept > 0 and not _is_in(old, kept - 1, chain):
        kept -= 1
    dropped = f"block {_name(old[-1])}" if kept == len(old) - 1 else f"{len(old) - kept} blocks"
    drops = f"device {turn.actor} drops {dropped} for device {event.envelope.sender}'s"
    if len(chain) > len(old):
        yield event, f"{drops} longer chain: {len(chain)} beats {len(old)}"
    elif len(chain) == len(old):
        yield event, f"{drops} chain, which is equally long"
    else:
        yield event, f"{drops} chain, although that is shorter"
