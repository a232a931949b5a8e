"""The entry points of the package: `explain` a violation, or `ask` about a value or a message.

Both work by repeating the run twice. First, a `Survey` finds out how long it is, and where things
last happened. A short run is then traced as a whole. Of a long one, a `SparseTracer` traces only
the stretches that are planned from the survey. The survey of an endless loop ends once it is in
that loop, and the survey of a flood of messages once that has settled.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import cache, partial
from pathlib import Path
from typing import Any

from msgspec import structs

from emulators.engine.stand_ins.loader import ProgramCode
from emulators.execution.course.catalog import current_course
from emulators.execution.course.templates.unchanged import UnchangedCode
from emulators.execution.properties import subjects
from emulators.execution.properties.subjects import Subject
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import RunConfig, exercise_file
from emulators.execution.runs.fingerprint import RunFingerprint
from emulators.support.base.source_locations import SourceLocation
from emulators.views.explanation.answer import Why
from emulators.views.explanation.chain import answer_question, build_chain
from emulators.views.explanation.history_search import IsProvided
from emulators.views.explanation.replay import (
    CutShort,
    Repetition,
    answer_with_tracer,
    check_same_run,
    make_repetition,
    trace,
)
from emulators.views.explanation.slips import describe_slip
from emulators.views.explanation.tracing.planning import plan_stretches
from emulators.views.explanation.tracing.sparse_tracer import NamedEvents, SparseTracer
from emulators.views.explanation.tracing.statements import Statement
from emulators.views.explanation.tracing.survey import Survey
from emulators.views.explanation.tracing.tracer import MAX_EXECUTIONS, Tracer
from emulators.views.explanation.tracing.watched_values import ComputedValue
from emulators.views.explanation.violations import (
    ViolationDetector,
    find_failure_location,
    find_flood_subjects,
    find_subjects_in_run,
    has_seen_enough,
    is_endless_loop,
    is_flood,
    list_subjects,
)

_MAX_FLOOD_TICKS = 60_000
"""How far a flood is followed. What it does by then is typical of the rest."""


def explain(
    config: RunConfig,
    violation: Violation,
    *,
    original: RunFingerprint | None = None,
    recording: Path | None = None,
    program: ProgramCode | None = None,
    repeat: Repetition | None = None,
    has_flooded: bool = False,
    endless_line: SourceLocation | None = None,
) -> Why:
    """Return why the run of a configuration, or of a recording, has a violation. Never raises.

    `original` is the fingerprint of the run that has failed, and `program` is its code. The answer
    has no steps if the repetition differs in either. `repeat` repeats a run that takes more than
    its configuration, such as a graded one. `endless_line` is where an endless loop was
    interrupted, for a violation that lacks the event of that failure. `has_flooded` only saves
    time: it says that the run has reached its limit of messages.
    """
    about = list_subjects(violation)
    if repeat is None:
        repeat = make_repetition(config, recording, about)
    # If the violation is that the run goes on and on, then its beginning shows that as well.
    ends_at_limit = original is not None and original.ends_at_limit
    shows_at_start = is_flood(violation, has_flooded, ends_at_limit)

    def replay(tracer: Tracer) -> None:
        tracer.is_at_goal = ViolationDetector(violation, tracer).is_reached
        tracer.may_stop = partial(has_seen_enough, tracer, about)
        if isinstance(tracer, Survey):
            _limit_survey(tracer, violation, shows_at_start, endless_line)
        trace(tracer, repeat, program, config)
        if original is not None:
            check_same_run(tracer, original, violation)

    def answer(tracer: Tracer) -> Why:
        if shows_at_start and tracer.is_cut:
            traced_subjects = find_flood_subjects(tracer, violation, about)
        else:
            traced_subjects = find_subjects_in_run(tracer, violation, about)
        is_provided = _make_provided_code_test(config)
        why = build_chain(tracer, traced_subjects, is_provided, violation.about)
        return structs.replace(why, sentence=describe_slip(tracer))

    floods = has_flooded or shows_at_start
    named_events = NamedEvents(about, violation.events)
    question = _Question(about, named_events, replay, answer, is_flood=floods)
    return answer_with_tracer(about, partial(_answer, question))


def _limit_survey(
    survey: Survey, violation: Violation, shows_at_start: bool, endless_line: SourceLocation | None
) -> None:
    """Make the survey of an endless loop or of a flood end early."""
    if is_endless_loop(violation):
        survey.endless_line = endless_line or find_failure_location(violation)
        if survey.endless_line is None:
            survey.max_ticks_without_wait = MAX_EXECUTIONS
    elif shows_at_start:
        survey.max_ticks = _MAX_FLOOD_TICKS
        survey.max_ticks_without_wait = _MAX_FLOOD_TICKS // 2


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
    repeat = make_repetition(config, recording, about)

    def replay(tracer: Tracer) -> None:
        if read is not None:
            tracer.values[subject] = ComputedValue(subject, partial(_call_untraced, tracer, read))
        if step is not None:
            # The event is None between two tasks, when the work for the step is complete.
            tracer.is_at_goal = lambda event: event is None and tracer.steps >= step
        if subject.kind == subjects.IGNORED:  # the message may be received only later
            tracer.may_stop = partial(has_seen_enough, tracer, about)
        trace(tracer, repeat, program, config)

    def answer(tracer: Tracer) -> Why:
        if tracer.is_cut and not tracer.is_in_endless_loop:
            raise CutShort(tracer)
        why = answer_question(tracer, subject, step)
        has_passed_step = step is not None and step < tracer.steps
        if not tracer.is_cut or has_passed_step:
            return why
        # What looks like an endless loop may be a long computation, after which the run goes on.
        note = f"What happens after step {tracer.steps:,} is left out: a long loop begins there."
        return structs.replace(why, notes=(*why.notes, note))

    question = _Question(about, NamedEvents(about), replay, answer)
    return answer_with_tracer(about, partial(_answer, question))


def _call_untraced(tracer: Tracer, read: Callable[[Any], str | None], device: Any) -> str | None:
    """Return ``read(device)``, without tracing the code of the program that this may run."""
    with tracer.paused():
        return read(device)


# Short and long runs


@dataclass
class _Question:
    """A question about a run, which has to be replayed several times to answer it."""

    about: list[Subject]
    named_events: NamedEvents
    replay: Callable[[Tracer], None]
    """Repeats the run with a new tracer, as far as the question needs it."""
    answer: Callable[[Tracer], Why]
    """Reads the answer off a replay. Raises `CutShort` if the replay has ended too early."""
    is_flood: bool = False
    """Whether the run sends messages without end, so that its survey is expected to be cut."""


def _answer(question: _Question, tracer: Tracer) -> Why:
    """Answer from a trace of the whole run if that is short, and otherwise from parts of it."""
    # A statement costs about a tenth as much in a survey as in a trace.
    survey = Survey(question.about, question.named_events)
    question.replay(survey)
    is_short = not survey.is_cut and survey.ticks <= tracer.limit
    if is_short and not question.is_flood:
        question.replay(tracer)
        try:
            return question.answer(tracer)
        except CutShort:  # a comprehension has many executions in a single tick
            tracer.forget()
    return _answer_from_stretches(question, survey)


def _answer_from_stretches(question: _Question, survey: Survey) -> Why:
    """Answer a question about a long run by tracing the stretches that its survey has found."""
    if survey.is_cut and not (survey.is_in_endless_loop or question.is_flood):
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
