"""Lecture 4, task 7: the student lists steps that break `Hasty`, and that `Careful` survives."""

import shlex

import pytest

from emulators.ui.checklists.case_results import build_case_result
from tests.exercise_runs import EXERCISES, SOLUTIONS
from tests.framework.command_line import ROOT, command
from tests.framework.teaching.grading.suites import Outcome, judging
from tests.framework.teaching.grading.test_pytest import typed

pytestmark = pytest.mark.content

CASE = "your_steps_break_hasty"
WEAK_STEPS = 'STEPS = [("ask", 1)]\n'


def write(folder, code):
    template = (EXERCISES / "exercise4.py").read_text(encoding="utf-8")
    (folder / "exercise4.py").write_text(f"{template}\n{code}\n", encoding="utf-8")
    return folder


def grade(folder, **options):
    grader = judging(4, folder, evidence=False, **options)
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


@pytest.mark.slow
def test_report_of_weak_steps_replays_their_run(tmp_path, monkeypatch):
    monkeypatch.chdir(write(tmp_path, WEAK_STEPS))
    report = command("grade", "--lecture", "4", "--exercises", ".", "--algorithm", "SuzukiKasami")
    assert "--locate" not in report.out
    (line,) = (line for line in report.out.splitlines() if "--replay" in line)
    words = shlex.split(line)
    replay = command(*words[words.index("--replay") : words.index("--gui")])
    assert "Hasty survives your steps" in replay.out


@pytest.mark.slow
def test_pytest_offers_no_locate_for_steps(tmp_path):
    folder = write(tmp_path, "STEPS = [1]")
    _, lines = typed(ROOT, "--lecture=4", f"--exercises={folder}", "-k", CASE)
    assert any("cannot be read" in line for line in lines)
    assert not any("--locate" in line for line in lines)
