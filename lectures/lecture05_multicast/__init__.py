"""Declaration of lecture 5, multicast."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.course import Algorithm, Assumptions, Lecture, Limits
from lectures.lecture05_multicast.picture import PICTURE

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
_FEW_CONTENTS = Assumptions(
    devices=(2, 4),
    constants={"CONTENTS": (2, 5), "PAUSE": (0.05, 0.2)},
    limits=Limits(rounds=50, time=5.0, messages=10_000),
)
_IN_GROUPS = Algorithm(properties=_in_groups, assumes=_FEW_CONTENTS._replace(devices=(3, 6)))

LECTURE = Lecture(
    "Multicast",
    algorithms={
        "LayeredMulticast": Algorithm(only_extended=True),
        "IPMulticast": Algorithm(("integrity",)),
        "ReliableMulticast": Algorithm(
            survives=("delay", "crash"),
            assumes=_FEW_CONTENTS._replace(most_crashes=lambda devices: devices - 1),
        ),
        "ReliableIPMulticast": Algorithm(  # only a later content shows that one is lost
            (*_ONCE, "fifo"), assumes=_FEW_CONTENTS._replace(constants={"PAUSE": (0.2,)})
        ),
        "TOSEQMulticast": Algorithm((*_ONCE, "total_order")),
        "FifoTOSEQMulticast": Algorithm((*_ONCE, "fifo", "causal", "total_order")),
        "ReliableFifoTOSEQMulticast": Algorithm((*_ONCE, "fifo", "total_order")),
        "ISISMulticast": Algorithm((*_ONCE, "total_order")),
        "COMulticast": Algorithm((*_ONCE, "fifo", "causal")),
        "FifoGroupMulticast": _IN_GROUPS,
        "FifoOverlapMulticast": _IN_GROUPS._replace(promises=(*_ONCE, "fifo")),
    },
    promises=_ONCE,
    survives=("delay",),
    assumes=_FEW_CONTENTS,
    devices=(2, 6),
    limits=Limits(rounds=200, time=20.0, messages=100_000),
    properties=_properties,
    reads=("send", "deliver", "CONTENTS"),
    picture=PICTURE,
)
