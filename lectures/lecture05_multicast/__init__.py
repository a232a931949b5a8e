"""Declaration of lecture 5, multicast."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.course import Algorithm, Lecture, Limits

if TYPE_CHECKING:
    from emulators.check.factories import Declared


def _properties() -> Sequence[Declared]:
    from emulators.check.factories import plain
    from emulators.check.order import CONTENTS, Causal, Contents, Fifo, TotalOrder
    from emulators.check.reliable_multicast import Agreement, Integrity, Validity

    orders = (plain(order, CONTENTS) for order in (Fifo, Causal, TotalOrder))
    return plain(Integrity, Contents(is_exact=True)), Validity, Agreement, *orders


def _in_groups() -> Sequence[Declared]:
    from emulators.check.factories import plain
    from emulators.check.order import CONTENTS
    from emulators.check.reliable_multicast import ADDRESSED, Agreement

    return (plain(Agreement, CONTENTS, ADDRESSED),)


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
        "FifoGroupMulticast": Algorithm(properties=_in_groups),
        "FifoOverlapMulticast": Algorithm((*_ONCE, "fifo"), properties=_in_groups),
    },
    promises=_ONCE,
    survives=("delay",),
    devices=(2, 6),
    limits=Limits(rounds=200, time=20.0, messages=100_000),
    properties=_properties,
    reads=("send", "deliver", "CONTENTS"),
)
