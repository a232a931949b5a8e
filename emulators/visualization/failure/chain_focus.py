"""Focus of a diagram on the chain of a failure, for one that names no events itself."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from emulators.events.event_text import shorten
from emulators.explanation.answer import Why
from emulators.visualization.description import EventRow, Step, is_step_row
from emulators.visualization.failure.failures import DEADLOCK
from emulators.visualization.failure.focus import Clue, Past, focus_on

_LONGEST_NOTE = 48


def focus_on_chain(step: Step, rows: Sequence[EventRow], why: Why) -> Step:
    """Return a step whose failure shows the messages of a chain, with what has come of each."""
    failure = step.failure
    if failure is None or failure.title == DEADLOCK or (failure.focus and failure.focus.guilty):
        return step
    past = Past(rows, failure.step, len(step.devices))
    effects = _effects_by_step(why)
    clues = [
        Clue(row, shorten(effects[row.step, row.device]))
        for row in past.rows
        if is_step_row(row) and (row.step, row.device) in effects
    ]
    focus = focus_on(past, [], clues, failure.devices, is_missing=True)
    return replace(step, failure=replace(failure, focus=focus or failure.focus))


def _effects_by_step(why: Why) -> dict[tuple[int, int | None], str]:
    """Return a short effect, or an empty text, for each step number and device of an explanation.

    One step of the run may be told in several parts, of which the first with an effect counts.
    """
    effects: dict[tuple[int, int | None], str] = {}
    for part in why.steps:
        key = (part.step, part.device)
        if not part.is_fault and not effects.get(key):
            effects[key] = part.effect if len(part.effect) <= _LONGEST_NOTE else ""
    return effects
