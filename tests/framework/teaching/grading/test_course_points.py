"""A course sets its points in course.toml, and is warned if it copies a suite instead."""

import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

from emulators.execution.course.catalog import current_course, using_course
from emulators.teaching.grading.cases.suites import load_cases, load_hand_marked_tasks
from emulators.teaching.handout.bonus_notice import update_bonus_notice
from emulators.ui.checklists.outline import build_outline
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
SKIP = '@pytest.mark.skip\n@case("Largest", points=1, task="1.2"'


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
        ('"task7" = 1', '"task7" is no task or case'),
        ('required = ["task 7"]', '"task 7" is no task or case'),
        ('required = "task 1"', "required must be a list"),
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


def grade_right(*options):
    return command("grade", "--course", ".", "--lecture", 42, "--exercises", "right", *options)


@pytest.mark.parametrize("task", ["task 7", "task 1.1", "task 1.proof"])
def test_a_task_without_cases_counts_in_the_maximum_and_fails_nothing(set_points, task):
    set_points(f'"{task}" = 2')
    status, out, _ = grade_right()
    assert status == 0
    assert "3 of 5 points (2 left to mark by hand)" in out
    assert f"{task} (2 points) is marked by hand" in out


def test_a_task_whose_cases_are_skipped_is_not_marked_by_hand(set_points, example):
    skipped = SUITE.replace('@case("Largest", points=1, task="1.2"', SKIP)
    example.suite.write_text(f"import pytest\n{skipped}", "utf-8")
    set_points('"task 1.2" = 4')
    with using_course(Path.cwd()):
        assert load_hand_marked_tasks(42) == {}


def test_the_start_window_says_which_task_is_marked_by_hand(set_points):
    set_points('"task 1.1" = 2\n"task 7" = 1')
    with using_course(Path.cwd()):
        lecture = current_course()[42]
        program = SimpleNamespace(source="", file=Path("right/exercise42.py"))
        tasks = build_outline(lecture, program).tasks
    assert [(task.label, task.hand_points) for task in tasks] == [("1", 2), ("2", 0), ("7", 1)]
    assert tasks[0].text.startswith("**Task 1.1 (2 points) is marked by hand.**")


@pytest.mark.parametrize("key", ["task 1", "extra"])
def test_a_bonus_can_be_required(set_points, key):
    set_points(f'required = ["{key}"]\n"task 1" = 8')
    with using_course(Path.cwd()):
        cases = load_cases(42)
    assert [(case.points, case.bonus) for case in cases] == [(4, False), (2, False), (2, False)]


@pytest.mark.slow
def test_a_required_bonus_fails_the_untouched_exercise(tmp_path):
    (tmp_path / "course.toml").write_text('[points.7]\nrequired = ["task 3"]\n', "utf-8")
    status, out, _ = command("grade", "--course", tmp_path, "--lecture", 7)
    assert (status, "bonus" in out) == (1, False)


@pytest.mark.parametrize("points", ['"task 3" = 8', '"task 1" = 2'])
def test_points_for_a_lecture_of_bonus_tasks_need_required(tmp_path, points):
    (tmp_path / "course.toml").write_text(f"[points.7]\n{points}\n", "utf-8")
    status, _, err = command("grade", "--course", tmp_path, "--lecture", 7)
    assert (status, 'required = ["task 3"]' in err) == (2, True)


@pytest.mark.very_slow
@pytest.mark.parametrize(("required", "bonus"), [("[]", 8), ('["task 3"]', 0)])
def test_required_says_what_the_points_of_bonus_tasks_are_in_a_handout(tmp_path, required, bonus):
    settings = f'[points.7]\n"task 3" = 8\nrequired = {required}\n'
    (tmp_path / "course.toml").write_text(settings, "utf-8")
    assert command("handout", tmp_path / "out", "--course", tmp_path, "--lectures", 7).status == 0
    with using_course(tmp_path / "out"):
        assert sum(case.points for case in load_cases(7) if case.bonus) == pytest.approx(bonus)


@pytest.mark.very_slow
def test_the_text_of_a_handout_names_the_remaining_bonus(tmp_path):
    (tmp_path / "course.toml").write_text('[points.7]\nrequired = ["task 3"]\n', "utf-8")
    assert command("handout", tmp_path / "out", "--course", tmp_path, "--lectures", 7).status == 0
    text = (tmp_path / "out/docs/lectures/07.md").read_text("utf-8")
    assert "## Tasks\n\n**Bonus points in this course, whatever this page says: none.**" in text


@pytest.mark.parametrize(
    ("points", "bonus"),
    [
        ('required = ["task 5"]', "task 6, task 7"),
        ('required = ["task 5.1"]', "part of task 5, task 6, task 7"),
        ('"task 5.proof" = 2\nrequired = []', "part of task 5, task 6, task 7"),
        ("", None),
    ],
)
def test_the_notice_on_bonus_points_replaces_an_earlier_one(tmp_path, points, bonus):
    (tmp_path / "course.toml").write_text(f"[points.4]\n{points}\n", "utf-8")
    notice = "\n**Bonus points in this course, whatever this page says: {}.**\n"
    with using_course(tmp_path):
        text = update_bonus_notice(4, f"## Tasks\n{notice.format('none')}\nRead.".encode())
    assert text.decode() == f"## Tasks\n{notice.format(bonus) if bonus else ''}\nRead."


def test_the_notice_on_bonus_points_counts_cases_that_a_handout_has_hidden(set_points, example):
    set_points('required = ["extra"]')
    example.suite.write_text(SUITE + 'HIDDEN_CASES = {"cases": 1, "bonus": 3}\n', "utf-8")
    with using_course(Path.cwd()):
        assert update_bonus_notice(42, b"## Tasks\n").endswith(b"says: hidden cases.**\n")


@pytest.mark.very_slow
def test_students_see_the_points_but_not_the_names_of_hidden_cases(set_points, tmp_path):
    set_points('"task 1" = 40\nsecret = 7\n"task 2" = 5\nrequired = ["extra"]')
    handout = tmp_path / "handout"
    assert command("handout", handout, "--course", ".", "--lectures", 42).status == 0
    assert "secret" not in (handout / "course.toml").read_text("utf-8")
    for program in (["exercise_runner.py", "grade"], ["-m", "pytest"]):
        line = [sys.executable, *program, "--lecture", "42", f"--exercises={Path.cwd() / 'right'}"]
        out = subprocess.check_output(line, cwd=handout, encoding="utf-8")
        assert "30 of 35 points (5 left to mark by hand)" in out
        assert "1 case with 7 points is hidden" in " ".join(out.split())


@pytest.mark.very_slow
def test_the_gradebook_says_what_to_read_in_a_program_that_passes(set_points):
    Path("class").mkdir()
    for name in ("right", "wrong"):
        Path(name).rename(f"class/{name}")
    out = command("grade", "--course", ".", "--lecture", 42, "--submissions", "class").out
    [line] = [line for line in out.splitlines() if "Read the loop." in line]
    assert "right" in line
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
