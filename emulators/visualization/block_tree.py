"""Tree of the blocks in the chains that devices hold, and of the branches that they have left."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple

from emulators.visualization.drawing import Shape
from emulators.visualization.tiles import LINE, Tile, beside, dot, fitted, more, shift_shapes

Chain = Sequence[tuple[str, str]]
"""Blocks from the first one on, each as its name and that of its parent."""
_SIZES = ((9, 4), (6, 3), (6, 2), (4, 2), (3, 1))
"""The columns and rows of blocks that there are drawings for."""
_WIDE, _HIGH, _ACROSS, _DOWN, _LEFT = 3.7, 1.6, 4.6, 3.35, 2.9
_HASH = re.compile("[0-9a-f]{8,}")
_DIGITS_OF_HASH = 4


class Block(NamedTuple):
    """A block in the tree of all chains: who mined it, and `holders`, whose last block it is."""

    name: str
    parent: str
    height: int
    miner: int
    holders: tuple[int, ...] = ()


def build_block_tree(
    chains: Sequence[Chain], miners: Mapping[str, int], sent: Iterable[Block] = ()
) -> tuple[Block, ...]:
    """Return the blocks in the chains of all devices and beside them, parents first.

    The blocks that were `sent` stay in the tree, so that a fork is still seen when it has lost.
    A block that is not in `miners` counts as mined by its holder.
    """
    found: dict[str, Block] = {}
    for index, chain in enumerate(chains):
        for height, (name, parent) in enumerate(chain):
            miner = miners.get(name, index) if height else -1
            found.setdefault(name, Block(name, parent, height, miner))
        if chain:
            last = found[chain[-1][0]]
            found[last.name] = last._replace(holders=(*last.holders, index))
    # A longer chain that nobody holds is in transit or invalid, and must not look like the winner.
    max_length = max(map(len, chains), default=0)
    for block in sent:
        if 0 < block.height < max_length:
            found.setdefault(block.name, block)
    return tuple(sorted(found.values(), key=lambda block: block.height))


def assign_rows(tree: Sequence[Block]) -> dict[str, int]:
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


@lru_cache(maxsize=64)
def trees_of(tree: tuple[Block, ...]) -> tuple[Tile, ...]:
    """Return drawings of the last blocks for several sizes, the largest first.

    A block has the color of its miner; above it stand the devices whose last block it is.
    """
    rows = assign_rows(tree)
    return tuple(_drawing(tree, rows, *size) for size in _SIZES) if tree else ()


def _drawing(tree: Sequence[Block], rows: Mapping[str, int], columns: int, lines: int) -> Tile:
    first = max(0, tree[-1].height + 1 - columns)
    late = [block for block in tree if block.height >= first]
    used = sorted({rows[block.name] for block in late})[:lines]
    shown = [block for block in late if rows[block.name] in used]
    corners = {
        block.name: (
            _LEFT + _ACROSS * (block.height - first),
            LINE + 0.15 + _DOWN * used.index(rows[block.name]),
        )
        for block in shown
    }
    shapes: list[Shape] = []
    for block in shown:
        x, y = corners[block.name]
        if block.height:
            left, top = corners.get(block.parent, (x - _ACROSS + 0.4, y))
            way = (left + _WIDE, top, x - 0.45, top, x - 0.45, y, x, y)
            shapes += shift_shapes([Shape("line", way, "muted", width=0.14)], 0, _HIGH / 2)
        shapes += shift_shapes(_block(block), x, y)
    if folded := len(tree) - len(shown):
        count = more(folded)
        shapes += shift_shapes(count.shapes, max(0, _LEFT - 0.6 - count.width), LINE + 0.25)
    return Tile(_LEFT + _ACROSS * columns - 0.3, _DOWN * lines, tuple(shapes))


def _block(block: Block) -> tuple[Shape, ...]:
    name = block.name[:_DIGITS_OF_HASH] if _HASH.fullmatch(block.name) else block.name
    text = fitted(name, _WIDE - 0.2, bold=True)
    fill = "muted" if block.miner < 0 else f"device {block.miner}"
    dots = [*map(dot, block.holders)]
    ways = (beside([*dots[:kept], more(len(dots) - kept)], 0.05) for kept in (1, 0))
    holders = next(tile for tile in (beside(dots, 0.05), *ways) if tile.width <= _ACROSS - 0.2)
    return (
        Shape("box", (0, 0, _WIDE, _HIGH, 0.25), fill=fill),
        Shape("text", (_WIDE / 2, _HIGH / 2), "on_color", "", text, True, "middle"),
        *shift_shapes(holders.shapes, 0, -LINE - 0.1),
    )
