"""Draws the links between devices that already have their positions, and the messages on them.

The *current* messages, those of the step on display, are arrows. Any other message in transit is a
*flight*, and has only a small sign near its sender. `curves` finds the paths, and `link_labels`
places the texts. web/player/src/link_layout.ts does the same for a page.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from emulators.views.visualization.drawing import Shape, get_device_color
from emulators.views.visualization.network.curves import Curve, CurveFinder
from emulators.views.visualization.network.discs import draw_loss_cross
from emulators.views.visualization.network.layout_canvas import Piece, Sheet
from emulators.views.visualization.network.link_labels import LinkLabeler, MessageSpot
from emulators.views.visualization.network.links import LOSS_REACH, MAX_FLIGHTS, Link
from emulators.views.visualization.network.pills import Pill
from emulators.views.visualization.partitions import Groups
from emulators.views.visualization.shapes import Box, Point, compute_arrow_head, flatten_points

_MAX_PILLS = 4
_MAX_DETAILED_LINKS = 12
"""Up to this many links are kept clear of texts, and up to this many flights are drawn in full."""

_SOLID_HEAD_SIZE = 1.1
_OPEN_HEAD_SIZE = 0.75
_MIN_HEAD_SIZE = 0.5
_SHAFT_SHORTENING = 0.6
"""The shaft ends this far inside a solid head, relative to its size, so that the tip is sharp."""
_HEAD_AREA_SIZE = 1.2
_HEAD_AREA_SETBACK = 0.2
_MIN_CROSS_DISTANCE = 1.2
"""Messages that are lost closer to each other than this share one cross."""

_PILL_POSITION = 0.55
"""Where the pill of a current message stands, as a share of its arrow."""
_TOKEN_SIZE = 1.3

_FLIGHT_SIZE = 0.9
_FLIGHT_OFFSET = 0.6
"""Flights keep to the right of their channel, so that opposite directions do not overlap."""
_QUEUE_START = 0.08
_QUEUE_LENGTH = 0.34
_QUEUE_HALFWAY_POSITION = 3
"""The flights on a channel queue up within a part of its way. This one stands in the middle."""
_DIRECTION_PROBE = 0.02


class Flight(NamedTuple):
    """A message in transit. `row` is that of the event in which it was sent."""

    source: int
    destination: int
    row: int


class MessagePath(NamedTuple):
    """The curve of messages on a channel, and the share of it after which a lost one ends."""

    curve: Curve
    loss_share: float


class LinkLayout:
    """Draws links and messages on a sheet, between discs with the given `centers` and `radius`.

    With `has_table`, the discs stand beside a table. `pills` returns the label for the message
    of an event, given its row. `token` is the drawing for a message that carries a held item, and
    `groups` are those of the current partition.
    """

    def __init__(
        self,
        sheet: Sheet,
        centers: Sequence[Point],
        radius: float,
        has_table: bool,
        pills: Callable[[int], Pill],
        token: Sequence[Shape],
        *,
        groups: Groups = (),
    ) -> None:
        self._sheet = sheet
        self._device_count = len(centers)
        self._has_table = has_table
        self._get_pill = pills
        self._token = token
        self._curves = CurveFinder(sheet, centers, radius, has_table, groups)
        self._labeler = LinkLabeler(sheet, has_table)
        self._flight_offset = 0 if self._has_table else _FLIGHT_OFFSET
        self._cross_positions: list[Point] = []
        self._controls_by_pair: dict[frozenset[int], list[Point]] = {}

    def draw(
        self,
        links: Sequence[Link],
        messages: Sequence[Link],
        flights: Sequence[Flight],
        chosen: int,
    ) -> None:
        """Draw `links` such as pointers, the current `messages`, and the other `flights`.

        If there are many flights, those from and to the `chosen` device stand out. Texts take
        their places in the order of importance, beginning with those of the current messages.
        """
        curves = [self._draw_link(link) for link in links]
        flight_spots = self._draw_flights(self._select_flights(flights, messages, chosen), chosen)
        arrows = [curve for link, curve in zip(links, curves, strict=True) if link.head]
        self._keep_clear_of_texts(arrows[:_MAX_DETAILED_LINKS])
        self._draw_current_messages(messages)

        # Every label gets the chance of a clear place before any of them may cover an arrow.
        for may_cover_arrows in (False, True):
            for link, curve in zip(links, curves, strict=True):
                self._labeler.put_label(link, curve, may_cover_arrows=may_cover_arrows)
        if len(flight_spots) > _MAX_PILLS:
            flight_spots = [spot for spot in flight_spots if self._get_pill(spot.row).is_copy]
        for spot in flight_spots[:_MAX_PILLS]:
            sign_position = spot.curve.at(spot.share, self._flight_offset)
            self._labeler.put_flight_pill(self._get_pill(spot.row), spot, sign_position)

    def find_message_path(self, source: int, destination: int) -> MessagePath:
        """Return the path of the messages from one device to another, without drawing it."""
        border_share = self._curves.find_border_crossing(source, destination)
        loss_share = LOSS_REACH if border_share is None else border_share
        return MessagePath(self._curves.find_curve(source, destination), loss_share)

    def _keep_clear_of_texts(self, curves: Sequence[Curve]) -> None:
        for curve in curves:
            self._labeler.arrow_lines.extend(curve.segments)

    # -- Links

    def _draw_link(self, link: Link) -> Curve:
        """Draw a link with its head, and return its whole curve."""
        curve = self._claim_curve(link)
        reach = 1.0 if link.source == link.destination else link.reach
        # Split the curve where the head stands. Each part is a quadratic curve again.
        tip = curve.at(reach)
        shaft = Curve(curve.start, curve.start.interpolate(curve.control, reach), tip)
        shapes = _draw_shaft(link, shaft)
        if reach < 1:
            remainder = Curve(tip, curve.control.interpolate(curve.end, reach), curve.end)
            shapes.append(replace(link.pen, at=flatten_points(remainder), width=0.1, opacity=0.35))
        if link.head:
            shapes += self._draw_head(link, shaft)
            head_center = tip.move_towards(shaft.control, _HEAD_AREA_SETBACK)
            self._sheet.taken.append(Box.around(head_center, _HEAD_AREA_SIZE, _HEAD_AREA_SIZE))
        self._sheet.back.append(Piece(shapes))
        return curve

    def _claim_curve(self, link: Link) -> Curve:
        """Find the curve of a link. An arrow avoids cards, and later arrows will avoid it."""
        if not link.head:
            return self._curves.find_curve(link.source, link.destination)
        pair = frozenset((link.source, link.destination))
        used_controls = self._controls_by_pair.setdefault(pair, [])
        curve = self._curves.find_curve(
            link.source, link.destination, avoids_cards=True, used_controls=used_controls
        )
        used_controls.append(curve.control)
        return curve

    def _draw_head(self, link: Link, shaft: Curve) -> list[Shape]:
        """Draw the arrowhead or the cross at the end of a shaft. Close crosses are drawn once."""
        tip = shaft.end
        if link.head == "cross":
            if any(math.dist(tip, other) <= _MIN_CROSS_DISTANCE for other in self._cross_positions):
                return []
            self._cross_positions.append(tip)
            return draw_loss_cross(tip, link.pen.ink)
        _, left, right = compute_arrow_head(tip, shaft.control, _choose_head_size(link, shaft))
        corners = flatten_points([left, tip, right])
        if link.head == "solid":
            return [Shape("polygon", corners, fill=link.pen.ink)]
        return [Shape("line", corners, ink=link.pen.ink, width=0.17)]

    # -- Current messages

    def _draw_current_messages(self, messages: Sequence[Link]) -> None:
        """Draw the arrows of a step's messages, and their texts. Equal pills appear only once."""
        links = [self._stop_at_border(message) for message in messages]
        curves = [self._draw_link(link) for link in links]
        max_clear_arrows = _MAX_DETAILED_LINKS if self._has_table else _MAX_PILLS
        if len(curves) <= max_clear_arrows:
            self._keep_clear_of_texts(curves)

        placed_pills: list[Pill] = []
        for link, curve in zip(links, curves, strict=True):
            pill = self._get_pill(link.row)
            spot = MessageSpot(link.row, curve, _PILL_POSITION * link.reach, link.pen.ink)
            if pill.holds and link.reach < 1:  # The token is still on its way.
                box = Box.around(curve.at(spot.share), _TOKEN_SIZE, _TOKEN_SIZE)
                token = Piece(self._token, box.center, box, row=link.row, start=curve.start)
                self._sheet.back.append(token)
                self._sheet.taken.append(box)
            self._labeler.put_label(link, curve, may_cover_arrows=False)
            if not self._has_table:
                self._labeler.put_label(link, curve, may_cover_arrows=True)
            if pill not in placed_pills and len(placed_pills) < _MAX_PILLS:
                placed_pills.append(pill)
                self._labeler.put_current_pill(pill, spot)

    def _stop_at_border(self, message: Link) -> Link:
        if message.head != "cross":
            return message
        share = self._curves.find_border_crossing(message.source, message.destination)
        return message if share is None else replace(message, reach=share)

    # -- Flights

    def _select_flights(
        self, flights: Sequence[Flight], messages: Sequence[Link], main_device: int
    ) -> list[Flight]:
        """Return the messages in transit that are not among the current `messages`.

        Flights from or to the `main_device` come first, so that they survive `MAX_FLIGHTS`.
        """
        if len(flights) > MAX_FLIGHTS:
            newest_by_channel = {(flight.source, flight.destination): flight for flight in flights}
            samples = newest_by_channel.values() if len(newest_by_channel) <= MAX_FLIGHTS else ()
            flights = [
                flight
                for flight in flights
                if self._get_pill(flight.row).holds or flight in samples
            ]
        current_rows = {message.row for message in messages}
        devices = range(self._device_count)
        selection = []
        for flight in flights:
            has_both_ends = flight.source in devices and flight.destination in devices
            if has_both_ends and flight.row not in current_rows:
                selection.append(flight)
        selection.sort(key=lambda flight: main_device not in (flight.source, flight.destination))
        return selection[:MAX_FLIGHTS]

    def _draw_flights(self, flights: Sequence[Flight], main_device: int) -> list[MessageSpot]:
        """Draw a sign for each flight, and return where they are.

        Among many flights, all are pale except for those from and to the `main_device`.
        """
        are_few = len(flights) <= _MAX_DETAILED_LINKS
        curves: dict[tuple[int, int], Curve] = {}
        queue_lengths: Counter[tuple[int, int]] = Counter()
        spots = []
        for source, destination, row in flights:
            channel = (source, destination)
            stands_out = are_few or main_device in channel
            if channel not in curves:
                curve = self._curves.find_curve(source, destination, avoids_discs=are_few)
                curves[channel] = curve
                if stands_out and curve.is_bent:  # A thin line shows where it leaves the channel.
                    line = Shape("curve", flatten_points(curve), ink="lane", width=0.07)
                    self._sheet.back.append(Piece([line]))
            share = _compute_queue_share(queue_lengths[channel])
            queue_lengths[channel] += 1
            spot = MessageSpot(row, curves[channel], share, get_device_color(source))
            box = self._put_flight_sign(spot, opacity=1.0 if stands_out else 0.3)
            if len(flights) <= _MAX_PILLS:
                self._sheet.taken.append(box)
            spots.append(spot)
        return spots

    def _put_flight_sign(self, spot: MessageSpot, opacity: float) -> Box:
        """Draw a token, or a triangle that points along the curve, and return its clickable box."""
        position = spot.curve.at(spot.share, self._flight_offset)
        box = Box.around(position, _FLIGHT_SIZE, _FLIGHT_SIZE)
        pill = self._get_pill(spot.row)
        if pill.holds:
            piece = Piece(self._token, position, box, row=spot.row)
        else:
            point_ahead = spot.curve.at(spot.share + _DIRECTION_PROBE, self._flight_offset)
            tip = position.move_towards(point_ahead, distance=0.5)
            corners = flatten_points(compute_arrow_head(tip, position, size=1.0))
            triangle = Shape("polygon", corners, fill=spot.ink, opacity=opacity)
            if pill.is_copy:
                triangle = replace(triangle, ink=spot.ink, fill="surface")
            piece = Piece([triangle], box=box, row=spot.row)
        self._sheet.back.append(piece)
        return box


def _compute_queue_share(flights_ahead: int) -> float:
    """Return how far along its channel a message in transit is drawn, as a share of the way.

    The more messages are ahead of it, the closer it is to `_QUEUE_START`.
    """
    return _QUEUE_START + _QUEUE_LENGTH / (1 + flights_ahead / _QUEUE_HALFWAY_POSITION)


def _choose_head_size(link: Link, shaft: Curve) -> float:
    usual_size = _SOLID_HEAD_SIZE if link.head == "solid" else _OPEN_HEAD_SIZE
    return min(usual_size, _MIN_HEAD_SIZE + math.dist(shaft.control, shaft.end) / 2)


def _draw_shaft(link: Link, shaft: Curve) -> list[Shape]:
    end = shaft.end
    if link.head == "solid":
        end = end.move_towards(shaft.control, _SHAFT_SHORTENING * _choose_head_size(link, shaft))
    line = replace(link.pen, at=flatten_points([shaft.start, shaft.control, end]))
    if link.head == "open":
        # An opaque line underneath keeps a channel from showing between the dots of a pointer.
        return [replace(line, ink="surface", dash=""), line]
    return [line]
