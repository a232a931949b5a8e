"""The framework as a package: built, installed into an environment of its own, and used there.

The environment borrows the packages of the suite, so that nothing is fetched.
"""

import csv
import os
import re
import shutil
import subprocess
import sys
import sysconfig
import venv
from pathlib import Path

import pytest

from emulators.teaching.grading.mutants import load_mutants
from tests.exercise_runs import SOLUTIONS
from tests.framework.teaching.handout.courses import files_in, hand_out, own_course
from tests.framework.type_checkers import CHECKERS, errors
from tests.untouched import find_changed_exercises

ROOT = Path(__file__).resolve().parents[4]
pytestmark = pytest.mark.slow


class Student:
    """Somebody with an environment and a folder."""

    def __init__(self, home):
        self.folder = home / "course"
        self.folder.mkdir()
        self.bin = home / "environment" / ("Scripts" if os.name == "nt" else "bin")
        venv.create(home / "environment")
        self.site = Path(
            self.run("python", "-c", "import sysconfig; print(sysconfig.get_path('purelib'))")
        )
        (self.site / "suite.pth").write_text(sysconfig.get_paths()["purelib"])

    def run(self, program, *arguments, at=".", status=0):
        """Run a program of the environment; return what it prints."""
        environment = {**os.environ, "PATH": f"{self.bin}{os.pathsep}{os.environ['PATH']}"}
        environment.pop("PYTHONPATH", None)
        done = subprocess.run(
            [self.bin / program, *map(str, arguments)],
            cwd=self.folder / at,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
            check=False,
        )
        assert done.returncode == status, done.stdout
        return done.stdout.rstrip()


@pytest.fixture(scope="module")
def student(tmp_path_factory):
    home = tmp_path_factory.mktemp("installed")
    build = [sys.executable, "-m", "hatchling", "build", "-t", "wheel", "-d", home / "wheels"]
    subprocess.run(build, cwd=ROOT, check=True, capture_output=True)
    made = Student(home)
    (wheel,) = (home / "wheels").iterdir()
    made.run("python", "-m", "pip", "install", "--no-index", "--no-deps", "--no-compile", wheel)
    made.run("exercise-runner", "new")
    return made


COMMANDS = """
exercise-runner --lecture 0 --algorithm PingPong --type async --record run.jsonl -> got 2 of 2 pongs
exercise-runner --replay run.jsonl -> got 2 of 2 pongs
exercise-runner --lecture 0 --algorithm PingPong --type process --devices 3 -> got 2 of 2 pongs
exercise-runner --lecture 4 --algorithm TokenRing --type stepping --no-gui -> after 200 rounds
exercise-runner --lecture 9 --algorithm MapReduceNetwork --devices 6 -> MapTaskMessage
exercise-runner explore --lecture 4 --algorithm TokenRing --jobs 2 -> Searched everything
exercise-runner sweep --lecture 4 --algorithm TokenRing --devices 2,3 --seeds 2 -> messages
exercise-runner grade --lecture 1 --seeds 1 --no-require-all -> 0 of 11 points
"""
"""What works in every folder of a student, with words that it prints."""


@pytest.mark.very_slow
def test_only_the_framework_is_installed_and_every_command_works(student):
    names = {path.name for path in student.site.iterdir()}
    assert "emulators" in names
    assert not names & {"exercises", "tests", "ex9data", "exercise_runner.py"}
    assert "PingPong" in student.run("python", "-m", "emulators", "--list")
    for row in COMMANDS.strip().splitlines():
        typed, printed = row.split(" -> ")
        assert printed in student.run(*typed.split(), at="exercises"), typed


@pytest.mark.very_slow
def test_a_class_is_graded_without_exercises_and_a_failed_case_names_a_command_that_works(student):
    course = student.folder.parent / "class"
    (course / "all" / "ada").mkdir(parents=True)
    shutil.copy(SOLUTIONS / "exercise9.py", course / "all" / "ada")
    typed = "grade --lecture 9 --submissions all --seeds 1"
    student.run("exercise-runner", *typed.split(), at=course)
    table = csv.DictReader((course / "grades.csv").read_text("utf-8-sig").splitlines())
    assert [(row["points"], row["failed"]) for row in table] == [("13", "0")]
    next(load_mutants(1)).write(student.folder / "wrong")
    typed = "grade --lecture 1 --exercises wrong --seeds 1"
    report = student.run("exercise-runner", *typed.split(), status=1)
    _, *typed = re.search(r"exercise-runner --replay .*(?= --gui)", report)[0].split()
    assert "Results" in student.run("exercise-runner", *typed, status=1)


@pytest.mark.very_slow
@pytest.mark.parametrize("checker", CHECKERS)
def test_a_type_checker_finds_the_given_code_from_a_folder_from_new(student, checker):
    python = shutil.which("python", path=student.bin)
    files = (student.folder / "exercises").glob("*.py")
    alone = [file.name for file in files if b"from lectures." not in file.read_bytes()]
    found = errors(checker, student.folder, [*alone, *find_changed_exercises()], python)
    assert [error for error in found if checker == "pyright" or "import" in error] == []


def test_the_package_has_no_answers_but_the_finished_bank(student):
    names = files_in(student.site / "emulators" / "execution" / "course" / "files")
    answers = re.compile(r"(solution|mutants|teaching|finished|make_clock)(?!.*\.pyc)")
    assert list(filter(answers.search, names)) == ["lectures/lecture13_bank/finished/exercise13.py"]


@pytest.mark.very_slow
def test_the_package_writes_the_same_handout_as_a_checkout(student, tmp_path):
    (tmp_path / "empty").mkdir()
    student.run("exercise-runner", "handout", tmp_path / "installed", at=tmp_path / "empty")
    hand_out(tmp_path / "checkout")
    installed, checkout = (files_in(tmp_path / name) for name in ("installed", "checkout"))
    assert {name for name, _ in installed.items() ^ checkout.items()} <= {".given.json"}


@pytest.mark.very_slow
def test_the_package_hands_out_an_outside_course(student, tmp_path):
    course = own_course(tmp_path / "course", hidden=True)
    student.run("exercise-runner", "handout", "../students", at=course)
    typed = "exercise_runner.py grade --lecture 42"
    report = student.run("python", *typed.split(), at=tmp_path / "students", status=1)
    assert "4 points is hidden" in report


@pytest.mark.very_slow
def test_pytest_grades_in_a_folder_from_new(student):
    pytest_ = ("python", "-m", "pytest", "--grading-seeds", 1)
    undone = student.run(*pytest_, "--lecture", 2, status=1)
    assert "Lecture 2: 0 of 8 points" in undone
    listed = student.run(*pytest_, "--collect-only", "-q", at="exercises")
    assert len({*re.findall(r"tests/lectures/test_lecture(\d+).py::", listed)}) == 21


@pytest.mark.very_slow
@pytest.mark.parametrize("folder", [".", "exercises"])
def test_pytest_accepts_the_name_that_it_prints_for_a_case(student, folder):
    collect = ("python", "-m", "pytest", "--collect-only", "-q")
    name = student.run(*collect, "--lecture=1", at=folder).splitlines()[0]
    assert student.run(*collect, name, at=folder).splitlines()[:2] == [name, ""]


def test_pytest_imports_the_exercises_of_another_project(student, tmp_path):
    (tmp_path / "exercises").mkdir()
    (tmp_path / "exercises" / "exercise1.py").write_text("ANSWER = 42\n")
    test = "from exercises.exercise1 import ANSWER\n\ndef test_it():\n    assert ANSWER == 42\n"
    (tmp_path / "test_answer.py").write_text(test)
    assert "1 passed" in student.run("python", "-m", "pytest", at=tmp_path)
