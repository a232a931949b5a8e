"""The gesture that partitions the network: a stroke of the mouse, and the groups that it separates.

web/site/src/player/stroke.ts does the same for a page.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Sequence
from itertools import pairwise

from msgspec.structs import replace

from emulators.views.visualization.drawing import Shape, make_box, make_centered_text, measure_text
from emulators.views.visualization.network.layout_canvas import Segment
from emulators.views.visualization.network.regions import draw_regions
from emulators.views.visualization.partitions import Partition
from emulators.views.visualization.shapes import Box, Point, distance_to_line, flatten_points
from emulators.views.visualization.tiles import fit_text

MIN_STROKE_LENGTH = 3.0
"""A stroke that is shorter than this, in em, is taken for a slip of the hand."""
_MAX_LOOP_GAP = 0.4
"""A stroke is a loop if the distance between its ends is less than this share of its length."""
_DIRECTION_SHARE = 0.35
"""The share of a stroke from which the direction of an end is taken, so that jitter is ignored."""
_FAR_AWAY = 300.0
"""A distance that is certain to lead out of the picture."""

_CAPTION_PADDING = 1
_CAPTION_HEIGHT = 1.7
_CAPTION_RISE = 3
"""How far above the mouse pointer the top of the caption is."""


class Stroke:
    """A loop around some devices, or a line between them that is continued beyond its ends."""

    def __init__(self, points: Sequence[Point]) -> None:
        self.points = points
        self.length = sum(math.dist(start, end) for start, end in pairwise(points))
        self.is_loop = math.dist(points[0], points[-1]) < _MAX_LOOP_GAP * self.length

    @property
    def boundary(self) -> list[Point]:
        """The points of the loop after closing it, or of the line after extending both its ends."""
        points = self.points
        if self.is_loop:
            return [*points, points[0]]
        return [self._extend_start(points), *points, self._extend_start(points[::-1])]

    def _extend_start(self, points: Sequence[Point]) -> Point:
        """Return a point far outside the picture that continues a path backward from its start."""
        start = points[0]
        for point in points:
            if math.dist(start, point) >= _DIRECTION_SHARE * self.length:
                return point.move_towards(start, _FAR_AWAY)
        return points[-1].move_towards(start, _FAR_AWAY)

    def split_devices(
        self, centers: Sequence[Point], radius: float, clients: Collection[int] = ()
    ) -> list[list[int]]:
        """Return the devices on either side, the smaller group first, or [] if a side is empty.

        A device is on the side of its center. But if the stroke passes through the disc of one of
        the `clients`, that client is in neither group, and so can reach both.
        """
        if self.length < MIN_STROKE_LENGTH:
            return []
        segments = list(pairwise(self.boundary))
        near_side = []
        far_side = []
        for device, center in enumerate(centers):
            if device in clients and _touches_disc(segments, center, radius):
                continue
            if self.is_loop:
                is_cut_off = _is_enclosed(center, segments)
            else:
                is_cut_off = _are_separated(center, centers[0], segments)
            if is_cut_off:
                far_side.append(device)
            else:
                near_side.append(device)
        if not near_side or not far_side:
            return []
        return sorted([near_side, far_side], key=lambda group: (len(group), group))


def _touches_disc(segments: Sequence[Segment], center: Point, radius: float) -> bool:
    return any(distance_to_line(center, start, end) <= radius for start, end in segments)


def _is_enclosed(point: Point, loop: Sequence[Segment]) -> bool:
    """Return whether a point is inside a loop, even if that goes around it more than once."""
    ray = (point, Point(_FAR_AWAY, point.y))
    winding_number = sum(_get_crossing_direction(ray, segment) for segment in loop)
    return winding_number != 0


def _are_separated(first: Point, second: Point, line: Sequence[Segment]) -> bool:
    """Return whether two points are on different sides of a line that runs across the picture."""
    net_crossings = sum(_get_crossing_direction((first, second), segment) for segment in line)
    return net_crossings % 2 == 1


def _get_crossing_direction(ray: Segment, segment: Segment) -> int:
    """Return 1 if a segment crosses a ray from its left, -1 from its right, and 0 if it misses."""
    ray_start, ray_end = ray
    start, end = segment
    if _is_left_of(ray_start, segment) == _is_left_of(ray_end, segment):
        return 0
    starts_left = _is_left_of(start, ray)
    if starts_left == _is_left_of(end, ray):
        return 0
    return 1 if starts_left else -1


def _is_left_of(point: Point, line: Segment) -> bool:
    """Return whether a point is to the left of a line, looking from its start to its end."""
    start, end = line
    return (end.x - start.x) * (point.y - start.y) < (end.y - start.y) * (point.x - start.x)


def draw_preview(
    stroke: Stroke, partition: Partition, centers: Sequence[Point], caption: str, frame: Box
) -> list[Shape]:
    """Draw a stroke in progress, with the regions of the partition that it would create."""
    regions = draw_regions(partition.groups, tuple(centers), frame)
    backgrounds = [replace(shape, opacity=0.16) for shape in regions if shape.kind == "polygon"]
    boundary = stroke.boundary if stroke.length >= MIN_STROKE_LENGTH else []

    text = fit_text(caption, frame.width - _CAPTION_PADDING, bold=True)
    width = measure_text(text, bold=True) + _CAPTION_PADDING
    pointer = stroke.points[-1]
    box = Box(pointer.x - width / 2, pointer.y - _CAPTION_RISE, width, _CAPTION_HEIGHT)
    box = box.clamp_to(frame)
    return [
        *backgrounds,
        Shape("line", flatten_points(boundary), ink="bad", width=0.1, dash="dashed", opacity=0.6),
        Shape("line", flatten_points(stroke.points), ink="bad", width=0.22),
        make_box(box, corner_radius=0.4, ink="bad", fill="surface"),
        make_centered_text(text, *box.center, ink="bad", bold=True),
    ]
