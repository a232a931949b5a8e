"""Fixtures: a course of one's own, and a student's program in it."""

import shutil

import pytest

from emulators.execution.course.catalog import using_course
from tests.framework.command_line import ROOT


@pytest.fixture
def course(tmp_path, monkeypatch):
    """The folder of a course of one's own, as the current one."""
    shutil.copytree(ROOT / "tests/framework/data/own_course", tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    with using_course(tmp_path):
        yield tmp_path


@pytest.fixture
def write(course):
    """A function that writes the solution of lecture 42 as the student's file, with a change."""

    def write(old="", new=""):
        solution = (course / "tests/solutions/exercise42.py").read_text("utf-8")
        assert old in solution
        (course / "exercises/exercise42.py").write_text(solution.replace(old, new), "utf-8")

    return write
