"""Draws the events of the space-time diagram: their markers, operation bars and snapshot cuts.

While causality is shown, a marker's shape gives its relation to the selected event. Events in its
past point to the left, those in its future point to the right, and concurrent ones are faint and
hollow. web/player/src/diagram_events.ts does the same for the HTML page.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from itertools import pairwise
from typing import NamedTuple

from emulators.engine.scenarios.fault_kinds import NETWORK_FAULT_EVENTS
from emulators.views.visualization.causes import (
    CONCURRENT,
    DEVICE_ACTION_KINDS,
    FUTURE,
    PAST,
    SELECTED,
)
from emulators.views.visualization.description import EventRow
from emulators.views.visualization.diagram.arrows import ArrowLine
from emulators.views.visualization.diagram.axis import find_answer
from emulators.views.visualization.diagram.geometry import clamp, draw_cross, interpolate_at_x
from emulators.views.visualization.diagram.grid import HEADING_HEIGHT, Grid
from emulators.views.visualization.diagram.labels import LabelPlacer, Obstacle
from emulators.views.visualization.diagram.visible import VisibleEvents
from emulators.views.visualization.drawing import Shape, get_device_color
from emulators.views.visualization.history import ON_ARROW_KINDS, Span
from emulators.views.visualization.shapes import Box, Point

Cuts = dict[str, list[Point]]
"""By the name of a snapshot, the points at which devices recorded their states, from the top."""

KINDS_WITHOUT_MARKER = frozenset({"lose", "pick", "partition", "heal", "invoke", "respond", "cut"})
"""Events that an arrow, a bar or the background already shows."""
ERROR_KINDS = frozenset({"fail", "undeliverable", "corrupt"})
_TICK_MARK_KINDS = frozenset({"ask", "enter", "leave", "end"})

_NETWORK_EVENT_Y = HEADING_HEIGHT + 1.0
"""This is low enough for a halo to stay clear of the clock."""
_DISTANCE_ALONG_ARROW = 1.0
"""How far the fault of a message in transit stays from the ends of its arrow."""

# The sizes of markers, as multiples of the usual radius.
_CROSS_SCALE = 1.4
_TRIANGLE_SCALE = 1.4
_TICK_MARK_SCALE = 1.5
_CONCURRENT_SCALE = 0.8
_CURRENT_SCALE = 1.15
_MINOR_SCALE = 0.6

_MIN_BAR_WIDTH = 0.2
_BAR_CORNER_RADIUS = 0.3
_BAR_OUTLINE_WIDTH = 0.13
_WRONG_BAR_OUTLINE_WIDTH = 0.25

_CUT_STROKE_WIDTH = 0.25
_MAX_CUT_STROKE_HALF_HEIGHT = 0.9


# -- where the events are


def locate_events(visible: VisibleEvents, lines: Sequence[ArrowLine]) -> dict[int, Point]:
    """Return the point of each visible event that has one, by row. Events may share a point."""
    line_by_message = {line.arrow.message: line for line in lines}
    events = visible.history.rows
    points = {}
    for row in visible.rows:
        event = events[row]
        if event.kind == "send":
            point = visible.locate_event(row, event.device, peer=event.destination)
        elif event.kind == "receive":
            point = visible.locate_event(row, event.device, peer=event.source)
        else:
            point = _locate_other_event(visible, row, line_by_message.get(event.message))
        if point is not None:
            points[row] = point
    return points


def _locate_other_event(visible: VisibleEvents, row: int, line: ArrowLine | None) -> Point | None:
    """Return the point of an event that is neither a send nor a receipt, if it has one.

    `line` is the arrow of the message that the event is about, if that is drawn.
    """
    event = visible.history.rows[row]
    if event.kind == "lose":
        return None if line is None else line.tip
    if event.kind in ON_ARROW_KINDS:
        if line is None:
            return visible.locate_event(row, event.source, peer=event.destination)
        return _locate_on_arrow(line, visible.grid.row_to_x(row))
    if event.kind in NETWORK_FAULT_EVENTS:
        return _locate_network_change(visible, row)
    if event.device is not None:
        return visible.locate_event(row, event.device, peer=event.destination)
    if event.begins_step:
        return Point(visible.grid.row_to_x(row), _NETWORK_EVENT_Y)
    return None


def _locate_on_arrow(line: ArrowLine, x: float) -> Point:
    """Return the point of an arrow that is nearest to an x, but clear of the arrow's ends."""
    length = max(math.dist(line.tail, line.tip), 2 * _DISTANCE_ALONG_ARROW)
    margin = _DISTANCE_ALONG_ARROW / length
    width = line.tip.x - line.tail.x
    share = (x - line.tail.x) / width if width > 0 else 0
    return line.locate(clamp(share, margin, 1 - margin))


def _locate_network_change(visible: VisibleEvents, row: int) -> Point:
    """Return the point of a change of the links. That of a partition is level with its name."""
    grid = visible.grid
    x = grid.row_to_x(row)
    for span in visible.partitions:
        if row in (span.start, span.end):
            return Point(x, grid.find_partition_name_y(span.partition))
    return Point(x, _NETWORK_EVENT_Y)


def group_rows_by_point(points: dict[int, Point]) -> dict[Point, list[int]]:
    """Invert a mapping from rows to points."""
    rows_by_point: dict[Point, list[int]] = {}
    for row, point in points.items():
        rows_by_point.setdefault(point, []).append(row)
    return rows_by_point


# -- markers


class _Marker(NamedTuple):
    """The shapes at a point, and how far from that point labels have to stay."""

    shapes: Sequence[Shape]
    clearance: float


_NO_MARKER = _Marker(shapes=(), clearance=0.0)


def draw_point(
    visible: VisibleEvents, point: Point, rows: Sequence[int], labels: LabelPlacer
) -> list[Shape]:
    """Return the marker for the events that share a point, and keep labels away from it.

    The marker gets a ring if one of the events is selected, or has a part in the failure.
    """
    focus = visible.focus
    events = visible.history.rows
    # An operation's bar already shows that it is wrong.
    blamable_rows = {row for row in rows if events[row].kind not in ("invoke", "respond")}
    if focus.decisive in blamable_rows:
        radius = 0.6
        circle = Shape("disc", (*point, radius), ink="bad", fill="surface", width=0.17)
        cross = draw_cross(point, half_size=0.25, color="bad")
        marker = _Marker([circle, *cross], clearance=0.68)
    else:
        marker = _draw_marker(visible, point, rows)
    shapes = list(marker.shapes)
    clearance = marker.clearance

    is_selected = SELECTED in visible.find_relations(rows)
    is_offending = focus.decisive not in rows and not blamable_rows.isdisjoint(focus.guilty)
    if is_selected or is_offending:
        ring_radius = visible.marker_radius + 0.28
        ring_color = "text" if is_selected else "bad"
        shapes.append(Shape("disc", (*point, ring_radius), ring_color, width=0.13))
        clearance = max(clearance, ring_radius + 0.07)  # The ring's line has a width too.

    if shapes:
        labels.occupied_boxes.append(Box.around(point, 2 * clearance, 2 * clearance))
    return shapes


def _draw_marker(visible: VisibleEvents, point: Point, rows: Sequence[int]) -> _Marker:
    """Return the marker for the most significant of the events that share a point."""
    all_events = (visible.history.rows[row] for row in rows)
    events = [event for event in all_events if event.kind not in KINDS_WITHOUT_MARKER]
    if not events:
        return _NO_MARKER
    radius = visible.marker_radius
    kinds = {event.kind for event in events}
    if "crash" in kinds:
        half_size = _CROSS_SCALE * radius
        return _Marker(draw_cross(point, half_size, "bad"), half_size)
    if kinds == {"idle"}:
        # A pause sign only makes sense beside the headline that explains it.
        return _draw_pause_sign(point) if visible.current_row in rows else _NO_MARKER
    # The ring of a user's action would read as "concurrent" while causality is shown.
    actions = [event for event in events if event.by_person and event.kind in DEVICE_ACTION_KINDS]
    if actions and visible.choices.relation is None:
        disc = Shape("disc", (*point, radius + 0.1), ink="text", fill="lit", width=0.15)
        return _Marker([disc], clearance=radius + 0.18)
    return _draw_colored_marker(visible, point, events)


def _draw_pause_sign(point: Point) -> _Marker:
    """Return two vertical bars, for a live run that is waiting."""
    top = point.y - 0.3
    bottom = point.y + 0.3
    xs = (point.x - 0.14, point.x + 0.14)
    bars = [Shape("line", (x, top, x, bottom), "muted", width=0.14) for x in xs]
    return _Marker(bars, clearance=0.35)


def _draw_colored_marker(
    visible: VisibleEvents, point: Point, events: Sequence[EventRow]
) -> _Marker:
    """Return a marker in its device's color, shaped by causal relation or else by kind of event."""
    x, y = point
    radius = visible.marker_radius
    rows = [event.row for event in events]
    kinds = {event.kind for event in events}
    is_on_arrow = kinds <= ON_ARROW_KINDS
    device = events[0].source if is_on_arrow else events[0].device
    color = "bad" if kinds & ERROR_KINDS else get_device_color(device)

    relations = visible.find_relations(rows)
    is_selected = SELECTED in relations
    if not is_selected and relations & {PAST, FUTURE, CONCURRENT}:
        return _draw_causal_marker(point, radius, color, relations)
    if is_on_arrow:
        diamond = (x, y - radius, x + radius, y, x, y + radius, x - radius, y)
        return _Marker([Shape("polygon", diamond, ink=color, fill=color)], radius)
    if kinds <= _TICK_MARK_KINDS:
        half_height = _TICK_MARK_SCALE * radius
        tick_mark = Shape("line", (x, y - half_height, x, y + half_height), color)
        return _Marker([tick_mark], half_height)

    sends = [event for event in events if event.kind == "send"]
    is_broadcast = len(sends) > 1
    if visible.current_row in rows:
        radius *= _CURRENT_SCALE
    elif not is_broadcast and not is_selected:
        radius *= _MINOR_SCALE
    return _Marker([Shape("disc", (x, y, radius), fill=color)], radius)


def _draw_causal_marker(point: Point, radius: float, color: str, relations: set[str]) -> _Marker:
    """Return a triangle that points to the past or the future, or a hollow disc if concurrent."""
    x, y = point
    if relations.isdisjoint({PAST, FUTURE}):
        disc_radius = _CONCURRENT_SCALE * radius
        disc = Shape("disc", (x, y, disc_radius), ink=color, fill="surface", opacity=0.5)
        return _Marker([disc], disc_radius)
    half_size = _TRIANGLE_SCALE * radius
    offset = -half_size if PAST in relations else half_size
    triangle = (x + offset, y, x - offset, y - offset, x - offset, y + offset)
    return _Marker([Shape("polygon", triangle, fill=color)], half_size)


# -- the bars of operations


class OperationBar(NamedTuple):
    """The bar that shows an operation of a client."""

    span: Span
    box: Box
    answer: str | None
    """The result, which may be empty, or None while the operation is unfinished."""
    is_wrong: bool
    is_filled: bool

    @property
    def rows(self) -> tuple[int, ...]:
        """The row of the call, and the row of the answer if there is one."""
        if self.answer is None or self.span.end is None:
            return (self.span.start,)
        return self.span.start, self.span.end

    @property
    def color(self) -> str:
        """The color of the outline."""
        return "bad" if self.is_wrong else get_device_color(self.span.device)


def lay_out_bars(visible: VisibleEvents) -> list[OperationBar]:
    """Return the bars of the visible operations. A dense diagram has none."""
    if visible.grid.axis.is_dense:
        return []
    return [_lay_out_bar(visible, span) for span in visible.spans if span.kind == "operation"]


def _lay_out_bar(visible: VisibleEvents, operation: Span) -> OperationBar:
    """Return an operation's bar. It is filled if it stands out and has no result to show."""
    grid = visible.grid
    left, right = grid.measure_span(operation)
    half_height = visible.compute_bar_half_height(operation)
    top = grid.get_lane_y(operation.device) - half_height
    box = Box(left, top, max(_MIN_BAR_WIDTH, right - left), 2 * half_height)

    answer = find_answer(visible.history, operation, grid.axis.row_count)
    answer_row = None if answer is None else operation.end
    is_wrong = visible.focus.decisive in (operation.start, answer_row)
    is_current = visible.current_row in (operation.start, operation.end)
    stands_out = is_current or visible.is_prominent(operation)
    is_filled = stands_out and not answer and not is_wrong
    return OperationBar(operation, box, answer, is_wrong, is_filled)


def index_bars_by_row(bars: Iterable[OperationBar]) -> dict[int, OperationBar]:
    """Map the row of each call and of each answer to the bar of its operation."""
    return {row: bar for bar in bars for row in bar.rows}


def draw_bar(bar: OperationBar) -> Shape:
    """Return the outline of an operation. Its right end is pointed while it is unfinished."""
    box = bar.box
    fill = bar.color if bar.is_filled else "surface"
    line_width = _WRONG_BAR_OUTLINE_WIDTH if bar.is_wrong else _BAR_OUTLINE_WIDTH
    if bar.answer is not None:
        return Shape("box", (*box, _BAR_CORNER_RADIUS), bar.color, fill, width=line_width)

    left = box.x
    top = box.y
    tip_x = left + box.width
    bottom = top + box.height
    tip_y = (top + bottom) / 2
    taper_x = max(left, tip_x - box.height / 2)
    corners = (left, top, taper_x, top, tip_x, tip_y, taper_x, bottom, left, bottom)
    return Shape("polygon", corners, bar.color, fill, width=line_width)


# -- the cuts of snapshots


def locate_cuts(visible: VisibleEvents) -> Cuts:
    """Return where the devices have recorded their states for each snapshot so far."""
    grid = visible.grid
    axis = grid.axis
    if axis.is_dense:
        return {}
    cuts: Cuts = {}
    for span in visible.history.cuts:
        # A scrolling diagram also needs the points outside the view, for the lines to them.
        is_shown = axis.is_in_view(span.start) if grid.is_fitted else span.start < axis.row_count
        if is_shown and span.device in grid.lanes:
            point = Point(grid.row_to_x(span.start), grid.get_lane_y(span.device))
            cuts.setdefault(span.text, []).append(point)
    for points in cuts.values():
        points.sort(key=lambda point: point.y)
    return cuts


def draw_cut(grid: Grid, points: Sequence[Point], labels: LabelPlacer) -> list[Shape]:
    """Return a stroke through each point of a snapshot, and dashed lines that join the strokes."""
    half_height = min(_MAX_CUT_STROKE_HALF_HEIGHT, 0.3 * grid.spacing)
    shapes = []
    for upper, lower in pairwise(points):
        ends = [Point(upper.x, upper.y + half_height), Point(lower.x, lower.y - half_height)]
        left, right = sorted(ends)
        if right.x <= grid.left or left.x >= grid.width:
            continue
        if left.x < grid.left:
            left = interpolate_at_x(left, right, grid.left)
        shapes.append(Shape("line", (*left, *right), "inside", width=0.14, dash="dashed"))
        labels.obstacles.append(Obstacle(left, right))

    for point in points:
        if grid.left <= point.x <= grid.width:
            stroke = (point.x, point.y - half_height, point.x, point.y + half_height)
            shapes.append(Shape("line", stroke, "inside", width=_CUT_STROKE_WIDTH))
            labels.occupied_boxes.append(Box.around(point, _CUT_STROKE_WIDTH, 2 * half_height))
    return shapes
