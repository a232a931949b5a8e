"""A selector says which messages a rule, a filter or a condition is about.

A selector is the name of a class or, in double quotes, the beginning of a label. A label is needed
where one class is drawn in several ways, such as "Request" and "Grant". A `MessageRule` adds a
sender and a destination.
"""

from __future__ import annotations

import re
from typing import NamedTuple

from emulators.engine.events.envelopes import RawEnvelope, as_envelope
from emulators.engine.events.former_labels import former_label
from emulators.engine.events.value_text import format_message


def is_label_selector(selector: str) -> bool:
    """Return whether a selector is the beginning of a label, and not the name of a class."""
    return re.fullmatch('".+"', selector) is not None


def normalize_label(label: str) -> str:
    """Return the words of a label in lower case, without punctuation."""
    return " ".join(re.findall(r"\w+", label.lower()))


def list_label_prefixes(label: str) -> list[str]:
    """Return all that names a label: "vote" and "vote yes" for ``Vote (yes)``."""
    words = normalize_label(label).split()
    return [" ".join(words[:count]) for count in range(1, len(words) + 1)]


def label_starts_with(label: str, words: str) -> bool:
    """Return whether a label begins with these whole words. Case and punctuation do not count."""
    return f"{normalize_label(label)} ".startswith(f"{normalize_label(words)} ")


def selects_message(selector: str, class_name: str, label: str) -> bool:
    """Return whether a selector matches a message. An empty one matches all."""
    if not is_label_selector(selector):
        return selector in ("", class_name)
    return label_starts_with(label, selector) or label_starts_with(former_label(label), selector)


class MessageRule(NamedTuple):
    """The messages that a text such as ``Vote from 0 to 1`` describes.

    What the text leaves out matches every message.
    """

    selector: str = ""
    sender: int | None = None
    destination: int | None = None

    def matches(
        self, class_name: str, label: str, sender: int | None, destination: int | None
    ) -> bool:
        """Return whether the rule describes a message."""
        return (
            self.sender in (None, sender)
            and self.destination in (None, destination)
            and selects_message(self.selector, class_name, label)
        )

    def matches_envelope(self, raw: RawEnvelope) -> bool:
        """Return whether the rule describes the message in an envelope."""
        envelope = as_envelope(raw)
        label = format_message(raw) if is_label_selector(self.selector) else ""
        return self.matches(envelope.cls.__name__, label, envelope.sender, envelope.destination)
