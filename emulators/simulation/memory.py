"""The memory of this process and of the machine, to tell when a run or a search grows without end.

A plain run asks only for `peak_memory`, which needs no psutil.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import cache, partial
from importlib.util import find_spec
from io import FileIO
from pathlib import Path
from types import ModuleType

from emulators.bootstrap.file_locations import IN_BROWSER

if sys.platform == "win32":
    import ctypes

    _read_counters = ctypes.WinDLL("kernel32").K32GetProcessMemoryInfo
elif sys.platform != "emscripten":
    import resource

MAX_MEMORY_GROWTH = 300_000_000
"""Bytes by which the process may grow during a run."""
_LEAST_AVAILABLE = 400_000_000
"""Bytes that are left to other programs."""
_OF_LINUX = Path("/proc/self/statm")
"""psutil would open it anew for each look, which a submission's sandbox does not allow."""


def install_psutil() -> None:
    """Install psutil if it is missing, so that this does not happen in the middle of the work."""
    if not IN_BROWSER:
        find_spec("psutil")  # the import hook of bootstrap/dependencies.py answers


@cache
def load_psutil() -> ModuleType | None:
    """Return the module psutil, or None where it cannot be had, as in a browser or offline."""
    if IN_BROWSER:
        return None
    try:
        import psutil
    except ImportError:
        return None
    return psutil


def is_memory_low() -> bool:
    """Return whether the machine is known to have little memory left."""
    psutil = load_psutil()
    return psutil is not None and psutil.virtual_memory().available < _LEAST_AVAILABLE


@contextmanager
def track_memory_growth() -> Iterator[Callable[[], int]]:
    """Context manager: give a function that returns by how many bytes the process has grown.

    Where nothing tells what is in use, only growth beyond the earlier peak counts.
    """
    with ExitStack() as stack:
        in_use: Callable[[], int]
        try:
            in_use = partial(_resident, os.pread, stack.enter_context(_OF_LINUX.open("rb", 0)))
        except (OSError, AttributeError):  # Wine shows the files of Linux, and lacks its calls
            process = psutil.Process() if (psutil := load_psutil()) else None
            in_use = (lambda: process.memory_info().rss) if process else peak_memory
        before = in_use()
        yield lambda: in_use() - before


def _resident(read: Callable[[int, int, int], bytes], file: FileIO) -> int:
    try:
        return int(read(file.fileno(), 200, 0).split()[1]) * os.sysconf("SC_PAGE_SIZE")
    except (OSError, ValueError, IndexError):  # another thread asks just as it is closed
        return 0


def peak_memory() -> int:
    """Return the most bytes that this process has had so far, or 0 where that is not known."""
    if sys.platform == "emscripten":
        return 0
    if sys.platform == "win32":
        counters = (ctypes.c_size_t * 10)()  # PROCESS_MEMORY_COUNTERS: 8 bytes, then the peak
        _read_counters(ctypes.c_void_p(-1), counters, ctypes.sizeof(counters))
        return int(counters[8 // ctypes.sizeof(ctypes.c_size_t)])
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return peak if sys.platform == "darwin" else 1024 * peak
