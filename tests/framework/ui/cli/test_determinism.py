"""The same seed gives the same trace, byte for byte, in every process."""

import re

import pytest

from tests.framework.command_line import command, write_exercise

# -- --check-determinism

EXERCISE = """
import os
import random
import string
from emulators.Device import Device

RUNS = vars(string).setdefault("runs of this test", [])
RUNS.append(object())

class Speaker(Device):
    def run(self):
        self.medium.log("hello")
        if self.index == 1:
            self.speak()
        self.medium.wait_for_next_round()

    def speak(self):
        self.medium.log(random.random())

class Tosser(Speaker):
    def speak(self):
        self.medium.log(os.urandom(8).hex())

class Addresser(Speaker):
    def speak(self):
        self.medium.log(id(RUNS[-1]))

class Drawer(Speaker):
    def speak(self):
        for _ in RUNS:
            random.random()
        self.medium.log("the same")
"""


def check(folder, algorithm, *options):
    """Run the check on a class of the exercise above."""
    given = (*write_exercise(folder, EXERCISE), "--algorithm", algorithm)
    status, out, err = command(*given, "--check-determinism", *options)
    return status, out.splitlines(), err


@pytest.mark.parametrize("network", ["sync", "async"])
def test_a_program_without_decisions_of_its_own_passes_the_check(tmp_path, network):
    status, out, err = check(tmp_path, "Speaker", "--type", network)
    assert (status, err) == (0, "")
    assert re.match(r"Seed \d+ \(repeat this run", out[1])
    assert out[-1] == "Deterministic: two runs with this seed are the same, event for event"


@pytest.mark.parametrize("algorithm", ["Tosser", "Addresser"])
def test_the_check_names_the_first_event_that_differs(tmp_path, algorithm):
    status, out, err = check(tmp_path, algorithm)
    assert (status, err) == (1, "")
    assert out[2] == "Event 4 differs:"  # a round, two greetings, and what device 1 says
    assert out[3].startswith("  first run:  device 1: '")
    assert out[4].startswith("  second run: device 1: '")
    assert out[3].partition("device 1: ")[2] != out[4].partition("device 1: ")[2]
    assert "os.urandom" in out[5]


def test_the_check_finds_decisions_that_leave_no_other_trace(tmp_path):
    status, out, _ = check(tmp_path, "Drawer")
    assert status == 1
    assert out[2] == "Event 4 differs:"
    assert ", after the decisions [" in out[3]
    assert out[3].partition("[")[2] != out[4].partition("[")[2]
