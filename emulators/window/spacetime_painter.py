"""Lays out and paints the space-time diagram: a lane for each device, an arrow for each message.

A device has its color everywhere. What a selected event has to do with others, shapes tell: events
of its past point to the left, of its future to the right, concurrent ones are faint and hollow.
"""

from __future__ import annotations

import math
from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from itertools import islice

from PyQt6.QtCore import QPointF, QRectF, Qt
from PyQt6.QtGui import QBrush, QColor, QFont, QFontMetricsF, QPainter, QPainterPath

from emulators.picture.causes import CONCURRENT, FUTURE, PAST, SELECTED, CausalCone, device_of_step
from emulators.picture.history import FLYING, LOST, RECEIVED, Arrow, EventIndex
from emulators.picture.shapes import Box, Point, arrow_head, distance_to_line, short_texts
from emulators.window.theme import Theme, color, draw_cross, pen, qpoint, qpolygon, qrect, sized

MOST_ARROWS = 1200
"""With more messages than this the picture shows densities instead."""
LEAST_COLUMN = 2.0
"""Pixels of an event below which the picture shows densities instead."""
_LEAST_LABELLED = 14.0
"""Pixels of an event below which messages have no labels."""
_MOST_LABELS = 6
_LARGE = 1.3
"""How much larger the label of the message at hand is."""
_BUCKET = 3
_STUB = 1.6
_LOST_AT = 0.72
_UNMARKED = frozenset({"lose", "round", "swap", "partition", "heal"})
_BAD = frozenset({"fail", "crash", "lose", "undeliverable", "corrupt"})
_LEFT = Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter
_CENTER = Qt.AlignmentFlag.AlignCenter
_SOLID, _DASHED, _DOTTED = Qt.PenStyle.SolidLine, Qt.PenStyle.DashLine, Qt.PenStyle.DotLine
_LEGEND = {PAST: "could have caused it", FUTURE: "could be caused by it", CONCURRENT: "concurrent"}


@dataclass(frozen=True)
class Viewport:
    """The visible part of the space-time diagram, in pixels.

    `column` is the width of an event, `lane` the height of a lane; `left` and `top` are scrolled
    away; `gutter` and `header` are kept free for names and times; `line` is the height of text.
    """

    width: float
    height: float
    column: float
    lane: float
    left: float = 0.0
    top: float = 0.0
    gutter: float = 60.0
    header: float = 20.0
    line: float = 14.0

    @property
    def unit(self) -> float:
        """Size of lines and marks, which grow with the type."""
        return self.line / 16

    def x(self, row: float) -> float:
        """Return the x coordinate of a row's column."""
        return self.gutter + (row + 0.5) * self.column - self.left

    def y(self, device: int) -> float:
        """Return the y coordinate of a device's lane."""
        return self.header + (device + 0.5) * self.lane - self.top

    def row(self, x: float) -> float:
        """Return the row at an x coordinate, as a fraction."""
        return (x - self.gutter + self.left) / self.column - 0.5

    def device(self, y: float) -> int:
        """Return the device whose lane is at a y coordinate."""
        return math.floor((y - self.header + self.top) / self.lane)


@dataclass(frozen=True)
class ArrowLine:
    """Arrow of a message. `turn` is the control point of its curve: in the middle, but for one that
    stays on its lane.
    """

    arrow: Arrow
    tail: Point
    turn: Point
    tip: Point
    relation: str

    def at(self, share: float) -> Point:
        """Return the point at a share of the way."""
        rest, parts = 1 - share, zip(self.tail, self.turn, self.tip, strict=True)
        return Point(*(rest**2 * a + 2 * rest * share * b + share**2 * c for a, b, c in parts))


@dataclass(frozen=True)
class EventMark:
    """Mark of an event; `label` is its clock where that is shown and fits, above or `below`."""

    row: int
    device: int
    center: Point
    kind: str
    relation: str
    label: str = ""
    below: bool = False
    box: Box | None = None


class SpaceTimePicture:
    """All arrows and marks of the visible part of a run; none where there are too many.

    `cone` tells past and future of the selected event apart, `clock` returns the text of an event's
    logical clock, and `measure` how wide a text is.
    """

    def __init__(
        self,
        history: EventIndex,
        view: Viewport,
        measure: Callable[[str], float] = len,
        cone: CausalCone | None = None,
        selected: int = -1,
        clock: Callable[[int], str] = lambda row: "",
    ) -> None:
        self.history, self.view, self.cone, self.selected = history, view, cone, selected
        self.measure = measure
        self.first = max(0.0, view.row(view.gutter) - 0.5)
        self.last = min(len(history) - 1.0, view.row(view.width) + 0.5)
        top, bottom = view.device(view.header), view.device(view.height) + 1
        self.devices = range(max(0, top), min(len(history.lanes), bottom))
        seen = history.arrows_between(self.first - _STUB, self.last)
        self.dense = view.column < LEAST_COLUMN or len(seen) > MOST_ARROWS
        self.lines = [] if self.dense else [self._line(one) for one in seen if self._is_seen(one)]
        rows = range(math.floor(self.first), math.ceil(self.last) + 1)
        self.marks = list(self._marks([selected] if self.dense else rows, clock))

    def _is_seen(self, arrow: Arrow) -> bool:
        low, high = sorted((arrow.source, arrow.destination))
        return bool(self.devices) and low < self.devices.stop and high >= self.devices.start

    def _line(self, arrow: Arrow) -> ArrowLine:
        tail = Point(self.view.x(arrow.start), self.view.y(arrow.source))
        tip = self._tip(arrow, tail)
        rise = 0.55 * self.view.lane if tail.y == tip.y else 0.0
        turn = Point((tail.x + tip.x) / 2, (tail.y + tip.y) / 2 - rise)
        return ArrowLine(arrow, tail, turn, tip, self._relation(arrow))

    def _tip(self, arrow: Arrow, tail: Point) -> Point:
        """Return the end of an arrow: at the receiver, just before its lane while the message is on
        its way, or between the lanes if it is lost.
        """
        view = self.view
        down = 1.0 if arrow.destination >= arrow.source else -1.0
        if not 0 <= arrow.destination < len(self.history.lanes):
            return Point(tail.x + view.column, tail.y + 0.4 * view.lane)
        goal = view.y(arrow.destination)
        if arrow.source == arrow.destination and arrow.fate != RECEIVED:
            goal -= 0.3 * view.lane
        if arrow.end is not None:
            share = _LOST_AT if arrow.fate == LOST else 1.0
            return Point(view.x(arrow.end), tail.y + share * (goal - tail.y))
        short = 0.3 * view.lane if arrow.source != arrow.destination else 0.0
        return Point(tail.x + _STUB * min(view.column, 20 * view.unit), goal - short * down)

    def _relation(self, arrow: Arrow) -> str:
        """Return whether a message is in the past or future of the selected event."""
        if self.cone is None:
            return ""
        sent = self.cone.relation(arrow.start, arrow.source)
        if sent in (SELECTED, FUTURE):
            return FUTURE
        if arrow.fate == RECEIVED and arrow.end is not None:
            received = self.cone.relation(arrow.end, arrow.destination)
            return PAST if received in (SELECTED, PAST) else CONCURRENT
        return sent

    def _marks(self, rows: Sequence[int], clock: Callable[[int], str]) -> Iterator[EventMark]:
        """Return marks for events, with their clocks above or below the lane where they fit."""
        view, ends = self.view, dict[tuple[int, bool], float]()
        for row in rows:
            if not 0 <= row < len(self.history):
                continue
            event = self.history.rows[row]
            device = event.source if event.kind in ("duplicate", "corrupt") else event.device
            if event.kind in _UNMARKED or device is None or device not in self.devices:
                continue
            relation = SELECTED if row == self.selected else ""
            if self.cone is not None and not relation:
                relation = self.cone.relation(row, device_of_step(self.history, row))
            x, text, place = view.x(row), clock(row), None
            if text and x > view.gutter:
                sides = (False, True) if view.lane > 2.6 * view.line else (False,)
                place = next((side for side in sides if ends.get((device, side), 0.0) <= x), None)
            center = Point(x, view.y(device))
            if place is None:
                yield EventMark(row, device, center, event.kind, relation)
                continue
            box = Box(
                x,
                center.y + view.line * (0.4 if place else -1.4),
                self.measure(text) + 2,
                view.line,
            )
            ends[device, place] = x + box.width + view.line / 2
            yield EventMark(row, device, center, event.kind, relation, text, place, box)

    # -- finding

    def event_at(self, point: Point, reach: float = 7.0) -> int | None:
        """Return the row of the event closest to a point, or None."""
        mark = min(self.marks, key=lambda mark: math.dist(mark.center, point), default=None)
        if mark is not None and math.dist(mark.center, point) <= reach:
            return mark.row
        line = self.line_at(point, reach)
        return None if line is None else line.arrow.start

    def line_at(self, point: Point, reach: float = 5.0) -> ArrowLine | None:
        """Return the arrow closest to a point, or None."""
        best = min(self.lines, key=lambda line: _away(point, line), default=None)
        return best if best is not None and _away(point, best) <= reach else None

    def labels(self, device: int, current: int) -> Iterator[tuple[str, Box, ArrowLine]]:
        """Return text, box and arrow of each message label that fits without covering another.

        The `current` message is placed first, then the messages from and to `device`.
        """
        size = self.view.line
        ends = {*(mark.center for mark in self.marks), *(line.tip for line in self.lines)}
        taken = [Box.around(end, 0.7 * size, 0.7 * size) for end in ends]
        taken += [mark.box for mark in self.marks if mark.box]

        def order(line: ArrowLine) -> tuple[bool, bool, int]:
            arrow = line.arrow
            of_device = device in (arrow.source, arrow.destination)
            return arrow.message != current, not of_device, -(arrow.end or arrow.start)

        lines = [line for line in self.lines if line.relation != CONCURRENT]
        for line in sorted(lines, key=order) if self.view.column >= _LEAST_LABELLED else ():
            large = line.arrow.message == current
            for text, box in self._places(line, large):
                if not any(box.overlaps(one) for one in taken):
                    taken.append(box)
                    ways = (line.at(part / 30) for part in range(31 * large))
                    taken += [Box.around(point, size / 2, size / 2) for point in ways]
                    yield text, box, line
                    break

    def _places(self, line: ArrowLine, large: bool) -> Iterator[tuple[str, Box]]:
        """Return candidate texts and boxes for the label of a message's arrow, the best first."""
        view, scale = self.view, _LARGE if large else 0.95
        body = Box(view.gutter, view.header, view.width - view.gutter, view.height - view.header)
        whole = self.history.rows[line.arrow.start].text
        for text in short_texts(whole, 11 * view.line, self.measure):
            width, height = scale * self.measure(text) + 6, scale * view.line
            long = abs(line.tip.y - line.tail.y) > 2.5 * height or line.tip.x - line.tail.x > width
            centers = [line.at(share) for share in (0.5, 0.35, 0.65, 0.2, 0.8) if long]
            if large:
                x, y = line.tip.x + (width + height) / 2, line.tip.y
                beyond = y + math.copysign(height, y - line.tail.y)
                centers = [Point(x, y), Point(min(x, view.width - width / 2 - 1), beyond), *centers]
            boxes = (Box.around(center, width, height) for center in centers)
            yield from ((text, box) for box in boxes if box.is_inside(body))


def _away(point: Point, line: ArrowLine) -> float:
    top = line.at(0.5)
    return min(distance_to_line(point, line.tail, top), distance_to_line(point, top, line.tip))


class SpaceTimePainter:
    """Paints a space-time diagram in the colors of a theme. `current` is the message at hand, and
    `names` what stands before the lanes.
    """

    def __init__(
        self,
        painter: QPainter,
        picture: SpaceTimePicture,
        theme: Theme,
        small: QFont,
        current: int = 0,
        names: Sequence[str] = (),
    ) -> None:
        self.painter, self.picture, self.theme, self.small = painter, picture, theme, small
        self._current, self._names_of_lanes = current, names
        self._history, view = picture.history, picture.view
        self._body = QRectF(
            view.gutter, view.header, view.width - view.gutter, view.height - view.header
        )
        self._unit = view.unit
        self._size = max(1.8, min(5 * view.unit, view.column * 0.3, view.lane * 0.2))
        self._now = view.x(len(self._history) - 0.5)

    def paint(self, selected_device: int = -1) -> None:
        """Paint the whole diagram, from the back to the front."""
        painter, lines = self.painter, self.picture.lines
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        self._times()
        painter.setClipRect(self._body)
        if self._history.steps:
            self._light_last_event()
        self._partitions()
        for device in self.picture.devices:
            self._lane(device, device == selected_device)
        if self.picture.dense:
            self._densities()
        for line in sorted(lines, key=lambda one: one.arrow.message == self._current):
            self._line(line)
        self._cuts()
        for mark in self.picture.marks:
            self._mark(mark)
        self._labels(selected_device)
        painter.setClipping(False)
        self._names(selected_device)

    def _pen(self, ink: QColor, width: float, style: Qt.PenStyle = _SOLID) -> None:
        self.painter.setPen(pen(ink, width * self._unit, style))

    # -- ground

    def _spans(self, what: str, device: int | None) -> Iterator[tuple[float, float]]:
        """Return the visible parts of the times at which a device was, say, inside."""
        picture, view = self.picture, self.picture.view
        last = math.inf if what == "ended" else picture.last  # it stays so
        for start, end in self._history.times(what, device, picture.first, last):
            begin, until = max(view.gutter, view.x(start)), min(view.width, view.x(end))
            if until >= begin:
                yield begin, max(1.5, until - begin)

    def _times(self) -> None:
        """Paint the time axis: rounds separated by lines, or seconds if there are no rounds."""
        history, painter, view = self._history, self.painter, self.picture.view
        first, last, rounds = self.picture.first, self.picture.last, self._history.rounds
        begin, end = max(0, bisect_right(rounds, first) - 1), bisect_right(rounds, last)
        every = max(1, math.ceil((end - begin) * 60 / max(1.0, view.width)))
        labels = []
        for row in rounds[begin:end]:
            x = view.x(row - 0.5)
            if every == 1 and x > view.gutter:
                self._pen(color(self.theme.line), 1.5, _DASHED)
                painter.drawLine(QPointF(x, 4), QPointF(x, view.height))
        for row in rounds[begin:end:every]:
            text = history.rows[row].text.lower()
            labels.append((max(view.gutter, view.x(row - 0.5)) + 4, text))
        width = QFontMetricsF(self.small).horizontalAdvance
        stride, now = max(1, math.ceil(6 * view.line / view.column)), len(history) - 1
        labels += [
            (view.x(row - 0.5), f"{history.rows[row].time / 1_000_000:.3f} s")
            for row in (*range(math.ceil(first / stride) * stride, int(last) + 1, stride), now)
            if first <= row <= last and not history.times("rounds", None, row, row)
        ]
        painter.setFont(self.small)
        painter.setPen(color(self.theme.muted))
        free, said = view.width, ""
        for x, text in sorted(labels, reverse=True):  # the latest matters most
            if text != said and x + width(text) <= free:
                painter.drawText(QRectF(x, 0, view.width, view.header), _LEFT, text)
                free, said = x - view.line / 2, text

    def _light_last_event(self) -> None:
        view = self.picture.view
        width = max(6.0, view.column)
        self.painter.setPen(Qt.PenStyle.NoPen)
        self.painter.setBrush(color(self.theme.lit))
        area = QRectF(self._now - width, view.header, width, view.height - view.header)
        self.painter.drawRoundedRect(area, 6, 6)

    def _partitions(self) -> None:
        """Paint partitions as shaded areas with the names of their groups."""
        view, painter, metrics = self.picture.view, self.painter, QFontMetricsF(self.small)
        painter.setFont(self.small)
        picture = self.picture
        for start, end in self._history.times("split", None, picture.first, picture.last):
            left, right = max(view.gutter, view.x(start)), min(view.width, view.x(end))
            area = QRectF(left, view.header, right - left, view.height - view.header)
            painter.fillRect(area, color(self.theme.bad, 0.1))
            self._pen(color(self.theme.bad), 1.5, _DASHED)
            painter.drawLine(area.topLeft(), area.bottomLeft())
            text = f"partition {self._history.rows[int(start)].text}"
            if metrics.horizontalAdvance(text) < area.width() - 8:
                painter.drawText(QPointF(left + 4, view.height - metrics.descent() - 2), text)

    def _lane(self, device: int, selected: bool) -> None:
        """Paint the lane of a device: dotted after its end, hatched while it has crashed."""
        view, painter, theme = self.picture.view, self.painter, self.theme
        ink = color(theme.device(device) if selected else theme.lane)
        y, width = view.y(device), 3.0 if selected else 2.0
        left = view.gutter
        crashed, ended = list(self._spans("crashed", device)), list(self._spans("ended", device))
        self._pen(ink, width)
        for begin, length in [*sorted(crashed + ended), (view.width, 0.0)]:
            if begin > left:
                painter.drawLine(QPointF(left, y), QPointF(begin, y))
            left = max(left, begin + length)
        self._pen(ink, width, _DOTTED)
        for begin, length in ended:
            painter.drawLine(QPointF(begin, y), QPointF(begin + length, y))
        height = max(4.0, min(20 * view.unit, view.lane * 0.5))
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(color(theme.inside, 0.45))
        for begin, length in self._spans("inside", device):
            painter.drawRoundedRect(QRectF(begin, y - height / 2, length, height), 6, 6)
        for begin, length in crashed:
            area = QRectF(begin, y - height / 2, length, height)
            painter.fillRect(area, QBrush(color(theme.bad), Qt.BrushStyle.BDiagPattern))

    def _densities(self) -> None:
        """Paint how many events each part of a lane has, where there is no room for marks."""
        view, picture = self.picture.view, self.picture
        step = max(1, math.ceil(_BUCKET / view.column))
        edges = range(math.floor(picture.first) // step * step, math.floor(picture.last) + 1, step)
        found = [
            (device, edge, bisect_left(rows, edge + step) - bisect_left(rows, edge))
            for device in picture.devices
            for rows in [self._history.lanes[device]]
            for edge in edges
        ]
        most = max((count for _, _, count in found), default=0) or 1
        for device, edge, count in found:
            relation = "" if picture.cone is None else picture.cone.relation(edge, device)
            ink = color(self.theme.device(device), 0.3 if relation == CONCURRENT else 1.0)
            height = max(3.0, view.lane * 0.72) * count / most
            x = view.x(edge - 0.5)
            if count:
                area = QRectF(x, view.y(device) - height / 2, step * view.column, max(1.0, height))
                self.painter.fillRect(area, ink)

    def _names(self, selected_device: int) -> None:
        view, painter, names = self.picture.view, self.painter, self._names_of_lanes
        ground = QRectF(0, view.header, view.gutter, view.height - view.header)
        painter.fillRect(ground, color(self.theme.surface))
        size = max(8.0, min(1.4 * view.line, 0.8 * view.lane))
        painter.setFont(sized(painter.font(), size, bold=True))
        for device in self.picture.devices:
            area = QRectF(4, view.y(device) - size, view.gutter - 12, 2 * size)
            painter.setPen(color(self.theme.device(device)))
            name = names[device] if device < len(names) else str(device)
            painter.drawText(area, _CENTER, name)
            if device == selected_device:
                self._pen(color(self.theme.text), 2.0)
                painter.setBrush(Qt.BrushStyle.NoBrush)
                painter.drawRoundedRect(area.adjusted(0, 0.35 * size, 0, -0.35 * size), 5, 5)

    # -- messages

    def _line(self, line: ArrowLine) -> None:
        fate, current = line.arrow.fate, line.arrow.message == self._current
        wrong = fate not in (RECEIVED, FLYING)
        faint = 0.13 if line.relation == CONCURRENT else 1.0 if current or line.relation else 0.6
        ink = color(self.theme.bad if wrong else self.theme.device(line.arrow.source), faint)
        width = 4.0 if current else 2.6 if line.relation in (PAST, FUTURE, SELECTED) else 1.7
        painter = self.painter
        self._pen(ink, width, _DASHED if fate == FLYING else _SOLID)
        tail, tip = qpoint(line.tail), qpoint(line.tip)
        if line.tail.y == line.tip.y:
            painter.setBrush(Qt.BrushStyle.NoBrush)
            path = QPainterPath(tail)
            path.quadTo(qpoint(line.turn), tip)
            painter.drawPath(path)
        else:
            short = line.tip.towards(line.tail, self._size + 2 * width * self._unit)
            painter.drawLine(tail, qpoint(short if fate == RECEIVED else line.tip))
        size = max(5.0, self._size * 2.2) + 2 * (width - 1.7) * self._unit
        if wrong:
            self._pen(ink, 2.5)
            draw_cross(painter, tip, max(4.0, self._size))
            return
        if fate == FLYING:  # it has not arrived
            self._pen(ink, max(1.5, 0.6 * width))
            painter.setBrush(color(self.theme.surface))
            painter.drawEllipse(tip, 0.45 * size, 0.45 * size)
            return
        turn = line.turn if line.tail.y == line.tip.y else line.tail
        end = line.tip.towards(turn, self._size * 0.9)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(ink)
        painter.drawPolygon(qpolygon(arrow_head(end, turn, size)))

    def _labels(self, device: int) -> None:
        """Write what messages say, on a ground that hides the lines below."""
        painter, size = self.painter, QFontMetricsF(self.small).height()
        for text, box, line in islice(self.picture.labels(device, self._current), _MOST_LABELS):
            area, large = qrect(box), line.arrow.message == self._current
            painter.setFont(sized(self.small, (1.0 if large else 0.78) * size, large))
            painter.fillRect(area.adjusted(1, 1, -1, -1), color(self.theme.surface, 0.85))
            painter.setPen(color(self.theme.device(line.arrow.source)))
            painter.drawText(area.adjusted(-9, 0, 9, 0), _CENTER, text)

    def _cuts(self) -> None:
        """Join the places where devices have recorded their states for a snapshot.

        What lies to the left is before the cut; a message from its right to its left would make it
        inconsistent.
        """
        painter, view, over = self.painter, self.picture.view, 0.42 * self.picture.view.lane
        painter.setFont(self.small)
        for snapshot, found in self._history.cuts.items():
            self._pen(color(self.theme.text), 2.4, Qt.PenStyle.DashDotLine)
            for device, row in found.items():
                x, y = view.x(row), view.y(device)
                below = view.x(found[device + 1]) if device + 1 in found else x
                painter.drawLine(QPointF(x, y - over * (device - 1 not in found)), QPointF(x, y))
                end = y + (view.lane if device + 1 in found else over)
                painter.drawLine(QPointF(x, y), QPointF(below, end))
            top = min(found)
            place = QPointF(view.x(found[top]) + 4, view.y(top) - over + view.line)
            painter.drawText(place, f"snapshot {snapshot}")

    # -- events

    def _mark(self, mark: EventMark) -> None:
        painter, center, size = self.painter, qpoint(mark.center), self._size
        bad = mark.kind in _BAD
        ink = color(self.theme.bad if bad else self.theme.device(mark.device))
        self._pen(ink, 1.6)
        painter.setBrush(ink)
        if mark.kind == "crash":
            self._pen(ink, 3.0)
            draw_cross(painter, center, size * 1.6)
        elif mark.relation in (PAST, FUTURE):
            self._pointer(center, size * 1.4, mark.relation == FUTURE)
        elif mark.relation == CONCURRENT:
            self._pen(color(ink.name(), 0.5), 1.2)
            painter.setBrush(color(self.theme.surface))
            painter.drawEllipse(center, size * 0.8, size * 0.8)
        elif mark.kind in ("ask", "enter", "leave", "cut", "end"):
            painter.drawLine(center - QPointF(0, size * 1.7), center + QPointF(0, size * 1.7))
        elif mark.kind in ("pick", "delay", "duplicate", "corrupt"):
            x, y = QPointF(size, 0), QPointF(0, size)
            painter.drawPolygon(center - y, center + x, center + y, center - x)
        else:
            painter.drawEllipse(center, size, size)
        if mark.relation == SELECTED:
            painter.setBrush(Qt.BrushStyle.NoBrush)
            for name, width in ((self.theme.surface, 5.0), (self.theme.text, 2.4)):
                self._pen(color(name), width)
                painter.drawEllipse(center, size + 5, size + 5)
        if mark.box:
            painter.setFont(self.small)
            painter.fillRect(qrect(mark.box), color(self.theme.surface, 0.7))
            painter.setPen(color(self.theme.text))
            painter.drawText(qrect(mark.box), _LEFT, mark.label)

    def _pointer(self, center: QPointF, size: float, right: bool) -> None:
        way = size if right else -size
        x, y = center.x(), center.y()
        self.painter.drawPolygon(
            QPointF(x + way, y), QPointF(x - way * 0.8, y - size), QPointF(x - way * 0.8, y + size)
        )

    def legend(self, strip: QRectF) -> None:
        """Explain below the diagram how past, future and concurrent events look."""
        painter, x = self.painter, strip.x() + 12
        painter.setFont(self.small)
        for relation, words in _LEGEND.items():
            sign = QPointF(x, strip.center().y())
            self._pen(color(self.theme.text), 1.4)
            painter.setBrush(color(self.theme.text))
            if relation == CONCURRENT:
                painter.setBrush(color(self.theme.surface))
                painter.drawEllipse(sign, 4.2, 4.2)
            else:
                self._pointer(sign, 5.2, relation == FUTURE)
            width = QFontMetricsF(self.small).horizontalAdvance(words)
            painter.drawText(QRectF(x + 10, strip.y(), width + 4, strip.height()), _LEFT, words)
            x += width + 34
