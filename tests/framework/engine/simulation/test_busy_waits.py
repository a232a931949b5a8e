"""A loop that only reads the clock takes longer steps after a while, and other code does not."""

import time

import pytest

from emulators.api.scripts import RunConfig
from emulators.AsyncEmulator import AsyncEmulator
from emulators.execution.runs.prepared_run import prepared
from emulators.support.base.old_rules import NO_OLD_RULES, OldRules
from emulators.SyncEmulator import SyncEmulator
from tests.framework.device_runs import Note, device, run

SPINS = """
import time
from emulators.api.students import Device

class Spins(Device):
    def run(self):
        self.readings = 0
        while time.monotonic() < 6:
            self.readings += 1
"""


def spin_until(deadline, poll=lambda: None):
    """Return how often the loop has gone round."""
    turns = 0
    while time.monotonic() < deadline:
        poll()
        turns += 1
    return turns


def time_readings(count):
    began = time.monotonic()
    return [time.monotonic() for _ in range(count)][-1] - began


@pytest.mark.parametrize(
    ("emulator", "poll"),
    [
        (AsyncEmulator, lambda medium: medium.receive()),
        (AsyncEmulator, lambda medium: medium.receive_all() or time.sleep(0.001)),
        (AsyncEmulator, lambda medium: medium.wait_for_message(timeout=0.002)),
        (AsyncEmulator, lambda medium: None),
        (SyncEmulator, lambda medium: None),
    ],
)
def test_a_long_busy_wait_goes_round_100_times_a_second(emulator, poll):
    @device
    def kind(self):
        spin_until(16, lambda: poll(self.medium))
        self.turns = spin_until(17, lambda: poll(self.medium))

    assert 95 <= run(emulator, kind).devices[0].turns <= 105


def test_a_busy_wait_begins_with_a_reading_every_millisecond():
    @device
    def kind(self):
        self.turns = spin_until(5, self.medium.receive)

    assert run(AsyncEmulator, kind).devices[0].turns == 4_999


def test_a_long_busy_wait_receives_a_message_when_it_arrives():
    @device
    def kind(self):
        if self.index == 0:
            time.sleep(10)
            self.medium.send(Note(0, 1))
        else:
            while time.monotonic() and not self.medium.receive():
                pass
            self.received_at = self.medium.now

    ran = run(AsyncEmulator, kind, latency=(0.025, 0.025))
    assert ran.devices[1].received_at == 10.025


def test_readings_for_a_list_stay_quick_after_a_long_busy_wait():
    @device
    def kind(self):
        spin_until(10, self.medium.receive)
        self.duration = time_readings(40)

    assert run(AsyncEmulator, kind).devices[0].duration == pytest.approx(0.04)


def test_readings_between_messages_stay_quick_after_a_long_busy_wait():
    @device
    def kind(self):
        spin_until(10)
        self.turns = spin_until(11, lambda: self.medium.send(Note(self.index, self.index)))

    assert run(AsyncEmulator, kind).devices[0].turns > 950


@pytest.mark.parametrize(
    ("rules", "readings"), [(NO_OLD_RULES, 5_145), (OldRules.of_recording("1.5", {}), 5_999)]
)
def test_a_long_busy_wait_slows_down_except_under_old_rules(tmp_path, rules, readings):
    file = tmp_path / "spins.py"
    file.write_text(SPINS)
    config = RunConfig(-1, "Spins", "async", 2, 1, file, old_rules=rules)
    with prepared(config, quiet=True) as spinning_run:
        assert spinning_run.go().devices[0].readings == readings


def test_readings_for_a_list_stay_quick_after_a_long_spin_on_the_clock():
    @device
    def kind(self):
        spin_until(10)
        self.medium.send(Note(self.index, self.index))
        self.duration = time_readings(40)

    assert run(AsyncEmulator, kind).devices[0].duration == pytest.approx(0.04)
