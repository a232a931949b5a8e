"""The network view: what the mouse and the keys do to its devices, messages and links.

For those who cannot see the picture, the lists of devices and of messages in transit say the same.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial

from PyQt6.QtCore import QEvent, QPoint, QPointF, Qt
from PyQt6.QtGui import QContextMenuEvent, QHelpEvent, QKeyEvent, QMouseEvent
from PyQt6.QtWidgets import QToolTip, QWidget

from emulators.execution.properties.subjects import Subject
from emulators.ui.window.model.session import NO_MESSAGE, NO_SELECTION, Session
from emulators.ui.window.views.context_menus import (
    build_device_menu,
    build_link_menu,
    build_message_menu,
    build_network_menu,
)
from emulators.ui.window.views.input_events import (
    HORIZONTAL_DIRECTIONS,
    KEY_ZOOM_FACTORS,
    VERTICAL_DIRECTIONS,
    is_shift_held,
)
from emulators.ui.window.views.network_canvas import NetworkCanvas
from emulators.ui.window.views.network_targets import (
    NetworkHitTest,
    NetworkTarget,
    get_message_serial,
)
from emulators.ui.window.views.partition_stroke import PartitionStroke
from emulators.ui.window.widgets.keyboard import CONTROL_KEY_NAME, cycle_selection
from emulators.ui.window.widgets.labels import to_tooltip_html
from emulators.ui.window.widgets.paint_tools import to_qpoint
from emulators.ui.window.widgets.qt_helpers import describe_widget, open_menu
from emulators.views.visualization.drawing import Shape, make_box
from emulators.views.visualization.network.cards import describe_card
from emulators.views.visualization.network.layout_canvas import Piece
from emulators.views.visualization.shapes import Box, Point
from emulators.views.visualization.why_questions.question_parser import format_question

_NETWORK_DESCRIPTION = "The devices and the messages in transit between them"
_TABLE_DESCRIPTION = "A row for each device, which continues as its lane in the diagram"
_MAX_DESCRIBED_MESSAGES = 12
_MIN_DRAG_PIXELS = 6
_DRAG_BOUNDS = Box(0.03, 0.03, 0.94, 0.94)
"""The area to which a device can be dragged, in fractions of the picture's width and height."""

# These are in em.
_SELECTION_CORNER_RADIUS = 0.3
_SELECTION_LINE_WIDTH = 0.16

_ClickAction = Callable[[], object]


@dataclass
class _MousePress:
    """The state of the left mouse button while it is down.

    Dragging draws a stroke if there are `stroke_points`, and moves `dragged_device` if there is
    one. Otherwise it pans the zoomed picture.
    """

    position: QPointF
    click_action: _ClickAction | None
    """What happens if the button is released without a drag."""
    dragged_device: int = NO_SELECTION
    stroke_points: list[Point] | None = None
    is_drag: bool = False


class NetworkView(NetworkCanvas):
    """The picture of the network, in which the user selects things, acts on them and asks why."""

    opens_menu_at_once = False
    """Whether the first click on a device opens its menu. Usually that only selects it."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(session, parent)
        self._press: _MousePress | None = None
        self._was_message_chosen_last = False
        """Whether the keyboard acts on the selected message, rather than the selected device."""
        self._name = "Network"
        describe_widget(self, self._name, _NETWORK_DESCRIPTION)
        self.setWhatsThis(
            "Click a device or a link to act on it, a message to deliver it, or a value to ask "
            "why. The left and right arrow keys select a device, and up and down select a message; "
            "X opens its menu. Drag a line between the devices to partition them. "
            f"{CONTROL_KEY_NAME} and the mouse wheel zoom the network."
        )
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.setMouseTracking(True)

    def refresh(self) -> None:
        """Compute the layout again, repaint, and update the texts for screen readers."""
        super().refresh()
        name = "Devices" if self.shows_table else "Network"
        # The window adds each step to the accessible name, so do not overwrite it without need.
        if name != self._name:
            self._name = name
            self.setAccessibleName(name)
        default_description = _TABLE_DESCRIPTION if self.shows_table else _NETWORK_DESCRIPTION
        self.setAccessibleDescription(self._describe(self._keyboard_target) or default_description)

    def _draw_overlay(self, pieces: Sequence[Piece]) -> Sequence[Shape]:
        """Return the stroke that is being drawn, or else the frame of the selected message."""
        press = self._press
        if press is not None and press.is_drag and press.stroke_points:
            return self._make_stroke(press.stroke_points).draw_preview(self.frame)
        selected_serial = self._session.selected_message
        if selected_serial == NO_MESSAGE:
            return []
        frames = []
        for piece in pieces:
            is_selected = get_message_serial(self._session, piece) == selected_serial
            if is_selected and piece.box is not None and piece.start is None:
                frame = make_box(
                    piece.box,
                    corner_radius=_SELECTION_CORNER_RADIUS,
                    ink="text",
                    line_width=_SELECTION_LINE_WIDTH,
                )
                frames.append(frame)
        return frames

    def _make_stroke(self, points: list[Point]) -> PartitionStroke:
        assert self.picture is not None
        return PartitionStroke(self._session, self.picture, points)

    # -- what is where

    def _hit_test(self, position: QPointF) -> NetworkHitTest:
        assert self.picture is not None
        point = self._map_to_picture(position)
        return NetworkHitTest(self._session, self.picture, self.list_pieces(), point)

    @property
    def _keyboard_target(self) -> NetworkTarget:
        """The selected message or the selected device, whichever the user has chosen last."""
        snapshot = self._session.snapshot
        if self._was_message_chosen_last and snapshot is not None:
            message = snapshot.find_message(self._session.selected_message)
            if message is not None:
                return NetworkTarget(messages=[message])
        return NetworkTarget(self._session.selected_device)

    # -- tooltips

    def event(self, event: QEvent | None) -> bool:
        """Show a tooltip for what is under the mouse."""
        if isinstance(event, QHelpEvent) and event.type() == QEvent.Type.ToolTip:
            QToolTip.showText(event.globalPos(), self.format_tooltip(QPointF(event.pos())), self)
            return True
        return super().event(event)

    def format_tooltip(self, place: QPointF) -> str:
        """Return the HTML of the tooltip for a position in the widget, or "" if there is none."""
        if self.picture is None:
            return ""
        hit = self._hit_test(place)
        if hit.is_on_heal_button():
            return to_tooltip_html("End the partition")
        question = hit.find_question()
        if isinstance(question, Subject):
            return to_tooltip_html(
                f"Click to ask: {format_question(question, self._session.names)}"
            )

        text = self._describe(hit.find_target())
        if not text:
            # The picture may cut an annotation's value short, so show its device's whole card.
            text = self._describe(NetworkTarget(hit.find_annotation_owner()))
        if not text and question is not None:
            text = "Click to ask why"
        return to_tooltip_html(text)

    def _describe(self, target: NetworkTarget) -> str:
        """Return a text about a device or some messages, or "" if the target is neither."""
        if target.messages:
            lines = [message.description for message in target.messages[:_MAX_DESCRIBED_MESSAGES]]
            lines.append("Click to deliver it.")
            if self._session.story is None:
                lines.append("Shift+click to ask why it was sent.")
            return "\n".join(lines)
        device = self._session.get_device(target.device)
        return "" if device is None else describe_card(device)

    # -- menus

    def contextMenuEvent(self, event: QContextMenuEvent | None) -> None:  # noqa: N802
        """Open the menu of what is under the mouse, or for the menu key, of what is selected."""
        if event is None or self.picture is None or self._press is not None:
            return
        if event.reason() == QContextMenuEvent.Reason.Keyboard:
            self.open_menu()
            return
        hit = self._hit_test(QPointF(event.pos()))
        target = hit.find_target()
        if target == NetworkTarget():
            target = NetworkTarget(hit.find_annotation_owner())
        self._open_target_menu(target, event.globalPos())

    def open_menu(self) -> None:
        """Open the menu of what is selected, or that of the whole network if nothing is."""
        index = self._session.selected_device
        if self.picture is not None and self._session.get_device(index) is not None:
            position = self._zoom_transform.map(to_qpoint(self.picture.centers[index]) * self.em)
        else:
            position = QPointF(self.rect().center())
        self._open_target_menu(self._keyboard_target, self.mapToGlobal(position.toPoint()))

    def _open_target_menu(self, target: NetworkTarget, screen_position: QPoint) -> None:
        device = self._session.get_device(target.device)
        if target.messages:
            menu = build_message_menu(self._session, target.messages, self)
        elif device is not None:
            menu = build_device_menu(self._session, device, self)
        elif target.link is not None:
            menu = build_link_menu(self._session, target.link, self)
        else:
            menu = build_network_menu(self._session, self)
        open_menu(menu, screen_position)

    # -- the mouse

    def mousePressEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Begin a click or a drag with the left button. Any other button cancels that."""
        if event is None or self.picture is None or event.button() != Qt.MouseButton.LeftButton:
            self._set_press(None)
            return
        position = event.position()
        with_shift = is_shift_held(event)
        target = self._hit_test(position).find_target()
        press = _MousePress(position, self._choose_click_action(position, with_shift=with_shift))
        # The rows of a table cannot be dragged, so a stroke may begin anywhere in it.
        grabs_device = target.is_device and not self.shows_table
        if grabs_device:
            press.dragged_device = target.device
        elif self._can_draw_stroke(with_shift=with_shift):
            press.stroke_points = [self._map_to_picture(position)]

        self._set_press(press)
        self._was_message_chosen_last = bool(target.messages)
        if grabs_device:
            self._session.select_device(target.device)

    def _choose_click_action(self, position: QPointF, *, with_shift: bool) -> _ClickAction | None:
        """Return a function that does what a click at a position means, apart from selecting."""
        session = self._session
        hit = self._hit_test(position)
        screen_position = self.mapToGlobal(position.toPoint())
        if hit.is_on_heal_button():
            return partial(session.request, "act_as_typed", "heal")

        target = hit.find_target()
        if target.is_device:
            if self._click_opens_menu(target.device):
                return partial(self._open_target_menu, target, screen_position)
            return None

        # A plain click delivers a message in transit, so asking about one takes Shift.
        question = hit.find_question()
        if question is not None and (with_shift or not target.messages):
            return partial(session.ask, question)
        if len(target.messages) == 1:
            return partial(session.request, "deliver", target.messages[0].serial)
        if target.messages or target.link is not None:
            return partial(self._open_target_menu, target, screen_position)
        return None

    def _click_opens_menu(self, device: int) -> bool:
        """Return whether a click on a device opens its menu, and does not just select it."""
        if device == self._session.selected_device:
            return True
        return self.opens_menu_at_once and self._session.story is None

    def _can_draw_stroke(self, *, with_shift: bool) -> bool:
        """Return whether dragging draws a partition. In a zoomed picture, that takes Shift."""
        return self._session.story is None and (self._zoom == 1 or with_shift)

    def _set_press(self, press: _MousePress | None) -> None:
        """Note that the button is down, or up for None. Play stands still while it is down."""
        self._press = press
        self._session.playback.is_picture_pressed = press is not None
        self.update()

    def mouseMoveEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Continue a drag, or without a pressed button, show what a click would do."""
        if event is None or self.picture is None:
            return
        press = self._press
        position = event.position()
        if press is None:
            self._hover(position)
            return
        if (position - press.position).manhattanLength() >= _MIN_DRAG_PIXELS:
            press.is_drag = True
        if press.is_drag:
            self._continue_drag(press, position)

    def _continue_drag(self, press: _MousePress, position: QPointF) -> None:
        point = self._map_to_picture(position)
        if press.stroke_points:
            press.stroke_points.append(point)
            self.update()
        elif press.dragged_device != NO_SELECTION:
            relative_point = Point(point.x / self.frame.width, point.y / self.frame.height)
            self._dragged_positions[press.dragged_device] = relative_point.clamp_to(_DRAG_BOUNDS)
            self.refresh()
        else:
            self._move_origin(self._origin + position - press.position)
            press.position = position

    def _hover(self, position: QPointF) -> None:
        """Show a cursor for what can be done at a position."""
        is_on_device = self._hit_test(position).find_target().is_device
        if is_on_device or self._choose_click_action(position, with_shift=False):
            self.setCursor(Qt.CursorShape.PointingHandCursor)
        elif self._can_draw_stroke(with_shift=False):
            self.setCursor(Qt.CursorShape.CrossCursor)
        else:
            self.unsetCursor()

    def mouseReleaseEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Carry out the click, or the partition that was drawn."""
        press = self._press
        self._set_press(None)
        if press is None:
            return
        if not press.is_drag:
            self._finish_click(press)
        elif press.stroke_points:
            self._make_stroke(press.stroke_points).apply()

    def _finish_click(self, press: _MousePress) -> None:
        if self.shows_table:  # The press has not selected the row, as it might have begun a stroke.
            target = self._hit_test(press.position).find_target()
            if target.is_device:
                self._session.select_device(target.device)
        if press.click_action is not None:
            press.click_action()

    # -- the keys

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Select with the arrow keys, zoom with + and -, and cancel a stroke with Escape."""
        if event is None:
            return
        key = event.key()
        if key == Qt.Key.Key_Escape and self._press is not None:
            self._set_press(None)
        elif key in HORIZONTAL_DIRECTIONS:
            self._select_next_device(HORIZONTAL_DIRECTIONS[key])
        elif key in VERTICAL_DIRECTIONS:
            self._select_next_message(VERTICAL_DIRECTIONS[key])
        elif key in KEY_ZOOM_FACTORS:
            self.zoom(KEY_ZOOM_FACTORS[key])
        else:
            event.ignore()

    def _select_next_device(self, direction: int) -> None:
        """Select the next device (1) or the previous one (-1), in the order of the picture."""
        self._was_message_chosen_last = False
        if self.picture is None:
            return
        indices = list(range(len(self.picture.centers)))
        index = cycle_selection(indices, self._session.selected_device, direction)
        if index is not None:
            self._session.select_device(index)

    def _select_next_message(self, direction: int) -> None:
        """Select the next message in transit (1) or the previous one (-1), by their numbers."""
        self._was_message_chosen_last = True
        serials = sorted(message.serial for message in self._session.waiting)
        serial = cycle_selection(serials, self._session.selected_message, direction)
        if serial is not None:
            self._session.select_message(serial)
