"""Stand-in for ``threading``: a thread that a device starts is one more task of the scheduler.

Locks, semaphores and threads are written here; every wait goes through `block`. Conditions, events,
barriers and timers are Python's own classes, which use these locks and threads.
"""

from __future__ import annotations

import threading as real_threading
from collections import deque
from collections.abc import Callable, Iterable, Mapping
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


def block(waiters: Waiters, timeout: float | None, what: str) -> bool:
    """Suspend the running task until `release` wakes it; return False after `timeout` seconds.

    `what` names what it waits for, in the report of a deadlock.
    """
    scheduler = _scheduler()
    task = scheduler.task()
    if task is None:
        raise StudentError(
            f"waiting for {what} outside run() would last for ever",
            "wait within run() of a device, or in a thread that a device starts",
        )
    waiter = _Waiter(task)
    waiters.append(waiter)
    timer = None
    if timeout is not None:
        end = scheduler.time_after(ticks(max(0.0, timeout)))
        timer = scheduler.call_at(end, lambda: _expire(scheduler, waiters, waiter))
    scheduler.park(what)
    if timer is not None:
        timer.cancel()
    return waiter.released


def _expire(scheduler: Scheduler, waiters: Waiters, waiter: _Waiter) -> None:
    if waiter in waiters:
        waiters.remove(waiter)
        scheduler.wake(waiter.task)


def release(waiters: Waiters) -> bool:
    """Wake the task that has waited longest; return False if none waits."""
    while waiters:
        waiter = waiters.popleft()
        if waiter.task.alive:
            waiter.released = True
            _scheduler().wake(waiter.task)
            return True
    return False


def _current_task() -> object:
    scheduler = active_scheduler()
    return (scheduler and scheduler.task()) or "outside"


class Lock:
    """Mutual exclusion lock; `release` hands it to the task that has waited longest."""

    _waits_for = "a lock"

    def __init__(self) -> None:
        self._locked = False
        self._waiters: Waiters = deque()

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        """Acquire the lock, waiting if necessary; return whether it was acquired."""
        if timeout != -1 and (timeout < 0 or not blocking):
            raise ValueError(_NO_TIMEOUT if timeout >= 0 else "timeout value must be positive")
        if not self._locked:
            self._locked = True
            return True
        if not blocking:
            return False
        return block(self._waiters, None if timeout < 0 else timeout, self._waits_for)

    def release(self) -> None:
        """Release the lock, and give it to the next waiting task."""
        if not self._locked:
            raise RuntimeError("release unlocked lock")
        self._locked = release(self._waiters)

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
        if self._owner is not None and self._owner is _current_task():
            self._depth += 1
            return True
        taken = self._lock.acquire(blocking, timeout)
        if taken:
            self._owner, self._depth = _current_task(), 1
        return taken

    def release(self) -> None:
        """Undo one `acquire`; after the last one the lock is free."""
        if self._owner is not _current_task():
            raise RuntimeError("cannot release un-acquired lock")
        self._depth -= 1
        if not self._depth:
            self._owner = None
            self._lock.release()

    def locked(self) -> bool:
        """Return whether a task holds the lock."""
        return self._lock.locked()

    def _is_owned(self) -> bool:
        return self._owner is _current_task()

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
    """Semaphore: a counter of free places; `release` gives a place to the longest waiting task.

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
            self._value -= 1
            return True
        return blocking and block(self._waiters, timeout, "a semaphore")

    def release(self, n: int = 1) -> None:
        """Give `n` places to the next tasks that wait, or make them free."""
        if n < 1:
            raise ValueError("n must be one or more")
        for _ in range(n):
            if not release(self._waiters):
                self._value += 1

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


class Numbered:
    """Object whose hash is a serial number and no address: a set has the same order in each run."""

    _hash_number: int

    def __new__(cls, *args: Any, **kwargs: Any) -> Any:
        """Return an object with the next number of the device that makes it."""
        made, scheduler = object.__new__(cls), active_scheduler()
        number = id(made)
        if scheduler is not None:
            owner = scheduler.owner()
            number = scheduler.numbered[owner] = scheduler.numbered.get(owner, 0) + 1
        vars(made)["_hash_number"] = number
        return made

    def __hash__(self) -> int:
        return self._hash_number


class Thread(Numbered):
    """Thread of a device: a task of the scheduler. Outside a run it is a real thread.

    Subclasses have attributes of their own, so it uses no name that Python's class leaves free.
    """

    _initialized = False
    __task: Task | None = None
    __real: real_threading.Thread | None = None
    __main: Thread | None = None

    def __init__(
        self,
        group: None = None,
        target: Callable[..., Any] | None = None,
        name: str | None = None,
        args: Iterable[Any] = (),
        kwargs: Mapping[str, Any] | None = None,
        *,
        daemon: bool | None = None,
        context: Any = None,
    ) -> None:
        assert group is None, "group argument must be None for now"
        scheduler = active_scheduler()
        number = scheduler.next_serial() if scheduler is not None else 0
        self._name = str(name) if name is not None else f"Thread-{number}"
        if daemon is None:
            daemon = getattr(_by_task.get(_current_task()), "_daemonic", False)
        self._daemonic = daemon
        self._target = target
        self._args = tuple(args)
        self._kwargs = dict(kwargs or {})
        self._initialized = True

    @classmethod
    def _of_task(cls, task: Task | None) -> Thread:
        """Return a thread for a task that no `Thread` has started, as the ``run()`` of a device."""
        thread = cls(name=_MAIN if task is None else task.name)
        thread.__task = task
        return thread

    def _main_of_device(self) -> Thread:
        return self.__main or self

    def start(self) -> None:
        """Start the thread."""
        if not self._initialized:
            raise RuntimeError("thread.__init__() not called")
        if self.__task is not None or self.__real is not None:
            raise RuntimeError("threads can only be started once")
        scheduler = active_scheduler()
        if scheduler is None:
            self.__real = real_threading.Thread(target=self.run, name=self.name, daemon=True)
            self.__real.start()
            return
        self.__main = main_thread()
        self.__task = scheduler.spawn(self.run, self.name, _owner(scheduler))
        _by_task[self.__task] = self

    def run(self) -> None:
        """Call the target; a subclass may override this method."""
        if self._target is not None:
            self._target(*self._args, **self._kwargs)

    def join(self, timeout: float | None = None) -> None:
        """Wait until the thread has ended."""
        if self.__real is not None:
            return self.__real.join(timeout)
        if self.__task is None:
            raise RuntimeError("cannot join thread before it is started")
        if self.__task is _current_task():
            raise RuntimeError("cannot join current thread")
        if self.__task.alive:
            waiters: Waiters = deque()
            self.__task.at_end.append(lambda: release(waiters))
            block(waiters, timeout, f"the end of thread {self.name}")

    def is_alive(self) -> bool:
        """Return whether the thread has started and not ended."""
        if self.__real is not None:
            return self.__real.is_alive()
        return self.__task is not None and self.__task.alive

    @property
    def ident(self) -> int | None:
        """Number of the thread, or None before it has started."""
        if self.__real is not None:
            return self.__real.ident
        return None if self.__task is None else self.__task.number

    native_id = ident

    @property
    def name(self) -> str:
        """Name of the thread."""
        return self._name

    @name.setter
    def name(self, name: str) -> None:
        self._name = str(name)

    @property
    def daemon(self) -> bool:
        """Whether it is a daemon; that has no effect, as all threads end with the run."""
        return self._daemonic

    @daemon.setter
    def daemon(self, daemon: bool) -> None:
        if self.__task is not None or self.__real is not None:
            raise RuntimeError("cannot set daemon status of active thread")
        self._daemonic = daemon

    def getName(self) -> str:  # noqa: N802
        """Return the name."""
        return self.name

    def setName(self, name: str) -> None:  # noqa: N802
        """Set the name."""
        self.name = name

    def isDaemon(self) -> bool:  # noqa: N802
        """Return whether it is a daemon."""
        return self.daemon

    def setDaemon(self, daemonic: bool) -> None:  # noqa: N802
        """Set whether it is a daemon."""
        self.daemon = daemonic

    def __repr__(self) -> str:
        return f"<Thread({self.name})>"


class _ThreadsByTask(dict[Any, Thread]):
    """Dictionary of threads by task; a task that ends removes itself."""

    def __setitem__(self, task: Task, thread: Thread) -> None:
        super().__setitem__(task, thread)
        if task.alive:
            task.at_end.append(lambda: self.pop(task, None))
        else:  # it asks while it is being ended
            del self[task]


_by_task = _ThreadsByTask()
_MAIN = "MainThread"


class _ThreadOutsideTasks(Thread):
    """Thread object for code that runs outside every task, as a constructor does."""

    def is_alive(self) -> bool:
        return True

    @property
    def ident(self) -> int | None:
        """The number that `get_ident` has there."""
        return 0


class _BuiltIn:
    """A function that Python has built in: kept in a class, it gets no `self`."""

    @classmethod
    def get_ident(cls) -> int:
        """Return the number of the running task."""
        scheduler = active_scheduler()
        if scheduler is None:
            return real_threading.get_ident()
        task = scheduler.task()
        return 0 if task is None else task.number


get_ident = _BuiltIn.get_ident


def current_thread() -> Any:
    """Return the thread that calls this function."""
    scheduler = active_scheduler()
    if scheduler is None:
        return real_threading.current_thread()
    task = scheduler.task()
    if task is None:
        return _ThreadOutsideTasks._of_task(None)
    thread = _by_task.get(task)
    if thread is None:
        thread = _by_task[task] = Thread._of_task(task)
    return thread


def current_name() -> str:
    """Return the name of `current_thread`, and take no serial number of the run as that may."""
    if active_scheduler() is None:
        return real_threading.current_thread().name
    task = _current_task()
    return getattr(_by_task.get(task, task), "name", _MAIN)


def main_thread() -> Any:
    """Return the thread in which ``run()`` of the calling device runs."""
    if active_scheduler() is None:
        return real_threading.main_thread()
    return current_thread()._main_of_device()


def active_threads() -> list[Any]:
    """Return the living threads of the calling device."""
    scheduler = active_scheduler()
    if scheduler is None:
        return real_threading.enumerate()
    owner = _owner(scheduler)
    own = [thread for task, thread in _by_task.items() if task.owner is owner]
    return list(dict.fromkeys([current_thread(), main_thread(), *own]))


def _owner(scheduler: Scheduler) -> Any:
    """Return the device to which the running task belongs, or which is being constructed."""
    task = scheduler.task()
    return scheduler.callback_owner if task is None else task.owner


def active_count() -> int:
    """Return the number of living threads of the calling device."""
    return len(active_threads())


class local:  # noqa: N801
    """Object with attributes of its own for each thread."""

    def __new__(cls, *args: Any, **kwargs: Any) -> Any:
        """Return an object whose ``__init__`` is called again in each thread that uses it."""
        if (args or kwargs) and cls.__init__ is object.__init__:
            raise TypeError("Initialization arguments are not supported")
        made = super().__new__(cls)
        object.__setattr__(made, "__values", {get_ident(): {}})
        object.__setattr__(made, "__begin", lambda: made.__init__(*args, **kwargs))  # type: ignore[misc]
        return made

    def __getattribute__(self, name: str) -> Any:
        if name == "__dict__":
            return _values_of(self)
        try:
            return _values_of(self)[name]
        except KeyError:
            return object.__getattribute__(self, name)

    def __setattr__(self, name: str, value: Any) -> None:
        values = _values_of(self)
        if hasattr(getattr(type(self), name, None), "__set__"):  # a property or a slot
            object.__setattr__(self, name, value)
        else:
            values[name] = value

    def __delattr__(self, name: str) -> None:
        try:
            del _values_of(self)[name]
        except KeyError:
            object.__delattr__(self, name)


def _values_of(holder: local) -> dict[str, Any]:
    """Return the attributes that a `local` object has in the running thread."""
    values: dict[int, dict[str, Any]] = object.__getattribute__(holder, "__values")
    own = values.get(get_ident())
    if own is None:
        own = values[get_ident()] = {}
        object.__getattribute__(holder, "__begin")()
    return own


# -- Python's own classes on top of these locks and threads


def _copy_class(original: type, **names: Any) -> Any:
    """Return a copy of a class of ``threading`` that uses the locks and the clock of the run.

    That are the locks and threads of this file, the virtual clock, and `names`.
    """
    own = {"Lock": Lock, "RLock": RLock, "Thread": Thread, "_time": _virtual_seconds}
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

        def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
            """Wait for the notification; without `blocking`, let other tasks run once."""
            return super().acquire(True, timeout if blocking else 0)

    made = _copy_class(real_threading.Condition, _allocate_lock=Notification)
    made.wait_for = _wait_for
    return made


Condition = _condition("a notification")
Event = _copy_class(real_threading.Event, Condition=_condition("an event"))
Barrier = _copy_class(real_threading.Barrier, Condition=_condition("a barrier"))
Timer = _copy_class(real_threading.Timer, Event=Event)


def threading_names() -> dict[str, Any]:
    """Return the functions and classes that replace those of ``threading``."""
    classes = (Lock, RLock, Condition, Event, Semaphore, BoundedSemaphore, Barrier, Thread, Timer)
    return {
        **{made.__name__: made for made in classes},
        "local": local,
        "current_thread": current_thread,
        "currentThread": current_thread,
        "main_thread": main_thread,
        "get_ident": get_ident,
        "get_native_id": get_ident,
        "active_count": active_count,
        "activeCount": active_count,
        "enumerate": active_threads,
        "_register_atexit": lambda function, *args, **kwargs: None,
        "_allocate_lock": Lock,
        "_shutdown": lambda: None,
    }
