"""The wording of Mermaid, ShiViz and CSV files. It is part of those formats and must not change.

Other programs read these files, so this module takes nothing from `events.wording` or from the
labels of a lecture, which are written for people and may be reworded at any time.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Any

from msgspec.structs import replace

from emulators.engine.events.envelopes import CLASS, SERIAL, RawEnvelope, open_envelope
from emulators.engine.events.model import MESSAGE_KINDS, SWITCHED_OFF, RawEvent
from emulators.support.base.errors import RECORDED_STALL, Failure, Unresponsive, safe_str
from emulators.support.base.phrases import replace_unprintable
from emulators.views.visualization.description import EventRow
from emulators.views.visualization.narration.guarded_calls import StudentCallGuard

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
"""The template for each kind of event. A "failure" is a "fail" without a device. A refusal counts
as a "respond"."""

_MAX_LENGTH = 300
_MESSAGE_WITH_ROUTE = re.compile(
    r"^(?P<type>[^:]*?)\W*\b\d+\s*(?:->|→|to)\s*\d+\b[\s:,;]*(?P<content>.*)$", re.DOTALL
)
"""The usual text of a message, such as ``Vote 1 -> 2: 5``."""
_SINGLE_FIELD = re.compile(r"^\w+=([^\s,]*)$")
"""Content that consists of one named field, such as ``value=5``."""


class FrozenTexts:
    """Collects the text of each event as it happens, because its subject may change later."""

    def __init__(self) -> None:
        self._texts: list[str] = []
        self._text_by_serial: dict[int, str] = {}
        self._is_query_by_device: dict[int | None, bool] = {}
        """Whether the latest operation of each device was invoked without an argument."""
        self._student_calls = StudentCallGuard()

    def add(self, event: RawEvent) -> None:
        """Record the text of the next event. This may call `__str__` methods of the program."""
        kind, _, device, subject = event
        if kind == "round":
            return
        if kind == "invoke":
            _, argument, _ = subject
            self._is_query_by_device[device] = argument is None

        if kind in MESSAGE_KINDS:
            text = self._get_message_text(subject, has_changed=kind == "corrupt")
        elif kind == "respond" and subject is None:
            # An operation without an argument asks for something, so None is its result.
            text = "None" if self._is_query_by_device.get(device) else ""
        elif kind in ("partition", "heal") and subject is not None:
            groups = [" ".join(map(str, group)) for group in subject]
            text = " | ".join(groups)
        else:
            text = _shorten(_format_subject(kind, subject))
        self._texts.append(text)

    def reword(self, rows: Iterable[EventRow]) -> Iterator[EventRow]:
        """Yield the rows of the events that were added, each with the text recorded for it."""
        texts = iter(self._texts)
        for row in rows:
            if row.kind == "round":
                yield row
                continue
            text = next(texts)
            is_switch_off = row.kind == "end" and text == SWITCHED_OFF  # A picture shows it so.
            yield replace(row, kind="crash" if is_switch_off else row.kind, text=text)

    def _get_message_text(self, envelope: RawEnvelope, has_changed: bool) -> str:
        """Return the text of a message. It is only formatted when it is new or has changed."""
        serial = envelope[SERIAL]
        if has_changed or serial not in self._text_by_serial:
            cls = envelope[CLASS]
            try:
                text = self._student_calls.call(cls, "text", lambda: _format_message(envelope))
            except Unresponsive:
                text = f"<{cls.__name__}: {RECORDED_STALL}>"
            except Exception as error:  # Its `__str__` has failed.
                text = f"<{cls.__name__}: {error}>"
            self._text_by_serial[serial] = text
        return self._text_by_serial[serial]


def _format_subject(kind: str, subject: Any) -> str:
    """Return the text for the subject of an event that is not about a message or a partition."""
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
    text = safe_str(subject)
    if kind == "respond" and not text:
        return "''"  # An empty result must not look like no result.
    return text


def _format_message(envelope: RawEnvelope) -> str:
    """Return `str` of a message without its sender and destination, or else its class's name."""
    full_text = safe_str(open_envelope(envelope))
    text = _remove_route(full_text).strip()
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
