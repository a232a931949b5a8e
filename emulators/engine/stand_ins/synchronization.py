"""Stand-ins for the locks, semaphores, conditions, events and barriers of ``threading``.

Only locks and semaphores are implemented here. Every wait goes through `block_until_woken`, which
suspends a task instead of a real thread. Conditions, events and barriers are copies of Python's own
classes that use these locks, so they behave as the real ones do.
"""

from __future__ import annotations

import threading as real_threading
from collections import deque
from collections.abc import Callable
from types import CellType, FunctionType
from typing import Any

from emulators.engine.kernel.scheduler import Scheduler, Task, active_scheduler
from emulators.support.base.errors import StudentError
from emulators.support.base.time_units import seconds, ticks


class _Waiter:
    """A blocked task. `released` becomes true if it is woken before its timeout."""

    __slots__ = ("released", "task")

    def __init__(self, task: Task) -> None:
        self.task = task
        self.released = False


Waiters = deque[_Waiter]
_TIMEOUT_WITHOUT_BLOCKING = "can't specify a timeout for a non-blocking call"
_OUTSIDE_TASKS = "outside"
"""Takes the place of the task for code that runs in none, for example as the owner of a lock."""


def _require_scheduler() -> Scheduler:
    scheduler = active_scheduler()
    if scheduler is None:
        raise StudentError(
            "a lock or thread of an exercise would block outside a run",
            "use it within run() of a device, or in a thread that a device starts",
        )
    return scheduler


def block_until_woken(waiters: Waiters, timeout: float | None, what: str) -> bool:
    """Suspend the running task until `wake_next_waiter` wakes it, or `timeout` seconds have passed.

    Return False after a timeout. `what` names what the task waits for, for reports of deadlocks.
    """
    scheduler = _require_scheduler()
    task = scheduler.current_task()
    if task is None:
        raise StudentError(
            f"waiting for {what} outside run() would block forever",
            "wait within run() of a device, or in a thread that a device starts",
        )
    waiter = _Waiter(task)
    waiters.append(waiter)

    def time_out() -> None:
        if waiter in waiters:  # Otherwise the task has been woken already.
            waiters.remove(waiter)
            scheduler.wake(waiter.task)

    timer = None
    if timeout is not None:
        deadline = scheduler.time_after(ticks(max(0.0, timeout)))
        timer = scheduler.call_at_for_owner(task.owner, deadline, time_out)
        timer.task = task
    scheduler.park(what)
    if timer is not None:
        timer.cancel()
    scheduler.after_wait()
    return waiter.released


def wake_next_waiter(waiters: Waiters) -> bool:
    """Wake the task that has waited longest; return False if none waits."""
    while waiters:
        waiter = waiters.popleft()
        if waiter.task.alive:
            waiter.released = True
            _require_scheduler().wake(waiter.task)
            return True
    return False


TAKES_LOCK = "takes a lock"
TAKES_SEMAPHORE = "takes a semaphore"
STARTED_THREAD = "goes on after starting a thread"
EXPLORED_SWITCH_POINTS = frozenset({TAKES_LOCK, TAKES_SEMAPHORE, STARTED_THREAD})
"""The actions before which a search switches threads. They suffice if locks guard shared data."""


def switch_point(deed: str) -> None:
    """Give other threads a chance to run, if this run switches between threads.

    `deed` describes what the calling thread is about to do, such as "takes a lock".
    """
    scheduler = active_scheduler()
    if scheduler is not None and scheduler.on_switch_point is not None:
        task = scheduler.current_task()
        if task is not None and task.alive:
            scheduler.on_switch_point(task, deed)  # this may suspend the task


def current_task() -> object:
    """Return the running task, or the placeholder `_OUTSIDE_TASKS` if no task is running."""
    scheduler = active_scheduler()
    task = None if scheduler is None else scheduler.current_task()
    return _OUTSIDE_TASKS if task is None else task


def _is_being_killed() -> bool:
    """Return whether the scheduler is killing the running task, as when its device crashes.

    Such a task may release a lock that it does not hold, because its wait for a condition was cut
    short. That is not the program's fault, so it must not raise an error.
    """
    task = current_task()
    return isinstance(task, Task) and not task.alive


class Lock:
    """Stand-in for ``threading.Lock``. `release` hands it to the task that has waited longest."""

    _waits_for = "a lock"
    _has_switch_points = True

    def __init__(self) -> None:
        self._locked = False
        self._waiters: Waiters = deque()

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        """Acquire the lock, waiting if necessary; return whether it was acquired."""
        has_timeout = timeout != -1
        if has_timeout and (timeout < 0 or not blocking):
            if timeout >= 0:
                raise ValueError(_TIMEOUT_WITHOUT_BLOCKING)
            raise ValueError("timeout value must be positive")
        if self._has_switch_points and not self._locked:
            switch_point(TAKES_LOCK)  # another thread may take the lock here
        if not self._locked:
            self._locked = True
            return True
        if not blocking:
            return False
        return block_until_woken(self._waiters, None if timeout < 0 else timeout, self._waits_for)

    def release(self) -> None:
        """Release the lock, and give it to the next waiting task."""
        if not self._locked:
            if _is_being_killed():
                return
            raise RuntimeError("release unlocked lock")
        self._locked = wake_next_waiter(self._waiters)  # it stays locked if a waiter takes over
        if self._has_switch_points:
            switch_point("goes on after releasing a lock")  # another thread may run here

    def locked(self) -> bool:
        """Return whether a task holds the lock."""
        return self._locked

    # Python's locks have these aliases.
    acquire_lock = acquire
    release_lock = release
    locked_lock = locked

    def _at_fork_reinit(self) -> None:
        self._locked = False

    def __enter__(self) -> bool:
        return self.acquire()

    def __exit__(self, *raised: object) -> None:
        self.release()


class RLock:
    """Reentrant lock: the task that holds it can take it again."""

    def __init__(self) -> None:
        self._lock = Lock()
        self._owner: object = None
        self._depth = 0

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        """Acquire the lock, also if this task holds it already; return whether it was acquired."""
        if self._owner is not None and self._owner is current_task():
            self._depth += 1
            return True
        was_acquired = self._lock.acquire(blocking, timeout)
        if was_acquired:
            self._owner = current_task()
            self._depth = 1
        return was_acquired

    def release(self) -> None:
        """Undo one `acquire`; after the last one the lock is free."""
        if self._owner is not current_task():
            if _is_being_killed():
                return
            raise RuntimeError("cannot release un-acquired lock")
        self._depth -= 1
        if self._depth == 0:
            self._owner = None
            self._lock.release()

    def locked(self) -> bool:
        """Return whether a task holds the lock."""
        return self._lock.locked()

    def _is_owned(self) -> bool:
        """Return whether the running task holds the lock. Python's `Condition` calls this."""
        return self._owner is current_task()

    def _release_save(self) -> int:
        """Release the lock completely while a condition waits; return how often it was taken."""
        depth = self._depth
        self._depth = 1
        self.release()
        return depth

    def _acquire_restore(self, depth: int) -> None:
        """Reacquire the lock after a condition has waited, at the depth from `_release_save`."""
        self.acquire()
        self._depth = depth

    def __enter__(self) -> bool:
        return self.acquire()

    def __exit__(self, *raised: object) -> None:
        self.release()


class Semaphore:
    """Stand-in for ``threading.Semaphore``. A released permit goes to the longest waiting task.

    Python's own class lets a newcomer take that permit first, which would change recorded runs.
    """

    def __init__(self, value: int = 1) -> None:
        if value < 0:
            raise ValueError("semaphore initial value must be >= 0")
        self._value = value
        self._waiters: Waiters = deque()

    def acquire(self, blocking: bool = True, timeout: float | None = None) -> bool:
        """Take a permit, waiting for one if necessary; return whether one was taken."""
        if not blocking and timeout is not None:
            raise ValueError(_TIMEOUT_WITHOUT_BLOCKING)
        if self._value > 0:
            switch_point(TAKES_SEMAPHORE)  # another thread may take the last permit here
        if self._value > 0:
            self._value -= 1
            return True
        return blocking and block_until_woken(self._waiters, timeout, "a semaphore")

    def release(self, n: int = 1) -> None:
        """Release `n` permits. Waiting tasks get them first."""
        if n < 1:
            raise ValueError("n must be one or more")
        for _ in range(n):
            if not wake_next_waiter(self._waiters):
                self._value += 1
        switch_point("goes on after releasing a semaphore")

    def __enter__(self) -> bool:
        return self.acquire()

    def __exit__(self, *raised: object) -> None:
        self.release()


class BoundedSemaphore(Semaphore):
    """A semaphore that never has more permits than it started with."""

    def __init__(self, value: int = 1) -> None:
        super().__init__(value)
        self._initial_value = value

    def release(self, n: int = 1) -> None:
        """Release `n` permits. Raise ValueError if that is more than were taken."""
        if self._value + n > self._initial_value:
            raise ValueError("Semaphore released too many times")
        super().release(n)


# -- Python's own classes on top of these locks


def copy_threading_class(original: type, **names: Any) -> Any:
    """Return a copy of a class of ``threading`` that uses the locks and the clock of the run.

    The methods of the copy share their code with the original, but see different globals. `names`
    replace further globals of ``threading``, including base classes.
    """
    stand_ins = {"Lock": Lock, "RLock": RLock, "_time": _virtual_seconds}
    new_globals = {**vars(real_threading), **stand_ins, **names}
    class_cell = CellType()  # the `__class__` cell, through which `super()` finds the class

    def rebind(member: Any) -> Any:
        """Return a copy of a method or property that uses the new globals; others unchanged."""
        if isinstance(member, property):
            return property(rebind(member.fget))
        if not isinstance(member, FunctionType):
            return member
        closure = (class_cell,) if member.__closure__ else None
        return FunctionType(
            member.__code__, new_globals, member.__name__, member.__defaults__, closure
        )

    bases = tuple(new_globals.get(base.__name__, base) for base in original.__bases__)
    members = {
        name: rebind(member)
        for name, member in vars(original).items()
        if name not in ("__dict__", "__weakref__")
    }
    new_class = type(original.__name__, bases, members)
    class_cell.cell_contents = new_class
    return new_class


def _virtual_seconds() -> float:
    """Return the running device's local time in seconds, without letting time pass."""
    return seconds(_require_scheduler().local_time())


def _wait_for(self: Any, predicate: Callable[[], Any], timeout: float | None = None) -> Any:
    """Replacement for ``Condition.wait_for``: wait until `predicate` holds, and return its value.

    Python's own method computes the remaining time as a float, which may be less than a tick.
    """
    deadline = None if timeout is None else _require_scheduler().local_time_after(ticks(timeout))
    while not (result := predicate()):
        if deadline is None:
            self.wait()
            continue
        remaining = seconds(deadline - _require_scheduler().local_time())
        if remaining <= 0 or not self.wait(remaining):
            return predicate()
    return result


def _make_condition_class(waits_for: str) -> Any:
    """Return a stand-in for ``Condition``. Reports say that its waiters wait for `waits_for`."""

    class Notification(Lock):
        """The lock on which a waiter of the condition blocks until it is notified."""

        _waits_for = waits_for
        _has_switch_points = False

        def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
            """Wait for the notification; without `blocking`, let other tasks run once."""
            return super().acquire(blocking=True, timeout=timeout if blocking else 0)

    condition_class = copy_threading_class(real_threading.Condition, _allocate_lock=Notification)
    condition_class.wait_for = _wait_for
    return condition_class


Condition = _make_condition_class("a notification")
Event = copy_threading_class(real_threading.Event, Condition=_make_condition_class("an event"))
Barrier = copy_threading_class(real_threading.Barrier, Condition=_make_condition_class("a barrier"))
