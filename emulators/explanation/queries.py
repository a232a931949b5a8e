"""Queries about a run, which are answered by tracing a replay of it.

A short run is traced as a whole. A long one is repeated twice more: a `survey` finds out where
things have last happened, and a `sparse_tracer` then traces the stretches that `planning` chooses.
The survey of an endless loop ends once it is in that loop, and that of a flood once it has settled.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import cache, partial
from pathlib import Path
from typing import Any, NamedTuple

from msgspec import structs

from emulators.base.source_locations import SourceLocation
from emulators.course.catalog import current_course
from emulators.course.unchanged_code import UnchangedCode
from emulators.explanation.answer import Why
from emulators.explanation.chain import answer_question, build_chain
from emulators.explanation.history_search import IsProvided
from emulators.explanation.replay import CutShort, Repetition, make_repetition, trace, with_tracer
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

_LATE_MESSAGE = 5_000
"""A run with so many messages is probably long, so nobody tries to trace it as a whole."""
_TICKS_OF_FLOOD = 60_000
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

    `program` is the code of the first run. `repeat` does the run, where `prepared` cannot.
    `messages` is the number that the run has sent, and `has_flooded` says that it has reached its
    limit of messages. Both only save time. `endless_line` is where an endless loop was interrupted,
    for a violation that does not have the event of that failure.
    """
    about = list_subjects(violation)
    is_loop = is_endless_loop(violation)
    shows_early = is_flood(violation, has_flooded)

    def replay(tracer: Tracer) -> None:
        tracer.is_enough = make_stop_condition(violation, tracer)
        tracer.may_stop = partial(has_seen_enough, tracer, about)
        if isinstance(tracer, Survey) and is_loop:
            tracer.endless_line = endless_line or find_failure_location(violation)
            if tracer.endless_line is None:
                tracer.max_ticks_without_wait = MAX_EXECUTIONS
        elif isinstance(tracer, Survey) and shows_early:
            tracer.max_ticks = _TICKS_OF_FLOOD
            tracer.max_ticks_without_wait = _TICKS_OF_FLOOD // 2
        trace(tracer, repeat or make_repetition(config, recording, about), program, config)

    def answer(tracer: Tracer) -> Why:
        if shows_early and tracer.is_cut:
            reached = find_flood_subjects(tracer, violation, about)
        else:
            reached = find_subjects_in_run(tracer, violation, about)
        return build_chain(tracer, reached, _given_code(config), violation.about)

    named = NamedEvents(about, violation.events)
    question = _Question(about, named, replay, answer, is_flood=shows_early or has_flooded)
    is_late = is_loop or question.is_flood or messages > _LATE_MESSAGE or _names_late_message(about)
    return with_tracer(about, partial(_answer, question, is_late=is_late))


def ask(
    config: RunConfig,
    subject: Subject,
    step: int | None = None,
    *,
    recording: Path | None = None,
    program: ProgramCode | None = None,
    read: Callable[[Any], str | None] | None = None,
) -> Why:
    """Return why something is as it is at a step of a run, or at its end. Never raises.

    `read` computes the text of a value that is no attribute, such as a mark, from its device.
    """

    def replay(tracer: Tracer) -> None:
        if read is not None:
            tracer.values[subject] = ComputedValue(subject, partial(tracer.untraced, read))
        if step is not None:
            tracer.is_enough = lambda happening: happening is None and tracer.steps >= step
        tracer.may_stop = lambda: (
            subject.kind != subjects.IGNORED or has_seen_enough(tracer, [subject])
        )
        trace(tracer, make_repetition(config, recording, [subject]), program, config)

    def answer(tracer: Tracer) -> Why:
        if tracer.is_cut and not tracer.is_in_endless_loop:
            raise CutShort(tracer)
        why = answer_question(tracer, subject, step)
        if not tracer.is_cut or (step is not None and step < tracer.steps):
            return why
        # What looks like an endless loop may be a long computation, after which the run goes on.
        note = f"What happens after step {tracer.steps:,} is left out: a long loop begins there."
        return structs.replace(why, notes=(*why.notes, note))

    question = _Question([subject], NamedEvents([subject]), replay, answer)
    is_late = step is not None and step > 2 * _LATE_MESSAGE
    return with_tracer([subject], partial(_answer, question, is_late=is_late))


class _Question(NamedTuple):
    """How to repeat a run with any tracer, and how to get the answer from its history."""

    about: Sequence[Subject]
    named: NamedEvents
    replay: Callable[[Tracer], None]
    answer: Callable[[Tracer], Why]
    is_flood: bool = False


def _answer(question: _Question, tracer: Tracer, is_late: bool) -> Why:
    """Answer from the whole run if it is short, and otherwise from the stretches that matter."""
    if not is_late:
        question.replay(tracer)
        with suppress(CutShort):
            return question.answer(tracer)
        tracer.forget()

    survey = Survey(question.about, question.named)
    question.replay(survey)
    if survey.is_cut and not (survey.is_stuck or question.is_flood):
        raise CutShort(survey)
    plan = plan_stretches(survey, question.about, question.is_flood)
    survey.forget()

    sparse_tracer = SparseTracer(question.about, question.named, plan)
    try:
        question.replay(sparse_tracer)
        return question.answer(sparse_tracer)
    except CutShort:
        raise CutShort(survey) from None  # it has come further
    finally:
        sparse_tracer.forget()


def _names_late_message(about: Sequence[Subject]) -> bool:
    kinds = (subjects.MESSAGE, subjects.IGNORED)
    serials = (subject.path[0] for subject in about if subject.kind in kinds)
    return any(isinstance(serial, int) and serial > _LATE_MESSAGE for serial in serials)


def _given_code(config: RunConfig) -> IsProvided:
    """Return what tells the statements that are as in the template, or in a file of the course."""
    template, folder = UnchangedCode(config.lecture), exercise_file(config).parent.resolve()
    homes = {Path(home, "exercises").resolve() for home in current_course().roots} - {folder}

    def is_given(statement: Statement) -> bool:
        file = statement.function.file
        return Path(file).parent in homes or template.is_provided_line(file, statement.lines[0])

    return cache(is_given)
