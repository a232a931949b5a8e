"""Readers in a fresh copy of the project, and in a fresh handout.

What needs a Markdown parser is imported late, so that `require_tools` can report that as missing.
"""

import os
import shutil

import pytest

from tests.framework.command_line import ROOT
from tests.required_tools import require_tools
from tests.untouched import skip_changed

skip_changed()

_FOLDERS = ("emulators", "exercises", "lectures", "docs", "tests/lectures", "tests/solutions")
_FILES = ("exercise_runner.py", "exercise_runner_overlay.py", "conftest.py", "pyproject.toml")


def pytest_configure(config):
    require_tools(config)


@pytest.fixture(scope="session")
def project(tmp_path_factory):
    """The parts of the project that the manual uses. Tests must not change it."""
    folder = tmp_path_factory.mktemp("project")
    for name in _FOLDERS:
        shutil.copytree(ROOT / name, folder / name, ignore=shutil.ignore_patterns("_build"))
    for name in (*_FILES, "requirements.txt", "LICENSE"):
        shutil.copy2(ROOT / name, folder)
    return folder


@pytest.fixture(scope="session")
def handout(tmp_path_factory):
    """A handout of the lectures that the manual uses. Tests must not change it."""
    from emulators.teaching.handout.folder import plan_changes, write_handout
    from emulators.teaching.handout.student_files import collect_student_files
    from tests.manual.reader import Reader

    folder = tmp_path_factory.mktemp("handout")
    files = collect_student_files([0, 1, 2, 4, 5]).contents
    write_handout(folder, files, plan_changes(folder, files))
    Reader(folder).type(["python3", "-m", "compileall", "-q", "emulators"])
    return folder


def _reader_in_copy(folder, tmp_path):
    from tests.manual.reader import Reader

    return Reader(shutil.copytree(folder, tmp_path / "work", copy_function=os.link))


@pytest.fixture
def instructor(project, tmp_path):
    return _reader_in_copy(project, tmp_path)


@pytest.fixture
def student(handout, tmp_path):
    return _reader_in_copy(handout, tmp_path)
