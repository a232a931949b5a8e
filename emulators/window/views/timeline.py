"""The timeline of the window: the slider over the run, and the number of the current step.

`TimelineRow` keeps the slider in step with the run. `Timeline` is the slider, which paints itself
and takes the mouse. `timeline_pins` decides what is marked on it.
"""

from __future__ import annotations

from PyQt6.QtCore import QEvent, QPointF, QRectF, QSignalBlocker, Qt
from PyQt6.QtGui import (
    QColor,
    QFontMetricsF,
    QHelpEvent,
    QMouseEvent,
    QPainter,
    QPaintEvent,
    QPalette,
)
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QSlider, QToolTip, QWidget

from emulators.visualization.slider_labels import SliderLabel, place_slider_labels
from emulators.window.model.session import Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.views.headline_text import get_clock_text
from emulators.window.views.open_questions import has_pending_question
from emulators.window.views.timeline_pins import (
    TimelinePin,
    list_bookmark_pins,
    list_landmark_pins,
    rank_label_candidates,
)
from emulators.window.widgets.labels import to_tooltip_html
from emulators.window.widgets.paint_tools import draw_cross, make_color, make_pen
from emulators.window.widgets.qt_helpers import affects_text_layout, describe_widget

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
_LONG_TICK_REACH = 7
_SHORT_TICK_REACH = 2.5
_SNAP_DISTANCE = 4

# These are in line heights.
_LABEL_PADDING = 0.8
_MAX_LABEL_SHIFT = 11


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
            label.setAlignment(Qt.AlignmentFlag.AlignRight)
            label.setForegroundRole(QPalette.ColorRole.PlaceholderText)
            layout.addWidget(label, alignment=Qt.AlignmentFlag.AlignBottom)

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
        with QSignalBlocker(self.slider):
            self.slider.setRange(first_step, _find_last_known_step(snapshot))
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


def _find_last_known_step(snapshot: Snapshot) -> int:
    """Return the last step that the current branch has reached, or at which it has a caption."""
    branch = next(branch for branch in snapshot.branches if branch.number == snapshot.branch)
    caption_steps = [caption.step for caption in snapshot.captions]
    return max(branch.steps, snapshot.position, *caption_steps)


class Timeline(QSlider):
    """The slider over the run, with its failure, bookmarks, faults and the user's actions.

    A click on one of those goes to its step. The slider hides the future from an audience, and from
    everybody while a question is pending: of later bookmarks it then shows only the stars, and
    while a question is open not even those.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(Qt.Orientation.Horizontal, parent)
        self._session = session
        self.is_lecture_view = False
        self.is_complete = False
        """Whether the run is known to have no steps beyond the slider's maximum."""
        self._pins: list[TimelinePin] = []
        self._labels: list[SliderLabel] = []
        self._layout_key: object = None
        """The inputs from which the pins and the labels were computed."""
        describe_widget(
            self, "Timeline", "The position in this run; drag it to move through the run"
        )
        self.setPageStep(_STEPS_PER_PAGE)
        self.setMaximum(0)
        self.setMouseTracking(True)
        self._update_height()

    def _update_height(self) -> None:
        label_height = self.fontMetrics().height()
        self.setFixedHeight(label_height + 2 * (_KNOB_RADIUS + _VERTICAL_PADDING))

    # -- what is shown

    @property
    def _has_audience(self) -> bool:
        return self.is_lecture_view or self._session.is_presented

    @property
    def _last_revealed_step(self) -> int:
        """The last step about which the slider may say what happens."""
        snapshot = self._session.snapshot
        if snapshot is not None and (self._has_audience or has_pending_question(snapshot)):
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

    def get_tick_colors(self) -> dict[int, str]:
        """Return the name of the tick's color for each step that has one."""
        self._update_pins()
        colors = {pin.step: pin.color_name for pin in self._pins if not pin.is_bookmark}
        for pin in self._pins:
            if pin.is_bookmark:  # A bookmark covers a landmark at the same step.
                colors[pin.step] = pin.color_name
        return colors

    def get_labels(self) -> list[SliderLabel]:
        """Return the labels above the track, from left to right."""
        self._update_pins()
        return self._labels

    def _update_pins(self) -> None:
        """Compute the pins and place their labels, unless nothing that affects them has changed."""
        snapshot = self._session.snapshot
        if snapshot is None:
            return
        last_step = self._last_revealed_step
        layout_key = self._compute_layout_key(snapshot, last_step)
        if layout_key == self._layout_key:
            return
        self._layout_key = layout_key
        self._pins = list_bookmark_pins(snapshot, shows_future=last_step > snapshot.position)
        self._pins += list_landmark_pins(snapshot, last_step, self._session.names)
        self._labels = self._place_labels()

    def _compute_layout_key(self, snapshot: Snapshot, last_step: int) -> object:
        """Return everything about the run and the view that affects the pins and their labels."""
        run_key = (snapshot.captions, snapshot.caption, snapshot.is_answered, snapshot.landmarks)
        past_count = sum(landmark.step <= snapshot.position for landmark in snapshot.landmarks)
        view_key = (
            last_step,
            past_count,
            self._has_audience,
            self._track_steps,
            self.width(),
            self.font(),
        )
        return run_key, view_key

    def _place_labels(self) -> list[SliderLabel]:
        """Choose and position the labels of the pins. If not all fit, the important ones win."""
        # An audience reads each caption in the headline instead.
        candidates = rank_label_candidates(self._pins, shows_captions=not self._has_audience)
        requests = []
        for pin_index, text in candidates:
            pin = self._pins[pin_index]
            if pin.step == self.failure and not (text or pin.is_bookmark):
                continue  # The cross on the track says as much.
            label_text = f"{pin.symbol} {text}".strip()
            requests.append(SliderLabel(pin_index, self.step_to_x(pin.step), label_text))

        metrics = QFontMetricsF(self.font())

        def measure_label(text: str) -> float:
            return metrics.horizontalAdvance(text) + _LABEL_PADDING * metrics.height()

        max_shift = _MAX_LABEL_SHIFT * metrics.height()
        return place_slider_labels(requests, measure_label, self.width(), max_shift)

    # -- geometry

    @property
    def _track_length(self) -> int:
        return self.width() - 2 * _TRACK_INSET

    @property
    def _track_y(self) -> float:
        return self.height() - _KNOB_RADIUS - _VERTICAL_PADDING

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

    def _is_in_label_row(self, position: QPointF) -> bool:
        return position.y() < self.fontMetrics().height()

    def _find_pin(self, position: QPointF) -> TimelinePin | None:
        """Return the pin whose label is at a position, or else one whose tick is close to it."""
        self._update_pins()
        x = position.x()
        if self._is_in_label_row(position):
            for label in self._labels:
                if label.left <= x <= label.left + label.width:
                    return self._pins[label.number]

        def measure_distance(pin: TimelinePin) -> float:
            return abs(self.step_to_x(pin.step) - x)

        close_pins = [pin for pin in self._pins if measure_distance(pin) <= _SNAP_DISTANCE]
        return min(close_pins, key=measure_distance, default=None)

    # -- painting

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the labels, the track with its ticks, the knob, and the cross of a failure."""
        with QPainter(self) as painter:
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            for label in self.get_labels():
                self._paint_label(painter, label)
            self._paint_track(painter)
            self._paint_ticks(painter)
            self._paint_knob(painter)
            if self.failure is not None:
                self._paint_cross(painter, self.failure)

    def _get_theme_color(self, color_name: str) -> QColor:
        return make_color(getattr(self._session.theme, color_name))

    def _paint_label(self, painter: QPainter, label: SliderLabel) -> None:
        """Paint a label, and a line from it to its tick, which need not be directly below."""
        pin = self._pins[label.number]
        area = QRectF(label.left, 0, label.width, self.fontMetrics().height())
        painter.setPen(make_pen(self._get_theme_color(pin.color_name)))
        painter.drawText(area, Qt.AlignmentFlag.AlignCenter, label.text)

        # The line starts as close to the tick as it can, but keeps away from the label's ends.
        inset = min(area.height(), area.width() / 2)
        start_x = min(max(label.x, area.left() + inset), area.right() - inset)
        tick_top = QPointF(label.x, self._track_y - _LONG_TICK_REACH)
        painter.drawLine(QPointF(start_x, area.bottom() - 1), tick_top)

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
        """Paint a long tick for each pin that can have a label, over short ticks for the others."""
        labeled_steps = {pin.step for pin in self._pins if pin.symbol}
        # In a long run many steps share a pixel, so collect the ticks by their x.
        short_ticks: dict[int, str] = {}
        long_ticks: dict[int, str] = {}
        for step, color_name in self.get_tick_colors().items():
            ticks = long_ticks if step in labeled_steps else short_ticks
            ticks[round(self.step_to_x(step))] = color_name

        for ticks, reach in ((short_ticks, _SHORT_TICK_REACH), (long_ticks, _LONG_TICK_REACH)):
            for x, color_name in sorted(ticks.items()):
                rect = QRectF(x - _TICK_WIDTH // 2, self._track_y - reach, _TICK_WIDTH, 2 * reach)
                painter.fillRect(rect, self._get_theme_color(color_name))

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
        """Adapt the height to the font, and show a tooltip for what is under the mouse."""
        if affects_text_layout(event):
            self._update_height()
        if isinstance(event, QHelpEvent) and event.type() == QEvent.Type.ToolTip:
            text = self._format_tooltip(QPointF(event.pos()))
            QToolTip.showText(event.globalPos(), to_tooltip_html(text), self)
            return True
        return super().event(event)

    def _format_tooltip(self, position: QPointF) -> str:
        pin = self._find_pin(position)
        if pin is None:
            return "Drag to move through the run"
        return f"Step {pin.step}: {pin.tooltip}" if pin.tooltip else f"Step {pin.step}"

    def mousePressEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Go to the step that was clicked, snapping to the cross, a label or a tick."""
        if event is None:
            return
        position = event.position()
        failure_step = self.failure
        pin = self._find_pin(position)
        is_on_label = pin is not None and self._is_in_label_row(position)
        # A label may be far from its step, so a press on it does not begin a drag.
        self.setSliderDown(not is_on_label)
        if failure_step is not None and self._is_on_cross(position, failure_step):
            self.setValue(failure_step)
        elif pin is not None:
            self.setValue(pin.step)
        else:
            self.setValue(self._x_to_step(position.x()))

    def _is_on_cross(self, position: QPointF, failure_step: int) -> bool:
        distance = abs(self.step_to_x(failure_step) - position.x())
        return distance <= _KNOB_RADIUS and not self._is_in_label_row(position)

    def mouseMoveEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Drag the knob, or show a hand over a pin that can be clicked."""
        if event is None:
            return
        if self.isSliderDown():
            self.setValue(self._x_to_step(event.position().x()))
        elif self._find_pin(event.position()) is not None:
            self.setCursor(Qt.CursorShape.PointingHandCursor)
        else:
            self.unsetCursor()

    def mouseReleaseEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Let go of the knob."""
        self.setSliderDown(False)
