"""How a run of gossip is drawn: which secrets each device knows and each message carries."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Picture, peek
from lectures.lecture01_gossip.key_moments import GossipMoments, peek_secrets

_RING_ALGORITHMS = ("RingGossip", "ImprovedRingGossip")


def _annotate_device(device: object) -> dict[str, Any]:
    """Return the annotations of a device: a dot for each secret that the device knows.

    A dot stands for a device index. Any other kind of secret can only be shown as a count.
    """
    secrets = peek_secrets(device)
    if secrets is None:
        return {}
    size = peek.number_of_devices(device)
    if all(peek.whole(secret) in range(size) for secret in secrets):
        return {"dots": {"knows": secrets}}
    return {"pips": {"secrets": (len(secrets), size)}}


def _annotate_message(message: object) -> dict[str, Any]:
    """Show a dot for each secret in a message, provided that all of them are integers."""
    secrets = peek_secrets(message)
    if secrets and all(peek.whole(secret) is not None for secret in secrets):
        return {"dots": {"secrets": secrets}}
    return {}


def _find_neighbors(device: object) -> tuple[int, int] | None:
    """Return the two neighbors of a device on the ring, or None on the complete graph."""
    if type(device).__name__ in _RING_ALGORITHMS:
        return peek.ring_neighbors(device)
    return None


PICTURE = Picture(
    partners=_find_neighbors,
    marks=_annotate_device,
    message_marks=_annotate_message,
    sentences={
        "knows": "{device} learns the secret of {devices}",
        "secrets": "{device} knows {value} secrets",
    },
    results={
        "knows": "{devices} ended with {count:secret}",
        "secrets": "{devices} ended with {count:secret}",
    },
    key_moments=GossipMoments,
    labels={
        "GossipMessage": "Gossip {secrets}",
    },
    reasons={
        "len(secrets) > known": "it has learned something new",
        "len(secrets) <= known": "it has learned nothing new",
    },
)
