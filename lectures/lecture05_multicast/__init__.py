"""Declaration of lecture 5, multicast."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import (
    Algorithm,
    Assumptions,
    Corner,
    Lecture,
    Limits,
    Measure,
    MeasuredRun,
)
from lectures.lecture05_multicast.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _properties() -> Sequence[Declared]:
    from emulators.api.lectures import configured, multicast, textbook

    orders = (
        configured(order, multicast.CONTENTS)
        for order in (textbook.Fifo, textbook.Causal, textbook.TotalOrder)
    )
    return (
        configured(multicast.Integrity, multicast.Contents(is_exact=True)),
        multicast.Validity,
        multicast.Agreement,
        *orders,
    )


def _in_groups() -> Sequence[Declared]:
    from emulators.api.lectures import configured, multicast
    from lectures.lecture05_multicast.groups import AgreementInGroups

    return (configured(AgreementInGroups, multicast.CONTENTS, multicast.ADDRESSED),)


def _of_isis() -> Sequence[Declared]:
    from lectures.lecture05_multicast.rules import RisingProposals

    return (RisingProposals,)


def _workload() -> Workload:
    from lectures.lecture05_multicast.workload import OF_MULTICAST

    return OF_MULTICAST


def _workload_over_ip() -> Workload:
    from lectures.lecture05_multicast.workload import OVER_IP

    return OVER_IP


def _messages_per_content(run: MeasuredRun) -> float | None:
    from emulators.api.lectures import multicast

    contents = run.judge.times.total() if isinstance(run.judge, multicast.Multicast) else 0
    return run.statistics.sent / contents if contents else None


def _costs(messages: str) -> dict[str, str]:
    """Return the law for a payload. Those still on their way at the end have cost less."""
    return {"messages_per_content": f"about {messages}"}


_ONCE = ("integrity", "validity", "agreement")
_FEW_CONTENTS = Assumptions(
    devices=(2, 4),
    constants={"CONTENTS": (2, 5), "PAUSE": (0.05, 0.2)},
    limits=Limits(rounds=50, time=5.0, messages=10_000),
    corners={
        "long_backlog": Corner(constants={"CONTENTS": 11, "PAUSE": 0.02}, share=0.15),
        "equal_times": Corner(constants={"CONTENTS": 3, "PAUSE": 0.0}, share=0.15),
    },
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
            laws=_costs("n²"),
        ),
        "ReliableIPMulticast": Algorithm(  # only a later payload shows that one is lost
            (*_ONCE, "fifo"),
            assumes=_FEW_CONTENTS._replace(constants={"PAUSE": (0.2,)}, corners={}),
            workload=_workload_over_ip,
        ),
        "TOSEQMulticast": Algorithm((*_ONCE, "total_order"), laws=_costs("2n")),
        "FifoTOSEQMulticast": Algorithm((*_ONCE, "fifo", "causal", "total_order")),
        "ReliableFifoTOSEQMulticast": Algorithm((*_ONCE, "fifo", "total_order")),
        "ISISMulticast": Algorithm(
            (*_ONCE, "total_order", "rising_proposals"), properties=_of_isis, laws=_costs("3n")
        ),
        "COMulticast": Algorithm((*_ONCE, "fifo", "causal"), laws=_costs("n")),
        "FifoGroupMulticast": _IN_GROUPS,
        "FifoOverlapMulticast": _IN_GROUPS._replace(promises=(*_ONCE, "fifo")),
    },
    promises=_ONCE,
    survives=("delay",),
    assumes=_FEW_CONTENTS,
    devices=(2, 6),
    limits=Limits(rounds=200, time=20.0, messages=100_000),
    properties=_properties,
    harness=("Multicaster",),
    editable=("TOSEQMulticast",),
    reads=("send", "deliver", "CONTENTS"),
    workload=_workload,
    picture=PICTURE,
    measures={
        "messages_per_content": Measure(
            _messages_per_content, "messages per payload", checks="integrity"
        )
    },
)
