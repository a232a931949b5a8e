"""Stand-ins that reject the parts of the standard library that cannot be used during a run.

Each raises a `Refusal` that gives the reason and says what to use instead.
"""

from __future__ import annotations

import inspect
import sys
from types import ModuleType
from typing import Any

from emulators.engine.kernel.scheduler import active_scheduler
from emulators.support.base.errors import Refusal
from emulators.support.base.source_locations import is_library_file, location_of_frame

REFUSED_BY_MODULE = {
    "os": (
        ("_exit", "abort"),
        "os.{}() would end all devices at once, without a result",
        "return from run(), or call sys.exit(): that ends one device",
    ),
    "asyncio": (
        (
            "run",
            "Runner",
            "get_event_loop",
            "new_event_loop",
            "get_event_loop_policy",
            "EventLoop",
            "SelectorEventLoop",
            "ProactorEventLoop",
        ),
        "an asyncio event loop waits for the real clock, which is not part of a run",
        "write run() without async and await; docs/how-to/devices.md shows what to use instead",
    ),
    "multiprocessing": (
        (
            "Process",
            "Pool",
            "Queue",
            "SimpleQueue",
            "JoinableQueue",
            "Pipe",
            "Manager",
            "Lock",
            "RLock",
            "Condition",
            "Event",
            "Semaphore",
            "BoundedSemaphore",
            "Barrier",
            "Value",
            "Array",
            "get_context",
        ),
        "multiprocessing starts real processes, which are not part of a run",
        "use threading.Thread and queue.Queue instead: in a run they are deterministic",
    ),
}
"""For each module: its refused names, the reason, and what to try instead."""


def refusing_replacements(real: ModuleType) -> dict[str, Any]:
    """Return the classes that replace the refused names of a module."""
    names, problem, hint = REFUSED_BY_MODULE[real.__name__]
    return {
        name: _make_refusing_class(name, getattr(real, name), problem.format(name), hint)
        for name in names
        if hasattr(real, name)
    }


def _make_refusing_class(name: str, real: Any, problem: str, hint: str) -> type:
    """Return a class that raises `Refusal` when it is called in a run, and otherwise calls `real`.

    The scheduler is notified first, because an executor or an ``except`` may swallow the exception.
    """

    class Refusing:
        def __new__(cls, *args: Any, **kwargs: Any) -> Any:
            """Refuse the call during a run; outside a run, forward it to the real callable."""
            scheduler = active_scheduler()
            if scheduler is None:
                return real(*args, **kwargs)
            for argument in args:
                if inspect.iscoroutine(argument):
                    argument.close()  # or Python warns that it was never awaited
            location = location_of_frame(sys._getframe())
            if location is not None and is_library_file(location.file):
                location = None  # a line of a library is not one that the student can change
            refusal = Refusal(problem, hint, location)
            scheduler.on_refusal(refusal)
            raise refusal

    Refusing.__name__ = name
    return Refusing
