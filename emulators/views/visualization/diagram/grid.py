"""The grid of the space-time diagram: which lanes it has, where they are, and its time axis.

web/player/src/diagram_grid.ts does the same for the HTML page.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from emulators.support.base.phrases import plural
from emulators.views.visualization.columns import position_to_column
from emulators.views.visualization.description import NOBODY, DeviceView, Focus, Step
from emulators.views.visualization.diagram.axis import (
    MIN_LABELED_COLUMN_WIDTH,
    Extent,
    FittedAxis,
    ScrollingAxis,
)
from emulators.views.visualization.diagram.line_breaking import LABEL_LINE_HEIGHT, wrap_lines
from emulators.views.visualization.drawing import measure_text
from emulators.views.visualization.history import EventIndex, Span
from emulators.views.visualization.partitions import Partition
from emulators.views.visualization.shapes import Box

FOLDED_LANE = NOBODY
"""Takes the place of a device's index for the lane that the uninvolved devices of a crowd share."""
HEADING_HEIGHT = 1.7
"""The height of the column headings at the top."""

_MAX_LANE_MARGIN = 2.0
"""The space for labels above the first lane and below the last one."""
_MIN_LANE_SPACING = 0.1
_MAX_LANE_SPACING = 7.0
_MAX_SPACING_OF_TWO_LANES = 12.0
"""All labels of a run with two devices have to share one gap."""
_BOTTOM_MARGIN = 0.2

_NAME_MARGIN = 1.3
_MAX_NAME_SHARE = 0.3
"""The share of the diagram's width that the name of a lane may take."""
_MAX_SHORT_NAME_WIDTH = 2
_MIN_SPACING_FOR_LARGE_NAMES = 2

_STRIP_SIDE_MARGIN = 0.4
_STRIP_TEXT_MARGIN = 1
_GAP_ABOVE_STRIP = 0.25
_RAISED_STRIP_TOP = 0.05
_STRIP_PADDING = 0.4
"""How much higher the strip's box is than its text."""
_STRIP_EXTRA_HEIGHT = 1
"""How much more height the strip takes from the lanes than its text has."""
_MIN_GAP_BELOW_LAST_LANE = 0.4

_PARTITION_NAME_ABOVE_BOTTOM = 0.7
_OPEN_SPAN_OVERHANG = 2
"""How far an unfinished operation or critical section reaches beyond the latest event."""
_LASTING_SPAN_KINDS = frozenset({"ended", "crashed", "paused", "partition"})
"""The spans that reach to the right edge until an event ends them."""


class Viewport(NamedTuple):
    """The size of a diagram, and which part of a run it shows."""

    width: float
    height: float
    first: float | None = None
    """The first column in view. None makes the diagram follow the run."""
    zoom: float = 1.0
    is_unfolded: bool = False
    """Whether to show all events at a failure even if its causes then do not fit into view."""
    lane_ys: Mapping[int, float] | None = None
    """The y of each device's row in a table beside the diagram. If all devices have one, the lanes
    continue those rows and have no names."""


class Grid:
    """The coordinate system of a diagram.

    `lanes` lists the devices from top to bottom, and `spacing` is the distance between their lanes.
    The lanes run from `left` to `width`, with their `names` before them. `strip` has the lines of a
    note that is drawn in `strip_box`, usually below `bottom`.

    The `axis` scrolls over the events up to the step. If `fitted_rows` are given, it shows only
    those instead, stretched to the full width, and the grid `is_fitted`.
    """

    def __init__(
        self,
        history: EventIndex,
        step: Step,
        viewport: Viewport,
        lanes: Sequence[int],
        strip: str = "",
        fitted_rows: Sequence[int] | None = None,
    ) -> None:
        self._positions = history.columns.positions
        self.width = viewport.width
        self.height = viewport.height
        self._put_strip_at_bottom(strip)

        table_ys = viewport.lane_ys or {}
        if step.devices and all(view.index in table_ys for view in step.devices):
            self.lanes = sorted(range(len(step.devices)), key=lambda device: table_ys[device])
            self.names: list[str] = []
            self.lane_ys = {device: table_ys[device] for device in self.lanes}
            # These lanes cannot move to make room for the strip.
            if self.strip and table_ys[self.lanes[-1]] + _MIN_GAP_BELOW_LAST_LANE > self.bottom:
                self._put_strip_over_headings(strip)
        else:
            self.lanes = list(lanes)
            self.names = _choose_lane_names(history, step.devices, lanes, self.width)
            self.lane_ys = self._spread_lanes()

        gaps = [lower - upper for upper, lower in pairwise(self.lane_ys.values())]
        self.spacing = max(_MIN_LANE_SPACING, min(gaps, default=_MAX_LANE_SPACING))
        self.name_size, self.left = _fit_lane_names(self.names, self.spacing)

        extent = Extent(self.left, self.width)
        self.is_fitted = fitted_rows is not None
        self.axis: ScrollingAxis | FittedAxis
        if fitted_rows is None:
            self.axis = ScrollingAxis(
                history, step.rows, extent, viewport.zoom, viewport.first, current_row=step.event
            )
        else:
            self.axis = FittedAxis(history, fitted_rows, extent)

    def _put_strip_at_bottom(self, text: str) -> None:
        """Wrap the text of the strip, and reserve room for it below the lanes."""
        self.strip = wrap_lines(text, self.width - 2 * _STRIP_TEXT_MARGIN, most=3)
        if self.strip:
            reserved_height = LABEL_LINE_HEIGHT * len(self.strip) + _STRIP_EXTRA_HEIGHT
        else:
            reserved_height = _BOTTOM_MARGIN
        self.bottom = self.height - reserved_height
        self.strip_box = self._compute_strip_box(top=self.bottom + _GAP_ABOVE_STRIP)

    def _put_strip_over_headings(self, text: str) -> None:
        """Shorten the strip to one line, and let it take the place of the column headings."""
        self.strip = wrap_lines(text, self.width - 2 * _STRIP_TEXT_MARGIN, most=1)
        self.bottom = self.height - _BOTTOM_MARGIN
        self.strip_box = self._compute_strip_box(top=_RAISED_STRIP_TOP)

    def _compute_strip_box(self, top: float) -> Box:
        width = self.width - 2 * _STRIP_SIDE_MARGIN
        height = LABEL_LINE_HEIGHT * len(self.strip) + _STRIP_PADDING
        return Box(_STRIP_SIDE_MARGIN, top, width, height)

    def _spread_lanes(self) -> dict[int, float]:
        height = max(0.1, self.bottom - HEADING_HEIGHT)
        gap_count = len(self.lanes) - 1
        # Neither of the two margins is larger than a gap between lanes.
        margin = min(_MAX_LANE_MARGIN, height / (gap_count + 2))
        max_spacing = _MAX_SPACING_OF_TWO_LANES if gap_count == 1 else _MAX_LANE_SPACING
        spacing = min(max_spacing, (height - 2 * margin) / max(1, gap_count))
        top = HEADING_HEIGHT + (height - spacing * gap_count) / 2
        return {device: top + index * spacing for index, device in enumerate(self.lanes)}

    def row_to_x(self, row: int) -> float:
        """Return the x of an event."""
        return self.axis.position_to_x(self._positions[row])

    def device_to_y(self, device: int | None) -> float | None:
        """Return the y of a device's own lane, or else of the folded lane, or else None."""
        if device is None:
            return None
        if device in self.lane_ys:
            return self.lane_ys[device]
        return self.lane_ys.get(FOLDED_LANE)

    def get_lane_y(self, device: int | None) -> float:
        """Return the y of a device's lane like `device_to_y`, but 0 if it has none."""
        y = self.device_to_y(device)
        return 0.0 if y is None else y

    def y_to_device(self, y: float) -> int:
        """Return the device whose own lane is at a height, or `NOBODY`."""
        for device, lane_y in self.lane_ys.items():
            if abs(lane_y - y) <= self.spacing / 2:
                return device
        return NOBODY

    def find_borders(self, partition: Partition) -> list[float]:
        """Return the y of each line that separates the groups of a partition, from the top."""
        sides = partition.group_indices
        grouped_lanes = [lane for lane in self.lanes if lane in sides]
        borders = []
        for upper, lower in pairwise(grouped_lanes):
            if sides[upper] != sides[lower]:
                # Lanes that are in no group may lie between the two.
                next_lane = self.lanes[self.lanes.index(upper) + 1]
                borders.append((self.lane_ys[upper] + self.lane_ys[next_lane]) / 2)
        return borders

    def find_partition_name_y(self, partition: Partition) -> float:
        """Return the y for a partition's name: on its first border, or else at a cut link."""
        if borders := self.find_borders(partition):
            return borders[0]
        for link in partition.cuts:
            if all(device in self.lane_ys for device in link):
                upper_y = min(self.lane_ys[device] for device in link)
                return upper_y + self.spacing / 2
        return self.bottom - _PARTITION_NAME_ABOVE_BOTTOM

    def measure_span(self, span: Span) -> Extent:
        """Return the horizontal extent of a span, clipped to the lanes."""
        axis = self.axis
        end_row = axis.find_end_row(span)
        if end_row < axis.row_count:
            end_x = self.row_to_x(end_row)
        elif span.kind in _LASTING_SPAN_KINDS:
            end_x = self.width
        else:
            end_x = axis.position_to_x(axis.find_latest_position()) + _OPEN_SPAN_OVERHANG
        left = min(self.width, max(self.left, self.row_to_x(span.start)))
        right = max(left, min(self.width, end_x))
        return Extent(left, right)


def _choose_lane_names(
    history: EventIndex, devices: Sequence[DeviceView], lanes: Sequence[int], width: float
) -> list[str]:
    """Return the name of each lane. If any name is too wide, all devices use short labels."""
    views = [devices[lane] for lane in lanes if lane != FOLDED_LANE]
    max_name_width = _MAX_NAME_SHARE * width
    all_names_fit = all(measure_text(view.name, bold=True) <= max_name_width for view in views)
    names = []
    for view in views:
        name = view.name if all_names_fit and view.name else view.label
        if "liar" in view.flags:
            name += " (liar)"
        names.append(name)
    if FOLDED_LANE in lanes:
        names.append(history.name_folded_lane(unfolded_count=len(views)))
    return names


def _fit_lane_names(names: Sequence[str], spacing: float) -> tuple[float, float]:
    """Return the font size for the names of the lanes, and the width that they need in it."""
    name_width = max((measure_text(name, bold=True) for name in names), default=0)
    can_be_large = spacing > _MIN_SPACING_FOR_LARGE_NAMES and name_width < _MAX_SHORT_NAME_WIDTH
    font_size = 1.3 if can_be_large else 1.0
    if not names:
        return font_size, 0.0
    return font_size, _NAME_MARGIN + font_size * name_width


# -- choosing the grid for a step


def find_failure_focus(step: Step) -> Focus | None:
    """Return the focus of a step's failure, if the diagram concentrates on it at this step."""
    if not step.is_focused or step.failure is None:
        return None
    focus = step.failure.focus
    if focus is not None and any(row < step.rows for row in focus.rows):
        return focus
    return None


def build_grid(history: EventIndex, step: Step, viewport: Viewport, selected: int = NOBODY) -> Grid:
    """Return the grid for a step. The `selected` device gets a lane of its own even in a crowd.

    A failure keeps the usual grid if its causes are in view. Otherwise the view goes back to the
    first cause, with narrower columns if necessary. Only as a last resort are other events folded.
    """
    focus = find_failure_focus(step)
    if history.is_crowd:
        devices = focus.lanes if focus else _select_unfolded_devices(history, step, viewport)
        if 0 <= selected < len(step.devices):
            devices = (*devices, selected)
        lanes = [*sorted(set(devices)), FOLDED_LANE]
    else:
        lanes = list(range(len(step.devices)))
    grid = Grid(history, step, viewport, lanes)
    if focus is None:
        return grid

    # Try to show all causes of the failure in columns that are still wide enough for labels.
    rows = sorted(row for row in focus.rows if row < step.rows)
    columns = [position_to_column(history.columns.positions[row]) for row in rows]
    first_cause = rows[columns.index(min(columns))]
    extent = Extent(grid.left, grid.width)
    usual_axis = ScrollingAxis(history, step.rows, extent, zoom=1, first_column=None)
    zoom = min(1, usual_axis.compute_zoom_to_fit(max(columns) - min(columns)))
    axis = ScrollingAxis(history, step.rows, extent, zoom, None, first_cause)
    if not axis.is_dense and axis.column_width >= MIN_LABELED_COLUMN_WIDTH:
        zoom *= viewport.zoom
        grid.axis = ScrollingAxis(history, step.rows, extent, zoom, viewport.first, first_cause)
        return grid

    # They do not fit, so the strip switches between the causes alone and all events.
    if viewport.is_unfolded:
        return Grid(history, step, viewport, lanes, strip="◂ Back to the failure")
    message_count = sum(arrow.start <= rows[-1] for arrow in history.arrows)
    folded_count = message_count - len(history.find_arrows(rows))
    hint = f"Folded: {plural(folded_count, 'message')}" if folded_count else "Unfold"
    return Grid(history, step, viewport, lanes, strip=f"▸ {hint}", fitted_rows=rows)


def _select_unfolded_devices(
    history: EventIndex, step: Step, viewport: Viewport
) -> tuple[int, ...]:
    """Return the devices of a crowd that were involved last, and so get lanes of their own."""
    last_row = step.rows - 1
    if viewport.first is not None:
        # The last row in view decides which lanes there are, and so how wide their names are.
        # It can therefore only be estimated, as if the names took no room.
        full_width = Extent(0, viewport.width)
        axis = ScrollingAxis(history, step.rows, full_width, viewport.zoom, viewport.first)
        if axis.columns:
            last_row = axis.list_column_rows(axis.columns[-1])[-1]
    if step.event >= 0:
        last_row = min(last_row, step.event)
    # The history has an entry for each number of events, starting with none.
    return history.unfolded_devices[last_row + 1]
