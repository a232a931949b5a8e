"""Landmarks of a run: its faults and the actions of a person, as a slider shows them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from emulators.base.device_names import Names
from emulators.events.wording import wording_of
from emulators.runs.stepping.action_syntax import describe_action
from emulators.scenarios.actions import Action
from emulators.visualization.description import EventRow
from emulators.visualization.sentences import words_of

FAULT, REPAIR, ACTION, INSIDE = "fault", "repair", "action", "inside"
_KINDS = {
    **dict.fromkeys(("crash", "fail", "lose", "partition", "pause"), FAULT),
    **dict.fromkeys(("heal", "restart", "resume"), REPAIR),
    "enter": INSIDE,
}
_UNREMARKABLE = ("live", "end", "deliver")
"""What a person does to the run as a whole, and what a search has done."""


class Landmark(NamedTuple):
    """A remarkable event at a `step`: its `kind`, a `label` of a word or two, and its sentence.

    The label calls a device by its index, as in "crash device 2". If it has no room, the name of
    the `device` at which the event happens is better than nothing.
    """

    step: int
    kind: str
    label: str
    sentence: str
    device: int | None = None


def landmarks_of(rows: Iterable[EventRow], names: Names) -> list[Landmark]:
    """Return the landmarks among some events."""
    return [
        Landmark(
            row.step, _KINDS.get(row.kind, ACTION), _label(row), words_of(row, names), row.device
        )
        for row in rows
        if row.kind in _KINDS or (row.by_person and row.kind not in _UNREMARKABLE)
    ]


def _label(row: EventRow) -> str:
    """Return an event in a word or two; nothing for one of which a run may have hundreds."""
    if row.kind == "request":
        return f"device {row.device}: {row.text}"
    if row.kind in ("lose", "enter") and not row.by_person:
        return ""
    wording = wording_of(row.kind)
    if row.device is None or row.message:
        return wording.label
    if wording.note and not row.by_person:
        return f"device {row.device} {wording.note}"
    return f"{wording.label} device {row.device}"


def with_actions(
    landmarks: Sequence[Landmark], actions: Iterable[Action], rows: Sequence[EventRow]
) -> tuple[Landmark, ...]:
    """Add the actions that the events so far do not show: they lie ahead, or cause none."""
    shown = {landmark.step for landmark in landmarks if landmark.label}
    known = rows[-1].step if rows else -1
    return tuple(landmarks) + tuple(
        Landmark(action.step, _KINDS.get(action.kind, ACTION), words, words)
        for action in actions
        if _needs_landmark(action, shown, known)
        for words in [describe_action(action)]
    )


def _needs_landmark(action: Action, labeled_steps: set[int], last_known_step: int) -> bool:
    if action.takeover is not None:  # It causes no event.
        return not action.takeover.ends_story
    if action.kind in _UNREMARKABLE or labeled_steps & {action.step, action.step + 1}:
        return False
    return action.step >= last_known_step or action.kind not in ("request", "timeout")
