"""Places freely positioned devices in a frame, and the cards beside them.

Both depend only on the stage and the frame, so nothing jumps from step to step.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from emulators.visualization.network.board import Stage
from emulators.visualization.network.layout_canvas import Line, crosses
from emulators.visualization.shapes import Box, Point
from emulators.visualization.tiles import LINE

RIM = 0.35
"""The room around a disc for its halo and its signs."""
MOST_DISCS = 100
_MARGIN = 0.24
"""The share of the height that the cards above the devices get at most, and those below."""
_ASIDES, _ABOVE = (1.0, 3.5, 5.5, 7.7), (0.3, 0.7, 1.0)
"""The room for cards that is tried: at the sides, and above and below as a share of a card."""
_ASKEW, _ON_LINE, _NO_ROOM = 0.75, 0.55, 0.35
"""What an arrangement is still worth for a card off a corner, over a channel, or without room."""
Side = tuple[int, int]
"""Where a card is, across and down: 2 is beyond the disc, 0 at its middle, 1 level with its edge,
and 3 just clear of its middle.
"""
_SIDES = (
    *((2, 0), (-2, 0), (0, 2), (0, -2), (1, 2), (-1, 2), (1, -2), (-1, -2)),
    *((2, 1), (-2, 1), (2, -1), (-2, -1), (3, 2), (-3, 2), (3, -2), (-3, -2)),
)


class Arrangement(NamedTuple):
    """The centers and the radius of the discs, and the circle of a ring if there is one."""

    centers: Sequence[Point]
    radius: float
    ring: tuple[float, ...] = ()


@lru_cache(maxsize=8)
def arranged(stage: Stage, frame: Box) -> Arrangement:
    """Return where devices stand: as far apart as leaves room for their cards."""
    rim = stage.radius + RIM + 0.1
    across, down = frame.width - 2 * rim, frame.height - 2 * rim
    if not stage.room:
        return _spread(stage, frame, across, down)
    best, most = Arrangement((), 0), -1.0
    for aside, above in itertools.product(_ASIDES, _ABOVE):
        wide = min(across, max(0.42 * frame.width, across - 2 * aside))
        high = down - 2 * above * _card_size(stage, frame)[1] - 0.6
        wide, high = _in_proportion(wide, high)
        worth = min(wide, high) ** 2 if stage.ring else wide * high
        if worth > most + 0.01:
            found = _spread(stage, frame, wide, high)
            has_discs = found.radius == stage.radius
            worth *= sides_of(stage, tuple(found.centers), frame, found.ring)[1] if has_discs else 0
            if worth > most * 1.001:
                best, most = found, worth
    return best


def _in_proportion(across: float, down: float) -> tuple[float, float]:
    across, down = max(1.0, across), max(1.0, down)
    return min(across, 1.5 * down), min(down, 1.4 * across)


def _spread(stage: Stage, frame: Box, across: float, down: float) -> Arrangement:
    """Return devices within a size. Close ones move apart; without room for that, all are dots."""
    left, top, _, height = frame
    places, rim = stage.places, stage.radius + RIM + 0.1
    across, down = _in_proportion(across, down)
    middle, ring = frame.center, tuple[float, ...]()
    if stage.ring:
        gap = 0 if stage.room or len(places) - len(stage.ring) <= 2 else 2 * rim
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
    if len(centers) <= MOST_DISCS and (apart := _apart(centers, stage.radius, frame.inflate(-rim))):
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
                middle = points[a].interpolate(other, 0.5)
                for index, point in ((a, points[a]), (b, other)):
                    box = Box(*middle.move_towards(point, 0.53 * least), 0, 0)
                    points[index] = box.clamp_to(room).center
        if is_calm:
            return points
    return None


def beside(center: Point, radius: float, side: Side, size: Sequence[float], frame: Box) -> Box:
    """Return the box of a size on a side of a disc, moved into the frame."""

    def offset(steps: int, length: float) -> float:
        reach = (
            0,
            max(0, length / 2 - 0.6 * radius),
            radius + RIM + 0.3 + length / 2,
            0.5 + length / 2,
        )
        return math.copysign(reach[abs(steps)], steps)

    x, y = map(offset, side, size)
    return Box.around(Point(center.x + x, center.y + y), size[0], size[1]).clamp_to(frame)


def _card_size(stage: Stage, frame: Box) -> tuple[float, float]:
    """Return the size of a usual card."""
    wide, high = stage.room or (5, LINE)
    return wide, max(LINE, min(high, _MARGIN * frame.height - stage.radius - RIM - 0.2))


def lines_of(stage: Stage, centers: Sequence[Point], ring: Sequence[float]) -> list[Line]:
    """Return the lines from which cards keep away: the channels, or else those from the middle
    of a ring to its edge and to the devices outside.

    A device that has no channels, such as an observer, may send to any other.
    """
    if not ring:
        links = stage.channels if stage.room else ()
        pairs = [(link.source, link.destination) for link in links]
        linked = sorted({device for pair in pairs for device in pair})
        # The channels between the groups of a partition are missing, but carry no messages.
        unlinked = [] if stage.groups else [at for at in range(len(centers)) if at not in linked]
        pairs += itertools.product(unlinked, linked)
        return [(centers[source], centers[destination]) for source, destination in pairs]
    x, y, radius = ring
    ends = ((radius * math.sin(turn / 3), radius * math.cos(turn / 3)) for turn in range(19))
    outside = (center for index, center in enumerate(centers) if index not in stage.ring)
    return [(Point(x, y), end) for end in (*(Point(x + u, y + v) for u, v in ends), *outside)]


@lru_cache(maxsize=32)
def sides_of(
    stage: Stage, centers: tuple[Point, ...], frame: Box, ring: tuple[float, ...]
) -> tuple[list[list[Side]], float]:
    """Return the sides of each device, and what they are worth, from 0 to 1.

    Its own comes first: there a usual card covers nothing, and is far from all others.
    """
    taken = [Box(*center, 0, 0).inflate(stage.radius + RIM) for center in centers]
    size, lines = _card_size(stage, frame), lines_of(stage, centers, ring)
    found, worth = [], 1.0
    for center in centers:
        boxes = {side: beside(center, stage.radius, side, size, frame) for side in _SIDES}
        costs = {}
        for side, box in boxes.items():
            probe = center.move_towards(Point(center.x + side[0], center.y + side[1]), 2)
            crowd = sum(1 / (1 + math.dist(probe, other)) for other in centers)
            is_on_line = any(crosses(line, box) for line in lines)
            share = _ON_LINE if is_on_line else _ASKEW if abs(side[0]) == 3 else 1
            costs[side] = -share, math.floor(1000 * (crowd + 0.005 * all(side)))
        sides = sorted(_SIDES, key=costs.__getitem__)
        own = next((side for side in sides if not any(map(boxes[side].overlaps, taken))), None)
        worth *= _NO_ROOM if own is None else -costs[own][0]
        found.append([*dict.fromkeys((own or sides[0], *sides))])
        taken.append(boxes[own or sides[0]])
    return found, worth
