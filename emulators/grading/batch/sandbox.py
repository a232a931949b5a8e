"""The temporary folder and the resource limits of a process that grades a submission.

They are one layer of the sandbox. Inside the process, `access_rules` restricts files, the network
and other processes. Around it, `os_isolation` uses what the operating system offers.
"""

from __future__ import annotations

from contextlib import AbstractContextManager
from dataclasses import dataclass
from pathlib import Path

from emulators.base.files import temporary_folder
from emulators.grading.batch.suite_time_file import MAX_SUITE_SECONDS

MEGABYTE = 2**20
_MAX_OPEN_FILES = 256


def create_scratch_folder() -> AbstractContextManager[Path]:
    """Return a context manager for the temporary folder in which one submission is graded."""
    return temporary_folder("grading-")


@dataclass(frozen=True)
class ProcessLimits:
    """The resource limits of a grading process.

    The times do not include what the suite uses. Only the supervisor knows how much that is, so the
    system's limit on CPU time is just a backstop.
    """

    cpu: int = 120
    """CPU time in seconds."""
    wall: int = 300
    """Real time in seconds."""
    memory: int = 2048
    """Memory in megabytes."""
    file: int = 64
    """The size of each file in megabytes."""
    patience: float = 1.0
    """A factor for the time after which the watchdog interrupts code that does not return."""

    def apply(self) -> list[str]:
        """Apply the limits to this process. Return the names of those that the system lacks."""
        try:
            import resource
        except ImportError:  # On Windows, the supervisor enforces the times and the memory.
            return ["cpu", "memory", "file"]
        limits = {
            "cpu": (resource.RLIMIT_CPU, self.cpu + MAX_SUITE_SECONDS),
            "memory": (resource.RLIMIT_AS, self.memory * MEGABYTE),
            "file": (resource.RLIMIT_FSIZE, self.file * MEGABYTE),
            "files": (resource.RLIMIT_NOFILE, _MAX_OPEN_FILES),
            "core": (resource.RLIMIT_CORE, 0),
        }
        unsupported = []
        for name, (kind, limit) in limits.items():
            if not _try_set_limit(kind, limit):
                unsupported.append(name)
        return unsupported


def _try_set_limit(kind: int, limit: int) -> bool:
    """Lower the soft and the hard limit of a `resource.RLIMIT_…`. Return whether that worked."""
    import resource

    _, hard_limit = resource.getrlimit(kind)
    if hard_limit != resource.RLIM_INFINITY:
        limit = min(limit, hard_limit)
    try:
        resource.setrlimit(kind, (limit, limit))
    except (ValueError, OSError):
        return False
    return True
