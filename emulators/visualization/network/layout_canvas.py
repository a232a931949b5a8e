"""The canvas of a layout in progress: the pieces placed so far, and the space that they take."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from emulators.visualization.drawing import Shape
from emulators.visualization.shapes import Box, Point
from emulators.visualization.tiles import Rows, Tile

LEADING = 0.15
Line = tuple[Point, Point]


def crosses(line: Line, box: Box) -> bool:
    """Return whether a line goes through a box."""
    ((x, y), (u, v)), (left, top, width, height) = line, box
    if min(x, u) > left + width or max(x, u) < left or min(y, v) > top + height or max(y, v) < top:
        return False
    aside = (u - x) * (top + height / 2 - y) - (v - y) * (left + width / 2 - x)
    return 2 * abs(aside) < abs(u - x) * height + abs(v - y) * width


class Piece(NamedTuple):
    """Shapes that are drawn `at` a point. In its `box` a click means a `device`, or the message
    of a `row`. One that moves has its `start`. The marks in it are those of its `owner`.
    """

    shapes: Sequence[Shape]
    at: Point = Point(0, 0)
    box: Box | None = None
    device: int = -1
    row: int = -1
    start: Point | None = None
    owner: int = -1


class Sheet:
    """Lines in the `back`, discs and texts in the `front`, and the `frame` left of the `whole`."""

    def __init__(self, frame: Box) -> None:
        self.whole = self.frame = frame
        self.back: list[Piece] = []
        self.front: list[Piece] = []
        self.taken: list[Box] = []
        self.written: list[Box] = []

    def is_free(self, box: Box, lines: Sequence[Line] = ()) -> bool:
        """Return whether a box is inside the frame, and covers nothing, nor one of some lines."""
        if not box.is_inside(self.frame.inflate(0.01)) or any(map(box.overlaps, self.taken)):
            return False
        around = box.inflate(0.15)
        return not any(crosses(line, around) for line in lines)

    def put(self, tile: Tile, x: float, y: float, owner: int = -1) -> None:
        """Put a tile at a point."""
        self.front.append(Piece(tile.shapes, Point(x, y), owner=owner))
        self.taken.append(Box(x, y, tile.width, tile.height))

    def write(self, rows: Rows, box: Box, align: float = 0.0, owner: int = -1) -> None:
        """Put rows into a box, on a ground that hides the lines behind them."""
        y = box.y
        for row in rows:
            ground = Shape("box", (0, 0, row.width, row.height + LEADING, 0.3), fill="surface")
            at = Point(box.x + align * (box.width - row.width), y)
            self.front.append(Piece((ground, *row.shapes), at, owner=owner))
            y += row.height + LEADING
        self.written.append(box)
        self.taken.append(Box(box.x - 0.5, box.y - 0.2, box.width + 1, box.height + 0.4))
