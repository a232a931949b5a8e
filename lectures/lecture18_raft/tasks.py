"""The task of lecture 18 in which a broken rule counts: the first that can show it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from emulators.api.lectures import Event
from lectures.lecture18_raft.logs import ServerState
from lectures.lecture18_raft.messages import AppendEntries, InstallSnapshot, RequestVote

ELECTION, REPLICATION, RECOVERY, STORE, SNAPSHOTS = 1, 2, 3, 4, 6
_LAST_RULES = {ELECTION: 8, REPLICATION: 17, RECOVERY: 18}


def task_of_rule(rule: int | None) -> int:
    """Return the task in which a rule is written. Those of the store have no numbers."""
    return next((task for task, last in _LAST_RULES.items() if rule and rule <= last), STORE)


def task_of_situation(
    servers: Mapping[int, ServerState], events: Sequence[Event], index: int | None
) -> int:
    """Return the first task in which some events can happen, perhaps at an index of the logs."""
    edge = max(server.start for server in servers.values())
    if edge and index is not None and index <= edge + 1:
        return SNAPSHOTS
    messages = (event.message for event in events if event.envelope)
    return max((_task_of_message(servers, message) for message in messages), default=ELECTION)


def _task_of_message(servers: Mapping[int, ServerState], message: object) -> int:
    if isinstance(message, InstallSnapshot):
        return SNAPSHOTS
    if isinstance(message, RequestVote) and (voter := servers.get(message.destination)):
        logs_differ = (message.last_log_term, message.last_log_index) != voter.end
    elif isinstance(message, AppendEntries) and (follower := servers.get(message.destination)):
        logs_differ = not follower.holds(message.prev_log_index, message.prev_log_term)
    else:
        return ELECTION
    return REPLICATION if logs_differ and any(one.last for one in servers.values()) else ELECTION
