"""Places the labels of the space-time diagram: each takes its cheapest free place, or is left out.

A label never covers another one, an arrowhead or the marker of an event. It may cover lines at a
cost, which is about 1 for one fresh arrow. `label_places` proposes the places, and `line_breaking`
the ways to write the text. web/player/src/diagram_labels.ts does the same for the HTML page.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from emulators.visualization.diagram.label_places import PlaceFinder, place_anywhere
from emulators.visualization.diagram.line_breaking import (
    COST_OF_NEEDLESS_TRUNCATION,
    LABEL_LINE_HEIGHT,
    Wrapping,
    list_wrappings,
)
from emulators.visualization.drawing import Shape
from emulators.visualization.shapes import Box, Point

# Useful values for the `max_cost` of a label.
MAX_COST_IF_OPTIONAL = 3.0
MAX_COST_IF_DESIRABLE = 6.0

_COST_PER_EM_MOVED = 0.3
"""The cost of moving a label away from its proposed place, so that it stays within the area."""
_MIN_COST_OF_STRONG_LINE = 1
_MAX_COST_OF_FAINT_LINES = 3.2
_COST_TOLERANCE = 0.001
"""Costs that differ by less are equal, so that rounding does not decide between two places."""

_PADDING = 0.2
"""The space to the left and to the right of a label's text."""
_VERTICAL_PADDING = 0.05
_CORNER_RADIUS = 0.3
_CLEARANCE = 0.06
"""The smallest gap between a label and an occupied box."""
_MIN_LEADER_LENGTH = 1.3
"""A label that is farther than this from its anchor gets a leader line."""
_LEADER_GAP = 0.4

# The search for a place is the hot path of a frame, so it works with plain tuples.
_Candidate = tuple[float, float, float]
"""The x and y of a label's upper left corner, and its cost apart from what it covers."""
_Edges = tuple[float, float, float, float]
"""The left, top, right and bottom of a rectangle."""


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
    max_cost: float = math.inf
    """A place is only acceptable if its total cost is below this."""
    anchor: Point | None = None
    """What the label is about. If this is set, the label goes anywhere rather than nowhere, with a
    line that leads back here."""
    container: Box | None = None
    """An occupied box that the label has to lie inside."""
    max_covering_cost: float = math.inf
    """The highest acceptable cost for the lines that the label covers."""
    max_dy: float = math.inf
    """How far above or below its anchor the center of a distant label may be."""


class Obstacle(NamedTuple):
    """A line from left to right, and the cost of covering it with a label."""

    tail: Point
    tip: Point
    cost: float


class _Placement(NamedTuple):
    box: Box
    lines: Sequence[str]
    cost: float
    covers_obstacles: bool


class LabelPlacer:
    """Places labels within an area, one at a time, and collects their `shapes`.

    Before adding labels, fill `occupied_boxes` with what they must not cover, and `obstacles` with
    what they should rather not. `leaders` are the lines to distant labels, which have to be painted
    behind all labels.
    """

    def __init__(self, area: Box) -> None:
        self.area = area
        self.occupied_boxes: list[Box] = []
        self.obstacles: list[Obstacle] = []
        self.shapes: list[Shape] = []
        self.leaders: list[Shape] = []

    def add(self, label: LabelRequest) -> Box | None:
        """Write a label at its cheapest place and return its box, or None if it finds no place.

        A label with an anchor moves far away from it rather than be truncated or left out.
        """
        placement = self._find_cheapest(label)
        cost = math.inf if placement is None else placement.cost
        # A cost this high means that the label is truncated, badly covered, or has no place at all.
        if label.anchor is not None and cost >= COST_OF_NEEDLESS_TRUNCATION:
            anywhere = place_anywhere(label.anchor, self.area, label.max_dy)
            relaxed_label = label._replace(
                places=anywhere, max_cost=cost, max_covering_cost=math.inf
            )
            distant_placement = self._find_cheapest(relaxed_label)
            if distant_placement is not None:
                placement = distant_placement
                self._draw_leader(placement.box, label.anchor, label.style)
        if placement is None:
            return None
        self.occupied_boxes.append(placement.box)
        self._draw_label(placement, label.style)
        return placement.box

    def _draw_label(self, placement: _Placement, style: LabelStyle) -> None:
        """Add the shapes of a label. A plain one only has a background if it covers a line."""
        box = placement.box
        is_plain = style.fill == "surface" and not style.outline
        if style.fill and (placement.covers_obstacles or not is_plain):
            opacity = 0.9 if is_plain else 1.0
            self.shapes.append(
                Shape("box", (*box, _CORNER_RADIUS), style.outline, style.fill, opacity=opacity)
            )
        x = box.center.x
        for index, line in enumerate(placement.lines):
            center_y = box.y + LABEL_LINE_HEIGHT * (index + 0.5) + _VERTICAL_PADDING
            self.shapes.append(
                Shape("text", (x, center_y), style.ink, text=line, bold=style.bold, anchor="middle")
            )

    def _draw_leader(self, box: Box, anchor: Point, style: LabelStyle) -> None:
        start = anchor.clamp_to(box)
        if math.dist(anchor, start) > _MIN_LEADER_LENGTH:
            end = anchor.move_towards(start, _LEADER_GAP)
            color = style.outline or style.ink
            self.leaders.append(Shape("line", (*start, *end), color, width=0.08, dash="dotted"))

    # -- the search for a place

    def _find_cheapest(self, label: LabelRequest) -> _Placement | None:
        """Return the cheapest acceptable combination of line breaks and place, or None."""
        wrappings = list_wrappings(label.text, self.area.width - 2 * _PADDING, label.style.bold)
        if label.style.is_one_line:
            wrappings = wrappings[:1]
        best_placement = None
        max_cost = label.max_cost
        for wrapping in wrappings:
            _, height = _measure_label(wrapping)
            if wrapping.cost >= max_cost or height > self.area.height:
                continue
            candidates = self._list_candidates(wrapping, label.places, max_cost)
            placement = self._choose_candidate(candidates, wrapping, label, max_cost)
            if placement is not None:
                best_placement = placement
                max_cost = placement.cost
        return best_placement

    def _list_candidates(
        self, wrapping: Wrapping, find_places: PlaceFinder, max_cost: float
    ) -> list[_Candidate]:
        """Return the proposed places that are cheap enough, moved to lie within the area."""
        area = self.area
        width, height = _measure_label(wrapping)
        max_x = area.x + area.width - width
        max_y = area.y + area.height - height
        candidates = []
        for center_x, center_y, place_cost in find_places(width, height):
            cost = wrapping.cost + place_cost
            if cost >= max_cost:
                continue
            proposed_x = center_x - width / 2
            proposed_y = center_y - height / 2
            x = max(area.x, min(proposed_x, max_x))
            y = max(area.y, min(proposed_y, max_y))
            distance_moved = abs(x - proposed_x) + abs(y - proposed_y)
            candidates.append((x, y, cost + _COST_PER_EM_MOVED * distance_moved))
        return candidates

    def _choose_candidate(
        self, candidates: list[_Candidate], wrapping: Wrapping, label: LabelRequest, max_cost: float
    ) -> _Placement | None:
        """Return the free candidate that is cheapest together with the lines that it covers.

        This is the hot path of a frame, so it first narrows the search to what is nearby.
        """
        if not candidates:
            return None
        width, height = _measure_label(wrapping)
        xs, ys, _ = zip(*candidates, strict=True)
        surroundings = (min(xs), min(ys), max(xs) + width, max(ys) + height)
        nearby_boxes = _find_nearby_boxes(self.occupied_boxes, surroundings, label.container)
        nearby_obstacles = None  # Often no candidate is free, so these are looked up lazily.

        best_placement = None
        for x, y, cost in candidates:
            edges = (x, y, x + width, y + height)
            if cost >= max_cost - _COST_TOLERANCE or _overlaps_any(edges, nearby_boxes):
                continue
            box = Box(x, y, width, height)
            if label.container is not None and not box.is_inside(label.container):
                continue
            if nearby_obstacles is None:
                nearby_obstacles = _find_crossing_obstacles(self.obstacles, surroundings)
            covered_obstacles = _find_crossing_obstacles(nearby_obstacles, edges)
            covering_cost = _compute_covering_cost(covered_obstacles)
            total_cost = cost + covering_cost
            is_cheaper = total_cost < max_cost - _COST_TOLERANCE
            if is_cheaper and covering_cost <= label.max_covering_cost + _COST_TOLERANCE:
                best_placement = _Placement(
                    box, wrapping.lines, total_cost, covers_obstacles=bool(covered_obstacles)
                )
                max_cost = total_cost
        return best_placement


def _measure_label(wrapping: Wrapping) -> tuple[float, float]:
    """Return the width and the height of a label's box, including its padding."""
    width = wrapping.width + 2 * _PADDING
    height = LABEL_LINE_HEIGHT * len(wrapping.lines) + 2 * _VERTICAL_PADDING
    return width, height


def _compute_covering_cost(obstacles: Sequence[Obstacle]) -> float:
    """Return the cost of covering some lines. In a mesh of faint ones, a few more do not matter."""
    faint_cost = sum(line.cost for line in obstacles if line.cost < _MIN_COST_OF_STRONG_LINE)
    strong_cost = sum(line.cost for line in obstacles if line.cost >= _MIN_COST_OF_STRONG_LINE)
    return min(faint_cost, _MAX_COST_OF_FAINT_LINES) + strong_cost


def _find_nearby_boxes(
    boxes: Iterable[Box], rectangle: _Edges, ignored_box: Box | None
) -> list[_Edges]:
    """Enlarge each box by the clearance, and return the edges of those that overlap a rectangle."""
    left, top, right, bottom = rectangle
    # Enlarging the rectangle once is faster than enlarging every box before the test.
    left -= _CLEARANCE
    top -= _CLEARANCE
    right += _CLEARANCE
    bottom += _CLEARANCE
    nearby_boxes = []
    for box in boxes:
        if box is ignored_box:
            continue
        x, y, width, height = box
        if x < right and x + width > left and y < bottom and y + height > top:
            nearby_boxes.append(
                (x - _CLEARANCE, y - _CLEARANCE, x + width + _CLEARANCE, y + height + _CLEARANCE)
            )
    return nearby_boxes


def _overlaps_any(rectangle: _Edges, others: list[_Edges]) -> bool:
    left, top, right, bottom = rectangle
    # This is the hot path, and a loop is faster than `any` with a generator.
    for other_left, other_top, other_right, other_bottom in others:
        if other_top < bottom and other_bottom > top and other_left < right and other_right > left:
            return True
    return False


def _find_crossing_obstacles(obstacles: Iterable[Obstacle], rectangle: _Edges) -> list[Obstacle]:
    """Return the obstacles whose lines touch a rectangle. This is the hot path."""
    left, top, right, bottom = rectangle
    crossing_obstacles = []
    for obstacle in obstacles:
        (start_x, start_y), (end_x, end_y), _ = obstacle
        if start_x > right or end_x < left:
            continue
        # Clip the line to the rectangle's width. Then only its vertical range matters.
        if end_x > start_x:
            slope = (end_y - start_y) / (end_x - start_x)
            if end_x > right:
                end_y = start_y + slope * (right - start_x)
            if start_x < left:
                start_y += slope * (left - start_x)
        if (start_y <= bottom or end_y <= bottom) and (start_y >= top or end_y >= top):
            crossing_obstacles.append(obstacle)
    return crossing_obstacles
