"""Draws the cells of logs, queues and sets, and chooses which cells of a long one are shown.

The index of a cell counts from the start of the whole log, including cells that its annotation has
skipped. Cells that are not shown are *folded*: one tile stands for those at the start, and a count
for those at the end.
"""

from __future__ import annotations

import math
import re
import zlib
from collections.abc import Sequence
from functools import cache, lru_cache

from msgspec.structs import replace

from emulators.views.visualization.abbreviation import ELLIPSIS
from emulators.views.visualization.annotations import (
    NO_VALUE,
    count_cells,
    count_final_cells,
    is_log,
)
from emulators.views.visualization.description import Cell, Mark
from emulators.views.visualization.drawing import (
    Shape,
    get_device_color,
    make_box,
    make_centered_text,
)
from emulators.views.visualization.shapes import Point, flatten_points
from emulators.views.visualization.tiles import (
    LINE_HEIGHT,
    Rows,
    Tile,
    draw_hidden_count,
    draw_text,
    fit_text,
    flow_tiles,
    highlight,
    join_horizontally,
    measure_rounded,
)

MAX_VISIBLE_CELLS = 6
CELL_GAP = 0.4
"""The space between the cells of a log, which is wide enough for the commit marker."""
_QUEUE_CELL_GAP = 0.2
MIN_CELL_WIDTH = 1.6
_MAX_CELL_WIDTH = 5.0
_CELL_PADDING = 0.4
"""How much wider a cell is than its text. In a tight spot, `_MIN_CELL_PADDING` is enough."""
_MIN_CELL_PADDING = 0.2
_CELL_MARGIN = 0.3
"""How much narrower a cell must be than the card that it stands on."""
_VERTICAL_PADDING = 0.45
_TEXT_LINE_HEIGHT = 1.15
_FIRST_LINE_MIDDLE = 0.8
_INLINE_CAPTION_PADDING = 0.3

_LOG_COLOR = "inside"
"""No device has this color, so the cells of a log do not seem to belong to one."""
_PENDING_OPACITY = 0.15
"""The opacity of the fill of a cell that is not final."""

_MARKER_HALF_WIDTH = 0.35
_MARKER_TOP = -0.3
_MARKER_TIP = 0.2

_LEGEND_CELL_SIZE = (1.1, 0.9)
_MAX_LEGEND_WORD_WIDTH = 7

_WORD_TAIL_BEFORE_NUMBER = re.compile(r"(?<=[^\W\d])[^\W\d]* (?=\d)")
"""Matches ``erm `` in ``term 2``: all but the first letter of a word, if a number follows."""


# -- Choosing and measuring cells


def find_focus_index(logs: tuple[Mark, ...]) -> int:
    """Return the index around which to show logs: their first conflict, or else their end.

    A single queue is shown from its head.
    """
    if len(logs) == 1 and not is_log(logs[0]):
        return 0
    conflict = find_first_conflict(logs)
    if conflict is not None:
        return conflict
    return max(count_cells(log) for log in logs)


@lru_cache(maxsize=256)
def find_first_conflict(logs: tuple[Mark, ...]) -> int | None:
    """Return the first index at which two logs have different cells, or None if they agree."""
    first_known_index = max(log.skipped for log in logs)
    max_length = max(count_cells(log) for log in logs)
    for index in range(first_known_index, max_length):
        cells = {_get_cell(log, index) for log in logs if index < count_cells(log)}
        if len(cells) > 1:
            return index
    return None


def _get_cell(annotation: Mark, index: int) -> Cell:
    return annotation.cells[index - annotation.skipped]


def choose_visible_range(center: int, columns: int, first: int, last: int) -> range:
    """Return up to `columns` consecutive indices around `center`, within ``range(first, last)``."""
    centered_start = center - (columns - 1) // 2
    start = max(first, min(centered_start, last - columns))
    return range(start, min(last, start + columns))


@lru_cache(maxsize=1024)
def measure_cell(cell: Cell, has_caption: bool = True) -> float:
    """Return the width of a cell. If it `has_caption`, the caption stands below its text."""
    text_width = measure_rounded(cell.text, bold=True)
    if has_caption:
        text_width = max(text_width, measure_rounded(cell.caption))
    width = min(_MAX_CELL_WIDTH, max(MIN_CELL_WIDTH, text_width + _CELL_PADDING))
    return round(width, 2)


@lru_cache(maxsize=1024)
def measure_one_line_cell(cell: Cell) -> float:
    """Return the width of a cell whose caption is abbreviated and stands beside its text."""
    width = measure_cell(cell, has_caption=False) + _draw_inline_caption(cell.caption).width
    return round(width, 2)


@lru_cache(maxsize=256)
def _draw_inline_caption(caption: str) -> Tile:
    """Draw a caption in its abbreviated form, such as ``t2`` for ``term 2``."""
    abbreviation = _WORD_TAIL_BEFORE_NUMBER.sub("", caption)
    text = fit_text(abbreviation, _MAX_CELL_WIDTH / 2)
    if not text:
        return Tile()
    width = measure_rounded(text) + _INLINE_CAPTION_PADDING
    return Tile(width, LINE_HEIGHT, draw_text(text).shapes)


# -- Drawing cells


def draw_cells(annotation: Mark, width: float, focus_index: int, max_lines: int) -> Rows:
    """Draw as many cells as fit into `max_lines` lines of the given width.

    They are those around the first new cell, or around `focus_index` if no cell is new.
    """
    if not annotation.cells:
        return (highlight(draw_text(NO_VALUE, "muted"), annotation.changed),)
    center = focus_index
    if annotation.new:
        center = annotation.skipped + annotation.new[0]
    gap = CELL_GAP if is_log(annotation) else _QUEUE_CELL_GAP
    # Show fewer and fewer cells until they fit. A single cell is shown even if it does not.
    for cell_count in range(min(MAX_VISIBLE_CELLS, len(annotation.cells)), 0, -1):
        indices = choose_visible_range(
            center, cell_count, annotation.skipped, count_cells(annotation)
        )
        rows = flow_tiles(_draw_cell_range(annotation, indices, width - _CELL_MARGIN), width, gap)
        if len(rows) <= max_lines:
            break
    # A change that has added no cell, such as a removal, highlights all of them.
    return tuple(highlight(row, annotation.changed and not annotation.new) for row in rows)


def _draw_cell_range(annotation: Mark, indices: range, max_cell_width: float) -> list[Tile]:
    """Draw the cells at some indices, between the tiles that stand for the other cells."""
    has_captions = any(cell.caption for cell in annotation.cells)
    tiles = []
    if indices.start > 0:
        tiles.append(draw_folded_start(annotation, indices.start, lines=2 if has_captions else 1))
    for index in indices:
        width = min(max_cell_width, measure_cell(_get_cell(annotation, index)))
        tiles.append(draw_cell(annotation, index, width, has_captions))
    if indices.stop < count_cells(annotation):
        tiles.append(draw_folded_end(annotation, indices.stop))
    return tiles


def draw_cell(mark: Mark, index: int, width: float, has_caption: bool) -> Tile:
    """Draw one cell. A final cell is solid, and the last final cell has the commit marker.

    `has_caption` gives the caption a line of its own. Otherwise it stands beside the text.
    """
    cell = _get_cell(mark, index)
    final_count = count_final_cells(mark)
    is_final = index < final_count
    color = _LOG_COLOR if is_log(mark) else _choose_caption_color(cell.caption)
    if has_caption:
        caption = "" if _can_omit_caption(mark, index, width) else cell.caption
        tile = _draw_cell_box((cell.text, caption), width, color, is_final, line_count=2)
    else:
        tile = _draw_cell_box(
            (cell.text,), width, color, is_final, line_count=1, inline_caption=cell.caption
        )

    is_new = (index - mark.skipped) in mark.new
    if is_new and not is_final:
        _pale_fill, *other_shapes = tile.shapes  # The yellow highlight takes the place of the fill.
        tile = replace(tile, shapes=tuple(other_shapes))
    tile = highlight(tile, is_new, rim=0.2)
    return _add_commit_marker(tile) if index == final_count - 1 else tile


def _can_omit_caption(annotation: Mark, index: int, width: float) -> bool:
    """Return whether a cell is too narrow for its caption, which the previous cell has too."""
    if index <= annotation.skipped:
        return False
    cell = _get_cell(annotation, index)
    return cell.caption == _get_cell(annotation, index - 1).caption and measure_cell(cell) > width


def draw_folded_start(
    mark: Mark, count: int, width: float = 0, lines: int = 1, as_count: bool = False
) -> Tile:
    """Draw the cell that stands for the first `count` cells, with a text such as ``+40``.

    That of a log, whose cells have numbers, is ``1–40``. This suggests that all logs begin alike,
    so those that do not are drawn `as_count` too. An ellipsis replaces a text without space.
    A `width` of 0 makes it as wide as its text needs. `lines` is its height in lines of text.
    """
    if as_count or not is_log(mark):
        text = f"+{count}"
    elif count > 1:
        text = f"1–{count}"
    else:
        text = ELLIPSIS  # A lone "1" would read as the cell's content.
    if not width:
        width = measure_rounded(text) + _CELL_PADDING
    elif measure_rounded(text) + _MIN_CELL_PADDING > width:
        text = ELLIPSIS
    color = _LOG_COLOR if is_log(mark) else "muted"
    final_count = count_final_cells(mark)
    # The text is passed as a caption, so that it is not bold.
    tile = _draw_cell_box(("", text), width, color, is_final=count <= final_count, line_count=lines)
    hides_new_cell = any(mark.skipped + index < count for index in mark.new)
    tile = highlight(tile, hides_new_cell)
    return _add_commit_marker(tile) if count == final_count else tile


def draw_folded_end(mark: Mark, shown: int, max_width: float = math.inf) -> Tile:
    """Draw the count of the cells that are left out at the end, from the index `shown` on."""
    hides_new_cell = any(mark.skipped + index >= shown for index in mark.new)
    tile = draw_hidden_count(count_cells(mark) - shown)
    if tile.width > max_width:
        tile = draw_text(ELLIPSIS, "muted")
    return highlight(tile, hides_new_cell)


@lru_cache(maxsize=1024)
def _draw_cell_box(
    texts: Sequence[str],
    width: float,
    color: str,
    is_final: bool,
    *,
    line_count: int,
    inline_caption: str = "",
) -> Tile:
    """Draw a box with a bold text and perhaps a caption below it. Its first shape is the fill.

    If one of the two `texts` is empty, the other is centered. An `inline_caption` stands at the
    right edge.
    """
    height = _VERTICAL_PADDING + _TEXT_LINE_HEIGHT * line_count
    shapes = list(_draw_cell_background(width, height, color, is_final))
    ink = "on_color" if is_final else ""
    caption = _draw_inline_caption(inline_caption)
    text_area_width = round(width - caption.width, 2)
    shapes += [
        replace(shape, at=(text_area_width, height / 2), ink=ink) for shape in caption.shapes
    ]

    max_text_width = text_area_width - _MIN_CELL_PADDING
    has_empty_text = "" in texts
    for line, text in enumerate(texts):
        y = height / 2 if has_empty_text else _FIRST_LINE_MIDDLE + _TEXT_LINE_HEIGHT * line
        is_bold = line == 0 and measure_rounded(text, bold=True) <= max_text_width
        if label := fit_text(text, max_text_width, is_bold):
            shapes.append(make_centered_text(label, text_area_width / 2, y, ink=ink, bold=is_bold))
    return Tile(width, height, tuple(shapes))


def _draw_cell_background(
    width: float, height: float, color: str, is_final: bool
) -> tuple[Shape, Shape]:
    bounds = (0, 0, width, height)
    opacity = 1.0 if is_final else _PENDING_OPACITY
    fill = make_box(bounds, corner_radius=0.15, fill=color, opacity=opacity)
    outline = make_box(bounds, corner_radius=0.15, ink=color, line_width=0.08)
    return fill, outline


def _add_commit_marker(tile: Tile) -> Tile:
    """Add a bar with a triangle on top, which stands in the gap after the last final cell."""
    x = round(tile.width + CELL_GAP / 2, 2)
    bar = Shape("line", (x, 0, x, tile.height), ink="text", width=0.2)
    corners = [
        Point(x - _MARKER_HALF_WIDTH, _MARKER_TOP),
        Point(x + _MARKER_HALF_WIDTH, _MARKER_TOP),
        Point(x, _MARKER_TIP),
    ]
    triangle = Shape("polygon", flatten_points(corners), fill="text")
    return Tile(tile.width, tile.height, (*tile.shapes, bar, triangle))


def _choose_caption_color(caption: str) -> str:
    """Return the color for a caption. ``term 2`` gets that of device 2, and a word a fixed one."""
    if not caption:
        return "muted"
    if number := re.search("[0-9]{1,9}", caption):
        return get_device_color(int(number.group()))
    # Unlike `hash`, a checksum is the same in every process.
    return get_device_color(zlib.crc32(caption.encode()))


@cache
def draw_log_legend(final: str = "final") -> Tile:
    """Draw the legend for solid and pale cells. `final` is the lecture's word for solid ones."""
    width, height = _LEGEND_CELL_SIZE
    solid = Tile(width, height, _draw_cell_background(width, height, _LOG_COLOR, is_final=True))
    pale = Tile(width, height, _draw_cell_background(width, height, _LOG_COLOR, is_final=False))
    cells = join_horizontally([_add_commit_marker(solid), pale], CELL_GAP)
    final_label = draw_text(fit_text(final, _MAX_LEGEND_WORD_WIDTH), "muted", anchor="end")
    return join_horizontally([final_label, cells, draw_text("not yet", "muted")])
