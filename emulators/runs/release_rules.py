"""Finds the release by whose rules a recording replays, since its header does not say."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from emulators.runs.config import RELEASE_OPTIONS
from emulators.simulation.timing.round_timing import LONG_SLEEP

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from emulators.events.recording_reader import Recorded

COMPATIBILITY_OPTIONS = (*RELEASE_OPTIONS, "must_end")
"""Fields of a configuration that a recording may need without saying so."""


def detect_release_rules(recorded: Recorded, repeat: Callable[[], tuple[int | None, str]]) -> None:
    """Say in a recording's header by the rules of which release it replays furthest.

    Those of the first matter only in a run with steps, a long round, a liar, or a message written
    as text; those of the second only where a device fails with a KeyError; those of the third in a
    run with steps, or where servers are stopped with messages in transit. A deadlock may rest on a
    promise that the second took from a class's name. `repeat` replays the recording as its header
    says now, and returns how many events agree and where the next one differs.
    """
    header, options = recorded.header, recorded.header.options
    is_chosen = not options.keys().isdisjoint(COMPATIBILITY_OPTIONS)
    options.update({name: options.get(name, False) for name in COMPATIBILITY_OPTIONS})
    is_long = header.type == "sync" and recorded.longest_round >= LONG_SLEEP
    has_liar = "emulators.properties.lying" in str(options.get("network"))
    may_matter = {
        "first_release": header.type == "stepping"
        or has_liar
        or is_long
        or recorded.has_bare_message,
        "second_release": recorded.has_key_error,
        "third_release": (recorded.ended in ("done", "failed") and recorded.in_transit > 0)
        or header.type == "stepping",
        "must_end": recorded.has_deadlock,
    }
    newest_first = (
        *reversed(RELEASE_OPTIONS),
        "must_end",
    )  # the older the rules, the more they change
    candidates = [name for name in newest_first if may_matter[name] and not is_chosen]
    furthest, departure = repeat() if candidates else (None, "")
    best = ""
    for name in candidates:
        if departure:
            options[name] = True
            events, other_departure = repeat()
            options[name] = False
            if events is not None and (not other_departure or events > (furthest or 0)):
                best, furthest, departure = name, events, other_departure
    if best:
        options[best] = True
