"""`handout` tests a course's own suites with the solution, and with small edits to it."""

import pytest

from emulators.course.catalog import using_course
from emulators.handout import suite_checks
from tests.framework.command_line import ROOT, command
from tests.framework.handout.courses import append, own_course

pytestmark = pytest.mark.slow

SUITE = "tests/lectures/test_lecture43.py"
SOLUTION = "tests/solutions/exercise43.py"
CASE = '''from emulators.api.suites import Failed, case

@case("Greeter", {options})
def test_it(submission):
    """It works."""
    runs = submission.runs(devices=(4,), types=("async",), seeds=1)
    {body}

def loose(run):
    return "too many" if run.statistics.sent > 10**9 else None

def tight(run):
    return "too many" if run.statistics.sent > 4 else None
'''


@pytest.fixture
def course(tmp_path, monkeypatch):
    monkeypatch.setattr(suite_checks, "BUDGET", 600)
    monkeypatch.setattr(suite_checks, "_SPARE_SECONDS", 5)
    return own_course(tmp_path / "course")


def check(course, body="runs.satisfy(loose)", options="", lecture=43):
    (course / SUITE).write_text(CASE.format(body=body, options=options))
    with using_course(course):
        return "\n".join(suite_checks.check_own_suites([lecture]))


def begin_run_with(course, line):
    text = (course / SOLUTION).read_text()
    (course / SOLUTION).write_text(text.replace("after =", f"{line}\n        after ="))


def test_the_example_lecture_gets_no_warning(course, monkeypatch):
    monkeypatch.chdir(course)
    (course / "course.toml").unlink()
    assert command("new", "--lecture", 50, "X").status == 0
    assert check(course, lecture=50) == ""


def test_a_missing_solution_gets_one_line_and_the_handout_is_written(course, tmp_path):
    (course / SOLUTION).unlink()
    status, _, warnings = command("handout", tmp_path / "out", "--course", course, "--lectures", 43)
    (warning,) = warnings.splitlines()
    assert status == 0
    assert warning.endswith(f"there is no solution, {SOLUTION}")


@pytest.mark.parametrize(
    "body",
    [
        "runs.satisfy(tight)",
        "runs.satisfy('termination')",
        "runs.satisfy(tight, rules=[lambda run: tight(run)])",
        "if tight(runs.first_run()): raise Failed('too many')",
    ],
)
def test_a_case_that_can_fail_gets_no_warning(course, body):
    assert check(course, body) == ""


@pytest.mark.parametrize(
    ("body", "text"),
    [
        ("runs.satisfy(loose)", "small edits to the solution failed none of its own checks"),
        ("runs.satisfy(loose, 'termination')", "failed only termination, never loose"),
        ("runs.satisfy(loose, rules=[tight])", "failed only a rule, never loose"),
        ("runs.satisfy(lambda run: tight(run) and typo)", "name 'typo' is not defined"),
        ("runs.satisfy(lambda run: tight(run) and 'sent ' + 4)", "can only concatenate"),
        ("runs.satisfy(lambda run: 'no good')", "does not pass with the solution; failed: no good"),
        ("runs.satisfy('typo')", "there is no property 'typo'"),
    ],
)
def test_a_faulty_case_is_named_with_its_line_even_if_hidden(course, body, text):
    warning = check(course, body, "hidden=True")
    assert warning.startswith("test_it (line 3 of ")
    assert text in warning


def test_a_case_of_provided_code_gets_no_edits(course):
    assert check(course, options="given=True") == ""


def test_a_built_in_lecture_is_tested_only_if_its_suite_is_replaced(course, monkeypatch):
    monkeypatch.setattr(suite_checks, "BUDGET", -1)
    (course / "course.toml").unlink()
    assert check(course, lecture=1) == ""
    suite = "tests/lectures/test_lecture1.py"
    append(course / suite, (ROOT / suite).read_text("utf-8"))
    assert check(course, lecture=1).startswith("the time ran out too early to tell")


def test_a_solution_that_does_not_load_is_named(course):
    append(course / SOLUTION, "def (")
    assert "does not pass with the solution" in check(course)


def test_an_edited_solution_changes_no_file(course, monkeypatch):
    monkeypatch.chdir(course)
    for name in ("notes.txt", str(course / "notes.txt")):
        begin_run_with(course, f"if self.index < 0: open({name!r}, 'w').close()")
    assert "may pass wrong programs" in check(course)
    assert not (course / "notes.txt").exists()


def test_a_solution_that_writes_elsewhere_gets_no_edits(course):
    begin_run_with(course, f"open({str(course / 'log.txt')!r}, 'w').close()")
    assert "does not pass in a scratch folder" in check(course)
