"""Rings of running timers. player/src/timer_rings.ts is its twin."""

from __future__ import annotations

import math

from emulators.visualization.description import RunningTimer
from emulators.visualization.drawing import Shape

_AWAY, _WIDTH = 0.26, 0.2
_PARTS = 48
"""A whole ring is so many straight lines."""


def ring_of(timer: RunningTimer, time: float, radius: float) -> tuple[Shape, ...]:
    """Return what is left of a timer at a time, clockwise from the top of a disc at the origin."""
    left = min(1.0, (timer.due - time) / max(1, timer.due - timer.began))
    if left <= 0:
        return ()
    scale = min(1.0, radius) ** 2
    parts, reach = math.ceil(_PARTS * left), radius + scale * _AWAY
    turns = (math.tau * left * part / parts for part in range(parts + 1))
    points = tuple(
        way for turn in turns for way in (reach * math.sin(turn), -reach * math.cos(turn))
    )
    return (Shape("line", points, "muted", width=scale * _WIDTH, opacity=0.75),)
