"""Builds the tables for devices that stand side by side, with their annotations below their discs.

A device's strip has three parts: a badge with its role or an alarm, one line of the table for each
annotation that several devices have, and a footer with whatever else fits.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from emulators.visualization.description import Mark
from emulators.visualization.drawing import Shape
from emulators.visualization.network.annotation_table import (
    AnnotationKey,
    Spot,
    Table,
    find_annotation,
    get_annotation_key,
)
from emulators.visualization.network.annotation_tiles import (
    AnnotationContext,
    draw_annotation_value,
    make_clickable,
)
from emulators.visualization.network.cards import (
    ALARM_COLORS,
    FLAT_CARD,
    MAX_SMALL_NETWORK,
    CardEntry,
    CardFace,
    draw_entries,
    list_alarms,
    stack_entries,
)
from emulators.visualization.tiles import (
    ALIGN_CENTER,
    LINE_HEIGHT,
    Rows,
    Tile,
    draw_badge,
    draw_wrapped_text,
    flow_tiles,
    shift_shapes,
    stack_vertically,
)

_ROLE = AnnotationKey("role", "role")

_MIN_STRIP_WIDTH = 5.0
_MAX_STRIP_WIDTH = 9.0
_MIN_TABLE_HEIGHT = 10.0
# Estimates from which the height of a table follows. It does not depend on the current values, so
# that the table stays still.
_BADGE_AND_FOOTER_HEIGHT = 4.8
_TALL_ANNOTATION_HEIGHT = 2.7

# How much narrower than its column each part is.
_NAME_PADDING = 0.1
_BADGE_PADDING = 0.3
_VALUE_PADDING = 0.4
_FOOTER_PADDING = 0.1
_GAP_BELOW_BADGES = 0.4
_HEIGHT_TOLERANCE = 0.01


class _Widths(NamedTuple):
    """The width of a whole table, and that of its first column, which names the annotations."""

    table: float
    legend: float


class _Heights(NamedTuple):
    """The maximum height of a table, and the space that is added to each of its lines."""

    table: float
    line_padding: float


_WIDTHS = (_Widths(40.0, 7.0), _Widths(34.5, 5.6), _Widths(31.0, 5.6), _Widths(25.0, 5.6))
_HEIGHTS = (_Heights(20.0, 1.2), _Heights(14.0, 0.6))


@lru_cache(maxsize=256)
def build_row_tables(faces: tuple[CardFace, ...], context: AnnotationContext) -> tuple[Table, ...]:
    """Return tables in several sizes, the largest first. There are none for too many devices."""
    tables = []
    for widths in _WIDTHS:
        # Rounded down to one decimal, so that the strips never exceed the table's width.
        available_width = math.floor(10 * (widths.table - widths.legend) / len(faces)) / 10
        strip_width = min(_MAX_STRIP_WIDTH, available_width)
        if strip_width < _MIN_STRIP_WIDTH:
            continue
        for heights in _HEIGHTS:
            builder = _RowTableBuilder(faces, context, widths.legend, strip_width, heights)
            table = builder.build()
            if table not in tables:
                tables.append(table)
    return tuple(tables)


class _RowTableBuilder:
    """Builds one table from top to bottom, removing from each face what it has shown."""

    def __init__(
        self,
        faces: Sequence[CardFace],
        context: AnnotationContext,
        legend_width: float,
        strip_width: float,
        heights: _Heights,
    ) -> None:
        self._faces = list(faces)
        self._context = context
        self._legend_width = legend_width
        self._strip_width = strip_width
        self._line_padding = heights.line_padding
        self._shared_keys = _find_shared_keys(faces)
        self._height = _choose_table_height(self._shared_keys, heights)
        self._legend_shapes: list[Shape] = []
        self._strips: list[list[Spot]] = [[] for _ in faces]
        self._y = 0.0

    def build(self) -> Table:
        """Draw the badges, the shared annotations and the footers, and return the table."""
        self._add_badges()
        for key in self._shared_keys:
            self._add_line(key)
        footers = self._add_footers()
        return Table(
            is_row=True,
            legend=Tile(self._legend_width, self._height, tuple(self._legend_shapes)),
            size=(self._strip_width, self._height),
            strips=tuple(tuple(strip) for strip in self._strips),
            rests=tuple(footer.omissions for footer in footers),
            folded=sum(footer.omitted_count for footer in footers),
        )

    def _add_badges(self) -> None:
        """Begin each strip with the badge of its device, and remove that from the device's face."""
        width = self._strip_width - _BADGE_PADDING
        height = LINE_HEIGHT
        for device, face in enumerate(self._faces):
            badge, remaining_face = _take_badge(face, width, self._context)
            self._faces[device] = remaining_face
            self._add_centered(device, badge, y=0)
            height = max(height, badge.height)
        self._y = height + _GAP_BELOW_BADGES

    def _add_line(self, key: AnnotationKey) -> None:
        """Add a line that compares one annotation across devices, if the footers still fit."""
        name_lines = draw_wrapped_text(
            key.name, self._legend_width - _NAME_PADDING, "muted", most=2
        )
        name = stack_vertically(name_lines)
        value_width = self._strip_width - _VALUE_PADDING
        values = [
            _draw_value(find_annotation(face.marks, key), value_width, self._context)
            for face in self._faces
        ]
        height = max(tile.height for tile in (name, *values)) + self._line_padding
        top = self._y
        if top + height > self._height - LINE_HEIGHT:
            return

        table_width = self._legend_width + self._strip_width * len(self._faces)
        self._legend_shapes.append(
            Shape("line", (0, top, table_width, top), ink="line", width=0.08)
        )
        self._legend_shapes += shift_shapes(name.shapes, 0, top + (height - name.height) / 2)
        for device, value in enumerate(values):
            self._add_centered(device, value, top + (height - value.height) / 2)
        self._y = round(top + height, 2)
        self._faces = [_remove_annotation(face, key) for face in self._faces]

    def _add_footers(self) -> list[_Footer]:
        """End each strip with as much as fits of what has no line in the table."""
        width = self._strip_width - _FOOTER_PADDING
        height = self._height - self._y
        footers = []
        for device, face in enumerate(self._faces):
            footer = _draw_footer(face, width, height, self._context)
            self._add_centered(device, footer.tile, self._y)
            footers.append(footer)
        return footers

    def _add_centered(self, device: int, tile: Tile, y: float) -> None:
        x = (self._strip_width - tile.width) / 2
        self._strips[device].append(Spot(tile, round(x, 2), round(y, 2)))


def _find_shared_keys(faces: Sequence[CardFace]) -> list[AnnotationKey]:
    """Return the annotations that deserve a line in the table, in order of first appearance.

    An annotation gets a line if several devices have it, or if there are only two devices.
    """
    device_counts: Counter[AnnotationKey] = Counter()
    for face in faces:
        device_counts.update(get_annotation_key(annotation) for annotation in face.marks)
    min_count = 2 if len(faces) > 2 else 1
    return [
        key
        for key, count in device_counts.items()
        if count >= min_count and key.kind not in ("role", "holds")
    ]


def _choose_table_height(keys: Sequence[AnnotationKey], heights: _Heights) -> float:
    """Return a height in which annotations of these kinds usually fit, whatever their values."""
    line_heights = []
    for key in keys:
        height = LINE_HEIGHT if key.kind in ("values", "points") else _TALL_ANNOTATION_HEIGHT
        line_heights.append(heights.line_padding + height)
    estimate = round(_BADGE_AND_FOOTER_HEIGHT + sum(line_heights), 1)
    return min(heights.table, max(_MIN_TABLE_HEIGHT, estimate))


def _remove_annotation(face: CardFace, key: AnnotationKey) -> CardFace:
    annotations = tuple(mark for mark in face.marks if get_annotation_key(mark) != key)
    return face._replace(marks=annotations)


@lru_cache(maxsize=4096)
def _draw_value(annotation: Mark | None, width: float, context: AnnotationContext) -> Tile:
    """Draw an annotation without its name, centered and clickable. None gives an empty tile."""
    if annotation is None:
        return Tile()
    max_lines = 2 if annotation.kind == "cells" else 3
    rows = flow_tiles(draw_annotation_value(annotation, width, context, max_lines), width)
    return make_clickable(stack_vertically(rows, ALIGN_CENTER), annotation)


@lru_cache(maxsize=1024)
def _take_badge(face: CardFace, width: float, context: AnnotationContext) -> tuple[Tile, CardFace]:
    """Return the badge for a device's first alarm or else its role, and the face without that."""
    alarms = list_alarms(face.flags)
    if not alarms:
        role = find_annotation(face.marks, _ROLE)
        return _draw_value(role, width, context), _remove_annotation(face, _ROLE)
    alarm = alarms[0]
    (badge,) = draw_badge(alarm, width, ALARM_COLORS[alarm], bold=True)
    other_flags = tuple(flag for flag in face.flags if flag != alarm)
    condition = "" if face.condition == alarm else face.condition
    return badge, face._replace(flags=other_flags, condition=condition)


# -- The footer of a strip


class _Footer(NamedTuple):
    """The end of a strip, and variants of what it leaves out, each one entry shorter."""

    tile: Tile
    omissions: tuple[Rows, ...] = ()

    @property
    def omitted_count(self) -> int:
        """The number of entries that are left out. The shortest variant shows none of them."""
        return max(0, len(self.omissions) - 1)


@lru_cache(maxsize=4096)
def _draw_footer(
    face: CardFace, width: float, height: float, context: AnnotationContext
) -> _Footer:
    """Draw as much of a device's card as fits into a size, and record what is left out.

    If not everything fits, unimportant details are dropped first, and only then annotations.
    """
    entries = draw_entries(face, width, context)
    counts_folded = len(context.labels) <= MAX_SMALL_NETWORK
    tile, shown_count = _fit_entries(entries, width, height, counts_folded)
    if shown_count == len(entries):
        return _Footer(tile)
    if simpler_face := _simplify_face(face):
        return _draw_footer(simpler_face, width, height, context)

    omitted_entries = draw_entries(face, FLAT_CARD, context)[shown_count:]
    omissions = tuple(
        stack_entries(omitted_entries[:count], len(omitted_entries) - count, FLAT_CARD)
        for count in range(len(omitted_entries), -1, -1)
    )
    return _Footer(tile, omissions)


def _fit_entries(
    entries: list[CardEntry], width: float, height: float, counts_folded: bool
) -> tuple[Tile, int]:
    """Return a tile with as many of the first entries as fit into a height, and their number.

    With `counts_folded`, the tile says how many entries it leaves out.
    """

    def draw(shown_count: int, with_count: bool) -> Tile:
        folded_count = len(entries) - shown_count if with_count else 0
        rows = stack_entries(entries[:shown_count], folded_count, width)
        return stack_vertically(rows, ALIGN_CENTER, gap=0.1)

    max_height = height + _HEIGHT_TOLERANCE
    for shown_count in range(len(entries), 0, -1):
        tile = draw(shown_count, counts_folded)
        if tile.height <= max_height:
            return tile, shown_count
    if entries:
        # One entry without the count of the others says more than the count alone.
        tile = draw(shown_count=1, with_count=False)
        if tile.height <= max_height:
            return tile, 1
    return draw(shown_count=0, with_count=counts_folded), 0


def _simplify_face(face: CardFace) -> CardFace | None:
    """Return a face without its least important detail, or None if it has nothing to spare."""
    if face.marks and face.kind:
        return face._replace(kind="")
    if face.marks and face.flags == ("ended",):
        return face._replace(flags=(), condition="")
    if "crashed" in face.flags and find_annotation(face.marks, _ROLE):
        return _remove_annotation(face, _ROLE)
    alarms = list_alarms(face.flags)
    if alarms and face.condition != alarms[0]:
        # "failed" may fit where "failed at line 9" does not.
        return face._replace(condition=alarms[0])
    return None
