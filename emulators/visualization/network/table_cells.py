"""Logs, queues and sets in a column of a table: one line of cells for each device.

The cells of logs are aligned by their index, so that the class can compare them.
"""

from __future__ import annotations

import itertools
from functools import lru_cache
from typing import NamedTuple

from emulators.visualization.description import Mark
from emulators.visualization.marks import NO_VALUE
from emulators.visualization.network import mark_tiles
from emulators.visualization.network.mark_tiles import (
    CELL_GAP,
    MOST_COLUMNS,
    cell_width,
    length_of,
    width_in_line,
    with_area,
)
from emulators.visualization.tiles import LINE, Tile, fitted, lit, room_for, shift_shapes, words

_MARGIN = 0.2
_ROOM_FOR_REPLACED = 6.0
_CELL_HEIGHT = 1.6
_CAPTIONED_CELL_HEIGHT = 2.75


class CellLayout(NamedTuple):
    """Which `indices` of some logs are shown, where the first cell starts, and each one's width.

    Cells that are `captioned` have a second line for a caption such as ``term 2``.
    """

    indices: range
    start: float
    widths: tuple[float, ...]
    captioned: bool

    @property
    def lefts(self) -> list[float]:
        """Where each cell begins, and finally what follows the last one."""
        pitches = (width + CELL_GAP for width in self.widths)
        return list(itertools.accumulate(pitches, initial=self.start))


def room_for_folded_start(count: int) -> float:
    """Return the width of the cell that stands for the first `count` ones."""
    return room_for(f"1–{count}") + 0.3 + CELL_GAP


@lru_cache(maxsize=512)
def lay_out_cells(logs: tuple[Mark, ...], room: float, lines: int) -> CellLayout:
    """Return as many cells as have room, around the first conflict of the logs or at their end.

    Before a cell is given up, captions that repeat the one before them get no room.
    """
    captioned = lines > 1 and any(cell.caption for log in logs for cell in log.cells)
    first = max(log.skipped for log in logs)
    length = max(map(length_of, logs))
    center = mark_tiles.center_of(logs)
    for count, repeats_captions in itertools.product(range(MOST_COLUMNS, 0, -1), (True, False)):
        indices = mark_tiles.span_of(center, count, first, length)
        widths = _cell_widths(logs, indices, captioned, repeats_captions)
        start = _MARGIN + (room_for_folded_start(indices.start) if indices.start else 0)
        layout = CellLayout(indices, start, widths, captioned)
        end = room_for(f"+{length - indices.stop}") if indices.stop < length else 0
        excess = layout.lefts[-1] + end - room
        if excess <= CELL_GAP / 2:
            return layout
    return layout._replace(widths=tuple(max(1.0, width - excess) for width in widths))


def _cell_widths(
    logs: tuple[Mark, ...], indices: range, captioned: bool, repeats_captions: bool
) -> tuple[float, ...]:
    widths = [room_for(str(indices.stop), bold=True)] * len(indices)
    for log in logs:
        cells = log.cells[indices.start - log.skipped :][: len(indices)]
        for place, cell in enumerate(cells):
            is_repeated = place > 0 and cell.caption == cells[place - 1].caption
            if captioned:
                wanted = cell_width(cell, has_caption=repeats_captions or not is_repeated)
            else:
                wanted = width_in_line(cell)
            widths[place] = max(widths[place], wanted)
    return tuple(widths)


@lru_cache(maxsize=2048)
def cells_tile(mark: Mark, layout: CellLayout, room: float, is_focused: bool) -> Tile:
    """Return the cells of one device, and after them what has been replaced if there is room."""
    indices = layout.indices
    lefts = layout.lefts
    length = length_of(mark)
    placed: list[tuple[float, Tile]] = []
    if not length:
        placed.append((2 * _MARGIN, lit(words(NO_VALUE, "muted"), mark.changed)))
    elif indices.start:
        width = layout.start - _MARGIN - CELL_GAP
        lines = 2 if layout.captioned else 1
        folded = mark_tiles.folded_start(mark, min(length, indices.start), width, lines)
        placed.append((_MARGIN, folded))
    for index, left, width in zip(indices, lefts, layout.widths, strict=False):
        if index < length:
            placed.append((left, mark_tiles.cell_at(mark, index, width, layout.captioned)))
    if length > indices.stop:
        placed.append((lefts[-1], mark_tiles.folded_end(mark, indices.stop)))
    elif mark.replaced and length > indices.start:
        text = fitted(f"was {mark.replaced}", _ROOM_FOR_REPLACED, bold=True)
        replaced = words(text, "bad" if is_focused else "", bold=True)
        left = lefts[length - indices.start] + _MARGIN
        if left + replaced.width <= room:
            placed.append((left, replaced))

    height = _CAPTIONED_CELL_HEIGHT if layout.captioned else _CELL_HEIGHT
    shapes = [
        shape
        for x, tile in placed
        for shape in shift_shapes(tile.shapes, x, (height - tile.height) / 2)
    ]
    width = round(max(x + tile.width for x, tile in placed), 2)
    return with_area(Tile(width, height, tuple(shapes)), mark)


@lru_cache(maxsize=512)
def cells_heading(name: str, layout: CellLayout, room: float, conflict: int | None) -> Tile:
    """Return the name of a log, followed by the indices of its cells.

    If the name covers the first index, the others would puzzle, so only a conflict has one.
    """
    title = words(fitted(name, room - _MARGIN), "muted")
    shapes = list(shift_shapes(title.shapes, _MARGIN, 0))
    free = _MARGIN + title.width + 0.3
    has_all_so_far = True
    for index, left, width in zip(layout.indices, layout.lefts, layout.widths, strict=False):
        is_conflict = index == conflict
        # Directly after the name, a bare number would read like a count.
        text = str(index + 1) if layout.indices.start else f"[{index + 1}]"
        number = words(text, "bad" if is_conflict else "muted", is_conflict, "middle")
        x = max(free, left + (width - number.width) / 2)
        if x + number.width > left + width + CELL_GAP / 2:
            has_all_so_far = False
        elif has_all_so_far or is_conflict:
            shapes += shift_shapes(number.shapes, x, 0)
    return Tile(_MARGIN + title.width, LINE, tuple(shapes))


def conflict_band(layout: CellLayout, conflict: int) -> tuple[float, float]:
    """Return the left edge and the width of the cells at an index that is shown."""
    place = layout.indices.index(conflict)
    return layout.lefts[place] - CELL_GAP / 2, layout.widths[place] + CELL_GAP
