"""A promise that nobody has asked for is timed by samples, and by the processor's clock."""

from types import SimpleNamespace

import pytest

from emulators.execution.properties.guard import PropertyGuard
from emulators.execution.properties.property import Property


@pytest.fixture
def clocks(monkeypatch):
    now = SimpleNamespace(real=0.0, worked=0.0)
    monkeypatch.setattr("emulators.execution.properties.budget.running_time", lambda: now.real)
    monkeypatch.setattr("emulators.execution.properties.budget.process_time", lambda: now.worked)
    return now


class Working(Property):
    """Each event has the real seconds and the processor's that it takes."""

    events_only = True

    def __init__(self, clocks):
        super().__init__()
        self.clocks = clocks

    def on_log(self, event):
        *_, (real_seconds, cpu_seconds) = event
        self.clocks.real += real_seconds
        self.clocks.worked += cpu_seconds


def gives_up(clocks, durations):
    guard = PropertyGuard(Working(clocks), patience=1.0)
    for duration in durations:
        guard.on_log(("log", 0, 0, duration))
    return "too large" in str(guard.error)


@pytest.mark.parametrize("seconds", [1e-4, 1e-2])
def test_a_promise_gives_up_when_its_time_is_over_and_not_before(clocks, seconds):
    assert not gives_up(clocks, [(seconds, seconds)] * round(0.9 / seconds))
    assert gives_up(clocks, [(seconds, seconds)] * round(1.1 / seconds))


def test_a_busy_machine_costs_no_time(clocks):
    assert not gives_up(clocks, [(1e-2, 1e-4)] * 9_000)


def test_an_event_that_was_held_up_counts_once(clocks):
    guard = PropertyGuard(Working(clocks), patience=1.0)
    clocks.real = clocks.worked = 60.0
    guard.on_log(("log", 0, 0, (0.5, 0.5)))
    assert guard.error is None
