"""Animates messages while a run plays in simulated time: each is as far on its way as it is then.

web/player/src/traffic.ts does the same for a page.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import lru_cache
from itertools import islice
from typing import NamedTuple

from emulators.views.visualization.abbreviation import list_abbreviations
from emulators.views.visualization.annotations import has_held_item
from emulators.views.visualization.description import EventRow
from emulators.views.visualization.drawing import (
    Shape,
    get_device_color,
    make_box,
    make_centered_text,
    measure_text,
)
from emulators.views.visualization.network.curves import Curve
from emulators.views.visualization.network.discs import draw_loss_cross, draw_token
from emulators.views.visualization.network.layout import NetworkPicture
from emulators.views.visualization.network.layout_canvas import Piece
from emulators.views.visualization.network.links import MAX_FLIGHTS, get_endpoints
from emulators.views.visualization.shapes import (
    ORIGIN,
    Box,
    Point,
    compute_arrow_head,
    flatten_points,
)
from emulators.views.visualization.tiles import LINE_HEIGHT

_MAX_LABELS = 4
_MIN_SHARE = 0.03
_MAX_SHARE = 0.97
"""A message stays between these shares of its way, so that it never disappears under a disc."""
_DIRECTION_PROBE = 0.02
_SIGN_SIZE = 1.3

_MAX_LABEL_WIDTH = 10.0
_LABEL_PADDING = 0.5
_LABEL_DISTANCE = 0.8

_LOSS_CROSS = tuple(draw_loss_cross(ORIGIN, "bad"))


class Journey(NamedTuple):
    """A message with the ticks at which it is `sent` and `arrives`, or would if it were not lost.

    `row` is the event in which it was sent.
    """

    row: EventRow
    sent: int
    arrives: int
    is_lost: bool = False

    def compute_progress(self, time: float) -> float:
        """Return the share of its way that the message has traveled at a time. It may exceed 1."""
        if self.arrives <= self.sent:
            return 1.0
        return (time - self.sent) / (self.arrives - self.sent)


class _LabelAnchor(NamedTuple):
    """The position and the color of the message that a label belongs to."""

    position: Point
    ink: str


class Traffic:
    """Draws moving messages over a picture that shows no messages of its own."""

    def __init__(self, journeys: Sequence[Journey], picture: NetworkPicture) -> None:
        if sum(not journey.is_lost for journey in journeys) > MAX_FLIGHTS:
            journeys = [journey for journey in journeys if has_held_item(journey.row.marks)]
        self._journeys = journeys[:MAX_FLIGHTS]
        self._picture = picture
        channels = {get_endpoints(journey.row) for journey in self._journeys}
        self._paths = {channel: picture.links.find_message_path(*channel) for channel in channels}

    def draw_at_time(self, time: float) -> tuple[list[Piece], list[Piece]]:
        """Return the pieces for a time in two layers: one behind the devices, and one in front.

        The first has the lines that the messages follow, and the second the messages and labels.
        """
        guide_lines: dict[Curve, Piece] = {}
        messages = []
        anchors_by_text: dict[str, _LabelAnchor] = {}
        for journey in self._journeys:
            curve, loss_share = self._paths[get_endpoints(journey.row)]
            progress = journey.compute_progress(time)
            if journey.is_lost and progress >= loss_share:
                if progress <= 1:  # The cross stays until the message would have arrived.
                    messages.append(Piece(_LOSS_CROSS, curve.at(loss_share)))
                continue
            ink = get_device_color(journey.row.source)
            line = Shape("curve", flatten_points(curve), ink, width=0.09, opacity=0.3)
            guide_lines[curve] = Piece([line])
            share = min(_MAX_SHARE, max(_MIN_SHARE, progress))
            messages.append(_draw_message(journey.row, curve, share, ink))
            if share < _MAX_SHARE:
                text = _abbreviate(journey.row.text)
                anchors_by_text.setdefault(text, _LabelAnchor(curve.at(share), ink))
        return list(guide_lines.values()), self._draw_labels(anchors_by_text) + messages

    def _draw_labels(self, anchors_by_text: Mapping[str, _LabelAnchor]) -> list[Piece]:
        """Label the first few distinct messages, as far as there is space."""
        taken_boxes: list[Box] = []
        pieces = []
        for text, (position, ink) in islice(anchors_by_text.items(), _MAX_LABELS):
            if not text:
                continue
            width = measure_text(text) + _LABEL_PADDING
            if box := self._find_free_box(position, width, taken_boxes):
                taken_boxes.append(box)
                outline = make_box(box, corner_radius=0.4, ink=ink, fill="surface", line_width=0.07)
                pieces.append(Piece([outline, make_centered_text(text, *box.center)]))
        return pieces

    def _find_free_box(
        self, position: Point, width: float, label_boxes: Sequence[Box]
    ) -> Box | None:
        """Return a box for the label of a message: right of it, or else left, above or below."""
        x, y = position
        corners = [
            (x + _LABEL_DISTANCE, y - LINE_HEIGHT / 2),
            (x - width - _LABEL_DISTANCE, y - LINE_HEIGHT / 2),
            (x - width / 2, y - (_LABEL_DISTANCE + LINE_HEIGHT)),
            (x - width / 2, y + _LABEL_DISTANCE),
        ]
        for left, top in corners:
            box = Box(left, top, width, LINE_HEIGHT)
            if self._picture.is_free(box) and not any(box.overlaps(other) for other in label_boxes):
                return box
        return None


def _draw_message(event: EventRow, curve: Curve, share: float, ink: str) -> Piece:
    """Draw a clickable message at a share of its way: a token if it has one, else a triangle."""
    position = curve.at(share)
    box = Box.around(position, _SIGN_SIZE, _SIGN_SIZE)
    if has_held_item(event.marks):
        return Piece(draw_token(0, 0), position, box, row=event.row)
    tip = position.move_towards(curve.at(share + _DIRECTION_PROBE), distance=0.7)
    corners = compute_arrow_head(tip, position, _SIGN_SIZE)
    triangle = Shape("polygon", flatten_points(corners), ink="surface", fill=ink, width=0.06)
    return Piece([triangle], box=box, row=event.row)


@lru_cache(maxsize=256)
def _abbreviate(text: str) -> str:
    """Return the longest version of a message's text that fits into a label."""
    return list_abbreviations(text, _MAX_LABEL_WIDTH, measure_text)[0]
