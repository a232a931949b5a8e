"""The workloads that the suite of lecture 17 gives the clients, and how long its stories wait."""

# -- workloads, as settings of a run

OPERATIONS = 5
MANY_OPERATIONS = 12

BUSY_CLIENTS = {"OPERATIONS": OPERATIONS, "PAUSE": 0.0}
SLOW_CLIENTS = {"OPERATIONS": OPERATIONS, "PAUSE": 3.0}
MANY_CALLS = {"OPERATIONS": MANY_OPERATIONS, "PAUSE": 0.0}
CALLS_ON_CUE = {"OPERATIONS": 1, "PAUSE": 2000.0}
"""Each client appends once, and then makes only the calls that the story asks for."""

# -- durations in seconds

LONGEST_TIMEOUT = 2
"""The longest timeout that rule 3 allows."""
RETRY_TIME = 2 * LONGEST_TIMEOUT + 1
"""Enough for a call with two retries."""
CALL_TIME = 15
"""Enough for a call, even if the client's timeout is longer than rule 3 allows."""
OUTAGE = 35
"""Long enough to expose a client that gives up, or a server that forgets after a fixed time."""
TAKEOVER_TIME = 10
"""What task 4 allows for replacing a replica, and for answering a call."""
SILENCE = 3.2
"""After so long without a ping, every correct view server treats a replica as silent."""
