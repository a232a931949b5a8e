"""The declaration of lecture 5: reliable multicast, in FIFO, causal or total order.

Properties and workloads are imported late, since many commands need none of them.
"""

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


def _load_properties() -> Sequence[Declared]:
    """Return the properties of reliability and of order, which apply to the payloads."""
    from emulators.api.lectures import configured, multicast, textbook

    return (
        configured(multicast.Integrity, multicast.Contents(is_exact=True)),
        multicast.Validity,
        multicast.Agreement,
        configured(textbook.Fifo, multicast.CONTENTS),
        configured(textbook.Causal, multicast.CONTENTS),
        configured(textbook.TotalOrder, multicast.CONTENTS),
    )


def _load_group_properties() -> Sequence[Declared]:
    """Return the form of agreement in which only the group of a payload has to deliver it."""
    from emulators.api.lectures import configured, multicast
    from lectures.lecture05_multicast.groups import AgreementInGroups

    return (configured(AgreementInGroups, multicast.CONTENTS, multicast.ADDRESSED),)


def _load_isis_properties() -> Sequence[Declared]:
    from lectures.lecture05_multicast.rules import RisingProposals

    return (RisingProposals,)


def _load_workload() -> Workload:
    from lectures.lecture05_multicast.workload import MULTICAST_WORKLOAD

    return MULTICAST_WORKLOAD


def _load_ip_workload() -> Workload:
    from lectures.lecture05_multicast.workload import IP_MULTICAST_WORKLOAD

    return IP_MULTICAST_WORKLOAD


def _measure_messages_per_content(run: MeasuredRun) -> float | None:
    """Return the average number of messages per payload, or None if no payload was multicast."""
    from emulators.api.lectures import multicast

    if not isinstance(run.judge, multicast.Multicast):
        return None
    payload_count = run.judge.times.total()  # `times` counts how often each payload was multicast.
    return run.statistics.sent / payload_count if payload_count else None


def _declare_cost(formula: str) -> dict[str, str]:
    """Return the `laws` of an algorithm that sends `formula` messages per payload, such as "2n".

    The law is only approximate, because payloads that are still in transit at the end of a run have
    cost fewer messages.
    """
    return {"messages_per_content": f"about {formula}"}


_RELIABILITY = ("integrity", "validity", "agreement")
_ASSUMPTIONS = Assumptions(
    devices=(2, 4),
    constants={"CONTENTS": (2, 5), "PAUSE": (0.05, 0.2)},
    limits=Limits(rounds=50, time=5.0, messages=10_000),
    corners={
        "long_backlog": Corner(constants={"CONTENTS": 11, "PAUSE": 0.02}, share=0.15),
        "equal_times": Corner(constants={"CONTENTS": 3, "PAUSE": 0.0}, share=0.15),
    },
)
_GROUP_MULTICAST = Algorithm(
    properties=_load_group_properties, assumes=_ASSUMPTIONS._replace(devices=(3, 6))
)

LECTURE = Lecture(
    "Multicast",
    algorithms={
        "LayeredMulticast": Algorithm(only_extended=True),
        "IPMulticast": Algorithm(("integrity",)),
        "ReliableMulticast": Algorithm(
            survives=("delay", "crash"),
            assumes=_ASSUMPTIONS._replace(most_crashes=lambda devices: devices - 1),
            laws=_declare_cost("n²"),
        ),
        # Only a later payload shows that one is lost, so here the applications never stop sending.
        "ReliableIPMulticast": Algorithm(
            (*_RELIABILITY, "fifo"),
            assumes=_ASSUMPTIONS._replace(constants={"PAUSE": (0.2,)}, corners={}),
            workload=_load_ip_workload,
        ),
        "TOSEQMulticast": Algorithm((*_RELIABILITY, "total_order"), laws=_declare_cost("2n")),
        "FifoTOSEQMulticast": Algorithm((*_RELIABILITY, "fifo", "causal", "total_order")),
        "ReliableFifoTOSEQMulticast": Algorithm((*_RELIABILITY, "fifo", "total_order")),
        "ISISMulticast": Algorithm(
            (*_RELIABILITY, "total_order", "rising_proposals"),
            properties=_load_isis_properties,
            laws=_declare_cost("3n"),
        ),
        "COMulticast": Algorithm((*_RELIABILITY, "fifo", "causal"), laws=_declare_cost("n")),
        "FifoGroupMulticast": _GROUP_MULTICAST,
        "FifoOverlapMulticast": _GROUP_MULTICAST._replace(promises=(*_RELIABILITY, "fifo")),
    },
    promises=_RELIABILITY,
    survives=("delay",),
    assumes=_ASSUMPTIONS,
    devices=(2, 6),
    limits=Limits(rounds=200, time=20.0, messages=100_000),
    properties=_load_properties,
    harness=("Multicaster",),
    editable=("TOSEQMulticast",),
    reads=("send", "deliver", "CONTENTS"),
    workload=_load_workload,
    picture=PICTURE,
    measures={
        "messages_per_content": Measure(
            _measure_messages_per_content, "messages per payload", checks="integrity"
        )
    },
)
