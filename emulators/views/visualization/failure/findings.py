"""Collects what a run's properties have found, and adds it to the descriptions of its steps.

This happens after the steps are described, because a property that is checked at the end may blame
an early step. The status of one property is called a *light*.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from enum import IntEnum, auto
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from emulators.engine.events.event_text import shorten
from emulators.execution.properties.property_verdict import (
    CLIENTS_OFF_REASON,
    RUN_NOT_OVER,
    PropertyVerdict,
    count_verdicts,
    describe_exemptions,
)
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.prepared_run import Result
from emulators.execution.runs.verdict import (
    Completion,
    RunVerdict,
    describe_actions_beyond_model,
    is_deadlock,
    judgements_of,
    verdict_of,
)
from emulators.support.base import errors
from emulators.support.base.device_names import capitalize_first, with_names
from emulators.support.base.outcomes import (
    BAD,
    BLOCKED,
    GOOD,
    HOLDS,
    NOT_JUDGED,
    NOTHING_TO_JUDGE,
    OPEN,
    describe_nothing_to_check,
    outcome_name,
    worst,
)
from emulators.support.base.phrases import listed
from emulators.views.visualization.description import EventRow, Failure, Light, Part, Place, Step
from emulators.views.visualization.failure.failures import (
    DEADLOCK,
    NO_FAILURE,
    FailureDescriber,
    format_property_title,
)
from emulators.views.visualization.failure.indicators import flag_shared_roles
from emulators.views.visualization.narration.narrator import Narrator
from emulators.views.visualization.sentences import build_event_sentence, collect_device_names

_NO_STEP = -1


class RunFindings(NamedTuple):
    """What is known about the properties and the failure of a run so far."""

    lights: tuple[Light, ...] = ()
    """The latest status of each property."""
    undecided_lights: tuple[Light, ...] = ()
    """What stands in place of each light at the steps before it is decided."""
    failure: Failure | None = None
    """What the report on the run has named, or else what has gone wrong first."""
    verdict: RunVerdict | None = None
    completing_event: EventRow | None = None
    """The event that completes the failure, unless that is a message."""
    violation: Violation | None = None
    """The failure in the form that `emulators.views.explanation` can explain."""
    unique_roles: Mapping[str, str] = {}
    """The lecture's `Picture.unique_roles`."""
    describe_result: Callable[[Step, bool], str | None] | None = None
    """The run's `Narrator.describe_result`."""
    todo_places: Mapping[str, Place | None] = {}
    """The line of each `todo` that the run has reached, by its text, in the order of the run."""


class _FailureRank(IntEnum):
    """Orders the failures of one step. An earlier one is the likely cause of a later one."""

    VIOLATION = auto()
    ERROR = auto()
    DEADLOCK = auto()
    CONSEQUENCE = auto()
    """A violation that shows only at the end of the run, or that involves an error."""


class _FailureCandidate(NamedTuple):
    """One way in which a run has failed. Only the first is described, as that takes time."""

    step: int
    rank: _FailureRank
    violation: Violation
    describe: Callable[[], Failure]


def collect_findings(
    result: Result, narrator: Narrator, verdict: RunVerdict | None = None
) -> RunFindings:
    """Return the status of a run's properties, and its first failure.

    A run that has ended also gets a verdict: its own, unless `verdict` is given.
    """
    if verdict is None and result.outcome:
        verdict = verdict_of(result)
    judgements = judgements_of(result, result.todos) if verdict is None else verdict.judgements
    describer = FailureDescriber(result, narrator)
    lights = _build_lights(result, narrator, describer, judgements)
    undecided_lights = tuple(
        Light(light.name, _word_as_holding(light.title), holds=None, text=judgement.sentence)
        for light, judgement in zip(lights, judgements, strict=True)
    )
    findings = RunFindings(
        lights,
        undecided_lights,
        verdict=verdict,
        unique_roles=narrator.picture.unique_roles,
        describe_result=narrator.describe_result,
        todo_places={
            text: narrator.inspector.make_place(location.file, location.line)
            for text, location in result.emulator.todo_locations.items()
        },
    )

    candidates = _list_failure_candidates(result, describer, judgements, verdict)
    if not candidates:
        return findings
    reported = _find_reported_violation(result, judgements, verdict)
    named = [candidate for candidate in candidates if candidate.violation is reported]
    first = min(named or candidates, key=lambda candidate: (candidate.step, candidate.rank))
    if first.step == describer.end_step and verdict is None:  # The run has not got there yet.
        return findings

    failure = _describe_with_cache(first, narrator)
    excuse = describe_actions_beyond_model(result, judgements, failure.step)
    failure = replace(
        failure,
        beyond=shorten(capitalize_first(excuse)),
        printed=narrator.output.find_last_lines(failure.step, failure.devices),
    )
    return findings._replace(
        failure=failure,
        completing_event=_find_completing_event(failure, narrator.rows),
        violation=first.violation,
    )


# -- the first failure


def _find_reported_violation(
    result: Result, judgements: Sequence[PropertyVerdict], verdict: RunVerdict | None
) -> Violation | None:
    """Return the violation that a report has named. It leads even if something else fails first."""
    is_stored = result.config.is_graded and result.has_stored_violation
    if not is_stored and not (verdict and verdict.is_from_report):
        return None
    violation = judgements[0].violation
    # An exception is described as an error, with its line.
    return None if violation is None or violation.property == NO_FAILURE else violation


def _list_failure_candidates(
    result: Result,
    describer: FailureDescriber,
    judgements: Sequence[PropertyVerdict],
    verdict: RunVerdict | None,
) -> list[_FailureCandidate]:
    candidates = []
    for judgement in judgements:
        violation = judgement.violation
        if violation is None or judgement.name == DEADLOCK:
            continue
        step = describer.find_violation_step(violation)
        involves_error = any(kind == "fail" for kind, _, _, _ in violation.events)
        is_consequence = violation.at_end or involves_error
        rank = _FailureRank.CONSEQUENCE if is_consequence else _FailureRank.VIOLATION
        title = format_property_title(judgement.name)
        describe = partial(describer.describe_violation, title, violation, step)
        candidates.append(_FailureCandidate(step, rank, violation, describe))

    first_error = next((error for error in result.failures if error.kind != "deadlock"), None)
    if first_error is not None:
        step = describer.find_error_step(first_error)
        violation = Violation(NO_FAILURE, "", first_error.problem, failure_kind=first_error.kind)
        describe = partial(describer.describe_error, first_error, step)
        candidates.append(_FailureCandidate(step, _FailureRank.ERROR, violation, describe))

    deadlock = _find_deadlock(result, judgements)
    if deadlock is not None and verdict is not None and verdict.tone == BAD:
        candidates.append(
            _FailureCandidate(
                describer.end_step, _FailureRank.DEADLOCK, deadlock, describer.describe_deadlock
            )
        )
    return candidates


def _find_deadlock(result: Result, judgements: Sequence[PropertyVerdict]) -> Violation | None:
    """Return the deadlock of a run as a violation, whether or not a property has reported it."""
    for judgement in reversed(judgements):
        if judgement.name == DEADLOCK and judgement.violation is not None:
            return judgement.violation
    if is_deadlock(result) or any(error.kind == "deadlock" for error in result.failures):
        return Violation(property=DEADLOCK, sentence="", reason=errors.DEADLOCK_PROBLEM)
    return None


def _describe_with_cache(candidate: _FailureCandidate, narrator: Narrator) -> Failure:
    """Describe a failure. A stepped run asks at every step, so the result is cached once final."""
    cache = narrator.step_observer.failure_cache
    key = (candidate.step, candidate.violation.reason)
    if key in cache:
        return cache[key]
    failure = candidate.describe()
    if candidate.step < narrator.step_count:  # No later event can belong to that step.
        cache[key] = failure
    return failure


def _find_completing_event(failure: Failure, rows: Sequence[EventRow]) -> EventRow | None:
    """Return the last offending event, if it lies in the failure's step and is not a message."""
    if failure.focus is None or not failure.focus.guilty:
        return None
    event = rows[failure.focus.guilty[-1]]
    return event if event.step == failure.step and not event.message else None


# -- the lights


def _build_lights(
    result: Result,
    narrator: Narrator,
    describer: FailureDescriber,
    judgements: Sequence[PropertyVerdict],
) -> tuple[Light, ...]:
    """Return a light for each property, with the step from which its status is known, if any."""
    # Once the program has failed or reached an unfinished part, open properties stay unchecked.
    breakdown_step = _NO_STEP
    if result.todos or any(failure.fatal for failure in result.failures):
        breakdown_step = _find_first_step(narrator.rows, kinds=("todo", "fail"))

    lights = []
    for judgement in judgements:
        if judgement.violation is not None:
            step = describer.find_violation_step(judgement.violation)
        elif judgement.detail == CLIENTS_OFF_REASON:
            step = _find_first_step(narrator.rows, kinds=("live",))
        elif judgement.is_conclusive:
            step = _NO_STEP
        else:
            step = breakdown_step
        light = _build_light(judgement, step)
        lights.append(replace(light, text=with_names(light.text, narrator.scene.names)))
    return tuple(lights)


def _find_first_step(rows: Sequence[EventRow], kinds: Collection[str]) -> int:
    for row in rows:
        if row.kind in kinds:
            return row.step
    return _NO_STEP


def _build_light(judgement: PropertyVerdict, step: int) -> Light:
    """Return the light for a property whose status is known from a step on, or from `_NO_STEP`."""
    title = format_property_title(judgement.name)
    name = judgement.name if ".py" in judgement.name else title
    sentence = shorten(judgement.sentence)
    if judgement.violation is not None:
        first_line, _, _ = judgement.detail.partition("\n")
        return Light(
            name, title, holds=False, text=shorten(first_line), step=step, sentence=sentence
        )

    title = _word_as_holding(title)
    if judgement.outcome == HOLDS:
        return Light(name, title, holds=True, text=shorten(_describe_holding(judgement)))
    if judgement.detail == RUN_NOT_OVER:
        outcome = "" if step == _NO_STEP else NOT_JUDGED
        text = judgement.sentence
    else:
        outcome = NOTHING_TO_JUDGE if judgement.had_nothing_to_check else judgement.outcome
        text = f"{outcome_name(outcome)}: {judgement.detail}"
    light = Light(name, title, holds=None, text=shorten(text), step=step, outcome=outcome)
    return replace(light, sentence=sentence) if outcome == BLOCKED else light


def _describe_holding(judgement: PropertyVerdict) -> str:
    text = f"{judgement.sentence} ({judgement.detail})" if judgement.detail else judgement.sentence
    exemptions = describe_exemptions(judgement)
    return f"{text} {capitalize_first(exemptions)}." if exemptions else text


def _word_as_holding(title: str) -> str:
    """Return the title for a property that is not violated. A green "deadlock" would mislead."""
    return "no deadlock" if title == DEADLOCK else title


# -- adding the findings to a step


def apply_findings(step: Step, findings: RunFindings) -> Step:
    """Return a step with the lights and the failure as of that step. The end gets the verdict."""
    failure = findings.failure
    if failure is not None and failure.step <= step.number:
        is_focused = step.is_end or failure.step == step.number
        step = replace(step, failure=failure, is_focused=is_focused)
    if findings.completing_event is not None and not step.is_end:
        step = _lead_with_event(step, findings.completing_event)
    if step.is_end and findings.verdict is not None:
        step = _apply_verdict(step, findings.verdict)
        if failure is None and findings.describe_result is not None:
            step = _lead_with_result(step, findings.verdict, findings.describe_result)
        lights = findings.lights
    else:
        lights = _select_lights(findings, step.number)
    return replace(step, lights=flag_shared_roles(lights, step.devices, findings.unique_roles))


def _lead_with_event(step: Step, event: EventRow) -> Step:
    """Make an event the headline of its step, if a device other than the actor has the event.

    The previous headline moves into the aside. Any other step is returned unchanged.
    """
    if event.step != step.number or event.device == step.actor:
        return step
    headline = build_event_sentence(event, collect_device_names(step.devices))
    aside = (Part("Elsewhere: "), *step.sentence)
    return replace(step, sentence=headline, detail="", above=aside)


def _lead_with_result(
    end: Step, verdict: RunVerdict, describe_result: Callable[[Step, bool], str | None]
) -> Step:
    """Return the end of a run with its outcome and its result as the headline, if it has both."""
    outcome = verdict.outcome_text
    result = describe_result(end, verdict.tone == GOOD) if outcome else None
    if result is None:
        return end
    separator = "; " if ": " in outcome else ": "
    return replace(end, sentence=(Part(shorten(outcome + separator + result)),), above=())


def _select_lights(findings: RunFindings, step_number: int) -> tuple[Light, ...]:
    """Return the lights as of a step before the end. Those decided later are still undecided."""

    def is_decided(light: Light) -> bool:
        return light.step != _NO_STEP and light.step <= step_number

    if not any(is_decided(light) for light in findings.lights):
        return findings.undecided_lights  # Most steps share this one object.
    return tuple(
        light if is_decided(light) else undecided_light
        for light, undecided_light in zip(findings.lights, findings.undecided_lights, strict=True)
    )


def _apply_verdict(end: Step, verdict: RunVerdict) -> Step:
    """Return the end of a run with its verdict, in a headline that does not repeat the failure."""
    tone = worst(verdict.tone, end.score.tone) if end.score else verdict.tone
    caveats = {GOOD: verdict.caveat, OPEN: "the run has not finished", BAD: "the run has failed"}
    end = replace(end, tone=tone, verdict=shorten(verdict.headline), caveat=caveats[verdict.tone])
    if verdict.tone == BAD:
        end = replace(end, above=())

    failure = end.failure
    notes = _select_verdict_notes(verdict, has_failure=failure is not None)
    if verdict.remedy is not None and verdict.remedy not in notes:
        notes.insert(0, verdict.remedy)
    if end.sentence and _completes_violation(end, verdict):
        # The last events of the run are the violation, so they remain the headline.
        return replace(end, detail=shorten("; ".join(notes)))

    headline = verdict.outcome_text or verdict.headline
    if failure is not None and verdict.outcome_text and failure.title != DEADLOCK:
        if verdict.completion is not Completion.FINISHED:
            notes.insert(0, verdict.outcome_text)
        if failure.step < end.number:
            headline = f"The run went wrong at step {failure.step:,}"
        else:
            headline = "The run did not end as it should"
    return replace(end, sentence=(Part(shorten(headline)),), detail=shorten("; ".join(notes)))


def _select_verdict_notes(verdict: RunVerdict, has_failure: bool) -> list[str]:
    """Return the notes of a verdict, without what the indicator and the failure already say."""
    shown_elsewhere = [count_verdicts(verdict.judgements, with_names=False)]
    if has_failure:
        shown_elsewhere += verdict.setback_notes
    notes = verdict.without_property_names().notes
    notes = [note for note in notes if note not in shown_elsewhere]

    # The indicator only counts the properties that have kept it from being green.
    vacuous = [judgement for judgement in verdict.judgements if judgement.had_nothing_to_check]
    if verdict.tone == GOOD and verdict.caveat and vacuous:
        titles = listed(f"“{format_property_title(judgement.name)}”" for judgement in vacuous)
        reason = f" ({vacuous[0].detail})" if len(vacuous) == 1 else ""
        notes.append(describe_nothing_to_check(titles) + reason)
    return notes


def _completes_violation(end: Step, verdict: RunVerdict) -> bool:
    """Return whether the last events of the run have caused its failure.

    The failure must lie in the final step, and some property must have been violated by an event
    rather than by the check at the end, or by a test case that names no event or attribute.
    """
    if end.failure is None or end.failure.step != end.number:
        return False
    violations = [judgement.violation for judgement in verdict.judgements if judgement.violation]
    return any(
        not violation.at_end and (violation.events or violation.changed is not None)
        for violation in violations
    )
