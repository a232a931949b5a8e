"""Supervises a worker process: enforces its limits, collects its output, and explains its exit.

`supervise` reads the output while a `_LimitMonitor` watches from another thread. If the worker ends
early, the resulting `WorkerExit` says whether the submission or the grader is to blame.
"""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
import sys
import threading
from collections.abc import Callable
from dataclasses import dataclass
from io import FileIO
from pathlib import Path

from emulators.engine.simulation.memory import MAX_MEMORY_GROWTH
from emulators.execution.processes.process_tree import ProcessTree, kill_process_group
from emulators.support.base.clock import running_time, wait_up_to
from emulators.support.base.phrases import replace_unprintable
from emulators.teaching.classroom.batch import suite_time_file, worker
from emulators.teaching.classroom.batch.sandbox import MEGABYTE, ProcessLimits
from emulators.teaching.classroom.batch.suite_time_file import MAX_SUITE_SECONDS
from emulators.teaching.classroom.batch.worker_answer import strip_folder

ERROR_LOG = "errors.txt"
"""The file in a worker's folder that receives its standard error."""

# A process that dies of signal N has the exit status -N, or 128 + N if a sandbox reports it.
_KILLED_STATUSES = frozenset({-9, 137, -15, 143, -1, 129, -2, 130})
"""SIGKILL, SIGTERM, SIGHUP and SIGINT."""
_CPU_LIMIT_STATUSES = frozenset({-9, 137, -24, 152})
"""SIGKILL and SIGXCPU."""
_CRASH_STATUSES = frozenset({-11, 139, -6, 134, 0xC0000005, 0xC00000FD, 0xC0000409})
"""SIGSEGV and SIGABRT, and an access violation, a stack overflow or an abort on Windows."""
_UNSHARE_KILLED_PREFIX = "unshare: sigprocmask"
"""What `unshare` prints if its child was killed, and it cannot kill itself in the same way."""
_FAULTHANDLER_PREFIXES = ("Timeout (", "Thread 0x", "Current thread 0x")
"""How `faulthandler` begins the stacks of a process that hangs, innermost frames first."""

_PROGRESS_LINE = re.compile(rb'\["\w+","testing",\[(?P<count>\d{1,6}),"(?P<case>.*)"\]\]\n')
_MAX_OUTPUT_BYTES = 30_000_000
_MAX_READ_BYTES = 65536
_ERROR_TAIL_BYTES = 20_000
_MAX_ERROR_LENGTH = 300
_STARTUP_TIMEOUT = 300
"""Seconds that a worker may take to load the framework. They are not charged to the submission."""
_POLL_INTERVAL = 0.05

_running_workers: set[subprocess.Popen[bytes]] = set()

ProgressCallback = Callable[[int, str], None]
"""Is called with the number of cases that have a verdict, and the name of the current case."""


def supervise(
    process: subprocess.Popen[bytes],
    request: bytes,
    limits: ProcessLimits,
    on_progress: ProgressCallback | None,
    suite_time: FileIO | None = None,
) -> WorkerExit:
    """Send a worker its request, and wait until it ends or has to be killed.

    The limits apply from its first line of output. `suite_time` is the file in which the worker
    notes the time that the suite has used, which does not count.
    """
    monitor = _LimitMonitor(process, limits, suite_time)

    def begin_case(graded_count: int, case_name: str) -> None:
        monitor.peak_memory = 0
        if on_progress is not None:
            on_progress(graded_count, case_name)

    try:
        _running_workers.add(process)
        output = _start_up(process, request)
        with monitor:
            output += _read_remaining_output(process, begin_case)
            status, cpu_seconds = _wait_for_exit(process)
    finally:
        _running_workers.discard(process)
        _clean_up(process)
    return WorkerExit(
        output,
        status,
        limits,
        cpu_seconds=cpu_seconds - monitor.suite_cpu_seconds,
        exceeded_limit=monitor.exceeded_limit,
        peak_memory=monitor.peak_memory,
    )


def kill_all_workers() -> None:
    """Kill all workers that this process is supervising."""
    for process in list(_running_workers):  # Other threads change the set.
        _kill(process)


def _start_up(process: subprocess.Popen[bytes], request: bytes) -> bytes:
    """Send a worker its request, and return its first line. It is killed if that takes too long."""
    assert process.stdin is not None
    assert process.stdout is not None
    has_started = threading.Event()

    def kill_if_late() -> None:
        if not wait_up_to(_STARTUP_TIMEOUT, has_started.wait):
            _kill(process)

    threading.Thread(target=kill_if_late, name="start-up", daemon=True).start()
    try:
        with contextlib.suppress(OSError):  # The worker may have died already.
            process.stdin.write(request)
            process.stdin.close()
        return process.stdout.readline(_MAX_READ_BYTES)
    finally:
        has_started.set()


def _read_remaining_output(
    process: subprocess.Popen[bytes], on_progress: ProgressCallback
) -> bytes:
    """Read a worker's output to the end, and report its progress. Kill it if it writes too much."""
    assert process.stdout is not None
    chunks = []
    size = 0
    while chunk := process.stdout.readline(_MAX_READ_BYTES):
        if match := _PROGRESS_LINE.fullmatch(chunk):
            case_name = match["case"].decode("utf-8", "replace")
            on_progress(int(match["count"]), replace_unprintable(case_name))
        chunks.append(chunk)
        size += len(chunk)
        if size > _MAX_OUTPUT_BYTES:
            _kill(process)
            break
    return b"".join(chunks)


def _wait_for_exit(process: subprocess.Popen[bytes]) -> tuple[int, float]:
    """Wait for a process to end, and return its exit status and its CPU seconds."""
    if not hasattr(os, "wait4"):
        # The CPU time only serves to tell why the system has killed a process. Windows never does.
        return process.wait(), 0.0
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    return process.returncode, usage.ru_utime + usage.ru_stime


def _clean_up(process: subprocess.Popen[bytes]) -> None:
    _kill(process)
    process.wait()
    for stream in (process.stdin, process.stdout):
        if stream is not None:
            with contextlib.suppress(OSError):
                stream.close()


def _kill(process: subprocess.Popen[bytes]) -> None:
    """Kill a process, and all processes that it has started."""
    if sys.platform != "win32":
        kill_process_group(process.pid)
    elif process.poll() is None:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            ProcessTree(process.pid).kill()
            process.kill()


class _LimitMonitor:
    """A context manager that runs a thread which kills a worker as soon as it exceeds a limit.

    Only Linux can enforce the CPU time and the memory by itself. The time that the suite has used
    is not charged to the worker, nor is a pause of this process. The worker's own pauses are, so it
    gains nothing by stopping itself. `exceeded_limit` is as in `WorkerExit`.
    """

    def __init__(
        self, process: subprocess.Popen[bytes], limits: ProcessLimits, suite_time: FileIO | None
    ) -> None:
        self.exceeded_limit = ""
        self.peak_memory = 0
        self.suite_cpu_seconds = 0.0
        self._suite_real_seconds = 0.0
        self._process = process
        self._limits = limits
        self._suite_time = suite_time
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._watch, name="guard", daemon=True)

    def __enter__(self) -> None:
        self._thread.start()

    def __exit__(self, *exception_info: object) -> None:
        self._stop.set()
        self._thread.join()

    def _watch(self) -> None:
        """Poll what the worker uses, until it exceeds a limit or the `with` block ends."""
        start_time = running_time()
        tree = ProcessTree(self._process.pid)
        while not self._stop.wait(_POLL_INTERVAL):
            usage = tree.usage()
            self.peak_memory = max(self.peak_memory, usage.memory)
            if self._suite_time is not None:
                suite_times = suite_time_file.read(self._suite_time)
                self.suite_cpu_seconds, self._suite_real_seconds = suite_times
            cpu_seconds = usage.cpu_seconds - self.suite_cpu_seconds
            real_seconds = running_time() - start_time - self._suite_real_seconds
            self.exceeded_limit = self._find_exceeded_limit(usage.memory, cpu_seconds, real_seconds)
            if self.exceeded_limit:
                _kill(self._process)
                return

    def _find_exceeded_limit(self, memory: int, cpu_seconds: float, real_seconds: float) -> str:
        """Return the name of the limit that the worker has exceeded, or "" if there is none."""
        if memory > self._limits.memory * MEGABYTE:
            return "memory"
        if self._suite_real_seconds > MAX_SUITE_SECONDS:
            return "suite"
        if cpu_seconds > self._limits.cpu:
            return "cpu"
        if real_seconds > self._limits.wall:
            return "wall"
        return ""


# -- why a worker has ended


@dataclass(frozen=True)
class WorkerExit:
    """How a worker process has ended. Its methods take the `error_lines` of `read_error_tail`."""

    output: bytes
    status: int
    limits: ProcessLimits
    cpu_seconds: float
    """The CPU time that it has used, without that of the suite."""
    exceeded_limit: str = ""
    """Why the supervisor has killed it, if it has: "cpu", "wall", "memory" or "suite"."""
    peak_memory: int = 0
    """The most bytes that it was seen to occupy during its last case."""

    def has_timed_out(self, error_lines: list[str]) -> bool:
        """Return whether a limit on time has ended the worker."""
        if self.exceeded_limit == "wall" or self._has_used_up_cpu_time(error_lines):
            return True
        # `faulthandler` prints "Timeout" where the alarm of a stuck call counts real time.
        return error_lines[0].startswith("Timeout")

    def _has_used_up_cpu_time(self, error_lines: list[str]) -> bool:
        if self.exceeded_limit:
            return self.exceeded_limit == "cpu"
        was_killed = error_lines[-1].startswith(_UNSHARE_KILLED_PREFIX)
        return was_killed or self.status in _CPU_LIMIT_STATUSES

    def has_run_out_of_memory(self) -> bool:
        """Return whether the worker has ended early because of the memory that it had taken.

        A container that runs out of memory kills a process without saying why, and an interpreter
        that is refused memory may crash in many ways. So we go by the size of the process: it is to
        blame if it had more than any run is allowed to take.
        """
        if self.exceeded_limit:
            return self.exceeded_limit == "memory"
        return self._is_within_cpu_limit() and self.peak_memory > MAX_MEMORY_GROWTH

    def _is_within_cpu_limit(self) -> bool:
        # The CPU time is not exact, so the last second before the limit counts as exceeding it.
        return self.cpu_seconds < self.limits.cpu - 1

    def describe_grader_failure(self, error_lines: list[str]) -> str:
        """Say why the worker ended early, if the machine or the suite is to blame.

        Return an empty string if neither is known to be.
        """
        last_line = error_lines[-1]
        if not self.output:  # The worker writes its first line before any student code runs.
            return f"its process could not start: {last_line[:_MAX_ERROR_LENGTH]}".rstrip(": ")
        if self.exceeded_limit == "suite":
            return f"your suite takes more than {MAX_SUITE_SECONDS} s for one submission"
        if location := _find_stuck_suite(error_lines):
            return f"your suite has run too long and cannot be interrupted: {location}"
        if self.exceeded_limit or self.has_run_out_of_memory():
            return ""
        was_killed = self.status in _KILLED_STATUSES or last_line.startswith(_UNSHARE_KILLED_PREFIX)
        if was_killed and self._is_within_cpu_limit():
            seconds = self.cpu_seconds
            return f"the system killed its process after {seconds:.0f} s (too little memory?)"
        return ""

    def describe_cause(self, error_lines: list[str]) -> str:
        """Say why the worker ended early, if not for a failure of the grader."""
        if self.exceeded_limit == "wall":
            return f"it did not finish within {self.limits.wall} s"
        if self.exceeded_limit == "memory":
            return f"it needs more than {self.limits.memory} MB of memory"
        if self.has_run_out_of_memory():
            return "it needs more memory than is available"
        if self.status == 0:
            return "it ended the process in which it was graded (os._exit?)"
        if self._has_used_up_cpu_time(error_lines):
            return f"it needs more than {self.limits.cpu} s of CPU time"
        if self.status in _CRASH_STATUSES:
            return "the interpreter crashed (recursion too deep, or too little memory?)"
        if error_lines[0].startswith(_FAULTHANDLER_PREFIXES):
            student_frames = [line.strip() for line in error_lines if "submission" in line]
            location = student_frames[0] if student_frames else ""
            return f"a call has run too long and cannot be interrupted: {location}"
        last_line = error_lines[-1]
        if last_line.startswith(worker.STUCK_PREFIX):
            location = last_line.removeprefix(worker.STUCK_PREFIX)
            return f"it ran too long and cannot be interrupted, at {location}"
        message = last_line[:_MAX_ERROR_LENGTH]
        return f"its process ended with status {self.status}: {message}".rstrip(": ")


def _find_stuck_suite(error_lines: list[str]) -> str:
    """Return the location in a test suite at which a worker got stuck, given its error output.

    Return an empty string if it did not get stuck, or did so in the submission.
    """
    last_line = error_lines[-1]
    if last_line.startswith(worker.STUCK_PREFIX):
        locations = [last_line.removeprefix(worker.STUCK_PREFIX)]
    elif error_lines[0].startswith(_FAULTHANDLER_PREFIXES):
        locations = [line.strip() for line in error_lines]
    else:
        return ""
    # The innermost frame that is either the submission's or the suite's decides.
    for location in locations:
        path = location.removeprefix('File "').replace("\\", "/")
        if path.startswith("submission/") or "/submission/" in path:
            return ""
        if "tests/lectures/" in path:
            return location
    return ""


def read_error_tail(folder: Path) -> list[str]:
    """Return the last lines that the worker in a folder wrote to standard error.

    The result has at least one line, which may be empty.
    """
    try:
        with (folder / ERROR_LOG).open("rb") as file:
            size = file.seek(0, os.SEEK_END)
            file.seek(max(0, size - _ERROR_TAIL_BYTES))
            tail = file.read()
    except OSError:
        return [""]
    text: str = strip_folder(folder, tail.decode("utf-8", "replace"))
    lines = text.strip().splitlines() or [""]
    # A library may have printed a warning before the stacks, as `readline` does without a terminal.
    for index, line in enumerate(lines):
        if line.startswith(_FAULTHANDLER_PREFIXES):
            return lines[index:]
    return lines
