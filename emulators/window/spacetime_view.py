"""View of the space-time diagram: scrolls, zooms, and follows the newest event."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace
from itertools import takewhile
from typing import TYPE_CHECKING, cast

from PyQt6.QtCore import QEvent, QPointF, QRectF, Qt
from PyQt6.QtGui import (
    QFont,
    QFontMetricsF,
    QHelpEvent,
    QKeyEvent,
    QMouseEvent,
    QPainter,
    QPaintEvent,
    QResizeEvent,
    QWheelEvent,
)
from PyQt6.QtWidgets import QAbstractScrollArea, QFrame, QScrollBar, QToolTip, QWidget

from emulators.picture.causes import CausalCone, causal_cone, device_of_step
from emulators.picture.history import EventIndex
from emulators.picture.sentences import words_of
from emulators.picture.shapes import Point, elided
from emulators.window.spacetime_painter import SpaceTimePainter, SpaceTimePicture, Viewport
from emulators.window.theme import as_tooltip, color, sized
from emulators.window.widgets import describe_widget

if TYPE_CHECKING:
    from emulators.picture.description import EventRow
    from emulators.window.session import Session
    from emulators.window.snapshot import Snapshot


_WIDEST, _NARROWEST = 90.0, 0.002
_TALLEST = 9
_LOWEST = 0.7
_USUAL = 28.0
_AFTER = 6
_BEFORE = 6
"""Events before the first difference that a comparison shows."""


CLOCKS = ("none", "lamport", "vector")
MOST_IN_VECTOR = 64
"""With more devices a vector clock says nothing to anybody."""
_DRAG = 5
_ABOUT = "One lane a device, an arrow for each message"


class SpaceTimeView(QAbstractScrollArea):
    """View of the space-time diagram, in which events and devices can be selected; it scrolls and
    zooms over columns of events and lanes of devices.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self.surface = cast("QWidget", self.viewport())
        self._across = cast("QScrollBar", self.horizontalScrollBar())
        self._down = cast("QScrollBar", self.verticalScrollBar())
        self._column = _USUAL
        self.follow = True
        self._cone: CausalCone | None = None
        self._show = "none"
        self._pressed: QPointF | None = None
        self._panned = False
        self.picture: SpaceTimePicture | None = None
        self._compared: list[tuple[str, EventIndex]] = []
        self._compared_at = (0, 0)
        describe_widget(self, "Space-time diagram", _ABOUT)
        self.setWhatsThis(
            "Arrow keys left and right select an event, up and down one on another lane. Control "
            "and the wheel, + and - zoom, 0 shows the whole run; drag to pan."
        )
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setFrameShape(QFrame.Shape.NoFrame)
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.setMinimumSize(160, 120)
        self.surface.setMouseTracking(True)
        self.surface.setAutoFillBackground(False)
        self._across.valueChanged.connect(self._scrolled)
        session.moved.connect(self._on_moved)
        session.compared.connect(self.compare)
        session.selected.connect(self._selected)
        session.device_selected.connect(self._repaint)
        session.theme_changed.connect(lambda theme: self._set_ranges())

    @property
    def _history(self) -> EventIndex:
        return self._session.history

    def _on_moved(self, snapshot: Snapshot) -> None:
        if (snapshot.branch, snapshot.position) != self._compared_at:
            self._compared = []
        self._cone = causal_cone(self._history, self._session.selected_row)
        self._set_ranges()

    def _selected(self, row: int) -> None:
        self._cone = causal_cone(self._history, row)
        if row >= 0:
            self._bring_into_sight(row)
        self.setAccessibleDescription(self.event_text(row) if row >= 0 else _ABOUT)
        self._repaint()

    def set_follow(self, on: bool) -> None:
        """Set whether the view scrolls to each new event."""
        self.follow = on
        if on:
            self._across.setValue(self._across.maximum())

    def view(self, height: int = 0) -> Viewport:
        """Return which part of the diagram is visible, by default in its whole height."""
        metrics = QFontMetricsF(self._small_font())
        line = 1.17 * self._small_font().pixelSize()
        header = line * 1.4
        below = (height or self.surface.height()) - self._below(line)
        count = max(1, len(self._history.lanes))
        lane = min(_TALLEST * line, max(line * _LOWEST, (below - header) / count))
        return Viewport(
            width=self.surface.width(),
            height=max(1.0, below),
            column=self._column * line / 16 / self._session.theme.font_scale,
            lane=lane,
            left=self._across.value(),
            top=self._down.value(),
            gutter=metrics.horizontalAdvance("0" * len(str(count - 1))) + 2.2 * line,
            header=header,
            line=line,
        )

    def _below(self, line: float) -> float:
        """Return the height that is kept free below the diagram, for a legend."""
        return 4.0 if self._session.selected_row < 0 else 1.7 * line

    def _set_ranges(self) -> None:
        view = self.view()
        width = (len(self._history) + _AFTER) * view.column + view.gutter
        height = view.header + len(self._history.lanes) * view.lane
        follow = self.follow
        for bar, size, page in (
            (self._across, width, view.width),
            (self._down, height, view.height),
        ):
            bar.setRange(0, max(0, round(size - page)))
            bar.setPageStep(max(1, round(page)))
            bar.setSingleStep(max(1, round(view.lane)))
        self.set_follow(follow)
        self._repaint()

    def _scrolled(self, value: int) -> None:
        """Stop following the newest event when the user scrolls away from it."""
        self.follow = value >= self._across.maximum() - 2

    def _bring_into_sight(self, row: int) -> None:
        view = self.view()
        x = view.x(row)
        if not view.gutter + view.column / 2 <= x <= view.width - view.column / 2:
            middle = (view.gutter + view.width) / 2
            self._across.setValue(round(view.left + x - middle))
        device = device_of_step(self._history, row)
        if device is not None:
            self._bring_lane_into_sight(view, device)

    def _bring_lane_into_sight(self, view: Viewport, device: int) -> None:
        y = view.y(device)
        if not view.header + view.lane / 2 - 1 <= y <= view.height - view.lane / 2 + 1:
            bar = self._down
            bar.setValue(round(view.top + y - (view.header + view.height) / 2))

    # -- zooming

    def zoom(self, factor: float, x: float | None = None) -> None:
        """Change the width of the columns; the position `x` stays where it is."""
        view = self.view()
        if x is None:
            x = view.width if self.follow else (view.gutter + view.width) / 2
        row = view.row(x)
        self._set_column(self._column * factor)
        self._across.setValue(round((row + 0.5) * self.view().column + view.gutter - x))

    def show_all(self) -> None:
        """Zoom out until the whole run is visible, or back to the usual size."""
        view = self.view()
        whole = (
            (view.width - view.gutter) / (len(self._history) + _AFTER) * self._column / view.column
        )
        if math.isclose(self._column, min(_WIDEST, max(_NARROWEST, whole))):
            self._set_column(_USUAL)
            self.set_follow(True)
            return
        self._set_column(whole)

    def _set_column(self, width: float) -> None:
        self._column = min(_WIDEST, max(_NARROWEST, width))
        self._set_ranges()

    # -- what Qt asks

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Adapt the height of the lanes to the new size."""
        super().resizeEvent(event)
        self._set_ranges()

    def scrollContentsBy(self, dx: int, dy: int) -> None:  # noqa: N802
        """Repaint the diagram after scrolling."""
        self._repaint()

    def _repaint(self, _: int = 0) -> None:
        self.surface.update()

    # -- what is shown

    def show_clocks(self, kind: str) -> None:
        """Choose the logical clocks to show: ``none``, ``lamport`` or ``vector``."""
        if kind not in CLOCKS:
            raise ValueError(f"there are no {kind!r} clocks; there are {', '.join(CLOCKS)}")
        self._show = kind
        self._repaint()

    # -- painting

    def _clock(self, row: int) -> str:
        clock = self._history.clock(self._show, row)
        if self._show == "vector" and clock:
            return " ".join(str(clock.get(device, 0)) for device in range(len(self._history.lanes)))
        return str(clock or "")

    def _small_font(self) -> QFont:
        font = self.font()
        return sized(
            font, 1.25 * max(font.pixelSize(), font.pointSizeF() * self.logicalDpiY() / 72)
        )

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the visible part of the diagram."""
        with QPainter(self.surface) as painter:
            if self._compared:
                self._paint_branches(painter)
                return
            self._paint_run(painter)

    def _paint_run(self, painter: QPainter) -> None:
        session, view, cone = self._session, self.view(), self._cone
        few = self._show == "lamport" or len(self._history.lanes) <= MOST_IN_VECTOR
        self.picture = SpaceTimePicture(
            self._history,
            view,
            QFontMetricsF(self._small_font()).horizontalAdvance,
            cone,
            session.selected_row,
            self._clock if few and self._show != "none" else lambda row: "",
        )
        painter.setFont(self.font())
        painter.fillRect(self.surface.rect(), color(session.theme.surface))
        last, snapshot = session.last_message, session.snapshot
        names = [] if snapshot is None else [device.label for device in snapshot.devices]
        current = 0 if last is None else last.message
        made = SpaceTimePainter(
            painter, self.picture, session.theme, self._small_font(), current, names
        )
        made.paint(session.selected_device)
        if cone is not None:
            made.legend(QRectF(self.surface.rect()).adjusted(0, view.height, 0, 0))

    # -- two branches

    @property
    def is_comparing(self) -> bool:
        """Whether two branches are shown in place of the run."""
        return bool(self._compared)

    def compare(self, found: tuple[str, str, Sequence[EventRow], Sequence[EventRow]]) -> None:
        """Show two branches, one over the other, until the run moves on."""
        one, other, left, right = found
        snapshot = self._session.snapshot
        assert snapshot is not None
        self._compared_at = snapshot.branch, snapshot.position
        self._compared = []
        for name, rows in ((one, left), (other, right)):
            history = EventIndex(len(snapshot.devices))
            history.extend(rows)
            self._compared.append((name, history))
        self._repaint()

    def _paint_branches(self, painter: QPainter) -> None:
        """Paint the diagrams of two compared branches, from shortly before they differ."""
        theme, height = self._session.theme, self.surface.height() // 2
        (_, one), (_, other) = self._compared
        pairs = zip(one.rows, other.rows, strict=False)
        same = sum(1 for _ in takewhile(lambda pair: pair[0] == pair[1], pairs))
        painter.setFont(self.font())
        painter.fillRect(self.surface.rect(), color(theme.surface))
        font, view = self._small_font(), self.view(height)
        title, column = 1.4 * view.line, _USUAL * view.column / self._column
        lane = (view.height - view.header - title) / max(1, len(one.lanes))
        left = max(0.0, (same - _BEFORE) * column)
        view = replace(view, height=view.height - title, lane=lane, column=column, left=left, top=0)
        for name, history in self._compared:
            first = words_of(history.rows[same]) if same < len(history) else "ends here"
            painter.fillRect(QRectF(0, 0, view.width, title), color(theme.line))
            painter.setPen(color(theme.text))
            painter.setFont(sized(font, font.pixelSize(), bold=True))
            text = elided(
                f"{name}: {first}",
                view.width - 20,
                painter.fontMetrics().horizontalAdvance,
            )
            painter.drawText(QPointF(10, view.line), text)
            painter.translate(0, title)
            picture = SpaceTimePicture(history, view, QFontMetricsF(font).horizontalAdvance)
            SpaceTimePainter(painter, picture, theme, font).paint()
            painter.translate(0, height - title)

    # -- words

    def event_text(self, row: int) -> str:
        """Return an event as text, with its time and logical clocks."""
        event: EventRow = self._history.rows[row]
        text = f"{words_of(event)}, {event.time / 1_000_000:.3f} s"
        if device_of_step(self._history, row) is not None:
            text += f"\nLamport clock {self._history.clock('lamport', row)}"
        return text

    def tip_at(self, place: QPointF) -> str:
        """Return the text of the tooltip at a position."""
        point = Point(place.x(), place.y())
        if self.picture is None:
            return ""
        line, row = self.picture.line_at(point), self.picture.event_at(point)
        if row is None:
            return ""
        text = self.event_text(row)
        if line is not None and line.arrow.fate != "received":
            text += {
                "flying": "\non its way",
                "lost": "\nlost",
                "nobody": "\naddressed to nobody",
            }[line.arrow.fate]
        return text

    # -- hands

    def viewportEvent(self, event: QEvent | None) -> bool:  # noqa: N802
        """Show a tooltip."""
        if isinstance(event, QHelpEvent) and event.type() == QEvent.Type.ToolTip:
            QToolTip.showText(
                event.globalPos(), as_tooltip(self.tip_at(QPointF(event.pos()))), self
            )
            return True
        return super().viewportEvent(event)

    def mousePressEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Begin to drag the diagram, or select a device by its name."""
        if event is None or event.button() != Qt.MouseButton.LeftButton:
            return
        view = self.view()
        self._pressed, self._panned = event.position(), False
        device = view.device(event.position().y())
        if event.position().x() < view.gutter and 0 <= device < len(self._history.lanes):
            self._session.select_device(device)

    def mouseMoveEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Scroll the diagram while it is dragged."""
        if event is None or self._pressed is None:
            return
        moved = event.position() - self._pressed
        if self._panned or moved.manhattanLength() >= _DRAG:
            self._panned = True
            self._pressed = event.position()
            for bar, distance in ((self._across, moved.x()), (self._down, moved.y())):
                bar.setValue(bar.value() - round(distance))

    def mouseReleaseEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Select the event that was clicked."""
        if event is None or self._pressed is None:
            return
        inside = event.position().x() >= self.view().gutter
        if not self._panned and inside and self.picture is not None:
            row = self.picture.event_at(Point(event.position().x(), event.position().y()))
            self._session.select(-1 if row is None else row)
        self._pressed = None

    def mouseDoubleClickEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Move the run to the event that was clicked."""
        if event is not None and self.picture is not None:
            row = self.picture.event_at(Point(event.position().x(), event.position().y()))
            if row is not None:
                self._session.go_to_event(row)

    def wheelEvent(self, event: QWheelEvent | None) -> None:  # noqa: N802
        """Zoom if Control is pressed, else scroll."""
        if event is None:
            return
        turned = event.angleDelta()
        if event.modifiers() & Qt.KeyboardModifier.ControlModifier:
            self.zoom(1.0015 ** turned.y(), event.position().x())
        else:
            bar = self._across
            other = self._down
            if event.modifiers() & Qt.KeyboardModifier.ShiftModifier or other.maximum():
                other.setValue(other.value() - turned.y())
                bar.setValue(bar.value() - turned.x())
            else:
                bar.setValue(bar.value() - turned.y() - turned.x())
        event.accept()

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Select with the arrow keys, zoom with + and -, show the whole run with 0."""
        if event is None:
            return
        key = event.key()
        bar = self._across
        if key in (Qt.Key.Key_Left, Qt.Key.Key_Right):
            self._select_next(1 if key == Qt.Key.Key_Right else -1)
        elif key in (Qt.Key.Key_Up, Qt.Key.Key_Down):
            self._select_lane(1 if key == Qt.Key.Key_Down else -1)
        elif key in (Qt.Key.Key_Plus, Qt.Key.Key_Equal, Qt.Key.Key_Minus):
            self.zoom(0.8 if key == Qt.Key.Key_Minus else 1.25)
        elif key == Qt.Key.Key_0:
            self.show_all()
        elif key in (Qt.Key.Key_PageUp, Qt.Key.Key_PageDown):
            page = bar.pageStep() * 0.8
            bar.setValue(round(bar.value() + (page if key == Qt.Key.Key_PageDown else -page)))
        elif key in (Qt.Key.Key_Home, Qt.Key.Key_End):
            bar.setValue(bar.minimum() if key == Qt.Key.Key_Home else bar.maximum())
        else:
            event.ignore()

    def _select_next(self, step: int) -> None:
        """Select the next or previous event in the diagram."""
        count = len(self._history)
        row = self._session.selected_row
        row = row + step if row >= 0 else (count - 1 if step < 0 else 0)
        while 0 <= row < count and self._history.rows[row].kind in ("round", "swap"):
            row += step
        if 0 <= row < count:
            self._session.select(row)

    def _select_lane(self, step: int) -> None:
        """Select the event of the next device that is closest in time."""
        lanes = self._history.lanes
        row = self._session.selected_row
        here = device_of_step(self._history, row) if row >= 0 else None
        device = (-1 if step > 0 else len(lanes)) if here is None else here
        device += step
        while 0 <= device < len(lanes):
            rows = lanes[device]
            if rows:
                self._session.select(min(rows, key=lambda at: abs(at - max(row, 0))))
                return
            device += step
