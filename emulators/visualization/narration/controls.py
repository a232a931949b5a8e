"""Tracks what the user can act on at a step: the devices' requests and their running timers."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from functools import cached_property
from inspect import isfunction
from types import CodeType

from emulators.base.errors import Unresponsive
from emulators.scenarios.workload import matches_selector
from emulators.simulation.live.requests import accepted_requests, request_template, suggest_values
from emulators.simulation.live.timeouts import running_timeouts
from emulators.simulation.read_only import beside_run
from emulators.simulation.simulation import Simulation
from emulators.visualization.description import DeviceView, RequestView, RunningTimer
from emulators.visualization.narration.refusal_finder import (
    RefusalFinder,
    SuggestedRequest,
    SuggestionsByDevice,
)
from emulators.visualization.narration.scene import MAX_INSPECTED_DEVICES
from emulators.visualization.refusal import Refusal

_KINDS_THAT_CHANGE_SUGGESTIONS = ("request", "restart", "live", "idle")


class ControlTracker:
    """Lists the requests and the timers of a run. A list that is unchanged stays the same object.

    `hidden_timers` names methods, as in ``Node.heartbeat``, whose timers are not shown.
    """

    def __init__(self, run: Simulation, hidden_timers: Collection[str] = ()) -> None:
        self._run = run
        self._hidden_timers = hidden_timers
        self._hidden_code_by_class: dict[type, set[CodeType]] = {}
        self._timers: tuple[RunningTimer, ...] = ()
        self._requests: tuple[RequestView, ...] | None = None
        """None if the suggested values may have changed since they were last computed."""
        self._suggestions: SuggestionsByDevice = {}
        self._was_last_event_request = False
        self._refusal_finder = RefusalFinder(run)

    def note_start(self) -> None:
        """Inspect the devices before the run begins, if a request may later restart the run."""
        if self._run.workload().needs_restart:
            with beside_run(self._run.scheduler):
                self._refusal_finder.note_start(self._suggest_requests())

    def note_event(self, kind: str) -> None:
        """Discard the suggested values if an event may have changed them."""
        # A request changes its device only after its event, so the next event counts as well.
        if kind in _KINDS_THAT_CHANGE_SUGGESTIONS or self._was_last_event_request:
            self._requests = None
        self._was_last_event_request = kind == "request"

    def begin_step(self, device: int) -> None:
        """Inspect the acting device of a step that is shown, before the device goes on."""
        self._refusal_finder.begin_step(device)

    @cached_property
    def clients(self) -> tuple[int, ...]:
        """The devices that the workload names as its clients."""
        selector = self._run.workload().clients
        return tuple(
            index
            for index, port in self._run.ports.items()
            if matches_selector(port.device, selector)
        )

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
        """Return the requests of each device, with the values that its menu should suggest."""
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
        """Yield the suggested requests of all devices in the form that a step stores."""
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
            if self._get_hidden_code(device).isdisjoint(code_objects):
                timer_by_device[device] = RunningTimer(device, began, due)

        timers = tuple(timer_by_device.values())
        if timers != self._timers:  # Equal steps share one object, which is stored only once.
            self._timers = timers
        return self._timers

    def _get_hidden_code(self, device: int) -> set[CodeType]:
        """Return the code of those methods of a device whose timers the lecture hides."""
        cls = type(self._run.ports[device].device)
        if cls not in self._hidden_code_by_class:
            self._hidden_code_by_class[cls] = _find_method_code(cls, self._hidden_timers)
        return self._hidden_code_by_class[cls]


def _find_method_code(cls: type, qualified_names: Collection[str]) -> set[CodeType]:
    """Return the code of the methods of a class or its bases that have names like ``Node.run``."""
    code_objects = set()
    for base in cls.__mro__:
        for name, member in vars(base).items():
            if f"{base.__name__}.{name}" in qualified_names and isfunction(member):
                code_objects.add(member.__code__)
    return code_objects
