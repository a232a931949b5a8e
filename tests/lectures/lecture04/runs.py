"""The limits and the scenarios for the suite of lecture 4.

A scenario that varies is a function of the number of devices and the seed.
"""

from emulators.api.lectures import Limits

SYNC = ("sync",)
ASYNC = ("async",)
BOTH_TYPES = ("sync", "async")

SHORT = Limits(rounds=100, time=10)
LONG = Limits(rounds=200, time=20)

SOME_VERY_LATE = {
    "latency": {"model": "sometimes", "delay": "2s", "probability": 0.3, "otherwise": "0.03s"}
}
ALL_LOST = {"loss": 1}


def crash_largest_device(devices, seed):
    """Return a scenario in which the device with the largest index is down from the start.

    The grader passes a `seed` to every scenario function, but it is not needed here.
    """
    return {"crash": [{"device": devices - 1, "at": "0r"}]}


def crash_inner_device(devices, seed):
    """Return a scenario in which a device crashes that is neither the first nor the last."""
    victim = 1 + seed % (devices - 2)
    return {"crash": [plan_crash(victim, 2, seed)]}


def crash_two_neighbors(devices, seed):
    """Return a scenario in which two devices crash in turn, and neither is the last.

    With seed 1, these are devices 0 and 1.
    """
    victim = (seed - 1) % (devices - 2)
    return {"crash": [plan_crash(victim, 1, seed), plan_crash(victim + 1, 8, seed)]}


def crash_last_device_later(devices, seed):
    """Return a scenario in which the last device crashes after it has worked for a while."""
    return {"crash": [plan_crash(devices - 1, 2, seed)]}


def plan_crash(device, seconds, seed):
    """Return a crash that the seed delays a little, to catch the token in different places."""
    delay = 0.13 * (seed % 16)
    return {"device": device, "at": f"{seconds + delay:.2f}s"}


def start_last_device_late(devices, seed):
    """Return a scenario in which the last device starts after 8 to 10 s, depending on the seed."""
    return plan_late_start(devices - 1, seed)


def start_any_device_late(devices, seed):
    """Return a scenario in which the seed chooses a late device, other than the token's first."""
    return plan_late_start(devices - 1 - seed % (devices - 1), seed)


def plan_late_start(device, seed):
    start_time = 8 + 0.17 * (seed % 12)
    outage = {"device": device, "at": "0s", "recovery": f"{start_time:.2f}s", "off": True}
    return {"crash": [outage]}
