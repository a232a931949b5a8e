"""The measure of lecture 2: how long the routing tables keep changing."""

from __future__ import annotations

from emulators.api.lectures import ROUND, MeasuredRun


def rounds_to_settle(run: MeasuredRun) -> float | None:
    """Return how many rounds pass until the last table that is new on its link is sent."""
    tables: dict[tuple[int | None, int], object] = {}
    last = None
    for event in run.trace.of("send"):
        if event.envelope is not None and event.envelope.is_a("RipMessage"):
            link, table = (event.device, event.envelope.destination), event.envelope.field("table")
            if tables.get(link) != table:
                tables[link], last = table, event.time
    return None if last is None else last / ROUND
