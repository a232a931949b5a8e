"""Answers the user's "why" questions about the step at which a stepper stands.

The terminal, the window and scripts go through `Inquiry`. The site, which has no stepper, calls
`explain_subject` directly.
"""

from __future__ import annotations

from contextlib import closing, nullcontext
from functools import partial
from typing import Any

from msgspec import structs

from emulators.engine.inspection.read_only import beside_run, only_reading
from emulators.engine.kernel.scheduler import active_scheduler
from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.course.declaration import Picture
from emulators.execution.properties import subjects
from emulators.execution.properties.subjects import Subject
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.fingerprint import take_fingerprint
from emulators.execution.runs.run_in_steps import config_with_branch
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.support.base.usage_error import UsageError
from emulators.views.explanation import queries
from emulators.views.explanation.answer import Why
from emulators.views.visualization.annotations import (
    describe_annotation_value,
    merge_annotations,
    parse_annotations,
)
from emulators.views.visualization.description import NO_ROW, Step
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.sentences import to_plain_text
from emulators.views.visualization.why_questions.question_parser import (
    APPEARANCE,
    choose_message_subject,
    make_annotation_subject,
    parse_device_index,
    parse_question,
)
from emulators.views.visualization.why_questions.retelling import Reteller


class Inquiry:
    """Asks "why" questions about a step of a stepper's current branch, without moving the stepper.

    The step is the one at `position`, or by default wherever the stepper stands when it is asked.
    `lookahead` provides the descriptions of the steps.
    """

    def __init__(
        self, config: RunConfig, stepper: Stepper, lookahead: Lookahead, position: int | None = None
    ) -> None:
        self._config = config
        self._stepper = stepper
        self._lookahead = lookahead
        self._position = position

    @property
    def _step(self) -> Step:
        position = self._stepper.position if self._position is None else self._position
        return self._describe_step(position)

    def _describe_step(self, position: int) -> Step:
        return self._lookahead.describe_step(self._config, self._stepper, position)

    def parse_question(self, text: str) -> Subject | None:
        """Return the subject of a typed question. Raises `UsageError` for an invalid one.

        An empty question is about the headline of this step. If that is a failure, the result is
        None.
        """
        if text.strip(" ?"):
            device = parse_device_index(text)
            if device is not None:  # only a selected device is sure to have its state in the step
                self._lookahead.select(self._config, device)
            return parse_question(text, self._step, self._lookahead.rows)

        if self._step.is_focused:
            return None
        subject = self.find_headline_subject()
        if subject is None:
            raise UsageError("there is nothing to add; ask about a value, as in: why 1 table[5]")
        return subject

    def find_headline_subject(self) -> Subject | None:
        """Return what the headline is about, or None if the program has no part in it.

        That is the message that a device sends, or else the annotation that it changes, or else the
        message that it receives.
        """
        step = self._step
        if step.event == NO_ROW:
            return None
        event, *later_events = self._lookahead.rows[step.event : step.rows]
        if any(row.by_person and row.kind in FAULT_BY_EVENT for row in later_events):
            return None
        if event.kind != "send" and event.device is not None:
            for annotation in step.devices[event.device].marks:
                if annotation.changed:
                    return make_annotation_subject(event.device, annotation.name)
        if not event.message:
            return None
        if step.is_key_moment and event.kind == "receive":
            return subjects.ignored(event.message)  # This asks what the receiver has done with it.
        return self.find_message_subject(event.message)

    def find_message_subject(self, serial: int) -> Subject:
        """Return the subject for a message: why it was sent, or why it has changed nothing."""
        row_count = self._step.rows  # describing the step may add to the rows
        rows = self._lookahead.rows[:row_count]
        return choose_message_subject(serial, rows, self._describe_step)

    def answer(self, subject: Subject | None) -> Why:
        """Explain a subject as it is at this step. For None, explain why the run has failed."""
        program = self._stepper.branch.program
        config = config_with_branch(self._config, self._stepper)
        step = self._step
        if subject is not None:
            return explain_subject(config, subject, step.number, program)
        violation = self._lookahead.findings.violation if step.failure else None
        if violation is None:
            return Why(problem="The run has not failed up to this step.")
        emulator = self._stepper.emulator
        original = take_fingerprint(emulator, is_over=emulator.closed)
        return queries.explain(config, violation, original=original, program=program)

    def retell(self, subject: Subject | None, why: Why) -> Why:
        """Return the result of `answer` for a reader who does not see the code."""
        if subject is None:
            return why.without_code()
        return Reteller(self._step, self._lookahead.rows, self._describe_step).retell(subject, why)

    def retell_headline(self, subject: Subject | None, why: Why) -> Why:
        """Like `retell`, but without repeating the headline. No steps means nothing to add."""
        step = self._step
        retelling = self.retell(subject, why)
        if retelling.sentence == to_plain_text(step.sentence):
            retelling = structs.replace(retelling, sentence="")
        message = self._lookahead.rows[step.event].message
        # The diagram already shows the arrow of the step's own message.
        has_other_event = any(
            entry.step < step.number and (not message or entry.message != message)
            for entry in retelling.steps
        )
        return retelling if has_other_event else structs.replace(retelling, steps=())


def explain_subject(
    config: RunConfig, subject: Subject, step: int | None, program: ProgramCode | None = None
) -> Why:
    """Explain a subject as it is at a step of a run, or at its end if `step` is None.

    `program` is the code of the original run, with which the replay detects later edits.
    """
    if subject.kind == subjects.CALL and subject.path[0] == APPEARANCE:
        # An annotation is traced like a value, whose text is computed from the device.
        annotation_name = subject.path[1]
        annotation_as_value = Subject(subjects.VALUE, subject.device, (f"“{annotation_name}”",))
        read = partial(_read_annotation, config.declared_lecture.picture, annotation_name)
        return queries.ask(config, annotation_as_value, step, program=program, read=read)

    why = queries.ask(config, subject, step, program=program)
    if subject.kind == subjects.DEVICE:
        # Where a device waits is a fact about this step, so there is no other step to go to.
        return structs.replace(why, step=None)
    return why


def _read_annotation(picture: Picture, name: object, device: Any) -> str | None:
    scheduler = active_scheduler()
    isolation = beside_run(scheduler) if scheduler else nullcontext()
    with isolation, only_reading(device):
        lecture_appearance = picture.marks(device) if picture.marks else None
        lecture_annotations = parse_annotations(lecture_appearance or {})
        annotations = merge_annotations(lecture_annotations, parse_annotations(device.appearance()))
    for annotation in annotations:
        if annotation.name == name:
            return describe_annotation_value(annotation)
    return None


def find_next_subject(why: Why) -> Subject | None:
    """Return the question that follows an answer, if there is one: why its message was sent."""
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
