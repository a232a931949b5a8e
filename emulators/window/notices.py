"""Decides when the main window shows notes and errors, and what it says during a slow step."""

from __future__ import annotations

from PyQt6.QtCore import QObject, QTimer

from emulators.base.device_names import capitalize_first, device_name
from emulators.window.model.session import Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.model.why_navigation import WhyNavigator
from emulators.window.widgets.banner import Banner
from emulators.window.widgets.qt_helpers import signal

_BUSY_DELAY_MS = 700
"""How long the run may work without progress before the window says what it is busy with."""


class Notices(QObject):
    """Shows notes and errors in a banner.

    A note is about the user's last action, and disappears with the next one. An error in the
    program stays until the user closes it, or goes back to a step before it.
    """

    notice_shown = signal(str)
    busy_text_changed = signal(str)

    def __init__(self, session: Session, questions: WhyNavigator, banner: Banner) -> None:
        super().__init__(banner)
        self._session = session
        self._questions = questions
        self._banner = banner
        self._program_errors: tuple[str, ...] = ()
        self._busy_timer = QTimer(self)
        self._busy_timer.setInterval(_BUSY_DELAY_MS)
        self._busy_timer.timeout.connect(self._update_busy_text)

        session.failed.connect(self._show_error)
        session.noted.connect(self._show_note)
        session.move_requested.connect(self._hide_note)
        session.playback.switched.connect(self._append_note)
        session.theme_changed.connect(banner.set_theme)
        session.opened.connect(self._on_opened)
        session.moved.connect(self._on_moved)
        session.busy.connect(self._on_busy_changed)
        session.progressed.connect(self._postpone_busy_text)
        banner.set_theme(session.theme)

    def stop(self) -> None:
        """Stop watching for slow steps. Call this when the window closes."""
        self._busy_timer.stop()

    @property
    def _shows_program_error(self) -> bool:
        return self._banner.text in self._program_errors

    def _show_error(self, text: str) -> None:
        self._banner.show_message(text, self._session.theme)
        self.notice_shown.emit(text)

    def _show_note(self, text: str) -> None:
        self._banner.show_message(text, self._session.theme, bad=False)
        self.notice_shown.emit(text)

    def _append_note(self, text: str) -> None:
        """Add a sentence to the banner, except in full screen or while it shows a program error."""
        if self._session.is_presented or self._shows_program_error:
            return
        if self._banner.text:
            self._show_note(f"{self._banner.text}. {text}")
        else:
            self._show_note(text)

    def _hide_note(self) -> None:
        if not self._shows_program_error:
            self._banner.hide()

    def _on_opened(self) -> None:
        self._banner.hide()
        self._program_errors = ()

    def _on_moved(self, snapshot: Snapshot) -> None:
        """Show the first new error of the program, or hide one that the run has gone back past."""
        self._postpone_busy_text()
        # If this very step has failed, the headline or the strip below it says so already.
        errors = () if snapshot.step.failure else snapshot.failures
        new_errors = [error for error in errors if error not in self._program_errors]
        if new_errors:
            self._show_error(new_errors[0])
        elif len(errors) < len(self._program_errors):
            self._banner.hide()
        self._program_errors = errors

    def _on_busy_changed(self, is_busy: bool) -> None:
        if is_busy:
            self._hide_note()
            self._busy_timer.start()
        else:
            self._busy_timer.stop()
            self.busy_text_changed.emit("")

    def _postpone_busy_text(self) -> None:
        """Restart the delay before the busy text, because the run has just made progress."""
        if self._busy_timer.isActive():
            self._busy_timer.start()

    def _update_busy_text(self) -> None:
        self.busy_text_changed.emit(self._describe_activity())

    def _describe_activity(self) -> str:
        """Return what the run is busy with, or an empty string during playback."""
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
        subject = "the file" if device is None else device_name(device, session.names)
        return f"{capitalize_first(subject)} is busy at {location}"
