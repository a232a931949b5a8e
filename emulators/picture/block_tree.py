"""Tree of all blocks in the chains that devices hold."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

Chain = Sequence[tuple[str, str]]
"""Blocks from the first one on, each as its name and that of its parent."""


class Block(NamedTuple):
    """A block in the tree of all chains: who mined it, and `holders`, whose last block it is."""

    name: str
    parent: str
    height: int
    miner: int
    holders: tuple[int, ...] = ()


def blocks(chains: Sequence[Chain], miners: Mapping[str, int]) -> tuple[Block, ...]:
    """Return the blocks in the chains of all devices, parents first. `miners` are those known from
    messages; a block that nobody was told of is that of its holder.
    """
    found: dict[str, Block] = {}
    for index, chain in enumerate(chains):
        for height, (name, parent) in enumerate(chain):
            miner = miners.get(name, index) if height else -1
            found.setdefault(name, Block(name, parent, height, miner))
        if chain:
            last = found[chain[-1][0]]
            found[last.name] = last._replace(holders=(*last.holders, index))
    return tuple(sorted(found.values(), key=lambda block: block.height))


def rows_of(tree: Sequence[Block]) -> dict[str, int]:
    """Return the row of each block: the longest chain in the first, each fork in one of its own."""
    known = {block.name: block for block in tree}
    rows: dict[str, int] = {}
    taken: dict[int, int] = {}
    inner = {block.parent for block in tree}
    tips = [block for block in tree if block.name not in inner]
    for tip in sorted(tips, key=lambda block: (-block.height, -len(block.holders), block.name)):
        branch = [tip]
        while (parent := branch[-1].parent) in known and parent not in rows:
            branch.append(known[parent])
        first = branch[-1].height
        row = next(row for row in range(len(tips)) if taken.get(row, tip.height + 1) > tip.height)
        taken[row] = first
        rows.update((block.name, row) for block in branch)
    return rows
