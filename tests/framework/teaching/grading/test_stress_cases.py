"""A case can attack a submission, and the evidence of a broken promise is short."""

import re
from pathlib import Path

import pytest

from emulators.api.suites import case
from emulators.engine.simulation.faults.adversary import Adversary
from emulators.support.bootstrap.file_locations import PROVIDED_COURSE_DIR
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.single_case import grade_case
from tests.framework.teaching.grading.test_short_runs import events

SOLUTIONS = Path(PROVIDED_COURSE_DIR, "tests", "solutions")


def verdict(lecture, algorithm, judge, folder=SOLUTIONS, **options):
    def test_it(submission):
        """It holds."""
        judge(submission)

    (made,) = get_cases(case(algorithm)(test_it))
    return grade_case(made, Submission(lecture, folder, **options))


@pytest.mark.slow
def test_a_passed_case_says_against_which_faults():
    found = verdict(13, "Bank", lambda submission: submission.stress(runs=4).satisfy())
    assert found.outcome is Outcome.PASSED
    assert "4 runs of" in found.looked_at
    assert "against an adversary (delay)" in found.looked_at


@pytest.mark.slow
def test_an_untouched_template_is_not_yet_implemented():
    found = verdict(
        13, "Bank", lambda it: it.stress(runs=4).satisfy(), Path(PROVIDED_COURSE_DIR, "exercises")
    )
    assert found.outcome is Outcome.NOT_YET_IMPLEMENTED


@pytest.mark.very_slow
def test_the_evidence_of_a_find_is_short_and_recorded(tmp_path):
    def judge(submission):
        busy = {"FIFO": False, "SNAPSHOTS": 4, "TRANSFERS": 20}
        submission.stress(runs=40, settings=busy).satisfy("channel_states")

    found = verdict(13, "Bank", judge, out=tmp_path)
    assert re.search(r"fails in run \d+ against an adversary", found.evidence.run)
    assert events(found)["receive"] < 60  # of 135 before shrinking


@pytest.mark.slow
def test_the_evidence_of_a_failing_seed_is_shrunk(tmp_path):
    def judge(submission):
        lossy = {"loss": 0.3}
        submission.runs(devices=(6,), seeds=1, network=lossy).satisfy("all_secrets_known")

    assert events(verdict(1, "Gossip", judge, out=tmp_path))["receive"] < 10  # of 20


class Deaf(Adversary):
    def on_send(self, event):
        self.lose(event)


class Clumsy(Adversary):
    def on_send(self, event):
        self.crash(99)


@pytest.mark.parametrize(("kind", "outcome"), [(Deaf, "FAILED"), (Clumsy, "SUITE_ERROR")])
def test_a_case_has_an_adversary_of_its_own_whose_mistakes_are_not_the_students(kind, outcome):
    def judge(submission):
        submission.runs(devices=(3,), seeds=1, adversary=kind).satisfy("all_secrets_known")

    assert verdict(1, "Gossip", judge).outcome.name == outcome


HALF_DONE = """
from emulators.api.students import Device, MessageStub, todo

class Half(Device):
    def run(self):
        self.greet()
        self.part()

    def greet(self):
        self.medium.send(MessageStub(self.index, 0))

    def part(self):
        todo("part: say goodbye")
"""


@pytest.mark.parametrize(
    ("part", "outcome"), [("greet", Outcome.PASSED), ("part", Outcome.NOT_YET_IMPLEMENTED)]
)
def test_an_open_part_costs_only_the_cases_that_are_about_it(part, outcome, tmp_path):
    def test_it(submission):
        """It holds."""
        submission.stress(runs=3).satisfy("termination")

    (tmp_path / "exercise1.py").write_text(HALF_DONE)
    (made,) = get_cases(case("Half", parts=(part,))(test_it))
    assert grade_case(made, Submission(1, tmp_path)).outcome is outcome
