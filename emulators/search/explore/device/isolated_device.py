"""Runs a single device in isolation, with the search taking the place of the network.

Whenever the device checks for a message, waits or draws a random number, it makes a *request* and
is suspended until the search gives it a *response*. Whatever it does between two requests, such as
sending a message, is recorded as an *output*.

The same responses in the same order always lead to the same state. A suspended function cannot be
copied, but the search can return to a state by replaying those responses to a new device.

Two rules follow from the way in which `fingerprint.program_frames` reads a device's stack. The
methods that a device is suspended in are left out of its fingerprint, so whatever they must
remember across a request belongs in an attribute that `IsolatedDevice.fingerprint` includes. And
they must be called by their own names, never through an alias.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Iterable, Sequence
from copy import deepcopy
from functools import cached_property
from math import ceil
from types import CodeType, FrameType
from typing import Any, NamedTuple

from emulators.Device import Device, explain_missing_init
from emulators.EmulatorStub import EmulatorStub, set_active_emulator
from emulators.engine.events.copies import copy_message_fields
from emulators.engine.events.envelopes import copy_message, open_envelope
from emulators.engine.events.error_text import format_error
from emulators.engine.events.log_files import make_log_line, make_value_line
from emulators.engine.events.model import CALL
from emulators.engine.events.value_text import format_value
from emulators.engine.inspection.code_analysis import analysis_of
from emulators.engine.inspection.value_stack import is_stack_readable
from emulators.engine.kernel.coroutines import Killed
from emulators.engine.kernel.scheduler import (
    Scheduler,
    Task,
    TimerHandle,
    activate_scheduler,
    set_active_scheduler,
)
from emulators.engine.scenarios.schedule_options import (
    HAS_WORK_CHOICES,
    WORK_LENGTH_CHOICES,
    representative_draw,
)
from emulators.engine.simulation.device_lifecycle import stable_attributes
from emulators.engine.simulation.port import check_message, run_device
from emulators.engine.stand_ins.synchronization import EXPLORED_SWITCH_POINTS
from emulators.engine.stand_ins.threads import thread_of
from emulators.MessageStub import MessageStub
from emulators.requests import only_times_retries
from emulators.search.explore.device.fingerprint import (
    Fingerprint,
    fingerprint,
    ignore_content_of,
    program_frames,
)
from emulators.search.explore.device.incarnations import RESTART_POINT, IncarnationStart
from emulators.search.explore.device.isolated_scheduler import IsolatedScheduler
from emulators.search.explore.device.message_table import SentMessage
from emulators.search.explore.device.program_model import ProgramModel
from emulators.search.explore.device.requests import (
    BEGIN,
    DRAW,
    ENDED,
    LISTEN,
    LISTEN_FROM,
    LISTEN_WITH_TIMEOUT,
    PARKED,
    RECEIVE,
    RECEIVE_ALL,
    RECEIVE_FIRST,
    RECEIVE_FROM,
    RECEIVE_NEXT,
    SWITCH,
    WAIT,
    DeviceRequest,
    is_blocking,
)
from emulators.search.explore.monitors.device_snapshots import SnapshotReporter
from emulators.search.explore.transition import (
    BoundedDecisions,
    DeviceOutput,
    ScheduleStep,
    as_hashable_subject,
)
from emulators.support.base import errors
from emulators.support.base.blame import (
    FrameworkFault,
    calls_program,
    framework_failure,
    is_framework_fault,
)
from emulators.support.base.errors import StudentError
from emulators.support.base.source_locations import SourceLocation, location_of_frames
from emulators.support.base.time_units import ROUND, seconds, ticks

_MAX_CALLS_AFTER_STOP = 10
"""A stopped device that keeps catching `Killed` is suspended after about this many requests."""
_TASK_BASE_CODE = Scheduler._body.__code__
"""The code at the bottom of every task's stack, below the function of a thread or timer."""


class FailureOutput(NamedTuple):
    """The subject of a ``fail`` output: what went wrong in the device, and where."""

    problem: str
    location: SourceLocation | None
    hint: str
    kind: errors.FailureKind = "other"


class IsolatedDevice(EmulatorStub):
    """Emulator of a single device, which is suspended at each request until the search responds.

    Creating it constructs the device and runs it to its first request. If `responses` are given,
    the device consumes them without being suspended, and so arrives at the state that they lead
    to. If `life` is given, the device is restarting, and takes over what that has saved.
    """

    scheduler: IsolatedScheduler

    def __init__(
        self,
        program: ProgramModel,
        index: int,
        responses: Sequence[Any] = (),
        life: IncarnationStart | None = None,
    ) -> None:
        """Construct device `index`, replay `responses`, and run it to its next request.

        `life` is what the device has kept from before a restart, or None for its first start.
        """
        self.program = program
        self.index = index
        self.device: Any = None
        """The student's device, or None until its constructor has returned."""
        self.past_responses = list(reversed(responses))
        """The responses that remain to be replayed, with the next one last."""
        self.requests: dict[Task, DeviceRequest] = {}
        """What each task is waiting for. A `ScheduleStep` names a task by its position here."""
        self.outputs: list[DeviceOutput] = []
        self.outputs_before_receive: list[DeviceOutput] = []
        self.reporter = None if program.snapshots is None else SnapshotReporter(program.snapshots)

        self.work_count = 0
        self.sent_count = 0
        self.timeout_count = 0
        """How many timers and timeouts have expired. They count only if the search limits them."""
        self.in_critical_section = False
        self.rounds_left = 0
        """For how many more rounds a synchronous wait for a message may last."""
        self.in_lazy_loop = False
        """Whether the device is inside the body of a loop over a `LazyInbox`."""
        self._is_stopped = False
        self._requests_since_stop = 0

        # The search checks these after each step, because they refute its assumptions.
        self.unsupported_reason = ""
        self.has_read_clock = False
        self.has_seen_time = False  # by the program's own code, and not only by `request`
        self.has_slept_in_round = False
        self.has_dropped_work = False
        self.left_lazy_loop = False

        self._has_begun = False
        self._may_restart = program.may_restart(index)
        self._pending_restart = life
        self._response: Any = None
        self._timers: dict[Callable[[], Any], TimerHandle] = {}
        self._wait_durations: dict[object, int] = {}

        self.scheduler = self._create_scheduler()
        if life is not None:
            self.work_count = life.work_count
            self.sent_count = life.sent_count
            self.scheduler.time = life.time
        self.medium = program.medium_class(index, self)
        self.byzantine_behavior = None
        byzantine = program.byzantine.get(index)
        if byzantine is not None:
            choices = self.scheduler.choices
            self.byzantine_behavior = byzantine.create_liar(index, program.devices, choices)
        self._start()

    def _start(self) -> None:
        """Create the main task, and run it to its first request."""
        self.main_task = self.scheduler.spawn(self._run_device, f"device {self.index}", self)
        self.scheduler.ready.clear()  # `advance` resumes the task, not the scheduler's loop
        self.advance(ScheduleStep("go"), response=None)

    def _create_scheduler(self) -> IsolatedScheduler:
        """Create the scheduler of the device, with callbacks that report to this emulator."""
        scheduler = IsolatedScheduler(self)
        scheduler.attach()
        scheduler.on_task_end = self._handle_task_end
        scheduler.on_refusal = self._record_failure
        scheduler.callback_owner = self
        if not self.program.synchronous:
            scheduler.on_switch_point = self._offer_switch
        return scheduler

    # -- running the device

    @property
    def all_requests(self) -> tuple[DeviceRequest, ...]:
        """The request of each task, or just `ENDED` if the device has ended."""
        return tuple(self.requests.values()) or (ENDED,)

    @property
    def main_request(self) -> DeviceRequest:
        """The request at which the main task of the device is suspended."""
        return self.requests.get(self.main_task, ENDED)

    def advance(self, step: ScheduleStep, response: Any) -> None:
        """Answer the request of a suspended task, and run the device until its next request.

        Afterward, `outputs` holds what the device did in this step. If the step delivers a
        message, `outputs_before_receive` holds the snapshots that precede the receive event.
        """
        previous_emulator = set_active_emulator(self)
        try:
            self.outputs = []
            self.outputs_before_receive = []
            self._execute(step, response)
            if self.scheduler.ready:
                self._make_ready_tasks_wait()
            if self.reporter is not None and self._is_between_steps():
                self.outputs += self.reporter.outputs_after_step(self._unblocked_tasks())
        finally:
            set_active_emulator(previous_emulator)

    def _execute(self, step: ScheduleStep, response: Any) -> None:
        """Fire the next timer if the step is an alarm; otherwise resume the task that it names."""
        previous_scheduler = set_active_scheduler(self.scheduler)
        try:
            if step.kind == "alarm":
                self._count_timeout()
                self.scheduler.fire_next_timer()
                self._start_new_tasks()
            else:
                # There are no requests yet when the device is about to be constructed.
                task = list(self.requests)[step.task] if self.requests else self.main_task
                self._response = response
                if step.kind == "message" and self.reporter is not None:
                    self.outputs_before_receive = self.reporter.outputs_before_event(self.device)
                self._resume(task)
        finally:
            set_active_scheduler(previous_scheduler)

    def _unblocked_tasks(self) -> list[Task]:
        return [task for task, request in self.requests.items() if not is_blocking(request)]

    def _is_between_steps(self) -> bool:
        """Return whether the device is at a point where an ordinary run would inspect it.

        That excludes its constructor, and the requests that an ordinary run answers in the middle
        of a step: random draws, and either receives (in rounds) or switches between threads.
        """
        if self.device is None:
            return False
        mid_step_kinds = (DRAW, RECEIVE.kind) if self.program.synchronous else (DRAW, SWITCH.kind)
        return not any(request.kind in mid_step_kinds for request in self.requests.values())

    def _start_new_tasks(self) -> None:
        """Run the tasks that a timer has just spawned. Other ready tasks wait for their turn."""
        ready = self.scheduler.ready
        # A task that has run before has a request.
        new_tasks = [task for task in ready if task not in self.requests]
        for task in new_tasks:
            ready.remove(task)
            assert isinstance(task, Task)
            self._resume(task)

    def _resume(self, task: Task) -> None:
        """Run a task until it is suspended again or ends."""
        self.scheduler.current = task
        # The task's next request replaces this. It makes none if it blocks on a lock or the like.
        self.requests[task] = PARKED
        task.resume()
        self.scheduler.current = None
        if self.reporter is not None and self._is_between_steps():
            is_blocked = is_blocking(self.requests.get(task, PARKED))
            self.outputs += self.reporter.outputs_at_wait(self.device, task, is_blocked)

    def _make_ready_tasks_wait(self) -> None:
        """Turn each ready task into a `BEGIN` request, so that the search decides when it runs."""
        ready = self.scheduler.ready
        while ready:
            task = ready.popleft()
            # The threads of a device end with its main task.
            if isinstance(task, Task) and task.alive and self.main_task.alive:
                self.requests[task] = BEGIN

    @calls_program
    def _run_device(self) -> None:
        """Construct the device, restore its stable attributes after a restart, and run it.

        This is the function of the main task. Fingerprints cover the frames above this one, so
        the student's constructor is called from here and not from a helper.
        """
        program = self.program
        self.device = program.device_factory(self.index, program.devices, self.medium)
        if not isinstance(self.device, Device):
            name = getattr(program.device_factory, "__name__", "it")
            raise StudentError(
                f"{name} made {format_value(self.device)}, which is not a Device",
                "make the class extend Device, or make its __new__ return a Device",
            )
        self.device.index  # raises if Device.__init__ was not called  # noqa: B018
        self.scheduler.callback_owner = None
        if self._pending_restart is not None:
            for name, value in self._pending_restart.stable.items():
                setattr(self.device, name, deepcopy(value))
            self._pending_restart = None
            self.record_output("restart")
        self._has_begun = True
        self.await_response(BEGIN)  # construction is a step of its own, which ends here
        run_device(self.device)

    def await_response(self, request: DeviceRequest) -> Any:
        """Suspend the running task until the search responds to `request`; return the response.

        During a replay, return the next past response at once. If the device has been stopped,
        raise `Killed` to unwind the task.
        """
        if self._is_stopped:
            self._requests_since_stop += 1
            if self._requests_since_stop < _MAX_CALLS_AFTER_STOP:
                raise Killed
            # The program keeps catching `Killed`, so suspending it is the only way to get out.
            return self.scheduler.suspend()
        task = self.scheduler.current
        assert isinstance(task, Task)
        if self.in_lazy_loop:
            # If another device or thread may act during the request, the loop no longer behaves as
            # if it had received all of its messages at the start.
            is_answered_at_once = request.kind in (RECEIVE_NEXT.kind, DRAW)
            if len(self.requests) > 1 or not is_answered_at_once:
                self.left_lazy_loop = True  # makes the search start over without `LazyInbox`
        if self.past_responses:
            response = self.past_responses.pop()
            if not self.past_responses:
                self.outputs.clear()  # only the outputs of the last replayed step count
            return response
        self.requests[task] = request
        self.scheduler.suspend()
        return self._response

    def _offer_switch(self, task: Task, next_action: str) -> None:
        """Let the search decide which thread continues, if the device has several.

        The running `task` is about to do `next_action`, such as taking a lock. The search switches
        threads only before the actions in `EXPLORED_SWITCH_POINTS`.
        """
        is_running = self._has_begun and self.main_task in self.requests
        has_threads = len(self.scheduler.tasks) > 1
        if is_running and has_threads and next_action in EXPLORED_SWITCH_POINTS:
            self.await_response(SWITCH)

    def await_timed_response(self, duration: int, request: DeviceRequest) -> Any:
        """Like `await_response`, but advance the clock by `duration` unless a message arrives."""
        task = self.scheduler.current
        if request is WAIT and task is self.main_task and not self._has_begun:
            return None  # In an ordinary run, a constructor's sleeps and clock reads take no time.
        if self.program.synchronous:  # Only a sleep comes here, which a run does within its round.
            self.has_slept_in_round = True
        self._wait_durations[task] = duration
        response = self.await_response(request)
        del self._wait_durations[task]
        if not _is_envelope(response):  # the time is up
            self.scheduler.time += duration
            if request is LISTEN_WITH_TIMEOUT:
                self._count_timeout()
        return response

    def _count_timeout(self) -> None:
        """Count an expired timer or timeout, if the search limits their number."""
        if self.program.max_timeouts is not None:  # Otherwise it would only make states differ.
            self.timeout_count += 1

    def _handle_task_end(self, task: Task, error: BaseException | None) -> None:
        """Record the error of a task that has ended. If it is the main task, end the device."""
        self.requests.pop(task, None)
        if self._is_stopped:
            return
        if error is not None:
            if is_framework_fault(error):
                raise FrameworkFault(framework_failure(error))
            # A refusal has been recorded already, when it was raised.
            if not isinstance(error, errors.Refusal):
                self._record_failure(explain_missing_init(error))
        if task is self.main_task:
            # Here the threads and timers of a device end with it, unlike in an ordinary run.
            self.has_dropped_work = error is None and bool(self.requests or self.scheduler.alarms)
            self.requests.clear()
            self.scheduler.alarms.clear()
            if error is None:
                object.__setattr__(self.device, "_finished", True)
                self.record_output("end")

    def _record_failure(self, error: BaseException) -> None:
        """Record a ``fail`` output for an error in the student's code, with its hint if any."""
        hint = getattr(error, "hint", "")
        location = errors.location_of_error(error)
        failure = FailureOutput(format_error(error), location, hint, errors.kind_of_error(error))
        self.record_output("fail", failure)

    def record_output(self, kind: str, subject: Any = None) -> None:
        """Record an event of the device, such as a send, unless it is stopped or replaying."""
        if self._is_stopped or self.past_responses:
            return
        # Properties that inspect devices get a snapshot of the device as it is before the event.
        if self.reporter is not None and self.device is not None and kind != "todo":
            self.outputs += self.reporter.outputs_before_event(self.device)
        self.outputs.append(DeviceOutput(kind, subject))

    def stop(self) -> None:
        """Stop the device. Its ``finally`` blocks run, but their outputs are discarded."""
        self._is_stopped = True
        self._requests_since_stop = 0
        previous_emulator = set_active_emulator(self)
        try:
            with activate_scheduler(self.scheduler):
                self.scheduler.kill_all()
        finally:
            set_active_emulator(previous_emulator)

    # -- the interface of `EmulatorStub`, which the device calls through its medium. Most of these
    # methods ignore their `index`, because only one device runs here.

    def queue(self, index: int, message: MessageStub) -> None:
        """Send a message. A Byzantine device may send altered copies instead, or nothing."""
        if self._is_stopped:
            # This raises `Killed`. Without it, a loop that only sends would never end.
            self.await_response(WAIT)
        if self.byzantine_behavior is None:
            self._send(message)
            return
        check_message(message)
        for replacement in self.byzantine_behavior.sends(copy_message(message)):
            self._send(replacement)

    def _send(self, message: MessageStub) -> None:
        """Record that a message is sent, or that its destination cannot be reached."""
        self.sent_count += 1
        if self.past_responses:  # a replayed step has no outputs
            return
        check_message(message)
        fields = copy_message_fields(message)
        destination = fields.get("_destination")
        sent = SentMessage(destination, type(message), fields)
        if not isinstance(destination, int) or not self._reaches(destination):
            self.record_output("undeliverable", sent)
            if self.program.minds_addresses:  # The replay describes the failure better.
                self.record_output("fail", FailureOutput("a wrong address", None, ""))
            return
        incarnation = self.next_incarnation()
        if incarnation is not None:
            # The device may crash at this send, and would then restart with what it has now.
            self.outputs.append(DeviceOutput(RESTART_POINT, incarnation))
        self.record_output("send", sent)

    def _reaches(self, destination: int) -> bool:
        """Return whether the device has a channel to `destination`. It can always reach itself."""
        graph = self.program.graph
        if graph is None or destination == self.index:
            return 0 <= destination < self.program.devices
        return destination in graph.neighbors[self.index]

    def dequeue(self, index: int) -> MessageStub | None:
        """Return the message that the search delivers, or None if it delivers none."""
        return _open_response(self.await_response(RECEIVE))

    def receive_all(self) -> Iterable[MessageStub]:
        """Return all messages that have arrived, in the order that the search chooses.

        If the caller loops directly over the result, return a `LazyInbox`, which requests each
        message only when the loop gets to it.
        """
        caller = sys._getframe(2)  # the student's code, which has called `BatchMedium.receive_all`
        can_be_lazy = (
            self.program.abstraction.lazy_loops
            and analysis_of(caller.f_code).is_result_iterated(caller.f_lasti)
            and is_stack_readable()
            and len(self.requests) == 1  # no other thread could receive during the loop
        )
        if can_be_lazy:
            return LazyInbox(self)
        envelopes = self.await_response(RECEIVE_ALL)
        return [open_envelope(envelope) for envelope in envelopes]

    def dequeue_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Return a message from one of `sources`, or None if the search delivers none."""
        return self._request_message_from(RECEIVE_FROM, sources)

    def await_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Wait for a message from one of `sources`, and return it."""
        return self._request_message_from(LISTEN_FROM, sources)

    def _request_message_from(self, kind: str, sources: Collection[int]) -> MessageStub | None:
        """Make a `RECEIVE_FROM` or `LISTEN_FROM` request, and return the message or None."""
        if self.program.synchronous:
            # The search gives up when it sees the reason, so it never answers this request.
            self.unsupported_reason = "chooses whose messages it takes, in rounds"
            self.await_response(PARKED)
        return _open_response(self.await_response(DeviceRequest(kind, senders=tuple(sources))))

    def await_message(self, index: int, timeout: float | None) -> MessageStub | None:
        """Wait for a message and return it, or return None if the timeout expires first."""
        if timeout is None:
            return _open_response(self.await_response(LISTEN))
        if self.program.synchronous:
            return self._await_message_for_rounds(ceil(timeout))
        return _open_response(self.await_timed_response(ticks(timeout), LISTEN_WITH_TIMEOUT))

    def _await_message_for_rounds(self, rounds: int) -> MessageStub | None:
        """Check for a message now and in each of the next `rounds` rounds; return it, or None."""
        # The counter is an attribute so that it becomes part of the fingerprint.
        self.rounds_left = rounds
        message = _open_response(self.await_response(RECEIVE))
        while message is None and self.rounds_left:
            self.rounds_left -= 1
            self.done(self.index)
            message = _open_response(self.await_response(RECEIVE))
        self.rounds_left = 0
        return message

    def done(self, index: int) -> None:
        """End the turn of the device, and wait for the next round."""
        self.await_response(WAIT)
        self.scheduler.time += ROUND

    def now(self) -> float:
        """Return the device's local time, which is the sum of all its waits.

        The result is a round number in a synchronous network, and a time in seconds otherwise.
        """
        caller = sys._getframe(2)  # of `Medium.now`
        if only_times_retries(caller.f_code):
            # The result only says when a wait times out, and a search can try that at any time.
            self.has_read_clock = True
            now = self.scheduler.time
        else:
            now = self.scheduler.now
        if self.program.synchronous:
            return now // ROUND + 1  # rounds are numbered from 1
        return seconds(now)

    @property
    def ids(self) -> list[int]:
        """The indices of all devices."""
        return list(range(self.program.devices))

    def neighbors(self, index: int) -> list[int]:
        """Return the devices to which device `index` has a channel."""
        if self.program.graph is not None:
            return list(self.program.graph.neighbors[index])
        return [other for other in range(self.program.devices) if other != index]

    def set_timer(self, index: int, delay: float, callback: Callable[[], Any]) -> None:
        """Run `callback` as a task of the device after `delay` rounds (sync) or seconds (async)."""
        duration = round(delay * ROUND) if self.program.synchronous else ticks(delay)
        self._start_timer(self.scheduler.time + duration, callback)

    def _start_timer(self, due_time: int, callback: Callable[[], Any]) -> None:
        """Set a timer that runs `callback` as a new task at the local time `due_time`, in ticks."""
        self._timers[callback] = self.scheduler.call_at(
            due_time, lambda: self.scheduler.spawn(callback, "timer", self.main_task.owner)
        )

    def cancel_timer(self, callback: Callable[[], Any]) -> None:
        """Cancel the timer that was last set for `callback`."""
        timer = self._timers.pop(callback, None)
        alarms = self.scheduler.alarms
        alarms[:] = [alarm for alarm in alarms if alarm.timer is not timer]

    @property
    def in_rounds(self) -> bool:
        """Whether the network is synchronous."""
        return self.program.synchronous

    def log(self, index: int, text: str, name: str = "") -> None:
        """Record a line that the device prints."""
        self.record_output("log", make_log_line(text, name))

    def log_value(self, index: int, value: object, name: str = "") -> None:
        """Record a value that the device prints."""
        self.record_output("log", make_value_line(value, name))

    def ask(self, index: int) -> None:
        """Record that the device has work to do in the critical section."""
        self.record_output("ask")

    def note(self, index: int, kind: str, subject: Any) -> None:
        """Record that an operation of the device, such as a read, begins or ends."""
        self.record_output(kind, as_hashable_subject(subject))

    def report_call(self, name: str, value: Any) -> None:
        """Record a call between the device and its application."""
        self.record_output(CALL, as_hashable_subject((name, value)))

    def device_at(self, index: int) -> Device | None:
        """Return the isolated device if `index` is its index. No other device exists here.

        For any other index, the result is None.
        """
        return self.device if index == self.index else None

    def todo(self, text: str, file: str, line: int) -> None:
        """Record that the device reached a part of the exercise that is not implemented yet."""
        self.program.reached_todos[text] = None  # the dictionary serves as an ordered set
        self.record_output("todo", (text, file, line))

    def is_byzantine(self) -> bool:
        """Return whether the device is Byzantine."""
        return self.byzantine_behavior is not None

    def draw(self, count: int) -> int:
        """Draw an integer below `count` for a `WorkerDevice`, within the bounds of the search.

        A worker makes two kinds of draws, which are recognized by their `count`: `HAS_WORK_CHOICES`
        for whether it has work, and `WORK_LENGTH_CHOICES` for how long the work takes.
        """
        if count == WORK_LENGTH_CHOICES and not self.program.synchronous:
            return 0  # the schedule can already make the work take any length of time
        if count != HAS_WORK_CHOICES:
            return self.decide(count)
        bounds = self.program.bounds
        outcome = bounds.draw_work(self.work_count, self.decide)
        has_work = outcome == 1  # the answer is 1 for yes, and 0 for no
        # Without a limit on work, counting it would only make equal states differ.
        if has_work and bounds.work is not None:
            self.work_count += 1
        return outcome

    def decide(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1, chosen by the search.

        If there are more outcomes than its bounds allow, it tries the first few and the last one.
        """
        max_outcomes = self.program.bounds.most
        tried = min(count, max_outcomes)
        request = DeviceRequest(DRAW, tried_outcomes=tried, possible_outcomes=count)
        choice: int = self.await_response(request)
        return representative_draw(choice, count, max_outcomes)

    def enter(self, index: int) -> None:
        """Record that the device enters the critical section."""
        self.record_output("enter")
        self.in_critical_section = True

    def leave(self, index: int) -> None:
        """Record that the device leaves the critical section."""
        if self.in_critical_section and not self._is_stopped:
            self.in_critical_section = False
            self.record_output("leave")

    # -- the state of the device

    def next_incarnation(self) -> IncarnationStart | None:
        """Return what the device would keep if it restarted now, or None if it cannot restart."""
        device = self.device
        if not self._may_restart or device is None or self.main_request is ENDED:
            return None
        try:
            stable = {name: deepcopy(getattr(device, name)) for name in stable_attributes(device)}
        except Exception:  # copying runs the student's code, which may raise anything
            self.unsupported_reason = "has a stable attribute that cannot be saved across a crash"
            return None
        # Counters that nobody can observe are reset, so that more incarnations are equal.
        sent_count = self.sent_count if self.program.numbers_messages else 0
        time = self.scheduler.time if self.program.abstraction.reads_clock else 0
        return IncarnationStart(stable, self.work_count, sent_count, time)

    def fingerprint(self) -> Fingerprint:
        """Return a value that is equal only for states of the device that have the same future.

        Raises `NotComparable` if part of the state cannot be inspected.
        """
        has_ended = self.main_request is ENDED
        if has_ended:
            if self.program.keeps_final_state:
                return (ENDED.kind, *fingerprint(self.device, ()))
            return (ENDED.kind,)
        emulator_state = self._emulator_state()
        frames = self._frames_of(self.main_task, IsolatedDevice._run_device.__code__)
        if not self.is_multitasking:
            return fingerprint(self.device, frames, *emulator_state)
        threads = [task for task in self.requests if task is not self.main_task]
        for task in threads:
            frames += self._frames_of(task, _TASK_BASE_CODE)
        # The encoder notices when an object occurs twice. Copying each request into a new list
        # hides whether two equal requests are the same object.
        requests = [list(request) for request in self.requests.values()]
        now = self.scheduler.time
        timers = [
            (max(0, alarm.due_time - now), alarm.timer.resume) for alarm in self.scheduler.alarms
        ]
        # A thread that has not begun has no frames to show its function and its arguments.
        unstarted = [thread_of(task) for task in threads if not task.started]
        multitasking_state = (threads, requests, timers, unstarted)
        return fingerprint(self.device, frames, *emulator_state, *multitasking_state)

    def _emulator_state(self) -> tuple[Any, ...]:
        """Return the part of the device's state that this emulator holds, for the fingerprint.

        The tuple is only compared, and never unpacked. While nothing depends on a counter or a
        time, a constant takes its place, so that more states are equal.
        """
        reads_clock = self.program.abstraction.reads_clock
        wait_durations = None
        if reads_clock or self._may_fire_timer:
            wait_durations = tuple(self._wait_durations.get(task) for task in self.requests)
        return (
            *self.main_request,
            self.work_count,
            self.timeout_count,
            bool(self.scheduler.alarms),
            self.sent_count if self.program.numbers_messages else 0,
            self.scheduler.time if reads_clock else 0,
            wait_durations,
            self.in_critical_section,
            self.rounds_left,
            self.byzantine_behavior,
            self._pending_restart,
        )

    def _frames_of(self, task: Task, base: CodeType) -> list[FrameType]:
        """Return the program's frames in a suspended task, above the frame that runs `base`.

        A task that has ended, or has not begun, contributes none.
        """
        coroutine = task.coroutine
        if coroutine is None:
            return []
        return program_frames(coroutine.frames(), base)

    @property
    def is_multitasking(self) -> bool:
        """Whether the device has several tasks, or a timer that may start another one."""
        return len(self.requests) > 1 or self._may_fire_timer

    @property
    def _may_fire_timer(self) -> bool:
        """Whether a timer is set, and the search still allows it to expire."""
        return bool(self.scheduler.alarms) and self.timeout_count != self.program.max_timeouts

    @cached_property
    def source_line(self) -> SourceLocation | None:
        """The line of the student's code at which the device is suspended, or None.

        The value is cached, so read it only if the device will not be resumed.
        """
        coroutine = self.main_task.coroutine
        if coroutine is None:
            return None
        return location_of_frames(coroutine.frames())


class LazyInbox:
    """Iterator over the arrived messages; the search chooses each one when the loop asks for it.

    Receiving all messages at once has an outcome for every order of the messages. This avoids most
    of them: the unhandled messages are not part of the device's state, so more states are equal.
    """

    def __init__(self, isolated: IsolatedDevice) -> None:
        self._isolated = isolated
        self._request = RECEIVE_FIRST

    def __iter__(self) -> LazyInbox:
        return self

    def __next__(self) -> MessageStub:
        """Return the next message that the search delivers, or end the loop if it delivers none.

        The device's `in_lazy_loop` is true for as long as the loop goes on.
        """
        envelope = self._isolated.await_response(self._request)
        self._request = RECEIVE_NEXT
        has_message = _is_envelope(envelope)
        self._isolated.in_lazy_loop = has_message
        if not has_message:
            raise StopIteration
        return open_envelope(envelope)


def _is_envelope(response: Any) -> bool:
    """Return whether a response is an envelope, rather than a list of them, a draw or None."""
    return isinstance(response, tuple)


def _open_response(response: Any) -> MessageStub | None:
    """Return the message in a response, or None if the response is not an envelope."""
    return open_envelope(response) if _is_envelope(response) else None


# What matters about these objects is in `IsolatedDevice._emulator_state` already.
ignore_content_of(IsolatedDevice, IsolatedScheduler, BoundedDecisions, LazyInbox)
