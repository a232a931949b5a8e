"""Answers the why questions that a student asks in the player (player/src/questions.ts)."""

from __future__ import annotations

import msgspec
from msgspec import Struct

from emulators.base.usage_error import UsageError
from emulators.commands.configuration import prepare_data
from emulators.explanation.answer import Why
from emulators.properties import subjects
from emulators.properties.subjects import Subject
from emulators.visualization.description import DeviceView
from emulators.visualization.why_questions.inquiry import explain_subject
from emulators.visualization.why_questions.question_parser import (
    choose_receipt_subject,
    format_question,
    make_line_subject,
    make_mark_subject,
)
from emulators.website.handles import Handle
from emulators.website.messages import Answer, Ask, Outcome


class _OfValue(Struct, tag_field="about", tag="value"):
    """The last line in the state of a `view`."""

    view: DeviceView

    def subject(self) -> Subject:
        if not self.view.state:
            raise UsageError("there is no such value")
        return make_line_subject(self.view, len(self.view.state) - 1)


class _OfMark(Struct, tag_field="about", tag="mark"):
    device: int
    name: str

    def subject(self) -> Subject:
        return make_mark_subject(self.device, self.name)


class _OfDevice(Struct, tag_field="about", tag="device"):
    device: int

    def subject(self) -> Subject:
        return subjects.device(self.device)


class _OfMessage(Struct, tag_field="about", tag="message"):
    """A message, with its `receiver` at the step that has received it, if that matters."""

    serial: int
    receiver: DeviceView | None = None

    def subject(self) -> Subject:
        if self.receiver is None:
            return subjects.message(self.serial)
        return choose_receipt_subject(self.serial, self.receiver)


class _OfEffect(Struct, tag_field="about", tag="effect"):
    serial: int

    def subject(self) -> Subject:
        return subjects.ignored(self.serial)


_Question = _OfValue | _OfMark | _OfDevice | _OfMessage | _OfEffect


def ask(request: Ask) -> Outcome:
    """Repeat a run, and return why something is as it is at one of its steps."""
    try:
        subject = msgspec.json.decode(request.question, type=_Question).subject()
        config = msgspec.json.decode(request.handle, type=Handle).config()
        prepare_data(config)
    except (msgspec.DecodeError, UsageError) as error:
        return Outcome(answer=Answer("Why?", Why(problem=f"That cannot be asked: {error}")))
    why = explain_subject(config, subject, request.step)
    return Outcome(answer=Answer(format_question(subject, why.device_names), why))
