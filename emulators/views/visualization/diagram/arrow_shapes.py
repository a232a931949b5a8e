"""Draws the arrows that `arrows` has laid out, and keeps labels away from their heads.

web/player/src/diagram_arrow_shapes.ts does the same for the HTML page.
"""

from __future__ import annotations

from collections.abc import Sequence
from operator import attrgetter
from typing import NamedTuple

from emulators.views.visualization.causes import FUTURE, PAST
from emulators.views.visualization.diagram.arrows import (
    CURRENT,
    DECISIVE,
    LOSS_CROSS_HALF_SIZE,
    MAX_UNCROWDED_ARROWS,
    OFFENDING,
    OLDEST_OPACITY,
    ORDINARY,
    UNDELIVERED_FATES,
    ArrowLine,
)
from emulators.views.visualization.diagram.geometry import draw_cross
from emulators.views.visualization.diagram.labels import LabelPlacer
from emulators.views.visualization.diagram.visible import VisibleEvents
from emulators.views.visualization.drawing import Shape
from emulators.views.visualization.history import IN_TRANSIT, RECEIVED
from emulators.views.visualization.shapes import Box, Point

_LINE_WIDTH_BY_WEIGHT = {ORDINARY: 0.1, OFFENDING: 0.17, CURRENT: 0.26, DECISIVE: 0.3}
_HAIRLINE_WIDTH = 0.05
_MAX_ARROWS_WITH_HEADS = 110
"""Among more arrows than this, the heads of the received ones would only merge into blots."""

_HEAD_HALF_WIDTH_PER_LENGTH = 0.4


class _Pen(NamedTuple):
    color: str
    width: float
    dash: str
    opacity: float


def draw_arrows(
    visible: VisibleEvents, lines: Sequence[ArrowLine], labels: LabelPlacer
) -> tuple[list[Shape], list[Shape]]:
    """Return the shapes of the mesh and those of the arrows in front of it.

    In a crowded diagram, ordinary arrows are hairlines, which are calmer and quicker to paint. The
    mesh consists of the received ones among them. Heavier arrows are in front of lighter ones.
    """
    # Of arrows that coincide only one is drawn, because together they would look darker.
    distinct_lines = {
        (line.tail, line.tip, line.rise, line.fate, line.relation, line.weight): line
        for line in lines
    }
    is_crowded = len(distinct_lines) > MAX_UNCROWDED_ARROWS and not visible.grid.is_fitted
    mesh_lines = []
    foreground = []
    for line in sorted(distinct_lines.values(), key=attrgetter("weight")):
        is_hairline = is_crowded and line.weight == ORDINARY and line.relation not in (PAST, FUTURE)
        if is_hairline and line.fate == RECEIVED:
            mesh_lines.append(line)
        else:
            foreground += _draw_arrow(visible, line, labels, is_hairline)

    with_heads = len(distinct_lines) <= _MAX_ARROWS_WITH_HEADS
    return _draw_mesh(visible, mesh_lines, labels, with_heads), foreground


def _draw_mesh(
    visible: VisibleEvents, lines: Sequence[ArrowLine], labels: LabelPlacer, with_heads: bool
) -> list[Shape]:
    """Return hairlines for received messages, in the order of their receipts.

    In that order, a step mostly just appends shapes, so a painter can reuse what it has painted.
    """
    shapes = []
    for line in sorted(lines, key=attrgetter("arrow.end")):
        # An arc is always drawn in full. A straight arrow without its head is a plain line.
        if with_heads or line.rise:
            shapes += _draw_arrow(visible, line, labels, is_hairline=True)
        else:
            ends = (*line.tail, *line.tip)
            shaft = Shape("line", ends, line.color, width=_HAIRLINE_WIDTH, opacity=line.opacity)
            shapes.append(shaft)
    return shapes


def _draw_arrow(
    visible: VisibleEvents, line: ArrowLine, labels: LabelPlacer, is_hairline: bool
) -> list[Shape]:
    """Return the shaft of an arrow and what is at its tip: a head, or a cross if it is lost."""
    pen = _choose_pen(line, is_hairline)
    tip_shapes = []
    shaft_end = line.tip
    if line.has_tip and line.fate in UNDELIVERED_FATES:
        tip_shapes = draw_cross(line.tip, LOSS_CROSS_HALF_SIZE, pen.color, pen.opacity)
        cross_size = 2 * LOSS_CROSS_HALF_SIZE
        labels.occupied_boxes.append(Box.around(line.tip, cross_size, cross_size))
    elif line.has_tip:
        is_in_transit = line.fate == IN_TRANSIT
        apex, shaft_end = _locate_head(line, visible.marker_radius, pen.width)
        tip_shapes.append(_draw_head(apex, shaft_end, pen, labels, is_hollow=is_in_transit))
        if is_in_transit and line.arrow.message == visible.choices.message:
            # The head of the selected message gets a ring.
            center = line.tip.interpolate(shaft_end, 0.6)
            radius = 0.75
            tip_shapes.append(Shape("disc", (*center, radius), ink="text", width=0.13))
            labels.occupied_boxes.append(Box.around(center, width=1.6, height=1.6))
    return _draw_shaft(line, shaft_end, pen) + tip_shapes


def _choose_pen(line: ArrowLine, is_hairline: bool) -> _Pen:
    """Return how an arrow is stroked. A message in transit is dashed, or faint as a hairline."""
    is_in_transit = line.fate == IN_TRANSIT
    if is_hairline:
        opacity = min(line.opacity, OLDEST_OPACITY) if is_in_transit else line.opacity
        return _Pen(line.color, _HAIRLINE_WIDTH, dash="", opacity=opacity)

    weight = line.weight
    if line.relation in (PAST, FUTURE):
        weight = max(weight, OFFENDING)
    dash = "dashed" if is_in_transit else ""
    return _Pen(line.color, _LINE_WIDTH_BY_WEIGHT[weight], dash, line.opacity)


def _locate_head(line: ArrowLine, marker_radius: float, line_width: float) -> tuple[Point, Point]:
    """Return the apex of an arrowhead and the middle of its base. It stops at the marker."""
    approach = _find_control_point(line) if line.rise else line.tail
    gap = 0.0 if line.fate == IN_TRANSIT else marker_radius
    if line.weight == DECISIVE:
        gap += 0.3  # The event that completes a failure has a larger marker.
    length = 1.4 * marker_radius + 1.8 * line_width
    apex = line.tip.move_towards(approach, gap)
    base = apex.move_towards(approach, length)
    return apex, base


def _draw_head(apex: Point, base: Point, pen: _Pen, labels: LabelPlacer, is_hollow: bool) -> Shape:
    """Return the triangle of an arrowhead, and keep labels away from it."""
    # This vector is perpendicular to the arrow, and leads from `base` to a corner.
    side_x = _HEAD_HALF_WIDTH_PER_LENGTH * (apex.y - base.y)
    side_y = _HEAD_HALF_WIDTH_PER_LENGTH * (base.x - apex.x)
    corners = (apex.x, apex.y, base.x + side_x, base.y + side_y, base.x - side_x, base.y - side_y)
    labels.occupied_boxes.append(_compute_bounding_box(corners))
    if not is_hollow:
        return Shape("polygon", corners, fill=pen.color, opacity=pen.opacity)
    outline_width = min(pen.width, _LINE_WIDTH_BY_WEIGHT[ORDINARY])
    return Shape(
        "polygon", corners, ink=pen.color, fill="surface", width=outline_width, opacity=pen.opacity
    )


def _compute_bounding_box(coordinates: Sequence[float]) -> Box:
    """Return the smallest box around some points, which are given as alternating x and y."""
    xs = coordinates[::2]
    ys = coordinates[1::2]
    left = min(xs)
    top = min(ys)
    return Box(left, top, max(xs) - left, max(ys) - top)


def _draw_shaft(line: ArrowLine, end: Point, pen: _Pen) -> list[Shape]:
    """Return the shaft of an arrow up to `end`, or nothing if the head leaves no room for it."""
    if line.rise:
        curve = (*line.tail, *_find_control_point(line), *end)
        return [
            Shape("curve", curve, pen.color, width=pen.width, dash=pen.dash, opacity=pen.opacity)
        ]
    if end.x <= line.tail.x:
        return []
    ends = (*line.tail, *end)
    return [Shape("line", ends, pen.color, width=pen.width, dash=pen.dash, opacity=pen.opacity)]


def _find_control_point(line: ArrowLine) -> Point:
    top = line.middle
    return Point(top.x, top.y - line.rise)
