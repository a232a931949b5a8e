"""Measures and kills a process together with all the processes that it has started.

On Windows, even a single command is several processes: the launcher of a virtual environment, and a
parent that waits for each restart. Without psutil, the tree is empty.
"""

from __future__ import annotations

import contextlib
import os
import signal
import sys
import time
from typing import TYPE_CHECKING, NamedTuple

from emulators.engine.simulation.memory import load_psutil, physical_memory

if TYPE_CHECKING:
    from psutil import Process


_POLL_SECONDS = 0.01


def kill_process_group(leader: int) -> None:
    """Kill what is left of the group of the process `leader`. Windows has no such groups."""
    if sys.platform != "win32":
        # For a group that is empty already, macOS may say that the permission is missing.
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(leader, signal.SIGKILL)


class ResourceUsage(NamedTuple):
    """Seconds of processor time, and bytes of memory."""

    cpu_seconds: float
    memory: int


class ProcessTree:
    """A process and its descendants. A descendant stays known even after its parent has ended."""

    def __init__(self, pid: int) -> None:
        """Find process `pid` and its descendants. Without psutil, the tree stays empty."""
        self._members: list[Process] = []  # the root comes first
        # Any call of psutil can fail, because a process can end at any time.
        self._psutil_errors: tuple[type[Exception], ...] = ()
        if psutil := load_psutil():
            self._psutil_errors = (psutil.Error,)
            with contextlib.suppress(*self._psutil_errors):
                self._members.append(psutil.Process(pid))
        self.update()

    def update(self) -> None:
        """Add the descendants that have been started since the last call."""
        if not self._members:
            return
        root = self._members[0]
        with contextlib.suppress(*self._psutil_errors):
            descendants = root.children(recursive=True)
            self._members = list(dict.fromkeys(self._members + descendants))  # without duplicates

    def usage(self) -> ResourceUsage:
        """Return the total processor time and memory of the known processes."""
        cpu_seconds = 0.0
        memory = 0
        for member in self._members:
            with contextlib.suppress(*self._psutil_errors):
                cpu_times = member.cpu_times()
                cpu_seconds += cpu_times.user + cpu_times.system
                memory += _memory_in_use(member)
        return ResourceUsage(cpu_seconds, memory)

    def kill(self, patience: float = 0.0) -> None:
        """Kill the root process at once, and then its descendants.

        `patience` is the number of seconds that the descendants get to exit by themselves.
        """
        self.update()
        deadline = time.monotonic() + patience
        for member in self._members:
            with contextlib.suppress(*self._psutil_errors):
                is_root = member is self._members[0]
                if not is_root:
                    _wait_for_exit(member, deadline)
                member.kill()


def _memory_in_use(process: Process) -> int:
    """Return the number of bytes of memory that a process occupies."""
    if os.name == "nt":
        memory = process.memory_info()
        # On Windows, `vms` is committed memory. Elsewhere it is only address space.
        return max(memory.rss, memory.vms)
    return physical_memory(process)


def _wait_for_exit(process: Process, deadline: float) -> None:
    """Wait until a process has ended, or until the monotonic clock reaches `deadline`."""
    while time.monotonic() < deadline and process.is_running() and process.status() != "zombie":
        time.sleep(_POLL_SECONDS)
