"""Layout of the lecture view's table: a row for each device, which continues as its lane.

The table shows no messages, because the diagram beside it does. player/src/lane_table.ts is its
twin.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from itertools import pairwise

from emulators.visualization.description import NOBODY, RunningTimer
from emulators.visualization.drawing import Shape
from emulators.visualization.network.device_picture import HEAL, DevicePicture, scaled_disc
from emulators.visualization.network.lane_board import LaneBoard
from emulators.visualization.network.layout_canvas import Piece, Sheet
from emulators.visualization.network.mark_table import Table
from emulators.visualization.network.score_tile import SCORE_HEIGHT
from emulators.visualization.partitions import Partition
from emulators.visualization.shapes import Box, Point

_DISC_MARGIN = 0.75
"""Room on both sides of a disc, for its ring and its signs."""
_HEADINGS_TOP = 0.15
_ROWS_TOP = 1.8
_EDGE = 0.2
_ROW_AIR = 0.15
_COMFORTABLE_AIR = 0.35
_MOST_MARGIN = 3.2
"""The most room above the middle of the first row, and below that of the last."""
_MOST_PITCH = 12.0
_LEGEND_HEIGHT = 1.7
_STRIP_HEIGHT = 2.6
_MOST_SHARE = 0.52
"""The share of the card's width that a table may take."""
_ENLARGED_SHARE = 0.44
"""The share up to which its type may grow beyond the usual size."""
_LARGEST_TYPE = 26
"""In pixels."""
_CARD_WIDTH = 61
_CARD_HEIGHT = 23
"""The type grows only as far as the card stays this wide and high, in sizes of its letters."""


def table_width(board: LaneBoard, table: Table) -> float:
    """Return the width of a table together with the discs."""
    return max(2 * (board.radius + _DISC_MARGIN) + table.size[0], board.least_width + 4 * _EDGE)


def table_height(board: LaneBoard, table: Table) -> float:
    """Return the least height of a table, in which it has no legend."""
    score = SCORE_HEIGHT if board.least_width else 0
    return _ROWS_TOP + len(board.order) * (table.pitch + _ROW_AIR) + score + _EDGE


def measure_comfortable_height(board: LaneBoard) -> float:
    """Return the height at which the lowest table has some air between its rows."""
    lowest = min(table_height(board, table) for table in board.tables)
    return lowest + len(board.order) * _COMFORTABLE_AIR


def fit_table(
    board: LaneBoard, width: float, height: float, wanted: int, least: int
) -> tuple[int, Table] | None:
    """Choose the size of the type and the table for a card of so many pixels, if any fits.

    The type is the largest that folds no more than the `least` does. It is larger than `wanted`
    only if that leaves the diagram plenty of room.
    """
    roomy = min(_LARGEST_TYPE, math.floor(min(width / _CARD_WIDTH, height / _CARD_HEIGHT)))
    best = None
    least_folded = math.inf
    for em in range(max(wanted, roomy), least - 1, -1):
        room = width / em * (_ENLARGED_SHARE if em > wanted else _MOST_SHARE)
        for table in board.tables:
            spare_height = height / em - table_height(board, table)
            if table_width(board, table) > room or spare_height < 0:
                continue
            # Less than anything that a table folds, but a reason for smaller type or lower rows.
            wanted_height = len(board.order) * _COMFORTABLE_AIR
            if board.legend:
                wanted_height += _LEGEND_HEIGHT
            folded = table.folded + (0.5 if spare_height < wanted_height else 0)
            if folded < least_folded:
                best = (em, table)
                least_folded = folded
    return best


class LaneTable(DevicePicture):
    """A table in a frame of some `height`. Its `size` has the `width` that it needs.

    The `selected` device has a frame around its row. `timers` are shown as they are at a `time`.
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
    ) -> None:
        self.width = table_width(board, table)
        self.size = self.width, height
        super().__init__(Sheet(Box(0, 0, *self.size)), board.radius, timers)
        self.folded = table.folded
        self._board = board
        self._table = table
        self._left = 2 * (board.radius + _DISC_MARGIN)
        bottom = self._put_footer(height)
        self._pitch = self._place_rows(bottom)
        self._radius = min(board.radius, max(table.radius, self._pitch / 2 - 0.5))
        self._put_headings()
        self._put_partition(can_heal)
        for device in board.order:
            self._put_row(device, is_selected=device == selected)
        self.pieces = self.at_time(time)

    def row_at(self, point: Point) -> int:
        """Return the device whose row is at a point, or `NOBODY`."""
        spot = Box(*point, 0, 0)
        devices = (device for device in self._board.order if spot.is_inside(self._row_box(device)))
        return next(devices, NOBODY)

    def _row_box(self, device: int) -> Box:
        content = max(self._table.size[1], 2 * self._radius + 0.4)
        height = min(self._pitch, content + 0.7)
        return Box(_EDGE, self.centers[device].y - height / 2, self.width - 2 * _EDGE, height)

    def _put_footer(self, height: float) -> float:
        """Put the score and the legend at the bottom, and return where the rows have to end."""
        board = self._board
        sheet = self._sheet
        spare = height - table_height(board, self._table)
        bottom = height - _EDGE
        if board.least_width:
            bottom -= SCORE_HEIGHT
            if board.score:
                sheet.put(board.score, (self.width - board.score.width) / 2, bottom)
        if board.legend and spare >= _LEGEND_HEIGHT and board.legend.width + 1 <= self.width:
            bottom -= _LEGEND_HEIGHT
            sheet.put(board.legend, _DISC_MARGIN, bottom + _EDGE)
        if board.is_focused and spare >= _STRIP_HEIGHT + len(board.order) * _COMFORTABLE_AIR:
            bottom = min(bottom, height - _EDGE - _STRIP_HEIGHT)
        return bottom

    def _place_rows(self, bottom: float) -> float:
        """Spread the rows over the height, and return the distance between two."""
        order = self._board.order
        room = bottom - _ROWS_TOP
        margin = min(room / len(order) / 2, _MOST_MARGIN)
        pitch = _MOST_PITCH
        if len(order) > 1:
            pitch = min(pitch, (room - 2 * margin) / (len(order) - 1))
        self.centers = [
            Point(self._left / 2, _ROWS_TOP + margin + order.index(device) * pitch)
            for device in range(len(order))
        ]
        return pitch

    def _put_headings(self) -> None:
        table = self._table
        self._sheet.put(table.legend, self._left, _HEADINGS_TOP)
        if table.band:
            left, width = table.band
            bottom = max(center.y for center in self.centers) + table.pitch / 2
            band = (self._left + left, _HEADINGS_TOP, width, bottom - _HEADINGS_TOP, 0.3)
            self._sheet.back.append(Piece([Shape("box", band, fill="bad", opacity=0.13)]))

    def _put_partition(self, can_heal: bool) -> None:
        """Draw a line between groups. Heal stands on the first, or else above the discs."""
        sides = Partition(self._board.groups).group_indices
        grouped = [device for device in self._board.order if device in sides]
        borders = [
            self.centers[upper].y + self._pitch / 2
            for upper, lower in pairwise(grouped)
            if sides[upper] != sides[lower]
        ]
        for y in borders:
            line = Shape("line", (_EDGE, y, self.width, y), "bad", width=0.13, dash="dashed")
            self._sheet.back.append(Piece([line]))
        if can_heal and self._board.is_cut:
            has_room = self._pitch >= 2 * self._radius + HEAL.height + 0.8
            y = borders[0] if borders and has_room else _ROWS_TOP / 2
            self.heal = Box.around(Point(self._left / 2, y), HEAL.width, HEAL.height)
            self._sheet.put(HEAL, self.heal.x, self.heal.y)

    def _put_row(self, device: int, is_selected: bool) -> None:
        board = self._board
        table = self._table
        sheet = self._sheet
        center = self.centers[device]
        # The lane begins where the table has nothing to show yet.
        lane_start = self._left + table.legend.width + 0.7
        if lane_start < self.width - 1:
            lane = Shape("line", (lane_start, center.y, self.width, center.y), "lane", width=0.12)
            sheet.back.append(Piece([lane]))
        if is_selected:
            frame = Shape("box", (*self._row_box(device), 0.6), "text", width=0.11)
            sheet.back.append(Piece([frame]))
        disc = scaled_disc(board.discs[device], self._radius / board.radius)
        box = Box.around(center, 2 * self._radius, 2 * self._radius)
        sheet.front.append(Piece(disc, center, box, device))
        top = center.y - table.size[1] / 2
        for spot in table.strips[device]:
            sheet.put(spot.tile, self._left + spot.x, top + spot.y, owner=device)
