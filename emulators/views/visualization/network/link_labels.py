"""Finds free places for the texts that belong to links: their labels, and the pills of messages.

A text stands on or beside its curve if it can. A pill that has no space there moves further away,
and a thin *leader line* connects it to its message. web/player/src/link_labels.ts does the same for
a page.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Sequence
from typing import NamedTuple

from emulators.views.visualization.abbreviation import ELLIPSIS
from emulators.views.visualization.drawing import Shape, make_box, make_centered_text
from emulators.views.visualization.network.curves import Curve
from emulators.views.visualization.network.layout_canvas import Piece, Segment, Sheet, crosses
from emulators.views.visualization.network.links import Link
from emulators.views.visualization.network.pills import MAX_PILL_WIDTH, Pill, Saying
from emulators.views.visualization.shapes import Box, Point, Size, flatten_points
from emulators.views.visualization.tiles import shift_shapes

_ON_CURVE = -1
"""In place of a gap between a text and its curve, this means that the text covers the curve."""
_LABEL_GAPS = (0.2, 0.8, _ON_CURVE)
_PILL_GAPS = (_ON_CURVE, 0.3, 0.9)
_FLIGHT_PILL_GAPS = (1.2,)

_LABEL_SHARES = (0.5, 0.35, 0.65)
"""The positions to try for a label, as shares of the way along its curve."""
_FALLBACK_SHARES_OF_SHORT_LINK = (0.78, 0.4)
_PILL_SHARE_STEP = 0.15

_ARROW_LENGTH_PER_SHARE = 1.8
"""An arrow is about this many times as long as the way from its start to its text."""
_MIN_UNCOVERED_LENGTH = 3.5
_SIDE_TOLERANCE = 0.1

_SHIFT_STEP = 0.7
_FAR_SHIFT_COUNT = 60
_CLOSE_SHIFT_COUNT = 9
_SIDEWAYS_GAP = 1
_LEADER_OVERLAP = 0.4
"""How far a leader line reaches into its pill, so that it also meets a rounded corner."""
_LEADER_TOLERANCE = 0.3
"""How far a leader line may cut into the space that is reserved around a disc or a text."""

_PILL_PADDING = 0.7
_PILL_MARGIN = 0.2
_TEXT_HEIGHT = 1.55
_TEXT_MIDDLE = 0.8
_SECOND_LINE_HEIGHT = 1.2
_ANNOTATIONS_PADDING = 0.25
_BOTTOM_PADDING = 0.05
_ANIMATED_SHARE = 0.7
"""The share of the way from its sender that the pill of a new message is seen to travel."""


# How far a pill may move up or down from its message, in the order in which that is tried.
_FAR_SHIFTS = [sign * _SHIFT_STEP * step for step in range(_FAR_SHIFT_COUNT) for sign in (-1, 1)]
_CLOSE_SHIFTS = _FAR_SHIFTS[: 2 * _CLOSE_SHIFT_COUNT]


class MessageSpot(NamedTuple):
    """Where a message is drawn: at a `share` of the way along a `curve`, in the color `ink`.

    `row` is that of the message's event.
    """

    row: int
    curve: Curve
    share: float
    ink: str


class _Search(NamedTuple):
    """One attempt to place a pill: how far it may move up or down, and what it must not cover."""

    shifts: Sequence[float]
    avoided_lines: Sequence[Segment]


class LinkLabeler:
    """Writes labels and pills on a sheet. They avoid the `arrow_lines` wherever they can."""

    def __init__(self, sheet: Sheet, has_table: bool) -> None:
        self.arrow_lines: list[Segment] = []
        self._sheet = sheet
        self._has_table = has_table
        self._leader_obstacles = [box.inflate(-_LEADER_TOLERANCE) for box in sheet.taken]
        self._written_labels: set[str] = set()

    def put_label(self, link: Link, curve: Curve, *, may_cover_arrows: bool) -> None:
        """Write the label of a link by its curve, unless it has no space or is already written."""
        label = link.label
        if label is None:
            return
        text = "".join(shape.text for shape in label.shapes)
        if text in self._written_labels:
            return
        shares = _LABEL_SHARES
        if link.reach < 1:  # A link that stops short is labeled at its head if possible.
            shares = (link.reach, *_FALLBACK_SHARES_OF_SHORT_LINK)
        avoided_lines = [] if may_cover_arrows else self.arrow_lines
        size = Size(label.width, label.height)
        if box := self._find_box_near(curve, shares, _LABEL_GAPS, size, avoided_lines):
            self._written_labels.add(text)
            self._sheet.write((label,), box)

    def put_flight_pill(self, pill: Pill, spot: MessageSpot, sign_position: Point) -> None:
        """Put the pill of a message in transit beside its sign, if there is space for it there."""
        for variant in pill.sayings:
            if variant.width > MAX_PILL_WIDTH:
                continue
            size = _measure_pill(variant)
            box = self._find_box_near(
                spot.curve, [spot.share], _FLIGHT_PILL_GAPS, size, self.arrow_lines
            )
            if box is not None:
                self._draw_leader(sign_position, box, spot.ink)
                self._add_pill(variant, box, spot, is_current=False)
                return

    def put_current_pill(self, pill: Pill, spot: MessageSpot) -> None:
        """Put the pill of one of this step's messages: close to it, far from it, or in a corner."""
        variants = list(pill.sayings)
        if not self._has_table:
            variants = [variant for variant in variants if variant.width <= MAX_PILL_WIDTH]
        complete = [variant for variant in variants if not variant.text.endswith(ELLIPSIS)]
        shortened = [variant for variant in variants if variant not in complete]

        # Only the last search may cover arrows.
        searches = [_Search(_CLOSE_SHIFTS, self.arrow_lines)]
        if self._has_table:
            searches.append(_Search(_FAR_SHIFTS, self.arrow_lines))
        searches.append(_Search(_FAR_SHIFTS, avoided_lines=[]))

        # A complete text far away beats an abbreviation nearby.
        for group in (complete, shortened):
            for search, variant in itertools.product(searches, group):
                if self._try_pill(variant, spot, search):
                    return
        self._put_pill_in_corner(pill, spot)

    def _try_pill(self, variant: Saying, spot: MessageSpot, search: _Search) -> bool:
        """Put a pill by its curve, or else apart with a leader line. Return whether it fitted."""
        size = _measure_pill(variant)
        anchors = [spot.curve.at(spot.share)]
        if not self._has_table:
            shares = [spot.share, spot.share - _PILL_SHARE_STEP, spot.share + _PILL_SHARE_STEP]
            box = self._find_box_near(spot.curve, shares, _PILL_GAPS, size, search.avoided_lines)
            if box is not None:
                self._add_pill(variant, box, spot, is_current=True)
                return True
            # A card may block every leader line from the message, so try one from further back.
            anchors.append(spot.curve.at(spot.share / 2))
        for anchor in anchors:
            if box := self._find_box_apart(anchor, size, search):
                self._draw_leader(anchor, box, spot.ink)
                self._add_pill(variant, box, spot, is_current=True)
                return True
        return False

    def _put_pill_in_corner(self, pill: Pill, spot: MessageSpot) -> None:
        """Put the first variant that fits into the lower right corner, in the line of notes."""
        whole = self._sheet.whole
        for variant in pill.sayings:
            width, height = _measure_pill(variant)
            # Clamping pulls a box from infinitely far away into the lower right corner.
            box = Box(math.inf, math.inf, width, height).clamp_to(whole)
            if width <= whole.width and not self._sheet.is_taken(box):
                self._draw_leader(spot.curve.at(spot.share), box, spot.ink)
                self._add_pill(variant, box, spot, is_current=True)
                return

    def _find_box_near(
        self,
        curve: Curve,
        shares: Sequence[float],
        gaps: Sequence[float],
        size: Size,
        avoided_lines: Sequence[Segment],
    ) -> Box | None:
        """Return a free box on or beside a curve, or None if there is none.

        It tries each of the `gaps` between box and curve, at each of the `shares` of the way.
        """
        own_lines = curve.segments
        other_lines = [line for line in avoided_lines if line not in own_lines]
        for gap, share in itertools.product(gaps, shares):
            lines = other_lines if gap == _ON_CURVE else avoided_lines
            for center in _list_text_centers(curve, share, gap, size):
                box = Box.around(center, *size).clamp_to(self._sheet.frame)
                if self._sheet.is_free(box, lines):
                    return box
        return None

    def _find_box_apart(self, anchor: Point, size: Size, search: _Search) -> Box | None:
        """Return a free box above or below a point, which a leader line from there can reach."""
        sideways = size.width / 2 + _SIDEWAYS_GAP
        x_offsets = [-sideways, 0] if self._has_table else [0, sideways, -sideways]
        for y_offset, x_offset in itertools.product(search.shifts, x_offsets):
            center = Point(anchor.x + x_offset, anchor.y + y_offset)
            box = Box.around(center, *size).clamp_to(self._sheet.frame)
            is_free = self._sheet.is_free(box, search.avoided_lines)
            if is_free and self._is_unobstructed(_compute_leader(anchor, box)):
                return box
        return None

    def _draw_leader(self, anchor: Point, box: Box, ink: str) -> None:
        """Draw a thin line from a message to its pill, unless it would cross a disc or a text."""
        leader = _compute_leader(anchor, box)
        if self._is_unobstructed(leader):
            self._sheet.back.append(Piece([Shape("line", flatten_points(leader), ink, width=0.07)]))

    def _is_unobstructed(self, leader: Segment) -> bool:
        return not any(crosses(leader, box) for box in self._leader_obstacles)

    def _add_pill(self, variant: Saying, box: Box, spot: MessageSpot, *, is_current: bool) -> None:
        """Put a pill into a box. That of a current message moves there from near its sender."""
        corner = Point(box.x, box.y)
        animation_start = None
        if is_current:
            box_at_sender = Box.around(spot.curve.start, box.width, box.height)
            corner_at_sender = Point(box_at_sender.x, box_at_sender.y)
            animation_start = corner.interpolate(corner_at_sender, _ANIMATED_SHARE)
        shapes = _draw_pill(variant, spot.ink, is_current)
        self._sheet.front.append(Piece(shapes, corner, box, row=spot.row, start=animation_start))
        self._sheet.taken.append(box.inflate(_PILL_MARGIN))


def _list_text_centers(curve: Curve, share: float, gap: float, size: Size) -> list[Point]:
    """Return where the center of a text could be, at a `share` of a curve and `gap` away from it.

    These are the two sides of the curve, the outer one first. `_ON_CURVE` gives the point on the
    curve itself, but only if the curve is straight and enough of it stays visible.
    """
    point = curve.at(share)
    point_aside = curve.at(share, aside=1)
    # The unit vector at a right angle to the curve, without its signs.
    normal_x = abs(point_aside.x - point.x)
    normal_y = abs(point_aside.y - point.y)
    if gap == _ON_CURVE:
        covered_length = normal_y * size.width + normal_x * size.height
        arrow_length = _ARROW_LENGTH_PER_SHARE * share * math.dist(curve.start, curve.end)
        if curve.is_bent or covered_length > arrow_length - _MIN_UNCOVERED_LENGTH:
            return []
        return [point]
    distance = (normal_x * size.width + normal_y * size.height) / 2 + gap
    right = curve.at(share, aside=distance)
    left = curve.at(share, aside=-distance)
    return [left, right] if _bulges_left(curve) else [right, left]


def _bulges_left(curve: Curve) -> bool:
    """Return whether the outer side of a curve is its left one, seen from its start."""
    chord_middle = curve.start.interpolate(curve.end, 0.5)
    right_distance = math.dist(curve.at(0.5, aside=1), chord_middle)
    left_distance = math.dist(curve.at(0.5, aside=-1), chord_middle)
    return right_distance < left_distance - _SIDE_TOLERANCE


def _compute_leader(anchor: Point, box: Box) -> Segment:
    return anchor, anchor.clamp_to(box.inflate(-_LEADER_OVERLAP))


def _measure_pill(variant: Saying) -> Size:
    annotations = variant.marks
    height = _TEXT_HEIGHT if variant.text else _ANNOTATIONS_PADDING
    if annotations.shapes:
        height += annotations.height + _ANNOTATIONS_PADDING
    else:
        height += _BOTTOM_PADDING
    if variant.second:
        height += _SECOND_LINE_HEIGHT
    return Size(max(variant.width, annotations.width) + _PILL_PADDING, height)


def _draw_pill(variant: Saying, ink: str, is_current: bool) -> list[Shape]:
    """Draw a pill with its upper left corner at the origin.

    A current message's pill is bold. It is also filled with its color, unless it has annotations,
    which need a neutral background.
    """
    width, height = _measure_pill(variant)
    annotations = variant.marks
    is_filled = is_current and not annotations.shapes
    fill = ink if is_filled else "surface"
    text_ink = "on_color" if is_filled else "text"
    shapes = [
        make_box((0, 0, width, height), corner_radius=0.4, ink=ink, fill=fill),
        make_centered_text(variant.text, width / 2, _TEXT_MIDDLE, ink=text_ink, bold=is_current),
    ]
    if variant.second:
        y = _TEXT_MIDDLE + _SECOND_LINE_HEIGHT
        shapes.append(
            make_centered_text(variant.second, width / 2, y, ink=text_ink, bold=is_current)
        )
    annotations_left = (width - annotations.width) / 2
    annotations_top = height - annotations.height - _ANNOTATIONS_PADDING
    shapes += shift_shapes(annotations.shapes, annotations_left, annotations_top)
    return shapes
