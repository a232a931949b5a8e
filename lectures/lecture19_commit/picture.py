"""Picture of lecture 19: the votes and the decision of the coordinator, and the headlines."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek

if TYPE_CHECKING:
    from emulators.api.lectures import KeyMoments


def _places(devices: Sequence[object]) -> list[tuple[float, float]]:
    """Return the coordinator on top, and the banks in a row below it."""
    banks = len(devices) - 1
    return [(0.5, 0.0), *((at / (banks - 1) if banks > 1 else 0.5, 1.0) for at in range(banks))]


def _marks(device: object) -> dict[str, Any]:
    """Return the marks of the coordinator. A bank has an `appearance` of its own."""
    marks: dict[str, Any] = {}
    if peek.index(device) != 0:
        return marks
    if decision := peek.attribute(device, "decision", str):
        marks["values"] = {"decision": decision}
    votes = peek.attribute(device, "yes_votes", peek.COLLECTIONS)
    if votes or (votes is not None and not decision):  # a restart may keep only the decision
        marks["pips"] = {"yes received": (len(votes), peek.number_of_devices(device) - 1)}
    return marks


def _key_moments() -> KeyMoments:
    from lectures.lecture19_commit.key_moments import CommitMoments

    return CommitMoments()


PICTURE = Picture(
    key_moments=_key_moments,
    places=_places,
    marks=_marks,
    sentences={
        "uncertain": "{device} locks its account",
        "refused": "{device} refuses: its account is closed",
        "committed": "{device} commits",
        "aborted": "{device} aborts",
        "decision": "{device} decides to {value}",
        "yes received": "{device} has {value} yes votes",
    },
    labels={
        "Vote": lambda vote: "Vote Yes" if vote.yes else "Vote No",
        "Decision": lambda decision: decision.outcome.capitalize(),
    },
)
