"""The horizontal axis of the space-time diagram: turns the positions of events into x, in em.

player/src/diagram_axis.ts is its twin.
"""

from __future__ import annotations

import math
from bisect import bisect_left
from collections.abc import Sequence
from itertools import accumulate, pairwise

from emulators.visualization.diagram.columns import column_of
from emulators.visualization.drawing import measure_text
from emulators.visualization.history import EventIndex, Span

_WIDEST_COLUMN = 8.5
_BEFORE = 0.4
_AFTER = 0.99
"""Columns before the first one in view, and after the last one for the messages in transit."""
_MIN_COLUMNS = 5.4
"""What fits at the usual zoom, however narrow the diagram is: four message delays, and margins."""
MAX_ZOOM = 3.5
_MAX_ROWS = 1500
_MIN_COLUMN = 0.4
"""With more events in view, or narrower columns, the diagram shows densities instead of arrows."""
_POINT_GAP = 1.0
_COLUMN_GAP = 4.0
_MAX_STRETCH = 3.5
_FITTED_MARGINS = 2.5, 4.0


class ScrollingAxis:
    """Equal columns between `left` and `right`, over the first `count` events of a run.

    The view begins with the column `first`. Without one it follows the run: it shows the newest
    columns, but never leaves out that of the `current` row. Of `total` columns, `columns`
    and their `rows` are in view. An axis that `is_dense` has too many rows to list them.
    """

    def __init__(
        self,
        history: EventIndex,
        count: int,
        edges: tuple[float, float],
        zoom: float,
        first: float | None,
        current: int = -1,
    ) -> None:
        self._history = history
        self.count = count
        self.left, self.right = edges
        width = max(1.0, self.right - self.left)
        self.column = zoom * min(_WIDEST_COLUMN, width / _MIN_COLUMNS)
        self._in_view = width / self.column
        # A column is opened by its first row, so these rows are sorted.
        self.total = bisect_left(history.columns.rows, count, key=lambda rows: rows[0])
        self.max_first = max(0, self.total - 1 - math.floor(self._in_view - _BEFORE - _AFTER))
        if first is None:
            first = self.max_first
            if current >= 0:
                first = min(first, column_of(history.columns.positions[current]))
        self.first = first

        end = min(self.total, math.floor(self.position(self.right)) + 1)
        self.columns: Sequence[int] = range(column_of(self.position(self.left)), end)
        self.is_dense = bool(self.columns) and self._has_too_many_rows()
        self.rows: Sequence[int] = () if self.is_dense else self._rows_in_view()

    def _has_too_many_rows(self) -> bool:
        if self.column < _MIN_COLUMN:
            return True
        rows = self._history.columns.rows
        return sum(bisect_left(rows[column], self.count) for column in self.columns) > _MAX_ROWS

    def _rows_in_view(self) -> list[int]:
        rows: list[int] = []
        for column in self.columns:
            # The first column also has what precedes it.
            is_whole = column > 0 and self.left <= self.x(column) <= self.right - self.column
            rows += self.rows_in(column) if is_whole else filter(self.has, self.rows_in(column))
        return sorted(rows)

    def rows_in(self, column: int) -> list[int]:
        """Return the rows of a column so far."""
        rows = self._history.columns.rows[column]
        return rows[: bisect_left(rows, self.count)]

    def x(self, position: float) -> float:
        """Return the x of a position."""
        return self.left + (position - self.first + _BEFORE) * self.column

    def position(self, x: float) -> float:
        """Return the position at an x."""
        return (x - self.left) / self.column + self.first - _BEFORE

    def has(self, row: int) -> bool:
        """Return whether a row is in view."""
        if not 0 <= row < self.count:
            return False
        return self.left <= self.x(self._history.columns.positions[row]) <= self.right

    def end_of(self, span: Span) -> int:
        """Return the row in which a span ends; `count` if it still lasts."""
        return self.count if span.end is None else min(span.end, self.count)

    def present(self) -> float:
        """Return the furthest position that the run has reached."""
        positions = self._history.columns.positions
        rows = self.rows_in(self.total - 1) if self.total else []
        return max((positions[row] for row in rows), default=0)

    def zoom_to_fit(self) -> float:
        """Return the factor by which to zoom so that the whole run is just in view."""
        return self._in_view / (self.total + _BEFORE + _AFTER)


class FittedAxis:
    """Some `rows` of a run, spread between `left` and `right`.

    Columns without any of them take no room, and operations get room for their texts.
    """

    is_dense = False
    first = 0.0

    def __init__(
        self, history: EventIndex, rows: Sequence[int], edges: tuple[float, float]
    ) -> None:
        self._history = history
        self.rows = rows
        self._row_set = frozenset(rows)
        self.count = rows[-1] + 1 if rows else 0
        self.left, self.right = edges
        positions = {history.columns.positions[row] for row in rows}
        self.columns: Sequence[int] = sorted(set(map(column_of, positions)))
        self._positions = sorted(positions) or [0]

        gaps = self._gaps()
        width = max(1.0, self.right - self.left - sum(_FITTED_MARGINS))
        stretch = min(_MAX_STRETCH, width / max(1.0, sum(gaps)))
        self.column = stretch * _COLUMN_GAP
        self._xs = [self.left + _FITTED_MARGINS[0] + stretch * x for x in accumulate(gaps)]

    def _gaps(self) -> list[float]:
        """Return the distance that each position wants from the one before."""
        gaps = [0.0]
        for before, position in pairwise(self._positions):
            is_same_column = column_of(before) == column_of(position)
            gaps.append(_POINT_GAP if is_same_column else _COLUMN_GAP)
        positions = self._history.columns.positions
        for span in self._history.spans:
            if span.kind != "operation" or not (self.has(span.start) or self.has(span.end)):
                continue
            start = bisect_left(self._positions, positions[span.start])
            end = len(gaps) - 1
            if self.end_of(span) < self.count:
                end = bisect_left(self._positions, positions[self.end_of(span)])
            if start < end:
                wanted = measure_text(operation_text(self._history, span, self.count), True) + 2.4
                gaps[end] += max(0.0, wanted - sum(gaps[start + 1 : end + 1]))
        return gaps

    def x(self, position: float) -> float:
        """Return the x of a position. One between those of the rows lies between their xs."""
        positions = self._positions
        xs = self._xs
        after = bisect_left(positions, position)
        if after == len(positions):
            return xs[-1] + min(1.0, position - positions[-1]) * (_FITTED_MARGINS[1] - 0.5)
        if after == 0:
            return xs[0] - (positions[0] - position) * self.column
        share = (positions[after] - position) / (positions[after] - positions[after - 1])
        return xs[after] - share * (xs[after] - xs[after - 1])

    def has(self, row: int | None) -> bool:
        """Return whether a row is one of those shown."""
        return row in self._row_set

    def end_of(self, span: Span) -> int:
        """Return the row in which a span ends; `count` if it still lasts.

        An operation that is given up in a hidden row lasts until the device's next row in view.
        """
        end = self.count if span.end is None else min(span.end, self.count)
        if span.kind != "operation" or end == self.count:
            return end
        later = self.rows[bisect_left(self.rows, end) :]
        own = (row for row in later if self._history.rows[row].device == span.device)
        return next(own, self.count)

    def present(self) -> float:
        """Return the furthest position of the rows."""
        return self._positions[-1]


def answer_of(history: EventIndex, span: Span, count: int) -> str | None:
    """Return the result of an operation, or None if it is not finished within `count` rows."""
    if span.end is None or span.end >= count:
        return None
    end = history.rows[span.end]
    return end.text if end.kind == "respond" else None


def operation_text(history: EventIndex, span: Span, count: int) -> str:
    """Return an operation with its result; an arrow keeps that apart from an argument."""
    answer = answer_of(history, span, count)
    if not answer:
        return span.text
    return f"{span.text} → {answer}" if " " in span.text else f"{span.text} {answer}"
