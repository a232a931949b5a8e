"""Timeline of the window: the slider over the run, and the number of the step."""

from __future__ import annotations

from typing import NamedTuple

from PyQt6.QtCore import QEvent, QPointF, QRectF, QSignalBlocker, Qt
from PyQt6.QtGui import QFontMetricsF, QHelpEvent, QMouseEvent, QPainter, QPaintEvent, QPalette
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QSlider, QToolTip, QWidget

from emulators.base.device_names import Names, device_name, with_names
from emulators.visualization.landmarks import ACTION, FAULT, INSIDE, REPAIR
from emulators.visualization.slider_labels import SliderLabel, place_slider_labels
from emulators.window.model.session import Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.views.headline_text import STAR, clock_of
from emulators.window.views.open_questions import (
    has_open_question,
    has_pending_question,
    later_captions,
)
from emulators.window.widgets.basic import changes_room, describe_widget
from emulators.window.widgets.theme import as_tooltip, color, draw_cross, pen

_LOOKS = {
    FAULT: ("✗", "bad"),
    REPAIR: ("✓", "good"),
    ACTION: ("●", "muted"),
    INSIDE: ("", "inside"),
}
"""The sign and the color of each kind of landmark."""
_KNOB, _TICK, _SNAP = 9, 7, 4
_LONGEST = 50
"""Characters of a label at most."""
_MOST_LABELLED = 30
_FIRST_FAULTS = 5
"""So many faults and repairs are named before any bookmark gets its words."""
_REACH = 11
"""Heights of a line by which a label may stand aside."""


class _Pin(NamedTuple):
    """A bookmark or a landmark on the slider."""

    step: int
    sign: str
    ink: str
    text: str
    tip: str
    short_text: str = ""


class Timeline(QSlider):
    """Slider over the run, with its failure, its bookmarks, its faults and a person's actions.

    A click on one of them goes there. A label is whole, or only its star. A class is not told
    what is still to come, and nobody is before a question: only the stars of later bookmarks are
    shown then. While a question is open, not even those are.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(Qt.Orientation.Horizontal, parent)
        self._session = session
        self.is_lecture_view = False
        describe_widget(
            self, "Timeline", "The position in this run; drag it to move through the run"
        )
        self.setPageStep(10)
        self.setMaximum(0)
        self.setMouseTracking(True)
        self._laid_out: object = None
        self._pins: list[_Pin] = []
        self._labels: list[SliderLabel] = []
        self._fit()

    def _fit(self) -> None:
        self.setFixedHeight(self.fontMetrics().height() + 2 * _KNOB + 4)

    def x_of(self, position: int) -> float:
        """Return where a step is on the slider."""
        share = (position - self.minimum()) / max(1, self.maximum() - self.minimum())
        return _KNOB + 1 + share * (self.width() - 2 * _KNOB - 2)

    def marks(self) -> dict[int, str]:
        """Return the color of each step that has a tick."""
        self._lay_out()
        return {pin.step: pin.ink for pin in sorted(self._pins, key=lambda pin: pin.sign == STAR)}

    def labels(self) -> list[SliderLabel]:
        """Return the labels above the line, from left to right."""
        self._lay_out()
        return self._labels

    @property
    def _has_class(self) -> bool:
        return self.is_lecture_view or self._session.is_presented

    @property
    def _last_told(self) -> int:
        """The last step of which the slider says what happens."""
        snapshot = self._session.snapshot
        if snapshot is not None and (self._has_class or has_pending_question(snapshot)):
            return snapshot.position
        return self.maximum()

    def _lay_out(self) -> None:
        snapshot = self._session.snapshot
        if snapshot is None:
            return
        last_told = self._last_told
        state = (
            (snapshot.captions, snapshot.caption, snapshot.is_answered, snapshot.landmarks),
            (last_told, self._has_class, self.maximum(), self.width(), self.font()),
        )
        if state == self._laid_out:
            return
        self._laid_out = state
        self._pins = _bookmark_pins(snapshot, tells_all=last_told > snapshot.position)
        self._pins += _landmark_pins(snapshot, last_told, self._session.names)
        metrics = QFontMetricsF(self.font())
        self._labels = place_slider_labels(
            self._wishes(),
            lambda text: metrics.horizontalAdvance(text) + 0.8 * metrics.height(),
            self.width(),
            _REACH * metrics.height(),
        )

    def _wishes(self) -> list[SliderLabel]:
        """Return the labels that are wanted, the most important first."""
        pins = list(enumerate(self._pins))
        stars = [(number, pin) for number, pin in pins if pin.sign == STAR][: 2 * _MOST_LABELLED]
        marks = [(number, pin) for number, pin in pins if pin.sign != STAR and pin.text]
        faults = [(number, pin) for number, pin in marks if pin.sign != _LOOKS[ACTION][0]]
        marks = marks[:: len(marks) // _MOST_LABELLED + 1]

        texts = [(number, "") for number, _ in stars]
        texts += [(number, pin.text) for number, pin in faults[:_FIRST_FAULTS]]
        if not self._has_class:  # a class reads each caption in the headline
            texts += [(number, pin.text) for number, pin in stars]
        texts += [(number, pin.short_text) for number, pin in marks if pin.short_text]
        texts += [(number, pin.text) for number, pin in reversed(marks)]  # the latest first
        wishes = []
        for number, text in texts:
            pin = self._pins[number]
            if len(text) <= _LONGEST:
                wishes.append(
                    SliderLabel(number, self.x_of(pin.step), f"{pin.sign} {text}".strip())
                )
        return wishes

    @property
    def failure(self) -> int | None:
        """The step of the failure, if the slider reaches that far."""
        snapshot = self._session.snapshot
        step = -1 if snapshot is None else snapshot.failure_step
        return step if self.minimum() <= step <= self._last_told else None

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the labels, the line with its ticks, the knob and the cross of a failure."""
        theme, y = self._session.theme, self.height() - _KNOB - 2.0
        start, here, end = map(self.x_of, (self.minimum(), self.sliderPosition(), self.maximum()))
        with QPainter(self) as painter:
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            for label in self.labels():
                self._paint_label(painter, label, y - _TICK)
            for ink, until in ((theme.lane, max(end, self.width() - start)), (theme.muted, here)):
                painter.setPen(pen(color(ink), 5))
                painter.drawLine(QPointF(start, y), QPointF(until, y))
            named = {pin.step for pin in self._pins if pin.text or pin.sign == STAR}
            ticks = {(at in named, round(self.x_of(at))): ink for at, ink in self.marks().items()}
            for (is_named, x), ink in sorted(ticks.items()):
                half = _TICK if is_named else 2.5
                painter.fillRect(QRectF(x - 1, y - half, 3, 2 * half), color(getattr(theme, ink)))
            painter.setPen(pen(color(theme.text), 2))
            painter.setBrush(color(theme.surface))
            painter.drawEllipse(QPointF(here, y), _KNOB - 1, _KNOB - 1)
            if self.failure is not None:
                center = QPointF(self.x_of(self.failure), y)
                painter.setPen(Qt.PenStyle.NoPen)
                painter.setBrush(color(theme.bad))
                painter.drawEllipse(center, _KNOB, _KNOB)
                painter.setPen(pen(color(theme.on_color), 2))
                draw_cross(painter, center, 0.36 * _KNOB)

    def _paint_label(self, painter: QPainter, label: SliderLabel, tick: float) -> None:
        """Paint a label; one that had to stand aside has a line to its tick."""
        ink = color(getattr(self._session.theme, self._pins[label.number].ink))
        area = QRectF(label.left, 0, label.width, self.fontMetrics().height())
        painter.setPen(pen(ink))
        painter.drawText(area, Qt.AlignmentFlag.AlignCenter, label.text)
        inset = min(area.height(), area.width() / 2)
        nearest = min(max(label.x, area.left() + inset), area.right() - inset)
        painter.drawLine(QPointF(nearest, area.bottom() - 1), QPointF(label.x, tick))

    def _pin_at(self, place: QPointF) -> _Pin | None:
        """Return the bookmark or landmark whose label or tick is at a point."""
        x, labels = place.x(), self.labels()
        if place.y() < self.fontMetrics().height():
            hit = (label.number for label in labels if label.left <= x <= label.left + label.width)
            if (number := next(hit, None)) is not None:
                return self._pins[number]
        nearest = min(self._pins, key=lambda pin: abs(self.x_of(pin.step) - x), default=None)
        return nearest if nearest and abs(self.x_of(nearest.step) - x) <= _SNAP else None

    def event(self, event: QEvent | None) -> bool:
        """Adapt the height to the type, and say in a tooltip what a label stands for."""
        if changes_room(event):
            self._fit()
        if isinstance(event, QHelpEvent) and event.type() == QEvent.Type.ToolTip:
            pin = self._pin_at(QPointF(event.pos()))
            tip = "Drag to move through the run" if pin is None else f"Step {pin.step}: {pin.tip}"
            QToolTip.showText(event.globalPos(), as_tooltip(tip.removesuffix(": ")), self)
            return True
        return super().event(event)

    def mousePressEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Go to where the click is; on the cross, a label or a tick, to its step."""
        if event is None:
            return
        place, failure = event.position(), self.failure
        is_on_line = place.y() >= self.fontMetrics().height()
        pin = self._pin_at(place)
        self.setSliderDown(is_on_line or pin is None)
        if is_on_line and failure is not None and abs(self.x_of(failure) - place.x()) <= _KNOB:
            self.setValue(failure)
        elif pin is not None:
            self.setValue(pin.step)
        else:
            self.mouseMoveEvent(event)

    def mouseMoveEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Follow the mouse, or show that a click goes to what it points at."""
        if event is None:
            return
        if self.isSliderDown():
            share = (event.position().x() - _KNOB - 1) / max(1, self.width() - 2 * _KNOB - 2)
            self.setValue(self.minimum() + round(share * (self.maximum() - self.minimum())))
        elif self._pin_at(event.position()):
            self.setCursor(Qt.CursorShape.PointingHandCursor)
        else:
            self.unsetCursor()

    def mouseReleaseEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Let go of the knob."""
        self.setSliderDown(False)


def _bookmark_pins(snapshot: Snapshot, tells_all: bool) -> list[_Pin]:
    later = later_captions(snapshot)
    pins = []
    for caption in snapshot.captions:
        if tells_all or caption not in later:
            pins.append(_Pin(caption.step, STAR, "inside", caption.text, caption.text))
        elif not has_open_question(snapshot):
            pins.append(_Pin(caption.step, STAR, "inside", "", ""))
    return pins


def _landmark_pins(snapshot: Snapshot, last_step: int, names: Names) -> list[_Pin]:
    pins = []
    for mark in snapshot.landmarks:
        if mark.step <= last_step:
            sign, ink = _LOOKS[mark.kind]
            label = with_names(mark.label, names) if mark.label else ""
            short_label = ""
            if mark.kind == ACTION and mark.device is not None:
                short_label = device_name(mark.device, names)
            pins.append(_Pin(mark.step, sign, ink, label, mark.sentence, short_label))
    return pins


class TimelineRow(QWidget):
    """The slider, and beside it the number of the step. The full view adds its round or time."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self.slider = Timeline(session, self)
        self.label = QLabel(self)
        self.clock = QLabel(self)
        self.clock.setTextFormat(Qt.TextFormat.PlainText)
        for label in (self.clock, self.label):
            label.setAlignment(Qt.AlignmentFlag.AlignRight)
            label.setForegroundRole(QPalette.ColorRole.PlaceholderText)
        self._has_end = False
        layout = QHBoxLayout(self)
        layout.setContentsMargins(0, 0, 0, 0)
        layout.addWidget(self.slider, 1)
        for label in (self.clock, self.label):
            layout.addWidget(label, 0, Qt.AlignmentFlag.AlignBottom)
        self.slider.valueChanged.connect(self._on_value)
        session.moved.connect(self._on_moved)
        session.progressed.connect(self._on_progress)

    def show_lecture_view(self, on: bool) -> None:
        """Switch between the lecture view and the full view."""
        self.clock.setVisible(not on)
        self.slider.is_lecture_view = on
        self.slider.update()

    def _on_value(self, value: int) -> None:
        self.session.request("go_to", value)
        self._say(value)

    def _on_progress(self, position: int) -> None:
        """Show how far a jump has come."""
        slider = self.slider
        if slider.isSliderDown():
            return
        with QSignalBlocker(slider):
            slider.setMaximum(max(slider.maximum(), position))
            slider.setValue(position)
        self._say(position)

    def _on_moved(self, snapshot: Snapshot) -> None:
        story, slider = self.session.story, self.slider
        steps = next(view.steps for view in snapshot.branches if view.number == snapshot.branch)
        if not slider.isSliderDown():
            slider.blockSignals(True)
            last = max(steps, snapshot.position, *(caption.step for caption in snapshot.captions))
            slider.setRange(story.steps[0].number if story else 0, last)
            slider.setValue(snapshot.position)
            slider.blockSignals(False)
            self._has_end = snapshot.end == slider.maximum()
            self._say(snapshot.position)
        self.clock.setMinimumWidth(self.fontMetrics().horizontalAdvance("round 000"))
        self.clock.setText(clock_of(snapshot.step))
        slider.update()

    def _say(self, position: int) -> None:
        """Say how many steps there are where that is known: after the end, and after going back.

        The end is a place of the slider, but no step.
        """
        most = self.slider.maximum() - self._has_end
        is_known = self._has_end or self.session.story is not None or position < most
        self.label.setMinimumWidth(self.fontMetrics().horizontalAdvance("step 000 of 000"))
        self.label.setText(
            f"step {min(position, most)} of {most}" if is_known else f"step {position}"
        )
