"""Table of all properties, and of those that each lecture and algorithm must satisfy."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import Any

from emulators.check import consensus
from emulators.check import reliable_multicast as broadcast
from emulators.check.deadlock_and_termination import MessageBudget
from emulators.check.election import EveryoneKnows, OneLeader, RightLeader
from emulators.check.factories import (
    GENERAL_PROPERTIES,
    ChosenProperty,
    Constants,
    PropertyFactory,
    by_name,
    choose,
    plain,
)
from emulators.check.order import CONTENTS, Causal, Fifo, TotalOrder
from emulators.check.property import Property
from emulators.course.bank_snapshot_properties import ChannelStates, Conservation, ConsistentCut
from emulators.course.blockchain_properties import (
    CommonPrefix,
    LongestChain,
    NoTransactionLost,
    ValidChains,
)
from emulators.course.chord_properties import DataFound, FewHops, KeysAtOwners, RightRing
from emulators.course.gfs_and_mapreduce_properties import Acknowledged, SameRecords, WordCounts
from emulators.course.gossip_and_routing_properties import (
    Delivery,
    EveryoneKnowsAll,
    NeighborsOnly,
    NoLoops,
    NothingInvented,
    ShortestRoutes,
    ring_of,
)
from emulators.course.lectures import LECTURES
from emulators.course.quorum_and_token_properties import (
    AllCounted,
    AllInBuffer,
    IntersectingCoteries,
    OldestFirst,
    OneToken,
)
from emulators.usage_error import UsageError, closest_match

# -- what the lectures have besides


def _least_messages_of_gossip(devices: int) -> int:
    """Return the number of messages that gossip needs at least: 2n - 2."""
    return 2 * devices - 2


def _traitors(constants: Constants) -> set[int]:
    """Return the device that a constant such as ``TRAITOR = 2`` names, in a set."""
    traitor = constants.get("TRAITOR")
    return {traitor} if isinstance(traitor, int) and traitor >= 0 else set()


def _consensus(kind: Callable[..., Property], constants: Constants, **options: Any) -> Property:
    return kind(faulty=_traitors(constants), **options)


def _validity_of_kings(constants: Constants) -> Property:
    """Return the validity of the King algorithm; that of the original course knows a default."""
    or_default = "DEFAULT_VALUE" not in constants
    return _consensus(consensus.Validity, constants, of_correct=True, or_default=or_default)


def _integrity(constants: Constants) -> Property:
    return _consensus(consensus.ByzantineIntegrity, constants)


def _generals(constants: Constants) -> Property:
    return _consensus(consensus.ByzantineIntegrity, constants, proposers=(0,))


def _chord(kind: Callable[[int], Property]) -> Callable[[Constants], Property]:
    return lambda constants: kind(int(constants.get("address_size", 6)))


def _word_counts(constants: Constants) -> Property:
    folders = {"books": constants.get("BOOKS_FOLDER"), "results": constants.get("RESULTS_FOLDER")}
    return WordCounts(
        exact=True, **{name: one for name, one in folders.items() if isinstance(one, str)}
    )


_ELECTION = by_name(plain(EveryoneKnows), plain(OneLeader), plain(RightLeader))
_GROUPS = broadcast.ADDRESSED

LECTURE_PROPERTIES: dict[int, dict[str, PropertyFactory]] = {
    1: by_name(
        plain(EveryoneKnowsAll),
        plain(NothingInvented),
        plain(NeighborsOnly, ring_of),
        PropertyFactory(
            MessageBudget,
            lambda constants, most=_least_messages_of_gossip: MessageBudget(most),
            numbered=True,
        ),
    ),
    2: by_name(plain(ShortestRoutes), plain(Delivery), plain(NoLoops)),
    4: _ELECTION,
    5: by_name(
        plain(broadcast.Integrity),
        plain(broadcast.Validity),
        plain(broadcast.Agreement, CONTENTS, _GROUPS),
        plain(Fifo, CONTENTS),
        plain(Causal, CONTENTS),
        plain(TotalOrder, CONTENTS),
    ),
    6: by_name(
        PropertyFactory(consensus.Agreement, partial(_consensus, consensus.Agreement)),
        PropertyFactory(consensus.Validity, partial(_consensus, consensus.Validity)),
        PropertyFactory(consensus.Decision, partial(_consensus, consensus.Decision)),
        PropertyFactory(consensus.ByzantineIntegrity, _integrity),
        plain(consensus.OneChosen),
        plain(consensus.OwnNumbers),
    ),
    7: _ELECTION,
    8: by_name(plain(SameRecords), plain(Acknowledged)),
    9: by_name(PropertyFactory(WordCounts, _word_counts)),
    10: by_name(
        plain(ValidChains),
        plain(CommonPrefix),
        plain(LongestChain),
        plain(NoTransactionLost),
    ),
    11: by_name(
        *(
            PropertyFactory(kind, _chord(kind))
            for kind in (KeysAtOwners, RightRing, FewHops, DataFound)
        )
    ),
    12: by_name(plain(NeighborsOnly), plain(NoLoops), plain(Delivery)),
    13: by_name(plain(Conservation), plain(ConsistentCut), plain(ChannelStates)),
    14: by_name(plain(OneToken), plain(AllCounted)),
    16: by_name(plain(IntersectingCoteries), plain(OldestFirst)),
}
"""What only the programs of one lecture can be asked; it comes before a general property."""

ALGORITHM_PROPERTIES: dict[str, dict[str, PropertyFactory]] = {
    "SingleByzantine": by_name(PropertyFactory(consensus.ByzantineIntegrity, _generals)),
    "King": by_name(PropertyFactory(consensus.Validity, _validity_of_kings)),
    "BoundedBuffer": by_name(plain(AllInBuffer)),
}
"""What means something else for one algorithm."""

# -- what the algorithms promise

_ENTRY = ("mutual_exclusion", "deadlock", "everyone_enters", "fairness")
_LEADER = ("leader_known", "one_leader", "largest_leads", "termination")
_ONCE = ("integrity", "validity", "agreement")
_GOSSIP = ("all_secrets_known", "no_secret_invented", "termination")
_CONSENSUS = ("agreement", "validity", "termination")
_BYZANTINE = ("agreement", "byzantine_integrity", "termination")

PROMISED: dict[int, dict[str, tuple[str, ...]]] = {
    0: {"": ("termination",)},
    1: {
        "Improved": (*_GOSSIP, "message_budget"),
        "Ring": (*_GOSSIP, "neighbors_only"),
        "ImprovedRing": (*_GOSSIP, "neighbors_only", "message_budget"),
        "": _GOSSIP,
    },
    2: {
        "RipCommunication": ("shortest_routes",),
        "RoutingRip": ("shortest_routes", "delivery"),
        "TerminatingRip": ("shortest_routes", "delivery", "termination"),
        "LinkFailureRip": ("shortest_routes", "termination"),
    },
    4: {
        "Pinger": ("termination",),
        "ChangRoberts": _LEADER,
        "Bully": _LEADER,
        "RicartAgrawala": (*_ENTRY, "entry_order"),
        "Maekawa": ("mutual_exclusion",),  # as it is given, it can deadlock
        "HeartbeatTokenRing": ("mutual_exclusion", "deadlock"),
        "": _ENTRY,
    },
    5: {
        "IPMulticast": ("integrity",),
        "ReliableIPMulticast": (*_ONCE, "fifo"),
        "TOSEQMulticast": (*_ONCE, "total_order"),
        "FifoTOSEQMulticast": (*_ONCE, "fifo", "causal", "total_order"),
        "ReliableFifoTOSEQMulticast": (*_ONCE, "fifo", "total_order"),
        "ISISMulticast": (*_ONCE, "total_order"),
        "COMulticast": (*_ONCE, "fifo", "causal"),
        "FifoOverlapMulticast": (*_ONCE, "fifo"),
        "": _ONCE,
    },
    6: {
        "FResilientConsensus": _CONSENSUS,
        "CrashingFResilient": ("agreement",),
        "SingleByzantine": _BYZANTINE,
        "King": (*_BYZANTINE, "validity"),
        "ByzantineKing": ("agreement", "byzantine_integrity"),
        "ByzantineAsyncKing": ("agreement", "byzantine_integrity"),
        "PAXOS": (*_CONSENSUS, "one_value_chosen", "own_numbers"),
    },
    7: {"BullyWithLateFailure": ("termination",), "": _LEADER},
    8: {"": ("same_records", "acknowledged_stored", "termination")},
    9: {"": ("word_counts", "termination")},
    10: {"": (*LECTURE_PROPERTIES[10], "termination")},
    11: {"": (*LECTURE_PROPERTIES[11], "termination")},
    12: {"": (*LECTURE_PROPERTIES[12], "termination")},
    13: {"": (*LECTURE_PROPERTIES[13], "termination")},
    14: {"": ("mutual_exclusion", *LECTURE_PROPERTIES[14], "termination")},
    15: {"": ("linearizable",)},
    16: {"Maekawa": ("mutual_exclusion", "coteries"), "": (*_ENTRY, *LECTURE_PROPERTIES[16])},
}
"""For each lecture the properties of its algorithms, by a part of their names; "" is all others."""


def properties_of(lecture: int | None, algorithm: str = "") -> dict[str, PropertyFactory]:
    """Return all properties that can be checked for the algorithms of a lecture."""
    here = LECTURE_PROPERTIES.get(lecture, {}) if lecture is not None else {}
    special = next((own for part, own in ALGORITHM_PROPERTIES.items() if part in algorithm), {})
    return {**GENERAL_PROPERTIES, **here, **special}


def promised(lecture: int, algorithm: str) -> tuple[str, ...]:
    """Return the names of the properties that an algorithm must satisfy."""
    known = PROMISED.get(lecture, {})
    best = max((part for part in known if part in algorithm), key=len, default="")
    return known.get(best, ())


def lectures_promising(name: str) -> list[int]:
    """Return the lectures with an algorithm that must satisfy a property."""
    return [
        number
        for number, algorithms in PROMISED.items()
        if any(name in names for names in algorithms.values())
    ]


def choose_properties(wanted: Iterable[str], lecture: int, algorithm: str) -> list[ChosenProperty]:
    """Parse names of properties, such as ``mutual_exclusion,message_budget=18`` or ``all``.

    Raises `UsageError` for a name that does not exist, with what was probably meant.
    """
    known = properties_of(lecture, algorithm)
    return [
        choose(name, known, partial(_unknown, known=known))
        for name in dict.fromkeys(_names(wanted, lecture, algorithm))
    ]


def _names(wanted: Iterable[str], lecture: int, algorithm: str) -> Iterator[str]:
    for text in wanted:
        for name in map(str.strip, text.split(",")):
            if name == "all":
                yield from _all(lecture, algorithm)
            else:
                yield name


def _all(lecture: int, algorithm: str) -> tuple[str, ...]:
    names = promised(lecture, algorithm)
    if not names:
        raise UsageError(
            f"--check all: lecture {lecture} names no properties for {algorithm}; "
            f"--check list --lecture {lecture} shows those that can be asked of it"
        )
    return names


def _unknown(name: str, known: dict[str, PropertyFactory]) -> str:
    elsewhere = [lecture for lecture, offers in LECTURE_PROPERTIES.items() if name in offers]
    hint = closest_match(name, known)
    text = f"--check: there is no property {name!r}"
    if elsewhere:
        text = f"--check: {name} is a property of lecture {', '.join(map(str, elsewhere))}"
    elif hint:
        text += f"; did you mean {hint}?"
    return f"{text}; there are {', '.join(known)}"


def print_properties(lecture: int | None, algorithm: str | None) -> None:
    """Print the properties of all lectures, or of one."""
    if lecture is None:
        _print_all()
        return
    if lecture not in LECTURES:
        known = ", ".join(map(str, LECTURES))
        raise UsageError(f"there is no lecture {lecture}; there are {known}")
    stars = promised(lecture, algorithm) if algorithm else ()
    _print(properties_of(lecture, algorithm or ""), stars)
    if stars:
        print(f"* what {algorithm} promises: --check all")


def _print_all() -> None:
    print("Of any program:")
    _print(GENERAL_PROPERTIES)
    for lecture, offers in LECTURE_PROPERTIES.items():
        print(f"Of lecture {lecture}:")
        _print(offers)


def _print(offers: dict[str, PropertyFactory], stars: tuple[str, ...] = ()) -> None:
    for name, offer in offers.items():
        number = "=N" if offer.numbered else ""
        print(f"{'*' if name in stars else ' '} {name + number:22}{offer.kind.sentence}")
