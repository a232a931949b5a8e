"""Reports of violated properties: describes events, devices and times in sentences."""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Collection, Iterable, Iterator
from types import CodeType, FrameType
from typing import Any

from emulators.base.errors import safe_str
from emulators.base.phrases import devices, listed, wait_or_waits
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
    ForgedEnvelope,
    Observer,
    RawEvent,
    open_envelope,
)
from emulators.events.text_output import (
    DEVICE_EVENT_PHRASES,
    byzantine_sender_note,
    format_device_index,
    format_groups,
    format_refusal,
)
from emulators.kernel.time_units import seconds
from emulators.properties.property_verdict import HOLDS, PropertyVerdict, describe_exemptions
from emulators.properties.violation import Violation

__all__ = [
    "EventLocator",
    "describe_event",
    "devices",
    "listed",
    "format_verdicts",
    "verdict_as_dict",
    "wait_or_waits",
]

_VERBS = {
    "send": "sends",
    "receive": "receives",
    "undeliverable": "sends to nobody",
    "lose": "does not receive",
    "duplicate": "will receive twice",
    "pick": "is to receive",
    "delay": "will receive later",
    "corrupt": "will receive a changed",
    "end": "ends",
    **DEVICE_EVENT_PHRASES,
}
_OF_INVENTIONS = {"send": "makes up", "corrupt": "will receive a made-up"}
_WITH_TEXT = {
    "request": "{who} is asked to {text}",
    "idle": "{text}",
    "respond": "{who} gets the result {text}",
    "switch": "{who} switches threads: {text}",
}
_OF_GROUPS = {"partition": "a partition begins", "heal": "the partition heals"}


def describe_event(event: RawEvent, liars: Collection[int] = ()) -> str:
    """Return an event in words without its time, such as ``device 1 sends Vote 1 -> 2: 5``.

    The `liars` are marked where they act, and where their messages arrive.
    """
    kind, _, device, subject = event
    verb = _VERBS.get(kind, kind)
    who = "the run" if device is None else f"device {format_device_index(device, liars)}"
    if kind in MESSAGE_KINDS:
        verb = _OF_INVENTIONS.get(kind, verb) if isinstance(subject, ForgedEnvelope) else verb
        origin = "" if device == subject[2] else byzantine_sender_note(subject, liars)
        return f"{who} {verb} {describe_message(subject)}{origin}"
    if kind == "call":
        name, value = subject
        return f"{who} calls {name}({safe_str(repr(value))})"
    if kind == "log":
        return f"{who} logs: {safe_str(subject)}"
    if kind in _WITH_TEXT:
        return _WITH_TEXT[kind].format(who=who, text=safe_str(subject))
    if kind == "todo":
        return f"not implemented yet: {safe_str(subject[0])}"
    if kind == "cut":
        return f"{who} records its state for snapshot {subject}"
    if kind == "invoke":
        return f"{who} invokes {safe_str(subject)}"
    if kind == "refuse":
        return f"{who} {format_refusal(subject)}"
    if kind in _OF_GROUPS:
        return f"{_OF_GROUPS[kind]}: {format_groups(subject)}"
    return f"{who} {verb}"


def describe_message(envelope: Any) -> str:
    """Return a message as one line of text."""
    return safe_str(open_envelope(envelope))


_MOST_OF_LABEL = 300
_ROUTE = re.compile(
    r"^(?P<type>[^:]*?)\W*\b\d+\s*(?:->|→|to)\s*\d+\b[\s:,;]*(?P<content>.*)$", re.DOTALL
)

_ONE_FIELD = re.compile(r"^\w+=([^\s,]*)$")


def message_label(envelope: Any) -> str:
    """Return a short label for a message: its text without sender and destination."""
    text = safe_str(open_envelope(envelope))
    route = _ROUTE.match(text)
    if route is not None:
        content, name = route["content"].strip(), route["type"].strip()
        content = _ONE_FIELD.sub(r"\1", content)
        if not content:
            text = name.removesuffix("Message")
        else:
            says = name.endswith("Message") and not content.startswith("(")
            text = content if says else f"{name.removesuffix('Message')} {content}"
    text = text.strip() or envelope[4].__name__
    return text if len(text) <= _MOST_OF_LABEL else f"{text[: _MOST_OF_LABEL - 1]}…"


DEVICE_LIST_PATTERN = re.compile(r"\b[Dd]evices \d+(?:, \d+)* and \d+\b(?: more)?")
"""Several devices in a sentence, as `devices` writes them."""
_ANY_DEVICES = re.compile(rf"\b[Dd]evice \d+\b|{DEVICE_LIST_PATTERN.pattern}")


def devices_mentioned_in(sentence: str) -> list[int]:
    """Return the devices that a sentence names, as in ``device 3`` or ``devices 0 and 1``."""
    named = " ".join(_ANY_DEVICES.findall(sentence))
    return [int(number) for number in re.findall(r"\d+\b(?! more)", named)]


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
