"""The clock for limits on real time. It stands still while the process is suspended.

Ctrl-Z, a paused container and a sleeping laptop are nobody's fault, so they must not use up a
limit. A process is not told of all of them, and any notice could arrive after a limit has been
checked. So the clock finds a pause by itself, in the very call that reads it: the process has
neither computed nor read the clock for a while.

Hence the one rule: whoever waits for a deadline must read the clock every `POLL_SECONDS`, as
`wait_up_to` does. A single long wait looks like a pause. Each process has its own clock, so send
another process the seconds that are left, not a deadline.
"""

from __future__ import annotations

from collections.abc import Callable
from time import monotonic, process_time
from typing import NamedTuple

POLL_SECONDS = 0.1
"""How long to block at a time while waiting for a deadline."""
MAX_IDLE_SECONDS = 0.5
"""How much idle time counts between two readings. This is also the most that a pause can cost."""


class _Reading(NamedTuple):
    real_time: float
    cpu_time: float
    paused_seconds: float


# Threads replace this as a whole, without a lock, which an interrupt or a fork could leave locked.
# If one of them puts back a reading from before a pause, the next call finds that pause again.
_last_reading = _Reading(monotonic(), process_time(), paused_seconds=0.0)


def running_time() -> float:
    """Return `time.monotonic()` without the time for which this process has been suspended."""
    global _last_reading
    reading = _last_reading
    now = monotonic()
    if now - reading.real_time >= POLL_SECONDS / 2:  # the CPU time is too slow to read every time
        cpu_time = process_time()
        busy_seconds = max(0.0, cpu_time - reading.cpu_time)  # a fork starts again from 0
        idle_seconds = now - reading.real_time - busy_seconds
        pause = max(0.0, idle_seconds - MAX_IDLE_SECONDS)
        reading = _Reading(now, cpu_time, reading.paused_seconds + pause)
        _last_reading = reading
    return now - reading.paused_seconds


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
