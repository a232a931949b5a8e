"""`handout` tests a course's own suites with the solution, and with their mutants."""

import json

import pytest

from emulators.execution.course.catalog import using_course
from emulators.support.base.errors import UsageError
from emulators.teaching.grading.mutants import load_mutants
from emulators.teaching.handout import suite_checks
from tests.framework.command_line import ROOT, command, refusal
from tests.framework.teaching.handout.courses import append, own_course

pytestmark = pytest.mark.slow

SUITE = "tests/lectures/test_lecture43.py"
SOLUTION = "tests/solutions/exercise43.py"
MUTANT = "tests/mutants/lecture43/twice.toml"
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
def course(tmp_path):
    return own_course(tmp_path / "course")


def check(course, body="runs.satisfy(tight)", options="", lecture=43):
    (course / SUITE).write_text(CASE.format(body=body, options=options))
    with using_course(course):
        try:
            suites = suite_checks.check_own_solutions([lecture])
        except UsageError as error:
            return str(error)
        return "\n".join(suite_checks.find_weak_cases(suites))


def add_mutant(course, line="self.medium.send(Greeting(self.index, 0, ''))", **keys):
    """Write a mutant whose `run` begins with `line`. A key that is None is left out."""
    table = {
        "mistake": "It greets twice.",
        "edits": "solution",
        "old": "after =",
        "new": f"{line}\n        after =",
        "caught_by": ["it"],
        "reason": "too many",
        **keys,
    }
    for key, value in table.items():
        if value is not None:
            append(course / MUTANT, f"{key} = {json.dumps(value)}\n")


def test_the_example_lecture_gets_no_warning(course, monkeypatch):
    monkeypatch.chdir(course)
    (course / "course.toml").unlink()
    assert command("new", "--lecture", 50, "X").status == 0
    assert check(course, lecture=50) == ""


@pytest.mark.very_slow
def test_a_missing_solution_gets_one_line_and_the_handout_is_written(course, tmp_path):
    (course / SOLUTION).unlink()
    status, _, warnings = command("handout", tmp_path / "out", "--course", course, "--lectures", 43)
    (warning,) = warnings.splitlines()
    assert status == 0
    assert warning.endswith(f"there is no solution, {SOLUTION}")


@pytest.mark.parametrize(
    ("handler", "body"),
    [
        ("handout", "runs.satisfy(lambda run: 'no good')"),
        ("handout", "runs.satisfy('typo')"),
        ("site", "runs.satisfy(lambda run: 'no good')"),
    ],
)
def test_a_suite_that_fails_its_solution_is_not_published(course, tmp_path, handler, body):
    (course / SUITE).write_text(CASE.format(body=body, options=""))
    told = refusal(handler, tmp_path / "out", "--course", course, "--lectures", 43)
    assert "does not pass with the solution" in told
    assert not (tmp_path / "out").exists()


@pytest.mark.very_slow
def test_an_unwritten_solution_is_only_named(course, tmp_path):
    (course / SOLUTION).write_bytes((course / "exercises/exercise43.py").read_bytes())
    status, _, warnings = command("handout", tmp_path / "out", "--course", course, "--lectures", 43)
    assert (status, "not implemented yet" in warnings) == (0, True)


@pytest.mark.parametrize(
    "body",
    [
        "runs.satisfy(tight)",
        "runs.satisfy(loose, rules=[tight])",
        "if tight(runs.first_run()): raise Failed('too many')",
    ],
)
def test_a_case_that_catches_its_mutant_gets_no_warning(course, body):
    add_mutant(course)
    assert check(course, body) == ""


@pytest.mark.parametrize(
    ("body", "text"),
    [
        ("runs.satisfy(loose)", "does not catch mutant 43-twice: It greets twice."),
        ("runs.satisfy(lambda run: tight(run) and typo)", "name 'typo' is not defined"),
        ("runs.satisfy(lambda run: tight(run) and 'sent ' + 4)", "can only concatenate"),
        ("runs.satisfy(lambda run: tight(run) and 'bad')", "but not with 'too many': bad"),
        ("runs.satisfy(lambda run: 'no good')", "does not pass with the solution; failed: no good"),
        ("runs.satisfy('typo')", "there is no property 'typo'"),
    ],
)
def test_a_faulty_case_is_named_with_its_line_even_if_hidden(course, body, text):
    add_mutant(course)
    (warning,) = check(course, body, "hidden=True").splitlines()
    assert warning.startswith("test_it (line 3 of ")
    assert text in warning


@pytest.mark.parametrize(
    ("seeds", "stored", "is_caught"), [(3, None, True), (3, 2, True), (2, 3, False)]
)
def test_a_mutant_gets_the_seeds_of_a_student_not_its_own(course, seeds, stored, is_caught):
    add_mutant(course, seed=stored)
    only_third = "lambda run: tight(run) if run.config.seed == 3 else None"
    body = f"runs = submission.runs(devices=(4,), seeds={seeds}); runs.satisfy({only_third})"
    warnings = check(course, body)
    assert (warnings == "") if is_caught else ("does not catch mutant" in warnings)


@pytest.mark.parametrize(
    ("keys", "text"),
    [
        ({"reason": None}, "twice.toml: the mutant lacks 'reason'"),
        ({"reason": None, "resaon": "x"}, "unknown key 'resaon'; did you mean reason?"),
        ({"reason": 3}, "reason must be a text"),
        ({"old": [3]}, "old must be a text, or a list of texts"),
        ({"old": ["a", "b"]}, "old and new must have the same number of texts"),
        ({"edits": "suite"}, "edits must be template or solution"),
        ({"seed": "one"}, "seed must be an integer"),
        ({"reason": {"a": 1}}, "is not valid TOML"),
        ({"old": "long\ngone"}, "but is found 0 times"),
        ({"caught_by": ["itt"]}, "unknown case 'itt'; did you mean it?"),
        ({"caught_by": []}, "names no case"),
        ({"line": "def ("}, "not tested: exercise43.py, line"),
        ({"line": "while True: pass"}, "waits, at exercise43.py, line"),
        ({"line": "raise SystemExit"}, "but not with 'too many'"),
        ({"line": "import os; os._exit(0)"}, "os._exit() would end all devices"),
    ],
)
def test_a_broken_mutant_gets_one_line(course, keys, text):
    add_mutant(course, **keys)
    (warning,) = (line for line in check(course).splitlines() if "have no mutant" not in line)
    assert text in warning


def test_a_mutant_may_import_a_module_beside_the_solution(course):
    append(course / "tests/solutions/greetings.py", "TEXT = 'hello'")
    append(course / SOLUTION, "\nimport greetings\n")
    add_mutant(course)
    assert check(course) == ""


def test_a_broken_mutant_does_not_hide_the_next(course):
    append(course / "tests/mutants/lecture43/empty.toml", "")
    add_mutant(course)
    assert "does not catch mutant 43-twice" in check(course, "runs.satisfy(loose)")


@pytest.mark.parametrize(
    ("keys", "status", "text"),
    [
        ({"line": "pass"}, 1, "does not catch mutant 43-twice"),
        ({"caught_by": ["itt"]}, 1, "did you mean it?"),
        ({"old": "gone"}, 1, "found 0 times"),
        ({"reason": "other"}, 0, "but not with 'other'"),
    ],
)
def test_the_table_of_mutants_gives_the_same_warnings(course, keys, status, text):
    add_mutant(course, **keys)
    assert text in check(course)
    answer = command("grade", "--course", course, "--lecture", 43, "--mutants")
    assert answer.status == status
    assert text in answer.err


def test_the_table_of_mutants_fails_if_the_solution_does(course):
    add_mutant(course)
    check(course, "runs.satisfy(lambda run: 'too many')")
    status, out, err = command("grade", "--course", course, "--lecture", 43, "--mutants")
    assert status == 1
    assert out.splitlines()[-1] == "No result, because the solution itself does not pass it"
    assert "does not pass with the solution; failed: too many" in err


def test_the_table_of_mutants_only_warns_of_a_faulty_case_that_no_mutant_names(course):
    add_mutant(course)
    check(course)
    append(course / SUITE, '@case("Unwritten", bonus=True)\ndef test_extra(submission):\n')
    append(course / SUITE, '    """It is a bonus."""\n    submission.runs().satisfy(loose)\n')
    status, out, err = command("grade", "--course", course, "--lecture", 43, "--mutants")
    assert (status, out.splitlines()[-1]) == (0, "1 mutant, 0 survive")
    assert "does not pass with the solution; not implemented yet" in err


def test_the_legend_of_mutants_has_only_the_symbols_in_the_table(course):
    add_mutant(course)
    check(course)
    out = command("grade", "--course", course, "--lecture", 43, "--mutants").out
    assert "\n  X failed; a case in brackets" in out


def test_an_interrupt_that_a_case_swallows_ends_the_test(course):
    add_mutant(course)
    body = """if not runs.passes(tight):
        import contextlib, signal
        with contextlib.suppress(KeyboardInterrupt): signal.raise_signal(signal.SIGINT)
    runs.satisfy(loose)"""
    with pytest.raises(KeyboardInterrupt):
        check(course, body)


def test_cases_without_a_mutant_are_listed_in_one_line(course):
    assert check(course, lecture=42) == (
        "these cases of lecture 42 have no mutant: all_learn_the_largest, few_messages_are_enough"
    )


def test_a_case_of_provided_code_needs_no_mutant(course):
    assert check(course, options="given=True") == ""


@pytest.mark.very_slow
def test_a_copied_suite_needs_mutants_only_for_its_new_cases(course):
    (course / "course.toml").unlink()
    assert check(course, lecture=1) == ""
    suite = "tests/lectures/test_lecture1.py"
    append(course / suite, (ROOT / suite).read_text("utf-8"))
    new_case = CASE.format(body="runs.satisfy(loose)", options="").replace("Greeter", "Gossip")
    append(course / suite, new_case)
    (warning,) = check(course, lecture=1).splitlines()
    assert warning.endswith(" it")
    assert next(load_mutants(1)).caught_by[0] not in warning


def test_our_mutants_still_count_once_a_copied_suite_has_its_own(course):
    (course / "course.toml").unlink()
    name = next(load_mutants(1)).caught_by[0]
    suite = CASE.format(body="runs.satisfy(loose)", options="").replace("Greeter", "Gossip")
    append(course / "tests/lectures/test_lecture1.py", suite.replace("test_it", f"test_{name}"))
    (course / "tests/mutants/lecture1").mkdir(parents=True)
    assert check(course, lecture=1) == ""


def test_a_solution_that_does_not_load_is_named_once(course):
    add_mutant(course)
    append(course / SOLUTION, "def (")
    (warning,) = check(course).splitlines()
    assert "does not pass with the solution" in warning
