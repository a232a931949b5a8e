"""Reports of violated properties: describes events, devices and times in sentences."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from typing import Any

from emulators.base.phrases import devices, listed, wait_or_waits
from emulators.properties.describe_events import describe_event
from emulators.properties.event_locator import EventLocator
from emulators.properties.property_verdict import HOLDS, PropertyVerdict, describe_exemptions
from emulators.properties.violation import Violation

__all__ = [
    "devices",
    "listed",
    "format_verdicts",
    "verdict_as_dict",
    "wait_or_waits",
]

DEVICE_LIST_PATTERN = re.compile(r"\b[Dd]evices \d+(?:, \d+)* and \d+\b(?: more)?")
"""Several devices in a sentence, as `devices` writes them."""
_ANY_DEVICES = re.compile(rf"\b[Dd]evice \d+\b|{DEVICE_LIST_PATTERN.pattern}")


def devices_mentioned_in(sentence: str) -> list[int]:
    """Return the devices that a sentence names, as in ``device 3`` or ``devices 0 and 1``."""
    named = " ".join(_ANY_DEVICES.findall(sentence))
    return [int(number) for number in re.findall(r"\d+\b(?! more)", named)]


def format_verdicts(
    judgements: Iterable[PropertyVerdict], witness: EventLocator, liars: Collection[int] = ()
) -> Iterator[str]:
    """Return for each property a line that says whether it holds, and details if not."""
    for judgement in judgements:
        if judgement.violation is not None:
            yield from format_violation(judgement.violation, witness, liars)
        elif judgement.outcome == HOLDS and judgement.name != "deadlock":
            yield f"{judgement}: {judgement.sentence}"
        else:
            yield str(judgement)
            if judgement.hint:
                yield f"  try: {judgement.hint}"
        if judgement.exempt:
            yield f"  {describe_exemptions(judgement)}"


def format_violation(
    violation: Violation,
    witness: EventLocator,
    liars: Collection[int] = (),
    chain: Iterable[str] = (),
) -> Iterator[str]:
    """Return a violation as lines of text: the reason, the events, its `chain` and the hint."""
    deadlock = violation.property == "deadlock"
    yield "deadlock:" if deadlock else f"{violation.property} is violated: {violation.sentence}"
    yield f"  {violation.reason}"
    for event in violation.events:
        yield f"    {witness.format_event(event, liars)}"
    if any(map(witness.has_missed, violation.events)):
        yield f"    (--check {violation.property} shows the lines of code even for a run this long)"
    yield from chain
    if violation.hint:
        yield f"  try: {violation.hint}"


def verdict_as_dict(
    judgement: PropertyVerdict, witness: EventLocator, liars: Collection[int] = ()
) -> dict[str, Any]:
    """Return the result of a property, with the events of its violation, as a dictionary."""
    events = judgement.violation.events if judgement.violation else ()
    return {**judgement.as_dict(), "events": [_event(event, witness, liars) for event in events]}


def _event(event: Any, witness: EventLocator, liars: Collection[int]) -> dict[str, Any]:
    place = witness.location_of(event)
    return {
        "kind": event[0],
        "time": event[1],
        "when": witness.format_time(event),
        "device": event[2],
        "text": describe_event(event, liars),
        "file": place.file if place else None,
        "line": place.line if place else None,
    }
