"""Actions of a user other than faults: a request, an early timeout, and going live."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import cached_property, partial

from emulators.base.usage_error import UsageError
from emulators.scenarios.actions import Action
from emulators.simulation.faults.early_timeouts import EarlyTimeouts
from emulators.simulation.live.beginning import StartBarrier
from emulators.simulation.live.clients import ClientController
from emulators.simulation.live.live_run import LiveRun
from emulators.simulation.simulation import Simulation


class UserActions:
    """Has a method for each such action. One that raises `UsageError` has changed nothing.

    `steps` and `open_operations` are those of `ClientController`.
    """

    def __init__(
        self, run: Simulation, steps: Callable[[], int], open_operations: set[int]
    ) -> None:
        self.clients = ClientController(run, steps, open_operations)
        self.live_run: LiveRun | None = None
        self._beginning: StartBarrier | None = None
        self._run, self._steps = run, steps

    @cached_property
    def _timeouts(self) -> EarlyTimeouts:
        return EarlyTimeouts(self._run)

    @property
    def awaits_effect(self) -> bool:
        """Whether a request or a timeout has yet to show."""
        return self.clients.has_queued_request or bool(self._timeouts.pending_devices)

    def complete_request(self, action: Action) -> Action:
        """Return a request with all its values. Raises `UsageError`."""
        _, values = self.clients.resolve_request(self._run.port_at(action.subject), action)
        return replace(action, arguments=values)

    def request(self, action: Action) -> None:
        """Let a device carry out a request that its lecture declares."""
        request = partial(self.clients.submit_request, self._run.port_at(action.subject), action)
        if self._beginning is None:
            request()
        else:
            self._beginning.submit_ahead(request)

    def timeout(self, action: Action) -> None:
        """Let the time of a device pass until it does something."""
        self._need_clock("no timeouts")
        if self._run.awaits_start_request:
            raise UsageError("no timer is running, since the run has not started")
        self._timeouts.time_out(self._run.port_at(action.subject))

    def live(self, action: Action) -> None:
        """Switch the automatic clients off, and keep the run open."""
        run = self._run
        self._need_clock("cannot be live")
        if self.live_run is not None and self.live_run.is_active:
            raise UsageError("the run is already live")
        if action.step and run.workload().needs_restart and not self.clients.is_manual:
            raise UsageError("this run can only be live from its beginning")
        run.timing.handle_user_action(action.step)
        run.observers.emit("live", None, True)
        if self.live_run is None:
            self.live_run = LiveRun(run, self._steps)
            self._beginning = StartBarrier(run, self.live_run.wait_for_user)
            self.clients.stop_automatic_clients()
        else:
            self.live_run.activate()
            self.clients.prevent_ending()

    def end(self, action: Action) -> None:
        """Let a live run come to its end."""
        if self.live_run is None or not self.live_run.is_active:
            raise UsageError("the run is not live, and ends by itself")
        self._run.observers.emit("live", None, False)
        self.clients.allow_ending()
        self.live_run.end()

    def _need_clock(self, consequence: str) -> None:
        if self._run.timing.is_scheduled:
            raise UsageError(f"a run found by explore has no clock, and {consequence}")
