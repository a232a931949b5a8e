"""The limits, networks and lists of checks of lecture 17, and the steps that its cases share."""

from emulators.api.lectures import Limits
from lectures.lecture17_rpc.replica_rules import BackupFirst
from tests.lectures.lecture17.brief_stories import BRIEF_STORIES
from tests.lectures.lecture17.call_stories import (
    old_messages_are_repeated,
    one_client_gets_no_reply,
    only_the_latest_request_comes_again,
    the_first_replies_are_lost,
)
from tests.lectures.lecture17.checks import by_hand
from tests.lectures.lecture17.settings import (
    BUSY_CLIENTS,
    CALLS_ON_CUE,
    MANY_CALLS,
    MANY_OPERATIONS,
    OPERATIONS,
)

ASYNC = ("async",)
SYNC = ("sync",)
SHORT = Limits(rounds=300, time=30, messages=5_000)
LONG = Limits(rounds=3000, time=300, messages=15_000)
ECHOING_NETWORK = {"duplicate": 0.5, "latency": "0.05s:0.6s"}

CLIENT_GUARANTEES = ("own_answers", by_hand)
SERVER_GUARANTEES = ("at_most_once", "server_rules", "own_answers")
STORE_GUARANTEES = (*SERVER_GUARANTEES, "linearizable=store")
REPLICATION_GUARANTEES = (
    "safe_views",
    "one_primary",
    "server_rules",
    "own_answers",
    "linearizable=store",
)

# A case keeps three quarters of its points if the program breaks only rules. These say how calls
# are numbered and when messages are repeated, and other ways of doing so give the same results.
CALL_RULES = ("client_rules", "no_flood", "in_time")
REPLICATION_RULES = ("view_rules", "replica_rules", "client_rules", "in_time")

LONG_RUN_CALLS = 256
"""The calls of all clients together in a run that shows whether the server's memory grows."""


# -- tasks 1 to 3: a single server


def check_story(submission, story, guarantees, *, devices=3, settings=CALLS_ON_CUE, types=ASYNC):
    """Run a story with one server and `devices - 1` clients, and check guarantees and rules."""
    runs = submission.runs(story=story, devices=(devices,), types=types, seeds=1, settings=settings)
    runs.satisfy(*guarantees, rules=CALL_RULES)


def require_duplicate_detection(submission):
    """Fail a server that ignores numbers, saves no results, or forgets after a fixed time."""
    check_story(submission, only_the_latest_request_comes_again, STORE_GUARANTEES)


def require_single_execution(submission):
    """Require that the server never executes a duplicate request, however late it arrives."""
    check_story(submission, the_first_replies_are_lost, STORE_GUARANTEES)
    late_duplicates = old_messages_are_repeated(OPERATIONS, pauses=(1, 1, 300))
    check_story(submission, late_duplicates, STORE_GUARANTEES, settings=BUSY_CLIENTS)
    check_story(submission, one_client_gets_no_reply, STORE_GUARANTEES, settings=BUSY_CLIENTS)
    # Indices and numbers with two digits expose a server that joins them into an ambiguous key.
    many_duplicates = old_messages_are_repeated(MANY_OPERATIONS, pauses=(1,))
    check_story(submission, many_duplicates, SERVER_GUARANTEES, devices=12, settings=MANY_CALLS)


def build_short_run(submission, devices, **faults):
    """Return `Runs` with one short asynchronous run.

    `faults` are passed on to `Submission.runs`, and may be a `network` or an `adversary`.
    """
    return submission.runs(
        types=ASYNC, devices=(devices,), seeds=1, settings=BUSY_CLIENTS, limits=SHORT, **faults
    )


def build_long_run(submission, devices, network=None):
    """Return `Runs` with one asynchronous run that has enough calls for `bounded_memory`."""
    client_count = devices - 1
    settings = {"OPERATIONS": LONG_RUN_CALLS // client_count, "PAUSE": 0.0}
    return submission.runs(
        types=ASYNC, devices=(devices,), seeds=1, settings=settings, network=network, limits=LONG
    )


# -- task 4: primary and backup


def check_replication(runs, *extra_guarantees):
    """Check runs of the replicated store for its guarantees and its rules.

    A program that breaks only rules keeps part of the points, provided that it still satisfies the
    weaker property `BackupFirst`.
    """
    runs.satisfy(
        *REPLICATION_GUARANTEES, *extra_guarantees, rules=REPLICATION_RULES, fallback=[BackupFirst]
    )


def check_replication_story(submission, story):
    """Run a story with the view server, three replicas and two clients, and check that run.

    If the run fails, the brief stories are tried as well, in case one of them shows the same
    mistake in a shorter report.
    """
    brief_runs = [{"story": brief_story, "devices": (5,)} for brief_story in BRIEF_STORIES]
    runs = submission.runs(
        story=story, devices=(6,), types=ASYNC, seeds=1, settings=CALLS_ON_CUE, smaller=brief_runs
    )
    check_replication(runs)
