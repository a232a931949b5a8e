"""The canvas of a layout in progress: the pieces placed so far, and the space that they take."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from emulators.views.visualization.description import NO_ROW, NOBODY
from emulators.views.visualization.drawing import Shape, make_box
from emulators.views.visualization.shapes import ORIGIN, Box, Point
from emulators.views.visualization.tiles import ALIGN_LEFT, Rows, Tile

LEADING = 0.15
"""The space between two rows of a card."""

_FRAME_TOLERANCE = 0.01
_LINE_CLEARANCE = 0.15
_TEXT_MARGIN_X = 0.5
_TEXT_MARGIN_Y = 0.2

Segment = tuple[Point, Point]
"""A straight line, given by its two ends."""


def crosses(line: Segment, box: Box) -> bool:
    """Return whether a line segment passes through a box."""
    # This is the hot path of the layout, so the tuples are unpacked once.
    (x1, y1), (x2, y2) = line
    left, top, width, height = box
    if min(x1, x2) > left + width or max(x1, x2) < left:
        return False
    if min(y1, y2) > top + height or max(y1, y2) < top:
        return False
    # Compare the distance of the box's center from the line with the extent of the box in the same
    # direction. Both are multiplied by the length of the line, which saves a square root.
    dx = x2 - x1
    dy = y2 - y1
    center_distance = abs(dx * (top + height / 2 - y1) - dy * (left + width / 2 - x1))
    box_extent = abs(dx) * height + abs(dy) * width
    return center_distance < box_extent / 2


class Piece(NamedTuple):
    """Shapes that are drawn together, with their origin `at` a point of the picture."""

    shapes: Sequence[Shape]
    at: Point = ORIGIN
    box: Box | None = None
    """The area in which a click selects the `device`, or the message of the event in `row`."""
    device: int = NOBODY
    row: int = NO_ROW
    start: Point | None = None
    """Where the piece begins its movement to `at`, if it is animated."""
    owner: int = NOBODY
    """The device whose annotations the shapes show."""


class Sheet:
    """The pieces of a picture in two layers: lines in the `back`, discs and texts in the `front`.

    `frame` starts as the `whole` area, and shrinks as parts of it are reserved, such as that for
    the score. `taken` are the boxes that nothing else may cover. `written` are those of cards and
    labels, which arrows try to avoid.
    """

    def __init__(self, frame: Box) -> None:
        self.whole = frame
        self.frame = frame
        self.back: list[Piece] = []
        self.front: list[Piece] = []
        self.taken: list[Box] = []
        self.written: list[Box] = []

    def is_free(self, box: Box, lines: Sequence[Segment] = ()) -> bool:
        """Return whether a box is in the frame, and covers neither taken space nor the `lines`."""
        if not box.is_inside(self.frame.inflate(_FRAME_TOLERANCE)) or self.is_taken(box):
            return False
        padded_box = box.inflate(_LINE_CLEARANCE)
        return not any(crosses(line, padded_box) for line in lines)

    def is_taken(self, box: Box) -> bool:
        """Return whether a box overlaps something that must not be covered."""
        # This is the hot path, and `map` is faster than a generator.
        return any(map(box.overlaps, self.taken))

    def put(self, tile: Tile, x: float, y: float, owner: int = NOBODY) -> None:
        """Place a tile by its upper left corner. `owner` is the device that it describes."""
        self.front.append(Piece(tile.shapes, Point(x, y), owner=owner))
        self.taken.append(Box(x, y, tile.width, tile.height))

    def write(self, rows: Rows, box: Box, align: float = ALIGN_LEFT, owner: int = NOBODY) -> None:
        """Place rows in a box, each on an opaque background that hides the lines behind it.

        `align` runs from 0 for the left edge to 1 for the right edge. `owner` is the device whose
        annotations the rows show.
        """
        y = box.y
        for row in rows:
            height = row.height + LEADING
            background = make_box((0, 0, row.width, height), corner_radius=0.3, fill="surface")
            corner = Point(box.x + align * (box.width - row.width), y)
            self.front.append(Piece((background, *row.shapes), corner, owner=owner))
            y += height
        self.written.append(box)
        box_with_margin = Box(
            box.x - _TEXT_MARGIN_X,
            box.y - _TEXT_MARGIN_Y,
            box.width + 2 * _TEXT_MARGIN_X,
            box.height + 2 * _TEXT_MARGIN_Y,
        )
        self.taken.append(box_with_margin)
