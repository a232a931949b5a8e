"""The clock for limits on real time. It stands still while the process is suspended.

Ctrl-Z, a paused container and a sleeping laptop are nobody's fault, so they must not use up a
limit. A process is not told of all of them, and any notice could arrive after a limit has been
checked. So the clock finds a pause by itself, in the very call that reads it: the process has
neither computed nor read the clock for a while.

Hence the one rule: whoever waits for a deadline must read the clock every `POLL_SECONDS`, as
`wait_up_to` and `counting_waits` do. A single long wait looks like a pause. Each process has its
own clock, so send another process the seconds that are left, not a deadline.
"""

from __future__ import annotations

import threading
from array import array
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from math import inf
from time import perf_counter, process_time
from types import SimpleNamespace
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from subprocess import CompletedProcess

POLL_SECONDS = 0.1
"""How long to block at a time while waiting for a deadline."""
MAX_IDLE_SECONDS = 0.5
"""How much idle time counts between two readings. This is also the most that a pause can cost."""
_MIN_READING_INTERVAL = POLL_SECONDS / 2
"""The CPU time is too slow to read every time."""


class _Reading(NamedTuple):
    real_time: float
    cpu_time: float
    paused_seconds: float
    pause_count: int = 0


# Threads replace this as a whole, without a lock, which an interrupt or a fork could leave locked.
# If one of them puts back a reading from before a pause, the next call finds that pause again.
# It is kept in an object, because grading takes a changed global for the work of a student's file.
_last = SimpleNamespace(reading=_Reading(perf_counter(), process_time(), paused_seconds=0.0))

time_outs = array("d")
"""The limits in seconds at which real time alone has ended some work, which a class has to know.

The sandbox empties it outside of a case, so it must not be able to hold a student's objects.
"""


def running_time() -> float:
    """Return the seconds since some fixed time, without those for which the process was paused."""
    now, reading = _read()
    return now - reading.paused_seconds


def device_time() -> float:
    """Return `running_time()` without most of what the pauses have cost it.

    This is for the devices of a real run, whose timeouts can be shorter than `MAX_IDLE_SECONDS`.
    """
    now, reading = _read()
    refund = reading.pause_count * (MAX_IDLE_SECONDS - _MIN_READING_INTERVAL)
    return now - reading.paused_seconds - refund


def _read() -> tuple[float, _Reading]:
    reading: _Reading = _last.reading
    now = perf_counter()
    if now - reading.real_time >= _MIN_READING_INTERVAL:
        cpu_time = process_time()
        busy_seconds = max(0.0, cpu_time - reading.cpu_time)  # a fork starts again from 0
        idle_seconds = now - reading.real_time - busy_seconds
        pause = max(0.0, idle_seconds - MAX_IDLE_SECONDS)
        pause_count = reading.pause_count + 1 if pause else reading.pause_count
        reading = _Reading(now, cpu_time, reading.paused_seconds + pause, pause_count)
        _last.reading = reading
    return now, reading


def wait_up_to(seconds: float, wait: Callable[[float], object]) -> bool:
    """Wait for something for `seconds` of running time, and return whether it has happened.

    `wait` is like `threading.Event.wait`: it takes a timeout, and returns whether it has happened.
    """
    deadline = running_time() + seconds
    while True:
        seconds_left = max(0.0, deadline - running_time())
        if wait(min(seconds_left, POLL_SECONDS)):
            return True
        if seconds_left == 0:
            return False


@contextmanager
def counting_waits() -> Iterator[None]:
    """Keep the clock going in a block whose waits take no timeout, such as reads from a pipe."""
    finished = threading.Event()
    thread = threading.Thread(target=wait_up_to, args=[inf, finished.wait], daemon=True)
    thread.start()
    try:
        yield
    finally:
        finished.set()
        thread.join()


def run_up_to(
    seconds: float, command: Sequence[str], environment: Mapping[str, str] | None = None
) -> CompletedProcess[str] | None:
    """Run a command and capture its output. If it takes too long, kill it and return None."""
    import subprocess  # an ordinary run starts faster without it

    deadline = running_time() + seconds
    with subprocess.Popen(
        command,
        env=environment,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        errors="replace",
    ) as process:
        try:
            while running_time() < deadline:
                with suppress(subprocess.TimeoutExpired):
                    output, errors = process.communicate(timeout=POLL_SECONDS)
                    return subprocess.CompletedProcess(command, process.returncode, output, errors)
            return None
        finally:
            process.kill()
