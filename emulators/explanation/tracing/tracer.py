"""Tracer: the observer of a run whose program is instrumented. It writes their history."""

from __future__ import annotations

import ast
import sys
from collections.abc import Callable, Hashable, Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from types import CodeType, FrameType
from typing import Any

from emulators.Device import Device
from emulators.events.envelopes import RawEnvelope
from emulators.events.model import Observer, RawEvent, is_step_event
from emulators.events.snapshots import part_of, snapshot
from emulators.explanation.tracing.calls import TracedCall, add_child
from emulators.explanation.tracing.executions import (
    BATCH,
    MESSAGE,
    OUTSIDE,
    RESUME,
    START,
    TIMER,
    Cause,
    Execution,
)
from emulators.explanation.tracing.expression_hooks import TRACER
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.explanation.tracing.instrumentation import instrumented, instrumented_like
from emulators.explanation.tracing.printed_lines import is_printed_by_program
from emulators.explanation.tracing.scope_functions import SCOPE_FUNCTIONS
from emulators.explanation.tracing.threads import TracedThread, find_message_scope
from emulators.explanation.tracing.watched_values import ValueChange
from emulators.inspection.attributes import attributes_of, variables_of
from emulators.inspection.source import read_source
from emulators.kernel.coroutines import Killed
from emulators.kernel.scheduler import Task
from emulators.kernel.thread_state import thread_state
from emulators.Medium import Medium, Timer
from emulators.properties.subjects import Subject
from emulators.simulation.port import Port
from emulators.simulation.simulation import Simulation
from emulators.stand_ins.loader import ProgramCode, RewrittenProgram

MAX_EXECUTIONS = 150_000
"""Statements that are traced in one run."""
MESSAGE_STEP_KINDS = ("send", "receive", "undeliverable")
_MOST_MESSAGES = 40
_RING = Timer._ring.__code__


def is_in_receive_all(task: object) -> bool:
    """Return whether a task is suspended before `receive_all` has returned its messages."""
    if not isinstance(task, Task) or task.coroutine is None:
        return False
    return any(frame.f_code is Medium.receive_all.__code__ for frame in task.coroutine.frames())


class Tracer(TraceHistory, Observer):
    """Traces one run, which is loaded with its `program`, and given to `watch` before it begins.

    When `is_enough` says so, after an event or a task, that is the `moment`, and the run ends as
    soon as it `may_stop`. Between `sleep` and `wake`, the program runs without its hooks.
    """

    counts_ticks = False
    """Whether the program reports each statement to `begin`, even while the tracer sleeps."""

    def __init__(self, about: Iterable[Subject]) -> None:
        super().__init__(about)
        self.program = RewrittenProgram(self._compile, {TRACER: self, **SCOPE_FUNCTIONS})
        self.original_code: ProgramCode = {}
        """The code of an earlier run that this one repeats, whatever its files say by now."""
        self.is_awake = True
        self.limit = MAX_EXECUTIONS
        self.max_depth = sys.maxsize
        self.on_limit: Callable[[], None] = self._cut
        """Called after `limit` executions, or beyond `max_depth` calls. By default the run ends."""
        self.on_message_change: Callable[[Cause | None, Execution | None], None] | None = None
        """Called with the message that is now in hand, or None, and the execution that goes on."""
        self.is_enough: Callable[[TracedEvent | None], bool] = lambda happening: False
        self.may_stop: Callable[[], bool] = lambda: True
        self._is_reached = self.has_stopped = False
        self._is_settled = True
        self._looks = {
            subject.device: partial(self._look, subject.device) for subject in self.values
        }
        self._threads: dict[object, TracedThread] = {}
        self._starters: dict[object, Execution | None] = {}  # of timers and threads
        self._crashed: dict[int, Any] = {}
        self._kept: list[object] = []  # so that no other object gets their identity
        self.is_closed = False
        self._number = 0

    def _compile(self, path: Path, tree: ast.Module | None) -> CodeType:
        if path not in self.original_code:
            file = instrumented(read_source(path), str(path), tree, self.counts_ticks)
        elif (same := instrumented_like(self.original_code[path], path, tree)) is not None:
            file = same
        else:
            return self.original_code[path]
        self.functions[str(path)] = file.functions
        return file.code

    def watch(self, run: Simulation) -> None:
        """Begin to follow a run whose devices are constructed."""
        self.run = run
        kinds: dict[type[Port], type[Port]] = {}
        for port in run.ports.values():
            kind = type(port)
            port.__class__ = kinds.get(kind) or kinds.setdefault(kind, self._reporting(kind))
        run.set_timer = partial(self._set_timer, run.set_timer)  # type: ignore[method-assign]
        run.scheduler.spawn = partial(self._spawn, run.scheduler.spawn)  # type: ignore[method-assign]
        progress = run.scheduler.progress  # hooks take time: an endless loop ends at the limit
        run.scheduler.progress = lambda: progress() + self.progress  # type: ignore[method-assign]
        run.scheduler.after_step.append(self._after_task)
        run.before_close.insert(0, self._close)
        for index in self._looks:
            self._look_at_new_device(index, None)

    def _reporting(self, kind: type[Port]) -> type[Port]:
        """Return a class of ports that tells which object the program gets for each message."""

        def deliver(port: Port, envelope: RawEnvelope) -> Any:
            message = kind.deliver(port, envelope)
            if envelope[1] in self.receipts:
                cause = self.received[id(message)] = self.receipts[envelope[1]]
                cause.message = message
            return message

        return type(kind.__name__, (kind,), {"__slots__": (), "deliver": deliver})

    def _set_timer(
        self, set_timer: Callable[..., None], index: int, delay: float, callback: Any
    ) -> None:
        self._note_starter(getattr(callback, "__self__", None))
        set_timer(index, delay, callback)

    def _spawn(self, spawn: Callable[..., Task], *arguments: Any, **named: Any) -> Task:
        task = spawn(*arguments, **named)
        self._note_starter(task)
        return task

    def _note_starter(self, timer_or_task: object) -> None:
        if self.is_awake:
            self._starters[id(timer_or_task)] = self._thread().now
        else:
            self._starters.pop(id(timer_or_task), None)  # that was an earlier start

    def untraced(self, function: Callable[[Any], Any], device: Any) -> Any:
        """Call a function with a device; the program's code that it runs leaves no history."""
        with self.paused():
            return function(device)

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Context manager: the program's code that runs inside it leaves no history."""
        was_awake, self.is_awake = self.is_awake, False
        try:
            yield
        finally:
            self.is_awake = was_awake

    def sleep(self) -> None:
        """Stop tracing. A statement that has begun with hooks also ends with them."""
        self.is_awake = False

    def wake(self) -> None:
        """Go on tracing, with no assumptions about the threads that have run in the meantime."""
        if self.is_awake:
            return
        self.is_awake = True
        running = self._running_task()
        for task, thread in self._threads.items():
            if task is running or not isinstance(task, Task):  # `_after_task` has seen to the rest
                thread.lose_track()

    def discard_past(self) -> None:
        """Free the history so far, while the run goes on."""
        self.unlink_executions()
        for table in (self.executions, self.traced_events, self._kept):
            table.clear()
        for index in (self.calls, self.attributes, self.collections, self.sends, self._sent):
            index.clear()
        self._starters.clear()
        self._threads = {
            task: thread
            for task, thread in self._threads.items()
            if not isinstance(task, Task) or task.alive
        }
        unhandled = {cause for thread in self._threads.values() for cause in thread.batch}
        self.received = {key: cause for key, cause in self.received.items() if cause in unhandled}
        self.receipts = {key: cause for key, cause in self.receipts.items() if cause in unhandled}

    # -- hooks of the program

    def enter(
        self, file: str, number: int, outer: TracedCall | None, *arguments: Any
    ) -> TracedCall:
        """Begin a call of a function of a file."""
        function, thread = self.functions[file][number], self._thread()
        call, top = TracedCall(self, function, thread, outer), thread.top
        if top is not None and top.now is not None:
            call.caller = top.now
            call.depth = top.depth + 1
            add_child(top.now, call)
            if call.depth > self.max_depth:
                self.on_limit()
        if look := self._looks.get(thread.cause.device):
            call.look = look
            if top is None or top.now is None or top.now.statement.may_write:
                look(call.caller)
        call.arguments = arguments
        for argument in arguments:
            if id(argument) in self.received:
                call.handles(self.received[id(argument)])
        call.owner = thread.cause.device
        if call.owner is None and arguments and issubclass(type(arguments[0]), Device):
            call.owner = attributes_of(arguments[0]).get("_id")
        self.calls.setdefault(function.name, []).append(call)
        return call

    def apply(self, body: Callable[..., Any], *entry: Any) -> Any:
        """Make a call of a lambda."""
        call = self.enter(*entry)
        try:
            return body(*call.arguments, call)
        finally:
            call.leave()

    def _cut(self) -> None:
        """End the run, because it has executed `limit` statements."""
        if not self.is_cut and self.run is not None:
            self._close()
            self.run.scheduler.stop("interrupted")
        self.is_cut = True
        raise Killed

    # -- threads and their causes

    def _thread(self) -> TracedThread:
        """Return the thread that is running: a task, a device outside its tasks, or a check."""
        scheduler = thread_state.active[0]
        owner = None if scheduler is None or self.is_closed else scheduler.current_owner()
        key = owner and (scheduler.current_task() or (owner, owner.device))
        thread = self._threads.get(key)
        if thread is None:
            thread = self._threads[key] = TracedThread(self._first_cause(scheduler, owner))
        elif not thread.cause.number:
            self.resume(thread)
        return thread

    def _running_task(self) -> Task | None:
        return None if self.run is None else self.run.scheduler.current_task()

    def resume(self, thread: TracedThread) -> Cause:
        """Give a thread that goes on after a wait its new cause."""
        time = self.run.scheduler.now if self.run else 0
        thread.cause = self._cause(RESUME, thread.cause.device, time)
        return thread.cause

    def join(self, thread: TracedThread) -> Cause:
        """Let all messages that a thread has just received be its cause."""
        thread.current_message = thread.scope = None
        if len(thread.batch) > 1:
            thread.cause = self._cause(BATCH, thread.cause.device, thread.cause.time)
            thread.cause.batch = thread.batch
        return thread.cause

    def _first_cause(self, scheduler: Any, owner: Port | None) -> Cause:
        if owner is None:
            return Cause(OUTSIDE, None, sys.maxsize, 0, 0, 0)
        task = scheduler.current_task()
        if task is None or task is owner.main_task:
            return self._cause(START, owner.index, scheduler.now)
        frame: FrameType | None = sys._getframe()
        while frame is not None and frame.f_code is not _RING:
            frame = frame.f_back
        cause = self._cause(TIMER if frame else RESUME, owner.index, scheduler.now)
        cause.origin = self._starters.get(id(frame.f_locals["self"] if frame else task))
        return cause

    def _cause(self, kind: str, device: int | None, time: int) -> Cause:
        self._number += 1
        step = self.steps + (kind not in (MESSAGE, BATCH))
        return Cause(kind, device, self._number, step, step, time)

    def _after_task(self, task: object) -> None:
        """Note that a task waits, so that what it does next has another cause."""
        if self.run is None:  # detached, but still among the scheduler's callbacks
            return
        scheduler, thread = self.run.scheduler, self._threads.get(task) if task else None
        self._last_wait = self._last_wait if self.is_cut else len(self.executions)
        self._is_settled = not (scheduler.interrupted and task in scheduler.ready)  # or is stepped
        if not self.is_awake:
            self._lose_track_of(task)
        elif thread is not None and self._is_settled:
            device = thread.cause.device
            if device in self._looks:
                self._look(device, thread.now, thread)
            if not (thread.batch and is_in_receive_all(task)):  # as when its device is paused
                thread.wait()
            thread.is_lost = False
        self._check(None)

    def _lose_track_of(self, task: object) -> None:
        """Note that a task has run while the tracer slept."""
        if not isinstance(task, Task):
            return
        if task in self._threads:
            self._threads[task].lose_track()
            if not task.alive:
                del self._threads[task]
        elif task.alive and task.owner is not None:
            # Without a thread, whatever it does first when traced would look like its start.
            thread = self._threads[task] = TracedThread(Cause(RESUME, task.owner.index, 0, 0, 0, 0))
            thread.is_lost = True

    # -- events

    def on_event(self, event: RawEvent) -> None:
        """Keep an event, with the execution that has caused it."""
        kind, _, device, subject = event
        if self.is_closed:
            self._late.append(
                TracedEvent(event, self._number, self.steps, len(self.executions), None, None)
            )
            return
        self.steps += is_step_event(event)
        if not self.is_awake:
            return
        self._number += 1
        thread = self._thread()
        is_own = device is not None and thread.cause.device == device
        now = thread.now if is_own else None
        if kind == "receive" and is_own:
            self._receive(event, thread, now)
        elif kind in MESSAGE_STEP_KINDS and is_own:
            self._move_changes_to_this_send(thread.cause)
            thread.cause.step = self.steps
        elif is_own and is_step_event(event):
            thread.cause.step = self.steps
        if now is not None and kind != "receive":
            now.step = now.cause.step if now.cause is thread.cause else now.step
            now.events += (event,) * (len(now.events) < 12)
        cause = thread.cause if is_own else None
        happening = TracedEvent(
            event,
            self._number,
            self.steps,
            len(self.executions),
            self.receipts.get(subject[1]) if kind == "receive" else cause,
            now,
        )
        self._keep(happening)
        self._check(happening)

    on_call = on_event

    def on_output(self, text: str, writer: FrameType) -> None:
        """Keep what the program prints, with the execution that prints it."""
        if not self.is_awake or not is_printed_by_program(writer):
            return
        execution = self._thread().now
        if execution is not None:
            self.printed.add(text, execution)

    def _keep(self, happening: TracedEvent) -> None:
        """Add an event to the history, and to the indexes of its kind."""
        kind, time, device, subject = happening.event
        self.traced_events.append(happening)
        if kind in ("send", "undeliverable"):
            self.sends[subject[1]] = happening
            self._sent.setdefault(happening.cause, []).append(subject[1])
        elif kind == "duplicate":
            self._originals[subject[1]] = self.find_original(subject.original)
        elif kind == "crash" and self.run is not None:
            self._crashed[device] = self.run.ports[device].device
        elif kind == "restart":
            self._join_lives(device, happening.number)
            self._look_at_new_device(device, self._cause(START, device, time))

    def _receive(self, event: RawEvent, thread: TracedThread, now: Execution | None) -> None:
        """Let a message be the cause; several that one statement takes are so together."""
        _, time, device, envelope = event
        cause = self.receipts[envelope[1]] = self._cause(MESSAGE, device, time)
        cause.event, cause.taken_by = event, now
        thread.batch.append(cause)
        if now is None:  # untraced code takes it, so it is in hand only when traced code uses it
            thread.cause = cause
            thread.current_message = thread.scope = None
            return
        is_further = now.number == len(self.executions) - 1 and len(thread.batch) > 1
        if is_further and thread.batch[-2] in now.messages:
            now.cause, now.current_message = self.join(thread), None
        else:
            thread.take_up(cause, find_message_scope(cause, now))
            now.cause = now.current_message = cause
        now.step = self.steps
        now.messages = (*now.messages[-_MOST_MESSAGES:], cause)

    def _join_lives(self, index: int, restart: int) -> None:
        """Let the attributes of a restarted device go on from their writes before the crash."""
        assert self.run is not None
        old, new = self._crashed.get(index), self.run.ports[index].device
        stable = getattr(type(new), "stable", ())
        for name, value in variables_of(new).items():
            before = self.attributes.get((id(old), name))
            write, was = self.attributes.get((id(new), name)), snapshot(part_of(old, name))
            if before is not None and isinstance(stable, (list, tuple)) and name in stable:
                self.attributes[id(new), name] = before
                if changes := self.collections.get(id(part_of(old, name))):
                    self.collections[id(value)] = changes
                    self._kept.append(value)
            elif write is not None and was != snapshot(value):
                write.previous, write.old, write.restart = before, was, restart

    def _check(self, happening: TracedEvent | None) -> None:
        """Note the moment, which lasts as long as a message is handled; then stop the run."""
        if not self._is_reached and self.is_enough(happening):
            self._is_reached = True
            if happening is not None and happening.event[0] != "receive":
                self.goal_clock = len(self.executions)
        if self._is_reached and happening is None and self._is_settled and self.run is not None:
            self.goal_clock = min(self.goal_clock, len(self.executions))
            if self.may_stop():
                self.has_stopped = True
                self.run.scheduler.stop("interrupted")

    def _close(self) -> None:
        """Note where the devices wait, before their tasks are ended."""
        if self.is_closed or self.run is None:
            return
        for index, port in self.run.ports.items():
            if not port.ended:
                thread = self._threads.get(port.main_task)
                self.waiting[index] = thread.now if thread else None
        self.goal_clock = min(self.goal_clock, len(self.executions))
        self.is_closed = True

    # -- watched values

    def _look(
        self, index: int | None, execution: Execution | None, thread: TracedThread | None = None
    ) -> None:
        """Note the changes in the values of a device; `execution` has made them."""
        device = self._device(index)
        if device is None:
            return
        for watched in self.values.values():
            if watched.subject.device != index:
                continue
            if (new := watched.read(device)) != watched.value or watched.hides(execution):
                cause = execution.cause if execution else (thread or self._thread()).cause
                step = execution.step if execution else cause.step
                change = ValueChange(
                    len(self.executions), watched.value, new, cause, step, execution
                )
                if execution is None and (thread or self._thread()).is_lost:
                    change = change._replace(is_untraced=True)
                watched.changes.append(change)
                watched.value = new

    def _device(self, index: int | None) -> Device | None:
        """Return a device, if it has started and the run is not over."""
        port = None if self.run is None or self.is_closed else self.run.ports.get(index)
        return None if port is None or port.main_task is None else port.device

    def _move_changes_to_this_send(self, cause: Cause) -> None:
        """Let what has changed between two sends belong to the second, as the picture has it."""
        last = next(reversed(self.sends.values()), None) if cause.device in self._looks else None
        if last is None or last.cause is not cause:
            return
        for watched in self.values.values():
            changes, at = watched.changes, len(watched.changes)
            while at and changes[at - 1].cause is cause and changes[at - 1].clock > last.clock:
                at -= 1
                changes[at] = changes[at]._replace(step=self.steps)

    def _look_at_new_device(self, index: int | None, restart: Cause | None) -> None:
        """Note the values with which a device begins, at first or after a `restart`."""
        device = self.run.ports[index].device if self.run and index in self.run.ports else None
        for watched in self.values.values() if device is not None else ():
            if watched.subject.device == index and (new := watched.read(device)) != watched.value:
                writer = self._first_writer(device, watched.path[0])
                cause = restart or (writer.cause if writer else None)
                clock, old, watched.value = len(self.executions), watched.value, new
                change = ValueChange(
                    clock, old, new, cause, self.steps, writer, restart is not None
                )
                watched.changes.append(change)

    def _first_writer(self, device: Any, name: Hashable) -> Execution | None:
        """Return the execution by which a constructor has set an attribute."""
        writes = (self.attributes.get((id(device), f"{mark}{name}")) for mark in ("", "_"))
        return next((write.execution for write in writes if write), None)
