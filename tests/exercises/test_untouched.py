"""A student who has solved exercises sees a green suite."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests import untouched

USES_A_SOLVED_ONE = """
from exercises.exercise1 import solved
def test_it():
    assert not solved
"""
USES_AN_OPEN_ONE = """
def test_it():
    import exercises.exercise2
"""


@pytest.mark.slow
def test_what_uses_a_changed_exercise_is_left_out(tmp_path: Path) -> None:
    shutil.copytree(untouched.EXERCISES, tmp_path / "exercises")
    (tmp_path / "exercises" / "exercise1.py").write_text("solved = True")
    (tmp_path / "tests").mkdir()
    for name in ("exercises/conftest.py", "required_tools.py", "untouched.py", "untouched.sha256"):
        shutil.copy(untouched.DIGESTS.parent / name, tmp_path / "tests")
    (tmp_path / "tests" / "test_one.py").write_text(USES_A_SOLVED_ONE)
    (tmp_path / "tests" / "test_two.py").write_text(USES_AN_OPEN_ONE)
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "--import-mode=importlib"],
        cwd=tmp_path,
        env={**os.environ, "PYTHONPATH": str(untouched.EXERCISES.parent)},
        capture_output=True,
        text=True,
    )
    assert "1 passed, 1 skipped" in done.stdout


@pytest.mark.slow
def test_the_digests_are_those_of_the_published_exercises() -> None:
    assert untouched.compute_digests() == untouched.read_published_digests(), (
        "if these are your solutions, all is well; "
        "if you have changed what is published: python3 -m tests.untouched"
    )
