"""Traces the run of a failed case back to the lines of the program, once its verdict is fixed.

`prepare_tracing` keeps only what it takes to repeat the run. The repetition, with a tracer, happens
when the explanation is asked for. A story that explains its own steps needs none.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Sequence
from functools import partial

from msgspec import structs

from emulators.engine.events.model import is_step_event
from emulators.execution.properties import subjects
from emulators.execution.properties.property import Property
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.fingerprint import RunFingerprint, take_fingerprint
from emulators.support.base.device_names import with_names
from emulators.teaching.grading.execution.graded_run import GradedRun, Judgement
from emulators.teaching.grading.execution.run_execution import Repair, graded_run
from emulators.teaching.grading.stories.situations import StoryStep
from emulators.teaching.grading.stories.story_runner import STORY
from emulators.views.explanation.answer import Why, WhyStep

_MAX_STORY_STEPS = 3
"""How many of a story's last steps an explanation repeats."""


def prepare_tracing(run: GradedRun, repair: Repair | None = None) -> Callable[[], Why]:
    """Return a function that repeats a failed run with a tracer, and returns its explanation."""
    # The function must not keep the run's devices and events alive. Nor can it be a closure,
    # because a verdict may be pickled before it is traced.
    if run.explained_steps and run.violations[0].property == STORY:
        return partial(Why, steps=_convert_explained_steps(run))
    return partial(
        _trace_run,
        config=run.config,
        violation=run.violations[0],
        judgements=run.judgements,
        repair=repair,
        story=run.story,
        fingerprint=take_fingerprint(run, is_over=not run.story),
        has_flooded=run.stopped_by == "messages",
    )


def _convert_explained_steps(run: GradedRun) -> tuple[WhyStep, ...]:
    """Return the steps of a story, each with the step of the player that shows its effect."""
    start_times = [event.time for event in run.trace if is_step_event(event)]
    return tuple(
        WhyStep(step.text, step.effect, step=bisect_right(start_times, step.time))
        for step in run.explained_steps
    )


def _trace_run(
    *,
    config: RunConfig,
    violation: Violation,
    judgements: Sequence[Judgement],
    repair: Repair | None,
    story: Sequence[StoryStep],
    fingerprint: RunFingerprint,
    has_flooded: bool,
) -> Why:
    from emulators.views.explanation.queries import explain  # A correct solution does not need it.

    # The checks that are names are in the configuration. Functions are needed only if the violation
    # is about a call that they make to the program.
    is_about_call = any(subject.kind == subjects.CALL for subject in violation.about)
    checks = []
    for judgement in judgements:
        is_property = isinstance(judgement, (Property, type))
        if is_property or (is_about_call and callable(judgement)):
            checks.append(judgement)

    why = explain(
        config,
        violation,
        repeat=lambda tracer: graded_run(config, checks, repair=repair, tracer=tracer),
        original=fingerprint,
        has_flooded=has_flooded,
    )
    return add_story_note(why, story)


def add_story_note(why: Why, story: Sequence[StoryStep]) -> Why:
    """Return an explanation whose first note has the last steps of a story, if there are any."""
    # The verdict already says how the story has failed.
    steps = [step.text for step in story if step.text and not step.is_failure]
    if not steps:
        return why
    note = with_names(f"The case so far: {'; '.join(steps[-_MAX_STORY_STEPS:])}.", why.device_names)
    return structs.replace(why, notes=(note, *why.notes))
