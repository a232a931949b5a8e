"""Small geometric helpers that several parts of the space-time diagram share."""

from __future__ import annotations

from emulators.visualization.drawing import Shape
from emulators.visualization.shapes import Point

_CROSS_LINE_WIDTH = 0.17


def clamp(value: float, low: float, high: float) -> float:
    """Limit a value to a range. If the range is empty, return `low`."""
    return max(low, min(value, high))


def interpolate_at_x(left: Point, right: Point, x: float) -> Point:
    """Return the point with the given x on the straight line through two points."""
    y = left.y + (right.y - left.y) * (x - left.x) / (right.x - left.x)
    return Point(x, y)


def draw_cross(center: Point, half_size: float, color: str, opacity: float = 1.0) -> list[Shape]:
    """Return the two diagonal strokes of a cross."""
    left = center.x - half_size
    right = center.x + half_size
    top = center.y - half_size
    bottom = center.y + half_size
    return [
        Shape("line", (left, top, right, bottom), color, width=_CROSS_LINE_WIDTH, opacity=opacity),
        Shape("line", (left, bottom, right, top), color, width=_CROSS_LINE_WIDTH, opacity=opacity),
    ]
