"""Events as plain sentences: fills in the templates of `wording` with devices and messages."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from types import MappingProxyType
from typing import Any

from emulators.engine.events.envelopes import DESTINATION, SENDER, DuplicateEnvelope, ForgedEnvelope
from emulators.engine.events.log_files import format_log_line
from emulators.engine.events.model import CALL, MESSAGE_KINDS, RawEvent
from emulators.engine.events.value_text import format_message, format_unquoted, format_value
from emulators.engine.events.wording import RECEIVED, RECEIVED_COPY, WORDINGS, sentence_template
from emulators.support.base.device_names import (
    NO_NAMES,
    Names,
    capitalize_first,
    device_name,
    hides_index,
    label_byzantine,
    list_devices,
    with_names,
)
from emulators.support.base.errors import Failure, safe_str
from emulators.support.base.phrases import replace_unprintable

MAX_TEXT_LENGTH = 300
NO_SENTENCES: Mapping[str, str] = MappingProxyType({})

Operation = tuple[str, Any, Any]
"""The subject of an `invoke` event: the name of the operation, its argument, and its key."""
_UNKNOWN_OPERATION: Operation = ("operation", "", "")
OTHER_ENDS = {"send": "to", "receive": "from"}
"""By kind of event: the placeholder that reads "itself" if it is the acting device."""


class EventDescriber:
    """Describes the events of one run.

    `names` are the names of the run's devices. `declared` has the sentences that the lecture
    declares in `Picture.sentences`. The end of an operation can be described in full only if its
    `invoke` event was described earlier, or was passed to `note`.
    """

    def __init__(self, names: Names = NO_NAMES, declared: Mapping[str, str] = NO_SENTENCES) -> None:
        self.names = names
        self.declared = declared
        self._operations: dict[int | None, Operation] = {}

    def note(self, event: RawEvent) -> None:
        """Remember the operation that an event starts, if it starts one."""
        kind, _, device, subject = event
        if kind == "invoke":
            self._operations[device] = subject

    def operation_text(self, device: int | None) -> str:
        """Return the operation that a client has invoked last, as in "put x 1"."""
        return shorten(_format_operation(self._operations.get(device, _UNKNOWN_OPERATION)))

    def special_template(self, event: RawEvent) -> str:
        """Return a template that replaces the usual sentence for an event, or an empty string.

        Duplicates, forged messages and empty responses have their own templates, and a lecture may
        declare templates for its operations. The event is also passed to `note`.
        """
        self.note(event)
        kind, _, device, subject = event
        if kind == "receive" and isinstance(subject, DuplicateEnvelope):
            return WORDINGS["receive:copy"].sentence
        if kind == "corrupt" and isinstance(subject, ForgedEnvelope):
            return WORDINGS["corrupt:forged"].sentence
        if kind not in ("invoke", "respond"):
            return ""

        name, argument, key = self._operations.get(device, _UNKNOWN_OPERATION)
        if lecture_template := self.declared.get(f"{kind}:{safe_str(name)}"):
            return lecture_template.format(
                device="{device}",  # The caller fills in this placeholder.
                key=escape_braces(_format_plainly(key)),
                value=escape_braces(_format_plainly(argument)),
                result=escape_braces(subject_text(kind, subject) or "None"),
            )
        # An operation without an argument asks for something, so None is its result.
        if kind == "respond" and subject is None and argument is None:
            return WORDINGS["respond:nothing"].sentence
        return ""

    def subject(self, device: int) -> str:
        """Return the name of a device for the start of a sentence."""
        return capitalize_first(device_name(device, self.names))

    def name_devices_in(self, text: str) -> str:
        """Replace mentions such as "device 0" in a text with the names of those devices."""
        return with_names(text, self.names)

    def route_note(self, sender: object, destination: object) -> str:
        """Return a note such as " (node 41 to node 16)" for a text that says ``6 -> 3``.

        The note is empty if the names of both devices show their indices.
        """
        ends = [end for end in (sender, destination) if isinstance(end, int)]
        if not any(hides_index(end, self.names) for end in ends):
            return ""
        return f" ({self._name(sender)} to {self._name(destination)})"

    def clause(self, event: RawEvent) -> str:
        """Describe an event without a capital letter, as in "server 0 crashes"."""
        template, parts = self._template_and_parts(event)
        return template.format_map(parts)

    def sentence(self, event: RawEvent) -> str:
        """Describe an event with a capital letter, as in "Server 0 crashes".

        If the sentence begins with a message, the spelling of that message is left unchanged.
        """
        template, parts = self._template_and_parts(event)
        text = template.format_map(parts)
        return text if template.startswith("{message}") else capitalize_first(text)

    def predicate(self, event: RawEvent) -> str:
        """Describe an event for a sentence that has already named its device, as in "crashes"."""
        template, parts = self._template_and_parts(event)
        kind, _, _, _ = event
        if kind == "log":
            return f"logs “{parts['text']}”"
        if kind == "undeliverable":
            template = WORDINGS["send"].sentence.replace("{to}", "nobody")
        if template.startswith("{device}'s "):
            template = template.replace("{device}'s", "its", 1)
        return template.removeprefix("{device} ").format_map(parts)

    def received_message(self, event: RawEvent) -> str:
        """Describe what a "receive" event receives, as in "Vote from server 2"."""
        _, _, _, envelope = event
        _, parts = self._template_and_parts(event)
        template = RECEIVED_COPY if isinstance(envelope, DuplicateEnvelope) else RECEIVED
        return template.format_map(parts)

    def _template_and_parts(self, event: RawEvent) -> tuple[str, dict[str, str]]:
        """Return the template of an event's sentence, and the text for each of its placeholders."""
        kind, _, device, subject = event
        special_template = self.special_template(event)
        parts = {"device": self._name(device), "operation": self.operation_text(device), "text": ""}
        if kind in MESSAGE_KINDS:
            parts["message"] = format_message(subject)
            for placeholder, end in (("from", subject[SENDER]), ("to", subject[DESTINATION])):
                # A device "sends to itself", and "receives from itself".
                is_itself = placeholder == OTHER_ENDS.get(kind) and end == device
                parts[placeholder] = "itself" if is_itself else self._name(end)
            # Likewise, a fault hits a message "from device 1 to itself".
            is_sent_to_self = isinstance(subject[DESTINATION], int) and parts["to"] == parts["from"]
            if is_sent_to_self and kind not in OTHER_ENDS:
                parts["to"] = "itself"
        elif kind in ("partition", "heal"):
            special_template = escape_braces(describe_network_change(kind, subject, self.names))
        else:
            parts["text"] = shorten(subject_text(kind, subject))
        return special_template or sentence_template(kind, device, parts["text"]), parts

    def _name(self, device: object) -> str:
        """Return the name of a device, or "nobody" if `device` is not a whole number.

        A program may use any value as the destination of a message.
        """
        if isinstance(device, int) or (isinstance(device, float) and device.is_integer()):
            return device_name(int(device), self.names)
        return "nobody"


def describe_event(event: RawEvent, liars: Collection[int] = (), names: Names = NO_NAMES) -> str:
    """Describe a single event, as in "device 1 crashes".

    `liars` are the indices of the Byzantine devices, which the text labels as such.
    """
    return EventDescriber(label_byzantine(names, liars)).clause(event)


def subject_text(kind: str, subject: Any) -> str:
    """Return the subject of an event that has no message as text, such as a result or an error."""
    if subject is None:
        return ""
    if isinstance(subject, Failure):
        return safe_str(subject.problem)
    if kind == "round":
        return f"round {subject}"
    if kind == "live":
        return "the run is live" if subject else "the run continues to its end"
    if kind == "todo":
        text, *_ = subject
        return safe_str(text)
    if kind == CALL:
        method, value = subject
        return f"{method}({format_value(value, MAX_TEXT_LENGTH, exact=True)})"
    if kind == "log":
        return safe_str(format_log_line(subject))
    if kind == "invoke":
        return _format_operation(subject)
    if kind == "respond":
        return _format_plainly(subject) or "''"
    return safe_str(subject)


def _format_operation(operation: Operation) -> str:
    """Return an operation as its name, key and argument, as in "put x 1". None is left out."""
    name, argument, key = operation
    words = (_format_plainly(part) for part in (name, key, argument) if part is not None)
    return " ".join(words).rstrip()


def _format_plainly(value: object) -> str:
    return format_unquoted(value, MAX_TEXT_LENGTH)


def describe_network_change(kind: str, groups: Sequence[Sequence[int]], names: Names) -> str:
    """Describe a "partition" or a "heal" event. Two single devices stand for their link."""
    match groups:
        case [[first], [second]]:
            ends = list_devices(sorted([first, second]), names)
            return WORDINGS[f"{kind}:link"].sentence.format(text=ends)
    text = describe_groups(groups, names)
    return sentence_template(kind, None, text).format(text=text)


def describe_groups(groups: Iterable[Sequence[int]], names: Names) -> str:
    """Return what a partition separates, as in "server 0 from servers 1 and 2"."""
    smallest_first = sorted(map(sorted, groups), key=lambda group: (len(group), group))
    phrases = [list_devices(group, names) for group in smallest_first if group]
    if len(phrases) == 1:
        phrases.append("the others")
    return " from ".join(phrases)


def format_groups(groups: Iterable[Sequence[int]]) -> str:
    """Return the groups of a partition as they are typed, such as ``0 1 | 2``."""
    return " | ".join(" ".join(map(str, group)) for group in groups)


def shorten(text: str) -> str:
    """Cut a text to `MAX_TEXT_LENGTH` characters, and replace its unprintable characters."""
    if len(text) > MAX_TEXT_LENGTH:
        text = text[: MAX_TEXT_LENGTH - 1] + "…"
    return replace_unprintable(text)


def escape_braces(text: str) -> str:
    """Shorten a text and double its braces, so that `str.format` takes it literally."""
    return shorten(text).replace("{", "{{").replace("}", "}}")
