"""The picture of gossip: who knows which secret, and which ones a message carries."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Picture, peek
from lectures.lecture01_gossip.key_moments import GossipMoments, secrets_of

_ON_RING = ("RingGossip", "ImprovedRingGossip")


def _marks(device: object) -> dict[str, Any]:
    """Return the secrets of a device; only their number if they are no indices."""
    secrets = secrets_of(device)
    size = peek.number_of_devices(device)
    if secrets is None:
        return {}
    if all(peek.whole(secret) in range(size) for secret in secrets):
        return {"dots": {"knows": secrets}}
    return {"pips": {"secrets": (len(secrets), size)}}


def _message_marks(message: object) -> dict[str, Any]:
    secrets = secrets_of(message)
    return (
        {"dots": {"secrets": secrets}} if secrets and None not in map(peek.whole, secrets) else {}
    )


def _neighbors(device: object) -> tuple[int, int] | None:
    """Return the two neighbors of a device on the ring; None on the complete graph."""
    return peek.ring_neighbors(device) if type(device).__name__ in _ON_RING else None


PICTURE = Picture(
    partners=_neighbors,
    marks=_marks,
    message_marks=_message_marks,
    sentences={
        "knows": "{device} learns the secret of {devices}",
        "secrets": "{device} knows {value} secrets",
    },
    key_moments=GossipMoments,
    labels={
        "GossipMessage": "secrets {secrets}",
    },
    reasons={
        "len(secrets) > known": "it has learned something new",
        "len(secrets) <= known": "it has learned nothing new",
    },
)
