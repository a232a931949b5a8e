"""Scheduler: resumes one task at a time, in the order of virtual time.

Invariant: at any moment at most one task runs; it runs until it suspends itself. Ties are decided
by a serial number, never by accident. What the tasks are for is not known here.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import copy_context
from heapq import heappop, heappush, heappushpop
from typing import Any, Protocol

from emulators.base.blame import calls_program
from emulators.kernel.coroutines import (
    Coroutine,
    CoroutineBackend,
    GreenletBackend,
    Killed,
    make_same_thread_test,
)
from emulators.kernel.decisions import DecisionSource, ReplayDiverged
from emulators.kernel.drifting_clock import DriftingClock
from emulators.kernel.thread_state import thread_state
from emulators.kernel.time_units import NEVER, seconds, ticks

_new = object.__new__
_MOST_KILLS = 3
_MOST_WAITS_WHILE_ENDING = 10
_RANKS = 1 << 41
_started_coroutines: set[Coroutine | None] = set()
"""What has begun and not ended, of runs that are thrown away as well, and what swallows every exit.
Python may not collect it: that would resume it, when what it needs may be gone."""


class Resumable(Protocol):
    """Interface of the items in the scheduler's queues: tasks and timers."""

    resume: Callable[[], Any]

    @property
    def started(self) -> bool:
        """Whether another task may resume it: it has begun and not ended."""

    @property
    def is_done(self) -> bool:
        """Whether it has ended or was cancelled, so that resuming it does nothing."""


def _do_nothing() -> None:
    """Do nothing: replaces `resume` of a task or timer that has ended."""


def _insist_on_end(coroutine: Coroutine) -> None:
    """End a coroutine that swallows `Killed`: the handlers of a loaded file let it pass now."""
    before, thread_state.is_force_killing = thread_state.is_force_killing, True
    try:
        any(coroutine.kill() for _ in range(_MOST_WAITS_WHILE_ENDING))
    finally:
        thread_state.is_force_killing = before


class Task:
    """A function that runs as a coroutine, such as `run` of a device.

    `number` is unique in a run. `end_callbacks` is called when the function has returned, failed or was
    killed. `owner` belongs to whoever spawned the task; the kernel never looks at it. `waiting`
    says in words what the task waits for while only another task can resume it. `started` tells
    whether the function has begun and not ended: only then may another task resume it, because
    whoever is begun by a task lies on its stack.
    """

    __slots__ = (
        "end_callbacks",
        "coroutine",
        "started",
        "name",
        "number",
        "owner",
        "resume",
        "wait_reason",
    )

    def __init__(self, number: int, name: str, owner: Any) -> None:
        self.number = number
        self.name = name
        self.owner = owner
        self.resume: Callable[[], Any] = _do_nothing
        self.coroutine: Coroutine | None = None
        self.started = False
        self.end_callbacks: list[Callable[[], Any]] = []
        self.wait_reason = ""

    @property
    def alive(self) -> bool:
        """Whether the function has not ended yet."""
        return self.coroutine is not None

    @property
    def is_done(self) -> bool:
        """Whether the function has ended."""
        return self.coroutine is None


class TimerHandle:
    """Calls a function at a time of the virtual clock, outside every task.

    Only one that a program has set has an `owner`, and its `duration` in ticks. The timeout of a
    wait for a lock or the like has the `task` that waits.
    """

    __slots__ = ("duration", "owner", "resume", "task")
    duration: int
    owner: Any
    task: Task
    started = False

    def __init__(self, function: Callable[[], Any]) -> None:
        self.resume = function

    def cancel(self) -> None:
        """Cancel the timer: its function is not called."""
        self.resume = _do_nothing

    @property
    def is_done(self) -> bool:
        """Whether the timer was cancelled."""
        return self.resume is _do_nothing


class Scheduler:
    """The scheduler of a simulation, which runs one task at a time in virtual time.

    Tasks that are ready run first, and then the clock advances to the next task that is due. An
    emulator creates its own scheduler from its seed, so you rarely need this class. If you pass one
    as `scheduler=`, its `choices` determine the run instead.
    """

    # `on_idle` is called when no task is ready, before the clock moves; it returns True if it made
    # one ready. `on_task_end` is called for every task that ended, with its error or None. Tasks
    # that are spawned outside every task belong to `callback_owner`. All in `after_step` are called
    # with each task or timer that has run, and with None before the first. `on_refusal` is told of
    # an error that the running code is about to get, and that counts even if that code catches it.
    clock_read_duration = ticks(0.001)
    """Ticks that pass when a task reads the clock."""
    has_own_clocks = False
    """Whether the clock of an owner stands still while others run."""
    in_real_time = False
    """Whether its times are those that real processes have taken."""

    def __init__(self, choices: DecisionSource) -> None:
        self.choices = choices
        self.now = 0
        self.steps = 0
        self.input_count = 0
        """How often a task has read the clock or drawn a number."""
        self.actual_duration: Callable[[int], int] = int
        """Returns how many ticks a wait really takes; by a real clock, more than were requested."""
        self.clocks: dict[Any, DriftingClock] = {}
        """The clocks of the owners that do not have the true time."""
        self.switch_directly_timed = False
        self.switch_directly_ready = False
        self.deadline = NEVER
        self.current: Resumable | None = None
        self.callback_owner: Any = None
        self.ready: deque[Resumable] = deque()
        self.timers: list[tuple[int, int, Resumable]] = []
        self.tasks: dict[Task, None] = {}
        self.max_spare_coroutines = 0
        """How many coroutines of ended tasks are kept for new ones, until `kill_all`. To start one
        takes as long as three messages."""
        self._spare: list[tuple[Coroutine, list[Any]]] = []
        self._serial = -1
        self._firsts = 0
        self.on_idle: Callable[[], bool] | None = None
        self.on_task_end: Callable[[Task, BaseException | None], None] = lambda task, error: None
        self.on_refusal: Callable[[Exception], None] = lambda error: None
        self.hash_counters: dict[Any, int] = {}
        """By owner: how many objects have got a number as their hash."""
        self.after_step: list[Callable[[Resumable | None], None]] = []
        self.on_switch: Callable[[Any], None] | None = None
        """If set, it is called with the owner whose code runs next. It needs an `after_step`,
        without which tasks resume each other directly."""
        self.on_switch_point: Callable[[Task, str], None] | None = None
        """If set, it is called where a thread may let others run first, with what it does next."""
        self.preempted_owners: list[Any] = []
        """The owners of the tasks that stand still at such a point, in the middle of their work."""
        self.stop_reason = ""
        self.interrupted = False
        self._halt = False
        self._backend: CoroutineBackend | None = None
        self.suspend: Callable[[], Any] = _do_nothing
        self.thread_id = 0
        self.is_on_run_thread: Callable[[], bool] = bool
        """Returns whether the calling thread is the one that runs the tasks."""

    def next_serial(self) -> int:
        """Return the next serial number, which orders items that are due at the same time."""
        self._serial += 1
        return self._serial

    # -- what runs

    def attach(self, carrier: CoroutineBackend | None = None) -> None:
        """Bind the scheduler to the calling thread, the only one that may run its tasks."""
        self._backend = carrier or GreenletBackend()
        self.suspend, ident = self._backend.suspend, self._backend.ident
        self.thread_id, self.is_on_run_thread = ident(), make_same_thread_test(ident)

    def attach_to_current_greenlet(self) -> None:
        """Let the caller run the tasks, even if it is itself a task of another scheduler."""
        assert self._backend is not None, "attach() comes first"
        self._backend.move(task.coroutine for task in self.tasks if task.coroutine is not None)
        self.suspend = self._backend.suspend

    def spawn(self, function: Callable[[], Any], name: str, owner: Any = None) -> Task:
        """Return a new task for `function`, ready to run."""
        assert self._backend is not None, "attach() comes first"
        task = Task(self.next_serial(), name, owner)
        if self._spare:
            task.coroutine, job = self._spare.pop()
            job += task, function
        else:
            job = [task, function]
            task.coroutine = self._backend.spawn(lambda: self._work(job))
        task.resume = task.coroutine.resume
        self.tasks[task] = None
        self.ready.append(task)
        return task

    def _work(self, job: list[Any]) -> None:
        """Run a task; then the next that is put into `job`, as long as the coroutine is reused."""
        coroutine = job[0].coroutine
        while (
            self._body(*job) and len(self._spare) < self.max_spare_coroutines and not copy_context()
        ):
            job.clear()
            self._spare.append((coroutine, job))
            try:
                self.suspend()
            except Killed:
                return

    @calls_program
    def _body(self, task: Task, function: Callable[[], Any]) -> bool:
        """Run a task; return whether it has ended by itself."""
        error: BaseException | None = None
        task.started = True
        coroutine = task.coroutine
        _started_coroutines.add(coroutine)
        try:
            function()
        except (Killed, SystemExit):
            pass
        except (KeyboardInterrupt, ReplayDiverged):
            self._forget(task)
            raise
        except BaseException as raised:  # reported by whoever has set `on_task_end`
            if type(raised).__name__ == "BdbQuit":  # somebody has left the debugger
                self._forget(task)
                raise KeyboardInterrupt from None
            error = raised
        finally:
            _started_coroutines.discard(coroutine)
        is_alive = task.alive
        self._forget(task)
        self.on_task_end(task, error)
        return is_alive

    def _forget(self, task: Task) -> None:
        if task.coroutine is None:  # it was killed, and now has ended
            return
        task.coroutine, task.resume, task.started = None, _do_nothing, False
        self.tasks.pop(task, None)
        for call in task.end_callbacks:
            call()
        task.end_callbacks.clear()  # they refer to the task, which would wait for the garbage collector

    def kill(self, task: Task) -> None:
        """End a suspended task; its ``finally`` blocks run."""
        coroutine = task.coroutine
        if coroutine is None:
            return
        self._forget(task)
        before, self.current = self.current, task
        jumps = self.switch_directly_timed, self.switch_directly_ready
        # A task that waits while it ends must not resume others.
        self.switch_directly_timed = self.switch_directly_ready = False
        if not any(coroutine.kill() for _ in range(_MOST_KILLS)):
            _insist_on_end(coroutine)
        self.current = before
        self.switch_directly_timed, self.switch_directly_ready = jumps

    # -- what a task calls

    def current_task(self) -> Task | None:
        """Return the running task, or None outside every task."""
        current = self.current
        if isinstance(current, Task) and self.is_on_run_thread():
            return current
        return None

    def current_owner(self) -> Any:
        """Return the owner of the code that is running, in a task or not."""
        task = self.current_task()
        return self.callback_owner if task is None else task.owner

    @contextmanager
    def on_behalf_of(self, owner: Any) -> Iterator[None]:
        """Context manager: code that runs outside every task belongs to `owner`."""
        before, self.callback_owner = self.callback_owner, owner
        if self.on_switch is not None:
            self.on_switch(owner)
        try:
            yield
        finally:
            self.callback_owner = before
            if self.on_switch is not None:
                self.on_switch(self.current_owner())

    def pause(self, duration: int) -> None:
        """Suspend the running task for `duration` ticks.

        Where the next in line is a task, it is resumed from here, without the way over the loop.
        """
        current, timers = self.current, self.timers
        assert current is not None
        self._serial = serial = self._serial + 1
        entry = (self.now + duration, serial, current)
        if self.switch_directly_timed and not self.ready and not self._halt:
            first = heappushpop(timers, entry)
            item = first[2]
            if item.started and first[0] <= self.deadline:
                self.now = first[0]
                if item is not current:
                    self.current, resume = item, item.resume
                    resume()
                return
            heappush(timers, first)
        else:
            heappush(timers, entry)
        self.suspend()

    def local_time(self) -> int:
        """Return the time that the running task reads from its clock."""
        return self.local_clock().reading(self.now) if self.clocks else self.now

    def time_stamp(self) -> int:
        """Return the same time for a log, on which nothing in the run depends."""
        return self.local_time()

    def local_clock(self) -> DriftingClock:
        """Return the clock of the code that is running."""
        return self.clocks.get(self.current_owner(), DriftingClock())

    def advance_clock(self, owner: Any, duration: int) -> None:
        """Put the clock of an owner forward."""
        clock = self.clocks.get(owner, DriftingClock())
        self.clocks[owner] = clock._replace(offset=seconds(ticks(clock.offset) + duration))

    def true_duration(self, duration: int) -> int:
        """Return how many ticks pass until the clock of the running task has gone on so far."""
        return self.local_clock().true_duration(self.now, duration) if self.clocks else duration

    def local_time_after(self, duration: int) -> int:
        """Return the local time at which a wait of `duration` ticks ends."""
        return self.local_time() + self.actual_duration(duration)

    def time_after(self, duration: int) -> int:
        """Return the same moment as `call_at` takes it."""
        actual_duration = self.actual_duration
        if self.clocks:
            duration = self.true_duration(duration)
        return self.now + actual_duration(duration)

    def yield_until_ready(self) -> None:
        """Suspend the running task until it is made ready; run the next ready one.

        It is resumed from here, as in `pause`.
        """
        ready = self.ready
        if ready and self.switch_directly_ready and not self._halt:
            item = ready[0]
            if item.started:
                ready.popleft()
                self.steps += 1
                self.current, resume = item, item.resume
                resume()
                return
        self.suspend()

    def park(self, waiting: str) -> None:
        """Suspend the running task until another one wakes it; `waiting` says for what it waits."""
        task = self.current
        assert isinstance(task, Task)
        task.wait_reason = waiting
        self.suspend()
        task.wait_reason = ""

    def wake(self, task: Task) -> None:
        """Make a suspended task ready to run."""
        self.ready.append(task)

    def call_at(self, time: int, function: Callable[[], Any]) -> TimerHandle:
        """Call `function` outside every task when the clock reaches `time` (ticks)."""
        timer = _new(
            TimerHandle
        )  # each wait needs one, and `__init__` would take half of this time
        timer.resume = function
        self._serial = serial = self._serial + 1
        heappush(self.timers, (time, serial, timer))
        return timer

    def call_at_for_owner(self, owner: Any, time: int, function: Callable[[], Any]) -> TimerHandle:
        """Do the same for a timer that the program of an owner has set."""
        timer = self.call_at(time, function)
        timer.owner, timer.duration = owner, time - self.now
        return timer

    def call_soon(self, function: Callable[[], Any]) -> None:
        """Call `function` outside every task, after those that are ready now."""
        self.ready.append(TimerHandle(function))

    def cancel(self, timer: TimerHandle) -> None:
        """Cancel a timer of `call_at`."""
        timer.cancel()

    def call_first_at(self, time: int, rank: int, function: Callable[[], Any]) -> None:
        """Call `function` at `time`, before all else that is due then; the lowest `rank` first.

        It takes no serial number, so it changes the order of nothing else.
        """
        self._firsts += 1
        heappush(self.timers, (time, ((rank - _RANKS) << 40) + self._firsts, TimerHandle(function)))

    # -- the loop

    def stop(self, reason: str) -> None:
        """Stop `run` before the next task; the reason of the first call is kept."""
        self.stop_reason = self.stop_reason or reason
        self._halt = True

    def interrupt(self) -> None:
        """Suspend the running task and let `run` return; the next `run` continues with it."""
        self.interrupted = self._halt = True
        if self.current_task() is not None and self.current is not None:
            self.ready.appendleft(self.current)
            self.suspend()

    def progress(self) -> int:
        """Return a number that grows as long as no task runs for ever."""
        return self.steps + self.now

    def next_due_time(self) -> int | None:
        """Return the time at which the next task or timer is due, or None if there is none."""
        if self.ready:
            return self.now
        return self.timers[0][0] if self.timers else None

    def step(self) -> bool:
        """Run the next task or timer; return False if there is none."""
        return self.run(once=True)

    def run(self, once: bool = False) -> bool:
        """Run tasks and timers until none is left or the scheduler is stopped.

        Return whether something may be left: True only after a single step (`once`).
        """
        ready, timers = self.ready, self.timers
        carrier, watchers = self._backend, self.after_step
        for watch in watchers:
            watch(None)
        self.switch_directly_ready = (
            carrier is not None and carrier.can_switch_directly and not (once or watchers)
        )
        self.switch_directly_timed = self.switch_directly_ready and self.on_idle is None
        self._halt, self.interrupted = bool(self.stop_reason), False
        while not self._halt:
            if ready:
                item = ready.popleft()
            else:
                self.current = None
                if self.on_idle is not None and self.on_idle():
                    continue
                if not timers:
                    break
                if timers[0][0] > self.deadline:
                    self.stop("time")
                    break
                self.now, _, item = heappop(timers)
            self.steps += 1
            self.current = item
            if watchers:
                self._resume_watched(item)
            else:
                item.resume()
            if once:
                self.current = None
                return True
        self.current = None
        return False

    def _resume_watched(self, item: Resumable) -> None:
        if self.on_switch is not None:
            self.on_switch(self.current_owner())
        item.resume()
        for watch in self.after_step:
            watch(item)

    def kill_all(self) -> None:
        """End all tasks, the newest first."""
        self.switch_directly_timed = self.switch_directly_ready = False
        for task in reversed(list(self.tasks)):
            self.kill(task)
        while self._spare:
            self._spare.pop()[0].kill()
        self.ready.clear()
        self.timers.clear()


# -- the run of this thread, for the modules that stand in for time, random and threading


def active_scheduler() -> Scheduler | None:
    """Return the scheduler that is active in the calling thread, or None."""
    scheduler: Scheduler | None = thread_state.active[0]
    return scheduler


def set_active_scheduler(scheduler: Scheduler | None) -> Scheduler | None:
    """Set the active scheduler of the calling thread, and return the previous one."""
    before = active_scheduler()
    thread_state.active = (scheduler, *thread_state.active[1:])
    return before


@contextmanager
def activate_scheduler(scheduler: Scheduler) -> Iterator[None]:
    """Context manager: make `scheduler` the active one of this thread."""
    before = set_active_scheduler(scheduler)
    try:
        yield
    finally:
        set_active_scheduler(before)
