"""Placing of devices that stand freely in a frame, and of the cards beside them.

Both depend only on the stage and the frame, so nothing jumps from step to step.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from emulators.picture.network.board import Stage
from emulators.picture.shapes import Box, Point
from emulators.picture.tiles import LINE

RIM = 0.35
"""The room around a disc for its halo and its signs."""
MOST_DISCS = 100
_MARGIN = 0.24
"""The share of the height that the cards above the devices get at most, and those below."""
Side = tuple[int, int]
"""Where a card is, across and down: 2 is beyond the disc, 1 level with its edge, 0 its middle."""
_SIDES = (
    *((2, 0), (-2, 0), (0, 2), (0, -2), (1, 2), (-1, 2), (1, -2), (-1, -2)),
    *((2, 1), (-2, 1), (2, -1), (-2, -1)),
)


class Arrangement(NamedTuple):
    """The centers and the radius of the discs, and the circle of a ring if there is one."""

    centers: Sequence[Point]
    radius: float
    ring: tuple[float, ...] = ()


@lru_cache(maxsize=8)
def arranged(stage: Stage, frame: Box) -> Arrangement:
    """Return where devices stand. Close ones move apart; without room for that, all are dots."""
    left, top, width, height = frame
    places, rim = stage.places, stage.radius + RIM + 0.1
    wide, high = stage.room or (0, 0)
    aside = min(0.29 * width, rim + 7.4)
    across = max(1.0, width - 2 * (max(rim, aside) if wide else rim))
    down = max(1.0, height - 2 * max(rim, min(_MARGIN * height, rim + high)))
    across, down = min(across, 1.7 * down), min(down, 1.5 * across)
    middle, ring = frame.center, tuple[float, ...]()
    if stage.ring:
        gap = 0 if wide or len(stage.ring) == len(places) else 2 * rim
        size = max(1.0, min(across - gap, down))
        ring = (middle.x + gap / 2, middle.y, size / 2)
        centers = [
            Point(ring[0] + (x - 0.5) * size, middle.y + (y - 0.5) * size)
            if index in stage.ring
            else Point(left + rim, top + rim + y * (height - 2 * rim))
            for index, (x, y) in enumerate(places)
        ]
    else:
        centers = [Point(middle.x + x * across, middle.y + y * down) for x, y in places]
    if len(centers) <= MOST_DISCS and (apart := _apart(centers, stage.radius, frame.grown(-rim))):
        return Arrangement(apart, stage.radius, ring)
    return Arrangement(centers, max(0.1, min(0.5, (across + down) / (2 * len(centers) or 1))), ring)


def _apart(centers: Sequence[Point], radius: float, room: Box) -> list[Point] | None:
    """Return centers in a room whose discs do not touch, or None if pushing them does not help."""
    points, least = [*centers], 2 * radius + 0.2
    for _ in range(60):
        is_calm = True
        for a, b in itertools.combinations(range(len(points)), 2):
            if math.dist(points[a], points[b]) < least:
                is_calm = False
                other = Point(points[b].x + 0.01, points[b].y + 0.003 * (b % 5))
                middle = points[a].part_way(other, 0.5)
                for index, point in ((a, points[a]), (b, other)):
                    box = Box(*middle.towards(point, 0.53 * least), 0, 0)
                    points[index] = box.moved_into(room).center
        if is_calm:
            return points
    return None


def beside(center: Point, radius: float, side: Side, size: Sequence[float], frame: Box) -> Box:
    """Return the box of a size on a side of a disc, moved into the frame."""

    def offset(steps: int, length: float) -> float:
        beyond = radius + RIM + 0.1 + length / 2
        return steps / 2 * beyond if steps % 2 == 0 else steps * max(0, length / 2 - 0.6 * radius)

    x, y = map(offset, side, size)
    return Box.around(Point(center.x + x, center.y + y), size[0], size[1]).moved_into(frame)


@lru_cache(maxsize=8)
def sides_of(stage: Stage, centers: tuple[Point, ...], frame: Box) -> list[list[Side]]:
    """Return the sides of each device: first its own, where a usual card is far from all others."""
    taken = [Box(*center, 0, 0).grown(stage.radius + RIM) for center in centers]
    wide, high = stage.room or (5, LINE)
    margin = _MARGIN * frame.height - stage.radius - RIM - 0.2
    size, found = (wide, max(LINE, min(high, margin))), []
    for center in centers:
        boxes = {side: beside(center, stage.radius, side, size, frame) for side in _SIDES}
        costs = {}
        for side in _SIDES:
            probe = center.towards(Point(center.x + side[0], center.y + side[1]), 2)
            crowd = sum(1 / (1 + math.dist(probe, other)) for other in centers)
            cost = crowd + 0.005 * all(side)
            costs[side] = math.floor(1000 * cost)
        sides = sorted(_SIDES, key=costs.__getitem__)
        own = next((side for side in sides if not any(map(boxes[side].overlaps, taken))), sides[0])
        found.append([*dict.fromkeys((own, *sides))])
        taken.append(boxes[own])
    return found
