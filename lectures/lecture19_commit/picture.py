"""How a run of two-phase commit is drawn: the coordinator's votes and decision, above the banks."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek

if TYPE_CHECKING:
    from emulators.api.lectures import KeyMoments

_COORDINATOR = 0  # Importing it from `given` would slow down every command that lists lectures.


def _lay_out_devices(devices: Sequence[object]) -> list[tuple[float, float]]:
    """Return the (x, y) of each device: the coordinator on top, and the banks in a row below it."""
    bank_count = len(devices) - 1
    positions = [(0.5, 0.0)]
    for column in range(bank_count):
        x = column / (bank_count - 1) if bank_count > 1 else 0.5
        positions.append((x, 1.0))
    return positions


def _annotate_device(device: object) -> dict[str, Any]:
    """Return annotations with the coordinator's decision and its count of yes votes.

    A bank gets no annotations here, because its class defines its own `appearance`.
    """
    if peek.index(device) != _COORDINATOR:
        return {}
    decision = peek.attribute(device, "decision", str)
    yes_votes = peek.attribute(device, "yes_votes", peek.COLLECTIONS)

    annotations: dict[str, Any] = {}
    if decision:
        annotations["values"] = {"decision": decision}
    # A restart may keep the decision and lose the votes. Showing zero votes would then mislead.
    may_have_lost_votes = bool(decision) and not yes_votes
    if yes_votes is not None and not may_have_lost_votes:
        bank_count = peek.number_of_devices(device) - 1
        annotations["pips"] = {"yes received": (len(yes_votes), bank_count)}
    return annotations


def _create_key_moments() -> KeyMoments:
    """Create the finder of key moments. It is imported late, since few commands need it."""
    from lectures.lecture19_commit.key_moments import CommitMoments

    return CommitMoments()


PICTURE = Picture(
    results={
        "committed": "{devices} committed",
        "[ar]*ed": "{devices} {value}",  # "aborted" and "refused", which occur in the same run
    },
    key_moments=_create_key_moments,
    places=_lay_out_devices,
    marks=_annotate_device,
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
