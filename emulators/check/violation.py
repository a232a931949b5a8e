"""Violation of a property: the reason, and the events that show it."""

from __future__ import annotations

from dataclasses import dataclass

from emulators.check.subjects import Subject
from emulators.trace.events import Event


@dataclass(frozen=True)
class Violation:
    """A violation of a property: the reason in words, and the events that show it.

    `events` are copies of the events that show it, the last one completes it; `sentence` is what
    should have held. `hint` says what to look at, or nothing. `at_end`: something is missing, which
    only the end of the run shows. `notes` say in a few words what happens in each of the events,
    for a picture. `changed` is the device whose new attributes have completed it, if any.
    `about` has the values, messages and calls that a report follows back, beside the events.
    """

    property: str
    sentence: str
    reason: str
    events: tuple[Event, ...] = ()
    hint: str = ""
    at_end: bool = False
    notes: tuple[str, ...] = ()
    changed: int | None = None
    about: tuple[Subject, ...] = ()
