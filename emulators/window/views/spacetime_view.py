"""View of the space-time diagram: scrolls, zooms, and follows the newest event."""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from itertools import takewhile
from typing import TYPE_CHECKING, cast

from PyQt6.QtCore import QEvent, QPointF, Qt, QTimer
from PyQt6.QtGui import (
    QContextMenuEvent,
    QHelpEvent,
    QKeyEvent,
    QMouseEvent,
    QPainter,
    QPaintEvent,
    QResizeEvent,
    QWheelEvent,
)
from PyQt6.QtWidgets import QAbstractScrollArea, QApplication, QFrame, QScrollBar, QToolTip, QWidget

from emulators.visualization.causes import device_of_step, relation_to
from emulators.visualization.description import EventRow, Step
from emulators.visualization.diagram.background import strip
from emulators.visualization.diagram.grid import AFTER, COLUMN, Grid, Viewport, focus_of, grid_of
from emulators.visualization.diagram.labels import wrapped
from emulators.visualization.diagram.layout import Choices, Diagram
from emulators.visualization.history import FLYING, LOST, NOBODY, EventIndex
from emulators.visualization.network.layout import em_of
from emulators.visualization.sentences import names_of, words_of
from emulators.visualization.shapes import Point
from emulators.window.views.device_menu import device_menu
from emulators.window.widgets.basic import describe_widget, open_menu
from emulators.window.widgets.painting import paint
from emulators.window.widgets.theme import LEAST_TYPE, as_tooltip, color

if TYPE_CHECKING:
    from emulators.window.model.session import Session
    from emulators.window.model.snapshot import Snapshot

_WIDEST, _NARROWEST = 6.0, 0.0001
_BEFORE = 6
"""Events before the first difference that a comparison shows."""
_TITLE = 1.7
_LEAST_WIDTH = 29.0
"""The width, in sizes of the letters, that has room for some events."""
_FATES = {FLYING: "\nin transit", LOST: "\nlost", NOBODY: "\naddressed to nobody"}
CLOCKS = ("none", "lamport", "vector")
MOST_IN_VECTOR = 64
"""With more devices a vector clock says nothing to anybody."""
_DRAG = 5
_ABOUT = "A lane for each device, an arrow for each message"


class SpaceTimeView(QAbstractScrollArea):
    """View of the space-time diagram, in which events and devices can be selected; it scrolls and
    zooms over the columns of events.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self.surface = cast("QWidget", self.viewport())
        self._across = cast("QScrollBar", self.horizontalScrollBar())
        self._column = COLUMN
        self._is_unfolded = False
        self._lane_ys: Mapping[int, float] | None = None
        self.follow = True
        self._relation: Callable[[int], str] | None = None
        self._show = "none"
        self._pressed: QPointF | None = None
        self._panned = False
        self._clicked = 0
        self._single_click = QTimer(self)
        self._single_click.setSingleShot(True)
        self._single_click.timeout.connect(lambda: session.ask(self._clicked))
        self.picture: Diagram | None = None
        self._compared: list[tuple[str, EventIndex]] = []
        self._compared_at = (0, 0)
        describe_widget(self, "Space-time diagram", _ABOUT)
        self.setWhatsThis(
            "The left and right arrow keys select an event; up and down move to another lane. Zoom "
            "with + and -, or with Ctrl and the mouse wheel. Press 0 to unfold a failure and show "
            "the whole run. Drag to pan."
        )
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setVerticalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setFrameShape(QFrame.Shape.NoFrame)
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.setMinimumSize(160, 120)
        self.surface.setMouseTracking(True)
        self.surface.setAutoFillBackground(False)
        self._across.valueChanged.connect(self._scrolled)
        session.moved.connect(self._on_moved)
        session.compared.connect(self.compare)
        session.selected.connect(self._selected)
        session.device_selected.connect(lambda device: self._set_range())
        session.filter_changed.connect(lambda stops: self._repaint())
        session.theme_changed.connect(lambda theme: self._set_range())

    @property
    def _history(self) -> EventIndex:
        return self._session.history

    @property
    def _step(self) -> Step:
        snapshot = self._session.snapshot
        return Step(0, 0) if snapshot is None else snapshot.step

    @property
    def em(self) -> float:
        """The size of the letters in pixels. A narrow diagram keeps the usual ones in a hall."""
        wanted = LEAST_TYPE * self._session.theme.font_scale
        least = max(LEAST_TYPE, min(wanted, self.surface.width() / _LEAST_WIDTH))
        return em_of(self.surface.width(), self.surface.height(), least)

    def _on_moved(self, snapshot: Snapshot) -> None:
        if (snapshot.branch, snapshot.position) != self._compared_at:
            self._compared = []
        if self._is_unfolded and not focus_of(snapshot.step):
            self._is_unfolded, self.follow = False, True
        self._relation = relation_to(self._history, self._session.selected_row)
        self._set_range()

    def _selected(self, row: int) -> None:
        self._relation = relation_to(self._history, row)
        if row >= 0 and not (self.grid().is_fitted and self.grid().has(row)):
            self._is_unfolded = bool(focus_of(self._step))
            self._set_range()
            self._bring_into_sight(row)
        self.setAccessibleDescription(self.event_text(row) if row >= 0 else _ABOUT)
        self._repaint()

    def set_follow(self, on: bool) -> None:
        """Set whether the view scrolls to each new event."""
        self.follow = on
        if on:
            self._across.setValue(self._across.maximum())

    def align_lanes(self, ys: Mapping[int, float] | None) -> None:
        """Put each device's lane at a height in pixels of `surface`, and leave out the names.

        With None, or if a device has no height, the diagram spreads and names its lanes itself.
        """
        if ys != self._lane_ys:
            self._lane_ys = None if ys is None else dict(ys)
            self._set_range()

    def grid(self) -> Grid:
        """Return which part of the diagram is visible."""
        em, device = self.em, self._session.selected_device
        size = self.surface.width() / em, self.surface.height() / em
        first = self._across.value() / em / self._column
        lane_ys = {lane: y / em for lane, y in (self._lane_ys or {}).items()}
        viewport = Viewport(*size, first, self._column, self._is_unfolded, lane_ys)
        return grid_of(self._history, self._step, viewport, device, self._relation is not None)

    def _set_range(self) -> None:
        grid, follow, bar = self.grid(), self.follow, self._across
        hidden = grid.left + len(self._history) * self._column + AFTER - grid.width
        bar.setRange(0, max(0, round(self.em * hidden)))
        bar.setPageStep(max(1, self.surface.width()))
        self.set_follow(follow)
        self._repaint()

    def _scrolled(self, value: int) -> None:
        """Stop following the newest event when the user scrolls away from it."""
        self.follow = value >= self._across.maximum() - 2

    def _scroll(self, pixels: float) -> None:
        if not self.grid().is_fitted:
            self._across.setValue(self._across.value() + round(pixels))

    def _bring_into_sight(self, row: int) -> None:
        grid = self.grid()
        if not grid.left + grid.column / 2 <= grid.x(row) <= grid.width - grid.column / 2:
            self._scroll(self.em * (grid.x(row) - (grid.left + grid.width) / 2))

    # -- zooming

    def zoom(self, factor: float, x: float | None = None) -> None:
        """Change the width of the columns; the pixel `x` stays where it is."""
        if self.grid().is_fitted:
            self._toggle_fold()
        grid = self.grid()
        middle = grid.width - AFTER if self.follow else (grid.left + grid.width) / 2
        place = middle if x is None else x / self.em
        row = grid.row(place)
        self._set_column(self._column * factor)
        self._scroll(self.em * (self.grid().x(row) - place))

    def show_all(self) -> None:
        """Unfold a failure; else zoom out until the whole run is visible, or go back from there."""
        grid = self.grid()
        whole = (grid.width - grid.left - AFTER) / max(1, len(self._history))
        if grid.is_fitted:
            self._toggle_fold()
        elif math.isclose(self._column, min(_WIDEST, max(_NARROWEST, whole))):
            self._is_unfolded, self.follow = False, True
            self._set_column(COLUMN)
        else:
            self._set_column(whole)

    def _toggle_fold(self) -> None:
        """Go from the focus of a failure to the whole diagram at that place, or back."""
        if focus := focus_of(self._step):
            self._is_unfolded, self.follow = not self._is_unfolded, True
            self._set_range()
            self._bring_into_sight(max(focus.rows))

    def _set_column(self, width: float) -> None:
        self._column = min(_WIDEST, max(_NARROWEST, width))
        self._set_range()

    # -- what Qt asks

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Adapt the height of the lanes to the new size."""
        super().resizeEvent(event)
        self._set_range()

    def scrollContentsBy(self, dx: int, dy: int) -> None:  # noqa: N802
        """Repaint the diagram after scrolling."""
        self._repaint()

    def _repaint(self) -> None:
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

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the visible part of the diagram."""
        with QPainter(self.surface) as painter:
            painter.fillRect(self.surface.rect(), color(self._session.theme.surface))
            if self._compared:
                self._paint_branches(painter)
            else:
                self._paint_run(painter)

    def _paint_run(self, painter: QPainter) -> None:
        session = self._session
        is_short = self._show == "lamport" or len(self._history.lanes) <= MOST_IN_VECTOR
        choices = Choices(
            session.selected_device,
            session.selected_row,
            session.step_filter.broadcasts,
            self._relation,
            self._clock if is_short and self._show != "none" else None,
        )
        self.picture = Diagram(self._history, self._step, self.grid(), choices)
        paint(painter, self.picture.shapes, session.theme, self.font(), self.em)

    # -- two branches

    @property
    def is_comparing(self) -> bool:
        """Whether two branches are shown in place of the run."""
        return bool(self._compared)

    def compare(self, found: tuple[str, str, Sequence[EventRow], Sequence[EventRow]]) -> None:
        """Show two branches, one over the other, until the run moves on."""
        upper, lower, upper_rows, lower_rows = found
        snapshot = self._session.snapshot
        assert snapshot is not None
        self._compared_at = snapshot.branch, snapshot.position
        self._compared = []
        for name, rows in ((upper, upper_rows), (lower, lower_rows)):
            history = EventIndex(len(snapshot.devices))
            history.extend(rows)
            self._compared.append((name, history))
        self._repaint()

    def _paint_branches(self, painter: QPainter) -> None:
        """Paint the diagrams of two compared branches, from shortly before they differ."""
        theme, em = self._session.theme, self.em
        width, height = self.surface.width() / em, self.surface.height() / em / 2
        pairs = zip(*(history.rows for _, history in self._compared), strict=False)
        same = sum(1 for _ in takewhile(lambda pair: pair[0] == pair[1], pairs))
        viewport = Viewport(width, height - _TITLE, max(0, same - _BEFORE))
        self.picture = None
        for name, history in self._compared:
            first = words_of(history.rows[same]) if same < len(history) else "ends here"
            title = strip(wrapped(f"{name}: {first}", width - 2, 1), 0.1, width)
            paint(painter, title, theme, self.font(), em)
            painter.translate(0, _TITLE * em)
            step = Step(0, len(history), min(same, len(history) - 1), devices=self._step.devices)
            grid = grid_of(history, step, viewport, -1, has_cone=False)
            paint(painter, Diagram(history, step, grid, Choices()).shapes, theme, self.font(), em)
            painter.translate(0, viewport.height * em)

    # -- words

    def event_text(self, row: int) -> str:
        """Return an event as text, with its time and logical clocks."""
        event = self._history.rows[row]
        text = f"{words_of(event, names_of(self._step.devices))}, {event.time / 1_000_000:.3f} s"
        if device_of_step(self._history, row) is not None:
            text += f"\nLamport clock {self._history.clock('lamport', row)}"
        return text

    def tip_at(self, place: QPointF) -> str:
        """Return the text of the tooltip at a position."""
        row, asks = self._row_at(place), "\nClick to ask why" * bool(self._message_at(place))
        if row is None or self.picture is None:
            return asks.strip()
        line = self.picture.line_at(self._point(place))
        is_own = line is not None and line.arrow.start == row
        return self.event_text(row) + (_FATES.get(line.fate, "") if line and is_own else "") + asks

    def _point(self, place: QPointF) -> Point:
        return Point(place.x() / self.em, place.y() / self.em)

    def _row_at(self, place: QPointF) -> int | None:
        row = None if self.picture is None else self.picture.row_at(self._point(place))
        return row if row is not None and row < len(self._history) else None

    def _message_at(self, place: QPointF) -> int:
        """Return the number of the message about which a click asks why, or 0."""
        picture = self.picture if self._session.story is None else None
        return 0 if picture is None else picture.message_at(self._point(place))

    # -- hands

    def viewportEvent(self, event: QEvent | None) -> bool:  # noqa: N802
        """Show a tooltip."""
        if isinstance(event, QHelpEvent) and event.type() == QEvent.Type.ToolTip:
            QToolTip.showText(
                event.globalPos(), as_tooltip(self.tip_at(QPointF(event.pos()))), self
            )
            return True
        return super().viewportEvent(event)

    def contextMenuEvent(self, event: QContextMenuEvent | None) -> None:  # noqa: N802
        """Open the menu of the device of the lane under the mouse, or of the selected one."""
        if event is None or self._compared:
            return
        index = self._session.selected_device
        if event.reason() != QContextMenuEvent.Reason.Keyboard:
            index = self.grid().device(self._point(QPointF(event.pos())).y)
        if device := self._session.device(index):
            open_menu(device_menu(self._session, device, self), event.globalPos())

    def mousePressEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Begin to drag the diagram, select a device by its name, or fold or unfold a failure."""
        if event is None or event.button() != Qt.MouseButton.LeftButton:
            return
        grid, (x, y) = self.grid(), self._point(event.position())
        if y > grid.bottom:
            self._toggle_fold()
        elif x >= grid.left:
            self._pressed, self._panned = event.position(), False
        elif grid.device(y) >= 0:
            self._session.select_device(grid.device(y))

    def mouseMoveEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Scroll the diagram while it is dragged; else show where a click asks why."""
        if event is None:
            return
        if self._pressed is None:
            hand = self._message_at(event.position())
            shape = Qt.CursorShape.PointingHandCursor if hand else Qt.CursorShape.ArrowCursor
            self.surface.setCursor(shape)
            return
        moved = event.position() - self._pressed
        if self._panned or moved.manhattanLength() >= _DRAG:
            self._panned = True
            self._pressed = event.position()
            self._scroll(-moved.x())

    def mouseReleaseEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Select the event that was clicked. At a message ask why, unless a second click comes."""
        if event is None or self._pressed is None:
            return
        if not self._panned:
            row, self._clicked = self._row_at(event.position()), self._message_at(event.position())
            self._single_click.stop()
            if self._clicked:
                self._single_click.start(QApplication.doubleClickInterval())
            self._session.select(-1 if row is None else row)
        self._pressed = None

    def mouseDoubleClickEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Move the run to the event that was clicked."""
        self._single_click.stop()
        if self._session.selected_row >= 0 and self._clicked:  # the first click has moved the lanes
            self._session.go_to_event(self._session.selected_row)
        elif event is not None and (row := self._row_at(event.position())) is not None:
            self._session.go_to_event(row)

    def wheelEvent(self, event: QWheelEvent | None) -> None:  # noqa: N802
        """Zoom if Control is pressed, else scroll."""
        if event is None:
            return
        turned = event.angleDelta()
        if event.modifiers() & Qt.KeyboardModifier.ControlModifier:
            self.zoom(1.0015 ** turned.y(), event.position().x())
        else:
            self._scroll(-turned.y() - turned.x())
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
            self._scroll(bar.pageStep() * (0.8 if key == Qt.Key.Key_PageDown else -0.8))
        elif key in (Qt.Key.Key_Home, Qt.Key.Key_End):
            self._scroll(bar.maximum() * (-1 if key == Qt.Key.Key_Home else 1))
        else:
            event.ignore()

    def _select_next(self, step: int) -> None:
        """Select the next or previous event in the diagram."""
        grid, here = self.grid(), self._session.selected_row
        rows = grid.rows if grid.is_fitted else range(len(self._history))
        for row in rows[::step]:
            is_beyond = here < 0 or (row - here) * step > 0
            if is_beyond and self._history.rows[row].kind not in ("round", "swap"):
                self._session.select(row)
                return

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
