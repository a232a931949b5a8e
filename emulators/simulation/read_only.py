"""Context managers in which the code of a device can be called without affecting its run."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from emulators.kernel.decisions import Seeded
from emulators.kernel.scheduler import Scheduler, active_scheduler, set_active_scheduler

_ANY_NUMBERS = Seeded(0)


class beside_run:  # noqa: N801
    """Context manager: code inside it reads the clock of a run, but takes no time or numbers.

    It is entered for each event, and a class is several times as fast as `contextmanager`.
    """

    __slots__ = ("_active", "_scheduler", "_state")

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler

    def __enter__(self) -> None:
        scheduler = self._scheduler
        self._active = active_scheduler()
        self._state = scheduler.current, scheduler.choices, scheduler.input_count
        set_active_scheduler(scheduler)
        scheduler.current = None
        scheduler.choices = _ANY_NUMBERS

    def __exit__(self, *error: object) -> None:
        scheduler = self._scheduler
        scheduler.current, scheduler.choices, scheduler.input_count = self._state
        set_active_scheduler(self._active)


class _MediumToRead:
    """Stands for the medium of a device while it is looked at: nothing can be done with it."""

    def __init__(self, medium: object) -> None:
        self._own = medium

    def __call__(self) -> _MediumToRead:
        return self

    def __getattr__(self, name: str) -> object:
        if name not in ("ids", "ids_of", "now", "neighbors"):
            raise RuntimeError("it must only read, but this call would change the run")
        return getattr(self._own, name)


@contextmanager
def only_reading(device: Any) -> Iterator[None]:
    """Context manager: a device cannot use its medium to send, wait or ask for work."""
    medium = getattr(device, "_medium", None)
    if medium is not None:
        device._medium = _MediumToRead(medium)
    try:
        yield
    finally:
        if medium is not None:
            device._medium = medium
