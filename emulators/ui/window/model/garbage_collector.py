"""Moves garbage collection into the window's thread.

Python collects garbage in whichever thread happens to allocate, but a Qt object must be destroyed
in the thread that owns it. So automatic collection is off while a run has a thread of its own.
"""

from __future__ import annotations

import gc
from functools import cache

from PyQt6.QtCore import QObject, QTimer

CHECK_INTERVAL_MS = 100
"""How often garbage is looked for. In this time, a few megabytes of it pile up at most."""
_COLLECTIONS_PER_GENERATION = 10
"""After this many collections, the next older generation is collected too, as Python does it."""


class GarbageCollector(QObject):
    """Collects garbage from a timer in the window's thread, as long as anybody holds it."""

    def __init__(self) -> None:
        super().__init__()
        self._hold_count = 0
        self._was_gc_enabled = False
        self._collection_count = 0
        self._timer = QTimer(self)
        self._timer.setInterval(CHECK_INTERVAL_MS)
        self._timer.timeout.connect(self.collect_if_due)

    def hold(self) -> None:
        """Take over from Python's automatic collection, until `release` is called."""
        self._hold_count += 1
        if self._hold_count == 1:
            self._was_gc_enabled = gc.isenabled()
            gc.disable()
            self._timer.start()

    def release(self) -> None:
        """Undo one `hold`. After the last one, Python's automatic collection is as it was."""
        self._hold_count -= 1
        if self._hold_count == 0:
            self._timer.stop()
            if self._was_gc_enabled:
                gc.enable()

    def collect_if_due(self) -> None:
        """Collect garbage if so many objects have been created that Python would do so."""
        new_object_count, *_ = gc.get_count()
        threshold, *_ = gc.get_threshold()
        if new_object_count <= threshold:
            return
        self._collection_count += 1
        if self._collection_count % _COLLECTIONS_PER_GENERATION**2 == 0:
            gc.collect(generation=2)
        elif self._collection_count % _COLLECTIONS_PER_GENERATION == 0:
            gc.collect(generation=1)
        else:
            gc.collect(generation=0)


@cache
def get_garbage_collector() -> GarbageCollector:
    """Return the garbage collector of this process, which the first call creates."""
    return GarbageCollector()
