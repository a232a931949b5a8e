"""Draws a ring around a device's disc that shrinks as its timer runs out.

web/player/src/timer_rings.ts does the same for a page.
"""

from __future__ import annotations

import math

from emulators.views.visualization.description import RunningTimer
from emulators.views.visualization.drawing import Shape
from emulators.views.visualization.shapes import Point, flatten_points

_DISTANCE_FROM_DISC = 0.26
_LINE_WIDTH = 0.2
_SEGMENTS_PER_CIRCLE = 48


def draw_timer_ring(timer: RunningTimer, time: float, radius: float) -> tuple[Shape, ...]:
    """Draw the part of a timer that remains at `time`, or nothing if it has run out.

    The arc runs clockwise from the top of a disc of the given `radius`, centered on the origin.
    """
    duration = max(1, timer.due - timer.began)
    remaining_share = min(1.0, (timer.due - time) / duration)
    if remaining_share <= 0:
        return ()
    scale = min(1.0, radius) ** 2  # A small disc gets a much thinner ring.
    ring_radius = radius + scale * _DISTANCE_FROM_DISC
    segment_count = math.ceil(_SEGMENTS_PER_CIRCLE * remaining_share)
    points = []
    for index in range(segment_count + 1):
        angle = math.tau * remaining_share * index / segment_count
        points.append(Point(ring_radius * math.sin(angle), -ring_radius * math.cos(angle)))
    arc = Shape("line", flatten_points(points), "muted", width=scale * _LINE_WIDTH, opacity=0.75)
    return (arc,)
