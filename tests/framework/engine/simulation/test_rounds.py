"""Synchronous rounds: when they begin and end, and what arrives in which."""

import contextlib
import re
import time

import pytest

from emulators.Device import Device
from emulators.SyncEmulator import SyncEmulator
from tests.framework.device_runs import Note, device, run

# -- when a round ends


@pytest.mark.parametrize(
    ("waits", "sleeps", "begins"),
    [
        ((2, 2), 0, [0, 100_000, 200_000]),
        ((0, 2), 0, [0, 100_000, 200_000]),  # a device that has returned holds no round
        ((2, 2), 0.35, [0, 350_000, 450_000]),  # one that sleeps does
        ((1, 3), 6, [0, 100_000, 200_000, 300_000, 6_000_000]),  # but not for seconds
    ],
)
def test_a_round_takes_a_tenth_of_a_second_or_as_long_as_the_slowest(waits, sleeps, begins):
    @device
    def kind(self):
        if self.index == 0:
            time.sleep(sleeps)
        for _ in range(waits[self.index]):
            self.medium.wait_for_next_round()

    assert run(SyncEmulator, kind).times("round") == begins


# -- waiting for a message


@pytest.mark.parametrize(("timeout", "round_"), [(3, 4), (0.5, 2)])
def test_waiting_for_a_message_gives_up_after_so_many_whole_rounds(timeout, round_):
    @device
    def kind(self):
        self.got = self.medium.wait_for_message(timeout=timeout)
        self.woke = self.medium.now

    (made,) = run(SyncEmulator, kind, 1).devices
    assert (made.got, made.woke) == (None, round_)


# -- polling


@pytest.mark.parametrize(
    ("call", "arguments"),
    [("receive", ()), ("receive_from", ([0],)), ("receive_all", ()), ("wait_for_message", (0,))],
)
def test_endless_polling_in_a_round_ends_the_run_though_every_exception_is_swallowed(
    call, arguments
):
    @device
    def kind(self):
        self.medium.wait_for_next_round()
        while True:
            with contextlib.suppress(Exception):
                getattr(self.medium, call)(*arguments)

    ran = run(SyncEmulator, kind)
    assert ran.simulation.stopped_by == "polling"
    told = r"it asked for a message \d+ times in round 2 without calling"
    assert re.match(told, ran.problems[0])


# -- hooks


def test_hooks_are_called_at_the_beginning_and_the_end_of_each_round():
    log = []

    class Kind(Device):
        def before_round(self):
            log.append(f"before {self.medium.now}")

        def after_round(self):
            log.append(f"after {self.medium.now}")

        def run(self):
            for _ in range(2):
                log.append(f"run {self.medium.now}")
                self.medium.wait_for_next_round()

    run(SyncEmulator, Kind, 1)
    assert log == ["before 1", "run 1", "after 1", "before 2", "run 2", "after 2", "before 3"]


def test_a_timer_calls_though_all_devices_wait_for_messages():
    @device
    def kind(self):
        self.medium.set_timer(4, lambda: self.medium.send(Note(self.index, self.index)))
        self.medium.wait_for_message()

    ran = run(SyncEmulator, kind, 1)
    assert ran.problems == []
    assert ran.times("send") == [400_000]
