"""Envelopes: messages as the network sees them."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from itertools import islice
from typing import Any, NamedTuple

from emulators.events.copies import copy_fields, restore_fields
from emulators.inspection.tolerant_readers import (
    MAX_PARTS_DEPTH,
    class_names,
    parts,
    read_or_call,
    required,
)
from emulators.kernel.thread_state import thread_state
from emulators.MessageStub import MessageStub

new_object, new_tuple = object.__new__, tuple.__new__
_ADDRESSES = ("_source", "_destination")


RawEnvelope = tuple[int, int, int, Any, type[MessageStub], dict[str, Any], bool, int]
"""An `Envelope` as a plain tuple, which takes an eighth of the time to make."""


class Envelope(NamedTuple):
    """A message as the network sees it, with its addresses and times. It is available as
    `event.envelope`.
    """

    # The first two fields order the envelopes of an inbox.
    arrives: int
    """The time at which the message arrives, in ticks."""
    serial: int
    """The number of the message in its run."""
    sender: int
    """The index of the device that sent the message."""
    destination: Any
    """The index of the device that the message is for."""
    cls: type
    """The class of the message."""
    fields: dict[str, Any]
    """The attributes of the message as they were when it was sent. Do not change them."""
    plain: bool
    """Whether all the fields are immutable."""
    sent: int
    """The time at which the message was sent, in ticks."""

    def open(self) -> MessageStub:
        """Return the message in this envelope as a new object of the student's class."""
        return open_envelope(self)

    @property
    def original(self) -> int:
        """The `serial` of the first copy if this message is a duplicate, and otherwise its own
        `serial`.
        """
        return self.serial

    def is_a(self, *names: str) -> bool:
        """Return whether the class of the message, or one of its base classes, has one of these
        names.
        """
        return not class_names(self.cls).isdisjoint(names)

    def field(self, name: str) -> Any:
        """Return a field of the message, or None if there is no such field.

        The field may have a leading underscore, or be a method. This is faster than reading
        `event.message`.
        """
        fields = self.fields
        return fields[name] if name in fields else self._find(name, read_or_call)

    def required(self, name: str) -> Any:
        """Return a field as `field` does, but raise `Missing` if there is no such field."""
        fields = self.fields
        return fields[name] if name in fields else self._find(name, required)

    def carried(self) -> Iterator[Any]:
        """Return all values in the message, at any depth, except its sender and destination."""
        values = [value for name, value in self.fields.items() if name not in _ADDRESSES]
        return islice(parts(values, MAX_PARTS_DEPTH + 1), 1, None)

    def _find(self, name: str, read: Callable[[Any, str], Any]) -> Any:
        """Return the field with an underscore, or what `read` finds, out of the run's reach."""
        fields = self.fields
        if (private := "_" + name) in fields:
            return fields[private]
        before, thread_state.active = thread_state.active, (None, None, {})
        try:
            return read(open_envelope(self), name)
        finally:
            thread_state.active = before


class LostEnvelope(Envelope):
    """Envelope of a message that was lost, with the `reason` in words."""

    reason: str = ""


def lost_envelope(envelope: RawEnvelope, reason: str) -> RawEnvelope:
    """Return the envelope of a lost message, with the reason added."""
    made = new_tuple(LostEnvelope, envelope)
    made.reason = reason
    return made


class DuplicateEnvelope(Envelope):
    """Envelope of a duplicate, which has a `serial` of its own."""

    original: int = 0


def duplicate_envelope(envelope: RawEnvelope, serial: int) -> RawEnvelope:
    """Return the envelope of a duplicate, with a number of its own."""
    made = new_tuple(DuplicateEnvelope, (envelope[0], serial, *envelope[2:]))
    made.original = envelope[1]
    return made


class ForgedEnvelope(Envelope):
    """Envelope of a message that a liar has made up, at the moment when it is sent."""

    reason = "made up"
    invention: Any


def open_envelope(envelope: RawEnvelope) -> MessageStub:
    """Return the message in an envelope as a new object of the student's class."""
    message: MessageStub = new_object(envelope[4])
    if envelope[6]:
        message.__dict__ = envelope[5].copy()
    else:
        restore_fields(message, copy_fields(envelope[5]))
    return message


def as_envelope(envelope: RawEnvelope) -> Envelope:
    """Return an envelope with named fields."""
    return envelope if isinstance(envelope, Envelope) else new_tuple(Envelope, envelope)
