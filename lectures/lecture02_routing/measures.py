"""The measure of lecture 2: how long the routing tables keep changing."""

from __future__ import annotations

from emulators.check.property import field, is_a
from emulators.course import MeasuredRun
from emulators.kernel.time_units import ROUND


def rounds_to_settle(run: MeasuredRun) -> float | None:
    """Return how many rounds pass until the last table that is new on its link is sent."""
    tables: dict[tuple[int | None, int], object] = {}
    last = None
    for event in run.trace.of("send"):
        if event.envelope is not None and is_a(event.subject, "RipMessage"):
            link, table = (event.device, event.envelope.destination), field(event.subject, "table")
            if tables.get(link) != table:
                tables[link], last = table, event.time
    return None if last is None else last / ROUND
