"""Labels of the space-time diagram: each finds a free place, or is left out.

A label never covers another one, an arrowhead or the mark of an event. It may cover lines, at a
cost: covering one fresh arrow costs about 1. player/src/diagram_labels.ts is its twin.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import product
from typing import NamedTuple

from emulators.visualization.drawing import Shape, measure_text
from emulators.visualization.shapes import Box, Point

LINE = 1.2
"""Height of a line of text."""
WIDEST = 20.0
_NARROWEST = 8.0
_COMFORTABLE = 11.0
_PER_EXTRA_EM = 0.12
_PER_EXTRA_LINE = 0.7
_PER_EM_MOVED = 0.3
_MESH_COST = 3.2
_CUT = 2.0
_NEEDLESSLY_CUT = 12.0
"""The costs of leaving out all of a text, and of leaving out any of one that could be whole."""
_PHRASE_GAP = re.compile(r"(?<=[,;]) | (?=[(\[{])")
_MAX_PHRASE_SHARE = 0.8
"""A break between phrases is worthwhile if neither line has more than this share of the text."""
_PADDING = 0.2
_CLEARANCE = 0.06
_EQUAL = 0.001
"""Costs that differ by less are equal, so that rounding does not decide between two places."""
_FAR = 1.3
"""From this distance on, a line leads from a label to what it is about."""

Place = tuple[float, float, float]
"""The x and y of a center at which a label could stand, and what that costs."""
Places = Callable[[float, float], Iterable[Place]]
"""The places for a label of some width and height."""
_Candidate = tuple[float, float, float]
_Edges = tuple[float, float, float, float]
"""The left, top, right and bottom of a rectangle."""


class Style(NamedTuple):
    """Colors of a label: of its letters, its ground and its outline; and how it is set."""

    ink: str
    fill: str = "surface"
    outline: str = ""
    bold: bool = False
    is_one_line: bool = False


class Label(NamedTuple):
    """A text that wants one of some `places`, unless that costs `max_cost` or more, or covers
    lines for more than `max_covering`.

    One that has an `anchor` goes anywhere rather than nowhere, with a line that leads back there.
    It may lie `inside` a box that is taken.
    """

    text: str
    style: Style
    places: Places
    max_cost: float = math.inf
    anchor: Point | None = None
    inside: Box | None = None
    max_covering: float = math.inf


class Obstacle(NamedTuple):
    """A line from left to right that costs something to cover."""

    tail: Point
    tip: Point
    cost: float


class _Form(NamedTuple):
    """A way to break a text into lines, with the size of its box."""

    lines: Sequence[str]
    width: float
    height: float
    cost: float


class _Choice(NamedTuple):
    box: Box
    lines: Sequence[str]
    cost: float
    covers_lines: bool = False


class Labels:
    """The labels within an area: their `shapes`, the boxes that are `taken`, and `obstacles`.

    `leaders` are the lines to distant labels, which belong behind all labels.
    """

    def __init__(self, area: Box) -> None:
        self.shapes: list[Shape] = []
        self.leaders: list[Shape] = []
        self.taken: list[Box] = []
        self.obstacles: list[Obstacle] = []
        self.area = area

    def add(self, label: Label) -> Box | None:
        """Write a label at its cheapest place, and return its box; None if it has no place."""
        choice = self._cheapest(label, label.places, label.max_cost)
        if label.anchor is not None and (choice is None or choice.cost >= _NEEDLESSLY_CUT):
            max_cost = math.inf if choice is None else choice.cost
            tolerant = label._replace(max_covering=math.inf)
            if distant := self._cheapest(tolerant, self._anywhere(label.anchor), max_cost):
                choice = distant
                self._lead(distant.box, label.anchor, label.style.outline or label.style.ink)
        if choice is None:
            return None
        box = choice.box
        style = label.style
        self.taken.append(box)
        is_plain = style.fill == "surface" and not style.outline
        if style.fill and (choice.covers_lines or not is_plain):
            opacity = 0.9 if is_plain else 1.0
            ground = *box, 0.3
            self.shapes.append(Shape("box", ground, style.outline, style.fill, opacity=opacity))
        for number, line in enumerate(choice.lines):
            at = box.x + box.width / 2, box.y + LINE * (number + 0.5) + 0.05
            self.shapes.append(Shape("text", at, style.ink, "", line, style.bold, "middle"))
        return box

    def _lead(self, box: Box, anchor: Point, ink: str) -> None:
        x = max(box.x, min(anchor.x, box.x + box.width))
        y = max(box.y, min(anchor.y, box.y + box.height))
        if math.dist(anchor, (x, y)) > _FAR:
            end = anchor.move_towards(Point(x, y), 0.4)
            self.leaders.append(Shape("line", (x, y, *end), ink, width=0.08, dash="dotted"))

    def _cheapest(self, label: Label, places: Places, max_cost: float) -> _Choice | None:
        best = None
        forms = _forms(label.text, self.area.width - 2 * _PADDING, label.style.bold)
        for form in forms[:1] if label.style.is_one_line else forms:
            if form.cost >= max_cost or form.height > self.area.height:
                continue
            candidates = self._candidates(form, places, max_cost)
            if candidates and (choice := self._best_of(candidates, form, label, max_cost)):
                best = choice
                max_cost = choice.cost
        return best

    def _candidates(self, form: _Form, places: Places, max_cost: float) -> list[_Candidate]:
        """Return the upper left corners that are worth a look, moved into the area, with costs."""
        area = self.area
        width = form.width
        height = form.height
        max_x = area.x + area.width - width
        max_y = area.y + area.height - height
        candidates = []
        for center_x, center_y, place_cost in places(width, height):
            if form.cost + place_cost >= max_cost:
                continue
            wanted_x = center_x - width / 2
            wanted_y = center_y - height / 2
            x = max(area.x, min(wanted_x, max_x))
            y = max(area.y, min(wanted_y, max_y))
            moved = abs(x - wanted_x) + abs(y - wanted_y)
            candidates.append((x, y, form.cost + place_cost + _PER_EM_MOVED * moved))
        return candidates

    def _best_of(
        self, candidates: list[_Candidate], form: _Form, label: Label, max_cost: float
    ) -> _Choice | None:
        """Return the free candidate that costs least with what it covers.

        This is the hot path of a frame, so it first narrows the search to what is near.
        """
        width = form.width
        height = form.height
        xs, ys, _ = zip(*candidates, strict=True)
        surroundings = min(xs), min(ys), max(xs) + width, max(ys) + height
        taken = _edges_near(self.taken, label.inside, *surroundings)
        near = None
        best = None
        for x, y, cost in candidates:
            if cost >= max_cost - _EQUAL or _overlaps(taken, x, y, x + width, y + height):
                continue
            box = Box(x, y, width, height)
            if label.inside is not None and not box.is_inside(label.inside):
                continue
            if near is None:
                near = _crossing(self.obstacles, *surroundings)
            covered = _crossing(near, x, y, x + width, y + height)
            covering = _cost_of_covering(covered)
            total = cost + covering
            if total < max_cost - _EQUAL and covering <= label.max_covering + _EQUAL:
                best = _Choice(box, form.lines, total, bool(covered))
                max_cost = total
        return best

    def _anywhere(self, anchor: Point) -> Places:
        area = self.area

        def places(width: float, height: float) -> Iterator[Place]:
            for across, down in product(range(-4, 5), range(-12, 13)):
                dx = across * (width / 4 + 0.4)
                dy = 0.7 * down
                if area.y <= anchor.y + dy <= area.y + area.height:
                    yield anchor.x + dx, anchor.y + dy, 0.5 * math.hypot(dx, dy)

        return places


def _cost_of_covering(lines: Sequence[Obstacle]) -> float:
    """Return what it costs to cover lines. In a mesh of faint ones, a few more do not matter."""
    faint = sum(line.cost for line in lines if line.cost < 1)
    return min(faint, _MESH_COST) + sum(line.cost for line in lines if line.cost >= 1)


def _edges_near(
    boxes: Iterable[Box], ignored: Box | None, left: float, top: float, right: float, bottom: float
) -> list[_Edges]:
    """Return the edges of the boxes that touch a rectangle, each with its clearance."""
    left -= _CLEARANCE
    right += _CLEARANCE
    top -= _CLEARANCE
    bottom += _CLEARANCE
    edges = []
    for box in boxes:
        x, y, width, height = box
        if box is ignored:
            continue
        if x < right and x + width > left and y < bottom and y + height > top:
            edges.append(
                (x - _CLEARANCE, y - _CLEARANCE, x + width + _CLEARANCE, y + height + _CLEARANCE)
            )
    return edges


def _overlaps(taken: list[_Edges], left: float, top: float, right: float, bottom: float) -> bool:
    """Return whether a rectangle overlaps any of some others."""
    for other_left, other_top, other_right, other_bottom in taken:
        if other_top < bottom and other_bottom > top and other_left < right and other_right > left:
            return True
    return False


def _crossing(
    lines: Iterable[Obstacle], left: float, top: float, right: float, bottom: float
) -> list[Obstacle]:
    """Return the lines that touch a rectangle."""
    crossing = []
    for line in lines:
        (x, y), (end_x, end_y), _ = line
        if x > right or end_x < left:
            continue
        if end_x > x:
            slope = (end_y - y) / (end_x - x)
            if end_x > right:
                end_y = y + slope * (right - x)
            if x < left:
                y += slope * (left - x)
        if (y <= bottom or end_y <= bottom) and (y >= top or end_y >= top):
            crossing.append(line)
    return crossing


@lru_cache(maxsize=512)
def _forms(text: str, max_width: float, bold: bool) -> list[_Form]:
    """Return the ways to break a text into lines, each with its cost."""
    text = " ".join(text.split())
    total = measure_text(text, bold)
    sizes = (WIDEST, 1), (total / 2 + 2, 2), (total / 3 + 2.5, 3), (_NARROWEST, 1)
    ways = [wrapped(text, min(width, WIDEST, max_width), count, bold) for width, count in sizes]
    if phrases := _two_phrases(text, min(WIDEST, max_width, _MAX_PHRASE_SHARE * total), bold):
        ways = [phrases if len(lines) == 2 else lines for lines in ways]
    can_be_whole = any(" ".join(lines) == text for lines in ways)
    forms = []
    for index, lines in enumerate(ways):
        if not lines or lines in ways[:index]:
            continue
        width = max(measure_text(line, bold) for line in lines)
        cost = _PER_EXTRA_LINE * (len(lines) - 1) + _PER_EXTRA_EM * max(0.0, width - _COMFORTABLE)
        written = " ".join(lines)
        if written != text:
            cost += _CUT * max(0.0, 1 - len(written) / len(text))
            cost += _NEEDLESSLY_CUT if can_be_whole else 0.0
        if width <= max_width:
            forms.append(_Form(lines, width + 2 * _PADDING, LINE * len(lines) + 0.1, cost))
    return forms


def _two_phrases(text: str, max_width: float, bold: bool) -> list[str]:
    """Return a text in two lines that break after a comma or before a bracket, if they fit."""
    ways = [[text[: gap.start()], text[gap.end() :]] for gap in _PHRASE_GAP.finditer(text)]

    def width(lines: list[str]) -> float:
        return max(measure_text(line, bold) for line in lines)

    return min((lines for lines in ways if width(lines) <= max_width), key=width, default=[])


def along(tail: Point, tip: Point, cost: float = 0.0) -> Places:
    """Return the places beside an arrow, and on it if it is long enough to stay recognizable."""
    dx = tip.x - tail.x
    dy = tip.y - tail.y
    length = math.hypot(dx, dy) or 1.0

    def places(width: float, height: float) -> Iterator[Place]:
        if abs(dy) > dx / 2:
            right = width / 2 + 0.3 + height / 2 * dx / abs(dy)
            down = 0.0
        else:
            right = 0.0
            down = -(height / 2 + 0.2 + min(width, dx) / 2 * abs(dy) / length)
        sides = (1, -1, 0) if abs(dy) > height + 3 or dx > width + 4 else (1, -1)
        for share, side in product((0.5, 0.35, 0.65, 0.2, 0.8), sides):
            x = tail.x + share * dx + side * right
            y = tail.y + share * dy + side * down
            yield x, y, cost + abs(share - 0.5)

    return places


def around(box: Box, *gaps: float, cost: float = 0.0) -> Places:
    """Return the places above and below a box, at some distances. The first ones are preferred."""

    def places(width: float, height: float) -> Iterator[Place]:
        middle = box.x + box.width / 2
        shift = max(0.0, width / 2 - 0.3)
        for number, gap in enumerate(gaps):
            above = box.y - gap - height / 2
            below = box.y + box.height + gap + height / 2
            for side, y in product((0, 1, -1), (above, below)):
                yield middle + side * shift, y, cost + 0.6 * number + abs(side) / 4

    return places


def either(*choices: Places) -> Places:
    """Return the places of several kinds together."""
    return lambda width, height: [place for places in choices for place in places(width, height)]


def within(left: float, right: float, y: float, shares: Sequence[float]) -> Places:
    """Return the places at some shares of a level stretch, if a label fits into it."""

    def places(width: float, height: float) -> Iterator[Place]:
        slack = right - left - width
        if slack >= 0:
            for share in shares:
                yield left + width / 2 + share * slack, y, 0.0

    return places


def wrapped(text: str, width: float, most: int, bold: bool = False) -> list[str]:
    """Return a text in at most so many lines of a width; … stands for what is left out."""
    lines: list[str] = []
    for word in text.split():
        if lines and measure_text(f"{lines[-1]} {word}", bold) <= width:
            lines[-1] += f" {word}"
        elif len(lines) < most and not (lines and lines[-1].endswith("…")):
            lines.append(word if measure_text(word, bold) <= width else _cut(word, width, bold))
        else:
            return [*lines[:-1], _cut(f"{lines[-1].removesuffix('…')} ", width, bold)]
    return lines


def _cut(text: str, width: float, bold: bool) -> str:
    """Return the beginning of a text with …, of whole words if it has several."""
    while text and measure_text(f"{text}…", bold) > width:
        text = text[: text.rstrip().rfind(" ") + 1] or text[:-1]
    return f"{text}…"
