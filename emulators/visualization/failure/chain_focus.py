"""Focuses the diagram of a failure on the chain of steps that explains it.

This is for a failure that names no offending events itself, such as a wrong result at the end.
"""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from emulators.events.event_text import shorten
from emulators.explanation.answer import Why
from emulators.visualization.description import EventRow, Step, is_step_row
from emulators.visualization.failure.failures import DEADLOCK
from emulators.visualization.failure.focus import Clue, build_focus
from emulators.visualization.failure.past_events import PastEvents

_MAX_NOTE_LENGTH = 48


def focus_on_chain(step: Step, rows: Sequence[EventRow], why: Why) -> Step:
    """Return a step whose failure shows the messages of an explanation, with the effect of each.

    A deadlock, and a failure with offending events of its own, keep the focus that they have.
    """
    failure = step.failure
    if failure is None or failure.title == DEADLOCK:
        return step
    if failure.focus is not None and failure.focus.guilty:
        return step

    past = PastEvents(rows, failure.step, len(step.devices))
    effects = _collect_effects(why)
    clues = [
        Clue(row, shorten(effects[row.step, row.device]))
        for row in past.rows
        if is_step_row(row) and (row.step, row.device) in effects
    ]
    focus = build_focus(past, guilty=[], beside=clues, named=failure.devices, is_missing=True)
    if focus is None:
        return step
    return replace(step, failure=replace(failure, focus=focus))


def _collect_effects(why: Why) -> dict[tuple[int, int | None], str]:
    """Return a short effect, or an empty text, for each step number and device of an explanation.

    One step of the run may be explained in several parts. The first with a short effect counts.
    """
    effects: dict[tuple[int, int | None], str] = {}
    for part in why.steps:
        key = (part.step, part.device)
        if not part.is_fault and not effects.get(key):
            effects[key] = part.effect if len(part.effect) <= _MAX_NOTE_LENGTH else ""
    return effects
