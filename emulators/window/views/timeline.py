"""Timeline of the window: the slider over the run, and the number of the step."""

from __future__ import annotations

from PyQt6.QtCore import QPointF, QRectF, Qt
from PyQt6.QtGui import QMouseEvent, QPainter, QPaintEvent
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QSlider, QWidget

from emulators.window.model.session import Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.widgets.basic import describe_widget
from emulators.window.widgets.theme import color, draw_cross, pen

_REMARKABLE = {"enter": "inside", "crash": "bad", "fail": "bad", "lose": "bad", "partition": "bad"}
_MOST_MARKED = 20_000
_KNOB = 9


class Timeline(QSlider):
    """Slider over the run, with marks for its failure, for remarkable events, or for captions."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(Qt.Orientation.Horizontal, parent)
        self._session = session
        describe_widget(self, "Timeline", "The position in this run; drag it to travel")
        self.setToolTip("Drag through the run")
        self.setPageStep(10)
        self.setMaximum(0)
        self.setMinimumHeight(30)

    def x_of(self, position: int) -> float:
        """Return where a step is on the slider."""
        share = (position - self.minimum()) / max(1, self.maximum() - self.minimum())
        return _KNOB + 1 + share * (self.width() - 2 * _KNOB - 2)

    def marks(self) -> dict[int, str]:
        """Return the color of each step that has a tick."""
        story, events = self._session.story, self._session.events
        if story is not None and story.captions:
            return {caption.step: "inside" for caption in story.captions}
        rows = events if len(events) <= _MOST_MARKED else ()
        return {row.step: _REMARKABLE[row.kind] for row in rows if row.kind in _REMARKABLE}

    @property
    def failure(self) -> int | None:
        """The step of the failure, if the slider reaches that far."""
        snapshot = self._session.snapshot
        step = -1 if snapshot is None else snapshot.failure_step
        return step if self.minimum() <= step <= self.maximum() else None

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the line, the marks above it, the knob and the cross of a failure."""
        theme, y = self._session.theme, self.height() / 2 + 2
        start, here, end = map(self.x_of, (self.minimum(), self.sliderPosition(), self.maximum()))
        with QPainter(self) as painter:
            for x, name in {
                round(self.x_of(at)): name for at, name in self.marks().items()
            }.items():
                painter.fillRect(QRectF(x - 2, y - 15, 4, 8), color(getattr(theme, name)))
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            for ink, until in ((theme.lane, max(end, self.width() - start)), (theme.muted, here)):
                painter.setPen(pen(color(ink), 5))
                painter.drawLine(QPointF(start, y), QPointF(until, y))
            painter.setPen(pen(color(theme.inside if self.hasFocus() else theme.text), 2))
            painter.setBrush(color(theme.surface))
            painter.drawEllipse(QPointF(here, y), _KNOB - 1, _KNOB - 1)
            if self.failure is not None:
                center = QPointF(self.x_of(self.failure), y)
                painter.setPen(Qt.PenStyle.NoPen)
                painter.setBrush(color(theme.bad))
                painter.drawEllipse(center, _KNOB, _KNOB)
                painter.setPen(pen(color(theme.on_color), 2))
                draw_cross(painter, center, 0.36 * _KNOB)

    def mousePressEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Go to where the click is; on the cross, to the failure."""
        if event is None:
            return
        self.setSliderDown(True)
        failure = self.failure
        if failure is not None and abs(self.x_of(failure) - event.position().x()) <= _KNOB:
            self.setValue(failure)
        else:
            self.mouseMoveEvent(event)

    def mouseMoveEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Follow the mouse."""
        if event is not None and self.isSliderDown():
            share = (event.position().x() - _KNOB - 1) / max(1, self.width() - 2 * _KNOB - 2)
            self.setValue(self.minimum() + round(share * (self.maximum() - self.minimum())))

    def mouseReleaseEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Let go of the knob."""
        self.setSliderDown(False)


class TimelineRow(QWidget):
    """The slider, and beside it the number of the step."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self.slider = Timeline(session, self)
        self.label = QLabel(self)
        self._has_end = False
        layout = QHBoxLayout(self)
        layout.setContentsMargins(0, 0, 0, 0)
        layout.addWidget(self.slider, 1)
        layout.addWidget(self.label)
        self.slider.valueChanged.connect(self._on_value)
        session.moved.connect(self._on_moved)

    def _on_value(self, value: int) -> None:
        self.session.request("go_to", value)
        self._say(value)

    def _on_moved(self, snapshot: Snapshot) -> None:
        story, slider = self.session.story, self.slider
        steps = next(view.steps for view in snapshot.branches if view.number == snapshot.branch)
        if not slider.isSliderDown():
            slider.blockSignals(True)
            slider.setRange(story.steps[0].number if story else 0, max(steps, snapshot.position))
            slider.setValue(snapshot.position)
            slider.blockSignals(False)
            self._has_end = snapshot.end == slider.maximum()
            self._say(snapshot.position)
        slider.update()

    def _say(self, position: int) -> None:
        """Say how many steps there are where that is known: after the end, and after going back.

        The end is a place of the slider, but no step.
        """
        most = self.slider.maximum() - self._has_end
        is_known = self._has_end or self.session.story is not None or position < most
        self.label.setText(
            f"step {min(position, most)} of {most}" if is_known else f"step {position}"
        )
