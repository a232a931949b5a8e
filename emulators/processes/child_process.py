"""A child process that runs one device, and the messages that it exchanges with its supervisor.

The supervisor writes orders to the standard input of the process, and reads reports from its
standard output. A process whose input ends knows that its supervisor is gone, and ends, too.
"""

from __future__ import annotations

import contextlib
import ctypes
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

from emulators.bootstrap.dependencies import child_main_code
from emulators.bootstrap.file_locations import IN_BROWSER
from emulators.stand_ins.loader import PROJECT_ROOT

# -- for the supervisor

_MOST_FILES = 10_240
"""Open files that macOS lets a process ask for."""
_FLAGS = getattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 0)
"""On Windows a process group of its own keeps Ctrl-C away from a process."""


def describe_exit_status(status: int) -> str:
    """Return in words what the exit status of a process means."""
    if status < 0:
        with contextlib.suppress(ValueError):
            return f"its process was killed by the signal {signal.Signals(-status).name}"
    return f"its process exited with status {status}"


def available_cores() -> int:
    """Return the number of processor cores that this process may use."""
    if IN_BROWSER:  # it starts no processes
        return 1
    affinity = getattr(os, "sched_getaffinity", None)
    return len(affinity(0)) if affinity else os.cpu_count() or 1


def raise_open_file_limit() -> None:
    """Raise the limit on open files for this process and its children: macOS begins with 256."""
    if sys.platform != "win32":
        import resource

        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        wanted = _MOST_FILES if hard == resource.RLIM_INFINITY else min(hard, _MOST_FILES)
        if 0 <= soft < wanted:
            with contextlib.suppress(ValueError, OSError):
                resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))


def start_process(module: str) -> subprocess.Popen[bytes]:
    """Start a process that calls `main` of a module, with pipes to and from it."""
    raise_open_file_limit()
    environment = {**os.environ, "PYTHONHASHSEED": "0", "PYTHONIOENCODING": "utf-8"}
    with blocking_ctrl_c():
        return subprocess.Popen(
            [sys.executable, "-c", child_main_code(module), str(PROJECT_ROOT)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env=environment,
            creationflags=_FLAGS,
        )


@contextlib.contextmanager
def blocking_ctrl_c() -> Iterator[None]:
    """Context manager: processes that are started in it ignore Ctrl-C at first.

    Ctrl-C is for the supervisor, which stops the devices in good order.
    """
    if sys.platform == "win32":
        yield
        return
    before = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


def make_socket_folder(platform: str = sys.platform) -> Path | None:
    """Create a folder for Unix sockets; return None on systems whose sockets need no files."""
    if platform in ("linux", "win32"):
        return None
    return Path(tempfile.mkdtemp(prefix="devices-", dir="/tmp"))  # a longer name may not fit


# -- for the process itself


def take_standard_input() -> BinaryIO:
    """Return standard input for orders only, and let the exercise read from an empty file."""
    own = os.dup(0)
    nothing = os.open(os.devnull, os.O_RDONLY)
    os.dup2(nothing, 0)
    os.close(nothing)
    return os.fdopen(own, "rb")


def take_standard_output() -> BinaryIO:
    """Return standard output for reports only, and send other output to standard error."""
    own = os.dup(1)
    os.dup2(2, 1)
    return os.fdopen(own, "wb")


def die_with_parent() -> None:
    """Let Linux kill this process when its supervisor ends, even if it is stopped by SIGSTOP."""
    if sys.platform == "linux":
        parent_death_signal = 1
        ctypes.CDLL(None).prctl(parent_death_signal, int(signal.SIGKILL))


def ignore_interrupts() -> None:
    """Ignore Ctrl-C and a closed terminal in this process: the supervisor handles them."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    if sys.platform != "win32":
        signal.signal(signal.SIGHUP, signal.SIG_IGN)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGINT})
