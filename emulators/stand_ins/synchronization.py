"""Stand-ins for the locks, semaphores, conditions, events and barriers of ``threading``.

Locks and semaphores are written here; every wait goes through `block_until_woken`. Conditions, events and
barriers are Python's own classes, which use these locks.
"""

from __future__ import annotations

import threading as real_threading
from collections import deque
from collections.abc import Callable
from types import CellType, FunctionType
from typing import Any

from emulators.base.errors import StudentError
from emulators.kernel.scheduler import Scheduler, Task, active_scheduler
from emulators.kernel.time_units import seconds, ticks


class _Waiter:
    """A task that waits for a lock or the like, with whether it was released."""

    __slots__ = ("released", "task")

    def __init__(self, task: Task) -> None:
        self.task = task
        self.released = False


Waiters = deque[_Waiter]
_NO_TIMEOUT = "can't specify a timeout for a non-blocking call"


def _scheduler() -> Scheduler:
    scheduler = active_scheduler()
    if scheduler is None:
        raise StudentError(
            "a lock or thread of an exercise would block outside a run",
            "use it within run() of a device, or in a thread that a device starts",
        )
    return scheduler


def block_until_woken(waiters: Waiters, timeout: float | None, what: str) -> bool:
    """Suspend the running task until `wake_next_waiter` wakes it; return False after `timeout` seconds.

    `what` names what it waits for, in the report of a deadlock.
    """
    scheduler = _scheduler()
    task = scheduler.current_task()
    if task is None:
        raise StudentError(
            f"waiting for {what} outside run() would block forever",
            "wait within run() of a device, or in a thread that a device starts",
        )
    waiter = _Waiter(task)
    waiters.append(waiter)
    timer = None
    if timeout is not None:
        end = scheduler.time_after(ticks(max(0.0, timeout)))
        timer = scheduler.call_at_for_owner(
            task.owner, end, lambda: _expire(scheduler, waiters, waiter)
        )
        timer.task = task
    scheduler.park(what)
    if timer is not None:
        timer.cancel()
    return waiter.released


def _expire(scheduler: Scheduler, waiters: Waiters, waiter: _Waiter) -> None:
    if waiter in waiters:
        waiters.remove(waiter)
        scheduler.wake(waiter.task)


def wake_next_waiter(waiters: Waiters) -> bool:
    """Wake the task that has waited longest; return False if none waits."""
    while waiters:
        waiter = waiters.popleft()
        if waiter.task.alive:
            waiter.released = True
            _scheduler().wake(waiter.task)
            return True
    return False


TAKES_LOCK, TAKES_SEMAPHORE = "takes a lock", "takes a semaphore"
STARTED_THREAD = "goes on after starting a thread"
EXPLORED_SWITCH_POINTS = frozenset({TAKES_LOCK, TAKES_SEMAPHORE, STARTED_THREAD})
"""The deeds before which a search switches. They suffice where locks guard all shared data."""


def switch_point(deed: str) -> None:
    """Let other threads run before this one does a `deed`, in a run in which threads switch."""
    scheduler = active_scheduler()
    if scheduler is not None and scheduler.on_switch_point is not None:
        task = scheduler.current_task()
        if task is not None and task.alive:
            scheduler.on_switch_point(task, deed)


def current_task() -> object:
    """Return the running task, or one fixed value for all code outside tasks."""
    scheduler = active_scheduler()
    return (scheduler and scheduler.current_task()) or "outside"


class Lock:
    """Mutual exclusion lock; `wake_next_waiter` hands it to the task that has waited longest."""

    _waits_for = "a lock"
    _has_switch_points = True

    def __init__(self) -> None:
        self._locked = False
        self._waiters: Waiters = deque()

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        """Acquire the lock, waiting if necessary; return whether it was acquired."""
        if timeout != -1 and (timeout < 0 or not blocking):
            raise ValueError(_NO_TIMEOUT if timeout >= 0 else "timeout value must be positive")
        if self._has_switch_points and not self._locked:
            switch_point(TAKES_LOCK)
        if not self._locked:
            self._locked = True
            return True
        if not blocking:
            return False
        return block_until_woken(self._waiters, None if timeout < 0 else timeout, self._waits_for)

    def release(self) -> None:
        """Release the lock, and give it to the next waiting task."""
        if not self._locked:
            raise RuntimeError("release unlocked lock")
        self._locked = wake_next_waiter(self._waiters)
        if self._has_switch_points:
            switch_point("goes on after releasing a lock")

    def locked(self) -> bool:
        """Return whether a task holds the lock."""
        return self._locked

    acquire_lock, release_lock, locked_lock = acquire, release, locked  # as Python's have them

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
        taken = self._lock.acquire(blocking, timeout)
        if taken:
            self._owner, self._depth = current_task(), 1
        return taken

    def release(self) -> None:
        """Undo one `acquire`; after the last one the lock is free."""
        if self._owner is not current_task():
            raise RuntimeError("cannot release un-acquired lock")
        self._depth -= 1
        if not self._depth:
            self._owner = None
            self._lock.release()

    def locked(self) -> bool:
        """Return whether a task holds the lock."""
        return self._lock.locked()

    def _is_owned(self) -> bool:
        return self._owner is current_task()

    def _release_save(self) -> int:
        """Release the lock completely while a condition waits; return how often it was taken."""
        depth, self._depth = self._depth, 1
        self.release()
        return depth

    def _acquire_restore(self, depth: int) -> None:
        self.acquire()
        self._depth = depth

    def __enter__(self) -> bool:
        return self.acquire()

    def __exit__(self, *raised: object) -> None:
        self.release()


class Semaphore:
    """Semaphore: a counter of free places; `wake_next_waiter` gives a place to the longest waiting task.

    Python's own class lets a newcomer take that place first, which would change recorded runs.
    """

    def __init__(self, value: int = 1) -> None:
        if value < 0:
            raise ValueError("semaphore initial value must be >= 0")
        self._value = value
        self._waiters: Waiters = deque()

    def acquire(self, blocking: bool = True, timeout: float | None = None) -> bool:
        """Take a place, if necessary after waiting for it; return whether it was taken."""
        if not blocking and timeout is not None:
            raise ValueError(_NO_TIMEOUT)
        if self._value > 0:
            switch_point(TAKES_SEMAPHORE)
        if self._value > 0:
            self._value -= 1
            return True
        return blocking and block_until_woken(self._waiters, timeout, "a semaphore")

    def release(self, n: int = 1) -> None:
        """Give `n` places to the next tasks that wait, or make them free."""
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
    """Semaphore that never has more free places than in the beginning."""

    def __init__(self, value: int = 1) -> None:
        super().__init__(value)
        self._initial_value = value

    def release(self, n: int = 1) -> None:
        """Give `n` places back; raises ValueError if that is more than were taken."""
        if self._value + n > self._initial_value:
            raise ValueError("Semaphore released too many times")
        super().release(n)


# -- Python's own classes on top of these locks


def copy_threading_class(original: type, **names: Any) -> Any:
    """Return a copy of a class of ``threading`` that uses the locks and the clock of the run.

    `names` replace further global names of that module.
    """
    own = {"Lock": Lock, "RLock": RLock, "_time": _virtual_seconds}
    module = {**vars(real_threading), **own, **names}
    cell = CellType()  # of `super()`

    def copy(value: Any) -> Any:
        if isinstance(value, property):
            return property(copy(value.fget))
        if not isinstance(value, FunctionType):
            return value
        closure = (cell,) if value.__closure__ else None
        return FunctionType(value.__code__, module, value.__name__, value.__defaults__, closure)

    bases = tuple(module.get(base.__name__, base) for base in original.__bases__)
    hidden = ("__dict__", "__weakref__")
    body = {name: copy(value) for name, value in vars(original).items() if name not in hidden}
    cell.cell_contents = made = type(original.__name__, bases, body)
    return made


def _virtual_seconds() -> float:
    return seconds(_scheduler().local_time())


def _wait_for(self: Any, predicate: Callable[[], Any], timeout: float | None = None) -> Any:
    """Wait until `predicate` returns true; return its last value.

    Python's own method computes the time that is left, which as a float may be less than a tick.
    """
    end = None if timeout is None else _scheduler().local_time_after(ticks(timeout))
    while not (result := predicate()):
        left = None if end is None else seconds(end - _scheduler().local_time())
        if left is not None and (left <= 0 or not self.wait(left)):
            return predicate()
        if left is None:
            self.wait()
    return result


def _condition(waits_for: str) -> Any:
    """Return a class `Condition` for threads of a run; `waits_for` names it in error reports."""

    class Notification(Lock):
        _waits_for = waits_for
        _has_switch_points = False

        def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
            """Wait for the notification; without `blocking`, let other tasks run once."""
            return super().acquire(True, timeout if blocking else 0)

    made = copy_threading_class(real_threading.Condition, _allocate_lock=Notification)
    made.wait_for = _wait_for
    return made


Condition = _condition("a notification")
Event = copy_threading_class(real_threading.Event, Condition=_condition("an event"))
Barrier = copy_threading_class(real_threading.Barrier, Condition=_condition("a barrier"))
