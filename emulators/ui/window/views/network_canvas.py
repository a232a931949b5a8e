"""The canvas of the network: it lays out the picture of a step, paints, animates and zooms it.

`emulators.views.visualization.network` decides where things are, and `network_view` adds the
handling of mouse and keys.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

from msgspec.structs import replace
from PyQt6.QtCore import QEasingCurve, QPointF, QSize, QVariantAnimation
from PyQt6.QtGui import QFont, QPainter, QPaintEvent, QResizeEvent, QTransform, QWheelEvent
from PyQt6.QtWidgets import QApplication, QStyle, QWidget

from emulators.support.base.time_units import ROUND
from emulators.ui.window.model.session import Session
from emulators.ui.window.model.snapshot import NO_STEP, Snapshot
from emulators.ui.window.views.input_events import compute_wheel_zoom, is_control_held
from emulators.ui.window.widgets.fonts import MIN_LEGIBLE_SIZE
from emulators.ui.window.widgets.paint_tools import make_color, to_qpoint
from emulators.ui.window.widgets.painting import paint
from emulators.ui.window.widgets.qt_helpers import signal
from emulators.ui.window.widgets.theme import Theme
from emulators.views.visualization.description import EventRow, Step
from emulators.views.visualization.drawing import Shape
from emulators.views.visualization.network.board import Board, BoardBuilder
from emulators.views.visualization.network.device_picture import DevicePicture
from emulators.views.visualization.network.font_size import FontSizeChooser
from emulators.views.visualization.network.lane_board import LaneBoard, LaneBoardBuilder
from emulators.views.visualization.network.lane_table import MAX_FONT_SIZE, LaneTable, fit_table
from emulators.views.visualization.network.layout import LAYOUTS, NetworkPicture, compute_positions
from emulators.views.visualization.network.layout_canvas import Piece
from emulators.views.visualization.network.link_layout import Flight
from emulators.views.visualization.network.links import get_endpoints
from emulators.views.visualization.network.pills import Pill, build_event_pill
from emulators.views.visualization.network.traffic import Journey, Traffic
from emulators.views.visualization.shapes import Box, Point

MIN_NETWORK_SIZE = QSize(160, 120)
_DEFAULT_LAYOUT = LAYOUTS[0]
_ANIMATION_MILLISECONDS = 450
_MAX_ZOOM = 8.0


class NetworkCanvas(QWidget):
    """Paints the network at a step, or at a point in simulated time while Play follows the clock.

    In the lecture view, the picture is a `LaneTable` with a row for each device if the run suits
    that and the table fits. Otherwise it is a `NetworkPicture`.
    """

    crowded = signal()
    """Emitted when the picture would be easier to read with more width."""
    laid_out = signal()
    """Emitted after each new layout."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self.layout_name = _DEFAULT_LAYOUT
        self.picture: DevicePicture | None = None
        self.lane_board: LaneBoard | None = None
        """The contents of the table, if one is allowed and the run suits it. It may not fit."""
        self.em = float(MIN_LEGIBLE_SIZE)
        """The font size in pixels, which is the unit of the picture's coordinates."""
        self.is_crowded = False

        self._board_builder = BoardBuilder()
        self._lane_board_builder = LaneBoardBuilder(session.story.steps if session.story else ())
        self._font_size_chooser = FontSizeChooser(MIN_LEGIBLE_SIZE)
        self._widest_table = 0.0
        self._table_height = 0
        self._table_card_width: int | None = None
        self._dragged_positions: dict[int, Point] = {}
        """Where the user has dragged devices to, as fractions of the width and the height."""
        self._zoom = 1.0
        self._origin = QPointF()
        """The pixel at which the top left corner of the zoomed picture lies."""

        self.is_animated = False
        self.motion = QVariantAnimation(self)
        """Moves the message of a step. Its value goes from 0 to 1."""
        self.motion.setStartValue(0.0)
        self.motion.setEndValue(1.0)
        self.motion.setDuration(_ANIMATION_MILLISECONDS)
        self.motion.setEasingCurve(QEasingCurve.Type.OutCubic)
        self.motion.valueChanged.connect(lambda progress: self.update())
        self._traffic: Traffic | None = None
        """The moving messages, while Play follows the clock."""
        self._previous_position = NO_STEP

        self.setMinimumSize(MIN_NETWORK_SIZE)
        self._connect_signals()

    def _connect_signals(self) -> None:
        session = self._session
        session.playback.ticked.connect(self.update)
        session.moved.connect(self._on_moved)
        session.opened.connect(self._forget_run)
        session.device_selected.connect(self.refresh)
        session.message_selected.connect(self.refresh)
        session.filter_changed.connect(self.refresh)
        session.theme_changed.connect(self.refresh)

    @property
    def shows_table(self) -> bool:
        """Whether the picture is the table of the lecture view."""
        return isinstance(self.picture, LaneTable)

    @property
    def frame(self) -> Box:
        """The bounds of the whole picture, in em."""
        return Box(0, 0, self.width() / self.em, self.height() / self.em)

    def animate(self, on: bool) -> None:
        """Switch the animation of messages on or off."""
        self.is_animated = on

    def arrange(self, layout: str) -> None:
        """Arrange the devices in a circle, line, star or grid, and undo any dragging.

        If the network has a topology of its own, that takes the place of the circle.
        """
        self.layout_name = layout
        self._dragged_positions.clear()
        self.refresh()

    def allow_table(self, card_width: int | None) -> None:
        """Allow a table that shares `card_width` pixels with the diagram. None forbids a table."""
        if card_width != self._table_card_width:
            self._table_card_width = card_width
            self.refresh()

    def _forget_run(self) -> None:
        self._board_builder = BoardBuilder()
        self._lane_board_builder = LaneBoardBuilder()
        self._widest_table = 0.0
        self._table_height = 0

    def _on_moved(self, snapshot: Snapshot) -> None:
        self.motion.stop()
        is_next_step = snapshot.position == self._previous_position + 1
        self._previous_position = snapshot.position
        self.refresh()
        if is_next_step and self._can_animate_step():
            self.motion.start()

    def _can_animate_step(self) -> bool:
        if not self.is_animated or self._session.is_too_fast_to_animate:
            return False
        if self.shows_table or self._traffic is not None:
            return False
        return self._session.last_message is not None and _desktop_allows_animations()

    # -- layout

    def refresh(self) -> None:
        """Compute the layout again, and repaint."""
        snapshot = self._session.snapshot
        if snapshot is None:
            return
        if self._table_card_width is not None and self.layout_name == _DEFAULT_LAYOUT:
            self.lane_board = self._lane_board_builder.build(snapshot.step)
        else:
            self.lane_board = None
        self._traffic = None
        self.is_crowded = False
        if not self._try_table_layout(snapshot.step):
            self._lay_out_network(snapshot)
        self.update()
        self.laid_out.emit()

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Compute the layout for the new size."""
        self.refresh()

    @property
    def _preferred_font_size(self) -> float:
        return MIN_LEGIBLE_SIZE * self._session.theme.font_scale

    def _try_table_layout(self, step: Step) -> bool:
        """Make the picture a table if one is allowed and fits, and return whether it does."""
        if self.lane_board is None or self._table_card_width is None:
            return False
        font_size = round(self._preferred_font_size)
        max_size = MAX_FONT_SIZE
        if step.is_focused and self.height() == self._table_height:
            # The side pane makes way for a failure, but a larger font would move the rows.
            max_size = round(self.em)
        fit = fit_table(
            self.lane_board,
            self._table_card_width,
            self.height(),
            font_size,
            MIN_LEGIBLE_SIZE,
            max_size,
        )
        if fit is None:
            return False
        self.em, table = fit
        self._zoom = 1.0
        self._origin = QPointF()
        self.picture = LaneTable(
            self.lane_board,
            table,
            self.height() / self.em,
            selected=self._session.selected_device,
            timers=step.timers,
            time=step.time,
            can_heal=self._session.story is None,
            # A table only grows, so that the diagram does not move back and forth.
            min_width=self._widest_table if self._session.story is None else math.inf,
        )
        self._widest_table = self.picture.width
        self._table_height = self.height()
        return True

    def _lay_out_network(self, snapshot: Snapshot) -> None:
        """Make the picture a network of devices and messages, and report if it is crowded."""
        step = self._apply_chosen_layout(snapshot.step)
        sends = self._session.history.list_sends_in_transit()
        board = self._board_builder.build(step, self._session.events, len(sends))
        follows_clock = self._session.playback.time is not None
        if follows_clock:
            # The traffic draws all messages then, so the picture itself must not.
            board = replace(board, messages=(), together=(), acting=(), front=())
            sends = []

        self.em, picture = self._fit_network(board, step, sends)
        self.picture = picture
        has_small_font = self.em < self._preferred_font_size - 1
        self.is_crowded = picture.is_cramped or bool(picture.folded) or has_small_font
        if self.is_crowded:
            self.crowded.emit()
        if follows_clock:
            journeys = self._list_journeys_in_transit(snapshot) + self._list_lost_journeys(step)
            self._traffic = Traffic(journeys, picture)

    def _apply_chosen_layout(self, step: Step) -> Step:
        if self.layout_name == _DEFAULT_LAYOUT:
            return step
        positions = compute_positions(len(step.devices), self.layout_name)
        network = replace(step.network, places=positions, ring=())
        return replace(step, network=network)

    def _fit_network(
        self, board: Board, step: Step, sends: Sequence[EventRow]
    ) -> tuple[float, NetworkPicture]:
        """Return the font size that suits the widget, and the picture laid out in that size.

        `sends` are the events that have sent the messages in transit.
        """
        session = self._session
        events = session.events
        flights = [Flight(*get_endpoints(send), send.row) for send in sends]

        def build_message_pill(row: int) -> Pill:
            return build_event_pill(events[row], len(step.devices))

        def build_picture(em: float) -> NetworkPicture:
            return NetworkPicture(
                board,
                (self.width() / em, self.height() / em),
                flights,
                build_message_pill,
                rows=step.rows,
                selected=session.selected_device,
                together=session.step_filter.broadcasts,
                moved=self._dragged_positions,
                timers=step.timers,
                time=step.time,
                can_heal=session.story is None,
            )

        return self._font_size_chooser.choose(
            self.width(), self.height(), self._preferred_font_size, build_picture
        )

    def _list_journeys_in_transit(self, snapshot: Snapshot) -> list[Journey]:
        messages_by_serial = {message.serial: message for message in snapshot.waiting}
        journeys = []
        for send in self._session.history.list_sends_in_transit():
            message = messages_by_serial.get(send.message)
            if message is not None:
                journeys.append(Journey(send, message.sent, message.arrives))
        return journeys

    def _list_lost_journeys(self, step: Step) -> list[Journey]:
        """Return the messages that were lost at most one round before a step, the latest first."""
        history = self._session.history
        journeys = []
        for event in reversed(history.rows):
            if event.time < step.time - ROUND:
                break
            if event.kind != "lose":
                continue
            send_row = history.find_send_row(event)
            if send_row is not None:
                send = history.rows[send_row]
                journeys.append(Journey(send, send.time, send.time + ROUND, is_lost=True))
        return journeys

    # -- painting

    def list_pieces(self) -> list[Piece]:
        """Return the pieces of the picture as it is shown now, from the back to the front."""
        if self.picture is None:
            return []
        time = self._session.playback.time
        if time is None:
            return self.picture.pieces
        if self._traffic is None:
            return self.picture.draw_at_time(time)
        paths, messages = self._traffic.draw_at_time(time)
        return paths + self.picture.draw_at_time(time) + messages

    def _draw_overlay(self, pieces: Sequence[Piece]) -> Sequence[Shape]:
        """Return the shapes to paint over the pieces of the picture. Subclasses override this."""
        return ()

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the network and its overlay."""
        theme = self._session.theme
        pieces = self.list_pieces()
        is_moving = self.motion.state() == QVariantAnimation.State.Running
        progress = float(self.motion.currentValue()) if is_moving else 1.0
        with QPainter(self) as painter:
            painter.fillRect(self.rect(), make_color(theme.surface))
            painter.setTransform(self._zoom_transform, combine=True)
            paint_pieces(painter, pieces, theme, self.font(), self.em, left=1 - progress)
            paint(painter, self._draw_overlay(pieces), theme, self.font(), self.em)

    # -- zooming

    @property
    def _zoom_transform(self) -> QTransform:
        """Maps the pixels of the unzoomed picture to those of the widget."""
        return QTransform(self._zoom, 0, 0, self._zoom, self._origin.x(), self._origin.y())

    def _map_to_picture(self, position: QPointF) -> Point:
        """Convert a position in the widget, in pixels, to a point of the picture, in em."""
        inverse, _ = self._zoom_transform.inverted()
        point = inverse.map(position) / self.em
        return Point(point.x(), point.y())

    def wheelEvent(self, event: QWheelEvent | None) -> None:  # noqa: N802
        """Zoom around the mouse pointer if Control is held."""
        if event is not None and is_control_held(event):
            self.zoom(compute_wheel_zoom(event), event.position())
            event.accept()

    def zoom(self, factor: float, at: QPointF | None = None) -> None:
        """Zoom by a factor around the position `at`, which is the center by default.

        The picture never gets smaller than the widget, so a factor of 0 resets the zoom.
        """
        if self.shows_table:  # Its rows have to stay level with the lanes of the diagram.
            return
        anchor = QPointF(self.rect().center()) if at is None else at
        old_zoom = self._zoom
        self._zoom = min(_MAX_ZOOM, max(1.0, old_zoom * factor))
        distance_from_origin = (anchor - self._origin) * (self._zoom / old_zoom)
        self._move_origin(anchor - distance_from_origin)

    def _move_origin(self, origin: QPointF) -> None:
        """Move the picture's top left corner, but only so far that it still fills the widget."""
        min_x = self.width() * (1 - self._zoom)
        min_y = self.height() * (1 - self._zoom)
        x = min(0.0, max(min_x, origin.x()))
        y = min(0.0, max(min_y, origin.y()))
        self._origin = QPointF(x, y)
        self.update()


def _desktop_allows_animations() -> bool:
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
    """Paint the pieces of a picture, whose unit is `em` pixels.

    `left` is the fraction of their path that the animated pieces still have to travel.
    """
    for piece in pieces:
        end = to_qpoint(piece.at)
        start = end if piece.start is None else to_qpoint(piece.start)
        position = (end + (start - end) * left) * em
        painter.translate(position)
        paint(painter, piece.shapes, theme, font, em)
        painter.translate(-position)
