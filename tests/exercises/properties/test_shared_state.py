"""The monitor's token is one, and its state knows all tasks."""

import pytest

from exercises.exercise14 import MonitorRequest, MonitorToken
from tests.framework.execution.properties.histories import asked, guilty, reason

pytestmark = pytest.mark.slow


def token(kind, sender, to, state=b"", serial=1):
    return (kind, sender, to, serial, {"state": state, "queue": [], "ln": []}, MonitorToken)


def counter(value):
    return value.to_bytes(4, "big")


SENDS = "device {} sends the token, but the token is {}"


@pytest.mark.parametrize(
    ("steps", "why"),
    [
        ([token("send", 0, 1), token("receive", 0, 1), token("send", 1, 0)], ""),
        ([("send", 2, 1, 1, {"number": 1}, MonitorRequest)], ""),
        ([token("send", 1, 2)], SENDS.format(1, "at device 0")),
        ([token("send", 0, 1), token("send", 0, 2)], SENDS.format(0, "in transit")),
        (
            [token("send", 0, 1), token("receive", 0, 1), token("send", 0, 2)],
            SENDS.format(0, "at device 1"),
        ),
    ],
    ids=["right", "no token", "never had it", "twice", "kept it"],
)
def test_who_sends_a_token_that_it_does_not_have_is_told(steps, why):
    judge = asked("one_token", 14)
    assert reason(judge, steps) == why
    assert not why or guilty(judge)[-1] == f"send {steps[-1][1]}"


COUNTED = [("enter", 0), ("leave", 0), token("send", 0, 1, counter(1)), ("enter", 1)]
FILLED = [("enter", 0), token("send", 0, 1, counter(7)), ("enter", 1)]


@pytest.mark.parametrize(
    ("algorithm", "steps", "why"),
    [
        ("MonitorDevice", COUNTED, ""),
        (
            "MonitorDevice",
            [*COUNTED, token("send", 1, 0, counter(1))],
            "counter is 1 after 2 tasks",
        ),
        ("MonitorDevice", [("enter", 0), ("crash", 0), token("send", 1, 2, counter(0))], ""),
        ("BoundedBuffer", [*FILLED, token("send", 1, 0)], ""),
        (
            *("BoundedBuffer", [*FILLED, token("send", 1, 0, counter(7))]),
            "its buffer has 1 items after 1 were put in and 1 taken out",
        ),
    ],
)
def test_a_state_that_misses_a_task_is_told(algorithm, steps, why):
    found = reason(asked("no_task_lost", 14, algorithm), steps)
    assert (why in found, bool(found)) == (True, bool(why))
