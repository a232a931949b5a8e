"""Shows a partition as regions: a tinted background for each group, with borders between them.

Each point belongs to the device that is nearest to it (a Voronoi diagram), so the borders are right
wherever the devices stand. web/player/src/regions.ts does the same for a page.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from itertools import pairwise
from typing import NamedTuple

from emulators.views.visualization.description import NOBODY
from emulators.views.visualization.drawing import Shape, get_device_color
from emulators.views.visualization.partitions import Groups, Partition
from emulators.views.visualization.shapes import Box, Point, flatten_points

_MAX_DEVICES = 64
"""Among more devices, a partition is shown only by its name."""
_TOLERANCE = 1e-6


class _Corner(NamedTuple):
    """A corner of a device's cell.

    `neighbor` is the device beyond the edge that begins here, or `NOBODY` at the frame.
    """

    point: Point
    neighbor: int


@lru_cache(maxsize=8)
def draw_regions(groups: Groups, centers: tuple[Point, ...], frame: Box) -> tuple[Shape, ...]:
    """Draw a background in its group's color behind each device, and then the groups' borders."""
    if len(centers) > _MAX_DEVICES:
        return ()
    group_indices = Partition(groups).group_indices
    backgrounds = []
    borders = []
    for device, group in sorted(group_indices.items()):
        cell = _compute_cell(device, centers, frame)
        outline = flatten_points(corner.point for corner in cell)
        backgrounds.append(Shape("polygon", outline, fill=get_device_color(group), opacity=0.07))
        for start, end in pairwise([*cell, *cell[:1]]):
            is_border = group_indices.get(start.neighbor, group) != group
            # Two cells share each border. That of the lower device draws it.
            if is_border and device < start.neighbor:
                borders.append(draw_border(start.point, end.point))
    return (*backgrounds, *borders)


def draw_border(start: Point, end: Point) -> Shape:
    """Draw a red, dashed line that separates two groups of a partition."""
    return Shape("line", (*start, *end), ink="bad", width=0.13, dash="dashed")


def _compute_cell(device: int, centers: Sequence[Point], frame: Box) -> list[_Corner]:
    """Return the polygon of all points in a frame that are nearer to a device than to any other."""
    left, top, width, height = frame
    right = left + width
    bottom = top + height
    frame_corners = [Point(left, top), Point(right, top), Point(right, bottom), Point(left, bottom)]
    cell = [_Corner(point, NOBODY) for point in frame_corners]
    for rival, rival_center in enumerate(centers):
        if rival != device:
            cell = _clip_cell(cell, centers[device], rival_center, rival)
    return cell


def _clip_cell(
    cell: Sequence[_Corner], center: Point, rival_center: Point, rival: int
) -> list[_Corner]:
    """Cut off the part of a cell that is nearer to the device `rival` than to its own `center`.

    This is one step of the Sutherland-Hodgman algorithm.
    """
    middle = center.interpolate(rival_center, 0.5)
    dx = rival_center.x - center.x
    dy = rival_center.y - center.y

    def measure_overshoot(point: Point) -> float:
        """Return a multiple of how far a point is beyond the line halfway between the devices."""
        return (point.x - middle.x) * dx + (point.y - middle.y) * dy - _TOLERANCE

    clipped_cell = []
    for start, end in pairwise([*cell, *cell[:1]]):
        start_overshoot = measure_overshoot(start.point)
        end_overshoot = measure_overshoot(end.point)
        keeps_start = start_overshoot <= 0
        keeps_end = end_overshoot <= 0
        if keeps_start:
            clipped_cell.append(start)
        if keeps_start != keeps_end:
            share = start_overshoot / (start_overshoot - end_overshoot)
            crossing = start.point.interpolate(end.point, share)
            clipped_cell.append(_Corner(crossing, rival if keeps_start else start.neighbor))
    return clipped_cell
