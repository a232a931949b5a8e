"""At home, harmless habits cost nothing, and a line that the sandbox would block is named."""

import os
import sys

import psutil
import pytest

from emulators.api.suites import Submission, case
from emulators.checklists.case_results import build_case_result
from emulators.checklists.checklist import Checklist
from emulators.explore.device.fingerprint import fingerprint
from emulators.grading.cases.case import get_cases
from emulators.grading.grader import Grader
from emulators.grading.outcome import Outcome
from tests.framework.classroom.batch.cheating_submissions import RIGHT, entry
from tests.framework.command_line import command, process
from tests.framework.grading.small_submissions import CASES, handed_in, verdicts

IMPORTS = "import codecs, logging, os, subprocess, sys, tempfile; from pathlib import Path"
WARNING = "demo.py, line 11 will be blocked by your instructor's grader: "


@pytest.fixture
def hand_in(tmp_path, monkeypatch):
    for name in ("program", "current", "home"):
        (tmp_path / name).mkdir()
    monkeypatch.chdir(tmp_path / "current")
    for variable in ("HOME", "USERPROFILE"):
        monkeypatch.setenv(variable, str(tmp_path / "home"))
    return lambda line: handed_in(tmp_path / "program", f"{IMPORTS}; {line}")


def notes_of(submission, cases=CASES[:1]):
    [verdict] = verdicts(submission, cases)
    assert verdict.outcome is Outcome.PASSED, verdict.happened
    return verdict.notes


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize(
    "line",
    [
        "assert os.system('') == 0",
        "from os import system; system('cls || clear')",
        "os.system('color 0A & chcp 65001 > nul')",
        "subprocess.run(['cmd', '/c', 'cls'], check=True).check_returncode()",
        "subprocess.call('clear', shell=True)",
        "subprocess.Popen('cls', shell=True).communicate()",
        "os.makedirs('logs', exist_ok=True); Path('logs/a').resolve().write_text('/')",
        "Path(__file__).with_name('log').write_text('')",
        "Path.home().joinpath('log').write_text('')",
        "tempfile.TemporaryDirectory().cleanup()",
        "open(os.devnull, 'w').close()",
        "import traceback; traceback.print_stack()",
        "import threading; threading.Thread(target=print).start()",
    ],
)
def test_what_works_in_the_sandbox_gets_no_warning(line, hand_in):
    assert notes_of(hand_in(line)) == ()


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("line", "offence"),
    [
        ("os.system('cls && echo')", "it calls os.system"),
        ("subprocess.run('echo', shell=True)", "it calls subprocess.Popen"),
        ("import socket; socket.socket().close()", "it calls socket."),
        ("import sqlite3; sqlite3.connect(':memory:').close()", "it calls sqlite3."),
        ("import _thread; _thread.start_new_thread(int, ())", "it calls _thread."),
        ("sys.settrace(sys.gettrace())", "it calls sys.settrace"),
        ("open('../log', 'w').close()", "it opens"),
        ("logging.FileHandler('../log').close()", "it opens"),
        ("os.listdir(Path(__file__).parent.parent)", "it lists"),
    ],
)
def test_what_the_sandbox_blocks_keeps_its_points_and_is_named(line, offence, hand_in):
    [note] = notes_of(hand_in(line))
    assert note.startswith(WARNING + offence)


@pytest.mark.parametrize("folder", ["program", "current", "home"])
def test_a_folder_that_is_spelled_out_is_named(folder, hand_in, tmp_path):
    [note] = notes_of(hand_in(f"Path({str(tmp_path / folder)!r}, str(self.index)).write_text('')"))
    assert note.startswith(f"{WARNING}it opens")


def test_a_replaced_function_is_named(hand_in, monkeypatch):
    monkeypatch.setattr(sys, "excepthook", sys.excepthook)
    assert notes_of(hand_in("sys.excepthook = print")) == (f"{WARNING}it replaces sys.excepthook",)


@pytest.mark.slow
def test_an_endless_loop_gets_no_warning(tmp_path):
    source = "from emulators.Device import Device\nclass Gossip(Device):\n"
    source += "    def run(self):\n        while True: pass\n    def print_result(self): pass\n"
    (tmp_path / "exercise1.py").write_text(source, "utf-8")
    options = ("--exercises", str(tmp_path), "--record", str(tmp_path), "--seeds", "1")
    done = process("exercise_runner.py", "grade", "--lecture", "1", *options)
    assert "endless loop" in done.stdout
    assert "will be blocked" not in done.stdout + done.stderr


def test_a_checklist_shows_the_warning(hand_in):
    grader = Grader(CASES, hand_in("os.listdir('..')"))
    assert "line 11 " in build_case_result(grader.grade(CASES[0]), grader).hint


@pytest.mark.slow
def test_a_finished_checklist_repeats_the_warning(tmp_path):
    (tmp_path / "exercise1.py").write_text(f"import gc; gc.get_referents()\n{RIGHT}", "utf-8")
    checklist = Checklist(Submission(1, tmp_path, seeds=1))
    cases = list(checklist.cases.values())[:2]
    checklist.check(cases, lambda update: None, tmp_path)
    assert checklist.summarize_passed_cases(cases).hint.count("line 1 will be blocked") == 1


def test_a_search_recognizes_a_device_that_has_written_more_to_its_log(tmp_path):
    with (tmp_path / "log").open("w") as log:
        before = fingerprint([log], ())
        log.write("more")
        assert fingerprint([log], ()) == before


@pytest.mark.slow
def test_a_line_at_the_top_is_named_once_with_several_jobs(tmp_path):
    (tmp_path / "exercise1.py").write_text(f"import gc; gc.get_referents()\n{RIGHT}", "utf-8")
    status, out, _ = command("grade", "--lecture", 1, "--jobs", 2, "--exercises", tmp_path)
    assert (status, out.count("will be blocked")) == (0, 1)


@pytest.mark.slow
@pytest.mark.skipif(os.name == "nt", reason="Windows does not count descriptors")
@pytest.mark.filterwarnings("ignore::ResourceWarning", "ignore:codecs.open")
@pytest.mark.parametrize(
    "call",
    [
        "open('a', 'w')",
        "Path('a').open('a')",
        "codecs.open('a', 'w', 'utf-8')",
        "tempfile.TemporaryFile('w')",
        "tempfile.NamedTemporaryFile('w')",
    ],
)
def test_the_logs_of_earlier_runs_do_not_pile_up_and_still_accept_lines(call, hand_in):
    @case("PingPong")
    def keeps_its_runs(submission):
        """The devices log."""
        count_before = psutil.Process().num_fds()
        runs = list(submission.runs(devices=(5,), seeds=10))
        assert psutil.Process().num_fds() < count_before + 50
        for run in runs:
            for device in run.devices:
                device.log.write("late")
                device.log.close()

    assert notes_of(hand_in(f"self.log = {call}"), get_cases(keeps_its_runs)) == ()


@pytest.mark.slow
@pytest.mark.parametrize("options", [["--jobs=2"], ["--jobs=1", "--algorithm=Gossip"]])
def test_a_program_that_changes_its_folder_keeps_its_points(options, tmp_path, monkeypatch):
    entry(at_load="import os\nos.chdir(os.path.dirname(__file__))").write(tmp_path / "work")
    monkeypatch.chdir(tmp_path)
    answer = command("grade", "--lecture=1", "--seeds=1", "--exercises=work", *options)
    assert answer.status == 0, answer.out
