"""Grading one submission applies the rules of a class, and never changes the user's files."""

import gc
import os
import shutil
import subprocess
import sys
from contextlib import closing
from dataclasses import replace
from unittest.mock import Mock

import psutil
import pytest

from emulators.api.suites import case
from emulators.execution.isolation.local_confinement import Workspace
from emulators.search.explore.device.fingerprint import fingerprint
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.verdicts.single_case import grade_confined_case
from tests.framework.command_line import ROOT, command
from tests.framework.teaching.classroom.batch.cheating_submissions import entry
from tests.framework.teaching.grading.small_submissions import CASES, handed_in, verdicts

IMPORTS = "import codecs, logging, os, subprocess, sys, tempfile; from pathlib import Path"
TIDY_UP = "import glob, os\nfor name in glob.glob('*.csv'): os.remove(name)"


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
        "open('missing/log', 'w').close()",
        "open(os.path.expanduser('~/log'), 'w').close()",
        "assert os.listdir() == []",
        "os.chdir(Path(__file__).parent); open('demo.py').close()",
        "import traceback; traceback.print_stack()",
        "import threading; threading.Thread(target=print).start()",
    ],
)
def test_harmless_habits_pass_without_a_note(line, hand_in):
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
        ("from multiprocessing.pool import ThreadPool; ThreadPool(1)", "is not allowed"),
        ("open('../log', 'w').close()", "it opens"),
        ("logging.FileHandler('../log').close()", "it opens"),
        ("os.listdir(Path(__file__).parent.parent)", "it lists"),
    ],
)
def test_blocked_call_fails_as_in_a_class(line, offence, hand_in):
    [verdict] = verdicts(hand_in(line), CASES[:1])
    assert verdict.outcome is Outcome.FAILED
    assert offence in verdict.happened


@pytest.mark.parametrize("variable", ["HOME", "USERPROFILE", "TMPDIR"])
def test_folder_variable_names_the_working_folder_as_in_a_class(variable, hand_in):
    assert notes_of(hand_in(f"Path(os.environ[{variable!r}], 'log').write_text('')")) == ()


def test_caught_refusal_is_noted_if_the_case_fails(hand_in):
    line = 'exec(\'try: open("/x", "w")\\nexcept OSError: pass\'); 1 / 0'
    [verdict] = verdicts(hand_in(line), CASES[:1])
    assert "not allowed: in line 11 of demo.py, it opens '/x' for writing" in verdict.notes


@pytest.mark.parametrize("folder", ["program", "current", "home"])
@pytest.mark.parametrize(
    "line",
    [
        "os.remove({file!r})",
        "[file.unlink() for file in Path().glob('*.csv')]",
        "Path(__file__).with_name('grades.csv').write_text('')",
        "os.chdir(Path(__file__).parent); os.rename('grades.csv', 'old')",
        "Path.home().joinpath('grades.csv').write_text('')",
        "import shelve; shelve.open({file!r}).close()",
        "import weakref; weakref.finalize(self, os.remove, {file!r})",
    ],
)
def test_users_files_stay_as_they_are(line, folder, hand_in, tmp_path):
    file = tmp_path / folder / "grades.csv"
    file.write_text("mine")
    verdicts(hand_in(line.format(file=str(file))), CASES[:1])
    gc.collect()
    files = [path for path in file.parent.iterdir() if path.name != "demo.py"]
    assert [path.read_text() for path in files] == ["mine"]


def test_code_that_runs_after_its_case_changes_no_file(hand_in, tmp_path, monkeypatch):
    (tmp_path / "current" / "grades.csv").touch()
    monkeypatch.setattr(sys, "finalizers", [], raising=False)
    notes_of(hand_in("sys.finalizers.append(lambda: os.remove('grades.csv'))"))
    with pytest.raises(PermissionError):
        sys.finalizers[0]()


def test_failure_on_a_copy_names_the_original_file(hand_in, tmp_path):
    submission = hand_in("Path(__file__).with_name('log').write_text(''); 1 / 0")
    [verdict] = verdicts(submission, CASES[:1])
    assert verdict.place.file == (tmp_path / "program" / "demo.py").as_posix()


def test_workspace_is_refilled_around_a_log_that_cannot_be_removed(hand_in, monkeypatch):
    submission = hand_in("open('log', 'w').close()")
    with closing(Workspace(submission.lecture, submission.folder, has_copy=True)) as workspace:
        with workspace.confining():
            grade_confined_case(CASES[0], replace(submission, folder=workspace.program))
        program = workspace.program / "demo.py"
        with monkeypatch.context() as windows:
            windows.setattr(shutil, "rmtree", lambda *_, **__: program.unlink())
            windows.setattr(os, "rename", Mock(side_effect=PermissionError))
            workspace.refresh()
        assert program.is_file()


def test_later_trace_is_confined_too(hand_in, tmp_path):
    submission = replace(hand_in("open('log', 'w').close(); 1 / 0"), traces=False)
    [verdict] = verdicts(submission, CASES[:1])
    assert verdict.evidence.trace().lines
    assert list((tmp_path / "current").iterdir()) == []


@pytest.mark.slow
@pytest.mark.parametrize(
    "start",
    [
        [ROOT / "exercise_runner.py", "grade", "--seeds=1"],
        ["-m", "pytest", ROOT / "tests/lectures", "--grading-seeds=1"],
    ],
    ids=["grade", "pytest"],
)
def test_appeal_keeps_the_gradebook(start, tmp_path):
    entry(at_load=TIDY_UP).write(tmp_path / "ben")
    (tmp_path / "grades.csv").write_text("mine")
    words = [sys.executable, *start, "--lecture=1", "--exercises=ben"]
    done = subprocess.run(words, cwd=tmp_path, capture_output=True)
    assert (done.returncode, (tmp_path / "grades.csv").read_text()) == (0, "mine"), done.stdout


def test_a_search_recognizes_a_device_that_has_written_more_to_its_log(tmp_path):
    with (tmp_path / "log").open("w") as log:
        before = fingerprint([log], ())
        log.write("more")
        assert fingerprint([log], ()) == before


@pytest.mark.very_slow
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


def test_log_left_open_does_not_reach_the_next_copy(hand_in, tmp_path, monkeypatch):
    log = tmp_path / "program" / "log"
    log.touch()
    os.utime(log, (1_000_000_000, 1_000_000_000))
    monkeypatch.setattr(sys, "logs", [], raising=False)
    submission = hand_in("sys.logs.append(Path(__file__).with_name('log').open('a'))")
    with closing(Workspace(submission.lecture, submission.folder, has_copy=True)) as workspace:
        with workspace.confining():
            grade_confined_case(CASES[0], replace(submission, folder=workspace.program))
        workspace.refresh()
        for open_log in sys.logs:
            with open_log:
                open_log.write("from the first case")
        assert (workspace.program / "log").read_text() == ""
