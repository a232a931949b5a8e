"""View of the space-time diagram: what the mouse and the keys do in it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from PyQt6.QtCore import QEvent, QPoint, QPointF, Qt, QTimer
from PyQt6.QtGui import (
    QContextMenuEvent,
    QHelpEvent,
    QKeyEvent,
    QMouseEvent,
    QWheelEvent,
)
from PyQt6.QtWidgets import QApplication, QToolTip, QWidget

from emulators.visualization.causes import find_acting_device
from emulators.visualization.history import IN_TRANSIT, LOST, UNDELIVERABLE
from emulators.visualization.shapes import Box, Point
from emulators.window.views.device_menu import build_device_menu
from emulators.window.views.message_menu import build_message_menu
from emulators.window.views.spacetime_canvas import CLOCKS, SpaceTimeCanvas
from emulators.window.widgets.basic import open_menu
from emulators.window.widgets.theme import as_tooltip

if TYPE_CHECKING:
    from emulators.window.model.session import Session
    from emulators.window.model.snapshot import MessageInTransit

__all__ = ["CLOCKS", "SpaceTimeView"]

_FATES = {IN_TRANSIT: "in transit", LOST: "lost", UNDELIVERABLE: "addressed to nobody"}
_DRAG = 5


class SpaceTimeView(SpaceTimeCanvas):
    """The space-time diagram, in which events, messages and devices can be selected."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(session, parent)
        self._pressed: QPointF | None = None
        self._panned = False
        self._clicked = 0
        self._single_click = QTimer(self)
        self._single_click.setSingleShot(True)
        self._single_click.timeout.connect(lambda: session.ask(self._clicked))
        self.setWhatsThis(
            "The left and right arrow keys select an event; up and down move to another lane. "
            "Shift+Return goes to the selected event. Click a point again for the next event that "
            "shares it. Zoom with + and -, or with Ctrl and the mouse wheel. Press 0 to unfold a "
            "failure and show the whole run. Drag to pan."
        )
        self.surface.setMouseTracking(True)

    def tip_at(self, place: QPointF) -> str:
        """Return the text of the tooltip at a position."""
        rows = self._rows_at(place)
        lines = [self.event_text(self._chosen_of(rows))] if rows else []
        if len(rows) > 1:
            lines.append(f"One of {len(rows)} events here; each click selects the next")
        line = None if self.picture is None else self.picture.find_line_at(self._point(place))
        if line is not None and rows == [line.arrow.start] and line.fate in _FATES:
            lines.append(_FATES[line.fate])
        if self._in_transit_at(place):
            lines.append("Click to deliver it, or to do something else to it")
        elif self._message_at(place):
            lines.append("Click to ask why")
        return "\n".join(lines)

    def _point(self, place: QPointF) -> Point:
        return Point(place.x() / self.em, place.y() / self.em)

    def _rows_at(self, place: QPointF) -> list[int]:
        rows = [] if self.picture is None else self.picture.find_rows_at(self._point(place))
        return [row for row in rows if row < len(self._history)]

    def _chosen_of(self, rows: Sequence[int]) -> int:
        """Return the selected one of the events at a point, or else the first."""
        selected = self._session.selected_row
        return selected if selected in rows else rows[0]

    def _in_transit_at(self, place: QPointF) -> list[MessageInTransit]:
        """Return the messages in transit whose heads are at a position."""
        serials = (
            []
            if self.picture is None
            else self.picture.find_messages_in_transit_at(self._point(place))
        )
        return self._in_transit(serials)

    def _in_transit(self, serials: Sequence[int]) -> list[MessageInTransit]:
        """Return those of some messages to which the user can still do something."""
        if self._session.story is not None or not serials:
            return []
        return [message for message in self._session.waiting if message.serial in serials]

    def _message_at(self, place: QPointF) -> int:
        """Return the number of the message about which a click asks why, or 0."""
        picture = self.picture if self._session.story is None else None
        return 0 if picture is None else picture.find_message_at(self._point(place))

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
        """Open the menu of a message in transit or of a device: under the mouse, or as selected."""
        if event is None or self.is_comparing:
            return
        session = self._session
        place = QPointF(event.pos())
        if event.reason() == QContextMenuEvent.Reason.Keyboard:
            index = session.selected_device
            messages = self._in_transit([session.selected_message])
        else:
            index = self.grid().y_to_device(self._point(place).y)
            messages = self._in_transit_at(place) or self._in_transit([self._message_at(place)])
        if messages:
            self._open_message_menu(messages, event.globalPos())
        elif device := session.get_device(index):
            open_menu(build_device_menu(session, device, self), event.globalPos())

    def _open_message_menu(self, messages: Sequence[MessageInTransit], at: QPoint) -> None:
        if len(messages) == 1:
            self._session.select_message(messages[0].serial)
        open_menu(build_message_menu(self._session, messages, self), at)

    def mousePressEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Begin to drag the diagram, select a device by its name, or fold or unfold a failure."""
        if event is None or event.button() != Qt.MouseButton.LeftButton:
            return
        grid = self.grid()
        (x, y) = self._point(event.position())
        if grid.strip and Box(x, y, 0, 0).is_inside(grid.strip_box.inflate(0.3)):
            self._toggle_fold()
        elif x >= grid.left:
            self._pressed = event.position()
            self._panned = False
        elif grid.y_to_device(y) >= 0:
            self._session.select_device(grid.y_to_device(y))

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
        """Select the event that was clicked, or open the menu of a message in transit."""
        if event is None or self._pressed is None:
            return
        self._pressed = None
        self._single_click.stop()
        if self._panned:
            return
        if messages := self._in_transit_at(event.position()):
            self._open_message_menu(messages, event.globalPosition().toPoint())
        else:
            self._click(event.position())

    def _click(self, place: QPointF) -> None:
        """Select the next event at a position. At a message ask why, unless a click follows."""
        rows = self._rows_at(place)
        selected = self._session.selected_row
        self._clicked = self._message_at(place)
        if self._clicked:
            self._single_click.start(QApplication.doubleClickInterval())
        if selected in rows:
            self._session.select(rows[(rows.index(selected) + 1) % len(rows)])
        else:
            self._session.select(rows[0] if rows else -1)

    def mouseDoubleClickEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Move the run to the event that was clicked."""
        self._single_click.stop()
        if (
            self._session.selected_row >= 0 and self._clicked
        ):  # Selecting may unfold a crowd's lane.
            self._session.go_to_event(self._session.selected_row)
        elif event is not None and (rows := self._rows_at(event.position())):
            self._session.go_to_event(self._chosen_of(rows))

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
        is_shifted = event.modifiers() & Qt.KeyboardModifier.ShiftModifier
        if key == Qt.Key.Key_Return and is_shifted and self._session.selected_row >= 0:
            self._session.go_to_event(self._session.selected_row)
        elif key in (Qt.Key.Key_Left, Qt.Key.Key_Right):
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
        grid = self.grid()
        here = self._session.selected_row
        rows = grid.axis.rows if grid.is_fitted else range(len(self._history))
        for row in rows[::step]:
            is_beyond = here < 0 or (row - here) * step > 0
            if is_beyond and self._history.rows[row].kind not in ("round", "swap"):
                self._session.select(row)
                return

    def _select_lane(self, step: int) -> None:
        """Select the event of the next device that is closest to the selected one."""
        lanes = self._history.lanes
        row = self._session.selected_row
        here = find_acting_device(self._history, row) if row >= 0 else None
        device = (-1 if step > 0 else len(lanes)) if here is None else here
        positions = self._history.columns.positions
        position = positions[row] if row >= 0 else self.grid().axis.first_column
        device += step
        while 0 <= device < len(lanes):
            rows = lanes[device]
            if rows:
                self._session.select(min(rows, key=lambda at: abs(positions[at] - position)))
                return
            device += step
