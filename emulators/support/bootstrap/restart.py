"""Starts the running script again, with another Python or another environment.

Normally the new process replaces this one. Windows cannot replace a process, and that of an editor
or a notebook is not ours to replace. There, this process starts the script and waits for it.

Like dependencies.py, this file runs on Python 3.6.
"""

import atexit
import codecs
import contextlib
import io
import os
import subprocess
import sys
from collections.abc import Iterator
from typing import Any, NoReturn

from emulators.support.bootstrap import host
from emulators.support.bootstrap.file_locations import is_pytest_program
from emulators.support.bootstrap.required_packages import print_to_stderr

if sys.version_info >= (3, 14):
    from emulators.support.bootstrap.status_line import hide_status_line
else:  # an unsupported Python cannot read that module, and has no status line to hide
    from contextlib import ExitStack as hide_status_line  # noqa: N813

# Constants of the Windows API.
_JOB_OBJECT_EXTENDED_LIMIT_INFORMATION = 9
_JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE = 0x2000
_JOB_OBJECT_LIMIT_SILENT_BREAKAWAY_OK = 0x1000  # the command's own children are not in the job
_LIMITS_LAYOUT = "16xI2NINII48x4N"
"""The `struct` format of JOBOBJECT_EXTENDED_LIMIT_INFORMATION: the flags, and ten other fields."""
_LIMITS_FIELDS_AFTER_FLAGS = 10


def restart_script(python: str, environment: "dict[str, str]") -> NoReturn:
    """Start the running script again with `python`, and end with its exit status.

    `environment` is added to the current environment variables. `host.can_restart` must hold.
    """
    command = [python, *host.get_script_arguments()]
    if host.is_hosted():
        if host.is_traced():
            print_to_stderr(f"This runs without your debugger or profiler: start it with {python}")
        sys.exit(_run_for_host(command, environment))
    restart(command, environment)


def restart(command: "list[str]", environment: "dict[str, str]") -> NoReturn:
    """Replace this process with a command. On Windows, run it and exit with its status.

    `environment` is added to the current environment variables.
    """
    sys.exit(_exec_or_wait(command, environment))


def restart_after_pytest(command: "list[str]", environment: "dict[str, str]") -> NoReturn:
    """End pytest, so that it releases the streams that it captures, and then do as `restart`."""
    atexit.register(lambda: os._exit(_exec_or_wait(command, environment)))
    sys.exit()


def _exec_or_wait(command: "list[str]", environment: "dict[str, str]") -> int:
    if sys.stdout is not None:
        sys.stdout.flush()
    full_environment = {**os.environ, **environment}
    with hide_status_line():
        if os.name != "nt":
            os.execve(command[0], command, full_environment)
        process = _start(command, env=full_environment)
        while process.poll() is None:
            with contextlib.suppress(KeyboardInterrupt):  # the command receives Ctrl-C too
                process.wait()
    return process.returncode


def _run_for_host(command: "list[str]", environment: "dict[str, str]") -> int:
    """Run a command, print its output where the host shows it, and return its exit status."""
    shares_stderr = sys.stderr is sys.__stderr__
    process = _start(
        command,
        env={**os.environ, **environment, "PYTHONUNBUFFERED": "1", "PYTHONIOENCODING": "utf-8"},
        # If the host has replaced a stream, the real one may carry the host's own messages.
        stdin=None if sys.stdin is sys.__stdin__ else subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=None if shares_stderr else subprocess.STDOUT,
        # On Windows, this flag also cuts the command off from the host's console.
        creationflags=0 if shares_stderr else getattr(subprocess, "CREATE_NO_WINDOW", 0),
    )
    output = process.stdout
    assert output is not None
    decoder = codecs.getincrementaldecoder("utf-8")("replace")
    text_decoder = io.IncrementalNewlineDecoder(decoder, translate=True)
    with _ending_with_host(process), process:
        try:
            # Not line by line: an editor is slow with each piece, and a prompt ends no line.
            for data in iter(lambda: os.read(output.fileno(), io.DEFAULT_BUFFER_SIZE), b""):
                print(text_decoder.decode(data), end="", flush=True)
        except BaseException:  # as when the user presses the host's Stop button
            process.terminate()
            raise
    return process.returncode


@contextlib.contextmanager
def _ending_with_host(process: "subprocess.Popen[bytes]") -> "Iterator[None]":
    """End a process if this one is killed, which is what the Stop button of an editor does."""
    if os.name == "nt":  # `_start` has seen to it
        yield
        return
    # The guard's input ends when this process is gone. Its own session keeps Ctrl-C from it.
    command = ["/bin/sh", "-c", f"read line; kill {process.pid}"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, start_new_session=True) as guard:
        try:
            yield
        finally:
            guard.kill()


def is_pytest_command(arguments: "tuple[str, ...]") -> bool:
    """Return whether this process was started as pytest with these arguments.

    A script or an editor that calls `pytest.main()` must not be restarted.
    """
    return is_pytest_program() and arguments == tuple(sys.argv[1:])


def _start(command: "list[str]", **options: Any) -> "subprocess.Popen[bytes]":
    """Start a process. On Windows, a job object kills it when this process is gone."""
    if os.name != "nt":
        return subprocess.Popen(command, **options)
    import ctypes
    import struct

    # `WinDLL` and `_handle` exist only on Windows, so vars() hides them from the type checker.
    kernel32 = vars(ctypes)["WinDLL"]("kernel32")
    kernel32.CreateJobObjectW.restype = ctypes.c_void_p
    job = ctypes.c_void_p(kernel32.CreateJobObjectW(None, None))

    flags = _JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE | _JOB_OBJECT_LIMIT_SILENT_BREAKAWAY_OK
    unused_fields = [0] * _LIMITS_FIELDS_AFTER_FLAGS
    limits = struct.pack(_LIMITS_LAYOUT, flags, *unused_fields)
    kernel32.SetInformationJobObject(
        job, _JOB_OBJECT_EXTENDED_LIMIT_INFORMATION, limits, len(limits)
    )

    process = subprocess.Popen(command, **options)
    process_handle = ctypes.c_void_p(vars(process)["_handle"])
    kernel32.AssignProcessToJobObject(job, process_handle)
    return process
