"""The button that checks a program on the site: the points of `grade`, told case by case."""

import json
import shutil
import tempfile
from dataclasses import dataclass
from pathlib import Path

import pytest

from emulators.execution.course.catalog import using_course
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import load_mutants
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.single_case import grade_case
from emulators.ui.website import answer
from tests.framework.command_line import ROOT, command
from tests.framework.ui.website.page import ask, data_of, lines_of, story

SUITE = '''
from emulators.api.suites import case

def told(run):
    """Everybody is told."""
    return None if run.statistics.received == run.config.devices else "somebody is not told"

@case("Teller")
def test_first(submission):
    """It runs."""
    submission.runs(devices=(2, 3), seeds=1).satisfy("none")

@case("Teller", needs=[test_first])
def test_second(submission):
    """It tells."""
    submission.runs(devices=(2, 3), seeds=2).satisfy(told)

@case("Teller", needs=[test_second])
def test_third(submission):
    """It tells many."""
    submission.runs(devices=(4,), seeds=1).satisfy(told)

@case("Listener")
def test_other(submission):
    """Another class runs."""
    submission.runs(devices=(2,), seeds=1).satisfy("none")

@case("Teller")
def test_broken(submission):
    """The suite has a mistake."""
    submission.rnus()
'''
PROGRAM = """from emulators.Device import Device
from emulators.MessageStub import MessageStub
from emulators.todo import todo

class Teller(Device):
    def run(self):
        print("hello")
        self.medium.send(MessageStub(self.index, (self.index + 1) % self.number_of_devices))
        self.medium.wait_for_message()
"""
LAST = "self.medium.wait_for_message()"
FILE = "exercises/exercise42.py"


@dataclass
class Checked:
    """What the page has heard: its news, and the outcome."""

    news: list
    verdict: dict
    run: dict

    @property
    def results(self):
        return {news["name"]: news["result"] for news in self.news}

    @property
    def begun(self):
        return [news["name"] for news in self.news if not news["result"]]


def check(*cases, lecture=42):
    news = []
    request = json.dumps({"kind": "check", "lecture": lecture, "cases": cases})
    outcome = json.loads(answer(request, lambda text: news.append(json.loads(text))))
    return Checked(news, outcome["verdict"], outcome["run"])


@pytest.fixture
def exercises(tmp_path, monkeypatch):
    """An empty folder for a student's files, in the course that comes with the framework."""
    (tmp_path / "exercises").mkdir()
    monkeypatch.chdir(tmp_path)
    with using_course(tmp_path):
        yield tmp_path / "exercises"


@pytest.fixture
def write(course):
    """What writes the program of a small suite, with something else in its last line."""
    Path("tests/lectures/test_lecture42.py").write_text(SUITE)
    return lambda last=LAST: Path(FILE).write_text(PROGRAM.replace(LAST, last))


@pytest.mark.slow
def test_a_right_program_passes_and_is_shown_at_work_without_its_prints(write, capsys):
    write()
    checked = check("first", "second")
    assert (checked.verdict["text"], checked.verdict["tone"]) == ("All 2 cases pass.", "good")
    assert checked.results["second"]["lookedAt"] == "8 runs, sync and async, 2 to 3 devices"
    assert "3 devices" in checked.run["data"]
    assert checked.run["handle"]
    assert story({"run": checked.run}).steps[-1].tone == "good"
    assert capsys.readouterr().out == ""


@pytest.mark.slow
def test_cases_are_tested_again_only_after_an_edit(write):
    write()
    assert check("first").begun == ["first"]
    assert check("second").begun == ["second"]
    assert check("second").results["first"]["state"] == "passed"
    write("1 / 0")
    assert check("first").results["first"]["state"] == "failed"


def test_an_exception_has_its_line_its_run_and_its_share_of_the_runs(write):
    write("1 / 0")
    checked = check("first")
    result = checked.results["first"]
    assert result["happened"] == "Device 0 fails: ZeroDivisionError: division by zero."
    assert (result["place"], result["runs"]) == ({"file": FILE, "line": 9}, "all 5 runs fail")
    assert result["run"]["step"] > 0
    assert (checked.verdict, checked.run) == (None, None)


def test_a_failed_check_has_the_chain_that_grade_has(write):
    write("1 / 0")
    verdict = grade_case(load_cases(42)[0], Submission(42, Path("exercises").resolve()))
    why = data_of(check("first").results["first"])["why"]
    assert why == verdict.evidence.why.as_dict()
    assert "1 / 0" in lines_of(why)


def test_a_run_that_costs_too_much_to_show_has_its_chain_as_text(write, monkeypatch):
    write("1 / 0")
    monkeypatch.setattr("emulators.teaching.grading.failures.evidence.MAX_REPEATED_MESSAGES", 0)
    result = check("first").results["first"]
    assert (result["run"], "1 / 0" in result["chain"]) == (None, True)


def test_the_page_of_a_failed_check_has_the_steps_of_its_chain(write, monkeypatch):
    write(f"{LAST}; 1 / 0")
    monkeypatch.setattr("emulators.ui.website.failed_runs.MAX_PLAYED_EVENTS", 0)
    result = check("first").results["first"]
    steps = {step["step"] for step in data_of(result)["why"]["steps"]}
    assert steps
    assert steps <= {step.number for step in story(result).steps}


def test_a_failure_is_told_before_it_is_traced_and_stands_if_that_fails(write, monkeypatch):
    news = []
    told = []

    def trace(*arguments):
        told.append(news[-1]["result"]["state"])
        raise MemoryError

    write("1 / 0")
    monkeypatch.setattr("emulators.views.explanation.queries.trace", trace)
    request = json.dumps({"kind": "check", "lecture": 42, "cases": ["first"]})
    answer(request, lambda text: news.append(json.loads(text)))
    result = news[-1]["result"]
    assert (told, result["state"], bool(result["run"])) == (["failed"], "failed", True)
    assert "could not be traced" in result["hint"]


def test_one_can_act_in_a_failed_run_whose_recording_is_gone(write, tmp_path, monkeypatch):
    write("pass")
    (scratch := tmp_path / "scratch").mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(scratch))
    handle = check("second").results["second"]["run"]["handle"]
    assert not [*scratch.iterdir(), *tmp_path.rglob("*.jsonl")]
    action = {"kind": "crash", "subjects": [1]}
    request = {"kind": "act", "handle": handle, "step": 1, "action": action}
    assert json.loads(answer(json.dumps(request), print))["run"]


def test_a_failure_is_told_before_earlier_tasks_and_then_blocked_by_its_root_cause(write):
    write("1 / 0")
    checked = check("third")
    told = [(news["name"], news["result"]["state"]) for news in checked.news if news["result"]]
    assert (told[0], told[-1]) == (("third", "failed"), ("third", "blocked"))
    assert checked.results["third"]["blocker"] == "first"


@pytest.mark.slow
def test_a_case_that_was_tried_early_is_not_tested_twice_nor_passed_too_soon(write):
    write()
    checked = check("third")
    assert checked.begun == ["third", "first", "second"]
    assert [news["name"] for news in checked.news if news["result"]] == ["first", "second", "third"]


def test_a_todo_has_its_line_blocks_the_rest_and_the_program_is_shown_as_it_is(write):
    write('todo("listen")')
    checked = check("first", "second")
    first = checked.results["first"]
    second = checked.results["second"]
    assert (first["state"], first["happened"], first["place"]["line"]) == ("to do", "Listen.", 9)
    assert (second["state"], second["blocker"]) == ("blocked", "first")
    assert checked.run


def test_a_missing_class_is_named_without_advice_for_a_command_line(write):
    write()
    result = check("other").results["other"]
    assert result["happened"] == "Write the class Listener: exercise42.py does not have it yet."
    assert (result["state"], result["place"]) == ("to do", None)


@pytest.mark.parametrize("last", ["def (", "pass\n1 / 0"])
def test_why_a_file_does_not_load_is_told_once_with_its_line(write, last):
    write(last)
    checked = check("first", "second", "other")
    assert checked.verdict["place"] == {"file": FILE, "line": 9 + last.count("\n")}
    assert {result["happened"] for result in checked.results.values()} == {
        "The program does not load."
    }


def test_a_mistake_of_the_suite_is_not_the_students(write):
    write()
    result = check("broken").results["broken"]
    assert result["state"] == "could not run"
    assert "bug in the course" in result["hint"]


@pytest.mark.parametrize(("lecture", "words"), [(42, "no check gone"), (44, "no suite")])
def test_what_cannot_be_checked_gets_a_verdict(write, lecture, words):
    write()
    verdict = check("gone", lecture=lecture).verdict
    assert (words in verdict["text"], verdict["tone"]) == (True, "open")


def assert_points_of_grade(lecture, algorithm=""):
    """Check the cases from the last to the first, so that many are tried before their needs."""
    cases = [case.name for case in load_cases(lecture) if algorithm in ("", case.algorithm)]
    checked = check(*reversed(cases), lecture=lecture)
    only = ["--algorithm", algorithm] if algorithm else []
    report = json.loads(command("grade", "--lecture", lecture, "--jobs", 1, "--json", *only).out)
    points = {case["name"]: case["points"] for case in report["cases"]}
    assert {name: result["points"] for name, result in checked.results.items()} == points
    return checked


@pytest.mark.slow
@pytest.mark.parametrize("lecture", [42, 43])
@pytest.mark.parametrize("is_solved", [False, True])
def test_a_course_of_ones_own_gives_the_points_of_grade(course, lecture, is_solved):
    if is_solved:
        shutil.copy(f"tests/solutions/exercise{lecture}.py", "exercises")
    assert_points_of_grade(lecture)


@pytest.mark.slow
@pytest.mark.parametrize("file", ["exercises/exercise1.py", "tests/solutions/exercise1.py"])
def test_template_and_reference_get_the_points_of_grade(exercises, file):
    shutil.copy(ROOT / file, exercises)
    assert_points_of_grade(1)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["left_without_modulo", "stops_one_short", "tells_itself_too"])
def test_a_mutant_gets_the_points_of_grade_and_a_run_with_its_lines(exercises, name):
    mutant = next(mutant for mutant in load_mutants(1) if mutant.name == name)
    mutant.write(exercises)
    case = next(case for case in load_cases(1) if case.name == mutant.caught_by[0])
    result = assert_points_of_grade(1, case.algorithm).results[case.name]
    shown = lines_of(data_of(result)["why"])
    edited = [line.strip() for _, new in mutant.replacements for line in new.strip().splitlines()]
    assert any(line in shown for line in edited)
    assert result["run"]["step"] > 0


@pytest.mark.slow
def test_a_warning_follows_a_question_as_a_sentence_of_its_own(write):
    write("pass\n" + PROGRAM.replace(LAST, "pass"))
    Path("tests/lectures/test_lecture42.py").write_text(
        SUITE.replace('"somebody is not told"', 'run.wrong("not told", hint="who listens?")')
    )
    hint = check("second").results["second"]["hint"]
    assert hint.startswith("Who listens? The run also warned: ")


@pytest.mark.slow
def test_devices_that_wait_before_anybody_has_sent_are_shown_with_their_line(write):
    Path(FILE).write_text(PROGRAM.replace('print("hello")', LAST))
    result = check("first").results["first"]
    assert 7 in [line["line"] for line in data_of(result)["why"]["lines"]]


@pytest.mark.slow
def test_the_run_of_a_program_that_passes_is_judged_by_its_promises(course):
    shutil.copy("tests/solutions/exercise42.py", "exercises")
    end = story({"run": check("all_learn_the_largest").run}).steps[-1]
    assert (end.tone, len(end.lights)) == ("good", 3)


@pytest.mark.slow
def test_the_faulty_line_of_a_failed_case_is_located(course):
    suite_text = SUITE[: SUITE.index('@case("Listener")')]
    Path("tests/lectures/test_lecture42.py").write_text(suite_text)
    Path(FILE).write_text(PROGRAM.replace(LAST, "self.medium.receive()"))
    assert check("second").results["second"]["state"] == "failed"
    located = ask(kind="locate", lecture=42, case="second")["located"]
    assert located["place"] == {"file": FILE, "line": 9}
    assert located["listing"] == ">    9  self.medium.receive()"


@pytest.mark.slow
def test_a_line_is_located_by_a_python_that_has_not_checked_the_program(course):
    """That is the situation after Stop, which replaces the browser's Python."""
    suite_text = SUITE[: SUITE.index('@case("Listener")')]
    Path("tests/lectures/test_lecture42.py").write_text(suite_text)
    Path(FILE).write_text(PROGRAM.replace(LAST, "self.medium.receive()  # never checked"))
    located = ask(kind="locate", lecture=42, case="second")["located"]
    assert located["place"] == {"file": FILE, "line": 9}


def check_steps(exercises, steps):
    template = (ROOT / "exercises" / "exercise4.py").read_text(encoding="utf-8")
    (exercises / "exercise4.py").write_text(f"{template}\nSTEPS = {steps}\n", encoding="utf-8")
    return check("your_steps_break_hasty", lecture=4)


@pytest.mark.very_slow
def test_longest_counterexample_is_shown_whole_with_its_violation(exercises):
    steps = [("ask", 1), ("ask", 0)] * 11
    steps += [("hold", 1, 2), ("ask", 1), ("ask", 0), ("hold", 0, 2), ("ask", 2), ("ask", 1)]
    steps += [("release", 1, 2), ("release", 0, 2)]
    checked = check_steps(exercises, steps)
    shown = story({"run": checked.run})
    assert checked.verdict["tone"] == "good"
    assert (shown.title, shown.steps[0].number, shown.omits_events) == ("Hasty", 0, False)
    assert shown.steps[-1].verdict == "Device 1 of Hasty asks, but never enters"
    explained_steps = data_of({"run": checked.run})["why"]["steps"]
    assert len(explained_steps) == 30
    assert explained_steps[-1]["step"] == shown.steps[-2].number


@pytest.mark.slow
def test_impossible_step_is_not_blamed_on_the_last_event(exercises):
    checked = check_steps(exercises, [("ask", 1), ("release", 1, 2)])
    end = story(checked.results["your_steps_break_hasty"]).steps[-1]
    assert "critical section" not in str(end.sentence)


@pytest.mark.slow
def test_missing_counterexample_has_no_run(exercises):
    assert check_steps(exercises, []).run is None
