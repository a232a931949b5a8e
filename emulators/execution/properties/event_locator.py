"""Records the round of each event and the line of code that caused it, for reports of violations.

Recording is a hot path, and few events are ever reported. So only code objects and instruction
offsets are stored, and line numbers are computed on request.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Hashable
from types import CodeType, FrameType
from typing import TYPE_CHECKING

from emulators.engine.events.envelopes import SERIAL
from emulators.engine.events.model import (
    MESSAGE_KINDS,
    Observer,
    RawEvent,
)
from emulators.support.base.module_roles import ModuleRole, file_has_role
from emulators.support.base.source_locations import (
    ProvidedCodeTest,
    SourceLocation,
    first_student_location,
    is_framework_file,
    is_library_file,
    never_provided,
)
from emulators.support.base.time_units import seconds

if TYPE_CHECKING:
    from emulators.support.base.device_names import Names

EventOrigin = tuple[int, tuple[tuple[CodeType, int], ...]]
"""The round of an event, and its call stack as (code, instruction offset) pairs, innermost first.
"""
_UNKNOWN_ORIGIN: EventOrigin = (0, ())
_MAX_STACK_DEPTH = 8
_KINDS_WITH_LOCATION = ("send", "receive", "call", "ask", "enter", "leave", "log")

# The roles of a source file on a call stack.
_PROGRAM = "program"
_DEVICE_RUNNER = "device runner"
_OTHER = "other"


class EventLocator(Observer):
    """An observer that records the round of each event, and the line of code that caused it."""

    def __init__(self) -> None:
        self.is_provided: ProvidedCodeTest = never_provided
        """Recognizes the template's code. An event in it is located at the student's call."""
        self.is_complete = True
        """False if a subclass has stopped recording before the end of the run."""
        self._round = 0
        self._origins: dict[Hashable, EventOrigin] = {}
        self._file_roles: dict[str, str] = {}  # Keyed by file, because hashing code is slow.
        for kind in _KINDS_WITH_LOCATION:
            setattr(self, f"on_{kind}", self._make_listener())
        self.on_end = self._record_round
        self.on_invoke = self._record_round
        self.on_respond = self._record_round
        self.on_refuse = self._record_round

    def _make_listener(self) -> Callable[[RawEvent], None]:
        """Return the listener for one kind of event. A subclass overrides it to record less."""
        return self._record_call_stack

    def on_round(self, event: RawEvent) -> None:
        """Store the number of the round."""
        _, _, _, round_number = event
        self._round = round_number

    def _record_round(self, event: RawEvent) -> None:
        """Record the round of an event that has no line of code."""
        self._origins[_event_key(event)] = (self._round, ())

    def _record_call_stack(self, event: RawEvent) -> None:
        """Record the round of an event, and the program's frames on the current call stack.

        A frame is stored as its code and the offset of its current instruction, innermost first.
        """
        calls: list[tuple[CodeType, int]] = []
        frame: FrameType | None = sys._getframe(1)
        while frame is not None and len(calls) < _MAX_STACK_DEPTH:
            code = frame.f_code
            role = self._file_roles.get(code.co_filename) or self._classify_file(code.co_filename)
            if role == _PROGRAM:
                calls.append((code, frame.f_lasti))  # Hot path: `f_lineno` would be slower.
            elif calls and role == _DEVICE_RUNNER:
                break  # The device's part of the stack ends here.
            frame = frame.f_back
        self._origins[_event_key(event)] = (self._round, tuple(calls))

    def _classify_file(self, file: str) -> str:
        """Return the role of a source file, and cache it."""
        if file_has_role(file, ModuleRole.RUNS_DEVICES):
            role = _DEVICE_RUNNER
        elif is_framework_file(file) or is_library_file(file):
            role = _OTHER
        else:
            role = _PROGRAM
        self._file_roles[file] = role
        return role

    def format_time(self, event: RawEvent) -> str:
        """Return the time of an event as text: ``round 5`` or ``0.31 s``."""
        round_number, _ = self._origins.get(_event_key(event), _UNKNOWN_ORIGIN)
        if round_number:  # Rounds count from 1, so 0 means that the event has no known round.
            return f"round {round_number}"
        _, time, _, _ = event
        return f"{seconds(time):.6g} s"

    def location_of(self, event: RawEvent) -> SourceLocation | None:
        """Return the line of the student's code that caused an event, if it is known."""
        _, calls = self._origins.get(_event_key(event), _UNKNOWN_ORIGIN)
        lines = ((code, _line_number(code, offset)) for code, offset in calls)
        return first_student_location(lines, self.is_provided)

    def has_missed(self, event: RawEvent) -> bool:
        """Return whether an event would have a location, had the recording not stopped earlier."""
        if self.is_complete:
            return False
        kind, _, _, _ = event
        return kind in _KINDS_WITH_LOCATION and _event_key(event) not in self._origins

    def format_event(
        self, event: RawEvent, liars: Collection[int] = (), names: Names | None = None
    ) -> str:
        """Describe an event in one line, with its time and its line of code.

        `liars` are the Byzantine devices, which are marked, and `names` what devices are called.
        """
        from emulators.engine.events.event_text import (
            describe_event,  # A passing run does not need it.
        )

        location = self.location_of(event)
        suffix = f"  ({location.file}, line {location.line})" if location else ""
        return f"{self.format_time(event)}: {describe_event(event, liars, names or {})}{suffix}"


def _line_number(code: CodeType, offset: int) -> int:
    """Return the line of the instruction at an offset, or else the first line of the function."""
    for start, end, line in code.co_lines():
        if start <= offset < end:
            return line or code.co_firstlineno
    return code.co_firstlineno


def _event_key(event: RawEvent) -> Hashable:
    """Return a key that identifies an event, and is the same for copies of the event."""
    kind, time, device, subject = event
    if kind in MESSAGE_KINDS:
        return kind, device, subject[SERIAL]
    if kind in ("call", "log"):  # A device may have several of these at the same time.
        return kind, time, device, repr(subject)
    return kind, time, device, None
