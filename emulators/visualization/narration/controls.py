"""Tracks what the user can act on at a step: requests, running timers, and what is refused."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from functools import cache, cached_property, partial
from inspect import isfunction
from types import CodeType
from typing import NamedTuple

from emulators.base.errors import Unresponsive, describe
from emulators.scenarios.workload import ClientRequest, Workload, matches_selector
from emulators.simulation.faults.early_timeouts import timeout_refusal
from emulators.simulation.live import obstacles
from emulators.simulation.live.requests import (
    RequestValue,
    accepted_requests,
    request_template,
    suggest_values,
)
from emulators.simulation.live.timeouts import running_timeouts
from emulators.simulation.port import Port
from emulators.simulation.read_only import beside_run
from emulators.simulation.simulation import Simulation
from emulators.simulation.stepping_emulator import SteppingEmulator
from emulators.visualization.description import (
    DeviceView,
    EventRow,
    Refusal,
    RequestView,
    RunningTimer,
)
from emulators.visualization.narration.scene import MAX_INSPECTED_DEVICES


class SuggestedRequest(NamedTuple):
    """A request that a device accepts, with the values that its menu suggests."""

    name: str
    request: ClientRequest
    values: tuple[RequestValue, ...]


SuggestionsByDevice = Mapping[int, Sequence[SuggestedRequest]]


class ControlTracker:
    """Lists the requests and the timers of a run. A list that is unchanged stays the same object.

    `hidden_timers` names methods, as in ``Node.heartbeat``, whose timers are not shown.
    """

    def __init__(self, run: Simulation, hidden_timers: Collection[str] = ()) -> None:
        self._run = run
        self._find_hidden_code: Callable[[type], set[CodeType]] = cache(
            partial(_find_method_code, hidden_timers)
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
        if self._run.workload().needs_restart:
            with beside_run(self._run.scheduler):
                self._refusal_finder.note_start(self._suggest_requests())

    def note_event(self, kind: str) -> None:
        """Discard the suggested values if an event may have changed them."""
        # A request changes its device only after its event, so the next event counts as well.
        if kind in ("request", "restart", "live", "idle") or self._was_last_event_request:
            self._requests = None
        self._was_last_event_request = kind == "request"

    def begin_step(self, device: int) -> None:
        """Inspect the acting device of a step that is shown, before the device goes on."""
        self._refusal_finder.begin_step(device)

    # -- clients

    @cached_property
    def clients(self) -> tuple[int, ...]:
        """The devices that the workload names as its clients."""
        selector = self._run.workload().clients
        return tuple(
            index
            for index, port in self._run.ports.items()
            if matches_selector(port.device, selector)
        )

    def list_spare_clients(self, rows: Sequence[EventRow]) -> tuple[int, ...]:
        """Return the clients of a live run that the pictures can do without, given its events.

        Such a client has had no part in the run, and servers accept all of its requests too.
        """
        if not self._run.is_live or not self.clients or self._run.workload().idle is not None:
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
                self._suggestions = self._suggest_requests()
                self._requests = tuple(self._iter_request_views())
        return self._requests

    def list_refusals(self, views: Sequence[DeviceView]) -> tuple[Refusal, ...]:
        """Return the actions that are not possible at a step that shows the devices as `views`."""
        self.list_requests()  # This brings the suggestions up to date.
        return self._refusal_finder.find_refusals(views, self._suggestions)

    def _suggest_requests(self) -> SuggestionsByDevice:
        workload = self._run.workload()
        times_requested = Counter(self._run.requested_names)
        suggestions: dict[int, list[SuggestedRequest]] = {}
        for index, port in self._run.ports.items():
            for name, request in accepted_requests(port.device, workload).items():
                try:
                    values = suggest_values(request, port.device, times_requested[name])
                except (Exception, Unresponsive):  # The program lacks what the lecture reads.
                    continue
                suggestions.setdefault(index, []).append(SuggestedRequest(name, request, values))
        return suggestions

    def _iter_request_views(self) -> Iterator[RequestView]:
        for index, suggestions in self._suggestions.items():
            for name, request, values in suggestions:
                yield RequestView(
                    device=index,
                    name=name,
                    words=request_template(name, request),
                    fields=tuple(request.values),
                    values=tuple(str(value) for value in values),
                    of_client=index in self.clients,
                    also_offered_at=request.also_offered_at,
                )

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
            if self._find_hidden_code(device_class).isdisjoint(code_objects):
                timer_by_device[device] = RunningTimer(device, began, due)

        timers = tuple(timer_by_device.values())
        if timers != self._timers:  # Equal steps share one object, which is stored only once.
            self._timers = timers
        return self._timers


def _find_method_code(qualified_names: Collection[str], cls: type) -> set[CodeType]:
    """Return the code of the methods of a class or its bases that have names like ``Node.run``."""
    code_objects = set()
    for base in cls.__mro__:
        for name, member in vars(base).items():
            if f"{base.__name__}.{name}" in qualified_names and isfunction(member):
                code_objects.add(member.__code__)
    return code_objects


class _CachedRefusals(NamedTuple):
    """The refused requests of a device. They hold as long as its view is the same object."""

    view: DeviceView
    refusals: list[Refusal]


class RefusalFinder:
    """Finds the actions that the devices would refuse. Only those that changed are asked again.

    A step has two states. The user acts where the run stands, at the message, but the picture shows
    the acting device where it next stops. An action is offered only if it is possible in both: it
    would be refused at once in the first, and a moment later in the second.
    """

    def __init__(self, run: Simulation) -> None:
        self._run = run
        self._suggestions: SuggestionsByDevice = {}
        self._cache_by_device: dict[int, _CachedRefusals] = {}
        self._refusals_at_message: list[Refusal] = []
        self._last_refusals: tuple[Refusal, ...] = ()
        self._requests_refused_at_start: set[tuple[int, str]] = set()
        """Pairs of a device's index and the name of a request."""

    @cached_property
    def _workload(self) -> Workload:
        return self._run.workload()

    def note_start(self, suggestions: SuggestionsByDevice) -> None:
        """Record what the devices refuse before the run begins.

        A request that restarts the run will meet them in that state.
        """
        for index, requests in suggestions.items():
            device = self._run.ports[index].device
            for name, request, values in requests:
                if _ask_lecture(request.refuses, device, *values):
                    self._requests_refused_at_start.add((index, name))

    def begin_step(self, device: int) -> None:
        """Record what the acting device refuses in the state in which the user can act on it."""
        self._cache_by_device.pop(device, None)
        if self._suggestions.get(device):
            # The run counts a step only after it has reported the event.
            self._refusals_at_message = self._find_refused_requests(device, uncounted_steps=1)

    def find_refusals(
        self, views: Sequence[DeviceView], suggestions: SuggestionsByDevice
    ) -> tuple[Refusal, ...]:
        """Return the refusals of the step that is ending, whose devices are shown as `views`."""
        refusals = self._refusals_at_message
        self._refusals_at_message = []
        if suggestions is not self._suggestions:
            # Other values are suggested now, so what was found out about the old ones is void.
            self._suggestions = suggestions
            self._cache_by_device.clear()
            refusals = [refusal for refusal in refusals if not refusal.about_values]
        for index in suggestions:
            refusals += self._get_refused_requests(views[index])

        has_ended = bool(self._run.scheduler.stop_reason)
        # A run that has ended may be closed already, and closing it ends the waits of its devices.
        if len(views) <= MAX_INSPECTED_DEVICES and not has_ended:
            refusals += self._iter_refused_timeouts()
        refusals += self._iter_refused_pauses()
        if has_ended:  # An action at the end is carried out at the step before.
            refusals += [refusal for refusal in self._last_refusals if refusal not in refusals]

        if tuple(refusals) != self._last_refusals:  # Equal steps share one object, stored once.
            self._last_refusals = tuple(refusals)
        return self._last_refusals

    def _get_refused_requests(self, view: DeviceView) -> list[Refusal]:
        cached = self._cache_by_device.get(view.index)
        if cached is None or cached.view is not view:
            refusals = self._find_refused_requests(view.index, uncounted_steps=0)
            cached = _CachedRefusals(view, refusals)
            self._cache_by_device[view.index] = cached
        return cached.refusals

    def _find_refused_requests(self, index: int, uncounted_steps: int) -> list[Refusal]:
        """Ask a device about each of its requests, and return the refusals.

        `uncounted_steps` is the number of steps that have begun, but that the run has not counted.
        """
        port = self._run.ports[index]
        refusals = []
        with beside_run(self._run.scheduler):
            for suggestion in self._suggestions[index]:
                refusal = self._check_request(port, suggestion, uncounted_steps)
                if refusal is not None:
                    refusals.append(refusal)
        return refusals

    def _check_request(
        self, port: Port, suggestion: SuggestedRequest, uncounted_steps: int
    ) -> Refusal | None:
        """Return why a device would refuse a request now, or None if it would take it."""
        name, request, values = suggestion
        action = f"request {name}"
        is_automatic = not self._run.critical_section.is_manual
        if is_automatic and obstacles.needs_live_run(port, request, self._workload):
            if reason := obstacles.explain_missing_clock(self._run, "cannot be live"):
                return Refusal(port.index, action, reason)
            if self._workload.needs_restart:
                # The run starts over for this request, so the present state does not matter.
                if (port.index, name) in self._requests_refused_at_start:
                    reason = "the run would start over as a live one, which cannot begin with this"
                    return Refusal(port.index, action, reason, about_values=bool(values))
                return None

        if reason := self._find_obstacle(port, request, uncounted_steps):
            return Refusal(port.index, action, reason)
        if reason := _ask_lecture(request.refuses, port.device, *values):
            return Refusal(port.index, action, reason, about_values=bool(values))
        return None

    def _find_obstacle(self, port: Port, request: ClientRequest, uncounted_steps: int) -> str:
        """Return why a device would refuse a request whatever its values, or an empty string."""
        run = self._run
        if reason := obstacles.explain_missed_start(run, request):
            return reason
        if reason := obstacles.explain_device_down(run, port, self._workload):
            return reason
        if isinstance(run, SteppingEmulator):
            step = run.steps + uncounted_steps
            if reason := run.busy_reason(port.index, request, step):
                return reason
        return _ask_lecture(request.unavailable, port.device)

    def _iter_refused_timeouts(self) -> Iterator[Refusal]:
        run = self._run
        reason_for_all = obstacles.explain_missing_timers(run)
        pending = run.pending_timeouts if isinstance(run, SteppingEmulator) else ()
        # A device that is about to make its next step is in no queue, and its wait is not known.
        task = run.scheduler.current_task()
        acting_port = None
        if task is not None and task.alive and not task.wait_reason:
            acting_port = task.owner

        for index, port in run.ports.items():
            is_acting = port is acting_port
            reason = reason_for_all or timeout_refusal(run, port, pending, is_acting=is_acting)
            if reason:
                yield Refusal(index, "timeout", reason)

    def _iter_refused_pauses(self) -> Iterator[Refusal]:
        """Yield a refusal for each paused device: to pause it again, or to resume it."""
        injector = self._run.fault_injector
        if injector is None:
            return
        for index in sorted(injector.paused_until):
            if index in injector.paused_by_user:
                yield Refusal(index, "pause", "it is already paused")
            else:
                yield Refusal(index, "resume", "the scenario has paused it")


def _ask_lecture(function: Callable[..., str] | None, *arguments: object) -> str:
    """Return the objection that a lecture's optional function has to a request, or ``""``."""
    if function is None:
        return ""
    try:
        return str(function(*arguments) or "")
    except (Exception, Unresponsive) as error:  # A student's program may lack what it reads.
        return f"this program cannot take the request; {describe(error)}"
