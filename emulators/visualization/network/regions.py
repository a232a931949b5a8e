"""Regions of a partition: a ground for each group, and one line between them.

Each point belongs to the device that is nearest to it (a Voronoi diagram), so the line is right
wherever the devices stand. player/src/regions.ts is its twin.
"""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from functools import lru_cache

from emulators.visualization.drawing import Shape
from emulators.visualization.partitions import Groups, Partition
from emulators.visualization.shapes import Box, Point

MOST_SITES = 64
"""Among more devices a partition has only its name."""
_EDGE = -1
_Corner = tuple[Point, int]
"""A corner of a cell, and the device whose cell lies beyond the edge that begins there."""


@lru_cache(maxsize=8)
def regions_of(groups: Groups, centers: tuple[Point, ...], frame: Box) -> tuple[Shape, ...]:
    """Return the grounds of groups, each in another tint, and their borders."""
    sides = Partition(groups).group_indices
    grounds, borders = [], []
    for device in sorted(sides) if len(centers) <= MOST_SITES else ():
        cell = _cell(device, centers, frame)
        outline = tuple(number for corner, _ in cell for number in corner)
        grounds.append(Shape("polygon", outline, fill=f"device {sides[device]}", opacity=0.07))
        for (start, other), (end, _) in itertools.pairwise([*cell, *cell[:1]]):
            if other > device and sides.get(other, sides[device]) != sides[device]:
                borders.append(Shape("line", (*start, *end), "bad", width=0.13, dash="dashed"))
    return (*grounds, *borders)


def _cell(device: int, centers: Sequence[Point], frame: Box) -> list[_Corner]:
    """Return the part of a frame that is nearer to a device than to any other."""
    (left, top, width, height), own = frame, centers[device]
    right, bottom = left + width, top + height
    corners = (left, top), (right, top), (right, bottom), (left, bottom)
    cell = [(Point(*corner), _EDGE) for corner in corners]
    for other, center in enumerate(centers):
        middle, across, down = own.interpolate(center, 0.5), center.x - own.x, center.y - own.y
        beyond = [(x - middle.x) * across + (y - middle.y) * down - 1e-6 for (x, y), _ in cell]
        clipped: list[_Corner] = []
        for at, (start, neighbor) in enumerate(cell):
            following = (at + 1) % len(cell)
            here, there = beyond[at], beyond[following]
            if here <= 0:
                clipped.append((start, neighbor))
            if (here <= 0) != (there <= 0):
                crossing = start.interpolate(cell[following][0], here / (here - there))
                clipped.append((crossing, other if here <= 0 else neighbor))
        cell = clipped
    return cell
