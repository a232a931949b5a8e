"""The memory of this process, to tell when a run grows without end."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from io import FileIO
from pathlib import Path

if sys.platform not in ("win32", "emscripten"):
    import resource

MOST_GROWTH = 300_000_000
"""Bytes by which the process may grow during a run."""
_OF_LINUX = Path("/proc/self/statm")


@contextmanager
def growth_of_memory() -> Iterator[Callable[[], int]]:
    """Context manager: give a function that returns by how many bytes the process has grown.

    Where the system does not tell what is in use, only growth beyond the earlier peak counts.
    """
    with ExitStack() as stack:
        in_use: Callable[[], int]
        try:
            in_use = partial(_resident, stack.enter_context(_OF_LINUX.open("rb", 0)))
        except OSError:
            in_use = peak_memory
        before = in_use()
        yield lambda: in_use() - before


def _resident(file: FileIO) -> int:
    try:
        return int(os.pread(file.fileno(), 200, 0).split()[1]) * os.sysconf("SC_PAGE_SIZE")
    except (OSError, ValueError, IndexError):  # another thread asks just as it is closed
        return 0


def peak_memory() -> int:
    """Return the most bytes that this process has had so far, or 0 where that is not known."""
    if sys.platform in ("win32", "emscripten"):
        return 0
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return peak if sys.platform == "darwin" else 1024 * peak
