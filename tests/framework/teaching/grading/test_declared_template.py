"""The key `template` in course.toml decides by which tasks a file is graded, wherever that is."""

import csv
import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from emulators.execution.course.catalog import using_course
from emulators.execution.course.templates.choice import choose_template, describe_other_template
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import SOLUTIONS
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.single_case import grade_case
from emulators.ui.checklists.checklist import Checklist
from tests.framework.command_line import ROOT, command, refusal

ORIGINAL_FILE = Path(__file__).parent / "originals" / "exercise7.py"
OUR_FILE = SOLUTIONS / "exercise7.py"
WARNING = "looks like the original course's template"
GRADE = ("grade", "--lecture", "7", "--seeds", "1")


@pytest.fixture(autouse=True)
def work_in_a_scratch_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def declare(template, folder="course"):
    Path(folder).mkdir(exist_ok=True)
    Path(folder, "course.toml").write_text(f'template = "{template}"' if template else "", "utf-8")
    return folder


def hand_in(file, folder):
    Path(folder).mkdir(parents=True, exist_ok=True)
    return Path(shutil.copy(file, folder))


def read_row():
    (row,) = csv.DictReader(Path("grades.csv").read_text("utf-8-sig").splitlines())
    return row


def python(*arguments, folder):
    line = [sys.executable, *map(str, arguments)]
    return subprocess.run(line, cwd=folder, capture_output=True, encoding="utf-8").stdout


@pytest.mark.parametrize(
    ("option", "key", "file", "template", "is_warned"),
    [
        ("", "", ORIGINAL_FILE, "original", False),
        ("ours", "", ORIGINAL_FILE, "ours", False),
        ("", "ours", ORIGINAL_FILE, "ours", True),
        ("", "ours", OUR_FILE, "ours", False),
        ("", "original", OUR_FILE, "original", True),
        ("", "original", ORIGINAL_FILE, "original", False),
        ("original", "ours", ORIGINAL_FILE, "original", False),
    ],
)
def test_option_comes_before_key_and_key_before_file(option, key, file, template, is_warned):
    with using_course(declare(key)):
        assert choose_template(7, file, option) == template
        assert bool(describe_other_template(7, file, option)) is is_warned


def test_key_leaves_a_lecture_with_one_template_alone():
    file = SOLUTIONS / "exercise13.py"
    with using_course(declare("original")):
        assert (choose_template(13, file), describe_other_template(13, file)) == ("ours", None)


def test_warning_spares_an_original_template_that_the_course_hands_out():
    hand_in(ORIGINAL_FILE, "course/exercises")
    with using_course(declare("original")):
        assert describe_other_template(7, ORIGINAL_FILE) is None


@pytest.mark.slow
def test_warning_spares_a_file_with_a_syntax_error():
    Path("exercise7.py").write_bytes(ORIGINAL_FILE.read_bytes() + b"def (")
    out = command(*GRADE, "--file", "exercise7.py", "--course", declare("original")).out
    assert "invalid syntax" in out
    assert "look like" not in out


@pytest.mark.slow
def test_warning_spares_the_solution_when_a_handout_tests_a_suite():
    with using_course(declare("original")):
        verdict = grade_case(load_cases(7)[0], Submission(7, OUR_FILE, seeds=1, evidence=False))
    assert not verdict.notes


@pytest.mark.slow
def test_checklist_shows_the_warning():
    with using_course(declare("ours")):
        checklist = Checklist(Submission(7, ORIGINAL_FILE, seeds=1))
        case = next(iter(checklist.cases.values()))
        results = checklist.check([case], lambda *update: None, Path("recordings"))
    assert WARNING in results[case.name].hint


@pytest.mark.very_slow
def test_handout_carries_the_key_to_grade_and_pytest():
    command("handout", "handout", "--course", declare("ours"), "--lectures", 7)
    hand_in(ORIGINAL_FILE, "handout/exercises")
    report = json.loads(python("exercise_runner.py", *GRADE, "--json", folder="handout"))
    assert report["template"] == "ours"
    assert WARNING in python("-m", "pytest", "--lecture=7", "--grading-seeds=1", folder="handout")


@pytest.mark.very_slow
@pytest.mark.parametrize("program", ["--exercises=.", "--file=exercises/exercise7.py"])
def test_autograder_ignores_the_key_of_a_submission(program):
    hand_in(OUR_FILE, "student")
    hand_in(OUR_FILE, "student/exercises")
    runner = ROOT / "exercise_runner.py"
    python(runner, *GRADE, program, "--gradescope=out.json", folder=declare("original", "student"))
    assert "this course's template" in Path("student/out.json").read_text("utf-8")


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("file", "text"),
    [("course.toml", "title = ["), ("lectures/lecture7.py", "open('imported', 'w')")],
)
def test_autograder_reports_without_the_course_of_a_submission(file, text):
    hand_in(OUR_FILE, "student")
    Path("student/lectures").mkdir()
    Path("student", file).write_text(text, "utf-8")
    reports = ("--gradescope=out.json", "--html=out.html")
    python(ROOT / "exercise_runner.py", *GRADE, "--exercises=.", *reports, folder="student")
    assert json.loads(Path("student/out.json").read_text("utf-8"))["score"] > 0
    assert not Path("student/imported").exists()


@pytest.mark.very_slow
def test_autograder_of_a_handout_keeps_its_key_wherever_the_file_is():
    command("handout", "handout", "--course", declare("ours"), "--lectures", 7)
    hand_in(ORIGINAL_FILE, "student/src")
    options = ("--file=src/exercise7.py", "--gradescope=out.json")
    python("../handout/exercise_runner.py", *GRADE, *options, folder=declare("original", "student"))
    assert "this course's template" in Path("student/out.json").read_text("utf-8")


@pytest.mark.very_slow
def test_class_names_the_key_and_is_graded_again_once_it_is_set():
    hand_in(ORIGINAL_FILE, "class/anna")
    declare("original", "class/anna")
    before = command(*GRADE, "--submissions", "class", "--course", declare("")).out
    assert read_row()["status"] == "needs a look"
    assert 'template = "ours"' in before

    command(*GRADE, "--submissions", "class", "--course", declare("ours"))
    assert read_row()["status"] == "graded"
    assert WARNING in Path("grades.csv").read_text("utf-8")


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("key", "options", "row"),
    [
        ("", (), ("needs a look", "")),
        ("original", (), ("graded", "5")),
        ("", ("--template", "original"), ("graded", "5")),
    ],
)
def test_class_grades_by_the_original_tasks_only_if_told_to(key, options, row):
    hand_in(ORIGINAL_FILE, "class/anna")
    command(*GRADE, "--submissions", "class", "--course", declare(key), *options)
    anna = read_row()
    assert (anna["status"], anna["total"]) == row


@pytest.mark.very_slow
def test_autograder_writes_no_score_for_an_original_file_until_the_key_is_set():
    hand_in(ORIGINAL_FILE, "student")
    autograde = (*GRADE, "--exercises", "student", "--gradescope", "out.json")
    assert 'template = "original"' in refusal(*autograde)
    assert not Path("out.json").exists()

    command(*autograde, "--course", declare("original"))
    assert json.loads(Path("out.json").read_text("utf-8"))["score"] == 5


@pytest.mark.very_slow
def test_class_blames_no_key_if_its_history_is_lost(snapshot):
    hand_in(OUR_FILE, "class/anna")
    grade_class = (*GRADE, "--submissions", "class", "--course", declare("ours"))
    command(*grade_class)
    Path("grades.results/.history").unlink()
    Path("class/anna/exercise7.py").write_bytes((ROOT / "exercises/exercise7.py").read_bytes())
    out = command(*grade_class).out
    _, _, change = Path("grades.results/changes.txt").read_text("utf-8").strip().partition("anna: ")
    assert (change in out, "course.toml" in out) == (True, False)
    assert change == snapshot
