"""Finds the actions that the devices would refuse at a step.

A step has two states. The user acts where the run stands, at the message, but the picture shows
the acting device where it next stops. An action is offered only if it is possible in both: it would
be refused at once in the first, and a moment later in the second.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import cached_property
from typing import NamedTuple

from emulators.engine.inspection.read_only import beside_run
from emulators.engine.scenarios.workload import ClientRequest, Workload
from emulators.engine.simulation.faults.early_timeouts import find_timeout_refusals
from emulators.engine.simulation.live import obstacles
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.support.base.errors import Unresponsive, describe
from emulators.views.visualization.description import DeviceView, Refusal
from emulators.views.visualization.narration.scene import MAX_INSPECTED_DEVICES
from emulators.views.visualization.narration.suggested_requests import (
    SuggestedRequest,
    SuggestionsByDevice,
)


class _CachedRefusals(NamedTuple):
    """The refused requests of a device. They hold as long as the other fields are the same."""

    view: DeviceView
    has_user_acted: bool
    refusals: list[Refusal]


class RefusalFinder:
    """Finds the refusals of the steps of a run. Only devices that have changed are asked again."""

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
            refusals += self._list_refused_timeouts()
        refusals += self._iter_refused_pauses()
        if has_ended:  # An action at the end is carried out at the step before.
            refusals += [refusal for refusal in self._last_refusals if refusal not in refusals]

        if tuple(refusals) != self._last_refusals:  # Equal steps share one object, stored once.
            self._last_refusals = tuple(refusals)
        return self._last_refusals

    def _get_refused_requests(self, view: DeviceView) -> list[Refusal]:
        """Return the requests that a device refuses, asking it only if its view has changed."""
        cached = self._cache_by_device.get(view.index)
        has_user_acted = self._run.has_user_acted
        if cached is None or cached.view is not view or cached.has_user_acted != has_user_acted:
            refusals = self._find_refused_requests(view.index, uncounted_steps=0)
            cached = _CachedRefusals(view, has_user_acted, refusals)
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
            is_at_start = isinstance(self._run, SteppingEmulator) and not self._run.steps
            starts_over = obstacles.would_start_over(self._run, request, self._workload)
            if starts_over or (is_at_start and self._workload.needs_restart):
                # The run starts over for this request, so the present state does not matter.
                if (port.index, name) in self._requests_refused_at_start:
                    reason = "the run would start over as a live one, which cannot begin with this"
                    return Refusal(port.index, action, reason, about_values=bool(values))
                return None
        if obstacles.would_come_back(self._run, port, self._workload):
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

    def _list_refused_timeouts(self) -> list[Refusal]:
        run = self._run
        if reason_for_all := obstacles.explain_missing_timers(run):
            return [Refusal(index, "timeout", reason_for_all) for index in run.ports]
        pending = run.pending_timeouts if isinstance(run, SteppingEmulator) else ()
        # A device that is about to make its next step is in no queue, and its wait is not known.
        task = run.scheduler.current_task()
        acting_port = None
        if task is not None and task.alive and not task.wait_reason:
            acting_port = task.owner

        reasons = find_timeout_refusals(run, run.ports.values(), pending, acting_port)
        return [Refusal(index, "timeout", reason) for index, reason in reasons.items()]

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
