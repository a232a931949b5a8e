"""The scheduler: a discrete-event loop that runs one task at a time, in order of virtual time.

A *task* is a blocking function that runs as a coroutine. A *timer* is a callback that runs outside
every task. Both wait in one of two queues: `ready`, a FIFO queue of what can run now, and `timers`,
a heap ordered by due time. The loop empties `ready` first. Then it pops the earliest entry of the
heap and sets the clock to that entry's time, so waiting costs no real time. A task that waits for
another task is in neither queue until it is woken.

These invariants make a run reproducible:

- At most one task runs at a time, and it runs until it suspends itself.
- The clock advances only when nothing is ready.
- Every heap entry has a unique serial number, which breaks ties between equal due times. The order
  never depends on memory addresses, hashes or real time.

Normally a task suspends by switching to the loop, which then switches to the next task. To save one
of these two switches, `pause` and `yield_until_ready` switch *directly* to the task that the loop
would have picked. They do so only if the loop has nothing to do in between, and only to a task that
has already started, because a coroutine that is started by a task lies on that task's stack.

The scheduler does not know what the tasks are for. The `owner` of a task is opaque to it.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import copy_context
from heapq import heappop, heappush, heappushpop
from typing import Any, Protocol

from emulators.engine.kernel.coroutines import (
    Coroutine,
    CoroutineBackend,
    GreenletBackend,
    Killed,
    make_same_thread_test,
)
from emulators.engine.kernel.decisions import DecisionSource, ReplayDiverged
from emulators.engine.kernel.drifting_clock import DriftingClock
from emulators.engine.kernel.thread_state import thread_state
from emulators.support.base.blame import calls_program
from emulators.support.base.time_units import NEVER, seconds, ticks

_allocate = object.__new__

_MAX_KILL_ATTEMPTS = 3
"""How often a task may swallow `Killed` before it is killed by force."""
_MAX_FORCED_KILL_ATTEMPTS = 10

_RANK_LIMIT = 1 << 41
"""The ranks that are passed to `call_first_at` must be below this."""
_RANK_SHIFT = 40
"""The number of bits below the rank that order calls of `call_first_at` with the same rank."""

_started_coroutines: set[Coroutine | None] = set()
"""Keeps every coroutine alive that has started and not ended.

This includes those of abandoned runs, and those that swallow every attempt to kill them. Garbage
collection would resume such a coroutine at a time when the objects it needs may be gone.
"""


class Resumable(Protocol):
    """Interface of the items in the scheduler's queues: tasks and timers."""

    resume: Callable[[], Any]

    @property
    def started(self) -> bool:
        """Whether it is a task that has started and not ended, so that others may switch to it."""

    @property
    def is_done(self) -> bool:
        """Whether it has ended or was canceled, so that resuming it does nothing."""


def _do_nothing() -> None:
    """Stand in for a hook, or for `resume` of a finished task or a canceled timer."""


def _try_to_kill(coroutine: Coroutine, attempts: int) -> bool:
    """Raise `Killed` in a coroutine up to `attempts` times. Return whether it has ended."""
    return any(coroutine.kill() for _ in range(attempts))


def _force_kill(coroutine: Coroutine) -> None:
    """Kill a coroutine whose code keeps swallowing `Killed`, as a bare ``except:`` does.

    While `is_force_killing` is set, the exception handlers of an exercise file raise `Killed`
    again. `stand_ins.catch_all` compiles that check into them.
    """
    was_force_killing = thread_state.is_force_killing
    thread_state.is_force_killing = True
    try:
        _try_to_kill(coroutine, _MAX_FORCED_KILL_ATTEMPTS)
    finally:
        thread_state.is_force_killing = was_force_killing


class Task:
    """A function that runs as a coroutine, such as the `run` method of a device."""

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
        """Unique within a run."""
        self.name = name
        self.owner = owner
        """Chosen by whoever spawned the task. The kernel never looks inside it."""
        self.resume: Callable[[], Any] = _do_nothing
        """What the scheduler calls to continue the task. `Scheduler.spawn` sets it."""
        self.coroutine: Coroutine | None = None
        """None once the task has ended."""
        self.started = False
        """Whether the function has started and not ended. Only then may a task switch to it."""
        self.end_callbacks: list[Callable[[], Any]] = []
        """Called when the function has returned, has failed or was killed."""
        self.wait_reason = ""
        """What the task waits for while it is blocked, such as a lock. Otherwise it is empty."""

    @property
    def alive(self) -> bool:
        """Whether the function has not ended yet."""
        return self.coroutine is not None

    @property
    def is_done(self) -> bool:
        """Whether the function has ended."""
        return self.coroutine is None


class TimerHandle:
    """A scheduled call of a function, which runs outside every task and can be canceled.

    The attributes `owner`, `duration` and `task` exist only on some timers, so read them with
    `getattr`.
    """

    __slots__ = ("duration", "owner", "resume", "task")
    owner: Any
    """For a timer that a program has set, the owner of that program."""
    duration: int
    """For a timer that a program has set, its delay in ticks."""
    task: Task
    """For the timeout of a wait for a lock or the like, the task that waits."""
    started = False  # a task never switches directly to a timer

    def __init__(self, function: Callable[[], Any]) -> None:
        self.resume = function
        """What the scheduler calls when the timer is due. A task has the same attribute."""

    def cancel(self) -> None:
        """Cancel the call. The timer stays in its queue, and does nothing when it is due."""
        self.resume = _do_nothing

    @property
    def is_done(self) -> bool:
        """Whether the timer was canceled. Firing does not count, as it only leaves the queue."""
        return self.resume is _do_nothing


class Scheduler:
    """The scheduler of a simulation, which runs one task at a time in virtual time.

    Tasks that are ready run first, and then the clock advances to the next task that is due. An
    emulator creates its own scheduler from its seed, so you rarely need this class. If you pass one
    as `scheduler=`, its `choices` determine the run instead.
    """

    clock_read_duration = ticks(0.001)
    """The ticks that pass when a task reads the clock."""
    has_own_clocks = False
    """Whether the clock of an owner stands still while other owners run."""
    in_real_time = False
    """Whether the times are those that real processes have taken."""

    def __init__(self, choices: DecisionSource) -> None:
        self.choices = choices

        # Time and progress.
        self.now = 0
        """The true virtual time in ticks."""
        self.deadline = NEVER
        """The run stops when the next item is due after this time."""
        self.clocks: dict[Any, DriftingClock] = {}
        """The clock of each owner that does not have the true time."""
        self.actual_duration: Callable[[int], int] = int
        """Maps the requested ticks of a wait to the ticks that it really takes. By default they
        are the same, but a wait on a real clock takes longer."""
        self.steps = 0
        """How many items were resumed, not counting the direct switches of `pause`."""
        self.input_count = 0
        """How often a task has read the clock or drawn a random number."""
        self.seeds_numpy = True
        """Whether a draw from `numpy.random` is one of the `choices`."""
        self.overdue_timer_sets_clock_back = False
        """One of the `OldRules`. Otherwise, a timer whose time has passed fires now."""
        self.constructor_reads_global_clock = False
        """One of the `OldRules`, for a run under a schedule."""
        self._last_idle_time = 0
        self.hash_counters: dict[Any, int] = {}
        """For each owner, how many of its objects were given a serial number as their hash."""

        # Tasks and queues.
        self.current: Resumable | None = None
        """The task or timer that is running."""
        self.callback_owner: Any = None
        """The owner of code that runs outside every task, and of the tasks that it spawns."""
        self.tasks: dict[Task, None] = {}
        """The living tasks. A dictionary serves as a set that keeps their order of creation."""
        self.ready: deque[Resumable] = deque()
        self.timers: list[tuple[int, int, Resumable]] = []
        """A heap of (due time, serial number, item), with both timers and paused tasks."""
        self.preempted_owners: list[Any] = []
        """The owners of the tasks that were preempted at a switch point; see `on_switch_point`."""
        self._serial = -1
        self._ranked_call_count = 0

        # Hooks.
        self.on_idle: Callable[[], bool] | None = None
        """Called when nothing is ready, before the clock moves. Returns True if it woke a task."""
        self.on_task_end: Callable[[Task, BaseException | None], None] = lambda task, error: None
        """Called with every task that ends, and its exception or None."""
        self.on_refusal: Callable[[Exception], None] = lambda error: None
        """Called with the error for a forbidden action just before it is raised, so that the
        error is reported even if the program catches it."""
        self.on_broken_invariant: Callable[[str], None] = lambda invariant: None
        """Every part of a run calls this with an invariant that does not hold. An `assert` would
        not do, because the program could catch its exception."""
        self.after_step: list[Callable[[Resumable | None], None]] = []
        """Called with each task or timer that has run, and with None before the first."""
        self.on_switch: Callable[[Any], None] | None = None
        """Called with the owner whose code runs next. This works only if `after_step` is not empty,
        because tasks otherwise switch to each other directly."""
        self.on_switch_point: Callable[[Task, str], None] | None = None
        """Called where a thread may let other threads run first, with what it does next."""
        self.after_wait: Callable[[], None] = _do_nothing
        """Called by a task that begins, or that has slept or been blocked. It may suspend it."""
        self.pause_for_clock: Callable[[Task], None] = self.pause_briefly
        """Called by a task that reads the clock, to let the time pass that this takes."""

        # Stopping.
        self.stop_reason = ""
        self.interrupted = False
        self._halt = False
        """Whether the loop must return before the next item, after `stop` or `interrupt`."""

        # Coroutines. `attach` provides the backend and what depends on it.
        self._backend: CoroutineBackend | None = None
        self.suspend: Callable[[], Any] = _do_nothing
        """Switches from the running task to the loop."""
        self.thread_id = 0
        self.is_on_run_thread: Callable[[], bool] = lambda: False
        """Returns whether the calling thread is the one that runs the tasks."""
        self.switch_directly_timed = False
        """Whether `pause` may bypass the loop."""
        self.switch_directly_ready = False
        """Whether `yield_until_ready` may bypass the loop."""
        self.max_spare_coroutines = 0
        """How many coroutines of ended tasks are kept for reuse, until `kill_all`. Starting a new
        coroutine takes as long as three messages."""
        self._spare_coroutines: list[tuple[Coroutine, list[Any]]] = []
        """Each idle coroutine, with the empty list through which it receives its next job."""

    def next_serial(self) -> int:
        """Return the next serial number, which orders items that are due at the same time."""
        self._serial += 1
        return self._serial

    # -- starting and ending tasks

    def attach(self, carrier: CoroutineBackend | None = None) -> None:
        """Bind the scheduler to the calling thread, the only one that may run its tasks.

        `carrier` provides the coroutines. By default, they are greenlets.
        """
        backend = carrier or GreenletBackend()
        self._backend = backend
        self.suspend = backend.suspend
        self.thread_id = backend.ident()
        self.is_on_run_thread = make_same_thread_test(backend.ident)

    def attach_to_current_greenlet(self) -> None:
        """Make the tasks return control to the calling greenlet, so that it can run the loop.

        The caller may itself be a task of another scheduler, as for a run within a run.
        """
        assert self._backend is not None, "attach() comes first"
        self._backend.move(task.coroutine for task in self.tasks if task.coroutine is not None)
        self.suspend = self._backend.suspend

    def spawn(self, function: Callable[[], Any], name: str, owner: Any = None) -> Task:
        """Create a task that calls `function`, add it to the ready queue, and return it."""
        assert self._backend is not None, "attach() comes first"
        task = Task(self.next_serial(), name, owner)
        if self._spare_coroutines:
            # The idle coroutine reads its next task from this list when it is resumed.
            task.coroutine, job = self._spare_coroutines.pop()
            job.extend((task, function))
        else:
            job = [task, function]
            task.coroutine = self._backend.spawn(lambda: self._run_jobs(job))
        task.resume = task.coroutine.resume
        self.tasks[task] = None  # the dictionary serves as an ordered set
        self.ready.append(task)
        return task

    def _run_jobs(self, job: list[Any]) -> None:
        """Run one task after another in the same coroutine, for as long as it can be reused.

        `job` is the list ``[task, function]``. It is a list so that `spawn` can refill it: after a
        task has ended, the coroutine empties the list and is suspended as a spare one. When it is
        resumed, the list holds the next task.
        """
        coroutine = job[0].coroutine  # read it now, because a task that ends forgets its coroutine
        while True:
            # With `*job`, the call would deepen the C stack, which each switch copies twice.
            ended_by_itself = self._body(job[0], job[1])
            if not ended_by_itself or len(self._spare_coroutines) >= self.max_spare_coroutines:
                return
            if len(copy_context()) > 0:  # the next task would inherit these context variables
                return
            job.clear()
            self._spare_coroutines.append((coroutine, job))
            try:
                self.suspend()
            except Killed:
                return

    @calls_program
    def _body(self, task: Task, function: Callable[[], Any]) -> bool:
        """Call the function of a task, and report its end to `on_task_end`.

        Return True if the task has returned or raised by itself, and False if it was killed.
        Code that inspects the stack of a task takes this frame as the bottom.
        """
        error: BaseException | None = None
        task.started = True
        coroutine = task.coroutine
        _started_coroutines.add(coroutine)
        try:
            function()
        except Killed, SystemExit:
            pass  # these end the task, but are not errors
        except KeyboardInterrupt, ReplayDiverged:  # these end the whole run
            self._retire(task)
            raise
        except BaseException as raised:
            if type(raised).__name__ == "BdbQuit":  # the user has quit the debugger
                self._retire(task)
                raise KeyboardInterrupt from None
            error = raised
        finally:
            _started_coroutines.discard(coroutine)
        ended_by_itself = task.alive  # `kill` retires a task before it raises `Killed`
        if ended_by_itself and self.current is not task:
            self.on_broken_invariant("only the current task runs")
        self._retire(task)
        self.on_task_end(task, error)
        return ended_by_itself

    def _retire(self, task: Task) -> None:
        """Mark a task as ended and call its end callbacks, unless that has already happened."""
        if task.coroutine is None:
            return
        task.coroutine = None
        task.resume = _do_nothing
        task.started = False
        self.tasks.pop(task, None)
        for callback in task.end_callbacks:
            callback()
        # The callbacks refer to the task, and only the garbage collector would free that cycle.
        task.end_callbacks.clear()

    def kill(self, task: Task) -> None:
        """End a suspended task by raising `Killed` in it, so that its ``finally`` blocks run."""
        coroutine = task.coroutine
        if coroutine is None:
            return
        self._retire(task)

        previous_item = self.current
        could_switch_timed = self.switch_directly_timed
        could_switch_ready = self.switch_directly_ready
        self.current = task
        # If the task waits in a `finally` block, it must not switch to other tasks.
        self.switch_directly_timed = False
        self.switch_directly_ready = False

        if not _try_to_kill(coroutine, _MAX_KILL_ATTEMPTS):
            _force_kill(coroutine)

        self.current = previous_item
        self.switch_directly_timed = could_switch_timed
        self.switch_directly_ready = could_switch_ready

    def kill_all(self) -> None:
        """Kill all tasks, the newest first, and empty the queues."""
        self.switch_directly_timed = False
        self.switch_directly_ready = False
        for task in reversed(list(self.tasks)):
            self.kill(task)
        while self._spare_coroutines:
            coroutine, _ = self._spare_coroutines.pop()
            coroutine.kill()
        self.ready.clear()
        self.timers.clear()

    # -- who is running

    def current_task(self) -> Task | None:
        """Return the running task, or None if the caller is outside every task."""
        current = self.current
        if isinstance(current, Task) and self.is_on_run_thread():
            return current
        return None

    def current_owner(self) -> Any:
        """Return the owner of the running code, whether it is in a task or not."""
        task = self.current_task()
        return self.callback_owner if task is None else task.owner

    @contextmanager
    def on_behalf_of(self, owner: Any) -> Iterator[None]:
        """Within this context, attribute code that runs outside every task to `owner`."""
        previous_owner = self.callback_owner
        self.callback_owner = owner
        if self.on_switch is not None:
            self.on_switch(owner)
        try:
            yield
        finally:
            self.callback_owner = previous_owner
            if self.on_switch is not None:
                self.on_switch(self.current_owner())

    # -- waiting

    def pause(self, duration: int) -> None:
        """Suspend the running task for `duration` ticks.

        If nothing is ready and the item that is due first is a started task, advance the clock and
        switch to that task directly, which saves a switch to the loop. If it is the running task
        itself, it simply continues.
        """
        # This is the hot path, so `next_serial` is inlined.
        current: Any = self.current
        now = self.now
        timers = self.timers
        serial = self._serial + 1
        self._serial = serial
        entry = (now + duration, serial, current)
        if self.switch_directly_timed and not self.ready and not self._halt:
            earliest = heappushpop(timers, entry)
            due_time, _, item = earliest
            if item.started and now <= due_time and due_time <= self.deadline:
                self.now = due_time
                if item is not current:
                    self.current = item
                    resume = item.resume  # a call through a local variable is faster
                    resume()
                return
            heappush(timers, earliest)  # the loop has to handle it, as any overdue item
        else:
            heappush(timers, entry)
        self.suspend()

    def pause_briefly(self, task: Task) -> None:
        """Suspend the running `task` for `clock_read_duration`."""
        self.pause(self.actual_duration(self.clock_read_duration))

    def yield_until_ready(self) -> None:
        """Suspend the running task until something puts it into the ready queue.

        If the first ready item is a started task, switch to it directly instead of through the
        loop. This is the hot path.
        """
        ready = self.ready
        if ready and self.switch_directly_ready and not self._halt:
            item = ready[0]
            if item.started:
                ready.popleft()
                self.steps += 1
                self.current = item
                resume = item.resume  # a call through a local variable is faster
                resume()
                return
        self.suspend()

    def park(self, waiting: str) -> None:
        """Suspend the running task until it is woken. `waiting` describes what it waits for."""
        task = self.current
        assert isinstance(task, Task)
        task.wait_reason = waiting
        self.suspend()
        task.wait_reason = ""

    def wake(self, task: Task) -> None:
        """Make a suspended task ready to run."""
        self.ready.append(task)

    # -- local clocks

    def local_time(self) -> int:
        """Return the time in ticks that the clock of the running code shows."""
        if self.clocks:
            return self.local_clock().reading(self.now)
        return self.now

    def time_stamp(self) -> int:
        """Return the local time for a log entry.

        Nothing in the run depends on the result. This is separate from `local_time` so that a
        subclass which tracks readings of the clock can leave these out.
        """
        return self.local_time()

    def local_clock(self) -> DriftingClock:
        """Return the clock of the running code."""
        return self.clocks.get(self.current_owner(), DriftingClock())

    def advance_clock(self, owner: Any, duration: int) -> None:
        """Set the clock of an owner forward by `duration` ticks."""
        clock = self.clocks.get(owner, DriftingClock())
        offset = seconds(ticks(clock.offset) + duration)
        self.clocks[owner] = clock._replace(offset=offset)

    def true_duration(self, duration: int) -> int:
        """Convert a duration on the clock of the running code to true ticks."""
        if self.clocks:
            return self.local_clock().true_duration(self.now, duration)
        return duration

    def local_time_after(self, duration: int) -> int:
        """Return the local time at which a wait of `duration` ticks ends.

        The local time is what the clock of the running code shows. On a real clock, the wait may
        take longer than requested.
        """
        return self.local_time() + self.actual_duration(duration)

    def time_after(self, duration: int) -> int:
        """Return the true time at which a wait of `duration` ticks ends.

        `duration` is measured on the clock of the running code, which may drift. The result is on
        the scheduler's clock, as `call_at` expects it.
        """
        actual_duration = self.actual_duration  # hot path: a call through a variable is faster
        if self.clocks:
            duration = self.true_duration(duration)
        return self.now + actual_duration(duration)

    # -- timers

    def call_at(self, time: int, function: Callable[[], Any]) -> TimerHandle:
        """Call `function` outside every task when the clock reaches `time`, in ticks."""
        # This is the hot path, because each wait needs a timer. So `next_serial` is inlined, and
        # the timer is created without calling `__init__`, which would double the cost.
        timer = _allocate(TimerHandle)
        timer.resume = function
        serial = self._serial + 1
        self._serial = serial
        heappush(self.timers, (time, serial, timer))
        return timer

    def call_at_for_owner(self, owner: Any, time: int, function: Callable[[], Any]) -> TimerHandle:
        """Schedule a call like `call_at`, for a timer that a program has set.

        The handle records the `owner` that has set it, and for how many ticks.
        """
        timer = self.call_at(time, function)
        timer.owner = owner
        timer.duration = time - self.now
        return timer

    def make_due(self, timer: TimerHandle) -> None:
        """Let a timer fire again now, after those that are already due, and what they start."""
        heappush(self.timers, (self.now, self.next_serial(), timer))

    def call_soon(self, function: Callable[[], Any]) -> None:
        """Call `function` outside every task, after everything that is ready now."""
        self.ready.append(TimerHandle(function))

    def cancel(self, timer: TimerHandle) -> None:
        """Cancel a timer that `call_at` has returned."""
        timer.cancel()

    def call_first_at(self, time: int, rank: int, function: Callable[[], Any]) -> None:
        """Call `function` at `time`, before all ordinary items that are due at that time.

        Among such calls, the lowest `rank` comes first. Ordinary items that are due together run in
        the order of their serial numbers. These calls take none, so they leave that order alone.
        """
        self._ranked_call_count += 1
        # The key is negative, so it sorts before every serial number. The rank is in its high bits,
        # and the count in its low bits keeps calls of equal rank in order.
        sort_key = ((rank - _RANK_LIMIT) << _RANK_SHIFT) + self._ranked_call_count
        heappush(self.timers, (time, sort_key, TimerHandle(function)))

    # -- the loop

    def stop(self, reason: str) -> None:
        """Make `run` return before the next task. Only the first reason is kept."""
        if not self.stop_reason:
            self.stop_reason = reason
        self._halt = True

    def interrupt(self) -> None:
        """Suspend the running task and make `run` return. The next `run` resumes it first."""
        self.interrupted = True
        self._halt = True
        task = self.current_task()
        if task is not None:
            self.ready.appendleft(task)
            self.suspend()

    def progress(self) -> int:
        """Return a number that keeps growing unless a task runs forever without suspending."""
        return self.steps + self.now

    def next_due_time(self) -> int | None:
        """Return the time at which the next task or timer is due, or None if there is none."""
        if self.ready:
            return self.now
        if not self.timers:
            return None
        due_time, _, _ = self.timers[0]
        return due_time

    def step(self) -> bool:
        """Run the next task or timer. Return False if there is none."""
        return self.run(once=True)

    def run(self, once: bool = False) -> bool:
        """Run tasks and timers until none is left or the scheduler is stopped.

        With `once`, run at most one item and return whether there was one. Otherwise, return False.
        """
        ready = self.ready
        timers = self.timers
        step_hooks = self.after_step
        self._prepare_loop(once)

        while not self._halt:  # the hot path
            if ready:
                item = ready.popleft()
            else:
                self.current = None
                if self.now < self._last_idle_time:
                    self.on_broken_invariant("time never goes back")
                self._last_idle_time = self.now
                if self.on_idle is not None and self.on_idle():
                    continue  # the hook has woken a task, so the clock must not advance yet
                if not timers:
                    break
                due_time, _, item = timers[0]
                if due_time > self.deadline:
                    self.stop("time")
                    break
                heappop(timers)
                if due_time > self.now or self.overdue_timer_sets_clock_back:
                    self.now = due_time
            self.steps += 1
            self.current = item
            if step_hooks:
                self._resume_with_hooks(item)
            else:
                item.resume()
            if once:
                self.current = None
                return True
        self.current = None
        return False

    def add_step_hook(self, hook: Callable[[Resumable | None], None]) -> None:
        """Add a hook to `after_step`, unless it is there. This also works during a run."""
        if hook not in self.after_step:
            self.after_step.append(hook)
            self.switch_directly_ready = self.switch_directly_timed = False

    def _prepare_loop(self, once: bool) -> None:
        """Prepare a call of `run`: notify the hooks, set up switching, and clear any interrupt.

        Tasks may switch to each other directly, bypassing the loop, unless the loop has to see each
        step because it runs only `once` or has `after_step` hooks to call.
        """
        for hook in self.after_step:
            hook(None)  # None says that no item has run yet
        loop_must_see_each_step = once or bool(self.after_step)
        can_switch = self._backend is not None and self._backend.can_switch_directly
        self.switch_directly_ready = can_switch and not loop_must_see_each_step
        # `pause` advances the clock, and only the loop calls `on_idle` before that.
        self.switch_directly_timed = self.switch_directly_ready and self.on_idle is None
        self._halt = bool(self.stop_reason)  # a stop lasts, whereas an interrupt ends here
        self.interrupted = False

    def _resume_with_hooks(self, item: Resumable) -> None:
        """Resume a task or timer, calling `on_switch` before and `after_step` afterward."""
        if self.on_switch is not None:
            self.on_switch(self.current_owner())
        item.resume()
        for hook in self.after_step:
            hook(item)


# The stand-ins for `time`, `random` and `threading` find the scheduler through these functions.


def active_scheduler() -> Scheduler | None:
    """Return the scheduler that is active in the calling thread, or None."""
    scheduler: Scheduler | None = thread_state.active[0]
    return scheduler


def set_active_scheduler(scheduler: Scheduler | None) -> Scheduler | None:
    """Set the active scheduler of the calling thread, and return the previous one."""
    previous = active_scheduler()
    _, emulator, devices = thread_state.active
    thread_state.active = (scheduler, emulator, devices)
    return previous


@contextmanager
def activate_scheduler(scheduler: Scheduler) -> Iterator[None]:
    """Within this context, make `scheduler` the active one of the calling thread."""
    previous = set_active_scheduler(scheduler)
    try:
        yield
    finally:
        set_active_scheduler(previous)
