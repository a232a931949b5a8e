"""A task that passes as a whole without its calls of `todo` earns its points."""

from dataclasses import replace

import pytest

from emulators.api import scripts
from emulators.api.suites import Failed
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.verdicts.provided_changes import is_untouched
from tests.framework.teaching.grading.suites import Outcome, judging, told
from tests.framework.teaching.untidy_programs import as_submitted, with_todos, write_files

LECTURES = [
    lecture
    for lecture in list_lectures_with_suites()
    if b"todo(" in BUILTIN_COURSE.template_path(lecture).read_bytes()
]
BANK = BUILTIN_COURSE.solution_path(13).read_text("utf-8")
WRONG_BANK = BANK.replace("if message.source in record.open:", "if record.open:")
GOSSIP = BUILTIN_COURSE.solution_path(1).read_text("utf-8")


def grade(lecture, files, folder):
    grader = judging(lecture, write_files(folder, files), seeds=1, in_turns=True, evidence=False)
    return list(grader.grade_all())


def list_points(verdicts):
    return [verdict.points for verdict in verdicts]


@pytest.mark.parametrize(
    "lecture",
    [
        pytest.param(number, marks=() if number == 13 else pytest.mark.very_slow)
        for number in LECTURES
    ],
)
def test_solution_with_every_todo_earns_all_points(lecture, tmp_path):
    files = with_todos(lecture, BUILTIN_COURSE.solution_path(lecture).read_text("utf-8"))
    verdicts = grade(lecture, files, tmp_path)
    assert all(verdict.has_full_points for verdict in verdicts), told(verdicts)


@pytest.mark.parametrize("lecture", LECTURES)
def test_template_is_never_tried_without_its_todos(lecture):
    grader = judging(lecture, BUILTIN_COURSE.exercises_folder)
    cases = [case for case in grader.cases.values() if grader.submission.has(case.algorithm)]
    assert all(is_untouched(grader.submission, case) for case in cases)


@pytest.mark.slow
@pytest.mark.parametrize("lecture", LECTURES)
def test_template_with_other_todos_earns_nothing(lecture, tmp_path):
    text = BUILTIN_COURSE.template_path(lecture).read_text("utf-8").replace(' todo("', ' todo("*')
    assert not any(list_points(grade(lecture, {f"exercise{lecture}.py": text}, tmp_path)))


@pytest.mark.slow
def test_task_that_fails_without_its_todo_is_not_implemented_yet(tmp_path):
    verdicts = grade(13, with_todos(13, WRONG_BANK), tmp_path)
    outcomes = {verdict.outcome for verdict in verdicts if verdict.case.task == "2.2"}
    assert outcomes == {Outcome.NOT_YET_IMPLEMENTED}


@pytest.mark.slow
def test_hidden_case_does_not_decide_whether_a_task_is_done(tmp_path):
    def fail(submission):
        raise Failed("it is hidden")

    grader = judging(13, write_files(tmp_path, with_todos(13, BANK)), seeds=1, evidence=False)
    first = next(iter(grader.cases.values()))
    hidden = replace(first, name="hidden", hidden=True, function=fail)
    assert Grader([first, hidden], grader.submission).grade(first).outcome is Outcome.PASSED


LEFTOVER_AND_WRONG = WRONG_BANK.replace(
    "self.record(snapshot)", 'self.record(snapshot); todo(f"begin_snapshot: {self.index % 2}")'
)


@pytest.mark.very_slow
def test_todo_of_a_finished_task_does_not_affect_a_later_one(tmp_path):
    tidy = grade(13, as_submitted(13, WRONG_BANK), tmp_path / "tidy")
    untidy = grade(13, as_submitted(13, LEFTOVER_AND_WRONG), tmp_path / "untidy")
    assert [verdict.outcome for verdict in untidy] == [verdict.outcome for verdict in tidy]


@pytest.mark.very_slow
def test_todo_with_ever_new_texts_costs_no_points(tmp_path):
    line = "self.balance += message.amount"
    source = BANK.replace(line, f'{line}; todo(f"check {{self.balance}}")')
    verdicts = grade(13, as_submitted(13, source), tmp_path)
    assert all(verdict.has_full_points for verdict in verdicts), told(verdicts)


@pytest.mark.very_slow
def test_replay_of_a_later_failure_skips_the_todo_too(tmp_path):
    folder = write_files(tmp_path, as_submitted(13, LEFTOVER_AND_WRONG))
    recorded = scripts.grade(13, exercises=folder, seeds=2, record=tmp_path / "out").recorded
    replay = scripts.run(replay=recorded.recording, exercises=folder)
    assert (replay.failed, replay.todos, replay.as_dict()["departure"]) == (True, [], "")


@pytest.mark.slow
def test_class_with_a_leftover_todo_is_not_replaced_by_a_spare_one(tmp_path):
    spare = "class Experiment(Device):\n    def run(self): self.secrets = set()\n"
    verdicts = grade(1, with_todos(1, f"{GOSSIP}\n{spare}"), tmp_path)
    assert all(verdict.has_full_points for verdict in verdicts), told(verdicts)


@pytest.mark.parametrize(
    ("source", "is_told"), [(BANK, False), (WRONG_BANK, True)], ids=["right", "wrong"]
)
def test_run_says_that_a_todo_keeps_violations_from_counting(source, is_told, tmp_path):
    folder = write_files(tmp_path, with_todos(13, source))
    options = {"algorithm": "Bank", "type": "async", "devices": 6, "seed": 1}
    result = scripts.run(lecture=13, exercises=folder, **options)
    assert (result.status, "violated" in result.verdict_line) == (0, is_told)
