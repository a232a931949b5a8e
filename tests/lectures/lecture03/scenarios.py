"""The networks in which the suite of lecture 3 tests clocks. Device 0 is the time server.

The grader calls a function with the parameters `devices` and `seed` once for each run.
"""

from lectures.lecture03_time import DRIFT

FAST = 0.02
"""The seconds that a fast message takes."""
SLOW = 0.18
"""The seconds that a slow message takes."""
OFFSET_RANGE = [-3, 3]
"""How many seconds a client's clock may be off at the start."""

ANY_ORDER = {"latency": "0s:0.5s"}
"""Delays vary so much that messages overtake each other."""


def build_constant_delay_scenario(seconds):
    """Return a scenario in which every message takes the same time."""
    return {"latency": f"{seconds}s"}


def build_unequal_delay_scenario(request_delay, answer_delay):
    """Return a scenario without drift, in which requests and answers take different times."""
    return {
        "latency": f"{request_delay}s",
        "link": [{"from": 0, "to": "all", "latency": f"{answer_delay}s"}],
        "clock": [{"offset": OFFSET_RANGE}, {"device": 0}],
    }


def maximize_drift(devices, seed):
    """Return a scenario with a fixed delay, in which the clients' clocks have the maximum drift.

    The clock of device 1 is slow, and those of the other clients are fast. The grader passes
    `devices` and `seed` to every scenario function, but this scenario needs neither.
    """
    fast_clocks = {"offset": OFFSET_RANGE, "drift": DRIFT}
    perfect_clock = {"device": 0}
    slow_clock = {"device": 1, "offset": OFFSET_RANGE, "drift": -DRIFT}
    return {"latency": "0.05s", "clock": [fast_clocks, perfect_clock, slow_clock]}


def slow_down_some_messages(devices, seed):
    """Return a scenario in which some messages are slow, but not slow enough for a timeout.

    The slow messages are answers if `seed` is odd, and requests otherwise. The grader passes
    `devices` to every scenario function, but it is not needed here.
    """
    direction = {"from": 0, "to": "all"} if seed % 2 else {"from": "all", "to": 0}
    latency = build_occasional_delay(0.2, probability=0.35)
    return {"latency": f"{FAST}s", "link": [{**direction, "latency": latency}]}


def slow_down_few_answers(devices, seed):
    """Return a scenario in which a few answers are slow, but not slow enough for a timeout.

    They stand out so clearly that even a rough choice among the samples avoids them.
    """
    latency = build_occasional_delay(0.25, probability=0.15)
    return {"latency": f"{FAST}s", "link": [{"from": 0, "to": "all", "latency": latency}]}


def delay_some_answers(devices, seed):
    """Return a scenario in which some answers arrive just after a typical timeout.

    That timeout is 1 s if `seed` is odd, and 0.6 s otherwise. The grader passes `devices` to every
    scenario function, but it is not needed here.
    """
    timeout = 1.0 if seed % 2 else 0.6
    latency = build_occasional_delay(timeout, probability=0.25)
    return {"latency": f"{FAST}s", "link": [{"from": 0, "to": "all", "latency": latency}]}


def build_occasional_delay(seconds, probability):
    """Return a latency model in which a message takes `seconds` with the given `probability`.

    All other messages are fast.
    """
    return {
        "model": "sometimes",
        "delay": f"{seconds}s",
        "probability": probability,
        "otherwise": f"{FAST}s",
    }
