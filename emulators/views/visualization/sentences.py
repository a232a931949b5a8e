"""Builds the sentences of a picture, out of parts such as devices and messages.

The words come from `events.wording`, and the names of devices from `base.device_names`.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from string import Formatter

from emulators.engine.events.event_text import OTHER_ENDS, describe_network_change
from emulators.engine.events.wording import WORDINGS, sentence_template, wording_of
from emulators.engine.scenarios.fault_kinds import INTERVENTION_EVENTS, MESSAGE_FAULT_EVENTS
from emulators.support.base.device_names import (
    Names,
    capitalize_first,
    device_name,
    label_byzantine,
    list_devices,
    make_unique,
    split_at_devices,
)
from emulators.views.visualization.description import NOBODY, DeviceView, EventRow, Part, Sentence
from emulators.views.visualization.partitions import Partition, parse_split

_MAX_NAMED_RECEIVERS = 6
_NETWORK_ACTIONS = MESSAGE_FAULT_EVENTS | {"heal"}
LABELED_ACTIONS = INTERVENTION_EVENTS | _NETWORK_ACTIONS
"""The kinds of events that a diagram labels with their short form if the user has caused them."""


# -- names, and sentences in general


def collect_device_names(devices: Iterable[DeviceView]) -> dict[int, str]:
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


def name_device(device: int | None, names: Names) -> Part:
    """Return the name of a device as a part of a sentence, or "nobody" for None."""
    if device is None:
        return Part("nobody")
    return Part(device_name(device, names), device)


def to_plain_text(sentence: Iterable[Part]) -> str:
    """Return the text of a sentence as one string."""
    return "".join([part.text for part in sentence])


def fill_template(template: str, parts: Mapping[str, Part | Sentence]) -> Sentence:
    """Build a sentence by replacing each placeholder in a template with one or several parts."""
    sentence: list[Part] = []
    for literal_text, placeholder in _parse_template(template):
        sentence.append(Part(literal_text))
        if not placeholder:
            continue
        value = parts[placeholder]
        if isinstance(value, Part):
            sentence.append(value)
        else:
            sentence.extend(value)
    return capitalize(sentence)


@lru_cache(maxsize=256)
def _parse_template(template: str) -> list[tuple[str, str | None]]:
    """Split a format string into pairs of a literal text and the placeholder after it, if any."""
    return [(text, placeholder) for text, placeholder, _, _ in Formatter().parse(template)]


def capitalize(parts: Iterable[Part]) -> Sentence:
    """Drop the empty parts, and capitalize the first of the others unless it is a message."""
    sentence = [part for part in parts if part.text]
    if not sentence:
        return (Part(""),)
    first = sentence[0]
    if not first.is_message:
        sentence[0] = Part(capitalize_first(first.text), first.device)
    return tuple(sentence)


def as_clause(sentence: Sentence, names: Names) -> Sentence:
    """Undo the capitalization of a leading device name, so that a sentence fits inside another."""
    if not sentence:
        return sentence
    first, *rest = sentence
    if first.is_message or first.device == NOBODY:
        return sentence
    return (name_device(first.device, names), *rest)


def highlight_devices(text: str, names: Names) -> Sentence:
    """Turn a text into a sentence in which each mention of a device has its name."""
    return _highlight_devices(text, tuple(names.items()))


@lru_cache(maxsize=1024)
def _highlight_devices(text: str, names: tuple[tuple[int, str], ...]) -> Sentence:
    """Many steps repeat a text, such as that of the latest key moment."""
    parts = []
    for piece in split_at_devices(text, dict(names), labels=True):
        device = NOBODY if piece.device is None else piece.device
        parts.append(Part(piece.text, device))
    return capitalize(parts)


# -- the sentences for events


def build_event_sentence(event: EventRow, names: Names, template: str = "") -> Sentence:
    """Return the sentence that describes an event. A `template` replaces its usual wording."""
    text = event.content
    if event.kind == "idle":
        return highlight_devices(text, names)
    if event.kind == "log":  # Its sentence already begins with the device.
        text = text.removeprefix(f"{name_device(event.device, names).text} ")
    if event.kind in ("partition", "heal"):
        return capitalize([Part(describe_network_change(event.kind, parse_split(text), names))])
    if not template:
        template = event.wording or sentence_template(event.kind, event.device, text)
    if event.copy_of and event.kind != "duplicate":  # That event happens to the original.
        template = template.replace("{message}", "a copy of {message}")
    return _fill_event_template(
        template,
        event.kind,
        text,
        event.operation,
        device=name_device(event.device, names),
        sender=name_device(event.source, names),
        receiver=name_device(event.destination, names),
    )


@lru_cache(maxsize=4096)
def _fill_event_template(
    template: str,
    kind: str,
    text: str,
    operation: str,
    *,
    device: Part,
    sender: Part,
    receiver: Part,
) -> Sentence:
    """Fill in the sentence of an event, with "itself" for a device that is mentioned twice.

    This takes single fields rather than the event, so that equal events share a cached sentence.
    """
    parts = {
        "device": device,
        "text": Part(text),
        "operation": Part(operation),
        "message": Part(text, sender.device, is_message=True),
        "from": sender,
        "to": receiver,
    }
    peer_placeholder = OTHER_ENDS.get(kind)
    if peer_placeholder is not None:
        if parts[peer_placeholder] == device:
            parts[peer_placeholder] = Part("itself", device.device)
    elif sender == receiver and sender.device != NOBODY:
        parts["to"] = Part("itself", sender.device)
    return fill_template(template, parts)


def format_event_row(event: EventRow, names: Names | None = None) -> str:
    """Return the sentence that describes an event, as plain text."""
    return to_plain_text(build_event_sentence(event, names or {}))


def describe_partition(partition: Partition, names: Names) -> str:
    """Describe the combined effect of all partitions and cut links, or say that none is left."""
    if not partition:
        return WORDINGS["heal"].without_text
    if partition.groups:
        return describe_network_change("partition", partition.groups, names)
    if len(partition.cuts) == 1:
        first_device, second_device = partition.cuts[0]
        return describe_network_change("partition", [[first_device], [second_device]], names)
    return WORDINGS["partition:links"].sentence.format(text=len(partition.cuts))


def format_user_action(event: EventRow) -> str:
    """Return a label such as ``you: crash`` for an action of the user, or "" if it gets none."""
    if not event.by_person:
        return ""
    if event.kind == "request":
        return f"you: {event.text}"
    if event.kind in LABELED_ACTIONS:
        label = f"you: {event.action or wording_of(event.kind).label}"
        # The text of a duplicate is that of the copy, which labels the copy's own arrow.
        return f"{label} {event.text}" if event.message and event.kind != "duplicate" else label
    return ""


def build_broadcast_sentence(
    sends: Sequence[EventRow], devices: int, names: Names, template: str = ""
) -> Sentence:
    """Return one sentence for consecutive equal messages from one device.

    `devices` is the number of devices in the run. A `template` replaces the usual wording.
    """
    first_send = sends[0]
    sender = name_device(first_send.device, names)
    parts = {
        "device": sender,
        "message": Part(first_send.text, sender.device, is_message=True),
        "to": Part(_describe_receivers(sends, devices, names)),
    }
    return fill_template(template or WORDINGS["send"].sentence, parts)


def _describe_receivers(sends: Sequence[EventRow], device_count: int, names: Names) -> str:
    """Return "all", "all others", a count or a list of names for the receivers of a broadcast."""
    destinations = [send.destination for send in sends if send.destination is not None]
    receivers = list(dict.fromkeys(destinations))
    other_receivers = set(receivers) - {sends[0].device}
    if len(receivers) == device_count:
        return "all"
    if len(other_receivers) == device_count - 1:
        return "all others"
    if len(receivers) > _MAX_NAMED_RECEIVERS:
        return f"{len(receivers)} devices"
    return list_devices(receivers, names) or "nobody"
