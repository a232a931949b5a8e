"""Context managers in which the code of a device can be called without affecting its run."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import Any

from emulators.engine.kernel.decisions import Seeded
from emulators.engine.kernel.scheduler import Scheduler, active_scheduler, set_active_scheduler
from emulators.engine.kernel.thread_state import active_old_rules

_THROWAWAY_DECISIONS = Seeded(0)
"""Supplies the random numbers inside `beside_run`, so that those of the run are not used up."""


class beside_run:  # noqa: N801
    """Context manager in which code can read the clock of a run without affecting the run.

    No virtual time passes inside it, and random numbers come from a separate source. It is a class
    because it is entered for each event, and `contextmanager` is several times slower.
    """

    __slots__ = ("_previous_scheduler", "_saved_state", "_scheduler")

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler

    def __enter__(self) -> None:
        """Activate the scheduler, but without a current task and with throwaway random numbers."""
        scheduler = self._scheduler
        self._previous_scheduler = active_scheduler()
        self._saved_state = scheduler.current, scheduler.choices, scheduler.input_count
        if self._previous_scheduler is not scheduler:
            set_active_scheduler(scheduler)
        scheduler.current = None
        scheduler.choices = _THROWAWAY_DECISIONS

    def __exit__(self, *error: object) -> None:
        """Restore the state of the scheduler, and the scheduler that was active before."""
        scheduler = self._scheduler
        scheduler.current, scheduler.choices, scheduler.input_count = self._saved_state
        if self._previous_scheduler is not scheduler:
            set_active_scheduler(self._previous_scheduler)


def beside_printed_run() -> AbstractContextManager[None]:
    """Return a context manager for the program's code that is called only to print a run.

    A `__str__` that reads the clock would otherwise give another run than ``--quiet`` does.
    """
    scheduler = active_scheduler()
    if scheduler is None or active_old_rules().printing_affects_run:
        return nullcontext()
    return beside_run(scheduler)


class _ReadOnlyMedium:
    """Stands in for the medium of a device that is being inspected, and allows only reading."""

    def __init__(self, medium: object) -> None:
        self._medium = medium

    def __call__(self) -> _ReadOnlyMedium:
        """Return this object, to support the spelling ``self.medium()``."""
        return self

    def __getattr__(self, name: str) -> object:
        """Return a read-only attribute of the real medium. Raise `RuntimeError` for any other."""
        if name not in ("ids", "ids_of", "now", "neighbors"):
            raise RuntimeError("it must only read, but this call would change the run")
        return getattr(self._medium, name)


@contextmanager
def only_reading(device: Any) -> Iterator[None]:
    """Context manager in which a device cannot use its medium to send, wait or ask for work."""
    medium = getattr(device, "_medium", None)
    if medium is not None:
        device._medium = _ReadOnlyMedium(medium)
    try:
        yield
    finally:
        if medium is not None:
            device._medium = medium
