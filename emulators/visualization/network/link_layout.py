"""Layout of links: the ways between devices, and what is written along them."""

from __future__ import annotations

import itertools
import math
from collections import Counter
from collections.abc import Callable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from emulators.visualization.drawing import Shape
from emulators.visualization.network.layout_canvas import Line, Piece, Sheet, crosses
from emulators.visualization.network.links import WIDEST_PILL, Link, Pill, Saying
from emulators.visualization.network.mark_table import Table
from emulators.visualization.network.placement import MOST_DISCS
from emulators.visualization.partitions import Groups, Partition
from emulators.visualization.shapes import Box, Point, arrow_head, distance_to_line
from emulators.visualization.tiles import shift_shapes

_MOST_PILLS, _MOST_PLAIN, _MOST_FLIGHTS = 4, 12, 200
_PARTS = 40
"""A way is searched for a border in so many parts."""
_BENDS = (0, 2.4, -2.4, 4.5, -4.5, 7, -7)
"""How far aside the control point of a way may be."""
_GAPS = (-1, 0.3, 0.9)
"""How far from its way a message may stand."""
_SECOND = 1.2
"""The height of a second line of a message."""
_CROSS = 1.2
"""Messages that are lost closer to each other than this share a cross."""
_ABOVE = [-0.7 * step for step in range(60)]
_FAR = [sign * shift for shift in _ABOVE for sign in (1, -1)]
_CLOSE = _FAR[:18]
"""How far up or down a message may stand that has a line to its way."""


class Flight(NamedTuple):
    """A message on its way, with the `row` in which it was sent."""

    source: int
    destination: int
    row: int


class Curve(NamedTuple):
    """A curve between two devices."""

    start: Point
    control: Point
    end: Point

    @property
    def is_bent(self) -> bool:
        """Whether the way is no straight line."""
        return math.dist(self.control, self.start.interpolate(self.end, 0.5)) > 0.1

    def at(self, share: float, aside: float = 0.0) -> Point:
        """Return the point after a share of the way, and so far to the right of it."""
        (x0, y0), (x1, y1), (x2, y2) = self
        x, y = x0 + (x1 - x0) * share, y0 + (y1 - y0) * share
        across, down = x1 + (x2 - x1) * share - x, y1 + (y2 - y1) * share - y
        scale = aside / (math.hypot(across, down) or 1.0)
        return Point(x + across * share - scale * down, y + down * share + scale * across)

    @property
    def lines(self) -> list[Line]:
        """The way as some straight lines."""
        return [*itertools.pairwise(self.at(part / 4) for part in range(5))]


def _size(saying: Saying) -> Point:
    marks = saying.marks
    height = (1.55 if saying.text else 0.25) + (marks.height + 0.25 if marks.shapes else 0.05)
    return Point(max(saying.width, marks.width) + 0.7, height + _SECOND * bool(saying.second))


def _tie_between(point: Point, box: Box) -> Line:
    return point, Box(*point, 0, 0).clamp_to(box.inflate(-0.4)).center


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
        groups: Groups = (),
    ) -> None:
        self._sides = Partition(groups).group_indices
        self._sheet, self._centers, self._radius, self._table = sheet, centers, radius, table
        self._pills, self._token = pills, token
        self._obstacles = [box.inflate(-0.3) for box in sheet.taken]  # the discs and the texts
        self._said: set[str] = set()
        self._lines: list[Line] = []
        self._crosses: list[Point] = []
        self._controls: dict[frozenset[int], list[Point]] = {}
        self._aside = 0 if table else 0.6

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
        arrows = [way for link, way in zip(links, ways, strict=True) if link.head]
        self._lines = [line for way in arrows[:_MOST_PLAIN] for line in way.lines]
        self._messages(messages)
        for lines in (self._lines, []):
            for link, way in zip(links, ways, strict=True):
                self._label(link, way, lines)
        for row, way, share, ink in spots if len(spots) <= _MOST_PILLS else ():
            for saying in self._pills(row).sayings:
                box = self._near(way, (share,), (1.2,), _size(saying), self._lines)
                if box and saying.width <= WIDEST_PILL:
                    self._tie(way.at(share, self._aside), box, ink)
                    self._pill(row, saying, box, ink, None)
                    break

    def course(self, source: int, destination: int) -> tuple[Curve, float]:
        """Return the way between two devices, and the share of it at which a message is lost."""
        lost = Link(source, destination, Shape("curve", ()), "cross", 0.6)
        return self._way(source, destination, _BENDS), self._up_to_border(lost).reach

    def _way(
        self,
        source: int,
        destination: int,
        bends: Sequence[float],
        used: Sequence[Point] | None = None,
    ) -> Curve:
        """Return the way between two devices: an arc where others stand in between.

        An arrow also avoids cards, and the control points that others between them have `used`.
        """
        start, rim, table = self._centers[source], self._radius + 0.25, self._table
        left, top, width, height = self._sheet.frame
        if destination == source or not 0 <= destination < len(self._centers):
            inward = Point(left + width / 2 + 0.01, top + height / 2 + 0.02)
            if table:
                inward = Point(start.x, top) if table.is_row else Point(left, start.y)
            out = Curve(start, start.move_towards(inward, 0.5), start.move_towards(inward, 1))
            if destination != source:
                return Curve(out.at(rim), out.at(rim + 1.4), out.at(rim + 2.8))
            return Curve(
                out.at(0.8 * rim, 0.6 * rim), out.at(rim + 3.6), out.at(0.8 * rim, -0.6 * rim)
            )
        end = self._centers[destination]
        length, control = math.dist(start, end), start.interpolate(end, 0.5)
        if not table and any(bends):
            control = self._around(Curve(start, control, end), bends, used)
        elif table and not table.is_row:
            depth = min(2 * (start.x - left) - 2, 3.5 + 0.5 * length)
            control = Point(start.x - depth / (1 + 0.4 * len(used or ())), control.y)
        elif table and (used or length > 1.5 * table.size[0]):
            control = Point(control.x, start.y - min(2 * (start.y - top) - 3, 2.5 + 0.33 * length))
        return Curve(start.move_towards(control, rim), control, end.move_towards(control, rim))

    def _around(self, line: Curve, bends: Sequence[float], used: Sequence[Point] | None) -> Point:
        """Return the control point of a way that passes no other disc.

        If it can, the way crosses no card, and after that it keeps off the ways that are `used`.
        """
        start, _, end = line
        others = self._centers if len(self._centers) <= MOST_DISCS else ()
        near = [c for c in others if c not in (start, end) and distance_to_line(c, start, end) < 5]
        controls = [line.at(0.5, bend) for bend in bends]
        cards = () if used is None else self._sheet.written
        best = controls[0]
        least_cost = math.inf
        for control in controls:
            way = Curve(start, control, end)
            lines = way.lines
            gaps = (distance_to_line(center, *part) for center in near for part in lines)
            is_inside = Box.around(way.at(0.5), 0.4, 0.4).is_inside(self._sheet.frame)
            if not is_inside or any(gap <= self._radius + 0.15 for gap in gaps):
                continue
            cost = 0
            if any(crosses(part, card) for card in cards for part in lines):
                cost += 2
            if any(math.dist(control, other) < 1 for other in used or ()):
                cost += 1
            if cost == 0:
                return control
            if cost < least_cost:
                best = control
                least_cost = cost
        return best

    def _line(self, link: Link) -> Curve:
        """Draw a link with its head, and return its way."""
        used = self._controls.setdefault(frozenset((link.source, link.destination)), [])
        way, pen = (
            self._way(link.source, link.destination, _BENDS, used if link.head else None),
            link.pen,
        )
        used += [way.control] if link.head else []
        reach = 1.0 if link.source == link.destination else link.reach
        tip, control = way.at(reach), way.start.interpolate(way.control, reach)
        size = min(1.1 if link.head == "solid" else 0.75, 0.5 + 0.5 * math.dist(control, tip))
        end = tip.move_towards(control, 0.6 * size) if link.head == "solid" else tip
        shapes = [replace(pen, at=(*way.start, *control, *end))]
        if link.head == "open":  # so that no channel shows between its dots
            shapes.insert(0, replace(shapes[0], ink="surface", dash=""))
        if reach < 1:
            rest = (*tip, *way.control.interpolate(way.end, reach), *way.end)
            shapes.append(replace(pen, at=rest, width=0.1, opacity=0.35))
        (x, y), left, right = arrow_head(tip, control, size)
        if link.head == "cross":
            ends = [(x - 0.5, y - down, x + 0.5, y + down) for down in (0.5, -0.5)]
            if all(math.dist(tip, other) > _CROSS for other in self._crosses):
                self._crosses.append(tip)
                shapes += [Shape("line", at, pen.ink, width=0.28) for at in ends]
        elif link.head == "solid":
            shapes.append(Shape("polygon", (*left, x, y, *right), fill=pen.ink))
        elif link.head:
            shapes.append(Shape("line", (*left, x, y, *right), pen.ink, width=0.17))
        self._sheet.back.append(Piece(shapes))
        if link.head:
            self._sheet.taken.append(Box.around(tip.move_towards(control, 0.2), 1.2, 1.2))
        return way

    def _near(
        self,
        way: Curve,
        shares: Sequence[float],
        gaps: Sequence[float],
        size: Point,
        lines: Sequence[Line],
    ) -> Box | None:
        """Return a free box beside a way, with a gap to it. A gap below 0 is on the way."""
        (width, height), middle, own = size, way.start.interpolate(way.end, 0.5), way.lines
        others = [line for line in lines if line not in own]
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
            box = Box.around(center, width, height).clamp_to(self._sheet.frame)
            if self._sheet.is_free(box, others if gap < 0 else lines):
                return box
        return None

    def _apart(
        self,
        points: Sequence[Point],
        size: Point,
        shifts: Sequence[float],
        lines: Sequence[Line],
        ink: str,
    ) -> Box | None:
        """Return a free box, shifted up or down from one of some points, and draw a line to it."""
        sheet = self._sheet
        reach, table = size.x / 2 + 1, self._table
        asides = (0, reach, -reach) if not table else (0,) if table.is_row else (-reach, 0)
        for point, shift, aside in itertools.product(points, shifts, asides):
            center = Point(point.x + aside, point.y + shift)
            box = Box.around(center, *size).clamp_to(sheet.frame)
            if sheet.is_free(box, lines) and self._is_clear(_tie_between(point, box)):
                self._tie(point, box, ink)
                return box
        return None

    def _tie(self, point: Point, box: Box, ink: str) -> None:
        """Draw a thin line from a message to what it says, unless it would cross something."""
        start, end = line = _tie_between(point, box)
        if self._is_clear(line):
            self._sheet.back.append(Piece([Shape("line", (*start, *end), ink, width=0.07)]))

    def _is_clear(self, line: Line) -> bool:
        return not any(crosses(line, box) for box in self._obstacles)

    def _label(self, link: Link, way: Curve, lines: Sequence[Line]) -> None:
        label = link.label
        if label is None or (text := "".join(shape.text for shape in label.shapes)) in self._said:
            return
        shares = (link.reach, 0.78, 0.4) if link.reach < 1 else (0.5, 0.35, 0.65)
        size = Point(label.width, label.height)
        if box := self._near(way, shares, (0.2, 0.8, -1), size, lines):
            self._said.add(text)
            self._sheet.write((label,), box)

    def _up_to_border(self, link: Link) -> Link:
        """Return a message so that it ends at the border of its group, if it is lost there."""
        centers, own = self._centers, self._sides.get(link.source)
        if link.head != "cross" or own is None or self._sides.get(link.destination, own) == own:
            return link
        way = self._way(link.source, link.destination, _BENDS, ())
        for part in range(2, _PARTS):
            aways = [math.dist(way.at((part + 0.5) / _PARTS), center) for center in centers]
            if self._sides.get(aways.index(min(aways)), own) != own:
                return replace(link, reach=part / _PARTS)
        return link

    def _messages(self, links: Sequence[Link]) -> None:
        links = [*map(self._up_to_border, links)]
        ways = [*map(self._line, links)]
        if len(ways) <= (_MOST_PLAIN if self._table else _MOST_PILLS):
            self._lines += [line for way in ways for line in way.lines]
        said = list[Pill]()
        for link, way in zip(links, ways, strict=True):
            pill, share = self._pills(link.row), 0.55 * link.reach
            if pill.holds and link.reach < 1:
                spot = Box.around(way.at(share), 1.3, 1.3)
                self._sheet.back.append(
                    Piece(self._token, spot.center, spot, -1, link.row, way.start)
                )
                self._sheet.taken.append(spot)
            for lines in (self._lines,) if self._table else (self._lines, []):
                self._label(link, way, lines)
            if pill not in said and len(said) < _MOST_PILLS:
                said.append(pill)
                self._say(link, way, share)

    def _say(self, link: Link, way: Curve, share: float) -> None:
        """Put as much as has room of what a message says: close to it, far off, or in a corner."""
        sayings = self._pills(link.row).sayings
        is_column = self._table and not self._table.is_row
        shares = () if is_column else (share, share - 0.15, share + 0.15)
        # A card may be in the way of a line from the middle, so a second one starts further back.
        points = [way.at(share)] if self._table else [way.at(share), way.at(share / 2)]
        nearest = (_CLOSE, _FAR) if is_column else (_ABOVE,) if self._table else (_CLOSE,)
        tries = [*((shifts, self._lines) for shifts in nearest), (_FAR, [])]
        usable = [said for said in sayings if self._table or said.width <= WIDEST_PILL]
        whole = [said for said in usable if is_column and not said.text.endswith("…")]
        for ways in (whole, usable[len(whole) :]):
            for (shifts, lines), saying in itertools.product(tries, ways):
                size = _size(saying)
                box = self._near(way, shares, _GAPS, size, lines) or self._apart(
                    points, size, shifts, lines, link.pen.ink
                )
                if box:
                    self._pill(link.row, saying, box, link.pen.ink, way.start)
                    return
        for saying in sayings:
            box = Box(math.inf, math.inf, *_size(saying)).clamp_to(self._sheet.whole)
            if box.width <= self._sheet.whole.width and not any(
                map(box.overlaps, self._sheet.taken)
            ):
                self._tie(way.at(share), box, link.pen.ink)
                self._pill(link.row, saying, box, link.pen.ink, way.start)
                return

    def _pill(self, row: int, saying: Saying, box: Box, ink: str, source: Point | None) -> None:
        """Put what a message says into a box. One that is at hand comes from a `source`."""
        (x, y, width, height), marks = box, saying.marks
        is_solid = source is not None and not marks.shapes
        on_ground = "on_color" if is_solid else ink
        line = Shape("text", (width / 2, 0.8), on_ground, "", saying.text, bool(source), "middle")
        shapes = [
            Shape("box", (0, 0, width, height, 0.4), ink, ink if is_solid else "surface"),
            line,
            *[replace(line, at=(width / 2, 0.8 + _SECOND), text=saying.second)]
            * bool(saying.second),
            *shift_shapes(marks.shapes, (width - marks.width) / 2, height - marks.height - 0.25),
        ]
        at = Point(x, y)
        start = source and at.interpolate(Point(source.x - width / 2, source.y - height / 2), 0.7)
        self._sheet.front.append(Piece(shapes, at, box, -1, row, start))
        self._sheet.taken.append(box.inflate(0.2))

    def _flights(
        self, flights: Sequence[Flight], chosen: int
    ) -> list[tuple[int, Curve, float, str]]:
        """Draw the messages on their way, and return where they are, each with its color.

        A message moves up as those before it arrive.
        """
        sheet, aside = self._sheet, self._aside
        is_plain = len(flights) <= _MOST_PLAIN
        ways: dict[tuple[int, int], Curve] = {}
        before, spots = Counter[tuple[int, int]](), []
        for source, destination, row in flights:
            ends, ink = (source, destination), f"device {source}"
            way = ways[ends] = ways.get(ends) or self._way(*ends, _BENDS if is_plain else (0,))
            if not before[ends] and way.is_bent and (is_plain or chosen in ends):
                sheet.back.append(Piece([Shape("curve", sum(way, ()), "lane", width=0.07)]))
            share = 0.08 + 0.34 / (1 + before[ends] / 3)
            before[ends] += 1
            spot = way.at(share, aside)
            head = arrow_head(spot.move_towards(way.at(share + 0.02, aside), 0.5), spot, 1.0)
            opacity = 1.0 if is_plain or chosen in ends else 0.3
            piece = Piece([Shape("polygon", sum(head, ()), fill=ink, opacity=opacity)])
            piece = Piece(self._token, spot) if self._pills(row).holds else piece
            box = Box.around(spot, 0.9, 0.9)
            sheet.back.append(piece._replace(box=box, row=row))
            sheet.taken += [box] if len(flights) <= _MOST_PILLS else []
            spots.append((row, way, share, ink))
        return spots
