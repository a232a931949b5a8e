"""Real folders are brought up to date: courses and handouts, also those of the latest release."""

import io
import shutil
import subprocess
import sys
import tarfile

import pytest

from emulators import __version__
from tests.contract.helpers import RELEASES
from tests.exercises.pasted_solutions import pasted
from tests.framework.command_line import ROOT, command
from tests.framework.support.bootstrap.test_installed import Student
from tests.framework.support.bootstrap.test_place import installed  # noqa: F401

pytestmark = pytest.mark.slow
LATEST_RELEASE = list(RELEASES)[-1]


def unpack(commit, folder, *paths):
    """Write files of a release into a folder."""
    packed = subprocess.run(["git", "archive", commit, *paths], cwd=ROOT, capture_output=True)
    if packed.returncode:
        pytest.skip("the history of the project is not here")
    with tarfile.open(fileobj=io.BytesIO(packed.stdout)) as archive:
        for member in (member for member in archive if member.isfile()):
            (folder / member.name).parent.mkdir(parents=True, exist_ok=True)
            (folder / member.name).write_bytes(archive.extractfile(member).read())


def python(*words, at):
    """Run Python in a folder; return what it prints."""
    return subprocess.check_output([sys.executable, *map(str, words)], cwd=at, text=True)


def test_course_of_the_latest_release_follows_a_pip_upgrade(tmp_path):
    instructor = Student(tmp_path)
    wheels = tmp_path / "wheels"
    pip = ("python", "-m", "pip", "install", "--upgrade", "--no-index", "--no-deps", "-f", wheels)
    grade = ("exercise-runner", "grade", "--lecture", 42, "--exercises", "tests/solutions")

    def install(project):
        python("-m", "hatchling", "build", "-t", "wheel", "-d", wheels, at=project)
        instructor.run(*pip, "--no-compile", "teaching-distributed-systems")

    unpack(LATEST_RELEASE, tmp_path / "release")
    install(tmp_path / "release")
    instructor.run("exercise-runner", "new")
    instructor.run("exercise-runner", "new", "--lecture", 42, "The largest number")
    install(ROOT)
    assert "3 of 3 points" in instructor.run(*grade)
    printed = instructor.run("exercise-runner", "new", "--update")
    assert f" now has version {__version__}\n" in printed
    assert (instructor.folder / "CHANGELOG.md").exists()
    assert "3 of 3 points" in instructor.run(*grade)


def test_a_handout_takes_the_lectures_of_the_next_week_from_an_archive(tmp_path):
    own = tmp_path / "own"
    newer = tmp_path / "week2"
    assert command("handout", own, "--lectures", "0-1").status == 0
    assert command("handout", newer, "--lectures", "0-2").status == 0
    archive = shutil.make_archive(newer, "zip", tmp_path, newer.name)
    assert "added     exercises/exercise2.py" in python(
        "exercise_runner.py", "new", "--update", "--from", archive, at=own
    )
    assert "RipCommunication" in python("exercise_runner.py", "--list", at=own)


@pytest.mark.parametrize("updater", ["own", "week2"])
def test_handout_of_the_latest_release_keeps_its_work_in_an_update(updater, tmp_path):
    own = tmp_path / "own"
    newer = tmp_path / "week2"
    unpack(LATEST_RELEASE, tmp_path / "release")
    python("exercise_runner.py", "handout", own, "--lectures", "0-1", at=tmp_path / "release")
    (own / "exercises/exercise1.py").write_text(pasted("exercise1"), "utf-8")
    assert command("handout", newer, "--lectures", "0-1").status == 0

    python(tmp_path / updater / "exercise_runner.py", "new", "--update", "--from", newer, at=own)
    assert python("exercise_runner.py", "--version", at=own).split()[-1] == __version__
    assert "11 of 11 points" in python("exercise_runner.py", "grade", "--lecture", 1, at=own)


def test_newer_handout_tells_an_older_one_how_to_update(tmp_path):
    own = tmp_path / "own"
    newer = tmp_path / "week2"
    assert command("handout", own, "--lectures", "0-1").status == 0
    assert command("handout", newer, "--lectures", "0-2").status == 0
    advice = python(newer / "exercise_runner.py", "new", at=own).splitlines()[-1]
    python(*advice.partition(": ")[2].split()[1:], at=own)
    assert (own / "exercises/exercise2.py").exists()
