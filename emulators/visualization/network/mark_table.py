"""Tables of marks, and those for devices that stand side by side in a row.

column_table.py makes the tables for devices that stand below each other.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Sequence
from functools import lru_cache

from msgspec import Struct

from emulators.visualization.description import Mark
from emulators.visualization.drawing import Shape
from emulators.visualization.network.cards import ALARMS, FEW, FLAT, Face, entries_of, stacked
from emulators.visualization.network.mark_tiles import (
    Company,
    parts_of,
    with_area,
)
from emulators.visualization.tiles import (
    LINE,
    Rows,
    Tile,
    badge,
    below,
    draw_wrapped_text,
    flowed,
    shift_shapes,
)

_FRAMES = (40.0, 34.5, 31.0, 25.0)
"""The widths for which there is a table."""
_LEAST_COLUMN, _WIDEST_COLUMN = 5.0, 9.0
_ROW_HEIGHTS = ((20.0, 1.2), (14.0, 0.6))
"""The greatest height of a table, and the room around each of its lines."""
_Key = tuple[str, str]
_ROLE = "role", "role"


class Spot(Struct, frozen=True, gc=False):
    """A tile at a point of a strip."""

    tile: Tile
    x: float
    y: float


class Table(Struct, frozen=True):
    """A table with a strip of one `size` for each device: below it in a row, or else beside it.

    The `legend` has the names of the marks, and stands before the strips; in a column it is
    as wide as the part of the table that is in use. `rests` are the ways to
    show what each strip has folded. A `band` is the left and the width of a column that is guilty.
    In a column each device needs a height of `pitch`, and its disc a `radius`. `folded` says how
    much is left out.
    """

    is_row: bool
    legend: Tile
    size: tuple[float, float]
    strips: tuple[tuple[Spot, ...], ...]
    rests: tuple[tuple[Rows, ...], ...]
    band: tuple[float, ...] = ()
    pitch: float = 0.0
    radius: float = 0.0
    folded: int = 0


@lru_cache(maxsize=256)
def row_tables(faces: tuple[Face, ...], company: Company) -> tuple[Table, ...]:
    """Return the tables for frames of several sizes, the largest first; none for a long row."""
    tables = []
    for frame in _FRAMES:
        names = 5.6 if frame < _FRAMES[0] else 7.0
        width = min(_WIDEST_COLUMN, math.floor(10 * (frame - names) / len(faces)) / 10)
        if width >= _LEAST_COLUMN:
            tables += [_row(faces, company, names, width, *height) for height in _ROW_HEIGHTS]
    return tuple(dict.fromkeys(tables))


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
def _part(mark: Mark | None, width: float, company: Company) -> Tile:
    if mark is None:
        return Tile()
    lines = 2 if mark.kind == "cells" else 3
    return with_area(below(flowed(parts_of(mark, width, company, lines), width), 0.5), mark)


@lru_cache(maxsize=4096)
def _rest(
    face: Face, width: float, height: float, company: Company
) -> tuple[Tile, tuple[Rows, ...]]:
    """Return what has no place in the table within a size, and the ways to show what that folds."""
    entries, counts = entries_of(face, width, company), len(company.labels) <= FEW
    ways = [(kept, counts) for kept in range(len(entries), 0, -1)]
    for kept, is_counted in (*ways, *[(1, False)] * bool(entries), (0, counts)):
        rows = stacked(entries[:kept], is_counted * (len(entries) - kept), width)
        tile = below(rows, 0.5, 0.1)
        if tile.height <= height + 0.01:
            break
    if kept < len(entries) and face.marks and (face.kind or face.flags == ("ended",)):
        plainer = face._replace(kind="") if face.kind else face._replace(flags=(), condition="")
        return _rest(plainer, width, height, company)  # they give way to the marks
    if kept < len(entries) and "crashed" in face.flags and face != _without(face, [_ROLE]):
        return _rest(_without(face, [_ROLE]), width, height, company)  # it plays none
    alarm = next((flag for flag in face.flags if flag in ALARMS), face.condition)
    if (
        kept < len(entries) and face.condition != alarm
    ):  # "failed" has room where "failed at line 9" has none
        return _rest(face._replace(condition=alarm), width, height, company)
    folded = entries_of(face, FLAT, company)[kept:] if kept < len(entries) else []
    sizes = range(len(folded), -1, -1) if folded else ()
    return tile, tuple(stacked(folded[:size], len(folded) - size, FLAT) for size in sizes)


def _count(ways: Sequence[Rows]) -> int:
    """Return how many marks are folded, from the ways to show them."""
    return max(0, len(ways) - 1)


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
        name = below(draw_wrapped_text(key[1], names - 0.1, "muted", most=2))
        parts = [_part(mark, width - 0.4, company) for mark in _marks(faces, key)]
        height = max(part.height for part in (name, *parts)) + air
        if y + height > highest - LINE:
            continue
        keys.append(key)
        legend.append(Shape("line", (0, y, names + width * len(faces), y), "line", width=0.08))
        legend += shift_shapes(name.shapes, 0, y + (height - name.height) / 2)
        for strip, part in zip(strips, parts, strict=True):
            strip.append(_spot(part, (width - part.width) / 2, y + (height - part.height) / 2))
        y = round(y + height, 2)
    rests = [_rest(_without(face, keys), width - 0.1, highest - y, company) for face in faces]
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
