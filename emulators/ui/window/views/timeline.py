"""The timeline of the window: the slider over the run, and the number of the current step.

`TimelineRow` keeps the slider in step with the run. `Timeline` is the slider, which paints itself
and takes the mouse.
"""

from __future__ import annotations

from PyQt6.QtCore import QEvent, QPointF, QRectF, QSignalBlocker, Qt
from PyQt6.QtGui import QHelpEvent, QMouseEvent, QPainter, QPaintEvent, QPalette
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QSlider, QToolTip, QWidget

from emulators.ui.window.model.session import Session
from emulators.ui.window.model.snapshot import Snapshot
from emulators.ui.window.views.headline_text import get_clock_text
from emulators.ui.window.views.open_questions import (
    has_open_question,
    has_pending_question,
    list_later_captions,
)
from emulators.ui.window.widgets.labels import to_tooltip_html
from emulators.ui.window.widgets.paint_tools import draw_cross, make_color, make_pen
from emulators.ui.window.widgets.qt_helpers import describe_widget

_STEPS_PER_PAGE = 10
# While the end of the run is unknown, the track goes on for some steps after the known ones.
_MIN_UNKNOWN_STEPS = 20
_UNKNOWN_STEPS_SHARE = 0.15

# These are in pixels.
_KNOB_RADIUS = 9
_OUTLINE_WIDTH = 2
_CROSS_RADIUS = 0.36 * _KNOB_RADIUS
_TRACK_WIDTH = 5
_TRACK_INSET = _KNOB_RADIUS + 1
_VERTICAL_PADDING = 2
_TICK_WIDTH = 3
_TICK_REACH = 7
_SNAP_DISTANCE = 4


class TimelineRow(QWidget):
    """The slider, and beside it the number of the step. The full view adds its round or time."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self._slider_includes_end = False
        self.slider = Timeline(session, self)
        self.label = QLabel(self)
        self.clock = QLabel(self)
        self.clock.setTextFormat(Qt.TextFormat.PlainText)

        layout = QHBoxLayout(self)
        layout.setContentsMargins(0, 0, 0, 0)
        layout.addWidget(self.slider, stretch=1)
        for label in (self.clock, self.label):
            label.setAlignment(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)
            label.setForegroundRole(QPalette.ColorRole.PlaceholderText)
            layout.addWidget(label)

        self.slider.valueChanged.connect(self._on_slider_moved)
        session.moved.connect(self._on_moved)
        session.progressed.connect(self._show_progress)

    def show_lecture_view(self, on: bool) -> None:
        """Switch between the lecture view and the full view."""
        self.clock.setVisible(not on)
        self.slider.is_lecture_view = on
        self.slider.update()

    def _on_slider_moved(self, position: int) -> None:
        self.session.request("go_to", position)
        self._show_step_number(position)

    def _show_progress(self, position: int) -> None:
        """Show how far a long jump has come, unless the user is holding the knob."""
        if self.slider.isSliderDown():
            return
        with QSignalBlocker(self.slider):
            self.slider.setMaximum(max(self.slider.maximum(), position))
            self.slider.setValue(position)
        self._show_step_number(position)

    def _on_moved(self, snapshot: Snapshot) -> None:
        """Show the new step, but leave the knob alone while the user is holding it."""
        if not self.slider.isSliderDown():
            self._update_slider(snapshot)
            self._show_step_number(snapshot.position)
        # The minimum width keeps the slider from changing its length with every step.
        self.clock.setMinimumWidth(self.fontMetrics().horizontalAdvance("round 000"))
        self.clock.setText(get_clock_text(snapshot.step))
        self.slider.update()

    def _update_slider(self, snapshot: Snapshot) -> None:
        """Let the slider span the known steps, and put its knob on the current one."""
        story = self.session.story
        first_step = 0 if story is None else story.steps[0].number
        caption_steps = [caption.step for caption in snapshot.captions]
        last_step = max(snapshot.branch_steps, snapshot.position, *caption_steps)
        with QSignalBlocker(self.slider):
            self.slider.setRange(first_step, last_step)
            self.slider.setValue(snapshot.position)
        self._slider_includes_end = snapshot.end == self.slider.maximum()
        self.slider.is_complete = self._slider_includes_end or story is not None

    def _show_step_number(self, position: int) -> None:
        """Show "step 4", or "step 4 of 9" if the run has ended or is known to go further."""
        step_count = self.slider.maximum()
        if self._slider_includes_end:  # The end has a position on the slider, but is not a step.
            step_count -= 1
        self.label.setMinimumWidth(self.fontMetrics().horizontalAdvance("step 000 of 000"))
        if self.slider.is_complete or position < step_count:
            self.label.setText(f"step {min(position, step_count)} of {step_count}")
        else:
            self.label.setText(f"step {position}")


class Timeline(QSlider):
    """The slider over the run, with a tick for each bookmark and a cross at the failure.

    A click on one of those goes to its step. The slider hides the future from an audience, and from
    everybody while a question is pending: of later bookmarks it then shows only the ticks, and
    while a question is open not even those.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(Qt.Orientation.Horizontal, parent)
        self._session = session
        self.is_lecture_view = False
        self.is_complete = False
        """Whether the run is known to have no steps beyond the slider's maximum."""
        describe_widget(
            self, "Timeline", "The position in this run; drag it to move through the run"
        )
        self.setPageStep(_STEPS_PER_PAGE)
        self.setMaximum(0)
        self.setMouseTracking(True)
        self.setFixedHeight(2 * (_KNOB_RADIUS + _VERTICAL_PADDING))

    # -- what is shown

    @property
    def _last_revealed_step(self) -> int:
        """The last step about which the slider may say what happens."""
        snapshot = self._session.snapshot
        has_audience = self.is_lecture_view or self._session.is_presented
        if snapshot is not None and (has_audience or has_pending_question(snapshot)):
            return snapshot.position
        return self.maximum()

    @property
    def failure(self) -> int | None:
        """The step of the failure, or None if there is none or it may not be revealed yet."""
        snapshot = self._session.snapshot
        if snapshot is None:
            return None
        step = snapshot.failure_step
        return step if self.minimum() <= step <= self._last_revealed_step else None

    @property
    def ticks(self) -> dict[int, str]:
        """The caption of each step that has a tick. It is empty if it may not be revealed yet."""
        snapshot = self._session.snapshot
        if snapshot is None:
            return {}
        shows_future = self._last_revealed_step > snapshot.position
        hidden_captions = () if shows_future else list_later_captions(snapshot)
        ticks: dict[int, str] = {}
        for caption in snapshot.captions:
            if caption not in hidden_captions:
                ticks.setdefault(caption.step, caption.text)
            elif not has_open_question(snapshot):
                ticks.setdefault(caption.step, "")
        return ticks

    # -- geometry

    @property
    def _track_length(self) -> int:
        return self.width() - 2 * _TRACK_INSET

    @property
    def _track_y(self) -> float:
        return self.height() / 2

    @property
    def _track_steps(self) -> float:
        known_steps = self.maximum() - self.minimum()
        if self.is_complete:
            return max(1, known_steps)
        return known_steps + max(_MIN_UNKNOWN_STEPS, _UNKNOWN_STEPS_SHARE * known_steps)

    def step_to_x(self, position: int) -> float:
        """Return the x at which the step with the number `position` is on the slider."""
        fraction = (position - self.minimum()) / self._track_steps
        return _TRACK_INSET + fraction * self._track_length

    def _x_to_step(self, x: float) -> int:
        """Return the step that is closest to an x. It may be outside the range of the slider."""
        fraction = (x - _TRACK_INSET) / max(1, self._track_length)
        return self.minimum() + round(fraction * self._track_steps)

    def _find_marked_step(self, x: float) -> int | None:
        """Return the step of the cross or of the nearest tick, if that is close to an x."""

        def measure_distance(step: int) -> float:
            return abs(self.step_to_x(step) - x)

        if self.failure is not None and measure_distance(self.failure) <= _KNOB_RADIUS:
            return self.failure
        close_steps = [step for step in self.ticks if measure_distance(step) <= _SNAP_DISTANCE]
        return min(close_steps, key=measure_distance, default=None)

    # -- painting

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the track with its ticks, the knob, and the cross of a failure."""
        with QPainter(self) as painter:
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            self._paint_track(painter)
            self._paint_ticks(painter)
            self._paint_knob(painter)
            if self.failure is not None:
                self._paint_cross(painter, self.failure)

    def _paint_track(self, painter: QPainter) -> None:
        """Paint the track: dark up to the knob, light for the other known steps, and then thin."""
        theme = self._session.theme
        y = self._track_y
        start = QPointF(_TRACK_INSET, y)
        painter.setPen(make_pen(make_color(theme.lane), _OUTLINE_WIDTH))
        painter.drawLine(start, QPointF(_TRACK_INSET + self._track_length, y))
        painter.setPen(make_pen(make_color(theme.lane), _TRACK_WIDTH))
        painter.drawLine(start, QPointF(self.step_to_x(self.maximum()), y))
        painter.setPen(make_pen(make_color(theme.muted), _TRACK_WIDTH))
        painter.drawLine(start, QPointF(self.step_to_x(self.sliderPosition()), y))

    def _paint_ticks(self, painter: QPainter) -> None:
        color = make_color(self._session.theme.text)
        top = self._track_y - _TICK_REACH
        for step in self.ticks:
            left = round(self.step_to_x(step)) - _TICK_WIDTH // 2
            painter.fillRect(QRectF(left, top, _TICK_WIDTH, 2 * _TICK_REACH), color)

    def _paint_knob(self, painter: QPainter) -> None:
        theme = self._session.theme
        center = QPointF(self.step_to_x(self.sliderPosition()), self._track_y)
        radius = _KNOB_RADIUS - _OUTLINE_WIDTH / 2
        painter.setPen(make_pen(make_color(theme.text), _OUTLINE_WIDTH))
        painter.setBrush(make_color(theme.surface))
        painter.drawEllipse(center, radius, radius)

    def _paint_cross(self, painter: QPainter, failure_step: int) -> None:
        theme = self._session.theme
        center = QPointF(self.step_to_x(failure_step), self._track_y)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(make_color(theme.bad))
        painter.drawEllipse(center, _KNOB_RADIUS, _KNOB_RADIUS)
        painter.setPen(make_pen(make_color(theme.on_color), _OUTLINE_WIDTH))
        draw_cross(painter, center, _CROSS_RADIUS)

    # -- events

    def event(self, event: QEvent | None) -> bool:
        """Show a tooltip for what is under the mouse."""
        if isinstance(event, QHelpEvent) and event.type() == QEvent.Type.ToolTip:
            text = self._format_tooltip(event.x())
            QToolTip.showText(event.globalPos(), to_tooltip_html(text), self)
            return True
        return super().event(event)

    def _format_tooltip(self, x: float) -> str:
        step = self._find_marked_step(x)
        if step is None:
            return "Drag to move through the run"
        caption = self.ticks.get(step)
        return f"Step {step}: {caption}" if caption else f"Step {step}"

    def mousePressEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Go to the step that was clicked, snapping to the cross or a tick."""
        if event is None:
            return
        x = event.position().x()
        marked_step = self._find_marked_step(x)
        self.setSliderDown(True)
        self.setValue(self._x_to_step(x) if marked_step is None else marked_step)

    def mouseMoveEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Drag the knob, or show a hand over the cross or a tick."""
        if event is None:
            return
        if self.isSliderDown():
            self.setValue(self._x_to_step(event.position().x()))
        elif self._find_marked_step(event.position().x()) is not None:
            self.setCursor(Qt.CursorShape.PointingHandCursor)
        else:
            self.unsetCursor()

    def mouseReleaseEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Let go of the knob."""
        self.setSliderDown(False)
