"""An answer for a class is a headline that it has seen, with the messages behind that."""

from contextlib import closing
from pathlib import Path

import pytest

from emulators.api.scripts import RunConfig, in_steps
from emulators.visualization.lookahead import Lookahead
from emulators.visualization.why_questions.inquiry import Inquiry

pytestmark = pytest.mark.slow
SOLUTIONS = Path(__file__).parents[2] / "solutions"


def retell(lecture, algorithm, step, question):
    config = RunConfig(lecture, algorithm, "stepping", 4, seed=1, exercises=SOLUTIONS)
    config, stepper = in_steps(config)
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.go_to(step)
        inquiry = Inquiry(config, stepper, lookahead)
        subject = inquiry.parse_question(question)
        return inquiry.retell(subject, inquiry.answer(subject))


def test_a_decision_has_its_key_moment_and_all_its_votes():
    why = retell(19, "TwoPhaseCommit", 16, "message 9")
    assert "every bank has voted yes" in why.sentence
    assert [step.message for step in why.steps] == [4, 5, 6, 9]


def test_a_wait_leads_to_the_request_that_has_no_answer():
    why = retell(4, "Maekawa", 30, "2")
    assert [step.text for step in why.steps] == ["Device 0 receives REQUEST from device 2"]


def test_an_answer_does_not_tell_what_happens_later():
    why = retell(19, "TwoPhaseCommit", 3, "not 1")
    assert "still on its way" in why.sentence
    assert [step.step for step in why.steps] == [1]
