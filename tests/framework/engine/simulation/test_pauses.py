"""A process that is suspended for longer than a limit allows carries on afterward."""

import json
import os
import signal
import subprocess
import sys
import time

import pytest

from emulators.ui.cli.stepping.keyboard import TerminalKeyboard
from tests.framework.command_line import ROOT, process, write_exercise
from tests.framework.execution.workers.process_status import state, until

pytestmark = [pytest.mark.slow, pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")]

LIMIT = 3
MAIN = f"""
import sys
from emulators.engine.simulation import alarm, watchdog
watchdog._ALARM_TIMEOUT = watchdog._MAX_STALL_TIMEOUT = {LIMIT}
alarm._COUNTS_CPU_TIME = sys.argv[1] == "linux"
from emulators.ui.cli.main import main
sys.exit(main(sys.argv[2:]))
"""
STOPS_ONCE = """
import os, select, signal
from emulators.Device import Device

class Stops(Device):
    def run(self):
        if "HAS_STOPPED" not in os.environ:
            os.environ["HAS_STOPPED"] = "yes"
            select.select([], [], [], 0.1)  # the watchdog sees the run before the pause
            os.kill(os.getpid(), signal.{signal})
            select.select([], [], [], 0.3)  # and after it
"""


def run_with_pause(*arguments):
    """Start Python, leave it stopped for more than `LIMIT`, and return its status and output."""
    with subprocess.Popen(
        [sys.executable, *map(str, arguments)], cwd=ROOT, stdout=subprocess.PIPE, text=True
    ) as child:
        try:
            until(lambda: state(child.pid) in "TZ")
            assert state(child.pid) == "T"
            time.sleep(LIMIT + 0.2)
            child.send_signal(signal.SIGCONT)
            output = child.communicate(timeout=60)[0]
        finally:
            child.kill()
    return child.returncode, output


def stopping_program(folder, sent="SIGSTOP"):
    exercise = write_exercise(folder, STOPS_ONCE.format(signal=sent))
    return [*exercise, "--algorithm", "Stops", "--devices", 2]


@pytest.mark.very_slow
@pytest.mark.parametrize(("system", "sent"), [("linux", "SIGSTOP"), ("macos", "SIGTSTP")])
def test_a_pause_is_no_endless_loop(tmp_path, system, sent):
    status, _ = run_with_pause("-c", MAIN, system, "run", *stopping_program(tmp_path, sent))
    assert status == 0


@pytest.mark.very_slow
def test_a_pause_leaves_explore_its_budget(tmp_path):
    options = [*stopping_program(tmp_path), "--budget", LIMIT]
    status, _ = run_with_pause("-c", MAIN, "linux", "explore", *options)
    assert status == 0


@pytest.mark.very_slow
def test_a_pause_leaves_stress_its_budget(tmp_path):
    options = [*stopping_program(tmp_path), "--budget", LIMIT, "--runs", 3, "--jobs", 1, "--json"]
    _, output = run_with_pause("-c", MAIN, "linux", "stress", *options)
    assert json.loads(output)["runs"] == 3


SUPERVISE = f"""
import subprocess, sys
from emulators.teaching.classroom.batch.sandbox import ProcessLimits
from emulators.teaching.classroom.batch.supervision import supervise
worker = subprocess.Popen(
    ["sh", "-c", sys.argv[1]], stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True
)
print(repr(supervise(worker, b"", ProcessLimits(wall={LIMIT - 1}), None).exceeded_limit))
"""


@pytest.mark.very_slow
def test_a_pause_of_the_grader_leaves_a_submission_its_time():
    worker = f"echo; sleep 0.2; kill -STOP $PPID; sleep {LIMIT + 0.6}"
    assert run_with_pause("-c", SUPERVISE, worker) == (0, "''\n")


@pytest.mark.very_slow
def test_a_submission_that_stops_itself_runs_out_of_time():
    assert process("-c", SUPERVISE, "echo; kill -STOP $$").stdout == "'wall'\n"


def test_single_keys_work_again_after_the_shell_has_had_the_terminal(monkeypatch):
    import termios

    pytest.importorskip("blessed")
    ours, theirs = os.openpty()
    with open(ours, "rb"), open(theirs, "w", encoding="utf-8") as terminal:
        monkeypatch.setattr(sys, "stdin", terminal)
        with TerminalKeyboard(terminal):
            modes = termios.tcgetattr(terminal)
            modes[3] |= termios.ICANON
            termios.tcsetattr(terminal, termios.TCSANOW, modes)
            signal.raise_signal(signal.SIGCONT)
            assert not termios.tcgetattr(terminal)[3] & termios.ICANON
