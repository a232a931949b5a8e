"""Sentences for pictures, in parts that have the colors of their devices.

The words come from `events.wording`, and the names of devices from `base.device_names`.
"""

from __future__ import annotations

import inspect
import re
from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from string import Formatter

from emulators.base.device_names import (
    Names,
    capitalize_first,
    device_name,
    label_byzantine,
    list_devices,
    make_unique,
    split_at_devices,
)
from emulators.events.event_text import OTHER_ENDS, describe_groups, shorten
from emulators.events.model import is_framework_class
from emulators.events.wording import WORDINGS, sentence_template, wording_of
from emulators.visualization.description import NOBODY, DeviceView, EventRow, Part, Sentence
from emulators.visualization.partitions import Partition, parse_split

__all__ = ["Names"]

_LABELED_ACTIONS = frozenset(
    {"timeout", "crash", "restart", "pause", "resume", "heal"}
    | {"lose", "delay", "duplicate", "corrupt"}
)
"""The kinds of events that a diagram labels with their short form if the user has caused them."""


def shown(text: str) -> str:
    """Return a text as a picture has it: not too long, and without what cannot be seen."""
    return shorten(text)


def names_of(devices: Iterable[DeviceView]) -> dict[int, str]:
    """Return the names of the devices in a picture, as `read_device_names` does for a run."""
    names = {}
    byzantine_devices = []
    for view in devices:
        if view.name:
            names[view.index] = view.name
        if "liar" in view.flags:
            byzantine_devices.append(view.index)
    if not names and not byzantine_devices:
        return {}
    return label_byzantine(make_unique(names), byzantine_devices)


def named(device: int | None, names: Names) -> Part:
    """Return a device as a part of a sentence."""
    return Part("nobody") if device is None else Part(device_name(device, names), device)


def plain(sentence: Iterable[Part]) -> str:
    """Return a sentence as plain text."""
    return "".join(part.text for part in sentence)


@lru_cache(maxsize=256)
def _parse(template: str) -> list[tuple[str, str | None, str | None, str | None]]:
    return list(Formatter().parse(template))


def filled(template: str, parts: Mapping[str, Part | Sentence]) -> Sentence:
    """Return a template with its parts as a sentence."""
    sentence: list[Part] = []
    for literal_text, placeholder, _, _ in _parse(template):
        sentence.append(Part(literal_text))
        value = parts[placeholder] if placeholder else ()
        if isinstance(value, tuple):
            sentence += value
        else:
            sentence.append(value)
    return capitalize(sentence)


def capitalize(parts: Iterable[Part]) -> Sentence:
    """Return parts as a sentence with a capital letter. A message keeps its spelling."""
    first, *rest = [part for part in parts if part.text] or [Part("")]
    if not first.is_message:
        first = Part(capitalize_first(first.text), first.device)
    return first, *rest


def as_clause(sentence: Sentence, names: Names) -> Sentence:
    """Return a sentence for use within another one, where its device has no capital letter."""
    if not sentence or sentence[0].is_message or sentence[0].device == NOBODY:
        return sentence
    return named(sentence[0].device, names), *sentence[1:]


def with_devices(text: str, names: Names) -> Sentence:
    """Return a text as a sentence, the devices in it with their names and colors."""
    return capitalize(
        Part(piece.text, NOBODY if piece.device is None else piece.device)
        for piece in split_at_devices(text, names, labels=True)
    )


def sentence_of(event: EventRow, names: Names, template: str = "") -> Sentence:
    """Return an event as a sentence. `template` replaces its usual wording."""
    text = event.text
    if event.kind == "idle":
        return with_devices(text, names)
    if event.kind in ("partition", "heal"):
        text = describe_groups(parse_split(text), names)
    return _fill_event(
        template or event.wording or sentence_template(event.kind, event.device, text),
        event.kind,
        text,
        event.operation,
        named(event.device, names),
        named(event.source, names),
        named(event.destination, names),
    )


@lru_cache(maxsize=4096)
def _fill_event(
    template: str, kind: str, text: str, operation: str, device: Part, sender: Part, receiver: Part
) -> Sentence:
    parts = {
        "device": device,
        "text": Part(text),
        "operation": Part(operation),
        "message": Part(text, sender.device, is_message=True),
        "from": sender,
        "to": receiver,
    }
    other_end = OTHER_ENDS.get(kind)
    if other_end is not None and parts[other_end] == device:
        parts[other_end] = Part("itself", device.device)
    elif other_end is None and sender == receiver and sender.device != NOBODY:
        parts["to"] = Part("itself", sender.device)
    return filled(template, parts)


def words_of(event: EventRow, names: Names | None = None) -> str:
    """Return an event as plain text."""
    return plain(sentence_of(event, names or {}))


def describe_partition(partition: Partition, names: Names) -> str:
    """Describe what all partitions and cut links come to together, or that none is left."""
    if not partition:
        return WORDINGS["heal"].without_text
    if partition.groups or len(partition.cuts) == 1:
        groups = partition.groups or [[device] for device in partition.cuts[0]]
        return WORDINGS["partition"].sentence.format(text=describe_groups(groups, names))
    return WORDINGS["partition:links"].sentence.format(text=len(partition.cuts))


def deed_of(event: EventRow) -> str:
    """Return the label of what a person has done, as in ``you: crash``; or an empty text."""
    if event.by_person and event.kind == "request":
        return f"you: {event.text}"
    if event.by_person and event.kind in _LABELED_ACTIONS:
        return f"you: {wording_of(event.kind).label}"
    return ""


def broadcast(
    sends: Sequence[EventRow], devices: int, names: Names, template: str = ""
) -> Sentence:
    """Return messages of one class that a device has sent in a row as one sentence.

    `template` replaces the usual wording of a send.
    """
    first = sends[0]
    text = first.text
    if any(send.text != text for send in sends):
        text = _kind_of_message(first)

    destinations = [send.destination for send in sends if send.destination is not None]
    receivers = dict.fromkeys(destinations)
    if len(receivers) == devices:
        to = "all"
    elif len(receivers.keys() - {first.device}) == devices - 1:
        to = "all others"
    else:
        to = list_devices(receivers, names) or "nobody"
    sender = named(first.device, names)
    message = Part(text, sender.device, is_message=True)
    parts = {"device": sender, "message": message, "to": Part(to)}
    return filled(template or WORDINGS["send"].sentence, parts)


def _kind_of_message(send: EventRow) -> str:
    """Return the word with which the text of a message begins, or else the name of its class."""
    first_word = re.match(r"[^\W\d]\w*", send.text)
    kind = first_word[0] if first_word else send.type
    return kind.removesuffix("Message") or kind


def rule_of(devices: Iterable[object]) -> str:
    """Return the first sentence of the class of all devices, if there is only one."""
    kinds = {type(device) for device in devices}
    lineage = kinds.pop().__mro__[:-1] if len(kinds) == 1 else ()
    texts = (kind.__doc__ for kind in lineage if kind.__doc__ and not is_framework_class(kind))
    paragraph = inspect.cleandoc(next(texts, "")).partition("\n\n")[0]
    return " ".join(paragraph.split()).partition(". ")[0].removesuffix(".")
