"""A panel beside or below the network, for annotations that have no space next to their device.

It repeats the discs of the most important devices, with the annotations that a crowd has left out.
`fillPanel` in web/player/src/network_cards.ts does the same for a page.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from emulators.views.visualization.drawing import make_box
from emulators.views.visualization.network.annotation_table import Spot
from emulators.views.visualization.network.board import Board
from emulators.views.visualization.network.layout_canvas import LEADING, Piece, Sheet
from emulators.views.visualization.network.placement import DISC_RIM
from emulators.views.visualization.shapes import Box, Point, Size
from emulators.views.visualization.tiles import Rows

_MIN_WIDE_PANEL = 14
"""In a wider panel, the annotations stand in a line beside the disc. Otherwise they stand below."""
_DISC_PADDING = 0.2
_LEFT_PADDING = 0.5
_RIGHT_PADDING = 0.3
_TOP_PADDING = 0.4
_BOTTOM_PADDING = 0.45
_ANNOTATION_GAP = 0.8
_DEVICE_GAP = 0.4
_HEIGHT_TOLERANCE = 0.01


class _Contents(NamedTuple):
    """The annotations of one device at their positions, and the height of the box around them."""

    spots: list[Spot]
    height: float


def fill_panel(
    sheet: Sheet, board: Board, panel: Box, variants_by_device: Mapping[int, Sequence[Rows]]
) -> None:
    """Show devices from top to bottom, each with its first variant that fits, until none does."""
    left, top, width, free_height = panel
    disc_size = 2 * (board.stage.radius + DISC_RIM)
    if width > _MIN_WIDE_PANEL:
        indent = Point(disc_size + _LEFT_PADDING, _TOP_PADDING)
    else:
        indent = Point(_LEFT_PADDING, disc_size)

    for device, variants in variants_by_device.items():
        contents = _fit_contents(variants, Size(width, free_height), indent, min_height=disc_size)
        if contents is None:
            return
        box = Box(left, top, width, contents.height)
        sheet.back.append(Piece([make_box(box, corner_radius=0.5, ink="lane", line_width=0.07)]))
        disc_center = Point(left + _DISC_PADDING + disc_size / 2, top + disc_size / 2)
        sheet.front.append(Piece(board.get_disc(device), disc_center))
        for spot in contents.spots:
            sheet.put(spot.tile, left + indent.x + spot.x, top + indent.y + spot.y, owner=device)
        sheet.taken.append(box)
        top = top + box.height + _DEVICE_GAP
        free_height = free_height - box.height - _DEVICE_GAP


def _fit_contents(
    variants: Sequence[Rows], space: Size, indent: Point, min_height: float
) -> _Contents | None:
    """Lay out the first variant that fits into a space, beginning `indent` from its corner."""
    if not variants:
        variants = [()]  # A device with an empty card still shows its disc.
    width = space.width - indent.x - _RIGHT_PADDING
    for rows in variants:
        if any(row.width > width for row in rows):
            continue
        spots = _flow_rows(rows, width)
        annotations_height = max((spot.y + spot.tile.height for spot in spots), default=0.0)
        height = max(min_height, indent.y + annotations_height + _BOTTOM_PADDING)
        if height <= space.height + _HEIGHT_TOLERANCE:
            return _Contents(spots, height)
    return None


def _flow_rows(rows: Rows, width: float) -> list[Spot]:
    """Position the rows of a card: side by side if `width` is large, else below each other."""
    spots = []
    x = 0.0
    y = 0.0
    bottom = 0.0
    for row in rows:
        needs_new_line = width < _MIN_WIDE_PANEL or x + row.width > width
        if x > 0 and needs_new_line:
            x = 0.0
            y = bottom + LEADING
        spots.append(Spot(row, x, y))
        x = x + row.width + _ANNOTATION_GAP
        bottom = max(bottom, y + row.height)
    return spots
