"""The user's actions other than faults: a request, an early timeout, and going live."""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import replace
from functools import cached_property, partial

from emulators.engine.kernel.scheduler import TimerHandle
from emulators.engine.scenarios.actions import Action
from emulators.engine.simulation.faults.early_timeouts import EarlyTimeouts
from emulators.engine.simulation.live import obstacles
from emulators.engine.simulation.live.clients import ClientController
from emulators.engine.simulation.live.open_run import OpenRun
from emulators.engine.simulation.simulation import Simulation
from emulators.support.base.usage_error import UsageError


class UserActions:
    """Carries out the actions `request`, `timeout`, `live` and `end`, with a method for each.

    The methods are looked up by the kind of the action. One that raises `UsageError` has changed
    nothing. `steps` and `open_operations` are described in `ClientController`.
    """

    def __init__(
        self,
        run: Simulation,
        steps: Callable[[], int],
        open_operations: set[int],
        get_open_run: Callable[[], OpenRun],
    ) -> None:
        self._get_open_run = get_open_run
        self.clients = ClientController(run, steps, open_operations)
        self._start_barrier: StartBarrier | None = None
        self._run = run

    @cached_property
    def _timeouts(self) -> EarlyTimeouts:
        """The helper for early timeouts. It is created lazily, because it adds an observer."""
        return EarlyTimeouts(self._run)

    @property
    def pending_timeouts(self) -> Collection[int]:
        """The devices whose early timeout has been accepted, but has not taken effect yet."""
        # Creating `_timeouts` adds an observer, which must not happen in the middle of an event.
        return self._timeouts.pending_devices if "_timeouts" in vars(self) else ()

    @property
    def awaits_effect(self) -> bool:
        """Whether a request or an early timeout has been accepted, but has not taken effect yet."""
        return self.clients.has_queued_request or bool(self._timeouts.pending_devices)

    def complete_request(self, action: Action) -> Action:
        """Return a request action with its omitted values filled in. Raises `UsageError`."""
        port = self._run.port_at(action.subject)
        _, values = self.clients.resolve_request(port, action)
        return replace(action, arguments=values)

    def request(self, action: Action) -> None:
        """Let a device carry out a request that its lecture declares."""
        port = self._run.port_at(action.subject)
        if self._start_barrier is None:  # the run has never been live, so nothing is held back
            self.clients.submit_request(port, action)
        else:
            self._start_barrier.submit_ahead(partial(self.clients.submit_request, port, action))

    def timeout(self, action: Action) -> None:
        """Advance the time of one device until it does something."""
        if obstacle := obstacles.explain_missing_timers(self._run):
            raise UsageError(obstacle)
        self._timeouts.time_out(self._run.port_at(action.subject))

    def live(self, action: Action) -> None:
        """Make the run live: switch the automatic clients off, and keep the run open."""
        run = self._run
        if obstacle := obstacles.explain_missing_clock(run, "cannot be live"):
            raise UsageError(obstacle)
        if run.is_live:
            raise UsageError("the run is already live")
        is_past_start = action.step > 0 and run.workload().needs_restart
        if is_past_start and not action.resumes and not self.clients.is_manual:
            raise UsageError("this run can only be live from its beginning")

        run.timing.handle_user_action(action.step)
        run.observers.emit("live", device=None, subject=True)
        open_run = self._get_open_run()
        open_run.go_live()
        if self._start_barrier is None:
            self._start_barrier = StartBarrier(run, open_run.wait_for_user)
            if action.resumes:
                self.clients.keep_servers()
            self.clients.stop_automatic_clients()
        else:  # the user takes back `end`; the automatic clients are still off
            self.clients.prevent_ending()

    def end(self, action: Action) -> None:
        """Stop keeping a live run open, so that it can come to its end.

        A live run is one that waits for the user's requests instead of ending. Raises `UsageError`
        for any other run. `action` is unused, but every method for an action takes it.
        """
        if not self._run.is_live:
            raise UsageError("the run is not live, and ends by itself")
        self._run.observers.emit("live", device=None, subject=False)  # no longer live
        self.clients.allow_ending()
        self._get_open_run().end_live_run()

    def stop_waiting_for_user(self) -> None:
        """Stop waiting for requests, because a schedule takes the run over.

        Requests that are under way go on, and the automatic clients that have stopped stay off.
        """
        self._run.awaits_start_request = False
        self.clients.cancel_pending_stops()


class StartBarrier:
    """Holds back the devices of a live run until the user makes the request that starts it.

    The barrier is an item at the front of the scheduler's ready queue. It puts itself back whenever
    its turn comes, so no device runs and no time passes. `wait` hands control to the user.

    There is no barrier if the lecture declares no such request, or if the run has already started.
    """

    def __init__(self, run: Simulation, wait: Callable[[], object]) -> None:
        self._run = run
        self._wait_for_user = wait
        self._ready_queue = run.scheduler.ready
        # The barrier is a callback at the front of the ready queue. It puts itself back there each
        # time it runs, so that the tasks behind it do not get their turn.
        self._barrier = TimerHandle(self._hold_back)

        has_start_request = any(request.begins_run for request in run.workload().requests.values())
        has_started = run.scheduler.now > 0 or any(
            port.main_task is not None and port.main_task.started for port in run.ports.values()
        )
        run.awaits_start_request = has_start_request and not has_started
        if run.awaits_start_request:
            self._ready_queue.appendleft(self._barrier)

    def submit_ahead(self, request: Callable[[], object]) -> None:
        """Submit a request so that it is carried out while the devices are still held back.

        Calling `request` may append a task to the ready queue. That task is moved in front of the
        barrier, which would otherwise keep it from running.
        """
        queue = self._ready_queue
        length_before = len(queue)
        request()
        has_queued_task = len(queue) > length_before
        if self._run.awaits_start_request and has_queued_task:
            barrier_position = queue.index(self._barrier)
            queue.insert(barrier_position, queue.pop())

    def _hold_back(self) -> None:
        """Put the barrier back and wait for the user, unless the run may start now."""
        if self._run.awaits_start_request:
            self._barrier = TimerHandle(self._hold_back)
            self._ready_queue.appendleft(self._barrier)
            self._wait_for_user()
