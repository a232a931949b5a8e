"""Tiles are small drawings that know their size, so that they can be laid out like words.

This module draws the basic tiles, such as texts and badges, and combines tiles into larger ones.
Coordinates are rounded to two decimals, because tiles are stored in HTML pages.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import lru_cache, partial

from msgspec import Struct
from msgspec.structs import replace

from emulators.views.visualization.abbreviation import elide
from emulators.views.visualization.drawing import (
    Shape,
    get_device_color,
    make_box,
    make_centered_text,
    measure_text,
)

LINE_HEIGHT = 1.4
TILE_GAP = 0.3
"""The usual space between two tiles that stand side by side."""
ROW_GAP = 0.15
"""The usual space between two tiles that stand below each other."""
ALIGN_LEFT = 0.0
ALIGN_CENTER = 0.5
ALIGN_RIGHT = 1.0

LIGHT_BADGE = "line"
DARK_BADGE = "text"
"""The fill colors of an ordinary badge and of an emphasized one."""
BADGE_PADDING = 0.9
"""How much wider a badge is than its text, if there is enough space."""
_MIN_BOLD_BADGE_PADDING = 0.6
_MIN_BADGE_PADDING = 0.4
_DOT_PADDING = 0.3
_FADED_OPACITY = 0.5
_FADED_TEXT_OPACITY = 0.8
_ROUNDING_TOLERANCE = 0.001


class Tile(Struct, frozen=True, gc=False, cache_hash=True):
    """Shapes within a rectangle whose upper left corner is the origin."""

    width: float = 0.0
    height: float = 0.0
    shapes: tuple[Shape, ...] = ()


Rows = tuple[Tile, ...]
"""Tiles that are meant to stand below each other, such as the lines of a text."""


# -- the basic tiles


def measure_rounded(text: str, bold: bool = False) -> float:
    """Return the width of a text, rounded to two decimals like all sizes of tiles."""
    return round(measure_text(text, bold), 2)


def fit_text(text: str, width: float, bold: bool = False) -> str:
    """Shorten a text with an ellipsis if it is wider than `width`."""
    return elide(text, width, partial(measure_text, bold=bold))


@lru_cache(maxsize=4096)
def draw_text(text: str, ink: str = "", bold: bool = False, anchor: str = "start") -> Tile:
    """Draw one line of text.

    The real font may be narrower than the tile. The text then stays at the tile's ``start``,
    ``middle`` or ``end``, as `anchor` says.
    """
    width = measure_rounded(text, bold)
    x_by_anchor = {"start": 0, "middle": width / 2, "end": width}
    position = (x_by_anchor[anchor], LINE_HEIGHT / 2)
    shape = Shape("text", position, ink, text=text, bold=bold, anchor=anchor)
    return Tile(width, LINE_HEIGHT, (shape,))


@lru_cache(maxsize=4096)
def draw_wrapped_text(
    text: str, width: float, ink: str = "", bold: bool = False, most: int = 3
) -> Rows:
    """Draw a text that is wrapped at spaces, with one tile for each line.

    `most` is the maximum number of lines. The last line ends in an ellipsis if it is too wide.
    """
    lines: list[str] = []
    remainder = text
    while len(lines) < most - 1 and measure_text(remainder, bold) > width:
        line_end = _find_line_break(remainder, width, bold)
        if line_end is None:
            break
        lines.append(remainder[:line_end])
        remainder = remainder[line_end:].lstrip()
    lines.append(fit_text(remainder, width, bold))
    return tuple(draw_text(line, ink, bold) for line in lines if line)


def _find_line_break(text: str, width: float, bold: bool) -> int | None:
    """Return the index of the last space up to which a text fits into `width`, if there is one."""
    approximate_length = len(fit_text(text, width, bold))
    index = text.rfind(" ", 0, approximate_length + 1)
    if index > 0 and measure_text(text[:index], bold) > width:
        index = text.rfind(" ", 0, index)
    return index if index > 0 else None


def draw_badge(text: str, width: float, fill: str = LIGHT_BADGE, bold: bool = False) -> Rows:
    """Draw a text on a rounded background, and return it as a single row.

    To stay within `width`, the text first gives up being bold, and is then wrapped.
    """
    ink = "" if fill == LIGHT_BADGE else "on_color"
    is_bold = bold and measure_text(text, bold=True) + _MIN_BOLD_BADGE_PADDING <= width
    lines = draw_wrapped_text(text, width - _MIN_BADGE_PADDING, ink, is_bold)
    text_width = max((line.width for line in lines), default=0)
    badge_width = min(width, round(text_width + BADGE_PADDING, 2))
    height = LINE_HEIGHT * len(lines)

    shapes = [make_box((0, 0, badge_width, height), corner_radius=LINE_HEIGHT / 2, fill=fill)]
    for index, line in enumerate(lines):
        (text_shape,) = line.shapes
        center = (badge_width / 2, LINE_HEIGHT * index + LINE_HEIGHT / 2)
        shapes.append(replace(text_shape, at=center, anchor="middle"))
    return (Tile(badge_width, height, tuple(shapes)),)


def draw_hidden_count(count: int) -> Tile:
    """Draw a number such as ``+3``, which says how many items are not shown."""
    return draw_text(f"+{count}", "muted")


def draw_device_dot(index: int) -> Tile:
    """Draw the index of a device on a small dot in the device's color."""
    label = str(index)
    width = max(LINE_HEIGHT, measure_rounded(label, bold=True) + _DOT_PADDING)
    dot = make_box(
        (0, 0, width, LINE_HEIGHT), corner_radius=LINE_HEIGHT / 2, fill=get_device_color(index)
    )
    number = make_centered_text(label, width / 2, LINE_HEIGHT / 2, ink="on_color", bold=True)
    return Tile(width, LINE_HEIGHT, (dot, number))


@lru_cache(maxsize=1024)
def highlight(tile: Tile, is_changed: bool = True, rim: float = 0.12) -> Tile:
    """Underline a tile and give it a yellow background, but only if `is_changed` is true.

    The background sticks out by `rim`. The size of the tile stays the same, so that a change does
    not move anything.
    """
    if not is_changed:
        return tile
    # The background is moved down and made taller, so that it includes the underline.
    bounds = (-rim, 0.04 - rim, tile.width + 2 * rim, tile.height + rim + 0.14)
    background = make_box(bounds, corner_radius=0.2, fill="lit")
    y = tile.height + 0.06
    underline = Shape("line", (0.1, y, tile.width - 0.1, y), ink="text", width=0.12)
    return Tile(tile.width, tile.height, (background, *tile.shapes, underline))


def fade(tile: Tile) -> Tile:
    """Turn a tile gray and pale, for what a device showed before it went down."""
    return replace(tile, shapes=tuple(fade_shape(shape) for shape in tile.shapes))


def fade_shape(shape: Shape) -> Shape:
    """Take the color and the emphasis from a shape. A filled one stays apart from a hollow one."""
    if shape.kind == "text":
        return replace(shape, ink="muted", bold=False, opacity=_FADED_TEXT_OPACITY)
    ink = "muted" if shape.ink else ""
    if shape.fill in ("", "surface"):
        fill = shape.fill
    elif shape.fill == "lit":
        fill = ""
    else:
        fill = "lane"
    return replace(shape, ink=ink, fill=fill, opacity=_FADED_OPACITY * shape.opacity)


# -- combining tiles


def join_horizontally(tiles: Sequence[Tile], gap: float = TILE_GAP) -> Tile:
    """Combine tiles into one in which they stand side by side, vertically centered."""
    height = max((tile.height for tile in tiles), default=0.0)
    shapes: list[Shape] = []
    x = 0.0
    for tile in tiles:
        shapes += shift_shapes(tile.shapes, x, (height - tile.height) / 2)
        x += tile.width + gap
    width = max(0.0, x - gap)
    return Tile(round(width, 2), height, tuple(shapes))


def stack_vertically(
    tiles: Sequence[Tile], align: float = ALIGN_LEFT, gap: float = ROW_GAP
) -> Tile:
    """Combine tiles into one in which they stand below each other.

    `align` positions the narrower tiles, from 0 for the left edge to 1 for the right edge.
    """
    width = max((tile.width for tile in tiles), default=0.0)
    shapes: list[Shape] = []
    y = 0.0
    for tile in tiles:
        shapes += shift_shapes(tile.shapes, (width - tile.width) * align, y)
        y += tile.height + gap
    height = max(0.0, y - gap)
    return Tile(width, round(height, 2), tuple(shapes))


def flow_tiles(tiles: Iterable[Tile], width: float, gap: float = TILE_GAP) -> Rows:
    """Fill lines of the given width with tiles, like words in a paragraph, and return the lines."""
    lines: list[list[Tile]] = []
    free_width = 0.0
    for tile in tiles:
        if not lines or tile.width > free_width + _ROUNDING_TOLERANCE:
            lines.append([])
            free_width = width
        lines[-1].append(tile)
        free_width -= tile.width + gap
    return tuple([_join_line(tuple(line), gap) for line in lines])


_join_line = lru_cache(maxsize=4096)(join_horizontally)
"""The variants of a card, and the cards of successive steps, have most of their lines in common."""


def shift_shapes(shapes: Iterable[Shape], x: float, y: float) -> tuple[Shape, ...]:
    """Return copies of the shapes that are moved right by `x` and down by `y`."""
    if x == 0 and y == 0:
        return tuple(shapes)
    return tuple([_shift_shape(shape, x, y) for shape in shapes])


@lru_cache(maxsize=8192)
def _shift_shape(shape: Shape, x: float, y: float) -> Shape:
    numbers = list(shape.at)
    # A box or a disc has only one point. Its other numbers are lengths, which must not change.
    coordinate_count = 2 if shape.kind in ("box", "disc") else len(numbers)
    for index in range(0, coordinate_count, 2):
        numbers[index] = round(numbers[index] + x, 2)
        numbers[index + 1] = round(numbers[index + 1] + y, 2)
    return replace(shape, at=tuple(numbers))
