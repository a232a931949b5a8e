"""The declaration of lecture 0, the demo in which devices exchange pings and pongs."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Algorithm, Lecture, Picture, peek
from lectures.lecture00_ping_pong.key_moments import PingMoments

if TYPE_CHECKING:
    from emulators.api.lectures import Declared


def _load_properties() -> Sequence[Declared]:
    """Return the lecture's properties. They are imported late, since many commands need none."""
    from emulators.api.lectures import configured, textbook

    return (configured(textbook.AllReceived, "PingMessage"),)


def _annotate_device(device: object) -> dict[str, Any]:
    """Return what the picture shows on a device: a count of its pongs or of its pings.

    The device that sends the pings shows how many pongs have come back. Any other device shows how
    many pings it has received.
    """
    if type(device).__name__ == "PingPong" and peek.attribute(device, "is_ping", bool):
        pongs = peek.whole(peek.attribute(device, "rec_pong"))
        if pongs is not None:
            expected_pongs = peek.number_of_devices(device) - 1
            return {"pips": {"pongs": (pongs, expected_pongs)}}
    pings = peek.whole(peek.attribute(device, "rec_ping"))
    if pings is None:
        return {}
    return {"values": {"pings": pings}}


_PING_ALGORITHM = Algorithm(("termination", "all_received"))

LECTURE = Lecture(
    "A first look: ping and pong",
    algorithms={"PingPong": _PING_ALGORITHM, "PingRing": _PING_ALGORITHM},
    promises=("termination",),
    survives=("delay",),
    properties=_load_properties,
    reads=("PingMessage",),
    picture=Picture(
        marks=_annotate_device,
        sentences={"pongs": "{device} has {value} pongs"},
        results={"pongs": "{devices} got {value} pongs"},
        key_moments=PingMoments,
        labels={"PingMessage": lambda message: "ping" if message.is_ping else "pong"},
    ),
    file="demo",
    harness=(),
)
