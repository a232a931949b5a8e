"""Sandbox for student code: the limits of its process, and the entrance to the other barriers.

Inside the process are rules for files, network and processes (access_rules.py). Around it the
system builds walls where it can (system_walls.py).
"""

from __future__ import annotations

from contextlib import AbstractContextManager
from dataclasses import dataclass
from pathlib import Path

from emulators.base.files import temporary_folder
from emulators.grading.batch.access_rules import SILENT, Confinement, Forbidden, close
from emulators.grading.batch.os_isolation import (
    BUBBLEWRAP,
    HIDDEN,
    LIMITS_ONLY,
    NAMESPACES,
    describe_weak_isolation,
    find_available_isolations,
    find_strongest_isolation,
    package_folders,
    wrap_in_sandbox,
)
from emulators.grading.batch.suite_time_file import MAX_SUITE_SECONDS

__all__ = [
    "BUBBLEWRAP",
    "HIDDEN",
    "NAMESPACES",
    "LIMITS_ONLY",
    "SILENT",
    "Confinement",
    "Forbidden",
    "ProcessLimits",
    "wrap_in_sandbox",
    "close",
    "package_folders",
    "scratch_folder",
    "find_strongest_isolation",
    "find_available_isolations",
    "describe_weak_isolation",
]


def scratch_folder() -> AbstractContextManager[Path]:
    """Return a context manager for the temporary folder in which one submission is graded."""
    return temporary_folder("grading-")


@dataclass(frozen=True)
class ProcessLimits:
    """Limits of a grading process: processor time, real time, memory and size of files.

    The times do not include what the suite uses. Only the supervisor knows how much that is, so the
    system's limit on processor time is just a backstop.
    `patience` is how much of its usual patience the watchdog has with code that does not come back.
    """

    cpu: int = 120
    wall: int = 300
    memory: int = 2048
    file: int = 64
    patience: float = 1.0

    def begin(self) -> list[str]:
        """Set the limits that this system supports; return the others."""
        try:
            import resource
        except ImportError:  # Windows: supervision.py keeps it to its times and memory
            return ["cpu", "memory", "file"]
        wanted = {
            "cpu": (resource.RLIMIT_CPU, self.cpu + MAX_SUITE_SECONDS),
            "memory": (resource.RLIMIT_AS, self.memory * 2**20),
            "file": (resource.RLIMIT_FSIZE, self.file * 2**20),
            "files": (resource.RLIMIT_NOFILE, 256),
            "core": (resource.RLIMIT_CORE, 0),
        }
        return [name for name, (kind, most) in wanted.items() if not _limited(kind, most)]


def _limited(kind: int, most: int) -> bool:
    import resource

    _, hard = resource.getrlimit(kind)
    if hard != resource.RLIM_INFINITY:
        most = min(most, hard)
    try:
        resource.setrlimit(kind, (most, most))
    except (ValueError, OSError):
        return False
    return True
