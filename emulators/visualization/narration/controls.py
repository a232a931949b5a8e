"""Controls of a run, as a step shows them: the requests of its devices and their running timers."""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from functools import cached_property
from inspect import isfunction

from emulators.base.errors import Unresponsive
from emulators.scenarios.workload import matches_selector
from emulators.simulation.live.requests import accepted_requests, request_template, suggest_values
from emulators.simulation.live.timeouts import RunningTimeout, running_timeouts
from emulators.simulation.read_only import beside_run
from emulators.simulation.simulation import Simulation
from emulators.visualization.description import DeviceView, RequestView, RunningTimer
from emulators.visualization.narration.refusal_finder import (
    RefusalFinder,
    SuggestedRequest,
    Suggestions,
)
from emulators.visualization.narration.scene import MOST_INSPECTED
from emulators.visualization.refusal import Refusal


class ControlTracker:
    """Looks at the requests and timers of a run. What has not changed stays the same object."""

    def __init__(self, run: Simulation, hidden_timers: Collection[str] = ()) -> None:
        self._run, self._hidden = run, hidden_timers
        self._hidden_codes: dict[type, set[object]] = {}
        self._requests: tuple[RequestView, ...] | None = None
        self._suggestions: Suggestions = {}
        self._refusal_finder = RefusalFinder(run)
        self._timers: tuple[RunningTimer, ...] = ()
        self._is_at_request = False

    def note_start(self) -> None:
        """Look at the devices before the run begins, if a request may start it over."""
        if self._run.workload().needs_restart:
            with beside_run(self._run.scheduler):
                self._refusal_finder.note_start(self._suggest())

    def note(self, kind: str) -> None:
        """Take note of an event, after which other values may be suggested."""
        if kind in ("request", "restart", "live", "idle") or self._is_at_request:
            self._requests = None
        self._is_at_request = kind == "request"  # which has yet to change its device

    def begin_step(self, device: int) -> None:
        """Look at the acting device of a step that is shown, before it goes on."""
        self._refusal_finder.begin_step(device)

    def requests(self) -> tuple[RequestView, ...]:
        """Return the requests that the devices take, whether or not they are possible now."""
        if self._requests is None:
            with beside_run(self._run.scheduler):
                self._suggestions = self._suggest()
                self._requests = tuple(self._request_views())
        return self._requests

    def refusals(self, views: Sequence[DeviceView]) -> tuple[Refusal, ...]:
        """Return the actions that are not possible at a step that shows the devices as `views`."""
        self.requests()  # brings the suggestions up to date
        return self._refusal_finder.refusals(views, self._suggestions)

    @cached_property
    def clients(self) -> tuple[int, ...]:
        """The devices that the workload names as its clients."""
        ports, kinds = self._run.ports, self._run.workload().clients
        return tuple(index for index, port in ports.items() if matches_selector(port.device, kinds))

    def _suggest(self) -> Suggestions:
        run = self._run
        workload = run.workload()
        times_requested = Counter(run.requested_names)
        suggestions: dict[int, list[SuggestedRequest]] = {}
        for index, port in run.ports.items():
            for name, request in accepted_requests(port.device, workload).items():
                with contextlib.suppress(Exception, Unresponsive):  # the program lacks something
                    values = suggest_values(request, port.device, times_requested[name])
                    suggestions.setdefault(index, []).append(
                        SuggestedRequest(name, request, values)
                    )
        return suggestions

    def _request_views(self) -> Iterator[RequestView]:
        for index, requests in self._suggestions.items():
            for name, request, values in requests:
                words = request_template(name, request)
                fields = tuple(request.values)
                texts = tuple(str(value) for value in values)
                yield RequestView(index, name, words, fields, texts, index in self.clients)

    def timers(self) -> tuple[RunningTimer, ...]:
        """Return for each device the timer of its algorithm that ends first."""
        if len(self._run.ports) > MOST_INSPECTED:
            return ()
        first: dict[int, RunningTimer] = {}
        for device, began, due, codes in sorted(running_timeouts(self._run), key=_by_end):
            if device not in first and self._hidden_of(device).isdisjoint(codes):
                first[device] = RunningTimer(device, began, due)
        timers = tuple(first.values())
        self._timers = self._timers if timers == self._timers else timers
        return self._timers

    def _hidden_of(self, device: int) -> set[object]:
        """Return the code of the methods of a device whose timers the lecture hides."""
        kind = type(self._run.ports[device].device)
        if kind not in self._hidden_codes:
            self._hidden_codes[kind] = {
                method.__code__
                for base in kind.__mro__
                for name, method in vars(base).items()
                if f"{base.__name__}.{name}" in self._hidden and isfunction(method)
            }
        return self._hidden_codes[kind]


def _by_end(timeout: RunningTimeout) -> tuple[int, int]:
    return timeout.device, timeout.due
