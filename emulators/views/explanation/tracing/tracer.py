"""The tracer: it observes a run of an instrumented program, and writes the history of that run.

The hooks in `calls` record the statements. The tracer adds what they cannot see: the events of the
run, the reason why each thread runs, and the changes of the watched values.

It is called from three sides: by the program at the start of each function (`enter_function`), by
the run for each event (`on_event`), and by the scheduler whenever a task stops (`_after_task`).
"""

from __future__ import annotations

import ast
import sys
from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path
from types import CodeType, FrameType
from typing import Any

from emulators.Device import Device
from emulators.engine.events.envelopes import SERIAL, RawEnvelope
from emulators.engine.events.model import Observer, RawEvent, is_caused_by_user, is_step_event
from emulators.engine.inspection.attributes import attributes_of
from emulators.engine.inspection.source import read_source
from emulators.engine.kernel.coroutines import Killed
from emulators.engine.kernel.scheduler import Task
from emulators.engine.kernel.thread_state import thread_state
from emulators.engine.simulation.faults.step_completion import is_in_receive_all
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.stand_ins.loader import ProgramCode, RewrittenProgram, compile_program_file
from emulators.execution.properties.subjects import Subject
from emulators.views.explanation.tracing.calls import TracedCall
from emulators.views.explanation.tracing.engine_hooks import (
    find_firing_timer,
    intercept_deliveries,
    intercept_starts,
)
from emulators.views.explanation.tracing.executions import (
    BATCH,
    MAX_RECORDED,
    MESSAGE,
    OUTSIDE,
    RESUME,
    START,
    TIMER,
    Cause,
    Execution,
)
from emulators.views.explanation.tracing.expression_hooks import TRACER_VARIABLE
from emulators.views.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.views.explanation.tracing.instrumentation import instrument, instrument_original
from emulators.views.explanation.tracing.printed_lines import is_printed_by_program
from emulators.views.explanation.tracing.scope_functions import SCOPE_FUNCTIONS
from emulators.views.explanation.tracing.threads import (
    TracedThread,
    find_message_scope,
    make_placeholder_cause,
)
from emulators.views.explanation.tracing.watched_values import ValueChange

MAX_EXECUTIONS = 150_000
"""How many statements are traced in one run."""
MESSAGE_STEP_KINDS = ("send", "receive", "undeliverable")
"""The kinds of events in which a device sends or receives a message. Each begins a step."""
_MAX_EVENTS_PER_EXECUTION = 12


class Tracer(TraceHistory, Observer):
    """Traces one run.

    Load the run with the tracer's `program`, add the tracer to its observers, and call `watch`
    before the run begins. Between `sleep` and `wake`, the program runs without its hooks.
    """

    counts_ticks = False
    """Whether the program reports each statement to `count_statement`, even during sleep."""

    def __init__(self, about: Iterable[Subject]) -> None:
        super().__init__(about)
        self.program = RewrittenProgram(self._compile, {TRACER_VARIABLE: self, **SCOPE_FUNCTIONS})
        self.original_code: ProgramCode = {}
        """The code of an earlier run that this one repeats, even if its files have changed."""
        self.is_awake = True
        self.on_message_change: Callable[[Cause | None, Execution | None], None] | None = None
        """Called with a thread's new current message or None, and with the running execution."""

        # When to end the run.
        self.limit = MAX_EXECUTIONS
        self.max_depth = sys.maxsize
        self.on_limit: Callable[[], None] = self._cut_run
        """Called after `limit` executions, or beyond `max_depth` nested calls."""
        self.is_at_goal: Callable[[TracedEvent | None], bool] = lambda event: False
        """Asked after each event, and with None after each task, until it sets the `goal_clock`."""
        self.may_stop: Callable[[], bool] = lambda: True
        """Asked after each task from the goal on. The run is stopped once it returns True."""
        self.has_stopped = False
        """Whether the tracer has stopped the run after its goal."""
        self.is_closed = False
        """Whether the run is over. Checks may still call functions of the program."""
        self._has_reached_goal = False
        self._is_task_interrupted = False

        self._last_number = 0  # of an event or a cause
        self._threads: dict[object, TracedThread] = {}
        self._origins: dict[int, Execution | None] = {}  # what started each timer and task, by `id`
        self._crashed_devices: dict[int, Any] = {}
        self._value_checks = {
            subject.device: partial(self._check_values, subject.device) for subject in self.values
        }

    # -- attaching to a run

    def _compile(self, path: Path, tree: ast.Module | None) -> CodeType:
        """Return the code of a program file with hooks. A `tree` replaces the file's own syntax."""
        if path in self.original_code:
            file = instrument_original(self.original_code[path], path, tree)
            if file is None:  # the source is gone, so this file runs untraced
                return self.original_code[path]
        else:
            source = read_source(path)
            compile_program_file(path, tree)  # A syntax error must arise as in an untraced run.
            file = instrument(source, str(path), tree, counts_ticks=self.counts_ticks)
        self.functions[str(path)] = file.functions
        return file.code

    def watch(self, run: Simulation) -> None:
        """Begin to follow a run. Its devices must be constructed, but not yet started."""
        self.run = run
        intercept_deliveries(run, self._record_delivery)
        intercept_starts(run, self._record_origin)

        # Hooks are slow, so statements must count as progress for the watchdog. An endless loop
        # ends at the tracer's own limit.
        scheduler = run.scheduler
        get_progress = scheduler.progress
        scheduler.progress = lambda: get_progress() + self.progress  # type: ignore[method-assign]

        scheduler.after_step.append(self._after_task)
        run.before_close.insert(0, self._close)
        for index in self._value_checks:
            self._record_initial_values(index, restart=None)

    def _record_delivery(self, envelope: RawEnvelope, message: object) -> None:
        """Link the message object that the program gets to its receipt, if that was traced."""
        receipt = self.receipts.get(envelope[SERIAL])
        if receipt is not None:
            receipt.message = message
            self.receipts_by_object[id(message)] = receipt

    def _record_origin(self, timer_or_task: object) -> None:
        """Record that the current execution has started a timer or a task."""
        if self.is_awake:
            self._origins[id(timer_or_task)] = self._get_thread().current_execution
        else:  # the origin is unknown, and that of an earlier start would be wrong
            self._origins.pop(id(timer_or_task), None)

    # -- pausing

    def paused(self) -> AbstractContextManager[None]:
        """Return a context in which code of the program runs without leaving a trace."""
        return _Pause(self)

    def sleep(self) -> None:
        """Stop tracing. A statement that has begun with hooks also ends with them."""
        self.is_awake = False

    def wake(self) -> None:
        """Resume tracing, without assumptions about the threads that have run in the meantime."""
        if self.is_awake:
            return
        self.is_awake = True
        # `_after_task` has already dealt with the tasks that are waiting.
        running_task = self._get_running_task()
        for key, thread in self._threads.items():
            if key is running_task or not isinstance(key, Task):
                thread.lose_track()

    def discard_past(self) -> None:
        """Free the history so far, but keep what is needed to trace the rest of the run."""
        self._unlink_executions()
        self.executions.clear()
        self.traced_events.clear()
        self.calls.clear()
        self.attributes.clear()
        self.collections.clear()
        self.sends.clear()
        self.causes_of_sends.clear()
        self._pinned_objects.clear()
        self._origins.clear()

        unhandled_receipts: set[Cause] = set()
        for key, thread in list(self._threads.items()):
            if isinstance(key, Task) and not key.alive:
                del self._threads[key]
            else:
                unhandled_receipts.update(thread.batch)
        self.receipts = _filter_receipts(self.receipts, unhandled_receipts)
        self.receipts_by_object = _filter_receipts(self.receipts_by_object, unhandled_receipts)

    # -- hooks of the program

    def enter_function(
        self, file: str, number: int, enclosing_call: TracedCall | None, *arguments: Any
    ) -> TracedCall:
        """Begin a call of the function with this number in a file, and return its hooks.

        `enclosing_call` is the call in which the function was defined. This is a hot path.
        """
        function = self.functions[file][number]
        thread = self._get_thread()
        call = TracedCall(self, function, thread, enclosing_call)
        caller = thread.current_execution
        if caller is not None:
            call.caller = caller
            call.depth = caller.call.depth + 1
            caller.add_child(call)
            if call.depth > self.max_depth:
                self.on_limit()

        check_values = self._value_checks.get(thread.cause.device)
        if check_values is not None:
            call.check_watched_values = check_values
            # What has changed so far must not be blamed on the function's first statement.
            if caller is None or caller.statement.may_write:
                check_values(caller)

        call.arguments = arguments
        for argument in arguments:
            if id(argument) in self.receipts_by_object:
                call.touch_message(self.receipts_by_object[id(argument)])

        call.owner = thread.cause.device
        if call.owner is None and arguments and issubclass(type(arguments[0]), Device):
            call.owner = attributes_of(arguments[0]).get("_id")  # a check calls a device's method
        self.calls.setdefault(function.name, []).append(call)
        return call

    def call_lambda(
        self,
        body: Callable[..., Any],
        file: str,
        number: int,
        enclosing_call: TracedCall | None,
        *arguments: Any,
    ) -> Any:
        """Trace a call of a lambda, which cannot contain the statements that enter and leave it.

        `body` is the instrumented lambda. It takes its hooks as an additional last argument.
        """
        call = self.enter_function(file, number, enclosing_call, *arguments)
        try:
            return body(*arguments, call)
        finally:
            call.leave_function()

    # -- threads and their causes

    def _get_thread(self) -> TracedThread:
        """Return the running thread with an up-to-date cause. It is created on first use."""
        scheduler, _, _ = thread_state.active
        port = None
        if scheduler is not None and not self.is_closed:
            port = scheduler.current_owner()

        # Each task is a thread. So is a device outside its tasks, and so are all checks together.
        key = None
        if port is not None:
            key = scheduler.current_task()
            if key is None:
                key = (port, port.device)

        thread = self._threads.get(key)
        if thread is None:
            thread = TracedThread(self._make_first_cause(scheduler, port))
            self._threads[key] = thread
        elif thread.cause.number == 0:  # it has been waiting
            self.resume_thread(thread)
        return thread

    def _make_first_cause(self, scheduler: Any, port: Port | None) -> Cause:
        """Return why a new thread runs. `port` belongs to its device, and is None for a check."""
        if port is None:
            return Cause(OUTSIDE, device=None, number=sys.maxsize, step=0, first_step=0, time=0)

        task = scheduler.current_task()
        if task is None or task is port.main_task:
            return self._make_cause(START, port.index, scheduler.now)

        timer = find_firing_timer()
        if timer is None:
            cause = self._make_cause(RESUME, port.index, scheduler.now)
            cause.origin = self._origins.get(id(task))
        else:
            cause = self._make_cause(TIMER, port.index, scheduler.now)
            cause.origin = self._origins.get(id(timer))
        return cause

    def _get_running_task(self) -> Task | None:
        return None if self.run is None else self.run.scheduler.current_task()

    def resume_thread(self, thread: TracedThread) -> Cause:
        """Give a thread that continues after a wait a new cause, and return that cause."""
        time = self.run.scheduler.now if self.run else 0
        thread.cause = self._make_cause(RESUME, thread.cause.device, time)
        return thread.cause

    def merge_batch(self, thread: TracedThread) -> Cause:
        """Make all messages that a thread has just received its cause, and return that cause."""
        thread.clear_current_message()
        if len(thread.batch) > 1:
            thread.cause = self._make_cause(BATCH, thread.cause.device, thread.cause.time)
            thread.cause.batch = thread.batch
        return thread.cause

    def _make_cause(self, kind: str, device: int | None, time: int) -> Cause:
        self._last_number += 1
        # A receipt has begun a step already. Anything else leads up to the next step.
        step = self.steps if kind in (MESSAGE, BATCH) else self.steps + 1
        return Cause(kind, device, self._last_number, step=step, first_step=step, time=time)

    # -- the end of a task's turn

    def _after_task(self, task: object) -> None:
        """Record that a task has stopped running. The scheduler calls this after each step."""
        if self.run is None:  # detached, but still among the scheduler's callbacks
            return

        # A task that is interrupted, as when the user steps, is not waiting for anything.
        scheduler = self.run.scheduler
        self._is_task_interrupted = scheduler.interrupted and task in scheduler.ready
        if not self.is_awake:
            self._lose_track_of(task)
        elif task is not None and task in self._threads and not self._is_task_interrupted:
            self._record_wait(task)
        self._check_goal(None)

    def _record_wait(self, task: object) -> None:
        """Record that a traced task waits, so that what it does next has another cause."""
        thread = self._threads[task]
        device = thread.cause.device
        if device in self._value_checks:
            self._check_values(device, thread.current_execution, thread)
        # A device can be paused inside `receive_all`. It has yet to handle those messages.
        is_batch_incomplete = bool(thread.batch) and is_in_receive_all(task)
        if not is_batch_incomplete:
            thread.begin_wait()
        thread.may_be_in_untraced_statement = False

    def _lose_track_of(self, task: object) -> None:
        """Record that a task has run while the tracer slept."""
        if not isinstance(task, Task):
            return
        if task in self._threads:
            self._threads[task].lose_track()
            if not task.alive:
                del self._threads[task]
        elif task.alive and task.owner is not None:
            # Without a thread, whatever it does first when traced would look like its start.
            thread = TracedThread(make_placeholder_cause(task.owner.index))
            thread.may_be_in_untraced_statement = True
            self._threads[task] = thread

    # -- events

    def on_event(self, event: RawEvent) -> None:
        """Record an event of the run, with the execution that has produced it."""
        if self.is_closed:
            self._events_after_run.append(self._make_traced_event(event))
            return
        if is_step_event(event):
            self.steps += 1
        if not self.is_awake:
            return

        kind, _, device, subject = event
        self._last_number += 1
        thread = self._get_thread()
        cause = None
        execution = None
        # The running thread need not have produced the event. It may be a fault, for example.
        if device is not None and device == thread.cause.device:
            execution = thread.current_execution
            if kind == "receive":
                self._record_receipt(event, thread)
            else:
                self._record_action(event, thread)
            cause = thread.cause
        if kind == "receive":
            cause = self.receipts.get(subject[SERIAL])

        traced_event = self._make_traced_event(event, cause, execution)
        self._store_event(traced_event)
        self._check_goal(traced_event)

    on_call = on_event

    def _record_receipt(self, event: RawEvent, thread: TracedThread) -> None:
        """Make a received message the cause of what its thread does next."""
        _, time, device, envelope = event
        execution = thread.current_execution
        receipt = self._make_cause(MESSAGE, device, time)
        receipt.event = event
        receipt.taken_by = execution
        self.receipts[envelope[SERIAL]] = receipt
        thread.batch.append(receipt)

        if execution is None:  # the message becomes current only when traced code uses it
            thread.cause = receipt
            thread.clear_current_message()
            return

        # If one statement takes several messages in a row, they are its cause together.
        is_latest_execution = execution.number == len(self.executions) - 1
        has_previous_message = len(thread.batch) > 1 and thread.batch[-2] in execution.messages
        if is_latest_execution and has_previous_message:
            execution.cause = self.merge_batch(thread)
            execution.current_message = None
        else:
            thread.begin_message(receipt, find_message_scope(receipt, execution))
            execution.cause = receipt
            execution.current_message = receipt
        execution.step = self.steps
        execution.messages = (*execution.messages[-MAX_RECORDED:], receipt)

    def _record_action(self, event: RawEvent, thread: TracedThread) -> None:
        """Attach an event, such as a send, to the cause and the execution that have produced it."""
        kind, _, _, _ = event
        cause = thread.cause
        if kind in MESSAGE_STEP_KINDS:
            self._move_changes_to_this_send(cause)
        if is_step_event(event):
            cause.step = self.steps

        execution = thread.current_execution
        if execution is None:
            return
        if execution.cause is cause:
            execution.step = cause.step
        if len(execution.events) < _MAX_EVENTS_PER_EXECUTION:
            execution.events += (event,)

    def _move_changes_to_this_send(self, cause: Cause) -> None:
        """Assign the changes between two sends for one cause to the step of the second send.

        That is the step at which the stepping views first show them.
        """
        if cause.device not in self._value_checks or not self.sends:
            return
        previous_send = next(reversed(self.sends.values()))
        if previous_send.cause is cause:
            for watched in self.values.values():
                watched.move_recent_changes(cause, since=previous_send.clock, step=self.steps)

    def _make_traced_event(
        self, event: RawEvent, cause: Cause | None = None, execution: Execution | None = None
    ) -> TracedEvent:
        clock = len(self.executions)
        by_user = is_caused_by_user(event, self.run is not None and self.run.is_user_acting)
        return TracedEvent(event, self._last_number, self.steps, clock, cause, execution, by_user)

    def _store_event(self, traced_event: TracedEvent) -> None:
        kind, time, device, subject = traced_event.event
        self.traced_events.append(traced_event)
        if kind in ("send", "undeliverable"):
            self.sends[subject[SERIAL]] = traced_event
            self.causes_of_sends.add(traced_event.cause)
        elif kind == "duplicate":
            self._original_serials[subject[SERIAL]] = self.find_original(subject.original)
        elif kind == "crash" and self.run is not None:
            self._crashed_devices[device] = self.run.ports[device].device
        elif kind == "restart":
            assert self.run is not None
            old_device = self._crashed_devices.get(device)
            new_device = self.run.ports[device].device
            self._link_writes_across_restart(old_device, new_device, traced_event.number)
            self._record_initial_values(device, restart=self._make_cause(START, device, time))

    def on_output(self, text: str, writer: FrameType) -> None:
        """Record what the program prints. `writer` is the frame that writes to the stream."""
        if not self.is_awake or not is_printed_by_program(writer):
            return
        execution = self._get_thread().current_execution
        if execution is not None:
            self.printed.add(text, execution)

    # -- ending the run

    def _check_goal(self, event: TracedEvent | None) -> None:
        """Record when the run reaches its goal, and stop the run as soon as possible after that.

        This is called after each event, and with None after each task.
        """
        if not self._has_reached_goal and self.is_at_goal(event):
            self._has_reached_goal = True
            # The goal includes the handling of a received message, up to the end of the task.
            if event is not None and event.kind != "receive":
                self.goal_clock = len(self.executions)

        is_between_tasks = event is None and not self._is_task_interrupted
        if self._has_reached_goal and is_between_tasks and self.run is not None:
            self.goal_clock = min(self.goal_clock, len(self.executions))
            if self.may_stop():
                self.has_stopped = True
                self.run.scheduler.stop("interrupted")

    def _cut_run(self) -> None:
        """End the run in the middle of a statement, because it is too long. Raises `Killed`."""
        if not self.is_cut and self.run is not None:
            self._close()
            self.run.scheduler.stop("interrupted")
        self.is_cut = True
        raise Killed

    def _close(self) -> None:
        """Record where each device waits at the end of the run, before its tasks are ended."""
        if self.is_closed or self.run is None:
            return
        for index, port in self.run.ports.items():
            if not port.ended:
                thread = self._threads.get(port.main_task)
                self.waiting[index] = thread.current_execution if thread else None
        self.goal_clock = min(self.goal_clock, len(self.executions))
        self.is_closed = True

    # -- watched values

    def _get_live_device(self, index: int | None) -> Device | None:
        """Return the device with an index, or None if it has not started or the run is over."""
        if self.run is None or self.is_closed:
            return None
        port = self.run.ports.get(index)
        if port is None or port.main_task is None:
            return None
        device: Device = port.device
        return device

    def _check_values(
        self, index: int | None, execution: Execution | None, thread: TracedThread | None = None
    ) -> None:
        """Record the changes in the watched values of a device, and attribute them to `execution`.

        Without an execution they are attributed to `thread`, or else to the running thread.
        """
        device = self._get_live_device(index)
        if device is None:
            return
        for watched in self.values.values():
            if watched.subject.device != index:
                continue
            value = watched.read(device)
            if value != watched.value or watched.may_have_hidden_change(execution):
                watched.add_change(self._make_change(watched.value, value, execution, thread))

    def _make_change(
        self, old: Any, new: Any, execution: Execution | None, thread: TracedThread | None
    ) -> ValueChange:
        """Return the record of a watched value's change from `old` to `new`.

        The change is attributed to `execution`. Without an execution it is attributed to `thread`,
        which defaults to the running thread.
        """
        clock = len(self.executions)
        if execution is not None:
            return ValueChange(clock, old, new, execution.cause, execution.step, execution)
        if thread is None:
            thread = self._get_thread()
        is_untraced = thread.may_be_in_untraced_statement
        return ValueChange(
            clock, old, new, thread.cause, thread.cause.step, is_untraced=is_untraced
        )


def _filter_receipts(receipts: dict[int, Cause], causes: set[Cause]) -> dict[int, Cause]:
    return {key: receipt for key, receipt in receipts.items() if receipt in causes}


class _Pause:
    """A class, because it is entered for each event, and `contextmanager` is much slower."""

    __slots__ = ("_tracer", "_was_awake")

    def __init__(self, tracer: Tracer) -> None:
        self._tracer = tracer

    def __enter__(self) -> None:
        self._was_awake = self._tracer.is_awake
        self._tracer.is_awake = False

    def __exit__(self, *error: object) -> None:
        self._tracer.is_awake = self._was_awake
