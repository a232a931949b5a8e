"""Focus of a diagram on a failure: the guilty events, and a count of all that is folded."""

from __future__ import annotations

from collections.abc import Sequence

from emulators.picture.description import EventRow, Focus


def focus_on(guilty: Sequence[EventRow], events: Sequence[EventRow], step: int) -> Focus | None:
    """Return what the diagram shows of the events up to a step; None if none of them is guilty."""
    if not guilty:
        return None
    messages = {event.message for event in guilty} - {0}
    past = [event for event in events if event.step <= step]
    kept = [event for event in past if event in guilty or event.message in messages]
    lanes = {end for event in kept for end in (event.device, event.source, event.destination)}
    folded = sum(event.kind == "send" and event.message not in messages for event in past)
    return Focus(
        tuple(event.row for event in kept),
        tuple(sorted(lane for lane in lanes if lane is not None)),
        tuple(event.row for event in guilty),
        guilty[-1].row,
        f"Folded: {folded} messages" if folded else "",
    )
