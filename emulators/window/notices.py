"""Decides what the window says in passing: remarks, errors, and what a slow step is busy with."""

from __future__ import annotations

from PyQt6.QtCore import QObject, QTimer

from emulators.base.device_names import capitalize_first, device_name
from emulators.window.model.session import Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.model.why_navigation import WhyNavigator
from emulators.window.widgets.basic import Banner, signal

_BUSY_DELAY = 700
"""Milliseconds after which the window says what the run is busy with."""


class Notices(QObject):
    """Shows remarks and errors in a banner.

    A remark is about the last thing done, and goes away with the next. An error of the program
    stays until it is closed, or until the run goes back before it.
    """

    said = signal(str)
    busy_text_changed = signal(str)

    def __init__(self, session: Session, questions: WhyNavigator, banner: Banner) -> None:
        super().__init__(banner)
        self._session = session
        self._questions = questions
        self._banner = banner
        self._program_errors: tuple[str, ...] = ()
        self._busy_timer = QTimer(self)
        self._busy_timer.setInterval(_BUSY_DELAY)
        self._busy_timer.timeout.connect(self._say_busy)
        session.failed.connect(self._say_error)
        session.noted.connect(self._say_remark)
        session.move_requested.connect(self._drop_remark)
        session.playback.switched.connect(self._add_remark)
        session.theme_changed.connect(banner.dress)
        session.opened.connect(self._on_opened)
        session.moved.connect(self._on_moved)
        session.busy.connect(self._on_busy)
        session.progressed.connect(self._postpone_busy_text)
        banner.dress(session.theme)

    def stop(self) -> None:
        """Stop watching for slow steps, because the window closes."""
        self._busy_timer.stop()

    def _say_error(self, text: str) -> None:
        self._banner.say(text, self._session.theme)
        self.said.emit(text)

    def _say_remark(self, text: str) -> None:
        self._banner.say(text, self._session.theme, bad=False)
        self.said.emit(text)

    def _add_remark(self, text: str) -> None:
        """Say something more about the last thing done, unless an error is shown."""
        if not self._session.is_presented and self._banner.text not in self._program_errors:
            self._say_remark(f"{self._banner.text}. {text}" if self._banner.text else text)

    def _drop_remark(self) -> None:
        if self._banner.text not in self._program_errors:
            self._banner.hide()

    def _on_opened(self) -> None:
        self._banner.hide()
        self._program_errors = ()

    def _on_moved(self, snapshot: Snapshot) -> None:
        self._postpone_busy_text()
        # The failure of a step is told by the headline, or by the strip below it.
        errors = () if snapshot.step.failure else snapshot.failures
        if new_errors := [text for text in errors if text not in self._program_errors]:
            self._say_error(new_errors[0])
        elif len(errors) < len(self._program_errors):
            self._banner.hide()
        self._program_errors = errors

    def _on_busy(self, on: bool) -> None:
        if on:
            self._drop_remark()
            self._busy_timer.start()
        else:
            self._busy_timer.stop()
            self.busy_text_changed.emit("")

    def _postpone_busy_text(self) -> None:
        """Start the wait again, because the run has just made progress."""
        if self._busy_timer.isActive():
            self._busy_timer.start()

    def _say_busy(self) -> None:
        self.busy_text_changed.emit(self._describe_work())

    def _describe_work(self) -> str:
        session = self._session
        if session.is_running:
            return ""
        if session.searched_states is not None:
            return f"Searching from this step: {session.searched_states:,} states … Escape cancels"
        if self._questions.is_waiting:
            return "Looking for the answer … Escape cancels"
        current_line = session.find_current_line()
        if current_line is None:
            return "Working … Escape cancels"
        device, location = current_line
        who = "the file" if device is None else device_name(device, session.names)
        return f"{capitalize_first(who)} is busy at {location}"
