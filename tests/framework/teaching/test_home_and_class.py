"""A class gives a file the points that the student's own `grade` showed, or no final grade."""

import json
import random
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from emulators.api import scripts
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.teaching.classroom.batch.os_isolation import LIMITS_ONLY
from emulators.teaching.grading.grades import Status
from emulators.teaching.grading.mutants import load_mutants
from emulators.teaching.grading.reports.text_report import format_total
from tests.framework.command_line import command
from tests.framework.teaching.untidy_programs import (
    as_submitted,
    with_helper,
    with_prints,
    with_todos,
    write_files,
)

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def read_solution(lecture):
    return BUILTIN_COURSE.solution_path(lecture).read_text("utf-8")


def grade_in_class(lecture, folder, **options):
    [grade] = scripts.grade_class(lecture, submissions=folder.parent, seeds=1, **options).grades
    return grade


def read_stored_result():
    return json.loads(Path("grades.results/ida.json").read_bytes())


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("lecture", "untidy"), [(2, with_todos), (9, with_prints), (10, with_helper), (18, with_todos)]
)
def test_class_agrees_with_home_on_an_untidy_mutant(lecture, untidy, tmp_path):
    """test_spelling.py grades the solution of every lecture as a class does."""
    rng = random.Random(lecture)
    mutants = [mutant for mutant in load_mutants(lecture) if mutant.edited_file == "solution"]
    source = (rng.choice(mutants).write(tmp_path / "mutant") / f"exercise{lecture}.py").read_text()
    folder = write_files(tmp_path / "class/ida", untidy(lecture, source))
    at_home = scripts.grade(lecture, exercises=folder, seeds=1)
    grade = grade_in_class(lecture, folder)
    points = {name: verdict.points for name, verdict in at_home.cases.items()}
    if grade.total is None:  # Its note has the points of the cases, so only the look may differ.
        total = format_total(at_home.grading_report)
        assert total in grade.note or read_stored_result()["timed_out"]
    else:
        assert grade.by_case == points


@pytest.mark.parametrize("untidy", [with_todos, with_prints, with_helper])
@pytest.mark.parametrize("lecture", [pytest.param(1, marks=pytest.mark.very_slow), 13])
def test_untidy_solution_earns_all_points_in_both(lecture, untidy, tmp_path):
    folder = write_files(tmp_path / "class/ida", untidy(lecture, read_solution(lecture)))
    at_home = scripts.grade(lecture, exercises=folder, seeds=1)
    grade = grade_in_class(lecture, folder)
    assert (at_home.passed, grade.total) == (True, at_home.points)


# -- no final grade


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("lines", "options"),
    [
        ("while True: sum(range(10**6)); self.medium.wait_for_next_round()", {"cpu": 2}),
        ("import os; __import__(os.name)._exit(3)", {}),
        ("from exercises.exercise3 import Finished", {}),
        ("todo('record it'); import only_at_home", {}),
    ],
    ids=["CPU time", "crash", "other exercise", "todo and a missing module"],
)
def test_points_that_may_be_higher_at_home_need_a_look(lines, options, tmp_path):
    [(name, program)] = as_submitted(13, read_solution(13)).items()
    line = "self.records[message.snapshot].open.discard(message.source)"
    files = {name: program.replace(line, f"{line}\n        {lines}")}
    grade = grade_in_class(13, write_files(tmp_path / "class/ida", files), **options)
    assert (grade.status, grade.total) == (Status.NEEDS_A_LOOK, None)


@pytest.mark.very_slow
def test_name_that_a_provided_module_has_only_at_home_needs_a_look(tmp_path):
    [(name, program)] = as_submitted(13, read_solution(13)).items()
    files = {name: f"{program}from exercises.server import my_addition\n"}
    assert grade_in_class(13, write_files(tmp_path / "class/ida", files)).total is None


@pytest.mark.very_slow
def test_modules_that_the_course_hands_out_can_be_read(tmp_path):
    template = BUILTIN_COURSE.template_path(13).read_text("utf-8")
    modules = {"exercise13.py": f"{template}import tools\n", "tools.py": "import exercises.more"}
    write_files(tmp_path / "course/exercises", {**modules, "more.py": ""})
    write_files(tmp_path / "course", {"course.toml": "lectures = [13]"})
    [(name, program)] = as_submitted(13, read_solution(13)).items()
    folder = write_files(tmp_path / "class/ida", {name: f"{program}import exercises.tools\n"})
    assert grade_in_class(13, folder, course=tmp_path / "course").total == 12


@pytest.mark.very_slow
@pytest.mark.parametrize("is_weak", [False, True], ids=["strongest", "weak"])
@pytest.mark.parametrize(
    ("name", "program"),
    [
        ("solved/exercise1.py", "from exercises.solved.exercise1 import *"),
        ("mine.py", "from exercises.mine import *"),
        ("exercise1.py.old", "exec(open({path!r}).read())"),
    ],
)
def test_solution_beside_the_templates_cannot_be_read(
    name, program, is_weak, tmp_path, monkeypatch
):
    if is_weak:
        function = "emulators.teaching.classroom.batch.isolated_process.find_strongest_isolation"
        monkeypatch.setattr(function, lambda: LIMITS_ONLY)
    path = tmp_path / "course/exercises" / name
    write_files(path.parent, {path.name: as_submitted(1, read_solution(1))["exercise1.py"]})
    write_files(tmp_path / "course", {"course.toml": "lectures = [1]"})
    program = program.format(path=str(path)) + "\nclass Gossip(Gossip): author = 'me'"
    folder = write_files(tmp_path / "class/ida", {"exercise1.py": program})
    grade = grade_in_class(1, folder, course=tmp_path / "course")
    assert grade.total is None
    assert {verdict["points"] for verdict in read_stored_result()["verdicts"]} == {0}


# -- edits in a handout

NODES = "lectures/lecture13_bank/nodes.py"


@pytest.fixture(scope="module")
def clean_handout(tmp_path_factory):
    folder = tmp_path_factory.mktemp("handout") / "students"
    assert command("handout", folder, "--lectures", 13).status == 0
    return folder


@pytest.fixture
def handout(clean_handout, tmp_path):
    folder = shutil.copytree(clean_handout, tmp_path / "students")
    write_files(folder / "exercises", as_submitted(13, read_solution(13)))
    return folder


def append(file, text):
    file.write_text(file.read_text("utf-8") + text, "utf-8")


def run_python(folder, *arguments):
    return subprocess.run([sys.executable, *arguments], cwd=folder, capture_output=True, text=True)


GRADE = ("exercise_runner.py", "grade", "--lecture=13", "--seeds=1")
PYTEST = ("-m", "pytest", "--lecture=13", "--grading-seeds=1")
RUN_GRADE_RUN = """
from emulators.api.scripts import grade, run
assert run(lecture=13, algorithm="Bank", type="async", seed=1).passed
result = grade(13, seeds=1)
print(*result.report)
assert run(lecture=13, algorithm="Bank", type="async", seed=1).passed
raise SystemExit(result.status)
"""
SCRIPT = ("-c", RUN_GRADE_RUN)


@pytest.mark.very_slow
@pytest.mark.parametrize("arguments", [GRADE, PYTEST, SCRIPT], ids=["grade", "pytest", "script"])
def test_pass_that_depends_on_an_edited_lecture_does_not_count(handout, arguments):
    append(handout / NODES, "\nNode.my_record = Node.record\n")
    program = read_solution(13).replace("self.record(snapshot)", "self.my_record(snapshot)")
    write_files(handout / "exercises", as_submitted(13, program))
    done = run_python(handout, *arguments)
    assert (done.returncode, NODES in done.stdout, done.stderr) == (1, True, "")
    assert "my_record" in (handout / NODES).read_text("utf-8")


@pytest.mark.very_slow
def test_replay_of_a_graded_run_ignores_the_edit_too(handout):
    append(handout / NODES, "\nNode.my_record = Node.record\n")
    program = read_solution(13).replace("self.record(snapshot)", "self.my_record(snapshot)")
    write_files(handout / "exercises", as_submitted(13, program))
    first_case = json.loads(run_python(handout, *GRADE, "--json").stdout)["cases"][0]
    replay = ("exercise_runner.py", "--replay", first_case["evidence"]["recording"], "--json")
    result = json.loads(run_python(handout, *replay).stdout)
    assert (result["ended"], result["departure"]) == ("failed", "")


@pytest.mark.very_slow
@pytest.mark.parametrize("name", [NODES, "lectures/lecture13_bank/__init__.py"])
def test_broken_lecture_costs_no_points(handout, name):
    append(handout / name, "def broken(:\n")
    done = run_python(handout, *GRADE, "--json")
    assert (done.returncode, json.loads(done.stdout)["points"]) == (0, 12)


@pytest.mark.very_slow
def test_other_line_endings_are_no_edit(handout):
    (handout / NODES).write_bytes((handout / NODES).read_bytes().replace(b"\n", b"\r\n"))
    assert NODES not in run_python(handout, *GRADE).stdout


def test_autograder_in_an_edited_handout_gives_no_points(handout):
    append(handout / NODES, "\nNode.my_record = Node.record\n")
    done = run_python(handout, *GRADE, "--classroom=result.json")
    assert (done.returncode, NODES in done.stderr) == (2, True)


def test_edited_framework_gets_no_points(handout):
    append(handout / "emulators/Device.py", "\nDevice.my_addition = lambda self: None\n")
    done = run_python(handout, *GRADE)
    assert (done.returncode, done.stdout, "emulators/Device.py" in done.stderr) == (2, "", True)
