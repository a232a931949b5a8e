"""The clients of a run in steps: switches off the automatic ones, and runs the user's requests.

A client is a device whose `run` only generates work. In a live run, its main task is replaced by
one that serves the user's requests. Any other device carries out a request in a thread of its own.

The main task of a device can only be replaced while the device waits. So the replacement is queued
in the scheduler, behind whatever is ready to run.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.scenarios.actions import Action
from emulators.engine.scenarios.workload import ClientRequest, StartedRequest, matches_selector
from emulators.engine.simulation.faults.early_timeouts import find_timeout_refusals
from emulators.engine.simulation.faults.step_completion import find_interrupted_task
from emulators.engine.simulation.live import obstacles
from emulators.engine.simulation.live.program_access import make_server
from emulators.engine.simulation.live.requests import (
    ENTER_REQUEST,
    RequestValue,
    complete_values,
    describe_declaration_error,
    describe_request,
    find_request,
)
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.simulation import Simulation
from emulators.support.base.blame import calls_program
from emulators.support.base.usage_error import UsageError


class NeedsLiveRun(UsageError):
    """Raised for a request that can only be made while the automatic clients are off."""


class _Job:
    """A request that the user has made, and that its device has not finished yet."""

    def __init__(self, name: str, request: ClientRequest, values: tuple[RequestValue, ...]) -> None:
        self.name = name
        self.request = request
        self.values = values
        self.description = describe_request(name, request, values)
        self.step: int | None = None
        """The step at which the device has started the job, or None while it is queued."""
        self.is_stalled = False
        """Whether the run has become idle since the request, for example with its device paused."""
        self.follow_up: _Job | None = None
        """A second request to the same device, which is carried out right after this one.

        The user can make it only at a step of the device, where the picture may show this job done.
        """

    def is_refused(self, device: object) -> bool:
        """Return whether `execute` would only return a refusal."""
        try:
            return bool(self.request.refusal(device, self.values))
        except Exception:  # `execute` meets the same error, and reports it.
            return False

    def execute(self, device: object) -> object:
        """Carry out the request, and return its result or the reason why the device refuses it.

        The device may have changed since the request was made, so it is asked for a refusal here.
        An error in the file that declares the request is returned as text, since the program is not
        to blame.
        """
        request = self.request
        try:
            if refusal := request.refusal(device, self.values):
                return refusal
            return request.do(device, *self.values)
        except Exception as error:
            if mistake := describe_declaration_error(request, error):
                return f"cannot {self.description}: {mistake}"
            raise


class ClientController(Observer):
    """Controls the work that devices get from outside, be it automatic or requested by the user.

    `steps` returns the number of steps so far. `open_operations` is the run's set of the devices
    that have invoked an operation and have no response yet.
    """

    def __init__(
        self, run: Simulation, steps: Callable[[], int], open_operations: set[int]
    ) -> None:
        self.is_manual = False
        """Whether the automatic clients have been switched off."""
        # A workload may change the program's constants, which would look like shared variables.
        run.warns_about_code = False
        self._run = run
        self._workload = run.workload()
        self._step_count = steps
        self._open_operations = open_operations
        self._jobs: dict[int, _Job] = {}  # by device index
        self._clients_to_stop: set[int] = set()  # switched off, but still in their own `run`
        self._restarting_devices: set[int] = set()  # not switched off again yet
        self._may_end = False  # whether the user has asked the run to end
        run.observe(self)

    @property
    def has_queued_request(self) -> bool:
        """Whether a request of the user is about to start, and only waits for its device to run.

        This includes a request that is queued behind another one, whose device is acting.
        """
        for index, job in self._jobs.items():
            is_queued = job.step is None and not job.is_stalled
            if is_queued and not self._is_finishing_automatic_operation(index):
                return True
            if job.follow_up is not None and self._is_acting(index):
                return True
        return False

    def on_idle(self, event: RawEvent) -> None:
        """Note that the open requests are not about to finish."""
        for job in self._jobs.values():
            job.is_stalled = True

    def open_requests(self) -> list[tuple[int, str]]:
        """Return the unfinished requests, each as its device and its description."""
        return sorted((index, job.description) for index, job in self._jobs.items())

    # -- requests

    def resolve_request(
        self, port: Port, action: Action
    ) -> tuple[ClientRequest, tuple[RequestValue, ...]]:
        """Return the request that an action names, and all its values.

        Raises `UsageError` if the device cannot accept the request now.
        """
        name = action.method
        device = port.device
        request = find_request(name, device, port.index, self._workload)
        if not self.is_manual and obstacles.needs_live_run(port, request, self._workload):
            raise NeedsLiveRun(f"{name} needs the automatic clients switched off: type live")
        obstacle = (
            obstacles.explain_missed_start(self._run, request)
            or obstacles.explain_device_down(self._run, port, self._workload)
            or self._explain_busy_device(port.index, request, self._is_acting(port.index))
        )
        if obstacle:
            raise UsageError(obstacle)
        times_requested = self._run.requested_names.count(name)
        checked_request = request
        if port.index in self._restarting_devices or self._has_just_started(port.index):
            # It still looks like an automatic device, or has yet to carry out the earlier request.
            # So it is asked only when the job starts.
            checked_request = request._replace(refuses=None, unavailable=None)
        values = complete_values(name, checked_request, device, action.arguments, times_requested)
        return request, values

    def busy_reason(self, index: int, request: ClientRequest, step: int) -> str:
        """Return why a device is too busy for a request that the user would make at `step`, or "".

        An earlier request that has not started by then does not count, unless it is stalled. The
        user sees such a step only by going back, and a new action there replaces that request.
        """
        job = self._jobs.get(index)
        if job is None:
            return ""
        has_started = job.step is not None and job.step <= step
        if has_started or job.is_stalled or self._is_finishing_automatic_operation(index):
            is_acting = job.step == step or step > self._step_count()
            return self._explain_busy_device(index, request, is_acting)
        return ""

    def _explain_busy_device(self, index: int, request: ClientRequest, is_acting: bool) -> str:
        """Return an error message if an earlier request keeps a device from accepting `request`.

        Return an empty string if the device is free. One request may be queued behind the job of a
        device that `is_acting`, unless either is a request to enter the critical section.
        """
        job = self._jobs.get(index)
        if job is None:
            return ""
        accepts_follow_up = is_acting and job.step is not None and job.follow_up is None
        if accepts_follow_up and ENTER_REQUEST not in (request, job.request):
            return ""
        return f"device {index} is busy with your request to {job.description}"

    def submit_request(self, port: Port, action: Action) -> None:
        """Queue a request, which the device carries out as soon as it can.

        A client carries it out in a new main task, and any other device in a new thread. Raises
        `UsageError` if the device cannot accept the request now.
        """
        request, values = self.resolve_request(port, action)
        self._run.requested_names += (action.method,)
        job = _Job(action.method, request, values)
        if port.index in self._jobs:
            self._jobs[port.index].follow_up = job
            return

        self._jobs[port.index] = job
        run_job = partial(self._run_job, port, job)
        if request is ENTER_REQUEST:  # a worker enters when it next looks for work
            self._run.critical_section.manual_work[port.index] = run_job
            if action.same_round:
                self._run.scheduler.call_soon(partial(self._give_extra_turn, port, job))
        elif not self._is_client(port):
            self._run.scheduler.spawn(run_job, job.name, port)
        elif port.index not in self._clients_to_stop:  # otherwise it is being replaced anyway
            self._replace_main_task_soon(port)

    def _give_extra_turn(self, port: Port, job: _Job) -> None:
        """Let a worker look for work once more, before the messages of this round arrive."""
        is_queued = self._jobs.get(port.index) is job and job.step is None
        if not is_queued or find_timeout_refusals(self._run, [port], pending_devices=()):
            return
        if duration := self._run.timing.ticks_to_next_round(port):
            self._run.timing.advance_device_time(port, duration)

    @calls_program
    def _run_job(self, port: Port, job: _Job) -> None:
        """Carry out a job and then its follow-up. This runs in a task of the device."""
        run = self._run
        try:
            run.scheduler.after_wait()
            job.step = self._step_count() + 1  # the step that is counted below
            if job.request.begins_run:
                run.awaits_start_request = False
            if not job.is_refused(port.device):  # Properties expect these to take effect.
                run.requests += (StartedRequest(port.index, job.name, job.values),)
            run.observers.emit("request", port.index, job.description)
            run.count_step(receiver=None)
            result = job.execute(port.device)
            if isinstance(result, str) and result:  # a text for the user, such as a refusal
                run.log(port.index, result)
        finally:
            # A crash may have dropped the job. One that the end of the run cuts short stays open.
            if self._jobs.get(port.index) is job and not run.closed:
                del self._jobs[port.index]

        if job.follow_up is not None:
            self._jobs[port.index] = job.follow_up
            self._run_job(port, job.follow_up)
        elif self._may_end and not self._is_client(port):
            self._spawn_finish(port)

    # -- automatic clients

    def stop_automatic_clients(self) -> None:
        """Stop the automatic work. A client first finishes the operation that it has begun."""
        self.is_manual = True
        self._run.critical_section.is_manual = True
        for port in self._run.ports.values():
            if port.main_task is not None:
                self._switch_off(port)

    def keep_servers(self) -> None:
        """Let all but the clients go on with the workload's `resume` once their `run` returns."""
        self._run.after_run = self._resume_unless_told_to_stop
        for port in self._run.ports.values():
            if obstacles.has_finished(self._run, port) and not self._is_client(port):
                object.__setattr__(port.device, "_finished", False)
                make_server(port.device)  # A request may come before its next turn.
                self._run.lifecycle.replace_main_task(port, partial(self._resume, port))

    def _resume_unless_told_to_stop(self, port: Port) -> None:
        # After their last request, the clients may shut the servers down in `finish`.
        has_clients = any(self._is_client(other) for other in self._run.ports.values())
        is_finishing = self._may_end and not self._jobs and self._workload.finish is not None
        is_shutting_down = has_clients and is_finishing
        if not is_shutting_down and not self._is_client(port):
            self._resume(port)

    @calls_program
    def _resume(self, port: Port) -> None:
        if self._workload.resume is not None:
            make_server(port.device)
            self._workload.resume(port.device)

    def _switch_off(self, port: Port) -> None:
        """Stop the automatic work of one device.

        If it is a client, its main task is replaced by one that serves the user's requests.
        """
        run = self._run
        self._restarting_devices.discard(port.index)
        if self._workload.stop is not None:
            with run.scheduler.on_behalf_of(port):
                try:
                    self._workload.stop(port.device)
                except Exception as error:
                    run.diagnostics.report_error(port, error, "as its clients are switched off")
        if not self._is_client(port):
            return

        self._clients_to_stop.add(port.index)
        if port.main_task is not None and not port.main_task.started:
            # The client has not run yet, so there is no operation to wait for.
            self._open_operations.discard(port.index)
            self._replace_main_task(port)
        elif port.index not in self._open_operations:  # otherwise `on_respond` replaces it
            self._replace_main_task_soon(port)

    def begins_operation(self, port: Port) -> bool:
        """Return whether the operation that a device invokes now is the start of a user's request.

        Such an operation belongs to the step in which the request has started.

        If the caller is an automatic client that has been switched off, this call never returns:
        the client is suspended here, and its main task is replaced.
        """
        scheduler = self._run.scheduler
        is_main_task = port.main_task is not None and scheduler.current_task() is port.main_task
        if is_main_task and port.index in self._clients_to_stop:
            self._open_operations.discard(port.index)
            self._replace_main_task_soon(port)
            scheduler.suspend()
        return self._has_just_started(port.index)

    def allow_ending(self) -> None:
        """Let the devices finish once their requests are done."""
        self._may_end = True
        self._run.awaits_start_request = False
        for port in self._run.running_ports():
            if port.index in self._jobs or port.index in self._clients_to_stop:
                continue  # it sees `_may_end` after its current work
            if self._is_client(port):
                self._replace_main_task_soon(port)
            else:
                self._spawn_finish(port)

    def _spawn_finish(self, port: Port) -> None:
        """Start a thread of the device for the workload's `finish` function, if there is one."""
        if self._workload.finish is not None:
            self._run.scheduler.spawn(partial(self._finish, port), "finish", port)

    @calls_program
    def _finish(self, port: Port) -> None:
        """Call the workload's `finish` function for a device, if there is one."""
        if self._workload.finish is not None:
            self._workload.finish(port.device)

    def cancel_pending_stops(self) -> None:
        """Let automatic clients carry on if they were told to stop but have not stopped yet."""
        self._clients_to_stop.clear()

    def prevent_ending(self) -> None:
        """Undo `allow_ending`, and revive the clients that have ended since."""
        self._may_end = False
        for port in self._run.ports.values():
            if self._is_client(port) and port.ended:
                self._replace_main_task_soon(port)

    def _replace_main_task_soon(self, port: Port) -> None:
        """Replace a client's main task after the ready tasks have run, so that it is waiting."""
        self._run.scheduler.call_soon(partial(self._replace_main_task, port))

    def _replace_main_task(self, port: Port) -> None:
        """Replace the main task of a client with `_serve`, unless it is down, failed or busy."""
        job = self._jobs.get(port.index)
        is_running_job = job is not None and job.step is not None
        if is_running_job or self._is_finishing_automatic_operation(port.index):
            return
        if port.main_task is None or obstacles.has_failed(self._run, port):
            return
        self._clients_to_stop.discard(port.index)
        self._run.lifecycle.replace_main_task(port, partial(self._serve, port))

    @calls_program
    def _serve(self, port: Port) -> None:
        """Run as the main task of a client: do its job, if any, and idle until the run may end.

        The next request replaces this task with a new one.
        """
        port.has_started = True
        if job := self._jobs.get(port.index):
            self._run_job(port, job)
        while not self._may_end:
            if self._workload.idle is None:
                # Wait without a timeout. This drops late answers, which nobody needs.
                self._run.await_message(port.index, timeout=None)
            else:
                self._workload.idle(port.device)
        self._finish(port)

    def _has_just_started(self, index: int) -> bool:
        """Return whether the start of a device's job is the latest step of the run."""
        return index in self._jobs and self._jobs[index].step == self._step_count()

    def _is_acting(self, index: int) -> bool:
        """Return whether the run stands where a device starts its job, sends or receives."""
        is_interrupted = find_interrupted_task(self._run.ports[index]) is not None
        return is_interrupted or self._has_just_started(index)

    def _is_finishing_automatic_operation(self, index: int) -> bool:
        """Return whether a client is switched off, but still awaits its last response."""
        return index in self._clients_to_stop and index in self._open_operations

    def _is_client(self, port: Port) -> bool:
        """Return whether the workload lists a device among those that only generate work."""
        return matches_selector(port.device, self._workload.clients)

    # -- events

    def on_respond(self, event: RawEvent) -> None:
        """Replace the main task of a switched-off client, now that its last operation is done."""
        _kind, _time, index, _subject = event
        if index in self._clients_to_stop:
            self._replace_main_task_soon(self._run.ports[index])

    on_refuse = on_respond

    def on_crash(self, event: RawEvent) -> None:
        """Forget the request of a device that crashes."""
        _kind, _time, index, _subject = event
        self._jobs.pop(index, None)
        self._run.critical_section.manual_work.pop(index, None)
        self._clients_to_stop.discard(index)

    def on_restart(self, event: RawEvent) -> None:
        """Switch off the automatic work of a restarted device before it runs."""
        _kind, _time, index, _subject = event
        if self.is_manual:
            self._restarting_devices.add(index)
            self._run.scheduler.call_soon(partial(self._switch_off, self._run.ports[index]))
