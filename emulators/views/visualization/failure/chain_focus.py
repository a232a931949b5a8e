"""Adds the messages and the faults of a failure's report to what its diagram highlights.

web/player/src/chain_focus.ts does the same for the HTML page.
"""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from emulators.engine.scenarios.fault_kinds import INTERVENTION_EVENTS, MESSAGE_FAULT_EVENTS
from emulators.views.explanation.answer import Why
from emulators.views.visualization.description import EventRow, Step

_TIMING_KINDS = {"delay", "pause", "resume", "timeout"}
HIGHLIGHTED_FAULTS = (MESSAGE_FAULT_EVENTS | INTERVENTION_EVENTS) - _TIMING_KINDS


def focus_on_chain(step: Step, rows: Sequence[EventRow], why: Why) -> Step:
    """Return a step whose failure also highlights the events that its explanation uses.

    After a fault of the user, the diagram stays on that fault, and the step is returned unchanged.
    """
    failure = step.failure
    if failure is None or failure.focus is None or failure.follows_user_fault:
        return step
    fault_steps = {part.step for part in why.steps if part.is_fault}
    faults = [row for row in rows if row.step in fault_steps and row.kind in HIGHLIGHTED_FAULTS]
    messages = {fault.message for fault in faults}
    for part in why.steps:
        messages.update([part.message, *part.messages])
    events = faults + [row for row in rows if row.message and row.message in messages]

    used_rows = {event.row for event in events if event.step <= failure.step}
    devices = {part.device for part in why.steps if part.device is not None}
    # The device that suffers, for example by waiting forever, is often not the one at fault.
    omissions = {(part.step, part.device) for part in why.steps if part.is_omission}
    suspects = [
        row.row for row in events if (row.step, row.device) in omissions and row.row in used_rows
    ]
    notes = dict.fromkeys(suspects, "look here") | dict(failure.focus.notes)
    focus = replace(
        failure.focus,
        guilty=tuple(sorted({*suspects, *failure.focus.guilty})),
        notes=tuple(notes.items()),
        rows=tuple(sorted(used_rows.union(failure.focus.rows))),
        lanes=tuple(sorted(devices.union(failure.focus.lanes))),
    )
    return replace(step, failure=replace(failure, focus=focus))
