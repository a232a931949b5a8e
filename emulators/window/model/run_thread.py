"""Thread in which the run works: takes requests of the window, and reports results.

A run belongs to the thread that made it, so everything that touches it is a request. Nothing that
student code does can hold the window; the watchdog ends what never touches the medium.
"""

from __future__ import annotations

import contextlib
import threading
import time
from collections import deque
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from PyQt6.QtCore import QObject

from emulators.base.device_names import with_names
from emulators.base.errors import Unresponsive, UsageError, describe
from emulators.base.source_locations import SourceLocation, is_library_file, location_of_frame
from emulators.runs.run import RunConfig
from emulators.runs.stepping.undo_history import UndoHistory
from emulators.simulation.call_stacks import frame_of_thread
from emulators.visualization.sentences import collect_device_names
from emulators.window.model.answers import answer
from emulators.window.model.bookmarking import Bookmarking
from emulators.window.model.comparison import avoid, compare
from emulators.window.model.conditions import offer_conditions
from emulators.window.model.exploration import explore_from_here
from emulators.window.model.navigation import SLICE
from emulators.window.model.run_controller import Walk
from emulators.window.model.snapshot import Snapshot
from emulators.window.widgets.basic import signal

Request = tuple[str, tuple[Any, ...]]
_STEPS = ("step", "back", "change", "next_round")
_MAX_REPEATS = 2
"""Equal steps that may wait in a row, so that the run stops soon after a held key is released."""
_AT_ONCE = frozenset(
    {
        *("pause", "go_to", "run", "finish", "restart", "travel", "open"),
        *("inspect", "show_code", "use_filter", "add_breakpoint", "remove_breakpoint"),
    }
)
"""Requests that do not depend on where the run just goes to."""
_OF_VIEWS = ("inspect", "show_code", "use_filter")
"""Requests that only change what is shown. Any other cancels a search that it would wait for."""
ACTING = ("act", "act_as_typed", "act_for_form", "deliver")
"""Requests by which a person acts on the run."""
_TO_READ = 0.7
"""Seconds for which Play stays at the step of a request or a timeout."""
_FUNCTIONS: dict[str, Callable[..., None]] = {
    "compare": compare,
    "avoid": avoid,
    "why": answer,
    "offer_conditions": offer_conditions,
}
SLOW = 4.0
"""Steps per second up to which somebody sees what each of them changes."""


class RunThread(QObject):
    """Thread that walks through a run, in small parts so that it remains responsive.

    A request is a method of `Walk` or `Bookmarking`, a comparison, a question or a search.
    `reported` brings what happened, in order: the name of a signal or handler of the session, and a
    value.
    """

    reported = signal(str, object)

    def __init__(
        self, config: RunConfig, path: Path | None = None, step: int | None = None
    ) -> None:
        super().__init__()
        self._walk = Walk(config, self._report)
        self._opening: Request = "open", (path, "", step)
        self._bookmarking = Bookmarking(self._walk)
        self._requests: deque[Request] = deque()
        self._change = threading.Condition()
        self._asked = 0
        self._shown = True
        self._running = False
        self._due = 0.0
        self._next_time = 0
        self._thread = threading.Thread(target=self._main, name="run", daemon=True)

    # -- for the window's thread

    def start(self) -> None:
        """Load the run."""
        self._thread.start()

    def request(self, name: str, *arguments: Any) -> int:
        """Queue a request for the run's thread and return its number; skip superfluous requests.

        ``idle`` comes with the number of the last request that was done.
        """
        with self._change:
            waiting = self._requests
            if name == "go_to" and waiting and waiting[-1][0] == "go_to":
                waiting.pop()
            elif name == "why":
                waiting = self._requests = deque(other for other in waiting if other[0] != name)
            elif name in _STEPS and self._repeats_at_end((name, arguments)) >= _MAX_REPEATS:
                return self._asked
            elif name == "pause" and self._walk.is_searching:  # steps that wait would search again
                others = (request for request in waiting if request[0] not in _STEPS)
                waiting = self._requests = deque([(name, arguments), *others])
            self._asked += 1
            waiting.append((name, arguments))
            self._change.notify()
            return self._asked

    def _repeats_at_end(self, request: Request) -> int:
        """Count how often a request stands at the end of the queue. The caller holds the lock."""
        count = 0
        for waiting in reversed(self._requests):
            if waiting != request:
                break
            count += 1
        return count

    def acknowledge(self) -> None:
        """Confirm that the last snapshot is displayed, so that the next one may be made."""
        with self._change:
            self._shown = True
            self._change.notify()

    def allow(self, until: float) -> None:
        """Let Play make the steps up to a simulated time; -1 holds it."""
        with self._change:
            before, self._walk.allowed = self._walk.allowed, until
            if before < self._next_time <= until:
                self._change.notify()

    def interrupt(self) -> None:
        """Interrupt the present request."""
        if self._walk.is_loaded:
            self._walk.stepper.interrupt()

    def stop(self, patience: float) -> bool:
        """End the run and the thread; return False if that takes too long."""
        with self._change:
            self._walk.is_stopping = True
            self._requests.clear()
            self._change.notify()
        until = time.monotonic() + patience
        while self._thread.is_alive() and time.monotonic() < until:
            self.interrupt()
            self._thread.join(0.02)
        return not self._thread.is_alive()

    def current_line(self) -> tuple[int | None, SourceLocation] | None:
        """Return the device that is running now, and its line of code."""
        place = location_of_frame(frame_of_thread(self._thread.ident or 0))
        if place is None or is_library_file(place.file):
            return None
        task = self._walk.stepper.emulator.scheduler.current if self._walk.is_loaded else None
        return getattr(getattr(task, "owner", None), "index", None), place

    # -- in the thread of the run

    def _main(self) -> None:
        request: Request | None = self._opening
        try:
            while request is not None:
                is_possible = self._walk.is_loaded or request[0] == "open"
                name, arguments = request if is_possible else self._opening
                self._attempt(partial(self._do, name, arguments))
                self._report_progress(self._changes_picture(name))
                request = self._next()
        finally:
            with self._walk.output.capture():
                self._walk.pause()  # a search has a copy of the run, which belongs to this thread
                self._attempt(self._walk.maker.lookahead.close)
                if self._walk.is_loaded:
                    self._attempt(self._walk.stepper.close)
            self._report("idle", self._asked)

    def _changes_picture(self, name: str) -> bool:
        """Return whether the window needs a snapshot after a request, even if the run goes on."""
        if name == "open":  # not on the way to where it opens
            return self._walk.goal is None
        if name in ACTING and self._walk.goal is not None and not self._walk.is_jumping:
            return True
        if name == "advance":
            return not (self._walk.is_searching or self._walk.is_jumping)
        return self._walk.is_playing

    def _do(self, name: str, arguments: tuple[Any, ...]) -> None:
        position = self._walk.stepper.position if name in ACTING else None
        if name in _FUNCTIONS:
            _FUNCTIONS[name](self._walk, *arguments)
        elif name == "explore":
            explore_from_here(self._walk, self._is_wanted_elsewhere, *arguments)
        elif hasattr(self._bookmarking, name):
            getattr(self._bookmarking, name)(*arguments)
        else:
            getattr(self._walk, name)(*arguments)
        if name == "run":
            self._due = 0.0
        elif name in ACTING and position != self._walk.stepper.position and self._walk.goal:
            self._due = time.monotonic() + _TO_READ

    def _is_wanted_elsewhere(self) -> bool:
        """Return whether the window is closing, or the user has asked for something else."""
        with self._change:
            has_request = any(name not in _OF_VIEWS for name, _ in self._requests)
            return has_request or self._walk.is_stopping

    def _next(self) -> Request | None:
        """Wait for a request, or until the run is due to go on; return None to end the thread."""
        goal = self._walk.goal
        with self._change:
            while not self._walk.is_stopping:
                free = goal is None or not goal.is_near
                if self._requests and (free or self._requests[0][0] in _AT_ONCE):
                    return self._requests.popleft()
                if goal is None or not self._shown or self._is_held:
                    self._change.wait()
                elif (
                    goal.speed
                    and goal.search is None
                    and (left := self._due - time.monotonic()) > 0
                ):
                    self._change.wait(left)
                else:
                    self._due = time.monotonic() + (max(1 / goal.speed, SLICE) if goal.speed else 0)
                    return "advance", ()
        return None

    @property
    def _is_held(self) -> bool:
        """Whether Play has to wait: for the person, or for the time of the next step."""
        walk = self._walk
        return walk.is_playing and (walk.stepper.is_waiting or walk.allowed < self._next_time)

    def _report_progress(self, moved: bool) -> None:
        """Send the window a new snapshot, and tell it whether the run is running or idle."""
        if self._walk.is_loaded and (moved or not (self._walk.goal or self._requests)):
            self._attempt(self._show)
        runs = self._walk.goal is not None and not self._walk.goal.is_near
        if runs != self._running:
            self._running = runs
            self._report("going", runs)
        with self._change:
            if self._walk.goal is None and not self._requests:
                self._report("idle", self._asked)

    def _show(self) -> None:
        if self._walk.stepper.emulator.closed:  # it could not begin anew, which was reported
            return
        slow = self._walk.goal is None or 0 < self._walk.goal.speed <= SLOW
        with self._walk.output.capture():
            text = self._walk.output.text
            made = self._walk.maker.snapshot(self._walk.config, self._walk.stepper, text, slow)
            made = replace(made, next_time=self._walk.next_time())
        made = _with_edits(made, self._walk.edits)
        self._next_time = made.next_time or 0
        self._shown = False
        self._report("snapshot", self._bookmarking.completed(made))

    def _attempt(self, action: Callable[[], Any]) -> None:
        """Call a function; if it fails, stop the run and tell the window why."""
        try:
            action()
        except (Exception, Unresponsive) as error:
            self._walk.goal = None
            unexpected = f"this could not be done: {describe(error)}"
            self._report("failed", str(error) if isinstance(error, UsageError) else unexpected)

    def _report(self, what: str, value: object = None) -> None:
        with contextlib.suppress(RuntimeError):  # the window is gone already
            self.reported.emit(what, value)


def _with_edits(snapshot: Snapshot, edits: UndoHistory) -> Snapshot:
    """Return a snapshot that says what Undo and Redo would do."""
    names = collect_device_names(snapshot.devices)
    to_undo = edits.next_undo
    to_redo = edits.next_redo
    return replace(
        snapshot,
        last_action=with_names(to_undo.description, names) if to_undo else "",
        undone_action=with_names(to_redo.description, names) if to_redo else "",
    )
