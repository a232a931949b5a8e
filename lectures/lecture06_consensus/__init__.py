"""The declaration of lecture 6, consensus: all correct devices must decide the same value.

Properties and workloads are imported late, by the `_load_…` functions, since many commands need
neither.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Constant, Corner, Lecture, Limits
from lectures.lecture06_consensus.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _load_common_properties() -> Sequence[Declared]:
    from lectures.lecture06_consensus.properties import COMMON_PROPERTIES

    return COMMON_PROPERTIES


def _load_generals_properties() -> Sequence[Declared]:
    from lectures.lecture06_consensus.properties import GENERALS_PROPERTIES

    return GENERALS_PROPERTIES


def _load_king_properties() -> Sequence[Declared]:
    from lectures.lecture06_consensus.properties import KING_PROPERTIES

    return KING_PROPERTIES


def _load_faulty_king_properties() -> Sequence[Declared]:
    from lectures.lecture06_consensus.properties import FAULTY_KING_PROPERTIES

    return FAULTY_KING_PROPERTIES


def _load_paxos_properties() -> Sequence[Declared]:
    from lectures.lecture06_consensus.properties import DecisionOfAMajority

    return (DecisionOfAMajority,)


def _load_default_workload() -> Workload:
    from lectures.lecture06_consensus.workload import ROUNDS_WORKLOAD

    return ROUNDS_WORKLOAD


def _load_generals_workload() -> Workload:
    from lectures.lecture06_consensus.workload import GENERALS_WORKLOAD

    return GENERALS_WORKLOAD


def _load_fixed_values_workload() -> Workload:
    from lectures.lecture06_consensus.workload import FIXED_VALUES_WORKLOAD

    return FIXED_VALUES_WORKLOAD


def _load_paxos_workload() -> Workload:
    from lectures.lecture06_consensus.workload import PAXOS_WORKLOAD

    return PAXOS_WORKLOAD


def _list_possible_traitors(devices: int, constant: Constant) -> Sequence[int]:
    """Return the devices that the adversary may corrupt, in a network of size `devices`.

    If the program's constant `TRAITOR` names a device, only that device may be corrupted.
    `constant` looks up a constant of the program, with a default.
    """
    traitor = constant("TRAITOR", -1)
    return [traitor] if traitor in range(devices) else range(devices)


_FEW_LIARS = Assumptions(
    most_liars=lambda devices: (devices - 1) // 4,  # King needs n > 4f.
    plausible_lies=True,
    devices=(5, 10),
    constants={"NUMBER_OF_VALUES": (2,)},  # With few values, votes are close.
    corners={
        "three_values": Corner(constants={"NUMBER_OF_VALUES": 3}, share=0.2),
        "two_digit_indices": Corner(devices=13, share=0.03),
    },
)
_FIRST_KING_LIES = _FEW_LIARS._replace(victims=lambda devices, constant: [0], most_liars=1)
_NO_ROUNDS = Assumptions(
    devices=(5, 6),
    constants={"NUMBER_OF_VALUES": (10, 2)},
    corners={
        # Half of the proposals are then 0, which is easily mistaken for "no value".
        "equal_values": Corner(constants={"NUMBER_OF_VALUES": 2}, share=0.2),
        "two_digit_indices": Corner(devices=11, share=0.03),
    },
)

_CONSENSUS = ("agreement", "validity", "termination")
_BYZANTINE_CONSENSUS = ("agreement", "byzantine_integrity", "termination")
_KING = Algorithm(
    promises=(*_BYZANTINE_CONSENSUS, "validity", "own_vote", "king_rules"),
    survives=("byzantine",),
    in_rounds=True,
    properties=_load_king_properties,
    assumes=_FEW_LIARS,
)
_FAULTY_KING = _KING._replace(
    promises=(*_BYZANTINE_CONSENSUS, "king_rules"),
    properties=_load_faulty_king_properties,
    assumes=_FIRST_KING_LIES,
)


def _make_asynchronous(king: Algorithm) -> Algorithm:
    """Return the declaration of a variant of King that works without rounds.

    Such a variant waits for every device, so it survives delays, but not a silent Byzantine device.
    """
    promises = tuple(name for name in king.promises or () if name != "king_rules")
    return king._replace(
        promises=promises, in_rounds=False, survives=("delay",), assumes=_NO_ROUNDS
    )


LECTURE = Lecture(
    "Consensus",
    algorithms={
        "ConsensusDevice": Algorithm(only_extended=True),
        "FResilientConsensus": Algorithm(
            promises=_CONSENSUS,
            survives=("crash",),
            in_rounds=True,
            assumes=Assumptions(most_crashes=2, devices=(3, 6)),
        ),
        "CrashingFResilient": Algorithm(
            promises=("agreement",),
            in_rounds=True,
            assumes=Assumptions(devices=(5, 7)),
            workload=_load_fixed_values_workload,
        ),
        "SingleByzantine": Algorithm(
            promises=_BYZANTINE_CONSENSUS,
            survives=("byzantine",),
            in_rounds=True,
            properties=_load_generals_properties,
            assumes=Assumptions(victims=_list_possible_traitors, most_liars=1, devices=(4, 7)),
            workload=_load_generals_workload,
        ),
        "King": _KING._replace(laws={"messages": "at most ⌈n/4⌉(n² + n)"}),
        "ByzantineKing": _FAULTY_KING._replace(devices=(5, 9)),
        "SlowKing": _FAULTY_KING,
        "AsyncKing": _make_asynchronous(_KING),
        "ByzantineAsyncKing": _make_asynchronous(_FAULTY_KING),
        "SlowByzantineAsyncKing": _make_asynchronous(_FAULTY_KING),
        "PAXOS": Algorithm(
            promises=(
                *_CONSENSUS,
                "one_value_chosen",
                "own_numbers",
                "proposer_rules",
                "acceptor_rules",
            ),
            survives=("delay", "crash"),
            properties=_load_paxos_properties,
            workload=_load_paxos_workload,
            assumes=_NO_ROUNDS._replace(devices=(3, 5)),
        ),
    },
    devices=(3, 13),
    limits=Limits(rounds=200, time=100.0, messages=1_000_000),
    messages_per_device=10_000,
    properties=_load_common_properties,
    harness=("SimpleRequester",),
    editable=("PAXOSNetwork", "Learner"),
    reads=(
        "initial_value",
        "consensus_reached",
        "value",
        "NUMBER_OF_VALUES",
        "TRAITOR",
        "PrepareMessage",
        "PromiseMessage",
        "RequestAcceptMessage",
        "AcceptMessage",
    ),
    workload=_load_default_workload,
    picture=PICTURE,
)
