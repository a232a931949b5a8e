"""The measure of lecture 2 for `sweep`: how long the routing tables keep changing."""

from __future__ import annotations

from emulators.api.lectures import ROUND, MeasuredRun


def measure_rounds_to_settle(run: MeasuredRun) -> float | None:
    """Return the time, in rounds, at which the last changed table is sent, or None if none is.

    A table has changed if it differs from the previous one on the same link.
    """
    last_table_by_link: dict[tuple[int | None, int], object] = {}
    last_change_time = None
    for event in run.trace.of("send"):
        if event.envelope is None or not event.envelope.is_a("RipMessage"):
            continue
        link = (event.device, event.envelope.destination)
        table = event.envelope.field("table")
        if last_table_by_link.get(link) != table:
            last_table_by_link[link] = table
            last_change_time = event.time
    return None if last_change_time is None else last_change_time / ROUND
