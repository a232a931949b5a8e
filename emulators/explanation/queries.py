"""The entry points of the package: `explain` a violation, or `ask` about a value or a message.

Both work by tracing a replay of the run. A short run is traced as a whole. A long one is repeated
twice: a `Survey` finds out where things last happened, and a `SparseTracer` then traces only the
stretches that are planned from that. The survey of an endless loop ends once it is in that loop,
and the survey of a flood of messages once that has settled.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache, partial
from pathlib import Path
from typing import Any

from msgspec import structs

from emulators.base.source_locations import SourceLocation
from emulators.course.catalog import current_course
from emulators.course.unchanged_code import UnchangedCode
from emulators.explanation.answer import Why
from emulators.explanation.chain import answer_question, build_chain
from emulators.explanation.history_search import IsProvided
from emulators.explanation.replay import (
    CutShort,
    Repetition,
    answer_with_tracer,
    make_repetition,
    trace,
)
from emulators.explanation.slips import describe_slip
from emulators.explanation.tracing.planning import plan_stretches
from emulators.explanation.tracing.sparse_tracer import NamedEvents, SparseTracer
from emulators.explanation.tracing.statements import Statement
from emulators.explanation.tracing.survey import Survey
from emulators.explanation.tracing.tracer import MAX_EXECUTIONS, Tracer
from emulators.explanation.tracing.watched_values import ComputedValue
from emulators.explanation.violations import (
    find_failure_location,
    find_flood_subjects,
    find_subjects_in_run,
    has_seen_enough,
    is_endless_loop,
    is_flood,
    list_subjects,
    make_stop_condition,
)
from emulators.properties import subjects
from emulators.properties.subjects import Subject
from emulators.properties.violation import Violation
from emulators.runs.config import RunConfig, exercise_file
from emulators.stand_ins.loader import ProgramCode

_MAX_MESSAGES_IN_SHORT_RUN = 5_000
"""A run with more messages is probably long, so no attempt is made to trace it as a whole."""
_MAX_STEPS_IN_SHORT_RUN = 2 * _MAX_MESSAGES_IN_SHORT_RUN
"""Each message is sent in one step, and received in another."""
_MAX_FLOOD_TICKS = 60_000
"""How far a flood is followed. What it does by then is typical of the rest."""


def explain(
    config: RunConfig,
    violation: Violation,
    *,
    recording: Path | None = None,
    program: ProgramCode | None = None,
    repeat: Repetition | None = None,
    messages: int = 0,
    has_flooded: bool = False,
    endless_line: SourceLocation | None = None,
) -> Why:
    """Return why the run of a configuration, or of a recording, has a violation. Never raises.

    `program` is the code of the original run. `repeat` repeats a run that takes more than its
    configuration, such as a graded one. `endless_line` is where an endless loop was interrupted,
    for a violation that lacks the event of that failure.

    Two hints only save time: `messages` is the number of messages that the run has sent, and
    `has_flooded` says that it has reached its limit of messages.
    """
    about = list_subjects(violation)
    if repeat is None:
        repeat = make_repetition(config, recording, about)
    shows_at_start = is_flood(violation, has_flooded)
    question = _ViolationQuestion(
        config=config,
        program=program,
        repeat=repeat,
        about=about,
        named_events=NamedEvents(about, violation.events),
        is_flood=has_flooded or shows_at_start,
        violation=violation,
        shows_at_start=shows_at_start,
        endless_line=endless_line,
    )
    is_long_run = (
        question.is_flood
        or is_endless_loop(violation)
        or messages > _MAX_MESSAGES_IN_SHORT_RUN
        or any(_is_late_message(subject) for subject in about)
    )
    return answer_with_tracer(about, partial(_answer, question, is_long_run=is_long_run))


def ask(
    config: RunConfig,
    subject: Subject,
    step: int | None = None,
    *,
    recording: Path | None = None,
    program: ProgramCode | None = None,
    read: Callable[[Any], str | None] | None = None,
) -> Why:
    """Return why a subject is as it is at a step of a run, or at its end. Never raises.

    `program` is the code of the original run. `read` is for a value that is not an attribute, such
    as an annotation in the picture: it computes the value's text from the device.
    """
    about = [subject]
    question = _SubjectQuestion(
        config=config,
        program=program,
        repeat=make_repetition(config, recording, about),
        about=about,
        named_events=NamedEvents(about),
        is_flood=False,
        subject=subject,
        step=step,
        read=read,
    )
    is_long_run = step is not None and step > _MAX_STEPS_IN_SHORT_RUN
    return answer_with_tracer(about, partial(_answer, question, is_long_run=is_long_run))


@dataclass
class _Question(ABC):
    """A question about a run. It can replay that run with any tracer, and read off the answer."""

    config: RunConfig
    program: ProgramCode | None
    repeat: Repetition
    about: list[Subject]
    named_events: NamedEvents
    is_flood: bool
    """Whether the run sends messages without end, so that its survey is expected to be cut."""

    def replay(self, tracer: Tracer) -> None:
        """Repeat the run with a tracer, as far as the question needs it."""
        self.configure(tracer)
        trace(tracer, self.repeat, self.program, self.config)

    @abstractmethod
    def configure(self, tracer: Tracer) -> None:
        """Tell a new tracer what to watch, and when it may stop."""

    @abstractmethod
    def answer(self, tracer: Tracer) -> Why:
        """Return the answer after a replay. Raises `CutShort` if the replay has ended too early."""


@dataclass
class _ViolationQuestion(_Question):
    """The question why a run has a violation."""

    violation: Violation
    shows_at_start: bool
    """Whether the violation is that the run goes on and on, which its beginning shows as well."""
    endless_line: SourceLocation | None

    def configure(self, tracer: Tracer) -> None:
        """Tell a new tracer how to recognize the violation, and when it may stop."""
        tracer.is_at_goal = make_stop_condition(self.violation, tracer)
        tracer.may_stop = partial(has_seen_enough, tracer, self.about)
        if isinstance(tracer, Survey):
            self._limit_survey(tracer)

    def _limit_survey(self, survey: Survey) -> None:
        """Make the survey of an endless loop or of a flood end early."""
        if is_endless_loop(self.violation):
            survey.endless_line = self.endless_line or find_failure_location(self.violation)
            if survey.endless_line is None:
                survey.max_ticks_without_wait = MAX_EXECUTIONS
        elif self.shows_at_start:
            survey.max_ticks = _MAX_FLOOD_TICKS
            survey.max_ticks_without_wait = _MAX_FLOOD_TICKS // 2

    def answer(self, tracer: Tracer) -> Why:
        """Return the explanation of the violation, from the history of a replay."""
        if self.shows_at_start and tracer.is_cut:
            traced_subjects = find_flood_subjects(tracer, self.violation, self.about)
        else:
            traced_subjects = find_subjects_in_run(tracer, self.violation, self.about)
        is_provided = _make_provided_code_test(self.config)
        why = build_chain(tracer, traced_subjects, is_provided, self.violation.about)
        return structs.replace(why, sentence=describe_slip(tracer))


@dataclass
class _SubjectQuestion(_Question):
    """The question why a subject is as it is at a step, or at the end of a run."""

    subject: Subject
    step: int | None
    read: Callable[[Any], str | None] | None

    def configure(self, tracer: Tracer) -> None:
        """Tell a new tracer how to read the subject, and to stop after the step in question."""
        if self.read is not None:
            compute = partial(_call_untraced, tracer, self.read)
            tracer.values[self.subject] = ComputedValue(self.subject, compute)
        step = self.step
        if step is not None:
            # The event is None between two tasks, when the work for the step is complete.
            tracer.is_at_goal = lambda event: event is None and tracer.steps >= step
        if self.subject.kind == subjects.IGNORED:  # the message may be received only later
            tracer.may_stop = partial(has_seen_enough, tracer, self.about)

    def answer(self, tracer: Tracer) -> Why:
        """Return the answer from the history of a replay, with a note if a part is missing."""
        if tracer.is_cut and not tracer.is_in_endless_loop:
            raise CutShort(tracer)
        why = answer_question(tracer, self.subject, self.step)
        has_passed_step = self.step is not None and self.step < tracer.steps
        if not tracer.is_cut or has_passed_step:
            return why
        # What looks like an endless loop may be a long computation, after which the run goes on.
        note = f"What happens after step {tracer.steps:,} is left out: a long loop begins there."
        return structs.replace(why, notes=(*why.notes, note))


def _answer(question: _Question, tracer: Tracer, is_long_run: bool) -> Why:
    """Answer from a trace of the whole run if that is short, and otherwise from parts of it."""
    if not is_long_run:
        question.replay(tracer)
        try:
            return question.answer(tracer)
        except CutShort:  # the run is long after all, so free this history and start over
            tracer.forget()
    return _answer_from_stretches(question)


def _answer_from_stretches(question: _Question) -> Why:
    """Answer a question about a long run: survey it, and then trace the stretches that matter."""
    survey = Survey(question.about, question.named_events)
    question.replay(survey)
    if survey.is_cut and not (survey.is_stuck or question.is_flood):
        raise CutShort(survey)
    plan = plan_stretches(survey, question.about, question.is_flood)
    survey.forget()

    sparse_tracer = SparseTracer(question.about, question.named_events, plan)
    try:
        question.replay(sparse_tracer)
        return question.answer(sparse_tracer)
    except CutShort:
        raise CutShort(survey) from None  # the survey has come further, so report its count
    finally:
        sparse_tracer.forget()


def _call_untraced(tracer: Tracer, read: Callable[[Any], str | None], device: Any) -> str | None:
    """Return ``read(device)``, without tracing the code of the program that this may run."""
    with tracer.paused():
        return read(device)


def _is_late_message(subject: Subject) -> bool:
    """Return whether a subject is a message with so high a serial that its run must be long."""
    if subject.kind not in (subjects.MESSAGE, subjects.IGNORED):
        return False
    serial = subject.path[0]
    return isinstance(serial, int) and serial > _MAX_MESSAGES_IN_SHORT_RUN


def _make_provided_code_test(config: RunConfig) -> IsProvided:
    """Return a function that tells whether a statement was provided by the course.

    A provided statement is unchanged from the template, or lies in an exercise folder of the course
    other than the one that the student works in.
    """
    template = UnchangedCode(config.lecture)
    course_folders = {Path(root, "exercises").resolve() for root in current_course().roots}
    course_folders.discard(exercise_file(config).parent.resolve())

    @cache
    def is_provided(statement: Statement) -> bool:
        file = statement.function.file
        if Path(file).parent in course_folders:
            return True
        return template.is_provided_line(file, statement.lines[0])

    return is_provided
