"""The declaration of lecture 7, replication: the Bully algorithm elects a new primary."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Algorithm, Assumptions, Corner, Lecture, Limits, Picture, peek
from lectures.lecture04_mutual_exclusion.picture import (
    ELECTION_SENTENCES,
    annotate_election,
    describe_known_leader,
)
from lectures.lecture07_bully.key_moments import BullyMoments

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _load_properties() -> Sequence[Declared]:
    """Return the lecture's properties. They are imported late, since many commands need none."""
    from lectures.lecture07_bully.properties import PROPERTIES

    return PROPERTIES


def _load_workload() -> Workload:
    from lectures.lecture04_mutual_exclusion.workload import ELECTION_WORKLOAD

    return ELECTION_WORKLOAD


def _load_single_election() -> Workload:
    """Return the workload for a program that simulates a failure by ending."""
    return _load_workload()._replace(run=None)


def _label_vote(vote: Any) -> str:
    """Return the label of a `Vote`, which uses the textbook's name for that kind of message.

    An undecided vote is an election message if it goes to a larger device, and otherwise an answer.
    """
    if vote.decided:
        return f"Coordinator {vote.vote}"
    return "Election" if vote.source < vote.destination else "Answer"


def _annotate_device(device: object) -> dict[str, Any]:
    """Return the annotations of a device: "failed" if `FAILED` names it, or its election role."""
    failed_index = peek.constant(device, "run", "FAILED")
    if failed_index is not None and failed_index == peek.index(device):
        return {"role": "failed"}
    return annotate_election(device)


_REASONS: dict[str, str | Callable[[int, Any, Any], str | None]] = {
    "*.vote() < index": "its own number is larger than {left}",
    "*.vote() > index": "its own number is smaller than {left}",
    "*.vote() >= index": "",
    "leader is *": describe_known_leader,
}

LECTURE = Lecture(
    "Replication: the Bully algorithm",
    algorithms={
        "BullyWithLateFailure": Algorithm(("termination",), workload=_load_single_election)
    },
    promises=("leader_known", "one_leader", "largest_leads", "election_ends", "election_rules"),
    survives=("crash",),
    assumes=Assumptions(
        most_crashes=lambda devices: devices - 1,
        devices=(2, 6),
        constants={"STARTER": (0, -1, 1)},
        corners={
            "equal_times": Corner(constants={"STARTER": -1}, share=0.2),
            "two_digit_indices": Corner(devices=11, share=0.03),
        },
    ),
    devices=(2, 9),
    limits=Limits(rounds=500, time=50.0, messages=1_000_000),
    messages_per_device=5_000,
    properties=_load_properties,
    reads=("leader", "Vote", "STARTER", "FAILED"),
    workload=_load_workload,
    picture=Picture(
        marks=_annotate_device,
        sentences=ELECTION_SENTENCES,
        reasons=_REASONS,
        results={"leader": "{devices} ended as the leader"},
        key_moments=BullyMoments,
        unique_roles={"one_leader": "leader"},
        labels={"Vote": _label_vote},
    ),
    harness=(),
)
