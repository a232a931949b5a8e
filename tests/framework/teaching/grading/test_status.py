"""When `grade` and pytest fail, and that every report says the same."""

import json
import shutil
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from emulators.api import scripts
from emulators.support.base.errors import UsageError
from tests.exercises.pasted_solutions import pasted
from tests.framework.command_line import ROOT, command, process, refusal

SOLUTION = pasted("exercise1")
PROGRAMS = {
    "template": (ROOT / "exercises/exercise1.py").read_text("utf-8"),
    "solution": SOLUTION,
    "wrong bonus": f"{SOLUTION}\nclass ImprovedRingGossip(RingGossip):\n    def run(self): 1 / 0\n",
}


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(source, lecture=1):
    folder = Path("work").absolute()
    folder.mkdir()
    (folder / f"exercise{lecture}.py").write_text(source, "utf-8")
    return folder


def run_pytest(*arguments):
    options = ("-p", "no:cacheprovider", "--grading-seeds=1", f"--grading-out={Path.cwd()}")
    environment = {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    return process("-m", "pytest", *options, *arguments, environment=environment)


def has_junit_failure(file):
    suite = ET.parse(file).find("testsuite")
    return suite.get("failures") != "0" or suite.get("errors") != "0"


# -- grade


@pytest.mark.parametrize(
    ("program", "options", "tone"),
    [
        ("template", {}, "bad"),
        ("template", {"require_all": False}, "open"),
        ("template", {"algorithm": "ImprovedRingGossip"}, "bad"),
        ("template", {"algorithm": "ImprovedRingGossip", "require_all": False}, "open"),
        pytest.param("solution", {}, "good", marks=pytest.mark.slow),
        pytest.param("wrong bonus", {}, "good", marks=pytest.mark.slow),
        pytest.param(
            "wrong bonus", {"algorithm": "ImprovedRingGossip"}, "bad", marks=pytest.mark.slow
        ),
        pytest.param(
            "solution", {"algorithm": "ImprovedRingGossip"}, "good", marks=pytest.mark.slow
        ),
    ],
)
def test_reports_agree_with_the_status(program, options, tone):
    result = scripts.grade(1, exercises=write(PROGRAMS[program]), seeds=1, jobs=1, **options)
    result.save("junit.xml", "junit")
    result.save("classroom.json", "classroom")
    is_failure = tone == "bad"
    assert (result.tone, result.as_dict()["tone"], result.status) == (tone, tone, is_failure)
    assert has_junit_failure("junit.xml") == is_failure
    classroom_status = json.loads(Path("classroom.json").read_bytes())["status"]
    assert classroom_status == ("fail" if is_failure else "pass")


@pytest.mark.parametrize(("options", "status"), [((), 1), (("--no-require-all",), 0)])
def test_grade_fails_an_unfinished_task_by_default(options, status):
    folder = write(PROGRAMS["template"])
    assert command("grade", "--lecture", 1, "--exercises", folder, *options).status == status


ONLY_BONUS = [
    (4, (ROOT / "exercises/exercise4.py").read_text("utf-8"), 1),
    (7, (ROOT / "exercises/exercise7.py").read_text("utf-8"), 1),
    (7, "def (", 1),
    pytest.param(
        7, pasted("exercise7") + "Bully.start_election = lambda self: 0", 1, marks=pytest.mark.slow
    ),
    pytest.param(7, pasted("exercise7"), 0, marks=pytest.mark.slow),
]
only_bonus = pytest.mark.parametrize(
    ("lecture", "source", "status"), ONLY_BONUS, ids=["4", "7", "broken", "wrong", "solved"]
)


@only_bonus
def test_bonus_decides_grade_in_a_lecture_without_required_cases(lecture, source, status):
    options = ("--lecture", lecture, "--exercises", write(source, lecture), "--seeds", 1)
    assert command("grade", *options).status == status


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ("--require-all", "that is the default"),
        ("--lecture 2", "got 1 and 2"),
        ("--exercises a --exercises b", "takes one value"),
        ("--junit a.xml --junit b.xml", "takes one value"),
        ("--json a.json --json b.json", "is given twice"),
        ("--course a --course b", "got a and b"),
        ("--algorithm Gossip=A --algorithm Gossip=B --quiet", "both A and B"),
        ("--no-require-all --submissions a", "--no-require-all"),
    ],
)
def test_grade_drops_no_option(options, words):
    assert words in refusal("grade", "--lecture", 1, *options.split())


def test_script_has_no_keyword_for_a_negated_flag():
    with pytest.raises(UsageError, match="has no option"):
        scripts.grade(1, no_require_all=True)


# -- an autograder


def grade_for_platform(*options):
    """Grade in a process that starts in the current folder. Return the score, or the error."""
    line = ("grade", "--seeds=1", "--gradescope=results.json", *options)
    runner = (sys.executable, ROOT / "exercise_runner.py")
    done = subprocess.run([*runner, *line], capture_output=True, encoding="utf-8")
    results = Path("results.json")
    return json.loads(results.read_bytes())["score"] if results.exists() else done.stderr


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("options", "score"),
    [("--file=work/exercise1.py", 13), ("", 13), ("--course=.", 112)],
)
def test_autograder_ignores_the_current_folder_unless_it_is_named(options, score):
    shutil.copytree(write(SOLUTION), "exercises")
    Path("course.toml").write_text('template = "ours"\n[points.1]\nfifty_devices = 100', "utf-8")
    assert grade_for_platform("--lecture=1", "--template=ours", *options.split()) == score


@pytest.mark.slow
def test_autograder_refuses_a_lecture_of_the_current_folder():
    command("new", "--lecture", 42, "Largest", "--course", Path.cwd())
    assert "name your course with --course" in grade_for_platform("--lecture=42")


# -- pytest


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("options", "status"),
    [
        ("-k test_fifty_devices", 0),
        ("-k test_fifty_devices --require-all", 1),
        ("-k test_fifty_devices --exercises=exercises", 1),
        ("--lecture 1", 1),
        ("--lecture 1 --no-require-all", 0),
        ("tests/lectures/test_lecture1.py", 1),
    ],
)
def test_pytest_in_the_project_fails_unfinished_work_that_is_named(options, status):
    assert run_pytest(*options.split()).returncode == status


@pytest.mark.very_slow
def test_pytest_reports_a_failing_bonus_and_passes():
    junit = Path("junit.xml").absolute()
    folder = write(PROGRAMS["wrong bonus"])
    done = run_pytest("--lecture=1", f"--exercises={folder}", f"--junitxml={junit}")
    assert (done.returncode, has_junit_failure(junit)) == (0, False)
    assert "ZeroDivisionError" in done.stdout


@pytest.mark.very_slow
@only_bonus
def test_bonus_decides_pytest_in_a_lecture_without_required_cases(lecture, source, status):
    folder = write(source, lecture)
    assert run_pytest(f"--lecture={lecture}", f"--exercises={folder}").returncode == status


@pytest.mark.very_slow
@pytest.mark.parametrize("choice", ["--algorithm=ImprovedRingGossip", "-kImprovedRingGossip"])
def test_bonus_decides_pytest_if_it_is_named(choice):
    folder = write(PROGRAMS["wrong bonus"])
    assert run_pytest("--lecture=1", f"--exercises={folder}", choice).returncode == 1


@pytest.mark.very_slow
def test_pytest_grades_every_named_lecture():
    done = run_pytest("--lecture=1", "--lecture=7")
    lines = [line[:10] for line in done.stdout.splitlines() if line.startswith("Lecture ")]
    assert (done.returncode, lines) == (1, ["Lecture 1:", "Lecture 7:"])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "words"),
    [
        ("--lecture 7 --lecture 77", "there is no suite for lecture 77"),
        ("--lecture 1 tests/lectures/test_lecture7.py", "test_lecture1.py is not among"),
        ("--lecture 1 --exercises=nowhere", "there is no folder nowhere"),
        ("--lecture 1 --exercises=docs", "there is no file"),
        ("--exercises=exercises --exercises=tests/solutions", "takes one value"),
    ],
)
def test_pytest_refuses_what_it_would_not_grade(options, words):
    done = run_pytest(*options.split())
    assert (done.returncode, words in done.stderr, "points" in done.stdout) == (4, True, False)
