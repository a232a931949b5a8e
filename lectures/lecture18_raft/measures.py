"""The measures of lecture 18: when the first leader is elected, and in which term.

A leader is recognized by its first `AppendEntries`, which it has to send immediately (rule 8).
"""

from __future__ import annotations

from emulators.api.lectures import Event, MeasuredRun
from lectures.lecture18_raft.messages import AppendEntries


def measure_election_time(run: MeasuredRun) -> float | None:
    """Return the seconds until the first leader is elected, or None if there never is one."""
    heartbeat = _find_first_heartbeat(run)
    return None if heartbeat is None else heartbeat.seconds


def measure_election_terms(run: MeasuredRun) -> int | None:
    """Return the term of the first leader, or None if there never is one."""
    heartbeat = _find_first_heartbeat(run)
    return None if heartbeat is None else getattr(heartbeat.message, "term", None)


def _find_first_heartbeat(run: MeasuredRun) -> Event | None:
    """Return the first event of a run in which an `AppendEntries` is sent, or None."""
    for event in run.trace.of("send"):
        if isinstance(event.message, AppendEntries):
            return event
    return None
