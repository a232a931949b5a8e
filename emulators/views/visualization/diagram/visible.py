"""Selects what the space-time diagram has in view at a step, and locates events on their lanes.

web/player/src/diagram_visible.ts does the same for the HTML page.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Sequence
from typing import NamedTuple

from emulators.views.visualization.causes import SELECTED
from emulators.views.visualization.columns import position_to_column
from emulators.views.visualization.description import NO_ROW, NOBODY, Focus, Step
from emulators.views.visualization.diagram.axis import MIN_LABELED_COLUMN_WIDTH
from emulators.views.visualization.diagram.geometry import clamp
from emulators.views.visualization.diagram.grid import Grid
from emulators.views.visualization.history import EventIndex, Span
from emulators.views.visualization.shapes import Point

_DETAILED_ROW_COUNT = 64
"""How many events of the acting device a dense diagram draws."""
_NO_FOCUS = Focus(rows=(), lanes=())

_MIN_MARKER_RADIUS = 0.11
_MAX_MARKER_RADIUS = 0.3

_MAX_BAR_HALF_HEIGHT = 1.1
_MAX_INSTANT_BAR_HALF_HEIGHT = 0.45


class DiagramChoices(NamedTuple):
    """What the user has selected in a diagram, and how they want it to be shown."""

    device: int = NOBODY
    row: int = NO_ROW
    together: bool = False
    """Whether all messages of a broadcast count as the current message."""
    relation: Callable[[int], str] | None = None
    """Maps a row to its causal relation to the selected event, if causality is shown."""
    clock: Callable[[int], str] | None = None
    """Maps a row to the text of its logical clock, if clocks are shown."""
    message: int = 0
    """The number of the selected message, or 0 for none."""


class VisibleEvents:
    """The `rows`, `spans` and `partitions` that a grid shows of the events up to a step.

    `current_row` is the event that is highlighted. `focus` says which events belong to the
    step's failure, and is empty if there is no failure. `causes` are its rows, at the steps that
    concentrate on the failure. `latest_x` is that of the rightmost event so far.
    """

    def __init__(
        self, history: EventIndex, step: Step, grid: Grid, choices: DiagramChoices
    ) -> None:
        self.history = history
        self.step = step
        self.grid = grid
        self.choices = choices
        self._positions = history.columns.positions
        self._point_cache: dict[tuple[int | None, float], Point] = {}

        self.focus = _NO_FOCUS
        if step.failure is not None and step.failure.focus is not None:
            self.focus = step.failure.focus
        self.causes = self.focus.rows if step.is_focused else ()
        self.current_row = (
            self.focus.decisive if grid.is_fitted else step.find_current_row(history.rows)
        )

        axis = grid.axis
        self.newest_column = axis.columns[-1] if axis.columns else 0
        self.has_room_for_labels = grid.is_fitted or axis.column_width >= MIN_LABELED_COLUMN_WIDTH
        # Markers shrink with the columns and the lanes.
        radius = min(0.1 * axis.column_width, 0.2 * grid.spacing)
        self.marker_radius = clamp(radius, _MIN_MARKER_RADIUS, _MAX_MARKER_RADIUS)
        self.rows = self._select_detailed_rows() if axis.is_dense else axis.rows

        self.spans: list[Span] = []
        self.partitions: list[Span] = []
        self._operations_by_device: dict[int | None, list[Span]] = {}
        self._select_spans()
        self.pauses = [span for span in self.spans if span.kind == "paused"]
        self.latest_x = axis.position_to_x(axis.find_latest_position())

    def _select_detailed_rows(self) -> Sequence[int]:
        """Return the few rows that a dense diagram draws: what the acting device has just done."""
        axis = self.grid.axis
        rows = {self.choices.row, self.focus.decisive}
        center = self.current_row if self.choices.row < 0 else self.choices.row
        if self.has_room_for_labels and axis.is_in_view(center):
            events = self.history.rows
            column_rows = self.history.columns.rows_by_column[self.row_to_column(center)]
            end = bisect_right(column_rows, center)
            recent_rows = column_rows[max(0, end - _DETAILED_ROW_COUNT) : end]
            rows.update(row for row in recent_rows if events[row].device == events[center].device)
        return sorted(row for row in rows if axis.is_in_view(row))

    def _select_spans(self) -> None:
        axis = self.grid.axis
        if axis.is_dense:
            first_row = self.history.columns.get_first_row(axis.columns[0])
            last_row = axis.row_count - 1
        elif axis.rows:
            first_row = axis.rows[0]
            last_row = axis.rows[-1]
        else:
            return

        for span in self.history.partitions:
            if span.start <= last_row and self._is_span_in_view(span):
                self.partitions.append(span)
        for span in self.history.find_spans(first_row, last_row):
            if self._is_span_in_view(span):
                self.spans.append(span)
                if span.kind == "operation" and not axis.is_dense:
                    self._operations_by_device.setdefault(span.device, []).append(span)

    def _is_span_in_view(self, span: Span) -> bool:
        grid = self.grid
        if span.device is not None and span.device not in grid.lanes:
            return False
        if self.history.rows[span.start].is_quiet and not self.is_prominent(span):
            return False
        if grid.is_fitted and span.kind == "operation":
            is_end_in_view = span.end is not None and grid.axis.is_in_view(span.end)
            return grid.axis.is_in_view(span.start) or is_end_in_view
        left, right = grid.measure_span(span)
        return left < grid.width and right > grid.left

    def row_to_column(self, row: int) -> int:
        """Return the column in which an event is drawn."""
        return position_to_column(self._positions[row])

    def find_relation(self, row: int) -> str:
        """Return an event's causal relation to the selected event, or "" if that is not shown."""
        if row == self.choices.row:
            return SELECTED
        if self.choices.relation is None:
            return ""
        return self.choices.relation(row)

    def find_relations(self, rows: Sequence[int]) -> set[str]:
        """Return the causal relations that some events have to the selected event."""
        if self.choices.relation is None and self.choices.row not in rows:
            return set()
        return {self.find_relation(row) for row in rows}

    def is_prominent(self, operation: Span) -> bool:
        """Return whether an operation is drawn in full: as a cause, or in a fitted diagram."""
        return self.grid.is_fitted or operation.start in self.causes or operation.end in self.causes

    def compute_bar_half_height(self, operation: Span) -> float:
        """Return half the height of an operation's bar. One that is answered at once is lower."""
        grid = self.grid
        half_height = min(_MAX_BAR_HALF_HEIGHT, 0.3 * grid.spacing)
        end_row = grid.axis.find_end_row(operation)
        is_instant = end_row == operation.start + 1 and end_row < grid.axis.row_count
        if is_instant and not self.is_prominent(operation):
            return min(half_height, _MAX_INSTANT_BAR_HALF_HEIGHT)
        return half_height

    def locate_event(self, row: int, device: int | None, peer: int | None) -> Point | None:
        """Return the point of an event on a device's lane, or None if the device has no lane.

        During an operation, the point is on the edge of the bar that faces the lane of `peer`, the
        device at the other end of the message.
        """
        # This is the hot path of a frame, and many events share a point.
        cache_key = (device, self._positions[row])
        if point := self._point_cache.get(cache_key):
            return point

        grid = self.grid
        y = grid.device_to_y(device)
        if y is None or device is None or not 0 <= device < len(self.step.devices):
            return None
        point = Point(grid.row_to_x(row), y)
        if device not in self._operations_by_device:
            self._point_cache[cache_key] = point
            return point

        for operation in self._operations_by_device[device]:
            if operation.start < row < grid.axis.find_end_row(operation):
                half_height = self.compute_bar_half_height(operation)
                is_peer_below = grid.get_lane_y(peer) > y
                edge_y = y + half_height if is_peer_below else y - half_height
                return Point(point.x, edge_y)
        return point
