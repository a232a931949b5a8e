"""A report shows no turns if the program does something else when its run is repeated."""

import re

import pytest

from emulators.views.explanation.answer import Why, WhyLine, WhyStep
from tests.framework.command_line import command, in_one_process, write_exercise
from tests.framework.views.explanation.programs import HEAD

PROGRAM = f"""{HEAD}
import os


class Deadlocks(Device):
    def run(self):
        self.medium.send(Note(self.index, self.index, os.urandom(8).hex()))
        self.medium.wait_for_message()
        self.medium.wait_for_message()


class Raises(Device):
    def run(self):
        raise KeyError(os.urandom(8).hex())


class DiffersLate(Device):
    def run(self):
        for number in range(600):
            self.medium.send(Note(self.index, self.index, number))
            self.medium.wait_for_message()
        # Each run makes the file longer.
        with open(__file__ + ".runs", "a+") as file:
            file.write("x")
            self.medium.send(Note(self.index, self.index, "x" * file.tell()))
        self.medium.wait_for_message()
        self.medium.wait_for_message()


class NamesAnObject(Device):
    def run(self):
        raise KeyError(object())


class SendsAnAddress(Device):
    def run(self):
        self.medium.send(Note(self.index, self.index, f"from {{self}}"))
        self.medium.wait_for_message()
        self.medium.wait_for_message()


class Recurses(Device):
    def run(self):
        self.medium.send(Note(self.index, self.index))
        self.medium.wait_for_message()
        self.run()


class Gossip(Device):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self._secrets = {{self.index}}

    def run(self):
        self.medium.send(GossipMessage(self.index, self.index, os.urandom(8).hex()))


class GossipMessage(Note):
    secrets = frozenset()
"""
DIVERGENCE = "does something else when the run is repeated"


def report_of(folder, algorithm, *words):
    options = (*write_exercise(folder, PROGRAM), "--algorithm", algorithm, "--devices", 2)
    answer = in_one_process(*words, *options)
    assert answer.status == 1
    return " ".join((answer.out + answer.err).split())


@pytest.mark.parametrize(
    "algorithm", ["Deadlocks", "Raises", pytest.param("DiffersLate", marks=pytest.mark.slow)]
)
def test_a_run_has_no_steps_from_another_run(tmp_path, algorithm):
    report = report_of(tmp_path, algorithm, "--type", "async", "--quiet")
    assert DIVERGENCE in report
    assert "Turn by turn" not in report


@pytest.mark.parametrize(
    "algorithm",
    ["NamesAnObject", "SendsAnAddress", pytest.param("Recurses", marks=pytest.mark.slow)],
)
def test_an_address_or_the_depth_of_the_stack_is_no_difference(tmp_path, algorithm):
    assert "Turn by turn" in report_of(tmp_path, algorithm, "--type", "async", "--quiet")


@pytest.mark.slow
@pytest.mark.parametrize("algorithm", ["NamesAnObject", "Recurses"])
def test_stress_shows_a_run_that_differs_only_in_an_address_or_the_stack(tmp_path, algorithm):
    assert DIVERGENCE not in report_of(tmp_path, algorithm, "stress", "--max-time", 1000)


@pytest.mark.slow
def test_stress_has_no_steps_from_another_run(tmp_path):
    report = report_of(tmp_path, "Deadlocks", "stress")
    assert DIVERGENCE in report
    assert "Turn by turn" not in report
    assert "The run, with" not in report


@pytest.mark.slow
def test_grade_has_neither_steps_nor_a_recording_of_another_run(tmp_path):
    write_exercise(tmp_path, PROGRAM, "exercise1.py")
    options = ("--exercises", tmp_path, "--seeds", 1, "--out", tmp_path / "out")
    report = in_one_process("grade", "--lecture", 1, "--algorithm", "Gossip", *options).out
    assert DIVERGENCE in " ".join(report.split())
    assert "Turn by turn" not in report
    assert list(tmp_path.rglob("*.jsonl")) == []


def test_a_replay_that_departs_names_more_causes_than_hashes(tmp_path):
    recording = tmp_path / "run.jsonl"
    report_of(tmp_path, "Deadlocks", "--record", recording)
    answer = command("--replay", recording, "--exercises", tmp_path)
    assert "os.urandom" in answer.out + answer.err


def test_two_files_with_one_name_are_told_apart():
    lines = [WhyLine(f"{folder}/ring.py", 3, "run", "pass") for folder in ("mine", "exercises")]
    text = "\n".join(Why(lines=tuple(lines)).text())
    assert "mine/ring.py:3" in text
    assert "exercises/ring.py:3" in text


def test_a_wait_in_another_file_names_that_file(tmp_path):
    (tmp_path / "waiting.py").write_text("def wait(medium):\n    medium.wait_for_message()\n")
    (tmp_path / "ring.py").write_text(
        "from emulators.Device import Device\n"
        "from waiting import wait\n"
        "class Node(Device):\n"
        "    def run(self):\n"
        "        wait(self.medium)\n"
    )
    answer = command("--file", tmp_path / "ring.py", "--algorithm", "Node")
    assert re.search(r"device 0 waits in line 2 of\s+\S*waiting\.py", answer.err)


def test_a_step_without_code_names_no_file_even_if_its_path_has_spaces():
    step = WhyStep("Device 0 waits in line 2 of my course/waiting.py. Device 1 waits in line 5.")
    [plain_step] = Why(steps=(step,)).without_code().steps
    assert plain_step.text == "Device 0 waits. Device 1 waits."
