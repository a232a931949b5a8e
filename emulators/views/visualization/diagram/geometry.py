"""Small geometric helpers that several parts of the space-time diagram share."""

from __future__ import annotations

from emulators.views.visualization.drawing import Shape
from emulators.views.visualization.shapes import Point, compute_cross_strokes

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
    return [
        Shape("line", stroke, ink=color, width=_CROSS_LINE_WIDTH, opacity=opacity)
        for stroke in compute_cross_strokes(center, half_size)
    ]
