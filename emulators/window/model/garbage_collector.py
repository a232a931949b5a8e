"""Garbage collection in the window's thread, where Qt objects have to be destroyed."""

from __future__ import annotations

import gc
from functools import cache

from PyQt6.QtCore import QObject, QTimer

INTERVAL = 100
"""Milliseconds between two looks: so long garbage can wait, some megabytes at most."""
_OLDER = 10
"""Every so many times the next older generation is collected too, as Python itself has it."""


class GarbageCollector(QObject):
    """Collects garbage in the window's thread only, because Qt objects need that.

    Invariant: Python's own collecting is off exactly while somebody does, if it was on before.
    """

    def __init__(self) -> None:
        super().__init__()
        self._holders = 0
        self._was_on = False
        self._collected = 0
        self._timer = QTimer(self)
        self._timer.setInterval(INTERVAL)
        self._timer.timeout.connect(self.look)

    def hold(self) -> None:
        """Switch off Python's own garbage collection."""
        self._holders += 1
        if self._holders == 1:
            self._was_on = gc.isenabled()
            gc.disable()
            self._timer.start()

    def release(self) -> None:
        """Switch Python's own garbage collection on again, after the last `hold` is released."""
        self._holders -= 1
        if self._holders == 0:
            self._timer.stop()
            if self._was_on:
                gc.enable()

    def look(self) -> None:
        """Collect garbage if enough new objects were created."""
        if gc.get_count()[0] <= gc.get_threshold()[0]:
            return
        self._collected += 1
        generations = (2, 1, 0)
        gc.collect(next(one for one in generations if self._collected % _OLDER**one == 0))


@cache
def garbage_collector() -> GarbageCollector:
    """Return the garbage collector of this process; create it at the first call."""
    return GarbageCollector()
