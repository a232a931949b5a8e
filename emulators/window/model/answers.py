"""Answers the user's "why" questions, in the thread of the run."""

from __future__ import annotations

from typing import NamedTuple

from emulators.explanation.answer import Why
from emulators.properties.subjects import Subject
from emulators.runs.stepping.shown_names import ShownNames
from emulators.visualization.why_questions.inquiry import Inquiry
from emulators.window.model.run_controller import RunController

Question = Subject | str | int | None
"""A subject, a typed text, the number of a message, or None for the failure of the run."""


class WhyAnswer(NamedTuple):
    """An explanation, together with the question that it answers and where that was asked."""

    question_number: int
    branch: int
    position: int
    subject: Subject | None
    """What was asked about, or None for the failure of the run."""
    why: Why
    retelling: Why
    """The same answer in the lecture's words, without code."""
    explains_headline: bool = False
    """Whether the user has asked about the step itself, without naming a subject."""

    @property
    def explains_failure(self) -> bool:
        """Whether the question was why the run has failed."""
        return self.subject is None


def answer_question(
    controller: RunController, question_number: int, position: int, question: Question
) -> None:
    """Report the answer to a question about the step at `position`. The run does not move."""
    controller.rebuild_if_closed()
    stepper = controller.stepper
    inquiry = Inquiry(controller.config, stepper, controller.lookahead, position)
    if question == "" and not controller.describe_step(position).is_focused:
        _explain_headline(controller, inquiry, question_number, position)
        return
    if isinstance(question, str):
        subject = inquiry.parse_question(_translate_shown_names(controller, question))
    elif isinstance(question, int):
        subject = inquiry.find_message_subject(question)
    else:
        subject = question

    why = inquiry.answer(subject)
    retelling = inquiry.retell(subject, why)
    answer = WhyAnswer(question_number, stepper.branch.number, position, subject, why, retelling)
    if answer.explains_failure:
        controller.snapshot_maker.failure_explanations[stepper.branch] = why
    controller.report("answered", answer)


def _explain_headline(
    controller: RunController, inquiry: Inquiry, question_number: int, position: int
) -> None:
    """Report what has led to a step. If that would only repeat the headline, show a note."""
    subject = inquiry.find_headline_subject()
    if subject is not None:
        why = inquiry.answer(subject)
        retelling = inquiry.retell_headline(subject, why)
        if retelling.steps or why.problem or controller.snapshot_maker.shows_code:
            branch = controller.stepper.branch.number
            answer = WhyAnswer(
                question_number, branch, position, subject, why, retelling, explains_headline=True
            )
            controller.report("answered", answer)
            return
    controller.show_note("Nothing to add to the headline. Click a value or an arrow to ask why")


def _translate_shown_names(controller: RunController, text: str) -> str:
    """Replace the names on the screen, such as "node 41", by those that the run stores."""
    if not text:
        return text
    return ShownNames(controller.config, controller.stepper).translate_question(text)
