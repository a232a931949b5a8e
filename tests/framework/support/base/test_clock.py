"""The clock that leaves out the time for which the process was suspended."""

import sys
import time

import pytest

from emulators.support.base import clock
from emulators.support.base.clock import (
    MAX_IDLE_SECONDS,
    POLL_SECONDS,
    counting_waits,
    run_up_to,
    running_time,
    wait_up_to,
)


class Machine:
    """The clocks of the system, which only the test moves."""

    def __init__(self):
        self.real_time = 1000.0
        self.cpu_time = 10.0

    def idle(self, seconds):
        self.real_time += seconds

    def compute(self, seconds):
        self.real_time += seconds
        self.cpu_time += seconds


@pytest.fixture
def machine(monkeypatch):
    machine = Machine()
    monkeypatch.setattr(clock, "perf_counter", lambda: machine.real_time)
    monkeypatch.setattr(clock, "process_time", lambda: machine.cpu_time)
    monkeypatch.setattr(clock._last, "reading", clock._Reading(1000.0, 10.0, 0.0))
    return machine


def test_the_first_reading_after_a_pause_already_leaves_it_out(machine):
    start = running_time()
    machine.idle(60)
    assert running_time() - start == MAX_IDLE_SECONDS


def test_a_pause_costs_a_device_less_than_one_poll(machine):
    start = clock.device_time()
    machine.idle(60)
    assert 0 <= clock.device_time() - start < POLL_SECONDS


def test_a_long_computation_counts_although_a_pause_interrupts_it(machine):
    start = running_time()
    machine.compute(20)
    machine.idle(60)
    assert running_time() - start == 20 + MAX_IDLE_SECONDS


def test_waiting_counts_in_full_while_the_clock_is_read(machine):
    start = running_time()
    for _ in range(100):
        machine.idle(POLL_SECONDS)
        running_time()
    assert running_time() - start == pytest.approx(100 * POLL_SECONDS)


def test_a_thread_that_was_suspended_while_it_read_the_clock_does_not_undo_the_pause(machine):
    stale_reading = clock._last.reading
    machine.idle(60)
    after_pause = running_time()
    clock._last.reading = stale_reading
    assert running_time() == after_pause


def test_the_clock_goes_on_in_a_fork_whose_cpu_time_starts_again(machine):
    start = running_time()
    machine.cpu_time = 0.0
    machine.idle(0.25)
    assert running_time() - start == 0.25


def test_a_wait_for_something_that_never_happens_ends_on_time(machine):
    assert not wait_up_to(5, lambda timeout: machine.idle(max(timeout, 0.001)))
    assert machine.real_time == pytest.approx(1005, abs=0.01)


def test_a_wait_goes_on_after_a_pause(machine):
    delays = [60, 0.1, 0.1]

    def wait(timeout):
        machine.idle(delays.pop(0))
        return not delays

    assert wait_up_to(1, wait)


@pytest.mark.slow
def test_one_long_wait_counts_if_it_is_announced():
    start = running_time()
    with counting_waits():
        time.sleep(3 * MAX_IDLE_SECONDS)
    assert running_time() - start > 2 * MAX_IDLE_SECONDS


def test_a_command_that_ends_in_time_gives_its_status_and_its_errors():
    result = run_up_to(60, [sys.executable, "-S", "-c", "raise SystemExit('no display')"])
    assert (result.returncode, result.stderr) == (1, "no display\n")


def test_a_command_that_takes_too_long_is_ended():
    assert run_up_to(0.05, [sys.executable, "-S", "-c", "import time; time.sleep(600)"]) is None
