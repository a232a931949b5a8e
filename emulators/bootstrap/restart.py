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

from emulators.bootstrap.status_line import hide_status_line

_EXTENDED_LIMITS = 9
_KILL_ON_CLOSE, _WITHOUT_CHILDREN = 0x2000, 0x1000


def restart(command: list[str], environment: dict[str, str]) -> NoReturn:
    """Replace this process by another command; on Windows, run it and exit with its status."""
    print(end="", flush=True)  # also where there is no standard output
    with hide_status_line():
        if os.name != "nt":
            os.execve(command[0], command, {**os.environ, **environment})
        process = _start_in_job(command, {**os.environ, **environment})
        while process.poll() is None:
            with contextlib.suppress(KeyboardInterrupt):  # the command has got it too
                process.wait()
    sys.exit(process.returncode)


def _start_in_job(command: list[str], environment: dict[str, str]) -> subprocess.Popen[bytes]:
    """Start a process in a job object, which Windows ends when this process is gone."""
    import ctypes
    import struct

    kernel, handle = vars(ctypes)["WinDLL"]("kernel32"), ctypes.c_void_p
    kernel.CreateJobObjectW.restype = handle
    job = handle(kernel.CreateJobObjectW(None, None))
    layout = "16xI2NINII48x4N"  # JOBOBJECT_EXTENDED_LIMIT_INFORMATION, with its flags first
    limits = struct.pack(layout, _KILL_ON_CLOSE | _WITHOUT_CHILDREN, *[0] * 10)
    kernel.SetInformationJobObject(job, _EXTENDED_LIMITS, limits, len(limits))
    process = subprocess.Popen(command, env=environment)
    kernel.AssignProcessToJobObject(job, handle(vars(process)["_handle"]))
    return process
