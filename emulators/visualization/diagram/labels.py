"""Labels of the space-time diagram: each finds a place where it covers no other, or is left out.

player/src/diagram_labels.ts is its twin.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable
from itertools import product
from typing import NamedTuple

from emulators.visualization.drawing import Shape, text_width
from emulators.visualization.shapes import Box, Point

LINE = 1.2
"""Height of a line of text."""
WIDEST, _NARROW = 20.0, 8.0
_WRAPPED, _CUT, _NEEDLESSLY_CUT = 0.9, 2.0, 12.0
"""A further line of a label, or cutting all of it, is as bad as covering so many arrows."""
NO_OWNER = -2
"""The owner of a label that covers nothing for free."""
_EQUAL = 0.001
_SHARES = 0.5, 0.35, 0.65, 0.2, 0.8, 0.1, 0.9
"""Parts of its way at which an arrow may have its label."""

Places = Callable[[float, float], Iterable[tuple[Point, float]]]
"""The middles at which a label of some width and height could stand, each with its cost."""


class Style(NamedTuple):
    """Colors of a label: of its letters, its ground and its outline; and how it is set."""

    ink: str
    fill: str = "surface"
    outline: str = ""
    bold: bool = False
    is_one_line: bool = False


class Obstacle(NamedTuple):
    """A line or a point that costs something to cover, except for the label of its `owner`."""

    tail: Point
    tip: Point
    cost: float
    owner: int = -1


class Labels:
    """The labels within an area: their `shapes`, the boxes that are `taken`, and `obstacles`."""

    def __init__(self, area: Box) -> None:
        self.shapes: list[Shape] = []
        self.taken: list[Box] = []
        self.obstacles: list[Obstacle] = []
        self._area = area

    def add(
        self, text: str, style: Style, places: Places, most: float = math.inf, owner: int = NO_OWNER
    ) -> Box | None:
        """Write a text at its cheapest place, if that costs less than `most`; return its box."""
        best = None
        forms = _forms(text, self._area.width - 1, style.bold)
        for lines, extra in forms[:1] if style.is_one_line else forms:
            if extra >= most:
                continue
            width = max(text_width(line, style.bold) for line in lines) + 0.6
            height = LINE * len(lines) + 0.15
            boxes = [self._within(at, width, height, cost) for at, cost in places(width, height)]
            for box, cost in self._costs(boxes, owner, most - extra):
                best, most = (box, lines), cost + extra
        if best is None:
            return None
        box, lines = best
        self.taken.append(box)
        self.shapes.append(Shape("box", (*box, 0.3), style.outline, style.fill, width=0.08))
        for number, line in enumerate(lines):
            at = box.x + box.width / 2, box.y + 0.075 + LINE * (number + 0.5)
            self.shapes.append(Shape("text", at, style.ink, "", line, style.bold, "middle"))
        return box

    def _within(self, middle: Point, width: float, height: float, cost: float) -> tuple[Box, float]:
        """Return a box that is moved into the area, and its cost with that of the move."""
        area = self._area
        x = max(area.x, min(middle.x - width / 2, area.x + area.width - width))
        y = max(area.y, min(middle.y - height / 2, area.y + area.height - height))
        moved = math.hypot(x + width / 2 - middle.x, y + height / 2 - middle.y)
        return Box(x, y, width, height), cost + 2 * moved

    def _costs(
        self, boxes: list[tuple[Box, float]], owner: int, most: float
    ) -> Iterable[tuple[Box, float]]:
        """Return the free boxes that cost less than all before them."""
        left = min((box.x for box, _ in boxes), default=0) - 0.2
        right = max((box.x + box.width for box, _ in boxes), default=0) + 0.2
        taken = [box for box in self.taken if box.x < right and box.x + box.width > left]
        near = [line for line in self.obstacles if line.tail.x < right and line.tip.x > left]
        for box, cost in boxes:
            grown = Box(box.x - 0.15, box.y - 0.05, box.width + 0.3, box.height + 0.1)
            if cost >= most or any(map(grown.overlaps, taken)):
                continue
            covered = (line for line in near if line.owner != owner and _crosses(grown, line))
            if (total := cost + sum(line.cost for line in covered)) < most - _EQUAL:
                most = total
                yield box, total


def _forms(text: str, room: float, bold: bool) -> list[tuple[list[str], float]]:
    """Return the lines in which a text can be written, each way with its cost."""
    text = " ".join(text.split())
    total = text_width(text, bold)
    sizes = (WIDEST, 1), (total / 2 + 2, 2), (total / 3 + 2.5, 3), (_NARROW, 1)
    ways = [wrapped(text, min(width, WIDEST, room), count, bold) for width, count in sizes]
    can_be_whole = any(" ".join(lines) == text for lines in ways)
    forms = []
    for place, lines in enumerate(ways):
        if lines and lines not in ways[:place]:
            said = " ".join(lines)
            cut = _CUT * max(0.0, 1 - len(said) / len(text))
            cut += _NEEDLESSLY_CUT * (can_be_whole and said != text)
            forms.append((lines, _WRAPPED * (len(lines) - 1) + cut))
    return forms


def _crosses(box: Box, line: Obstacle) -> bool:
    """Return whether a line, which goes to the right, touches a box."""
    (x, y), (end_x, end_y) = line.tail, line.tip
    left, right = max(x, box.x), min(end_x, box.x + box.width)
    if left > right:
        return False
    if end_x > x:
        slope = (end_y - y) / (end_x - x)
        y, end_y = y + slope * (left - x), y + slope * (right - x)
    return min(y, end_y) <= box.y + box.height and max(y, end_y) >= box.y


def along(tail: Point, tip: Point, lane: float) -> Places:
    """Return the places on an arrow that is long enough, and beside it; first between lanes."""
    dx, dy = tip.x - tail.x, tip.y - tail.y
    length = math.hypot(dx, dy) or 1.0
    gaps = math.floor(abs(dy) / lane + 0.6)
    middles = sorted(range(gaps), key=lambda gap: abs(2 * gap + 1 - gaps))
    shares = [*((gap + 0.5) / gaps for gap in middles), *_SHARES][:5] if gaps > 1 else _SHARES

    def places(width: float, height: float) -> Iterable[tuple[Point, float]]:
        if abs(dy) > height + 3 or dx > width + 4:
            for share in (share for share in shares if 0.15 < share < 0.85):
                yield Point(tail.x + share * dx, tail.y + share * dy), 0.0
        away = ((abs(dy) * width + abs(dx) * height) / length / 2 + 0.3) / length
        right, down = away * dy, -away * dx
        if abs(dy) > dx:
            right, down = width / 2 + 0.3 + height / 2 * dx / abs(dy), 0
        for share, side in product(shares, (1, -1)):
            yield Point(tail.x + share * dx + side * right, tail.y + share * dy + side * down), 0.5

    return places


def around(box: Box, *gaps: float) -> Places:
    """Return the places above and below a box, at some distances."""

    def places(width: float, height: float) -> Iterable[tuple[Point, float]]:
        for number, gap in enumerate(gaps):
            for y in (box.y - gap - height / 2, box.y + box.height + gap + height / 2):
                for side in (0, -1, 1):
                    x = box.x + box.width / 2 + side * max(0.0, width / 2 - 0.5)
                    yield Point(x, y), 0.7 * number

    return places


def on_line(left: float, right: float, y: float) -> Places:
    """Return the places on a level line and before it, and then above and below those."""

    def places(width: float, height: float) -> Iterable[tuple[Point, float]]:
        first, last = left + width / 2 + 1, right - width / 2 - 1
        xs = [first + share * (last - first) for share in (0, 0.25, 0.5, 0.75, 1)] * (first < last)
        away = height / 2 + 0.35
        for x in (*xs, left - width / 2 - 0.3):
            yield Point(x, y), 0.0 if x > left else 0.5
        for x, shift in product(xs or [first - 1, last + 1], (-away, away)):
            yield Point(x, y + shift), 1.0

    return places


def wrapped(text: str, width: float, most: int, bold: bool = False) -> list[str]:
    """Return a text in at most so many lines of a width; … stands for what is left out."""
    lines: list[str] = []
    for word in text.split():
        if lines and text_width(f"{lines[-1]} {word}", bold) <= width:
            lines[-1] += f" {word}"
        elif len(lines) < most and not (lines and lines[-1].endswith("…")):
            lines.append(word if text_width(word, bold) <= width else _cut(word, width, bold))
        else:
            return [*lines[:-1], _cut(f"{lines[-1].removesuffix('…')} ", width, bold)]
    return lines


def _cut(text: str, width: float, bold: bool) -> str:
    """Return the beginning of a text with …, of whole words if it has several."""
    while text and text_width(f"{text}…", bold) > width:
        text = text[: text.rstrip().rfind(" ") + 1] or text[:-1]
    return f"{text}…"
