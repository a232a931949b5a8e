"""Places a table of annotations in the network view, and the discs of its devices along it.

The discs stand to the left of the table, and the space beyond them is kept free for the arcs of
messages. web/player/src/network_layout.ts does the same for a page.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import NamedTuple

from emulators.views.visualization.network.annotation_table import Table, draw_conflict_band
from emulators.views.visualization.network.board import Board
from emulators.views.visualization.network.layout_canvas import Piece, Sheet
from emulators.views.visualization.network.placement import DISC_RIM
from emulators.views.visualization.shapes import Box, Point
from emulators.views.visualization.tiles import LINE_HEIGHT

_PILL_HEIGHT = 1.9
"""The height that is kept free above a table for the text of a message."""

_MIN_ARC_WIDTH = 3
_COMFORTABLE_GUTTER = 12
_MAX_GUTTER = 23
"""The gutter is the space to the left of a table, for discs, arcs and messages."""
_MAX_EXTRA_PITCH = 4.0
_DISC_CLEARANCE = 0.15

_DISC_TO_STRIP = 0.6


class TablePlacement(NamedTuple):
    """The discs of a table, which may be smaller than the stage says."""

    centers: list[Point]
    radius: float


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
    strip_width, _ = table.size
    if strip_width + 2 * board.stage.radius + _MIN_ARC_WIDTH > frame.width:
        return -math.inf
    return frame.height - LINE_HEIGHT - len(table.strips) * table.pitch


def has_comfortable_gutter(table: Table, frame: Box) -> bool:
    """Return whether a table has enough space to its left for arcs and messages."""
    strip_width, _ = table.size
    return frame.width - strip_width >= _COMFORTABLE_GUTTER


def place_table(sheet: Sheet, board: Board, table: Table) -> TablePlacement:
    """Put the headings of a table on a sheet, and return where the devices stand.

    If there is height to spare, some of it is left for messages above the table.
    """
    area = sheet.frame
    if measure_spare_height(board, table, area) >= _PILL_HEIGHT:
        area = area._replace(y=area.y + _PILL_HEIGHT, height=area.height - _PILL_HEIGHT)
    radius = board.stage.radius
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

    x = left - radius - _DISC_TO_STRIP
    centers = [
        Point(x, top + LINE_HEIGHT + (device + 0.5) * pitch) for device in range(device_count)
    ]
    max_radius = max(table.radius, pitch / 2 - DISC_RIM - _DISC_CLEARANCE)
    return TablePlacement(centers, min(radius, max_radius))


def put_strips(sheet: Sheet, table: Table, centers: Sequence[Point], radius: float) -> None:
    """Put each device's annotations beside its disc."""
    width, height = table.size
    for device, (center, strip) in enumerate(zip(centers, table.strips, strict=True)):
        box = Box(center.x + radius + _DISC_TO_STRIP, center.y - height / 2, width, height)
        for spot in strip:
            corner = Point(box.x + spot.x, box.y + spot.y)
            sheet.front.append(Piece(spot.tile.shapes, corner, owner=device))
        sheet.taken.append(box)
