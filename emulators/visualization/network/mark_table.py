"""Tables of marks, for devices that stand in a row or in a column."""

from __future__ import annotations

import itertools
import math
from collections import Counter
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from msgspec import Struct

from emulators.visualization.description import Mark
from emulators.visualization.drawing import Shape
from emulators.visualization.network import mark_tiles
from emulators.visualization.network.cards import ALARMS, FEW, FLAT, Face, entries_of, stacked
from emulators.visualization.network.mark_tiles import (
    CELL_GAP,
    MOST_COLUMNS,
    Company,
    cell_width,
    length_of,
    parts_of,
    width_in_line,
    with_area,
)
from emulators.visualization.tiles import (
    LINE,
    Rows,
    Tile,
    badge,
    below,
    fitted,
    flowed,
    room_for,
    shifted,
    words,
    wrapped,
)

_FRAMES = (40.0, 34.5, 31.0, 25.0)
"""The widths for which there is a table."""
_LOW_FRAMES = (40.0, 31.0)
"""The widths for which a few devices have a low one, too."""
_ONE_LINE, _TWO_LINES = 1.6, 2.9
_BESIDE_ROLE, _LEAST_LOG = 4.8, 12.0
"""In one line: the room for a value such as a term, and what a log must have left."""
_ENOUGH_CELLS, _MOST_SETS = 4, 3
_TWO_ENTRIES, _AFTER_LOG = 10.8, 2.0
_BEFORE_STRIPS = 6.0
"""In a column: the least room for arcs and discs."""
_HEAD, _WIDE_HEAD, _LEAST_COLUMN, _WIDEST_COLUMN = 6.3, 11.0, 5.0, 9.0
_ROW_HEIGHTS = ((20.0, 1.2), (14.0, 0.6))
"""In a row: the greatest height of a table, and the room around each of its lines."""
_Key = tuple[str, str]
_ROLE = "role", "role"


class Spot(Struct, frozen=True, gc=False):
    """A tile at a point of a strip."""

    tile: Tile
    x: float
    y: float


class Table(Struct, frozen=True):
    """A table with a strip of one `size` for each device: below it in a row, or else beside it.

    The `legend` has the names of the marks, and stands before the strips. `rests` are the ways to
    show what each strip has folded. A `band` is the left and the width of a column that is guilty.
    In a column each device needs one of the `heights`, and its disc a `radius`. `folded` says how
    much is left out.
    """

    is_row: bool
    legend: Tile
    size: tuple[float, float]
    strips: tuple[tuple[Spot, ...], ...]
    rests: tuple[tuple[Rows, ...], ...]
    band: tuple[float, ...] = ()
    heights: tuple[float, ...] = ()
    radius: float = 0.0
    folded: int = 0


@lru_cache(maxsize=256)
def tables_of(
    faces: tuple[Face, ...], company: Company, is_row: bool, is_focused: bool
) -> tuple[Table, ...]:
    """Return the tables for frames of several sizes, the largest first.

    Where a row has too little room for each device, they stand in a column. The last ones
    have one line for each device.
    """
    tables, count = [], len(faces)
    for frame in _FRAMES:
        names = 5.6 if frame < _FRAMES[0] else 7.0
        width = min(_WIDEST_COLUMN, math.floor(10 * (frame - names) / count) / 10)
        if is_row and width >= _LEAST_COLUMN:
            tables += [_row(faces, company, names, width, *height) for height in _ROW_HEIGHTS]
            continue
        if count <= 9 and (sets := _sets(faces)):
            for is_stacked in (True, False)[len(sets) == 1 :]:
                tables.append(_of_sets(faces, company, frame - _BEFORE_STRIPS, sets, is_stacked))
            continue
        for lines in (2,) if count <= 5 else (2, 1) if count <= 9 else (1,):
            tables.append(_column(faces, company, frame - _BEFORE_STRIPS, lines, is_focused))
    for frame in _LOW_FRAMES if is_row or count <= 5 or _sets(faces) else ():
        tables.append(_column(faces, company, frame - _BEFORE_STRIPS, 1, is_focused))
    return tuple(table for at, table in enumerate(tables) if table not in tables[:at])


def _spot(tile: Tile, x: float, y: float) -> Spot:
    return Spot(tile, round(x, 2), round(y, 2))


def _keys(faces: Sequence[Face]) -> list[_Key]:
    """Return the kind and name of each mark that several devices have, in their order."""
    found = Counter((mark.kind, mark.name) for face in faces for mark in face.marks)
    shared = (key for key, count in found.items() if count > 1 or len(faces) < 3)
    return [key for key in shared if key[0] not in ("role", "holds")]


def _marks(faces: Sequence[Face], key: _Key) -> list[Mark | None]:
    return [next((m for m in face.marks if (m.kind, m.name) == key), None) for face in faces]


def _without(face: Face, keys: Sequence[_Key]) -> Face:
    return face._replace(marks=tuple(m for m in face.marks if (m.kind, m.name) not in keys))


@lru_cache(maxsize=4096)
def _part(mark: Mark | None, width: float, company: Company, lines: int = 2) -> Tile:
    if mark is None:
        return Tile()
    return with_area(below(flowed(parts_of(mark, width, company, lines), width), 0.5), mark)


@lru_cache(maxsize=4096)
def _rest(
    face: Face, width: float, height: float, company: Company, align: float
) -> tuple[Tile, tuple[Rows, ...]]:
    """Return what has no place in the table within a size, and the ways to show what that folds."""
    entries, counts = entries_of(face, width, company), len(company.labels) <= FEW
    ways = [(kept, counts) for kept in range(len(entries), 0, -1)]
    for kept, is_counted in (*ways, *[(1, False)] * bool(entries), (0, counts)):
        rows = stacked(entries[:kept], is_counted * (len(entries) - kept), width)
        tile = below(rows if align else flowed(rows, width, 0.7), align, 0.1)
        if tile.height <= height + 0.01:
            break
    if kept < len(entries) and face.marks and (face.kind or face.flags == ("ended",)):
        plainer = face._replace(kind="") if face.kind else face._replace(flags=(), condition="")
        return _rest(plainer, width, height, company, align)  # they give way to the marks
    if kept < len(entries) and "crashed" in face.flags and face != _without(face, [_ROLE]):
        return _rest(_without(face, [_ROLE]), width, height, company, align)  # it plays none
    alarm = next((flag for flag in face.flags if flag in ALARMS), face.condition)
    if (
        kept < len(entries) and face.condition != alarm
    ):  # "failed" has room where "failed at line 9" has none
        return _rest(face._replace(condition=alarm), width, height, company, align)
    folded = entries_of(face, FLAT, company)[kept:] if kept < len(entries) else []
    sizes = range(len(folded), -1, -1) if folded else ()
    return tile, tuple(stacked(folded[:size], len(folded) - size, FLAT) for size in sizes)


def _count(ways: Sequence[Rows]) -> int:
    """Return how many marks are folded, from the ways to show them."""
    return max(0, len(ways) - 1)


# -- in a row


@lru_cache(maxsize=1024)
def _head(face: Face, width: float, company: Company) -> tuple[Tile, Face]:
    """Return the badge below a disc, an alarm or else the role, and the face without it."""
    alarm = next((flag for flag in face.flags if flag in ALARMS), None)
    if alarm is None:
        (role,) = _marks([face], _ROLE)
        return _part(role, width, company), _without(face, [_ROLE])
    flags = tuple(flag for flag in face.flags if flag != alarm)
    rest = face._replace(flags=flags, condition="" if face.condition == alarm else face.condition)
    return badge(alarm, width, ALARMS[alarm], bold=True)[0], rest


def _row(
    faces: Sequence[Face], company: Company, names: float, width: float, highest: float, air: float
) -> Table:
    shared = _keys(faces)
    usual = 4.8 + sum(air + (1.4 if kind in ("values", "points") else 2.7) for kind, _ in shared)
    highest = min(highest, max(10.0, round(usual, 1)))
    heads, faces = zip(*(_head(face, width - 0.3, company) for face in faces), strict=True)
    strips = [[_spot(head, (width - head.width) / 2, 0)] for head in heads]
    y = max(LINE, *(head.height for head in heads)) + 0.4
    legend: list[Shape] = []
    keys: list[_Key] = []
    for key in shared:
        name = below(wrapped(key[1], names - 0.1, "muted", most=2))
        parts = [_part(mark, width - 0.4, company) for mark in _marks(faces, key)]
        height = max(part.height for part in (name, *parts)) + air
        if y + height > highest - LINE:
            continue
        keys.append(key)
        legend.append(Shape("line", (0, y, names + width * len(faces), y), "line", width=0.08))
        legend += shifted(name.shapes, 0, y + (height - name.height) / 2)
        for strip, part in zip(strips, parts, strict=True):
            strip.append(_spot(part, (width - part.width) / 2, y + (height - part.height) / 2))
        y = round(y + height, 2)
    rests = [_rest(_without(face, keys), width - 0.1, highest - y, company, 0.5) for face in faces]
    for strip, (rest, _) in zip(strips, rests, strict=True):
        strip.append(_spot(rest, (width - rest.width) / 2, y))
    return Table(
        True,
        Tile(names, highest, tuple(legend)),
        (width, highest),
        tuple(map(tuple, strips)),
        tuple(ways for _, ways in rests),
        folded=sum(_count(ways) for _, ways in rests),
    )


# -- in a column


class _Column(NamedTuple):
    """A column of a table: its head, and a part for each device, each from its left edge on."""

    width: float
    head: Tile
    parts: Sequence[Tile]
    band: tuple[float, ...] = ()
    folded: int = 0


def _column(
    faces: Sequence[Face], company: Company, width: float, lines: int, is_focused: bool
) -> Table:
    height, shared = _ONE_LINE if lines == 1 else _TWO_LINES, _keys(faces)
    log = next((key for key in shared if key[0] == "cells"), None)
    if log:  # the others have its room for their marks
        shared = _keys([face for face, mark in zip(faces, _marks(faces, log), strict=True) if mark])
    columns: dict[_Key, _Column] = {}
    marks = [mark for mark in _marks(faces, log) if mark] if log else []
    head, in_head = _head_of_column(faces, shared, width, lines, bool(log))
    left, least = width - head, 0 if not marks else 16 if marks[0].numbers else 10
    for key in (key for key in shared if not log or key not in (log, in_head)):
        room = min(12.0, left - 0.5 - (max(10, left - 8) if log and key[0] == "cells" else least))
        column = _plain(key, _marks(faces, key), max(6, room), company, lines)
        if column.width <= room + 0.5 and all(part.height <= height + 0.5 for part in column.parts):
            columns[key], left = column, left - column.width
    others = (face for face in faces if log and _without(face, [log]) == face)
    if marks and marks[0].numbers and not columns and all(len(at.marks) < 2 for at in others):
        left = min(left, _room_of_logs(marks))  # the messages have the rest
        width = round(head + left, 2)
    if log:
        columns = {log: _logs(_marks(faces, log), left, lines, is_focused), **columns}
    head = head if log else min(9.0, head + left) if columns else width
    legend, strips, rests, heights = list[Shape](), [], [], []
    radius = _least_radius(company)
    for face in faces:
        rest = _without(face, [*columns])
        own = _ONE_LINE if log and rest == face else height  # such as a client
        tile, ways = _rest(rest, head - 0.3 if rest != face else width, own, company, 0)
        strips.append([_spot(tile, 0, (height - tile.height) / 2)])
        rests.append(ways)
        heights.append(round(max(own, 2 * radius) + 0.15, 2))
    x, band = head, tuple[float, ...]()
    for column in columns.values():
        legend += shifted(column.head.shapes, x, 0)
        for strip, part in zip(strips, column.parts, strict=True):
            strip.append(_spot(part, x, (height - part.height) / 2))
        band = (round(x + column.band[0], 2), column.band[1]) if column.band else band
        x += column.width
    if log:
        name = words(fitted(log[1], _HEAD - 0.3), "muted", anchor="end")
        start = head + 0.2 if marks[0].is_set else head - 0.3 - name.width
        legend += shifted(name.shapes, start, 0)
    names = Tile(width, LINE, tuple(legend))
    folded = sum(map(_count, rests)) + sum(column.folded for column in columns.values())
    shown = names, (width, height), tuple(map(tuple, strips)), tuple(rests)
    return Table(False, *shown, band, tuple(heights), radius, folded)


def _room_of_logs(logs: Sequence[Mark]) -> float:
    """Return a width that is enough for logs. It grows in large steps, so that it seldom does."""
    return _AFTER_LOG + _TWO_ENTRIES * max(1, math.ceil(max(map(length_of, logs)) / 2))


def _least_radius(company: Company) -> float:
    return round(max(0.68, *(room_for(label, True) / 2 + 0.1 for label in company.labels)), 2)


def _head_of_column(
    faces: Sequence[Face], shared: Sequence[_Key], width: float, lines: int, has_log: bool
) -> tuple[float, _Key | None]:
    """Return the width for the roles in a column, and the value that has room with them."""
    roles = (room_for(mark.text, mark.bold) + 1.0 for mark in _marks(faces, _ROLE) if mark)
    widest = min(8.5, math.ceil(2 * max(roles, default=0)) / 2)
    head = max(_HEAD if lines > 1 or has_log else _HEAD + 1, widest)
    value = next((key for key in shared if key[0] == "values"), None)
    if lines > 1:
        return head, value
    has_room = has_log and value and width - head - _BESIDE_ROLE >= _LEAST_LOG
    return (head + _BESIDE_ROLE, value) if has_room else (head, None)


def _plain(
    key: _Key, marks: Sequence[Mark | None], room: float, company: Company, lines: int
) -> _Column:
    (kind, name), room = key, math.floor(room)
    tiles = [
        words(name, "muted", anchor="middle"),
        *(_part(mark, room, company, lines) for mark in marks),
    ]
    width = max(tiles[0].width, *(math.ceil(tile.width) for tile in tiles[1:]))
    width = 0.5 + (max(width, room) if kind == "cells" else width)
    head, *parts = (_centered(tile, width) for tile in tiles)
    return _Column(width, head, parts)


@lru_cache(maxsize=1024)
def _centered(tile: Tile, width: float) -> Tile:
    return Tile(width, tile.height, shifted(tile.shapes, (width + 0.5 - tile.width) / 2, 0))


def _logs(marks: Sequence[Mark | None], room: float, lines: int, is_focused: bool) -> _Column:
    """Return logs with their indices aligned; at a failure the first conflict is marked."""
    logs = tuple(filter(None, marks))
    has_captions = lines > 1 and any(cell.caption for log in logs for cell in log.cells)
    span, start, widths = _span(logs, room, has_captions)
    conflict = mark_tiles.first_conflict(logs) if is_focused and logs[0].numbers else None
    head, band = list[Shape](), tuple[float, ...]()
    for index, x, width in zip(span, _lefts(start, widths), widths, strict=False):
        is_guilty = index == conflict
        tile = words(str(index + 1), "bad" if is_guilty else "muted", is_guilty, "middle")
        head += () if logs[0].is_set else shifted(tile.shapes, x + (width - tile.width) / 2, 0)
        band = (x - CELL_GAP / 2, width + CELL_GAP) if is_guilty else band
    parts = [
        _cells(mark, span, start, widths, has_captions, room, is_focused) if mark else Tile()
        for mark in marks
    ]
    lacks_captions = not has_captions and any(cell.caption for log in logs for cell in log.cells)
    missing = max(0, min(_ENOUGH_CELLS, max(map(length_of, logs))) - len(span))
    return _Column(room, Tile(room, LINE, tuple(head)), parts, band, missing + 2 * lacks_captions)


def _lefts(start: float, widths: Sequence[float]) -> list[float]:
    """Return where each column of cells begins, and what follows them."""
    return [*itertools.accumulate((width + CELL_GAP for width in widths), initial=start)]


def _span(
    logs: tuple[Mark, ...], width: float, has_captions: bool
) -> tuple[range, float, tuple[float, ...]]:
    """Return the indices for which logs have room, where the first begins, and how wide each is.

    Before a column is given up, captions that repeat the one before them get no room.
    """
    first, last = max(log.skipped for log in logs), max(map(length_of, logs))
    for columns, repeats in itertools.product(range(MOST_COLUMNS, 0, -1), (True, False)):
        span = mark_tiles.span_of(mark_tiles.center_of(logs), columns, first, last)
        widths = [room_for(str(last), True)] * len(span)
        for log in logs:
            cells = log.cells[span.start - log.skipped :][: len(span)]
            for at, cell in enumerate(cells):
                is_said = repeats or not at or cell.caption != cells[at - 1].caption
                wanted = cell_width(cell, is_said) if has_captions else width_in_line(cell)
                widths[at] = max(widths[at], wanted)
        start = 0.2 + (room_for(f"1–{span.start}") + 0.3 + CELL_GAP if span.start else 0.0)
        end = room_for(f"+{last - span.stop}") if span.stop < last else 0.0
        if _lefts(start, widths)[-1] + end <= width:
            break
    return span, start, tuple(widths)


@lru_cache(maxsize=1024)
def _cells(
    mark: Mark,
    span: range,
    start: float,
    widths: tuple[float, ...],
    has_captions: bool,
    room: float,
    is_focused: bool,
) -> Tile:
    """Return the cells of a log in their columns, and what has been replaced if there is room."""
    last, height = length_of(mark), 2.75 if has_captions else 1.6
    tiles = []
    if span.start and last:
        count = min(last, span.start)
        tiles.append(
            (0.2, mark_tiles.folded_start(mark, count, start - 0.2 - CELL_GAP, 1 + has_captions))
        )
    lefts = _lefts(start, widths)
    for number, index in enumerate(range(span.start, min(last, span.stop))):
        tiles.append((lefts[number], mark_tiles.cell_at(mark, index, widths[number], has_captions)))
    if last > span.stop:
        tiles.append((lefts[-1], mark_tiles.folded_end(mark, span.stop)))
    elif mark.replaced and last > span.start:
        was = words(fitted(f"was {mark.replaced}", 6.0, True), "bad" if is_focused else "", True)
        left = lefts[last - span.start] + 0.2
        tiles += [(left, was)] if left + was.width <= room else []
    shapes = (shifted(tile.shapes, x, (height - tile.height) / 2) for x, tile in tiles)
    width = max((round(x + tile.width, 2) for x, tile in tiles), default=0)
    return with_area(Tile(width, height, sum(shapes, ())), mark)


# -- sets in a column


def _sets(faces: Sequence[Face]) -> list[_Key]:
    """Return the marks with cells if one is a set and none is a log, as in a replicated set."""
    marks = [mark for face in faces for mark in face.marks if mark.kind == "cells"]
    has_sets = any(mark.is_set for mark in marks) and not any(mark.numbers for mark in marks)
    return [*dict.fromkeys((mark.kind, mark.name) for mark in marks if has_sets)][:_MOST_SETS]


def _shared(width: float, needs: Sequence[float]) -> list[float]:
    """Return equal shares of a width, unless one needs more than its share and another less."""
    rooms = [0.0] * len(needs)
    is_tight = max(needs) > width / len(needs)
    for left, at in enumerate(sorted(range(len(needs)), key=lambda at: needs[at]), -len(needs)):
        share = (width - sum(rooms)) / -left
        rooms[at] = round(min(needs[at] + 0.1, share) if is_tight and left < -1 else share, 2)
    return rooms


def _of_sets(
    faces: Sequence[Face], company: Company, width: float, sets: Sequence[_Key], is_stacked: bool
) -> Table:
    """Return a table with a line of cells for each set: below each other, or side by side."""
    rests = [_without(face, sets) for face in faces]
    widest = max((room_for(mark.text, True) for rest in rests for mark in rest.marks), default=0)
    head = _WIDE_HEAD if widest > _HEAD + 0.7 else _HEAD + 1
    names = [words(fitted(name, _HEAD), "muted") for _, name in sets]
    start = head + (max(name.width for name in names) + 0.5) * is_stacked
    rooms = [round(width - start, 2)] * len(sets)
    places = [(start, at * _TWO_LINES) for at in range(len(sets))]
    height = round(_TWO_LINES * (len(sets) if is_stacked else 1), 2)
    if not is_stacked:
        needs = [
            0.5
            + max(
                name.width,
                *(_part(mark, _FRAMES[0], company, 1).width for mark in _marks(faces, key)),
            )
            for key, name in zip(sets, names, strict=True)
        ]
        rooms = _shared(width - start, needs)
        places = [(start + sum(rooms[:at]), 0.0) for at in range(len(sets))]
    heads = [_rest(rest, head - 0.3, height, company, 0) for rest in rests]
    strips = [[_spot(tile, 0, (height - tile.height) / 2)] for tile, _ in heads]
    legend, folded = list[Shape](), sum(_count(ways) for _, ways in heads)
    for key, name, room, (x, y) in zip(sets, names, rooms, places, strict=True):
        legend += () if is_stacked else shifted(name.shapes, x, 0)
        for strip, mark in zip(strips, _marks(faces, key), strict=True):
            if mark is not None:
                part = _part(mark, room - 0.5, company, 1)
                strip.append(_spot(part, x, y + (_TWO_LINES - part.height) / 2))
                strip.extend([_spot(name, head, y + (_TWO_LINES - LINE) / 2)] * is_stacked)
                folded += max(0, math.ceil(_part(mark, _FRAMES[0], company, 1).width - part.width))
    shown = Tile(width, LINE, tuple(legend)), (width, height), tuple(map(tuple, strips))
    heights, ways = (round(height + 0.3, 2),) * len(faces), tuple(ways for _, ways in heads)
    return Table(False, *shown, ways, (), heights, _least_radius(company), folded)
