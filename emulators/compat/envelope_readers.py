"""The methods of `Envelope` as the functions that they were, which take plain tuples, too."""

from collections.abc import Iterator
from typing import Any

from emulators.events.envelopes import RawEnvelope, as_envelope


def is_a(envelope: RawEnvelope, *names: str) -> bool:
    """Call `Envelope.is_a`."""
    return as_envelope(envelope).is_a(*names)


def field(envelope: RawEnvelope, name: str) -> Any:
    """Call `Envelope.field`."""
    return as_envelope(envelope).field(name)


def required_field(envelope: RawEnvelope, name: str) -> Any:
    """Call `Envelope.required`."""
    return as_envelope(envelope).required(name)


def carried(envelope: RawEnvelope) -> Iterator[Any]:
    """Call `Envelope.carried`."""
    return as_envelope(envelope).carried()
