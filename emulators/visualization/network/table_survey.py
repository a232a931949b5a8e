"""Survey of a run for its table: which columns there are, and how wide each has to be.

A table must keep still while the class reads it. So the survey remembers the most that each column
has ever needed, and columns stand in the order in which they first appeared. A recorded run is
surveyed as a whole beforehand. In any other run, columns get some room to grow.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import lru_cache
from typing import NamedTuple

from emulators.visualization.description import Mark
from emulators.visualization.network.mark_tiles import (
    CELL_GAP,
    MOST_COLUMNS,
    MOST_DOTS,
    Company,
    cell_width,
    length_of,
    width_in_line,
)
from emulators.visualization.network.table_cells import room_for_folded_start
from emulators.visualization.network.table_rows import DeviceRow, is_blank, note_rows, value_tile
from emulators.visualization.tiles import room_for

WIDEST_NOTE = 18.0
_MOST_REMEMBERED = 8
"""With more columns than this, one that no device has any longer makes way for a new one."""
_WIDEST_HEADING = 9.0
_WIDEST_STATUS = 13.0
_WIDEST_VALUE = 20.0
_WRAPPED_VALUE = 9.0
"""A wider value takes two lines where rows have them."""
_NARROWEST_VALUE = 7.0
"""A value is never cut to less than this."""
# The room that a column has at least, if values may still grow.
_SPARE_STATUS = 6.5
_SPARE_VALUE = 2.5
_SPARE_LOG_CELLS = 4
_SPARE_QUEUE_CELLS = 2
_USUAL_LOG_CELL = 3.7

_ROOM_FOR_REPLACED = 3.6
_PIP = 1.0


class ColumnKey(NamedTuple):
    """The kind and the name of the marks in a column."""

    kind: str
    name: str = ""


STATUS = ColumnKey("status")
"""The column of names, roles and conditions."""


def columns_in(rows: Sequence[DeviceRow]) -> set[ColumnKey]:
    """Return the columns in which some rows have an entry."""
    keys = {ColumnKey(mark.kind, mark.name) for row in rows for mark in row.marks}
    if any(row.name or row.statuses for row in rows):
        keys.add(STATUS)
    return keys


class Demand(NamedTuple):
    """The `least` width in which something can be read, and the width that shows all of it."""

    least: float = 0.0
    wanted: float = 0.0

    def joined(self, other: Demand) -> Demand:
        """Return what meets both demands, in half letters, so that it seldom changes."""
        least, wanted = (math.ceil(2 * max(pair)) / 2 for pair in zip(self, other, strict=True))
        return Demand(least, max(least, wanted))


@dataclass
class ColumnSurvey:
    """What a column has needed so far, in rows of one line and in taller ones.

    `as_note` has, for each device that has had the mark, its width together with its name.
    """

    first_step: int
    in_one_line: Demand = field(default_factory=Demand)
    in_two_lines: Demand = field(default_factory=Demand)
    as_note: dict[int, float] = field(default_factory=dict)

    def demand(self, lines: int) -> Demand:
        """Return the demand in rows of so many lines."""
        return self.in_one_line if lines == 1 else self.in_two_lines


class TableSurvey:
    """The columns of a run so far. `revision` counts the times that a demand has grown.

    A survey `with_spare_room` expects values to grow. `texts` has the width of each device's own
    text, and `name_width` that of the widest name.
    """

    def __init__(self, with_spare_room: bool) -> None:
        self.columns: dict[ColumnKey, ColumnSurvey] = {}
        self.texts: dict[int, float] = {}
        self.name_width = 0.0
        self.revision = 0
        self._with_spare_room = with_spare_room
        self._last_rows: Sequence[DeviceRow] = ()

    @property
    def marks(self) -> list[ColumnKey]:
        """The columns of marks, from left to right."""
        return [key for key in self.columns if key != STATUS]

    def add(self, rows: Sequence[DeviceRow], step: int, company: Company) -> None:
        """Take the rows of a step into account."""
        changed = [
            (device, row)
            for device, row in enumerate(rows)
            if device >= len(self._last_rows) or row != self._last_rows[device]
        ]
        if not changed:
            return
        self._last_rows = rows
        before = self._summary()
        for _, row in changed:
            self._add_status(row, step)
        for device, row in changed:
            if row.text:
                width = min(WIDEST_NOTE, math.ceil(room_for(row.text)))
                self.texts[device] = max(width, self.texts.get(device, 0))
            for mark in row.marks:
                self._add_mark(device, mark, step, company)
        if self._summary() != before:
            self.revision += 1

    def _summary(self) -> object:
        columns = [
            (key, column.in_one_line, column.in_two_lines, dict(column.as_note))
            for key, column in self.columns.items()
        ]
        return columns, dict(self.texts), self.name_width

    def _column(self, key: ColumnKey, step: int) -> ColumnSurvey:
        if key not in self.columns:
            if len(self.columns) > _MOST_REMEMBERED:
                self._forget_unused_columns()
            self.columns[key] = ColumnSurvey(step)
        column = self.columns[key]
        column.first_step = min(column.first_step, step)
        return column

    def _forget_unused_columns(self) -> None:
        used = columns_in(self._last_rows)
        for key in self.marks:
            if key not in used:
                del self.columns[key]

    def _add_status(self, row: DeviceRow, step: int) -> None:
        if not row.name and not row.statuses:
            return
        column = self._column(STATUS, step)
        name_width = min(_WIDEST_HEADING, math.ceil(2 * room_for(row.name)) / 2)
        self.name_width = max(self.name_width, name_width)
        widths = [min(_WIDEST_STATUS, status.width) for status in row.statuses]
        if self._with_spare_room:
            widths.append(_SPARE_STATUS)
        widest = max(widths, default=0)
        demand = Demand(min(widest, _WRAPPED_VALUE), widest)
        column.in_one_line = column.in_two_lines = column.in_one_line.joined(demand)

    def _add_mark(self, device: int, mark: Mark, step: int, company: Company) -> None:
        column = self._column(ColumnKey(mark.kind, mark.name), step)
        in_one_line, in_two_lines, as_note = _measure(mark, company, self._with_spare_room)
        column.in_one_line = column.in_one_line.joined(in_one_line)
        column.in_two_lines = column.in_two_lines.joined(in_two_lines)
        column.as_note[device] = max(as_note, column.as_note.get(device, 0))


@lru_cache(maxsize=2048)
def _measure(mark: Mark, company: Company, with_spare_room: bool) -> tuple[Demand, Demand, float]:
    """Return what a mark demands in one line and in two, and its width as a note."""
    heading = min(_WIDEST_HEADING, room_for(mark.name) + 0.2)
    demands = []
    for lines in (1, 2):
        if mark.kind == "cells":
            demand = _demand_of_cells(mark, lines, with_spare_room)
        else:
            demand = _demand_of_value(mark, lines, company)
        least = max(heading, _SPARE_VALUE) if with_spare_room else heading
        demands.append(demand.joined(Demand(least, least)))
    tiles = () if is_blank(mark) else note_rows(mark, WIDEST_NOTE, company)
    as_note = math.ceil(max((tile.width for tile in tiles), default=0))
    return demands[0], demands[1], as_note


def _demand_of_value(mark: Mark, lines: int, company: Company) -> Demand:
    if mark.kind == "pips":
        # Its widest text, so that the column does not grow as the count does.
        total = mark.numbers[1]
        width = room_for(f"{max(mark.numbers)} of {total}", bold=True)
        if lines > 1 and total <= MOST_DOTS:
            width = max(width, _PIP * total)
        return Demand(width, width)
    width = value_tile(mark, _WIDEST_VALUE, 1, company).width
    if mark.kind == "dots":
        if len(company.labels) > MOST_DOTS:
            width = room_for(f"{len(company.labels)} of {len(company.labels)}", bold=True)
        elif lines > 1 and width > _WRAPPED_VALUE:
            width = width / 2 + _PIP
        return Demand(width + 0.1, width + 0.1)
    if lines > 1 and width > _WRAPPED_VALUE:
        # Half of the text and its longest word always fit into two lines.
        longest_word = max((room_for(word, True) for word in mark.text.split()), default=width)
        width = min(width, max(_WRAPPED_VALUE, (width + longest_word) / 2))
    return Demand(min(width, _NARROWEST_VALUE), width + 0.05)


def _demand_of_cells(mark: Mark, lines: int, with_spare_room: bool) -> Demand:
    is_log = bool(mark.numbers)
    length = length_of(mark)
    measure = width_in_line if lines == 1 else cell_width
    cell = max(map(measure, mark.cells), default=1.6)
    count = length
    if with_spare_room:
        count = max(length + length % 2, _SPARE_LOG_CELLS if is_log else _SPARE_QUEUE_CELLS)
        if is_log and not mark.cells:
            cell = _USUAL_LOG_CELL
    pitch = cell + CELL_GAP
    # Counts are measured as two digits at least, so that the column does not grow with them.
    folded_start = room_for_folded_start(max(10, length))
    folded_end = room_for(f"+{max(10, length)}")
    wanted = min(count, MOST_COLUMNS) * pitch + CELL_GAP / 2
    if length > MOST_COLUMNS:
        wanted += folded_start + folded_end
    if mark.replaced and not with_spare_room:
        wanted += _ROOM_FOR_REPLACED
    least = pitch + room_for_folded_start(length) + room_for(f"+{length}")
    return Demand(min(least, max(1, length) * pitch), wanted)
