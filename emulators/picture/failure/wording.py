"""Wording of a failure where it is shown beside the headline and the lights, and is said once."""

from __future__ import annotations

from msgspec.structs import replace

from emulators.check.judgement import BAD
from emulators.picture.description import ERROR, NOBODY, Failure, Part, Sentence, Step
from emulators.picture.sentences import plain


def heading_of(step: Step, failure: Failure) -> str:
    """Return what stands before the sentence of a failure: its name, unless one light is that."""
    violated = [light.title for light in step.lights if light.holds is False]
    is_named = violated == [failure.title] or failure.title == ERROR
    return "✗ " if is_named else f"✗ {failure.heading or failure.title}: "


def is_headline(step: Step) -> bool:
    """Return whether the failure of a run is the headline of a step: it is where it happens."""
    return step.failure is not None and step.failure.step == step.number


def raiser_of(step: Step) -> int:
    """Return the device whose line has raised the exception that a step shows, or `NOBODY`."""
    failure = step.failure if step.is_focused else None
    devices = failure.devices if failure and failure.title == ERROR else ()
    return next((index for index in devices if step.devices[index].place), NOBODY)


def headed_by_failure(step: Step) -> Step:
    """Return a step with its failure as the headline, if it happens there.

    The line above it then has what else the step has said, and the note on a person's actions.
    """
    failure = step.failure
    if failure is None or not is_headline(step):
        return step
    told = plain(step.sentence)
    is_repeated = plain(failure.sentence).startswith(told.partition(": ")[0])
    above: Sentence = () if step.is_rule else step.above
    if step.is_end:
        notes = [note for note in step.detail.split("; ") if note != failure.beyond]
        above = (Part(_capitalized("; ".join(notes))),) if any(notes) else ()
    elif not is_repeated:
        above = step.sentence
    return replace(
        step,
        sentence=(Part(heading_of(step, failure)), *failure.sentence),
        above=above,
        detail=failure.beyond,
        is_rule=False,
        broadcast=None,
        tone=BAD,
    )


def _capitalized(text: str) -> str:
    return text[:1].upper() + text[1:]
