"""Beginning of a live run at a request: until then no device runs, and no time passes."""

from __future__ import annotations

from collections.abc import Callable

from emulators.kernel.scheduler import TimerHandle
from emulators.simulation.simulation import Simulation


class StartBarrier:
    """Keeps the devices back while the run `awaits_beginning`. `wait` tells that to the person."""

    def __init__(self, run: Simulation, wait: Callable[[], object]) -> None:
        self._run, self._wait, self._ready = run, wait, run.scheduler.ready
        self._barrier = TimerHandle(self._hold_back)
        has_request = any(request.begins_run for request in run.workload().requests.values())
        has_begun = any(
            port.main_task is not None and port.main_task.started for port in run.ports.values()
        )
        run.awaits_start_request = has_request and not (has_begun or run.scheduler.now)
        if run.awaits_start_request:
            self._ready.appendleft(self._barrier)

    def submit_ahead(self, request: Callable[[], object]) -> None:
        """Make a request, which comes before the devices that are kept back."""
        queued = len(self._ready)
        request()
        if self._run.awaits_start_request and len(self._ready) > queued:
            self._ready.insert(self._ready.index(self._barrier), self._ready.pop())

    def _hold_back(self) -> None:
        if self._run.awaits_start_request:
            self._barrier = TimerHandle(self._hold_back)
            self._ready.appendleft(self._barrier)
            self._wait()
