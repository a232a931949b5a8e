"""Findings of a run for its picture: lights, the first failure and the verdict, at every step."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from emulators.check.judgement import BAD, HOLDS, NOT_OVER, Judgement, exempt_in_words
from emulators.check.violation import Violation
from emulators.picture.description import EventRow, Failure, Light, Part, Step
from emulators.picture.focus import focus_on
from emulators.picture.narrator import Narrator
from emulators.picture.rows import row_of
from emulators.picture.sentences import shown, with_devices
from emulators.runs.prepared_run import Result
from emulators.runs.verdict import Verdict, is_stuck, judgements_of, verdict_of


class Findings(NamedTuple):
    """What is known of a run so far. `rules` say what each light stands for while it is open."""

    lights: tuple[Light, ...] = ()
    rules: tuple[Light, ...] = ()
    failure: Failure | None = None
    verdict: Verdict | None = None


def findings_of(result: Result, narrator: Narrator, verdict: Verdict | None = None) -> Findings:
    """Return what the properties say of a run; at its end, with its `verdict` or that of it."""
    if result.ended:
        verdict = verdict or verdict_of(result)
    judgements = verdict.judgements if verdict else judgements_of(result, result.todos)
    last = narrator.count + bool(verdict)
    steps = {
        judgement.name: _step_of(judgement.violation, narrator, last)
        for judgement in judgements
        if judgement.violation is not None
    }
    lights = [_light(judgement, steps.get(judgement.name, -1)) for judgement in judgements]
    rules = [
        Light(light.name, _title(light.name), None, judgement.sentence)
        for light, judgement in zip(lights, judgements, strict=True)
    ]
    if verdict and is_stuck(result) and all(light.name != "deadlock" for light in lights):
        lights.append(Light("deadlock", "deadlock", False, verdict.headline, last))
    failure = _first_failure(result, narrator, judgements, steps, verdict)
    return Findings(tuple(lights), tuple(rules), failure, verdict)


def judged(step: Step, findings: Findings) -> Step:
    """Return a step with the lights and the failure of its moment; the end with its verdict."""
    lights, rules, failure, verdict = findings
    if failure is not None and failure.step <= step.number:
        step = replace(step, failure=failure, is_focused=step.is_end or failure.step == step.number)
    if step.is_end and verdict is not None:
        sentence, detail = (Part(shown(verdict.headline)),), shown("; ".join(verdict.notes))
        step = replace(step, sentence=sentence, detail=detail, tone=verdict.tone, lights=lights)
        return replace(step, above=(), is_rule=False) if verdict.tone == BAD else step
    is_violated = [0 <= light.step <= step.number for light in lights]
    if any(is_violated):
        pairs = zip(lights, rules, is_violated, strict=False)
        rules = tuple(light if violated else rule for light, rule, violated in pairs)
    return replace(step, lights=rules)


def _title(name: str) -> str:
    return "no deadlock" if name == "deadlock" else name


def _name(judgement: Judgement) -> str:
    return judgement.name if ".py" in judgement.name else judgement.name.replace("_", " ")


def _light(judgement: Judgement, step: int) -> Light:
    name = _name(judgement)
    if judgement.violation is not None:
        return Light(name, name, False, shown(judgement.detail.partition("\n")[0]), step)
    if judgement.outcome == HOLDS:
        of_what = "; ".join(filter(None, [judgement.detail, exempt_in_words(judgement)]))
        text = judgement.sentence + (f" ({of_what})" if of_what else "")
        return Light(name, _title(name), True, shown(text))
    is_open = judgement.detail == NOT_OVER
    text = judgement.sentence if is_open else f"{judgement.outcome}: {judgement.detail}"
    return Light(name, _title(name), None, shown(text))


def _step_of(violation: Violation, narrator: Narrator, last: int) -> int:
    """Return the step that completes a violation."""
    if violation.at_end:
        return last
    row = row_of(narrator.rows, violation.events[-1]) if violation.events else None
    return narrator.noticed.get(violation.property, last) if row is None else row.step


def _first_failure(
    result: Result,
    narrator: Narrator,
    judgements: Sequence[Judgement],
    steps: Mapping[str, int],
    verdict: Verdict | None,
) -> Failure | None:
    """Return what has gone wrong first: a violation, a device that fails, or a deadlock."""
    rows, names = narrator.rows, narrator.scene.names
    if verdict and is_stuck(result):
        waits = waits_for(result, rows)
        words = ", ".join(f"device {waiter} waits for device {other}" for waiter, other in waits)
        sentence = with_devices(shown(words or verdict.headline), names)
        standing = tuple(sorted(result.emulator.standing))
        stuck = Failure("deadlock", sentence, narrator.count + 1, standing, None, tuple(waits))
        if all(step > narrator.count for step in steps.values()):
            return stuck
    violated = [judgement for judgement in judgements if judgement.violation is not None]
    first = min(violated, key=lambda judgement: steps[judgement.name], default=None)
    if first is None or first.violation is None:
        return None
    guilty = [row for event in first.violation.events if (row := row_of(rows, event))]
    devices = {event[2] for event in first.violation.events if type(event[2]) is int}
    sentence = with_devices(shown(first.detail.partition("\n")[0]), names)
    step = steps[first.name]
    return Failure(
        _name(first), sentence, step, tuple(sorted(devices)), focus_on(guilty, rows, step)
    )


def waits_for(result: Result, events: Iterable[EventRow]) -> list[tuple[int, int]]:
    """Return the edges of the wait-for graph of the devices at the end of a deadlocked run.

    A device waits for each that has received a message of it and sent nothing back since.
    """
    asked: set[tuple[int | None, int | None]] = set()
    for event in events:
        if event.kind == "receive":
            asked.add((event.source, event.destination))
        elif event.kind == "send":
            asked.discard((event.destination, event.source))
    waiting = sorted(result.emulator.standing)
    return [(a, b) for a in waiting for b in waiting if a != b and (a, b) in asked]
