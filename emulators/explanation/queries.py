"""Queries about a run, which are answered by tracing a replay of it."""

from __future__ import annotations

from collections.abc import Callable
from functools import cache, partial
from pathlib import Path
from typing import Any

from msgspec import structs

from emulators.course.catalog import current_course
from emulators.course.unchanged_code import UnchangedCode
from emulators.explanation.answer import Why
from emulators.explanation.chain import answer_to, chain
from emulators.explanation.dependences import IsGiven
from emulators.explanation.replay import (
    Repetition,
    Untraceable,
    repetition_of,
    too_long,
    trace,
    with_tracer,
)
from emulators.explanation.statements import Statement
from emulators.explanation.tracer import Tracer
from emulators.explanation.violations import (
    OF_BEGINNING,
    completion,
    has_seen,
    is_endless,
    shows_early,
    subjects_of,
    within_reach,
)
from emulators.explanation.watched_values import ComputedValue
from emulators.properties import subjects
from emulators.properties.subjects import Subject
from emulators.properties.violation import Violation
from emulators.runs.config import RunConfig, exercise_file
from emulators.stand_ins.loader import ProgramCode


def explain(
    config: RunConfig,
    violation: Violation,
    *,
    recording: Path | None = None,
    program: ProgramCode | None = None,
    repeat: Repetition | None = None,
) -> Why:
    """Return why the run of a configuration, or of a recording, has a violation. Never raises.

    `program` is the code of the first run. `repeat` does the run, where `prepared` cannot.
    """
    about = subjects_of(violation)

    def answer(tracer: Tracer) -> Why:
        if shows_early(violation):
            tracer.limit = min(tracer.limit, OF_BEGINNING)
        tracer.is_enough = completion(violation, tracer)
        tracer.may_stop = partial(has_seen, tracer, about)
        trace(tracer, repeat or repetition_of(config, recording, about), program, config)
        why = chain(
            tracer, within_reach(tracer, violation, about), _given_code(config), violation.about
        )
        if tracer.is_cut and not is_endless(violation):
            cut = f"Only the first {tracer.steps:,} steps of this long run were traced."
            return structs.replace(why, notes=(*why.notes, cut))
        return why

    return with_tracer(about, answer)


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

    def answer(tracer: Tracer) -> Why:
        if read is not None:
            tracer.values[subject] = ComputedValue(subject, partial(tracer.untraced, read))
        if step is not None:
            tracer.is_enough = lambda happening: happening is None and tracer.steps >= step
        tracer.may_stop = lambda: subject.kind != subjects.IGNORED or has_seen(tracer, [subject])
        trace(tracer, repetition_of(config, recording, [subject]), program, config)
        if tracer.is_cut and not tracer.is_stuck:
            raise Untraceable(too_long(tracer))
        return answer_to(tracer, subject, step)

    return with_tracer([subject], answer)


def _given_code(config: RunConfig) -> IsGiven:
    """Return what tells the statements that are as in the template, or in a file of the course."""
    template, folder = UnchangedCode(config.lecture), exercise_file(config).parent.resolve()
    homes = {Path(home, "exercises").resolve() for home in current_course().roots} - {folder}

    def is_given(statement: Statement) -> bool:
        file = statement.function.file
        return Path(file).parent in homes or template.is_provided_line(file, statement.lines[0])

    return cache(is_given)
