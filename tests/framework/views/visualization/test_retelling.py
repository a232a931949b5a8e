"""An answer for a class is a headline that it has seen, with the messages behind that."""

from contextlib import closing
from pathlib import Path

import pytest

from emulators.api.scripts import RunConfig, in_steps
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.why_questions.inquiry import Inquiry
from tests.framework.views.visualization.sentence_facts import describes_event, list_numbers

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


def test_a_decision_has_its_key_moment_and_all_its_votes(snapshot):
    why = retell(19, "TwoPhaseCommit", 16, "message 9")
    assert why.sentence == snapshot
    assert [step.message for step in why.steps] == [4, 5, 6, 9]


def test_a_changed_annotation_in_the_headline_has_all_messages_that_added_to_it():
    why = retell(1, "Gossip", 15, "")
    assert why.sentence == ""
    assert [step.step for step in why.steps if step.message] == [13, 14, 15]


def test_a_headline_that_follows_from_its_own_message_has_nothing_to_add():
    assert retell(4, "TokenRing", 2, "").steps == ()


def test_a_wait_leads_to_the_request_that_has_no_answer():
    why = retell(4, "Maekawa", 30, "2")
    (step,) = why.steps
    assert describes_event(step.text, "receive")
    assert "REQUEST" in step.text
    assert list_numbers(step.text) == [0, 2]


def test_an_answer_does_not_tell_what_happens_later(snapshot):
    why = retell(19, "TwoPhaseCommit", 3, "not 1")
    assert why.sentence == snapshot
    assert [step.step for step in why.steps] == [1]


@pytest.mark.parametrize("action", ["crash 3", "lose 1"])
def test_a_fault_in_the_same_step_is_not_why_a_message_was_sent(action):
    why = retell(19, "TwoPhaseCommit", 1, "message 1", action)
    assert describes_event(why.sentence, "send")
    assert why.sentence == retell(19, "TwoPhaseCommit", 1, "message 1").sentence


def test_a_crash_elsewhere_is_not_what_became_of_a_message():
    why = retell(19, "TwoPhaseCommit", 4, "not 1", "crash 3")
    assert describes_event(why.sentence, "receive")
    assert list_numbers(why.sentence) == [1, 0]


@pytest.mark.parametrize("question", ["message 2", "not 2"])
def test_a_copy_has_an_answer_of_its_own(question, snapshot):
    assert retell(19, "TwoPhaseCommit", 1, question, "duplicate 1").sentence == snapshot
