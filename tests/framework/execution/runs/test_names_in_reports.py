"""A run's report calls each device by its name, whatever its `appearance` does."""

import re

import pytest

from tests.framework.command_line import ROOT, command

PROGRAM = """
from emulators.Device import Device


class Undecided:
    def __bool__(self):
        raise ValueError("neither")


class Talk(Device):
    def appearance(self):
        {appearance}

    def run(self):
        self.medium.log({line!r})
        assert self.index == 0 or {passes}, "I expected device 1 to be nice"

    def print_result(self):
        print("result of device 1")
"""
NAMED = 'return {"name": ["alice", "bob"][self.index]}'


def run(folder, appearance, *options, passes=False, line="hello device 1"):
    """Return all that a run of two devices prints."""
    file = folder / "talk.py"
    file.write_text(PROGRAM.format(appearance=appearance, passes=passes, line=line), "utf-8")
    options = options or ("--algorithm", "Talk", "--devices", 2, "--seed", 1)
    _, out, err = command("--file", file, *options)
    return out + err


def test_the_program_s_own_texts_stay_as_they_are(tmp_path):
    text = run(tmp_path, NAMED)
    assert "Alice: hello device 1" in text
    assert "result of device 1" in text
    assert "Failed at bob: AssertionError: I expected device 1 to be nice" in text
    assert "expected bob" not in text


def test_the_statistics_of_a_passing_run_have_names(tmp_path):
    options = ("--algorithm", "Talk", "--devices", 2, "--show-all")
    assert "Bob: sent 0, received 0" in run(tmp_path, NAMED, *options, passes=True)


def test_a_replay_names_the_device_at_which_it_diverges(tmp_path):
    recording = tmp_path / "run.jsonl"
    run(tmp_path, NAMED, "--algorithm", "Talk", "--devices", 2, "--record", recording, passes=True)
    text = run(tmp_path, NAMED, "--replay", recording, passes=True, line="bye device 1")
    assert "  recorded: alice: 'hello device 1'" in text.replace("bob", "alice")
    assert "  now:      alice: 'bye device 1'" in text.replace("bob", "alice")


@pytest.mark.parametrize(
    "appearance",
    ["raise ValueError", "raise GeneratorExit", "return 3", 'return {"name": Undecided()}'],
)
def test_a_device_whose_appearance_fails_goes_by_its_index(tmp_path, appearance):
    assert "Failed at device 1: AssertionError" in run(tmp_path, appearance)


def test_a_name_is_never_a_memory_address(tmp_path):
    assert "0x" not in run(tmp_path, 'return {"name": object()}')


def test_what_an_appearance_prints_is_not_shown(tmp_path):
    assert "LOOK" not in run(tmp_path, 'print("look".upper())')


@pytest.mark.very_slow
def test_a_guarantee_that_is_broken_beside_a_rule_has_names(tmp_path, monkeypatch):
    solution = (ROOT / "tests/solutions/exercise19.py").read_text("utf-8")
    forgetful = re.sub(r"stable = \(.*\)", "stable = ()", solution)
    (tmp_path / "exercise19.py").write_text(forgetful, "utf-8")
    monkeypatch.chdir(tmp_path)
    task = "--lecture", 19, "--algorithm", "TwoPhaseCommit"
    _, out, _ = command("grade", *task, "--exercises", tmp_path)
    assert re.search(
        r"or another: bank \d aborts after bank \d has committed", " ".join(out.split())
    )
