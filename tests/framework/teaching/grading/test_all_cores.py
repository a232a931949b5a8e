"""`grade` of one submission on several cores says what it says on one."""

import contextlib
import os
import signal
import subprocess
import sys

import pytest

from tests.framework.command_line import ROOT, process
from tests.framework.execution.workers.process_status import children, state, until
from tests.framework.teaching.grading.small_submissions import GREETER, HEAD
from tests.framework.ui.cli.test_status_line import in_terminal

on_linux = pytest.mark.skipif(sys.platform != "linux", reason="it forks, or reads /proc")
each_start = pytest.mark.parametrize(
    "forks", [pytest.param(True, marks=on_linux), pytest.param(False, marks=pytest.mark.slow)]
)
MAIN = """
import sys
from emulators.ui.cli import main
from emulators.teaching.grading.parallel import parallel_grader
from emulators.engine.simulation import watchdog
from emulators.execution.workers import local
parallel_grader.available_cores = lambda: 2
parallel_grader.SOLO_SECONDS = 0
local.CAN_FORK = {forks}
local._COST_OF_FORK = local._COST_OF_START = 1e-9
{more}
sys.exit(main.main())
"""
SUITE = """
import os, time
from emulators.api.suites import case
from emulators.teaching.grading.outcome import Failed

@case("PingPong")
def test_first(submission):
    "First."
    {first}
    assert submission.has("PingPong")

@case("PingPong")
def test_wrong(submission):
    "Wrong."
    submission.runs(devices=(2,), seeds=1).satisfy(lambda run: "it is wrong")

@case("PingPong", needs=[test_wrong])
def test_blocked(submission):
    "Blocked."

@case("PingPong", needs=[test_wrong], anyway=True)
def test_anyway(submission):
    "Anyway."
    assert submission.has("PingPong")

@case("PingPong")
def test_last(submission):
    "Last."
    {last}
    assert submission.has("PingPong")
"""
GO = "tests/lectures/go"  # The sandbox sees this folder.
RUNS = "submission.runs(devices=(2,), seeds=1).satisfy('none')"


def grade(folder, forks=True, first=RUNS, last="pass", then="pass", more=""):
    """Write a course; return the arguments of Python that grade its template."""
    for name, text in {
        "exercises/exercise42.py": HEAD + GREETER.format(then=then, says=7),
        "tests/lectures/test_lecture42.py": SUITE.format(first=first, last=last),
    }.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")
    where = ("--course", str(folder), "--record", str(folder / "out"))
    return "-c", MAIN.format(forks=forks, more=more), "grade", "--lecture", "42", *where


def until_go(folder):
    """Return a line for a case that waits until the test creates the file `GO`."""
    return f"while not os.path.exists({str(folder / GO)!r}): time.sleep(0.02)"


@each_start
@pytest.mark.very_slow
def test_verdicts_and_recordings_are_those_of_one_process(tmp_path, forks):
    def result(*options):
        done = process(*grade(tmp_path, forks, first="time.sleep(0.2)"), *options)
        (recording,) = (tmp_path / "out").iterdir()
        recorded = recording.read_bytes()
        recording.unlink()
        return done.returncode, done.stdout, done.stderr, recorded

    together = result()
    assert "3 passed, 1 failed, 1 not tested" in together[1]
    assert together == result("--jobs", "1")


@pytest.mark.very_slow
@each_start
def test_a_worker_that_dies_costs_one_case(tmp_path, forks):
    done = process(*grade(tmp_path, forks, first="os._exit(3)"))
    assert "its process exited with status 3" in done.stdout
    assert "2 passed, 1 failed, 2 not tested" in done.stdout


@on_linux
@pytest.mark.very_slow
def test_a_loop_that_cannot_be_interrupted_fails_its_case(tmp_path):
    lines = ("while True:", " try:", "  for _ in iter(int, 1): pass", " except BaseException: pass")
    loop = "\n        ".join(lines)
    hasty = "watchdog.scale_timeouts(0.1)"
    done = process(*grade(tmp_path, then=loop, more=hasty))
    assert "has run too long and cannot be interrupted" in " ".join(done.stdout.split())
    assert "2 passed, 2 failed, 1 not tested" in done.stdout


@pytest.mark.slow
@each_start
def test_a_suite_that_writes_a_file_is_tested_by_the_command_itself(tmp_path, forks):
    log = tmp_path / "log"
    write = f"import os; print(os.getpid(), file=open({str(log)!r}, 'a'), flush=True)"
    done = process(*grade(tmp_path, forks, first=write, more="import os; print(os.getpid())"))
    assert set(log.read_text().split()) == {done.stdout.split()[0]}


@pytest.mark.very_slow
@on_linux
def test_a_program_that_writes_a_file_stays_in_its_worker(tmp_path):
    write_and_die = "open('log', 'w').close(); import signal; signal.raise_signal(signal.SIGKILL)"
    done = process(*grade(tmp_path, then=write_and_die))
    assert "its process was killed" in " ".join(done.stdout.split())


@pytest.mark.slow
@on_linux
def test_what_a_suite_prints_is_shown_once(tmp_path):
    assert process(*grade(tmp_path, last="print('a note')")).stdout.count("a note") == 1


@on_linux
@pytest.mark.very_slow
def test_a_terminal_gets_a_case_before_a_slower_one_and_sees_which_is_at_work(tmp_path):
    with in_terminal(*grade(tmp_path, first=until_go(tmp_path))[1:], "--show-all") as terminal:
        terminal.until(r"4 of 5 cases, first \(")
        (tmp_path / GO).touch()
        order = [line.split()[-1] for line in terminal.screen()[1:6]]
    assert order == ["Wrong.", "Last.", "Anyway.", "Blocked.", "First."]  # longest chain, then last


@on_linux
@pytest.mark.very_slow
def test_a_terminal_sees_which_case_is_at_work_for_a_platform(tmp_path):
    arguments = grade(tmp_path, last=until_go(tmp_path))[1:]
    with in_terminal(*arguments, "--gradescope", str(tmp_path / "results.json")) as terminal:
        terminal.until(r"4 of 5 cases, last \(")
        (tmp_path / GO).touch()
        assert not any("Grading:" in line for line in terminal.screen())


@contextlib.contextmanager
def at_work(folder):
    """The command after its fourth line, while the last case waits; and its workers."""
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    command = [sys.executable, *grade(folder, last=until_go(folder)), "--show-all"]
    environment = {**os.environ, "PYTHONUNBUFFERED": ""}
    # A job of a shell is a process group. In a session of its own, it would ignore Ctrl-Z.
    with subprocess.Popen(
        command, cwd=ROOT, env=environment, preexec_fn=os.setpgrp, **pipes
    ) as child:
        try:
            next(line for line in child.stdout if "Anyway." in line)
            # The process that cleans up the temporary folder is in a session of its own.
            workers = [pid for pid in children(child.pid) if os.getpgid(pid) == child.pid]
            assert len(workers) == 2
            yield child, workers
        finally:
            child.kill()


@on_linux
@pytest.mark.very_slow
def test_ctrl_z_holds_all_processes_until_the_command_goes_on(tmp_path):
    with at_work(tmp_path) as (child, workers):
        os.kill(child.pid, signal.SIGTSTP)
        until(lambda: state(child.pid) == "T")
        os.killpg(child.pid, signal.SIGTSTP)
        until(lambda: set(map(state, workers)) == {"T"})
        (tmp_path / GO).touch()
        child.send_signal(signal.SIGCONT)
        assert "3 passed" in child.stdout.read()


@pytest.mark.slow
@on_linux
def test_a_case_finds_what_an_earlier_one_has_left_in_a_variable_of_the_suite(tmp_path):
    last = 'if "LEFT" not in globals(): raise Failed("nothing is left")'
    arguments = grade(tmp_path, first='globals()["LEFT"] = 1', last=last)
    suite = tmp_path / "tests/lectures/test_lecture42.py"
    head = '@case("PingPong")\ndef test_last'
    needing = head.replace(")", ", needs=[test_first])")
    suite.write_text(suite.read_text(encoding="utf-8").replace(head, needing), encoding="utf-8")
    assert "3 passed, 1 failed, 1 not tested" in process(*arguments).stdout
