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


def crash_at(*times):
    """Return a scenario function in which one device crashes at each of these times, in seconds.

    The victims are neighbors on the ring. The seed chooses the first one, and delays all crashes a
    little, so that the token is caught in different places.
    """

    def build_scenario(devices, seed):
        delay = 0.13 * (seed % 16)
        crashes = [
            {"device": (seed + offset) % devices, "at": f"{time + delay:.2f}s"}
            for offset, time in enumerate(times)
        ]
        return {"crash": crashes}

    return build_scenario


def start_last_device_late(devices, seed):
    """Return a scenario in which the last device starts after 8 to 10 s, depending on the seed."""
    start_time = 8 + 0.17 * (seed % 12)
    outage = {"device": devices - 1, "at": "0s", "recovery": f"{start_time:.2f}s", "inbox": "lost"}
    return {"crash": [outage]}
