"""Grid of the space-time diagram: where its lanes and the columns of its events are, in em.

player/src/diagram_grid.ts is its twin.
"""

from __future__ import annotations

import math
from bisect import bisect_left
from collections.abc import Iterable, Mapping, Sequence
from itertools import accumulate, pairwise
from typing import NamedTuple

from emulators.visualization.description import NOBODY, DeviceView, Focus, Step
from emulators.visualization.diagram.labels import LINE, wrapped
from emulators.visualization.drawing import text_width
from emulators.visualization.history import EventIndex, Span, lanes_at
from emulators.visualization.partitions import Partition

OTHERS = NOBODY
"""The device of the lane into which a crowd is folded."""
COLUMN = 1.75
"""The usual width of an event."""
AFTER = 6.0
"""Room to the right of the last event."""
TOP = 1.7
"""Room for the times."""
_LEAST_GAP = 1.0
_MOST_GAP = 14.0
_MARGINS = 1.2, 2.6
_TALLEST = 9.0
_LEGEND = "◄ could have caused it   ► could be caused by it   ○ concurrent"


class Viewport(NamedTuple):
    """The size of a diagram, the `first` row in it, and the width of a `column`.

    A failure is fitted into it, unless it `is_unfolded`. With `lane_ys`, the lanes continue the
    rows of a table beside the diagram: each device's lane is at its given height and has no name.
    """

    width: float
    height: float
    first: float = 0.0
    column: float = COLUMN
    is_unfolded: bool = False
    lane_ys: Mapping[int, float] | None = None


class Grid:
    """Lanes with their `names` up to `left`, and the lines of a `strip` from `bottom` on.

    Of the first `count` rows, `rows` are seen. A grid either scrolls over them, or `is_fitted` to
    some of them, with all others between their columns.
    """

    def __init__(
        self, viewport: Viewport, lanes: Sequence[int], names: Sequence[str], strip: Sequence[str]
    ) -> None:
        self.width, self.height, self.first, self.column, _, lane_ys = viewport
        self.lanes, self.names = lanes, names
        self.strip = [line for text in strip for line in wrapped(text, self.width - 2, 3)]
        self.bottom = self.height - (LINE * len(self.strip) + 1 if self.strip else 0.3)
        self.lane = min(_TALLEST, max(0.1, self.bottom - TOP) / max(1, len(lanes)))
        widest = max((text_width(name, True) for name in names), default=0)
        self.name_size = 1.3 if self.lane > 2 and widest < 2 else 1.0
        self.left = 1.3 + self.name_size * widest
        self.rows: Sequence[int] = ()
        self.count, self.is_fitted = 0, False
        self._xs: list[float] = []
        self._top = (TOP + self.bottom - self.lane * len(lanes)) / 2
        self._ys = {device: self._top + (at + 0.5) * self.lane for at, device in enumerate(lanes)}
        if lane_ys and all(device in lane_ys for device in lanes):
            self._ys = {device: lane_ys[device] for device in lanes}
            self.lanes = sorted(lanes, key=lambda device: lane_ys[device])
            heights = sorted(self._ys.values())
            self.lane = min((low - high for high, low in pairwise(heights)), default=self.lane)
            self._top = heights[0] - self.lane / 2
            self.names = [""] * len(lanes)
            self.left = 0.0

    def scroll(self, count: int) -> None:
        """Give each row a column."""
        self.count = count
        self.rows = range(max(0, math.floor(self.first)), min(count, int(self.row(self.width)) + 2))

    def fit(self, history: EventIndex, rows: Sequence[int]) -> None:
        """Spread some rows over the width, so that operations have room for their texts."""
        self.rows, self.count, self.is_fitted = rows, rows[-1] + 1, True
        gaps = [0.0] + [_LEAST_GAP] * (len(rows) - 1)
        for span in history.spans:
            if span.kind == "operation" and self.shows(span):
                start = bisect_left(rows, span.start)
                end = min(len(rows) - 1, bisect_left(rows, self.end_of(span)))
                wanted = text_width(operation_text(history, span, self.count), True) + 2.4
                if start < end:
                    gaps[end] += max(0.0, wanted - sum(gaps[start + 1 : end + 1]))
        room, between = max(1.0, self.width - self.left - sum(_MARGINS)), max(1, len(rows) - 1)
        more, scale = (
            min(_MOST_GAP, max(0.0, room - sum(gaps)) / between),
            room / max(room, sum(gaps)),
        )
        places = enumerate(accumulate(gaps))
        self._xs = [self.left + _MARGINS[0] + scale * x + more * place for place, x in places]
        self.column = min(COLUMN, room / between)

    def x(self, row: float) -> float:
        """Return the middle of a row's column."""
        if not self.is_fitted:
            return self.left + (row - self.first + 0.5) * self.column
        rows, xs, after = self.rows, self._xs, bisect_left(self.rows, row)
        if after == len(rows):
            return xs[-1] + 2
        if after == 0:
            return xs[0] if row == rows[0] else self.left
        share = (rows[after] - row) / (rows[after] - rows[after - 1])
        return xs[after] - share * (xs[after] - xs[after - 1])

    def row(self, x: float) -> float:
        """Return the row at a place of a grid that scrolls, as a fraction."""
        return (x - self.left) / self.column + self.first - 0.5

    def y(self, device: int | None) -> float | None:
        """Return the middle of the lane of a device, which may be the folded one; None without."""
        return None if device is None else self._ys.get(device, self._ys.get(OTHERS))

    def borders(self, partition: Partition) -> list[float]:
        """Return the heights between lanes that a partition keeps apart."""
        sides = partition.sides
        lanes = [lane for lane in self.lanes if lane in sides]
        pairs = (pair for pair in pairwise(lanes) if sides[pair[0]] != sides[pair[1]])
        return [self._ys[upper] + self.lane / 2 for upper, _ in pairs]

    def device(self, y: float) -> int:
        """Return the device whose own lane is at a height, or `NOBODY`."""
        place = math.floor((y - self._top) / self.lane)
        return self.lanes[place] if 0 <= place < len(self.lanes) else NOBODY

    def has(self, row: int | None) -> bool:
        """Return whether a row has a column that is seen."""
        place = len(self.rows) if row is None else bisect_left(self.rows, row)
        return place < len(self.rows) and self.rows[place] == row

    def end_of(self, span: Span) -> int:
        """Return the row in which a span ends; `count` if it still lasts.

        An operation that is given up in a folded row lasts until the next one that is seen.
        """
        end = self.count if span.end is None else min(span.end, self.count)
        if self.is_fitted and span.kind == "operation" and end < self.count:
            return self.rows[bisect_left(self.rows, end)]
        return end

    def shows(self, span: Span) -> bool:
        """Return whether a span is seen."""
        if span.device is not None and span.device not in self._ys:
            return False
        if self.is_fitted and span.kind == "operation":
            return self.has(span.start) or self.has(span.end)
        place = bisect_left(self.rows, span.start)
        return place < len(self.rows) and self.rows[place] <= self.end_of(span)


def focus_of(step: Step) -> Focus | None:
    """Return what there is to see of the failure of a step, if it is the one to show that."""
    focus = step.failure.focus if step.is_focused and step.failure else None
    return focus if focus and any(row < step.rows for row in focus.rows) else None


def grid_of(
    history: EventIndex, step: Step, viewport: Viewport, selected: int, has_cone: bool
) -> Grid:
    """Return the grid of a step. The `selected` device has a lane even in a crowd."""
    focus, strip = focus_of(step), [_LEGEND] * has_cone
    if focus and not viewport.is_unfolded:
        lanes = in_groups(history, focus.lanes, min(max(focus.rows), step.rows - 1))
        names = lane_names([step.devices[lane] for lane in lanes], viewport.width)
        grid = Grid(viewport, lanes, names, [*strip, f"▸ {focus.folded or 'Unfold'}"])
        grid.fit(history, sorted(row for row in focus.rows if row < step.rows))
        return grid
    lanes, others = list(range(len(step.devices))), []
    last = int(viewport.first + viewport.width / viewport.column)
    if history.others:
        row = min(last, step.event if step.event >= 0 else step.rows - 1)
        lanes = [*history.unfolded[row + 1]]
        is_added = 0 <= selected < len(step.devices) and selected not in lanes
        lanes, others = lanes + [selected] * is_added, [history.others[is_added]]
    lanes = in_groups(history, lanes, min(last, step.rows - 1))
    names = lane_names([step.devices[lane] for lane in lanes], viewport.width)
    strip += ["◂ Back to the failure"] * bool(focus)
    grid = Grid(viewport, lanes + [OTHERS] * len(others), names + others, strip)
    grid.scroll(step.rows)
    return grid


def in_groups(history: EventIndex, lanes: Iterable[int], row: int) -> list[int]:
    """Return lanes in the order that the last partition up to a row has given them."""
    order = lanes_at(history.partitions, row)
    return sorted(lanes, key=order.index) if order else [*lanes]


def lane_names(devices: Sequence[DeviceView], width: float) -> list[str]:
    """Return what stands before lanes: names, or labels if a name would take too much room."""
    is_roomy = all(text_width(view.name, True) <= 0.3 * width for view in devices)
    return [
        (view.name if is_roomy and view.name else view.label) + " (liar)" * ("liar" in view.flags)
        for view in devices
    ]


def answer_of(history: EventIndex, span: Span, count: int) -> str | None:
    """Return the result of an operation, or None if it is not finished within `count` rows."""
    end = None if span.end is None or span.end >= count else history.rows[span.end]
    return end.text if end and end.kind == "respond" else None


def operation_text(history: EventIndex, span: Span, count: int) -> str:
    """Return an operation with its result; an arrow keeps that apart from an argument."""
    answer = answer_of(history, span, count)
    return f"{span.text}{' →' * (' ' in span.text)} {answer}" if answer else span.text
