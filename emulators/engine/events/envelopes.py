"""Envelopes: messages in transit, with their addresses and times.

An envelope holds the class of a message and a copy of its fields, not the message itself. The
fields are copied again each time the envelope is opened, so the sender, the trace and the receiver
never share a mutable object.

On the hot path an envelope is a plain tuple, a `RawEnvelope`. Code outside the framework gets the
named tuple `Envelope`, which has the same fields in the same order.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from enum import Enum, auto
from itertools import islice
from typing import Any, Final, NamedTuple

from emulators.engine.events.copies import copy_fields, copy_message_fields, restore_fields
from emulators.engine.inspection.tolerant_readers import (
    MAX_PARTS_DEPTH,
    class_names,
    parts,
    read_or_call,
    required,
)
from emulators.engine.kernel.thread_state import thread_state
from emulators.MessageStub import MessageStub

# These create an instance without running the constructor of its class.
new_object = object.__new__
new_tuple = tuple.__new__

ADDRESS_ATTRIBUTES = ("_source", "_destination")

LOST_IN_TRANSIT = "on its way"
"""The reason of a loss with no special cause. Recordings store it and a replay compares it, so it
never changes, and is reworded for display."""


RawEnvelope = tuple[int, int, int, Any, type[MessageStub], dict[str, Any], bool, int]
"""An `Envelope` as a plain tuple, which is eight times as fast to create."""

# The index of each field in a `RawEnvelope`, for code that needs only a few: `envelope[SENDER]`.
ARRIVES: Final = 0
SERIAL: Final = 1
SENDER: Final = 2
DESTINATION: Final = 3
CLASS: Final = 4
FIELDS: Final = 5
IS_PLAIN: Final = 6
SENT: Final = 7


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
        return self.serial  # `DuplicateEnvelope` overrides this property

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
        if name in fields:
            return fields[name]
        return self._read_indirectly(name, read_or_call)

    def required(self, name: str) -> Any:
        """Return a field as `field` does, but raise `Missing` if there is no such field."""
        fields = self.fields
        if name in fields:
            return fields[name]
        return self._read_indirectly(name, required)

    def carried(self) -> Iterator[Any]:
        """Return all values in the message, at any depth, except its sender and destination."""
        values = [value for name, value in self.fields.items() if name not in ADDRESS_ATTRIBUTES]
        # `parts` yields the list itself first, and counts it as a level.
        return islice(parts(values, MAX_PARTS_DEPTH + 1), 1, None)

    def _read_indirectly(self, name: str, read: Callable[[Any, str], Any]) -> Any:
        """Read a field that the message does not store under exactly this name.

        Return the field `_name` if there is one. Otherwise open the message, and return
        `read(message, name)`, which also finds methods and properties.
        """
        fields = self.fields
        private_name = "_" + name
        if private_name in fields:
            return fields[private_name]

        # `read` may call a method of the student's message. Hide the active run meanwhile, so that
        # the method cannot affect it, for example by drawing a random number.
        active_run = thread_state.active
        thread_state.active = (None, None, {})  # no scheduler, no emulator, no devices
        try:
            return read(open_envelope(self), name)
        finally:
            thread_state.active = active_run


class Outage(Enum):
    """A lasting fault that keeps messages from arriving."""

    PARTITION = auto()
    CRASH = auto()
    """The destination is down."""


class LostEnvelope(Envelope):
    """The envelope of a lost message, with the `reason` for the loss as text."""

    reason: str = ""
    outage: Outage | None = None
    """The fault from which the loss only follows, if there is one."""


def lost_envelope(envelope: RawEnvelope, reason: str, outage: Outage | None = None) -> RawEnvelope:
    """Return a copy of an envelope that says why its message was lost."""
    lost = new_tuple(LostEnvelope, envelope)
    lost.reason = reason
    lost.outage = outage
    return lost


class DuplicateEnvelope(Envelope):
    """The envelope of a duplicate. It has a new `serial`, and keeps the old one in `original`."""

    original: int = 0


def duplicate_envelope(envelope: RawEnvelope, serial: int) -> RawEnvelope:
    """Return a duplicate of an envelope, with `serial` as its number."""
    arrives, original_serial, *other_fields = envelope
    duplicate = new_tuple(DuplicateEnvelope, (arrives, serial, *other_fields))
    duplicate.original = original_serial
    return duplicate


class ForgedEnvelope(Envelope):
    """The envelope of a message that a Byzantine device has forged, at the time it is sent."""

    reason = "made up"
    invention: Any
    """The `ForgedMessage` of the attack that describes this message."""


def open_envelope(envelope: RawEnvelope) -> MessageStub:
    """Return the message in an envelope as a new object of the student's class."""
    message: MessageStub = new_object(envelope[CLASS])
    if envelope[IS_PLAIN]:  # immutable values need no deep copy
        message.__dict__ = envelope[FIELDS].copy()
    else:
        restore_fields(message, copy_fields(envelope[FIELDS]))
    return message


def copy_message(message: MessageStub) -> MessageStub:
    """Return a deep copy of a message, exactly as a receiver would get it."""
    copy: MessageStub = new_object(type(message))
    restore_fields(copy, copy_fields(copy_message_fields(message)))
    return copy


def as_envelope(envelope: RawEnvelope) -> Envelope:
    """Return an envelope as an `Envelope`, whose fields can be read by name."""
    return envelope if isinstance(envelope, Envelope) else new_tuple(Envelope, envelope)
