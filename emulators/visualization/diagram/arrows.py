"""Arrows of the space-time diagram: where each message runs, and how much it stands out.

player/src/diagram_arrows.ts is its twin.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from itertools import islice
from operator import attrgetter
from typing import NamedTuple

from emulators.visualization.causes import CONCURRENT, FUTURE, PAST, SELECTED
from emulators.visualization.diagram.labels import Labels, Obstacle
from emulators.visualization.diagram.visible import VisibleEvents, ink_of
from emulators.visualization.drawing import Shape
from emulators.visualization.history import FLYING, LOST, RECEIVED, Arrow
from emulators.visualization.history import NOBODY as UNDELIVERABLE
from emulators.visualization.shapes import Box, Point

ORDINARY, GUILTY, CURRENT, DECISIVE = range(4)
"""The weights of arrows. A guilty one has a part in a failure; the decisive one completes it."""
_WIDTHS = 0.1, 0.17, 0.26, 0.3
_OPACITIES = 0.75, 0.58, 0.45, 0.35
"""By age: the number of columns from the end of an arrow to the newest one in view."""
_IN_TRANSIT_OPACITY = 0.45
_CONCURRENT_OPACITY = 0.13
_MAX_OVERDUE = 24
"""How many messages in transit are drawn although they were sent before the first column."""
MANY_ARROWS = 50
"""Among more arrows, the ordinary ones are hairlines without dashes: calmer, and quick to paint."""
_MAX_WITH_HEADS = 110
"""Among still more, they have no heads, which would only merge into blots. All point right."""
_HAIRLINE = 0.05
_ROOT = 3.5
"""Covering this first part of an arrow costs extra, because it hides who has sent the message."""
_ARC = 0.5
_CROSS = 0.28


class Line(NamedTuple):
    """An arrow as it is drawn, with its fate so far. One that stays on its lane has a `rise`.

    The part before the left edge is cut off, and so is that beyond the right one.
    """

    arrow: Arrow
    fate: str
    tail: Point
    tip: Point
    rise: float
    relation: str
    weight: int
    opacity: float
    has_tail: bool
    has_tip: bool

    @property
    def middle(self) -> Point:
        """The point halfway along."""
        return Point((self.tail.x + self.tip.x) / 2, (self.tail.y + self.tip.y) / 2 - self.rise)


def lines_of(visible: VisibleEvents) -> list[Line]:
    """Return the arrows that begin or end in view, and those still in transit, oldest first."""
    history = visible.history
    axis = visible.grid.axis
    arrows = {arrow.start: arrow for arrow in history.arrows_of(visible.rows)}
    if visible.rows and not (visible.grid.is_fitted or axis.is_dense):
        in_transit = history.arrows_in_transit(axis.count)
        overdue = (arrow for arrow in in_transit if visible.grid.x(arrow.start) < axis.left)
        for arrow in islice(overdue, _MAX_OVERDUE):
            arrows[arrow.start] = arrow
    weights = _weights(visible)
    lines = (_line(visible, arrows[start], weights) for start in sorted(arrows))
    return [line for line in lines if line is not None]


def _weights(visible: VisibleEvents) -> dict[int, int]:
    """Return the weight of each message that stands out, by its number."""
    focus = visible.focus
    choices = visible.choices
    at_hand = () if visible.grid.is_fitted else visible.step.rows_at_hand(choices.together)
    weights = {}
    for weight, rows in ((GUILTY, focus.guilty), (CURRENT, at_hand), (DECISIVE, [focus.decisive])):
        for row in rows:
            if 0 <= row < visible.grid.axis.count:
                weights[visible.history.rows[row].message] = weight
    weights[choices.message] = max(CURRENT, weights.get(choices.message, ORDINARY))
    return weights


def _line(visible: VisibleEvents, arrow: Arrow, weights: dict[int, int]) -> Line | None:
    grid = visible.grid
    weight = weights.get(arrow.message, ORDINARY)
    is_level = grid.y(arrow.source) == grid.y(arrow.destination)
    if is_level and arrow.source != arrow.destination and weight == ORDINARY:
        return None  # Both ends are in the folded lane of a crowd.
    end = arrow.end if arrow.end is not None and arrow.end < grid.axis.count else None
    fate = FLYING if end is None and arrow.fate != UNDELIVERABLE else arrow.fate
    if is_level and fate == FLYING and weight == ORDINARY and _is_in_broadcast(visible, arrow):
        return None
    last_row = arrow.start if end is None else end
    ends = _ends(visible, arrow, fate, last_row)
    if ends is None:
        return None
    tail, tip = ends
    if tip.x <= grid.left or tail.x >= grid.width:
        return None
    if fate == RECEIVED and grid.is_fitted and grid.y(arrow.destination) is None:
        fate = FLYING  # Its receiver is folded away with the rest of a failure.

    relation = _relation(visible, arrow, fate) if visible.choices.relation else ""
    opacity = _opacity(visible, last_row, fate, relation, weight)
    rise = 0.0
    if is_level and fate == RECEIVED:
        rise = min(_ARC if weight == ORDINARY else 2 * _ARC, 0.3 * grid.spacing)
    has_tail = tail.x >= grid.left
    has_tip = tip.x <= grid.width
    cut_tail = tail if has_tail else point_at(tail, tip, grid.left)
    cut_tip = tip if has_tip else point_at(tail, tip, grid.width)
    return Line(arrow, fate, cut_tail, cut_tip, rise, relation, weight, opacity, has_tail, has_tip)


def _is_in_broadcast(visible: VisibleEvents, arrow: Arrow) -> bool:
    if arrow.group != arrow.start:
        return True
    has_next = arrow.start + 1 < visible.grid.axis.count
    following = visible.history.arrow_of(arrow.start + 1) if has_next else None
    return following is not None and following is not arrow and following.group == arrow.group


def _ends(visible: VisibleEvents, arrow: Arrow, fate: str, end: int) -> tuple[Point, Point] | None:
    """Return the tail and the tip of an arrow.

    A message in transit heads for the next column, and stops short of its receiver's lane. That is
    the same whether it will be received there, later, or never. One that was sent before the left
    edge reaches into view, however long it has been held.
    """
    grid = visible.grid
    tail = visible.spot(arrow.start, arrow.source, arrow.destination)
    goal = visible.spot(end, arrow.destination, arrow.source)
    if fate == RECEIVED and tail and goal:
        return tail, goal
    short = min(1.1, 0.3 * grid.spacing)
    if fate == RECEIVED and goal:
        return Point(goal.x - 1.5, goal.y - 1.5 * short), goal
    if tail is None:
        return None
    stub_x = max(tail.x, grid.left) + min(2.0, 0.5 * grid.axis.column)
    if goal is None:
        return tail, Point(stub_x, tail.y + short)
    if grid.y(arrow.source) == grid.y(arrow.destination):
        return tail, Point(goal.x if fate == LOST else stub_x, tail.y - 0.6 * short)
    y = goal.y - math.copysign(min(short, abs(goal.y - tail.y) / 2), goal.y - tail.y)
    if fate == LOST:
        return tail, _stop_at_partition(visible, arrow, tail, goal) or Point(goal.x, y)
    next_x = grid.axis.x(visible.column(arrow.start) + 1)
    x = tail.x + (next_x - tail.x) * (y - tail.y) / (goal.y - tail.y)
    return tail, Point(x if tail.x >= grid.left else max(x, stub_x), y)


def _stop_at_partition(
    visible: VisibleEvents, arrow: Arrow, tail: Point, goal: Point
) -> Point | None:
    """Return where a lost message meets the first line of a partition that has stopped it."""
    grid = visible.grid
    for span in visible.partitions:
        sides = span.partition.group_indices
        if not span.start <= (arrow.end or 0) < grid.axis.end_of(span):
            continue
        if sides.get(arrow.source) in (None, sides.get(arrow.destination)):
            continue
        top, bottom = sorted((tail.y, goal.y))
        borders = [y for y in grid.borders(span.partition) if top < y < bottom]
        if arrow.destination not in sides or not borders:
            continue
        x = goal.x
        if (healed := grid.axis.end_of(span)) < grid.axis.count:
            x = min(x, max(tail.x + 0.1, grid.x(healed) - _CROSS))
        return Point(x, min(borders, key=lambda y: abs(y - tail.y)))
    return None


def _relation(visible: VisibleEvents, arrow: Arrow, fate: str) -> str:
    """Return what a message is to the selected event; only a received one is a cause."""
    if visible.relation(arrow.origin) in (SELECTED, FUTURE):
        return FUTURE
    is_cause = fate == RECEIVED and visible.relation(arrow.end or 0) in (SELECTED, PAST)
    return PAST if is_cause else CONCURRENT


def _opacity(visible: VisibleEvents, last_row: int, fate: str, relation: str, weight: int) -> float:
    if relation == CONCURRENT:
        return _CONCURRENT_OPACITY
    if relation or weight != ORDINARY:
        return 1.0
    if visible.grid.is_fitted:
        return _OPACITIES[0]
    if fate == FLYING:
        return _IN_TRANSIT_OPACITY
    age = visible.newest_column - visible.column(last_row)
    return _OPACITIES[max(0, age)] if age < len(_OPACITIES) else _OPACITIES[-1]


def draw_arrows(
    visible: VisibleEvents, lines: Sequence[Line], labels: Labels
) -> tuple[list[Shape], list[Shape]]:
    """Return the shapes of the mesh and of the other arrows, and keep labels off their heads.

    The mesh has the hairlines of received messages, in the order of their receipts, so a step
    mostly just adds to it. Of the others, the weighty ones are in front.
    Of arrows that coincide only one is drawn, because together they would look darker.
    """
    distinct = {
        (line.tail, line.tip, line.fate, line.relation, line.weight): line for line in lines
    }
    is_crowded = len(distinct) > MANY_ARROWS and not visible.grid.is_fitted
    received = []
    shapes = []
    for line in sorted(distinct.values(), key=attrgetter("weight")):
        is_hairline = is_crowded and line.weight == ORDINARY and line.relation not in (PAST, FUTURE)
        if is_hairline and line.fate == RECEIVED:
            received.append(line)
        else:
            shapes += _draw_arrow(visible, line, labels, is_hairline)

    has_heads = len(distinct) <= _MAX_WITH_HEADS
    mesh = []
    for line in sorted(received, key=attrgetter("arrow.end")):
        if has_heads or line.rise:
            mesh += _draw_arrow(visible, line, labels, is_hairline=True)
        else:
            ink = ink_of(line.arrow.source)
            ends = line.tail + line.tip
            mesh.append(Shape("line", ends, ink, width=_HAIRLINE, opacity=line.opacity))
            labels.obstacles.append(Obstacle(line.tail, line.tip, line.opacity / 2))
    return mesh, shapes


def _draw_arrow(
    visible: VisibleEvents, line: Line, labels: Labels, is_hairline: bool
) -> list[Shape]:
    tail = line.tail
    tip = line.tip
    opacity = line.opacity
    is_undelivered = line.fate in (LOST, UNDELIVERABLE)
    ink = "bad" if is_undelivered or line.weight == DECISIVE else ink_of(line.arrow.source)
    is_related = line.relation in (PAST, FUTURE)
    width = _WIDTHS[max(line.weight, GUILTY if is_related else ORDINARY)]
    dash = "dashed" if line.fate == FLYING else ""
    if is_hairline:
        width = _HAIRLINE
        dash = ""
        opacity = min(opacity, _OPACITIES[-1]) if line.fate == FLYING else opacity
    control = Point(line.middle.x, line.middle.y - line.rise) if line.rise else tail

    end = tip
    heads = []
    if line.has_tip and is_undelivered:
        heads = cross(tip, _CROSS, ink, opacity)
        labels.taken.append(Box.around(tip, 2 * _CROSS, 2 * _CROSS))
    elif line.has_tip:
        gap = 0.0 if line.fate == FLYING else visible.radius
        point = tip.move_towards(control, gap + 0.3 if line.weight == DECISIVE else gap)
        end = point.move_towards(control, 1.4 * visible.radius + 1.8 * width)
        corners = _head(point, end)
        if line.fate == FLYING:
            outline = min(width, _WIDTHS[ORDINARY])
            heads = [Shape("polygon", corners, ink, "surface", width=outline, opacity=opacity)]
        else:
            heads = [Shape("polygon", corners, fill=ink, opacity=opacity)]
        labels.taken.append(_box_of(corners))
    if line.fate == FLYING and line.has_tip and line.arrow.message == visible.choices.message:
        center = tip.interpolate(end, 0.6)
        heads.append(Shape("disc", (*center, 0.75), "text", width=0.13))
        labels.taken.append(Box.around(center, 1.6, 1.6))

    cost = 3.0 if line.weight != ORDINARY else opacity
    if line.rise:
        labels.obstacles += [
            Obstacle(tail, line.middle, cost / 2),
            Obstacle(line.middle, tip, cost / 2),
        ]
        return [Shape("curve", (*tail, *control, *end), ink, width=width, opacity=opacity), *heads]
    labels.obstacles.append(Obstacle(tail, tip, cost))
    if line.has_tail and not is_hairline and line.relation != CONCURRENT:
        root = tail.move_towards(tip, min(_ROOT, math.dist(tail, tip)))
        labels.obstacles.append(Obstacle(tail, root, 1.0))
    if end.x <= tail.x:
        return heads
    return [Shape("line", (*tail, *end), ink, width=width, dash=dash, opacity=opacity), *heads]


def _head(point: Point, base: Point) -> tuple[float, ...]:
    across_x = 0.4 * (point.y - base.y)
    across_y = 0.4 * (base.x - point.x)
    return *point, base.x + across_x, base.y + across_y, base.x - across_x, base.y - across_y


def _box_of(corners: tuple[float, ...]) -> Box:
    xs = corners[::2]
    ys = corners[1::2]
    return Box(min(xs), min(ys), max(xs) - min(xs), max(ys) - min(ys))


def cross(center: Point, size: float, ink: str, opacity: float = 1.0) -> list[Shape]:
    """Return the two strokes of a cross."""
    x, y = center
    strokes = ((x - size, y - rise, x + size, y + rise) for rise in (size, -size))
    return [Shape("line", ends, ink, width=0.17, opacity=opacity) for ends in strokes]


def point_at(left: Point, right: Point, x: float) -> Point:
    """Return the point at some x of the line through two others."""
    return Point(x, left.y + (right.y - left.y) * (x - left.x) / (right.x - left.x))
