"""Layout of the network: puts the board of a step into a frame, so that nothing covers a text.

player/src/network_layout.ts does the same for the page, with placing.ts and link_layout.ts.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Callable, Mapping, Sequence

from msgspec.structs import replace

from emulators.scenarios.topology import TopologyGraph, circle
from emulators.visualization.description import RunningTimer
from emulators.visualization.drawing import Shape
from emulators.visualization.network.board import Board
from emulators.visualization.network.cards import FEW, WHOLE
from emulators.visualization.network.device_picture import HEAL, DevicePicture, scaled_disc
from emulators.visualization.network.layout_canvas import LEADING, Line, Piece, Sheet
from emulators.visualization.network.link_layout import Flight, LinkLayout
from emulators.visualization.network.links import Pill
from emulators.visualization.network.mark_table import Table
from emulators.visualization.network.placement import (
    MOST_DISCS,
    RIM,
    Side,
    arranged,
    beside,
    lines_of,
    sides_of,
)
from emulators.visualization.network.regions import regions_of
from emulators.visualization.network.score_tile import put_score
from emulators.visualization.shapes import Box, Point, distance_to_line
from emulators.visualization.tiles import LINE, Rows, Tile

LAYOUTS = ("circle", "line", "star", "grid")
"""The layouts there are, the usual one first."""
_EDGE, _PANEL, _WIDE_PANEL = 0.3, 3.9, 14
_LARGE, _PILL = 39, 1.9
"""The width of a frame that shows more, and the height kept above a column for a message."""
_ABOVE_ROW = 2.6
"""The least height above a row of devices, for arcs and a message."""
_MOST_AIR = 4.0
"""The most room between two devices of a column."""
_GUTTER, _WIDEST_GUTTER = 12, 23
"""The room before a column, for discs, arcs and messages: what is enough, and the most."""
_NEARER = 0.5
"""How much nearer a card is to its own device than to any other."""
_TALL_CARD = 3
"""The lines of text from which on a card is tall."""
_NO_TABLE = 100
"""What is `folded` if a table has no room at all."""
_DIVIDER = 1.9
"""The height of the name of a partition, and of the gap that it makes in a column."""
_ZERO = Tile(2.2, 1.2, (Shape("text", (1.1, 0.6), "muted", "", "id 0", anchor="middle"),))


def compute_positions(count: int, layout: str = "circle") -> tuple[tuple[float, float], ...]:
    """Return positions of `count` devices in a unit square: a circle, line, star or grid."""
    return TopologyGraph(count, layout, ()).layout[:count] or tuple(circle(count))


def choose_font_size(width: float, height: float, least: float) -> float:
    """Return the size of letters in a frame of so many pixels. They grow more slowly than it."""
    return max(round(least), math.floor(math.sqrt(16 * min(width / 34, height / 30))))


class NetworkPicture(DevicePicture):
    """The network in a frame: the devices with their marks, and the links and messages between.

    `pills` says what the message of a row says, and the step has so many `rows`. `moved` are the
    devices that a person has put elsewhere, as shares of the frame. `timers` are shown as they are
    at a `time`. If a person `can_heal` a partition, its name has a button. A picture that
    `is_cramped` could use more width.
    """

    def __init__(
        self,
        board: Board,
        size: tuple[float, float],
        flights: Sequence[Flight],
        pills: Callable[[int], Pill],
        *,
        rows: int = 0,
        selected: int = -1,
        together: bool = False,
        moved: Mapping[int, Point] | None = None,
        timers: Sequence[RunningTimer] = (),
        time: float = 0,
        can_heal: bool = False,
    ) -> None:
        sheet = Sheet(Box(0, 0, *size).inflate(-_EDGE))
        super().__init__(sheet, board.stage.radius, timers)
        self._can_heal = can_heal
        self._board, self._stage = board, board.stage
        self._front = [
            at for at in dict.fromkeys((selected, *board.front)) if 0 <= at < len(board.cards)
        ]
        if board.score:
            put_score(sheet, board.score)
        self._trees()
        self._table = table = next(filter(self._fits, board.tables), None)
        self.folded = table.folded if table else _NO_TABLE * bool(board.tables)
        has_gutter = table and not table.is_row and sheet.frame.width - table.size[0] >= _GUTTER
        self.is_cramped = (bool(board.tables) and not has_gutter) or len(board.cards) > FEW
        self._divider = self._divider_of(table) if table else 0
        if table and self._spare(table) < _DIVIDER * bool(self._divider):
            sheet.frame = sheet.frame._replace(height=sheet.frame.height + LINE)
            self.folded += bool(board.legend)
        else:
            self._notes(size[1] - _EDGE - LINE, is_folded=not table or any(table.rests))
        self._panel = Box(0, 0, 0, 0)
        self._ring: tuple[float, ...] = ()
        self.centers = self._in_line(table) if table else self._spread()
        for index, share in (moved or {}).items():
            if index < len(self.centers):
                self.centers[index] = Point(share.x * size[0], share.y * size[1])
        self._ground()
        self._discs(selected)
        if table:
            self._strips(table)
        else:
            self._cards()
        chosen = self._front[0] if self._front else -1
        route = board.routes[chosen] if board.routes and self._front else ()
        messages = (board.together if together else ()) or board.messages
        token, groups = board.stage.token, board.stage.groups
        self.links = LinkLayout(sheet, self.centers, self._radius, table, pills, token, groups)
        self.links.draw(
            [*dict.fromkeys((*board.stage.cuts, *board.links, *route))],
            [replace(link, row=rows + link.row) for link in messages],
            flights,
            chosen,
        )
        self.pieces = self.at_time(time)

    @property
    def is_table(self) -> bool:
        """Whether the devices stand in a table, so that all ways are close together."""
        return self._table is not None

    def is_free(self, box: Box) -> bool:
        """Return whether a box is inside the frame, and covers no device and no text."""
        return self._sheet.is_free(box)

    def channel_at(self, point: Point) -> tuple[int, int] | None:
        """Return the closest channel near a point."""
        links = ((link.source, link.destination) for link in self._channels)
        away = {(a, b): distance_to_line(point, self.centers[a], self.centers[b]) for a, b in links}
        return min((link for link in away if away[link] <= 0.6), key=away.__getitem__, default=None)

    # -- the parts of the frame

    def _notes(self, y: float, is_folded: bool) -> None:
        """Put the notes into the last line, as many as have room."""
        board, x = self._board, _EDGE + 0.2
        if board.partition and not self._divider:
            x += self._name_partition(board.partition, x, y + LINE / 2) + 1
        for note in (*board.legend, *board.notes, *(board.hints if is_folded else ())):
            if x + note.width <= _EDGE + self._sheet.frame.width:
                self._sheet.put(note, x, y)
                x += note.width + 1

    def _name_partition(self, name: Tile, x: float, middle: float) -> float:
        """Put the name of the partition and its button at a height; return their width."""
        ground = Shape("box", (-0.3, 0, name.width + 0.6, LINE, 0.3), fill="surface")
        self._sheet.put(replace(name, shapes=(ground, *name.shapes)), x, middle - LINE / 2)
        if not self._can_heal:
            return name.width
        place = Box(x + name.width + 0.6, middle - HEAL.height / 2, HEAL.width, HEAL.height)
        self.heal = place.clamp_to(self._sheet.whole.inflate(0.2))
        self._sheet.put(HEAL, self.heal.x, self.heal.y)
        return name.width + 0.6 + HEAL.width

    def _divider_of(self, table: Table) -> int:
        """Return how many devices of a column stand above the name of a partition, or 0."""
        order, groups = self._stage.order, self._stage.groups
        if table.is_row or not groups or self._spare(table) + self._room_of_notes < _DIVIDER:
            return 0
        return len(groups[0]) if order[: len(groups[0])] == groups[0] else 0

    def _ground(self) -> None:
        """Draw the regions of a partition, and the channels: in a table those of neighbors."""
        sheet, stage, table = self._sheet, self._stage, self._table
        if stage.groups:
            sheet.back.insert(0, Piece(regions_of(stage.groups, tuple(self.centers), sheet.frame)))
        neighbors = [*map(set, itertools.pairwise(stage.order))] if table and table.is_row else []
        channels = [
            link
            for link in stage.channels
            if not table or {link.source, link.destination} in neighbors
        ]
        for link in channels:
            ends = (*self.centers[link.source], *self.centers[link.destination])
            sheet.back.append(Piece([replace(link.pen, kind="line", at=ends)]))
        self._channels = [*channels, *(() if table else stage.cuts)]

    def _trees(self) -> None:
        """Put the tree of blocks above the line of notes, and leave the rest of the frame."""
        sheet = self._sheet
        left, top, width, height = sheet.frame
        height -= LINE
        for tree in self._board.trees:
            if tree.width <= width and tree.height <= 0.3 * height:
                height -= tree.height + 0.3
                sheet.put(tree, left, top + height + 0.3)
                break
        sheet.frame = Box(left, top, width, height - 0.1)

    @property
    def _room_of_notes(self) -> float:
        """The height that a table gains if the notes are left out."""
        return 0 if self._board.trees else LINE

    def _fits(self, table: Table) -> bool:
        """Return whether a table has room, if need be without the notes. A partition is named."""
        return self._spare(table) + (0 if self._board.partition else self._room_of_notes) >= 0

    def _spare(self, table: Table) -> float:
        """Return how much of the frame's height a table leaves; less than 0 if it has no room."""
        _, _, width, height = self._sheet.frame
        (wide, high), count, disc = table.size, len(table.strips), 2 * self._stage.radius
        if table.is_row:
            is_narrow = table.legend.width + count * wide <= width
            return height - _ABOVE_ROW - disc - high if is_narrow else -math.inf
        return height - LINE - count * table.pitch if wide + disc + 3 <= width else -math.inf

    def _in_line(self, table: Table) -> list[Point]:
        """Return the places of devices that stand in a table, and put its legend."""
        sheet, (wide, high), count, radius = (
            self._sheet,
            table.size,
            len(table.strips),
            self._radius,
        )
        left, top, width, height = sheet.frame
        gap = _DIVIDER if self._divider else 0
        spare = self._spare(table) - gap
        if spare >= _PANEL + 2 * _PILL:
            height -= _PANEL
            self._panel = Box(left, top + height, width, _PANEL)
        if table.is_row:
            x = left + (width - table.legend.width - count * wide) / 2
            y = top + min(0.42 * height, height - high - radius - 0.5)
            sheet.put(table.legend, x, y + radius + 0.5)
            ranks = map(self._stage.order.index, range(count))
            return [Point(x + table.legend.width + (at + 0.5) * wide, y) for at in ranks]
        if spare >= _PILL:
            top, height = top + _PILL, height - _PILL
        pitch = min(table.pitch + _MOST_AIR, (height - LINE - gap) / count)
        whole = LINE + gap + count * pitch
        x, y = left + min(width - wide, _WIDEST_GUTTER), top + (height - whole) / 2
        if table.band:
            band = (x + table.band[0], y, table.band[1], whole, 0.3)
            sheet.back.append(Piece([Shape("box", band, fill="bad", opacity=0.13)]))
        sheet.put(table.legend, x, y)
        centers, y = [Point(0, 0)] * count, y + LINE
        for rank, index in enumerate(self._stage.order):
            if gap and rank == self._divider and (name := self._board.partition):
                start = min(x, left + width - name.width - HEAL.width - 0.8)
                self._name_partition(name, start, y + gap / 2)
                y += gap
            self._radii[index] = min(radius, max(table.radius, pitch / 2 - RIM - 0.15))
            centers[index], y = Point(x - radius - 0.6, y + pitch / 2), y + pitch
        return centers

    def _spread(self) -> list[Point]:
        """Return the places of devices that stand freely. A crowd has a panel beside it."""
        sheet = self._sheet
        left, top, width, height = sheet.frame
        if not self._stage.room and width > 0.9 * height:
            wide = 12.8 if width > _LARGE else min(8.2, width / 3)
            self._panel = Box(left + width - wide, top, wide, height)
            sheet.frame = Box(left, top, width - wide - 0.3, height)
        elif not self._stage.room:
            self._panel = Box(left, top + height - 2 * _PANEL, width, 2 * _PANEL)
            sheet.frame = Box(left, top, width, height - 2 * _PANEL)
        centers, self._radius, self._ring = arranged(self._stage, sheet.frame)
        return [*centers]

    # -- devices

    def _disc(self, index: int) -> Sequence[Shape]:
        board = self._board
        return board.acting if board.acting and index == board.front[0] else board.cards[index].disc

    def _discs(self, selected: int) -> None:
        sheet, cards, usual = self._sheet, self._board.cards, self._stage.radius
        for index, (center, card) in enumerate(zip(self.centers, cards, strict=True)):
            radius, is_whole = self._radii.get(index, self._radius), self._radius == usual
            box = Box.around(center, 2 * radius, 2 * radius)
            dot = [Shape("disc", (0, 0, radius), fill=card.ink)]
            shapes = scaled_disc(self._disc(index), radius / usual) if is_whole else dot
            sheet.front.append(Piece(shapes, center, box, index))
            if len(cards) <= MOST_DISCS:
                sheet.taken.append(box.inflate(RIM))
            if index == selected or (not is_whole and index in self._front):
                sheet.front.append(Piece([Shape("disc", (0, 0, radius + 0.45), "text")], center))

    def _strips(self, table: Table) -> None:
        (wide, high), away = table.size, self._radius + 0.5
        for index, ((x, y), strip) in enumerate(zip(self.centers, table.strips, strict=True)):
            left, top = (x - wide / 2, y + away) if table.is_row else (x + away + 0.1, y - high / 2)
            self._sheet.front += [
                Piece(spot.tile.shapes, Point(left + spot.x, top + spot.y), owner=index)
                for spot in strip
            ]
            self._sheet.taken.append(Box(left, top, wide, high))
        self._enlarge({index: table.rests[index] for index in self._front if table.rests[index]})

    def _cards(self) -> None:
        cards, stage = self._board.cards, self._stage
        front = self._front if stage.room else []
        if self._radius == stage.radius:
            sides, _ = sides_of(stage, tuple(self.centers), self._sheet.frame, self._ring)
            lines = lines_of(stage, self.centers, self._ring)
            is_large = bool(stage.room) and self._sheet.frame.width > _LARGE
            for index in dict.fromkeys((*front, *range(len(cards)))):
                ways = cards[index].front if index in front else cards[index].back
                at_home = ways if index not in front and len(cards) > FEW else ways[:WHOLE]
                at_home = (*cards[index].front[:2], *at_home) if is_large else at_home
                rows = self._card(index, ways, at_home, sides[index], lines)
                if ways and rows not in (*ways[:WHOLE], *at_home[:WHOLE]):
                    self.folded += 1 if rows else 2
        else:
            self.folded += len(cards) * bool(stage.room)
        if not stage.room:
            self._enlarge({index: cards[index].front or ((),) for index in self._front})
        if self._ring:
            x, y, radius = self._ring
            tick = Shape("line", (x, y - radius - 0.35, x, y - radius + 0.35), "muted")
            self._sheet.back.append(Piece([Shape("disc", self._ring, "lane", width=0.14), tick]))
            boxes = (Box.around(Point(x, y - radius + down), 2.2, 1.2) for down in (1, -1, 2.5))
            if box := next(filter(self._sheet.is_free, boxes), None):
                self._sheet.put(_ZERO, box.x, box.y)

    def _card(
        self,
        index: int,
        ways: Sequence[Rows],
        at_home: Sequence[Rows],
        sides: Sequence[Side],
        lines: Sequence[Line],
    ) -> Rows | None:
        """Put a card where it covers no line; or else on its own side, on any side, or folded.

        Return the way in which it is shown. Among few devices, a place that is about as near to
        another one comes last before folding. A tall card that is not in front rather folds one
        mark than covers a line.
        """
        center = self.centers[index]
        is_tall = bool(ways) and len(ways[0]) >= _TALL_CARD and index not in self._front
        shortened = ways[WHOLE : WHOLE + 2] if is_tall else ()  # in both widths
        whole = [
            *itertools.product(at_home[:WHOLE], sides[:1], [lines]),
            *((rows, side, lines) for side in sides[1:] for rows in ways[:WHOLE]),
            *((rows, side, lines) for side in sides for rows in shortened),
            *itertools.product(at_home, sides[:1], [()]),
            *((rows, side, ()) for side in sides[1:] for rows in ways[:WHOLE]),
        ]
        others = [other for other in self.centers if other is not center]
        tries = itertools.chain(
            itertools.product(whole if len(others) < FEW else (), [others]),
            itertools.product((*whole, *itertools.product(ways[WHOLE:], sides, [()])), [()]),
        )
        for (rows, side, avoided), rivals in tries:
            height = sum(row.height + LEADING for row in rows) - LEADING
            size = max(row.width for row in rows), height
            box = beside(center, self._radius, side, size, self._sheet.frame)
            needed_gap = _gap(center, box) + _NEARER
            is_clear = all(_gap(other, box) > needed_gap for other in rivals)
            if is_clear and self._sheet.is_free(box, avoided):
                share = (center.x - box.x) / (box.width or 1)
                align = 0 if share < 0.4 else 1 if share > 0.6 else 0.5
                self._sheet.write(rows, box, align, index)
                self.is_cramped |= bool(lines) and not avoided
                return rows
        return None

    def _enlarge(self, devices: Mapping[int, Sequence[Rows]]) -> None:
        """Show some devices in the panel, each in the first of its ways that has room."""
        left, top, width, height = self._panel
        sheet, size = self._sheet, 2 * (self._stage.radius + RIM)
        indent, drop = (size + 0.5, 0.4) if width > _WIDE_PANEL else (0.5, size)
        for index, ways in devices.items():
            flows = (_flow(rows, width - indent - 0.3) for rows in ways)
            fit = next(
                (flow for flow in flows if max(size, drop + flow[1] + 0.45) <= height + 0.01), None
            )
            if fit is None:
                return
            high = max(size, drop + fit[1] + 0.45)
            sheet.back.append(
                Piece([Shape("box", (left, top, width, high, 0.5), "lane", width=0.07)])
            )
            sheet.front.append(
                Piece(self._disc(index), Point(left + 0.2 + size / 2, top + size / 2))
            )
            for row, x, y in fit[0]:
                sheet.put(row, left + indent + x, top + drop + y, index)
            sheet.taken.append(Box(left, top, width, high))
            top, height = top + high + 0.4, height - high - 0.4


def _gap(point: Point, box: Box) -> float:
    """Return the distance from a point to a box. This is the hot path of placing the cards."""
    x, y = point
    left, top, width, height = box
    across = max(left - x, 0.0, x - left - width)
    down = max(top - y, 0.0, y - top - height)
    return math.hypot(across, down)


def _flow(rows: Rows, width: float) -> tuple[list[tuple[Tile, float, float]], float]:
    """Return the places of rows in a panel, side by side in a wide one, and their height."""
    placed, x, y, bottom = [], 0.0, 0.0, 0.0
    for row in rows:
        if x and (width < _WIDE_PANEL or x + row.width > width):
            x, y = 0.0, bottom + LEADING
        placed.append((row, x, y))
        x, bottom = x + row.width + 0.8, max(bottom, y + row.height)
    return placed, bottom if all(row.width <= width for row in rows) else math.inf
