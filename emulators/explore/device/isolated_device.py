"""A device that runs alone, suspended at each request, with the search in the place of the network.

Each look for a message, wait or random draw is a request; what the device does between two of them
are its outputs.

The same responses in the same order always lead to the same state. So a device that is gone can be
had again: a new one gets the responses of the past.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Iterable, Sequence
from copy import deepcopy
from functools import cached_property
from math import ceil
from types import CodeType, FrameType
from typing import Any, NamedTuple

from emulators.base import errors
from emulators.base.blame import (
    FrameworkFault,
    calls_program,
    framework_failure,
    is_framework_fault,
)
from emulators.base.errors import StudentError, describe
from emulators.base.source_locations import SourceLocation, location_of_frames
from emulators.Device import Device, explain_missing_init
from emulators.EmulatorStub import EmulatorStub, set_active_emulator
from emulators.events.copies import copy_message_fields
from emulators.events.envelopes import open_envelope
from emulators.events.log_files import make_log_line
from emulators.events.model import CALL
from emulators.explore.device.batch_medium import LazyInbox
from emulators.explore.device.code_analysis import analysis_of
from emulators.explore.device.fingerprint import (
    Fingerprint,
    fingerprint,
    ignore_content_of,
    program_frames,
)
from emulators.explore.device.incarnations import RESTART_POINT, IncarnationStart
from emulators.explore.device.isolated_scheduler import IsolatedScheduler
from emulators.explore.device.message_table import SentMessage
from emulators.explore.device.program_model import ProgramModel
from emulators.explore.device.requests import (
    BEGIN,
    ENDED,
    LISTEN,
    LISTEN_FROM,
    LISTEN_WITH_TIMEOUT,
    PARKED,
    RECEIVE,
    RECEIVE_ALL,
    RECEIVE_FROM,
    SWITCH,
    WAIT,
    DeviceRequest,
    is_blocking,
)
from emulators.explore.device.value_stack import is_stack_readable
from emulators.explore.monitors.device_snapshots import SnapshotReporter
from emulators.explore.transition import BoundedDecisions, DeviceOutput, ScheduleStep
from emulators.kernel.coroutines import Killed
from emulators.kernel.scheduler import (
    Scheduler,
    Task,
    TimerHandle,
    activate_scheduler,
    set_active_scheduler,
)
from emulators.kernel.time_units import ROUND, seconds, ticks
from emulators.MessageStub import MessageStub
from emulators.simulation.device_lifecycle import stable_attributes
from emulators.simulation.port import check_message, run_device
from emulators.simulation.timing.untimed import (
    HAS_WORK_CHOICES,
    WORK_LENGTH_CHOICES,
    representative_draw,
)
from emulators.stand_ins.synchronization import EXPLORED_SWITCH_POINTS

_MOST_CALLS_OF_DEAD = 10
_BODY = Scheduler._body.__code__
"""Code at the bottom of each task, below that of a thread."""


class FailureOutput(NamedTuple):
    """Subject of a ``fail`` event: the problem and where it happened."""

    problem: str
    location: SourceLocation | None
    hint: str


class IsolatedDevice(EmulatorStub):
    """Emulator of a single device, which is suspended at each request until the search responds.

    With `responses` from the past it runs at once to the state that they lead to. With a
    `life` it is a device that restarts.
    """

    scheduler: IsolatedScheduler

    def __init__(
        self,
        program: ProgramModel,
        index: int,
        responses: Sequence[Any] = (),
        life: IncarnationStart | None = None,
    ) -> None:
        self.work_count = 0
        self.sent_count = 0
        self.in_critical_section = False
        self.rounds_left = 0
        self.unsupported_reason = ""
        self.has_read_clock = False
        self.in_lazy_loop = False
        self.program = program
        self.past_responses = list(responses)[::-1]
        self.index = index
        self.device: Any = None
        self.outputs: list[DeviceOutput] = []
        self.outputs_before_receive: list[DeviceOutput] = []
        self.reporter = None if program.snapshots is None else SnapshotReporter(program.snapshots)
        self.left_lazy_loop = self._has_begun = False
        self.calls_since_stop = 0
        self.scheduler = IsolatedScheduler(self)
        self.scheduler.attach()
        self._may_restart, self._beginning = program.may_restart(index), life
        if life is not None:
            _, self.work_count, self.sent_count, self.scheduler.time = life
        self.scheduler.on_task_end, self.scheduler.on_refusal = self._task_ended, self._fail
        self.medium = program.medium_class(index, self)
        lies, choices = program.byzantine.get(index), self.scheduler.choices
        self.byzantine_behavior = (
            None if lies is None else lies.create_liar(index, program.devices, choices)
        )
        self._response: Any = None
        self._timers: dict[Callable[[], Any], TimerHandle] = {}
        self.requests: dict[Task, DeviceRequest] = {}
        self._durations: dict[object, int] = {}
        self.scheduler.callback_owner = self
        self.scheduler.on_switch_point = None if program.synchronous else self._offer_switch
        self.main_task = self.scheduler.spawn(self._run_device, f"device {index}", self)
        self.scheduler.ready.clear()
        self.advance(ScheduleStep("go"), None)

    # -- calls of the search

    @property
    def all_requests(self) -> tuple[DeviceRequest, ...]:
        """The request of each task."""
        return tuple(self.requests.values()) or (ENDED,)

    @property
    def main_request(self) -> DeviceRequest:
        """The request at which the main task of the device is suspended."""
        return self.requests.get(self.main_task, ENDED)

    def advance(self, step: ScheduleStep, response: Any) -> None:
        """Answer the request of a suspended task, and run the device until its next request.

        Afterwards `outputs` are those of this step, and `outputs_before_receive` precede its message.
        """
        before = set_active_emulator(self)
        try:
            self._advance(step, response)
        finally:
            set_active_emulator(before)

    def _advance(self, step: ScheduleStep, response: Any) -> None:
        self.outputs, self.outputs_before_receive = [], []
        scheduler = self.scheduler
        before = set_active_scheduler(scheduler)
        try:
            if step.kind == "alarm":
                scheduler.fire_next_timer()
                self._start_ready_tasks()
            else:
                chosen = list(self.requests)[step.task] if self.requests else self.main_task
                self._response = response
                if step.kind == "message" and self.reporter is not None:
                    self.outputs_before_receive = self.reporter.outputs_before_event(self.device)
                self._resume(chosen)
        finally:
            set_active_scheduler(before)
        if scheduler.ready:
            self._request_turns()
        if self.reporter is not None and self._is_between_steps():
            unblocked = [task for task, asked in self.requests.items() if not is_blocking(asked)]
            self.outputs += self.reporter.outputs_after_step(unblocked)

    def _is_between_steps(self) -> bool:
        """Return whether the device is constructed, and a run would let others go on now."""
        within = ("draw", "receive") if self.program.synchronous else ("draw", SWITCH[0])
        requests = self.requests.values()
        return self.device is not None and not any(request[0] in within for request in requests)

    def _start_ready_tasks(self) -> None:
        """Run the new tasks that a timer has started; other ready tasks wait for their turn."""
        ready = self.scheduler.ready
        for task in [task for task in ready if task not in self.requests]:
            ready.remove(task)
            assert isinstance(task, Task)
            self._resume(task)

    def _resume(self, task: Task) -> None:
        self.scheduler.current = task
        self.requests[task] = PARKED
        task.resume()
        self.scheduler.current = None
        if self.reporter is not None and self._is_between_steps():
            is_blocked = is_blocking(self.requests.get(task, PARKED))
            self.outputs += self.reporter.outputs_at_wait(self.device, task, is_blocked)

    def _request_turns(self) -> None:
        """Suspend all ready tasks until the search lets each of them continue."""
        ready = self.scheduler.ready
        while ready:
            task = ready.popleft()
            if isinstance(task, Task) and task.alive and self.main_task.alive:
                self.requests[task] = BEGIN

    @calls_program
    def _run_device(self) -> None:
        """Construct the device and call its `run`: the function of its main task."""
        program = self.program
        self.device = program.device_factory(self.index, program.devices, self.medium)
        if not isinstance(self.device, Device):
            name = getattr(program.device_factory, "__name__", "it")
            raise StudentError(
                f"{name} made {self.device!r}, which is not a Device",
                "make the class extend Device, or make its __new__ return a Device",
            )
        self.device.index  # raises where __init__ of Device was not called  # noqa: B018
        self.scheduler.callback_owner = None
        if self._beginning is not None:
            for name, value in self._beginning.stable.items():
                setattr(self.device, name, deepcopy(value))
            self._beginning = None
            self.record_output("restart")
        self._has_begun = True
        self.await_response(BEGIN)
        run_device(self.device)

    def await_response(self, request: DeviceRequest) -> Any:
        """Suspend the running task until the search responds; return the response."""
        if self.calls_since_stop:
            self.calls_since_stop += 1
            if self.calls_since_stop <= _MOST_CALLS_OF_DEAD:
                raise Killed
            return self.scheduler.suspend()
        current = self.scheduler.current
        assert isinstance(current, Task)
        if self.in_lazy_loop and (request[0] not in ("next", "draw") or len(self.requests) > 1):
            self.left_lazy_loop = True
        if self.past_responses:
            response = self.past_responses.pop()
            if not self.past_responses:
                self.outputs.clear()
            return response
        self.requests[current] = request
        self.scheduler.suspend()
        return self._response

    def _offer_switch(self, task: Task, deed: str) -> None:
        """Let the search decide which thread goes on, if the constructed device has several."""
        is_running = self._has_begun and self.main_task in self.requests
        if is_running and len(self.scheduler.tasks) > 1 and deed in EXPLORED_SWITCH_POINTS:
            self.await_response(SWITCH)

    def await_timed_response(self, duration: int, request: DeviceRequest) -> Any:
        """Return the response to a request that lasts `duration` ticks, unless a message comes."""
        task = self.scheduler.current
        self._durations[task] = duration
        response = self.await_response(request)
        del self._durations[task]
        if not isinstance(response, tuple):
            self.scheduler.time += duration
        return response

    def _task_ended(self, task: Task, error: BaseException | None) -> None:
        self.requests.pop(task, None)
        if self.calls_since_stop:
            return
        if error is not None and is_framework_fault(error):
            raise FrameworkFault(framework_failure(error))
        if error is not None and not isinstance(error, errors.Refusal):  # told when it was raised
            self._fail(explain_missing_init(error))
        if task is self.main_task:
            self.requests.clear()  # nobody asks its threads and timers any more
            self.scheduler.alarms.clear()
            if error is None:
                self.device._finished = True
                self.record_output("end")

    def _fail(self, error: BaseException) -> None:
        hint = getattr(error, "hint", "")
        self.record_output(
            "fail", FailureOutput(describe(error), errors.location_of_error(error), hint)
        )

    def record_output(self, kind: str, subject: Any = None) -> None:
        """Record an event of the device, such as a send, for the search."""
        if not self.calls_since_stop and not self.past_responses:
            if self.reporter is not None and self.device is not None and kind != "todo":
                self.outputs += self.reporter.outputs_before_event(self.device)
            self.outputs.append(DeviceOutput(kind, subject))

    def stop(self) -> None:
        """Stop the device; its ``finally`` blocks run, but their outputs are lost."""
        self.calls_since_stop = 1
        before = set_active_emulator(self)
        try:
            with activate_scheduler(self.scheduler):
                self.scheduler.kill_all()
        finally:
            set_active_emulator(before)

    # -- calls of the device

    def queue(self, index: int, message: MessageStub) -> None:
        """Send a message of the device; a byzantine device may change it."""
        if self.calls_since_stop:
            self.await_response(WAIT)
        if self.byzantine_behavior is None:
            self._send(message)
            return
        check_message(message)
        private = (0, 0, 0, None, type(message), copy_message_fields(message), False, 0)
        for said in self.byzantine_behavior.sends(open_envelope(private)):
            self._send(said)

    def _send(self, message: MessageStub) -> None:
        self.sent_count += 1
        if self.past_responses:
            return
        check_message(message)
        fields = copy_message_fields(message)
        destination = fields.get("_destination")
        known = isinstance(destination, int) and self._reaches(destination)
        subject = SentMessage(destination, type(message), fields)
        if known and (life := self.next_incarnation()):
            self.outputs.append(DeviceOutput(RESTART_POINT, life))
        self.record_output("send" if known else "undeliverable", subject)

    def _reaches(self, destination: int) -> bool:
        graph = self.program.graph
        if graph is None or destination == self.index:
            return 0 <= destination < self.program.devices
        return destination in graph.neighbors[self.index]

    def dequeue(self, index: int) -> MessageStub | None:
        """Receive a message, or None; the search decides which of them."""
        return self._opened(self.await_response(RECEIVE))

    def receive_all(self) -> Iterable[MessageStub]:
        """Return all messages that have arrived, in the order that the search decides.

        Where a `for` loop goes over them, each one is a request of its own, made when the loop gets
        there.
        """
        caller = sys._getframe(2)
        lazy = self.program.abstraction.lazy_loops
        lazy = lazy and analysis_of(caller.f_code).is_result_iterated(caller.f_lasti)
        if lazy and is_stack_readable() and len(self.requests) == 1:
            return LazyInbox(self)
        return [open_envelope(envelope) for envelope in self.await_response(RECEIVE_ALL)]

    def dequeue_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Receive a message of one of these devices, or None."""
        return self._query_from(RECEIVE_FROM, sources)

    def await_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Wait for a message of one of these devices."""
        return self._query_from(LISTEN_FROM, sources)

    def _query_from(self, word: str, sources: Collection[int]) -> MessageStub | None:
        if self.program.synchronous:
            self.unsupported_reason = "chooses whose messages it takes, in rounds"
            self.await_response(PARKED)
        return self._opened(self.await_response((word, *sources)))

    def await_message(self, index: int, timeout: float | None) -> MessageStub | None:
        """Wait for a message and return it; return None only after a timeout."""
        if self.program.synchronous and timeout is not None:
            return self._await_rounds(ceil(timeout))
        if timeout is None:
            return self._opened(self.await_response(LISTEN))
        return self._opened(self.await_timed_response(ticks(timeout), LISTEN_WITH_TIMEOUT))

    def _await_rounds(self, rounds: int) -> MessageStub | None:
        """Wait up to a number of rounds for a message; return it, or None."""
        self.rounds_left = rounds
        message = self._opened(self.await_response(RECEIVE))
        while message is None and self.rounds_left:
            self.rounds_left -= 1
            self.done(self.index)
            message = self._opened(self.await_response(RECEIVE))
        self.rounds_left = 0
        return message

    def _opened(self, response: Any) -> MessageStub | None:
        return open_envelope(response) if isinstance(response, tuple) else None

    def done(self, index: int) -> None:
        """End the turn of the device, and wait for the next round."""
        self.await_response(WAIT)
        self.scheduler.time += ROUND

    def now(self) -> float:
        """Return the local time of the device: the sum of its own waits."""
        now = self.scheduler.now
        return now // ROUND + 1 if self.program.synchronous else seconds(now)

    @property
    def ids(self) -> list[int]:
        """The indices of all devices."""
        return list(range(self.program.devices))

    def neighbors(self, index: int) -> list[int]:
        """Return the devices to which there is a channel."""
        if self.program.graph is not None:
            return list(self.program.graph.neighbors[index])
        return [other for other in range(self.program.devices) if other != index]

    def set_timer(self, index: int, delay: float, callback: Callable[[], Any]) -> None:
        """Call `callback` as a task of the device when the timer ends."""
        scheduler = self.scheduler
        duration = round(delay * ROUND) if self.program.synchronous else ticks(delay)
        self._timers[callback] = scheduler.call_at(
            scheduler.time + duration, lambda: scheduler.spawn(callback, "timer", self)
        )

    def cancel_timer(self, callback: Callable[[], Any]) -> None:
        """Cancel the timer that was last set for `callback`."""
        timer, alarms = self._timers.pop(callback, None), self.scheduler.alarms
        alarms[:] = [alarm for alarm in alarms if alarm[2] is not timer]

    @property
    def in_rounds(self) -> bool:
        """Whether the search is through synchronous runs."""
        return self.program.synchronous

    def log(self, index: int, text: str, name: str = "") -> None:
        """Record a line that the device prints."""
        self.record_output("log", make_log_line(text, name))

    def ask(self, index: int) -> None:
        """Record that the device has work to do."""
        self.record_output("ask")

    def note(self, index: int, kind: str, subject: Any) -> None:
        """Record that an operation of the device, such as a read, begins or ends."""
        self.record_output(kind, subject)

    def report_call(self, name: str, value: Any) -> None:
        """Record a call between the device and its application."""
        self.record_output(CALL, (name, value))

    def device_at(self, index: int) -> Device | None:
        """Return the device, if it has this index: no other one runs here."""
        return self.device if index == self.index else None

    def todo(self, text: str, file: str, line: int) -> None:
        """Record that the device reached a part of the exercise that is not implemented yet."""
        self.program.reached_todos[text] = None
        self.record_output("todo", (text, file, line))

    def is_byzantine(self) -> bool:
        """Return whether the device is byzantine."""
        return self.byzantine_behavior is not None

    def draw(self, count: int) -> int:
        """Draw for a worker whether it has work (`count` 2), or how long the work takes (4)."""
        if count == WORK_LENGTH_CHOICES and not self.program.synchronous:
            return 0  # as long as the schedule makes it
        if count != HAS_WORK_CHOICES:
            return self.decide(count)
        drawn = self.program.bounds.draw_work(self.work_count, self.decide)
        self.work_count += drawn if self.program.bounds.work is not None else 0
        return drawn

    def decide(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1; the search tries all of them."""
        most = self.program.bounds.most
        response: int = self.await_response(("draw", min(count, most), count))
        return representative_draw(response, count, most)

    def enter(self, index: int) -> None:
        """Record that the device enters the critical section."""
        self.record_output("enter")
        self.in_critical_section = True

    def leave(self, index: int) -> None:
        """Record that the device leaves the critical section."""
        if self.in_critical_section and not self.calls_since_stop:
            self.in_critical_section = False
            self.record_output("leave")

    # -- its state

    def next_incarnation(self) -> IncarnationStart | None:
        """Return how the device would begin if it restarted now; None if it cannot restart."""
        device, program = self.device, self.program
        if not self._may_restart or device is None or self.main_request is ENDED:
            return None
        try:
            stable = {name: deepcopy(getattr(device, name)) for name in stable_attributes(device)}
        except Exception:
            self.unsupported_reason = "has a stable attribute that cannot be saved across a crash"
            return None
        sent = self.sent_count if program.numbers_messages else 0
        is_timed = program.abstraction.reads_clock
        return IncarnationStart(
            stable, self.work_count, sent, self.scheduler.time if is_timed else 0
        )

    def fingerprint(self) -> Fingerprint:
        """Return a value that is equal for equal states of the device. Raises `NotComparable`."""
        if self.main_request is ENDED:
            return (
                *ENDED,
                *(fingerprint(self.device, ()) if self.program.keeps_final_state else ()),
            )
        is_timed = self.program.abstraction.reads_clock or self.scheduler.alarms
        extras = (
            *self.main_request,
            self.work_count,
            self.sent_count if self.program.numbers_messages else 0,
            self.scheduler.time if self.program.abstraction.reads_clock else 0,
            tuple(map(self._durations.get, self.requests)) if is_timed else None,
            self.in_critical_section,
            self.rounds_left,
            self.byzantine_behavior,
            self._beginning,
        )
        frames = self._frames(self.main_task, IsolatedDevice._run_device.__code__)
        if not self.is_multitasking:
            return fingerprint(self.device, frames, *extras)
        threads = [task for task in self.requests if task is not self.main_task]
        for task in threads:
            frames += self._frames(task, _BODY)
        requests = [list(request) for request in self.requests.values()]
        return fingerprint(self.device, frames, *extras, threads, requests, self._alarms())

    def _frames(self, task: Task, base: CodeType) -> list[FrameType]:
        """Return the stack frames of a suspended task."""
        coroutine = task.coroutine
        if self.requests.get(task) is BEGIN or coroutine is None:
            return []
        return program_frames(coroutine.frames(), base)

    def _alarms(self) -> list[Any]:
        """Return the timers of the device, with the time from now until each ends."""
        scheduler = self.scheduler
        return [
            (max(0, time - scheduler.time), timer.resume) for time, _, timer in scheduler.alarms
        ]

    @property
    def is_multitasking(self) -> bool:
        """Whether the device has several tasks, or may get more by a timer."""
        return len(self.requests) > 1 or bool(self.scheduler.alarms)

    @cached_property
    def source_line(self) -> SourceLocation | None:
        """The line of the student's code at which a device stands that will not be continued."""
        coroutine = self.main_task.coroutine
        return location_of_frames(coroutine.frames()) if coroutine else None


ignore_content_of(IsolatedDevice, IsolatedScheduler, BoundedDecisions, LazyInbox)
