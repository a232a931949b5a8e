"""What the network and the table of the lecture view have in common: devices to point at."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from emulators.visualization.description import NOBODY, RunningTimer
from emulators.visualization.drawing import Shape
from emulators.visualization.network.layout_canvas import Piece, Sheet
from emulators.visualization.network.timer_rings import ring_of
from emulators.visualization.shapes import Box, Point
from emulators.visualization.tiles import Tile

HEAL = Tile(
    3.6,
    1.6,
    (
        Shape("box", (0, 0, 3.6, 1.6, 0.4), "muted", "surface", width=0.07),
        Shape("text", (1.8, 0.8), text="Heal", anchor="middle"),
    ),
)
"""The button that ends a partition."""


class DevicePicture:
    """Devices in a frame: `pieces` from the back to the front, and the devices' `centers`.

    `heal` is the box of the button that ends a partition, if there is one. `folded` says how much
    of the marks has had no room; 0 if nothing has.
    """

    def __init__(self, sheet: Sheet, radius: float, timers: Sequence[RunningTimer]) -> None:
        self.pieces: list[Piece] = []
        self.centers: list[Point] = []
        self.heal: Box | None = None
        self.folded = 0
        self._sheet = sheet
        self._radius = radius
        self._timers = timers
        self._radii: dict[int, float] = {}

    @property
    def radius(self) -> float:
        """The radius of the discs of the devices."""
        return self._radius

    def at_time(self, time: float) -> list[Piece]:
        """Return the pieces with the rings of the timers as they are at a time, in ticks."""
        rings = [
            Piece(shapes, self.centers[timer.device])
            for timer in self._timers
            if (shapes := ring_of(timer, time, self._radii.get(timer.device, self._radius)))
        ]
        return self._sheet.back + rings + self._sheet.front

    def pieces_at(self, point: Point) -> list[Piece]:
        """Return the devices and messages at a point, the foremost first."""
        around = Box.around(point, 0.3, 0.3)
        return [piece for piece in self.pieces[::-1] if piece.box and piece.box.overlaps(around)]

    def mark_areas(self) -> Iterator[tuple[Box, int, str]]:
        """Return where marks are shown, the foremost first, each with its device and name."""
        for piece in reversed(self.pieces):
            for shape in piece.shapes if piece.owner >= 0 else ():
                if shape.kind == "box" and shape.text:
                    x, y, width, height, _ = shape.at
                    area = Box(piece.at.x + x, piece.at.y + y, width, height)
                    yield area, piece.owner, shape.text

    def mark_at(self, point: Point) -> tuple[int, str] | None:
        """Return the device and the name of the mark at a point, or None."""
        spot = Box(*point, 0, 0)
        return next((found[1:] for found in self.mark_areas() if spot.is_inside(found[0])), None)

    def channel_at(self, point: Point) -> tuple[int, int] | None:
        """Return the closest channel near a point, if channels are drawn."""
        return None

    def row_at(self, point: Point) -> int:
        """Return the device whose row is at a point, if the devices have rows; else `NOBODY`."""
        return NOBODY


def scaled_disc(shapes: Sequence[Shape], share: float) -> Sequence[Shape]:
    """Return a disc that is a share as large, with letters of the usual size."""
    if share == 1:
        return shapes
    return [replace(shape, at=tuple(share * at for at in shape.at), size=1.0) for shape in shapes]
