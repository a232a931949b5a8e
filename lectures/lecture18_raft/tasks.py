"""The task of lecture 18 in which a broken rule counts: the first that can show it."""

from __future__ import annotations

from collections.abc import Iterable

from emulators.api.lectures import Event
from lectures.lecture18_raft.logs import ServerState
from lectures.lecture18_raft.messages import AppendEntries, InstallSnapshot, RequestVote

ELECTION, REPLICATION, RECOVERY, STORE, SNAPSHOTS = 1, 2, 3, 4, 6
_LAST_RULES = {ELECTION: 8, REPLICATION: 17, RECOVERY: 18}


def task_of_rule(rule: int | None) -> int:
    """Return the first task in which a rule can count. All rules after 18 need the store."""
    return next((task for task, last in _LAST_RULES.items() if rule and rule <= last), STORE)


def task_of_request(receiver: ServerState, request: object) -> int:
    """Return the first task with such a request. In the first of all, no logs differ."""
    if isinstance(request, RequestVote):
        named = request.last_log_term, request.last_log_index
        differ = named != receiver.end and max(request.last_log_index, receiver.last) > 0
    else:
        differ = isinstance(request, AppendEntries) and not receiver.holds(
            request.prev_log_index, request.prev_log_term
        )
    return REPLICATION if differ else ELECTION


def is_about_snapshots(
    servers: Iterable[ServerState], events: Iterable[Event], index: int | None
) -> bool:
    """Return whether a snapshot is among some events, or an index borders on one or is in one."""
    covered = max(server.start for server in servers)
    if covered and index is not None and index <= covered + 1:
        return True
    return any(
        event.envelope and issubclass(event.envelope.cls, InstallSnapshot) for event in events
    )
