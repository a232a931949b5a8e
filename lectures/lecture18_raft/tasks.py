"""Decides in which task of lecture 18 a broken rule counts.

A mistake costs points only once, in the first task that can expose it. That depends on the rule,
and also on the situation: a vote for an outdated log cannot occur while all logs are empty.
"""

from __future__ import annotations

from collections.abc import Iterable

from emulators.api.lectures import Event
from lectures.lecture18_raft.messages import AppendEntries, InstallSnapshot, RequestVote
from lectures.lecture18_raft.server_state import ServerState

# The numbers of the tasks. Task 5 has no rules.
ELECTION = 1
REPLICATION = 2
RECOVERY = 3
STORE = 4
SNAPSHOTS = 6

_LAST_RULE_BY_TASK = {ELECTION: 8, REPLICATION: 17, RECOVERY: 18}


def find_task_for_rule(rule: int | None) -> int:
    """Return the number of the first task in which breaking a rule costs points.

    The rules after those on recovery belong to the task of the key-value store. So does a mistake
    that breaks no numbered rule, for which `rule` is None.
    """
    if rule is not None:
        for task, last_rule in _LAST_RULE_BY_TASK.items():
            if rule <= last_rule:
                return task
    return STORE


def find_task_for_request(receiver: ServerState, request: object) -> int:
    """Return the first task in which a server can receive such a request.

    Logs cannot differ in the election task, so a request that shows a difference needs replication.
    """
    if isinstance(request, RequestVote):
        candidate_end = (request.last_log_term, request.last_log_index)
        has_entries = request.last_log_index > 0 or receiver.last_index > 0
        logs_differ = has_entries and candidate_end != receiver.log_end
    elif isinstance(request, AppendEntries):
        logs_differ = not receiver.has_entry(request.prev_log_index, request.prev_log_term)
    else:
        logs_differ = False
    return REPLICATION if logs_differ else ELECTION


def is_about_snapshots(
    servers: Iterable[ServerState], events: Iterable[Event], index: int | None
) -> bool:
    """Return whether a violation involves a snapshot, given its events and its log index.

    It does if the index is in a snapshot or right after one, or if an event carries a snapshot.
    """
    snapshot_index = max(server.snapshot_index for server in servers)
    if snapshot_index and index is not None and index <= snapshot_index + 1:
        return True
    envelopes = [event.envelope for event in events if event.envelope is not None]
    return any(issubclass(envelope.cls, InstallSnapshot) for envelope in envelopes)
