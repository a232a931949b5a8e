"""A deadlock is the same in a plain run and in steps."""

from contextlib import closing
from dataclasses import replace

import pytest

from emulators.engine.events.recording_reader import Recorded
from emulators.execution.runs.run import RunConfig, in_steps, open_recording, prepared

WAITING = """
from emulators.Device import Device, WorkerDevice
from emulators.MessageStub import MessageStub


class Pinger(Device):
    def run(self):
        self.medium.send(MessageStub(self.index, 0))
        while True:
            self.medium.receive()
            self.medium.wait_for_next_round()


class Counting(WorkerDevice):
    def run(self):
        self.ask_to_work()
        self.rounds = 0
        while True:
            self.rounds += 1
            self.medium.wait_for_next_round()
"""


@pytest.fixture(params=["sync", "async"])
def config(request, tmp_path):
    (tmp_path / "exercise4.py").write_text(WAITING, encoding="utf-8")
    return RunConfig(4, "Pinger", request.param, 2, 1, tmp_path, max_time=30)


def reports(emulator):
    return [(failure.when, failure.summary) for failure in emulator.failures]


@pytest.mark.parametrize("algorithm", ["Pinger", "Counting"])
def test_a_deadlock_is_told_in_steps_as_in_a_plain_run(config, algorithm):
    config = replace(config, algorithm=algorithm)
    with prepared(config, quiet=True) as run:
        plain = run.go().emulator
    with closing(in_steps(config)[1]) as stepper:
        stepper.finish()
        assert plain.deadlocked
        assert reports(stepper.emulator) == reports(plain)


@pytest.mark.parametrize("action", ["delay", "drop"])
def test_a_deadlock_is_proved_after_a_users_fault_too(config, action):
    with closing(in_steps(config)[1]) as stepper:
        stepper.step()
        stepper.act(action, stepper.waiting()[0].serial)
        stepper.finish()
        assert stepper.emulator.deadlocked


@pytest.mark.parametrize("algorithm", ["Pinger", "Counting"])
def test_a_deadlock_is_proved_after_a_pause(config, algorithm):
    with closing(in_steps(replace(config, algorithm=algorithm))[1]) as stepper:
        stepper.act("pause", 0)
        stepper.finish()  # This ends the pause once the run is idle.
        assert stepper.emulator.deadlocked


def test_a_recorded_deadlock_that_reached_its_limit_still_does(config, tmp_path):
    file = tmp_path / "run.jsonl"
    config = replace(config, type="stepping", synchronous=config.type == "sync")
    with prepared(config, quiet=True, record=file) as run:
        run.emulator.detects_deadlock = False  # as in the releases
        ended = run.go().ended
    with closing(Recorded(file)) as recorded, prepared(config, quiet=True, replay=recorded) as run:
        again = run.go()
    assert (again.ended, again.departure) == (ended, "")
    with closing(open_recording(file, tmp_path)[1]) as stepper:
        assert not stepper.emulator.deadlocked
        stepper.restart(seed=2)
        stepper.finish()
        assert stepper.emulator.deadlocked
