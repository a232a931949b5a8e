"""The view of the space-time diagram: what the mouse and the keys do in it."""

from __future__ import annotations

from collections.abc import Sequence

from PyQt6.QtCore import QEvent, QPoint, QPointF, Qt
from PyQt6.QtGui import QContextMenuEvent, QHelpEvent, QKeyEvent, QMouseEvent, QWheelEvent
from PyQt6.QtWidgets import QApplication, QToolTip, QWidget

from emulators.ui.window.model.session import NO_MESSAGE, NO_SELECTION, Session
from emulators.ui.window.model.snapshot import MessageInTransit
from emulators.ui.window.views.context_menus import build_device_menu, build_message_menu
from emulators.ui.window.views.input_events import (
    HORIZONTAL_DIRECTIONS,
    KEY_ZOOM_FACTORS,
    VERTICAL_DIRECTIONS,
    compute_wheel_zoom,
    is_control_held,
    is_shift_held,
)
from emulators.ui.window.views.spacetime_canvas import SpaceTimeCanvas
from emulators.ui.window.widgets.keyboard import CONTROL_KEY_NAME, find_jump_direction
from emulators.ui.window.widgets.labels import to_tooltip_html
from emulators.ui.window.widgets.qt_helpers import create_delayed_call, open_menu
from emulators.views.visualization.causes import find_acting_device
from emulators.views.visualization.description import NOBODY
from emulators.views.visualization.history import IN_TRANSIT, LOST, UNDELIVERABLE
from emulators.views.visualization.shapes import Point

_FATE_TEXTS = {IN_TRANSIT: "in transit", LOST: "lost", UNDELIVERABLE: "addressed to nobody"}
_UNSELECTABLE_EVENT_KINDS = ("round", "swap")
_MIN_DRAG_PIXELS = 5
_STRIP_CLICK_MARGIN_IN_EM = 0.3
_PAGES_PER_KEY = {Qt.Key.Key_PageUp.value: -0.8, Qt.Key.Key_PageDown.value: 0.8}
"""A key scrolls by less than a page, so that some events stay in view."""


class SpaceTimeView(SpaceTimeCanvas):
    """The space-time diagram, in which the user selects events, messages and devices."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(session, parent)
        self._drag_position: QPointF | None = None
        """Where the mouse was pressed or last dragged to, while its button is down."""
        self._has_dragged = False
        self._clicked_serial = NO_MESSAGE
        # A click on a message asks why only once it is clear that it is no double click.
        self._single_click_timer = create_delayed_call(
            self, lambda: session.ask(self._clicked_serial)
        )
        self.setWhatsThis(
            "The left and right arrow keys select an event; up and down move to another lane. "
            "Shift+Return goes to the selected event. Click a point again for the next event that "
            f"shares it. Zoom with + and -, or with {CONTROL_KEY_NAME} and the mouse wheel. "
            "Press 0 to unfold a failure and show the whole run. Drag to pan."
        )
        self.surface.setMouseTracking(True)

    # -- what is where

    def _map_to_diagram(self, position: QPointF) -> Point:
        """Convert a position in the widget, in pixels, to a point of the diagram, in em."""
        return Point(position.x() / self.em, position.y() / self.em)

    def _find_rows(self, position: QPointF) -> list[int]:
        if self.picture is None:
            return []
        rows = self.picture.find_rows_at(self._map_to_diagram(position))
        # The run may have gone back since the picture was painted.
        return [row for row in rows if row < len(self._history)]

    def _prefer_selected_row(self, rows: Sequence[int]) -> int:
        selected_row = self._session.selected_row
        return selected_row if selected_row in rows else rows[0]

    def _find_messages_in_transit(self, position: QPointF) -> list[MessageInTransit]:
        if self.picture is None:
            return []
        serials = self.picture.find_messages_in_transit_at(self._map_to_diagram(position))
        return self._get_actionable_messages(serials)

    def _get_actionable_messages(self, serials: Sequence[int]) -> list[MessageInTransit]:
        """Return the messages with these numbers that are in transit. A story allows no actions."""
        if self._session.story is not None or not serials:
            return []
        return [message for message in self._session.waiting if message.serial in serials]

    def _find_message_to_ask_about(self, position: QPointF) -> int:
        if self.picture is None or self._session.story is not None:
            return NO_MESSAGE
        return self.picture.find_message_at(self._map_to_diagram(position))

    # -- tooltips

    def viewportEvent(self, event: QEvent | None) -> bool:  # noqa: N802
        """Show a tooltip for what is under the mouse."""
        if isinstance(event, QHelpEvent) and event.type() == QEvent.Type.ToolTip:
            text = self.format_tooltip(QPointF(event.pos()))
            QToolTip.showText(event.globalPos(), to_tooltip_html(text), self)
            return True
        return super().viewportEvent(event)

    def format_tooltip(self, place: QPointF) -> str:
        """Return the plain text of the tooltip for a position in the widget, or "" for none."""
        if self.picture is None:
            return ""
        lines = []
        rows = self._find_rows(place)
        if rows:
            lines.append(self.describe_event(self._prefer_selected_row(rows)))
        if len(rows) > 1:
            lines.append(f"One of {len(rows)} events here; each click selects the next")

        message_line = self.picture.find_line_at(self._map_to_diagram(place))
        if message_line is not None:
            is_only_on_send_event = rows == [message_line.arrow.start]
            if is_only_on_send_event and message_line.fate in _FATE_TEXTS:
                lines.append(_FATE_TEXTS[message_line.fate])

        if self._find_messages_in_transit(place):
            lines.append("Click to deliver it, or to do something else to it")
        elif self._find_message_to_ask_about(place) != NO_MESSAGE:
            lines.append("Click to ask why")
        return "\n".join(lines)

    # -- menus

    def contextMenuEvent(self, event: QContextMenuEvent | None) -> None:  # noqa: N802
        """Open the menu of the message or device under the mouse, or of the selected one."""
        if event is None or self.is_comparing:
            return
        session = self._session
        if event.reason() == QContextMenuEvent.Reason.Keyboard:
            device_index = session.selected_device
            messages = self._get_actionable_messages([session.selected_message])
        else:
            position = QPointF(event.pos())
            device_index = self.compute_grid().y_to_device(self._map_to_diagram(position).y)
            messages = self._find_messages_in_transit(position)
            if not messages:  # The mouse may be on the shaft or the label of an arrow.
                serial = self._find_message_to_ask_about(position)
                messages = self._get_actionable_messages([serial])

        if messages:
            self._open_message_menu(messages, event.globalPos())
        elif device := session.get_device(device_index):
            open_menu(build_device_menu(session, device, self), event.globalPos())

    def _open_message_menu(
        self, messages: Sequence[MessageInTransit], screen_position: QPoint
    ) -> None:
        if len(messages) == 1:
            self._session.select_message(messages[0].serial)
        open_menu(build_message_menu(self._session, messages, self), screen_position)

    # -- the mouse

    def mousePressEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Fold or unfold a failure by its strip, select a device by its name, or begin a drag."""
        if event is None or event.button() != Qt.MouseButton.LeftButton:
            return
        grid = self.compute_grid()
        point = self._map_to_diagram(event.position())
        if grid.strip and grid.strip_box.inflate(_STRIP_CLICK_MARGIN_IN_EM).contains(point):
            self._toggle_fold()
        elif point.x < grid.left:  # The names of the devices are left of the lanes.
            device_index = grid.y_to_device(point.y)
            if device_index != NOBODY:
                self._session.select_device(device_index)
        else:
            self._drag_position = event.position()
            self._has_dragged = False

    def mouseMoveEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Scroll the diagram while it is dragged. Otherwise show a hand where a click asks why."""
        if event is None:
            return
        position = event.position()
        if self._drag_position is None:
            can_ask = self._find_message_to_ask_about(position) != NO_MESSAGE
            cursor = Qt.CursorShape.PointingHandCursor if can_ask else Qt.CursorShape.ArrowCursor
            self.surface.setCursor(cursor)
            return
        movement = position - self._drag_position
        if self._has_dragged or movement.manhattanLength() >= _MIN_DRAG_PIXELS:
            self._has_dragged = True
            self._drag_position = position
            self._scroll_by(-movement.x())

    def mouseReleaseEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """End a drag, open the menu of a message in transit, or select the clicked event."""
        if event is None or self._drag_position is None:
            return
        self._drag_position = None
        self._single_click_timer.stop()
        if self._has_dragged:
            return
        if messages := self._find_messages_in_transit(event.position()):
            self._open_message_menu(messages, event.globalPosition().toPoint())
        else:
            self._handle_click(event.position())

    def _handle_click(self, position: QPointF) -> None:
        """Select the next of the events at a position. On a message, also prepare to ask why."""
        self._clicked_serial = self._find_message_to_ask_about(position)
        if self._clicked_serial != NO_MESSAGE:
            self._single_click_timer.start(QApplication.doubleClickInterval())

        rows = self._find_rows(position)
        selected_row = self._session.selected_row
        if selected_row in rows:
            next_index = (rows.index(selected_row) + 1) % len(rows)
            self._session.select(rows[next_index])
        else:
            self._session.select(rows[0] if rows else NO_SELECTION)

    def mouseDoubleClickEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Move the run to the event that was clicked."""
        self._single_click_timer.stop()
        selected_row = self._session.selected_row
        if selected_row != NO_SELECTION and self._clicked_serial != NO_MESSAGE:
            # The first click may have unfolded a lane, and moved the message away from the mouse.
            self._session.go_to_event(selected_row)
        elif event is not None:
            rows = self._find_rows(event.position())
            if rows:
                self._session.go_to_event(self._prefer_selected_row(rows))

    def wheelEvent(self, event: QWheelEvent | None) -> None:  # noqa: N802
        """Zoom if Control is held. Otherwise scroll through time, whichever way the wheel turns."""
        if event is None:
            return
        if is_control_held(event):
            self.zoom(compute_wheel_zoom(event), event.position().x())
        else:
            rotation = event.angleDelta()
            self._scroll_by(-rotation.y() - rotation.x())
        event.accept()

    # -- the keys

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Select with the arrow keys, zoom with + and -, show the whole run with 0, or scroll."""
        if event is None:
            return
        key = event.key()
        selected_row = self._session.selected_row
        if key == Qt.Key.Key_Return and is_shift_held(event) and selected_row != NO_SELECTION:
            self._session.go_to_event(selected_row)
        elif direction := find_jump_direction(event):
            self._scroll_by(direction * self._scroll_bar.maximum())
        elif key in HORIZONTAL_DIRECTIONS:
            self._select_next_event(HORIZONTAL_DIRECTIONS[key])
        elif key in VERTICAL_DIRECTIONS:
            self._select_in_next_lane(VERTICAL_DIRECTIONS[key])
        elif key in KEY_ZOOM_FACTORS:
            self.zoom(KEY_ZOOM_FACTORS[key])
        elif key == Qt.Key.Key_0:
            self.show_all()
        elif key in _PAGES_PER_KEY:
            self._scroll_by(self._scroll_bar.pageStep() * _PAGES_PER_KEY[key])
        else:
            event.ignore()

    def _select_next_event(self, direction: int) -> None:
        """Select the next event (1) or the previous one (-1) among those in the diagram."""
        grid = self.compute_grid()
        selected_row = self._session.selected_row
        rows = grid.axis.rows if grid.is_fitted else range(len(self._history))
        for row in rows[::direction]:
            is_ahead = row > selected_row if direction > 0 else row < selected_row
            if selected_row != NO_SELECTION and not is_ahead:
                continue
            if self._history.rows[row].kind not in _UNSELECTABLE_EVENT_KINDS:
                self._session.select(row)
                return

    def _select_in_next_lane(self, direction: int) -> None:
        """Select the closest event in the next lane below (1) or above (-1) that has any.

        Without a selection, begin at the outermost lane and at the left edge of the view.
        """
        positions = self._history.columns.positions
        selected_row = self._session.selected_row
        if selected_row == NO_SELECTION:
            current_device = None
            target_position = self.compute_grid().axis.first_column
        else:
            current_device = find_acting_device(self._history, selected_row)
            target_position = positions[selected_row]

        lanes = self._history.lanes
        if current_device is not None:
            lanes = lanes[current_device + 1 :] if direction > 0 else lanes[:current_device]
        for lane_rows in lanes[::direction]:
            if lane_rows:
                closest_row = min(lane_rows, key=lambda row: abs(positions[row] - target_position))
                self._session.select(closest_row)
                return
