"""View of the network: devices, the messages on their way, and what can be done to them.

Where things are is decided in emulators/picture/network. The list of devices and that of messages
in transit say the same to those who do not see the picture.
"""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace
from PyQt6.QtCore import QEasingCurve, QEvent, QPointF, Qt, QVariantAnimation
from PyQt6.QtGui import (
    QContextMenuEvent,
    QFont,
    QHelpEvent,
    QKeyEvent,
    QMouseEvent,
    QPainter,
    QPaintEvent,
    QTransform,
    QWheelEvent,
)
from PyQt6.QtWidgets import QApplication, QStyle, QToolTip, QWidget

from emulators.check.subjects import Subject
from emulators.network.actions import LINK
from emulators.picture.asking.questions import question_of, subject_of_mark
from emulators.picture.drawing import Shape
from emulators.picture.network.board import Boards
from emulators.picture.network.cards import in_words
from emulators.picture.network.layout import LAYOUTS, NetworkPicture, positions
from emulators.picture.network.link_layout import Flight
from emulators.picture.network.links import ends_of, pill_of
from emulators.picture.network.sheet import Piece
from emulators.picture.network.type_size import TypeSize
from emulators.picture.shapes import Point
from emulators.window.actions import device_menu, message_menu
from emulators.window.model.answers import Question
from emulators.window.model.session import NONE, Session
from emulators.window.model.snapshot import MessageInTransit, Snapshot
from emulators.window.widgets.basic import describe_widget, open_menu, signal
from emulators.window.widgets.painting import paint
from emulators.window.widgets.theme import (
    LEAST_TYPE,
    Theme,
    as_tooltip,
    color,
    next_in_circle,
    qpoint,
)

_DRAG = 6
_DURATION = 450
"""Milliseconds that a message is seen moving."""
_ABOUT = "Devices, and the messages on their way between them"


class NetworkView(QWidget):
    """View of the network, in which devices and messages can be selected.

    It is `crowded` when it could use more width.
    """

    crowded = signal()

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self.layout_name = LAYOUTS[0]
        self._moved: dict[int, Point] = {}
        self._dragged = -1
        self._pressed: QPointF | None = None
        self._question: Question = None
        self._on_message = False
        self._zoom, self._corner = 1.0, QPointF()
        self._boards, self._type = Boards(), TypeSize(LEAST_TYPE)
        self.picture: NetworkPicture | None = None
        self.em = float(LEAST_TYPE)
        self.is_animated = False
        self.motion = QVariantAnimation(self)
        self.motion.setStartValue(0.0)
        self.motion.setEndValue(1.0)
        self.motion.setDuration(_DURATION)
        self.motion.setEasingCurve(QEasingCurve.Type.OutCubic)
        self.motion.valueChanged.connect(lambda share: self.update())
        self._last_position = -1
        describe_widget(self, "Network", _ABOUT)
        self.setWhatsThis(
            "A click on a message delivers it; one on a mark asks why. Arrow keys left and right "
            "choose a device, up and down a message; the menu key tells what can be done to it. "
            "Control and the wheel zoom."
        )
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.setMinimumSize(160, 120)
        self.setMouseTracking(True)
        session.moved.connect(self._on_moved)
        session.device_selected.connect(lambda index: self.refresh())
        session.message_selected.connect(lambda serial: self.refresh())
        session.filter_changed.connect(lambda stops: self.refresh())
        session.theme_changed.connect(lambda theme: self.refresh())

    def animate(self, on: bool) -> None:
        """Switch the animation of messages on or off."""
        self.is_animated = on

    def _on_moved(self, snapshot: Snapshot) -> None:
        self.motion.stop()
        forwards = snapshot.position == self._last_position + 1
        self._last_position = snapshot.position
        self.refresh()
        slow = self.is_animated and not self._session.is_hurried and _desktop_animates()
        if slow and forwards and self._session.last_message:
            self.motion.start()

    def refresh(self) -> None:
        """Compute the layout again, and repaint."""
        session = self._session
        if session.snapshot is None:
            return
        step, rows, flying = session.snapshot.step, session.events, session.history.in_transit()
        count = len(step.devices)
        if self.layout_name != LAYOUTS[0]:
            places = positions(count, self.layout_name)
            step = replace(step, network=replace(step.network, places=places, ring=()))
        board = self._boards.of(step, rows, len(flying))

        def lay_out(em: float) -> NetworkPicture:
            return NetworkPicture(
                board,
                (self.width() / em, self.height() / em),
                [Flight(*ends_of(row), row.row) for row in flying],
                lambda row: pill_of(rows[row].text, rows[row].marks, count),
                rows=step.rows,
                selected=session.selected_device,
                together=session.step_filter.broadcasts,
                moved=self._moved,
                timers=step.timers,
                time=step.time,
                can_heal=session.story is None,
            )

        wanted = LEAST_TYPE * session.theme.font_scale
        self.em, self.picture = self._type.fitted(self.width(), self.height(), wanted, lay_out)
        if self.picture.is_cramped or self.picture.folded or self.em < wanted - 1:
            self.crowded.emit()
        self.setAccessibleDescription(self._text_of(*self._chosen()) or _ABOUT)
        self.update()

    def arrange(self, layout: str) -> None:
        """Arrange the devices in a circle, line, star or grid.

        In place of a circle they stand as the topology of the network has them, if there is one.
        """
        self.layout_name = layout
        self._moved.clear()
        self.refresh()

    # -- painting

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the network."""
        theme = self._session.theme
        with QPainter(self) as painter:
            painter.fillRect(self.rect(), color(theme.surface))
            if self.picture is None:
                return
            painter.setTransform(self._transform(), True)
            is_moving = self.motion.state() == QVariantAnimation.State.Running
            left = 1 - float(self.motion.currentValue()) if is_moving else 0.0
            frames = [
                Piece([Shape("box", (*piece.box, 0.3), "text", width=0.16)])
                for piece in self.picture.pieces
                if piece.box
                and not piece.start
                and self._serial(piece) == self._session.selected_message > 0
            ]
            paint_pieces(painter, self.picture.pieces + frames, theme, self.font(), self.em, left)

    def _transform(self) -> QTransform:
        return QTransform(self._zoom, 0, 0, self._zoom, self._corner.x(), self._corner.y())

    # -- what is where

    def _spot(self, place: QPointF) -> Point:
        """Return the point of the picture at a point of the widget."""
        point = self._transform().inverted()[0].map(place) / self.em
        return Point(point.x(), point.y())

    def _serial(self, piece: Piece) -> int:
        """Return the number of the message that a piece shows, or 0."""
        rows = self._session.events
        return rows[piece.row].message if 0 <= piece.row < len(rows) else 0

    def _at(self, place: QPointF) -> tuple[int, list[MessageInTransit]]:
        """Return the device or the messages in transit at a point of the widget."""
        pieces = self.picture.pieces_at(self._spot(place)) if self.picture else []
        known = {message.serial: message for message in self._session.waiting}
        serials = dict.fromkeys(map(self._serial, pieces))
        found = [known[serial] for serial in serials if serial in known]
        devices = (piece.device for piece in pieces if piece.device != NONE)
        return (NONE, found) if found else (next(devices, NONE), [])

    def _question_at(self, place: QPointF) -> Question:
        """Return the number of the message at a point of the widget, or the mark there."""
        picture, spot = self.picture, self._spot(place)
        if picture is None or self._session.story is not None:
            return None
        if pieces := picture.pieces_at(spot):
            return next(filter(None, map(self._serial, pieces)), None)
        mark = picture.mark_at(spot)
        return None if mark is None else subject_of_mark(*mark)

    def _chosen(self) -> tuple[int, list[MessageInTransit]]:
        """Return the device or message for which the menu key opens a menu."""
        serial = self._session.selected_message
        found = [message for message in self._session.waiting if message.serial == serial]
        return (NONE, found) if self._on_message and found else (self._session.selected_device, [])

    def _text_of(self, index: int, messages: Sequence[MessageInTransit]) -> str:
        if messages:
            asks = ["With Shift it asks why it was sent."] * (self._session.story is None)
            abouts = (message.about for message in messages[:12])
            return "\n".join([*abouts, "A click delivers it.", *asks])
        view = self._session.device(index)
        return "" if view is None else in_words(view)

    def tip_at(self, place: QPointF) -> str:
        """Return the text of the tooltip at a position."""
        text, question = self._text_of(*self._at(place)), self._question_at(place)
        if isinstance(question, Subject):
            return as_tooltip(f"Click to ask: {question_of(question)}")
        return as_tooltip(text or ("Click to ask why" if question else ""))

    # -- menus

    def contextMenuEvent(self, event: QContextMenuEvent | None) -> None:  # noqa: N802
        """Open the menu of the item under the mouse or of the selected one."""
        if event is None:
            return
        by_key = event.reason() == QContextMenuEvent.Reason.Keyboard
        index, messages = self._chosen() if by_key else self._at(QPointF(event.pos()))
        place = event.globalPos()
        if by_key and self.picture and self._session.device(index):
            center = qpoint(self.picture.centers[index]) * self.em
            place = self.mapToGlobal(self._transform().map(center).toPoint())
        if messages:
            open_menu(message_menu(self._session, messages, self), place)
        elif device := self._session.device(index):
            open_menu(device_menu(self._session, device, self), place)

    # -- hands

    def event(self, event: QEvent | None) -> bool:
        """Show a tooltip."""
        if isinstance(event, QHelpEvent) and event.type() == QEvent.Type.ToolTip:
            QToolTip.showText(event.globalPos(), self.tip_at(QPointF(event.pos())), self)
            return True
        return super().event(event)

    def mousePressEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Deliver a message, select a device, or begin to drag or to ask why."""
        if event is None or event.button() != Qt.MouseButton.LeftButton:
            return
        index, messages = self._at(event.position())
        self._pressed = event.position()
        self._on_message = bool(messages)
        question = self._question_at(event.position())
        has_shift = event.modifiers() & Qt.KeyboardModifier.ShiftModifier
        if question and (has_shift if messages else index == NONE):
            self._question = question
        elif len(messages) == 1:
            self._session.request("deliver", messages[0].serial)
        elif messages:
            open_menu(message_menu(self._session, messages, self), event.globalPosition().toPoint())
        elif index != NONE:
            self._dragged = index
            self._session.select_device(index)
        elif self.picture and (link := self.picture.channel_at(self._spot(event.position()))):
            self._session.request("act", "cut", link[0] * LINK + link[1])

    def mouseMoveEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Move the device that is dragged, or the enlarged picture."""
        if event is None:
            return
        if self._pressed is None:
            hand = self._at(event.position())[1] or self._question_at(event.position())
            shape = Qt.CursorShape.PointingHandCursor if hand else Qt.CursorShape.ArrowCursor
            self.setCursor(shape)
            return
        moved = event.position() - self._pressed
        if self._question and moved.manhattanLength() < _DRAG:
            return
        self._question = None
        if self._dragged >= 0 and moved.manhattanLength() >= _DRAG:
            place = self._transform().inverted()[0].map(event.position())
            x, y = place.x() / self.width(), place.y() / self.height()
            self._moved[self._dragged] = Point(min(0.97, max(0.03, x)), min(0.97, max(0.03, y)))
            self.refresh()
        elif self._dragged < 0 and self._zoom > 1:
            self._pressed = event.position()
            self._look_from(self._corner + moved)

    def mouseReleaseEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """End dragging, or ask about what was clicked."""
        if self._question:
            self._session.ask(self._question)
        self._dragged, self._pressed, self._question = -1, None, None

    def wheelEvent(self, event: QWheelEvent | None) -> None:  # noqa: N802
        """Zoom if Control is pressed."""
        if event is not None and event.modifiers() & Qt.KeyboardModifier.ControlModifier:
            self.zoom(1.0015 ** event.angleDelta().y(), event.position())
            event.accept()

    def zoom(self, factor: float, at: QPointF | None = None) -> None:
        """Enlarge or reduce the diagram around a point; 0 makes it fit the view."""
        at = QPointF(self.rect().center()) if at is None else at
        before = self._zoom
        self._zoom = min(8.0, max(1.0, before * factor)) if factor else 1.0
        self._look_from(at - (at - self._corner) * (self._zoom / before))

    def _look_from(self, corner: QPointF) -> None:
        """Put the upper left corner of the picture somewhere, so that the view stays filled."""
        least = QPointF(self.width(), self.height()) * (1 - self._zoom)
        self._corner = QPointF(
            min(0.0, max(least.x(), corner.x())), min(0.0, max(least.y(), corner.y()))
        )
        self.update()

    def resizeEvent(self, event: object) -> None:  # noqa: N802
        """Compute the layout for the new size."""
        self.refresh()

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Select with the arrow keys, zoom with + and -."""
        if event is None:
            return
        key = event.key()
        if key in (Qt.Key.Key_Left, Qt.Key.Key_Right):
            self._on_message = False
            step = 1 if key == Qt.Key.Key_Right else -1
            indices = [*range(len(self.picture.centers) if self.picture else 0)]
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


def _desktop_animates() -> bool:
    """Return whether the settings of the desktop allow animations."""
    style = QApplication.style()
    return style is None or style.styleHint(QStyle.StyleHint.SH_Widget_Animation_Duration) > 0


def paint_pieces(
    painter: QPainter,
    pieces: Sequence[Piece],
    theme: Theme,
    font: QFont,
    em: float,
    left: float = 0,
) -> None:
    """Paint the pieces of a picture. Those that move have a share of their way `left`."""
    for piece in pieces:
        at, start = qpoint(piece.at), qpoint(piece.start or piece.at)
        place = (at + (start - at) * left) * em
        painter.translate(place)
        paint(painter, piece.shapes, theme, font, em)
        painter.translate(-place)
