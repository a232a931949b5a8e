"""Answers the "why" questions that a student asks in the player.

Each class here is one kind of question, as web/site/src/player/questions.ts sends it.
"""

from __future__ import annotations

import msgspec
from msgspec import Struct

from emulators.commands.configuration import prepare_data
from emulators.execution.properties import subjects
from emulators.execution.properties.subjects import Subject
from emulators.support.base.usage_error import UsageError
from emulators.ui.website.handles import RunHandle
from emulators.ui.website.messages import Answer, Ask, Outcome
from emulators.views.explanation.answer import Why
from emulators.views.visualization.description import DeviceView
from emulators.views.visualization.why_questions.inquiry import explain_subject
from emulators.views.visualization.why_questions.question_parser import (
    choose_receipt_subject,
    format_question,
    make_annotation_subject,
    make_line_subject,
)


class _ValueQuestion(Struct, tag_field="about", tag="value"):
    """Why does a variable have its value?"""

    view: DeviceView
    """The device, with its state cut off after the line that the student has clicked."""

    def to_subject(self) -> Subject:
        """Return the subject for the last line of the state. Raises `UsageError` without one."""
        if not self.view.state:
            raise UsageError("there is no such value")
        last_line = len(self.view.state) - 1
        return make_line_subject(self.view, last_line)


class _AnnotationQuestion(Struct, tag_field="about", tag="mark"):
    """Why does a device show the mark with this name?"""

    device: int
    name: str

    def to_subject(self) -> Subject:
        return make_annotation_subject(self.device, self.name)


class _DeviceQuestion(Struct, tag_field="about", tag="device"):
    """Why is a device waiting?"""

    device: int

    def to_subject(self) -> Subject:
        return subjects.device(self.device)


class _MessageQuestion(Struct, tag_field="about", tag="message"):
    """Why was a message sent? If its receipt has changed nothing, the question is why not."""

    serial: int
    receiver: DeviceView | None = None
    """The receiver at the step at which it has received the message, if that matters."""

    def to_subject(self) -> Subject:
        if self.receiver is None:
            return subjects.message(self.serial)
        return choose_receipt_subject(self.serial, self.receiver)


class _EffectQuestion(Struct, tag_field="about", tag="effect"):
    """Why did a message have no effect?"""

    serial: int

    def to_subject(self) -> Subject:
        return subjects.ignored(self.serial)


_Question = (
    _ValueQuestion | _AnnotationQuestion | _DeviceQuestion | _MessageQuestion | _EffectQuestion
)


def answer_why(request: Ask) -> Outcome:
    """Repeat the run of a request, and answer its question about one of the steps."""
    try:
        question = msgspec.json.decode(request.question, type=_Question)
        subject = question.to_subject()
        handle = msgspec.json.decode(request.handle, type=RunHandle)
        config = handle.build_config()
        prepare_data(config)
    except (msgspec.DecodeError, UsageError) as error:
        no_answer = Why(problem=f"That cannot be asked: {error}")
        return Outcome(answer=Answer("Why?", no_answer))
    why = explain_subject(config, subject, request.step)
    return Outcome(answer=Answer(format_question(subject, why.device_names), why))
