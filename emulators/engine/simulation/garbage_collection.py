"""Makes garbage collection rare during a run, which creates many objects that stay alive."""

from __future__ import annotations

import gc
from collections.abc import Iterator
from contextlib import contextmanager

GC_THRESHOLD_ONE_RUN = 50_000
"""New objects after which garbage is collected during a run. Python's own threshold is 700."""
GC_THRESHOLD_MANY_RUNS = 1_000_000
"""The threshold for a caller that collects after each run. It is more than a usual run allocates,
and amounts to some 100 MB at most."""
_GC_THRESHOLDS_OF_OLDER_GENERATIONS = (20, 10)


@contextmanager
def rare_garbage_collection(objects: int = GC_THRESHOLD_ONE_RUN) -> Iterator[None]:
    """Context manager in which garbage is collected only after `objects` new objects.

    A threshold that is already higher is kept.
    """
    previous_thresholds = gc.get_threshold()
    youngest_generation_threshold, _, _ = previous_thresholds
    threshold = max(objects, youngest_generation_threshold)
    gc.set_threshold(threshold, *_GC_THRESHOLDS_OF_OLDER_GENERATIONS)
    try:
        yield
    finally:
        gc.set_threshold(*previous_thresholds)
