"""A course sets its points in course.toml, and is warned if it copies a suite instead."""

import subprocess
import sys
from pathlib import Path

import pytest

from emulators.course.catalog import using_course
from emulators.grading.cases.suites import load_cases
from tests.framework.command_line import ROOT, command, refusal

SUITE = '''
from emulators.api.suites import case

@case("Largest", points=2, task="1")
def test_small(submission):
    """It holds."""
    submission.runs(devices=(2,), seeds=1).satisfy("largest_known")

@case("Largest", points=1, task="1.2", hidden=True)
def test_secret(submission):
    """It holds."""
    submission.runs(devices=(3,), seeds=1).satisfy("largest_known")

@case("Largest", points=1, task="1", bonus=True, review="Read the loop.")
def test_extra(submission):
    """It holds."""
    submission.runs(devices=(4,), seeds=1).satisfy("largest_known")
'''


@pytest.fixture
def set_points(example, monkeypatch):
    example.suite.write_text(SUITE, "utf-8")
    monkeypatch.chdir(example.folder)
    return lambda text: Path("course.toml").write_text(f"[points.42]\n{text}\n", "utf-8")


@pytest.mark.parametrize(
    ("text", "points"),
    [
        ("small = 0.5\nextra = 0", [0.5, 1, 0]),
        ('"task 1" = 10', [6.67, 3.33, 1]),
        ('small = 1\n"task 1" = 30', [1, 10, 1]),
        ('"task 1.2" = 4\n"task 1" = 30', [20, 4, 1]),
    ],
)
def test_tasks_and_cases_get_the_points_of_the_course(set_points, text, points):
    set_points(text)
    with using_course(Path.cwd()):
        assert [case.points for case in load_cases(42)] == points


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("smal = 1", 'did you mean "small"?'),
        ('"task 7" = 1', '"task 7" is no task or case'),
        ("total = 20", 'the suite has "task 1" = 3, "small" = 2'),
        ("small = -1", "must be a number from 0"),
        ("small = nan", "must be a number from 0"),
        ("small = true", "must be a number from 0"),
        ("[points.77]", "must name a lecture"),
    ],
)
def test_a_mistake_in_the_points_is_refused(set_points, text, message):
    set_points(text)
    assert message in refusal("grade", "--course", ".", "--lecture", 42)


@pytest.mark.slow
def test_students_see_the_points_but_not_the_names_of_hidden_cases(set_points, tmp_path):
    set_points('"task 1" = 30\nsecret = 7')
    handout = tmp_path / "handout"
    assert command("handout", handout, "--course", ".", "--lectures", 42).status == 0
    assert "secret" not in (handout / "course.toml").read_text("utf-8")
    for program in (["exercise_runner.py", "grade"], ["-m", "pytest"]):
        line = [sys.executable, *program, "--lecture", "42", f"--exercises={Path.cwd() / 'right'}"]
        out = subprocess.check_output(line, cwd=handout, encoding="utf-8")
        assert "20 of 20 points" in out
        assert "1 case with 7 points is hidden" in out


@pytest.mark.slow
def test_the_gradebook_says_what_to_read_in_a_program_that_passes(set_points):
    Path("class").mkdir()
    for name in ("right", "wrong"):
        Path(name).rename(f"class/{name}")
    out = command("grade", "--course", ".", "--lecture", 42, "--submissions", "class").out
    assert "Code to read (1): right\n  Read the loop." in out
    assert Path("grades.csv").read_text("utf-8").count("Read the loop.") == 1


@pytest.fixture
def load_copy(tmp_path, capsys):
    def load(edit):
        name = "tests/lectures/test_lecture1.py"
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(edit((ROOT / name).read_text("utf-8")), "utf-8")
        (tmp_path / "course.toml").touch()
        with using_course(tmp_path):
            load_cases(1, warns=True)
        return capsys.readouterr().err

    return load


def test_a_copied_suite_that_differs_gets_a_warning_until_it_is_confirmed(load_copy):
    warning = load_copy(lambda text: text.replace("points=2", "points=3"))
    assert "hides a file of the built-in suite" in warning
    comment = warning[warning.rindex("#") :]
    assert load_copy(lambda text: text.replace("points=2", "points=3") + comment) == ""


def test_a_copy_that_only_adds_to_the_built_in_suite_gets_no_warning(load_copy):
    assert load_copy(lambda text: f"{text}\nMORE = 1\n") == ""
