"""Declaration of lecture 6, consensus."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Constant, Corner, Lecture, Limits
from lectures.lecture06_consensus.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _properties() -> Sequence[Declared]:
    from lectures.lecture06_consensus.properties import OF_ALL

    return OF_ALL


def _of_generals() -> Sequence[Declared]:
    from lectures.lecture06_consensus.properties import OF_GENERALS

    return OF_GENERALS


def _of_kings() -> Sequence[Declared]:
    from lectures.lecture06_consensus.properties import OF_KINGS

    return OF_KINGS


def _of_a_faulty_first_king() -> Sequence[Declared]:
    from lectures.lecture06_consensus.properties import OF_A_FAULTY_FIRST_KING

    return OF_A_FAULTY_FIRST_KING


def _of_paxos() -> Sequence[Declared]:
    from lectures.lecture06_consensus.properties import DecisionOfAMajority

    return (DecisionOfAMajority,)


def _workload() -> Workload:
    from lectures.lecture06_consensus.workload import IN_ROUNDS

    return IN_ROUNDS


def _workload_of_generals() -> Workload:
    from lectures.lecture06_consensus.workload import OF_GENERALS

    return OF_GENERALS


def _workload_with_fixed_values() -> Workload:
    from lectures.lecture06_consensus.workload import WITH_FIXED_VALUES

    return WITH_FIXED_VALUES


def _workload_of_paxos() -> Workload:
    from lectures.lecture06_consensus.workload import OF_PAXOS

    return OF_PAXOS


def _traitor_or_all(devices: int, constant: Constant) -> Sequence[int]:
    traitor = constant("TRAITOR", -1)
    return [traitor] if traitor in range(devices) else range(devices)


_FEW_LIARS = Assumptions(
    most_liars=lambda devices: (devices - 1) // 4,
    plausible_lies=True,
    devices=(5, 10),
    constants={"NUMBER_OF_VALUES": (2,)},  # close votes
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
        "equal_values": Corner(constants={"NUMBER_OF_VALUES": 2}, share=0.2),  # half of them are 0
        "two_digit_indices": Corner(devices=11, share=0.03),
    },
)

_CONSENSUS = ("agreement", "validity", "termination")
_LOYAL = ("agreement", "byzantine_integrity")
_KING = Algorithm(
    (*_LOYAL, "termination", "validity", "own_vote", "king_rules"),
    ("byzantine",),
    in_rounds=True,
    properties=_of_kings,
    assumes=_FEW_LIARS,
)
_FAULTY_KING = _KING._replace(
    promises=(*_LOYAL, "termination", "king_rules"),
    properties=_of_a_faulty_first_king,
    assumes=_FIRST_KING_LIES,
)


def _without_rounds(king: Algorithm) -> Algorithm:
    """Return a King that waits for everybody, and so survives no liar that is silent."""
    promises = tuple(name for name in king.promises or () if name != "king_rules")
    return king._replace(
        promises=promises, in_rounds=False, survives=("delay",), assumes=_NO_ROUNDS
    )


LECTURE = Lecture(
    "Consensus",
    algorithms={
        "ConsensusDevice": Algorithm(only_extended=True),
        "FResilientConsensus": Algorithm(
            _CONSENSUS,
            ("crash",),
            in_rounds=True,
            assumes=Assumptions(most_crashes=2, devices=(3, 6)),
        ),
        "CrashingFResilient": Algorithm(
            ("agreement",),
            in_rounds=True,
            assumes=Assumptions(devices=(5, 7)),
            workload=_workload_with_fixed_values,
        ),
        "SingleByzantine": Algorithm(
            (*_LOYAL, "termination"),
            ("byzantine",),
            in_rounds=True,
            properties=_of_generals,
            assumes=Assumptions(_traitor_or_all, most_liars=1, devices=(4, 7)),
            workload=_workload_of_generals,
        ),
        "King": _KING._replace(laws={"messages": "at most ⌈n/4⌉(n² + n)"}),
        "ByzantineKing": _FAULTY_KING._replace(devices=(5, 9)),
        "SlowKing": _FAULTY_KING,
        "AsyncKing": _without_rounds(_KING),
        "ByzantineAsyncKing": _without_rounds(_FAULTY_KING),
        "SlowByzantineAsyncKing": _without_rounds(_FAULTY_KING),
        "PAXOS": Algorithm(
            (*_CONSENSUS, "one_value_chosen", "own_numbers", "proposer_rules", "acceptor_rules"),
            ("delay", "crash"),
            properties=_of_paxos,
            workload=_workload_of_paxos,
            assumes=_NO_ROUNDS._replace(devices=(3, 5)),
        ),
    },
    devices=(3, 13),
    limits=Limits(rounds=200, time=100.0, messages=1_000_000),
    properties=_properties,
    harness=("SimpleRequester",),
    editable=("PAXOSNetwork", "Learner"),
    reads=(
        *("initial_value", "consensus_reached", "value", "NUMBER_OF_VALUES", "TRAITOR"),
        *("PrepareMessage", "PromiseMessage", "RequestAcceptMessage", "AcceptMessage"),
    ),
    workload=_workload,
    picture=PICTURE,
)
