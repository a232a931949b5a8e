"""Lecture 21 reports the turn in which a group makes its mistake, and not the later harm."""

import re

import pytest

from tests.framework.command_line import command
from tests.framework.teaching.grading.suites import judging
from tests.framework.teaching.grading.test_points_of_lectures_8_to_11 import edited, mutant
from tests.framework.teaching.grading.test_variants_of_lecture21 import COMPARES_ONLY_ATTEMPTS

pytestmark = pytest.mark.slow

FINISHES = "        self.finished.add(decision.attempt)\n"
CLEARS_LOCKS = {FINISHES: f"{FINISHES}        self.locks.clear()\n"}
ANSWERS_LATE = {
    "self.answer(voting.request, values)": (
        "home = self.shards[shard_of(voting.request.operation.keys[0])]\n"
        "            home.answered[voting.request.source] = (voting.request.number, values)"
    )
}


def report(folder, case):
    grader = judging(21, folder)
    verdict = grader.grade(grader.cases[case])
    return " ".join(" ".join([verdict.happened, *verdict.evidence.lines]).split())


@pytest.mark.very_slow
@pytest.mark.parametrize("edits", [CLEARS_LOCKS, CLEARS_LOCKS | ANSWERS_LATE], ids=["now", "late"])
def test_foreign_release_is_shown_whenever_the_result_arrives(edits, tmp_path):
    text = report(edited(21, tmp_path, edits), "conflicting_transactions")
    assert re.search(r"unlocks key \w, although it has voted yes", text)
    assert "self.locks.clear()" in text


@pytest.mark.very_slow
def test_foreign_release_is_shown_if_attempts_have_their_own_class(tmp_path):
    folder = edited(21, tmp_path, CLEARS_LOCKS | COMPARES_ONLY_ATTEMPTS)
    assert "although it has voted yes" in report(folder, "conflicting_transactions")


@pytest.mark.very_slow
def test_wrong_result_is_shown_if_the_groups_cannot_be_copied(tmp_path):
    nesting = "        self.nested = []\n        for _ in range(100_000):\n"
    nesting += "            self.nested = [self.nested]\n"
    edits = {"        self.attempts = 0\n": f"        self.attempts = 0\n{nesting}"}
    text = report(edited(21, tmp_path, CLEARS_LOCKS | edits), "conflicting_transactions")
    assert text.startswith("no order of")


def test_dropped_transfer_is_shown(tmp_path):
    text = report(mutant(21, "early_transfer_confirmed", tmp_path), "groups_leave_and_join")
    assert "Group 1 receives Transfer #2 shard 0" in text
    assert "def on_transfer" in text


@pytest.mark.parametrize(
    ("name", "case", "method"),
    [
        ("late_prepare", "a_fault_at_each_message", "on_prepare"),
        ("transfer_twice", "old_messages", "on_transfer"),
        ("participant_never_writes", "transactions", "on_decision"),
    ],
)
def test_faulty_method_is_shown(name, case, method, tmp_path):
    assert f"def {method}" in report(mutant(21, name, tmp_path), case)


def test_plain_run_notices_a_lost_shard(tmp_path):
    folder = mutant(21, "early_transfer_confirmed", tmp_path)
    program = ("--lecture", 21, "--algorithm", "MovingShards", "--exercises", folder)
    answer = command(*program, "--type", "async", "--devices", 6, "--seed", 4, "--quiet")
    assert answer.status == 1
    assert re.search(r"Finished, but no group has shard \d", answer.out)


def test_shard_that_moves_while_locked_fails_the_search(tmp_path):
    grader = judging(21, mutant(21, "moves_locked_shard", tmp_path))
    verdict = grader.grade(grader.cases["every_order_of_a_move_and_a_transaction"])
    assert verdict.outcome == "failed"
