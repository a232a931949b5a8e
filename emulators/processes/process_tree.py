"""A process with all processes that it has started: what they use, and how they are ended.

On Windows even a single command is several processes: the launcher of a virtual environment, and a
parent that waits for each restart. Without psutil the tree is empty.
"""

from __future__ import annotations

import contextlib
import os
import time
from typing import TYPE_CHECKING, NamedTuple

from emulators.simulation.memory import load_psutil

if TYPE_CHECKING:
    from psutil import Process


class ResourceUsage(NamedTuple):
    """Seconds of processor time, and bytes of memory."""

    cpu_seconds: float
    memory: int


class ProcessTree:
    """A process and its descendants. One that was seen stays known after its parent has ended."""

    def __init__(self, pid: int) -> None:
        self._members: list[Process] = []
        self._gone: tuple[type[Exception], ...] = ()
        if psutil := load_psutil():
            self._gone = (psutil.Error,)
            with contextlib.suppress(*self._gone):
                self._members.append(psutil.Process(pid))
        self.update()

    def update(self) -> None:
        """Add the processes that were started meanwhile."""
        for root in self._members[:1]:
            with contextlib.suppress(*self._gone):
                self._members = [*dict.fromkeys([*self._members, *root.children(recursive=True)])]

    def usage(self) -> ResourceUsage:
        """Return what the known processes use together."""
        seconds, memory = 0.0, 0
        for member in self._members:
            with contextlib.suppress(*self._gone):
                seconds += sum(member.cpu_times()[:2])
                taken = member.memory_info()
                # On Windows `vms` is what is committed; elsewhere it counts mere addresses.
                memory += max(taken.rss, taken.vms if os.name == "nt" else 0)
        return ResourceUsage(seconds, memory)

    def kill(self, patience: float = 0.0) -> None:
        """Kill the first process, and the others if they outlive it by `patience` seconds."""
        self.update()
        end = time.monotonic() + patience
        for member in self._members:
            with contextlib.suppress(*self._gone):
                while member is not self._members[0] and time.monotonic() < end and _lives(member):
                    time.sleep(0.01)
                member.kill()


def _lives(process: Process) -> bool:
    return process.is_running() and process.status() != "zombie"
