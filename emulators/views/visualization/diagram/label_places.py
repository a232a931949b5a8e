"""Proposes places for a label: on an arrow, around a box, or on a horizontal stretch.

A place depends on the size of the label, which is not known until its text is broken into lines.
Each function here therefore returns a `PlaceFinder`, which `labels` calls with each size in turn.
web/player/src/diagram_label_positions.ts does the same for the HTML page.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import product

from emulators.views.visualization.diagram.arrows import ArrowLine
from emulators.views.visualization.shapes import Box, Point

_Center = tuple[float, float]
"""A frame has hundreds of these, so they are plain tuples."""
PlaceFinder = Callable[[float, float], Iterable[_Center]]
"""Takes the width and the height of a label, and returns its possible centers, the best first."""

_SHARES_ALONG_ARROW = (0.5, 0.35, 0.65, 0.2, 0.8)
_MIN_UNCOVERED_LENGTH = 2.5
"""How much of an arrow has to stay visible for a label to be centered on it."""
_OVERLAP = 0.15
"""How far a label that is not centered on an arrow still reaches across it."""
_SHIFTED_LABEL_OVERLAP = 0.3
"""How far a label that is shifted to one side still reaches across the middle of its box."""
_GAP_TO_SEND_POINT = 0.45
_GAPS_NEAR_POINT = (0.12, 0.75)


def place_on_arrow(line: ArrowLine) -> PlaceFinder:
    """Propose places at which an arrow runs through the center, an edge or a corner of a label."""
    dx = line.tip.x - line.tail.x
    dy = abs(line.tip.y - line.tail.y)
    points = [line.locate(share) for share in _SHARES_ALONG_ARROW]

    def find_places(width: float, height: float) -> Iterator[_Center]:
        if dy > height + _MIN_UNCOVERED_LENGTH or dx > width + _MIN_UNCOVERED_LENGTH:
            yield from points
        shift_x = width / 2 - _OVERLAP
        shift_y = height / 2 - _OVERLAP
        for x, y in points:
            if dy > dx / 2:
                yield x + shift_x, y
                yield x - shift_x, y
            yield x, y - shift_y
            yield x, y + shift_y
        # The outermost of some close arrows only has room for a label's corner.
        corner_shift_y = shift_y if line.tip.y > line.tail.y else -shift_y
        for x, y in points:
            yield x + shift_x, y - corner_shift_y
            yield x - shift_x, y + corner_shift_y

    return find_places


def place_at_send_point(lines: Sequence[ArrowLine], tails: Iterable[Point] = ()) -> PlaceFinder:
    """Propose places at the common tail of some arrows, first on a side where none of them runs.

    No place is nearer to another of the `tails` on that lane, to which it would seem to belong.
    """
    x, y = lines[0].tail
    xs_on_lane = [tail.x for tail in tails if tail.y == y]
    goes_up = any(line.tip.y < y for line in lines)
    goes_down = any(line.tip.y > y for line in lines)
    sides_y = (1, -1) if goes_up and not goes_down else (-1, 1)
    sides_x = (-1, 0, 1) if goes_up and goes_down else (0, -1, 1)

    def find_places(width: float, height: float) -> Iterator[_Center]:
        shift = max(0.0, width / 2 - _SHIFTED_LABEL_OVERLAP)
        for side_x, side_y in product(sides_x, sides_y):
            center_x = x + side_x * shift
            if all(abs(center_x - x) <= abs(center_x - other_x) for other_x in xs_on_lane):
                yield center_x, y + side_y * (height / 2 + _GAP_TO_SEND_POINT)

    return find_places


def place_around(box: Box, *gaps: float) -> PlaceFinder:
    """Propose places above and below a box, at each of the distances `gaps`."""
    middle_x = box.center.x

    def find_places(width: float, height: float) -> Iterator[_Center]:
        shift = max(0.0, width / 2 - _SHIFTED_LABEL_OVERLAP)
        for gap in gaps:
            for x in (middle_x, middle_x + shift, middle_x - shift):
                yield x, box.y - gap - height / 2
                yield x, box.y + box.height + gap + height / 2

    return find_places


def place_near(point: Point, clearance: float) -> PlaceFinder:
    """Propose places above and below a point, more than `clearance` away from it."""
    return place_around(Box.around(point, 0, 2 * clearance), *_GAPS_NEAR_POINT)


def place_between(left: float, right: float, y: float, shares: Sequence[float]) -> PlaceFinder:
    """Propose places on a horizontal stretch, or none if the label does not fit into it.

    There is one place for each of the `shares`. A share of 0 aligns the label with the left end,
    and a share of 1 with the right end.
    """

    def find_places(width: float, height: float) -> Iterator[_Center]:
        slack = right - left - width
        if slack >= 0:
            for share in shares:
                yield left + width / 2 + share * slack, y

    return find_places


def combine_places(*finders: PlaceFinder) -> PlaceFinder:
    """Propose the places of several finders, in the order given."""

    def find_places(width: float, height: float) -> Iterator[_Center]:
        for finder in finders:
            yield from finder(width, height)

    return find_places
