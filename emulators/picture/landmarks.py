"""Landmarks of a run: its faults and the actions of a person, as a slider shows them."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from emulators.picture.description import EventRow
from emulators.picture.sentences import Names, words_of

FAULT, REPAIR, ACTION, INSIDE = "fault", "repair", "action", "inside"
_KINDS = {
    **dict.fromkeys(("crash", "fail", "lose", "partition", "pause"), FAULT),
    **dict.fromkeys(("heal", "restart", "resume"), REPAIR),
    "enter": INSIDE,
}
_UNNAMED = ("lose", "enter")
"""Kinds of events of which a run may have hundreds."""


class Landmark(NamedTuple):
    """A remarkable event at a `step`: its `kind`, a `label` of a word or two, and its sentence."""

    step: int
    kind: str
    label: str
    sentence: str


def landmarks_of(rows: Iterable[EventRow], names: Names) -> list[Landmark]:
    """Return the landmarks among some events."""
    return [
        Landmark(row.step, _KINDS.get(row.kind, ACTION), _label(row), words_of(row, names))
        for row in rows
        if row.kind in _KINDS
    ]


def _label(row: EventRow) -> str:
    if row.kind in _UNNAMED:
        return ""
    return row.kind if row.device is None else f"{row.kind} {row.device}"
