"""Fits the board of a step into a frame, so that nothing covers a text.

The parts take their space in the order of their importance: the score, the tree of blocks and the
notes, then the devices with their cards or their table, and finally the links and messages.
player/src/network_layout.ts does the same for a page, and a test compares the two.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence

from msgspec.structs import replace

from emulators.scenarios.topology import TopologyGraph, circle
from emulators.visualization.description import NOBODY, RunningTimer
from emulators.visualization.drawing import Shape, make_centered_text
from emulators.visualization.network.annotation_table import Table
from emulators.visualization.network.board import Board
from emulators.visualization.network.card_layout import LARGE_FRAME_WIDTH, CardLayout
from emulators.visualization.network.cards import MAX_SMALL_NETWORK
from emulators.visualization.network.crowd_summary import SUMMARY_WIDTH
from emulators.visualization.network.detail_panel import PANEL_HEIGHT, DetailPanel
from emulators.visualization.network.device_picture import HEAL_BUTTON, DevicePicture
from emulators.visualization.network.discs import scale_disc
from emulators.visualization.network.layout_canvas import Piece, Sheet
from emulators.visualization.network.link_layout import Flight, LinkLayout
from emulators.visualization.network.links import Link
from emulators.visualization.network.pills import Pill
from emulators.visualization.network.placement import DISC_RIM, MAX_DISCS, arrange_devices
from emulators.visualization.network.regions import draw_regions
from emulators.visualization.network.score_tile import put_score
from emulators.visualization.network.table_layout import (
    TableLayout,
    choose_table,
    has_comfortable_gutter,
)
from emulators.visualization.shapes import Box, Circle, Point, distance_to_line
from emulators.visualization.tiles import LINE_HEIGHT, Rows, Tile

LAYOUTS = ("circle", "line", "star", "grid")
"""The arrangements of devices that the user can choose from. The first is the default."""

_REFERENCE_FONT_SIZE = 16
_REFERENCE_WIDTH = 34
_REFERENCE_HEIGHT = 30
"""A view of this size in em has the reference font size, in pixels."""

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
_LARGE_SIDE_PANEL_WIDTH = 12.8
_SIDE_PANEL_GAP = 0.6
_SUMMARY_HEIGHT_SHARE = 0.6
_MIN_SUMMARY_HEIGHT = 13
"""The summary of a crowd leaves a part of the panel to single devices, unless the panel is low."""

_SELECTION_RING_DISTANCE = 0.45
_MAX_CHANNEL_CLICK_DISTANCE = 0.6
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


def choose_font_size(width: float, height: float, least: float) -> float:
    """Return the font size for a view, but no less than `least`. All sizes are in pixels.

    The font grows with the square root of the view's size, so a larger view also shows more.
    """
    proportional_size = min(width / _REFERENCE_WIDTH, height / _REFERENCE_HEIGHT)
    font_size = math.floor(math.sqrt(_REFERENCE_FONT_SIZE * proportional_size))
    return max(round(least), font_size)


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
        super().__init__(sheet, board.stage.radius, timers)
        self.is_cramped = len(board.cards) > MAX_SMALL_NETWORK
        self._board = board
        self._stage = board.stage
        self._width, self._height = size
        self._selected = selected
        self._moved = moved or {}
        self._can_heal = can_heal
        self._front = _list_front_devices(board, selected)
        self._clickable_links: list[Link] = []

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
            self._radius,
            self._table,
            pills,
            board.stage.token,
            groups=board.stage.groups,
        )
        self._draw_links(flights, rows, together)
        self.pieces = self.draw_at_time(time)

    @property
    def is_table(self) -> bool:
        """Whether the devices stand in a table, where all their links run close together."""
        return self._table is not None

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
            if distance <= _MAX_CHANNEL_CLICK_DISTANCE:
                distances[link.source, link.destination] = distance
        return min(distances, key=lambda channel: distances[channel], default=None)

    # -- The two kinds of layout

    def _lay_out_with_table(self, table: Table) -> None:
        """Place the notes, the table with its devices, and a panel for what the table omits."""
        sheet = self._sheet
        table_layout = TableLayout(sheet, self._board, table)
        self.folded = table.folded
        if not has_comfortable_gutter(table, sheet.frame):
            self.is_cramped = True
        if table_layout.displaces_notes():
            sheet.frame = sheet.frame._replace(height=sheet.frame.height + LINE_HEIGHT)
            if self._board.legend:
                self.folded += 1
        else:
            self._put_notes(has_hints=any(table.rests))

        placement = table_layout.place_devices()
        self._radius_overrides = placement.radii
        self._put_devices(placement.centers)
        table_layout.put_strips(self.centers)
        if placement.panel:
            omissions = {
                device: table.rests[device] for device in self._front if table.rests[device]
            }
            self._fill_panel(placement.panel, omissions)

    def _lay_out_with_cards(self) -> None:
        """Place the notes, the devices with their cards, and for a crowd a panel with details."""
        if self._board.tables:
            self.folded = _COST_OF_MISSING_TABLE
            self.is_cramped = True
        self._put_notes(has_hints=True)
        panel = self._reserve_panel() if self._stage.is_crowd else None

        centers, self._radius, ring = arrange_devices(self._stage, self._sheet.frame)
        self._put_devices(centers)
        self._put_cards(ring)
        if panel:
            variants = {device: self._get_front_variants(device) for device in self._front}
            self._fill_panel(self._put_summary(panel), variants)
        if ring:
            self._put_ring(ring)

    def _get_front_variants(self, device: int) -> Sequence[Rows]:
        """Return the variants of a device's card. An empty card has one variant, without rows."""
        variants = self._board.cards[device].front
        if not variants:
            return [()]
        return variants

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
            panel_height = 2 * PANEL_HEIGHT
            self._sheet.frame = Box(left, top, width, height - panel_height)
            return Box(left, top + height - panel_height, width, panel_height)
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

    def _fill_panel(self, box: Box, variants_by_device: Mapping[int, Sequence[Rows]]) -> None:
        """Show devices with their annotations in a panel, until one of them does not fit."""
        panel = DetailPanel(self._sheet, box, self._stage.radius)
        for device, variants in variants_by_device.items():
            if not panel.try_add(device, self._get_disc(device), variants):
                break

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

    # -- The devices

    def _put_devices(self, centers: Sequence[Point]) -> None:
        """Put the discs at their centers or where the user has dragged them, over the channels."""
        self.centers = list(centers)
        for device, share in self._moved.items():
            if device < len(self.centers):
                self.centers[device] = Point(share.x * self._width, share.y * self._height)
        if self._stage.groups:
            regions = draw_regions(self._stage.groups, tuple(self.centers), self._sheet.frame)
            self._sheet.back.insert(0, Piece(regions))
        self._put_channels()
        for device in range(len(self.centers)):
            self._put_disc(device)

    def _put_channels(self) -> None:
        """Draw the channels, and remember them and the cut links for `find_channel_at`."""
        channels = self._select_visible_channels()
        for link in channels:
            ends = (*self.centers[link.source], *self.centers[link.destination])
            self._sheet.back.append(Piece([replace(link.pen, kind="line", at=ends)]))
        self._clickable_links += channels
        if self._table is None:
            self._clickable_links += self._stage.cuts

    def _select_visible_channels(self) -> Sequence[Link]:
        """Return the channels to draw. A row has only those of neighbors, and a column has none."""
        if self._table is None:
            return self._stage.channels
        if not self._table.is_row:
            return []
        return [link for link in self._stage.channels if abs(link.source - link.destination) == 1]

    @property
    def _shows_dots(self) -> bool:
        """Whether the devices are too close together for discs, and are mere dots."""
        return self._radius != self._stage.radius

    def _get_disc(self, device: int) -> Sequence[Shape]:
        """Return the shapes of a device's disc, which is highlighted while the device acts."""
        board = self._board
        # If a device acts, it is the first of those in front.
        if board.acting and device == board.front[0]:
            return board.acting
        return board.cards[device].disc

    def _put_disc(self, device: int) -> None:
        """Put the disc or dot of a device, with a ring around it if it has to stand out."""
        center = self.centers[device]
        radius = self._get_radius(device)
        shapes: Sequence[Shape]
        if self._shows_dots:
            shapes = [Shape("disc", (0, 0, radius), fill=self._board.cards[device].ink)]
        else:
            shapes = scale_disc(self._get_disc(device), radius / self._stage.radius)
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
        """Draw the arrows, the messages of this step, and those in transit.

        `event_count` is the number of events up to this step. With `together`, a broadcast is drawn
        as a whole.
        """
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


def _list_front_devices(board: Board, selected: int) -> list[int]:
    """Return the devices to show in full: those selected, acting, or blamed for a violation."""
    distinct_devices = dict.fromkeys([selected, *board.front])
    return [device for device in distinct_devices if 0 <= device < len(board.cards)]
