"""The record of a violated property: the reason, and the events that prove it."""

from __future__ import annotations

from dataclasses import dataclass

from emulators.engine.events.model import Event
from emulators.execution.properties.subjects import Subject
from emulators.support.base.errors import FailureKind
from emulators.support.base.source_locations import SourceLocation


@dataclass(frozen=True)
class Violation:
    """A violation of a property, with the reason and the events that prove it."""

    property: str
    """The name of the property."""
    sentence: str
    """What should have held."""
    reason: str
    """What happened instead."""
    events: tuple[Event, ...] = ()
    """The events that prove it. The last one completes the violation."""
    hint: str = ""
    """What to look at, or an empty string."""
    at_end: bool = False
    """Whether something is missing, which only the end of the run shows."""
    notes: tuple[str, ...] = ()
    """A few words about each event, for the visualization."""
    changed: int | None = None
    """The device whose changed attributes completed the violation, if any."""
    about: tuple[Subject, ...] = ()
    """The values, messages and calls that the report traces back to the program, in addition to the
    events.
    """
    failure_kind: FailureKind | None = None
    """The kind of the failure that it stands for, if that failure is not among its `events`."""
    is_timeout: bool = False
    """Whether it says only that a story has waited in vain."""
    place: SourceLocation | None = None
    """The line of the failure that it stands for in a graded run."""
