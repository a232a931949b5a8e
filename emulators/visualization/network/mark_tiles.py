"""Tiles of marks: how each of the seven marks is drawn within a width."""

from __future__ import annotations

import math
import re
import zlib
from collections.abc import Sequence
from functools import cache, lru_cache
from typing import NamedTuple

from msgspec.structs import replace

from emulators.visualization.description import Cell, Mark
from emulators.visualization.drawing import Shape
from emulators.visualization.marks import NO_VALUE
from emulators.visualization.tiles import (
    LINE,
    Rows,
    Tile,
    badge,
    beside,
    dot,
    draw_wrapped_text,
    fitted,
    flowed,
    lit,
    more,
    room_for,
    words,
)

MOST_DOTS = 8
"""More dots or pips are a bar."""
MOST_COLUMNS = 6
CELL_GAP = 0.4
_WIDEST_CELL, _AFTER_PIPS = 5.0, 0.22
_GOLD, _BLACK = "#f2c230", "#1d232b"
_OF_LOGS, _TINT = "inside", 0.15
"""The color of entries that can be final, which no device has, and its share until they are."""


class Company(NamedTuple):
    """What the marks of a device need to know of the others: the `labels` of all devices, and by
    the name of a log the index around which it is shown.
    """

    labels: tuple[str, ...]
    centers: tuple[tuple[str, int], ...] = ()


@lru_cache(maxsize=4096)
def rows_of(mark: Mark, width: float, company: Company) -> Rows:
    """Return a mark with its name."""
    return tuple(with_area(row, mark) for row in _rows(mark, width, company))


def with_area(tile: Tile, mark: Mark) -> Tile:
    """Return a tile on which a click means a mark."""
    area = Shape("box", (0, 0, tile.width, tile.height, 0), text=mark.name)
    return Tile(tile.width, tile.height, (*tile.shapes, area))


def _rows(mark: Mark, width: float, company: Company) -> Rows:
    if mark.kind == "role":
        return parts_of(mark, width, company)
    name = draw_wrapped_text("holds" if mark.kind == "holds" else mark.name, width, "muted", most=2)
    if mark.kind != "cells":
        parts = parts_of(mark, width, company)
        if mark.kind == "pips":
            said = beside((parts[-1], *name))
            if said.width <= width:
                return flowed((*parts[:-1], said), width)
        return flowed((*name, *parts), width)
    return flowed((*name, *_some_cells(mark, width, company)), width)


@lru_cache(maxsize=4096)
def parts_of(mark: Mark, width: float, company: Company, lines: int = 3) -> Rows:
    """Return a mark without its name, in parts no wider than a width and in so many lines."""
    if mark.kind == "cells":
        return _some_cells(mark, width, company, lines)
    if mark.kind == "dots":
        return _dots(mark, width, len(company.labels))
    if mark.kind == "pips":
        return _pips(mark.numbers[0], mark.numbers[1], width, mark.changed)
    if mark.kind == "role":
        parts = badge(mark.text, width, "text" if mark.bold else "line", mark.bold)
    else:
        labels = dict(enumerate(company.labels))
        targets = ", ".join(labels.get(index, str(index)) for index in mark.numbers)
        texts = {"holds": mark.name, "points": f"→ {targets}" if targets else NO_VALUE}
        text = texts.get(mark.kind, mark.text) or NO_VALUE
        parts = draw_wrapped_text(
            text, width, "muted" if text == NO_VALUE else "", text != NO_VALUE, lines
        )
    return tuple(lit(part, mark.changed, 0.25 if mark.kind == "role" else 0.15) for part in parts)


def hexagon(x: float, y: float) -> tuple[Shape, ...]:
    """Return the sign of a thing that is held, around a point."""
    turns = [math.tau * corner / 6 for corner in range(6)]
    corners = [(x + 0.62 * math.sin(turn), y + 0.62 * math.cos(turn)) for turn in turns]
    at = tuple(round(number, 2) for corner in corners for number in corner)
    return Shape("polygon", at, _BLACK, _GOLD), Shape("disc", (x, y, 0.16), fill=_BLACK)


_HOLLOW = Tile(LINE, LINE, (Shape("disc", (0.7, 0.7, 0.6), "muted", width=0.07, dash="dashed"),))


def _dots(mark: Mark, width: float, devices: int) -> Rows:
    places = max((devices, *(index + 1 for index in mark.numbers)))
    if places > MOST_DOTS:
        return _pips(len(mark.numbers), places, width, mark.changed)
    dots = [
        lit(dot(index), index in mark.new) if index in mark.numbers else _HOLLOW
        for index in range(places)
    ]
    pitch = LINE + 0.06
    lines = math.ceil(places / max(1, (width + 0.06) // pitch))
    rows = flowed(dots, pitch * math.ceil(places / lines), 0.06)
    return tuple(lit(row, mark.changed and not mark.new) for row in rows)


def _pips(count: int, wanted: int, width: float, is_changed: bool) -> Rows:
    text = f"{count} of {wanted}"
    said = lit(
        draw_wrapped_text(text, width, bold=room_for(text, True) <= width, most=1)[0], is_changed
    )
    if not wanted:
        return (said,)
    if wanted > MOST_DOTS:
        wide = min(width - _AFTER_PIPS, 3.0)
        shapes = [Shape("box", (0, 0.15, wide, 0.7, 0.15), "text", "surface", width=0.08)]
        if count:
            full = round(wide * min(1, count / wanted), 2)
            shapes.append(Shape("box", (0, 0.15, full, 0.7, 0.15), fill="text"))
        return Tile(wide + _AFTER_PIPS, 1.0, tuple(shapes)), said
    box = (0, 0.1, round(min(1.0, width / wanted - 0.26), 2), 0.8, 0.15)
    fills = ("text" if number < count else "surface" for number in range(wanted))
    pips = [Tile(box[2], 1.0, (Shape("box", box, "text", fill, width=0.08),)) for fill in fills]
    return beside((*pips, Tile()), _AFTER_PIPS), said


# -- cells


def length_of(mark: Mark) -> int:
    """Return the number of all cells of a mark."""
    return mark.skipped + len(mark.cells)


@lru_cache(maxsize=256)
def first_conflict(logs: tuple[Mark, ...]) -> int | None:
    """Return the first index at which two logs have different cells."""
    for index in range(max(log.skipped for log in logs), max(map(length_of, logs))):
        if len({log.cells[index - log.skipped] for log in logs if index < length_of(log)}) > 1:
            return index
    return None


def center_of(logs: tuple[Mark, ...]) -> int:
    """Return the index around which logs are shown: their first conflict, or else their end."""
    if len(logs) == 1 and not logs[0].numbers:  # a queue, whose head matters
        return 0
    conflict = first_conflict(logs)
    return max(map(length_of, logs)) if conflict is None else conflict


def span_of(center: int, columns: int, first: int, last: int) -> range:
    """Return so many indices around one, from the `first` on and before the `last`."""
    start = max(first, min(center - (columns - 1) // 2, last - columns))
    return range(start, min(last, start + columns))


def cell_width(cell: Cell, has_caption: bool = True) -> float:
    """Return the width that a cell needs."""
    wanted = max(room_for(cell.text, True), room_for(cell.caption) * has_caption)
    return round(min(_WIDEST_CELL, max(1.6, wanted + 0.4)), 2)


def width_in_line(cell: Cell) -> float:
    """Return the width that a cell of one line needs, with its caption in short."""
    return round(cell_width(cell, False) + _beside_text(cell.caption).width, 2)


@lru_cache(maxsize=256)
def _beside_text(caption: str) -> Tile:
    """Return a caption in short, as ``t2`` for ``term 2``."""
    text = fitted(re.sub(r"(?<=[^\W\d])[^\W\d]* (?=\d)", "", caption), _WIDEST_CELL / 2)
    return Tile(room_for(text) + 0.3, LINE, words(text).shapes) if text else Tile()


def cell_at(mark: Mark, index: int, width: float, has_caption: bool) -> Tile:
    """Return one cell of a mark: solid if it is final, and the last such with the commit mark.

    A caption that has no room is left out if the cell before has the same. Without a line of its
    own it stands beside the text.
    """
    cell = mark.cells[index - mark.skipped]
    is_repeated = (
        index > mark.skipped and mark.cells[index - mark.skipped - 1].caption == cell.caption
    )
    caption = "" if is_repeated and cell_width(cell) > width else cell.caption
    texts = (cell.text, caption) if has_caption else (cell.text,)
    color = _OF_LOGS if mark.numbers else _color_of(cell.caption)
    is_new, final = index - mark.skipped in mark.new, sum(mark.numbers)
    tile = _cell(texts, width, color, index < final, aside="" if has_caption else cell.caption)
    if is_new and index >= final:
        tile = Tile(tile.width, tile.height, tile.shapes[1:])  # yellow in place of its tint
    return _ended(lit(tile, is_new, 0.2), index + 1 == final)


def folded_start(mark: Mark, count: int, width: float = 0, lines: int = 1) -> Tile:
    """Return one cell for so many first ones."""
    text = f"+{count}" if mark.is_set else f"1–{count}" if count > 1 else "1"
    width, final = width or room_for(text) + 0.4, sum(mark.numbers)
    tile = _cell(("", text), width, _OF_LOGS if mark.numbers else "muted", count <= final, lines)
    is_new = any(place + mark.skipped < count for place in mark.new)
    return _ended(lit(tile, is_new), count == final)


def folded_end(mark: Mark, shown: int) -> Tile:
    """Return the count of the cells from an index on."""
    is_new = any(place + mark.skipped >= shown for place in mark.new)
    return lit(more(length_of(mark) - shown), is_new)


def _some_cells(mark: Mark, width: float, company: Company, lines: int = 2) -> Rows:
    """Return as many cells as fit into some lines, with a new one among them."""
    if not mark.cells:
        return (lit(words(NO_VALUE, "muted"), mark.changed),)
    center = mark.skipped + mark.new[0] if mark.new else dict(company.centers).get(mark.name, 0)
    has_caption, last = any(cell.caption for cell in mark.cells), length_of(mark)
    for columns in range(min(MOST_COLUMNS, len(mark.cells)), 0, -1):
        span = span_of(center, columns, mark.skipped, last)
        tiles = [folded_start(mark, span.start, lines=1 + has_caption)] if span.start else []
        for index in span:
            wide = min(width - 0.3, cell_width(mark.cells[index - mark.skipped]))
            tiles.append(cell_at(mark, index, wide, has_caption))
        tiles += [folded_end(mark, span.stop)] if span.stop < last else []
        rows = flowed(tiles, width, CELL_GAP if mark.numbers else 0.2)
        if len(rows) <= lines:
            break
    return tuple(lit(row, mark.changed and not mark.new) for row in rows)


@lru_cache(maxsize=1024)
def _cell(
    texts: Sequence[str], width: float, color: str, is_final: bool, lines: int = 0, aside: str = ""
) -> Tile:
    """Return a box with a bold text and a plain one below it or `aside`; a single one is in its
    middle.
    """
    height = 0.45 + 1.15 * (lines or len(texts))
    box = (0, 0, width, height, 0.15)
    shapes = [Shape("box", box, fill=color, opacity=1.0 if is_final else _TINT)]
    shapes.append(Shape("box", box, color, width=0.08))
    ink = "on_color" if is_final else ""
    caption = _beside_text(aside)
    room = round(width - caption.width, 2)
    shapes += (replace(shape, at=(room, height / 2), ink=ink) for shape in caption.shapes)
    for number, text in enumerate(texts):
        y = 0.8 + 1.15 * number if all(texts) else height / 2
        bold = number == 0 and room_for(text, True) <= room - 0.2
        if said := fitted(text, room - 0.2, bold):
            shapes.append(Shape("text", (room / 2, y), ink, "", said, bold, "middle"))
    return Tile(width, height, tuple(shapes))


def _ended(tile: Tile, is_last_final: bool) -> Tile:
    """Return a cell with the commit mark behind it, if it is the last final one."""
    if not is_last_final:
        return tile
    x = round(tile.width + CELL_GAP / 2, 2)
    bar = Shape("line", (x, 0, x, tile.height), "text", width=0.2)
    top = Shape("polygon", (x - 0.35, -0.3, x + 0.35, -0.3, x, 0.2), fill="text")
    return Tile(tile.width, tile.height, (*tile.shapes, bar, top))


def _color_of(caption: str) -> str:
    """Return the color of a caption. One with a number has the color of that device."""
    if not caption:
        return "muted"
    numbers = re.findall("[0-9]{1,9}", caption)
    return f"device {int(numbers[0]) if numbers else zlib.crc32(caption.encode()) % 8}"


@cache
def legend_of_cells(final: str = "final") -> Tile:
    """Return what solid and pale cells mean, given the word for the solid ones."""
    box, word = (0, 0, 1.1, 0.9, 0.15), fitted(final, 7)
    outline = Shape("box", box, _OF_LOGS, width=0.08)
    solid, pale = (
        Tile(1.1, 0.9, (Shape("box", box, fill=_OF_LOGS, opacity=opacity), outline))
        for opacity in (1.0, _TINT)
    )
    sign = beside((_ended(solid, True), pale), CELL_GAP)
    return beside((words(word, "muted", anchor="end"), sign, words("not yet", "muted")))
