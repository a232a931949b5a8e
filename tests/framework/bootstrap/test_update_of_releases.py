"""Real folders are brought up to date: those of releases that kept no record, and handouts."""

import io
import shutil
import subprocess
import sys
import tarfile

import pytest

from emulators import __version__
from tests.framework.bootstrap.test_installed import Student
from tests.framework.bootstrap.test_place import installed  # noqa: F401
from tests.framework.command_line import ROOT, command

pytestmark = pytest.mark.slow


def begin_work(template):
    """Change the lines of a template that are left to the student."""
    return template.replace(b"todo(", b"print(")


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


def test_pip_upgrades_the_last_release_and_its_folder_follows(tmp_path):
    student = Student(tmp_path)
    wheels = tmp_path / "wheels"
    pip = ("python", "-m", "pip", "install", "--upgrade", "--no-index", "--no-deps", "-f", wheels)
    unpack("791e26b", tmp_path / "release")
    for project, words in ((tmp_path / "release", ["new"]), (ROOT, ["new", "--update"])):
        python("-m", "hatchling", "build", "-t", "wheel", "-d", wheels, at=project)
        student.run(*pip, "--no-compile", "teaching-distributed-systems")
        said = student.run("exercise-runner", *words)
    assert f" now has version {__version__}\n" in said
    assert "replaced  docs/lectures/01.md\n" in said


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


def test_a_newer_handout_tells_a_copy_of_a_release_how_to_get_its_framework(tmp_path):
    own = tmp_path / "own"
    newer = tmp_path / "week2"
    unpack("791e26b", own)
    assert command("handout", newer, "--lectures", "0-1").status == 0
    told = python(newer / "exercise_runner.py", "new", at=own).splitlines()[-1]
    python(*told.partition(": ")[2].split()[1:], at=own)
    assert python("exercise_runner.py", "--version", at=own).split()[-1] == __version__
