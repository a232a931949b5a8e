"""The gesture that partitions the network: a mouse stroke, and the groups that it separates."""

from __future__ import annotations

import math
from collections.abc import Collection, Sequence
from itertools import pairwise

from msgspec.structs import replace

from emulators.visualization.drawing import Shape, measure_text
from emulators.visualization.network.regions import regions_of
from emulators.visualization.partitions import Partition
from emulators.visualization.shapes import Box, Point, distance_to_line
from emulators.visualization.tiles import fitted

MIN_STROKE_LENGTH = 3.0
"""Length in em of the shortest stroke that is no slip of the hand."""
_LOOP = 0.4
"""A stroke is a loop if its ends are closer than this share of its length."""
_TAIL, _FAR = 0.35, 300.0


class Stroke:
    """A loop around some devices, or a line between them that goes on beyond its ends."""

    def __init__(self, points: Sequence[Point]) -> None:
        self.points = points
        self.length = sum(math.dist(*line) for line in pairwise(points))
        self.is_loop = math.dist(points[0], points[-1]) < _LOOP * self.length

    @property
    def completed(self) -> list[Point]:
        """The loop closed, or the line with both ends continued far beyond the picture."""
        points = self.points
        if self.is_loop:
            return [*points, points[0]]
        return [self._beyond(points), *points, self._beyond(points[::-1])]

    def _beyond(self, points: Sequence[Point]) -> Point:
        """Return where the first of some points leads, over enough of them to ignore jitter."""
        end = points[0]
        inner = next((at for at in points if math.dist(end, at) >= _TAIL * self.length), points[-1])
        return inner.move_towards(end, _FAR)

    def split_devices(
        self, centers: Sequence[Point], radius: float, clients: Collection[int] = ()
    ) -> list[list[int]]:
        """Return the devices on either side, the smaller group first; nothing if one is empty.

        A device is on the side of its center. But one of the `clients` whose disc the stroke goes
        through is on neither, and so reaches both.
        """
        if self.length < MIN_STROKE_LENGTH:
            return []
        lines = [*pairwise(self.completed)]
        sides: dict[bool, list[int]] = {False: [], True: []}
        for index, center in enumerate(centers):
            if index not in clients or all(distance_to_line(center, *at) > radius for at in lines):
                sides[self._side(center, centers[0], lines)].append(index)
        groups = sorted(sides.values(), key=lambda side: (len(side), side))
        return groups if all(groups) else []

    def _side(self, point: Point, first: Point, lines: Sequence[tuple[Point, Point]]) -> bool:
        """Return whether a point is inside the loop, or across the line from the `first` one."""
        if self.is_loop:  # by its winding number, as a hand may go round more than once
            return bool(sum(_crossing(point, Point(_FAR, point.y), *line) for line in lines))
        return bool(sum(_crossing(point, first, *line) for line in lines) % 2)


def _crossing(start: Point, end: Point, one: Point, other: Point) -> int:
    """Return 1 or -1 for the direction in which two lines cross, and 0 if they do not."""
    if _is_left(start, one, other) == _is_left(end, one, other):
        return 0
    return _is_left(one, start, end) - _is_left(other, start, end)


def _is_left(point: Point, start: Point, end: Point) -> bool:
    return (end.x - start.x) * (point.y - start.y) < (end.y - start.y) * (point.x - start.x)


def draw_preview(
    stroke: Stroke, partition: Partition, centers: Sequence[Point], says: str, frame: Box
) -> list[Shape]:
    """Return a stroke with the regions of the partition that it would make, and a text by it."""
    regions = regions_of(partition.groups, tuple(centers), frame)
    grounds = [replace(shape, opacity=0.16) for shape in regions if shape.kind == "polygon"]
    rest = stroke.completed if stroke.length >= MIN_STROKE_LENGTH else []
    says = fitted(says, frame.width - 1, bold=True)
    (x, y), width = stroke.points[-1], measure_text(says, True) + 1
    box = Box(x - width / 2, y - 3, width, 1.7).clamp_to(frame)
    return [
        *grounds,
        Shape("line", sum(rest, ()), "bad", width=0.1, dash="dashed", opacity=0.6),
        Shape("line", sum(stroke.points, ()), "bad", width=0.22),
        Shape("box", (*box, 0.4), "bad", "surface"),
        Shape("text", box.center, "bad", text=says, bold=True, anchor="middle"),
    ]
