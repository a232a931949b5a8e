"""The declaration of lecture 16: mutual exclusion with quorums, by Sanders' algorithm.

Properties and the workload are imported late, since many commands need none of them.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Algorithm, Assumptions, Constant, Corner, Lecture, Limits
from lectures.lecture16_coteries.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _load_properties() -> Sequence[Declared]:
    """Return the lecture's properties. They are imported late, since few commands need them."""
    from emulators.api.lectures import PropertyFactory
    from lectures.lecture16_coteries.properties import IntersectingCoteries, OldestFirst
    from lectures.lecture16_coteries.rules import VoteRules

    return [
        PropertyFactory(IntersectingCoteries, IntersectingCoteries.create_for_program),
        PropertyFactory(OldestFirst, OldestFirst.create_for_program),
        VoteRules,
    ]


def _load_channel_properties() -> Sequence[Declared]:
    """Import and return the properties for an algorithm that runs over a reliable channel."""
    from lectures.lecture16_coteries.rules import ChannelRules, VoteRulesOnChannel

    return ChannelRules, VoteRulesOnChannel


def _load_workload() -> Workload:
    """Return the workload for live runs. It is imported late, since few commands need it."""
    from lectures.lecture16_coteries.workload import WORKLOAD

    return WORKLOAD


def _build_network(constant: Constant) -> dict[str, Any]:
    """Return the lecture's network, in which some messages take several rounds instead of one.

    `constant(name, default)` reads a constant of the student's program.
    """
    latency = {
        "model": "sometimes",
        "delay": f"{constant('DELAY', 3)}r",
        "probability": constant("DELAY_PROBABILITY", 0.5),
        "otherwise": "1r",
    }
    return {"latency": latency, "delay_self": False}


_DEFAULT_REQUEST_PROBABILITY = 0.2
_PUBLISHED_ROUNDS = 100
_PUBLISHED_RELINQUISHES = {
    (25, 0.2): 11,
    (25, 0.5): 19,
    (25, 0.8): 31,
    (64, 0.2): 45,
    (64, 0.5): 68,
    (64, 0.8): 88,
}
"""The relinquish events in single runs of the lecture's model, by the number of devices and `P`."""


def _find_published_figures(
    devices: int, rounds: int | None, settings: Mapping[str, Any]
) -> dict[str, int]:
    """Return the published result for a run with these parameters, by the name of its measure.

    Results exist only for certain numbers of devices, rounds and request probabilities (the setting
    `P`). For any other run, the dictionary is empty.
    """
    probability = settings.get("P", _DEFAULT_REQUEST_PROBABILITY)
    relinquish_count = _PUBLISHED_RELINQUISHES.get((devices, probability))
    has_other_settings = any(name != "P" for name in settings)
    if relinquish_count is None or rounds != _PUBLISHED_ROUNDS or has_other_settings:
        return {}
    return {"relinquishes": relinquish_count}


_MUTEX_PROMISES = ("mutual_exclusion", "deadlock", "everyone_enters", "fairness")

LECTURE = Lecture(
    "Mutual exclusion with quorums (Sanders)",
    algorithms={
        "Sanders": Algorithm(published=_find_published_figures),
        "Maekawa": Algorithm(breaks=("deadlock", "everyone_enters", "fairness", "oldest_first")),
        # It does not promise `oldest_first`: a channel hides what a voter knows, and repeats votes.
        "ReliableSanders": Algorithm(
            (*_MUTEX_PROMISES, "coteries", "vote_rules", "channel_rules"),
            survives=("delay", "loss", "duplicate"),
            properties=_load_channel_properties,
        ),
    },
    promises=(*_MUTEX_PROMISES, "coteries", "oldest_first", "vote_rules"),
    survives=("delay",),
    assumes=Assumptions(
        longest_outage=1.0,  # A channel may wait longer and longer before it sends again.
        safe_despite={"partition": ("mutual_exclusion",)},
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
    properties=_load_properties,
    reads=("Request", "Yes", "Release", "Received", "number"),
    picture=PICTURE,
    workload=_load_workload,
    network=_build_network,
    harness=(),
)
