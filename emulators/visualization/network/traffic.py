"""Traffic: all messages on their way at one moment of simulated time, each where it is then."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from emulators.visualization.description import EventRow
from emulators.visualization.drawing import Shape, measure_text
from emulators.visualization.network.layout import NetworkPicture
from emulators.visualization.network.layout_canvas import Piece
from emulators.visualization.network.link_layout import Curve
from emulators.visualization.network.links import get_endpoints
from emulators.visualization.network.mark_tiles import hexagon
from emulators.visualization.shapes import Box, Point, arrow_head, short_texts

_MOST, _MOST_WAYS, _MOST_LABELS = 300, 24, 4
_FIRST, _LAST = 0.03, 0.97
"""The shares of its way between which a message is seen."""
_WIDEST_LABEL, _WIDEST_LEGEND = 10.0, 19.0
_KEY = 1.4
"""Width of the sign before a text of the legend."""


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
    """Draws journeys into a picture that has no messages of its own."""

    def __init__(self, journeys: Sequence[Journey], picture: NetworkPicture) -> None:
        self._journeys, self._picture = journeys[:_MOST], picture
        channels = {get_endpoints(journey.row) for journey in self._journeys}
        self._courses = {ends: picture.links.course(*ends) for ends in channels}

    def at_time(self, time: float) -> tuple[list[Piece], list[Piece]]:
        """Return the ways, which lie behind the devices, and the messages, which lie in front."""
        ways: dict[Curve, Piece] = {}
        messages, spots = [], dict[str, tuple[Point, str]]()
        for journey in self._journeys:
            row, share = journey.row, journey.share(time)
            (way, reach), ink = self._courses[get_endpoints(row)], f"device {row.source}"
            if journey.is_lost and share > 1:
                continue
            line = Shape("curve", sum(way, ()), ink, width=0.09, opacity=0.3)
            if journey.is_lost and share >= reach:
                messages.append(Piece(_CROSS, way.at(reach)))
                continue
            ways[way] = Piece([line])
            share = min(_LAST, max(_FIRST, share))
            spot = way.at(share)
            piece = Piece([_sign(spot, way.at(share + 0.02), ink)])
            if any(mark.kind == "holds" for mark in row.marks):
                piece = Piece(hexagon(0, 0), spot)
            messages.append(piece._replace(box=Box.around(spot, 1.3, 1.3), row=row.row))
            if share < _LAST:
                spots.setdefault(_short(row.text, self._picture.is_table), (spot, ink))
        lines = [*ways.values()] if len(ways) <= _MOST_WAYS else []
        return lines, [*self._labels(spots), *messages]

    def _labels(self, spots: dict[str, tuple[Point, str]]) -> Iterator[Piece]:
        """Return what the messages say, once for those that say the same, where there is room:
        beside them, or above a table as a legend, each after the sign of its messages.
        """
        taken: list[Box] = []
        is_legend = self._picture.is_table
        for text, ((x, y), ink) in [*spots.items()][:_MOST_LABELS]:
            width = measure_text(text) + 0.5 + _KEY * is_legend
            left = sum(box.width + 0.4 for box in taken) + 0.4
            corners = [(x + 0.8, y - 0.7), (x - width - 0.8, y - 0.7)]
            corners += [(x - width / 2, y - 2.2), (x - width / 2, y + 0.8)]
            for corner in [(left, 0.4)] if is_legend else corners:
                box = Box(*corner, width, 1.4)
                if text and self._picture.is_free(box) and not any(map(box.overlaps, taken)):
                    taken.append(box)
                    yield _legend(text, box, ink) if is_legend else _label(text, box, ink)
                    break


def _sign(spot: Point, ahead: Point, ink: str) -> Shape:
    """Return the sign of a message at a spot, which points to one `ahead`."""
    head = arrow_head(spot.move_towards(ahead, 0.7), spot, 1.3)
    return Shape("polygon", sum(head, ()), "surface", ink, width=0.06)


def _label(text: str, box: Box, ink: str) -> Piece:
    ground = Shape("box", (*box, 0.4), ink, "surface", width=0.07)
    return Piece([ground, Shape("text", box.center, ink, "", text, anchor="middle")])


def _legend(text: str, box: Box, ink: str) -> Piece:
    x, y = box.center
    sign = _sign(Point(x - box.width / 2 + _KEY / 2, y), box.center, ink)
    return Piece([sign, Shape("text", (x + _KEY / 2, y), ink, "", text, anchor="middle")])


@lru_cache(maxsize=256)
def _short(text: str, is_legend: bool) -> str:
    return short_texts(text, _WIDEST_LEGEND if is_legend else _WIDEST_LABEL, measure_text)[0]


_CROSS = tuple(Shape("line", (-0.5, -y, 0.5, y), "bad", width=0.28) for y in (0.5, -0.5))
