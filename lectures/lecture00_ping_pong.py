"""Declaration of lecture 0, a first look."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.course import Algorithm, Lecture

if TYPE_CHECKING:
    from emulators.check.factories import Declared


def _properties() -> Sequence[Declared]:
    from emulators.check.factories import plain
    from emulators.check.reception import AllReceived

    return (plain(AllReceived, "PingMessage"),)


_PINGS = Algorithm(("termination", "all_received"))

LECTURE = Lecture(
    "A first look: ping and pong",
    algorithms={"PingPong": _PINGS, "PingRing": _PINGS},
    promises=("termination",),
    survives=("delay",),
    properties=_properties,
    reads=("PingMessage",),
    file="demo",
)
