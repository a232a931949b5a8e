"""Lays out the lecture view's table: a row for each device, which continues as its lane.

The table shares a card with the space-time diagram, and leaves the messages to it.
web/player/src/lane_table.ts does the same for a page.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from itertools import pairwise

from emulators.views.visualization.description import NOBODY, RunningTimer
from emulators.views.visualization.drawing import Shape, make_box
from emulators.views.visualization.network.annotation_table import Table, draw_conflict_band
from emulators.views.visualization.network.device_picture import HEAL_BUTTON, DevicePicture
from emulators.views.visualization.network.discs import scale_disc
from emulators.views.visualization.network.lane_board import LaneBoard
from emulators.views.visualization.network.layout_canvas import Piece, Sheet
from emulators.views.visualization.network.regions import draw_border
from emulators.views.visualization.network.score_tile import SCORE_HEIGHT
from emulators.views.visualization.partitions import Partition, draw_group_band
from emulators.views.visualization.shapes import Box, Point

_MARGIN = 0.2
_DISC_MARGIN = 0.75
"""The space on both sides of a disc, for its timer ring and its signs."""
_DISC_CLEARANCE = 0.5
"""The space above and below a disc, unless the disc would become too small for its label."""
_HEADINGS_TOP = 0.15
_ROWS_TOP = 1.8
_MIN_ROW_GAP = 0.15
_COMFORTABLE_ROW_GAP = 0.35
"""The further gap between rows with which a table does not look crowded."""
_MAX_ROW_MARGIN = 3.2
"""The maximum space above the middle of the first row, and below that of the last."""
_MAX_PITCH = 12.0
_SELECTION_DISC_PADDING = 0.4
_SELECTION_PADDING = 0.7
_GAP_BEFORE_LANE = 0.7
_MIN_LANE_LENGTH = 1
_HEAL_BUTTON_PADDING = 0.8

_LEGEND_HEIGHT = 1.7
_LEGEND_PADDING = 1
_SCORE_PADDING = 4 * _MARGIN

MAX_WIDTH_SHARE = 0.52
"""The share of the card's width that a table may take."""
_MAX_ENLARGED_WIDTH_SHARE = 0.44
"""The share that it may take if its font is larger than the preferred one."""
MAX_FONT_SIZE = 26
_MIN_CARD_WIDTH = 61
_MIN_CARD_HEIGHT = 23
"""The font is enlarged only as far as the card keeps this size, in em."""
_COST_OF_TIGHT_ROWS = 0.5
"""Less than anything that a table leaves out, but a reason for a smaller font or lower rows."""


# -- Choosing a table and a font size


def fit_table(
    board: LaneBoard,
    width: float,
    height: float,
    preferred_size: int,
    min_size: int,
    max_size: int = MAX_FONT_SIZE,
) -> tuple[int, Table] | None:
    """Choose the font size and the table for a card, or return None if no table fits.

    All sizes are in pixels. The font is the largest that hides no more than `min_size` would. It
    exceeds `preferred_size`, up to `max_size`, only if that leaves plenty of space for the diagram.
    """
    affordable_size = math.floor(min(width / _MIN_CARD_WIDTH, height / _MIN_CARD_HEIGHT))
    largest_size = max(preferred_size, min(max_size, affordable_size))
    best_choice = None
    best_cost = math.inf
    for font_size in range(largest_size, min_size - 1, -1):
        share = _MAX_ENLARGED_WIDTH_SHARE if font_size > preferred_size else MAX_WIDTH_SHARE
        for table in board.tables:
            cost = _rate_table(board, table, width / font_size * share, height / font_size)
            if cost < best_cost:
                best_choice = (font_size, table)
                best_cost = cost
    return best_choice


def _rate_table(board: LaneBoard, table: Table, width: float, height: float) -> float:
    """Return the cost of showing a table within a size in em. It is infinite if it does not fit."""
    spare_height = height - _measure_min_height(board, table)
    if _measure_width(board, table) > width or spare_height < 0:
        return math.inf
    desired_spare_height = _measure_comfortable_gaps(board)
    if board.legend:
        desired_spare_height += _LEGEND_HEIGHT
    if spare_height < desired_spare_height:
        return table.folded + _COST_OF_TIGHT_ROWS
    return table.folded


def measure_comfortable_height(board: LaneBoard) -> float:
    """Return the height at which the lowest table of a board has some space between its rows."""
    min_height = min(_measure_min_height(board, table) for table in board.tables)
    return min_height + _measure_comfortable_gaps(board)


def _measure_width(board: LaneBoard, table: Table) -> float:
    strip_width, _ = table.size
    table_width = _measure_disc_column(board) + strip_width
    score_width = board.least_width + _SCORE_PADDING
    return max(table_width, score_width)


def _measure_min_height(board: LaneBoard, table: Table) -> float:
    """Return the height of a table with its score, but with tight rows and without a legend."""
    score_height = SCORE_HEIGHT if board.reserves_score else 0
    return _ROWS_TOP + len(board.discs) * (table.pitch + _MIN_ROW_GAP) + score_height + _MARGIN


def _measure_disc_column(board: LaneBoard) -> float:
    return 2 * (board.radius + _DISC_MARGIN)


def _measure_comfortable_gaps(board: LaneBoard) -> float:
    return len(board.discs) * _COMFORTABLE_ROW_GAP


# -- Laying it out


class LaneTable(DevicePicture):
    """One of a board's tables, laid out in a given `height`. It takes the `width` that it needs.

    The row of the `selected` device has a border, and `timers` are drawn as they are at `time`.
    With `can_heal`, a partition has a button that ends it. With `min_width`, the table gives the
    width that it has only reserved for later values to the diagram, down to that minimum.
    """

    def __init__(
        self,
        board: LaneBoard,
        table: Table,
        height: float,
        *,
        selected: int = NOBODY,
        timers: Sequence[RunningTimer] = (),
        time: float = 0,
        can_heal: bool = False,
        min_width: float = math.inf,
    ) -> None:
        content_width = _measure_disc_column(board) + table.legend.width
        used_width = max(
            min_width,
            content_width + _GAP_BEFORE_LANE,
            board.least_width + _SCORE_PADDING,
            board.legend.width + _LEGEND_PADDING if board.legend else 0,
        )
        # Statuses that stand on the lanes reach beyond the size of the table.
        self.width = min(used_width, max(content_width, _measure_width(board, table)))
        self.size = (self.width, height)
        super().__init__(Sheet(Box(0, 0, self.width, height)), board.radius, timers)
        self.folded = table.folded
        self._board = board
        self._table = table
        self._table_left = _measure_disc_column(board)

        rows_bottom = self._put_footer(height)
        self._pitch = self._place_rows(rows_bottom)
        self.radius = min(board.radius, max(table.radius, self._pitch / 2 - _DISC_CLEARANCE))
        self._put_headings()
        self._put_partition(can_heal)
        for device in range(len(board.discs)):
            self._put_row(device, is_selected=device == selected)
        self.pieces = self.draw_at_time(time)

    def find_row_at(self, point: Point) -> int:
        """Return the device whose row is at a point, or `NOBODY`."""
        for device in range(len(self.centers)):
            if self._compute_row_box(device).contains(point):
                return device
        return NOBODY

    def _compute_row_box(self, device: int) -> Box:
        _, strip_height = self._table.size
        content_height = max(strip_height, 2 * self.radius + _SELECTION_DISC_PADDING)
        height = min(self._pitch, content_height + _SELECTION_PADDING)
        return Box(_MARGIN, self.centers[device].y - height / 2, self.width - 2 * _MARGIN, height)

    def _put_footer(self, height: float) -> float:
        """Put the score and, if it fits, the legend at the bottom. Return where the rows end."""
        board = self._board
        spare_height = height - _measure_min_height(board, self._table)
        bottom = height - _MARGIN
        if board.reserves_score:
            bottom -= SCORE_HEIGHT
            if board.score:
                self._sheet.put(board.score, (self.width - board.score.width) / 2, bottom)
        legend = board.legend
        if (
            legend
            and spare_height >= _LEGEND_HEIGHT
            and legend.width + _LEGEND_PADDING <= self.width
        ):
            bottom -= _LEGEND_HEIGHT
            self._sheet.put(legend, _DISC_MARGIN, bottom + _MARGIN)
        return bottom

    def _place_rows(self, bottom: float) -> float:
        """Spread the devices evenly down to `bottom`, and return the distance between two."""
        row_count = len(self._board.discs)
        height = bottom - _ROWS_TOP
        margin = min(height / row_count / 2, _MAX_ROW_MARGIN)
        pitch = _MAX_PITCH
        if row_count > 1:
            pitch = min(pitch, (height - 2 * margin) / (row_count - 1))
        x = self._table_left / 2
        self.centers = [Point(x, _ROWS_TOP + margin + row * pitch) for row in range(row_count)]
        return pitch

    def _put_headings(self) -> None:
        table = self._table
        self._sheet.put(table.legend, self._table_left, _HEADINGS_TOP)
        if table.band:
            bottom = self.centers[-1].y + table.pitch / 2
            band = draw_conflict_band(
                table, self._table_left, _HEADINGS_TOP, bottom - _HEADINGS_TOP
            )
            self._sheet.back.append(Piece([band]))

    def _put_partition(self, can_heal: bool) -> None:
        """Tint the groups of a partition, draw lines between them, and with `can_heal` a button.

        The button stands on the first line if it fits between the discs, and otherwise above them.
        """
        group_indices = Partition(self._board.groups).group_indices
        grouped_devices = [device for device in range(len(self.centers)) if device in group_indices]
        for device in grouped_devices:
            y = self.centers[device].y
            band = draw_group_band(group_indices[device], _MARGIN, self.width, y, self._pitch)
            self._sheet.back.append(Piece([band]))
        border_ys = [
            self.centers[upper].y + self._pitch / 2
            for upper, lower in pairwise(grouped_devices)
            if group_indices[upper] != group_indices[lower]
        ]
        for y in border_ys:
            self._sheet.back.append(Piece([draw_border(Point(_MARGIN, y), Point(self.width, y))]))
        if can_heal and self._board.is_cut:
            needed_pitch = 2 * self.radius + HEAL_BUTTON.height + _HEAL_BUTTON_PADDING
            fits_on_border = bool(border_ys) and self._pitch >= needed_pitch
            button_y = border_ys[0] if fits_on_border else _ROWS_TOP / 2
            center = Point(self._table_left / 2, button_y)
            self.heal = Box.around(center, HEAL_BUTTON.width, HEAL_BUTTON.height)
            self._sheet.put(HEAL_BUTTON, self.heal.x, self.heal.y)

    def _put_row(self, device: int, is_selected: bool) -> None:
        """Put the disc and the annotations of a device, and the beginning of its lane."""
        sheet = self._sheet
        center = self.centers[device]
        # The lane begins where the table has nothing to show yet. A solid line says "running".
        lane_start = self._table_left + self._table.legend.width + _GAP_BEFORE_LANE
        if lane_start < self.width - _MIN_LANE_LENGTH and device not in self._board.down:
            ends = (lane_start, center.y, self.width, center.y)
            sheet.back.append(Piece([Shape("line", ends, ink="lane", width=0.12)]))
        if is_selected:
            row_box = self._compute_row_box(device)
            border = make_box(row_box, corner_radius=0.6, ink="text", line_width=0.11)
            sheet.back.append(Piece([border]))

        disc = scale_disc(self._board.discs[device], self.radius / self._board.radius)
        disc_box = Box.around(center, 2 * self.radius, 2 * self.radius)
        sheet.front.append(Piece(disc, center, disc_box, device))
        _, strip_height = self._table.size
        top = center.y - strip_height / 2
        for spot in self._table.strips[device]:
            sheet.put(spot.tile, self._table_left + spot.x, top + spot.y, owner=device)
