"""Decides when the main window shows notes and errors, and what it says during a slow step."""

from __future__ import annotations

from PyQt6.QtCore import QObject, Qt, QTimer
from PyQt6.QtWidgets import QMessageBox

from emulators.support.base.device_names import capitalize_first, device_name
from emulators.ui.window.model.session import Session
from emulators.ui.window.model.snapshot import Snapshot
from emulators.ui.window.model.why_navigation import WhyNavigator
from emulators.ui.window.widgets.banner import Banner
from emulators.ui.window.widgets.qt_helpers import signal

_BUSY_DELAY_MS = 400
"""How long the run may work without showing a step before the window says what it is busy with."""


class Notices(QObject):
    """Shows notes and errors in a banner.

    A note is about the user's last action, and disappears with the next one. An error in the
    program stays until the user closes it, or goes back to a step before it.
    """

    notice_shown = signal(str)
    busy_text_changed = signal(object)
    """Emitted with the wordings of what the run is busy with, the longest first."""

    def __init__(self, session: Session, questions: WhyNavigator, banner: Banner) -> None:
        super().__init__(banner)
        self._session = session
        self._questions = questions
        self._banner = banner
        self._program_errors: tuple[str, ...] = ()
        self._progress: str | None = None
        """How far a search or a jump has come."""
        self._busy_timer = QTimer(self)
        self._busy_timer.setInterval(_BUSY_DELAY_MS)
        self._busy_timer.timeout.connect(self._update_busy_text)

        session.failed.connect(self._show_error)
        session.noted.connect(self._show_note)
        session.move_requested.connect(self._hide_note)
        session.restart_needed.connect(self._confirm_restart)
        session.theme_changed.connect(banner.set_theme)
        session.opened.connect(self._on_opened)
        session.moved.connect(self._on_moved)
        session.busy.connect(self._on_busy_changed)
        session.progressed.connect(self._on_progressed)
        session.looked_ahead.connect(self._on_looked_ahead)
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

    def _confirm_restart(self, is_live: bool) -> None:
        kind = "a live" if is_live else "an ordinary"
        box = QMessageBox(self._banner.window())
        box.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        box.setWindowTitle("Live")
        box.setText(f"Start over as {kind} run?")
        restart_button = box.addButton("Start over", QMessageBox.ButtonRole.AcceptRole)
        assert restart_button is not None
        restart_button.clicked.connect(lambda: self._session.set_live(is_live, may_restart=True))
        box.setDefaultButton(box.addButton(QMessageBox.StandardButton.Cancel))
        box.open()

    def _hide_note(self) -> None:
        if not self._shows_program_error:
            self._banner.hide()

    def _on_opened(self) -> None:
        self._banner.hide()
        self._program_errors = ()

    def _on_moved(self, snapshot: Snapshot) -> None:
        """Show the first new error of the program, or hide one that the run has gone back past."""
        self._progress = None
        if self._busy_timer.isActive():
            self._busy_timer.start()
            self.busy_text_changed.emit(())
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
            self.busy_text_changed.emit(())

    def _on_progressed(self, position: int) -> None:
        self._progress = f"step {position:,}"

    def _on_looked_ahead(self, step_count: int) -> None:
        self._progress = f"{step_count:,} steps"

    def _update_busy_text(self) -> None:
        self.busy_text_changed.emit(self._describe_activity())

    def _describe_activity(self) -> tuple[str, ...]:
        """Return the wordings of what the run is busy with. There are none during playback."""
        session = self._session
        progress = self._progress
        if session.searched_states is not None:
            progress = f"{session.searched_states:,} states"
        if progress is not None:
            return (
                f"Working: {progress} … Escape cancels",
                f"{progress} … Escape cancels",
                f"{progress} · Esc",
                "Esc cancels",
            )
        if session.is_running:
            return ()
        general_wordings = ("Working … Escape cancels", "Esc cancels")
        if self._questions.is_waiting:
            return ("Looking for the answer … Escape cancels", *general_wordings)
        current_line = session.find_current_line()
        if current_line is None:
            return general_wordings
        device, location = current_line
        subject = "the file" if device is None else device_name(device, session.names)
        return (f"{capitalize_first(subject)} is busy at {location}", *general_wordings)
