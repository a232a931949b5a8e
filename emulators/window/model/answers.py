"""Answers of a run to the question why, which its thread works out."""

from __future__ import annotations

from typing import NamedTuple

from emulators.explanation.answer import Why
from emulators.properties.subjects import Subject
from emulators.visualization.why_questions.inquiry import Inquiry
from emulators.window.model.run_controller import Walk

Question = Subject | str | int | None
"""A subject, a typed text, the number of a message, or None for the failure of the run."""


class Answer(NamedTuple):
    """The answer to the question with a `number`, which was asked at a `position` of a branch.

    Without a `subject` it explains the failure.
    """

    number: int
    branch: int
    position: int
    subject: Subject | None
    why: Why


def answer(walk: Walk, number: int, position: int, question: Question) -> None:
    """Report the answer to a question about a step. The run stays where it is."""
    walk.rebuild_if_closed()
    inquiry = Inquiry(walk.config, walk.stepper, walk.maker.lookahead, position)
    if isinstance(question, str):
        question = inquiry.parse_question(question)
    elif isinstance(question, int):
        question = inquiry.ask_about_message(question)
    why = inquiry.answer(question)
    if question is None:
        walk.maker.chains[walk.stepper.branch] = why
    walk.report("answered", Answer(number, walk.stepper.branch.number, position, question, why))
