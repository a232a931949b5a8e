"""The wording of Mermaid, ShiViz and CSV files. It is part of those formats and must not change.

Other programs read these files, so this module takes nothing from `events.wording` or from the
labels of a lecture, which are written for people and may be reworded at any time.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Any

from msgspec.structs import replace

from emulators.base.errors import Failure, Unresponsive, safe_str
from emulators.base.phrases import replace_unprintable
from emulators.events.envelopes import CLASS, RawEnvelope, open_envelope
from emulators.events.model import MESSAGE_KINDS, RawEvent
from emulators.visualization.description import EventRow
from emulators.visualization.narration.guarded_calls import StudentCalls

SENTENCES = {
    "send": "{device} sends {message} to {to}",
    "receive": "{device} receives {message} from {from}",
    "undeliverable": "{message} from {from} is addressed to nobody",
    "lose": "{message} from {from} to {to} is lost",
    "duplicate": "{message} from {from} to {to} is duplicated",
    "delay": "{message} from {from} to {to} is delayed",
    "corrupt": "{message} from {from} to {to} is altered in transit",
    "ask": "{device} wants to enter the critical section",
    "enter": "{device} enters the critical section",
    "leave": "{device} leaves the critical section",
    "cut": "{device} records its state for snapshot {text}",
    "log": "{device}: {text}",
    "invoke": "{device} asks: {text}",
    "respond": "{device}'s {text}",
    "todo": "not implemented yet: {text}",
    "end": "{device} has finished",
    "fail": "{device} fails: {text}",
    "failure": "{text}",
    "crash": "{device} crashes",
    "restart": "{device} restarts",
    "pause": "{device} pauses",
    "resume": "{device} resumes",
    "switch": "{device} switches threads: {text}",
    "partition": "the network is cut: {text}",
    "heal": "the network heals: {text}",
    "swap": "the network is {text} from now on",
    "request": "you ask {device} to {text}",
    "timeout": "{device} times out early",
    "live": "{text}",
    "idle": "{text}",
}
"""By kind of event. A `failure` belongs to no device, and a refusal counts as a `respond`."""

_MAX_LENGTH = 300
_MESSAGE_WITH_ROUTE = re.compile(
    r"^(?P<type>[^:]*?)\W*\b\d+\s*(?:->|→|to)\s*\d+\b[\s:,;]*(?P<content>.*)$", re.DOTALL
)
"""The usual text of a message, such as ``Vote 1 -> 2: 5``."""
_SINGLE_FIELD = re.compile(r"^\w+=([^\s,]*)$")
"""Content that consists of one named field, such as ``value=5``."""


class FrozenTexts:
    """Collects the text of each event as it happens, since its subject may change later."""

    def __init__(self) -> None:
        self._texts: list[str] = []
        self._messages: dict[int, str] = {}
        self._last_arguments: dict[int | None, Any] = {}
        self._student_calls = StudentCalls()

    def add(self, event: RawEvent) -> None:
        """Note the text of the next event. This may call `__str__` methods of the program."""
        kind, _, device, subject = event
        if kind == "round":
            return
        if kind == "invoke":
            _, self._last_arguments[device], _ = subject

        if kind in MESSAGE_KINDS:
            _, serial, *_ = subject
            if kind == "corrupt" or serial not in self._messages:
                self._messages[serial] = self._guarded_message_text(subject)
            text = self._messages[serial]
        elif kind == "respond" and subject is None:
            # An operation without an argument asks for something, so None is its result.
            text = "None" if self._last_arguments.get(device, "") is None else ""
        elif kind in ("partition", "heal") and subject is not None:
            text = " | ".join(" ".join(map(str, group)) for group in subject)
        else:
            text = _shorten(_subject_text(kind, subject))
        self._texts.append(text)

    def reword(self, rows: Iterable[EventRow]) -> Iterator[EventRow]:
        """Yield the rows of the events that were added, with the texts that were noted."""
        texts = iter(self._texts)
        for row in rows:
            yield row if row.kind == "round" else replace(row, text=next(texts))

    def _guarded_message_text(self, envelope: RawEnvelope) -> str:
        cls = envelope[CLASS]
        try:
            return self._student_calls.call(cls, "text", lambda: _message_text(envelope))
        except (Exception, Unresponsive) as error:
            return f"<{cls.__name__}: {error}>"


def _subject_text(kind: str, subject: Any) -> str:
    if kind == "refuse":
        return "refused"
    if subject is None:
        return ""
    if isinstance(subject, Failure):
        return safe_str(subject.recorded_problem or subject.problem)
    if kind == "live":
        return "the automatic clients are off" if subject else "the run continues to its end"
    if kind == "todo":
        text, *_ = subject
        return safe_str(text)
    if kind == "invoke":
        name, argument, key = subject
        return " ".join(safe_str(part) for part in (name, key, argument) if part is not None)
    if kind == "respond":
        return safe_str(subject) or "''"
    return safe_str(subject)


def _message_text(envelope: RawEnvelope) -> str:
    """Return `str` of a message without its sender and its destination."""
    text = _remove_route(safe_str(open_envelope(envelope))).strip()
    return _shorten(text or envelope[CLASS].__name__)


def _remove_route(text: str) -> str:
    """Shorten the text of a message, so that ``Vote 1 -> 2: value=5`` becomes ``Vote 5``."""
    match = _MESSAGE_WITH_ROUTE.match(text)
    if match is None:
        return text
    type_name = match["type"].strip()
    short_name = type_name.removesuffix("Message")
    content = _SINGLE_FIELD.sub(r"\1", match["content"].strip())
    if not content:
        return short_name
    # A name such as `PingMessage` is left out, unless that would leave only a bare tuple.
    is_bare_tuple = content.startswith("(")
    if type_name.endswith("Message") and not is_bare_tuple:
        return content
    return f"{short_name} {content}"


def _shorten(text: str) -> str:
    if len(text) > _MAX_LENGTH:
        text = text[: _MAX_LENGTH - 1] + "…"
    return replace_unprintable(text)
