"""A notebook and the Run button of an editor give the results of a terminal."""

import os
import subprocess
import sys

import pytest

from emulators.api.scripts import run, stress
from tests.framework.command_line import ROOT, process
from tests.framework.support.bootstrap.hosts import (
    build_environment,
    open_notebook,
    run_in_idle,
    run_in_notebook,
    run_in_terminal,
    run_in_thonny,
)
from tests.framework.test_other_systems import has_ended

EDITORS = [run_in_idle, run_in_thonny]
DEMO = ROOT / "exercises" / "demo.py"
START = f"import sys; sys.path.insert(0, {str(ROOT)!r})\n"
FIX_HASHES = "from emulators.api.scripts import fix_hashes\nfix_hashes()\n"
NEEDS_FIXED_HASHES = "\nimport sys\nassert not sys.flags.hash_randomization\n"


def write_script(folder, code):
    (folder / "script.py").write_text(START + code, encoding="utf-8")
    return folder / "script.py"


def write_solution(folder, lecture):
    """Write a solution that works only with the string hashes of a terminal."""
    name = f"exercise{lecture}.py"
    solution = (ROOT / "tests" / "solutions" / name).read_text(encoding="utf-8")
    (folder / name).write_text(solution + NEEDS_FIXED_HASHES, encoding="utf-8")


@pytest.mark.slow
@pytest.mark.parametrize("host", EDITORS)
def test_run_button_shows_the_run_without_color_codes(host, tmp_path):
    shown = host(DEMO, tmp_path)
    assert "got 2 of 2 pongs" in shown
    assert "\x1b" not in shown


@pytest.mark.slow
@pytest.mark.parametrize("host", EDITORS)
def test_fix_hashes_restarts_the_script_and_not_the_editor(host, tmp_path):
    code = f"{FIX_HASHES}print('hash', hash('a'))"
    script = write_script(tmp_path, code)
    assert run_in_terminal(script, tmp_path) in host(script, tmp_path)


@pytest.mark.slow
def test_idle_gets_no_color_codes_from_a_script(tmp_path):
    code = "from emulators.AsyncEmulator import AsyncEmulator\n"
    code += "from exercises.demo import PingPong\nAsyncEmulator(2, PingPong).run()"
    shown = run_in_idle(write_script(tmp_path, code), tmp_path)
    assert "ping" in shown
    assert "\x1b" not in shown


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("host", "lecture"),
    [
        *[(host, 1) for host in (run_in_terminal, run_in_notebook, *EDITORS)],
        (run_in_notebook, 9),  # its programs write files
    ],
)
def test_grade_gives_the_points_of_the_command_line(host, lecture, tmp_path):
    write_solution(tmp_path, lecture)
    options = f"exercises={str(tmp_path)!r}, record={str(tmp_path / 'out')!r}, seeds=1"
    code = f"from emulators.api.scripts import grade\nresult = grade({lecture}, {options})\n"
    code += "print('full points:', result.passed)"
    assert "full points: True" in host(write_script(tmp_path, code), tmp_path)


@pytest.mark.slow
def test_notebook_runs_an_exercise_file_each_time(tmp_path):
    with open_notebook(tmp_path) as run_cell:
        for _ in range(2):
            assert "got 2 of 2 pongs" in run_cell("%run exercises/demo.py")
        assert "pongs" in run_cell("%run exercise_runner.py --lecture 0 --algorithm PingPong")


@pytest.mark.very_slow
def test_notebook_plays_results_and_emulators_built_by_hand(tmp_path):
    mute = "class Gossip(Template):\n    def run(self): self.medium.receive_all()"
    with open_notebook(tmp_path) as run_cell:
        run_cell("from emulators.api.scripts import AsyncEmulator, grade, run")
        run_cell(f"from exercises.exercise1 import Gossip as Template\n{mute}")
        assert "<iframe" in run_cell("run(Gossip, lecture=1)")
        assert "<iframe" in run_cell(f"grade(Gossip, lecture=1, record={str(tmp_path)!r})")
        assert "<iframe" in run_cell(
            "emulator = AsyncEmulator(3, Gossip); emulator.run(); emulator"
        )


@pytest.mark.slow
def test_notebook_keeps_the_variables_of_a_script_that_fixes_hashes(tmp_path):
    code = f"{FIX_HASHES}answer = 42"
    script = write_script(tmp_path, code)
    with open_notebook(tmp_path) as run_cell:
        assert run_cell(f'%run "{script}"\nprint(answer)') == "42\n"


def test_notebook_narrates_no_run_of_a_command(monkeypatch):
    narrated_runs = []
    monkeypatch.setitem(sys.modules, "ipykernel", sys)
    monkeypatch.setattr("emulators.engine.simulation.notebook_hook.record", narrated_runs.append)
    assert run("PingPong", lecture=0).passed
    assert not stress("PingPong", lecture=0, runs=2, jobs=1).failed
    assert narrated_runs == []


@pytest.mark.slow
def test_host_gets_the_exit_status_and_the_error_of_a_command():
    host = "import runpy; print('host'); runpy.run_path('exercise_runner.py', run_name='__main__')"
    done = process("-c", host, "--lecture", "x", environment={"PYTHONHASHSEED": "1"})
    assert (done.returncode, done.stdout) == (2, "host\n")
    assert done.stderr.startswith("exercise_runner.py: ")


@pytest.mark.slow
def test_pdb_keeps_a_script_that_fixes_hashes(tmp_path):
    script = write_script(tmp_path, f"{FIX_HASHES}answer = 42\nraise ValueError")
    session = {"input": "continue\np answer + 1\n", "environment": {"PYTHONHASHSEED": "1"}}
    assert "(Pdb) 43" in process("-m", "pdb", str(script), **session).stdout


@pytest.mark.slow
def test_a_script_ends_when_its_host_is_killed(tmp_path):
    code = f"{FIX_HASHES}import os, time\nprint(os.getpid())\ntime.sleep(60)"
    run_file = "import runpy, sys; runpy.run_path(sys.argv[1], run_name='__main__')"
    command = [sys.executable, "-c", run_file, write_script(tmp_path, code)]
    options = {"env": build_environment(tmp_path), "stdout": subprocess.PIPE}
    with subprocess.Popen(command, **options) as host:
        script_pid = int(host.stdout.readline())
        host.kill()
    assert has_ended(script_pid)


@pytest.mark.slow
@pytest.mark.skipif(os.name == "nt", reason="Windows has no SIGPIPE")
def test_a_host_survives_a_closed_pipe_after_a_command():
    host = (
        "import contextlib, runpy, signal\n"
        "with contextlib.suppress(SystemExit):\n"
        "    runpy.run_path('exercise_runner.py', run_name='__main__')\n"
        "signal.raise_signal(signal.SIGPIPE)"
    )
    assert process("-c", host, "--list").returncode == 0
