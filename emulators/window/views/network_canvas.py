"""Canvas of the network: lays the picture of a step out, animates it, and zooms.

Where things are is decided in emulators/visualization/network.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import takewhile

from msgspec.structs import replace
from PyQt6.QtCore import QEasingCurve, QPointF, Qt, QVariantAnimation
from PyQt6.QtGui import QFont, QPainter, QPaintEvent, QTransform, QWheelEvent
from PyQt6.QtWidgets import QApplication, QStyle, QWidget

from emulators.base.time_units import ROUND
from emulators.visualization.description import Step
from emulators.visualization.drawing import Shape
from emulators.visualization.history import find_lane_order
from emulators.visualization.network.board import BoardBuilder
from emulators.visualization.network.device_picture import DevicePicture
from emulators.visualization.network.font_size import FontSizeChooser
from emulators.visualization.network.lane_board import LaneBoard, LaneBoardBuilder
from emulators.visualization.network.lane_table import LaneTable, fit_table
from emulators.visualization.network.layout import LAYOUTS, NetworkPicture, compute_positions
from emulators.visualization.network.layout_canvas import Piece
from emulators.visualization.network.link_layout import Flight
from emulators.visualization.network.links import get_endpoints
from emulators.visualization.network.pills import build_pill
from emulators.visualization.network.traffic import Journey, Traffic
from emulators.visualization.shapes import Box, Point
from emulators.window.model.session import Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.widgets.basic import signal
from emulators.window.widgets.painting import paint
from emulators.window.widgets.theme import LEAST_TYPE, Theme, color, qpoint

_DURATION = 450
"""Milliseconds that a message is seen moving."""


class NetworkCanvas(QWidget):
    """Picture of the network at a step, or at a moment of Play in simulated time.

    It is `crowded` when it could use more width. Where a table is offered and the run has a
    `lane_board`, the picture is a `LaneTable` if that fits. `laid_out` follows each new picture.
    """

    crowded = signal()
    laid_out = signal()
    is_crowded = False

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self.layout_name = LAYOUTS[0]
        self._moved: dict[int, Point] = {}
        self._zoom = 1.0
        self._corner = QPointF()
        self._boards, self._type = BoardBuilder(), FontSizeChooser(LEAST_TYPE)
        self._lane_boards = LaneBoardBuilder(session.story.steps if session.story else ())
        self._card_width: int | None = None
        self.lane_board: LaneBoard | None = None
        self.picture: DevicePicture | None = None
        self._traffic: Traffic | None = None
        self.em = float(LEAST_TYPE)
        self.is_animated = False
        self.motion = QVariantAnimation(self)
        self.motion.setStartValue(0.0)
        self.motion.setEndValue(1.0)
        self.motion.setDuration(_DURATION)
        self.motion.setEasingCurve(QEasingCurve.Type.OutCubic)
        self.motion.valueChanged.connect(lambda share: self.update())
        self._last_position = -1
        self.setMinimumSize(160, 120)
        session.playback.ticked.connect(self.update)
        session.moved.connect(self._on_moved)
        session.opened.connect(lambda config: self._forget_run())
        session.device_selected.connect(lambda index: self.refresh())
        session.message_selected.connect(lambda serial: self.refresh())
        session.filter_changed.connect(lambda stops: self.refresh())
        session.theme_changed.connect(lambda theme: self.refresh())

    def animate(self, on: bool) -> None:
        """Switch the animation of messages on or off."""
        self.is_animated = on

    def offer_table(self, card_width: int | None) -> None:
        """Allow a table in a card of so many pixels, which it shares with the diagram; or none."""
        if card_width != self._card_width:
            self._card_width = card_width
            self.refresh()

    def _forget_run(self) -> None:
        self._boards = BoardBuilder()
        self._lane_boards = LaneBoardBuilder()

    def _on_moved(self, snapshot: Snapshot) -> None:
        self.motion.stop()
        forwards = snapshot.position == self._last_position + 1
        self._last_position = snapshot.position
        self.refresh()
        slow = self.is_animated and not self._session.is_too_fast_to_animate and _desktop_animates()
        has_message = self._session.last_message and not self.shows_table
        if slow and forwards and has_message and self._traffic is None:
            self.motion.start()

    def refresh(self) -> None:
        """Compute the layout again, and repaint."""
        snapshot = self._session.snapshot
        if snapshot is None:
            return
        lanes = find_lane_order(self._session.history.partitions, snapshot.step.rows - 1)
        allows_table = self._card_width is not None and self.layout_name == LAYOUTS[0]
        self.lane_board = self._lane_boards.build(snapshot.step, lanes) if allows_table else None
        self._traffic = None
        self.is_crowded = False
        if not self._lay_out_table(snapshot.step):
            self._lay_out_network(snapshot, lanes)
        self.update()
        self.laid_out.emit()

    def _lay_out_table(self, step: Step) -> bool:
        """Make the picture a table, and return whether that is possible."""
        board = self.lane_board
        session = self._session
        if board is None or self._card_width is None:
            return False
        wanted = round(LEAST_TYPE * session.theme.font_scale)
        fit = fit_table(board, self._card_width, self.height(), wanted, LEAST_TYPE)
        if fit is None:
            return False
        self.em, table = fit
        self._zoom, self._corner = 1.0, QPointF()
        self.picture = LaneTable(
            board,
            table,
            self.height() / self.em,
            selected=session.selected_device,
            timers=step.timers,
            time=step.time,
            can_heal=session.story is None,
        )
        return True

    @property
    def shows_table(self) -> bool:
        """Whether the picture is the table of the lecture view."""
        return isinstance(self.picture, LaneTable)

    def _lay_out_network(self, snapshot: Snapshot, lanes: Sequence[int]) -> None:
        session = self._session
        step = snapshot.step
        rows = session.events
        flying = session.history.list_sends_in_transit()
        count = len(step.devices)
        if self.layout_name != LAYOUTS[0]:
            places = compute_positions(count, self.layout_name)
            step = replace(step, network=replace(step.network, places=places, ring=()))
        board = self._boards.build(step, rows, len(flying), lanes)
        if is_in_time := session.playback.time is not None:  # the traffic has all messages
            board, flying = replace(board, messages=(), together=(), acting=(), front=()), []

        def lay_out(em: float) -> NetworkPicture:
            return NetworkPicture(
                board,
                (self.width() / em, self.height() / em),
                [Flight(*get_endpoints(row), row.row) for row in flying],
                lambda row: build_pill(rows[row].text, rows[row].marks, count),
                rows=step.rows,
                selected=session.selected_device,
                together=session.step_filter.broadcasts,
                moved=self._moved,
                timers=step.timers,
                time=step.time,
                can_heal=session.story is None,
            )

        wanted = LEAST_TYPE * session.theme.font_scale
        self.em, picture = self._type.choose(self.width(), self.height(), wanted, lay_out)
        self.picture = picture
        self.is_crowded = picture.is_cramped or bool(picture.folded) or self.em < wanted - 1
        if self.is_crowded:
            self.crowded.emit()
        if is_in_time:
            self._traffic = Traffic(list(self._journeys(snapshot)), picture)

    def arrange(self, layout: str) -> None:
        """Arrange the devices in a circle, line, star or grid.

        In place of a circle they stand as the topology of the network has them, if there is one.
        """
        self.layout_name = layout
        self._moved.clear()
        self.refresh()

    @property
    def frame(self) -> Box:
        """The whole picture, in em."""
        return Box(0, 0, self.width() / self.em, self.height() / self.em)

    def _journeys(self, snapshot: Snapshot) -> Iterator[Journey]:
        """Return the messages in transit, and those that have just been lost."""
        history = self._session.history
        waiting = {message.serial: message for message in snapshot.waiting}
        for row in history.list_sends_in_transit():
            if message := waiting.get(row.message):
                yield Journey(row, message.sent, message.arrives)
        since = snapshot.step.time - ROUND
        for row in takewhile(lambda row: row.time >= since, reversed(history.rows)):
            if row.kind == "lose" and (origin := history.find_send_row(row)) is not None:
                send = history.rows[origin]
                yield Journey(send, send.time, send.time + ROUND, is_lost=True)

    # -- painting

    def pieces(self) -> list[Piece]:
        """Return the pieces of the picture as it is shown, from the back to the front."""
        time = self._session.playback.time
        if self.picture is None:
            return []
        if time is None:
            return self.picture.pieces
        if self._traffic is None:
            return self.picture.at_time(time)
        ways, messages = self._traffic.at_time(time)
        return ways + self.picture.at_time(time) + messages

    def _overlay(self, pieces: Sequence[Piece]) -> Sequence[Shape]:
        """Return what is drawn over some pieces. Subclasses override this."""
        return ()

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the network."""
        theme, pieces = self._session.theme, self.pieces()
        with QPainter(self) as painter:
            painter.fillRect(self.rect(), color(theme.surface))
            painter.setTransform(self._transform(), True)
            is_moving = self.motion.state() == QVariantAnimation.State.Running
            left = 1 - float(self.motion.currentValue()) if is_moving else 0.0
            paint_pieces(painter, pieces, theme, self.font(), self.em, left)
            paint(painter, self._overlay(pieces), theme, self.font(), self.em)

    # -- zooming

    def _transform(self) -> QTransform:
        return QTransform(self._zoom, 0, 0, self._zoom, self._corner.x(), self._corner.y())

    def _spot(self, place: QPointF) -> Point:
        """Return the point of the picture at a point of the widget."""
        point = self._transform().inverted()[0].map(place) / self.em
        return Point(point.x(), point.y())

    def wheelEvent(self, event: QWheelEvent | None) -> None:  # noqa: N802
        """Zoom if Control is pressed."""
        if event is not None and event.modifiers() & Qt.KeyboardModifier.ControlModifier:
            self.zoom(1.0015 ** event.angleDelta().y(), event.position())
            event.accept()

    def zoom(self, factor: float, at: QPointF | None = None) -> None:
        """Enlarge or reduce the diagram around a point; 0 makes it fit the view."""
        if self.shows_table:  # Its rows have to stay level with the lanes.
            return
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
