"""Events in the space-time diagram: their marks, the bars of operations, the cuts of snapshots.

What a selected event has to do with others, shapes tell: events of its past point to the left,
those of its future to the right, and concurrent ones are faint and hollow.
player/src/diagram_events.ts is its twin.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from typing import NamedTuple

from emulators.visualization.causes import CONCURRENT, FUTURE, PAST, SELECTED
from emulators.visualization.description import EventRow
from emulators.visualization.diagram.arrows import Line, cross, point_at
from emulators.visualization.diagram.axis import answer_of
from emulators.visualization.diagram.grid import TOP
from emulators.visualization.diagram.labels import Labels, Obstacle
from emulators.visualization.diagram.visible import VisibleEvents, ink_of
from emulators.visualization.drawing import Shape
from emulators.visualization.history import Span
from emulators.visualization.shapes import Box, Point

_ON_ARROW = frozenset({"pick", "delay", "duplicate", "corrupt"})
_UNMARKED = frozenset({"lose", "pick", "partition", "heal", "invoke", "respond", "cut"})
"""Events that an arrow, a bar or the background shows."""
_OF_DEVICE = frozenset({"request", "timeout", "restart", "pause", "resume"})
_BAD = frozenset({"fail", "undeliverable", "corrupt"})
_STROKES = frozenset({"ask", "enter", "leave", "end"})


class Bar(NamedTuple):
    """An operation as it is drawn. It has no `answer` while it is unfinished.

    Only one that stands out and has no result `is_filled` with its color.
    """

    span: Span
    box: Box
    answer: str | None
    is_wrong: bool
    is_filled: bool

    @property
    def rows(self) -> tuple[int, ...]:
        """The rows of its call and of its answer."""
        if self.answer is None or self.span.end is None:
            return (self.span.start,)
        return self.span.start, self.span.end

    @property
    def ink(self) -> str:
        """Its color."""
        return "bad" if self.is_wrong else ink_of(self.span.device)


def spots_of(visible: VisibleEvents, lines: Sequence[Line]) -> dict[int, Point]:
    """Return where the events in view are, by row. Several may share a point."""
    line_of = {line.arrow.message: line for line in lines}
    events = visible.history.rows
    spots = {}
    for row in visible.rows:
        event = events[row]
        if event.kind == "send":
            spot = visible.spot(row, event.device, event.destination)
        elif event.kind == "receive":
            spot = visible.spot(row, event.device, event.source)
        else:
            spot = _other_spot(visible, row, line_of.get(event.message))
        if spot is not None:
            spots[row] = spot
    return spots


def _other_spot(visible: VisibleEvents, row: int, line: Line | None) -> Point | None:
    event = visible.history.rows[row]
    grid = visible.grid
    if event.kind == "lose":
        return None if line is None else line.tip
    if event.kind in _ON_ARROW:
        if line is None:
            return visible.spot(row, event.source, event.destination)
        return line.tail.move_towards(line.tip, 1.0)
    if event.kind in ("partition", "heal"):
        spans = (span for span in visible.partitions if row in (span.start, span.end))
        span = next(spans, None)
        return Point(grid.x(row), TOP + 0.3 if span is None else grid.height_of(span.partition))
    if event.device is None:
        return Point(grid.x(row), TOP + 0.3) if event.begins_step else None
    return visible.spot(row, event.device, event.destination)


def rows_by_point(spots: dict[int, Point]) -> dict[Point, list[int]]:
    """Return the events that share each point."""
    points: dict[Point, list[int]] = {}
    for row, spot in spots.items():
        points.setdefault(spot, []).append(row)
    return points


def draw_point(
    visible: VisibleEvents, at: Point, rows: Sequence[int], labels: Labels
) -> list[Shape]:
    """Return the mark of the events at one point, and keep the labels off it."""
    focus = visible.focus
    events = visible.history.rows
    # The bar of an operation says itself that it is wrong.
    blamable = {row for row in rows if events[row].kind not in ("invoke", "respond")}
    shapes, reach = _mark(visible, at, rows)
    if focus.decisive in blamable:
        shapes = [Shape("disc", (*at, 0.6), "bad", "surface", width=0.17), *cross(at, 0.25, "bad")]
        reach = 0.68
    is_selected = SELECTED in visible.relations(rows)
    is_guilty = focus.decisive not in rows and not blamable.isdisjoint(focus.guilty)
    if is_selected or is_guilty:
        ring = visible.radius + 0.28
        shapes.append(Shape("disc", (*at, ring), "text" if is_selected else "bad", width=0.13))
        reach = max(reach, ring + 0.07)
    if shapes:
        labels.taken.append(Box.around(at, 2 * reach, 2 * reach))
    return shapes


def _mark(visible: VisibleEvents, at: Point, rows: Sequence[int]) -> tuple[list[Shape], float]:
    """Return the mark of the most telling event at a point, and how far it reaches."""
    events = [visible.history.rows[row] for row in rows]
    events = [event for event in events if event.kind not in _UNMARKED]
    if not events:
        return [], 0.0
    (x, y) = at
    size = visible.radius
    kinds = {event.kind for event in events}
    if "crash" in kinds:
        return cross(at, 1.4 * size, "bad"), 1.4 * size
    if kinds == {"idle"}:
        # Without the headline beside it, the sign of a pause would tell nobody anything.
        if visible.current not in rows:
            return [], 0.0
        bars = ((x + side, y - 0.3, x + side, y + 0.3) for side in (-0.14, 0.14))
        return [Shape("line", ends, "muted", width=0.14) for ends in bars], 0.35
    if kinds & _OF_DEVICE and any(event.by_person and event.kind in _OF_DEVICE for event in events):
        return [Shape("disc", (x, y, size + 0.1), "text", "lit", width=0.15)], size + 0.18

    return _colored_mark(visible, at, events)


def _colored_mark(
    visible: VisibleEvents, at: Point, events: Sequence[EventRow]
) -> tuple[list[Shape], float]:
    """Return a mark in the color of its device: by relation to the selected event, or by kind."""
    (x, y) = at
    size = visible.radius
    rows = [event.row for event in events]
    kinds = {event.kind for event in events}
    is_on_arrow = kinds <= _ON_ARROW
    ink = "bad" if kinds & _BAD else ink_of(events[0].source if is_on_arrow else events[0].device)
    relations = visible.relations(rows)
    if SELECTED not in relations and relations & {PAST, FUTURE}:
        way = -1.4 * size if PAST in relations else 1.4 * size
        corners = x + way, y, x - way, y - way, x - way, y + way
        return [Shape("polygon", corners, fill=ink)], 1.4 * size
    if SELECTED not in relations and CONCURRENT in relations:
        return [Shape("disc", (x, y, 0.8 * size), ink, "surface", opacity=0.5)], 0.8 * size
    if is_on_arrow:
        diamond = x, y - size, x + size, y, x, y + size, x - size, y
        return [Shape("polygon", diamond, ink, ink)], size
    if kinds <= _STROKES:
        return [Shape("line", (x, y - 1.5 * size, x, y + 1.5 * size), ink)], 1.5 * size
    is_broadcast = [event.kind for event in events].count("send") > 1
    if visible.current in rows:
        size *= 1.15
    elif not is_broadcast and SELECTED not in relations:
        size *= 0.6
    return [Shape("disc", (x, y, size), fill=ink)], size


def bars_of(visible: VisibleEvents) -> list[Bar]:
    """Return the operations in view."""
    grid = visible.grid
    bars = []
    for span in visible.spans:
        if span.kind != "operation" or grid.axis.is_dense:
            continue
        left, right = grid.extent(span)
        half = visible.half_height(span)
        box = Box(left, (grid.y(span.device) or 0.0) - half, max(0.2, right - left), 2 * half)
        answer = answer_of(visible.history, span, grid.axis.count)
        is_wrong = visible.focus.decisive in (span.start, None if answer is None else span.end)
        stands_out = grid.is_fitted or visible.current in (span.start, span.end)
        is_filled = stands_out and not (answer or is_wrong)
        bars.append(Bar(span, box, answer, is_wrong, is_filled))
    return bars


def draw_bar(bar: Bar) -> Shape:
    """Return the outline of an operation, which is pointed while it is unfinished."""
    fill = bar.ink if bar.is_filled else "surface"
    width = 0.25 if bar.is_wrong else 0.13
    if bar.answer is not None:
        return Shape("box", (*bar.box, 0.3), bar.ink, fill, width=width)
    left = bar.box.x
    top = bar.box.y
    right = left + bar.box.width
    bottom = top + bar.box.height
    neck = max(left, right - bar.box.height / 2)
    corners = left, top, neck, top, right, (top + bottom) / 2, neck, bottom, left, bottom
    return Shape("polygon", corners, bar.ink, fill, width=width)


def cuts_of(visible: VisibleEvents) -> dict[str, list[Point]]:
    """Return where the devices have recorded their states for each snapshot, from the top."""
    grid = visible.grid
    cuts: dict[str, list[Point]] = {}
    for span in visible.history.cuts:
        is_shown = grid.axis.has(span.start) if grid.is_fitted else span.start < grid.axis.count
        if is_shown and span.device in grid.lanes and not grid.axis.is_dense:
            spot = Point(grid.x(span.start), grid.y(span.device) or 0.0)
            cuts.setdefault(span.text, []).append(spot)
    return {text: sorted(points, key=lambda point: point.y) for text, points in cuts.items()}


def draw_cut(visible: VisibleEvents, points: Sequence[Point], labels: Labels) -> list[Shape]:
    """Return a stroke through each point of a snapshot, and the dashed line that joins them."""
    grid = visible.grid
    over = min(0.9, 0.3 * grid.spacing)
    shapes = []
    for upper, lower in pairwise(points):
        left, right = sorted((Point(upper.x, upper.y + over), Point(lower.x, lower.y - over)))
        if right.x > grid.left and left.x < grid.width:
            start = point_at(left, right, grid.left) if left.x < grid.left else left
            shapes.append(Shape("line", (*start, *right), "inside", width=0.14, dash="dashed"))
            labels.obstacles.append(Obstacle(start, right, 1.0))
    for x, y in points:
        if grid.left <= x <= grid.width:
            shapes.append(Shape("line", (x, y - over, x, y + over), "inside", width=0.25))
            labels.taken.append(Box.around(Point(x, y), 0.25, 2 * over))
    return shapes
