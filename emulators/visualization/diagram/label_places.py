"""Proposes places for a label: along an arrow, around a box, on a stretch, or anywhere nearby.

A place depends on the size of the label, which is not known until its text is broken into lines.
Each function here therefore returns a `PlaceFinder`, which `labels` calls with each size in turn.
web/player/src/diagram_label_positions.ts does the same for the HTML page.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import product

from emulators.visualization.shapes import Box, Point

LabelPlace = tuple[float, float, float]
"""The x and y of a label's center, and the cost of that place. A frame has thousands of these, so
they are plain tuples."""
PlaceFinder = Callable[[float, float], Iterable[LabelPlace]]
"""Takes the width and the height of a label, and returns its possible places, the best first."""

_SHARES_ALONG_ARROW = (0.5, 0.35, 0.65, 0.2, 0.8)
_GAP_BESIDE_ARROW = 0.3
_GAP_ABOVE_ARROW = 0.2
# How much of an arrow has to stay visible for a label to lie on top of it.
_MIN_UNCOVERED_HEIGHT = 3
_MIN_UNCOVERED_WIDTH = 4

_SHIFTED_LABEL_OVERLAP = 0.3
"""How far a label that is shifted to one side still reaches across the middle of its box."""
_COST_PER_FARTHER_GAP = 0.6
_COST_OF_SHIFTING = 0.25
_GAPS_NEAR_POINT = (0.12, 0.75)

# The lattice of places for a label that has found none near its anchor.
_LATTICE_COLUMNS = range(-4, 5)
_LATTICE_ROWS = range(-12, 13)
_LATTICE_COLUMN_SHARE = 0.25
"""The distance between columns grows by this share of the label's width."""
_MIN_LATTICE_COLUMN_DISTANCE = 0.4
_LATTICE_ROW_DISTANCE = 0.7
_COST_PER_EM_FROM_ANCHOR = 0.5


def place_along(tail: Point, tip: Point, cost: float = 0.0) -> PlaceFinder:
    """Propose places on both sides of an arrow, and on it if it is long enough to stay visible.

    Each costs `cost`, plus more the farther it is from the middle of the arrow.
    """
    dx = tip.x - tail.x
    dy = tip.y - tail.y

    def find_places(width: float, height: float) -> Iterator[LabelPlace]:
        offset = _compute_side_offset(dx, dy, width, height)
        is_long = abs(dy) > height + _MIN_UNCOVERED_HEIGHT or dx > width + _MIN_UNCOVERED_WIDTH
        offset_signs = (1, -1, 0) if is_long else (1, -1)
        for share, sign in product(_SHARES_ALONG_ARROW, offset_signs):
            x = tail.x + share * dx + sign * offset.x
            y = tail.y + share * dy + sign * offset.y
            distance_from_middle = abs(share - 0.5)
            yield x, y, cost + distance_from_middle

    return find_places


def _compute_side_offset(dx: float, dy: float, width: float, height: float) -> Point:
    """Return the offset that moves a label of some size clear of an arrow that spans `dx`, `dy`.

    The label moves to the right of a steep arrow, and above a flat one.
    """
    is_steep = abs(dy) > dx / 2
    if is_steep:
        slant = height / 2 * dx / abs(dy)
        return Point(width / 2 + _GAP_BESIDE_ARROW + slant, 0.0)
    length = math.hypot(dx, dy)
    slant = min(width, dx) / 2 * abs(dy) / length if length else 0.0
    return Point(0.0, -(height / 2 + _GAP_ABOVE_ARROW + slant))


def place_around(box: Box, *gaps: float, cost: float = 0.0) -> PlaceFinder:
    """Propose places above and below a box, at each of the distances `gaps`.

    Each costs `cost`, plus more for a later gap, and more if it is shifted to one side.
    """
    middle_x = box.x + box.width / 2

    def find_places(width: float, height: float) -> Iterator[LabelPlace]:
        shift = max(0.0, width / 2 - _SHIFTED_LABEL_OVERLAP)
        for index, gap in enumerate(gaps):
            above = box.y - gap - height / 2
            below = box.y + box.height + gap + height / 2
            gap_cost = cost + _COST_PER_FARTHER_GAP * index
            yield middle_x, above, gap_cost
            yield middle_x, below, gap_cost
            for x in (middle_x + shift, middle_x - shift):
                yield x, above, gap_cost + _COST_OF_SHIFTING
                yield x, below, gap_cost + _COST_OF_SHIFTING

    return find_places


def place_near(point: Point, clearance: float, cost: float = 0.0) -> PlaceFinder:
    """Propose places above and below a point, more than `clearance` away from it."""
    box = Box.around(point, 0, 2 * clearance)
    return place_around(box, *_GAPS_NEAR_POINT, cost=cost)


def place_between(left: float, right: float, y: float, shares: Sequence[float]) -> PlaceFinder:
    """Propose places on a horizontal stretch, or none if the label does not fit into it.

    There is one place for each of the `shares`. A share of 0 aligns the label with the left end,
    and a share of 1 with the right end.
    """

    def find_places(width: float, height: float) -> Iterator[LabelPlace]:
        slack = right - left - width
        if slack < 0:
            return
        cost = 0.0
        for share in shares:
            x = left + width / 2 + share * slack
            yield x, y, cost

    return find_places


def place_anywhere(anchor: Point, area: Box, max_dy: float = math.inf) -> PlaceFinder:
    """Propose a lattice of places in an area, whose costs grow with the distance to `anchor`."""

    def find_places(width: float, height: float) -> Iterator[LabelPlace]:
        column_distance = _LATTICE_COLUMN_SHARE * width + _MIN_LATTICE_COLUMN_DISTANCE
        for column, row in product(_LATTICE_COLUMNS, _LATTICE_ROWS):
            dx = column * column_distance
            dy = row * _LATTICE_ROW_DISTANCE
            if abs(dy) <= max_dy and area.y <= anchor.y + dy <= area.y + area.height:
                cost = _COST_PER_EM_FROM_ANCHOR * math.hypot(dx, dy)
                yield anchor.x + dx, anchor.y + dy, cost

    return find_places


def combine_places(*finders: PlaceFinder) -> PlaceFinder:
    """Propose the places of several finders, in the order given."""

    def find_places(width: float, height: float) -> Iterator[LabelPlace]:
        for finder in finders:
            yield from finder(width, height)

    return find_places
