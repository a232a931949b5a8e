"""Declaration of lecture 0, a first look."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.course import Algorithm, Lecture, Picture
from emulators.course.attributes import kept, size_of, whole

if TYPE_CHECKING:
    from emulators.check.factories import Declared


def _properties() -> Sequence[Declared]:
    from emulators.check.factories import plain
    from emulators.check.properties.reception import AllReceived

    return (plain(AllReceived, "PingMessage"),)


def _marks(device: object) -> dict[str, Any]:
    """Return the pongs that the sender of the pings has got, or the pings of another device."""
    pings, pongs = whole(kept(device, "rec_ping")), whole(kept(device, "rec_pong"))
    if type(device).__name__ == "PingPong" and kept(device, "is_ping", bool) and pongs is not None:
        return {"pips": {"pongs": (pongs, size_of(device) - 1)}}
    return {} if pings is None else {"values": {"pings": pings}}


_PINGS = Algorithm(("termination", "all_received"))

LECTURE = Lecture(
    "A first look: ping and pong",
    algorithms={"PingPong": _PINGS, "PingRing": _PINGS},
    promises=("termination",),
    survives=("delay",),
    properties=_properties,
    reads=("PingMessage",),
    picture=Picture(marks=_marks, sentences={"pongs": "{device} has {value} pongs"}),
    file="demo",
)
