"""Positions the devices in a frame when there is no table, and ranks the sides for their cards.

Both depend only on the stage and the frame, so nothing jumps from step to step. Several spreads of
the devices are tried, and each scores its area times the quality of the sides that it leaves for
the cards. With one fixed spread, a small window would fold values and hide arrows behind cards.
web/player/src/placement.ts does the same for a page.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from emulators.views.visualization.network.layout_canvas import Segment, crosses
from emulators.views.visualization.network.stage import Stage
from emulators.views.visualization.shapes import Box, Circle, Point, Size
from emulators.views.visualization.tiles import LINE_HEIGHT

DISC_RIM = 0.35
"""The space around a disc for its halo and its signs."""
MAX_DISCS = 100
"""More devices than this are drawn as dots."""

_FRAME_CLEARANCE = 0.1
_SIDE_MARGINS = (1.0, 3.5, 5.5, 7.7)
"""The widths that are tried for the cards to the left and to the right of all devices."""
_TOP_MARGIN_SHARES = (0.3, 0.7, 1.0)
"""The heights that are tried for the cards above and below all devices, relative to a card."""
_VERTICAL_PADDING = 0.6
_MIN_WIDTH_SHARE = 0.42
_MAX_WIDTH_TO_HEIGHT = 1.5
_MAX_HEIGHT_TO_WIDTH = 1.4
_WIDTH_PER_DEVICE = 2.5
"""In a low frame, the devices may take this much width even if that squashes their circle."""
# Of two arrangements that are nearly as good, the first wins, whatever the rounding errors are.
_MIN_AREA_GAIN = 0.01
_MIN_SCORE_RATIO = 1.001

_MAX_CORNER_DEVICES = 2
"""This many devices outside a ring fit into the corners. More need a column beside it."""
_RING_SPOKE_COUNT = 19
_SPOKES_PER_RADIAN = 3

_MIN_DOT_RADIUS = 0.1
_MAX_DOT_RADIUS = 0.5
_MIN_DISC_GAP = 0.2
_MAX_PUSH_ROUNDS = 60
_PUSH_SHARE = 0.53
"""Slightly more than half, so that two discs that were pushed apart no longer touch."""

_CROWD_CARD_SIZE = (5, LINE_HEIGHT)
_MAX_CARD_HEIGHT_SHARE = 0.24
"""The share of the frame's height for the cards above the devices, and again for those below."""
_CARD_PADDING = 0.2
_CARD_DISTANCE = 0.3
_OFF_CENTER_DISTANCE = 0.5
_FLUSH_SHARE = 0.6
"""How far beyond the center of a disc a flush card begins, relative to the radius."""

# The factors by which one badly placed card lowers the quality of an arrangement.
_QUALITY_OFF_CORNER = 0.75
_QUALITY_OVER_CHANNEL = 0.55
_QUALITY_WITHOUT_SPACE = 0.35
_PROBE_DISTANCE = 2
_ASYMMETRY_PENALTY = 0.005
_CROWDING_RESOLUTION = 1000

# How a card stands relative to its disc along one axis. A negative value is the mirror image.
_CENTERED = 0
_FLUSH = 1
"""The card begins near one edge of the disc, and extends past the other."""
_BEYOND = 2
"""The card begins after the disc ends."""
_OFF_CENTER = 3
"""The card begins just after the center of the disc."""


class CardSide(NamedTuple):
    """Where a card stands relative to its disc. Positive values are to the right and downward."""

    horizontal: int
    vertical: int


_SIDES = (
    CardSide(_BEYOND, _CENTERED),
    CardSide(-_BEYOND, _CENTERED),
    CardSide(_CENTERED, _BEYOND),
    CardSide(_CENTERED, -_BEYOND),
    CardSide(_FLUSH, _BEYOND),
    CardSide(-_FLUSH, _BEYOND),
    CardSide(_FLUSH, -_BEYOND),
    CardSide(-_FLUSH, -_BEYOND),
    CardSide(_BEYOND, _FLUSH),
    CardSide(-_BEYOND, _FLUSH),
    CardSide(_BEYOND, -_FLUSH),
    CardSide(-_BEYOND, -_FLUSH),
    CardSide(_OFF_CENTER, _BEYOND),
    CardSide(-_OFF_CENTER, _BEYOND),
    CardSide(_OFF_CENTER, -_BEYOND),
    CardSide(-_OFF_CENTER, -_BEYOND),
)


class Arrangement(NamedTuple):
    """The centers and the radius of the discs, and the circle of a ring if there is one.

    If the radius is not that of the stage, the devices are too close for discs, and become dots.
    """

    centers: Sequence[Point]
    radius: float
    ring: Circle | None = None


class SideRanking(NamedTuple):
    """For each device, the sides for its card with the best first, and how good those are.

    `quality` is 1 if every card has a free side, and falls toward 0 with each compromise.
    """

    sides: list[list[CardSide]]
    quality: float


# -- Spreading the devices


@lru_cache(maxsize=8)
def arrange_devices(stage: Stage, frame: Box) -> Arrangement:
    """Spread the devices over as much of a frame as still leaves space for their cards."""
    if stage.is_crowd:
        inner_frame = frame.inflate(-_get_frame_margin(stage))
        return _spread_devices(stage, frame, Size(inner_frame.width, inner_frame.height))
    best_arrangement = Arrangement(centers=(), radius=0)
    best_score = -1.0
    for size in _list_spread_sizes(stage, frame):
        area = min(size) ** 2 if stage.ring else size.width * size.height
        if area <= best_score + _MIN_AREA_GAIN:
            continue  # The score is at most the area.
        arrangement = _spread_devices(stage, frame, size)
        score = 0.0  # Devices that have become dots have no cards.
        if arrangement.radius == stage.radius:
            ranking = rank_sides(stage, tuple(arrangement.centers), frame, arrangement.ring)
            score = area * ranking.quality
        if score > best_score * _MIN_SCORE_RATIO:
            best_arrangement = arrangement
            best_score = score
    return best_arrangement


def _get_frame_margin(stage: Stage) -> float:
    """Return the minimum distance between the center of a disc and the edge of the frame."""
    return stage.radius + DISC_RIM + _FRAME_CLEARANCE


def _list_spread_sizes(stage: Stage, frame: Box) -> list[Size]:
    """Return the sizes to try for the area of the devices. They leave various margins for cards."""
    _, _, max_width, max_height = frame.inflate(-_get_frame_margin(stage))
    min_width = _MIN_WIDTH_SHARE * frame.width
    card_height = _estimate_card_size(stage, frame).height
    sizes = []
    for side_margin, top_share in itertools.product(_SIDE_MARGINS, _TOP_MARGIN_SHARES):
        width = min(max_width, max(min_width, max_width - 2 * side_margin))
        height = max_height - 2 * top_share * card_height - _VERTICAL_PADDING
        sizes.append(_limit_aspect_ratio(Size(width, height), stage))
    return sizes


def _limit_aspect_ratio(size: Size, stage: Stage) -> Size:
    """Shorten the longer side of an area, so that a circle in it does not look squashed."""
    width = max(1.0, size.width)
    height = max(1.0, size.height)
    if all(y == 0 for _, y in stage.places):  # A row has no height.
        return Size(width, height)
    max_width = max(_MAX_WIDTH_TO_HEIGHT * height, _WIDTH_PER_DEVICE * len(stage.places))
    return Size(min(width, max_width), min(height, _MAX_HEIGHT_TO_WIDTH * width))


def _spread_devices(stage: Stage, frame: Box, max_size: Size) -> Arrangement:
    """Spread the devices over an area in the middle of the frame.

    Discs that would touch are pushed apart. If there is no space for that, all devices become dots.
    """
    size = _limit_aspect_ratio(max_size, stage)
    if stage.ring:
        ring = _place_ring(stage, frame, size)
        centers = _place_around_ring(stage, frame, ring)
    else:
        ring = None
        middle = frame.center
        centers = [
            Point(middle.x + x * size.width, middle.y + y * size.height) for x, y in stage.places
        ]
    if len(centers) <= MAX_DISCS:
        bounds = frame.inflate(-_get_frame_margin(stage))
        if separated_centers := _push_apart(centers, stage.radius, bounds):
            return Arrangement(separated_centers, stage.radius, ring)
    # There is no space for discs, so the devices become dots that shrink with their number.
    length_per_device = (size.width + size.height) / max(1, 2 * len(centers))
    dot_radius = max(_MIN_DOT_RADIUS, min(_MAX_DOT_RADIUS, length_per_device))
    return Arrangement(centers, dot_radius, ring)


def _place_ring(stage: Stage, frame: Box, size: Size) -> Circle:
    """Return the circle of a ring. In a crowd, it makes way for the devices that are not on it."""
    outsider_count = len(stage.places) - len(stage.ring)
    needs_column = stage.is_crowd and outsider_count > _MAX_CORNER_DEVICES
    column_width = 2 * _get_frame_margin(stage) if needs_column else 0
    diameter = max(1.0, min(size.width - column_width, size.height))
    return Circle(frame.center.x + column_width / 2, frame.center.y, diameter / 2)


def _place_around_ring(stage: Stage, frame: Box, ring: Circle) -> list[Point]:
    """Return the centers of all devices: on the ring, or else at the left edge of the frame."""
    diameter = 2 * ring.radius
    bounds = frame.inflate(-_get_frame_margin(stage))
    centers = []
    for device, (x, y) in enumerate(stage.places):
        if device in stage.ring:
            # The places are in a unit square, whose middle is that of the ring.
            centers.append(Point(ring.x + (x - 0.5) * diameter, ring.y + (y - 0.5) * diameter))
        else:
            centers.append(Point(bounds.x, bounds.y + y * bounds.height))
    return centers


def _push_apart(centers: Sequence[Point], radius: float, bounds: Box) -> list[Point] | None:
    """Move centers within `bounds` until no two discs touch. Return None if that does not work."""
    points = list(centers)
    min_distance = 2 * radius + _MIN_DISC_GAP
    push_distance = _PUSH_SHARE * min_distance
    for _ in range(_MAX_PUSH_ROUNDS):
        has_moved = False
        for first, second in itertools.combinations(range(len(points)), 2):
            if math.dist(points[first], points[second]) < min_distance:
                has_moved = True
                # A tiny nudge makes devices at the same point part in various directions.
                x, y = points[second]
                second_point = Point(x + 0.01, y + 0.003 * (second % 5))
                middle = points[first].interpolate(second_point, 0.5)
                points[first] = middle.move_towards(points[first], push_distance).clamp_to(bounds)
                points[second] = middle.move_towards(second_point, push_distance).clamp_to(bounds)
        if not has_moved:
            return points
    return None


# -- The sides for their cards


@lru_cache(maxsize=32)
def rank_sides(
    stage: Stage, centers: tuple[Point, ...], frame: Box, ring: Circle | None
) -> SideRanking:
    """Rank the sides on which the card of each device could stand.

    A device's best side comes first. It is the highest-rated one on which a typical card covers
    neither a disc nor the best side of an earlier device.
    """
    disc_size = 2 * (stage.radius + DISC_RIM)
    taken_boxes = [Box.around(center, disc_size, disc_size) for center in centers]
    card_size = _estimate_card_size(stage, frame)
    paths = list_message_paths(stage, centers, ring)
    sides_by_device = []
    quality = 1.0
    for center in centers:
        boxes = {
            side: place_beside(center, stage.radius, side, card_size, frame) for side in _SIDES
        }
        qualities = {side: _rate_side(side, box, paths) for side, box in boxes.items()}
        sides = sorted(
            _SIDES, key=lambda side: (-qualities[side], _measure_crowding(side, center, centers))
        )
        free_sides = (side for side in sides if not any(map(boxes[side].overlaps, taken_boxes)))
        best_side = next(free_sides, None)
        if best_side is None:
            quality *= _QUALITY_WITHOUT_SPACE
        else:
            quality *= qualities[best_side]
            sides.remove(best_side)
            sides.insert(0, best_side)
        sides_by_device.append(sides)
        taken_boxes.append(boxes[sides[0]])
    return SideRanking(sides_by_device, quality)


def _estimate_card_size(stage: Stage, frame: Box) -> Size:
    """Return the size of a typical card. In a low frame, it has to be lower."""
    width, height = _CROWD_CARD_SIZE if stage.is_crowd else stage.room
    max_height = _MAX_CARD_HEIGHT_SHARE * frame.height - stage.radius - DISC_RIM - _CARD_PADDING
    return Size(width, max(LINE_HEIGHT, min(height, max_height)))


def _rate_side(side: CardSide, card_box: Box, paths: Sequence[Segment]) -> float:
    """Return how good a side is for a card, from 0 to 1."""
    if any(crosses(path, card_box) for path in paths):
        return _QUALITY_OVER_CHANNEL
    if abs(side.horizontal) == _OFF_CENTER:
        return _QUALITY_OFF_CORNER
    return 1


def _measure_crowding(side: CardSide, center: Point, centers: Sequence[Point]) -> int:
    """Rate how crowded one side of the disc at `center` is: the nearer other discs, the higher.

    The result is an integer, so that symmetric sides are equal despite floating-point errors.
    """
    direction = Point(center.x + side.horizontal, center.y + side.vertical)
    probe = center.move_towards(direction, _PROBE_DISTANCE)
    crowding = sum(1 / (1 + math.dist(probe, other)) for other in centers)
    is_centered = _CENTERED in (side.horizontal, side.vertical)
    if not is_centered:
        crowding += _ASYMMETRY_PENALTY
    return math.floor(_CROWDING_RESOLUTION * crowding)


def place_beside(
    center: Point, radius: float, side: CardSide, size: Sequence[float], frame: Box
) -> Box:
    """Return the box of a card on one side of a disc. It is moved if it would leave the frame."""
    horizontal, vertical = side
    width, height = size
    x = center.x + _compute_offset(horizontal, width, radius)
    y = center.y + _compute_offset(vertical, height, radius)
    return Box.around(Point(x, y), width, height).clamp_to(frame)


def _compute_offset(position: int, card_length: float, radius: float) -> float:
    """Return how far the center of a card is from that of its disc, along one axis of a side."""
    half_length = card_length / 2
    if abs(position) == _BEYOND:
        distance = radius + DISC_RIM + _CARD_DISTANCE + half_length
    elif abs(position) == _FLUSH:
        distance = max(0, half_length - _FLUSH_SHARE * radius)
    elif abs(position) == _OFF_CENTER:
        distance = _OFF_CENTER_DISTANCE + half_length
    else:
        distance = 0
    return math.copysign(distance, position)


def list_message_paths(
    stage: Stage, centers: Sequence[Point], ring: Circle | None
) -> list[Segment]:
    """Return the lines along which messages are likely to travel, so that cards can avoid them."""
    if ring:
        return _list_ring_spokes(stage, centers, ring)
    return [(centers[source], centers[destination]) for source, destination in stage.paths]


def _list_ring_spokes(stage: Stage, centers: Sequence[Point], ring: Circle) -> list[Segment]:
    """Return lines from the middle of a ring to all around its edge, and to each device outside."""
    ends = []
    for index in range(_RING_SPOKE_COUNT):
        angle = index / _SPOKES_PER_RADIAN
        x = ring.x + ring.radius * math.sin(angle)
        y = ring.y + ring.radius * math.cos(angle)
        ends.append(Point(x, y))
    ends += [center for device, center in enumerate(centers) if device not in stage.ring]
    hub = Point(ring.x, ring.y)
    return [(hub, end) for end in ends]
