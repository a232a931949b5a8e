"""Findings of a run for its picture: lights, the first failure and the verdict, at every step."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from emulators.base import errors
from emulators.base.device_names import with_names
from emulators.base.outcomes import (
    BAD,
    FINISHED,
    HOLDS,
    NOT_JUDGED,
    NOTHING_TO_JUDGE,
    VIOLATED,
    outcome_name,
    worst,
)
from emulators.events.event_text import shorten
from emulators.properties.property_verdict import (
    CLIENTS_OFF_REASON,
    RUN_NOT_OVER,
    PropertyVerdict,
    describe_exemptions,
)
from emulators.properties.violation import Violation
from emulators.runs.prepared_run import Result
from emulators.runs.verdict import (
    RunVerdict,
    describe_actions_beyond_model,
    is_deadlock,
    judgements_of,
    verdict_of,
)
from emulators.visualization.description import EventRow, Failure, Light, Part, Step
from emulators.visualization.failure.failures import DEADLOCK, NO_FAILURE, Failures, title_of
from emulators.visualization.narration.narrator import Narrator
from emulators.visualization.sentences import build_event_sentence, collect_device_names

_VIOLATION_NOTES = (f"{VIOLATED}: ", f"also {VIOLATED}: ")


class Findings(NamedTuple):
    """What is known of a run so far. `rules` say what each light stands for while it is open.

    The `deed` is the event that completes the failure, if that is no message. `violation` is the
    failure as `emulators.explanation` explains it.
    """

    lights: tuple[Light, ...] = ()
    rules: tuple[Light, ...] = ()
    failure: Failure | None = None
    verdict: RunVerdict | None = None
    deed: EventRow | None = None
    violation: Violation | None = None


def findings_of(result: Result, narrator: Narrator, verdict: RunVerdict | None = None) -> Findings:
    """Return what the properties say of a run; at its end, with its `verdict` or that of it."""
    if result.ended:
        verdict = verdict or verdict_of(result)
    judgements = verdict.judgements if verdict else judgements_of(result, result.todos)
    failures = Failures(result, narrator)
    steps = [failures.step_of(found.violation) if found.violation else -1 for found in judgements]
    is_broken = result.todos or any(failure.fatal for failure in result.failures)
    broken = _first_step(narrator.rows, "todo", "fail") if is_broken else -1
    lights = tuple(
        _light(found, step if found.violation else _unjudged_from(found, narrator.rows, broken))
        for found, step in zip(judgements, steps, strict=True)
    )
    names = narrator.scene.names
    lights = tuple(replace(light, text=with_names(light.text, names)) for light in lights)
    rules = tuple(
        Light(light.name, _kept(light.title), None, judgement.sentence)
        for light, judgement in zip(lights, judgements, strict=True)
    )
    first = min(_ways(result, failures, judgements, steps, verdict), key=_earliest, default=None)
    if first is None or (first.step == failures.last and verdict is None):
        return Findings(lights, rules, None, verdict)
    told, key = narrator.sightings.told, (first.step, first.violation.reason)
    failure = told.get(key) or first.describe()
    if first.step < narrator.step_count:  # no later event belongs to that step
        told[key] = failure
    failure = replace(
        failure,
        beyond=shorten(describe_actions_beyond_model(result, judgements, failure.step)),
        printed=narrator.output.last_lines(failure.step, failure.devices),
    )
    guilty = [narrator.rows[row] for row in failure.focus.guilty[-1:]] if failure.focus else []
    deeds = (row for row in guilty if row.step == failure.step and not row.message)
    return Findings(lights, rules, failure, verdict, next(deeds, None), first.violation)


def _unjudged_from(judgement: PropertyVerdict, rows: Sequence[EventRow], broken: int) -> int:
    """Return the step from which it is clear that a property is not judged, or -1.

    None is from the step at which the program is `broken`: it fails, or lacks a part.
    """
    if judgement.detail == CLIENTS_OFF_REASON:
        return _first_step(rows, "live")
    return -1 if judgement.is_conclusive else broken


def _first_step(rows: Sequence[EventRow], *kinds: str) -> int:
    return next((row.step for row in rows if row.kind in kinds), -1)


class _Way(NamedTuple):
    """A way in which a run has failed. Of two at one step, the lower `rank` is the cause."""

    step: int
    rank: int
    violation: Violation
    describe: Callable[[], Failure]


def _earliest(way: _Way) -> tuple[int, int]:
    return way.step, way.rank


_IN_THE_RUN, _ERROR, _STUCK, _FOLLOWS = range(4)


def _ways(
    result: Result,
    failures: Failures,
    judgements: Sequence[PropertyVerdict],
    steps: Sequence[int],
    verdict: RunVerdict | None,
) -> list[_Way]:
    """Return the violations of a run, its first error, and its deadlock."""
    ways = []
    deadlock = Violation(DEADLOCK, "", errors.DEADLOCK_PROBLEM)
    is_deadlocked = is_deadlock(result) or any(map(_is_deadlock, result.failures))
    for judgement, step in zip(judgements, steps, strict=True):
        if judgement.violation is not None and judgement.name == DEADLOCK:
            is_deadlocked, deadlock = True, judgement.violation
        elif judgement.violation is not None:
            is_of_error = any(event[0] == "fail" for event in judgement.violation.events)
            rank = _FOLLOWS if judgement.violation.at_end or is_of_error else _IN_THE_RUN
            tell = partial(failures.of_violation, title_of(judgement.name), judgement.violation)
            ways.append(_Way(step, rank, judgement.violation, partial(tell, step)))
    for error in [error for error in result.failures if not _is_deadlock(error)][:1]:
        step = failures.step_of_error(error)
        raised = Violation(NO_FAILURE, "", error.problem)
        ways.append(_Way(step, _ERROR, raised, partial(failures.of_error, error, step)))
    if verdict and verdict.tone == BAD and is_deadlocked:
        ways.append(_Way(failures.last, _STUCK, deadlock, failures.of_deadlock))
    return ways


def _is_deadlock(error: errors.Failure) -> bool:
    return error.problem == errors.DEADLOCK_PROBLEM


def judged(step: Step, findings: Findings) -> Step:
    """Return a step with the lights and the failure of its moment; the end with its verdict."""
    lights, rules, failure, verdict, deed, _ = findings
    if failure is not None and failure.step <= step.number:
        step = replace(step, failure=failure, is_focused=step.is_end or failure.step == step.number)
    if deed and deed.step == step.number and not step.is_end and deed.device != step.actor:
        sentence = build_event_sentence(deed, collect_device_names(step.devices))
        above = (Part("Elsewhere: "), *step.sentence)
        step = replace(step, sentence=sentence, detail="", above=above, is_rule=False)
    if step.is_end and verdict is not None:
        return replace(_with_verdict(step, verdict), lights=lights)
    is_settled = [0 <= light.step <= step.number for light in lights]
    if any(is_settled):
        pairs = zip(lights, rules, is_settled, strict=True)
        rules = tuple(light if settled else rule for light, rule, settled in pairs)
    return replace(step, lights=rules)


def _with_verdict(end: Step, verdict: RunVerdict) -> Step:
    """Return the end of a run with a headline that leaves the failure to its own sentence."""
    headline, failure = verdict.outcome_text or verdict.headline, end.failure
    notes = _beyond_lights(verdict, failure)
    if failure and verdict.outcome_text and failure.title != DEADLOCK:
        if verdict.outcome_text != FINISHED:
            notes.insert(0, verdict.outcome_text)
        headline = "The run did not end as it should"
        if failure.step < end.number:
            headline = f"The run went wrong at step {failure.step:,}"
    is_in_run = any(found.violation and not found.violation.at_end for found in verdict.judgements)
    completes_it = is_in_run and failure is not None and failure.step == end.number
    tone = worst(verdict.tone, end.score.tone) if end.score else verdict.tone
    end = replace(end, tone=tone, verdict=shorten(verdict.headline))
    if completes_it and end.sentence:
        end = replace(end, detail=shorten("; ".join(_beyond_lights(verdict, failure))))
    else:
        end = replace(end, sentence=(Part(shorten(headline)),), detail=shorten("; ".join(notes)))
    return replace(end, above=(), is_rule=False) if verdict.tone == BAD else end


def _beyond_lights(verdict: RunVerdict, failure: Failure | None) -> list[str]:
    """Return the notes of a verdict without what the red lights and the failure already say."""
    said = verdict.setback_notes if failure else ()
    return [
        note for note in verdict.notes if note not in said and not note.startswith(_VIOLATION_NOTES)
    ]


def _kept(name: str) -> str:
    """Return the title of a light that is not red."""
    return "no deadlock" if name == DEADLOCK else name


def _light(judgement: PropertyVerdict, step: int) -> Light:
    name, title = judgement.name, title_of(judgement.name)
    name = name if ".py" in name else title
    if judgement.violation is not None:
        return Light(name, title, False, shorten(judgement.detail.partition("\n")[0]), step)
    if judgement.outcome == HOLDS:
        of_what = "; ".join(filter(None, [judgement.detail, describe_exemptions(judgement)]))
        text = judgement.sentence + (f" ({of_what})" if of_what else "")
        return Light(name, _kept(title), True, shorten(text))
    if judgement.detail == RUN_NOT_OVER:
        outcome = NOT_JUDGED if step >= 0 else ""
        return Light(name, _kept(title), None, shorten(judgement.sentence), step, outcome)
    outcome = NOTHING_TO_JUDGE if judgement.had_nothing_to_check else judgement.outcome
    text = f"{outcome_name(outcome)}: {judgement.detail}"
    return Light(name, _kept(title), None, shorten(text), step, outcome)
