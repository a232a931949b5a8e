"""Traffic: all messages on their way at one moment of simulated time, each where it is then."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from emulators.picture.description import EventRow
from emulators.picture.drawing import Shape, text_width
from emulators.picture.network.link_layout import Way
from emulators.picture.network.links import ends_of
from emulators.picture.network.mark_tiles import hexagon
from emulators.picture.network.sheet import Piece
from emulators.picture.shapes import Box, Point, arrow_head, short_texts

_MOST, _MOST_WAYS, _MOST_LABELS = 300, 24, 4
_FIRST, _LAST = 0.03, 0.97
"""The shares of its way between which a message is seen."""
_WIDEST_LABEL = 8.0


class Journey(NamedTuple):
    """A message between the ticks at which it is `sent` and `arrives`, or would if it `is_lost`."""

    row: EventRow
    sent: int
    arrives: int
    is_lost: bool = False

    def share(self, time: float) -> float:
        """Return how much of its way it has behind it at a time."""
        return (time - self.sent) / (self.arrives - self.sent) if self.arrives > self.sent else 1.0


class Traffic:
    """Draws journeys in a `frame`. `course` returns the way between two devices, and the share of
    it after which a message is lost.
    """

    def __init__(
        self,
        journeys: Sequence[Journey],
        course: Callable[[int, int], tuple[Way, float]],
        frame: Box,
    ) -> None:
        self._journeys, self._frame = journeys[:_MOST], frame
        channels = {ends_of(journey.row) for journey in self._journeys}
        self._courses = {ends: course(*ends) for ends in channels}

    def at_time(self, time: float) -> tuple[list[Piece], list[Piece]]:
        """Return the ways, which lie behind the devices, and the messages, which lie in front."""
        ways: dict[Way, Piece] = {}
        messages, spots = [], dict[str, tuple[Point, str]]()
        for journey in self._journeys:
            row, share = journey.row, journey.share(time)
            (way, reach), ink = self._courses[ends_of(row)], f"device {row.source}"
            if journey.is_lost and share > 1:
                continue
            line = Shape("curve", sum(way, ()), ink, width=0.09, opacity=0.3)
            if journey.is_lost and share >= reach:
                messages.append(Piece(_CROSS, way.at(reach)))
                continue
            ways[way] = Piece([line])
            share = min(_LAST, max(_FIRST, share))
            spot = way.at(share)
            head = arrow_head(spot.towards(way.at(share + 0.02), 0.7), spot, 1.3)
            piece = Piece([Shape("polygon", sum(head, ()), "surface", ink, width=0.06)])
            if any(mark.kind == "holds" for mark in row.marks):
                piece = Piece(hexagon(0, 0), spot)
            messages.append(piece._replace(box=Box.around(spot, 1.3, 1.3), row=row.row))
            if share < _LAST:
                spots[short_texts(row.text, _WIDEST_LABEL, text_width)[0]] = spot, ink
        lines = [*ways.values()] if len(ways) <= _MOST_WAYS else []
        return lines, [*self._labels(spots), *messages]

    def _labels(self, spots: dict[str, tuple[Point, str]]) -> Iterator[Piece]:
        """Return what the messages say: once for those that say the same, and none on another."""
        taken: list[Box] = []
        for text, ((x, y), ink) in [*spots.items()][:_MOST_LABELS]:
            width = text_width(text) + 0.5
            box = Box(x - width - 0.7, y - 0.7, width, 1.4).moved_into(self._frame)
            if text and not any(map(box.overlaps, taken)):
                taken.append(box)
                ground = Shape("box", (*box, 0.4), ink, "surface", width=0.07, opacity=0.9)
                yield Piece([ground, Shape("text", box.center, ink, text=text, anchor="middle")])


_CROSS = tuple(Shape("line", (-0.5, -y, 0.5, y), "bad", width=0.28) for y in (0.5, -0.5))
