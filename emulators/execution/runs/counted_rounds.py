"""Recognizes the runs of a search in which a device has timed out while a message was in transit.

A search has no clock, so a device may count its rounds as far as it likes while a message is in
transit, and on request its timers may expire too. An algorithm that takes silence for a failure
may go wrong in such a run, which the checks of its exercise rule out. The delay may also be
incidental, so the notes say only that it has occurred.
"""

from __future__ import annotations

from collections import defaultdict, deque

from emulators.engine.events.model import CHANNEL_FAULT_KINDS
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.simulation.timing.event_timing import ROUND_WAIT_RANGE
from emulators.engine.simulation.timing.untimed import UntimedTiming
from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.runs.assumptions import find_stepped_run_observer
from emulators.execution.runs.config import RunConfig
from emulators.support.base.time_units import DEFAULT_LATENCY, ticks

_MAX_USUAL_LATENCY = ticks(DEFAULT_LATENCY[1])
_SHORTEST_ROUND, _LONGEST_ROUND = ROUND_WAIT_RANGE
MAX_USUAL_WAIT_ROUNDS = (_MAX_USUAL_LATENCY + _LONGEST_ROUND) // _SHORTEST_ROUND
"""How many rounds a fast device can count until a slow one has a message, at the usual latency."""


def find_longest_count(run: Simulation) -> tuple[int, int]:
    """Return the most rounds that a device counted before it acted, and that device.

    A round counts if a message was in transit. After an act, such as a heartbeat, only the rounds
    of a message that is still in transit go on counting. A fault on a channel is not an act.
    """
    observer = find_stepped_run_observer(run)
    if observer is None or not isinstance(run.timing, UntimedTiming):
        return 0, 0
    waits = deque(run.timing.waits_in_transit)
    wait_times: defaultdict[int, list[int]] = defaultdict(list)
    has_acted: set[int] = set()  # since its last wait
    longest = (0, 0)
    for event in observer.trace:
        while waits and waits[0][0] <= event.time:
            now, device, oldest_send = waits.popleft()
            if device in has_acted:
                has_acted.remove(device)
                wait_times[device] = [time for time in wait_times[device] if time > oldest_send]
            wait_times[device].append(now)
        if event.kind not in CHANNEL_FAULT_KINDS and event.device in wait_times:
            has_acted.add(event.device)
            longest = max(longest, (len(wait_times[event.device]), event.device))
    return longest


def describe_excessive_delay(config: RunConfig, rounds: int, device: int) -> str:
    """Return a warning if a device has counted more rounds than the checks allow for, or ""."""
    if rounds <= MAX_USUAL_WAIT_ROUNDS or config.lecture == NO_LECTURE:
        return ""
    if "delay" in (config.declared_algorithm.survives or ()):
        return ""
    return (
        f"the checks of this exercise assume no long delays, but in a failing run "
        f"device {device} counts {rounds} rounds while a message is in transit"
    )


def describe_slow_message(config: RunConfig, run: Simulation) -> str | None:
    """If a device gave up waiting although delays are bounded, continue "the checks assume"."""
    if not isinstance(run.timing, UntimedTiming):
        return None
    declared = config.declared_algorithm
    has_bound = declared.assumes is not None and declared.assumes.longest_delay is not None
    if "delay" in (declared.survives or ()) and not has_bound:
        return None
    rounds, device = find_longest_count(run)
    if run.timing.early_timeouts:
        action = f"device {run.timing.early_timeouts[0]} times out"
    elif rounds > MAX_USUAL_WAIT_ROUNDS:
        action = f"device {device} counts {rounds} rounds"
    else:
        return None
    return f"no long delays, but {action} while a message is in transit"
