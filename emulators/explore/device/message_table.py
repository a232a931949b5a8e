"""Numbers the messages of a search."""

from __future__ import annotations

from typing import Any, NamedTuple

from emulators.events.copies import all_immutable
from emulators.events.envelopes import RawEnvelope
from emulators.explore.device.code_analysis import NotComparable
from emulators.explore.device.fingerprint import (
    fingerprint,
)
from emulators.inspection.attributes import has_slots_or_is_frozen
from emulators.MessageStub import MessageStub


class SentMessage(NamedTuple):
    """Subject of a ``send`` event: the content of a message at the moment of sending."""

    destination: Any
    cls: type[MessageStub]
    fields: dict[str, Any]


class MessageTable:
    """Table of all different messages that were sent in a search; each has a number."""

    def __init__(self) -> None:
        self._numbers: dict[Any, int] = {}
        self.envelopes: list[RawEnvelope] = []
        self.senders: list[int] = []
        self.destinations: list[int] = []
        self.origins: list[tuple[Any, ...]] = []

    def number_of(
        self, sender: int, sent: SentMessage, origin: tuple[Any, ...], serial: int = 0
    ) -> int:
        """Return the number of a message; messages with equal contents have the same number.

        `origin` is the step that sent the message: the device, its stimulus, the place among the
        outputs. It identifies a message that cannot be compared. A `serial` number makes each
        message different.
        """
        try:
            content: tuple[Any, ...] = (sent.destination, sent.cls, *fingerprint(sent.fields, ()))
        except NotComparable:
            content = ("opaque", *origin)
        key = (sender, serial, *content)
        number = self._numbers.get(key)
        if number is None:
            number = self._numbers[key] = len(self.envelopes)
            self.origins.append(origin)
            self.senders.append(sender)
            self.destinations.append(sent.destination)
            fields, serial = sent.fields, serial or number + 1
            plain = all_immutable(map(type, fields.values())) and not has_slots_or_is_frozen(
                sent.cls
            )
            self.envelopes.append((0, serial, sender, sent.destination, sent.cls, fields, plain, 0))
        return number
