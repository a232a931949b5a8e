"""The tree of blocks in a blockchain run: the devices' chains, and the forks that they have left.

The tree grows from left to right. A block has the color of its miner, and above it stand the
devices whose chain ends in it.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple

from emulators.views.visualization.drawing import (
    Shape,
    get_device_color,
    make_box,
    make_centered_text,
)
from emulators.views.visualization.shapes import Point, flatten_points
from emulators.views.visualization.tiles import (
    LINE_HEIGHT,
    Tile,
    draw_device_dot,
    draw_hidden_count,
    fit_text,
    join_horizontally,
    shift_shapes,
)

Chain = Sequence[tuple[str, str]]
"""The blocks of a device from the genesis block on, each as its name and that of its parent."""

_NO_MINER = -1
_SHOWN_HASH_DIGITS = 4

_BLOCK_WIDTH = 3.7
_BLOCK_HEIGHT = 1.6
_COLUMN_PITCH = 4.6
_ROW_PITCH = 3.35
_LEFT_MARGIN = 2.9
"""The space for the count of the blocks that are not shown."""
_TOP_MARGIN = LINE_HEIGHT + 0.15
"""The space for the holders of the blocks in the first row."""
_TEXT_PADDING = 0.2
_HOLDER_GAP = 0.05


class _GridSize(NamedTuple):
    columns: int
    rows: int


_GRID_SIZES = (_GridSize(9, 4), _GridSize(6, 3), _GridSize(6, 2), _GridSize(4, 2), _GridSize(3, 1))


class Block(NamedTuple):
    """A block in the tree of all chains.

    `height` is its distance from the genesis block. `holders` are the devices whose chain ends in
    this block.
    """

    name: str
    parent: str
    height: int
    miner: int
    holders: tuple[int, ...] = ()


def build_block_tree(
    chains: Sequence[Chain], miners: Mapping[str, int], sent: Iterable[Block] = ()
) -> tuple[Block, ...]:
    """Merge the chains of all devices into one tree, and return its blocks, parents first.

    `miners` maps the name of a block to the device that mined it. Any other block is attributed to
    the first device that has it. The blocks that have been `sent` stay in the tree even if no chain
    has them, so that a fork is still visible after it has lost.
    """
    blocks: dict[str, Block] = {}
    for device, chain in enumerate(chains):
        for height, (name, parent) in enumerate(chain):
            miner = miners.get(name, device) if height > 0 else _NO_MINER
            blocks.setdefault(name, Block(name, parent, height, miner))
        if chain:
            tip_name, _ = chain[-1]
            tip = blocks[tip_name]
            blocks[tip_name] = tip._replace(holders=(*tip.holders, device))
    # A longer chain that nobody holds is in transit or invalid, and must not look like the winner.
    max_length = max((len(chain) for chain in chains), default=0)
    for block in sent:
        if 0 < block.height < max_length:
            blocks.setdefault(block.name, block)
    return tuple(sorted(blocks.values(), key=lambda block: block.height))


def assign_rows(tree: Sequence[Block]) -> dict[str, int]:
    """Return the row of each block, by its name.

    The longest chain gets the first row. Each fork gets the first row that has space for it.
    """
    blocks_by_name = {block.name: block for block in tree}
    parent_names = {block.parent for block in tree}
    tips = [block for block in tree if block.name not in parent_names]
    tips.sort(key=lambda block: (-block.height, -len(block.holders), block.name))

    rows: dict[str, int] = {}
    # By row, the height of its leftmost block. A fork fits into a row if it ends before that.
    first_used_heights: dict[int, int] = {}
    for tip in tips:
        row = 0
        while row in first_used_heights and first_used_heights[row] <= tip.height:
            row += 1
        # Follow the branch back to where it joins one that has a row already.
        branch = [tip]
        while branch[-1].parent in blocks_by_name and branch[-1].parent not in rows:
            branch.append(blocks_by_name[branch[-1].parent])
        first_used_heights[row] = branch[-1].height
        for block in branch:
            rows[block.name] = row
    return rows


# -- drawing


@lru_cache(maxsize=64)
def draw_trees(tree: tuple[Block, ...]) -> tuple[Tile, ...]:
    """Draw the newest blocks of a tree in several sizes, the largest first."""
    if not tree:
        return ()
    rows = assign_rows(tree)
    return tuple(_draw_tree(tree, rows, grid) for grid in _GRID_SIZES)


def _draw_tree(tree: Sequence[Block], rows: Mapping[str, int], grid: _GridSize) -> Tile:
    """Draw the blocks that fit into a grid, and a count of the others."""
    corners = _place_blocks(tree, rows, grid)
    visible_blocks = [block for block in tree if block.name in corners]
    shapes: list[Shape] = []
    for block in visible_blocks:
        corner = corners[block.name]
        if block.height > 0:
            shapes += _draw_line_from_parent(corner, corners.get(block.parent))
        shapes += shift_shapes(_draw_block(block), *corner)
    if hidden_count := len(tree) - len(visible_blocks):
        counter = draw_hidden_count(hidden_count)
        x = max(0, _LEFT_MARGIN - 0.6 - counter.width)
        shapes += shift_shapes(counter.shapes, x, LINE_HEIGHT + 0.25)
    # The last column does not need the whole gap that follows the other columns.
    width = _LEFT_MARGIN + _COLUMN_PITCH * grid.columns - 0.3
    return Tile(width, _ROW_PITCH * grid.rows, tuple(shapes))


def _place_blocks(
    tree: Sequence[Block], rows: Mapping[str, int], grid: _GridSize
) -> dict[str, Point]:
    """Return the upper left corner of each of the newest blocks that fit into a grid, by name."""
    first_height = max(0, tree[-1].height + 1 - grid.columns)
    newest_blocks = [block for block in tree if block.height >= first_height]
    used_rows = sorted({rows[block.name] for block in newest_blocks})
    visible_rows = used_rows[: grid.rows]
    corners = {}
    for block in newest_blocks:
        row = rows[block.name]
        if row in visible_rows:
            x = _LEFT_MARGIN + _COLUMN_PITCH * (block.height - first_height)
            y = _TOP_MARGIN + _ROW_PITCH * visible_rows.index(row)
            corners[block.name] = Point(x, y)
    return corners


def _draw_line_from_parent(corner: Point, parent_corner: Point | None) -> tuple[Shape, ...]:
    """Connect two blocks, given by their upper left corners. A hidden parent gets a short stub."""
    if parent_corner is None:
        parent_corner = Point(corner.x - _COLUMN_PITCH + 0.4, corner.y)
    elbow_x = corner.x - 0.45  # where the line turns up or down
    points = [
        Point(parent_corner.x + _BLOCK_WIDTH, parent_corner.y),
        Point(elbow_x, parent_corner.y),
        Point(elbow_x, corner.y),
        corner,
    ]
    line = Shape("line", flatten_points(points), ink="muted", width=0.14)
    return shift_shapes([line], 0, _BLOCK_HEIGHT / 2)


def _draw_block(block: Block) -> tuple[Shape, ...]:
    """Draw a block with its upper left corner at the origin, and its holders above it."""
    is_hash = re.fullmatch("[0-9a-f]{8,}", block.name)
    name = block.name[:_SHOWN_HASH_DIGITS] if is_hash else block.name
    label = fit_text(name, _BLOCK_WIDTH - _TEXT_PADDING, bold=True)
    fill = get_device_color(block.miner)
    holders = _draw_holders(block.holders)
    return (
        make_box((0, 0, _BLOCK_WIDTH, _BLOCK_HEIGHT), corner_radius=0.25, fill=fill),
        make_centered_text(label, _BLOCK_WIDTH / 2, _BLOCK_HEIGHT / 2, ink="on_color", bold=True),
        *shift_shapes(holders.shapes, 0, -LINE_HEIGHT - 0.1),
    )


def _draw_holders(holders: Sequence[int]) -> Tile:
    """Draw a dot for each holder. If that is too wide, draw one dot or none, and count the rest."""
    max_width = _COLUMN_PITCH - _TEXT_PADDING
    dots = [draw_device_dot(device) for device in holders]
    all_dots = join_horizontally(dots, _HOLDER_GAP)
    if all_dots.width <= max_width:
        return all_dots
    dot_and_count = join_horizontally([dots[0], draw_hidden_count(len(dots) - 1)], _HOLDER_GAP)
    if dot_and_count.width <= max_width:
        return dot_and_count
    return join_horizontally([draw_hidden_count(len(dots))], _HOLDER_GAP)
