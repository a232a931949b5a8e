"""Fits the board of a step into a frame, so that nothing covers a text.

The parts take their space in the order of their importance: the score, the tree of blocks and the
notes, then the devices with their cards or their table, and finally the links and messages.
web/player/src/network_layout.ts does the same for a page, and a test compares the two.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence

from msgspec.structs import replace

from emulators.engine.scenarios.topology import TopologyGraph, circle
from emulators.views.visualization.description import NOBODY, RunningTimer
from emulators.views.visualization.drawing import Shape, make_centered_text
from emulators.views.visualization.network.annotation_table import Table
from emulators.views.visualization.network.board import Board
from emulators.views.visualization.network.card_layout import LARGE_FRAME_WIDTH, CardLayout
from emulators.views.visualization.network.cards import MAX_SMALL_NETWORK
from emulators.views.visualization.network.crowd_summary import SUMMARY_WIDTH
from emulators.views.visualization.network.detail_panel import fill_panel
from emulators.views.visualization.network.device_picture import HEAL_BUTTON, DevicePicture
from emulators.views.visualization.network.discs import scale_disc
from emulators.views.visualization.network.layout_canvas import Piece, Sheet
from emulators.views.visualization.network.link_layout import Flight, LinkLayout
from emulators.views.visualization.network.links import Link
from emulators.views.visualization.network.pills import Pill
from emulators.views.visualization.network.placement import DISC_RIM, MAX_DISCS, arrange_devices
from emulators.views.visualization.network.regions import draw_regions
from emulators.views.visualization.network.score_tile import put_score
from emulators.views.visualization.network.table_layout import (
    choose_table,
    has_comfortable_gutter,
    measure_spare_height,
    place_table,
    put_strips,
)
from emulators.views.visualization.shapes import Box, Circle, Point, distance_to_line
from emulators.views.visualization.tiles import LINE_HEIGHT, Tile

LAYOUTS = ("circle", "line", "star", "grid")
"""The arrangements of devices that the user can choose from. The first is the default."""

_MARGIN = 0.3
_NOTES_INDENT = 0.2
_NOTE_GAP = 1
_GAP_ABOVE_NOTES = 0.1
_GAP_ABOVE_TREE = 0.3
_MAX_TREE_HEIGHT_SHARE = 0.3

_HEAL_BUTTON_GAP = 0.6
_HEAL_BUTTON_OVERHANG = 0.2
"""How far the button may reach into the margin."""

_MIN_ASPECT_FOR_SIDE_PANEL = 0.9
_BOTTOM_PANEL_HEIGHT = 7.8
_LARGE_SIDE_PANEL_WIDTH = 12.8
_SIDE_PANEL_GAP = 0.6
_SUMMARY_HEIGHT_SHARE = 0.6
_MIN_SUMMARY_HEIGHT = 13
"""The summary of a crowd leaves a part of the panel to single devices, unless the panel is low."""

_SELECTION_RING_DISTANCE = 0.45
_MAX_CHANNEL_CLICK_DISTANCE = 0.6
_NEAR_MISS_OF_DISC = 1.0
"""A click that misses a disc by no more than this was not meant for a channel."""
_MAX_NEAR_MISS_SHARE = 0.4
"""The share of a channel's length that is left to each of its discs, so that its middle is free."""
_COST_OF_MISSING_TABLE = 100
"""The value of `folded` if no table fits, which is worse than any table that does."""

_RING_TICK_REACH = 0.35
_ZERO_LABEL = Tile(2.2, 1.2, (make_centered_text("id 0", x=1.1, y=0.6, ink="muted"),))
_ZERO_LABEL_OFFSETS = (1, -1, 2.5)
"""The positions to try for the label of address 0, as distances below the top of the ring."""


def compute_positions(count: int, layout: str = "circle") -> tuple[tuple[float, float], ...]:
    """Return the positions of `count` devices in a unit square, for one of the `LAYOUTS`."""
    positions = TopologyGraph(count, layout, ()).layout[:count]
    if not positions:
        return tuple(circle(count))
    return positions


class NetworkPicture(DevicePicture):
    """The network of one step, laid out in a frame whose `size` is given in em.

    `flights` are the messages in transit. `pills` returns the label for the message of an event,
    given its row, and `rows` is the number of events up to this step. With `together`, a broadcast
    is shown as a whole. `moved` has the positions of devices that the user has dragged, as shares
    of the frame. `timers` are drawn as they are at `time`. With `can_heal`, a partition has a
    button that ends it.

    A picture that `is_cramped` would be better in a wider frame.
    """

    def __init__(
        self,
        board: Board,
        size: tuple[float, float],
        flights: Sequence[Flight],
        pills: Callable[[int], Pill],
        *,
        rows: int = 0,
        selected: int = NOBODY,
        together: bool = False,
        moved: Mapping[int, Point] | None = None,
        timers: Sequence[RunningTimer] = (),
        time: float = 0,
        can_heal: bool = False,
    ) -> None:
        sheet = Sheet(Box(0, 0, *size).inflate(-_MARGIN))
        stage = board.stage
        super().__init__(sheet, stage.radius, timers)
        self.is_cramped = len(board.cards) > MAX_SMALL_NETWORK
        self._board = board
        self._stage = stage
        self._width, self._height = size
        self._selected = selected
        self._moved = moved or {}
        self._can_heal = can_heal
        # These devices are shown in full: the selected one, the acting one, and the blamed ones.
        front = dict.fromkeys([selected, *board.front])
        self._front = [device for device in front if 0 <= device < len(board.cards)]
        self._clickable_links: Sequence[Link] = ()

        if board.score:
            put_score(sheet, board.score)
        self._reserve_footer()
        self._table = choose_table(board, sheet.frame)
        if self._table is None:
            self._lay_out_with_cards()
        else:
            self._lay_out_with_table(self._table)

        self.links = LinkLayout(
            sheet,
            self.centers,
            self.radius,
            bool(self._table),
            pills,
            stage.token,
            groups=stage.groups,
        )
        self._draw_links(flights, rows, together)
        self.pieces = self.draw_at_time(time)

    def is_free(self, box: Box) -> bool:
        """Return whether a box is inside the frame, and covers no device and no text."""
        return self._sheet.is_free(box)

    def find_channel_at(self, point: Point) -> tuple[int, int] | None:
        """Return the two devices of the channel that is closest to a point, if it is near."""
        distances = {}
        for link in self._clickable_links:
            start = self.centers[link.source]
            end = self.centers[link.destination]
            distance = distance_to_line(point, start, end)
            if distance > _MAX_CHANNEL_CLICK_DISTANCE:
                continue
            length = math.dist(start, end)
            reach = min(self.radius + _NEAR_MISS_OF_DISC, _MAX_NEAR_MISS_SHARE * length)
            if all(math.dist(point, center) > reach for center in self.centers):
                distances[link.source, link.destination] = distance
        return min(distances, key=lambda channel: distances[channel], default=None)

    # -- The two kinds of layout

    def _lay_out_with_table(self, table: Table) -> None:
        """Place the notes, and the table with its devices."""
        sheet = self._sheet
        board = self._board
        self.folded = table.folded
        if not has_comfortable_gutter(table, sheet.frame):
            self.is_cramped = True
        if measure_spare_height(board, table, sheet.frame) >= 0:
            self._put_notes(has_hints=False)
        else:  # The table takes over the line of notes.
            sheet.frame = sheet.frame._replace(height=sheet.frame.height + LINE_HEIGHT)
            if board.legend:
                self.folded += 1

        centers, self._table_radius = place_table(sheet, board, table)
        self._put_devices(centers)
        put_strips(sheet, table, self.centers, self.radius)

    def _lay_out_with_cards(self) -> None:
        """Place the notes, the devices with their cards, and for a crowd a panel with details."""
        if self._board.tables:
            self.folded = _COST_OF_MISSING_TABLE
            self.is_cramped = True
        self._put_notes(has_hints=True)
        panel = self._reserve_panel() if self._stage.is_crowd else None

        centers, self.radius, ring = arrange_devices(self._stage, self._sheet.frame)
        self._put_devices(centers)
        self._put_cards(ring)
        if panel:
            variants = {device: self._board.cards[device].front for device in self._front}
            fill_panel(self._sheet, self._board, self._put_summary(panel), variants)
        if ring:
            self._put_ring(ring)

    # -- Around the devices

    def _reserve_footer(self) -> None:
        """Shrink the frame by the line of notes, and by the tree of blocks that is put above it."""
        left, top, width, height = self._sheet.frame
        height -= LINE_HEIGHT
        for tree in self._board.trees:
            if tree.width <= width and tree.height <= _MAX_TREE_HEIGHT_SHARE * height:
                height -= tree.height + _GAP_ABOVE_TREE
                self._sheet.put(tree, left, top + height + _GAP_ABOVE_TREE)
                break
        self._sheet.frame = Box(left, top, width, height - _GAP_ABOVE_NOTES)

    def _put_notes(self, *, has_hints: bool) -> None:
        """Put the partition's name, the legend and as many notes as fit into the bottom line."""
        board = self._board
        x = _MARGIN + _NOTES_INDENT
        y = self._height - _MARGIN - LINE_HEIGHT
        if board.partition:
            width = self._put_partition_name(board.partition, Point(x, y + LINE_HEIGHT / 2))
            x += width + _NOTE_GAP
        notes = board.legend + board.notes
        if has_hints:
            notes += board.hints
        for note in notes:
            if x + note.width <= _MARGIN + self._sheet.frame.width:
                self._sheet.put(note, x, y)
                x += note.width + _NOTE_GAP

    def _put_partition_name(self, name: Tile, start: Point) -> float:
        """Put the name of the partition and its button, and return their total width.

        They extend to the right of `start`, and are vertically centered on it.
        """
        self._sheet.put(name, start.x, start.y - LINE_HEIGHT / 2)
        if not self._can_heal:
            return name.width
        button_box = Box(
            start.x + name.width + _HEAL_BUTTON_GAP,
            start.y - HEAL_BUTTON.height / 2,
            HEAL_BUTTON.width,
            HEAL_BUTTON.height,
        )
        self.heal = button_box.clamp_to(self._sheet.whole.inflate(_HEAL_BUTTON_OVERHANG))
        self._sheet.put(HEAL_BUTTON, self.heal.x, self.heal.y)
        return name.width + _HEAL_BUTTON_GAP + HEAL_BUTTON.width

    def _reserve_panel(self) -> Box:
        """Take the box for a panel off the frame: at the right, or at the bottom of a tall one."""
        left, top, width, height = self._sheet.frame
        if width <= _MIN_ASPECT_FOR_SIDE_PANEL * height:
            self._sheet.frame = Box(left, top, width, height - _BOTTOM_PANEL_HEIGHT)
            return Box(left, top + height - _BOTTOM_PANEL_HEIGHT, width, _BOTTOM_PANEL_HEIGHT)
        if width > LARGE_FRAME_WIDTH:
            panel_width = _LARGE_SIDE_PANEL_WIDTH
        else:
            panel_width = min(SUMMARY_WIDTH, width / 2)
        self._sheet.frame = Box(left, top, width - panel_width - _SIDE_PANEL_GAP, height)
        return Box(left + width - panel_width, top, panel_width, height)

    def _put_summary(self, panel: Box) -> Box:
        """Put the summary of a crowd into the corner of a panel, and return the rest of that."""
        left, top, width, height = panel
        max_height = min(height, max(_MIN_SUMMARY_HEIGHT, _SUMMARY_HEIGHT_SHARE * height))
        for entries in self._board.summaries:
            if width < SUMMARY_WIDTH or sum(entry.height for entry in entries) > max_height:
                continue
            y = top
            for entry in entries:
                self._sheet.put(entry, left, y)
                y += entry.height
            if width > _LARGE_SIDE_PANEL_WIDTH:
                return Box(left + SUMMARY_WIDTH, top, width - SUMMARY_WIDTH, height)
            return Box(left, y, width, top + height - y)
        return panel

    def _put_ring(self, ring: Circle) -> None:
        """Draw the circle of a ring with a tick at address 0, and a label if there is space."""
        top = ring.y - ring.radius
        outline = Shape("disc", tuple(ring), ink="lane", width=0.14)
        tick_ends = (ring.x, top - _RING_TICK_REACH, ring.x, top + _RING_TICK_REACH)
        self._sheet.back.append(Piece([outline, Shape("line", tick_ends, ink="muted")]))
        for offset in _ZERO_LABEL_OFFSETS:
            box = Box.around(Point(ring.x, top + offset), _ZERO_LABEL.width, _ZERO_LABEL.height)
            if self._sheet.is_free(box):
                self._sheet.put(_ZERO_LABEL, box.x, box.y)
                break

    # -- The devices and their links

    def _put_devices(self, centers: Sequence[Point]) -> None:
        """Put the discs at their centers or where the user has dragged them, over the channels."""
        self.centers = list(centers)
        for device, share in self._moved.items():
            if device < len(self.centers):
                self.centers[device] = Point(share.x * self._width, share.y * self._height)
        if self._stage.groups:
            regions = draw_regions(self._stage.groups, tuple(self.centers), self._sheet.frame)
            self._sheet.back.insert(0, Piece(regions))

        if not self._table:  # The channels of a table would all lie on one line.
            self._clickable_links = self._stage.channels + self._stage.cuts
            for link in self._stage.channels:
                ends = (*self.centers[link.source], *self.centers[link.destination])
                self._sheet.back.append(Piece([replace(link.pen, kind="line", at=ends)]))

        for device in range(len(self.centers)):
            self._put_disc(device)

    @property
    def _shows_dots(self) -> bool:
        """Whether the devices are too close together for discs, and are mere dots."""
        return self.radius != self._stage.radius

    def _put_disc(self, device: int) -> None:
        center = self.centers[device]
        radius = self._drawn_radius
        shapes: Sequence[Shape]
        if self._shows_dots:
            shapes = [Shape("disc", (0, 0, radius), fill=self._board.cards[device].ink)]
        else:
            shapes = scale_disc(self._board.get_disc(device), radius / self._stage.radius)
        box = Box.around(center, 2 * radius, 2 * radius)
        self._sheet.front.append(Piece(shapes, center, box, device))
        if len(self.centers) <= MAX_DISCS:
            self._sheet.taken.append(box.inflate(DISC_RIM))
        if device == self._selected or (self._shows_dots and device in self._front):
            ring = Shape("disc", (0, 0, radius + _SELECTION_RING_DISTANCE), ink="text")
            self._sheet.front.append(Piece([ring], center))

    def _put_cards(self, ring: Circle | None) -> None:
        """Put the cards beside the discs, and record what had to be left out. Dots get no cards."""
        if self._shows_dots:
            if not self._stage.is_crowd:
                self.folded += len(self._board.cards)
            return
        # A crowd shows its front devices in the panel instead.
        front = [] if self._stage.is_crowd else self._front
        card_layout = CardLayout(self._sheet, self._board, self.centers, ring, front)
        card_layout.put_cards()
        self.folded += card_layout.folded
        if card_layout.is_cramped:
            self.is_cramped = True

    def _draw_links(self, flights: Sequence[Flight], event_count: int, together: bool) -> None:
        """Draw the arrows, the messages of this step, and those in transit."""
        board = self._board
        main_device = self._front[0] if self._front else NOBODY
        links = board.stage.cuts + board.links
        if board.routes:
            routes = (board.routes[device] for device in self._front)
            links += next((route for route in routes if route), ())
        distinct_links = list(dict.fromkeys(links))
        messages = board.together if together and board.together else board.messages
        # On a board, the rows of messages count back from the end of the step.
        absolute_messages = [replace(link, row=event_count + link.row) for link in messages]
        self.links.draw(distinct_links, absolute_messages, flights, main_device)
