"""Layout of the network diagram: where devices stand, and what is written beside and between them.

A message on its way is an arrowhead on its side of the channel, and moves up as those before it
arrive. Beside it stands a pill with what it says, where that covers nothing.
"""

from __future__ import annotations

import itertools
import math
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from emulators.network.topology import Graph, circle
from emulators.picture.shapes import (
    Box,
    Point,
    distance_to_line,
    elided,
    outline_reach,
    short_texts,
)

if TYPE_CHECKING:
    from typing import Any as MessageInTransit

    from emulators.picture.description import DeviceView

Measure = Callable[[str, float], float]
"""How wide a text is in letters of a size."""
LAYOUTS = ("circle", "line", "star", "grid")
"""The layouts there are, the usual one first."""
_FEW = 12
"""Up to so many devices every channel is drawn; above, only those of a restricted network."""
_MOST_WORDS = 24
_MANY = 200
"""With more devices there is no room for texts."""
_MOST_LABELS = 5
_MOST_DOTS = 2000
_MOST_OF_ALL = 200
"""With more messages on their way than this only those of one device are drawn."""
_USUAL_SIDE = 520.0
_ASIDE = ((0, 32, -32, 64, -64), (100, -100, 140, -140))
"""How far from its arrow a message may stand: a shorter text near it is better than one far off."""
_NEAR_START, _NEAR_END = (0.34, 0.42, 0.5), (0.66, 0.58, 0.5)


def positions(count: int, layout: str = "circle") -> tuple[tuple[float, float], ...]:
    """Return positions of `count` devices in a unit square: a circle, line, star or grid."""
    return Graph(count, layout, ()).places[:count] or tuple(circle(count))


@dataclass(frozen=True)
class Node:
    """A device in the diagram, with its words below each other in a box."""

    index: int
    center: Point
    radius: float
    words: tuple[str, ...] = ()
    box: Box | None = None


@dataclass(frozen=True)
class Pill:
    """A message in the diagram: where it is, and a pill with its text, if there is room.

    `current` is the one that was just sent or received.
    """

    serial: int
    source: int
    destination: int
    text: str
    box: Box
    spot: Box
    current: bool = False

    @property
    def center(self) -> Point:
        """Middle of the pill."""
        return _middle(self.box)


@dataclass(frozen=True)
class NetworkPicture:
    """All shapes of a network diagram. `unit` is the size of its letters and lines, 1 as usual."""

    unit: float
    nodes: tuple[Node, ...]
    channels: tuple[tuple[int, int], ...]
    pills: tuple[Pill, ...]

    def node_at(self, point: Point) -> Node | None:
        """Return the device at a point."""
        reach = (one for one in self.nodes if math.dist(one.center, point) <= one.radius * 1.25)
        return next(reach, None)

    def pills_at(self, point: Point) -> list[Pill]:
        """Return the messages at a point, the foremost first."""
        around = Box(point.x - 3, point.y - 3, 6, 6)
        found = [
            pill for pill in self.pills if pill.box.overlaps(around) or pill.spot.overlaps(around)
        ]
        return sorted(found, key=lambda pill: (not pill.current, not pill.text))

    def channel_at(self, point: Point) -> tuple[int, int] | None:
        """Return the closest channel near a point."""
        away = {
            link: distance_to_line(point, *(self.nodes[end].center for end in link))
            for link in self.channels
        }
        near = [link for link in away if away[link] <= 10 * self.unit]
        return min(near, key=away.__getitem__, default=None)


def network_picture(
    devices: Sequence[DeviceView],
    messages: Iterable[MessageInTransit],
    size: tuple[float, float],
    measure: Measure,
    *,
    current: MessageInTransit | None = None,
    arrives: bool = False,
    first: int = -1,
    places: Sequence[tuple[float, float]] = (),
    moved: Mapping[int, Point] | None = None,
    edges: Iterable[tuple[int, int]] | None = None,
) -> NetworkPicture:
    """Return all shapes of the network diagram with their positions.

    `current` is the message that was just sent, or that `arrives`; the messages of device `first`
    get a place before others. `places` are in a unit square; `moved` are those where a person put
    devices, as shares of the whole size.
    """
    width, height = size
    unit = max(0.75, min(width, height) / _USUAL_SIDE)
    margin = min(84 * unit, height / 6)
    places = places or positions(len(devices))
    across = max(1.0, min(width, 1.5 * height) - 2 * margin)
    down = max(1.0, min(height, 1.2 * width) - 2 * margin)
    heights = [place[1] for place in places] or [0.5]
    left, top = (width - across) / 2, (height - down * (min(heights) + max(heights))) / 2
    centers = [Point(left + place[0] * across, top + place[1] * down) for place in places]
    for index, share in (moved or {}).items():
        if index < len(centers):
            centers[index] = Point(share.x * width, share.y * height)
    radius = max(2.0, min(34 * unit, 0.3 * _closest(centers)))
    space = _Space(width, height, centers, radius, unit, measure)
    waiting = [one for one in messages if current is None or one.serial != current.serial]
    waiting.sort(key=lambda one: one.serial)
    if first < 0 and current is not None:
        first = current.destination if arrives else current.source
    if len(waiting) > _MOST_OF_ALL and first >= 0:
        waiting = [one for one in waiting if first in (one.source, one.destination)]
    few = len(waiting) <= _MOST_OF_ALL and len(devices) <= _MANY
    spots = space.spots(waiting[:_MOST_DOTS], few)
    nodes = space.nodes(devices, current)
    pills = [] if current is None else list(space.current(current, arrives))
    spots.sort(key=lambda one: first not in (one[0].source, one[0].destination))
    for number, (one, place, spot) in enumerate(spots):
        pills.append(space.pill(one, place, spot, few and number < _MOST_LABELS))
    if edges is None:
        edges = itertools.combinations(range(len(devices)), 2) if len(devices) <= _FEW else ()
    return NetworkPicture(unit, nodes, tuple(edges), tuple(pills))


def _closest(centers: Sequence[Point]) -> float:
    """Return the smallest distance between two devices."""
    few = len(centers) <= 60
    pairs = itertools.combinations(centers, 2) if few else itertools.pairwise(centers)
    return min((math.dist(a, b) for a, b in pairs), default=math.inf)


class _Space:
    """Finds places for texts so that they cover neither each other nor a device."""

    def __init__(
        self,
        width: float,
        height: float,
        centers: Sequence[Point],
        radius: float,
        unit: float,
        measure: Measure,
    ) -> None:
        self._frame = Box(2, 2, width - 4, height - 4)
        self._centers = centers
        self._radius = radius
        self._unit = unit
        self._measure = measure
        self._middle = Point(width / 2, height / 2)
        self._way: list[Box] = []
        few = centers if len(centers) <= _MANY else ()
        self._taken = [Box.around(center, 2 * radius, 2 * radius) for center in few]

    def _is_free(self, box: Box) -> bool:
        return box.is_inside(self._frame) and not any(box.overlaps(one) for one in self._taken)

    # -- devices

    def nodes(
        self, devices: Iterable[DeviceView], current: MessageInTransit | None
    ) -> tuple[Node, ...]:
        """Lay out all devices, with labels that do not cover the arrow of the `current` message."""
        if current is not None and 0 <= current.source < len(self._centers):
            wide = 18 * self._unit
            self._way = [
                Box.around(self._along(current, part / 40), wide, wide) for part in range(41)
            ]
        found = [self._node(device) for device in sorted(devices, key=lambda one: not one.changed)]
        return tuple(sorted(found, key=lambda node: node.index))

    def _node(self, device: DeviceView) -> Node:
        """Lay out one device, with as many lines of its label as fit beside it."""
        center, radius = self._centers[device.index], self._radius
        said = [*filter(None, (device.condition, device.text, *device.changes))]
        said += [
            f"{m.name} {m.text or m.numbers or [c.text for c in m.cells]}" for m in device.marks
        ]
        if not said or len(self._centers) > _MOST_WORDS:
            return Node(device.index, center, radius)
        size = 17 * self._unit
        whole = [elided(one, 270 * self._unit, lambda text: self._measure(text, size))
                 for one in said]  # fmt: skip
        reach = radius * outline_reach(device.shape) + 9 * self._unit
        for count, side in itertools.product(range(len(whole), 0, -1), range(4)):
            words = whole[:count]
            width, height = max(self._measure(one, size) for one in words) + 4, 1.25 * size * count
            x, y = [*self._beside(center, width, height, reach)][side]
            frame = self._frame
            box = Box(
                min(max(x, frame.x), frame.x + frame.width - width),
                min(max(y, frame.y), frame.y + frame.height - height),
                width,
                height,
            )
            if self._is_free(box) and not any(box.overlaps(one) for one in self._way):
                self._taken.append(box)
                return Node(device.index, center, radius, tuple(words), box)
        return Node(device.index, center, radius)

    def _beside(
        self, center: Point, width: float, height: float, reach: float
    ) -> Iterator[tuple[float, float]]:
        """Return upper left corners of a box beside a device, the best one first."""
        x, y = center
        right, below = x >= self._middle.x, y >= self._middle.y
        level, upright = y - height / 2, x - width / 2
        beyond, before = y + reach, y - reach - height
        aside = [(x + reach, level), (x - reach - width, level)]
        over = [(upright, beyond), (upright, before)]
        aside, over = aside[:: 1 if right else -1], over[:: 1 if below else -1]
        wide = abs(x - self._middle.x) > 0.35 * math.dist(center, self._middle)
        yield from (aside[0], over[0]) if wide else (over[0], aside[0])
        yield from (over[1], aside[1])

    # -- messages

    def _along(self, message: MessageInTransit, part: float) -> Point:
        """Return the point between the two devices of a message."""
        count = len(self._centers)
        start = self._centers[message.source]
        end = self._centers[message.destination] if 0 <= message.destination < count else None
        if end is None or message.destination == message.source:
            away = self._middle.towards(start, math.dist(self._middle, start) - 3 * self._radius)
            end, part = away, 0.6 + part
        return Point(start.x + (end.x - start.x) * part, start.y + (end.y - start.y) * part)

    def current(self, message: MessageInTransit, arrives: bool) -> Iterator[Pill]:
        """Lay out the large label of the current message, near its sender or its receiver."""
        if not 0 <= message.source < len(self._centers):
            return
        size = 18 * self._unit
        boxes = [
            (text, self._beside_way(message, text, size, aside, part))
            for distances in _ASIDE
            for text in self._texts(message.text, size)
            for aside in distances
            for part in (_NEAR_END if arrives else _NEAR_START)
        ]
        boxes = [one for one in boxes if not self._hides_way(message, one[1])] or boxes
        devices = self._taken[: len(self._centers)]
        free = next((one for one in boxes if self._is_free(one[1])), None)
        text, box = free or min(boxes, key=lambda one: sum(map(one[1].overlaps, devices)))
        self._taken += [box, *self._way]
        yield Pill(message.serial, message.source, message.destination, text, box, box, True)

    def _hides_way(self, message: MessageInTransit, box: Box) -> bool:
        """Return whether a pill would cover most of the arrow of its message, or its head."""
        way = [self._along(message, part / 20) for part in range(21)]
        free = [
            one for one in way if math.dist(one, way[0]) > self._radius < math.dist(one, way[-1])
        ]
        covered = sum(box.overlaps(Box(*one, 1, 1)) for one in free)
        head = way[-1].towards(way[0], self._radius + 16 * self._unit)
        hidden = box.overlaps(Box.around(head, 26 * self._unit, 26 * self._unit))
        return message.source != message.destination and (hidden or covered > 0.4 * len(free))

    def _beside_way(
        self, message: MessageInTransit, text: str, size: float, aside: float, part: float
    ) -> Box:
        """Return the box of a large pill at a part of its way, so far aside from it."""
        width = self._measure(text, size) + 1.5 * size
        x, y = self._aside(message, part, aside * self._unit)
        left, right = self._frame.x + width / 2, self._frame.x + self._frame.width - width / 2
        return Box.around(Point(min(max(x, left), right), y), width, 2 * size)

    def _aside(self, message: MessageInTransit, part: float, distance: float) -> Point:
        """Return the point at a part of a message's way, so far to the right of it."""
        start, end = self._along(message, 0), self._along(message, 1)
        across = distance / (math.dist(start, end) or 1.0)
        x, y = self._along(message, part)
        return Point(x - across * (end.y - start.y), y + across * (end.x - start.x))

    def spots(
        self, messages: Iterable[MessageInTransit], few: bool
    ) -> list[tuple[MessageInTransit, int, Box]]:
        """Return each message in transit with its rank in its channel, oldest first, and its box.

        So a message only ever moves towards its receiver.
        """
        found, before = [], Counter[tuple[int, int]]()
        size = max(4.0, min(17 * self._unit, self._radius))
        for one in messages:
            place = before[one.source, one.destination]
            before[one.source, one.destination] += 1
            length = math.dist(self._along(one, 0), self._along(one, 1)) or 1.0
            least = min(0.5, max(0.17, (self._radius + size / 2) / length))  # outside of the sender
            part = least + max(0.08, 0.38 - least) / (1 + place / 3)
            found.append((one, place, Box.around(self._aside(one, part, 0.7 * size), size, size)))
        if few:
            self._taken += [spot for _, _, spot in found]
        return found

    def pill(self, message: MessageInTransit, place: int, spot: Box, labelled: bool) -> Pill:
        """Lay out a message in transit, with a label beside its arrow if there is room."""
        size = 14 * self._unit
        ends = message.serial, message.source, message.destination
        (x, y), start, right = _middle(spot), self._along(message, 0), self._aside(message, 0, 1)
        across, down = right.x - start.x, right.y - start.y
        steep = abs(across) > 0.5
        texts = self._texts(message.text, size) if labelled and message.text else ()
        for text, row, side in itertools.product(texts, (0, 1, -1, 2), (1, -1)):
            width, height = self._measure(text, size) + 0.8 * size, 1.8 * size
            if steep:
                aside = side * (0.55 * spot.width + width / 2)
                center = Point(x + math.copysign(aside, side * across), y + 0.6 * row * height)
            else:
                aside = 0.55 * spot.width + height * (place + 0.5) + 2 * place
                center = Point(x + 0.3 * row * width, y + side * math.copysign(aside, down))
            box = Box.around(center, width, height)
            if self._is_free(box):
                self._taken.append(box)
                return Pill(*ends, text, box, spot)
        return Pill(*ends, "", spot, spot)

    def _texts(self, text: str, size: float) -> list[str]:
        """Return how a message can be written in letters of a size, the best way first."""
        return short_texts(text, 16 * size, lambda text: self._measure(text, size))


def _middle(box: Box) -> Point:
    return Point(box.x + box.width / 2, box.y + box.height / 2)
