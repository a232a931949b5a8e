"""Declaration of lecture 6, consensus."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.course import Algorithm, Lecture, Limits

if TYPE_CHECKING:
    from emulators.check.factories import Declared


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


_CONSENSUS = ("agreement", "validity", "termination")
_LOYAL = ("agreement", "byzantine_integrity")
_KING = Algorithm(
    (*_LOYAL, "termination", "validity", "own_vote"),
    ("byzantine",),
    in_rounds=True,
    properties=_of_kings,
)
_FAULTY_KING = _KING._replace(promises=(*_LOYAL, "termination"), properties=_of_a_faulty_first_king)

LECTURE = Lecture(
    "Consensus",
    algorithms={
        "FResilientConsensus": Algorithm(_CONSENSUS, ("crash",), in_rounds=True),
        "CrashingFResilient": Algorithm(("agreement",), in_rounds=True),
        "SingleByzantine": Algorithm(
            (*_LOYAL, "termination"), ("byzantine",), in_rounds=True, properties=_of_generals
        ),
        "King": _KING,
        "ByzantineKing": _FAULTY_KING,
        "SlowKing": _FAULTY_KING,
        "AsyncKing": _KING._replace(in_rounds=False),
        "ByzantineAsyncKing": _FAULTY_KING._replace(in_rounds=False),
        "SlowByzantineAsyncKing": _FAULTY_KING._replace(in_rounds=False),
        "PAXOS": Algorithm((*_CONSENSUS, "one_value_chosen", "own_numbers"), ("delay", "crash")),
    },
    devices=(3, 13),
    limits=Limits(rounds=200, time=100.0, messages=1_000_000),
    properties=_properties,
    reads=(
        *("initial_value", "consensus_reached", "value", "NUMBER_OF_VALUES", "TRAITOR"),
        *("PrepareMessage", "PromiseMessage", "RequestAcceptMessage", "AcceptMessage"),
    ),
)
