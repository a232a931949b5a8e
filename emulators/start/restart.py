"""Restart of this process as another command.

Windows cannot replace a process. There this one waits for the command, and takes it along when it
is killed. Only the standard library is used here, as nothing else may be installed yet.
"""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
from typing import NoReturn

from emulators.start.status_line import hidden

_EXTENDED_LIMITS = 9
_KILL_ON_CLOSE, _WITHOUT_CHILDREN = 0x2000, 0x1000
_SET_QUOTA_AND_TERMINATE = 0x0101


def restart(command: list[str], environment: dict[str, str]) -> NoReturn:
    """Replace this process by another command; on Windows, run it and exit with its status."""
    print(end="", flush=True)  # also where there is no standard output
    with hidden():
        if os.name != "nt":
            os.execve(command[0], command, {**os.environ, **environment})
        process = subprocess.Popen(command, env={**os.environ, **environment})
        _end_with_this_process(process.pid)
        while process.poll() is None:
            with contextlib.suppress(KeyboardInterrupt):  # the command has got it too
                process.wait()
    sys.exit(process.returncode)


def _end_with_this_process(pid: int) -> None:
    """Put a process into a job object, which Windows ends when this process is gone."""
    if sys.platform == "win32":
        import ctypes
        import struct

        kernel, handle = ctypes.WinDLL("kernel32"), ctypes.c_void_p
        kernel.CreateJobObjectW.restype = kernel.OpenProcess.restype = handle
        job = handle(kernel.CreateJobObjectW(None, None))
        layout = "16xI2NINII48x4N"  # JOBOBJECT_EXTENDED_LIMIT_INFORMATION, with its flags first
        limits = struct.pack(layout, _KILL_ON_CLOSE | _WITHOUT_CHILDREN, *[0] * 10)
        kernel.SetInformationJobObject(job, _EXTENDED_LIMITS, limits, len(limits))
        process = handle(kernel.OpenProcess(_SET_QUOTA_AND_TERMINATE, False, pid))
        kernel.AssignProcessToJobObject(job, process)
