"""Finds the round and the line of code of each event."""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection
from types import CodeType, FrameType
from typing import Any

from emulators.base.source_locations import (
    ProvidedCodeTest,
    SourceLocation,
    first_student_location,
    is_device_runner_file,
    is_framework_file,
    is_library_file,
    never_provided,
)
from emulators.events.model import (
    MESSAGE_KINDS,
    Observer,
    RawEvent,
)
from emulators.kernel.time_units import seconds
from emulators.properties.describe_events import describe_event

EventOrigin = tuple[int, tuple[tuple[CodeType, int], ...]]
"""The round of an event, and the calls that led to it: each as its code and its instruction."""
_MOST_CALLS = 8
_OF_CODE = ("send", "receive", "call", "ask", "enter", "leave", "log")


class EventLocator(Observer):
    """Observer that notes the round of each event, and the line of code that caused it.

    That is the student's own line, where it has called code that `is_provided`. Unless it
    `is_complete`, it has stopped before the end of the run.
    """

    def __init__(self) -> None:
        self.is_provided: ProvidedCodeTest = never_provided
        self._round = 0
        self._seen: dict[Any, EventOrigin] = {}
        self._kinds: dict[str, str] = {}  # by file: the hash of code is slow
        self.is_complete = True
        for kind in _OF_CODE:
            setattr(self, f"on_{kind}", self._make_listener())
        self.on_end = self.on_invoke = self.on_respond = self.on_refuse = self._remember_round

    def _make_listener(self) -> Callable[[RawEvent], None]:
        """Return what is to be told the events of one kind."""
        return self._record_call_stack

    def on_round(self, event: RawEvent) -> None:
        """Store the number of the round."""
        self._round = event[3]

    def _remember_round(self, event: RawEvent) -> None:
        self._seen[_key(event)] = (self._round, ())

    def _record_call_stack(self, event: RawEvent) -> None:
        """Keep the calls that have led to an event; which is the student's own is asked later."""
        calls: list[tuple[CodeType, int]] = []
        frame: FrameType | None = sys._getframe(1)
        while frame is not None and len(calls) < _MOST_CALLS:
            code = frame.f_code
            kind = self._kinds.get(code.co_filename) or self._kind_of(code.co_filename)
            if kind == "theirs":
                calls.append((code, frame.f_lasti))  # the number of the line takes longer
            elif calls and kind == "engine":
                break
            frame = frame.f_back
        self._seen[_key(event)] = (self._round, tuple(calls))

    def _kind_of(self, file: str) -> str:
        is_other = is_framework_file(file) or is_library_file(file)
        self._kinds[file] = (
            "engine" if is_device_runner_file(file) else "other" if is_other else "theirs"
        )
        return self._kinds[file]

    def format_time(self, event: RawEvent) -> str:
        """Return the time of an event as text: ``round 5`` or ``0.31 s``."""
        number, _ = self._seen.get(_key(event), (0, None))
        return f"round {number}" if number else f"{seconds(event[1]):.6g} s"

    def location_of(self, event: RawEvent) -> SourceLocation | None:
        """Return the line of the student's code that caused an event, if it is known."""
        _, calls = self._seen.get(_key(event), (0, ()))
        return first_student_location(
            ((code, _line_at(code, at)) for code, at in calls), self.is_provided
        )

    def has_missed(self, event: RawEvent) -> bool:
        """Return whether an event has a line of code, and came too late to be noted."""
        return not self.is_complete and event[0] in _OF_CODE and _key(event) not in self._seen

    def format_event(self, event: RawEvent, liars: Collection[int] = ()) -> str:
        """Return an event as one line of text: time, device, what happens, line of code."""
        place = self.location_of(event)
        where = f"  ({place.file}, line {place.line})" if place else ""
        return f"{self.format_time(event)}: {describe_event(event, liars)}{where}"


def _line_at(code: CodeType, instruction: int) -> int:
    lines = (line for start, end, line in code.co_lines() if start <= instruction < end)
    return next(lines, None) or code.co_firstlineno


def _key(event: RawEvent) -> Any:
    kind, time, device, subject = event
    if kind in MESSAGE_KINDS:
        return kind, device, subject[1]
    return kind, time, device, repr(subject) if kind in ("call", "log") else None
