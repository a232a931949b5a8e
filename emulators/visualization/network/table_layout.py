"""Places a table of annotations in the network view, and the discs of its devices along it.

In a row table the discs stand above the table, and in a column table to its left. The space beyond
the discs is kept free for the arcs of messages. web/player/src/network_layout.ts does the same for
a page.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import NamedTuple

from emulators.visualization.network.annotation_table import Table, draw_conflict_band
from emulators.visualization.network.board import Board
from emulators.visualization.network.detail_panel import PANEL_HEIGHT
from emulators.visualization.network.layout_canvas import Piece, Sheet
from emulators.visualization.network.placement import DISC_RIM
from emulators.visualization.shapes import Box, Point
from emulators.visualization.tiles import LINE_HEIGHT

_PILL_HEIGHT = 1.9
"""The height that is kept free above a column for the text of a message."""
_MIN_HEIGHT_ABOVE_ROW = 2.6
_ROW_POSITION = 0.42
"""How far down the frame the discs of a row stand, if the table leaves the choice."""

_MIN_ARC_WIDTH = 3
_COMFORTABLE_GUTTER = 12
_MAX_GUTTER = 23
"""The gutter is the space to the left of a column table, for discs, arcs and messages."""
_MAX_EXTRA_PITCH = 4.0
_DISC_CLEARANCE = 0.15

_DISC_TO_STRIP = 0.5
_COLUMN_INDENT = 0.1
_DISC_TO_COLUMN = _DISC_TO_STRIP + _COLUMN_INDENT


class TablePlacement(NamedTuple):
    """The discs of a table, which may be smaller than the stage says, and a panel if one fits."""

    centers: list[Point]
    radius: float
    panel: Box | None = None


def choose_table(board: Board, frame: Box) -> Table | None:
    """Return the first table that fits into a frame, if necessary in place of the line of notes.

    That line stays if it names a partition, or if a tree of blocks stands between it and the table.
    """
    extra_height = 0 if board.partition or board.trees else LINE_HEIGHT
    for table in board.tables:
        if measure_spare_height(board, table, frame) + extra_height >= 0:
            return table
    return None


def measure_spare_height(board: Board, table: Table, frame: Box) -> float:
    """Return how much of a frame's height a table leaves, or less than 0 if it does not fit."""
    strip_width, strip_height = table.size
    device_count = len(table.strips)
    diameter = 2 * board.stage.radius
    if table.is_row:
        needed_width = table.legend.width + device_count * strip_width
        spare_height = frame.height - _MIN_HEIGHT_ABOVE_ROW - diameter - strip_height
    else:
        needed_width = strip_width + diameter + _MIN_ARC_WIDTH
        spare_height = frame.height - LINE_HEIGHT - device_count * table.pitch
    return spare_height if needed_width <= frame.width else -math.inf


def has_comfortable_gutter(table: Table, frame: Box) -> bool:
    """Return whether a table is a column with enough space to its left for arcs and messages."""
    strip_width, _ = table.size
    return not table.is_row and frame.width - strip_width >= _COMFORTABLE_GUTTER


def place_table(sheet: Sheet, board: Board, table: Table) -> TablePlacement:
    """Put the headings of a table on a sheet, and return where the devices stand.

    Height that the table does not need goes to a panel below it, and to messages above it.
    """
    left, top, width, height = sheet.frame
    spare_height = measure_spare_height(board, table, sheet.frame)
    panel = None
    if spare_height >= PANEL_HEIGHT + 2 * _PILL_HEIGHT:
        height -= PANEL_HEIGHT
        panel = Box(left, top + height, width, PANEL_HEIGHT)
    if not table.is_row and spare_height >= _PILL_HEIGHT:
        top += _PILL_HEIGHT
        height -= _PILL_HEIGHT
    place = _place_row if table.is_row else _place_column
    placement = place(sheet, table, Box(left, top, width, height), board.stage.radius)
    return placement._replace(panel=panel)


def _place_row(sheet: Sheet, table: Table, area: Box, radius: float) -> TablePlacement:
    strip_width, strip_height = table.size
    device_count = len(table.strips)
    left = area.x + (area.width - table.legend.width - device_count * strip_width) / 2
    max_depth = area.height - strip_height - radius - _DISC_TO_STRIP
    y = area.y + min(_ROW_POSITION * area.height, max_depth)
    sheet.put(table.legend, left, y + radius + _DISC_TO_STRIP)

    strips_left = left + table.legend.width
    centers = [
        Point(strips_left + (device + 0.5) * strip_width, y) for device in range(device_count)
    ]
    return TablePlacement(centers, radius)


def _place_column(sheet: Sheet, table: Table, area: Box, radius: float) -> TablePlacement:
    strip_width, _ = table.size
    device_count = len(table.strips)
    max_pitch = (area.height - LINE_HEIGHT) / device_count
    pitch = min(table.pitch + _MAX_EXTRA_PITCH, max_pitch)
    table_height = LINE_HEIGHT + device_count * pitch
    left = area.x + min(area.width - strip_width, _MAX_GUTTER)
    top = area.y + (area.height - table_height) / 2
    if table.band:
        sheet.back.append(Piece([draw_conflict_band(table, left, top, table_height)]))
    sheet.put(table.legend, left, top)

    x = left - radius - _DISC_TO_COLUMN
    centers = [
        Point(x, top + LINE_HEIGHT + (device + 0.5) * pitch) for device in range(device_count)
    ]
    max_radius = max(table.radius, pitch / 2 - DISC_RIM - _DISC_CLEARANCE)
    return TablePlacement(centers, min(radius, max_radius))


def put_strips(sheet: Sheet, table: Table, centers: Sequence[Point], radius: float) -> None:
    """Put each device's annotations below its disc in a row, or beside it in a column."""
    width, height = table.size
    distance = radius + _DISC_TO_STRIP
    for device, (center, strip) in enumerate(zip(centers, table.strips, strict=True)):
        if table.is_row:
            box = Box(center.x - width / 2, center.y + distance, width, height)
        else:
            box = Box(center.x + distance + _COLUMN_INDENT, center.y - height / 2, width, height)
        for spot in strip:
            corner = Point(box.x + spot.x, box.y + spot.y)
            sheet.front.append(Piece(spot.tile.shapes, corner, owner=device))
        sheet.taken.append(box)
