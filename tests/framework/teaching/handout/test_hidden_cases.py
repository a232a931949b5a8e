"""Hidden cases: they count for the instructor, and students learn only how many there are."""

import json

import pytest

from emulators.execution.course.catalog import using_course
from emulators.teaching.grading.cases.hidden_summary import HiddenCases
from emulators.teaching.handout.student_files import collect_student_files
from tests.framework.command_line import command, refusal
from tests.framework.teaching.handout.courses import (
    SUITE,
    append,
    files_in,
    hand_out,
    own_course,
    typed_in,
)

GRADE = ("grade", "--lecture", 42, "--seeds", 1)
ONE_HIDDEN = str(HiddenCases(cases=1, points=4))


WITH_HELPERS = """
from tests.lectures.lecture42.runs import SEEDS
from tests.lectures.lecture42.secret import SEEDS as HIDDEN_SEEDS

@case("Largest")
def test_visible(submission):
    "It runs."
    submission.runs(seeds=SEEDS).satisfy("none")

@case("Largest", hidden=True)
def test_invisible(submission):
    "It runs again."
    submission.runs(seeds=HIDDEN_SEEDS).satisfy("none")
"""


@pytest.fixture
def course(tmp_path):
    return own_course(tmp_path / "course", hidden=True)


@pytest.fixture
def refuse_handout(course, tmp_path, monkeypatch):
    """Return a function that asks for a handout of `course`, and returns the refusal."""
    monkeypatch.chdir(tmp_path)
    return lambda *options: refusal("handout", "out", "--course", "course", *options)


def solved(course):
    return ("--exercises", course / "tests/solutions")


def test_the_instructor_counts_them(course, tmp_path, snapshot):
    report = tmp_path / "report.json"
    printed = command(*GRADE, "--course", course, *solved(course), "--json", report).out
    result = json.loads(report.read_bytes())
    assert (result["points"], result["most"]) == (7, 7)
    [line] = [line for line in printed.splitlines() if "A secret sentence." in line]
    assert "4/4" in line
    assert line == snapshot


@pytest.mark.very_slow
def test_a_handout_has_nothing_that_only_they_use(course, tmp_path):
    hand_out(tmp_path / "out", "--course", course, "--lectures", 42)
    files = files_in(tmp_path / "out")
    assert "lectures/secret_sizes.py" not in files
    suite = files[SUITE].decode()
    assert "secret" not in suite.lower()
    assert "import statistics" not in suite
    assert "def few_messages" in suite


@pytest.mark.slow
def test_a_helper_package_goes_out_without_the_modules_that_only_they_import(course):
    package = "tests/lectures/lecture42"
    for module in ("__init__", "runs", "secret"):
        append(course / package / f"{module}.py", "SEEDS = 1\n")
    append(course / SUITE, WITH_HELPERS)
    with using_course(course):
        files, warnings = collect_student_files([42])
    helpers = {name for name in files if name.startswith("tests/lectures/lecture")}
    assert helpers == {f"{package}/__init__.py", f"{package}/runs.py"}
    assert not any(package in warning for warning in warnings)


@pytest.mark.slow
def test_a_module_that_goes_out_for_other_code_is_refused(course, tmp_path):
    append(course / "exercises/exercise44.py", "import lectures.secret_sizes\n")
    assert "SECRET_SIZES" in refusal("handout", tmp_path / "out", "--course", course)
    assert not (tmp_path / "out").exists()


def share_sizes(course, imports, hidden_value, lecture=42):
    """Let a visible case of lecture 42 and a hidden case of some lecture use one module."""
    append(course / "tests/lectures/sizes.py", "BASE = 3\nUSUAL = (BASE,)\nEXAM = (7,)\n")
    append(course / "tests/lectures/exam.py", "from tests.lectures.sizes import EXAM as BIG\n")
    visible = '@case("Largest")\ndef test_usual(submission):\n    "Usual."\n    print(USUAL)\n'
    append(course / SUITE, f"from tests.lectures.sizes import USUAL\n{visible}")
    hidden = f'def test_exam(submission):\n    "Exam."\n    print({hidden_value})\n'
    suite = course / f"tests/lectures/test_lecture{lecture}.py"
    append(suite, f'{imports}\n@case("Largest", hidden=True)\n{hidden}')


@pytest.mark.slow
@pytest.mark.parametrize(
    ("imports", "value", "lecture"),
    [
        ("from tests.lectures.sizes import EXAM", "EXAM", 42),
        ("from tests.lectures import sizes", "sizes.EXAM", 42),
        ("from tests.lectures.exam import BIG", "BIG", 42),
        ("from tests.lectures.sizes import EXAM", "EXAM", 43),
    ],
)
def test_a_secret_in_a_shared_module_is_refused(imports, value, lecture, course, tmp_path):
    share_sizes(course, imports, value, lecture)
    told = refusal("handout", tmp_path / "out", "--course", course, "--lectures", 42)
    assert ("tests/lectures/sizes.py" in told, "EXAM" in told) == (True, True)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("module", "name"), [("tests.lectures.sizes", "BASE"), ("tests.lectures.sizes", "USUAL")]
)
def test_a_hidden_case_may_import_what_students_need_too(module, name, course):
    share_sizes(course, f"from {module} import {name}", name)
    with using_course(course):
        assert "tests/lectures/sizes.py" in collect_student_files([42]).contents


@pytest.mark.slow
def test_a_hidden_case_in_a_comment_is_refused(tmp_path, snapshot):
    course = own_course(tmp_path / "course")
    append(course / SUITE, '# @case("Largest",\n#   hidden=True)\n')
    assert refusal("handout", tmp_path / "out", "--course", course) == snapshot


@pytest.mark.very_slow
def test_a_student_is_told_how_many_there_are(course, tmp_path, snapshot):
    hand_out(tmp_path / "out", "--course", course)
    printed = typed_in(tmp_path / "out", "exercise_runner.py", *GRADE, *solved(course))
    assert ONE_HIDDEN in printed
    assert printed.splitlines()[-2:] == snapshot
    printed = typed_in(tmp_path / "out", "-m", "pytest", "tests/lectures", status=1)
    assert ONE_HIDDEN in printed


@pytest.mark.very_slow
def test_a_handout_without_them_refuses_to_grade_a_class(course, tmp_path):
    hand_out(tmp_path / "out", "--course", course, "--lectures", 42)
    append(tmp_path / "class/ada/exercise42.py", "")
    files = ("--submissions", tmp_path / "class", "--gradebook", tmp_path / "grades.csv")
    assert ONE_HIDDEN in refusal(*GRADE, "--course", tmp_path / "out", *files)
    assert not (tmp_path / "grades.csv").exists()


@pytest.mark.very_slow
def test_a_suite_may_have_hidden_cases_only(course, tmp_path, snapshot):
    suite = course / "tests/lectures/test_lecture43.py"
    suite.write_text(suite.read_text("utf-8").replace('"Greeter"', '"Greeter", hidden=True'))
    hand_out(tmp_path / "out", "--course", course)
    printed = typed_in(tmp_path / "out", "exercise_runner.py", "grade", "--lecture", 43, status=2)
    assert str(HiddenCases(cases=1, points=1)) in printed
    assert printed.strip() == snapshot


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "body"),
    [(", needs=[test_secret]", "pass"), ("", "test_secret(submission)")],
    ids=["needs", "calls"],
)
def test_a_visible_case_cannot_rest_on_one(options, body, course, refuse_handout, snapshot):
    case = f'\n@case("Largest"{options})\ndef test_more(submission):\n    "More."\n    {body}\n'
    append(course / SUITE, case)
    line = refuse_handout()
    assert "test_secret" in line
    assert line == snapshot


@pytest.mark.slow
def test_one_that_cannot_be_cut_out_is_refused(course, refuse_handout, snapshot):
    made = """
for name in ("test_open", "test_closed"):
    def judge(submission):
        "Made in a loop."
    judge.__name__ = name
    globals()[name] = case("Largest", hidden=name == "test_closed")(judge)
"""
    append(course / SUITE, made)
    assert refuse_handout().replace(str(course / SUITE), SUITE) == snapshot


@pytest.mark.very_slow
def test_platforms_count_them_and_tell_students_nothing_early(course, tmp_path, snapshot):
    hand_out(tmp_path / "grader", "--course", course, "--with-hidden-cases")
    files = {form: tmp_path / form for form in ("gradescope", "classroom", "classroom50")}
    options = [word for form, file in files.items() for word in (f"--{form}", file)]
    typed_in(tmp_path / "grader", "exercise_runner.py", *GRADE, *solved(course), *options)
    result = json.loads(files.pop("gradescope").read_text("utf-8"))
    assert result["score"] == 7
    assert ONE_HIDDEN in result["output"]
    assert "7" not in result["output"]
    assert result["output"] == snapshot
    later = [test["name"] for test in result["tests"] if test["visibility"] == "after_published"]
    assert later == ["A secret sentence."]
    tests = json.loads(files["classroom"].read_bytes())["tests"]
    [masked] = {test["name"] for test in tests} - {test["name"] for test in result["tests"]}
    assert masked == snapshot(name="masked case")
    for file in files.values():
        assert masked in file.read_text("utf-8")
        assert "secret" not in file.read_text("utf-8")


@pytest.mark.very_slow
def test_they_are_not_written_over_a_copy_for_students(course, tmp_path, refuse_handout, snapshot):
    hand_out(tmp_path / "out", "--course", course)
    (tmp_path / "out/README.md").unlink()
    assert refuse_handout("--with-hidden-cases") == snapshot


@pytest.mark.very_slow
def test_a_rerun_does_not_take_them_from_a_grader(course, tmp_path, refuse_handout, snapshot):
    hand_out(tmp_path / "out", "--course", course, "--with-hidden-cases")
    assert refuse_handout() == snapshot


@pytest.mark.very_slow
def test_a_handout_grades_a_repository_for_a_platform_by_its_own_suite(course, tmp_path):
    hand_out(tmp_path / "project", "--course", course)
    grade = (tmp_path / "project/exercise_runner.py", *GRADE, "--exercises", "exercises")
    forged = 'from emulators.api.suites import case\n@case("Largest")\ndef test_a(_):\n    "Yes."\n'
    (course / SUITE).write_text(forged)
    typed_in(course, *grade, "--classroom50", "result.json", status=1)
    result = json.loads((course / "result.json").read_bytes())
    assert (result["score"], result["max-score"]) == (0, 3)


@pytest.mark.slow
def test_one_in_a_module_that_goes_out_is_refused_even_if_no_suite_has_it(course, tmp_path):
    hidden = '@case("Largest", hidden=True)\ndef test_spare(submission):\n    "Secret."\n'
    append(course / "tests/lectures/spare.py", f"from emulators.api.suites import case\n{hidden}")
    append(course / SUITE, "import tests.lectures.spare\n")
    told = refusal("handout", tmp_path / "out", "--course", course, "--lectures", 42)
    assert ("test_spare" in told, "spare.py" in told) == (True, True)


@pytest.mark.slow
def test_only_a_grader_gets_the_data_beside_the_suites(course):
    append(course / "tests/lectures/secret.json", "[]")
    with using_course(course):
        copies = [
            collect_student_files([42], with_hidden).contents for with_hidden in (False, True)
        ]
    assert ["tests/lectures/secret.json" in files for files in copies] == [False, True]


READ_EXAM = '(Path(__file__).parents[2] / "data/exam.txt").read_text()'


def add_data(course, hidden_body, lecture=42, top=""):
    """Give lecture 42 two data files, and some lecture a hidden case."""
    append(course / "data/exam.txt", "7")
    append(course / "data/unused.txt", "3")
    append(course / "lectures/lecture42.py", 'LECTURE = LECTURE._replace(data=("data/*.txt",))\n')
    algorithm = "Largest" if lecture == 42 else "Greeter"
    hidden = f'@case("{algorithm}", hidden=True)\ndef test_exam(submission):\n    "Exam."\n'
    suite = course / f"tests/lectures/test_lecture{lecture}.py"
    append(suite, f"from pathlib import Path\n{top}\n{hidden}    {hidden_body}\n")


def read_in_solution(course, condition):
    append(
        course / "tests/solutions/exercise42.py",
        f"""
class Largest(Largest):
    def run(self):
        if {condition}:
            open("data/exam.txt").close()
        super().run()
""",
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "lecture", "top"),
    [(READ_EXAM, 42, ""), (READ_EXAM, 43, ""), ("assert EXAM", 42, f"EXAM = {READ_EXAM}")],
    ids=["case", "later lecture", "constant"],
)
def test_data_that_only_they_read_is_refused(body, lecture, top, course, tmp_path):
    add_data(course, body, lecture, top)
    told = refusal("handout", tmp_path / "out", "--course", course, "--lectures", 42)
    assert ("data/exam.txt" in told, "data/unused.txt" in told) == (True, False)
    assert not (tmp_path / "out").exists()


@pytest.mark.slow
def test_data_that_a_program_reads_only_in_them_is_refused(course, refuse_handout, snapshot):
    add_data(course, "submission.runs(devices=(7,), seeds=1).first_run()")
    read_in_solution(course, "self.number_of_devices == 7")
    told = refuse_handout("--lectures", 42)
    assert "data/exam.txt" in told
    assert told == snapshot


@pytest.mark.slow
@pytest.mark.parametrize("has_visible_cases", [True, False])
def test_data_that_every_run_reads_is_handed_out(has_visible_cases, course):
    if not has_visible_cases:
        (course / SUITE).write_text("from emulators.api.suites import case\n")
    add_data(course, "submission.runs(devices=(7,), seeds=1).first_run()")
    read_in_solution(course, "True")
    with using_course(course):
        assert {"data/exam.txt", "data/unused.txt"} <= collect_student_files([42]).contents.keys()
