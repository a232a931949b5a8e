"""Focus of a diagram on the chain of a failure, for one that names no events itself."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from emulators.explanation.answer import Why
from emulators.visualization.description import EventRow, Step, is_step_row
from emulators.visualization.failure.failures import DEADLOCK
from emulators.visualization.failure.focus import Clue, Past, focus_on
from emulators.visualization.sentences import shown

_LONGEST_NOTE = 48


def with_chain(step: Step, rows: Sequence[EventRow], why: Why) -> Step:
    """Return a step whose failure shows the messages of a chain, with what has come of each."""
    failure = step.failure
    if failure is None or failure.title == DEADLOCK or (failure.focus and failure.focus.guilty):
        return step
    past = Past(rows, failure.step, len(step.devices))
    effects = {
        (told.step, told.device): told.effect if len(told.effect) <= _LONGEST_NOTE else ""
        for told in why.steps
        if not told.is_fault
    }
    clues = [
        Clue(row, shown(effects[row.step, row.device]))
        for row in past.rows
        if is_step_row(row) and (row.step, row.device) in effects
    ]
    focus = focus_on(past, [], clues, failure.devices, is_missing=True)
    return replace(step, failure=replace(failure, focus=focus or failure.focus))
