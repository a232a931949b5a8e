"""A panel beside or below the network, for annotations that have no space next to their device.

It repeats the discs of the most important devices, with the annotations that a crowd or a table has
left out.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from emulators.visualization.drawing import Shape, make_box
from emulators.visualization.network.annotation_table import Spot
from emulators.visualization.network.layout_canvas import LEADING, Piece, Sheet
from emulators.visualization.network.placement import DISC_RIM
from emulators.visualization.shapes import Box, Point
from emulators.visualization.tiles import Rows

PANEL_HEIGHT = 3.9
"""The height of a panel that shows one device below the network."""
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


class DetailPanel:
    """Fills a box with devices from top to bottom. `radius` is that of their discs."""

    def __init__(self, sheet: Sheet, box: Box, radius: float) -> None:
        self._sheet = sheet
        self._free_box = box
        self._disc_size = 2 * (radius + DISC_RIM)
        if box.width > _MIN_WIDE_PANEL:
            self._annotations_offset = Point(self._disc_size + _LEFT_PADDING, _TOP_PADDING)
        else:
            self._annotations_offset = Point(_LEFT_PADDING, self._disc_size)

    def try_add(self, device: int, disc: Sequence[Shape], variants: Sequence[Rows]) -> bool:
        """Show a device with the first of its `variants` that fits. Return whether any did."""
        contents = self._find_fitting_contents(variants)
        if contents is None:
            return False
        left, top, width, free_height = self._free_box
        box = Box(left, top, width, contents.height)
        border = make_box(box, corner_radius=0.5, ink="lane", line_width=0.07)
        self._sheet.back.append(Piece([border]))
        disc_center = Point(left + _DISC_PADDING + self._disc_size / 2, top + self._disc_size / 2)
        self._sheet.front.append(Piece(disc, disc_center))
        for spot in contents.spots:
            x = left + self._annotations_offset.x + spot.x
            y = top + self._annotations_offset.y + spot.y
            self._sheet.put(spot.tile, x, y, owner=device)
        self._sheet.taken.append(box)
        self._free_box = Box(
            left, top + box.height + _DEVICE_GAP, width, free_height - box.height - _DEVICE_GAP
        )
        return True

    def _find_fitting_contents(self, variants: Sequence[Rows]) -> _Contents | None:
        """Lay out the first variant that fits into the free part of the panel."""
        width = self._free_box.width - self._annotations_offset.x - _RIGHT_PADDING
        for rows in variants:
            if any(row.width > width for row in rows):
                continue
            spots = _flow_rows(rows, width)
            annotations_height = max((spot.y + spot.tile.height for spot in spots), default=0.0)
            height = max(
                self._disc_size, self._annotations_offset.y + annotations_height + _BOTTOM_PADDING
            )
            if height <= self._free_box.height + _HEIGHT_TOLERANCE:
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
