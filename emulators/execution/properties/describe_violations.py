"""Formats the verdicts of properties for the terminal and for JSON.

In these functions, `witness` has recorded the rounds and lines of the run's events, and `liars` are
the Byzantine devices, which are marked in the text.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from typing import TYPE_CHECKING, Any

from emulators.engine.events.model import RawEvent
from emulators.execution.properties.event_locator import EventLocator
from emulators.execution.properties.property_verdict import PropertyVerdict, describe_exemptions
from emulators.execution.properties.violation import Violation
from emulators.support.base.outcomes import HOLDS, describe_violated

if TYPE_CHECKING:
    from emulators.support.base.device_names import Names

DEVICE_LIST_PATTERN = re.compile(r"\b[Dd]evices \d+(?:, \d+)* and \d+\b(?: more)?")
"""Matches a list of several devices, as the function `devices` writes it."""
_DEVICE_MENTION = re.compile(rf"\b[Dd]evice \d+\b|{DEVICE_LIST_PATTERN.pattern}")


def devices_mentioned_in(sentence: str) -> list[int]:
    """Return the devices that a sentence names, as in ``device 3`` or ``devices 0 and 1``."""
    mentions = " ".join(_DEVICE_MENTION.findall(sentence))
    # The number in "and 5 more" is a count, not a device.
    return [int(number) for number in re.findall(r"\d+\b(?! more)", mentions)]


def format_verdicts(
    judgements: Iterable[PropertyVerdict], witness: EventLocator, liars: Collection[int] = ()
) -> Iterator[str]:
    """Yield the lines of a report: whether each property holds, and the details if it does not.

    `witness` knows the round and the line of code of each event. `liars` are the Byzantine devices,
    which are marked.
    """
    for verdict in judgements:
        if verdict.violation is not None:
            yield from format_violation(verdict.violation, witness, liars)
        elif verdict.outcome == HOLDS and verdict.name != "deadlock":
            yield f"{verdict}: {verdict.sentence}"
        else:
            yield str(verdict)
            if verdict.hint:
                yield f"  try: {verdict.hint}"
        if verdict.exempt:
            yield f"  {describe_exemptions(verdict)}"


def format_violation(
    violation: Violation,
    witness: EventLocator,
    liars: Collection[int] = (),
    names: Names | None = None,
) -> Iterator[str]:
    """Yield the lines that report a violation: the reason, the events, and the hint.

    `witness` knows the round and the line of code of each event. `liars` are the Byzantine devices,
    which are marked. `names` are what the events call the devices.
    """
    if violation.property == "deadlock":
        yield "deadlock:"
    else:
        yield f"{describe_violated(violation.property)}: {violation.sentence}"
    yield f"  {violation.reason}"
    for event in violation.events:
        yield f"    {witness.format_event(event, liars, names)}"
    if any(witness.has_missed(event) for event in violation.events):
        yield f"    (--check {violation.property} shows the lines of code even for a run this long)"
    if violation.hint:
        yield f"  try: {violation.hint}"


def verdict_as_dict(
    judgement: PropertyVerdict, witness: EventLocator, liars: Collection[int] = ()
) -> dict[str, Any]:
    """Return a verdict as a dictionary for JSON, including the events of its violation.

    `witness` knows the round and the line of code of each event. `liars` are the Byzantine devices,
    which are marked.
    """
    events = judgement.violation.events if judgement.violation else ()
    event_dicts = [_event_as_dict(event, witness, liars) for event in events]
    return {**judgement.as_dict(), "events": event_dicts}


def _event_as_dict(
    event: RawEvent, locator: EventLocator, byzantine: Collection[int]
) -> dict[str, Any]:
    """Return an event as a dictionary for JSON, with its description and its line of code."""
    from emulators.engine.events.event_text import (
        describe_event,  # A run that passes does not need it.
    )

    kind, time, device, _ = event
    location = locator.location_of(event)
    return {
        "kind": kind,
        "time": time,
        "when": locator.format_time(event),
        "device": device,
        "text": describe_event(event, byzantine),
        "file": location.file if location else None,
        "line": location.line if location else None,
    }
