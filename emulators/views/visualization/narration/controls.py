"""Tracks what the user can act on at a step: requests, running timers, and what is refused."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from functools import cache, cached_property, partial
from inspect import isfunction
from types import CodeType

from emulators.engine.inspection.read_only import beside_run
from emulators.engine.scenarios.workload import matches_selector
from emulators.engine.simulation.live import obstacles
from emulators.engine.simulation.live.requests import request_template
from emulators.engine.simulation.live.timeouts import running_timeouts
from emulators.engine.simulation.simulation import Simulation
from emulators.views.visualization.description import (
    DeviceView,
    EventRow,
    Refusal,
    RequestView,
    RunningTimer,
)
from emulators.views.visualization.narration.refusal_finder import RefusalFinder
from emulators.views.visualization.narration.scene import MAX_INSPECTED_DEVICES
from emulators.views.visualization.narration.suggested_requests import (
    SuggestionsByDevice,
    suggest_requests,
)


class ControlTracker:
    """Lists the requests and the timers of a run. A list that is unchanged stays the same object.

    `hidden_timers` names methods, as in ``Node.heartbeat``, whose timers are not shown.
    """

    def __init__(self, run: Simulation, hidden_timers: Collection[str] = ()) -> None:
        self._run = run
        self._workload = run.workload()
        self._get_hidden_code: Callable[[type], set[CodeType]] = cache(
            partial(_find_method_code, qualified_names=hidden_timers)
        )
        self._timers: tuple[RunningTimer, ...] = ()
        self._requests: tuple[RequestView, ...] | None = None
        """None if the suggested values may have changed since they were last computed."""
        self._suggestions: SuggestionsByDevice = {}
        self._was_last_event_request = False
        self._refusal_finder = RefusalFinder(run)
        self._involved_devices: set[int | None] = set()
        self._scanned_row_count = 0

    def note_start(self) -> None:
        """Inspect the devices before the run begins, if a request may later restart the run."""
        if self._workload.needs_restart:
            with beside_run(self._run.scheduler):
                self._refusal_finder.note_start(suggest_requests(self._run))

    def note_event(self, kind: str) -> None:
        """Discard the suggested values if an event may have changed them."""
        # A request changes its device only after its event, so the next event counts as well.
        if kind in ("request", "restart", "live", "idle") or self._was_last_event_request:
            self._requests = None
        self._was_last_event_request = kind == "request"

    def begin_step(self, device: int) -> None:
        """Inspect the acting device of a step that is shown, before the device goes on."""
        self._refusal_finder.begin_step(device)

    @property
    def can_resume(self) -> bool:
        """Whether the run can go on live, with the devices that have finished."""
        return obstacles.can_resume(self._run, self._workload)

    # -- clients

    @cached_property
    def clients(self) -> tuple[int, ...]:
        """The devices that the workload names as its clients."""
        selector = self._workload.clients
        return tuple(
            index
            for index, port in self._run.ports.items()
            if matches_selector(port.device, selector)
        )

    def list_spare_clients(self, rows: Sequence[EventRow]) -> tuple[int, ...]:
        """Return the clients of a live run that sentences need not name, given its events.

        Such a client has had no part in the run, and servers accept all of its requests too.
        """
        if not self._run.is_live or not self.clients or self._workload.idle is not None:
            return ()
        for row in rows[self._scanned_row_count :]:
            if row.kind not in ("start", "end"):
                self._involved_devices.update((row.device, row.destination))
        self._scanned_row_count = len(rows)

        requests = self.list_requests()
        server_requests = {request.name for request in requests if not request.of_client}
        if not server_requests:
            return ()
        needed_devices = self._involved_devices.union(
            request.device for request in requests if request.name not in server_requests
        )
        return tuple(client for client in self.clients if client not in needed_devices)

    # -- requests

    def list_requests(self) -> tuple[RequestView, ...]:
        """Return the requests that the devices accept, whether or not they are possible now."""
        if self._requests is None:
            with beside_run(self._run.scheduler):
                self._suggestions = suggest_requests(self._run)
                self._requests = tuple(
                    RequestView(
                        device=index,
                        name=name,
                        words=request_template(name, request),
                        fields=tuple(request.values),
                        values=tuple(str(value) for value in values),
                        of_client=index in self.clients,
                        also_offered_at=request.also_offered_at,
                    )
                    for index, suggestions in self._suggestions.items()
                    for name, request, values in suggestions
                )
        return self._requests

    def list_refusals(self, views: Sequence[DeviceView]) -> tuple[Refusal, ...]:
        """Return the actions that are not possible at a step that shows the devices as `views`."""
        self.list_requests()  # This brings the suggestions up to date.
        return self._refusal_finder.find_refusals(views, self._suggestions)

    # -- timers

    def list_timers(self) -> tuple[RunningTimer, ...]:
        """Return, for each device, the timer that expires first and that the lecture shows."""
        if len(self._run.ports) > MAX_INSPECTED_DEVICES:
            return ()
        timeouts = sorted(
            running_timeouts(self._run), key=lambda timeout: (timeout.device, timeout.due)
        )
        timer_by_device: dict[int, RunningTimer] = {}
        for device, began, due, code_objects in timeouts:
            if device in timer_by_device:
                continue
            device_class = type(self._run.ports[device].device)
            hidden_code = self._get_hidden_code(device_class)
            if not hidden_code or hidden_code.isdisjoint(code_objects):  # Code is slow to hash.
                timer_by_device[device] = RunningTimer(device, began, due)

        timers = tuple(timer_by_device.values())
        if timers != self._timers:  # Equal steps share one object, which is stored only once.
            self._timers = timers
        return self._timers


def _find_method_code(cls: type, qualified_names: Collection[str]) -> set[CodeType]:
    """Return the code of the methods of a class or its bases that have names like ``Node.run``."""
    code_objects = set()
    for base in cls.__mro__:
        for name, member in vars(base).items():
            if f"{base.__name__}.{name}" in qualified_names and isfunction(member):
                code_objects.add(member.__code__)
    return code_objects
