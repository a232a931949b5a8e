"""Stand-in for ``threading``: a thread that a device starts is one more task of the scheduler.

Locks and the other means of synchronization are in `synchronization`.

A thread runs until it waits: `start()` only makes the new thread ready, and a free lock is taken
immediately. Python allows this order, although it usually lets a new thread start first. Other
orders come from `stress`, `explore` and ``--thread-switches``. Threads and futures hash to serial
numbers, because the standard library keeps them in sets.
"""

from __future__ import annotations

import threading as real_threading
from collections import deque
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from emulators.base.blame import calls_program
from emulators.kernel.scheduler import Scheduler, Task, active_scheduler
from emulators.stand_ins.synchronization import (
    STARTED_THREAD,
    Barrier,
    BoundedSemaphore,
    Condition,
    Event,
    Lock,
    RLock,
    Semaphore,
    Waiters,
    block_until_woken,
    copy_threading_class,
    current_task,
    switch_point,
    wake_next_waiter,
)

THREAD_BEGINS = "begins"
"""What a thread does after its first switch point."""


class SerialHashMixin:
    """Object whose hash is a serial number and no address: a set has the same order in each run."""

    _hash_number: int

    def __new__(cls, *args: Any, **kwargs: Any) -> Any:
        """Return an object with the next number of the device that makes it."""
        made, scheduler = object.__new__(cls), active_scheduler()
        number = id(made)
        if scheduler is not None:
            owner = scheduler.current_owner()
            number = scheduler.hash_counters[owner] = scheduler.hash_counters.get(owner, 0) + 1
        vars(made)["_hash_number"] = number
        return made

    def __hash__(self) -> int:
        return self._hash_number


class Thread(SerialHashMixin):
    """Thread of a device: a task of the scheduler. Outside a run it is a real thread.

    Subclasses have attributes of their own, so it uses no name that Python's class leaves free.
    """

    _initialized = False
    __task: Task | None = None
    __real: real_threading.Thread | None = None
    __main: Thread | None = None
    __is_left_alone = False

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
            daemon = getattr(_by_task.get(current_task()), "_daemonic", False)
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
        self.__task = scheduler.spawn(self.__begin, self.name, _owner(scheduler))
        _by_task[self.__task] = self
        switch_point(STARTED_THREAD)
        self.__is_left_alone = True

    @calls_program
    def __begin(self) -> None:
        if self.__is_left_alone:  # or else its starter has just let it go first
            switch_point(THREAD_BEGINS)
        self.run()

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
        if self.__task is current_task():
            raise RuntimeError("cannot join current thread")
        if self.__task.alive:
            waiters: Waiters = deque()
            self.__task.end_callbacks.append(lambda: wake_next_waiter(waiters))
            block_until_woken(waiters, timeout, f"the end of thread {self.name}")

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
            task.end_callbacks.append(lambda: self.pop(task, None))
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
        task = scheduler.current_task()
        return 0 if task is None else task.number


get_ident = _BuiltIn.get_ident


def current_thread() -> Any:
    """Return the thread that calls this function."""
    scheduler = active_scheduler()
    if scheduler is None:
        return real_threading.current_thread()
    task = scheduler.current_task()
    if task is None:
        return _ThreadOutsideTasks._of_task(None)
    thread = _by_task.get(task)
    if thread is None:
        thread = _by_task[task] = Thread._of_task(task)
    return thread


def current_thread_name() -> str:
    """Return the name of `current_thread`, and take no serial number of the run as that may."""
    if active_scheduler() is None:
        return real_threading.current_thread().name
    task = current_task()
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


def tasks_running_methods_of(owner: object) -> list[Task]:
    """Return the tasks of the threads whose target is a method of an object, or that are it."""
    return [
        task
        for task, thread in _by_task.items()
        if getattr(thread._target, "__self__", thread) is owner
    ]


def _owner(scheduler: Scheduler) -> Any:
    """Return the device to which the running task belongs, or which is being constructed."""
    task = scheduler.current_task()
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


Timer = copy_threading_class(real_threading.Timer, Event=Event, Thread=Thread)


def threading_replacements() -> dict[str, Any]:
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
