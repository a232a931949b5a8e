"""The base class of the network and of the lecture view's table, which both show devices."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from emulators.views.visualization.description import NOBODY, RunningTimer
from emulators.views.visualization.drawing import make_box, make_centered_text
from emulators.views.visualization.network.layout_canvas import Piece, Sheet
from emulators.views.visualization.network.timer_rings import draw_timer_ring
from emulators.views.visualization.shapes import Box, Point
from emulators.views.visualization.tiles import Tile


def _draw_button(text: str, width: float, height: float) -> Tile:
    outline = make_box(
        (0, 0, width, height), corner_radius=0.4, ink="muted", fill="surface", line_width=0.07
    )
    return Tile(width, height, (outline, make_centered_text(text, width / 2, height / 2)))


HEAL_BUTTON = _draw_button("Heal", width=3.6, height=1.6)
"""The button that ends a partition."""


class AnnotationArea(NamedTuple):
    """The box in which a device shows the annotation of some name."""

    box: Box
    device: int
    name: str


class DevicePicture:
    """A finished layout of devices, which can say what is at a point.

    `pieces` are painted in their order. The devices' discs have `centers` and a usual `radius`.
    `heal` is the box of the button that ends a partition, if there is one. `folded` measures how
    much had to be left out for lack of space, and is 0 if everything is shown.
    """

    def __init__(self, sheet: Sheet, radius: float, timers: Sequence[RunningTimer]) -> None:
        self.pieces: list[Piece] = []
        self.centers: list[Point] = []
        self.radius = radius
        self.heal: Box | None = None
        self.folded = 0
        self._sheet = sheet
        self._timers = timers
        self._table_radius: float | None = None

    @property
    def _drawn_radius(self) -> float:
        """A table may draw the discs smaller than the `radius` by which all else is placed."""
        return self.radius if self._table_radius is None else self._table_radius

    def draw_at_time(self, time: float) -> list[Piece]:
        """Return all pieces, with the rings of the timers as they are at a time, in ticks."""
        rings = []
        for timer in self._timers:
            shapes = draw_timer_ring(timer, time, self._drawn_radius)
            if shapes:
                rings.append(Piece(shapes, self.centers[timer.device]))
        return self._sheet.back + rings + self._sheet.front

    def iter_annotation_areas(self) -> Iterator[AnnotationArea]:
        """Yield the clickable area of each annotation in the picture, the frontmost first."""
        for piece in reversed(self.pieces):
            if piece.owner == NOBODY:
                continue
            for shape in piece.shapes:
                is_click_area = shape.kind == "box" and shape.text != ""
                if is_click_area:
                    x, y, width, height, _corner_radius = shape.at
                    box = Box(piece.at.x + x, piece.at.y + y, width, height)
                    yield AnnotationArea(box, piece.owner, shape.text)

    def find_annotation_at(self, point: Point) -> tuple[int, str] | None:
        """Return the device and the name of the annotation at a point, or None if there is none."""
        for area in self.iter_annotation_areas():
            if area.box.contains(point):
                return area.device, area.name
        return None

    def find_channel_at(self, point: Point) -> tuple[int, int] | None:
        """Return the ends of the channel at a point. A picture with channels overrides this."""
        return None

    def find_row_at(self, point: Point) -> int:
        """Return the device whose row is at a point. A picture that has rows overrides this."""
        return NOBODY
