"""The speed of Play, and the clock that it can follow through simulated time.

The clock runs in the window's thread, so that the picture also moves between two steps. The run
takes a step when the clock has reached it, and the clock waits for a run that is slower.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import NamedTuple

from PyQt6.QtCore import QElapsedTimer, QObject, Qt, QTimer
from PyQt6.QtWidgets import QApplication

from emulators.support.base.time_units import NEVER, TICKS_PER_SECOND, seconds
from emulators.ui.window.model.snapshot import Snapshot
from emulators.ui.window.widgets.qt_helpers import signal


class PlaySpeed(NamedTuple):
    """A speed that the user can choose for Play."""

    value: float
    """Simulated seconds per real second, or else steps per second with 0 for the maximum."""
    follows_clock: bool = False
    """Whether `value` is in simulated seconds."""

    @property
    def description(self) -> str:
        """The text of its item in the menu."""
        if self.follows_clock:
            return f"{self.value:g}× simulated time"
        if self.value == 0:
            return "As fast as possible"
        unit = "step" if self.value == 1 else "steps"
        return f"{self.value:g} {unit} per second"


CLOCK_SPEEDS = tuple(PlaySpeed(value, follows_clock=True) for value in (0.02, 0.1, 1.0))
STEP_SPEEDS = tuple(PlaySpeed(value) for value in (1.0, 4.0, 15.0, 0.0))
_DEFAULT_STEP_SPEED = PlaySpeed(4.0)
_MIN_DEFAULT_CLOCK_SPEED = 0.1
_FRAME_INTERVAL_MS = 20
_MAX_CLOCK_LEAD = 0.15
"""The real seconds for which the clock goes on while the run is taking its next steps."""
_MAX_WAIT_WITH_TIMERS = 1.5
"""The real seconds between two steps, at most, if nothing but timers is moving."""
_MAX_WAIT_WITHOUT_MOTION = 0.5
"""The real seconds between two steps, at most, if nothing at all is moving."""
_HOLD = -1
"""A simulated time before that of any step. Allowing only this time holds the run."""


class Playback(QObject):
    """Sets the pace of Play, by telling `allow` up to which simulated time the run may go on.

    The run is held while a menu or a dialog is open, and while the user presses on the picture.
    """

    ticked = signal()
    speed_changed = signal()

    def __init__(self, allow: Callable[[float], object], parent: QObject) -> None:
        super().__init__(parent)
        self.time: float | None = None
        """The simulated time that is shown, in ticks, or None if the picture is that of a step."""
        self.is_picture_pressed = False
        self._allow = allow
        self._chosen_speed: PlaySpeed | None = None
        self._default_speed = _DEFAULT_STEP_SPEED
        self._running_speed: PlaySpeed | None = None
        """The speed at which Play is going, or None if it is off."""
        self._snapshot: Snapshot | None = None
        self._message_latency = 0
        """How many ticks the first message that was seen in transit takes to arrive."""
        self._stopwatch = QElapsedTimer()
        self._timer = QTimer(self)
        self._timer.setTimerType(Qt.TimerType.PreciseTimer)
        self._timer.timeout.connect(self._on_frame)

    @property
    def speed(self) -> PlaySpeed:
        """The speed that the user has chosen, or else one that suits the run."""
        speed = self._chosen_speed or self._default_speed
        if speed.follows_clock and not self.has_clock:
            return _DEFAULT_STEP_SPEED
        return speed

    @property
    def has_clock(self) -> bool:
        """Whether the run has a simulated time that Play can follow."""
        return self._snapshot is not None and self._snapshot.has_clock

    def choose(self, speed: PlaySpeed) -> None:
        """Use this speed from now on, instead of one that suits the run."""
        self._chosen_speed = speed
        self.speed_changed.emit()

    def forget_run(self) -> None:
        """Forget what is known about the run, because another one has been opened."""
        self._message_latency = 0
        self.time = None

    def start(self, speed: PlaySpeed) -> None:
        """Let the run go on at a speed."""
        self._running_speed = speed
        if not speed.follows_clock:
            self.time = None
        self._stopwatch.start()
        self._timer.start(_FRAME_INTERVAL_MS)
        self.pass_time(0)

    def stop(self) -> None:
        """Stop the clock. The picture stays as it is, until the run is moved."""
        self._running_speed = None
        self._timer.stop()

    def follow(self, snapshot: Snapshot) -> None:
        """Adapt the clock and the default speed to a new snapshot of the run."""
        previous_speed = self.speed
        previous_snapshot = self._snapshot
        self._snapshot = snapshot
        if snapshot.next_time is not None:
            self.time = self._clamp_time(self.time or 0, snapshot)
        elif previous_snapshot is None or _has_run_changed(previous_snapshot, snapshot):
            self.time = None

        self._update_default_speed(snapshot)
        if self.speed != previous_speed:
            self.speed_changed.emit()

    def _update_default_speed(self, snapshot: Snapshot) -> None:
        """Choose the speed that Play uses unless the user has chosen a speed.

        A live run plays in simulated time, at a speed at which a message travels for about one real
        second. Any other run plays at a fixed number of steps per second.
        """
        if not self._message_latency and snapshot.waiting:
            message = snapshot.waiting[0]
            if message.arrives != NEVER:
                self._message_latency = message.arrives - message.sent
        if snapshot.has_been_live:
            ideal_speed = max(_MIN_DEFAULT_CLOCK_SPEED, seconds(self._message_latency))
            self._default_speed = min(
                CLOCK_SPEEDS, key=lambda speed: abs(speed.value - ideal_speed)
            )
        else:
            self._default_speed = _DEFAULT_STEP_SPEED

    def _on_frame(self) -> None:
        milliseconds = self._stopwatch.restart()
        self.pass_time(milliseconds / 1000)

    def pass_time(self, duration: float) -> None:
        """Move the clock on by `duration` real seconds, and tell the run how far it may go."""
        speed = self._running_speed
        snapshot = self._snapshot
        if self.is_picture_pressed or is_menu_or_dialog_open():
            self._allow(_HOLD)
        elif speed is None or not speed.follows_clock:
            self._allow(math.inf)
        elif snapshot is None or snapshot.next_time is None or self.time is None:
            self._allow(_HOLD)  # The run has not yet reported when its next step is due.
        else:
            previous_time = self.time
            ticks_per_second = _choose_clock_rate(speed, snapshot, previous_time)
            self.time = self._clamp_time(previous_time + ticks_per_second * duration, snapshot)
            self._allow(self.time)
            if self.time != previous_time:
                self.ticked.emit()

    def _clamp_time(self, time: float, snapshot: Snapshot) -> float:
        """Limit a simulated time to the interval from the current step to the next step.

        During Play, the clock may go a little past the next step, so that the picture keeps moving
        while the run computes that step.
        """
        latest_time: float = snapshot.next_time or 0
        if self._running_speed is not None and not snapshot.is_waiting:
            latest_time += _MAX_CLOCK_LEAD * self._running_speed.value * TICKS_PER_SECOND
        return max(snapshot.step.time, min(time, latest_time))


def is_menu_or_dialog_open() -> bool:
    """Return whether the user is busy with a menu or a modal dialog."""
    has_menu = QApplication.activePopupWidget() is not None
    return has_menu or QApplication.activeModalWidget() is not None


def _choose_clock_rate(speed: PlaySpeed, snapshot: Snapshot, time: float) -> float:
    """Return the ticks by which the clock advances per real second, at the simulated `time`.

    While no message is moving, the clock speeds up so that the next step is not long in coming.
    """
    rate = speed.value * TICKS_PER_SECOND
    is_message_moving = any(time < message.arrives < NEVER for message in snapshot.waiting)
    if is_message_moving or snapshot.next_time is None:
        return rate
    max_wait = _MAX_WAIT_WITH_TIMERS if snapshot.step.timers else _MAX_WAIT_WITHOUT_MOTION
    ticks_between_steps = snapshot.next_time - snapshot.step.time
    return max(rate, ticks_between_steps / max_wait)


def _has_run_changed(before: Snapshot, after: Snapshot) -> bool:
    return before.position != after.position or before.step.rows != after.step.rows
