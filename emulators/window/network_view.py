"""View of the network: devices, the messages on their way, and what can be done to them.

Where things are is decided in network_layout.py. The list of devices and that of messages
in transit say the same to those who do not see the picture.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass

from PyQt6.QtCore import QEasingCurve, QEvent, QPointF, QRectF, Qt, QVariantAnimation
from PyQt6.QtGui import (
    QContextMenuEvent,
    QFont,
    QHelpEvent,
    QKeyEvent,
    QMouseEvent,
    QPainter,
    QPainterPath,
    QPaintEvent,
    QTransform,
    QWheelEvent,
)
from PyQt6.QtWidgets import QApplication, QStyle, QToolTip, QWidget

from emulators.picture.description import EventRow
from emulators.picture.network_layout import (
    LAYOUTS,
    NetworkPicture,
    Node,
    Pill,
    network_picture,
    positions,
)
from emulators.picture.shapes import (
    Box,
    Point,
    arrow_head,
    color_by_name,
    corners_of,
    text_color_on,
)
from emulators.simulation.stepping_emulator import LINK
from emulators.window.actions import device_menu, message_menu, open_menu
from emulators.window.session import Session
from emulators.window.snapshot import MessageInTransit, Snapshot
from emulators.window.theme import (
    Ruler,
    Theme,
    as_tooltip,
    blend,
    color,
    draw_cross,
    next_in_circle,
    pen,
    qpoint,
    qpolygon,
    qrect,
    sized,
)
from emulators.window.widgets import describe_widget

_DRAG = 6
_DURATION = 450
"""Milliseconds that a message is seen moving."""
_DASHED = Qt.PenStyle.DashLine
_CENTER = Qt.AlignmentFlag.AlignCenter
_ABOUT = "Devices, and the messages on their way between them"


class NetworkView(QWidget):
    """View of the network, in which devices and messages can be selected."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self.layout_name = LAYOUTS[0]
        self._moved: dict[int, Point] = {}
        self._dragged = -1
        self._pressed: QPointF | None = None
        self._on_message = False
        self._zoom, self._corner = 1.0, QPointF()
        self.picture = NetworkPicture(1.0, (), (), ())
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
            "A click on a message delivers it. Arrow keys left and right choose a device, up and "
            "down a message; the menu key tells what can be done to it. Control and the wheel zoom."
        )
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.setMinimumSize(160, 120)
        self.setMouseTracking(True)
        session.moved.connect(self._on_moved)
        session.device_selected.connect(lambda index: self.refresh())
        session.message_selected.connect(lambda serial: self.refresh())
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
        if slow and forwards and any(pill.current for pill in self.picture.pills):
            self.motion.start()

    def refresh(self) -> None:
        """Compute the layout again, and repaint."""
        snapshot = self._session.snapshot
        if snapshot is None:
            return
        last = self._session.last_message
        places = positions(len(snapshot.devices), self.layout_name)
        if self.layout_name == LAYOUTS[0] and len(snapshot.step.network.places) == len(
            snapshot.devices
        ):
            places = snapshot.step.network.places
        self.picture = network_picture(
            snapshot.devices,
            snapshot.waiting,
            (self.width(), self.height()),
            Ruler(self.font()),
            current=None
            if last is None
            else MessageInTransit(
                last.message, last.source or 0, last.destination or 0, last.text, True
            ),
            arrives=last is not None and last.kind == "receive",
            first=self._session.selected_device,
            places=places,
            moved=self._moved,
            edges=snapshot.step.network.edges,
        )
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
        session, last = self._session, self._session.last_message
        with QPainter(self) as painter:
            painter.fillRect(self.rect(), color(session.theme.surface))
            if session.snapshot is None:
                return
            painter.setTransform(self._transform(), True)
            moving = self.motion.state() == QVariantAnimation.State.Running
            NetworkPainter(
                painter,
                self.picture,
                session.snapshot,
                session.theme,
                self.font(),
                last,
                session.selected_device,
                session.selected_message,
                float(self.motion.currentValue()) if moving else 1.0,
                last is not None
                and any(
                    row.kind == "lose" and row.message == last.message
                    for row in session.events[last.row :]
                ),
            ).paint()

    def _transform(self) -> QTransform:
        return QTransform(self._zoom, 0, 0, self._zoom, self._corner.x(), self._corner.y())

    # -- what is where

    def _spot(self, place: QPointF) -> Point:
        """Return the point of the picture at a point of the widget."""
        point = self._transform().inverted()[0].map(place)
        return Point(point.x(), point.y())

    def _at(self, place: QPointF) -> tuple[Node | None, list[MessageInTransit]]:
        """Return the device or the messages in transit at a point of the widget."""
        spot = self._spot(place)
        serials = [pill.serial for pill in self.picture.pills_at(spot)]
        known = {one.serial: one for one in self._session.waiting}
        found = [known[serial] for serial in serials if serial in known]
        return (None, found) if found else (self.picture.node_at(spot), [])

    def _chosen(self) -> tuple[Node | None, list[MessageInTransit]]:
        """Return the device or message for which the menu key opens a menu."""
        serial, index = self._session.selected_message, self._session.selected_device
        found = [one for one in self._session.waiting if one.serial == serial]
        if self._on_message and found:
            return None, found
        return next((node for node in self.picture.nodes if node.index == index), None), []

    def _text_of(self, node: Node | None, messages: Sequence[MessageInTransit]) -> str:
        if messages:
            return "\n".join([*(one.about for one in messages[:12]), "A click delivers it."])
        if node is not None and self._session.snapshot is not None:
            return self._session.snapshot.devices[node.index].condition
        return ""

    def tip_at(self, place: QPointF) -> str:
        """Return the text of the tooltip at a position."""
        return as_tooltip(self._text_of(*self._at(place)))

    # -- menus

    def contextMenuEvent(self, event: QContextMenuEvent | None) -> None:  # noqa: N802
        """Open the menu of the item under the mouse or of the selected one."""
        if event is None:
            return
        by_key = event.reason() == QContextMenuEvent.Reason.Keyboard
        node, messages = self._chosen() if by_key else self._at(QPointF(event.pos()))
        place = event.globalPos()
        if by_key and node is not None:
            place = self.mapToGlobal(self._transform().map(qpoint(node.center)).toPoint())
        if messages:
            open_menu(message_menu(self._session, messages, self), place)
        elif node is not None and (device := self._session.device(node.index)):
            open_menu(device_menu(self._session, device, self), place)

    # -- hands

    def event(self, event: QEvent | None) -> bool:
        """Show a tooltip."""
        if isinstance(event, QHelpEvent) and event.type() == QEvent.Type.ToolTip:
            QToolTip.showText(event.globalPos(), self.tip_at(QPointF(event.pos())), self)
            return True
        return super().event(event)

    def mousePressEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Deliver a message, select a device, or begin to drag."""
        if event is None or event.button() != Qt.MouseButton.LeftButton:
            return
        node, messages = self._at(event.position())
        self._pressed = event.position()
        self._on_message = bool(messages)
        if len(messages) == 1:
            self._session.request("deliver", messages[0].serial)
        elif messages:
            open_menu(message_menu(self._session, messages, self), event.globalPosition().toPoint())
        elif node is not None:
            self._dragged = node.index
            self._session.select_device(node.index)
        elif link := self.picture.channel_at(self._spot(event.position())):
            self._session.request("act", "cut", link[0] * LINK + link[1])

    def mouseMoveEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Move the device that is dragged, or the enlarged picture."""
        if event is None:
            return
        if self._pressed is None:
            hand = bool(self._at(event.position())[1])
            shape = Qt.CursorShape.PointingHandCursor if hand else Qt.CursorShape.ArrowCursor
            self.setCursor(shape)
            return
        moved = event.position() - self._pressed
        if self._dragged >= 0 and moved.manhattanLength() >= _DRAG:
            place = self._transform().inverted()[0].map(event.position())
            x, y = place.x() / self.width(), place.y() / self.height()
            self._moved[self._dragged] = Point(min(0.97, max(0.03, x)), min(0.97, max(0.03, y)))
            self.refresh()
        elif self._dragged < 0 and self._zoom > 1:
            self._pressed = event.position()
            self._look_from(self._corner + moved)

    def mouseReleaseEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """End dragging."""
        self._dragged, self._pressed = -1, None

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
            indices = [node.index for node in self.picture.nodes]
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


@dataclass
class NetworkPainter:
    """Paints a snapshot of the network. `last` is the last message that was sent or received, and
    `share` how much of its way to its place it has come, from 0 to 1.
    """

    painter: QPainter
    picture: NetworkPicture
    snapshot: Snapshot
    theme: Theme
    font: QFont
    last: EventRow | None = None
    selected_device: int = -1
    selected_message: int = 0
    share: float = 1.0
    is_lost: bool = False

    def paint(self) -> None:
        """Paint all shapes of the picture, from the back to the front."""
        self.painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        self._channels()
        self._related()
        current = next((pill for pill in self.picture.pills if pill.current), None)
        if current is not None:
            self._way(current)
        for node in self.picture.nodes:
            self._device(node)
        for pill in reversed(self.picture.pills):
            self._pill(pill)
        for one, other in self.snapshot.step.failure.waits if self.snapshot.step.failure else ():
            self._wait(one, other)

    def _channels(self) -> None:
        painter, picture, theme, unit = self.painter, self.picture, self.theme, self.picture.unit
        sides = [{one: at for at, group in enumerate(split) for one in group}
                 for split in self.snapshot.step.network.splits]  # fmt: skip
        usual = pen(color(theme.lane), 1.2 * unit)
        if self.snapshot.step.network.edges is not None:  # then it matters who is linked
            usual = pen(color(blend(theme.lane, theme.muted, 0.4)), 2.5 * unit)
        for one, other in picture.channels:
            apart = ((side.get(one), side.get(other)) for side in sides)
            cut = any(None not in ends and ends[0] != ends[1] for ends in apart)
            painter.setPen(pen(color(theme.bad), 3 * unit, _DASHED) if cut else usual)
            start, end = picture.nodes[one].center, picture.nodes[other].center
            painter.drawLine(qpoint(start), qpoint(end))

    def _related(self) -> None:
        """Paint lines from the selected or acting device to its partners, such as its coterie."""
        chosen = self.selected_device
        if chosen < 0 and self.last is not None and self.last.device is not None:
            chosen = self.last.device
        if not 0 <= chosen < len(self.picture.nodes):
            return
        start = self.picture.nodes[chosen].center
        ink = color(self.theme.device(chosen), 0.45 if chosen == self.selected_device else 0.25)
        self.painter.setPen(pen(ink, 7 * self.picture.unit))
        for index in self.snapshot.devices[chosen].related:
            if 0 <= index < len(self.picture.nodes):
                self.painter.drawLine(qpoint(start), qpoint(self.picture.nodes[index].center))

    def _way(self, pill: Pill) -> None:
        """Paint the arrow of the current message; it reaches the receiver only on arrival."""
        if pill.source == pill.destination or not 0 <= pill.destination < len(self.picture.nodes):
            return
        painter, picture, unit = self.painter, self.picture, self.picture.unit
        ink = color(self.theme.bad if self.is_lost else self.theme.device(pill.source))
        one, other = picture.nodes[pill.source], picture.nodes[pill.destination]
        start = one.center.towards(other.center, one.radius + 4 * unit)
        end = other.center.towards(one.center, other.radius + 5 * unit)
        if not self._arrives:  # it has left its sender, and is not there yet
            whole = math.dist(start, end)
            parts = [whole * part / 40 for part in range(14, 40)]
            points = {one: start.towards(end, one) for one in parts}
            below = (
                one
                for one, point in points.items()
                if pill.box.overlaps(Box(*point, 1, 1))
                or picture.node_at(point) not in (None, other)
            )
            end = start.towards(end, min(0.9 * whole, max(below, default=parts[0]) + 34 * unit))
        painter.setPen(pen(ink, 5 * unit))
        painter.drawLine(qpoint(start), qpoint(end.towards(start, 10 * unit)))
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(ink)
        painter.drawPolygon(qpolygon(arrow_head(end, start, 20 * unit)))

    def _device(self, node: Node) -> None:
        painter, theme, unit = self.painter, self.theme, self.picture.unit
        view = self.snapshot.devices[node.index]
        center, radius = qpoint(node.center), node.radius
        active = self.last is not None and self.last.device == node.index
        stopped = bool({"crashed", "failed"} & {*view.flags})
        inside = "inside" in view.flags
        main = theme.bad if stopped else theme.inside if inside else theme.device(node.index)
        own = color_by_name(view.color)
        filled = not stopped and (inside or active)
        fill = own or (main if filled else theme.surface)
        if inside:
            painter.setPen(Qt.PenStyle.NoPen)
            painter.setBrush(color(main, 0.22))
            painter.drawEllipse(center, radius * 1.28, radius * 1.28)
        faint = ("ended" in view.flags) and not active and not stopped
        painter.setOpacity(0.5 if faint else 1.0)
        style = _DASHED if "waiting" in view.flags and not filled else Qt.PenStyle.SolidLine
        painter.setPen(
            pen(color(main), (5 if active else 3) * max(0.4, min(unit, radius / 20)), style)
        )
        painter.setBrush(color(fill))
        corners = corners_of(view.shape, node.center, radius)
        if corners:
            painter.drawPolygon(qpolygon(corners))
        else:
            painter.drawEllipse(center, radius, radius)
        if stopped:
            painter.setPen(pen(color(theme.bad, 0.6), 0.1 * radius))
            draw_cross(painter, center, radius * 0.6)
        if radius > 8:
            painter.setFont(sized(self.font, min(26 * unit, radius * 0.85), bold=True))
            ink = text_color_on(own) if own else theme.on_color if filled else theme.text
            painter.setPen(color(ink))
            painter.drawText(
                qrect(Box.around(node.center, 2 * radius, 2 * radius)), _CENTER, view.label
            )
        painter.setOpacity(1.0)
        if node.index == self.selected_device:
            painter.setBrush(Qt.BrushStyle.NoBrush)
            painter.setPen(pen(color(theme.text), 2 * unit))
            painter.drawEllipse(center, radius + 6 * unit, radius + 6 * unit)
        self._words(node, theme.bad if stopped else theme.text)

    def _words(self, node: Node, ink: str) -> None:
        """Paint the label beside a device: its status, and its latest changes highlighted."""
        if node.box is None:
            return
        painter, theme, unit = self.painter, self.theme, self.picture.unit
        line = node.box.height / len(node.words)
        view = self.snapshot.devices[node.index]
        changes = len(node.words) - len(view.changes)
        for number, text in enumerate(node.words):
            area = QRectF(node.box.x, node.box.y + number * line, node.box.width, line)
            change = number >= changes
            painter.setFont(sized(self.font, 17 * unit, bold=change))
            ground = color(theme.lit) if change else color(theme.surface, 0.85)
            painter.fillRect(
                painter.boundingRect(area, _CENTER, text).adjusted(-2, 0, 2, 0), ground
            )
            painter.setPen(color(ink))
            painter.drawText(area, _CENTER, text)

    def _pill(self, pill: Pill) -> None:
        painter, theme, unit = self.painter, self.theme, self.picture.unit
        ink, box = color(theme.device(pill.source)), qrect(pill.box)
        if pill.current:
            box.translate(self._behind(pill) * (1 - self.share))
            ink = color(theme.bad) if self.is_lost else ink
        chosen = pill.serial == self.selected_message and not pill.current
        if not pill.current:
            self._arrow(pill)
            if not pill.text:
                return
        painter.setPen(pen(color(theme.text) if chosen else ink, (3.5 if chosen else 2) * unit))
        painter.setBrush(ink if pill.current else color(theme.surface))
        painter.drawRoundedRect(box, 6 * unit, 6 * unit)
        painter.setFont(sized(self.font, (18 if pill.current else 14) * unit, bold=True))
        painter.setPen(color(theme.on_color) if pill.current else ink)
        painter.drawText(box, _CENTER, pill.text)

    def _arrow(self, pill: Pill) -> None:
        """Paint a message on its way as a small arrow to its destination."""
        painter, theme, nodes = self.painter, self.theme, self.picture.nodes
        middle, size = qrect(pill.spot).center(), pill.spot.width
        start = nodes[pill.source].center
        known = 0 <= pill.destination < len(nodes) and pill.destination != pill.source
        end = nodes[pill.destination].center if known else Point(middle.x(), middle.y())
        length = math.dist(start, end) or 1.0
        x, y = (end.x - start.x) / length * size, (end.y - start.y) / length * size
        tip = Point(middle.x() + 0.65 * x, middle.y() + 0.65 * y)
        tail = Point(middle.x() - 0.65 * x, middle.y() - 0.65 * y)
        chosen = pill.serial == self.selected_message
        ink = color(theme.text if chosen else theme.device(pill.source))
        painter.setPen(pen(ink, 0.24 * size))
        painter.drawLine(qpoint(tail), qpoint(tip.towards(tail, 0.5 * size)))
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(ink)
        painter.drawPolygon(qpolygon(arrow_head(tip, tail, 0.85 * size)))

    @property
    def _arrives(self) -> bool:
        return self.last is not None and self.last.kind == "receive"

    def _behind(self, pill: Pill) -> QPointF:
        """Return how far behind its place the message at hand begins to move."""
        start = self.picture.nodes[pill.source].center
        share, center = 0.2 if self._arrives else 1.0, pill.center
        return QPointF((start.x - center.x) * share, (start.y - center.y) * share)

    def _wait(self, one: int, other: int) -> None:
        """Paint a bent arrow from a device to the one it waits for."""
        painter, picture, unit = self.painter, self.picture, self.picture.unit
        ink = color(self.theme.bad)
        start, end = picture.nodes[one], picture.nodes[other]
        length = math.dist(start.center, end.center) or 1.0
        bend = 46 * unit / length
        middle = Point(
            (start.center.x + end.center.x) / 2 + bend * (end.center.y - start.center.y),
            (start.center.y + end.center.y) / 2 - bend * (end.center.x - start.center.x),
        )
        begin = start.center.towards(middle, start.radius + 7 * unit)
        tip = end.center.towards(middle, end.radius + 7 * unit)
        path = QPainterPath(qpoint(begin))
        path.quadTo(qpoint(middle), qpoint(tip.towards(middle, 10 * unit)))
        painter.setPen(pen(ink, 5 * unit))
        painter.setBrush(Qt.BrushStyle.NoBrush)
        painter.drawPath(path)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(ink)
        painter.drawPolygon(qpolygon(arrow_head(tip, middle, 20 * unit)))
