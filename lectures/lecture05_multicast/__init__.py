"""Declaration of lecture 5, multicast."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.course import Algorithm, Lecture, Limits

if TYPE_CHECKING:
    from emulators.check.factories import Declared


def _properties() -> Sequence[Declared]:
    from emulators.check.factories import plain
    from emulators.check.order import CONTENTS, Causal, Fifo, TotalOrder
    from emulators.check.reliable_multicast import ADDRESSED, Agreement, Integrity, Validity

    orders = (plain(order, CONTENTS) for order in (Fifo, Causal, TotalOrder))
    return Integrity, Validity, plain(Agreement, CONTENTS, ADDRESSED), *orders


_ONCE = ("integrity", "validity", "agreement")

LECTURE = Lecture(
    "Multicast",
    algorithms={
        "LayeredMulticast": Algorithm(only_extended=True),
        "IPMulticast": Algorithm(("integrity",)),
        "ReliableIPMulticast": Algorithm((*_ONCE, "fifo")),
        "TOSEQMulticast": Algorithm((*_ONCE, "total_order")),
        "FifoTOSEQMulticast": Algorithm((*_ONCE, "fifo", "causal", "total_order")),
        "ReliableFifoTOSEQMulticast": Algorithm((*_ONCE, "fifo", "total_order")),
        "ISISMulticast": Algorithm((*_ONCE, "total_order")),
        "COMulticast": Algorithm((*_ONCE, "fifo", "causal")),
        "FifoOverlapMulticast": Algorithm((*_ONCE, "fifo")),
    },
    promises=_ONCE,
    survives=("delay",),
    devices=(2, 6),
    limits=Limits(rounds=200, time=20.0, messages=100_000),
    properties=_properties,
)
