"""Answers the user's "why" questions, in the thread of the run."""

from __future__ import annotations

from typing import NamedTuple

from emulators.execution.properties.subjects import Subject
from emulators.execution.runs.stepping.shown_names import ShownNames
from emulators.ui.window.model.run_controller import RunController
from emulators.ui.window.model.run_reports import RunReport
from emulators.views.explanation.answer import Why
from emulators.views.visualization.why_questions.inquiry import Inquiry

Question = Subject | str | int | None
"""A subject, a typed text, the number of a message, or None for the failure of the run."""
_NOTHING_TO_ADD = "Nothing to add to the headline. Click a value or an arrow to ask why"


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
    is_about_headline = question == "" and not controller.describe_step(position).is_focused
    if is_about_headline and inquiry.find_headline_subject() is None:
        controller.show_note(_NOTHING_TO_ADD)
        return
    if isinstance(question, str):
        subject = inquiry.parse_question(_translate_shown_names(controller, question))
    elif isinstance(question, int):
        subject = inquiry.find_message_subject(question)
    else:
        subject = question

    why = inquiry.answer(subject)
    if is_about_headline:
        retelling = inquiry.retell_headline(subject, why)
        if not (retelling.steps or why.problem or controller.snapshot_maker.shows_code):
            controller.show_note(_NOTHING_TO_ADD)
            return
    else:
        retelling = inquiry.retell(subject, why)
    branch = stepper.branch
    answer = WhyAnswer(
        question_number, branch.number, position, subject, why, retelling, is_about_headline
    )
    if answer.explains_failure:
        controller.snapshot_maker.failure_explanations[branch] = why
    controller.report(RunReport.ANSWERED, answer)


def _translate_shown_names(controller: RunController, text: str) -> str:
    """Replace the names on the screen, such as "node 41", by those that the run stores."""
    if not text:
        return text
    return ShownNames(controller.config, controller.stepper).translate_question(text)
