"""The temporary folder and the resource limits of a process that grades a submission.

They are one layer of the sandbox. Inside the process, `confinement` restricts files, the network
and other processes. Around it, `os_isolation` uses what the operating system offers.
"""

from __future__ import annotations

from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from emulators.support.base.files import temporary_folder
from emulators.teaching.classroom.batch.suite_time_file import MAX_SUITE_SECONDS

MIN_PYTHON_VERSION = (3, 15)
"""An older Python would take a student's use of a new feature for a mistake."""
MEGABYTE = 2**20
_MAX_OPEN_FILES = 256
_GRADER_MEGABYTES = 128
"""The part of a container's memory that is left to the process which supervises the workers."""
_PROCESS_CGROUPS = Path("/proc/self/cgroup")
_CGROUP_ROOT = Path("/sys/fs/cgroup")


def create_scratch_folder() -> AbstractContextManager[Path]:
    """Return a context manager for the temporary folder in which one submission is graded."""
    return temporary_folder("grading-")


def find_memory_for_worker() -> int | None:
    """Return the megabytes that this process's container can give a worker, or None for any number.

    A container's limit is that of a Linux control group, or of a group above it. The kernel
    enforces it by killing processes, which may include the grader itself.
    """
    try:
        memberships = _PROCESS_CGROUPS.read_text("utf-8").splitlines()
    except OSError:
        return None
    limits = []
    for membership in memberships:
        _, controllers, group = membership.split(":", 2)
        if not controllers:  # version 2 of control groups
            root = _CGROUP_ROOT
            file = "memory.max"
        elif "memory" in controllers.split(","):
            root = _CGROUP_ROOT / "memory"
            file = "memory.limit_in_bytes"
        else:
            continue
        path = PurePosixPath(group.lstrip("/"))
        for folder in (path, *path.parents):
            # A container may see only its own group, as the root. Without a limit, it says "max".
            with suppress(OSError, ValueError):
                limits.append(int((root / folder / file).read_text("utf-8")) // MEGABYTE)
    if not limits:
        return None
    return max(min(limits) - _GRADER_MEGABYTES, min(limits) // 2)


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

    def apply(self, available_memory: int | None = None) -> list[str]:
        """Apply the limits to this process. Return the names of those that the system lacks.

        `available_memory` is the result of `find_memory_for_worker`.
        """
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
        if available_memory is not None and available_memory < self.memory:
            # Not the address space, of which a correct program reserves far more than it uses.
            limits["data"] = (resource.RLIMIT_DATA, available_memory * MEGABYTE)
        unsupported = []
        for name, (kind, limit) in limits.items():
            _, hard_limit = resource.getrlimit(kind)
            new_limit = limit if hard_limit == resource.RLIM_INFINITY else min(limit, hard_limit)
            try:
                resource.setrlimit(kind, (new_limit, new_limit))  # The soft and the hard limit.
            except ValueError, OSError:
                unsupported.append(name)
        return unsupported
