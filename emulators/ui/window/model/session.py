"""The session: the run that all views of a window show, and what the user has selected in it.

Views call its methods and listen to its signals. No view knows the run or its thread, and every
method can be called without a window.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Any

from PyQt6.QtCore import QObject, pyqtSlot
from PyQt6.QtWidgets import QApplication, QLineEdit

from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.hidden_code import runs_reference_solution
from emulators.execution.runs.stepping.shown_names import ShownDevices
from emulators.support.base.device_names import Names
from emulators.support.base.errors import UsageError
from emulators.support.base.source_locations import SourceLocation
from emulators.ui.window.key_listener import RemoteKey
from emulators.ui.window.model import refusals
from emulators.ui.window.model.answers import Question
from emulators.ui.window.model.garbage_collector import get_garbage_collector
from emulators.ui.window.model.playback import Playback, PlaySpeed, is_menu_or_dialog_open
from emulators.ui.window.model.run_reports import RunReport
from emulators.ui.window.model.run_thread import (
    ACTION_REQUESTS,
    RunThread,
    is_slow_enough_to_animate,
)
from emulators.ui.window.model.snapshot import MessageInTransit, Snapshot
from emulators.ui.window.model.story_player import StoryPlayer
from emulators.ui.window.presenter_remote import DuplicateKeys, PresenterRemote
from emulators.ui.window.widgets.qt_helpers import signal
from emulators.ui.window.widgets.theme import PRESENTATION_FONT_SCALE, Theme, get_theme
from emulators.views.visualization.description import NOBODY, DeviceView, EventRow
from emulators.views.visualization.history import EventIndex
from emulators.views.visualization.sentences import collect_device_names
from emulators.views.visualization.step_filter import StepFilter
from emulators.views.visualization.story import Story

NO_SELECTION = NOBODY
"""The selected row or device while there is none."""
NO_MESSAGE = 0
"""The selected message while there is none. Messages are numbered from 1."""
FAST_FORWARD_SPEED = 15.0
"""The steps per second of fast-forward, at which the user can still stop where they want."""
_MOVING_REQUESTS = (*ACTION_REQUESTS, "step", "back", "go_to", "go_to_key_moment", "finish")
_SELECT_DEVICE_NOTE = "Select a device first: click it, or press the left or right arrow key"


class Session(QObject):
    """The run of a window. It passes requests to the run's thread, and results to the views."""

    # The state of the run.
    opened = signal(object)
    moved = signal(object)
    """Emitted with each new snapshot. A long jump has only one, when it stops."""
    progressed = signal(int)
    """Emitted with some of the positions that a long jump passes."""
    looked_ahead = signal(int)
    """Emitted with the number of steps that the search for a stop has examined so far."""
    busy = signal(bool)
    running = signal(bool)
    move_requested = signal()
    """Emitted when the user moves the run or acts on it, even if it is already busy playing."""

    # The results of requests.
    failed = signal(str)
    noted = signal(str)
    acted = signal(str)
    refused = signal(str)
    restart_needed = signal(bool)
    """Emitted with the argument of `set_live` if the user has to agree to start the run over."""
    program_missing = signal(str)
    compared = signal(object)
    answered = signal(object)
    conditions_found = signal(object)
    breakpoints_changed = signal(object)
    saved = signal(str)
    slides_wanted = signal(object)

    # The user's choices.
    selected = signal(int)
    device_selected = signal(int)
    message_selected = signal(int)
    filter_changed = signal(object)
    asked = signal(object)
    theme_changed = signal(object)
    code_toggled = signal(bool)
    remote_changed = signal(bool)
    view_wanted = signal(str)

    _remote_key_pressed = signal(str)
    """Carries a key of the presenter remote from the remote's thread to the window's."""
    _remote_failed = signal(str)

    def __init__(
        self,
        run: RunConfig | Story,
        path: Path | None = None,
        theme: str = "light",
        step: int | None = None,
    ) -> None:
        """Prepare to step through a run or the recording at `path`, or to play a stored story.

        The run opens at `step`, if that is given. Nothing is loaded until `start` is called.
        """
        super().__init__()
        self.path = path
        self.first_step = step
        self.story: Story | None = None
        self.config: RunConfig | None = None
        self._worker: RunThread | StoryPlayer
        if isinstance(run, Story):
            self.story = run
            self.is_reference = not run.sources  # A reference solution is stored without its code.
            self._worker = StoryPlayer(run)
        else:
            self.config = run
            self.is_reference = runs_reference_solution(run)
            self._worker = RunThread(run, path, step)
        self._worker.reported.connect(self._on_report)
        self._last_request_number = 0
        self._is_closed = False

        self.snapshot: Snapshot | None = None
        """The run at its current position, or None until it is loaded."""
        self.history = EventIndex()
        """The events of the current branch, up to the current position."""
        self.names: Names = {}
        self.is_running = False
        self.is_busy = False
        self.searched_states: int | None = None
        """How far the search of `explore` has come, or None if there is none."""

        self.selected_row = NO_SELECTION
        self.selected_device = NO_SELECTION
        self.selected_message = NO_MESSAGE
        self.step_filter = StepFilter()
        self.theme: Theme = get_theme(theme)
        self.shows_code = not self.is_reference

        self.playback = Playback(self._worker.allow, self)
        self.playback.speed_changed.connect(self._on_speed_changed)
        self._is_play_requested = False
        self._requested_speed = PlaySpeed(0)

        self._remote = PresenterRemote(
            step=partial(self._remote_key_pressed.emit, RemoteKey.STEP),
            back=partial(self._remote_key_pressed.emit, RemoteKey.BACK),
            space=partial(self._remote_key_pressed.emit, RemoteKey.SPACE),
            failed=self._remote_failed.emit,
        )
        self._duplicate_keys = DuplicateKeys()
        self._remote_key_pressed.connect(self._on_remote_key)
        self._remote_failed.connect(self._on_remote_failed)

    def start(self) -> None:
        """Load the run in its thread. The signal `moved` reports when it is ready."""
        self._set_busy(True)
        get_garbage_collector().hold()
        self._worker.start()

    def close(self, patience: float = 15.0) -> bool:
        """End the run and its thread. Return False if that takes more than `patience` seconds."""
        if self._is_closed:
            return True
        self._remote.stop()
        self.playback.stop()
        has_stopped = self._worker.stop(patience)
        if has_stopped:
            self._is_closed = True
            get_garbage_collector().release()
        return has_stopped

    # -- the state of the run

    @property
    def events(self) -> list[EventRow]:
        """The events of the current branch, up to the current position."""
        return self.history.rows

    @property
    def waiting(self) -> Sequence[MessageInTransit]:
        """The messages in transit."""
        return () if self.snapshot is None else self.snapshot.waiting

    @property
    def last_message(self) -> EventRow | None:
        """The event that the current step is about, or None at the beginning and at the end."""
        if self.snapshot is None:
            return None
        row = self.snapshot.step.event
        return self.events[row] if 0 <= row < len(self.events) else None

    @property
    def shown_devices(self) -> ShownDevices:
        """Translates between the devices' indices and what the user sees and types."""
        return ShownDevices(self.names, 0 if self.snapshot is None else len(self.snapshot.devices))

    def get_device(self, index: int) -> DeviceView | None:
        """Return the current state of a device, or None if there is no such device."""
        devices = () if self.snapshot is None else self.snapshot.devices
        return devices[index] if 0 <= index < len(devices) else None

    def find_current_line(self) -> tuple[int | None, SourceLocation] | None:
        """Return the index of the running device and its line of code, or None if none runs."""
        return self._worker.find_current_line() if self.is_busy else None

    # -- moving

    def step(self) -> None:
        """Go to the next step that passes the filter. In a story, go to the next caption."""
        self.request("step")

    def back(self) -> None:
        """Go to the previous step that passes the filter. In a story, go back one caption."""
        self.request("back")

    def turn_page(self, forwards: bool, listener: str = "window") -> None:
        """Go to the next or the previous bookmark, or one step if the run has no bookmarks.

        `listener` says who saw the key press: "window" or "remote". If both report the same press,
        the second report is ignored.
        """
        direction = RemoteKey.STEP if forwards else RemoteKey.BACK
        if self._remote.is_listening and not self._duplicate_keys.is_new(listener, direction):
            return
        if self.snapshot is not None and self.snapshot.captions:
            self.request("turn_page", forwards)
        elif forwards:
            self.step()
        else:
            self.back()

    def go_to_change(self, forwards: bool) -> None:
        """Go to the next or the previous step that changes a device's annotations."""
        self.request("go_to_change", forwards)

    def go_to_event(self, row: int) -> None:
        """Go to the step at which the event in this row has just happened."""
        self.request("go_to", self.history.get_step_number(row))

    def run_to_device_event(self) -> None:
        """Run to the next message that the selected device sends or receives."""
        if self.selected_device == NO_SELECTION:
            self.noted.emit(_SELECT_DEVICE_NOTE)
        else:
            self.request("run_to_device_event", self.selected_device)

    # -- playing

    def run(self, speed: float | None = None) -> None:
        """Start Play at the current speed, or at `speed` steps per second, 0 being the maximum."""
        if speed is not None:
            self.playback.choose(PlaySpeed(speed))
        self._is_play_requested = True
        self._play_at(self.playback.speed)

    def _play_at(self, speed: PlaySpeed) -> None:
        self._requested_speed = speed
        self.request("run", speed.value, speed.follows_clock)
        self.playback.start(speed)

    def set_speed(self, speed: float, follows_clock: bool = False) -> None:
        """Set the steps per second of Play, or the simulated seconds if it `follows_clock`."""
        self.playback.choose(PlaySpeed(speed, follows_clock))

    def _on_speed_changed(self) -> None:
        if self._is_play_requested:
            self._play_at(self.playback.speed)

    @property
    def is_too_fast_to_animate(self) -> bool:
        """Whether the run is going too fast for its steps to be animated one by one."""
        if not self.is_running:
            return False
        speed = self._requested_speed
        return speed.follows_clock or not is_slow_enough_to_animate(speed.value)

    def pause(self) -> None:
        """Stop the run, and interrupt a request that takes long."""
        self._is_play_requested = False
        self.playback.stop()
        self.request("pause")
        self._worker.interrupt()

    def toggle_running(self) -> None:
        """Pause the run if it is running, and otherwise start Play."""
        if self._is_play_requested or self.is_running:
            self.pause()
        else:
            self.run()

    def fast_forward(self, on: bool) -> None:
        """Start or stop fast-forward. The speed that the user has chosen for Play stays."""
        if on:
            self._play_at(PlaySpeed(FAST_FORWARD_SPEED))
        else:
            self.pause()

    # -- filtering steps

    def set_filter(self, stops: StepFilter) -> None:
        """Choose the filter that says at which steps the run stops."""
        if stops != self.step_filter:
            self.step_filter = stops
            self.request("use_filter", stops)
            self.filter_changed.emit(stops)

    def join_broadcasts(self, on: bool) -> None:
        """Choose whether a broadcast is one step, instead of one step for each message."""
        self.set_filter(self.step_filter._replace(broadcasts=on))

    def follow_device(self) -> None:
        """Toggle the filter that stops the run only at the steps of the selected device."""
        if self.selected_device != self.step_filter.device:
            self.set_filter(self.step_filter._replace(device=self.selected_device))
        elif self.selected_device == NO_SELECTION:
            self.noted.emit(_SELECT_DEVICE_NOTE)
        else:
            self.set_filter(self.step_filter._replace(device=NOBODY))

    # -- asking and acting

    def ask(self, question: Question) -> None:
        """Ask why. The `WhyNavigator` of the window passes the question to the run."""
        self.asked.emit(question)

    def explore(self, check: str = "") -> None:
        """Search for a run that goes wrong from here. `check` is as for ``explore --check``."""
        if self.is_running:
            self.pause()
        self.request("explore", check)

    def set_live(self, on: bool, may_restart: bool = False) -> None:
        """Make the run live, or start it over with its automatic clients."""
        self.request("set_live", on, may_restart)

    def undo(self) -> None:
        """Undo the last edit of the run or of its bookmarks."""
        self.request("undo")

    def redo(self) -> None:
        """Restore what was undone last, and return to the step at which it was undone."""
        self.request("redo")

    @property
    def undo_text(self) -> str:
        """What `undo` would do, such as "Undo heal", or "" if there is nothing to undo."""
        description = "" if self.snapshot is None else self.snapshot.undo_description
        return f"Undo {description}" if description else ""

    @property
    def redo_text(self) -> str:
        """What `redo` would do, such as "Redo heal", or "" if there is nothing to redo."""
        description = "" if self.snapshot is None else self.snapshot.redo_description
        return f"Redo {description}" if description else ""

    def find_refusal(self, kind: str, subject: int = NO_SELECTION) -> str:
        """Return why an action would be refused now, or an empty string if it would not.

        `kind` is the keyword of the action. `subject` is the index of its device or the number of
        its message. By default, the selected one is meant.
        """
        snapshot = self.snapshot
        if snapshot is None:
            return refusals.NOT_LOADED
        if self.story is not None:
            return refusals.STORY_IS_READ_ONLY
        has_subject = subject != NO_SELECTION
        if kind in refusals.DEVICE_ACTIONS:
            device = subject if has_subject else self.selected_device
            return refusals.find_device_refusal(snapshot, kind, device)
        # Without a subject, "release" is about all messages.
        if kind in refusals.MESSAGE_ACTIONS or (kind == "release" and has_subject):
            serial = subject if has_subject else self.selected_message
            return refusals.find_message_refusal(snapshot, kind, serial)
        return snapshot.refusals.get(kind, "")

    # -- selecting

    def select(self, row: int) -> None:
        """Select the event in a row, with its device and its message. `NO_SELECTION` clears it."""
        if row == self.selected_row:
            return
        self.selected_row = row if 0 <= row < len(self.events) else NO_SELECTION
        self.selected.emit(self.selected_row)
        if self.selected_row != NO_SELECTION:
            event = self.events[row]
            self.select_message(event.message)
            if event.device is not None:
                self.select_device(event.device)

    def select_device(self, index: int) -> None:
        """Select a device, or none with `NO_SELECTION`."""
        if index != self.selected_device:
            self.selected_device = index
            self.request("inspect", index)
            self.device_selected.emit(index)

    def select_message(self, serial: int) -> None:
        """Select a message by its number, or none with `NO_MESSAGE`."""
        if serial != self.selected_message:
            self.selected_message = serial
            self.message_selected.emit(serial)

    # -- appearance

    def set_theme(self, name: str) -> None:
        """Change the color theme, and keep the size of the text."""
        self._use_theme(get_theme(name).with_font_scale(self.theme.font_scale))

    @property
    def is_presented(self) -> bool:
        """Whether the run is shown to a class, in a lecture hall or on slides."""
        return self.theme.font_scale == PRESENTATION_FONT_SCALE

    def set_presentation(self, on: bool) -> None:
        """Switch the large text for a lecture hall on or off."""
        font_scale = PRESENTATION_FONT_SCALE if on else 1.0
        self._use_theme(self.theme.with_font_scale(font_scale))

    def _use_theme(self, theme: Theme) -> None:
        if theme != self.theme:
            self.theme = theme
            self.theme_changed.emit(theme)

    def show_code(self, on: bool) -> None:
        """Show or hide the program's code. A reference solution starts with its code hidden."""
        if on != self.shows_code:
            self.shows_code = on
            self.request("show_code", on)
            self.code_toggled.emit(on)

    # -- the presenter remote

    def set_remote(self, on: bool) -> None:
        """Start or stop listening to a presenter remote while other windows have the focus."""
        if on:
            try:
                self._remote.start()
            except UsageError as error:
                self.failed.emit(str(error))
        else:
            self._remote.stop()
        self.remote_changed.emit(self._remote.is_listening)

    def _on_remote_failed(self, reason: str) -> None:
        self.failed.emit(reason)
        self.remote_changed.emit(self._remote.is_listening)

    def _on_remote_key(self, key: str) -> None:
        """Turn the page for a key of the presenter remote, unless the window has a use for it."""
        is_typing = isinstance(QApplication.focusWidget(), QLineEdit)
        if is_typing or is_menu_or_dialog_open():
            return
        if key == RemoteKey.SPACE and QApplication.activeWindow() is not None:
            return  # The window has its own shortcut for this key.
        self.turn_page(forwards=key != RemoteKey.BACK, listener="remote")

    # -- requests and reports

    def request(self, name: str, *arguments: object) -> None:
        """Queue a request for the `RunThread` or the `StoryPlayer`, which explain the names."""
        if self._is_closed:
            return
        if name not in ("pause", "inspect"):
            self._set_busy(True)
        if name in _MOVING_REQUESTS:
            self.move_requested.emit()
        self._last_request_number = self._worker.request(name, *arguments)

    def _set_busy(self, is_busy: bool) -> None:
        if is_busy != self.is_busy:
            self.is_busy = is_busy
            self.busy.emit(is_busy)

    @pyqtSlot(object, object)
    def _on_report(self, report: RunReport, value: Any) -> None:
        """Handle a report from the run. Most are just passed on, as the signal of the same name."""
        if self._is_closed:
            return
        match report:
            case RunReport.SNAPSHOT:
                self._on_snapshot(value)
            case RunReport.CONFIG:
                self._on_run_opened(value)
            case RunReport.IDLE:
                self._on_idle(value)
            case RunReport.FILTER_CHECKED:
                self.set_filter(value)
            case RunReport.SEARCHED:
                self.searched_states = value
            case RunReport.RUNNING:
                self.is_running = value
                self.running.emit(value)
            case _:
                getattr(self, report).emit(value)

    def _on_snapshot(self, snapshot: Snapshot) -> None:
        """Adopt a new snapshot, let the views show it, and then let the run go on."""
        was_ended = self.snapshot is not None and self.snapshot.ended
        self._update_history(snapshot)
        self.snapshot = snapshot
        self.names = collect_device_names(snapshot.devices)

        if self.selected_row >= len(self.events):
            self.select(NO_SELECTION)
        if snapshot.find_message(self.selected_message) is None:
            self.select_message(NO_MESSAGE)
        if snapshot.ended and not was_ended:  # The panel of a device would hide the results.
            self.select_device(NO_SELECTION)

        self.playback.follow(snapshot)
        self.moved.emit(snapshot)
        self._worker.acknowledge()

    def _update_history(self, snapshot: Snapshot) -> None:
        device_count = len(snapshot.devices)
        self.history.truncate(snapshot.kept_event_count)
        if len(self.history.lanes) > device_count:  # A run with fewer devices has been opened.
            kept_rows = self.history.rows
            self.history = EventIndex()
            self.history.extend(kept_rows)
        self.history.ensure_lane(max(0, device_count - 1))
        self.history.extend(snapshot.events)

    def _on_run_opened(self, config: RunConfig) -> None:
        self.config = config
        was_reference = self.is_reference
        self.is_reference = runs_reference_solution(config)
        replaces_earlier_run = self.snapshot is not None
        if replaces_earlier_run or self.is_reference != was_reference:
            self.show_code(not self.is_reference)
        self.set_filter(StepFilter(broadcasts=self.step_filter.broadcasts))
        self.playback.forget_run()
        self.select(NO_SELECTION)
        self.select_device(NO_SELECTION)
        self.opened.emit(config)

    def _on_idle(self, request_number: int) -> None:
        """Note that the run is at rest, unless a later request is already on its way to it."""
        if request_number == self._last_request_number:
            self._is_play_requested = False
            self.playback.stop()
            self._set_busy(False)
