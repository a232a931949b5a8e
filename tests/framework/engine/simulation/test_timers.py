"""Timers that are cancelled and started again, and devices that count in seconds."""

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device
from emulators.engine.scenarios.network import Network
from tests.framework.command_line import command, write_exercise
from tests.framework.device_runs import both, run


class Sleeper(Device):
    time_unit = "seconds"

    def __init__(self, *given):
        super().__init__(*given)
        self.rang = []
        self.alarm = self.medium.timer(lambda: self.rang.append(round(self.medium.now, 1)))

    def run(self):
        self.prepare()
        self.medium.wait_for_message(3)


def sleeper(prepare):
    return type("Kind", (Sleeper,), {"prepare": prepare})


@both
def test_a_timer_that_is_started_again_rings_once_at_its_new_time(emulator):
    def prepare(self):
        self.alarm.start(1)
        self.medium.wait_for_message(0.5)
        self.alarm.start(1)

    (device,) = run(emulator, sleeper(prepare), 1).devices
    assert device.rang == [pytest.approx(1.5, abs=0.11)]
    assert not device.alarm.is_running


@both
def test_a_cancelled_timer_does_not_ring(emulator):
    def prepare(self):
        self.medium.set_timer(1, lambda: self.rang.append("in vain")).cancel()

    assert run(emulator, sleeper(prepare), 1).devices[0].rang == []


def test_the_function_of_a_timer_can_start_it_again():
    def prepare(self):
        beat = self.medium.timer(lambda: (self.rang.append(self.medium.now), beat.start(1.25)))
        beat.start(1.25)

    assert run(AsyncEmulator, sleeper(prepare), 1).devices[0].rang == [1.25, 2.5]


def test_a_timer_dies_in_a_crash():
    rang = []
    kind = sleeper(lambda self: self.medium.set_timer(2, lambda: rang.append(self.medium.now)))
    network = Network.parse({"crash": [{"device": 0, "at": "0.25s", "recovery": "0.25s"}]})
    run(AsyncEmulator, kind, 1, network=network)
    assert rang == [2.5]


def test_a_function_with_arguments_is_the_mistake_of_the_program():
    ran = run(AsyncEmulator, sleeper(lambda self: self.medium.set_timer(1, lambda why: 0)), 1)
    assert [failure.ours for failure in ran.simulation.failures] == [False]


@both
def test_a_device_that_counts_seconds_waits_equally_long_in_both_networks(emulator):
    ran = run(emulator, sleeper(lambda self: None), 1)
    assert ran.times("end") == [3_000_000]


CANCELS = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Program(Device):
    def run(self):
        self.medium.set_timer(1, lambda: 1 / 0).cancel()
        note = MessageStub(self.index, self.index)
        late = self.medium.set_timer(2, lambda: self.medium.send(note))
        late.start(3)
        self.medium.wait_for_message()
        assert {verdict}, "it rang"
"""


@pytest.mark.parametrize(("verdict", "told"), [(True, "Searched everything"), (False, "it rang")])
def test_a_search_and_its_replay_know_only_the_timers_that_still_run(tmp_path, verdict, told):
    options = write_exercise(tmp_path, CANCELS.format(verdict=verdict))
    answer = command("explore", *options, "--algorithm", "Program", "--devices", 2)
    assert told in answer.out
    assert "ZeroDivisionError" not in answer.out


@both
def test_a_loop_that_waits_for_what_is_left_until_a_deadline_ends(emulator):
    def prepare(self):
        for _ in range(10):
            deadline = self.medium.now + 0.3
            while self.medium.now < deadline:
                self.medium.wait_for_message(deadline - self.medium.now)

    assert len(run(emulator, sleeper(prepare), 1).times("end")) == 1
