"""The bounds stated in the text of lecture 18. All times are in seconds."""

HEARTBEAT_RANGE = (0.1, 0.2)
"""The time between heartbeats lies in this range."""
ELECTION_TIMEOUT_RANGE = (0.4, 1.2)
"""Every election timeout lies in this range."""
LEAST_SPREAD = 0.4
"""The minimum width of the range from which election timeouts are chosen."""
LEAST_BATCH = 10
"""The lowest limit that a leader may put on the number of entries in an `AppendEntries`."""

ELECT_WITHIN = 8.0
"""The time within which a majority that can communicate must elect a leader."""
AGREE_WITHIN = 3.0
"""The time within which every server that can reach the leader must apply an accepted command."""
SHORT_LOG = 10
"""The maximum log length for which `AGREE_WITHIN` applies without extra time."""
AGREE_PER_ENTRY = 0.2
"""The extra time for each log entry beyond `SHORT_LOG`."""

# The budget for messages from one server to another. `Vote` and `AppendReply` do not count.
MESSAGES_AT_FIRST = 20
MESSAGES_PER_SECOND = 20
MESSAGES_PER_ENTRY = 5

MOST_REFUSALS = 10
"""The number of times a follower may refuse a new leader if the logs span up to 4 terms."""
LONGEST_LOG = 8
"""The maximum number of committed entries in the log of an idle server (task 6)."""


def time_to_agree(entries: int) -> float:
    """Return the time allowed for catching up with a leader whose log has length `entries`."""
    return AGREE_WITHIN + AGREE_PER_ENTRY * max(0, entries - SHORT_LOG)


def message_budget(seconds: float, entries: int) -> int:
    """Return the number of messages one server may send to another over a run."""
    return int(MESSAGES_AT_FIRST + MESSAGES_PER_SECOND * seconds + MESSAGES_PER_ENTRY * entries)
