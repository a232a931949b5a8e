"""Session: the run that all views of a window show, and what is selected in it.

Signals tell what has happened. No view knows the worker or the run itself, and every method can be
called without a window.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from PyQt6.QtCore import QObject, pyqtSlot
from PyQt6.QtWidgets import QApplication, QLineEdit

from emulators.base.device_names import Names
from emulators.base.errors import UsageError
from emulators.base.source_locations import SourceLocation
from emulators.runs.config import RunConfig
from emulators.runs.hidden_code import runs_reference_solution
from emulators.visualization.description import DeviceView, EventRow
from emulators.visualization.history import EventIndex
from emulators.visualization.sentences import collect_device_names
from emulators.visualization.step_filter import StepFilter
from emulators.visualization.story import Story
from emulators.window.key_listener import BACK, SPACE, STEP
from emulators.window.model.answers import Question
from emulators.window.model.garbage_collector import garbage_collector
from emulators.window.model.playback import Playback, Speed
from emulators.window.model.refusals import find_refusal, refusal_for_message
from emulators.window.model.run_thread import ACTING, SLOW, RunThread
from emulators.window.model.snapshot import MessageInTransit, Snapshot
from emulators.window.model.story_player import StoryPlayer
from emulators.window.presenter_remote import DuplicateKeys, PresenterRemote
from emulators.window.widgets import theme as themes
from emulators.window.widgets.basic import signal
from emulators.window.widgets.theme import Theme

NONE = -1
"""The row or device that is selected while none is."""

FAST = 15.0
"""Steps per second while fast-forwarding, so that one can still stop where one wants."""
_SELECT_FIRST = "Select a device first: click it, or choose it in the list of devices"


class Session(QObject):
    """The run that a window shows: passes requests to its thread, and results to the views.

    `history` is the index of the events of the present branch up to where it stands; `snapshot` is
    None until the run is loaded. A `story` is played without a program, and has no `config`.
    The run opens at its `first_step`, if it has one. A long jump has no snapshots on its way:
    `progressed` brings the positions that it passes, and `moved` comes when it stops.
    """

    moved = signal(object)
    progressed = signal(int)
    busy = signal(bool)
    running = signal(bool)
    failed = signal(str)
    noted = signal(str)
    going_on = signal()
    acted = signal(str)
    refused = signal(str)
    selected = signal(int)
    device_selected = signal(int)
    message_selected = signal(int)
    opened = signal(object)
    program_missing = signal(str)
    filter_changed = signal(object)
    compared = signal(object)
    asked = signal(object)
    answered = signal(object)
    conditions_found = signal(object)
    breakpoints_changed = signal(object)
    theme_changed = signal(object)
    code_toggled = signal(bool)
    remote_changed = signal(bool)
    view_wanted = signal(str)
    saved = signal(str)
    slides_wanted = signal(object)
    _heard = signal(str)

    def __init__(
        self,
        run: RunConfig | Story,
        path: Path | None = None,
        theme: str = "light",
        step: int | None = None,
    ) -> None:
        super().__init__()
        self.path, self.first_step = path, step
        self.story = run if isinstance(run, Story) else None
        self.config = None if isinstance(run, Story) else run
        self.snapshot: Snapshot | None = None
        self.history = EventIndex()
        self.names: Names = {}
        self.selected_row = NONE
        self.selected_device = NONE
        self.selected_message = 0
        self.step_filter = StepFilter()
        self.miniatures: dict[int, Snapshot] = {}
        self.theme: Theme = themes.theme(theme)
        # A story of a reference solution comes without its code.
        self.is_reference = (
            not run.sources if isinstance(run, Story) else runs_reference_solution(run)
        )
        self.shows_code = not self.is_reference
        self.is_running = False
        self.is_busy = False
        self.searched_states: int | None = None
        """How far the search of `explore` has come, or None if there is none."""
        self._wants_to_run = False
        self._closed = False
        self._asked = 0
        self._pace = Speed(0)
        self._remote = PresenterRemote(
            *(partial(self._heard.emit, key) for key in (STEP, BACK, SPACE))
        )
        self._doubles = DuplicateKeys()
        self._heard.connect(self._on_remote_key)
        self._worker = StoryPlayer(run) if isinstance(run, Story) else RunThread(run, path, step)
        self._worker.reported.connect(self._on_report)
        self.playback = Playback(getattr(self._worker, "allow", lambda until: None), self)
        self.playback.speed_changed.connect(self._on_speed)

    def start(self) -> None:
        """Load the run in its thread; the signal `moved` reports that it is ready."""
        self._set_busy(True)
        garbage_collector().hold()
        self._worker.start()

    @property
    def events(self) -> list[EventRow]:
        """The events of the present branch up to where it stands."""
        return self.history.rows

    # -- moving

    def step(self) -> None:
        """Go to the next step that the filter lets pass; in a story, to the next caption."""
        self.request("step")

    def back(self) -> None:
        """Go back as far as `step` goes on."""
        self.request("back")

    def turn(self, forwards: bool, listener: str = "window") -> None:
        """Go to the next or the last bookmark, as a clicker does; without any, one step.

        A key that the window and the presenter remote both hear counts once.
        """
        meaning = STEP if forwards else BACK
        if self._remote.listening and not self._doubles.is_new(listener, meaning):
            return
        if self.snapshot is not None and self.snapshot.captions:
            self.request("turn", forwards)
        else:
            self.request(meaning)

    @property
    def speed(self) -> float:
        """The value of the speed of Play."""
        return self.playback.speed.value

    def run(self, speed: float | None = None) -> None:
        """Play with a number of steps per second, 0 for as fast as possible, or as chosen."""
        if speed is not None:
            self.playback.choose(Speed(speed))
        self._wants_to_run = True
        self._run_at(self.playback.speed)

    def _run_at(self, pace: Speed) -> None:
        self._pace = pace
        self.request("run", *(pace if pace.in_time else pace[:1]))
        self.playback.start(pace)

    def set_speed(self, speed: float, in_time: bool = False) -> None:
        """Set the number of steps per second, or of virtual seconds."""
        self.playback.choose(Speed(speed, in_time))

    def _on_speed(self) -> None:
        if self._wants_to_run:
            self._run_at(self.playback.speed)

    @property
    def is_hurried(self) -> bool:
        """Return whether the run is too fast to animate its steps one by one."""
        return self.is_running and (self._pace.in_time or not 0 < self._pace.value <= SLOW)

    def pause(self) -> None:
        """Stop running, and interrupt what takes long."""
        self._wants_to_run = False
        self.playback.stop()
        self.request("pause")
        self._worker.interrupt()

    def toggle_running(self) -> None:
        """Start or stop running."""
        if self._wants_to_run or self.is_running:
            self.pause()
        else:
            self.run()

    def fast_forward(self, on: bool) -> None:
        """Start or stop running fast."""
        if on:
            self._run_at(Speed(FAST))
        else:
            self.pause()

    def go_to_event(self, row: int) -> None:
        """Move to where an event has just happened."""
        self.request("go_to", self.history.get_step_number(row))

    def next_of_device(self) -> None:
        """Run to the next event of the selected device."""
        if self.selected_device == NONE:
            self.noted.emit(_SELECT_FIRST)
        else:
            self.request("next_of_device", self.selected_device)

    def set_filter(self, stops: StepFilter) -> None:
        """Choose the steps that are told."""
        if stops != self.step_filter:
            self.step_filter = stops
            self.request("use_filter", stops)
            self.filter_changed.emit(stops)

    def join_broadcasts(self, on: bool) -> None:
        """Tell a broadcast as one step, or message by message."""
        self.set_filter(self.step_filter._replace(broadcasts=on))

    def follow_device(self) -> None:
        """Tell only the steps of the selected device, or those of all again."""
        stops = self.step_filter
        if self.selected_device == stops.device == NONE:
            self.noted.emit(_SELECT_FIRST)
        else:
            device = NONE if self.selected_device == stops.device else self.selected_device
            self.set_filter(stops._replace(device=device))

    def set_clients(self, by_hand: bool) -> None:
        """Make the run a live one, or begin it again with its automatic clients."""
        if self.snapshot is None:
            return
        if by_hand and not self.snapshot.is_live:
            self.request("act_as_typed", "live")
        elif self.snapshot.by_hand and not by_hand:
            self.request("restart", False, False)

    def ask(self, question: Question) -> None:
        """Ask why; the `Questions` of the window take that up."""
        self.asked.emit(question)

    def explore(self, check: str = "") -> None:
        """Search for a run that goes wrong from the present step; `check` is as for `explore`."""
        if self.is_running:
            self.pause()
        self.request("explore", check)

    # -- acting

    def undo(self) -> None:
        """Take back the last thing done to the run or to its bookmarks."""
        self.request("undo")

    def redo(self) -> None:
        """Restore what was undone last, and return to the step at which it was undone."""
        self.request("redo")

    @property
    def undo_text(self) -> str:
        """What `undo` would do, such as "Undo heal"; empty if there is nothing to undo."""
        action = "" if self.snapshot is None else self.snapshot.last_action
        return f"Undo {action}" if action else ""

    @property
    def redo_text(self) -> str:
        """What `redo` would do, such as "Redo heal"; empty if there is nothing to redo."""
        action = "" if self.snapshot is None else self.snapshot.undone_action
        return f"Redo {action}" if action else ""

    def refusal(self, kind: str, subject: int = NONE) -> str:
        """Return why an action would be refused now, or an empty text if it would not.

        `kind` is the word of the action, as it is typed. `subject` is the index of its device or
        the number of its message; by default, the selected one is meant.
        """
        if self.snapshot is None:
            return "the run is not loaded yet"
        if self.story is not None:
            return "a recording cannot be changed"
        if kind == "release" and subject != NONE:  # without a subject, all messages are meant
            return refusal_for_message(self.snapshot, kind, subject)
        if subject != NONE:
            return find_refusal(self.snapshot, kind, device=subject, serial=subject)
        return find_refusal(self.snapshot, kind, self.selected_device, self.selected_message)

    # -- what there is

    @property
    def waiting(self) -> Sequence[MessageInTransit]:
        """The messages in transit."""
        return () if self.snapshot is None else self.snapshot.waiting

    @property
    def last_message(self) -> EventRow | None:
        """The event of the message of the present step; None at the beginning and the end."""
        step = self.snapshot and self.snapshot.step
        return self.events[step.event] if step and 0 <= step.event < len(self.events) else None

    def device(self, index: int) -> DeviceView | None:
        """Return the present state of a device."""
        devices = () if self.snapshot is None else self.snapshot.devices
        return devices[index] if 0 <= index < len(devices) else None

    # -- selecting

    def select(self, row: int) -> None:
        """Select an event with its device and message, or nothing."""
        if row == self.selected_row:
            return
        self.selected_row = row if 0 <= row < len(self.events) else NONE
        self.selected.emit(self.selected_row)
        if self.selected_row != NONE:
            event = self.events[row]
            self.select_message(event.message)
            if event.device is not None:
                self.select_device(event.device)

    def select_device(self, index: int) -> None:
        """Select a device, or nothing."""
        if index == self.selected_device:
            return
        self.selected_device = index
        self.request("inspect", index)
        self.device_selected.emit(index)

    def select_message(self, serial: int) -> None:
        """Select a message by its number; 0 selects nothing."""
        if serial != self.selected_message:
            self.selected_message = serial
            self.message_selected.emit(serial)

    # -- looks

    def set_theme(self, name: str) -> None:
        """Change the color theme."""
        self._use_theme(themes.theme(name).scaled(self.theme.font_scale))

    @property
    def is_presented(self) -> bool:
        """Whether the run is shown to a class, in the hall or on slides."""
        return self.theme.font_scale == themes.PRESENTATION

    def set_presentation(self, on: bool) -> None:
        """Switch large type on or off."""
        self._use_theme(self.theme.scaled(themes.PRESENTATION if on else 1.0))

    def show_code(self, on: bool) -> None:
        """Show or hide the program's code. That of a reference solution is hidden at first."""
        if on != self.shows_code:
            self.shows_code = on
            self.request("show_code", on)
            self.code_toggled.emit(on)

    def _use_theme(self, theme: Theme) -> None:
        if theme != self.theme:
            self.theme = theme
            self.theme_changed.emit(theme)

    # -- the presenter's keys

    def set_remote(self, on: bool) -> None:
        """Switch a presenter remote on or off."""
        if on:
            try:
                self._remote.start()
            except UsageError as error:
                self.failed.emit(str(error))
        else:
            self._remote.stop()
        self.remote_changed.emit(self._remote.listening)

    def _on_remote_key(self, key: str) -> None:
        """Follow a key of the presenter remote, unless the window has another use for it."""
        is_typed = isinstance(QApplication.focusWidget(), QLineEdit)
        is_chosen = QApplication.activeModalWidget() or QApplication.activePopupWidget()
        if not (is_typed or is_chosen or (key == SPACE and QApplication.activeWindow())):
            self.turn(key != BACK, "remote")

    # -- ending

    def close(self, patience: float = 15.0) -> bool:
        """End the run and its thread; return False if that takes too long."""
        if self._closed:
            return True
        self._remote.stop()
        self.playback.stop()
        ended = self._worker.stop(patience)
        if ended:
            self._closed = True
            garbage_collector().release()
        return ended

    def current_line(self) -> tuple[int | None, SourceLocation] | None:
        """Return the device that is running now, and its line of code."""
        return self._worker.current_line() if self.is_busy else None

    # -- the worker

    def request(self, name: str, *arguments: object) -> None:
        """Let the run do something: any method of `Walk` or `StoryPlayer`, by its name."""
        if not self._closed:
            if name not in ("pause", "inspect"):
                self._set_busy(True)
            if name in (*ACTING, "step", "back", "go_to", "finish"):  # even while Play is busy
                self.going_on.emit()
            self._asked = self._worker.request(name, *arguments)

    def _set_busy(self, on: bool) -> None:
        if on != self.is_busy:
            self.is_busy = on
            self.busy.emit(on)

    @pyqtSlot(str, object)
    def _on_report(self, what: str, value: object) -> None:
        """Handle a report of the run's thread, or pass it on as a signal."""
        if self._closed:
            return
        own = getattr(self, f"_on_{what}", None) or getattr(self, what).emit
        own(value)

    def _on_snapshot(self, snapshot: Snapshot) -> None:
        history, was_ended = self.history, self.snapshot is not None and self.snapshot.ended
        history.truncate(snapshot.kept)
        if len(history.lanes) > len(snapshot.devices):  # another run
            self.history = EventIndex()
            self.history.extend(history.rows)
        self.history.ensure_lane(max(0, len(snapshot.devices) - 1))
        self.history.extend(snapshot.events)
        self.snapshot, self.names = snapshot, collect_device_names(snapshot.devices)
        picture = replace(snapshot, events=(), branches=(), output="")
        self.miniatures[snapshot.branch] = picture
        if self.selected_row >= len(self.events):
            self.select(NONE)
        if all(one.serial != self.selected_message for one in snapshot.waiting):
            self.select_message(0)
        if snapshot.ended and not was_ended:  # so that the results are seen
            self.select_device(NONE)
        self.playback.follow(snapshot)
        self.moved.emit(snapshot)
        self._worker.acknowledge()

    def _on_config(self, config: RunConfig) -> None:
        self.config = config
        was_reference, self.is_reference = self.is_reference, runs_reference_solution(config)
        if self.snapshot is not None or self.is_reference != was_reference:  # another program
            self.show_code(not self.is_reference)
        self.set_filter(StepFilter(self.step_filter.broadcasts))
        self.miniatures.clear()
        self.playback.forget_run()
        self.select(NONE)
        self.select_device(NONE)
        self.opened.emit(config)

    def _on_filter_checked(self, stops: StepFilter) -> None:
        self.set_filter(stops)

    def _on_searched(self, states: int | None) -> None:
        self.searched_states = states

    def _on_going(self, on: bool) -> None:
        self.is_running = on
        self.running.emit(on)

    def _on_idle(self, done: int) -> None:
        if done == self._asked:
            self._wants_to_run = False
            self.playback.stop()
            self._set_busy(False)
