"""Surveys a run for its table: which columns there are, and how wide each has to be.

A table must stay still while the class reads it. So the survey remembers the largest width that
each column has ever needed, and columns stand in the order in which they first appeared. A recorded
run is surveyed as a whole beforehand. In any other run, columns get some spare width to grow into.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import lru_cache
from typing import NamedTuple

from emulators.views.visualization.annotations import count_cells, is_log
from emulators.views.visualization.description import Mark
from emulators.views.visualization.network.annotation_table import AnnotationKey, get_annotation_key
from emulators.views.visualization.network.annotation_tiles import MAX_DOTS, AnnotationContext
from emulators.views.visualization.network.cell_tiles import (
    CELL_GAP,
    MAX_VISIBLE_CELLS,
    MIN_CELL_WIDTH,
    measure_cell,
    measure_one_line_cell,
)
from emulators.views.visualization.network.table_cells import (
    MIN_FOLDED_WIDTH,
    measure_folded_end,
    measure_folded_start,
)
from emulators.views.visualization.network.table_rows import (
    DeviceRow,
    draw_column_value,
    draw_note,
    is_blank,
)
from emulators.views.visualization.tiles import measure_rounded

STATUS_COLUMN = AnnotationKey("status")
"""The column of names, roles and conditions."""

_MAX_REMEMBERED_COLUMNS = 8
"""With more columns than this, those that no device uses any longer make way for a new one."""
_MAX_NOTE_WIDTH = 18.0
_MAX_HEADING_WIDTH = 9.0
_MAX_STATUS_WIDTH = 13.0
_MAX_VALUE_WIDTH = 20.0
_WRAP_WIDTH = 9.0
"""A wider value is wrapped if the rows have two lines."""
_MIN_ELIDED_WIDTH = 7.0
"""A value is never cut to less than this."""

_HEADING_PADDING = 0.2
_DOTS_PADDING = 0.1
_TEXT_PADDING = 0.05
_PIP_WIDTH = 1.0
_REPLACED_NOTE_WIDTH = 3.6
_MIN_MEASURED_COUNT = 10
"""Counts of cells are measured with two digits at least, so that the column does not grow."""

# What a column has space for at least, if its values may still grow.
_SPARE_STATUS_WIDTH = 6.5
_SPARE_VALUE_WIDTH = 2.5
_SPARE_LOG_CELLS = 4
_SPARE_QUEUE_CELLS = 2
_TYPICAL_LOG_CELL_WIDTH = 3.7


class WidthDemand(NamedTuple):
    """The `minimum` width at which something is readable, and the `preferred` width."""

    minimum: float = 0.0
    preferred: float = 0.0

    def combine(self, other: WidthDemand) -> WidthDemand:
        """Return a demand that covers both. It is rounded up, so that it seldom changes."""
        minimum = _round_up_to_half(max(self.minimum, other.minimum))
        preferred = _round_up_to_half(max(self.preferred, other.preferred))
        return WidthDemand(minimum, max(minimum, preferred))


def demand_exactly(width: float) -> WidthDemand:
    """Return the demand of something that cannot be shortened."""
    return WidthDemand(minimum=width, preferred=width)


def _round_up_to_half(width: float) -> float:
    return math.ceil(2 * width) / 2


@dataclass
class ColumnSurvey:
    """What a column has needed so far, in rows of one line and in taller rows.

    `note_widths` has the width of the annotation with its name, for each device that has had it.
    """

    first_step: int
    in_one_line: WidthDemand = field(default_factory=WidthDemand)
    in_two_lines: WidthDemand = field(default_factory=WidthDemand)
    note_widths: dict[int, float] = field(default_factory=dict)

    def get_demand(self, lines: int) -> WidthDemand:
        """Return the demand in rows with some number of lines."""
        return self.in_one_line if lines == 1 else self.in_two_lines


def find_used_columns(rows: Sequence[DeviceRow]) -> set[AnnotationKey]:
    """Return the columns in which at least one of the rows has an entry."""
    keys: set[AnnotationKey] = set()
    for row in rows:
        keys.update(get_annotation_key(annotation) for annotation in row.marks)
        if row.name or row.statuses:
            keys.add(STATUS_COLUMN)
    return keys


class TableSurvey:
    """The columns that a run has needed so far.

    `text_widths` has the width of each device's own text, and `name_width` is that of the widest
    name. If `expects_growth` is true, columns get spare width for values that are yet to come.

    If only a fault brings the first status, the table `has_status_on_lane`: that column stands
    after all others and takes its width from the diagram, so that no value moves.
    """

    def __init__(self, expects_growth: bool) -> None:
        self.columns: dict[AnnotationKey, ColumnSurvey] = {}
        self.text_widths: dict[int, float] = {}
        self.name_width = 0.0
        self.has_status_on_lane = False
        self._expects_growth = expects_growth
        self._latest_rows: Sequence[DeviceRow] = ()

    @property
    def annotation_keys(self) -> list[AnnotationKey]:
        """The keys of all columns that show an annotation, from left to right."""
        return [key for key in self.columns if key != STATUS_COLUMN]

    def add_step(
        self, rows: Sequence[DeviceRow], step_number: int, context: AnnotationContext
    ) -> bool:
        """Widen or add columns as needed for the rows of a step. Return whether any has changed."""
        if rows == self._latest_rows:
            return False
        changed_rows = {
            device: row
            for device, row in enumerate(rows)
            if device >= len(self._latest_rows) or row != self._latest_rows[device]
        }
        if not changed_rows:
            return False
        self._latest_rows = rows
        old_widths = self._snapshot_widths()
        # The statuses come first, so that a new column for them stands left of new annotations.
        for row in changed_rows.values():
            self._add_statuses(row, step_number)
        for device, row in changed_rows.items():
            if row.text:
                width = min(_MAX_NOTE_WIDTH, math.ceil(measure_rounded(row.text)))
                self.text_widths[device] = max(width, self.text_widths.get(device, 0))
            for annotation in row.marks:
                column = self._ensure_column(get_annotation_key(annotation), step_number)
                needs = _measure_annotation(annotation, context, self._expects_growth)
                column.in_one_line = column.in_one_line.combine(needs.in_one_line)
                column.in_two_lines = column.in_two_lines.combine(needs.in_two_lines)
                old_note_width = column.note_widths.get(device, 0)
                column.note_widths[device] = max(needs.note_width, old_note_width)
        return self._snapshot_widths() != old_widths

    def _add_statuses(self, row: DeviceRow, step_number: int) -> None:
        if not row.name and not row.statuses:
            return
        name_width = min(_MAX_HEADING_WIDTH, _round_up_to_half(measure_rounded(row.name)))
        self.name_width = max(self.name_width, name_width)

        widths = [min(_MAX_STATUS_WIDTH, status.width) for status in row.statuses]
        if self._expects_growth:
            widths.append(_SPARE_STATUS_WIDTH)
        width = max(widths, default=0)
        demand = WidthDemand(minimum=min(width, _WRAP_WIDTH), preferred=width)
        is_late = self._expects_growth and bool(self.columns) and STATUS_COLUMN not in self.columns
        if is_late and any(status.is_fault for status in row.statuses):
            self.has_status_on_lane = True
        column = self._ensure_column(STATUS_COLUMN, step_number)
        if self._expects_growth and any(key.kind == "cells" for key in self.columns):
            # Behind the cells, it would claim all the width that they have only reserved.
            self.columns = {STATUS_COLUMN: column, **self.columns}
        column.in_one_line = column.in_one_line.combine(demand)
        column.in_two_lines = column.in_one_line  # A status is never wrapped.

    def _ensure_column(self, key: AnnotationKey, step_number: int) -> ColumnSurvey:
        """Return a column, creating it if necessary, and record that this step uses it."""
        if key not in self.columns:
            if len(self.columns) > _MAX_REMEMBERED_COLUMNS:
                for unused_key in set(self.annotation_keys) - find_used_columns(self._latest_rows):
                    del self.columns[unused_key]
            self.columns[key] = ColumnSurvey(step_number)
        column = self.columns[key]
        column.first_step = min(column.first_step, step_number)
        return column

    def _snapshot_widths(self) -> object:
        """Return a copy of everything that the plans of a table depend on, for a comparison."""
        columns = [
            (key, column.in_one_line, column.in_two_lines, dict(column.note_widths))
            for key, column in self.columns.items()
        ]
        return columns, dict(self.text_widths), self.name_width


# -- The width that an annotation needs


class _AnnotationNeeds(NamedTuple):
    in_one_line: WidthDemand
    in_two_lines: WidthDemand
    note_width: float


@lru_cache(maxsize=2048)
def _measure_annotation(
    annotation: Mark, context: AnnotationContext, expects_growth: bool
) -> _AnnotationNeeds:
    """Return what an annotation needs in a column with its heading, and its width as a note."""
    min_width = min(_MAX_HEADING_WIDTH, measure_rounded(annotation.name) + _HEADING_PADDING)
    if expects_growth:
        min_width = max(min_width, _SPARE_VALUE_WIDTH)

    def measure_column(lines: int) -> WidthDemand:
        if annotation.kind == "cells":
            demand = _measure_cells(annotation, lines, expects_growth)
        elif annotation.kind == "pips":
            demand = _measure_pips(annotation, lines)
        elif annotation.kind == "dots":
            demand = _measure_dots(annotation, lines, context)
        else:
            demand = _measure_text_value(annotation, lines, context)
        return demand.combine(demand_exactly(min_width))

    note_rows = () if is_blank(annotation) else draw_note(annotation, _MAX_NOTE_WIDTH, context)
    note_width = math.ceil(max((row.width for row in note_rows), default=0))
    return _AnnotationNeeds(measure_column(lines=1), measure_column(lines=2), note_width)


def _measure_pips(annotation: Mark, lines: int) -> WidthDemand:
    """Return the demand of a count such as ``2 of 5``, which has pips above it in a tall row."""
    count, total = annotation.numbers
    width = _measure_largest_count(count, total)
    if lines > 1 and total <= MAX_DOTS:
        width = max(width, _PIP_WIDTH * total)
    return demand_exactly(width)


def _measure_dots(annotation: Mark, lines: int, context: AnnotationContext) -> WidthDemand:
    """Return the demand of a set of devices: a dot for each, or a count if there are too many."""
    device_count = len(context.labels)
    if device_count > MAX_DOTS:
        width = _measure_largest_count(device_count, device_count)
    else:
        width = _measure_unwrapped(annotation, context)
        if lines > 1 and width > _WRAP_WIDTH:
            width = width / 2 + _PIP_WIDTH  # Two lines, of which one may have a dot more.
    return demand_exactly(width + _DOTS_PADDING)


def _measure_text_value(annotation: Mark, lines: int, context: AnnotationContext) -> WidthDemand:
    """Return the demand of a value or a pointer, which can be wrapped or cut short."""
    width = _measure_unwrapped(annotation, context)
    if lines > 1 and width > _WRAP_WIDTH:
        # The line break misses the middle of the text by at most half of the longest word.
        word_widths = [measure_rounded(word, bold=True) for word in annotation.text.split()]
        wrapped_width = (width + max(word_widths, default=width)) / 2
        width = min(width, max(_WRAP_WIDTH, wrapped_width))
    return WidthDemand(minimum=min(width, _MIN_ELIDED_WIDTH), preferred=width + _TEXT_PADDING)


def _measure_largest_count(count: int, total: int) -> float:
    """Return the width of ``5 of 5`` for ``2 of 5``, so that a column need not grow with it."""
    return measure_rounded(f"{max(count, total)} of {total}", bold=True)


def _measure_unwrapped(annotation: Mark, context: AnnotationContext) -> float:
    return draw_column_value(annotation, _MAX_VALUE_WIDTH, lines=1, context=context).width


def _measure_cells(annotation: Mark, lines: int, expects_growth: bool) -> WidthDemand:
    """Return the demand of a log or a queue: at least one cell, and at best all visible ones."""
    length = count_cells(annotation)
    pitch = _estimate_cell_width(annotation, lines, expects_growth) + CELL_GAP
    cell_count = length
    if expects_growth:  # The space for cells grows in steps of two.
        min_length = _SPARE_LOG_CELLS if is_log(annotation) else _SPARE_QUEUE_CELLS
        cell_count = max(length + length % 2, min_length)
    preferred = min(cell_count, MAX_VISIBLE_CELLS) * pitch + CELL_GAP / 2
    if length > MAX_VISIBLE_CELLS:
        count = max(_MIN_MEASURED_COUNT, length)
        preferred += measure_folded_start(count) + measure_folded_end(count)
    if annotation.replaced and not expects_growth:
        preferred += _REPLACED_NOTE_WIDTH

    # At the minimum, one cell stands between two ellipses, unless showing all cells is narrower. A
    # wide cell is cut short. So a log never outgrows its column.
    folded_width = min(pitch, _TYPICAL_LOG_CELL_WIDTH + CELL_GAP) + MIN_FOLDED_WIDTH
    unfolded_width = max(1, length) * pitch
    return WidthDemand(min(folded_width, unfolded_width), preferred)


def _estimate_cell_width(annotation: Mark, lines: int, expects_growth: bool) -> float:
    if not annotation.cells:
        return _TYPICAL_LOG_CELL_WIDTH if expects_growth and is_log(annotation) else MIN_CELL_WIDTH
    if lines == 1:
        return max(measure_one_line_cell(cell) for cell in annotation.cells)
    return max(measure_cell(cell) for cell in annotation.cells)
