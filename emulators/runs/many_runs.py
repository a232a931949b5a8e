"""Many runs of one program, one after another: what need not be done for each of them."""

from __future__ import annotations

import gc
from collections.abc import Iterator
from contextlib import contextmanager

from emulators.base.file_cache import assume_files_unchanged
from emulators.simulation.watchdog import GC_THRESHOLD_MANY_RUNS, rare_garbage_collection

_OBJECTS_OF_SOME_RUNS = 25_000


@contextmanager
def optimized_for_many_runs() -> Iterator[None]:
    """Context manager: look for files only once, and leave the garbage to the end of a run."""
    with assume_files_unchanged(), rare_garbage_collection(GC_THRESHOLD_MANY_RUNS):
        yield


def collect_garbage_between_runs() -> None:
    """Free what earlier runs have left, if that is much. To be called between two runs.

    The last run is mostly still in use. Whatever a collection finds in use it leaves to a later
    one, so to collect after each run would go through everything twice.
    """
    if gc.get_count()[0] > _OBJECTS_OF_SOME_RUNS:
        gc.collect(0)
