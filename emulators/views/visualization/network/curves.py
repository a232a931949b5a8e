"""Finds the curve that a link takes from one disc to another.

Among freely placed devices, a link is straight unless something is in its way. In a table, all
discs stand in one line, so a link is an arc on the side that faces away from the table.
web/player/src/link_routing.ts does the same for a page.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Sequence
from typing import NamedTuple

from emulators.views.visualization.network.layout_canvas import Segment, Sheet, crosses
from emulators.views.visualization.network.placement import MAX_DISCS
from emulators.views.visualization.partitions import Groups, Partition, are_in_different_groups
from emulators.views.visualization.shapes import Box, Point, distance_to_line

_SEGMENT_COUNT = 4
_STRAIGHTNESS_TOLERANCE = 0.1
_GAP_TO_DISC = 0.25

_BENDS = (0, 2.4, -2.4, 4.5, -4.5, 7, -7)
"""The distances between the control point and the straight line that are tried, in this order."""
_MAX_OBSTACLE_DISTANCE = 5
"""A disc that is further from the straight line cannot be in the way of any bend."""
_DISC_CLEARANCE = 0.15
_FRAME_CLEARANCE = 0.2
_MIN_CONTROL_DISTANCE = 1
"""Two arrows between the same devices overlap if their control points are closer than this."""
_COST_OF_CROSSING_A_CARD = 2
_COST_OF_OVERLAPPING_AN_ARROW = 1

_STUB_LENGTH = 2.8
_LOOP_LENGTH = 3.6
_LOOP_START = 0.8
_LOOP_HALF_WIDTH = 0.6
"""The ends of a loop are this far ahead and aside, relative to their distance from the center."""
_CENTER_NUDGE = Point(0.01, 0.02)
"""Gives a direction toward the middle even to a device that stands exactly there."""

_BORDER_SEARCH_STEPS = 40
_FIRST_BORDER_STEP = 2
"""The search for a border skips the first steps, so that a lost arrow has some length."""

_MIN_ARC_DEPTH = 3.5
_ARC_DEPTH_PER_LENGTH = 0.5
_ARC_FRAME_MARGIN = 2
_NESTED_ARC_SHRINKAGE = 0.4
"""How much flatter each further arc between the same two devices of a table is."""


class Curve(NamedTuple):
    """A quadratic Bézier curve."""

    start: Point
    control: Point
    end: Point

    @property
    def is_bent(self) -> bool:
        """Whether the curve is visibly different from a straight line."""
        middle = self.start.interpolate(self.end, 0.5)
        return math.dist(self.control, middle) > _STRAIGHTNESS_TOLERANCE

    def at(self, share: float, aside: float = 0.0) -> Point:
        """Return the point at `share` of the way, from 0 to 1, moved to the right by `aside`."""
        # De Casteljau's algorithm. This is the hot path, so it creates no intermediate points.
        (start_x, start_y), (control_x, control_y), (end_x, end_y) = self
        x = start_x + (control_x - start_x) * share
        y = start_y + (control_y - start_y) * share
        tangent_x = control_x + (end_x - control_x) * share - x
        tangent_y = control_y + (end_y - control_y) * share - y
        tangent_length = math.hypot(tangent_x, tangent_y) or 1.0  # A curve may be a single point.
        normal_scale = aside / tangent_length
        return Point(
            x + tangent_x * share - normal_scale * tangent_y,
            y + tangent_y * share + normal_scale * tangent_x,
        )

    @property
    def segments(self) -> list[Segment]:
        """A few straight lines that approximate the curve."""
        points = [self.at(index / _SEGMENT_COUNT) for index in range(_SEGMENT_COUNT + 1)]
        return list(itertools.pairwise(points))


class CurveFinder:
    """Finds curves between the discs on a sheet. `groups` are those of the current partition."""

    def __init__(
        self,
        sheet: Sheet,
        centers: Sequence[Point],
        radius: float,
        has_table: bool,
        groups: Groups,
    ) -> None:
        self._sheet = sheet
        self._centers = centers
        self._radius = radius
        self._end_distance = radius + _GAP_TO_DISC
        self._has_table = has_table
        self._group_indices = Partition(groups).group_indices

    def find_curve(
        self,
        source: int,
        destination: int,
        *,
        avoids_discs: bool = True,
        avoids_cards: bool = False,
        used_controls: Sequence[Point] = (),
    ) -> Curve:
        """Return the curve from the edge of one device's disc to the edge of another's.

        `used_controls` are the control points of earlier arrows between the two, which this curve
        keeps away from. A link to the device itself is a loop, and one to nobody is a short stub.
        """
        start = self._centers[source]
        if destination == source:
            return self._make_loop(start)
        if not 0 <= destination < len(self._centers):
            return self._make_stub(start)
        end = self._centers[destination]
        if self._has_table:
            control = self._find_arc_control(start, end, len(used_controls))
        elif avoids_discs:
            cards = self._sheet.written if avoids_cards else []
            control = self._find_detour_control(start, end, cards, used_controls)
        else:
            control = start.interpolate(end, 0.5)
        return Curve(
            start.move_towards(control, self._end_distance),
            control,
            end.move_towards(control, self._end_distance),
        )

    def _make_stub(self, center: Point) -> Curve:
        """Return a short straight line that leaves a disc, for a message that has no receiver."""
        ray = self._make_ray(center)
        start = ray.at(self._end_distance)
        middle = ray.at(self._end_distance + _STUB_LENGTH / 2)
        end = ray.at(self._end_distance + _STUB_LENGTH)
        return Curve(start, middle, end)

    def _make_loop(self, center: Point) -> Curve:
        ray = self._make_ray(center)
        ahead = _LOOP_START * self._end_distance
        aside = _LOOP_HALF_WIDTH * self._end_distance
        control = ray.at(self._end_distance + _LOOP_LENGTH)
        return Curve(ray.at(ahead, aside), control, ray.at(ahead, -aside))

    def _make_ray(self, center: Point) -> Curve:
        """Return a line of length 1 from the center of a disc toward free space.

        Its `at` therefore takes a distance from the center, which may be greater than 1.
        """
        frame = self._sheet.frame
        if self._has_table:
            target = Point(frame.x, center.y)
        else:
            target = Point(frame.center.x + _CENTER_NUDGE.x, frame.center.y + _CENTER_NUDGE.y)
        return Curve(center, center.move_towards(target, 0.5), center.move_towards(target, 1))

    def _find_arc_control(self, start: Point, end: Point, earlier_arrow_count: int) -> Point:
        """Return the control point of an arc to the left of the discs of a table."""
        # A quadratic curve reaches only halfway to its control point.
        max_depth = 2 * (start.x - self._sheet.frame.x) - _ARC_FRAME_MARGIN
        depth = min(max_depth, _MIN_ARC_DEPTH + _ARC_DEPTH_PER_LENGTH * math.dist(start, end))
        depth /= 1 + _NESTED_ARC_SHRINKAGE * earlier_arrow_count
        return Point(start.x - depth, start.interpolate(end, 0.5).y)

    def _find_detour_control(
        self, start: Point, end: Point, cards: Sequence[Box], used_controls: Sequence[Point]
    ) -> Point:
        """Return the control point of the least bent curve that hits no other disc.

        Among those, it prefers one that crosses none of the `cards`, and then one whose control
        point is away from the `used_controls`. If every bend hits a disc, the curve is straight.
        """
        straight_line = Curve(start, start.interpolate(end, 0.5), end)
        obstacles = self._find_discs_near(start, end)
        controls = [straight_line.at(0.5, aside=bend) for bend in _BENDS]
        best_control = controls[0]
        best_cost = math.inf
        for control in controls:
            cost = self._rate_detour(Curve(start, control, end), obstacles, cards, used_controls)
            if cost == 0:
                return control
            if cost < best_cost:
                best_control = control
                best_cost = cost
        return best_control

    def _find_discs_near(self, start: Point, end: Point) -> list[Point]:
        """Return the centers of the discs that could be in a link's way. Dots never are."""
        if len(self._centers) > MAX_DISCS:
            return []
        other_centers = [center for center in self._centers if center not in (start, end)]
        return [
            center
            for center in other_centers
            if distance_to_line(center, start, end) < _MAX_OBSTACLE_DISTANCE
        ]

    def _rate_detour(
        self,
        curve: Curve,
        disc_centers: Sequence[Point],
        cards: Sequence[Box],
        used_controls: Sequence[Point],
    ) -> float:
        """Return the cost of a curve: 0 at best, and infinite if it hits a disc or the frame."""
        apex = Box.around(curve.at(0.5), 2 * _FRAME_CLEARANCE, 2 * _FRAME_CLEARANCE)
        if not apex.is_inside(self._sheet.frame):
            return math.inf
        segments = curve.segments
        for center, segment in itertools.product(disc_centers, segments):
            if distance_to_line(center, *segment) <= self._radius + _DISC_CLEARANCE:
                return math.inf
        cost = 0
        if any(crosses(segment, card) for card, segment in itertools.product(cards, segments)):
            cost += _COST_OF_CROSSING_A_CARD
        if any(math.dist(curve.control, other) < _MIN_CONTROL_DISTANCE for other in used_controls):
            cost += _COST_OF_OVERLAPPING_AN_ARROW
        return cost

    def find_border_crossing(self, source: int, destination: int) -> float | None:
        """Return the share of its way at which a message enters another group of the partition.

        Return None unless the two devices are in different groups.
        """
        if not are_in_different_groups(source, destination, self._group_indices):
            return None
        curve = self.find_curve(source, destination, avoids_cards=True)
        for step in range(_FIRST_BORDER_STEP, _BORDER_SEARCH_STEPS):
            # As in `regions`, a point belongs to the group of the nearest device.
            point = curve.at((step + 0.5) / _BORDER_SEARCH_STEPS)
            distances = [math.dist(point, center) for center in self._centers]
            nearest_device = distances.index(min(distances))
            if are_in_different_groups(source, nearest_device, self._group_indices):
                return step / _BORDER_SEARCH_STEPS
        return None
