"""Which cases of a suite count: none is lost in silence, and pytest's marks are obeyed."""

import pytest

from emulators.support.base.errors import UsageError
from emulators.teaching.classroom.batch.worker_answer import ISOLATION_HINT
from emulators.teaching.grading.cases.suites import collect_cases, load_suite
from tests.framework.command_line import command, refusal
from tests.framework.teaching.handout.courses import SUITE, append, own_course

HEAD = "import pytest\nfrom emulators.api.suites import case\n"
GRADE = ("grade", "--lecture", 42, "--seeds", 1, "--jobs", 1)


def case(name, options="", body="pass", indent=""):
    lines = (f'@case("Largest"{options})', f"def {name}(submission):", '    "A."', f"    {body}")
    return "".join(f"{indent}{line}\n" for line in lines)


@pytest.fixture
def loaded(tmp_path):
    def load(text):
        (tmp_path / "test_lecture42.py").write_text(HEAD + text)
        return collect_cases(load_suite(tmp_path / "test_lecture42.py"))

    return load


@pytest.fixture
def course(tmp_path):
    return own_course(tmp_path / "course")


MAKER = f"def made():\n{case('test_a', indent='    ')}    return test_a\n"


@pytest.mark.parametrize(
    ("text", "told"),
    [
        (case("test_a") * 2, "line 3 .* another @case has a function with the same name"),
        (case("test_a")[1:], "line 3 .* write @ before it"),
        (case("check_a"), "line 3 .* must begin with test_"),
        (case("test_a") + "def test_a(): pass", "line 3 .* has taken its name"),
        (f'@case("Other")\n{case("test_a")}', "line 4 .* another @case"),
        (f"class TestAll:\n{case('test_a', indent='    ')}", "line 3 .* at the top level"),
        (f"if False:\n{case('test_a', indent='    ')}", "line 4 .* its @case never runs"),
        (f"{MAKER}test_b = made()\ntest_c = made()", "line 10 .* its own function and name"),
    ],
)
def test_a_case_that_would_not_be_graded_is_a_mistake_with_its_line(text, told, loaded):
    with pytest.raises(UsageError, match=told):
        loaded(text)


def test_a_function_may_make_a_case_and_a_case_may_have_two_names(loaded):
    assert [case.name for case in loaded(f"{MAKER}test_b = test_c = made()")] == ["a"]


@pytest.mark.parametrize(
    ("mark", "counts"),
    [
        ("skip", False),
        ("xfail(reason='a')", False),
        ("skipif('sys.platform', reason='a')", False),
        ("skipif(False, reason='a')", True),
        ("slow", True),
    ],
)
def test_a_mark_decides_whether_a_case_counts(mark, counts, loaded):
    marked = f"@pytest.mark.{mark}\n{case('test_b', ', needs=[test_a]')}"
    cases = loaded(case("test_a") + marked + case("test_c", ", needs=[test_b]"))
    assert (len(cases), cases[-1].needs) == ((3, ("b",)) if counts else (2, ("a",)))


def test_a_condition_that_cannot_be_evaluated_is_the_mistake_of_the_suite(loaded):
    with pytest.raises(UsageError, match="skipif cannot be evaluated"):
        loaded(f"@pytest.mark.skipif('config.option', reason='a')\n{case('test_a')}")


def test_grade_says_which_case_a_mark_leaves_out(course):
    append(course / SUITE, f"{HEAD}@pytest.mark.skip('next term')\n{case('test_off', '', '1 / 0')}")
    status, out, err = command(
        *GRADE, "--course", course, "--exercises", course / "tests/solutions"
    )
    assert (status, out.splitlines()[-1]) == (0, "3 of 3 points: 2 passed")
    assert "test_off is not graded and has no points, because of pytest.mark.skip (next" in err


def test_a_call_of_pytest_in_a_case_is_the_mistake_of_the_suite(course):
    append(course / SUITE, HEAD + case("test_off", body="pytest.skip('no')"))
    answer = command(*GRADE, "--course", course, "--exercises", course / "tests/solutions")
    assert "pytest cannot end a case" in " ".join((answer.out + answer.err).split())


@pytest.mark.parametrize("is_at_top", [True, False])
def test_a_class_is_not_graded_with_a_suite_that_imports_a_solution(is_at_top, course, tmp_path):
    line = "from tests.solutions.exercise42 import Largest\n"
    append(course / SUITE, line if is_at_top else case("test_same", ", hidden=True", line))
    append(tmp_path / "in/anna/exercise42.py", "")
    options = ("--submissions", tmp_path / "in", "--gradebook", tmp_path / "grades.csv")
    assert "can import from the solutions" in refusal(*GRADE, "--course", course, *options)


@pytest.mark.slow
def test_a_suite_that_loads_only_outside_the_sandbox_is_refused(course, monkeypatch):
    monkeypatch.chdir(course)
    append(course / SUITE, f"open({SUITE!r}).close()\n")
    append(course / "in/anna/exercise42.py", "class Largest: ...")
    status, _, err = command(*GRADE, "--course", course, "--submissions", "in")
    assert status == 2
    assert "FileNotFoundError" in err
    assert ISOLATION_HINT in err
