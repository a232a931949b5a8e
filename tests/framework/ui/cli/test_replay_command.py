"""The command that a report prints is short, shows what was printed, and stops in a debugger."""

import json
import re
from contextlib import closing

import pytest

from emulators.execution.course.catalog import current_course
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.run_in_steps import open_recording
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.failures.replay_commands import build_recording_name
from emulators.ui.cli.stepping.debugger_replay import replay_for_debugger
from tests.framework.command_line import command, process, words_of
from tests.framework.offer_program import FAILS, OFFERS, STORES, TESTS

PRINTS = FAILS.replace(TESTS, f'print("offered", offer.price, "\\033[2J")\n        {TESTS}')
PROGRAM = ("--lecture", 1, "--algorithm", "Talker", "--devices", 3)
FAILS_AND_WAITS = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Talker(Device):
    def run(self):
        if self.index == 0:
            MISTAKE
        self.medium.wait_for_message()
"""


def replay_command(folder, source, *options):
    """The arguments of the command that a search prints for a program, without ``--gui``."""
    (folder / "exercise1.py").write_text(source, encoding="utf-8")
    report = command(*options, *PROGRAM, "--exercises", folder, "--record", folder / "run.jsonl")
    (typed,) = re.findall(r"Step through it: (.*) --gui", report.out)
    return words_of(typed)[2:]


@pytest.mark.slow
@pytest.mark.parametrize("search", ["stress", "explore"])
def test_a_replay_takes_its_checks_from_the_recording(tmp_path, search):
    arguments = replay_command(tmp_path, OFFERS, search, "--check", "message_budget=2")
    assert "--check" not in arguments
    replay = command(*arguments)
    assert (replay.status, "message_budget is violated" in replay.out) == (1, True)
    assert command(*arguments, "--check", "none").status == 0


@pytest.mark.slow
def test_a_property_from_a_file_stays_in_the_command(tmp_path):
    file = tmp_path / "safety.py"
    file.write_text("def cheap(devices):\n    return devices[2]._best['apples'] < 6\n", "utf-8")
    arguments = replay_command(tmp_path, OFFERS, "explore", "--check", f"{file}:cheap")
    assert arguments[-2:] == ["--check", f"{file}:cheap"]
    header, *events = (tmp_path / "run.jsonl").read_text("utf-8").splitlines()
    assert "safety.py" not in header

    fields = json.loads(header)
    fields["options"]["checks"] = [f"{file}:cheap"]
    (tmp_path / "run.jsonl").write_text("\n".join([json.dumps(fields), *events, ""]), "utf-8")
    assert command(*arguments[:-2]).status == 2


@pytest.mark.parametrize("network", ["sync", "async"])
@pytest.mark.parametrize("mistake", ["self.medium.send(MessageStub(0, 7))", "1 / 0"])
def test_a_run_in_which_all_wait_after_a_failure_can_be_stepped_through(tmp_path, network, mistake):
    (tmp_path / "exercise1.py").write_text(FAILS_AND_WAITS.replace("MISTAKE", mistake), "utf-8")
    recording = tmp_path / "run.jsonl"
    command(*PROGRAM, "--type", network, "--exercises", tmp_path, "--record", recording)
    _, stepper = open_recording(recording, tmp_path)
    with closing(stepper):
        assert stepper.emulator.failures[0].device == 0


@pytest.mark.slow
def test_each_case_has_a_recording_of_its_own_whose_command_fits_one_line():
    for lecture in current_course().valid_lectures():
        cases = load_cases(lecture.number) if 1 <= lecture.number <= 21 else ()
        names = {build_recording_name(lecture.number, case.name) for case in cases}
        assert len(names) == len(cases)
        for name in names:
            line = f"  Step through it: python3 exercise_runner.py --replay grading/{name} --gui"
            assert len(line) <= 100


@pytest.mark.slow
def test_stepping_opens_with_what_the_program_has_printed(tmp_path):
    arguments = replay_command(tmp_path, PRINTS, "explore", "--check", "termination")
    done = process("exercise_runner.py", *arguments, "--type", "stepping", "--no-gui", input="q\n")
    opening, _, _ = done.stdout.partition("Stopped at the failure")
    assert "Device 2 prints: offered 6 \N{REPLACEMENT CHARACTER}[2J" in opening


@pytest.mark.slow
def test_stepping_stops_at_a_breakpoint_that_was_added_since_and_then_opens(tmp_path):
    arguments = replay_command(tmp_path, FAILS, "explore", "--check", "termination")
    source = FAILS.replace(STORES, f"breakpoint()\n            {STORES}")
    (tmp_path / "exercise1.py").write_text(source, encoding="utf-8")
    typed = "p offer.price\nc\np offer.price\nq\nq\n"
    done = process("exercise_runner.py", *arguments, "--type", "stepping", "--no-gui", input=typed)
    assert "(device 1) 5\n" in done.stdout
    assert "(device 2) 6\n" in done.stdout
    assert "Stopped at the failure" in done.stdout


@pytest.mark.parametrize("network", ["sync", "async", "stepping"])
@pytest.mark.parametrize(("condition", "stops"), [("self.index == 2", [2]), ("False", [])])
def test_a_run_is_shown_in_the_terminal_only_if_it_reaches_a_breakpoint(
    tmp_path, monkeypatch, capsys, network, condition, stops
):
    source = OFFERS.replace(TESTS, f"if {condition}: breakpoint(self.index)\n        {TESTS}")
    (tmp_path / "exercise1.py").write_text(source, encoding="utf-8")
    seen = []
    monkeypatch.setattr("sys.breakpointhook", seen.append)
    config = RunConfig(1, "Talker", network, 3, seed=1, exercises=tmp_path, fifo=True)
    replay_for_debugger(config, None, is_quiet=False, afterward="the window opens")
    assert (seen, bool(capsys.readouterr().out)) == (stops, bool(stops))
