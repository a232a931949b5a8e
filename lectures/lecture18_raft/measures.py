"""The measures of lecture 18: when the first leader is there, and in which term.

A server shows that it leads by its first `AppendEntries`, which it sends at once (rule 8).
"""

from __future__ import annotations

from emulators.api.lectures import Event, MeasuredRun
from lectures.lecture18_raft.messages import AppendEntries


def election_time(run: MeasuredRun) -> float | None:
    """Return the seconds until a server leads; None if none ever does."""
    first = _first_append(run)
    return None if first is None else first.seconds


def election_terms(run: MeasuredRun) -> int | None:
    """Return the term of the first leader; None if there is none."""
    first = _first_append(run)
    return None if first is None else getattr(first.message, "term", None)


def _first_append(run: MeasuredRun) -> Event | None:
    sent = run.trace.of("send")
    return next((event for event in sent if isinstance(event.message, AppendEntries)), None)
