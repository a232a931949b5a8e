"""Speeds up a long series of runs of one program, such as those of `stress` or of grading."""

from __future__ import annotations

import gc
from collections.abc import Iterator
from contextlib import contextmanager

from emulators.engine.simulation.garbage_collection import (
    GC_THRESHOLD_MANY_RUNS,
    rare_garbage_collection,
)
from emulators.support.base.file_cache import assume_files_unchanged

_GC_OBJECT_THRESHOLD = 25_000
"""The number of new objects, those of several runs, at which a collection is worthwhile."""


@contextmanager
def optimized_for_many_runs() -> Iterator[None]:
    """Within the block, look up each file only once, and rarely collect garbage during a run."""
    with assume_files_unchanged(), rare_garbage_collection(GC_THRESHOLD_MANY_RUNS):
        yield


def collect_garbage_between_runs() -> None:
    """Free the objects of earlier runs, if many have piled up. Call this between two runs.

    Most objects of the latest run are still in use, and a collection leaves those to a later one.
    Collecting after every run would therefore visit every object twice.
    """
    young_objects, _, _ = gc.get_count()
    if young_objects > _GC_OBJECT_THRESHOLD:
        gc.collect(generation=0)
