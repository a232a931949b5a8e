"""The space-time diagram as shapes: a lane for each device, an arrow for each message.

A device has its color everywhere. What a selected event has to do with others, shapes tell: events
of its past point to the left, of its future to the right, concurrent ones are faint and hollow.
player/src/diagram.ts is its twin.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from itertools import pairwise
from typing import NamedTuple

from emulators.visualization.causes import CONCURRENT, FUTURE, PAST, SELECTED
from emulators.visualization.description import NOBODY, Focus, Step
from emulators.visualization.diagram import background
from emulators.visualization.diagram.background import ink_of, stretch
from emulators.visualization.diagram.grid import TOP, Grid, answer_of, operation_text
from emulators.visualization.diagram.labels import (
    NO_OWNER,
    WIDEST,
    Labels,
    Obstacle,
    Style,
    along,
    around,
    on_line,
)
from emulators.visualization.drawing import Shape, text_width
from emulators.visualization.history import FLYING, LOST, RECEIVED, Arrow, EventIndex, Span
from emulators.visualization.history import NOBODY as UNDELIVERABLE
from emulators.visualization.sentences import deed_of, names_of, words_of
from emulators.visualization.shapes import Box, Point, distance_to_line

MOST_ARROWS = 1200
LEAST_COLUMN = 0.125
"""With more messages, or narrower events, a diagram that scrolls shows densities instead."""
_LEAST_LABELLED = 0.85
_MOST_LABELS = 6
"""Messages that are tried for a label in a diagram that scrolls."""
_LOST_AT = 0.72
_REACH = 0.5
_MOST_FOR_CLOCK = 8.0
_UNMARKED = frozenset(
    {"lose", "round", "swap", "partition", "heal", "invoke", "respond", "idle", "live"}
)
_OF_DEVICE = frozenset({"request", "timeout", "restart", "pause", "resume"})
_BAD = frozenset({"fail", "crash", "undeliverable", "corrupt"})
_STROKES = frozenset({"ask", "enter", "leave", "end"})
_DIAMONDS = frozenset({"pick", "delay", "duplicate", "corrupt"})
_WRONG = Style("on_color", "bad", "bad", True)
_PARTITION = Style("bad", bold=True, is_one_line=True)
_DEED = Style("text", "lit", bold=True, is_one_line=True)
_EARLIER = "sent earlier"
_NO_FOCUS = Focus((), ())


class Choices(NamedTuple):
    """What a person has chosen: a `device`, an event's `row`, and whether a broadcast is seen
    `together`. `relation` says what an event is to the chosen one, `clock` its logical time.
    """

    device: int = NOBODY
    row: int = -1
    together: bool = False
    relation: Callable[[int], str] | None = None
    clock: Callable[[int], str] | None = None


class Line(NamedTuple):
    """An arrow as it is drawn, with its fate so far. One that stays on its lane has a `rise`.

    Its `weight` is 3 if it is decisive, 2 if it is at hand, 1 if it is guilty.
    """

    arrow: Arrow
    fate: str
    tail: Point
    tip: Point
    rise: float
    relation: str
    weight: int

    @property
    def owner(self) -> int:
        """Whose label may cover it: that of its group, but of a decisive one only its own."""
        return NO_OWNER - 1 if self.weight == 3 else self.arrow.group

    @property
    def top(self) -> Point:
        """The point in the middle of the way."""
        return Point((self.tail.x + self.tip.x) / 2, (self.tail.y + self.tip.y) / 2 - self.rise)


class Diagram:
    """The `shapes` of a step in a grid, and where its `lines`, events and operations are.

    `spots` and `bars` are by row. A diagram that `is_dense` has no room for them.
    """

    def __init__(self, history: EventIndex, step: Step, grid: Grid, choices: Choices) -> None:
        self.grid, self._history, self._choices = grid, history, choices
        self._focus = (step.failure and step.failure.focus) or _NO_FOCUS
        self.shapes: list[Shape] = []
        self.lines: list[Line] = []
        self.spots: dict[int, Point] = {}
        self.bars: dict[int, Box] = {}
        self.labels = Labels(Box(grid.left, TOP, grid.width - grid.left - 0.2, grid.bottom - TOP))
        self._labelled: list[tuple[Box, Arrow]] = []
        self._said: set[tuple[int, str]] = set()
        self._radius = max(0.11, min(0.3, 0.3 * grid.column, 0.2 * grid.lane))
        self._half = min(1.1, max(0.62, 0.27 * grid.lane))
        spans = [span for span in history.spans if grid.shows(span)]
        arrows = history.arrows_between(grid.rows[0] - 2, grid.rows[-1]) if grid.rows else []
        is_crowded = grid.column < LEAST_COLUMN or len(arrows) > MOST_ARROWS
        self.is_dense = is_crowded and bool(grid.rows) and not grid.is_fitted
        self._operations = [
            span for span in spans if span.kind == "operation" and not self.is_dense
        ]
        for y in (grid.y(device) or 0.0 for device in grid.lanes):
            self.labels.obstacles.append(Obstacle(Point(0, y), Point(grid.width, y), 1.2))
        self._light(self._focus.decisive if grid.is_fitted else step.event)
        self.shapes += [
            *background.times(grid, history),
            *background.lanes(grid, spans, choices.device),
        ]
        partitions = [span for span in history.partitions if grid.shows(span)]
        for span in partitions:
            self.shapes += background.partition(grid, span)
        if self.is_dense:
            self.shapes += background.densities(grid, history)
        else:
            self._arrows(arrows, step)
        for span in self._operations:
            self._bar(span)
        for row in sorted({choices.row, self._focus.decisive}) if self.is_dense else grid.rows:
            self._event(row)
        self._notes(step)
        self._name_partitions(partitions, [view.label for view in step.devices])
        self._deeds()
        self._message_labels([line for line in self.lines if line.weight])
        self._clocks()
        if not self.is_dense:
            self._cuts()
            self._captions(spans)
        if grid.column >= _LEAST_LABELLED or grid.is_fitted:
            self._message_labels([line for line in self.lines if not line.weight])
        self._sent_earlier()
        self.shapes += [*self.labels.shapes, *background.margins(grid, choices.device)]

    def _light(self, row: int) -> None:
        grid, width = self.grid, max(0.4, self.grid.column)
        if grid.has(row) and grid.x(row) > grid.left:
            area = grid.x(row) - width / 2, TOP, width, grid.bottom - TOP, 0.35
            self.shapes.append(Shape("box", area, fill="lit"))

    def _relation(self, row: int) -> str:
        relation = self._choices.relation
        return SELECTED if row == self._choices.row else relation(row) if relation else ""

    def _spot(self, row: int, device: int | None, other: int | None) -> Point | None:
        """Return where an event is; within an operation at the edge that faces an `other` lane."""
        grid, y = self.grid, self.grid.y(device)
        if y is None or not 0 <= (device or 0) < len(self._history.lanes):
            return None
        own = (span for span in self._operations if span.device == device)
        if any(span.start < row < grid.end_of(span) for span in own):
            y += self._half if (grid.y(other) or 0) > y else -self._half
        return Point(grid.x(row), y)

    # -- messages

    def _arrows(self, arrows: Sequence[Arrow], step: Step) -> None:
        grid, rows, focus = self.grid, self._history.rows, self._focus
        at_hand = step.rows_at_hand(self._choices.together)
        kinds = focus.guilty, [] if grid.is_fitted else at_hand, [focus.decisive]
        weights = {
            rows[row].message: weight
            for weight, chosen in enumerate(kinds, 1)
            for row in chosen
            if 0 <= row < grid.count
        }
        for arrow in arrows:
            if not grid.is_fitted or grid.has(arrow.start) or grid.has(arrow.end):
                line = self._line(arrow, weights.get(arrow.message, 0))
                self.lines += [line] if line else []
        for line in sorted(self.lines, key=lambda line: line.weight):
            self._arrow(line)

    def _line(self, arrow: Arrow, weight: int) -> Line | None:
        """Return what is seen of an arrow. It ends at the receiver, before its lane while the
        message is on its way, or between the lanes if it is lost. It begins on the lane of its
        sender, also if it was sent before the first event that is seen.
        """
        grid, source, to = self.grid, arrow.source, arrow.destination
        end = arrow.end if arrow.end is not None and arrow.end < grid.count else None
        fate = FLYING if end is None and arrow.fate != UNDELIVERABLE else arrow.fate
        tail, goal = self._spot(arrow.start, source, to), self._spot(end or arrow.start, to, source)
        short, is_level = min(1.2, 0.3 * grid.lane), grid.y(source) == grid.y(to)
        if tail is None and goal is not None and fate == RECEIVED:
            tail = Point(goal.x - 1, goal.y - 1.5 * short)
        if tail is None or (is_level and source != to and not weight):
            return None
        stub = tail.x + 1.6 * min(grid.column, 1.25)
        if goal is None:
            tip, fate = Point(stub, tail.y + short), FLYING if fate == RECEIVED else fate
        elif fate == RECEIVED:
            tip = goal
        elif is_level:
            tip = Point(stub if end is None else goal.x, tail.y - short)
        elif fate == LOST:
            tip = Point(goal.x, self._lost_at(arrow, tail.y, goal.y))
        else:
            tip = Point(stub, goal.y - math.copysign(short, goal.y - tail.y))
        if tip.x <= grid.left or tail.x >= grid.width:
            return None
        rise = short if tail.y == tip.y else 0.0
        tail = Point(max(tail.x, grid.left), tail.y)
        tip = _at(tail, tip, grid.width + 1) if tip.x > grid.width + 1 else tip
        return Line(arrow, fate, tail, tip, rise, self._relation_of(arrow, fate), weight)

    def _lost_at(self, arrow: Arrow, start: float, goal: float) -> float:
        """Return the height at which a message is lost: at the line of a partition in its way."""
        row, borders = arrow.end or 0, []
        for span in self._history.partitions:
            if span.start <= row < self.grid.end_of(span):
                sides = span.partition.sides
                if arrow.source in sides and arrow.destination in sides:
                    is_apart = sides[arrow.source] != sides[arrow.destination]
                    borders = self.grid.borders(span.partition) * is_apart
        between = (y for y in borders if min(start, goal) < y < max(start, goal))
        usual = start + _LOST_AT * (goal - start)
        return min(between, key=lambda y: abs(y - start), default=usual)

    def _relation_of(self, arrow: Arrow, fate: str) -> str:
        """Return what a message is to the selected event; only a received one is a cause."""
        if self._choices.relation is None:
            return ""
        if self._relation(arrow.start) in (SELECTED, FUTURE):
            return FUTURE
        is_cause = fate == RECEIVED and self._relation(arrow.end or 0) in (SELECTED, PAST)
        return PAST if is_cause else CONCURRENT

    def _arrow(self, line: Line) -> None:
        arrow, fate, tail, tip, rise, relation, weight = line
        is_wrong, is_faint = fate not in (RECEIVED, FLYING), relation == CONCURRENT
        ink = "bad" if is_wrong or weight == 3 else ink_of(arrow.source)
        is_clear = weight or relation or self.grid.is_fitted
        opacity = 0.15 if is_faint else 1.0 if is_clear else 0.6
        width = (0.11, 0.17, 0.24, 0.3)[max(weight, bool(relation) and not is_faint)]
        size, turn = 2 * self._radius + 1.5 * width, Point(line.top.x, line.top.y - rise)
        before = turn if rise else tail
        head = tip.towards(before, self._radius + 0.3 * (weight == 3))
        end = head.towards(before, 0.8 * size) if fate == RECEIVED else tip
        kind, at = ("curve", (*tail, *turn, *end)) if rise else ("line", (*tail, *end))
        dash = "dashed" if fate == FLYING else ""
        self.shapes.append(Shape(kind, at, ink, width=width, dash=dash, opacity=opacity))
        if is_wrong:
            self._cross(tip, 0.3, ink, opacity)
        elif fate == FLYING:
            self.shapes.append(Shape("disc", (*tip, 0.35 * size), ink, "surface", opacity=opacity))
        else:
            base = head.towards(before, size)
            x, y = 0.42 * (head.y - base.y), 0.42 * (base.x - head.x)
            corners = (*head, base.x + x, base.y + y, base.x - x, base.y - y)
            self.shapes.append(Shape("polygon", corners, fill=ink, opacity=opacity))
        if not is_faint:
            way = (tail, line.top, tip) if rise else (tail, tip)
            cost, obstacles = 1.0 + weight, self.labels.obstacles
            obstacles += [Obstacle(*part, cost, line.owner) for part in pairwise(way)]
            obstacles.append(Obstacle(tip, tip, 2 * cost))

    def _sent_earlier(self) -> None:
        """Mark where arrows come from before the left edge, and say once what the mark means."""
        left, is_said = self.grid.left, False
        senders = {line.tail.y: line.arrow.source for line in self.lines if line.tail.x <= left}
        for y, sender in senders.items():
            for x in (left - 0.3, left):
                corners = x, y - 0.35, x - 0.25, y, x, y + 0.35
                self.shapes.append(Shape("line", corners, ink_of(sender), width=0.12))
            places = around(Box(left + text_width(_EARLIER) / 2 + 0.3, y, 0, 0), 0.2)
            is_said = is_said or bool(self.labels.add(_EARLIER, Style("muted"), places, 0.85))

    def _message_labels(self, lines: Sequence[Line]) -> None:
        """Say what messages are, the weighty and the latest first; those of a group only once.

        One that has arrived as another one says both. No label covers one that is on its way.
        """
        device, is_fitted, rows = self._choices.device, self.grid.is_fitted, self._history.rows

        def order(line: Line) -> tuple[int, bool, bool, float]:
            is_foreign = device not in (line.arrow.source, line.arrow.destination)
            return -line.weight, is_foreign, line.rise > 0, -line.tip.x

        lines = sorted((line for line in lines if line.relation != CONCURRENT), key=order)
        for line in lines if is_fitted else lines[:_MOST_LABELS]:
            arrow, weight, ink = line.arrow, line.weight, ink_of(line.arrow.source)
            sent = rows[arrow.start].text
            got = rows[arrow.end or arrow.start].text if line.fate == RECEIVED else sent
            text = "✗ " * (weight == 3) + (sent if got == sent else f"{got} instead of {sent}")
            said, owner = (arrow.group, got), NO_OWNER if line.fate == FLYING else line.owner
            style = {3: _WRONG, 2: Style("on_color", ink, ink, True)}.get(weight)
            arc = Box(*line.top, 0, line.rise)
            places = around(arc, 0.35) if line.rise else along(line.tail, line.tip, self.grid.lane)
            most = math.inf if weight else 2.9 if is_fitted else 0.85
            style = style or Style(ink, outline=ink)
            if said not in self._said and (
                box := self.labels.add(text, style, places, most, owner)
            ):
                self._labelled.append((box, arrow))
                self._said.add(said)

    # -- events

    def _cross(self, at: Point, size: float, ink: str, opacity: float = 1.0) -> None:
        for way in (size, -size):
            ends = at.x - size, at.y - way, at.x + size, at.y + way
            self.shapes.append(Shape("line", ends, ink, width=0.17, opacity=opacity))

    def _event(self, row: int) -> None:
        if not self.grid.has(row):
            return
        event, size, shapes = self._history.rows[row], self._radius, self.shapes
        kind, is_decisive = event.kind, row == self._focus.decisive
        device = event.source if kind in ("duplicate", "corrupt") else event.device
        at = self._spot(row, device, event.source if kind == "receive" else event.destination)
        if at is None or not self.grid.left <= at.x <= self.grid.width:
            return
        self.spots[row], (x, y) = at, at
        ink, relation = "bad" if kind in _BAD else ink_of(device), self._relation(row)
        is_guilty = row in self._focus.guilty and not is_decisive and row not in self.bars
        if is_decisive and row not in self.bars:
            shapes.append(Shape("disc", (x, y, 0.6), "bad", "surface", width=0.17))
            self._cross(at, 0.25, "bad")
            self.labels.taken.append(Box.around(at, 1.3, 1.3))
        elif kind == "crash":
            self._cross(at, 1.4 * size, ink)
        elif event.by_person and kind in _OF_DEVICE:
            shapes.append(Shape("disc", (x, y, size + 0.15), "text", "lit", width=0.15))
        elif kind not in _UNMARKED:
            shapes.append(_mark("" if is_guilty else kind, relation, at, size, ink))
        if is_guilty or relation == SELECTED:
            ring = "text" if relation == SELECTED else "bad"
            shapes.append(Shape("disc", (x, y, size + 0.28), ring, width=0.13))
        self.labels.obstacles.append(
            Obstacle(Point(x, y - size), Point(x, y + size), 2 + 6 * is_guilty)
        )

    def _bar(self, span: Span) -> None:
        """Draw an operation: filled without a result, outlined with one, pointed if unfinished."""
        grid, half, y = self.grid, self._half, self.grid.y(span.device) or 0.0
        (left, right), answer = stretch(grid, span), answer_of(self._history, span, grid.count)
        right -= 0.3 * (answer is None)
        if right <= left:
            return
        is_wrong = self._focus.decisive in (span.start, span.end if answer is not None else None)
        ink = "bad" if is_wrong else ink_of(span.device)
        fill, letters = ("surface", ink) if answer or is_wrong else (ink, "on_color")
        box, width = Box(left, y - half, right - left, 2 * half), 0.25 if is_wrong else 0.13
        if answer is None:
            neck = max(left, right - half)
            corners = left, y - half, neck, y - half, right, y, neck, y + half, left, y + half
            self.shapes.append(Shape("polygon", corners, ink, fill, width=width))
        else:
            self.shapes.append(Shape("box", (*box, 0.35), ink, fill, width=width))
        self.bars[span.start] = box
        if answer is not None and span.end is not None:
            self.bars[span.end] = box
        self.labels.taken.append(box)
        text = "✗ " * is_wrong + operation_text(self._history, span, grid.count)
        room = box.width - text_width(text, True) - (half if answer is None else 0)
        if room < 0.4:
            if grid.is_fitted or grid.column >= _LEAST_LABELLED:
                self.labels.add(text, Style(ink, bold=True), around(box, 0.1))
        else:
            start = left + (min(0.6, room / 2) if answer is None else room / 2)
            self.shapes.append(Shape("text", (start, y), letters, "", text, True))
        if answer is None and grid.is_fitted and room > text_width("not finished") + 2:
            end = right - half - 0.2, y
            self.shapes.append(Shape("text", end, letters, "", "not finished", False, "end"))
        elif answer is None and grid.is_fitted:
            self.labels.add("not finished", Style("muted"), around(box, 0.2))

    def _cuts(self) -> None:
        """Join the places where devices have recorded their states for a snapshot."""
        grid, over = self.grid, min(1.3, 0.4 * self.grid.lane)
        cuts: dict[str, list[Point]] = {}
        for span in self._history.spans:
            is_cut = span.kind == "cut" and span.start < grid.count and span.device in grid.lanes
            if is_cut and (grid.has(span.start) or not grid.is_fitted):
                at = Point(grid.x(span.start), grid.y(span.device) or 0.0)
                cuts.setdefault(span.text, []).append(at)
        for text, points in cuts.items():
            points.sort(key=lambda point: point.y)
            for upper, lower in pairwise(points):
                tail, tip = sorted((Point(upper.x, upper.y + over), Point(lower.x, lower.y - over)))
                if tip.x > grid.left and tail.x < grid.width:
                    ends = *(_at(tail, tip, grid.left) if tail.x < grid.left else tail), *tip
                    self.shapes.append(Shape("line", ends, "inside", dash="dashed"))
            seen = [point for point in points if grid.left <= point.x <= grid.width]
            self.shapes += [
                Shape("line", (x, y - over, x, y + over), "inside", width=0.25) for x, y in seen
            ]
            if seen:
                self.labels.add(
                    text, Style("inside"), around(Box.around(seen[0], 0, 2 * over), 0.1)
                )

    # -- words

    def _notes(self, step: Step) -> None:
        """Call out what happens in the guilty events; what is no message says it without a note."""
        focus, rows = self._focus, self._history.rows
        notes = dict(focus.notes)
        for row in (focus.decisive, *focus.guilty):
            if row in self.spots and row not in self.bars and not rows[row].message:
                notes.setdefault(row, words_of(rows[row], names_of(step.devices)))
        for row in sorted(notes, key=lambda row: (row != focus.decisive, row)):
            is_decisive = row == focus.decisive
            ink = "bad" if is_decisive or row in focus.guilty else "muted"
            if row in self.bars:
                style = Style("bad", bold=True) if is_decisive else Style("text")
                self.labels.add(notes[row], style, around(self.bars[row], 0.2))
            elif row in self.spots:
                (x, y), style = (
                    self.spots[row],
                    _WRONG if is_decisive else Style("text", outline=ink),
                )
                places = around(Box(x, y - 0.6, 0, 1.2), 0.4, 0.12, 1.5, 2.8)
                if box := self.labels.add("✗ " * is_decisive + notes[row], style, places):
                    way = math.copysign(0.6, box.y - y)
                    tail, tip = Point(x, y + way), Point(x, box.y + box.height / 2)
                    self.shapes.append(Shape("line", (*tail, *tip), ink))
                    self.labels.obstacles.append(Obstacle(tail, tip, 3))

    def _name_partitions(self, spans: Sequence[Span], labels: Sequence[str]) -> None:
        """Name partitions on their lines, the latest first.

        One that has healed is named only while its line is seen, and covers no message at hand.
        """
        grid = self.grid
        for span in spans[: -_MOST_LABELS - 1 : -1]:
            (left, right), borders = stretch(grid, span), grid.borders(span.partition)
            places = on_line(left, right, borders[0] if borders else grid.bottom)
            is_healed = grid.end_of(span) < grid.count
            if not is_healed or left > grid.left or (borders and right - left > 2):
                most = 2.9 if is_healed and not grid.is_fitted else math.inf
                self.labels.add(span.partition.name(labels), _PARTITION, places, most)

    def _deeds(self) -> None:
        """Say what the person has done, the latest first. A partition has its name instead."""
        grid, rows = self.grid, self._history.rows
        deeds = [row for row in (() if self.is_dense else grid.rows) if rows[row].by_person]
        said = set[tuple[int, str]]()
        for row in deeds[::-1]:
            event, x = rows[row], grid.x(row)
            text, at = deed_of(event), self.spots.get(row)
            if event.kind == "heal":
                ended = (span for span in self._history.partitions if span.end == row)
                heights = [(*grid.borders(span.partition), grid.bottom)[0] for span in ended]
                at = Point(x, heights[0]) if heights and x >= grid.left else None
            if text and at and (event.step, text) not in said:
                said.add((event.step, text))
                places = around(Box(at.x, at.y - 0.4, 0, 0.8), 0.1, 1.4)
                self.labels.add(text, _DEED, places)

    def _captions(self, spans: Sequence[Span]) -> None:
        """Name the crashes that no other label names."""
        grid, rows = self.grid, self._history.rows
        for span in (span for span in spans if span.kind == "crashed"):
            is_noted = grid.is_fitted and span.start in self._focus.guilty
            is_deed = rows[span.start].by_person and span.start in self.spots
            left, right = stretch(grid, span)
            if right - left > 2 and not is_noted and not is_deed:
                width = min(right - left, text_width(span.kind) + 2)
                box = Box(left, grid.y(span.device) or 0.0, width, 0)
                self.labels.add(span.kind, Style("bad"), around(box, 0.2), 3)

    def _clocks(self) -> None:
        """Write the logical clocks, where there is room."""
        clock = self._choices.clock
        if clock is None or self.grid.column < 0.5:
            return
        for row, (x, y) in self.spots.items():
            places = around(Box(x, y, 0, 0), self._radius + 0.1)
            if text_width(text := clock(row).replace(" ", "·")) <= WIDEST:
                self.labels.add(text, Style("text"), places, _MOST_FOR_CLOCK)

    # -- finding

    def row_at(self, point: Point) -> int | None:
        """Return the row of the event, the operation or the message at a point, or None."""
        row = min(self.spots, key=lambda row: math.dist(self.spots[row], point), default=None)
        if row is not None and math.dist(self.spots[row], point) <= _REACH:
            return row
        spot, line = Box(*point, 0, 0), self.line_at(point)
        bars = (row for row, box in self.bars.items() if spot.is_inside(box))
        return next(bars, None if line is None else line.arrow.start)

    def message_at(self, point: Point) -> int:
        """Return the number of the message whose arrow or label is at a point, or 0 at an event."""
        spot, line = Box(*point, 0, 0), self.line_at(point)
        is_event = any(math.dist(at, point) <= _REACH for at in self.spots.values())
        if is_event or any(map(spot.is_inside, self.bars.values())):
            return 0
        labelled = (arrow.message for box, arrow in self._labelled if spot.is_inside(box))
        return next(labelled, 0 if line is None else line.arrow.message)

    def line_at(self, point: Point) -> Line | None:
        """Return the arrow at a point, or None."""

        def away(line: Line) -> float:
            return min(distance_to_line(point, end, line.top) for end in (line.tail, line.tip))

        line = min(self.lines, key=away, default=None)
        return line if line is not None and away(line) <= _REACH else None


def _mark(kind: str, relation: str, at: Point, size: float, ink: str) -> Shape:
    """Return the mark of an event: by what it is to the selected one, or else by its kind."""
    x, y = at
    if relation in (PAST, FUTURE):
        way = 1.4 * size if relation == FUTURE else -1.4 * size
        return Shape("polygon", (x + way, y, x - way, y - way, x - way, y + way), "", ink)
    if relation == CONCURRENT:
        return Shape("disc", (x, y, 0.8 * size), ink, "surface", opacity=0.5)
    if kind in _STROKES:
        return Shape("line", (x, y - 1.7 * size, x, y + 1.7 * size), ink)
    if kind in _DIAMONDS:
        return Shape("polygon", (x, y - size, x + size, y, x, y + size, x - size, y), ink, ink)
    return Shape("disc", (x, y, size), fill=ink)


def _at(tail: Point, tip: Point, x: float) -> Point:
    """Return the point of a line that is at some x."""
    return Point(x, tail.y + (tip.y - tail.y) * (x - tail.x) / (tip.x - tail.x))
