"""Starting child processes, and setting up their standard streams and signals.

A parent talks to its child over the child's standard input and output. Only the parent reacts to
Ctrl-C, so that it can stop its children in an orderly way.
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

from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.support.base.files import redirect_to_null
from emulators.support.bootstrap.dependencies import child_main_code
from emulators.support.bootstrap.file_locations import (
    IN_BROWSER,
    USERS_FOLDER_VARIABLE,
    users_folder,
)

_MAX_OPEN_FILES = 10_240
"""The number of open files that macOS lets a process ask for."""
_CREATION_FLAGS = getattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 0)
"""On Windows, a separate process group keeps Ctrl-C away from a child."""
_STDIN = 0
_STDOUT = 1
_STDERR = 2
_PR_SET_PDEATHSIG = 1
"""The option of Linux's prctl that sets the signal a process gets when its parent dies."""


# -- for the parent


def describe_exit_status(status: int) -> str:
    """Describe the exit status of a process. A negative status is the signal that killed it."""
    if status < 0:
        with contextlib.suppress(ValueError):  # a signal without a name
            return f"its process was killed by the signal {signal.Signals(-status).name}"
    return f"its process exited with status {status}"


def available_cores() -> int:
    """Return the number of processor cores that this process may use."""
    if IN_BROWSER:  # a browser cannot start processes
        return 1
    return os.process_cpu_count() or 1


def raise_open_file_limit() -> None:
    """Raise the limit on open files for this process and its children. On macOS it is only 256."""
    if sys.platform != "win32":
        import resource

        soft_limit, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
        new_limit = _MAX_OPEN_FILES
        if hard_limit != resource.RLIM_INFINITY:
            new_limit = min(hard_limit, new_limit)
        if 0 <= soft_limit < new_limit:  # a negative limit means unlimited
            with contextlib.suppress(ValueError, OSError):
                resource.setrlimit(resource.RLIMIT_NOFILE, (new_limit, hard_limit))


def start_process(module: str) -> subprocess.Popen[bytes]:
    """Start a process that calls the function `main` of a module, with pipes to and from it."""
    raise_open_file_limit()
    # With a fixed hash seed, a set of strings has the same order in every child.
    environment = {**os.environ, "PYTHONHASHSEED": "0", "PYTHONIOENCODING": "utf-8"}
    environment[USERS_FOLDER_VARIABLE] = users_folder()
    with blocking_ctrl_c():
        return subprocess.Popen(
            [sys.executable, "-c", child_main_code(module), str(PROJECT_ROOT)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env=environment,
            creationflags=_CREATION_FLAGS,
        )


@contextlib.contextmanager
def blocking_ctrl_c() -> Iterator[None]:
    """Block Ctrl-C for the duration of a `with` statement that starts child processes.

    The children inherit the signal mask, which protects them until they call `ignore_interrupts`.
    """
    if sys.platform == "win32":
        yield
        return
    previous_mask = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, previous_mask)


def make_socket_folder(platform: str = sys.platform) -> Path | None:
    """Create a temporary folder for the files of Unix sockets, and return its path.

    Return None on Linux and Windows, where the sockets need no files.
    """
    if platform in ("linux", "win32"):
        return None
    # The path of a socket has a length limit, which the usual temporary folder may exceed.
    return Path(tempfile.mkdtemp(prefix="devices-", dir="/tmp"))


# -- for the child


def take_standard_input() -> BinaryIO:
    """Reserve standard input for the parent's orders, and return it.

    Any other code that reads standard input from now on sees an empty file.
    """
    pipe_from_parent = os.dup(_STDIN)
    redirect_to_null(_STDIN)
    return os.fdopen(pipe_from_parent, "rb")


def take_standard_output() -> BinaryIO:
    """Reserve standard output for reports to the parent, and return it.

    Whatever other code writes to standard output from now on goes to standard error.
    """
    pipe_to_parent = os.dup(_STDOUT)
    os.dup2(_STDERR, _STDOUT)
    return os.fdopen(pipe_to_parent, "wb")


def die_with_parent() -> None:
    """Have Linux kill this process when its parent ends, even if SIGSTOP has suspended it."""
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, int(signal.SIGKILL))


def ignore_interrupts() -> None:
    """Ignore Ctrl-C and the closing of the terminal in this process. The parent handles both."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    if sys.platform != "win32":
        signal.signal(signal.SIGHUP, signal.SIG_IGN)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGINT})
