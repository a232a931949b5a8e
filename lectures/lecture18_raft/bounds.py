"""The bounds that the text of lecture 18 states. Times are seconds."""

HEARTBEAT_RANGE = (0.1, 0.2)
"""A leader's pause between two heartbeats lies in this range."""
ELECTION_TIMEOUT_RANGE = (0.4, 1.2)
"""Every election timeout lies in this range."""
LEAST_SPREAD = 0.4
"""Election timeouts are drawn from a range that is at least so wide."""
LEAST_BATCH = 10
"""An `AppendEntries` has all the entries that are due, or at least so many."""

ELECT_WITHIN = 8.0
"""A majority of servers that reach each other in time has a leader after so long."""
AGREE_WITHIN = 3.0
"""After so long, all that reach a leader have applied the entries of its term …"""
SHORT_LOG = 10
AGREE_PER_ENTRY = 0.2
"""… and so much later for each entry by which its log is longer than `SHORT_LOG`."""

MESSAGES_AT_FIRST = 20
MESSAGES_PER_SECOND = 20
MESSAGES_PER_ENTRY = 5
"""The budget of one server for messages to one other server, without `Vote` and `AppendReply`."""

MOST_REFUSALS = 10
"""Bonus: after so many refusals a follower agrees, if the logs have entries of at most 4 terms."""
LONGEST_LOG = 8
"""Bonus: a server with snapshots that has nothing to do keeps at most so many committed entries."""


def time_to_agree(entries: int) -> float:
    """Return the time in which the servers agree with a leader whose log has so many entries."""
    return AGREE_WITHIN + AGREE_PER_ENTRY * max(0, entries - SHORT_LOG)


def message_budget(seconds: float, entries: int) -> int:
    """Return how many messages a server may have sent to another, by a time and so many entries."""
    return int(MESSAGES_AT_FIRST + MESSAGES_PER_SECOND * seconds + MESSAGES_PER_ENTRY * entries)
