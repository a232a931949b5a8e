"""Reports of violated properties: describes events, devices and times in sentences."""

from __future__ import annotations

import sys
from collections.abc import Collection, Iterable, Iterator
from types import CodeType, FrameType
from typing import Any

from emulators.check.judgement import HOLDS, Judgement, exempt_in_words
from emulators.check.violation import Violation
from emulators.errors import (
    SourceLocation,
    devices,
    is_framework_file,
    is_library_file,
    listed,
    safe_str,
    shown_path,
    wait,
)
from emulators.kernel.time_units import seconds
from emulators.trace.console_and_log_files import DEVICE_EVENTS, from_liar, marked
from emulators.trace.events import MESSAGE_KINDS, Observer, RawEvent, open_envelope

__all__ = [
    "SourceLocations",
    "describe_event",
    "devices",
    "listed",
    "report_lines",
    "verdict_as_dict",
    "wait",
]

_VERBS = {
    "send": "sends",
    "receive": "receives",
    "undeliverable": "sends to nobody",
    "lose": "does not get",
    "duplicate": "will get twice",
    "pick": "is to get",
    "delay": "gets later",
    "end": "ends",
    **DEVICE_EVENTS,
}


def describe_event(event: RawEvent, liars: Collection[int] = ()) -> str:
    """Return an event in words without its time, such as ``device 1 sends Vote 1 -> 2: 5``.

    The `liars` are marked where they act, and where their messages arrive.
    """
    kind, _, device, subject = event
    verb = _VERBS.get(kind, kind)
    who = "the run" if device is None else f"device {marked(device, liars)}"
    if kind in MESSAGE_KINDS:
        origin = "" if device == subject[2] else from_liar(subject, liars)
        return f"{who} {verb} {describe_message(subject)}{origin}"
    if kind == "call":
        name, value = subject
        return f"{who} calls {name}({safe_str(repr(value))})"
    if kind == "log":
        return f"{who} logs: {safe_str(subject)}"
    if kind == "todo":
        return f"not implemented yet: {safe_str(subject[0])}"
    if kind == "cut":
        return f"{who} records its state for snapshot {subject}"
    return f"{who} {verb}"


def describe_message(envelope: Any) -> str:
    """Return a message as one line of text."""
    return safe_str(open_envelope(envelope))


Seen = tuple[int, "tuple[CodeType, int] | None"]


class SourceLocations(Observer):
    """Observer that notes the round of each event, and the line of code that caused it."""

    def __init__(self) -> None:
        self._round = 0
        self._seen: dict[Any, Seen] = {}
        self._theirs: dict[str, bool] = {}  # by file: the hash of code is slow
        self.on_send = self.on_receive = self.on_call = self._remember
        self.on_ask = self.on_enter = self.on_leave = self.on_log = self._remember

    def on_round(self, event: RawEvent) -> None:
        """Store the number of the round."""
        self._round = event[3]

    def _remember(self, event: RawEvent) -> None:
        self._seen[_key(event)] = (self._round, self.student_line(sys._getframe(1)))

    def student_line(self, frame: FrameType | None) -> tuple[CodeType, int] | None:
        """Return the innermost line that is the student's."""
        while frame is not None:
            file = frame.f_code.co_filename
            theirs = self._theirs.get(file)
            if theirs is None:
                theirs = self._theirs[file] = not (is_framework_file(file) or is_library_file(file))
            if theirs:
                return frame.f_code, frame.f_lineno
            frame = frame.f_back
        return None

    def when(self, event: RawEvent) -> str:
        """Return the time of an event as text: ``round 5`` or ``0.31 s``."""
        number, _ = self._seen.get(_key(event), (0, None))
        return f"round {number}" if number else f"{seconds(event[1]):.6g} s"

    def place(self, event: RawEvent) -> SourceLocation | None:
        """Return the line of the student's code that caused an event, if it is known."""
        _, line = self._seen.get(_key(event), (0, None))
        if line is None:
            return None
        code, number = line
        return SourceLocation(shown_path(code.co_filename), number, code.co_name)

    def line(self, event: RawEvent, liars: Collection[int] = ()) -> str:
        """Return an event as one line of text: time, device, what happens, line of code."""
        place = self.place(event)
        where = f"  ({place.file}, line {place.line})" if place else ""
        return f"{self.when(event)}: {describe_event(event, liars)}{where}"


def _key(event: RawEvent) -> Any:
    kind, time, device, subject = event
    if kind in MESSAGE_KINDS:
        return kind, device, subject[1]
    return kind, time, device, repr(subject) if kind in ("call", "log") else None


def report_lines(
    judgements: Iterable[Judgement], witness: SourceLocations, liars: Collection[int] = ()
) -> Iterator[str]:
    """Return for each property a line that says whether it holds, and details if not."""
    for judgement in judgements:
        if judgement.violation is not None:
            yield from violation_lines(judgement.violation, witness, liars)
        elif judgement.outcome == HOLDS and judgement.name != "deadlock":
            yield f"{judgement}: {judgement.sentence}"
        else:
            yield str(judgement)
            if judgement.hint:
                yield f"  try: {judgement.hint}"
        if judgement.exempt:
            yield f"  {exempt_in_words(judgement)}"


def violation_lines(
    violation: Violation, witness: SourceLocations, liars: Collection[int] = ()
) -> Iterator[str]:
    """Return a violation as lines of text: the reason, the events and the hint."""
    deadlock = violation.property == "deadlock"
    yield "deadlock:" if deadlock else f"{violation.property} is violated: {violation.sentence}"
    yield f"  {violation.reason}"
    for event in violation.events:
        yield f"    {witness.line(event, liars)}"
    if violation.hint:
        yield f"  try: {violation.hint}"


def verdict_as_dict(
    judgement: Judgement, witness: SourceLocations, liars: Collection[int] = ()
) -> dict[str, Any]:
    """Return the result of a property, with the events of its violation, as a dictionary."""
    events = judgement.violation.events if judgement.violation else ()
    return {**judgement.as_dict(), "events": [_event(event, witness, liars) for event in events]}


def _event(event: Any, witness: SourceLocations, liars: Collection[int]) -> dict[str, Any]:
    place = witness.place(event)
    return {
        "kind": event[0],
        "time": event[1],
        "when": witness.when(event),
        "device": event[2],
        "text": describe_event(event, liars),
        "file": place.file if place else None,
        "line": place.line if place else None,
    }
