"""Stores a violation in a recording, for cases in which a replay could not find it again.

A test case checks a run with its own functions and stories, and a search draws on all the states
that it has visited. A replay has neither. It therefore reports the stored violation, as long as it
is still the same run of the same program.
"""

from __future__ import annotations

import ast
from collections.abc import Hashable
from dataclasses import replace
from enum import Enum
from typing import TYPE_CHECKING

from emulators.engine.events.envelopes import as_envelope
from emulators.engine.events.header_schema import EventKey, StoredViolation
from emulators.engine.events.model import CALL, MESSAGE_KINDS, RawEvent
from emulators.execution.properties.property import Property
from emulators.execution.properties.subjects import SUBJECT_KINDS, Subject, without_call_text
from emulators.execution.properties.subjects import event as subject_of_event
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.recorded_values import recorded_text
from emulators.support.base.phrases import replace_unprintable

if TYPE_CHECKING:
    from emulators.engine.simulation.run_view import RunView

_DEFAULT_PROPERTY_NAME = "case"
_MAX_VALUE_LENGTH = 100

_CallText = tuple[str, str]
"""The name of a method, and its argument or result, as text."""


def event_key(event: RawEvent) -> EventKey:
    """Return a key that identifies an event, both in a run and in its replay."""
    kind, time, device, subject = event
    serial = as_envelope(subject).serial if kind in MESSAGE_KINDS else None
    return kind, time, device, serial


def serialize_violation(violation: Violation, program: str) -> StoredViolation:
    """Return a violation in its form for a recording. `program` is the exercise file's digest."""
    subjects = tuple(
        (kind, device, tuple(map(_format_path_key, path)))
        for kind, device, path in map(without_call_text, violation.about)
    )
    calls = [_describe_call(event) for event in violation.events]
    return StoredViolation(
        name=replace_unprintable(violation.property) or _DEFAULT_PROPERTY_NAME,
        sentence=replace_unprintable(violation.sentence),
        reason=replace_unprintable(violation.reason),
        hint=replace_unprintable(violation.hint),
        events=tuple(map(event_key, violation.events)),
        at_end=violation.at_end,
        program=program,
        about=subjects,
        changed=violation.changed,
        calls=tuple(call for call in calls if call is not None),
    )


def _describe_call(event: RawEvent) -> _CallText | None:
    """Return the method name and the value of a call event as texts, or None for other events.

    These identify the call in a replay. `event_key` is not enough, because a device may make
    several calls at the same time.
    """
    kind, _time, _device, subject = event
    if kind != CALL:
        return None
    method, value = subject
    return replace_unprintable(method), replace_unprintable(recorded_text(value, _MAX_VALUE_LENGTH))


def _format_path_key(key: Hashable) -> str:
    """Return one key of the path to a value, such as a dictionary key, as text for a recording.

    An enum member is written as its name, and a named tuple as a plain tuple.
    """
    if isinstance(key, tuple):
        items = "".join(f"{_format_path_key(item)}," for item in key)
        return f"({items})"
    text = key.name if isinstance(key, Enum) else recorded_text(key)
    return replace_unprintable(text)


def _parse_path_key(text: str) -> Hashable:
    """Reverse `_format_path_key`. Text that is not a hashable literal stays a string."""
    try:
        key: Hashable = ast.literal_eval(text)
        hash(key)  # raises for a list, for example
    except ValueError, SyntaxError, TypeError, MemoryError, RecursionError:
        return replace_unprintable(text)
    return key


class RecordedViolation(Property):
    """Reports the stored violation at the end of a replay, unless the run or program has changed.

    `program` is the digest of the exercise file that is being replayed.
    """

    is_stored = True

    def __init__(self, finding: StoredViolation, program: str) -> None:
        """`program` is the digest of the exercise file that is being replayed."""
        super().__init__()
        self.name = replace_unprintable(finding.name)
        self.sentence = replace_unprintable(finding.sentence)
        self.prefix_closed = not finding.at_end
        self._stored = finding

        # The recording has only the keys of the events that show the violation. The events
        # themselves are filled in as the replay reaches them.
        self._evidence: dict[tuple[EventKey, _CallText | None], RawEvent | None] = {}
        stored_calls = iter(finding.calls)
        for key in finding.events:
            kind, _time, _device, _serial = key
            call = next(stored_calls, None) if kind == CALL else None
            self._evidence[key, call] = None

        # `_stale_reason` says why the violation no longer applies, and is empty while it does.
        # `calls` names the methods whose calls this property needs to see as events.
        self.is_outdated = program != finding.program
        if not self.is_outdated:
            self._stale_reason = ""
            self.calls = tuple(dict.fromkeys(method for method, _value in finding.calls))
        else:
            self._stale_reason = "the program has changed"
            self.calls = ()

    @property
    def headline(self) -> str:
        """The first line of what was found."""
        headline, _, _ = self._stored.reason.partition("\n")
        return replace_unprintable(headline)

    def on_event(self, event: RawEvent) -> None:
        """Keep the event if it is one of those that show the violation."""
        key = (event_key(event), _describe_call(event))
        if key in self._evidence:
            self._evidence[key] = event

    on_call = on_event

    def end(self, run: RunView) -> None:
        """Report the stored violation, unless the program or the run has been changed."""
        if run.is_altered and not self._stale_reason:
            self._stale_reason = "you have changed the run"
        if self._stale_reason:
            return
        stored = self._stored
        events = [event for event in self._evidence.values() if event is not None]
        subjects = [
            Subject(kind, device, tuple(map(_parse_path_key, path)))
            for kind, device, path in stored.about
            if kind in SUBJECT_KINDS
        ]
        # The events tell which of several calls at the same time a stored subject stands for.
        exact = {without_call_text(subject): subject for subject in map(subject_of_event, events)}
        subjects = [exact.get(subject, subject) for subject in subjects]
        reason = replace_unprintable(stored.reason)
        self.violated(reason, *events, hint=replace_unprintable(stored.hint), about=subjects)
        assert self.violation is not None  # `violated` has just set it
        self.violation = replace(self.violation, changed=stored.changed)

    def not_judged(self) -> str:
        """Return why the stored violation does not apply to this run."""
        return f"{self._stale_reason} since this was found; grade or search again"
