"""Functions of earlier releases that are now methods of `Envelope`. They also take plain tuples."""

from collections.abc import Iterator
from typing import Any

from emulators.events.envelopes import RawEnvelope, as_envelope


def is_a(envelope: RawEnvelope, *names: str) -> bool:
    """Return whether the message's class or a base has one of the names; see `Envelope.is_a`."""
    return as_envelope(envelope).is_a(*names)


def field(envelope: RawEnvelope, name: str) -> Any:
    """Return a field of the message, or None if it has none; see `Envelope.field`."""
    return as_envelope(envelope).field(name)


def required_field(envelope: RawEnvelope, name: str) -> Any:
    """Return a field that the message must have; see `Envelope.required`."""
    return as_envelope(envelope).required(name)


def carried(envelope: RawEnvelope) -> Iterator[Any]:
    """Yield the values that the message carries; see `Envelope.carried`."""
    return as_envelope(envelope).carried()
