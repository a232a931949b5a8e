"""Numbers the messages of a search, so that an inbox is just a tuple of integers."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NamedTuple

from emulators.engine.events.copies import all_immutable
from emulators.engine.events.envelopes import RawEnvelope
from emulators.engine.inspection.attributes import has_slots_or_is_frozen
from emulators.engine.inspection.code_analysis import NotComparable
from emulators.MessageStub import MessageStub
from emulators.search.explore.device.fingerprint import fingerprint


class SentMessage(NamedTuple):
    """The subject of a ``send`` output: a copy of a message as it was when it was sent."""

    destination: Any
    cls: type[MessageStub]
    fields: dict[str, Any]


class MessageTable:
    """All distinct messages that were sent in a search. Its lists are indexed by message number."""

    def __init__(self) -> None:
        self._numbers: dict[Any, int] = {}
        self.envelopes: list[RawEnvelope] = []
        self.senders: list[int] = []
        self.destinations: list[int] = []
        self.origins: list[tuple[Any, ...]] = []
        """Where each message was first sent (see `number_of`)."""
        self.blocked: set[int] = set()
        """The messages that are lost as soon as they are sent, as across a partition."""
        self._is_blocked: Callable[[RawEnvelope], bool] = lambda envelope: False

    def block(self, is_blocked: Callable[[RawEnvelope], bool]) -> None:
        """Treat the messages for which `is_blocked` is true as lost, both known and future ones."""
        self._is_blocked = is_blocked
        for number in range(len(self.envelopes)):
            self._note_if_blocked(number)

    def _note_if_blocked(self, number: int) -> None:
        """Add a message to `blocked` if the network drops it as soon as it is sent."""
        is_deliverable = isinstance(self.destinations[number], int)
        if is_deliverable and self._is_blocked(self.envelopes[number]):
            self.blocked.add(number)

    def number_of(
        self, sender: int, sent: SentMessage, origin: tuple[Any, ...], serial: int = 0
    ) -> int:
        """Return the number of a message, and add the message to the table if it is new.

        Messages with the same sender and content get the same number, unless their `serial`
        numbers differ. A `serial` of 0 means that the search uses no serial numbers.

        `origin` says where the message was sent: the device, the stimulus of its step, and the
        index among the outputs of that step. It identifies a message whose content cannot be
        compared.
        """
        try:
            content: tuple[Any, ...] = (sent.destination, sent.cls, *fingerprint(sent.fields, ()))
        except NotComparable:
            content = ("opaque", *origin)
        key = (sender, serial, *content)
        number = self._numbers.get(key)
        if number is None:
            number = len(self.envelopes)
            self._numbers[key] = number
            self.origins.append(origin)
            self.senders.append(sender)
            self.destinations.append(sent.destination)
            # An envelope always needs a serial number, and those start at 1.
            envelope_serial = serial if serial != 0 else number + 1
            self.envelopes.append(_make_envelope(sender, sent, envelope_serial))
            self._note_if_blocked(number)
        return number


def _make_envelope(sender: int, sent: SentMessage, serial: int) -> RawEnvelope:
    """Wrap a message as the simulator does. A search has no clock, so both of its times are 0."""
    send_time = 0
    arrival_time = 0
    field_types = map(type, sent.fields.values())
    is_plain = all_immutable(field_types) and not has_slots_or_is_frozen(sent.cls)
    destination, cls, fields = sent
    return (arrival_time, serial, sender, destination, cls, fields, is_plain, send_time)
