"""An answer for a class is a headline that it has seen, with the messages behind that."""

from contextlib import closing
from pathlib import Path

import pytest

from emulators.api.scripts import RunConfig, in_steps
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.why_questions.inquiry import Inquiry

pytestmark = pytest.mark.slow
SOLUTIONS = Path(__file__).parents[3] / "solutions"


def retell(lecture, algorithm, step, question, action=None):
    config = RunConfig(lecture, algorithm, "stepping", 4, seed=1, exercises=SOLUTIONS)
    config, stepper = in_steps(config)
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.go_to(step)
        if action is not None:
            stepper.do(action, as_shown=True)
            stepper.step()
        inquiry = Inquiry(config, stepper, lookahead)
        subject = inquiry.parse_question(question)
        retell_answer = inquiry.retell if question else inquiry.retell_headline
        return retell_answer(subject, inquiry.answer(subject))


def test_a_decision_has_its_key_moment_and_all_its_votes():
    why = retell(19, "TwoPhaseCommit", 16, "message 9")
    assert "every bank has voted yes" in why.sentence
    assert [step.message for step in why.steps] == [4, 5, 6, 9]


def test_a_changed_annotation_in_the_headline_has_all_messages_that_added_to_it():
    why = retell(1, "Gossip", 15, "")
    assert why.sentence == ""
    assert [step.step for step in why.steps if step.message] == [13, 14, 15]


def test_a_headline_that_follows_from_its_own_message_has_nothing_to_add():
    assert retell(4, "TokenRing", 2, "").steps == ()


def test_a_wait_leads_to_the_request_that_has_no_answer():
    why = retell(4, "Maekawa", 30, "2")
    assert [step.text for step in why.steps] == ["Device 0 receives REQUEST from device 2"]


def test_an_answer_does_not_tell_what_happens_later():
    why = retell(19, "TwoPhaseCommit", 3, "not 1")
    assert "still on its way" in why.sentence
    assert [step.step for step in why.steps] == [1]


@pytest.mark.parametrize("action", ["crash 3", "lose 1"])
def test_a_fault_in_the_same_step_is_not_why_a_message_was_sent(action):
    why = retell(19, "TwoPhaseCommit", 1, "message 1", action)
    assert why.sentence == "Coordinator 0 sends Prepare to bank 1"


def test_a_crash_elsewhere_is_not_what_became_of_a_message():
    why = retell(19, "TwoPhaseCommit", 4, "not 1", "crash 3")
    assert why.sentence == "Bank 1 receives Prepare from coordinator 0"


@pytest.mark.parametrize(
    ("question", "answer"), [("message 2", "is duplicated"), ("not 2", "on its way to bank 1")]
)
def test_a_copy_has_an_answer_of_its_own(question, answer):
    assert retell(19, "TwoPhaseCommit", 1, question, "duplicate 1").sentence.endswith(answer)
