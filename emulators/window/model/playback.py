"""Playback: the speed of Play, and the clock that it follows in simulated time.

The clock is in the thread of the window, so the picture moves between two steps, too. The run makes
a step when the clock has reached it, and the clock waits for a run that is slower.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import NamedTuple

from PyQt6.QtCore import QElapsedTimer, QObject, Qt, QTimer
from PyQt6.QtWidgets import QApplication

from emulators.base.time_units import NEVER, TICKS_PER_SECOND, seconds
from emulators.window.model.snapshot import Snapshot
from emulators.window.widgets.basic import signal


class Speed(NamedTuple):
    """Steps per second, 0 for as many as possible; or `in_time`, virtual seconds per second."""

    value: float
    in_time: bool = False

    @property
    def text(self) -> str:
        """The speed as it stands on a button."""
        if self.in_time:
            return f"{self.value:g}×"
        return f"{self.value:g}/s" if self.value else "max"

    @property
    def in_words(self) -> str:
        """The speed as it stands in a menu."""
        if self.in_time:
            return f"{self.text} simulated time"
        steps = "step" if self.value == 1 else "steps"
        return f"{self.value:g} {steps} per second" if self.value else "As fast as possible"


IN_TIME = tuple(Speed(value, True) for value in (0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0))
IN_STEPS = tuple(map(Speed, (0.5, 1.0, 2.0, 4.0, 8.0, 15.0, 30.0, 100.0, 300.0, 0.0)))
_USUAL, _LEAST_USUAL = Speed(4.0), 0.1
_FRAME = 20
"""Milliseconds between two pictures."""
_AHEAD = 0.15
"""Real seconds for which the clock goes on while the run makes its next steps."""
_ONLY_TIMERS, _NOTHING = 1.5, 0.5
"""Real seconds that it takes at most to the next step if only timers run, or if nothing moves."""


class Playback(QObject):
    """Paces Play. `allow` is told up to which simulated time the run may go on; -1 holds it.

    `time` is the moment that is shown, in ticks, or None where the picture is that of a step.
    The run is held while a menu or a dialog is open, and while the picture `is_touched`.
    `switched` says so if it changes between steps and simulated time by itself.
    """

    ticked = signal()
    speed_changed = signal()
    switched = signal(str)

    def __init__(self, allow: Callable[[float], object], parent: QObject) -> None:
        super().__init__(parent)
        self.time: float | None = None
        self.is_touched = False
        self._allow = allow
        self._chosen: Speed | None = None
        self._usual = _USUAL
        self._playing: Speed | None = None
        self._snapshot: Snapshot | None = None
        self._delay = 0
        self._watch, self._timer = QElapsedTimer(), QTimer(self)
        self._timer.setTimerType(Qt.TimerType.PreciseTimer)
        self._timer.timeout.connect(lambda: self.pass_time(self._watch.restart() / 1000))

    @property
    def speed(self) -> Speed:
        """The speed that was chosen, or else one that suits the run."""
        speed = self._chosen or self._usual
        return _USUAL if speed.in_time and not self.has_clock else speed

    @property
    def has_clock(self) -> bool:
        """Whether the run has a simulated time that Play can follow."""
        return self._snapshot is not None and self._snapshot.has_clock

    def choose(self, speed: Speed) -> None:
        """Set the speed, in place of the one that suits the run."""
        self._chosen = speed
        self.speed_changed.emit()

    def forget_run(self) -> None:
        """Forget what suited the run, as another one is opened."""
        self._delay, self.time = 0, None

    def start(self, speed: Speed) -> None:
        """Let the run go on at a speed."""
        self._playing = speed
        if not speed.in_time:
            self.time = None
        self._watch.start()
        self._timer.start(_FRAME)
        self.pass_time(0)

    def stop(self) -> None:
        """Stop the clock. The picture stays as it is, until the run is moved."""
        self._playing = None
        self._timer.stop()

    def follow(self, snapshot: Snapshot) -> None:
        """Set the clock to a moment at which the run is as in a snapshot."""
        speed, before, self._snapshot = self.speed, self._snapshot, snapshot
        if snapshot.next_time is not None:
            self.time = self._within(self.time or 0, snapshot)
        elif before is None or _place(before) != _place(snapshot):
            self.time = None
        self._suit(snapshot)
        if self.speed != speed:
            self.speed_changed.emit()
        if before is not None and self.speed.in_time != speed.in_time:
            self.switched.emit(f"The speed is now {self.speed.in_words}")

    def _suit(self, snapshot: Snapshot) -> None:
        """Prefer simulated time for a live run, so slow that a message is seen for a second."""
        if not self._delay and snapshot.waiting and snapshot.waiting[0].arrives != NEVER:
            self._delay = snapshot.waiting[0].arrives - snapshot.waiting[0].sent
        wanted = max(_LEAST_USUAL, seconds(self._delay))
        in_time = min(IN_TIME, key=lambda speed: abs(speed.value - wanted))
        self._usual = in_time if snapshot.by_hand else _USUAL

    def pass_time(self, duration: float) -> None:
        """Let some real seconds pass."""
        speed, snapshot = self._playing, self._snapshot
        if self.is_touched or QApplication.activePopupWidget() or QApplication.activeModalWidget():
            self._allow(-1)
        elif speed is None or not speed.in_time:
            self._allow(math.inf)
        elif snapshot is None or snapshot.next_time is None or self.time is None:
            self._allow(-1)
        else:
            before, step = self.time, snapshot.step
            rate = speed.value * TICKS_PER_SECOND
            if not any(before < message.arrives < NEVER for message in snapshot.waiting):
                longest = _ONLY_TIMERS if step.timers else _NOTHING
                rate = max(rate, (snapshot.next_time - step.time) / longest)
            self.time = self._within(before + rate * duration, snapshot)
            self._allow(self.time)
            if self.time != before:
                self.ticked.emit()

    def _within(self, time: float, snapshot: Snapshot) -> float:
        """Return the closest time between the step of a snapshot and shortly after the next."""
        ahead = _AHEAD * self._playing.value * TICKS_PER_SECOND if self._playing else 0
        last = (snapshot.next_time or 0) + (0 if snapshot.is_waiting else ahead)
        return max(snapshot.step.time, min(time, last))


def _place(snapshot: Snapshot) -> tuple[int, int]:
    """Return what tells whether a run has been moved or acted on."""
    return snapshot.position, snapshot.step.rows
