"""Draws what surrounds the events of the space-time diagram: headings, lanes, names and the strip.

web/player/src/diagram_background.ts does the same for the HTML page.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from emulators.views.visualization.diagram.axis import ScrollingAxis
from emulators.views.visualization.diagram.geometry import clamp
from emulators.views.visualization.diagram.grid import FOLDED_LANE, HEADING_HEIGHT, Grid
from emulators.views.visualization.diagram.line_breaking import LABEL_LINE_HEIGHT
from emulators.views.visualization.diagram.visible import VisibleEvents
from emulators.views.visualization.drawing import Shape, get_device_color, measure_text
from emulators.views.visualization.history import Span, is_round
from emulators.views.visualization.partitions import draw_group_band
from emulators.views.visualization.shapes import Box, Point, flatten_points

_HIGHLIGHT_CORNER_RADIUS = 0.45
_HALO_RADIUS = 1.2

_HEADING_Y = HEADING_HEIGHT / 2
_MIN_HEADING_DISTANCE = 2
"""Of columns that are closer together than this, only some are considered for a heading."""
_MIN_HEADING_GAP = 0.5
_HEADING_EDGE_MARGIN = 0.1
_CLOCK_MARGIN = 0.5
_ELLIPSIS_WIDTH = 1.05

_LANE_WIDTH = 0.12
_FOLDED_LANE_WIDTH = 0.45
_PARTITION_LINE_WIDTH = 0.13
_CORNER_RADIUS = 0.35
_MAX_CRITICAL_SECTION_HEIGHT = 0.9
_MAX_PAUSE_HEIGHT = 1.6
_MIN_BAND_WIDTH = 0.1

_MIN_BUCKET_WIDTH = 0.25
"""The smallest width over which a dense diagram counts events."""
_COLUMN_END_WITHOUT_POINTS = 0.4
"""The fraction at the end of a column that has no points of devices."""
_MAX_DENSITY_HALF_HEIGHT = 1.2

_NAME_TO_LANE_GAP = 0.7
_NAME_FRAME_CORNER_RADIUS = 0.3

_STRIP_LEFT_PADDING = 0.6
_STRIP_TOP_PADDING = 0.2


def draw_highlight(visible: VisibleEvents, points: Mapping[int, Point]) -> Iterator[Shape]:
    """Yield the band behind the current round, or else a halo around the current event.

    A band says that its events happen at the same time, which is true only of a round. In a fitted
    diagram, it is only as wide as the current event.
    """
    grid = visible.grid
    if not grid.axis.is_in_view(visible.current_row):
        return
    column = visible.row_to_column(visible.current_row)
    if _find_round(visible, column) != visible.history.times[visible.current_row]:
        if visible.current_row in points:
            halo = Box.around(points[visible.current_row], 2 * _HALO_RADIUS, 2 * _HALO_RADIUS)
            yield Shape("box", (*halo, _HALO_RADIUS), fill="lit")
        return

    rows = [visible.current_row]
    if not grid.is_fitted:
        for row in set(visible.rows).intersection(visible.history.columns.rows_by_column[column]):
            event = visible.history.rows[row]
            if event.device is not None and event.kind != "lose":  # It is drawn on a lane.
                rows.append(row)
    xs = [grid.row_to_x(row) for row in rows]

    margin = clamp(0.2 * grid.axis.column_width, low=0.2, high=1.8)
    left = max(grid.left, min(xs) - margin)
    right = min(grid.width, max(xs) + margin)
    band = Box(left, HEADING_HEIGHT, right - left, grid.bottom - HEADING_HEIGHT)
    yield Shape("box", (*band, _HIGHLIGHT_CORNER_RADIUS), fill="lit")


def draw_strip(lines: Sequence[str], box: Box) -> Iterator[Shape]:
    """Yield a gray box with some lines of text in it, or nothing if there are no lines."""
    if lines:
        yield Shape("box", (*box, _CORNER_RADIUS), fill="line", opacity=0.55)
    x = box.x + _STRIP_LEFT_PADDING
    for index, line in enumerate(lines):
        center_y = box.y + _STRIP_TOP_PADDING + LABEL_LINE_HEIGHT * (index + 0.5)
        yield Shape("text", (x, center_y), ink="text", text=line)


# -- the headings of the columns


class _Heading(NamedTuple):
    """The heading of a column, with the x of its left and its right end."""

    left: float
    right: float
    column: int
    text: str

    @property
    def round_number(self) -> int:
        """The number in a heading such as ``round 7``."""
        return int(self.text.removeprefix("round "))

    def is_clear_of(self, other: _Heading) -> bool:
        is_before = self.right + _MIN_HEADING_GAP < other.left
        is_after = other.right + _MIN_HEADING_GAP < self.left
        return is_before or is_after


def draw_headings(visible: VisibleEvents) -> Iterator[Shape]:
    """Yield the round above each column that has room for it, and an asynchronous run's clock.

    Asynchronous columns show only an order, so no time would be true of all their events.
    The current round comes first, so it always has room.
    """
    grid = visible.grid
    if grid.strip and grid.strip_box.y < HEADING_HEIGHT:
        return  # The strip has taken the place of the headings.
    right = grid.width
    if clock := _format_clock(visible):
        x = grid.width - _CLOCK_MARGIN
        right = x - measure_text(clock, bold=True) - _MIN_HEADING_GAP
        yield Shape("text", (x, _HEADING_Y), "text", text=clock, bold=True, anchor="end")

    stride = 1 if grid.is_fitted else math.ceil(_MIN_HEADING_DISTANCE / grid.axis.column_width)
    columns = list(grid.axis.columns[::stride])
    current_column = None
    if grid.axis.is_in_view(visible.current_row):
        current_column = visible.row_to_column(visible.current_row)
        columns.insert(0, current_column)

    headings: list[_Heading] = []
    for column in columns:
        text = _find_round(visible, column)
        if text is None:
            continue
        is_current = column == current_column and text == visible.history.times[visible.current_row]
        half_width = measure_text(text, is_current) / 2
        x = _find_heading_x(visible, column)
        is_scrolled_away = x < grid.left and column != current_column
        if is_scrolled_away or x > right or 2 * half_width > right:
            continue

        min_x = half_width + _HEADING_EDGE_MARGIN
        max_x = right - half_width - _HEADING_EDGE_MARGIN
        x = clamp(x, min_x, max_x)
        heading = _Heading(x - half_width, x + half_width, column, text)
        if all(heading.is_clear_of(other) for other in headings):
            headings.append(heading)
            color = "text" if is_current else "muted"
            yield Shape("text", (x, _HEADING_Y), color, text=text, bold=is_current, anchor="middle")
    yield from _draw_skipped_rounds(headings)


def _format_clock(visible: VisibleEvents) -> str | None:
    """Return the time of the step's last event, or None if the run goes in rounds."""
    step = visible.step
    time = visible.history.times[step.rows - 1] if step.rows else ""
    if not time or is_round(time):
        return None
    clock = f"end: {time}" if step.is_end else f"now: {time}"
    # While later events are out of view, the clock must not seem to head the column below it.
    is_behind = visible.newest_column < visible.row_to_column(step.rows - 1)
    return f"{clock} →" if is_behind else clock


def _find_round(visible: VisibleEvents, column: int) -> str | None:
    """Return a text such as ``round 7`` for a column, or None if it is not that of a round."""
    history = visible.history
    # Only events of the network, such as a partition, can precede a round in its column. A swap of
    # the network before the first step takes the first round back.
    text = None
    for row in history.columns.rows_by_column[column]:
        if row >= visible.grid.axis.row_count or history.rows[row].device is not None:
            break
        if history.rows[row].kind == "round":
            text = history.times[row]
        elif history.rows[row].kind == "swap" and column == 0:
            text = None
    return text


def _find_heading_x(visible: VisibleEvents, column: int) -> float:
    """Return the x at which a column begins, or in a fitted diagram that of its first event."""
    grid = visible.grid
    if not grid.is_fitted:
        return grid.axis.position_to_x(column)
    rows = visible.history.columns.rows_by_column[column]
    return min(grid.row_to_x(row) for row in rows if grid.axis.is_in_view(row))


def _draw_skipped_rounds(headings: Sequence[_Heading]) -> Iterator[Shape]:
    for before, after in pairwise(sorted(headings)):
        has_skipped_rounds = after.round_number - before.round_number > after.column - before.column
        if has_skipped_rounds and after.left - before.right > _ELLIPSIS_WIDTH:
            x = (before.right + after.left) / 2
            yield Shape("text", (x, _HEADING_Y), "muted", text="…", anchor="middle")


# -- the lanes, their names, and the partitions between them


def draw_lane(visible: VisibleEvents, device: int) -> Iterator[Shape]:
    """Yield a lane with its critical sections and pauses. It is dotted after a crash or the end."""
    grid = visible.grid
    y = grid.lane_ys[device]
    is_selected = device == visible.choices.device and device != FOLDED_LANE
    color = get_device_color(device) if is_selected else "lane"

    solid_start = grid.left
    for span in visible.spans:
        if span.device != device:
            continue
        if span.kind == "inside":
            left, right = grid.measure_span(span)
            width = max(_MIN_BAND_WIDTH, right - left)
            height = min(_MAX_CRITICAL_SECTION_HEIGHT, grid.spacing / 2)
            box = Box(left, y - height / 2, width, height)
            yield Shape("box", (*box, _CORNER_RADIUS), fill="inside", opacity=0.45)
        elif span.kind == "paused":
            left, right = grid.measure_span(span)
            height = min(_MAX_PAUSE_HEIGHT, 0.75 * grid.spacing)
            box = Box(left, y - height / 2, max(_MIN_BAND_WIDTH, right - left), height)
            yield Shape("box", (*box, _CORNER_RADIUS), fill="muted", opacity=0.2)
        elif span.kind in ("crashed", "ended"):
            left, right = grid.measure_span(span)
            solid_end = max(solid_start, left)
            dot_color = "bad" if span.kind == "crashed" else color
            yield Shape("line", (solid_start, y, solid_end, y), color, width=_LANE_WIDTH)
            yield Shape("line", (left, y, right, y), dot_color, width=_LANE_WIDTH, dash="dotted")
            solid_start = max(solid_start, right)
    if solid_start < grid.width:
        line_width = _FOLDED_LANE_WIDTH if device == FOLDED_LANE else _LANE_WIDTH
        yield Shape("line", (solid_start, y, grid.width, y), color, width=line_width)


def draw_lane_names(grid: Grid, selected_device: int) -> Iterator[Shape]:
    """Yield the names of the lanes, skipping some if they would overlap. Frame the selected one."""
    stride = math.ceil(LABEL_LINE_HEIGHT / grid.spacing)
    for index in range(0, len(grid.names), stride):
        device = grid.lanes[index]
        y = grid.lane_ys[device]
        if device == selected_device and device != FOLDED_LANE:
            height = 1.5
            frame = Box(x=0.2, y=y - height / 2, width=grid.left - 0.6, height=height)
            yield Shape("box", (*frame, _NAME_FRAME_CORNER_RADIUS), ink="text")
        yield Shape(
            "text",
            (grid.left - _NAME_TO_LANE_GAP, y),
            "muted" if device == FOLDED_LANE else "text",
            text=grid.names[index],
            bold=device != FOLDED_LANE,
            anchor="end",
            size=grid.name_size,
        )


def draw_group_bands(grid: Grid, span: Span) -> Iterator[Shape]:
    """Yield a band behind each lane that is in a group of a partition."""
    left, right = grid.measure_span(span)
    group_indices = span.partition.group_indices
    for device, y in grid.lane_ys.items():
        if device in group_indices:
            yield draw_group_band(group_indices[device], left, right, y, grid.spacing)


def draw_partition(grid: Grid, span: Span) -> Iterator[Shape]:
    """Yield horizontal lines between a partition's groups, and a vertical one per cut link."""
    left, right = grid.measure_span(span)
    for y in grid.find_borders(span.partition):
        yield Shape("line", (left, y, right, y), "bad", width=_PARTITION_LINE_WIDTH, dash="dashed")

    begins_in_view = left > grid.left
    for first_device, second_device in span.partition.cuts:
        if begins_in_view and first_device in grid.lanes and second_device in grid.lanes:
            ends = (left, grid.lane_ys[first_device], left, grid.lane_ys[second_device])
            yield Shape("line", ends, "bad", width=_PARTITION_LINE_WIDTH, dash="dashed")


# -- the bands that replace the events of a dense diagram


class _DensitySample(NamedTuple):
    """The number of events on each lane around some x."""

    x: float
    counts: Counter[int | None]


def draw_densities(visible: VisibleEvents, axis: ScrollingAxis) -> Iterator[Shape]:
    """Yield a band along each lane whose thickness shows how many events there are."""
    grid = visible.grid
    samples = list(_sample_densities(visible, axis))
    all_counts = [sample.counts[device] for sample in samples for device in grid.lanes]
    max_count = max([1, *all_counts])
    max_half_height = min(_MAX_DENSITY_HALF_HEIGHT, 0.36 * grid.spacing)

    for device, y in grid.lane_ys.items():
        upper_edge = []
        lower_edge = []
        for x, counts in samples:
            half_height = max_half_height * counts[device] / max_count
            upper_edge.append(Point(x, y - half_height))
            lower_edge.append(Point(x, y + half_height))
        outline = flatten_points(upper_edge + lower_edge[::-1])
        yield Shape("polygon", outline, fill=get_device_color(device), opacity=0.4)


def _sample_densities(visible: VisibleEvents, axis: ScrollingAxis) -> Iterator[_DensitySample]:
    """Divide the columns in view into buckets, and yield the event counts from left to right."""
    grid = visible.grid
    bucket_size = math.ceil(_MIN_BUCKET_WIDTH / axis.column_width)
    # Buckets begin at multiples of their size, so that they stay the same when the view scrolls.
    first_column = axis.columns[0] // bucket_size * bucket_size
    end_column = axis.columns[-1] + 1
    for start in range(first_column, end_column, bucket_size):
        stop = min(end_column, start + bucket_size)
        counts = _count_events_by_lane(visible, axis, range(start, stop))
        # A single column is sampled where its points begin and end, and a larger bucket in its
        # middle.
        if bucket_size == 1:
            positions = [start, stop - _COLUMN_END_WITHOUT_POINTS]
        else:
            positions = [(start + stop) / 2]
        for position in positions:
            x = clamp(axis.position_to_x(position), grid.left, grid.width)
            yield _DensitySample(x, counts)


def _count_events_by_lane(
    visible: VisibleEvents, axis: ScrollingAxis, columns: range
) -> Counter[int | None]:
    """Return roughly how many events each lane has in some adjacent columns."""
    # Counting the rows from one column's first to another's is much faster than collecting them,
    # and differs only by the few that have joined an older column.
    layout = visible.history.columns
    start_row = layout.get_first_row(columns.start)
    if columns.stop < axis.column_count:
        end_row = layout.get_first_row(columns.stop)
    else:
        end_row = axis.row_count
    events = visible.history.rows[start_row:end_row]
    counts = Counter([event.device for event in events])

    device_event_count = counts.total() - counts[None]
    unfolded_event_count = sum(counts[device] for device in visible.grid.lanes)
    counts[FOLDED_LANE] = device_event_count - unfolded_event_count
    return counts
