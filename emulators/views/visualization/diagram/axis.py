"""The horizontal axis of the space-time diagram, which turns the positions of events into x.

A `ScrollingAxis` shows a window onto a run. A `FittedAxis` shows selected events, for a failure or
an SVG export. web/player/src/diagram_axis.ts does the same for the HTML page.
"""

from __future__ import annotations

import math
from bisect import bisect_left
from collections.abc import Sequence
from itertools import accumulate, pairwise
from typing import NamedTuple

from emulators.engine.events.wording import WORDINGS
from emulators.views.visualization.columns import position_to_column
from emulators.views.visualization.description import NO_ROW
from emulators.views.visualization.drawing import measure_text
from emulators.views.visualization.history import MIN_CROWD_SIZE, EventIndex, Span

MAX_ZOOM = 3.5
MIN_LABELED_COLUMN_WIDTH = 3.0
"""In narrower columns, only what stands out gets a label."""

_USUAL_COLUMN_WIDTH = 8.5
_LEADING_COLUMNS = 0.4
"""The margin before the first column in view, in columns."""
_TRAILING_COLUMNS = 0.99
"""The margin after the last column, in columns. The messages in transit reach into it."""
_MIN_COLUMNS_IN_VIEW = 5
"""What fits at the usual zoom, however narrow the diagram is: four message delays."""
_MIN_STRETCHED_COLUMNS = 2
"""The first column is as wide as it will be once its messages arrive, so that they do not move."""
_SPARE_COLUMNS = 0.5
"""What a whole run needs besides its columns. The last of them is its own trailing margin."""

# With more events in view, or with narrower columns, the diagram summarizes its arrows.
_MAX_ROWS_IN_VIEW = 1500
_MAX_COLUMN_ROWS_PER_DEVICE_OF_CROWD = 5
_MIN_COLUMN_WIDTH = 0.4

# The distances on a fitted axis, before it is stretched to the width of the diagram.
_POINT_GAP = 1.0
_COLUMN_GAP = 4.0
_OPERATION_TEXT_PADDING = 2.4

_MAX_STRETCH = 3.5
_FITTED_LEFT_MARGIN = 2.5
_FITTED_RIGHT_MARGIN = 4.0
_MAX_OVERHANG = _FITTED_RIGHT_MARGIN - 0.5
"""How far a message in transit may reach into the right margin."""


class Extent(NamedTuple):
    """A horizontal range of a diagram."""

    left: float
    right: float


class ScrollingAxis:
    """Columns of equal width over the first `row_count` events of a run.

    While they all fit, the columns share the whole width. So the picture only moves when a column
    is added, as it does when it scrolls, and it says nothing about how long the run will be.

    The view begins with `first_column`. If that is None, the view follows the run: it shows the
    newest columns, but never scrolls past the column of `current_row`.

    `columns` and `rows` are those in view. An axis that `is_dense` has too many rows to list them.
    """

    def __init__(
        self,
        history: EventIndex,
        row_count: int,
        extent: Extent,
        zoom: float,
        first_column: float | None,
        current_row: int = NO_ROW,
    ) -> None:
        self._layout = history.columns
        self._device_count = len(history.lanes)
        self.row_count = row_count
        self.column_count = self._layout.count_columns(row_count)
        self.left, self.right = extent
        width = max(1.0, self.right - self.left)
        self._run_in_columns = max(_MIN_STRETCHED_COLUMNS, self.column_count) + _SPARE_COLUMNS
        capacity = max(_MIN_COLUMNS_IN_VIEW, math.floor(width / _USUAL_COLUMN_WIDTH + 0.5))
        self.column_width = zoom * width / min(capacity + _SPARE_COLUMNS, self._run_in_columns)
        self._width_in_columns = width / self.column_width

        whole_columns = math.floor(self._width_in_columns - _LEADING_COLUMNS - _TRAILING_COLUMNS)
        self.max_first_column = max(0, self.column_count - 1 - whole_columns)
        if first_column is None:
            first_column = self.max_first_column
            if current_row >= 0:
                current_column = position_to_column(self._layout.positions[current_row])
                first_column = min(first_column, current_column)
        self.first_column = first_column

        first = position_to_column(self.x_to_position(self.left))
        last = math.floor(self.x_to_position(self.right))
        self.columns: Sequence[int] = range(first, min(self.column_count, last + 1))
        self.is_dense = bool(self.columns) and self._has_too_many_rows()
        self.rows: Sequence[int] = () if self.is_dense else self._list_rows_in_view()

    def _has_too_many_rows(self) -> bool:
        if self.column_width < _MIN_COLUMN_WIDTH:
            return True
        rows_by_column = self._layout.rows_by_column
        counts = [bisect_left(rows_by_column[column], self.row_count) for column in self.columns]
        is_busy = max(counts) > _MAX_COLUMN_ROWS_PER_DEVICE_OF_CROWD * self._device_count
        return sum(counts) > _MAX_ROWS_IN_VIEW or (is_busy and self._device_count >= MIN_CROWD_SIZE)

    def _list_rows_in_view(self) -> list[int]:
        rows: list[int] = []
        for column in self.columns:
            column_rows = self.list_column_rows(column)
            x = self.position_to_x(column)
            # Column 0 also holds the events at negative positions, which may be out of view.
            is_fully_in_view = column > 0 and self.left <= x <= self.right - self.column_width
            if is_fully_in_view:
                rows += column_rows
            else:
                rows += [row for row in column_rows if self.is_in_view(row)]
        return sorted(rows)

    def list_column_rows(self, column: int) -> list[int]:
        """Return the rows in a column, without those that have not happened yet."""
        rows = self._layout.rows_by_column[column]
        return rows[: bisect_left(rows, self.row_count)]

    def position_to_x(self, position: float) -> float:
        """Convert a position, which counts columns, to an x."""
        return self.left + (position - self.first_column + _LEADING_COLUMNS) * self.column_width

    def x_to_position(self, x: float) -> float:
        """Convert an x to a position, which counts columns."""
        return (x - self.left) / self.column_width + self.first_column - _LEADING_COLUMNS

    def is_in_view(self, row: int) -> bool:
        """Return whether an event has happened, and lies between the left and the right edge."""
        if not 0 <= row < self.row_count:
            return False
        return self.left <= self.position_to_x(self._layout.positions[row]) <= self.right

    def find_end_row(self, span: Span) -> int:
        """Return the row in which a span ends, or `row_count` if it has not ended yet."""
        return _limit_end_row(span, self.row_count)

    def find_latest_position(self) -> float:
        """Return the rightmost position that the run has reached."""
        if self.column_count == 0:
            return 0
        rows = self.list_column_rows(self.column_count - 1)
        return max((self._layout.positions[row] for row in rows), default=0)

    def compute_zoom_to_fit(self, columns: int | None = None) -> float:
        """Return the factor by which to zoom so that some columns, or all of them, just fit."""
        if columns is None:
            return self._width_in_columns / self._run_in_columns
        return self._width_in_columns / (columns + _LEADING_COLUMNS + _TRAILING_COLUMNS)


class FittedAxis:
    """An axis that spreads some sorted `rows` of a run over the available width.

    Columns without any of those rows take no room, and operations get room for their texts.
    """

    is_dense = False
    first_column = 0.0

    def __init__(self, history: EventIndex, rows: Sequence[int], extent: Extent) -> None:
        self._history = history
        self.rows = rows
        self._row_set = frozenset(rows)
        self.row_count = rows[-1] + 1 if rows else 0
        self.left, self.right = extent

        positions = {history.columns.positions[row] for row in rows}
        columns = {position_to_column(position) for position in positions}
        self.columns: Sequence[int] = sorted(columns)
        self._positions = sorted(positions) if positions else [0]

        gaps = self._compute_gaps()
        margins = _FITTED_LEFT_MARGIN + _FITTED_RIGHT_MARGIN
        available_width = max(1.0, self.right - self.left - margins)
        natural_width = max(1.0, sum(gaps))
        stretch = min(_MAX_STRETCH, available_width / natural_width)
        self.column_width = stretch * _COLUMN_GAP
        first_x = self.left + _FITTED_LEFT_MARGIN
        self._xs = [first_x + stretch * offset for offset in accumulate(gaps)]

    def _compute_gaps(self) -> list[float]:
        """Return the distance of each position from the previous one, before stretching."""
        gaps = [0.0]
        for previous, position in pairwise(self._positions):
            is_same_column = position_to_column(previous) == position_to_column(position)
            gaps.append(_POINT_GAP if is_same_column else _COLUMN_GAP)
        for span in self._history.spans:
            has_end_in_view = self.is_in_view(span.start) or self.is_in_view(span.end)
            if span.kind == "operation" and has_end_in_view:
                self._widen_for_text(span, gaps)
        return gaps

    def _widen_for_text(self, operation: Span, gaps: list[float]) -> None:
        """Enlarge the last gap within an operation until its text fits into its bar."""
        positions = self._history.columns.positions
        start_index = bisect_left(self._positions, positions[operation.start])
        end_row = self.find_end_row(operation)
        if end_row < self.row_count:
            end_index = bisect_left(self._positions, positions[end_row])
        else:
            end_index = len(gaps) - 1
        if start_index >= end_index:
            return
        text = format_operation(self._history, operation, self.row_count)
        needed_width = measure_text(text, bold=True) + _OPERATION_TEXT_PADDING
        bar_width = sum(gaps[start_index + 1 : end_index + 1])
        gaps[end_index] += max(0.0, needed_width - bar_width)

    def position_to_x(self, position: float) -> float:
        """Convert a position to an x, interpolating between the positions of the shown rows."""
        positions = self._positions
        xs = self._xs
        index = bisect_left(positions, position)
        if index == len(positions):
            columns_beyond = min(1.0, position - positions[-1])
            return xs[-1] + columns_beyond * _MAX_OVERHANG
        if index == 0:
            return xs[0] - (positions[0] - position) * self.column_width
        share = (positions[index] - position) / (positions[index] - positions[index - 1])
        return xs[index] - share * (xs[index] - xs[index - 1])

    def is_in_view(self, row: int | None) -> bool:
        """Return whether a row is one of those that the axis shows."""
        return row in self._row_set

    def find_end_row(self, span: Span) -> int:
        """Return the row in which a span ends, or `row_count` if it has not ended yet.

        An operation that ends in a hidden row lasts until the next shown row of its device.
        """
        end_row = _limit_end_row(span, self.row_count)
        if span.kind != "operation" or end_row == self.row_count:
            return end_row
        later_rows = self.rows[bisect_left(self.rows, end_row) :]
        for row in later_rows:
            if self._history.rows[row].device == span.device:
                return row
        return self.row_count

    def find_latest_position(self) -> float:
        """Return the rightmost position of the shown rows."""
        return self._positions[-1]


def _limit_end_row(span: Span, row_count: int) -> int:
    if span.end is None:
        return row_count
    return min(span.end, row_count)


def find_answer(history: EventIndex, span: Span, count: int) -> str | None:
    """Return the result of an operation, or None if the first `count` events do not answer it."""
    if span.end is None or span.end >= count:
        return None
    end_event = history.rows[span.end]
    return end_event.text if end_event.kind == "respond" else None


def format_operation(history: EventIndex, span: Span, count: int) -> str:
    """Return the text of an operation with its result, if the first `count` events include that.

    A word separates the result from an argument: ``read 7``, but ``get x returns 7``. An arrow
    would read as a change from one to the other.
    """
    answer = find_answer(history, span, count)
    if not answer:
        return span.text
    has_argument = " " in span.text
    if has_argument and answer != WORDINGS["refuse"].label:
        return f"{span.text} returns {answer}"
    return f"{span.text} {answer}"
