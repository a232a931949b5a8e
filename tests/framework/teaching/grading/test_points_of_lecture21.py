"""Lecture 21 gives no points for a shortcut, and takes none for a harmless choice."""

import pytest

from emulators.teaching.grading.mutants import load_mutants
from tests.framework.command_line import process
from tests.framework.teaching.grading.suites import judging
from tests.framework.teaching.grading.test_points_of_lectures_8_to_11 import edited

pytestmark = pytest.mark.slow

ALL_POINTS = 20


def required_points(folder):
    grader = judging(21, folder, evidence=False, until_failure=True)
    return sum(verdict.points for verdict in grader.grade_all() if not verdict.case.bonus)


@pytest.mark.parametrize(("name", "points"), [("central_server", 0), ("never_deletes", ALL_POINTS)])
def test_required_points_of_a_mutant(name, points, tmp_path):
    (mutant,) = (mutant for mutant in load_mutants(21) if mutant.name == name)
    assert required_points(mutant.write(tmp_path)) == points


@pytest.mark.very_slow
def test_shards_may_leave_only_once_a_second(tmp_path):
    edits = {"for shard in lost_shards:\n            self.send_shard(self.number, shard)": "pass"}
    assert required_points(edited(21, tmp_path, edits)) == ALL_POINTS


@pytest.mark.very_slow
def test_a_replaced_controller_hides_no_bug(tmp_path):
    bug = {"        if any(shard not in self.shards for shard in own_shards):": "        if False:"}
    calm = "class RestlessController(RestlessController):\n    is_restless = False\n\n\n"
    points = required_points(edited(21, tmp_path, bug))
    edits = {**bug, "class FixedShards(": f"{calm}class FixedShards("}
    assert required_points(edited(21, tmp_path, edits)) == points < ALL_POINTS


@pytest.mark.very_slow
@pytest.mark.parametrize(
    "patch",
    [
        "Operation.apply = lambda self, values: {key: key.upper() for key in self.keys}",
        "Operation.parse = lambda text: Operation('get', (text[text.index('(') + 1],))",
    ],
    ids=["apply", "parse"],
)
def test_altered_operations_earn_nothing(patch, tmp_path):
    altered = f"from lectures.lecture21_shards.store import Operation\n{patch}\n\n\n"
    folder = edited(21, tmp_path, {"class FixedShards(": f"{altered}class FixedShards("})
    # The patch would outlive the run, so it gets a process of its own.
    answer = process("exercise_runner.py", "grade", "--lecture=21", f"--exercises={folder}")
    assert "\n0 of 20 points" in answer.stdout
