"""Tiles: small drawings with a size, and ways to set them beside and below each other."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import lru_cache, partial

from msgspec import Struct
from msgspec.structs import replace

from emulators.visualization.drawing import Shape, measure_text
from emulators.visualization.shapes import elided

LINE = 1.4
"""The height of a line of text."""
GAP = 0.3


class Tile(Struct, frozen=True, gc=False):
    """Shapes within a rectangle, whose upper left corner is the origin."""

    width: float = 0.0
    height: float = 0.0
    shapes: tuple[Shape, ...] = ()


Rows = tuple[Tile, ...]


def shift_shapes(shapes: Iterable[Shape], x: float, y: float) -> tuple[Shape, ...]:
    """Return shapes at another place."""
    return tuple(_shifted(shape, x, y) for shape in shapes) if x or y else tuple(shapes)


def _shifted(shape: Shape, x: float, y: float) -> Shape:
    at = [*shape.at]
    for place in range(0, 2 if shape.kind in ("box", "disc") else len(at), 2):
        at[place : place + 2] = round(at[place] + x, 2), round(at[place + 1] + y, 2)
    return replace(shape, at=tuple(at))


def room_for(text: str, bold: bool = False) -> float:
    """Return the width of a text, as a short number."""
    return round(measure_text(text, bold), 2)


def fitted(text: str, width: float, bold: bool = False) -> str:
    """Return a text that ends in … if it is too wide."""
    return elided(text, width, partial(measure_text, bold=bold))


@lru_cache(maxsize=4096)
def words(text: str, ink: str = "", bold: bool = False, anchor: str = "start") -> Tile:
    """Return a line of text. In a narrow type it keeps to the side of its `anchor`."""
    width = room_for(text, bold)
    x = {"start": 0, "middle": width / 2, "end": width}[anchor]
    return Tile(width, LINE, (Shape("text", (x, LINE / 2), ink, "", text, bold, anchor),))


def draw_wrapped_text(
    text: str, width: float, ink: str = "", bold: bool = False, most: int = 3
) -> Rows:
    """Return a text in so many lines at most. It is broken at spaces only."""
    lines: list[str] = []
    while len(lines) < most - 1 and measure_text(text, bold) > width:
        end = text.rfind(" ", 0, len(fitted(text, width, bold)) + 1)
        if end > 0 and measure_text(text[:end], bold) > width:
            end = text.rfind(" ", 0, end)
        if end <= 0:
            break
        lines.append(text[:end])
        text = text[end:].lstrip()
    return tuple(words(line, ink, bold) for line in (*lines, fitted(text, width, bold)) if line)


def badge(text: str, width: float, fill: str = "line", bold: bool = False) -> Rows:
    """Return a text on a rounded ground, in several lines if need be."""
    is_dark = fill != "line"
    bold = bold and measure_text(text, True) + 0.6 <= width
    lines = draw_wrapped_text(text, width - 0.4, "on_color" if is_dark else "", bold)
    wide = min(width, round(max((line.width for line in lines), default=0) + 0.9, 2))
    shapes = [Shape("box", (0, 0, wide, LINE * len(lines), LINE / 2), fill=fill)]
    for number, line in enumerate(lines):
        shapes.append(replace(line.shapes[0], at=(wide / 2, LINE * number + 0.7), anchor="middle"))
    return (Tile(wide, LINE * len(lines), tuple(shapes)),)


def lit(tile: Tile, is_changed: bool = True, rim: float = 0.12) -> Tile:
    """Return a tile on yellow and underlined, if it has changed. Its size stays."""
    if not is_changed:
        return tile
    width, height = tile.width, tile.height
    ground = Shape("box", (-rim, 0.04 - rim, width + 2 * rim, height + rim + 0.14, 0.2), fill="lit")
    line = Shape("line", (0.1, height + 0.06, width - 0.1, height + 0.06), "text", width=0.12)
    return Tile(width, height, (ground, *tile.shapes, line))


def beside(tiles: Sequence[Tile], gap: float = GAP) -> Tile:
    """Return tiles side by side, with their middles at one height."""
    height, x = max((tile.height for tile in tiles), default=0.0), 0.0
    shapes: list[Shape] = []
    for tile in tiles:
        shapes += shift_shapes(tile.shapes, x, (height - tile.height) / 2)
        x += tile.width + gap
    return Tile(round(max(0.0, x - gap), 2), height, tuple(shapes))


def below(tiles: Sequence[Tile], align: float = 0.0, gap: float = 0.15) -> Tile:
    """Return tiles below each other: at the left, or with an `align` of 0.5 in the middle."""
    width, y = max((tile.width for tile in tiles), default=0.0), 0.0
    shapes: list[Shape] = []
    for tile in tiles:
        shapes += shift_shapes(tile.shapes, (width - tile.width) * align, y)
        y += tile.height + gap
    return Tile(width, round(max(0.0, y - gap), 2), tuple(shapes))


def flowed(tiles: Iterable[Tile], width: float, gap: float = GAP) -> Rows:
    """Return tiles in lines of a width, as words are."""
    lines: list[list[Tile]] = []
    left = 0.0
    for tile in tiles:
        if not lines or tile.width > left + 0.001:
            lines.append([])
            left = width
        lines[-1].append(tile)
        left -= tile.width + gap
    return tuple(beside(line, gap) for line in lines)


def more(count: int) -> Tile:
    """Return the count of what is folded."""
    return words(f"+{count}", "muted")


def dot(index: int) -> Tile:
    """Return the number of a device on its color."""
    width = max(LINE, room_for(str(index), True) + 0.3)
    ground = Shape("box", (0, 0, width, LINE, LINE / 2), fill=f"device {index}")
    number = Shape("text", (width / 2, LINE / 2), "on_color", "", str(index), True, "middle")
    return Tile(width, LINE, (ground, number))
