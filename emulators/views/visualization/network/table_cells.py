"""Lays out logs, queues and sets in a column of a table, with one line of cells for each device.

The cells of all logs are aligned by their index, so that they are easy to compare.
"""

from __future__ import annotations

import itertools
from functools import lru_cache
from typing import NamedTuple

from emulators.views.visualization.abbreviation import ELLIPSIS
from emulators.views.visualization.annotations import NO_VALUE, count_cells, is_log
from emulators.views.visualization.description import Mark
from emulators.views.visualization.drawing import Shape
from emulators.views.visualization.network.annotation_tiles import make_clickable
from emulators.views.visualization.network.cell_tiles import (
    CELL_GAP,
    MAX_VISIBLE_CELLS,
    choose_visible_range,
    draw_cell,
    draw_folded_end,
    draw_folded_start,
    find_first_conflict,
    find_focus_index,
    measure_cell,
    measure_one_line_cell,
)
from emulators.views.visualization.tiles import (
    LINE_HEIGHT,
    TILE_GAP,
    Tile,
    draw_text,
    fit_text,
    highlight,
    measure_rounded,
    shift_shapes,
)

_MARGIN = 0.2
_FOLDED_START_PADDING = 0.3
_SHORT_START_WIDTH = measure_rounded(ELLIPSIS) + _FOLDED_START_PADDING + CELL_GAP
MIN_FOLDED_WIDTH = _SHORT_START_WIDTH + measure_rounded(ELLIPSIS)
"""The width of the two ellipses that stand for other cells where their counts have no space."""
_MIN_SQUEEZED_WIDTH = 1.0
_MAX_REPLACED_WIDTH = 6.0
_CELL_HEIGHT = 1.6
_CAPTIONED_CELL_HEIGHT = 2.75


class CellLayout(NamedTuple):
    """Which `indices` of some logs are shown, the x of the first of them, and their `widths`.

    If the layout `has_caption_line`, a caption such as ``term 2`` stands below the text of a cell.
    """

    indices: range
    start: float
    widths: tuple[float, ...]
    has_caption_line: bool
    hides_conflict: bool = False
    """Whether the logs may differ in the cells before the `indices`."""

    @property
    def left_edges(self) -> list[float]:
        """The x of each cell, and finally that of whatever follows the last cell."""
        pitches = (width + CELL_GAP for width in self.widths)
        return list(itertools.accumulate(pitches, initial=self.start))

    def locate(self, index: int) -> tuple[float, float]:
        """Return the x and the width of the cells at a visible index, with half a gap around."""
        position = self.indices.index(index)
        return self.left_edges[position] - CELL_GAP / 2, self.widths[position] + CELL_GAP


class _PlacedTile(NamedTuple):
    x: float
    tile: Tile


def measure_folded_start(count: int) -> float:
    """Return the width of the cell that stands for the first `count` cells, with its gap."""
    return measure_rounded(f"1–{count}") + _FOLDED_START_PADDING + CELL_GAP


def measure_folded_end(count: int) -> float:
    """Return the width of the text that stands for the last `count` cells."""
    return measure_rounded(f"+{count}")


@lru_cache(maxsize=512)
def lay_out_cells(
    logs: tuple[Mark, ...], max_width: float, lines: int, is_focused: bool
) -> CellLayout:
    """Choose as many cells as fit into a width, around a recent conflict or at the logs' end.

    A cell that the step has added is always among them, unless the step `is_focused` on a failure.
    `lines` is the number of lines in a row of the table. Before a cell is given up, the captions
    that only repeat the previous one lose their space.
    """
    has_caption_line = lines > 1 and any(cell.caption for log in logs for cell in log.cells)
    first_index = max(log.skipped for log in logs)
    length = max(count_cells(log) for log in logs)
    focus_index = find_focus_index(logs)
    conflict = find_first_conflict(logs)
    min_length = min(count_cells(log) for log in logs)
    is_old_conflict = conflict is not None and min_length - conflict > MAX_VISIBLE_CELLS
    if is_old_conflict and is_log(logs[0]) and not is_focused:
        focus_index = length  # All logs have long gone on, so their ends say more.
    new_indices = [log.skipped + index for log in logs for index in log.new]
    for cell_count in range(MAX_VISIBLE_CELLS, 0, -1):
        indices = choose_visible_range(focus_index, cell_count, first_index, length)
        if new_indices and not is_focused and not any(index in indices for index in new_indices):
            indices = choose_visible_range(new_indices[0], cell_count, first_index, length)
        start_width = measure_folded_start(indices.start) if indices.start > 0 else 0
        end_width = measure_folded_end(length - indices.stop) if indices.stop < length else 0
        has_unknown_start = first_index > 0 and len(logs) > 1
        hides_conflict = has_unknown_start or (conflict is not None and conflict < indices.start)
        for repeats_captions in (True, False):
            widths = _measure_aligned_cells(logs, indices, has_caption_line, repeats_captions)
            layout = CellLayout(
                indices, _MARGIN + start_width, widths, has_caption_line, hides_conflict
            )
            excess = layout.left_edges[-1] + end_width - max_width
            if excess <= CELL_GAP / 2:
                return layout

    # Not even the last layout fits, which has a single cell. The counts beside it become ellipses,
    # and if that is not enough, the cell shrinks.
    start = _MARGIN + min(start_width, _SHORT_START_WIDTH)
    space = max_width - start - CELL_GAP / 2 - min(end_width, measure_rounded(ELLIPSIS))
    widths = tuple(max(_MIN_SQUEEZED_WIDTH, min(width, space)) for width in layout.widths)
    return layout._replace(start=start, widths=widths)


@lru_cache(maxsize=256)
def _measure_aligned_cells(
    logs: tuple[Mark, ...], indices: range, has_caption_line: bool, repeats_captions: bool
) -> tuple[float, ...]:
    """Return the width for each index: enough for the cell of every log, and for its heading.

    Unless `repeats_captions`, a caption that equals the previous one needs no space.
    """
    heading_width = measure_rounded(str(indices.stop), bold=True)
    widths = [heading_width] * len(indices)
    for log in logs:
        first = indices.start - log.skipped
        cells = log.cells[first : first + len(indices)]
        for position, cell in enumerate(cells):
            if has_caption_line:
                is_repeated = position > 0 and cell.caption == cells[position - 1].caption
                width = measure_cell(cell, has_caption=repeats_captions or not is_repeated)
            else:
                width = measure_one_line_cell(cell)
            widths[position] = max(widths[position], width)
    return tuple(widths)


@lru_cache(maxsize=2048)
def draw_aligned_cells(
    annotation: Mark, layout: CellLayout, max_width: float, is_focused: bool
) -> Tile:
    """Draw the cells of one device, followed by those that they have just replaced if they fit.

    The replaced cells are red if the step `is_focused` on a failure.
    """
    parts = _place_cells(annotation, layout, max_width)
    length = count_cells(annotation)
    is_end_visible = layout.indices.start < length <= layout.indices.stop
    if annotation.replaced and is_end_visible:
        text = fit_text(f"was {annotation.replaced}", _MAX_REPLACED_WIDTH, bold=True)
        note = draw_text(text, "bad" if is_focused else "", bold=True)
        note_x = layout.left_edges[length - layout.indices.start] + _MARGIN
        if note_x + note.width <= max_width:
            parts.append(_PlacedTile(note_x, note))

    height = _CAPTIONED_CELL_HEIGHT if layout.has_caption_line else _CELL_HEIGHT
    shapes: list[Shape] = []
    for x, tile in parts:
        shapes += shift_shapes(tile.shapes, x, (height - tile.height) / 2)
    width = round(max(x + tile.width for x, tile in parts), 2)
    return make_clickable(Tile(width, height, tuple(shapes)), annotation)


def _place_cells(annotation: Mark, layout: CellLayout, max_width: float) -> list[_PlacedTile]:
    """Draw the visible cells, and the tiles that stand for the cells before and after them."""
    length = count_cells(annotation)
    if length == 0:
        dash = highlight(draw_text(NO_VALUE, "muted"), annotation.changed)
        return [_PlacedTile(2 * _MARGIN, dash)]
    indices = layout.indices
    left_edges = layout.left_edges
    parts = []
    if indices.start > 0:
        folded_start = draw_folded_start(
            annotation,
            count=min(length, indices.start),
            width=layout.start - _MARGIN - CELL_GAP,
            lines=2 if layout.has_caption_line else 1,
            as_count=layout.hides_conflict,
        )
        parts.append(_PlacedTile(_MARGIN, folded_start))
    for index, x, width in zip(indices, left_edges, layout.widths, strict=False):
        if index < length:
            cell = draw_cell(annotation, index, width, layout.has_caption_line)
            parts.append(_PlacedTile(x, cell))
    if length > indices.stop:
        space = max_width + CELL_GAP / 2 - left_edges[-1]
        parts.append(_PlacedTile(left_edges[-1], draw_folded_end(annotation, indices.stop, space)))
    return parts


@lru_cache(maxsize=512)
def draw_cells_heading(
    name: str, layout: CellLayout, max_width: float, conflict_index: int | None
) -> Tile:
    """Draw the name of a log, followed by the numbers of its cells, counted from 1.

    If the name covers a number, the later ones would be confusing, so only a conflict keeps one.
    """
    title = draw_text(fit_text(name, max_width - _MARGIN), "muted")
    shapes = list(shift_shapes(title.shapes, _MARGIN, 0))
    min_x = _MARGIN + title.width + TILE_GAP
    has_skipped_number = False
    for index, left, width in zip(layout.indices, layout.left_edges, layout.widths, strict=False):
        is_conflict = index == conflict_index
        # Directly after the name, a bare number would read like a count.
        is_beside_name = layout.indices.start == 0 or layout.start < min_x
        text = f"[{index + 1}]" if is_beside_name else str(index + 1)
        ink = "bad" if is_conflict else "muted"
        number = draw_text(text, ink, bold=is_conflict, anchor="middle")
        x = max(min_x, left + (width - number.width) / 2)
        if x + number.width > left + width + CELL_GAP / 2:
            has_skipped_number = True
        elif is_conflict or not has_skipped_number:
            shapes += shift_shapes(number.shapes, x, 0)
    return Tile(_MARGIN + title.width, LINE_HEIGHT, tuple(shapes))
