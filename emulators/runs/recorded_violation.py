"""Violation that a recording keeps, because no property that a replay can check would show it.

A case of a suite judges by functions and stories of its own, and a search by all its states. A
replay has neither. It shows their finding as long as it is the same run of the same program.
"""

from __future__ import annotations

import ast
from collections.abc import Hashable
from dataclasses import replace
from enum import Enum
from typing import TYPE_CHECKING

import msgspec

from emulators.base.phrases import replace_unprintable
from emulators.events.header_schema import EventKey, StoredViolation
from emulators.events.model import CALL, MESSAGE_KINDS, RawEvent
from emulators.properties.property import Property
from emulators.properties.subjects import SUBJECT_KINDS, Subject
from emulators.properties.violation import Violation
from emulators.runs.stepping.value_text import format_value

if TYPE_CHECKING:
    from emulators.simulation.run_view import RunView

_NAMELESS = "case"
_MOST_OF_VALUE = 100


def event_key(event: RawEvent) -> EventKey:
    """Return a value that identifies an event in a run and in its repetition."""
    kind, time, device, subject = event
    return kind, time, device, subject[1] if kind in MESSAGE_KINDS else None


def serialize_violation(violation: Violation, program: str) -> StoredViolation:
    """Return a violation as a recording keeps it. `program` is the digest of the exercise file."""
    texts = violation.property, violation.sentence, violation.reason, violation.hint
    name, sentence, reason, hint = map(replace_unprintable, texts)
    events = tuple(map(event_key, violation.events))
    found = StoredViolation(
        name or _NAMELESS, sentence, reason, hint, events, violation.at_end, program
    )
    about = tuple(
        (kind, device, tuple(map(_written, path))) for kind, device, path in violation.about
    )
    calls = tuple(_called(event) for event in violation.events if event[0] == CALL)
    return msgspec.structs.replace(found, about=about, changed=violation.changed, calls=calls)


def _called(event: RawEvent) -> tuple[str, str]:
    """Return the method and the value of a call: a device may make several at one time."""
    name, value = event[3]
    return replace_unprintable(name), replace_unprintable(format_value(value, _MOST_OF_VALUE))


def _written(key: Hashable) -> str:
    """Return a key of a subject as text: an enum by its name, and a named tuple as a plain one."""
    if isinstance(key, tuple):
        return f"({''.join(f'{_written(part)},' for part in key)})"
    return replace_unprintable(key.name if isinstance(key, Enum) else format_value(key))


def _read(text: str) -> Hashable:
    """Return the key that a text is a literal of, or else the text."""
    try:
        key: Hashable = ast.literal_eval(text)
        hash(key)
    except (ValueError, SyntaxError, TypeError, MemoryError, RecursionError):
        return replace_unprintable(text)
    return key


class RecordedViolation(Property):
    """Reports the finding of a recording at the end of its replay, unless that is another run."""

    def __init__(self, finding: StoredViolation, program: str) -> None:
        super().__init__()
        self.name, self.sentence = (
            replace_unprintable(finding.name),
            replace_unprintable(finding.sentence),
        )
        self.prefix_closed = not finding.at_end
        self._finding = finding
        calls = iter(finding.calls)
        keys = ((key, next(calls, None) if key[0] == CALL else None) for key in finding.events)
        self._events: dict[tuple[EventKey, object], RawEvent | None] = dict.fromkeys(keys)
        self._why_not = "" if program == finding.program else "the program has changed"
        self.calls = () if self._why_not else tuple({name: None for name, _ in finding.calls})

    def on_event(self, event: RawEvent) -> None:
        """Keep the events that show the violation."""
        key = event_key(event), _called(event) if event[0] == CALL else None
        if key in self._events:
            self._events[key] = event

    on_call = on_event

    def end(self, run: RunView) -> None:
        """Report the violation, if nobody has changed the run."""
        if run.is_altered:
            self._why_not = self._why_not or "you have changed the run"
        if not self._why_not:
            reason, hint = map(replace_unprintable, (self._finding.reason, self._finding.hint))
            about = [
                Subject(kind, device, tuple(map(_read, path)))
                for kind, device, path in self._finding.about
                if kind in SUBJECT_KINDS
            ]
            self.violated(reason, *filter(None, self._events.values()), hint=hint, about=about)
            assert self.violation is not None
            self.violation = replace(self.violation, changed=self._finding.changed)

    def not_judged(self) -> str:
        """Return why the finding says nothing about this run."""
        return f"{self._why_not} since this was found; grade or search again"
