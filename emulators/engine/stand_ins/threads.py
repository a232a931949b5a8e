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

from emulators.engine.kernel.scheduler import Task, active_scheduler
from emulators.engine.stand_ins.synchronization import (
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
from emulators.support.base.blame import calls_program

THREAD_BEGINS = "begins"
"""The description of the switch point at which a new thread starts to run."""


class SerialHashMixin:
    """Hashes objects by a serial number instead of an address, so that sets keep their order."""

    _hash_number: int

    def __new__(cls, *args: Any, **kwargs: Any) -> Any:
        """Create an object with the next serial number of the running device."""
        instance = object.__new__(cls)
        scheduler = active_scheduler()
        if scheduler is None:
            number = id(instance)
        else:
            owner = scheduler.current_owner()
            number = scheduler.hash_counters.get(owner, 0) + 1
            scheduler.hash_counters[owner] = number
        vars(instance)["_hash_number"] = number
        return instance

    def __hash__(self) -> int:
        return self._hash_number


class Thread(SerialHashMixin):
    """Stand-in for ``threading.Thread``: a task of the scheduler, or a real thread outside a run.

    Students' subclasses add attributes of their own. To avoid clashes, the attributes that hold our
    state either exist in Python's class too, or are mangled by two leading underscores.
    """

    _initialized = False
    __task: Task | None = None
    __real: real_threading.Thread | None = None
    __main: Thread | None = None
    """The thread in which ``run()`` of the starting device runs."""
    __start_has_returned = False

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
        if daemon is None:  # inherit it from the creating thread
            creator = _threads_by_task.get(current_task())
            daemon = getattr(creator, "_daemonic", False)
        self._daemonic = daemon
        self._target = target
        self._args = tuple(args)
        self._kwargs = dict(kwargs or {})
        self._initialized = True

    @classmethod
    def _of_task(cls, task: Task | None) -> Thread:
        """Return a new `Thread` object for a task that the program has not started as a thread.

        An example is the task of a device's ``run()``. None stands for code outside all tasks.
        """
        thread = cls(name=_MAIN_THREAD_NAME if task is None else task.name)
        thread.__task = task
        return thread

    def _was_started(self) -> bool:
        """Return whether the thread's task comes from `start`, rather than from `_of_task`."""
        return self.__main is not None

    def _main_of_device(self) -> Thread:
        """Return the thread in which ``run()`` of this thread's device runs."""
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
        self.__task = scheduler.spawn(self.__begin, self.name, scheduler.current_owner())
        _register_thread(self.__task, self)
        switch_point(STARTED_THREAD)  # the new thread may run before this method returns
        self.__start_has_returned = True

    @calls_program
    def __begin(self) -> None:
        """Run the thread. This is the entry point of its task."""
        # If `start` has not returned, its switch point has just chosen to run this thread first.
        if self.__start_has_returned:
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


_threads_by_task: dict[Any, Thread] = {}
"""The threads of the living tasks."""


def _register_thread(task: Task, thread: Thread) -> None:
    if task.alive:  # A task may ask for its thread while it is being ended.
        _threads_by_task[task] = thread
        task.end_callbacks.append(lambda: _threads_by_task.pop(task, None))


_MAIN_THREAD_NAME = "MainThread"


class _ThreadOutsideTasks(Thread):
    """Thread object for code that runs outside every task, as a constructor does."""

    def is_alive(self) -> bool:
        return True

    @property
    def ident(self) -> int | None:
        """The number that `get_ident` returns outside every task."""
        return 0


class _BuiltIn:
    """Holds `get_ident` as a class method, so that like the built-in it never receives a `self`."""

    @classmethod
    def get_ident(cls) -> int:
        """Return the number of the running task, 0 outside tasks, or the real id outside a run."""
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
        return _ThreadOutsideTasks._of_task(task=None)
    thread = _threads_by_task.get(task)
    if thread is None:
        thread = Thread._of_task(task)
        _register_thread(task, thread)
    return thread


def current_thread_name() -> str:
    """Return the name of the calling thread.

    Unlike `current_thread`, this never creates a thread object, which would use up a serial number.
    """
    if active_scheduler() is None:
        return real_threading.current_thread().name
    task = current_task()
    thread_or_task = _threads_by_task.get(task, task)
    return getattr(thread_or_task, "name", _MAIN_THREAD_NAME)  # outside tasks there is no name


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
    port = scheduler.current_owner()
    device_threads = [thread for task, thread in _threads_by_task.items() if task.owner is port]
    threads = [current_thread(), main_thread(), *device_threads]
    return list(dict.fromkeys(threads))  # without duplicates


def is_thread(task: Task) -> bool:
    """Return whether a task is a thread that the program has started."""
    return thread_of(task) is not None


def thread_of(task: Task) -> Thread | None:
    """Return the thread that the program has started for a task, or None if there is none."""
    thread = _threads_by_task.get(task)
    return thread if thread is not None and thread._was_started() else None


def tasks_running_methods_of(owner: object) -> list[Task]:
    """Return the tasks of the threads that run a method of `owner`.

    A thread counts if its target is a bound method of `owner`. A thread with any other target, or
    with no target, counts only if it is `owner` itself.
    """
    tasks = []
    for task, thread in _threads_by_task.items():
        # A target that is a method belongs to its object. Any other thread stands for itself.
        thread_owner = getattr(thread._target, "__self__", thread)
        if thread_owner is owner:
            tasks.append(task)
    return tasks


def active_count() -> int:
    """Return the number of living threads of the calling device."""
    return len(active_threads())


class local:  # noqa: N801
    """Stand-in for ``threading.local``: an object whose attributes are separate for each thread."""

    def __new__(cls, *args: Any, **kwargs: Any) -> Any:
        """Return an object whose ``__init__`` is called again in each thread that uses it."""
        if (args or kwargs) and cls.__init__ is object.__init__:
            raise TypeError("Initialization arguments are not supported")
        instance = super().__new__(cls)
        # `__values` holds the attributes of each thread, and `__begin` initializes them for a new
        # thread. Both are shared by all threads, so they bypass our `__setattr__`.
        object.__setattr__(instance, "__values", {get_ident(): {}})
        object.__setattr__(instance, "__begin", lambda: instance.__init__(*args, **kwargs))  # type: ignore[misc]
        return instance

    def __getattribute__(self, name: str) -> Any:
        """Look up an attribute among those of the running thread, and then in the usual way."""
        if name == "__dict__":
            return _thread_attributes(self)
        try:
            return _thread_attributes(self)[name]
        except KeyError:
            return object.__getattribute__(self, name)

    def __setattr__(self, name: str, value: Any) -> None:
        """Set an attribute for the running thread only, unless it is a property or a slot."""
        values = _thread_attributes(self)
        if hasattr(getattr(type(self), name, None), "__set__"):  # a property or a slot
            object.__setattr__(self, name, value)
        else:
            values[name] = value

    def __delattr__(self, name: str) -> None:
        try:
            del _thread_attributes(self)[name]
        except KeyError:
            object.__delattr__(self, name)


def _thread_attributes(instance: local) -> dict[str, Any]:
    """Return the attributes that a `local` object has in the running thread.

    On a thread's first access, this calls the object's ``__init__`` again.
    """
    # `local.__getattribute__` calls this function, so it has to be bypassed here.
    by_thread: dict[int, dict[str, Any]] = object.__getattribute__(instance, "__values")
    attributes = by_thread.get(get_ident())
    if attributes is None:
        attributes = {}
        by_thread[get_ident()] = attributes
        call_init = object.__getattribute__(instance, "__begin")
        call_init()
    return attributes


Timer = copy_threading_class(real_threading.Timer, Event=Event, Thread=Thread)


def threading_replacements() -> dict[str, Any]:
    """Return the functions and classes that replace those of ``threading``."""
    classes = (Lock, RLock, Condition, Event, Semaphore, BoundedSemaphore, Barrier, Thread, Timer)
    return {
        **{cls.__name__: cls for cls in classes},
        "local": local,
        "current_thread": current_thread,
        "currentThread": current_thread,
        "main_thread": main_thread,
        "get_ident": get_ident,
        "get_native_id": get_ident,
        "active_count": active_count,
        "activeCount": active_count,
        "enumerate": active_threads,
        # Private names of ``threading``. The hooks for the end of the process do nothing here.
        "_register_atexit": lambda function, *args, **kwargs: None,
        "_allocate_lock": Lock,
        "_shutdown": lambda: None,
    }
