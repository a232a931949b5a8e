"""What a property may find, other than that it holds: a violation, or that it cannot tell."""

from __future__ import annotations

from dataclasses import dataclass

from emulators.trace.events import RawEvent


@dataclass(frozen=True)
class Violation:
    """A violation of a property: the reason in words, and the events that show it.

    `events` are copies of the events that show it, the last one completes it; `sentence` is what
    should have held. `hint` says what to look at, or nothing. `at_end`: something is missing, which
    only the end of the run shows. `notes` say in a few words what happens in each of the events,
    for a picture. `changed` is the device whose new attributes have completed it, if any.
    """

    property: str
    sentence: str
    reason: str
    events: tuple[RawEvent, ...] = ()
    hint: str = ""
    at_end: bool = False
    notes: tuple[str, ...] = ()
    changed: int | None = None


class CannotTell(Exception):
    """Raised by a property that cannot decide; the text says why and what to try."""

    def __init__(self, reason: str, hint: str) -> None:
        super().__init__(reason)
        self.hint = hint


class Missing(CannotTell):
    """Raised when a program lacks something that is read in order to judge it."""

    def __init__(self, owner: str, name: str, what: str = "") -> None:
        super().__init__(
            f"{owner} has no {what or name}, which the grader reads",
            f"keep the name {name}, and what it holds, as the template has it",
        )
