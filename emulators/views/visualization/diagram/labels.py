"""Places the labels of the space-time diagram: each takes the place where it hides the least.

A label stays at what it is about, or is left out. It never covers another label. Anything else that
it covers has a cost. `label_places` proposes the places, and `line_breaking` the ways to write the
text. web/player/src/diagram_labels.ts does the same for the HTML page.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from emulators.views.visualization.diagram.geometry import clamp
from emulators.views.visualization.diagram.label_places import PlaceFinder
from emulators.views.visualization.diagram.line_breaking import (
    LABEL_LINE_HEIGHT,
    list_wrappings,
    measure_lines,
)
from emulators.views.visualization.drawing import Shape, make_box, make_centered_text
from emulators.views.visualization.shapes import Box, Point

# What it costs to cover something. A label uses one of these as its `cost_limit`.
LINE_COST = 1
"""A lane, the border of a partition, or the cut of a snapshot."""
ARROW_COST = 4
BOLD_ARROW_COST = 20
MARKER_COST = 1000
"""An arrowhead, the marker of an event, or the bar of an operation."""
ESSENTIAL = math.inf

_PADDING = 0.2
"""The space to the left and to the right of a label's text."""
_VERTICAL_PADDING = 0.05
_CORNER_RADIUS = 0.3
_OUTLINE_WIDTH = 0.07
_CLEARANCE = 0.06
"""The smallest gap between a label and a marker or another label."""

_Edges = tuple[float, float, float, float]
"""The left, top, right and bottom of a rectangle. The search for a place is the hot path of a
frame, so it works with plain tuples."""


class LabelStyle(NamedTuple):
    """How a label looks. `ink` is the color of its text, and an empty color is transparent."""

    ink: str
    fill: str = "surface"
    outline: str = ""
    bold: bool = False
    is_one_line: bool = False


class LabelRequest(NamedTuple):
    """A text to write at one of some proposed places."""

    text: str
    style: LabelStyle
    places: PlaceFinder
    cost_limit: float = MARKER_COST
    """The label is left out unless it has a place that costs less than this."""
    container: Box | None = None
    """A box that the label has to lie inside, even if it is an occupied one."""


class Obstacle(NamedTuple):
    """A line from left to right, and the cost of covering it with a label."""

    tail: Point
    tip: Point
    cost: int = LINE_COST
    text: str | None = None
    """The message, if the line is an arrow. A label with that text covers it for free."""


class LabelPlacer:
    """Places labels within an area, one at a time, and collects their `shapes`.

    Before adding labels, fill `occupied_boxes` with the markers, and `obstacles` with the lines.
    """

    def __init__(self, area: Box) -> None:
        self.area = area
        self.occupied_boxes: list[Box] = []
        self.obstacles: list[Obstacle] = []
        self.shapes: list[Shape] = []
        self._label_boxes: list[Box] = []

    def add(self, label: LabelRequest) -> Box | None:
        """Write a label at the first of its cheapest places. Return its box, or None for no place.

        Only an essential label is written if its text is too long to be shown in full.
        """
        style = label.style
        best = None
        cost_limit = label.cost_limit
        max_width = self.area.width - 2 * _PADDING
        for lines in list_wrappings(label.text, max_width, style.bold, style.is_one_line):
            is_complete = " ".join(lines).split() == label.text.split()
            if cost_limit > 0 and (is_complete or label.cost_limit == ESSENTIAL):
                places = self._list_places(label, lines)
                if cheapest := self._find_cheapest(label, places, cost_limit):
                    cost_limit, edges = cheapest
                    best = edges, lines
        if best is None:
            return None
        (left, top, right, bottom), lines = best
        box = Box(left, top, right - left, bottom - top)
        self._label_boxes.append(box)
        self._draw_label(box, lines, style)
        return box

    def _list_places(self, label: LabelRequest, lines: Sequence[str]) -> list[_Edges]:
        """Return the proposed places for some lines of text, moved to lie within the area."""
        width = measure_lines(lines, label.style.bold) + 2 * _PADDING
        height = LABEL_LINE_HEIGHT * len(lines) + 2 * _VERTICAL_PADDING
        min_x, min_y, area_width, area_height = self.area
        if height > area_height:
            return []
        max_x = min_x + area_width - width
        max_y = min_y + area_height - height
        places = []
        for center_x, center_y in label.places(width, height):
            x = center_x - width / 2
            y = center_y - height / 2
            if not (min_x <= x <= max_x and min_y <= y <= max_y):
                x = clamp(x, min_x, max_x)
                y = clamp(y, min_y, max_y)
            if label.container is None or Box(x, y, width, height).is_inside(label.container):
                places.append((x, y, x + width, y + height))
        return places

    def _find_cheapest(
        self, label: LabelRequest, places: list[_Edges], cost_limit: float
    ) -> tuple[int, _Edges] | None:
        """Return the cheapest place with its cost, or None if none is below the limit."""
        if not places:
            return None
        lefts, tops, rights, bottoms = zip(*places, strict=True)
        surroundings = (min(lefts), min(tops), max(rights), max(bottoms))
        other_labels = _find_nearby_edges(self._label_boxes, surroundings)
        marker_boxes = [box for box in self.occupied_boxes if box is not label.container]
        markers = _find_nearby_edges(marker_boxes, surroundings)
        nearby_obstacles = _iter_crossing_obstacles(self.obstacles, surroundings)
        obstacles = [obstacle for obstacle in nearby_obstacles if obstacle.text != label.text]

        cheapest = None
        for edges in places:
            cost = MARKER_COST * _count_overlaps(markers, edges)
            if cost >= cost_limit or _count_overlaps(other_labels, edges):
                continue
            for obstacle in _iter_crossing_obstacles(obstacles, edges):
                cost += obstacle.cost
                if cost >= cost_limit:
                    break
            if cost == 0:
                return cost, edges
            if cost < cost_limit:
                cheapest = cost, edges
                cost_limit = cost
        return cheapest

    def _draw_label(self, box: Box, lines: Sequence[str], style: LabelStyle) -> None:
        """Add the shapes of a label. A plain one only has a background if it covers a line."""
        is_plain = style.fill == "surface" and not style.outline
        edges = (box.x, box.y, box.x + box.width, box.y + box.height)
        if style.fill and (not is_plain or any(_iter_crossing_obstacles(self.obstacles, edges))):
            frame = make_box(
                box,
                corner_radius=_CORNER_RADIUS,
                ink=style.outline,
                fill=style.fill,
                line_width=_OUTLINE_WIDTH,
            )
            self.shapes.append(frame)
        x = box.center.x
        for index, line in enumerate(lines):
            y = box.y + LABEL_LINE_HEIGHT * (index + 0.5) + _VERTICAL_PADDING
            self.shapes.append(make_centered_text(line, x, y, ink=style.ink, bold=style.bold))


def _find_nearby_edges(boxes: Iterable[Box], edges: _Edges) -> list[_Edges]:
    """Enlarge each box by the clearance, and return the edges of those that overlap a rectangle."""
    left, top, right, bottom = edges
    gap = _CLEARANCE
    return [
        (x - gap, y - gap, x + width + gap, y + height + gap)
        for x, y, width, height in boxes
        if x - gap < right and x + width + gap > left
        if y - gap < bottom and y + height + gap > top
    ]


def _count_overlaps(others: Iterable[_Edges], edges: _Edges) -> int:
    left, top, right, bottom = edges
    count = 0
    for other_left, other_top, other_right, other_bottom in others:
        if other_top < bottom and other_bottom > top and other_left < right and other_right > left:
            count += 1
    return count


def _iter_crossing_obstacles(obstacles: Iterable[Obstacle], edges: _Edges) -> Iterator[Obstacle]:
    left, top, right, bottom = edges
    for obstacle in obstacles:
        (start_x, start_y), (end_x, end_y), _, _ = obstacle
        if start_x > right or end_x < left:
            continue
        # Clip the line to the width of the rectangle. Then only its vertical range matters.
        if end_x > start_x:
            slope = (end_y - start_y) / (end_x - start_x)
            if end_x > right:
                end_y = start_y + slope * (right - start_x)
            if start_x < left:
                start_y += slope * (left - start_x)
        if (start_y <= bottom or end_y <= bottom) and (start_y >= top or end_y >= top):
            yield obstacle
