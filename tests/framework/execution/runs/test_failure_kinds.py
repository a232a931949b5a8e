"""A deadlock, an endless loop and a limit are known by their kinds, not by their sentences."""

import json

import pytest

from emulators.execution.runs.prepared_run import Result
from emulators.support.base.errors import EndlessLoop
from tests.framework.command_line import command, in_one_process

PROGRAMS = """
from emulators.api.students import Device, MessageStub


class Waits(Device):
    def run(self):
        self.medium.send(MessageStub(self.index, 1 - self.index))
        while True:
            self.medium.wait_for_message()


class Spins(Device):
    def run(self):
        while self.index == 0:
            pass


class SendsAndSpins(Spins):
    def run(self):
        self.medium.send(MessageStub(self.index, 1 - self.index))
        super().run()


class SpinsInResult(Device):
    def run(self):
        self.medium.send(MessageStub(self.index, 1 - self.index))

    def print_result(self):
        while self.index == 1:
            pass


class Echoes(Device):
    def run(self):
        while True:
            self.medium.send(MessageStub(self.index, 1 - self.index))
            self.medium.wait_for_message()
"""
RUN = "--type sync --max-rounds 20"
STRESS = "stress --runs 2 --jobs 1 --max-time 3"


@pytest.fixture
def program(tmp_path):
    file = tmp_path / "programs.py"
    file.write_text(PROGRAMS, encoding="utf-8")
    return ("--file", file, "--devices", 2, "--seed", 1, "--algorithm")


def reword_everything(monkeypatch):
    monkeypatch.setattr("emulators.engine.simulation.deadlock.DEADLOCK_PROBLEM", "nothing moves")
    monkeypatch.setattr(EndlessLoop, "__str__", lambda self: "it spins")
    monkeypatch.setattr(Result, "ended", "over")


def read_verdict(*arguments):
    """Return the status and the last line of a command, in the usual words."""
    status, out, _ = in_one_process(*arguments)
    last_line = out.strip().splitlines()[-1]
    return status, last_line.replace("it spins", "endless loop: it never sends, receives or waits")


@pytest.mark.parametrize("algorithm", ["Waits", "Spins", "Echoes"])
@pytest.mark.parametrize("words", [RUN, pytest.param(STRESS, marks=pytest.mark.slow)])
def test_rewording_changes_no_verdict(monkeypatch, program, words, algorithm):
    verdict = read_verdict(*words.split(), *program, algorithm)
    reword_everything(monkeypatch)
    assert read_verdict(*words.split(), *program, algorithm) == verdict


SILENCE = """
from emulators.api.lectures import Property


class Silence(Property):
    def on_send(self, event):
        self.violated("a device sends", event)
"""


@pytest.mark.parametrize(
    ("algorithm", "outcome"),
    [("SendsAndSpins", "Not finished, and"), ("SpinsInResult", "Finished, but")],
)
def test_a_violation_comes_before_a_stall_in_the_verdict(program, tmp_path, algorithm, outcome):
    (tmp_path / "mine.py").write_text(SILENCE, encoding="utf-8")
    _, verdict = read_verdict(*program, algorithm, "--check", f"{tmp_path}/mine.py:Silence")
    assert verdict == f"{outcome} a device sends"


def test_rewording_a_deadlock_changes_no_recording(monkeypatch, program, tmp_path):
    command(*program, "Waits", "--record", tmp_path / "before.jsonl")
    reword_everything(monkeypatch)
    command(*program, "Waits", "--record", tmp_path / "after.jsonl")
    before, after = (
        (tmp_path / name).read_text("utf-8").splitlines()[1:-1]
        for name in ("before.jsonl", "after.jsonl")
    )
    assert json.loads(after[-1])["s"] == "all devices wait forever (deadlock)"
    assert after == before
