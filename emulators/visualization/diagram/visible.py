"""What the space-time diagram has in view at a step, and where on its lane each event is.

player/src/diagram_visible.ts is its twin.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple

from emulators.visualization.causes import SELECTED
from emulators.visualization.description import NOBODY, Focus, Step
from emulators.visualization.diagram.columns import column_of
from emulators.visualization.diagram.grid import Grid
from emulators.visualization.history import EventIndex, Span
from emulators.visualization.shapes import Point

MIN_LABELLED_COLUMN = 3.0
"""With narrower columns, only what stands out has a label."""
_DETAILED_ROWS = 40
"""How many events a dense diagram draws around the selected or current one."""
_NO_FOCUS = Focus((), ())


class Choices(NamedTuple):
    """What a person has chosen: a `device`, an event's `row`, a `message`, and whether a broadcast
    is seen `together`.

    `relation` says what an event is to the chosen one, and `clock` gives its logical time.
    """

    device: int = NOBODY
    row: int = -1
    together: bool = False
    relation: Callable[[int], str] | None = None
    clock: Callable[[int], str] | None = None
    message: int = 0


def ink_of(device: int | None) -> str:
    """Return the color of a device."""
    return "muted" if device is None or device < 0 else f"device {device}"


class VisibleEvents:
    """The `rows`, `spans` and `partitions` that a grid shows of a step. None is of a later step.

    The `current` row is the one whose column is highlighted, and arrows age from the
    `newest_column`. Marks of events have a `radius`.
    """

    def __init__(self, history: EventIndex, step: Step, grid: Grid, choices: Choices) -> None:
        self.history = history
        self._positions = history.columns.positions
        self._points: dict[tuple[int | None, float], Point] = {}
        self.step = step
        self.grid = grid
        self.choices = choices
        self.focus = (step.failure and step.failure.focus) or _NO_FOCUS
        self.current = self.focus.decisive if grid.is_fitted else step.event
        self.newest_column = grid.axis.columns[-1] if grid.axis.columns else 0
        self.radius = max(0.11, min(0.3, 0.1 * grid.axis.column, 0.2 * grid.spacing))
        self.rows = self._rows_in_detail() if grid.axis.is_dense else grid.axis.rows

        first, last = self._row_range()
        spans = history.spans_between(first, last) if first <= last else []
        self.spans = [span for span in spans if self._shows(span)]
        self.partitions = [
            span for span in history.partitions if span.start <= last and self._shows(span)
        ]
        self.operations: dict[int | None, list[Span]] = {}
        for span in self.spans:
            if span.kind == "operation" and not grid.axis.is_dense:
                self.operations.setdefault(span.device, []).append(span)

    def _rows_in_detail(self) -> Sequence[int]:
        axis = self.grid.axis
        selected = self.choices.row
        rows = {selected, self.focus.decisive}
        if axis.column >= MIN_LABELLED_COLUMN:
            end = axis.count if selected < 0 else selected + _DETAILED_ROWS // 2
            rows.update(range(end - _DETAILED_ROWS, end))
        return sorted(row for row in rows if axis.has(row))

    def _row_range(self) -> tuple[int, int]:
        axis = self.grid.axis
        if axis.is_dense:
            return self.history.columns.rows[axis.columns[0]][0], axis.count - 1
        return (axis.rows[0], axis.rows[-1]) if axis.rows else (0, -1)

    def _shows(self, span: Span) -> bool:
        grid = self.grid
        if span.device is not None and span.device not in grid.lanes:
            return False
        if grid.is_fitted and span.kind == "operation":
            return grid.axis.has(span.start) or (span.end is not None and grid.axis.has(span.end))
        left, right = grid.extent(span)
        return left < grid.width and right > grid.left

    def column(self, row: int) -> int:
        """Return the column of an event."""
        return column_of(self._positions[row])

    def relation(self, row: int) -> str:
        """Return what an event is to the selected one, or an empty text."""
        if row == self.choices.row:
            return SELECTED
        return self.choices.relation(row) if self.choices.relation else ""

    def relations(self, rows: Sequence[int]) -> set[str]:
        """Return what the events of a point are to the selected one."""
        if self.choices.relation is None and self.choices.row not in rows:
            return set()
        return set(map(self.relation, rows))

    def half_height(self, operation: Span) -> float:
        """Return half the height of an operation's bar. One that takes no time is small."""
        usual = min(1.1, 0.3 * self.grid.spacing)
        is_instant = self.grid.axis.end_of(operation) == operation.start + 1 < self.grid.axis.count
        return min(usual, 0.45) if is_instant and not self.grid.is_fitted else usual

    def spot(self, row: int, device: int | None, other: int | None) -> Point | None:
        """Return where an event is; within an operation at the edge that faces an `other` lane."""
        # This is the hot path of a frame: many events share a point.
        key = device, self._positions[row]
        if point := self._points.get(key):
            return point
        grid = self.grid
        y = grid.y(device)
        if y is None or device is None or not 0 <= device < len(self.step.devices):
            return None
        if device not in self.operations:
            self._points[key] = Point(grid.x(row), y)
            return self._points[key]
        for span in self.operations[device]:
            if span.start < row < grid.axis.end_of(span):
                half = self.half_height(span)
                return Point(grid.x(row), y + half if (grid.y(other) or 0) > y else y - half)
        return Point(grid.x(row), y)
