"""Measures memory use, in order to stop a run or a search that grows without end.

An ordinary run only calls `peak_memory`, which does not need psutil.
"""

from __future__ import annotations

import ctypes
import os
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import cache, partial
from importlib.util import find_spec
from io import FileIO
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING

from emulators.support.bootstrap.file_locations import IN_BROWSER

if TYPE_CHECKING:
    from psutil import Process

if sys.platform == "win32":
    _get_process_memory_info = ctypes.WinDLL("kernel32").K32GetProcessMemoryInfo
elif sys.platform != "emscripten":
    import resource

_proc_pid_rusage: Callable[..., int] | None = None
if sys.platform == "darwin":
    # It is looked up now, because the sandbox does not allow that in the middle of a run.
    _proc_pid_rusage = getattr(ctypes.pythonapi, "proc_pid_rusage", None)

MAX_MEMORY_GROWTH = 300_000_000
"""Bytes by which the process may grow during a run."""
MAX_BYTES = 10_000_000
"""The total size of its messages, as its statistics count it, at which a run is too costly."""
_MIN_AVAILABLE_MEMORY = 400_000_000
"""Bytes of the machine's memory that should remain available to other programs."""
_STATM_PATH = Path("/proc/self/statm")
"""Where Linux reports memory use. It is opened once and kept open. psutil would reopen it for each
measurement, which the sandbox of a submission does not allow."""
_STATM_MAX_BYTES = 200


def install_psutil() -> None:
    """Install psutil if it is missing, so that this does not happen in the middle of the work."""
    if not IN_BROWSER:
        find_spec("psutil")  # triggers the import hook of support/bootstrap/dependencies.py


@cache
def load_psutil() -> ModuleType | None:
    """Return the module psutil, or None if it is not available, as in a browser or offline."""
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
    return psutil is not None and psutil.virtual_memory().available < _MIN_AVAILABLE_MEMORY


@contextmanager
def track_memory_growth() -> Iterator[Callable[[], int]]:
    """Yield a function that returns by how many bytes the process has grown inside the block.

    If the current memory use cannot be measured, only growth beyond the earlier peak counts.
    """
    with ExitStack() as stack:
        measure: Callable[[], int]
        try:
            # Both the function and the file are needed. Under Wine, only the file exists.
            pread = os.pread
            statm = stack.enter_context(_STATM_PATH.open("rb", buffering=0))
        except OSError, AttributeError:
            measure = _portable_memory_meter()
        else:
            measure = partial(_read_resident_bytes, pread, statm)
        initial_bytes = measure()
        yield lambda: measure() - initial_bytes


def _portable_memory_meter() -> Callable[[], int]:
    """Return a function that measures the process in bytes: with psutil, or else by its peak."""
    psutil = load_psutil()
    if psutil is None:
        return peak_memory
    return partial(physical_memory, psutil.Process())


def physical_memory(process: Process) -> int:
    """Return the number of bytes of the machine's memory that a process occupies.

    On macOS, the resident size leaves out compressed pages and includes freed ones. So the result
    there is the "physical footprint", which Activity Monitor shows too.
    """
    if _proc_pid_rusage is not None:
        # The struct rusage_info_v0 has an ID of 16 bytes, and then ten 64-bit fields, of which the
        # eighth is the footprint.
        fields = (ctypes.c_uint64 * 12)()
        if _proc_pid_rusage(process.pid, 0, fields) == 0:
            return int(fields[2 + 7])
    return process.memory_info().rss


def _read_resident_bytes(pread: Callable[[int, int, int], bytes], statm: FileIO) -> int:
    """Return the resident memory of this process from its open `statm` file, or 0 on failure.

    `pread` is `os.pread`, which does not exist on every platform.
    """
    try:
        fields = pread(statm.fileno(), _STATM_MAX_BYTES, 0).split()
        resident_pages = int(fields[1])
        return resident_pages * os.sysconf("SC_PAGE_SIZE")
    except OSError, ValueError, IndexError:  # another thread may be closing the file just now
        return 0


def peak_memory() -> int:
    """Return the peak memory use of this process in bytes, or 0 where that is not known."""
    if sys.platform == "emscripten":
        return 0
    if sys.platform == "win32":
        # The array is large enough for the struct PROCESS_MEMORY_COUNTERS. That has two 32-bit
        # fields, and then eight sizes, of which the first is the peak.
        counters = (ctypes.c_size_t * 10)()
        peak_index = 2 * ctypes.sizeof(ctypes.c_uint32) // ctypes.sizeof(ctypes.c_size_t)
        current_process = ctypes.c_void_p(-1)  # the handle that GetCurrentProcess returns
        _get_process_memory_info(current_process, counters, ctypes.sizeof(counters))
        return int(counters[peak_index])
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return peak if sys.platform == "darwin" else 1024 * peak  # only macOS counts in bytes, not KiB
