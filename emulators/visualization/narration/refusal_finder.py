"""Finds the actions that the devices would refuse at a step.

A step has two states. The user acts where the run stands, at the message, but the picture shows
the acting device where it next stops. An action is offered only if it is possible in both: it would
be refused at once in the first, and a moment later in the second.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cached_property
from typing import NamedTuple

from emulators.base.errors import Unresponsive, describe
from emulators.scenarios.workload import ClientRequest, Workload
from emulators.simulation.faults.early_timeouts import timeout_refusal
from emulators.simulation.live import obstacles
from emulators.simulation.live.requests import RequestValue
from emulators.simulation.port import Port
from emulators.simulation.read_only import beside_run
from emulators.simulation.simulation import Simulation
from emulators.simulation.stepping_emulator import SteppingEmulator
from emulators.visualization.description import DeviceView
from emulators.visualization.narration.scene import MOST_INSPECTED
from emulators.visualization.refusal import Refusal


class SuggestedRequest(NamedTuple):
    """A request that a device takes, with the values that its menu suggests."""

    name: str
    request: ClientRequest
    values: tuple[RequestValue, ...]


Suggestions = Mapping[int, Sequence[SuggestedRequest]]
"""The requests of each device, by its index."""

_NOT_AT_START = "the run would start over as a live one, which cannot begin with this"


class RefusalFinder:
    """Finds the refusals of the steps of a run. Only devices that have changed are asked again."""

    def __init__(self, run: Simulation) -> None:
        self._run = run
        self._suggestions: Suggestions = {}
        self._by_device: dict[int, tuple[DeviceView, list[Refusal]]] = {}
        self._at_message: list[Refusal] = []
        self._last: tuple[Refusal, ...] = ()
        self._refused_at_start: set[tuple[int, str]] = set()

    @cached_property
    def _workload(self) -> Workload:
        return self._run.workload()

    def note_start(self, suggestions: Suggestions) -> None:
        """Ask the devices before the run begins. A request that restarts it meets that state."""
        for index, requests in suggestions.items():
            device = self._run.ports[index].device
            for name, request, values in requests:
                if request.refuses is not None and _ask(request.refuses, device, *values):
                    self._refused_at_start.add((index, name))

    def begin_step(self, device: int) -> None:
        """Ask the acting device in the state in which the user can act on it."""
        self._by_device.pop(device, None)
        if self._suggestions.get(device):
            with beside_run(self._run.scheduler):
                # The run counts a step only after it has reported the event.
                self._at_message = list(self._of_requests(device, uncounted_steps=1))

    def refusals(
        self, views: Sequence[DeviceView], suggestions: Suggestions
    ) -> tuple[Refusal, ...]:
        """Return the refusals of the step that ends, whose devices are shown as `views`."""
        refusals, self._at_message = self._at_message, []
        if suggestions is not self._suggestions:
            self._suggestions = suggestions
            self._by_device.clear()
            refusals = [refusal for refusal in refusals if not refusal.about_values]
        for index in suggestions:
            refusals += self._of_device(views[index])
        has_ended = bool(self._run.scheduler.stop_reason)
        # A run that has ended may be closed already, and closing it ends the waits of its devices.
        if len(views) <= MOST_INSPECTED and not has_ended:
            refusals += self._of_timeouts()
        refusals += self._of_pauses()
        if has_ended:  # at the end, an action is taken at the step before
            refusals += [refusal for refusal in self._last if refusal not in refusals]
        if tuple(refusals) != self._last:  # equal steps share one object, which is stored once
            self._last = tuple(refusals)
        return self._last

    def _of_device(self, view: DeviceView) -> list[Refusal]:
        known_view, refusals = self._by_device.get(view.index, (None, []))
        if view is not known_view:
            with beside_run(self._run.scheduler):
                refusals = list(self._of_requests(view.index, uncounted_steps=0))
            self._by_device[view.index] = view, refusals
        return refusals

    def _of_requests(self, index: int, uncounted_steps: int) -> Iterator[Refusal]:
        run = self._run
        port = run.ports[index]
        workload = self._workload
        is_automatic = not run.critical_section.is_manual
        for name, request, values in self._suggestions[index]:
            action = f"request {name}"
            goes_live = is_automatic and obstacles.needs_live_run(port, request, workload)
            if goes_live and (reason := obstacles.missing_clock(run, "cannot be live")):
                yield Refusal(index, action, reason)
            elif goes_live and workload.needs_restart:
                # The run starts over for it, so the present state does not matter.
                if (index, name) in self._refused_at_start:
                    yield Refusal(index, action, _NOT_AT_START, about_values=bool(values))
            elif reason := self._obstacle(port, request, uncounted_steps):
                yield Refusal(index, action, reason)
            elif request.refuses and (reason := _ask(request.refuses, port.device, *values)):
                yield Refusal(index, action, reason, about_values=bool(values))

    def _obstacle(self, port: Port, request: ClientRequest, uncounted_steps: int) -> str:
        """Return why a device would refuse a request with any values."""
        run = self._run
        workload = self._workload
        reason = obstacles.missed_start(run, request)
        reason = reason or obstacles.device_down(run, port, workload)
        if not reason and isinstance(run, SteppingEmulator):
            reason = run.busy_reason(port.index, request, run.steps + uncounted_steps)
        if not reason and request.unavailable is not None:
            reason = _ask(request.unavailable, port.device)
        return reason

    def _of_timeouts(self) -> Iterator[Refusal]:
        run = self._run
        of_all = obstacles.missing_timers(run)
        pending = run.pending_timeouts if isinstance(run, SteppingEmulator) else ()
        task = run.scheduler.current_task()
        # A device that is about to make its next step is in no queue, and its wait is not known.
        acting = task.owner if task is not None and task.alive and not task.wait_reason else None
        for index, port in run.ports.items():
            if reason := of_all or timeout_refusal(run, port, pending, is_acting=port is acting):
                yield Refusal(index, "timeout", reason)

    def _of_pauses(self) -> Iterator[Refusal]:
        injector = self._run.fault_injector
        if injector is not None:
            for index in sorted(injector.paused_until):
                if index in injector.paused_by_user:
                    yield Refusal(index, "pause", "it is already paused")
                else:
                    yield Refusal(index, "resume", "the scenario has paused it")


def _ask(function: Callable[..., str], *arguments: object) -> str:
    """Return the reason that a function of the lecture gives, or why it cannot give one."""
    try:
        return str(function(*arguments) or "")
    except (Exception, Unresponsive) as error:  # a student's program may lack what it reads
        return f"this program cannot take the request; {describe(error)}"
