"""The thread of a window's run, which takes requests from the window and reports what happens.

A run belongs to the thread that has created it, so whatever touches the run is a request. As a
result, no student code can freeze the window. The watchdog ends code that never uses its medium.

The thread repeats three things: it waits for a request, carries it out, and reports where the run
is. While the run has a goal, the thread gives itself the request "advance", one slice at a time.
"""

from __future__ import annotations

import contextlib
import threading
from collections import deque
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from PyQt6.QtCore import QObject

from emulators.engine.simulation.call_stacks import frame_of_thread
from emulators.execution.runs.run import RunConfig
from emulators.support.base.clock import running_time
from emulators.support.base.errors import Unresponsive, UsageError, describe
from emulators.support.base.source_locations import (
    SourceLocation,
    is_library_file,
    location_of_frame,
)
from emulators.ui.window.model.answers import answer_question
from emulators.ui.window.model.bookmarking import BookmarkController
from emulators.ui.window.model.comparison import avoid_violation, compare_branches
from emulators.ui.window.model.conditions import offer_conditions
from emulators.ui.window.model.exploration import explore_from_here
from emulators.ui.window.model.goals import RunGoal
from emulators.ui.window.model.navigation import SLICE_SECONDS
from emulators.ui.window.model.run_controller import RunController
from emulators.ui.window.model.run_reports import RunReport
from emulators.ui.window.widgets.qt_helpers import signal

ACTION_REQUESTS = ("act", "act_as_typed", "act_for_form", "deliver", "execute_typed", "set_live")
"""The requests with which the user acts on the run."""
_STEP_REQUESTS = ("step", "back", "go_to_change", "go_to_key_moment", "run_to_next_round")
"""The requests that pile up while the user holds a key."""
_VIEW_REQUESTS = ("inspect", "show_code", "use_filter")
"""The requests that only change what is shown. Any other cancels a search by the model checker."""
_IMMEDIATE_REQUESTS = (
    *_VIEW_REQUESTS,
    "pause",
    "go_to",
    "go_to_branch",
    "run",
    "finish",
    "restart",
    "open",
    "add_breakpoint",
    "remove_breakpoint",
)
"""The requests that need not wait until the run has arrived where it is going."""

_MAX_REPEATS = 2
"""How many equal steps may wait in a row, so that the run stops soon after a key is released."""
_READING_SECONDS = 0.7
"""How long Play stays at the step that shows the effect of an action."""
_INTERRUPT_INTERVAL = 0.02
"""The seconds between two attempts to interrupt the thread when the window closes."""
MAX_ANIMATED_SPEED = 4.0
"""The steps per second up to which the user can see what each step changes."""


def is_slow_enough_to_animate(steps_per_second: float) -> bool:
    """Return whether the user can follow each step at this speed, where 0 means the maximum."""
    return 0 < steps_per_second <= MAX_ANIMATED_SPEED


class ThreadRequest(NamedTuple):
    """A call that the window wants to have made in the thread of the run."""

    name: str
    arguments: tuple[Any, ...] = ()


class RunThread(QObject):
    """Owns a run, and moves it in short slices so that new requests are not kept waiting.

    A request names a method of `RunController`, or one of the `_other_handlers`.
    """

    reported = signal(object, object)
    """Emitted with a `RunReport` and its value."""

    def __init__(
        self, config: RunConfig, path: Path | None = None, step: int | None = None
    ) -> None:
        """Prepare to run `config`, or to open the recording at `path`, and to go to `step`."""
        super().__init__()
        controller = RunController(config, self._report)
        self._controller = controller
        self._bookmarks = BookmarkController(controller)
        self._other_handlers: dict[str, Callable[..., None]] = {
            "why": partial(answer_question, controller),
            "explore": partial(explore_from_here, controller, self._should_cancel_search),
            "offer_conditions": partial(offer_conditions, controller),
            "compare": partial(compare_branches, controller),
            "avoid_violation": partial(avoid_violation, controller),
            "put_bookmark": self._bookmarks.put_bookmark,
            "remove_bookmark": self._bookmarks.remove_bookmark,
            "go_to_bookmark": self._bookmarks.go_to_bookmark,
            "turn_page": self._bookmarks.turn_page,
        }
        program = ""  # The program of a recording is searched for.
        self._open_request = ThreadRequest("open", (path, program, step))
        self._thread = threading.Thread(target=self._main, name="run", daemon=True)

        # Both threads use these.
        self._condition = threading.Condition()
        self._requests: deque[ThreadRequest] = deque()
        self._request_count = 0
        self._is_snapshot_shown = True
        self._next_step_time = 0
        """The simulated time of the next step, if Play follows the clock."""

        # Only the thread of the run uses these.
        self._is_running = False
        self._next_slice_due = 0.0
        """The real time before which Play does not go on."""

    # -- in the window's thread

    def start(self) -> None:
        """Start the thread, which first loads the run."""
        self._thread.start()

    def request(self, name: str, *arguments: Any) -> int:
        """Queue a request, unless it is superfluous. Return the number of the latest request.

        Once all requests are done, the thread reports ``idle`` with that number.
        """
        request = ThreadRequest(name, arguments)
        with self._condition:
            if name in _STEP_REQUESTS and self._count_repeats(request) >= _MAX_REPEATS:
                return self._request_count
            self._drop_superseded_requests(request)
            self._requests.append(request)
            self._request_count += 1
            self._condition.notify()
            return self._request_count

    def _count_repeats(self, request: ThreadRequest) -> int:
        """Count how often a request is at the end of the queue. The caller holds the lock."""
        count = 0
        for queued_request in reversed(self._requests):
            if queued_request != request:
                break
            count += 1
        return count

    def _drop_superseded_requests(self, request: ThreadRequest) -> None:
        """Remove the queued requests that a new one makes pointless. The caller holds the lock."""
        queue = self._requests
        if request.name == "go_to" and queue and queue[-1].name == "go_to":
            queue.pop()
        elif request.name == "why":
            self._requests = deque(other for other in queue if other.name != "why")
        elif request.name == "pause" and self._controller.is_searching:
            # Each queued step would search again, and the current search must end first of all.
            self._requests = deque(other for other in queue if other.name not in _STEP_REQUESTS)
            self._requests.appendleft(request)

    def acknowledge(self) -> None:
        """Confirm that the last snapshot has been shown, so that the run may go on."""
        with self._condition:
            self._is_snapshot_shown = True
            self._condition.notify()

    def allow(self, until: float) -> None:
        """Let Play take the steps up to the simulated time `until`. A negative time holds it."""
        with self._condition:
            previous_limit = self._controller.allowed_time
            self._controller.allowed_time = until
            if previous_limit < self._next_step_time <= until:
                self._condition.notify()

    def interrupt(self) -> None:
        """Stop the stepper, if it is advancing."""
        if self._controller.is_loaded:
            self._controller.stepper.interrupt()

    def stop(self, patience: float) -> bool:
        """End the run and the thread. Return False if that takes more than `patience` seconds."""
        with self._condition:
            self._controller.is_closing = True
            self._requests.clear()
            self._condition.notify()
        deadline = running_time() + patience
        while self._thread.is_alive() and running_time() < deadline:
            self.interrupt()
            self._thread.join(_INTERRUPT_INTERVAL)
        return not self._thread.is_alive()

    def find_current_line(self) -> tuple[int | None, SourceLocation] | None:
        """Return the index of the running device and its line of code, or None if no program runs.

        The index is None for code that belongs to no device, such as a file that is being loaded.
        """
        frame = frame_of_thread(self._thread.ident or 0)
        location = location_of_frame(frame)
        if location is None or is_library_file(location.file):
            return None
        if not self._controller.is_loaded:
            return None, location
        task = self._controller.stepper.emulator.scheduler.current
        owner = getattr(task, "owner", None)
        return getattr(owner, "index", None), location

    # -- in the thread of the run

    def _main(self) -> None:
        """Carry out requests until the window closes, and then close the run."""
        request: ThreadRequest | None = self._open_request
        try:
            while request is not None:
                if not self._controller.is_loaded and request.name != "open":
                    request = self._open_request  # The user may have corrected the program.
                self._attempt(partial(self._handle, request))
                self._report_progress(request)
                request = self._wait_for_request()
        finally:
            self._close_run()
            self._report(RunReport.IDLE, self._request_count)

    def _wait_for_request(self) -> ThreadRequest | None:
        """Block until there is something to do, and return it as a request.

        That is a queued request of the window, or "advance" when the next slice toward the goal is
        due. Return None when the window closes.
        """
        goal = self._controller.goal
        with self._condition:
            while not self._controller.is_closing:
                if self._can_take_request(goal):
                    return self._requests.popleft()
                if goal is None or not self._is_snapshot_shown or self._is_play_held():
                    self._condition.wait()
                    continue
                delay = self._next_slice_due - running_time()
                is_paced = goal.speed > 0 and goal.search is None  # A search is never slowed down.
                if is_paced and delay > 0:
                    self._condition.wait(delay)
                    continue
                interval = max(1 / goal.speed, SLICE_SECONDS) if goal.speed else 0
                self._next_slice_due = running_time() + interval
                return ThreadRequest("advance")
        return None

    def _can_take_request(self, goal: RunGoal | None) -> bool:
        """Return whether a request is queued that need not wait. The caller holds the lock."""
        if not self._requests:
            return False
        if goal is None or not goal.has_destination:
            return True
        return self._requests[0].name in _IMMEDIATE_REQUESTS

    def _is_play_held(self) -> bool:
        """Return whether Play has to wait: for the user to act, or for the window's clock."""
        controller = self._controller
        if not controller.is_playing:
            return False
        return controller.stepper.is_waiting or controller.allowed_time < self._next_step_time

    def _handle(self, request: ThreadRequest) -> None:
        """Carry out a request, and adjust when Play goes on after it."""
        controller = self._controller
        if request.name in self._other_handlers:
            handler = self._other_handlers[request.name]
        else:
            handler = getattr(controller, request.name)

        if request.name in ACTION_REQUESTS:
            old_position = controller.stepper.position
            handler(*request.arguments)
            if controller.goal is not None and controller.stepper.position != old_position:
                self._next_slice_due = running_time() + _READING_SECONDS
        else:
            handler(*request.arguments)
            if request.name == "run":  # Do not wait out the pause of a previous, slower speed.
                self._next_slice_due = 0.0

    def _should_cancel_search(self) -> bool:
        with self._condition:
            has_request = any(request.name not in _VIEW_REQUESTS for request in self._requests)
            return has_request or self._controller.is_closing

    def _report_progress(self, request: ThreadRequest) -> None:
        """After a request, send a snapshot if one is needed, and say whether the run is moving."""
        controller = self._controller
        is_at_rest = controller.goal is None and not self._requests
        if controller.is_loaded and (is_at_rest or self._needs_snapshot(request)):
            self._attempt(self._send_snapshot)

        is_running = controller.goal is not None and not controller.goal.has_destination
        if is_running != self._is_running:
            self._is_running = is_running
            self._report(RunReport.RUNNING, is_running)
        with self._condition:
            if controller.goal is None and not self._requests:
                self._report(RunReport.IDLE, self._request_count)

    def _needs_snapshot(self, request: ThreadRequest) -> bool:
        """Return whether to send a snapshot after a request, although the run has more to do.

        Steps that the user watches get a snapshot. Steps passed during a search or a jump do not.
        """
        controller = self._controller
        if request.name == "open":  # Nothing is shown on the way to the step at which it opens.
            return controller.goal is None
        if request.name == "advance":
            return not controller.is_searching and not controller.is_jumping
        if request.name in ACTION_REQUESTS:
            return controller.goal is not None and not controller.is_jumping
        return controller.is_playing

    def _send_snapshot(self) -> None:
        """Send the window a snapshot. The run does not advance until that is acknowledged."""
        controller = self._controller
        if controller.stepper.emulator.closed:  # A replay could not start, which was reported.
            return
        is_slow = controller.goal is None or is_slow_enough_to_animate(controller.goal.speed)
        snapshot = controller.take_snapshot(is_slow)
        self._next_step_time = snapshot.next_time or 0
        self._is_snapshot_shown = False
        self._report(RunReport.SNAPSHOT, self._bookmarks.add_to_snapshot(snapshot))

    def _close_run(self) -> None:
        """Close the run and its copies, which only this thread may do."""
        controller = self._controller
        with controller.output.capture():
            controller.pause()  # The goal may hold a search, with a copy of its own.
            self._attempt(controller.lookahead.close)
            if controller.is_loaded:
                self._attempt(controller.stepper.close)

    def _attempt(self, function: Callable[[], object]) -> None:
        """Call a function. If it fails, stop the run and tell the window why."""
        try:
            function()
        except UsageError as error:
            self._controller.pause()
            self._report(RunReport.FAILED, str(error))
        except (Exception, Unresponsive) as error:
            self._controller.pause()
            self._report(RunReport.FAILED, f"this could not be done: {describe(error)}")

    def _report(self, report: RunReport, value: object = None) -> None:
        """Pass a report to the window's thread, unless the window has already been destroyed."""
        with contextlib.suppress(RuntimeError):
            self.reported.emit(report, value)
