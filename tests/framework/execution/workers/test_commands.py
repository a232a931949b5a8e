"""A dead worker and Ctrl-C, in each command that uses the pool."""

import contextlib
import os
import signal
import subprocess
import sys

import pytest

from tests.framework.command_line import ROOT
from tests.framework.execution.workers.process_status import children, state, until

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform != "linux", reason="reads /proc"),
]
MAIN = """
import sys
from emulators.execution.processes import child_process
child_process.available_cores = lambda: 2
from emulators.ui.cli import main
sys.exit(main.main())
"""
PROGRAM = """
import os, signal
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Waits(Device):
    def run(self):
        while not os.path.exists({go!r}):
            signal.raise_signal(signal.{signal})
        self.medium.send(MessageStub(self.index, 1 - self.index))
"""
SUITE = """
from emulators.api.suites import case

@case("Waits")
def test_ends(submission):
    "It ends."
    submission.runs(devices=(2,), seeds=1).satisfy("none")
"""
OPTIONS = {
    "sweep": "--algorithm Waits --devices 2 --seeds 4 --measures messages",
    "stress": "--algorithm Waits --devices 2 --runs 40 --check none",
    "grade": "",
}
each_command = pytest.mark.parametrize("name", OPTIONS)


@contextlib.contextmanager
def started(folder, name, sent="SIGSTOP"):
    """A command whose program sends itself a signal for as long as there is no file `go`."""
    for path, text in {
        "exercises/exercise42.py": PROGRAM.format(go=str(folder / "go"), signal=sent),
        "tests/lectures/test_lecture42.py": SUITE,
    }.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text, encoding="utf-8")
    words = [name, "--course", str(folder), "--lecture", "42", *OPTIONS[name].split()]
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    command = [sys.executable, "-c", MAIN, *words]
    with subprocess.Popen(command, cwd=ROOT, start_new_session=True, **pipes) as child:
        try:
            yield child
        finally:
            child.kill()


def waiting_workers(child):
    return until(lambda: [pid for pid in children(child.pid) if state(pid) == "T"])


def end_of(child):
    """Return the status and the output of a command, which leaves no process."""
    output = child.communicate(timeout=60)[0]
    with pytest.raises(ProcessLookupError):
        os.killpg(child.pid, 0)
    return child.returncode, output


@each_command
def test_a_worker_that_is_killed_costs_no_result(tmp_path, name):
    with started(tmp_path, name) as child:
        os.kill(waiting_workers(child)[0], signal.SIGKILL)
        (tmp_path / "go").touch()
        disturbed = end_of(child)
    with started(tmp_path, name) as child:
        assert disturbed == (0, end_of(child)[1])


@each_command
def test_a_program_that_always_kills_its_worker_gets_a_verdict(tmp_path, name):
    with started(tmp_path, name, "SIGKILL") as child:
        status, output = end_of(child)
    assert status == 1
    assert "its process was killed by the signal SIGKILL" in " ".join(output.split())


@each_command
def test_ctrl_c_ends_the_command_and_its_workers(tmp_path, name):
    with started(tmp_path, name) as child:
        waiting_workers(child)
        os.killpg(child.pid, signal.SIGINT)
        if name == "stress":  # it finishes the present run
            (tmp_path / "go").touch()
        status, output = end_of(child)
    assert status == 130
    assert "Interrupted" in output
    assert "Traceback" not in output


@each_command
def test_workers_end_with_a_command_that_is_killed(tmp_path, name):
    with started(tmp_path, name) as child:
        workers = waiting_workers(child)
        child.kill()
        until(lambda: set(map(state, workers)) == {"Z"})
