"""Clients of a run in steps: switches off the automatic ones, and carries out a person's requests.

A device changes its task only while it waits, so all of this is queued behind what is ready to run.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from emulators.base.blame import calls_program
from emulators.base.usage_error import UsageError
from emulators.events.model import Observer, RawEvent
from emulators.scenarios.actions import Action
from emulators.scenarios.workload import ClientRequest, StartedRequest, matches_selector
from emulators.simulation.live.requests import (
    ENTER_REQUEST,
    RequestValue,
    complete_values,
    describe_declaration_error,
    describe_request,
    find_request,
)
from emulators.simulation.port import Port
from emulators.simulation.simulation import Simulation


class NeedsLiveRun(UsageError):
    """Raised for a request that can only be made while the automatic clients are off."""


class _Job:
    """A request that has been made and is not done. It has its `step` once it has begun.

    At that step it has done nothing yet, so the device takes one more, as its `follow_up`.
    """

    def __init__(self, name: str, request: ClientRequest, values: tuple[RequestValue, ...]) -> None:
        self.name, self.request, self.values = name, request, values
        self.description = describe_request(name, request, values)
        self.step: int | None = None
        self.follow_up: _Job | None = None

    def execute(self, device: object) -> object:
        """Carry it out, unless the device has changed since it was made, and refuses by now.

        An error in the request's own file is returned in words: the program is not to blame.
        """
        request = self.request
        try:
            refusal = request.refuses and request.refuses(device, *self.values)
            return refusal or request.do(device, *self.values)
        except Exception as error:
            if mistake := describe_declaration_error(request, error):
                return f"cannot {self.description}: {mistake}"
            raise


class ClientController(Observer):
    """The work that the devices of a run get from outside.

    `steps` returns the number of steps so far.
    `open_operations` are the devices that have invoked an operation, and have no response yet.
    """

    def __init__(
        self, run: Simulation, steps: Callable[[], int], open_operations: set[int]
    ) -> None:
        self.is_manual = False
        run.warns_about_code = (
            False  # of slips in the program, whose constants a workload may change
        )
        self._run, self._workload = run, run.workload()
        self._steps, self._open_operations = steps, open_operations
        self._jobs: dict[int, _Job] = {}
        self._to_stop: set[int] = set()
        self._may_end = False
        run.observe(self)

    @property
    def has_queued_request(self) -> bool:
        """Whether a request is about to begin, and waits for nothing but its turn."""
        waiting = (index for index, job in self._jobs.items() if job.step is None)
        has_sequel = any(job.follow_up and job.step == self._steps() for job in self._jobs.values())
        return has_sequel or not (self._to_stop & self._open_operations).issuperset(waiting)

    def open_requests(self) -> list[tuple[int, str]]:
        """Return each device that has not finished a request, with its words."""
        return sorted((index, job.description) for index, job in self._jobs.items())

    # -- requests

    def resolve_request(
        self, port: Port, action: Action
    ) -> tuple[ClientRequest, tuple[RequestValue, ...]]:
        """Return the request of an action, with all its values. Raises `UsageError`."""
        name, device = action.method, port.device
        request = find_request(name, device, port.index, self._workload)
        only_live = request.only_live or (request.must_precede_run and self._workload.needs_restart)
        if not self.is_manual and (only_live or self._is_client(port)):
            raise NeedsLiveRun(f"{name} needs the automatic clients switched off: type live")
        if request.must_precede_run and not self._run.awaits_start_request:
            advice = "go back to its beginning" if only_live else "start again with --live"
            raise UsageError(f"{name} is for a live run that has not started; {advice}")
        if (
            port.main_task is None
            or (port.ended and not self._is_client(port))
            or self._has_failed(port)
        ):
            state = "is down" if port.main_task is None else "has ended"
            raise UsageError(f"device {port.index} {state}; restart it first")
        job = self._jobs.get(port.index)
        if job and (
            job.step != self._steps() or job.follow_up or ENTER_REQUEST in (request, job.request)
        ):
            raise UsageError(f"device {port.index} is busy with your request to {job.description}")
        turn = self._run.requested_names.count(name)
        return request, complete_values(name, request, device, action.arguments, turn)

    def submit_request(self, port: Port, action: Action) -> None:
        """Let a device carry out a request, as soon as it waits."""
        request, values = self.resolve_request(port, action)
        self._run.requested_names += (action.method,)
        job = _Job(action.method, request, values)
        if (first := self._jobs.setdefault(port.index, job)) is not job:
            first.follow_up = job
        elif request is ENTER_REQUEST:
            self._run.critical_section.manual_work[port.index] = partial(self._do, port, job)
        elif not self._is_client(port):
            self._run.scheduler.spawn(partial(self._do, port, job), job.name, port)
        elif port.index not in self._to_stop:
            self._run.scheduler.call_soon(partial(self._take_over, port))

    @calls_program
    def _do(self, port: Port, job: _Job) -> None:
        run = self._run
        try:
            job.step = self._steps() + 1
            run.awaits_start_request &= not job.request.begins_run
            run.requests += (StartedRequest(port.index, job.name, job.values),)
            run.observers.emit("request", port.index, job.description)
            run.count_step(None)
            if isinstance(answer := job.execute(port.device), str) and answer:
                run.log(port.index, answer)
        finally:
            if self._jobs.get(port.index) is job and not run.closed:
                del self._jobs[port.index]
        if job.follow_up is not None:
            self._jobs[port.index] = job.follow_up
            self._do(port, job.follow_up)
        elif self._may_end and not self._is_client(port):
            self._finish_soon(port)

    # -- automatic clients

    def stop_automatic_clients(self) -> None:
        """Stop the automatic work. A client finishes the operation that it has begun."""
        self.is_manual = self._run.critical_section.is_manual = True
        for port in self._run.ports.values():
            if port.main_task is not None:
                self._switch_off(port)

    def _switch_off(self, port: Port) -> None:
        run = self._run
        if self._workload.stop is not None:
            with run.scheduler.on_behalf_of(port):
                try:
                    self._workload.stop(port.device)
                except Exception as error:
                    run.diagnostics.report_error(port, error, "as its clients are switched off")
        if not self._is_client(port):
            return
        self._to_stop.add(port.index)
        if port.main_task is not None and not port.main_task.started:
            self._open_operations.discard(port.index)
            self._take_over(port)
        elif port.index not in self._open_operations:
            run.scheduler.call_soon(partial(self._take_over, port))

    def begins_operation(self, port: Port) -> bool:
        """Return whether the operation that a device invokes belongs to the step of a request.

        An automatic client that is switched off does not return.
        """
        scheduler = self._run.scheduler
        if port.index in self._to_stop and scheduler.current_task() is port.main_task is not None:
            self._open_operations.discard(port.index)
            scheduler.call_soon(partial(self._take_over, port))
            scheduler.suspend()
        job = self._jobs.get(port.index)
        return job is not None and job.step == self._steps()

    def allow_ending(self) -> None:
        """Let the clients end when their requests are done."""
        self._may_end, self._run.awaits_start_request = True, False
        for port in self._run.running_ports():
            if port.index in self._jobs.keys() | self._to_stop:
                continue
            if self._is_client(port):
                self._run.scheduler.call_soon(partial(self._take_over, port))
            else:
                self._finish_soon(port)

    def _finish_soon(self, port: Port) -> None:
        if self._workload.finish is not None:
            self._run.scheduler.spawn(partial(self._finish, port), "finish", port)

    @calls_program
    def _finish(self, port: Port) -> None:
        if self._workload.finish is not None:
            self._workload.finish(port.device)

    def prevent_ending(self) -> None:
        """Take back `allow_ending`."""
        self._may_end = False
        for port in self._run.ports.values():
            if self._is_client(port) and port.ended:
                self._run.scheduler.call_soon(partial(self._take_over, port))

    def _take_over(self, port: Port) -> None:
        """Replace the main task of a client, unless it is down or at work for the person."""
        job = self._jobs.get(port.index)
        is_busy = port.index in self._to_stop & self._open_operations or (job and job.step)
        if port.main_task is not None and not is_busy and not self._has_failed(port):
            self._to_stop.discard(port.index)
            self._run.lifecycle.replace_main_task(port, partial(self._serve, port))

    @calls_program
    def _serve(self, port: Port) -> None:
        port.has_started = True
        if job := self._jobs.get(port.index):
            self._do(port, job)
        while not self._may_end:
            if self._workload.idle is None:
                self._run.await_message(port.index, None)  # a late answer, which nobody needs
            else:
                self._workload.idle(port.device)
        self._finish(port)

    def _has_failed(self, port: Port) -> bool:
        return port.ended and any(failure.device == port.index for failure in self._run.failures)

    def _is_client(self, port: Port) -> bool:
        return matches_selector(port.device, self._workload.clients)

    # -- events

    def on_respond(self, event: RawEvent) -> None:
        """Stop an automatic client whose last operation is done."""
        if event[2] in self._to_stop:
            self._run.scheduler.call_soon(partial(self._take_over, self._run.ports[event[2]]))

    on_refuse = on_respond

    def on_crash(self, event: RawEvent) -> None:
        """Forget the request of a device that crashes."""
        self._jobs.pop(event[2], None)
        self._run.critical_section.manual_work.pop(event[2], None)
        self._to_stop.discard(event[2])

    def on_restart(self, event: RawEvent) -> None:
        """Switch off the automatic work of a new life, before it begins."""
        if self.is_manual:
            self._run.scheduler.call_soon(partial(self._switch_off, self._run.ports[event[2]]))
