"""A Python that is too old hands the command over to a newer one.

The projects have the real start scripts, a command line that only reports how it was started, and
a stand-in for pip.
"""

import json
import os
import shutil
import subprocess
import sys
import venv
from functools import cache
from pathlib import Path

import pytest

from emulators.support.bootstrap.file_locations import PYTHON_IN_VENV
from emulators.support.bootstrap.install_problems import BASE_PYTHON
from emulators.support.bootstrap.interpreters import query_python
from emulators.support.bootstrap.required_packages import MIN_PYTHON_VERSION
from tests.framework.command_line import ROOT
from tests.framework.support.bootstrap.test_bootstrap import Project

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(os.name == "nt", reason="the programs on the path are shell scripts"),
]

COMMAND_LINE = """
import json, sys
from emulators.support.bootstrap.dependencies import require_python

def main(arguments):
    if "class" in (arguments or sys.argv):
        require_python((3, 15), "Grading a class")
    print(json.dumps([sys.version_info[:2], sys.prefix, sys.argv[1:], sys.stdin.read()]))
    return 7
"""
SCRIPT = """
from emulators.support.bootstrap.dependencies import ensure
ensure()
from emulators.ui.cli.main import main
raise SystemExit(main(None))
"""
CAPTURING_PYTEST = """
import os, sys
sys.path.insert(0, os.getcwd())
real_output = os.dup(1)
os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
try:
    import emulators
finally:
    os.dup2(real_output, 1)
"""
HOST = "import runpy, sys; del sys.argv[0]; runpy.run_path(sys.argv[0], run_name='__main__')"


@cache
def list_pythons():
    """Return a Python of each version from 3.6 on that this computer has."""
    programs = [
        *Path("/usr/bin").glob("python3"),
        *Path.home().glob(".pyenv/versions/3*/bin/python"),
    ]
    programs += filter(None, (shutil.which(f"python3.{minor}") for minor in range(6, 16)))
    pythons = {}
    for program in programs:
        if python := query_python([str(program)], (3, 6)):
            minor = subprocess.check_output(
                [python, "-c", "import sys; print(sys.version_info[1])"]
            )
            pythons[3, int(minor)] = python
    return pythons


def get_python(version):
    return list_pythons().get(version) or pytest.skip(f"needs Python {version}")


@pytest.fixture
def old_python():
    old_versions = [version for version in list_pythons() if version < MIN_PYTHON_VERSION]
    if not old_versions:
        pytest.skip("needs an unsupported Python")
    return get_python(max(old_versions))


class Clone(Project):
    def __init__(self, root):
        super().__init__(root)
        for name in (
            "exercise_runner.py",
            "exercises/emulators.py",
            "emulators/__init__.py",
            "emulators/__main__.py",
            "emulators/engine/simulation/notebook_hook.py",
        ):
            self.write(name, (ROOT / name).read_text(encoding="utf-8"))
        self.write("emulators/ui/cli/main.py", COMMAND_LINE)
        self.write("script.py", SCRIPT)

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text, encoding="utf-8")

    def put_on_path(self, name, code=f'exec "{BASE_PYTHON}" "$@"', folder="second"):
        self.write(f"{folder}/{name}", f"#!/bin/sh\n{code}\n")
        (self.root / folder / name).chmod(0o755)

    def run(self, *command):
        environment = {
            "PATH": f"{self.root / 'first'}:{self.root / 'second'}",
            "PYTHONPATH": str(self.root / "fake"),
            "CALLS": str(self.calls),
            "MODE": "works",
        }
        options = {"input": "typed", "capture_output": True, "text": True, "timeout": 120}
        return subprocess.run(command, cwd=self.root, env=environment, **options)

    def assert_runs_in_venv(self, *command, argument="two words", version=sys.version_info[:2]):
        done = self.run(*command, argument)
        assert done.returncode == 7, done.stderr
        assert json.loads(done.stdout) == [list(version), str(self.venv), [argument], "typed"]


@pytest.fixture
def clone(tmp_path):
    return Clone(tmp_path)


@pytest.mark.very_slow
@pytest.mark.parametrize("minor", [6, 9, 10, 13])
def test_handover_keeps_arguments_input_and_status(clone, minor):
    python = get_python((3, minor))
    clone.put_on_path("python3.15")
    clone.assert_runs_in_venv(python, "exercise_runner.py")
    clone.assert_runs_in_venv(python, "-m", "emulators")
    clone.assert_runs_in_venv(python, "script.py")
    clone.assert_runs_in_venv(python, "-m", "script")
    clone.assert_runs_in_venv(python, "-c", HOST, "script.py")


def test_handover_to_venv_needs_no_path_and_says_nothing(clone, old_python):
    clone.run(clone.python, "script.py")
    done = clone.run(old_python, "exercise_runner.py", "run")
    assert (done.returncode, done.stderr) == (7, "")


@pytest.mark.parametrize("name", ["python3.15", "python3.16", "python3", "python"])
@pytest.mark.parametrize("shim", ["exit 127", "echo no", "exit 0", 'exec {old} "$@"'])
def test_handover_looks_past_an_unsuitable_program(clone, old_python, name, shim):
    clone.put_on_path(name, shim.format(old=old_python), folder="first")
    clone.put_on_path(name)
    clone.assert_runs_in_venv(old_python, "exercise_runner.py")


def test_handover_asks_the_launcher_of_windows(clone, old_python):
    clone.put_on_path("py", f'[ "$1" = -3 ] && shift && exec "{BASE_PYTHON}" "$@"')
    clone.assert_runs_in_venv(old_python, "exercise_runner.py")


def test_handover_is_not_disturbed_by_files_named_like_modules(clone, old_python):
    for name in ("ast", "random", "signal", "subprocess", "typing"):
        clone.write(f"{name}.py", "raise SystemExit('shadowed')")
    clone.put_on_path("python3")
    clone.assert_runs_in_venv(old_python, "exercise_runner.py")


@pytest.mark.parametrize("is_old", [True, False], ids=["old", "gone"])
def test_handover_mends_a_venv_whose_settings_hide_an_unsuitable_python(clone, old_python, is_old):
    venv.create(clone.venv, symlinks=True)
    (clone.venv / PYTHON_IN_VENV).unlink()
    (clone.venv / PYTHON_IN_VENV).symlink_to(old_python if is_old else "nowhere")
    clone.put_on_path("python3")
    clone.assert_runs_in_venv(old_python, "exercise_runner.py")


def test_old_pytest_hands_over_after_releasing_its_streams(clone, old_python):
    clone.write("fake/_pytest/config.py", CAPTURING_PYTEST)
    clone.write("old/pytest", "import _pytest.config")
    clone.write("fake/pytest.py", SCRIPT.replace("ensure()", "import greenlet"))
    for module in ("yaml", "markdown_it", "mdit_py_plugins", "charset_normalizer"):
        clone.write(f"fake/{module}.py", "")  # the stand-in for pip does not know these names
    clone.put_on_path("python3")
    clone.assert_runs_in_venv(old_python, "old/pytest")


def test_missing_python_is_one_line_with_the_download_page(clone, old_python):
    done = clone.run(old_python, "exercise_runner.py", "run")
    (line,) = done.stderr.splitlines()
    assert done.returncode == 2
    assert "Python 3.14 or newer" in line
    assert "https://www.python.org/downloads/" in line


def test_typed_code_is_told_which_python_to_use(clone, old_python):
    clone.put_on_path("python3")
    done = subprocess.run(
        [old_python],
        input=SCRIPT,
        cwd=clone.root,
        env={"PATH": str(clone.root / "second")},
        capture_output=True,
        text=True,
    )
    assert done.returncode == 2
    assert done.stderr.endswith(f"start it with {BASE_PYTHON}\n")


def test_command_that_needs_a_newer_python_renews_the_venv(clone):
    clone.put_on_path("python3", f'exec "{get_python((3, 15))}" "$@"')
    command = [get_python((3, 14)), "exercise_runner.py"]
    clone.assert_runs_in_venv(*command, version=(3, 14))
    clone.assert_runs_in_venv(*command, argument="class", version=(3, 15))


def test_command_returns_from_an_older_venv_to_the_python_that_was_typed(clone):
    clone.run(get_python((3, 14)), "script.py")
    command = [get_python((3, 15)), "exercise_runner.py"]
    clone.assert_runs_in_venv(*command, version=(3, 14))
    clone.assert_runs_in_venv(*command, argument="class", version=(3, 15))


def test_script_is_not_restarted_for_one_of_its_commands(clone):
    clone.put_on_path("python3", f'exec "{get_python((3, 15))}" "$@"')
    clone.write("script.py", "from emulators.__main__ import main\nmain(['class'])")
    done = clone.run(get_python((3, 14)), "script.py")
    assert "SetupError: Grading a class needs Python 3.15" in done.stderr
