"""Plane geometry for all diagrams: points, rectangles, arrowheads and the outlines of devices.

As on a screen, x grows to the right and y grows downward. All values are immutable, so a method
such as `Box.inflate` returns a new one.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from itertools import chain
from typing import NamedTuple

_ARROW_HEAD_ANGLE = 0.42
"""The angle between the shaft of an arrow and either side of its head, in radians."""


class Point(NamedTuple):
    """A point in the plane."""

    x: float
    y: float

    def move_towards(self, other: Point, distance: float) -> Point:
        """Return the point that lies `distance` away from this one, in the direction of `other`.

        If the two points coincide, there is no direction, and the result is the same point.
        """
        length = math.dist(self, other)
        if length == 0:
            return self
        return self.interpolate(other, distance / length)

    def interpolate(self, other: Point, share: float) -> Point:
        """Return a point on the line to `other`: this one for a `share` of 0, and `other` for 1."""
        return Point(self.x + (other.x - self.x) * share, self.y + (other.y - self.y) * share)

    def clamp_to(self, box: Box) -> Point:
        """Return the point of a box that is closest to this one."""
        x = max(box.x, min(self.x, box.x + box.width))
        y = max(box.y, min(self.y, box.y + box.height))
        return Point(x, y)


class Size(NamedTuple):
    """The width and height of something that has no position yet."""

    width: float
    height: float


class Circle(NamedTuple):
    """A circle, given by its center and its radius."""

    x: float
    y: float
    radius: float


class Box(NamedTuple):
    """A rectangle, given by its upper left corner and its size."""

    x: float
    y: float
    width: float
    height: float

    @staticmethod
    def around(center: Point, width: float, height: float) -> Box:
        """Return a box of the given size that is centered on a point."""
        return Box(center.x - width / 2, center.y - height / 2, width, height)

    @property
    def center(self) -> Point:
        """The point in the middle of the box."""
        return Point(self.x + self.width / 2, self.y + self.height / 2)

    def inflate(self, rim: float) -> Box:
        """Return a box that is larger by `rim` on every side, or smaller if `rim` is negative."""
        return Box(self.x - rim, self.y - rim, self.width + 2 * rim, self.height + 2 * rim)

    def clamp_to(self, other: Box) -> Box:
        """Return this box, moved just far enough to lie inside `other`.

        A box that is too large for that sticks out at the right or at the bottom.
        """
        x = max(other.x, min(self.x, other.x + other.width - self.width))
        y = max(other.y, min(self.y, other.y + other.height - self.height))
        return Box(x, y, self.width, self.height)

    def overlaps(self, other: Box) -> bool:
        """Return whether two boxes overlap. Boxes that only touch do not."""
        return (
            self.x < other.x + other.width
            and other.x < self.x + self.width
            and self.y < other.y + other.height
            and other.y < self.y + self.height
        )

    def is_inside(self, other: Box) -> bool:
        """Return whether this box lies completely inside `other`."""
        return (
            other.x <= self.x
            and other.y <= self.y
            and self.x + self.width <= other.x + other.width
            and self.y + self.height <= other.y + other.height
        )

    def contains(self, point: Point) -> bool:
        """Return whether a point lies inside this box or on its edge."""
        return (
            self.x <= point.x <= self.x + self.width and self.y <= point.y <= self.y + self.height
        )


ORIGIN = Point(0, 0)


def flatten_points(points: Iterable[Point]) -> tuple[float, ...]:
    """Return the coordinates of some points as one sequence: x, y, x, y, and so on."""
    return tuple(chain.from_iterable(points))


def compute_arrow_head(tip: Point, tail: Point, size: float) -> tuple[Point, Point, Point]:
    """Return the corners of the head of an arrow from `tail` to `tip`, starting with the tip.

    `size` is the length of the two sides that meet at the tip.
    """
    backward = math.atan2(tip.y - tail.y, tip.x - tail.x) + math.pi
    left = _move_at_angle(tip, size, backward - _ARROW_HEAD_ANGLE)
    right = _move_at_angle(tip, size, backward + _ARROW_HEAD_ANGLE)
    return tip, left, right


def _move_at_angle(start: Point, distance: float, radians: float) -> Point:
    return Point(start.x + distance * math.cos(radians), start.y + distance * math.sin(radians))


def compute_cross_strokes(center: Point, half_size: float) -> list[tuple[float, ...]]:
    """Return the two diagonal strokes of a cross, each as the x and y of both its ends."""
    left = center.x - half_size
    right = center.x + half_size
    top = center.y - half_size
    bottom = center.y + half_size
    return [(left, top, right, bottom), (left, bottom, right, top)]


def distance_to_line(point: Point, one: Point, other: Point) -> float:
    """Return the distance from a point to the line segment whose ends are `one` and `other`."""
    length = math.dist(one, other)
    if length == 0:
        return math.dist(point, one)
    # Project the point onto the line, but no further than the ends of the segment.
    dot_product = (point.x - one.x) * (other.x - one.x) + (point.y - one.y) * (other.y - one.y)
    share = min(1.0, max(0.0, dot_product / length**2))
    closest_point = one.move_towards(other, share * length)
    return math.dist(point, closest_point)


class _RegularPolygon(NamedTuple):
    corner_count: int
    rotation: float
    """The direction of the first corner, in degrees clockwise from the right."""
    scale: float
    """How far the corners stick out, so that the polygon looks as large as a circle."""


_SQUARE = _RegularPolygon(corner_count=4, rotation=45, scale=1.22)
_POLYGONS = {
    "square": _SQUARE,
    "box": _SQUARE,
    "rectangle": _SQUARE,
    "diamond": _RegularPolygon(corner_count=4, rotation=0, scale=1.2),
    "triangle": _RegularPolygon(corner_count=3, rotation=-90, scale=1.25),
    "pentagon": _RegularPolygon(corner_count=5, rotation=-90, scale=1.1),
    "hexagon": _RegularPolygon(corner_count=6, rotation=0, scale=1.1),
    "octagon": _RegularPolygon(corner_count=8, rotation=22.5, scale=1.05),
    "star": _RegularPolygon(corner_count=10, rotation=-90, scale=1.3),
}
_STAR_NOTCH_SCALE = 0.62
"""Takes the place of `scale` for every second corner of a star."""


def compute_corners(shape: str, center: Point, radius: float) -> tuple[Point, ...]:
    """Return the corners of the shape that a device has chosen, such as ``diamond`` or ``star``.

    Any unknown shape is a circle, and has no corners.
    """
    polygon = _POLYGONS.get(shape)
    if polygon is None:
        return ()
    corners = []
    for index in range(polygon.corner_count):
        is_notch = shape == "star" and index % 2 == 1
        scale = _STAR_NOTCH_SCALE if is_notch else polygon.scale
        degrees = polygon.rotation + 360 * index / polygon.corner_count
        corners.append(_move_at_angle(center, radius * scale, math.radians(degrees)))
    return tuple(corners)


def get_outline_scale(shape: str) -> float:
    """Return how far the corners of a device's shape are from its center, relative to a circle."""
    if shape in _POLYGONS:
        return _POLYGONS[shape].scale
    return 1.0
