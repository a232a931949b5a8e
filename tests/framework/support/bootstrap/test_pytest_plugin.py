"""The installed plugin for pytest: it grades in our courses, and has no effect anywhere else."""

import os
import subprocess
import sys
from types import SimpleNamespace

import pytest

import exercise_runner_pytest as plugin
from tests.framework.command_line import ROOT

OUR_EXERCISE = "from emulators.Device import Device\n"
FOREIGN_EXERCISE = "def add(a, b):\n    return a + b\n"
FOREIGN_PROJECT = {
    "course.toml": '[course]\nname = "Python"\n',
    "exercise_runner.py": "",
    "exercises/exercise1.py": FOREIGN_EXERCISE,
    "lectures/lecture1.py": "from emulators.gameboy import boot\n",
    "tests/lectures/test_lecture1.py": (
        "import sys\n\ndef test_nothing_of_ours_is_loaded():\n"
        "    assert 'emulators' not in sys.modules\n"
    ),
    "conftest.py": "def pytest_addoption(parser):\n    parser.addoption('--lecture')\n",
}


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")


def run_pytest(folder, *arguments):
    """Run pytest in a folder, with the plugin loaded as after an installation."""
    return subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-p", plugin.__name__, *arguments],
        cwd=folder,
        env={**os.environ, "PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
        capture_output=True,
        text=True,
    )


@pytest.fixture
def grades_in(monkeypatch):
    def grades_in(folder):
        registered = []
        monkeypatch.setattr("emulators.pytest_entry.register", registered.append)
        config = SimpleNamespace(invocation_params=SimpleNamespace(dir=folder), pluginmanager=None)
        plugin.pytest_load_initial_conftests(config)
        return bool(registered)

    return grades_in


@pytest.mark.parametrize("start", [".", "exercises"])
@pytest.mark.parametrize(
    "files",
    [
        {".given.json": "{}", "exercises/exercise1.py": ""},
        {"exercise_runner.py": "", "exercises/exercise1.py": OUR_EXERCISE},
        {"course.toml": "titel = [", "exercises/exercise42.py": OUR_EXERCISE},
        {"course.toml": "lectures = [1, 2]", "exercises/.gitkeep": ""},
        {
            "exercises/exercise42.py": "",
            "tests/lectures/test_lecture42.py": "from emulators.api.suites import case",
        },
    ],
    ids=["from new", "with the script", "faulty settings", "only settings", "with a suite"],
)
def test_a_course_is_recognized(files, start, tmp_path, grades_in):
    write(tmp_path, files)
    assert grades_in(tmp_path / start)


@pytest.mark.parametrize("start", [".", "exercises"])
@pytest.mark.parametrize(
    "files",
    [
        FOREIGN_PROJECT,
        {"course.toml": "lectures = [1, 2]", "exercises/exercise1.py": FOREIGN_EXERCISE},
        {"exercises/exercise1.py": OUR_EXERCISE},
    ],
    ids=["with our names", "with our key", "using the framework as a library"],
)
def test_another_project_is_not_taken_for_a_course(files, start, tmp_path, grades_in):
    write(tmp_path, files)
    assert not grades_in(tmp_path / start)


def test_a_collector_of_pytest_6_is_left_alone(tmp_path, monkeypatch):
    registered = []
    monkeypatch.setattr("emulators.pytest_entry.register", registered.append)
    plugin.pytest_collectstart(SimpleNamespace(fspath=tmp_path))
    assert registered == []


@pytest.mark.slow
@pytest.mark.parametrize("own_package", [{}, {"emulators/__init__.py": ""}])
def test_another_project_runs_its_tests_without_the_framework(own_package, tmp_path):
    write(tmp_path, FOREIGN_PROJECT | own_package)
    done = run_pytest(tmp_path, "--lecture=intro")
    assert "1 passed" in done.stdout, done.stdout + done.stderr


@pytest.mark.slow
def test_a_mistake_in_the_settings_of_a_course_is_reported(tmp_path):
    write(tmp_path, {"course.toml": 'titel = "Ours"', "exercises/exercise42.py": OUR_EXERCISE})
    assert "there is no key titel" in run_pytest(tmp_path).stderr
