"""Sentences about a run: an event, a message, a broadcast, and what devices are called in them."""

from __future__ import annotations

import inspect
import re
from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from string import Formatter
from typing import Any

from emulators.base.errors import Failure, safe_str
from emulators.base.phrases import listed, replace_unprintable
from emulators.events.model import is_framework_class
from emulators.events.text_output import BYZANTINE_LABEL, format_groups
from emulators.visualization.description import DeviceView, EventRow, Part, Sentence

Names = Mapping[int, str]
"""What devices are called that have a name of their own, or lie."""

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
    "refuse": "{device} is refused: {text}",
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
    "round": "{text}",
    "pick": "{message} from {from} to {to} comes next",
    "swap": "the network is {text} from now on",
    "request": "you ask {device} to {text}",
    "timeout": "{device} times out early",
    "live": "{text}",
    "idle": "{text}",
}
"""By kind of event. A `{device}` is the one at which it happens; a failure is that of all."""

MADE_UP = "{message} from {from} to {to} is made up"
"""What is said of a message that a liar sends without its code."""
REFUSED = "refused"
"""What stands in place of the result of an operation that was refused."""

DEEDS = {
    "request": "{text}",
    "timeout": "time out",
    **{kind: kind for kind in ("crash", "restart", "pause", "resume", "heal", "lose", "delay")},
    "duplicate": "duplicate",
    "corrupt": "change",
}
"""By kind of event: what a person has done, in the words of a menu."""

_MOST = 300


def event_text(kind: str, subject: Any) -> str:
    """Return the detail of an event as text, such as an error or the groups of a partition.

    It fills the placeholder `{text}` in `SENTENCES`.
    """
    if subject is None:
        return ""
    if isinstance(subject, Failure):
        return safe_str(subject.problem)
    if kind in ("partition", "heal"):
        return format_groups(subject)
    if kind == "live":
        return "the automatic clients are off" if subject else "the run continues to its end"
    if kind == "todo":
        return safe_str(subject[0])
    if kind == "invoke":
        name, argument, key = subject
        return safe_str(" ".join(str(part) for part in (name, key, argument) if part is not None))
    return safe_str(subject)


def shown(text: str) -> str:
    """Return a text as a picture has it: not too long, and without what cannot be seen."""
    return replace_unprintable(text if len(text) <= _MOST else f"{text[: _MOST - 1]}…")


def names_of(devices: Iterable[DeviceView]) -> dict[int, str]:
    """Return what devices are called in a sentence, where that is not just their number."""
    names = {}
    for view in devices:
        if "liar" in view.flags:
            name = view.name or f"device {view.index}"
            names[view.index] = f"{name} {BYZANTINE_LABEL}"
        elif view.name:
            names[view.index] = view.name
    return names


def named(device: int | None, names: Names) -> Part:
    """Return a device as a part of a sentence."""
    return Part("nobody") if device is None else Part(names.get(device, f"device {device}"), device)


def with_names(text: str, names: Names) -> str:
    """Return a text in which devices are called as in a sentence."""
    return re.sub(r"\bdevice (\d+)\b", lambda found: named(int(found[1]), names).text, text)


def plain(sentence: Iterable[Part]) -> str:
    """Return a sentence as plain text."""
    return "".join(part.text for part in sentence)


@lru_cache(maxsize=256)
def _parsed(template: str) -> list[tuple[str, str | None, str | None, str | None]]:
    return list(Formatter().parse(template))


def filled(template: str, parts: Mapping[str, Part | Sentence]) -> Sentence:
    """Return a template with its parts as a sentence."""
    found: list[Part] = []
    for before, name, _, _ in _parsed(template):
        part = parts[name] if name else ()
        found += [Part(before), *(part if isinstance(part, tuple) else [part])]
    return _capitalized(found)


def _capitalized(parts: Iterable[Part]) -> Sentence:
    first, *rest = [part for part in parts if part.text] or [Part("")]
    if not first.is_message:
        first = Part(first.text[:1].upper() + first.text[1:], first.device)
    return first, *rest


def with_devices(text: str, names: Names) -> Sentence:
    """Return a text as a sentence, the devices in it with their names and colors."""
    pieces = enumerate(re.split(r"\b[Dd]evice (\d+)\b(?: \(byzantine\))?", text))
    return _capitalized(named(int(piece), names) if at % 2 else Part(piece) for at, piece in pieces)


def sentence_of(event: EventRow, names: Names, template: str = "") -> Sentence:
    """Return an event as a sentence."""
    kind = "failure" if event.kind == "fail" and event.device is None else event.kind
    ends = (named(end, names) for end in (event.device, event.source, event.destination))
    template = template or event.wording or SENTENCES.get(kind, "{device}: {text}")
    if not event.text:
        template = template.removesuffix(": {text}")
    text = shown(event.text) if kind in ("partition", "heal") else event.text
    if kind == "respond":
        text = f"{event.operation} {f'returns {text}' if text else 'is done'}"
    return _sentence(template, text, kind in ("send", "receive"), *ends)


@lru_cache(maxsize=4096)
def _sentence(template: str, text: str, is_own: bool, device: Part, *ends: Part) -> Sentence:
    parts = {"device": device, "text": Part(text), "message": Part(text, ends[0].device, True)}
    for name, end in zip(("from", "to"), ends, strict=True):
        parts[name] = Part("itself", end.device) if is_own and end == device else end
    return filled(template, parts)


def words_of(event: EventRow, names: Names | None = None) -> str:
    """Return an event as plain text."""
    return plain(sentence_of(event, names or {}))


def deed_of(event: EventRow) -> str:
    """Return the label of what a person has done, as in ``you: crash``; or an empty text."""
    is_deed = event.by_person and event.kind in DEEDS
    return f"you: {DEEDS[event.kind].format(text=event.text)}" if is_deed else ""


def broadcast(sends: Sequence[EventRow], devices: int, names: Names) -> Sentence:
    """Return messages of one class that a device has sent in a row as one sentence."""
    first, receivers = sends[0], {send.destination for send in sends}
    is_same = all(send.text == first.text for send in sends)
    text = first.text if is_same else first.type.removesuffix("Message") or first.type
    if len(receivers) == devices:
        to = "all"
    elif len(receivers - {first.device}) == devices - 1:
        to = "all others"
    elif names:
        to = listed(named(send.destination, names).text for send in sends)
    else:
        to = f"devices {listed(send.destination for send in sends)}"
    sender = named(first.device, names)
    parts = {"device": sender, "message": Part(text, sender.device, True), "to": Part(to)}
    return filled(SENTENCES["send"], parts)


def rule_of(devices: Iterable[object]) -> str:
    """Return the first sentence of the class of all devices, if there is only one."""
    kinds = {type(device) for device in devices}
    lineage = kinds.pop().__mro__[:-1] if len(kinds) == 1 else ()
    texts = (kind.__doc__ for kind in lineage if kind.__doc__ and not is_framework_class(kind))
    paragraph = inspect.cleandoc(next(texts, "")).partition("\n\n")[0]
    return " ".join(paragraph.split()).partition(". ")[0].removesuffix(".")
