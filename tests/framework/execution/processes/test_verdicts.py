"""A run in real processes gets the verdict that the simulator gives to its replay."""

import json
import re
import sys

import pytest

from emulators.engine.simulation import deadlock
from emulators.execution.processes import replay_in_simulator, supervisor
from emulators.execution.runs.advice import find_hint_and_location
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.run_in_processes import prepared_in_processes
from tests.framework.command_line import command, write_exercise
from tests.framework.execution.processes.process_runs import real

pytestmark = pytest.mark.slow

PROGRAMS = """
import os
import random
import time

from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Waits(Device):
    '''Device 0 waits for device 1, which ends as soon as it has sent its message.'''
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.drawn = random.random()
    def run(self):
        if self.index == 1:
            self.medium.send(MessageStub(1, 0))
        else:
            time.sleep(0.01)
            self.medium.receive()
            self.answer = self.medium.wait_for_message()

class WaitsAlone(Device):
    def run(self):
        if self.index == 0:
            self.answer = self.medium.wait_for_message()

class Sleeps(Device):
    def run(self):
        if self.index == 0:
            self.medium.wait_for_message(1.2)

class Polls(Device):
    def run(self):
        while True:
            self.medium.wait_for_next_round()

class Floods(Device):
    def run(self):
        while True:
            self.medium.send(MessageStub(self.index, 1 - self.index))
            self.medium.wait_for_next_round()

class Serves(Device):
    serves = True
    def run(self):
        while True:
            self.medium.wait_for_message()

class Application:
    def deliver(self, content):
        pass

class Delivers(Serves):
    def run(self):
        Application().deliver("at once")
        super().run()

class Beats(Floods):
    serves = True

class Asks(Device):
    '''Device 1 asks device 0, which has been waiting since the start.'''
    def run(self):
        if self.index == 1:
            self.medium.send(MessageStub(1, 0))
        self.medium.wait_for_message()
        if self.index == 0:
            self.medium.send(MessageStub(0, 1))

class Unrepeatable(Device):
    def run(self):
        self.medium.log(f"process {os.getpid()}")
        self.medium.wait_for_message()

class UnrepeatableServer(Unrepeatable):
    serves = True
"""


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setattr(supervisor, "_PING_INTERVAL", 0.2)
    write_exercise(tmp_path, PROGRAMS)
    return tmp_path


def agreed(folder, algorithm, *options, checks="termination"):
    """Return the JSON of a run of two processes, after comparing it with that of its replay."""
    file = folder / "run.jsonl"
    shared = ("--check", checks, "--json")
    run = real(algorithm, "--devices", 2, "--record", file, *options, *shared, folder=folder)
    replay = command("--exercises", folder, "--replay", file, *shared)
    run_data, replay_data = json.loads(run.out), json.loads(replay.out)
    for key in ("verdict", "ended", "departure", "failures"):
        assert run_data[key] == replay_data[key]
    assert run.status == replay.status
    return run_data


@pytest.mark.parametrize(
    ("line", "verdict"),
    [
        ("Waits --crash 1@0", "Deadlock: device 0 waits forever; device 1 crashed"),
        ("Asks --crash 1@0 --max-time 0.3", "Deadlock: device 0 waits forever"),
        ("Waits --crash 0@0 --type zeromq", "Finished"),
        ("Asks --crash 1@0:9s --max-time 0.3", "Not finished: stopped after 0.3 seconds"),
        ("Waits --latency 9:9 --max-time 0.3", "Not finished: stopped after 0.3 seconds"),
        ("Asks --crash 1@0:0.1s", "Finished: termination holds"),
        ("Asks --crash 1@0:0.1s --type zeromq", "Finished: termination holds"),
        ("Floods --max-messages 4", "Not finished: stopped after 4 messages"),
        ("Serves --max-time 0.3", "Finished"),
        ("Beats --max-time 0.3", "Not finished: stopped after 0.3 seconds"),
    ],
)
def test_a_run_and_its_replay_have_the_same_verdict(folder, line, verdict):
    assert agreed(folder, *line.split())["verdict"]["text"].startswith(verdict)


def test_a_deadlock_is_found_without_any_check_and_names_the_line_that_waits(folder):
    answer = real("Waits", "--devices", 2, "--crash", "1@0", "--check", "none", folder=folder)
    assert answer.status == 1
    assert "self.answer = self.medium.wait_for_message()" in answer.err


@pytest.fixture
def short_quiet_period(monkeypatch):
    for module in (deadlock, replay_in_simulator):
        monkeypatch.setattr(module, "QUIET_PERIOD", 100_000)


@pytest.mark.very_slow
@pytest.mark.usefixtures("short_quiet_period")
def test_devices_that_poll_forever_are_deadlocked_as_in_the_simulator(folder):
    assert agreed(folder, "Polls", "--max-time", 2)["verdict"]["text"].startswith("Deadlock")


@pytest.mark.very_slow
@pytest.mark.usefixtures("short_quiet_period")
def test_the_time_of_a_real_deadlock_is_not_called_virtual(folder):
    (failure,) = run_in_processes(folder, "Polls", max_time=2).failures
    assert re.fullmatch(r"at [\d.]+ seconds", failure.when)


def test_a_device_that_has_ended_neither_crashes_nor_restarts(folder):
    statistics = agreed(folder, "Sleeps", "--crash", "1@1s:0.01s")["statistics"]
    assert (statistics["crashes"], statistics["restarts"]) == (0, 0)


def test_a_process_can_be_killed_again_while_it_restarts(folder):
    crashes = ("--crash", "1@0:0.01s", "--crash", "1@0.02s:0.01s")
    assert agreed(folder, "Asks", *crashes)["ended"] == "done"


def test_a_message_to_a_device_that_is_down_is_lost(folder):
    statistics = agreed(folder, "Waits", "--crash", "0@0")["statistics"]
    assert (statistics["lost"], statistics["in_flight"]) == (1, 0)


def test_a_property_sees_a_call_that_follows_the_last_event(folder):
    (folder / "called.py").write_text(
        "from emulators.api.lectures import Property\n"
        "class Called(Property):\n"
        "    calls = ('deliver',)\n"
        "    def on_call(self, event):\n"
        "        self.violated('it was called')\n"
    )
    checks = f"{folder / 'called.py'}:Called"
    [verdict] = agreed(folder, "Delivers", checks=checks)["properties"]
    assert verdict["outcome"] == "violated"


def test_a_standstill_that_cannot_be_replayed_still_says_who_waits(folder):
    answer = real("Unrepeatable", "--devices", 2, folder=folder)
    assert answer.status == 1
    assert "device 1 waits at" in answer.err


def test_a_named_property_cannot_tell_if_the_run_cannot_be_replayed(folder):
    options = ("--devices", 2, "--check", "termination", "--max-time", 2)
    answer = real("UnrepeatableServer", *options, folder=folder)
    assert "termination: cannot tell: the simulator could not repeat this run" in answer.out
    # Real processes have fixed hashes, so only those of this process can be the cause.
    assert ("sets of strings" in answer.out) == bool(sys.flags.hash_randomization)
    assert answer.status == 1


def run_in_processes(folder, algorithm, **options):
    config = RunConfig(0, algorithm, devices=2, type="process", exercises=folder, **options)
    with prepared_in_processes(config, quiet=True) as run:
        run.go()
    return run


def test_idle_servers_count_as_terminated_without_a_replay(folder):
    assert run_in_processes(folder, "UnrepeatableServer").all_terminated


def test_the_advice_on_a_deadlock_has_the_line_that_waits(folder):
    _, location = find_hint_and_location(run_in_processes(folder, "WaitsAlone"))
    assert "self.answer" in location.source
