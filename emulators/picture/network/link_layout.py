"""Layout of links: the ways between devices, and what is written along them."""

from __future__ import annotations

import itertools
import math
from collections import Counter
from collections.abc import Callable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from emulators.picture.drawing import Shape
from emulators.picture.network.links import Link, Pill
from emulators.picture.network.mark_table import Table
from emulators.picture.network.placing import MOST_DISCS
from emulators.picture.network.sheet import Piece, Sheet
from emulators.picture.shapes import Box, Point, arrow_head, distance_to_line
from emulators.picture.tiles import shifted

_MOST_PILLS, _MOST_PLAIN, _MOST_FLIGHTS = 4, 12, 200
_STRAIGHT, _BENT = (0, 4.5, -4.5, 7, -7), (2.2, 4.5, -8)
"""How far aside the control point of a way may be. Bent ways to and fro never coincide."""
_GAPS = ((-1, 0.3, 0.9, 1.7), (2.8, 4))
"""How far from its way a message may stand: a short text near it is better than one far off."""


class Flight(NamedTuple):
    """A message on its way, with the `row` in which it was sent."""

    source: int
    destination: int
    row: int


class Way(NamedTuple):
    """A curve between two devices."""

    start: Point
    control: Point
    end: Point

    @property
    def is_bent(self) -> bool:
        """Whether the way is no straight line."""
        return math.dist(self.control, self.start.part_way(self.end, 0.5)) > 0.1

    def at(self, share: float, aside: float = 0.0) -> Point:
        """Return the point after a share of the way, and so far to the right of it."""
        (x0, y0), (x1, y1), (x2, y2) = self
        x, y = x0 + (x1 - x0) * share, y0 + (y1 - y0) * share
        across, down = x1 + (x2 - x1) * share - x, y1 + (y2 - y1) * share - y
        scale = aside / (math.hypot(across, down) or 1.0)
        return Point(x + across * share - scale * down, y + down * share + scale * across)


class LinkLayout:
    """Draws links between discs on a sheet. `pills` says what the message of a row says."""

    def __init__(
        self,
        sheet: Sheet,
        centers: Sequence[Point],
        radius: float,
        table: Table | None,
        pills: Callable[[int], Pill],
        token: Sequence[Shape],
    ) -> None:
        self._sheet, self._centers, self._radius, self._table = sheet, centers, radius, table
        self._pills, self._token = pills, token
        self._said: set[str] = set()

    def draw(
        self,
        links: Sequence[Link],
        messages: Sequence[Link],
        flights: Sequence[Flight],
        chosen: int,
    ) -> None:
        """Draw links, the messages at hand, and the others: first those of the `chosen` device."""
        ways = [*map(self._line, links)]
        at_hand, known = {link.row for link in messages}, range(len(self._centers))
        others = [
            flight
            for flight in flights
            if flight.row not in at_hand and flight.source in known and flight.destination in known
        ]
        others.sort(key=lambda flight: chosen not in flight[:2])
        spots = self._flights(others[:_MOST_FLIGHTS], chosen)
        self._messages(messages)
        for link, way in zip(links, ways, strict=True):
            self._label(link, way)
        for row, way, share, ink in spots if len(spots) <= _MOST_PILLS else ():
            self._pill(row, way, (share,), (1.0,), ink, False)

    def _way(
        self, source: int, destination: int, bends: Sequence[float], cards: Sequence[Box] = ()
    ) -> Way:
        """Return the way between two devices: an arc where others stand in between."""
        start, rim, table = self._centers[source], self._radius + 0.25, self._table
        left, top, width, height = self._sheet.frame
        if destination == source or not 0 <= destination < len(self._centers):
            inward = Point(left + width / 2 + 0.01, top + height / 2 + 0.02)
            if table:
                inward = Point(start.x, top) if table.is_row else Point(left, start.y)
            out = Way(start, start.towards(inward, 0.5), start.towards(inward, 1))
            if destination != source:
                return Way(out.at(rim), out.at(rim + 1.4), out.at(rim + 2.8))
            return Way(
                out.at(0.8 * rim, 0.6 * rim), out.at(rim + 3.6), out.at(0.8 * rim, -0.6 * rim)
            )
        end = self._centers[destination]
        length, control = math.dist(start, end), start.part_way(end, 0.5)
        if not table and any(bends):
            control = self._around(Way(start, control, end), bends, cards)
        elif table and not table.is_row:
            control = Point(start.x - min(2 * (start.x - left) - 2, 3 + 0.35 * length), control.y)
        elif table and (bends[0] or abs(source - destination) > 1):
            control = Point(control.x, start.y - min(2 * (start.y - top) - 3, 2.5 + 0.33 * length))
        return Way(start.towards(control, rim), control, end.towards(control, rim))

    def _around(self, line: Way, bends: Sequence[float], cards: Sequence[Box]) -> Point:
        """Return the control point of a way that passes no other disc, and if it can no card."""
        start, _, end = line
        others = self._centers if len(self._centers) <= MOST_DISCS else ()
        near = [c for c in others if c not in (start, end) and distance_to_line(c, start, end) < 5]
        controls = [line.at(0.5, bend) for bend in bends]
        clear = []
        for control in controls:
            points = [Way(start, control, end).at(part / 4) for part in range(5)]
            spots = [Box.around(point, 0.4, 0.4) for point in points[1:4]]
            if spots[1].is_inside(self._sheet.frame) and all(
                distance_to_line(center, *part) > self._radius + 0.15
                for center in near
                for part in itertools.pairwise(points)
            ):
                if not any(card.overlaps(spot) for card in cards for spot in spots):
                    return control
                clear.append(control)
        return (clear or controls)[0]

    def _line(self, link: Link) -> Way:
        """Draw a link with its head, and return its way."""
        bends = _BENT if link.is_bent else _STRAIGHT
        cards = self._sheet.written if link.is_bent or link.head == "solid" else ()
        way, pen = self._way(link.source, link.destination, bends, cards), link.pen
        reach = 1.0 if link.source == link.destination else link.reach
        tip, control = way.at(reach), way.start.part_way(way.control, reach)
        size = min(1.1 if link.head == "solid" else 0.75, 0.5 + 0.5 * math.dist(control, tip))
        end = tip.towards(control, 0.6 * size) if link.head == "solid" else tip
        shapes = [replace(pen, at=(*way.start, *control, *end))]
        if reach < 1:
            rest = (*tip, *way.control.part_way(way.end, reach), *way.end)
            shapes.append(replace(pen, at=rest, width=0.1, opacity=0.35))
        (x, y), left, right = arrow_head(tip, control, size)
        if link.head == "cross":
            ends = [(x - 0.5, y - down, x + 0.5, y + down) for down in (0.5, -0.5)]
            shapes += [Shape("line", at, pen.ink, width=0.28) for at in ends]
        elif link.head == "solid":
            shapes.append(Shape("polygon", (*left, x, y, *right), fill=pen.ink))
        elif link.head:
            shapes.append(Shape("line", (*left, x, y, *right), pen.ink, width=0.17))
        self._sheet.back.append(Piece(shapes))
        if link.head:
            self._sheet.taken.append(Box.around(tip.towards(control, 0.2), 1.2, 1.2))
        return way

    def _near(
        self, way: Way, shares: Sequence[float], gaps: Sequence[float], width: float, height: float
    ) -> Box | None:
        """Return a free box beside a way, with a gap to it. A gap below 0 is on the way."""
        middle = way.start.part_way(way.end, 0.5)
        outer = (
            -1
            if math.dist(way.at(0.5, 1), middle) < math.dist(way.at(0.5, -1), middle) - 0.1
            else 1
        )
        for gap, share, side in itertools.product(gaps, shares, (outer, -outer)):
            on, off = way.at(share), way.at(share, 1)
            across, down = abs(off.x - on.x), abs(off.y - on.y)
            reach, covered = (across * width + down * height) / 2, down * width + across * height
            if gap < 0 and (
                way.is_bent or covered > 1.8 * share * math.dist(way.start, way.end) - 3.5
            ):
                continue
            center = on if gap < 0 else way.at(share, side * (reach + gap))
            box = Box.around(center, width, height).moved_into(self._sheet.frame)
            if self._sheet.is_free(box):
                return box
        return None

    def _label(self, link: Link, way: Way) -> None:
        label = link.label
        if label is None or (text := "".join(shape.text for shape in label.shapes)) in self._said:
            return
        shares = (link.reach, 0.4, 0.8) if link.reach < 1 else (0.5, 0.35, 0.65)
        if box := self._near(way, shares, (0.15, 0.8), label.width, label.height):
            self._said.add(text)
            self._sheet.write((label,), box)

    def _messages(self, links: Sequence[Link]) -> None:
        ways, said = [*map(self._line, links)], list[Pill]()
        for link, way in zip(links, ways, strict=True):
            pill, share = self._pills(link.row), 0.55 * link.reach
            if pill.holds:
                spot = Box.around(way.at(share), 1.3, 1.3)
                self._sheet.back.append(
                    Piece(self._token, spot.center, spot, -1, link.row, way.start)
                )
                self._sheet.taken.append(spot)
            self._label(link, way)
            if pill not in said and len(said) < _MOST_PILLS:
                shares = (share, share - 0.15, share + 0.15)
                if any(
                    self._pill(link.row, way, shares, gaps, link.pen.ink, True) for gaps in _GAPS
                ):
                    said.append(pill)
        for way in ways[:_MOST_PILLS]:
            self._sheet.taken += [Box.around(way.at(part / 8), 0.2, 0.2) for part in range(8)]

    def _pill(
        self,
        row: int,
        way: Way,
        shares: Sequence[float],
        gaps: Sequence[float],
        ink: str,
        is_at_hand: bool,
    ) -> bool:
        """Put as much as has room of what a message says near its way; return whether some has."""
        for saying in self._pills(row).sayings:
            text, wide, marks = saying.text, saying.width, saying.marks
            width, top = max(wide, marks.width) + 0.7, 1.55 if text else 0.25
            height = top + (marks.height + 0.25 if marks.shapes else 0.05)
            if box := self._near(way, shares, gaps, width, height):
                is_solid = is_at_hand and not marks.shapes
                on_ground = "on_color" if is_solid else ink
                shapes = [
                    Shape("box", (0, 0, width, height, 0.4), ink, ink if is_solid else "surface"),
                    Shape("text", (width / 2, 0.8), on_ground, "", text, is_at_hand, "middle"),
                    *shifted(marks.shapes, (width - marks.width) / 2, top),
                ]
                at, source = Point(box.x, box.y), Box.around(way.start, width, height)
                start = at.part_way(Point(source.x, source.y), 0.7) if is_at_hand else None
                self._sheet.front.append(Piece(shapes, at, box, -1, row, start))
                self._sheet.taken.append(box.grown(0.1))
                return True
        return False

    def _flights(self, flights: Sequence[Flight], chosen: int) -> list[tuple[int, Way, float, str]]:
        """Draw the messages on their way, and return where they are, each with its color.

        A message moves up as those before it arrive.
        """
        sheet, aside = self._sheet, 0 if self._table else 0.4
        is_plain = len(flights) <= _MOST_PLAIN
        ways: dict[tuple[int, int], Way] = {}
        before, spots = Counter[tuple[int, int]](), []
        for source, destination, row in flights:
            ends, ink = (source, destination), f"device {source}"
            way = ways[ends] = ways.get(ends) or self._way(*ends, _STRAIGHT if is_plain else (0,))
            if not before[ends] and way.is_bent:
                sheet.back.append(Piece([Shape("curve", sum(way, ()), "lane", width=0.07)]))
            share = 0.08 + 0.34 / (1 + before[ends] / 3)
            before[ends] += 1
            spot = way.at(share, aside)
            head = arrow_head(spot.towards(way.at(share + 0.02, aside), 0.5), spot, 1.0)
            opacity = 1.0 if is_plain or chosen in ends else 0.3
            piece = Piece([Shape("polygon", sum(head, ()), fill=ink, opacity=opacity)])
            piece = Piece(self._token, spot) if self._pills(row).holds else piece
            box = Box.around(spot, 0.9, 0.9)
            sheet.back.append(piece._replace(box=box, row=row))
            sheet.taken += [box] if len(flights) <= _MOST_PILLS else []
            spots.append((row, way, share, ink))
        return spots
