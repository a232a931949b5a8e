"""The durations that the stories of lecture 18 share, in seconds.

They follow from the bounds in the lecture's text, where a message takes at most 0.1 seconds.
"""

from lectures.lecture18_raft.bounds import AGREE_WITHIN, ELECT_WITHIN, ELECTION_TIMEOUT_RANGE

SHORTEST_TIMEOUT, LONGEST_TIMEOUT = ELECTION_TIMEOUT_RANGE
BEFORE_TIMEOUT = 0.3
"""An election timer that has just been started does not fire within this time."""

ROUND_TRIP = 0.4
"""Enough for a message to arrive and be handled, and for its reply to come back."""
ONE_WAY = ROUND_TRIP / 4
"""Enough for the messages that are in transit to arrive."""
SETTLING_TIME = 0.5
"""Enough for all servers to hear from a new leader. A calm network then has no more elections."""
SNAPSHOT_TIME = 1
"""A server that has been idle for this long must have shortened its log."""
ANSWER_WITHIN = ELECT_WITHIN + AGREE_WITHIN
"""The time limit for answering a client."""
SITUATION_TIMEOUT = 12
"""How long a story waits for a situation that no rule promises."""

SHORT_LATENCY = 0.005
"""The latency in a story that has to be over before any timer fires."""
SHORT_EXCHANGE = 6 * SHORT_LATENCY
"""Three round trips with that latency, which is enough for a pre-vote and a vote."""
