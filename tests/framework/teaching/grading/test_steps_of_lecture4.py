"""Lecture 4, task 7: the student lists steps that break `Hasty`, and that `Careful` survives."""

import shlex

import pytest

from emulators.ui.checklists.case_results import build_case_result
from tests.exercise_runs import EXERCISES, SOLUTIONS
from tests.framework.command_line import ROOT, command
from tests.framework.teaching.grading.suites import Outcome, judging
from tests.framework.teaching.grading.test_pytest import typed

pytestmark = pytest.mark.slow

CASE = "your_steps_break_hasty"
WEAK_STEPS = 'STEPS = [("ask", 1)]\n'
BREAKING_STEPS = """STEPS = [("hold", 1, 2), ("ask", 1), ("ask", 0), ("hold", 0, 2), ("ask", 2),
    ("ask", 1), ("release", 1, 2), ("release", 0, 2)]"""


def write(folder, code):
    template = (EXERCISES / "exercise4.py").read_text(encoding="utf-8")
    (folder / "exercise4.py").write_text(f"{template}\n{code}\n", encoding="utf-8")
    return folder


def grade(folder, evidence=False, **options):
    grader = judging(4, folder, evidence=evidence, pages=False, **options)
    return grader.grade(grader.cases[CASE])


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_steps_of_the_solution_pass(seed):
    assert grade(SOLUTIONS, first=seed).outcome is Outcome.PASSED


@pytest.mark.parametrize(
    ("steps", "reason"),
    [
        ('"ask 1"', "STEPS has to be a list, but its type is str"),
        ("iter(lambda: ('ask', 1), None)", "STEPS has to be a list"),
        ('[("ask", 1)] * 1000', "step 31 is one too many"),
        ('("ask", 1)', "step 1, 'ask', cannot be read: STEPS is a list of tuples"),
        ('[("ask", 1), ("aks", 2)]', "step 2, ('aks', 2), cannot be read: a step begins with"),
        ('[("hold", 1)]', 'write it as ("hold", sender, receiver)'),
        ('[("ask", "1")]', "a device is one of the numbers 0, 1 and 2, not '1'"),
        ('[("ask", -1)]', "a device is one of the numbers 0, 1 and 2, not -1"),
        ('[("hold", 1, 1)]', "a device sends no messages to itself"),
        ('[("release", 1, 2)]', "step 1, ('release', 1, 2), is impossible: no message from"),
        ('[("hold", 1, 2), ("release", 1, 2)]', "has been sent since"),
        ('[("hold", 1, 2), ("hold", 1, 2)]', "an earlier step already holds back"),
        ('[("hold", 0, 1), ("ask", 1), ("ask", 1)]', "device 1 has already asked"),
        ('[("hold", 0, 1), ("ask", 1)]', "Hasty survives your steps"),
        ('[("ask", 0)]', "Hasty survives your steps"),
    ],
)
def test_wrong_steps_fail_with_their_reason(steps, reason, tmp_path):
    verdict = grade(write(tmp_path, f"STEPS = {steps}"))
    assert verdict.outcome is Outcome.FAILED
    assert reason in verdict.happened


def test_each_step_is_explained_with_the_state_after_it(tmp_path):
    steps = '[("hold", 1, 2), ("ask", 1), ("hold", 1, 0), ("ask", 0), ("release", 1, 2)]'
    why = grade(write(tmp_path, f"STEPS = {steps}"), evidence=True).why
    assert why.lines == ()
    assert [(step.text, step.effect) for step in why.steps] == [
        ("('hold', 1, 2)", "_rn = [0,0,0] [0,0,0] [0,0,0], token at 0"),
        ("('ask', 1)", "_rn = [0,1,0] [0,1,0] [0,0,0], token at 1"),
        ("('hold', 1, 0)", "_rn = [0,1,0] [0,1,0] [0,0,0], token at 1"),
        ("('ask', 0)", "_rn = [1,1,0] [1,1,0] [1,0,0], token in transit; 0 waits"),
        ("('release', 1, 2)", "_rn = [1,1,0] [1,1,0] [1,1,0], token in transit; 0 waits"),
        ("hold 1 to 0 ends", "_rn = [1,1,0] [1,1,0] [1,1,0], token at 0"),
    ]


def test_an_impossible_step_is_the_last_one_explained(tmp_path):
    steps = '[("ask", 1), ("release", 1, 2), ("ask", 2)]'
    why = grade(write(tmp_path, f"STEPS = {steps}"), evidence=True).why
    assert [step.text for step in why.steps] == ["('ask', 1)", "('release', 1, 2)"]


def test_an_exception_is_explained_by_its_code(tmp_path):
    edit = "class Hasty(Careful):\n    def handle_request(self, message): 1 / 0"
    why = grade(write(tmp_path, f'STEPS = [("ask", 0), ("ask", 1)]\n{edit}'), evidence=True).why
    assert "1 / 0" in why.lines[-1].code


@pytest.mark.parametrize(
    "edit",
    [
        "class Hasty(Careful):\n    def handle_request(self, message): print(message)",
        "Hasty._is_open = lambda self, other: False",
        "SuzukiKasami._is_open = lambda self, other: False",
    ],
)
def test_edited_algorithms_earn_nothing(edit, tmp_path):
    assert grade(write(tmp_path, WEAK_STEPS + edit)).points == 0


@pytest.mark.parametrize(
    ("code", "outcome"),
    [("STEPS = 3", Outcome.NOT_YET_IMPLEMENTED), ("import nothing_like_it", Outcome.COULD_NOT_RUN)],
)
def test_earlier_template_has_no_steps(code, outcome, tmp_path):
    template = (EXERCISES / "exercise4.py").read_text(encoding="utf-8")
    earlier_template, _, _ = template.partition("class Careful")
    (tmp_path / "exercise4.py").write_text(earlier_template + code, encoding="utf-8")
    assert grade(tmp_path).outcome is outcome


@pytest.mark.parametrize(
    ("code", "can_locate"),
    [
        ("", False),
        ("class Mine(TokenRing):\n    def release(self): self._has_token = False", False),
        ("SuzukiKasami.release = lambda self: None", True),
        ("class SKToken(SKToken):\n    def queue(self): return []", True),
    ],
)
def test_locate_is_offered_only_for_own_code(code, can_locate, tmp_path):
    grader = judging(4, write(tmp_path, f"STEPS = [1]\n{code}"), evidence=False)
    assert build_case_result(grader.grade(grader.cases[CASE]), grader).can_locate is can_locate


@pytest.mark.very_slow
def test_report_of_weak_steps_replays_their_run(tmp_path, monkeypatch):
    monkeypatch.chdir(write(tmp_path, WEAK_STEPS))
    report = command("grade", "--lecture", "4", "--exercises", ".", "--algorithm", "SuzukiKasami")
    assert "--locate" not in report.out
    (line,) = (line for line in report.out.splitlines() if "--replay" in line)
    words = shlex.split(line)
    replay = command(*words[words.index("--replay") : words.index("--gui")])
    assert "Hasty survives your steps" in replay.out


@pytest.mark.very_slow
def test_report_of_a_pass_replays_the_violation(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    report = command("grade", "--lecture=4", "--exercises", SOLUTIONS, "--algorithm=SuzukiKasami")
    assert report.status == 0
    assert report.out.count("_rn = ") == 8
    replay = command("--replay", *tmp_path.glob("grading/*.jsonl"), "--exercises", SOLUTIONS)
    assert replay.status == 1
    assert "device 1 of Hasty asks, but never enters" in replay.out


@pytest.mark.very_slow
def test_class_report_of_a_pass_has_the_steps(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    folder = tmp_path / "class" / "ida"
    folder.mkdir(parents=True)
    write(folder, BREAKING_STEPS)
    command("grade", "--lecture=4", "--submissions=class", "--gradebook=grades.csv", "--seeds=1")
    page = (tmp_path / "grades.results" / "ida.html").read_text(encoding="utf-8")
    assert "token at 2; 1 waits" in page


@pytest.mark.very_slow
def test_pytest_offers_no_locate_for_steps(tmp_path):
    folder = write(tmp_path, "STEPS = [1]")
    _, lines = typed(ROOT, "--lecture=4", f"--exercises={folder}", "-k", CASE)
    assert any("cannot be read" in line for line in lines)
    assert not any("--locate" in line for line in lines)
