"""Supervision of a worker process: its time limit, its output, and how it has ended."""

from __future__ import annotations

import contextlib
import os
import re
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from io import FileIO
from pathlib import Path

from emulators.base.phrases import replace_unprintable
from emulators.grading.batch import suite_time_file, worker
from emulators.grading.batch.sandbox import ProcessLimits
from emulators.grading.batch.suite_time_file import MAX_SUITE_SECONDS
from emulators.grading.batch.worker_answer import strip_folder
from emulators.processes.process_tree import ProcessTree

_KILLS = frozenset({-9, 137, -15, 143, -1, 129, -2, 130})
"""How a process ends that somebody else has ended."""
_CRASHES = frozenset({-11, 139, -6, 134, 0xC0000005, 0xC00000FD, 0xC0000409})
"""How a process ends after an invalid access, a stack overflow or an abort."""
_KILLED = "unshare: sigprocmask"
"""What unshare complains about where its child was killed, and it cannot kill itself likewise."""
_TESTING = re.compile(rb'\["\w+","testing",\[(\d{1,6}),"(.*)"\]\]\n')
"""The line of an answer that says what a `Watch` is told."""
_MOST_ANSWER = 30_000_000
_LONGEST_READ = 65536
_MOST_START = 300
"""Seconds that a worker may take to load the framework. They are not the submission's."""
_LOOK = 0.05
"""Seconds between two looks at what a worker uses."""
_running: set[subprocess.Popen[bytes]] = set()


Watch = Callable[[int, str], None]
"""Is told how many cases have a verdict, and the name of the one that is being tested."""


def supervise(
    process: subprocess.Popen[bytes],
    told: bytes,
    limits: ProcessLimits,
    watch: Watch | None,
    suite_time: FileIO | None = None,
) -> Ending:
    """Give a worker its job, and wait for its end. Its real time counts from its first line.

    `suite_time` is the file in which the worker notes the time that is not the submission's.
    """
    assert process.stdin is not None
    assert process.stdout is not None
    timer = threading.Timer(_MOST_START, _kill, [process])
    guard = _Guard(process, limits, suite_time)
    timer.start()
    try:
        _running.add(process)
        with contextlib.suppress(OSError):
            process.stdin.write(told)
            process.stdin.close()
        answer = process.stdout.readline(_LONGEST_READ)
        timer.cancel()
        with guard:
            answer += _limited_output(process, watch)
            status, used = _waited(process)
    finally:
        timer.cancel()
        _running.discard(process)
        _kill(process)
        process.wait()
        for stream in (process.stdin, process.stdout):
            if stream is not None:
                with contextlib.suppress(OSError):
                    stream.close()
    passed = guard.passed
    return Ending(answer, status, passed == "wall", used - guard.suite_cpu, guard.starved, passed)


class _Guard:
    """Context manager: a thread that kills a worker which passes a limit.

    Only Linux keeps a process to its processor time and memory. `passed` names the limit.
    The time that the suite has used, `suite_cpu` and `suite_wall`, is not held against the worker.
    """

    def __init__(
        self, process: subprocess.Popen[bytes], limits: ProcessLimits, suite_time: FileIO | None
    ) -> None:
        self.passed = ""
        self.starved = False
        self.suite_cpu = self.suite_wall = 0.0
        self._process = process
        self._limits = limits
        self._suite_time = suite_time
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._watch, name="guard", daemon=True)

    def __enter__(self) -> None:
        self._thread.start()

    def __exit__(self, *error: object) -> None:
        self._over.set()
        self._thread.join()

    def _watch(self) -> None:
        limits = self._limits
        began = time.monotonic()
        tree = ProcessTree(self._process.pid)
        cpu_at_half_time = 0.0
        while not self.passed and not self._over.wait(_LOOK):
            usage = tree.usage()
            if self._suite_time is not None:
                self.suite_cpu, self.suite_wall = suite_time_file.read(self._suite_time)
            cpu = usage.cpu_seconds - self.suite_cpu
            wall = time.monotonic() - began - self.suite_wall
            if wall < limits.wall / 2:
                cpu_at_half_time = cpu
            if usage.memory > limits.memory * 2**20:
                self.passed = "memory"
            elif self.suite_wall > MAX_SUITE_SECONDS:
                self.passed = "suite"
            elif cpu > limits.cpu:
                self.passed = "cpu"
            elif wall > limits.wall:
                self.passed = "wall"
                self.starved = _is_starved(limits.wall, cpu, cpu_at_half_time)
        if self.passed:
            _kill(self._process)


def _is_starved(seconds: float, used: float, used_at_half_time: float) -> bool:
    """Return whether a process had a core for less than half of its time, but is still at work.

    One that waits for something uses next to nothing.
    """
    return used < seconds / 2 and used - used_at_half_time > max(0.1, seconds / 100)


def _waited(process: subprocess.Popen[bytes]) -> tuple[int, float]:
    """Wait for the end of a process; return its exit status and processor time."""
    if not hasattr(os, "wait4"):  # Windows, which ends nobody for these
        return process.wait(), 0.0
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    return process.returncode, usage.ru_utime + usage.ru_stime


def _limited_output(process: subprocess.Popen[bytes], watch: Watch | None) -> bytes:
    """Return the output of a process; kill the process if it writes too much."""
    assert process.stdout is not None
    parts = []
    size = 0
    while part := process.stdout.readline(_LONGEST_READ):
        if watch and (testing := _TESTING.fullmatch(part)):
            watch(int(testing[1]), replace_unprintable(testing[2].decode("utf-8", "replace")))
        parts.append(part)
        size += len(part)
        if size > _MOST_ANSWER:
            _kill(process)
            break
    return b"".join(parts)


def _kill(process: subprocess.Popen[bytes]) -> None:
    """Kill a process, and all processes that it has started."""
    with contextlib.suppress(ProcessLookupError, PermissionError):
        if hasattr(os, "killpg"):
            os.killpg(process.pid, signal.SIGKILL)
        elif process.poll() is None:
            ProcessTree(process.pid).kill()
            process.kill()


def end_all() -> None:
    """Kill all grading processes."""
    for process in list(_running):
        _kill(process)


@dataclass(frozen=True)
class Ending:
    """How a grading process has ended. `starved`: others had the processor.

    `passed` names the field of `ProcessLimits` that it has exceeded, or is "suite".
    """

    answer: bytes
    status: int
    too_slow: bool
    used: float
    starved: bool
    passed: str = ""

    def trouble(self, own: Path, limits: ProcessLimits) -> str:
        """Return what the machine did to the process, such as a full disk; else an empty text."""
        last = _last_lines(own)[-1]
        if not self.answer:  # not a line of the submission was at work
            return f"its process could not start: {last[:300]}".rstrip(": ")
        if self.passed == "suite":
            return f"your suite takes more than {MAX_SUITE_SECONDS} s for one submission"
        if place := _stuck_suite(_last_lines(own)):
            return f"your suite does not return and cannot be interrupted: {place}"
        if self.starved:
            return (
                f"it did not finish within {limits.wall} s, because the machine was busy with "
                "other programs"
            )
        killed = self.status in _KILLS or last.startswith(_KILLED)
        if killed and not self.passed and self.used < limits.cpu - 1:
            return f"the system killed its process after {self.used:.0f} s (too little memory?)"
        return ""

    def reason(self, own: Path, limits: ProcessLimits) -> str:
        """Return in words why a process ended too early."""
        if self.too_slow:
            return f"it did not finish within {limits.wall} s"
        if self.passed == "memory":
            return f"it needs more than {limits.memory} MB of memory"
        if self.status == 0:
            return "it ended the process in which it was graded (os._exit?)"
        lines = _last_lines(own)
        if self.passed or self.status in (-9, 137, -24, 152) or lines[-1].startswith(_KILLED):
            return f"it was killed by the system: more than {limits.cpu} s of CPU time?"
        if self.status in _CRASHES:
            return "the interpreter crashed (recursion too deep, or too little memory?)"
        if lines[0].startswith("Timeout"):
            place = next((line for line in lines if "submission" in line), "")
            return f"a call does not return and cannot be interrupted: {place.strip()}"
        if lines[-1].startswith(worker.STUCK):
            return lines[-1]
        return f"its process ended with status {self.status}: {lines[-1][:300]}".rstrip(": ")


def _stuck_suite(lines: list[str]) -> str:
    """Return the place in a suite at which a worker has given up, given its last error output."""
    if lines[-1].startswith(worker.STUCK):
        places = [lines[-1].removeprefix(worker.STUCK)]
    elif lines[0].startswith("Timeout"):  # the stacks from faulthandler, innermost frames first
        places = [line.strip() for line in lines]
    else:
        return ""
    for place in places:
        path = place.removeprefix('File "').replace("\\", "/")
        if path.startswith("submission/") or "/submission/" in path:
            return ""
        if "tests/lectures/" in path:
            return place
    return ""


def _last_lines(own: Path) -> list[str]:
    """Return the last lines that a process wrote to standard error."""
    with contextlib.suppress(OSError), (own / "errors.txt").open("rb") as file:
        file.seek(max(0, file.seek(0, os.SEEK_END) - 20_000))
        text = strip_folder(own, file.read().decode("utf-8", "replace"))
        return text.strip().splitlines() or [""]
    return [""]
