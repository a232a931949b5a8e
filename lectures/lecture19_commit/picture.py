"""Picture of lecture 19: the votes and the decision of the coordinator, and the accounts."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from emulators.course import Picture
from emulators.course.attributes import SEVERAL, index_of, kept, size_of


def _places(devices: Sequence[object]) -> list[tuple[float, float]]:
    """Return the coordinator on top, and the banks in a row below it."""
    banks = len(devices) - 1
    return [(0.5, 0.0), *((at / (banks - 1) if banks > 1 else 0.5, 1.0) for at in range(banks))]


def _marks(device: object) -> dict[str, Any]:
    from lectures.lecture19_commit import given

    if isinstance(device, given.Bank):
        entry = kept(device, "entry", str)
        return {
            "name": f"bank {index_of(device)}",
            "role": "uncertain" if entry == given.PREPARED else entry,
            "bold": entry == given.PREPARED,
            "values": {"balance": kept(device, "balance")},
        }
    marks: dict[str, Any] = {"name": "the coordinator"}
    if decision := kept(device, "decision", str):
        marks["values"] = {"decision": decision}
    if (votes := kept(device, "yes_votes", SEVERAL)) is not None:
        marks["pips"] = {"yes": (len(votes), size_of(device) - 1)}
    return marks


PICTURE = Picture(
    places=_places,
    marks=_marks,
    sentences={
        "uncertain": "{device} locks its account, and may no longer abort by itself",
        "refused": "{device} refuses: its account is closed",
        "committed": "{device} commits",
        "aborted": "{device} aborts",
        "decision": "{device} decides: {value}",
        "yes": "{device} has {value} yes votes",
    },
)
