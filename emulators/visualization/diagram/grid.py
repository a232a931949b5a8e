"""Grid of the space-time diagram: its lanes with their names, and its axis. Lengths are in em.

player/src/diagram_grid.ts is its twin.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from emulators.visualization.description import NOBODY, DeviceView, Focus, Step
from emulators.visualization.diagram.axis import FittedAxis, ScrollingAxis
from emulators.visualization.diagram.labels import LINE, wrapped
from emulators.visualization.drawing import measure_text
from emulators.visualization.history import EventIndex, Span, lanes_at
from emulators.visualization.partitions import Partition
from emulators.visualization.shapes import Box

OTHERS = NOBODY
"""The device of the lane into which a crowd is folded."""
TOP = 1.7
"""The height of the headings of the columns."""
_MARGIN = 2.0
"""Room for a label above the first lane, and below the last one."""
_MAX_SPACING = 7.0
_LASTING = frozenset({"ended", "crashed", "partition"})
"""Spans that reach to the right edge until an event ends them."""


class Viewport(NamedTuple):
    """The size of a diagram, and which part of a run it shows.

    It begins with the column `first`, or else follows the run. A failure is fitted into it, unless
    it `is_unfolded`. With `lane_ys` for all devices, the lanes continue the rows of a table beside
    the diagram: each is at its given height, and has no name.
    """

    width: float
    height: float
    first: float | None = None
    zoom: float = 1.0
    is_unfolded: bool = False
    lane_ys: Mapping[int, float] | None = None


class Grid:
    """The `lanes` from top to bottom, `spacing` apart, with their `names` up to `left`.

    The lines of the `strip` stand in `strip_box`. The `axis` scrolls over the events up to a step,
    unless the grid is `fitted` to some rows.
    """

    def __init__(
        self,
        history: EventIndex,
        step: Step,
        viewport: Viewport,
        lanes: Sequence[int],
        strip: str = "",
        fitted: Sequence[int] | None = None,
    ) -> None:
        self._positions = history.columns.positions
        self.width = viewport.width
        self.height = viewport.height
        self.strip = wrapped(strip, self.width - 2, 3)
        self.bottom = self.height - (LINE * len(self.strip) + 1 if self.strip else 0.2)
        strip_top = self.bottom + 0.25

        given = viewport.lane_ys or {}
        if step.devices and all(view.index in given for view in step.devices):
            self.lanes = sorted(range(len(step.devices)), key=lambda device: given[device])
            self.names: list[str] = []
            self._ys = {device: given[device] for device in self.lanes}
            if self.strip and given[self.lanes[-1]] + 0.4 > self.bottom:
                # The lanes cannot make room, so the strip takes the place of the headings.
                self.strip = wrapped(strip, self.width - 2, 1)
                self.bottom = self.height - 0.2
                strip_top = 0.05
        else:
            self.lanes = list(lanes)
            self.names = _lane_names(history, step.devices, lanes, self.width)
            self._ys = self._spread_lanes()
        self.strip_box = Box(0.4, strip_top, self.width - 0.8, LINE * len(self.strip) + 0.4)

        gaps = (lower - upper for upper, lower in pairwise(self._ys.values()))
        self.spacing = max(0.1, min(gaps, default=_MAX_SPACING))
        widest = max((measure_text(name, True) for name in self.names), default=0)
        self.name_size = 1.3 if self.spacing > 2 and widest < 2 else 1.0
        self.left = 1.3 + self.name_size * widest if self.names else 0.0

        edges = self.left, self.width
        self.axis: ScrollingAxis | FittedAxis
        if fitted is None:
            zoom = viewport.zoom
            first = viewport.first
            self.axis = ScrollingAxis(history, step.rows, edges, zoom, first, step.event)
        else:
            self.axis = FittedAxis(history, fitted, edges)
        self.is_fitted = fitted is not None

    def _spread_lanes(self) -> dict[int, float]:
        height = max(0.1, self.bottom - TOP)
        gaps = len(self.lanes) - 1
        margin = min(_MARGIN, height / (gaps + 2))
        spacing = min(_MAX_SPACING, (height - 2 * margin) / max(1, gaps))
        top = TOP + (height - spacing * gaps) / 2
        return {device: top + index * spacing for index, device in enumerate(self.lanes)}

    def x(self, row: int) -> float:
        """Return the x of an event."""
        return self.axis.x(self._positions[row])

    def y(self, device: int | None) -> float | None:
        """Return the y of the lane of a device, which may be the folded one; None without."""
        if device in self._ys:
            return self._ys[device]
        return None if device is None else self._ys.get(OTHERS)

    def device(self, y: float) -> int:
        """Return the device whose own lane is at a height, or `NOBODY`."""
        near = (lane for lane in self.lanes if abs(self._ys[lane] - y) <= self.spacing / 2)
        return next(near, NOBODY)

    def borders(self, partition: Partition) -> list[float]:
        """Return the heights between lanes that a partition keeps apart."""
        sides = partition.group_indices
        borders = []
        for upper, lower in pairwise(lane for lane in self.lanes if lane in sides):
            if sides[upper] != sides[lower]:
                below = self.lanes[self.lanes.index(upper) + 1]
                borders.append((self._ys[upper] + self._ys[below]) / 2)
        return borders

    def height_of(self, partition: Partition) -> float:
        """Return the height at which a partition is named: on its first line, if it has one."""
        if borders := self.borders(partition):
            return borders[0]
        for link in partition.cuts:
            if all(end in self._ys for end in link):
                return min(self._ys[end] for end in link) + self.spacing / 2
        return self.bottom - 0.7

    def extent(self, span: Span) -> tuple[float, float]:
        """Return from which x to which a span is in view."""
        end = self.axis.end_of(span)
        if end < self.axis.count:
            right = self.x(end)
        elif span.kind in _LASTING:
            right = self.width
        else:
            right = self.axis.x(self.axis.present()) + 2
        left = min(self.width, max(self.left, self.x(span.start)))
        return left, max(left, min(self.width, right))


def focus_of(step: Step) -> Focus | None:
    """Return what there is to see of the failure of a step, if it is the one to show that."""
    focus = step.failure.focus if step.is_focused and step.failure else None
    return focus if focus and any(row < step.rows for row in focus.rows) else None


def grid_of(history: EventIndex, step: Step, viewport: Viewport, selected: int = NOBODY) -> Grid:
    """Return the grid of a step. The `selected` device has a lane even in a crowd."""
    focus = focus_of(step)
    if focus and not viewport.is_unfolded:
        rows = sorted(row for row in focus.rows if row < step.rows)
        lanes = in_groups(history, focus.lanes, rows[-1])
        return Grid(history, step, viewport, lanes, f"▸ {focus.folded or 'Unfold'}", rows)

    last = _last_row_in_view(history, step, viewport)
    if history.others:
        own = list(history.unfolded[(min(last, step.event) if step.event >= 0 else last) + 1])
        if 0 <= selected < len(step.devices) and selected not in own:
            own.append(selected)
        lanes = [*in_groups(history, own, last), OTHERS]
    else:
        lanes = in_groups(history, range(len(step.devices)), last)
    return Grid(history, step, viewport, lanes, "◂ Back to the failure" if focus else "")


def _last_row_in_view(history: EventIndex, step: Step, viewport: Viewport) -> int:
    """Return about the last row in view. It decides the lanes, and thus the room for names."""
    if viewport.first is None:
        return step.rows - 1
    axis = ScrollingAxis(history, step.rows, (0, viewport.width), viewport.zoom, viewport.first)
    return axis.rows_in(axis.columns[-1])[-1] if axis.columns else step.rows - 1


def in_groups(history: EventIndex, lanes: Iterable[int], row: int) -> list[int]:
    """Return lanes in the order that the last partition up to a row has given them."""
    order = lanes_at(history.partitions, row)
    return sorted(lanes, key=order.index) if order else list(lanes)


def _lane_names(
    history: EventIndex, devices: Sequence[DeviceView], lanes: Sequence[int], width: float
) -> list[str]:
    """Return what stands before lanes: names, or labels if a name would take too much room."""
    views = [devices[lane] for lane in lanes if lane != OTHERS]
    has_room = all(measure_text(view.name, True) <= 0.3 * width for view in views)
    names = []
    for view in views:
        name = view.name if has_room and view.name else view.label
        names.append(f"{name} (liar)" if "liar" in view.flags else name)
    if OTHERS in lanes:
        names.append(history.others[len(views) - len(history.unfolded[0])])
    return names
