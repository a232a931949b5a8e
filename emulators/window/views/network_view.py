"""View of the network: what mouse and keys do to its devices, messages and links.

The list of devices and that of messages in transit say the same to those who do not see the
picture.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial

from PyQt6.QtCore import QEvent, QPoint, QPointF, Qt
from PyQt6.QtGui import QContextMenuEvent, QHelpEvent, QKeyEvent, QMouseEvent
from PyQt6.QtWidgets import QToolTip, QWidget

from emulators.events.event_text import format_groups
from emulators.properties.subjects import Subject
from emulators.scenarios.actions import LINK_BASE
from emulators.visualization.drawing import Shape
from emulators.visualization.network.cards import describe_card
from emulators.visualization.network.changed_attributes import find_attribute_line
from emulators.visualization.network.layout_canvas import Piece
from emulators.visualization.network.partition_gesture import (
    MIN_STROKE_LENGTH,
    Stroke,
    draw_preview,
)
from emulators.visualization.partitions import Partition, combine_splits
from emulators.visualization.shapes import Box, Point
from emulators.visualization.why_questions.question_parser import (
    format_question,
    make_line_subject,
    make_mark_subject,
)
from emulators.window.model.answers import Question
from emulators.window.model.session import NO_SELECTION, Session
from emulators.window.model.snapshot import MessageInTransit
from emulators.window.views.device_menu import build_device_menu, network_menu
from emulators.window.views.message_menu import build_message_menu
from emulators.window.views.network_canvas import NetworkCanvas
from emulators.window.widgets.basic import describe_widget, open_menu
from emulators.window.widgets.theme import as_tooltip, next_in_circle, qpoint

_DRAG = 6
_ABOUT = "The devices and the messages in transit between them"
_ABOUT_TABLE = "A row for each device, which continues as its lane in the diagram"
_BUTTON = 1.3
"""The size of the button that opens the menu of a device, in em."""
_HOW = "Draw a line between the devices, or a loop around some"
_SHIFT = Qt.KeyboardModifier.ShiftModifier


@dataclass
class _Press:
    """The left button while it is down: what a `click` does, and the `device` or the `points` of
    a stroke that dragging moves. With neither, it moves the enlarged picture.
    """

    place: QPointF
    click: Callable[[], object] | None
    device: int = NO_SELECTION
    points: list[Point] | None = None
    is_dragged: bool = False


class NetworkView(NetworkCanvas):
    """View of the network, in which a person selects, asks and acts.

    A click selects a device and a second one opens its menu, unless it `opens_menu_at_once`.
    """

    opens_menu_at_once = False

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(session, parent)
        self._press: _Press | None = None
        self._pointed = NO_SELECTION
        self._on_message = False
        self._name = "Network"
        describe_widget(self, self._name, _ABOUT)
        self.setWhatsThis(
            "Click a device to act on it, a message to deliver it, or a value to ask why. The left "
            "and right arrow keys select a device, and up and down select a message; X opens its "
            "menu. Drag a line between the devices to partition them. Ctrl and the mouse wheel "
            "zoom the network."
        )
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.setMouseTracking(True)

    def refresh(self) -> None:
        """Compute the layout again, and repaint."""
        super().refresh()
        name, about = ("Devices", _ABOUT_TABLE) if self.shows_table else ("Network", _ABOUT)
        if name != self._name:  # The window adds each step to the accessible name.
            self._name = name
            self.setAccessibleName(name)
        self.setAccessibleDescription(self._text_of(*self._chosen()) or about)

    def _overlay(self, pieces: Sequence[Piece]) -> Sequence[Shape]:
        """Return the frame of the selected message, the buttons of menus, and a stroke."""
        if self._press and self._press.is_dragged and self._press.points:
            return self._preview(Stroke(self._press.points))
        shapes = [
            Shape("box", (*piece.box, 0.3), "text", width=0.16)
            for piece in pieces
            if piece.box
            and not piece.start
            and self._serial(piece) == self._session.selected_message > 0
        ]
        for x, y in (box.center for box in self.menu_buttons().values()):
            shapes.append(Shape("disc", (x, y, _BUTTON / 2), "surface", "text"))
            shapes += [Shape("disc", (x + at, y, 0.11), fill="surface") for at in (-0.33, 0, 0.33)]
        return shapes

    # -- what is where

    def menu_buttons(self) -> dict[int, Box]:
        """Return the buttons of the selected device and of the one under the mouse."""
        picture = self.picture
        if picture is None or self._session.story is not None or self.opens_menu_at_once:
            return {}
        away = 0.75 * picture.radius + 0.2
        return {
            index: Box.around(Point(x + away, y + away), _BUTTON, _BUTTON)
            for index, (x, y) in enumerate(picture.centers)
            if index in (self._pointed, self._session.selected_device)
        }

    def _button_at(self, place: QPointF) -> int:
        """Return the device whose menu button is at a point of the widget."""
        spot = Box(*self._spot(place), 0, 0)
        return next(
            (at for at, box in self.menu_buttons().items() if spot.is_inside(box)), NO_SELECTION
        )

    def _is_on_heal(self, place: QPointF) -> bool:
        heal = self.picture and self.picture.heal
        return bool(heal and Box(*self._spot(place), 0, 0).is_inside(heal))

    def _pieces_at(self, place: QPointF) -> list[Piece]:
        """Return the devices and messages at a point of the widget, the foremost first."""
        around = Box.around(self._spot(place), 0.3, 0.3)
        return [piece for piece in self.pieces()[::-1] if piece.box and piece.box.overlaps(around)]

    def _serial(self, piece: Piece) -> int:
        """Return the number of the message that a piece shows, or 0."""
        rows = self._session.events
        return rows[piece.row].message if 0 <= piece.row < len(rows) else 0

    def _at(self, place: QPointF) -> tuple[int, list[MessageInTransit]]:
        """Return the device or the messages in transit at a point of the widget."""
        pieces, spot = self._pieces_at(place), self._spot(place)
        for piece in pieces:  # a message that flies over a device does not take its click
            if (
                piece.device != NO_SELECTION
                and piece.box
                and math.dist(spot, piece.at) < piece.box.width / 2
            ):
                return piece.device, []
        known = {message.serial: message for message in self._session.waiting}
        serials = dict.fromkeys(map(self._serial, pieces))
        found = [known[serial] for serial in serials if serial in known]
        devices = (piece.device for piece in pieces if piece.device != NO_SELECTION)
        if found:
            return NO_SELECTION, found
        if self.picture is None or self.picture.mark_at(spot) or self._is_on_heal(place):
            return next(devices, NO_SELECTION), []
        return next(devices, self.picture.row_at(spot)), []

    def _question_at(self, place: QPointF) -> Question:
        """Return the number of the message at a point of the widget, or the mark there."""
        picture, spot = self.picture, self._spot(place)
        if picture is None or self._session.story is not None:
            return None
        if pieces := self._pieces_at(place):
            return next(filter(None, map(self._serial, pieces)), None)
        mark = picture.mark_at(spot)
        view = None if mark is None else self._session.get_device(mark[0])
        if mark is None or view is None:
            return None
        line = find_attribute_line(view, mark[1])
        return make_mark_subject(*mark) if line is None else make_line_subject(view, line)

    def _chosen(self) -> tuple[int, list[MessageInTransit]]:
        """Return the device or message for which the menu key opens a menu."""
        serial = self._session.selected_message
        found = [message for message in self._session.waiting if message.serial == serial]
        return (
            (NO_SELECTION, found)
            if self._on_message and found
            else (self._session.selected_device, [])
        )

    def _text_of(self, index: int, messages: Sequence[MessageInTransit]) -> str:
        if messages:
            asks = ["Shift+click to ask why it was sent."] * (self._session.story is None)
            abouts = (message.description for message in messages[:12])
            return "\n".join([*abouts, "Click to deliver it.", *asks])
        view = self._session.get_device(index)
        return "" if view is None else describe_card(view)

    def tip_at(self, place: QPointF) -> str:
        """Return the text of the tooltip at a position."""
        if self._is_on_heal(place):
            return as_tooltip("End the partition")
        if self._button_at(place) != NO_SELECTION:
            return as_tooltip("What this device can do; a right-click opens the same menu")
        text, question = self._text_of(*self._at(place)), self._question_at(place)
        if isinstance(question, Subject):
            return as_tooltip(f"Click to ask: {format_question(question, self._session.names)}")
        if not text and self.picture and (mark := self.picture.mark_at(self._spot(place))):
            text = self._text_of(mark[0], ())  # A value may be cut short.
        return as_tooltip(text or ("Click to ask why" if question else ""))

    # -- menus

    def contextMenuEvent(self, event: QContextMenuEvent | None) -> None:  # noqa: N802
        """Open the menu of the item under the mouse or of the selected one."""
        if event is None or self.picture is None or self._press:
            return
        if event.reason() == QContextMenuEvent.Reason.Keyboard:
            self.open_menu()
            return
        place = QPointF(event.pos())
        index, messages = self._at(place)
        if index == NO_SELECTION and (mark := self.picture.mark_at(self._spot(place))):
            index = mark[0]
        self._open(index, messages, event.globalPos())

    def open_menu(self) -> None:
        """Open the menu of what is selected, or else that of all devices."""
        place, device = QPointF(self.rect().center()), self._session.selected_device
        if self.picture and self._session.get_device(device):
            place = self._transform().map(qpoint(self.picture.centers[device]) * self.em)
        self._open(*self._chosen(), self.mapToGlobal(place.toPoint()))

    def _open(self, index: int, messages: Sequence[MessageInTransit], place: QPoint) -> None:
        session = self._session
        if messages:
            open_menu(build_message_menu(session, messages, self), place)
        elif device := session.get_device(index):
            open_menu(build_device_menu(session, device, self), place)
        else:
            open_menu(network_menu(session, self), place)

    # -- a partition

    def _partition(self, stroke: Stroke) -> tuple[list[list[int]], Partition]:
        """Return the groups of a stroke, if it cuts anything, and the partition after it."""
        snapshot, picture = self._session.snapshot, self.picture
        assert snapshot is not None
        assert picture is not None
        groups = stroke.split_devices(picture.centers, picture.radius, snapshot.step.clients)
        splits, count = snapshot.step.network.splits, len(picture.centers)
        after = combine_splits((*splits, tuple(map(tuple, groups))), count)
        is_new = bool(groups) and after != combine_splits(splits, count)
        return (groups, after) if is_new else ([], Partition())

    def _preview(self, stroke: Stroke) -> list[Shape]:
        snapshot, picture = self._session.snapshot, self.picture
        assert snapshot is not None
        assert picture is not None
        _, partition = self._partition(stroke)
        labels = [view.label for view in snapshot.devices]
        says = partition.format_name(labels) if partition else "no partition"
        return draw_preview(stroke, partition, picture.centers, says, self.frame)

    def _cut(self, stroke: Stroke) -> None:
        if groups := self._partition(stroke)[0]:
            self._session.request("act_as_typed", f"partition {format_groups(groups)}")
        elif stroke.length >= MIN_STROKE_LENGTH:
            self._session.noted.emit(f"That line does not separate any more devices. {_HOW}")

    # -- the mouse

    def event(self, event: QEvent | None) -> bool:
        """Show a tooltip."""
        if isinstance(event, QHelpEvent) and event.type() == QEvent.Type.ToolTip:
            QToolTip.showText(event.globalPos(), self.tip_at(QPointF(event.pos())), self)
            return True
        return super().event(event)

    def _click_at(self, place: QPointF, has_shift: bool) -> Callable[[], object] | None:
        """Return what a click at a point of the widget does, besides selecting a device."""
        session, (index, messages) = self._session, self._at(place)
        question, on_screen = self._question_at(place), self.mapToGlobal(place.toPoint())
        if self._is_on_heal(place):
            return partial(session.request, "act_as_typed", "heal")
        if (button := self._button_at(place)) != NO_SELECTION:
            return partial(self._open, button, (), on_screen)
        if question and (has_shift if messages else index == NO_SELECTION):
            return partial(session.ask, question)
        if len(messages) == 1:
            return partial(session.request, "deliver", messages[0].serial)
        is_direct = self.opens_menu_at_once and session.story is None
        if messages or (index != NO_SELECTION and (is_direct or index == session.selected_device)):
            return partial(self._open, index, messages, on_screen)
        link = self.picture.channel_at(self._spot(place)) if self.picture else None
        if link and index == NO_SELECTION:
            return partial(session.request, "act", "cut", link[0] * LINK_BASE + link[1])
        return None

    def _hold(self, press: _Press | None) -> None:
        """Note that the button is down or up; while it is down, Play stands still."""
        self._press = press
        self._session.playback.is_picture_pressed = press is not None
        self.update()

    def mousePressEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Select a device, and begin a click or a drag. Another button cancels that."""
        if event is None or self.picture is None or event.button() != Qt.MouseButton.LeftButton:
            self._hold(None)
            return
        place, has_shift = event.position(), bool(event.modifiers() & _SHIFT)
        index, messages = self._at(place)
        press = _Press(place, self._click_at(place, has_shift), index)
        if self.shows_table:  # Rows stay in their place, so a stroke may begin anywhere.
            press.device = NO_SELECTION
        if (
            press.device == NO_SELECTION
            and self._session.story is None
            and (self._zoom == 1 or has_shift)
        ):
            press.points = [self._spot(place)]
        self._hold(press)
        self._on_message = bool(messages)
        if press.device != NO_SELECTION:
            self._session.select_device(index)

    def mouseMoveEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Draw a stroke, or move a device or the enlarged picture."""
        if event is None:
            return
        press, place = self._press, event.position()
        if press is None:
            self._point_at(place)
            return
        press.is_dragged |= (place - press.place).manhattanLength() >= _DRAG
        if not press.is_dragged:
            return
        if press.points:
            press.points.append(self._spot(place))
            self.update()
        elif press.device != NO_SELECTION:
            (x, y), (_, _, width, height) = self._spot(place), self.frame
            shares = (min(0.97, max(0.03, share)) for share in (x / width, y / height))
            self._moved[press.device] = Point(*shares)
            self.refresh()
        else:
            self._look_from(self._corner + place - press.place)
            press.place = place

    def _point_at(self, place: QPointF) -> None:
        """Show the button of the device under the mouse, and by the cursor what can be done."""
        button = self._button_at(place)
        pointed = self._at(place)[0] if button == NO_SELECTION else button
        if pointed != self._pointed:
            self._pointed = pointed
            self.update()
        if pointed != NO_SELECTION or self._click_at(place, has_shift=False):
            self.setCursor(Qt.CursorShape.PointingHandCursor)
        elif self._session.story is None and self._zoom == 1:
            self.setCursor(Qt.CursorShape.CrossCursor)
        else:
            self.unsetCursor()

    def leaveEvent(self, event: QEvent | None) -> None:  # noqa: N802
        """Hide the button of the device that was under the mouse."""
        self._pointed = NO_SELECTION
        self.update()

    def mouseReleaseEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Carry out the click, or the partition that was drawn."""
        press = self._press
        self._hold(None)
        if press and press.is_dragged and press.points:
            self._cut(Stroke(press.points))
        elif press and not press.is_dragged:
            if self.shows_table and (index := self._at(press.place)[0]) != NO_SELECTION:
                self._session.select_device(index)
            if press.click:
                press.click()

    # -- keys

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Select with the arrow keys, zoom with + and -, cancel a stroke with Escape."""
        if event is None:
            return
        key = event.key()
        if key == Qt.Key.Key_Escape and self._press:
            self._hold(None)
        elif key in (Qt.Key.Key_Left, Qt.Key.Key_Right):
            self._on_message = False
            step = 1 if key == Qt.Key.Key_Right else -1
            indices = list(range(len(self.picture.centers) if self.picture else 0))
            if self.shows_table and self.lane_board:
                indices = list(self.lane_board.order)
            index = next_in_circle(indices, self._session.selected_device, step)
            if index is not None:
                self._session.select_device(index)
        elif key in (Qt.Key.Key_Up, Qt.Key.Key_Down):
            self._on_message = True
            serials = sorted(one.serial for one in self._session.waiting)
            step = 1 if key == Qt.Key.Key_Down else -1
            serial = next_in_circle(serials, self._session.selected_message, step)
            if serial is not None:
                self._session.select_message(serial)
        elif key in (Qt.Key.Key_Plus, Qt.Key.Key_Equal, Qt.Key.Key_Minus):
            self.zoom(0.8 if key == Qt.Key.Key_Minus else 1.25)
        else:
            event.ignore()
