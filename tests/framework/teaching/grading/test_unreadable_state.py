"""A program whose state cannot be read keeps its points if it finishes, and only then."""

import pytest

from emulators.teaching.grading.outcome import Outcome

pytestmark = pytest.mark.slow

PROGRAM = """
import itertools
from emulators.api.students import Device, MessageStub

class Largest(Device):
    def run(self):
        self.medium.send(MessageStub(self.index, 1 - self.index))
        self.medium.wait_for_message()
        if self.index == 0:
            for _ in itertools.{}([None] * 120):
                self.medium.wait_for_next_round()
            self.medium.send(MessageStub(0, 1))
        else:
            self.medium.wait_for_message()
"""
CASES = pytest.mark.parametrize(
    "case",
    [
        "runs(devices=(2,), seeds=2).satisfy('termination')",
        "runs(devices=(2,), seeds=2).satisfy('deadlock')",
        "stress(devices=(2,), runs=2).satisfy('deadlock')",
        "stress(devices=(2,), runs=2).satisfy('none')",
        "schedules(devices=2, states=20).satisfy()",
        "schedules(devices=2, states=20).satisfy('deadlock')",
    ],
)


def grade(example, case, iterator):
    (example.folder / "right/exercise42.py").write_text(PROGRAM.format(iterator), "utf-8")
    example.write_case(f"submission.{case}")
    return example.grade("right")


@CASES
def test_an_unreadable_wait_keeps_its_points(example, case):
    assert grade(example, case, "chain").outcome is Outcome.PASSED


@CASES
def test_an_unreadable_hang_earns_nothing(example, case):
    verdict = grade(example, case, "cycle")
    assert verdict.outcome in (Outcome.FAILED, Outcome.COULD_NOT_RUN)
    assert "forever" not in verdict.happened
