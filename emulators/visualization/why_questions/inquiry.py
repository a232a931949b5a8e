"""Inquiry: asks why of the branch and the position at which a stepper stands."""

from __future__ import annotations

from contextlib import closing, nullcontext
from functools import partial
from typing import Any

from msgspec import structs

from emulators.base.usage_error import UsageError
from emulators.course.declaration import Picture
from emulators.explanation import queries
from emulators.explanation.answer import Why
from emulators.kernel.scheduler import active_scheduler
from emulators.properties import subjects
from emulators.properties.subjects import Subject
from emulators.runs.config import RunConfig
from emulators.runs.stepping.run_in_steps import config_with_branch
from emulators.runs.stepping.stepper import Stepper
from emulators.simulation.read_only import beside_run, only_reading
from emulators.stand_ins.loader import ProgramCode
from emulators.stand_ins.output_capture import suppress_output
from emulators.visualization.description import Step
from emulators.visualization.lookahead import Lookahead
from emulators.visualization.marks import marks_of, merged, value_in_words
from emulators.visualization.why_questions.question_parser import (
    APPEARANCE,
    choose_message_subject,
    parse_device_index,
    parse_question,
)


class Inquiry:
    """Asks why of a stepper, whose steps a `lookahead` describes. It never moves the stepper.

    Questions are about the step at a `position`, by default about the one at which it stands.
    """

    def __init__(
        self, config: RunConfig, stepper: Stepper, lookahead: Lookahead, position: int | None = None
    ) -> None:
        self._position = position
        self._config, self._stepper, self._lookahead = config, stepper, lookahead
        self._step_at = partial(lookahead.step, config, stepper)

    @property
    def _step(self) -> Step:
        return self._step_at(self._stepper.position if self._position is None else self._position)

    def parse_question(self, text: str) -> Subject | None:
        """Return the subject of a typed question. Raises `UsageError` if there is no such thing.

        Without a text it is the message of the present step, or None for a failure that shows here.
        """
        if text.strip(" ?"):
            if (device := parse_device_index(text)) is not None:
                self._lookahead.select(self._config, device)
            return parse_question(text, self._step, self._lookahead.rows)
        step = self._step
        if step.is_focused:
            return None
        if step.event < 0:
            raise UsageError("this step has no message; ask about a value, as in: why 1 table[5]")
        return self.ask_about_message(self._lookahead.rows[step.event].message)

    def ask_about_message(self, serial: int) -> Subject:
        """Return what one asks of a message: why it was sent, or why it has changed nothing."""
        count = self._step.rows
        return choose_message_subject(serial, self._lookahead.rows[:count], self._step_at)

    def answer(self, subject: Subject | None) -> Why:
        """Return why a subject is as it is at this step; for None, why the run has failed."""
        branch = self._stepper.branch
        config = config_with_branch(self._config, self._stepper)
        if subject is not None:
            return explain_subject(config, subject, self._step.number, branch.program)
        violation = self._lookahead.findings.violation if self._step.failure else None
        if violation is None:
            return Why(problem="The run has not failed up to this step.")
        return queries.explain(config, violation, program=branch.program)


def explain_subject(
    config: RunConfig, subject: Subject, step: int | None, program: ProgramCode | None = None
) -> Why:
    """Return why a subject is as it is at a step of a run. A mark is watched as a value is.

    Where a device waits is an answer about this step, and leads to no other.
    """
    if subject.kind == subjects.DEVICE:
        return structs.replace(queries.ask(config, subject, step, program=program), step=None)
    if subject.kind != subjects.CALL or subject.path[0] != APPEARANCE:
        return queries.ask(config, subject, step, program=program)
    name = subject.path[1]
    shown = Subject(subjects.VALUE, subject.device, (f"“{name}”",))
    read = partial(_text_of_mark, config.declared_lecture.picture, name)
    return queries.ask(config, shown, step, program=program, read=read)


def _text_of_mark(picture: Picture, name: object, device: Any) -> str | None:
    """Return what a device shows under a name, or None."""
    scheduler = active_scheduler()
    with beside_run(scheduler) if scheduler else nullcontext(), only_reading(device):
        declared = marks_of((picture.marks and picture.marks(device)) or {})
        marks = merged(declared, marks_of(device.appearance()))
    return next((value_in_words(mark) for mark in marks if mark.name == name), None)


def find_next_subject(why: Why) -> Subject | None:
    """Return what one asks next to follow an answer: why its message was sent."""
    return subjects.message(why.message) if why.message else None


def ask_why(config: RunConfig, stepper: Stepper, question: str = "") -> Why:
    """Ask a "why" question about the current step, and return the explanation.

    `question` is what you would type after `why` in the terminal, such as `"1 routing_table[5]"`,
    `"message 7"` or `"not 7"`. The stepper moves to the step that the answer refers to. To go
    further back, ask `f"message {why.message}"` next. Raises `UsageError` for an invalid question.
    """
    with closing(Lookahead()) as lookahead:
        inquiry = Inquiry(config, stepper, lookahead)
        subject = inquiry.parse_question(question)
        why = inquiry.answer(subject)
    if subject is not None and why.step is not None:
        with suppress_output():
            stepper.go_to(why.step)
    return why
