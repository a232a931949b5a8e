"""Declaration of lecture 16, mutual exclusion with quorums."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Algorithm, Assumptions, Constant, Corner, Lecture, Limits
from lectures.lecture16_coteries.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _properties() -> Sequence[Declared]:
    from emulators.api.lectures import PropertyFactory
    from lectures.lecture16_coteries.properties import IntersectingCoteries, OldestFirst
    from lectures.lecture16_coteries.rules import VoteRules

    kinds = IntersectingCoteries, OldestFirst
    return [*(PropertyFactory(kind, kind.of_program) for kind in kinds), VoteRules]


def _of_channel() -> Sequence[Declared]:
    from lectures.lecture16_coteries.rules import ChannelRules, VoteRulesOnChannel

    return ChannelRules, VoteRulesOnChannel


def _workload() -> Workload:
    from lectures.lecture16_coteries.workload import WORKLOAD

    return WORKLOAD


def _late_now_and_then(constant: Constant) -> dict[str, Any]:
    late = {
        "model": "sometimes",
        "delay": f"{constant('DELAY', 3)}r",
        "probability": constant("DELAY_PROBABILITY", 0.5),
        "otherwise": "1r",
    }
    return {"latency": late, "delay_self": False}


_RELINQUISHES = {
    (25, 0.2): 11,
    (25, 0.5): 19,
    (25, 0.8): 31,
    (64, 0.2): 45,
    (64, 0.5): 68,
    (64, 0.8): 88,
}
"""Relinquish events in 100 rounds, by devices and P: single runs of the lecture's model."""


def _published(devices: int, rounds: int | None, settings: Mapping[str, Any]) -> dict[str, int]:
    figure = _RELINQUISHES.get((devices, settings.get("P", 0.2)))
    is_comparable = rounds == 100 and settings.keys() <= {"P"}
    return {"relinquishes": figure} if figure is not None and is_comparable else {}


_ENTRY = ("mutual_exclusion", "deadlock", "everyone_enters", "fairness")

LECTURE = Lecture(
    "Mutual exclusion with quorums (Sanders)",
    algorithms={
        "Sanders": Algorithm(published=_published),
        "Maekawa": Algorithm(breaks=("deadlock", "everyone_enters", "fairness", "oldest_first")),
        "ReliableSanders": Algorithm(  # a channel hides what its voter knows, and repeats votes
            (*_ENTRY, "coteries", "vote_rules", "channel_rules"),
            survives=("delay", "loss", "duplicate"),
            properties=_of_channel,
        ),
    },
    promises=(*_ENTRY, "coteries", "oldest_first", "vote_rules"),
    survives=("delay",),
    assumes=Assumptions(
        longest_outage=1.0,  # a channel may wait longer and longer before it sends again
        devices=(3, 6),
        limits=Limits(rounds=100, time=10.0, messages=10_000),
        corners={
            "equal_times": Corner(constants={"P": 1.0}),
            "short_stay": Corner(constants={"TIME_INSIDE": 1}, share=0.2),
            "any_order": Corner(constants={"BY_SENDER": False}),
            "early_timeout": Corner(constants={"RESEND_AFTER": 3}, share=0.2),
            "two_digit_indices": Corner(devices=12, share=0.03),
        },
    ),
    devices=(2, 64),
    limits=Limits(rounds=200, time=20.0, messages=100_000),
    properties=_properties,
    reads=("Request", "Yes", "Release", "Received", "number"),
    picture=PICTURE,
    workload=_workload,
    network=_late_now_and_then,
)
