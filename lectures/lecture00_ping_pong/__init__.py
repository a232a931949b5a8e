"""Declaration of lecture 0, a first look."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Algorithm, Lecture, Picture, peek
from lectures.lecture00_ping_pong.key_moments import PingMoments

if TYPE_CHECKING:
    from emulators.api.lectures import Declared


def _properties() -> Sequence[Declared]:
    from emulators.api.lectures import configured, textbook

    return (configured(textbook.AllReceived, "PingMessage"),)


def _marks(device: object) -> dict[str, Any]:
    """Return the pongs that the sender of the pings has got, or the pings of another device."""
    pings, pongs = (
        peek.whole(peek.attribute(device, "rec_ping")),
        peek.whole(peek.attribute(device, "rec_pong")),
    )
    if (
        type(device).__name__ == "PingPong"
        and peek.attribute(device, "is_ping", bool)
        and pongs is not None
    ):
        return {"pips": {"pongs": (pongs, peek.number_of_devices(device) - 1)}}
    return {} if pings is None else {"values": {"pings": pings}}


_PINGS = Algorithm(("termination", "all_received"))

LECTURE = Lecture(
    "A first look: ping and pong",
    algorithms={"PingPong": _PINGS, "PingRing": _PINGS},
    promises=("termination",),
    survives=("delay",),
    properties=_properties,
    reads=("PingMessage",),
    picture=Picture(
        marks=_marks,
        sentences={"pongs": "{device} has {value} pongs"},
        key_moments=PingMoments,
        labels={"PingMessage": lambda message: "ping" if message.is_ping else "pong"},
    ),
    file="demo",
)
