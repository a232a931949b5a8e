"""What counts as a deadlock. Every kind of run, the searches and the property decide it here.

A run is at a *standstill* when all devices wait and nothing can arrive. Each kind of run has its
own way to notice that. A standstill need not be a deadlock: a device that has done its work and
keeps polling is merely idle, like the servers of the original course, which were not declared.
"""

from __future__ import annotations

from collections.abc import Collection

from emulators.support.base.time_units import ROUND

QUIET_ROUNDS = 50
"""After this many rounds of 0.1 virtual seconds without an event, a run is suspected of hanging."""
QUIET_PERIOD = QUIET_ROUNDS * ROUND
"""The same time in ticks."""
UNPROVED_HINT = "allow a longer run, and keep a waiting device's state constant and in plain values"


def describe_unreadable(device: int, part: str) -> str:
    """Say why a deadlock cannot be checked. `part` is what hides its state from the check."""
    return f"the state of device {device} cannot be read ({part}), so a deadlock would go unnoticed"


def forbids_idling(promises: Collection[str], has_workers: bool) -> bool:
    """Return whether an algorithm's promises are broken if its devices poll forever.

    A `WorkerDevice` shows whether it has work, so one without any does not lack progress.
    """
    return "termination" in promises or ("deadlock" in promises and not has_workers)


def is_stuck(*, has_work: bool, is_blocked: bool, must_act: bool, awaits_user: bool) -> bool:
    """Return whether a device makes a standstill a deadlock. A declared server never does.

    - `has_work`: it wants to enter the critical section, or to leave it.
    - `is_blocked`: all its tasks wait without a timeout, as opposed to polling.
    - `must_act`: its algorithm `forbids_idling`, or nothing was sent at all.
    - `awaits_user`: the run is live, so the device may just be waiting for a request.
    """
    if awaits_user:
        return has_work
    return has_work or is_blocked or must_act


def are_requests_stuck(
    waiting: Collection[int], inside: Collection[int], in_transit: int, quiet_ticks: int
) -> bool:
    """Return whether devices seem to wait in vain for the critical section at the end of a run.

    This is no proof: a device that counts rounds or sleeps may still act.
    """
    return bool(waiting) and not inside and in_transit <= 0 and quiet_ticks >= QUIET_PERIOD
