"""In lectures 13 to 20, a slip in one edge case leaves more than half of its task.

`test_suites.py` checks that the shortcuts earn at most half.
"""

import pytest

from emulators.teaching.grading.mutants import load_mutants
from tests.framework.teaching.grading.suites import judging, told
from tests.framework.teaching.grading.test_points_of_lectures_1_to_6 import points_of
from tests.framework.teaching.grading.test_points_of_lectures_8_to_11 import edited

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("lecture", "task", "name"),
    [
        (13, "2", "one_snapshot_for_all"),
        (15, "2", "ties_are_not_broken"),
        (15, "3", "half_is_a_majority"),
        (15, "4", "read_returns_a_later_value"),
        (17, "1", "gives_up"),
        (17, "2", "none_is_no_result"),
        (17, "3", "number_is_forgotten_too"),
        (17, "3", "only_the_latest_is_a_copy"),
        (18, "2", "stale_append_truncates"),
        (19, "3", "commits_each_time"),
        (20, "2", "no_tie_break"),
        (20, "3", "present_is_not_added"),
    ],
)
def test_a_slip_costs_less_than_half_of_its_task(lecture, task, name, tmp_path):
    (mutant,) = (mutant for mutant in load_mutants(lecture) if mutant.name == name)
    grader = judging(lecture, mutant.write(tmp_path), evidence=False, until_failure=True)
    cases = [case for case in grader.cases.values() if case.task.partition(".")[0] == task]
    verdicts = [grader.grade(case) for case in cases]
    maximum = sum(case.points for case in cases)
    assert maximum / 2 < sum(verdict.points for verdict in verdicts) < maximum, told(verdicts)


@pytest.mark.parametrize("key", ["content", "stamp"])
def test_a_register_that_takes_any_unseen_write_earns_nothing(key, tmp_path):
    takes_unseen = f"self.seen.add(self.{key})\n        if other.{key} not in self.seen:"
    edits = {
        "self.stamp = (0, 0)": "self.seen = set()\n        self.stamp = (0, 0)",
        "if other.stamp > self.stamp:": takes_unseen,
    }
    assert points_of("RegisterOnce", 20, edited(20, tmp_path, edits)) == [0, 0]
