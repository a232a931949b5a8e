"""Turns the stories of lecture 18 into runs, and checks runs with the properties of their task."""

from emulators.api.lectures import Limits
from emulators.api.suites import Bounds
from tests.lectures.lecture18.checks import (
    FINAL_OUTCOMES,
    LINEARIZABILITY,
    OPTIONAL_RULES,
    SAFETY_RULES,
    list_outcomes,
)
from tests.lectures.lecture18.cluster import Cluster

ASYNC = ("async",)
SYNC = ("sync",)
BOTH_TYPES = (*ASYNC, *SYNC)

FIFO = {"fifo": True}
"""The network for the stories of task 2 in which an overtaken message is not the point."""

STORY_LIMITS = Limits(messages=6_000)
MAX_CLIENTS_FOR_LINEARIZABILITY = 2
"""With more clients, the operations have too many orders. `store_rules` checks them by the log."""

READ_STORY_SERVERS = 3
READ_SEARCH_STATES = 15
"""A server that blocks needs about 6 states. One that polls has many, and they are slow."""


def check_outcomes_and_rules(submission, runs, skipped=()):
    """Check the outcomes of runs, except those in `skipped`, and the rules of the case's task."""
    safety_rules = SAFETY_RULES[submission.algorithm]
    outcomes = list_outcomes(submission, skipped)
    runs.satisfy(*safety_rules, *outcomes, rules=OPTIONAL_RULES[submission.algorithm])


def check_story(
    submission, story, *, servers, clients=0, seeds=1, types=ASYNC, network=None, with_rules=True
):
    """Run a story once for each cluster size in `servers`, and check these runs.

    `story` is called with the `Stage` of each run, and a `Cluster` for that stage. The outcomes are
    always checked, and the rules of the task only if `with_rules` is true.
    """
    runs = submission.runs(
        story=lambda stage: story(stage, Cluster(stage)),
        devices=[server_count + clients for server_count in servers],
        seeds=seeds,
        types=types,
        network=network,
        settings=build_idle_settings(clients),
        limits=STORY_LIMITS,
    )
    skipped = list(FINAL_OUTCOMES)  # A story ends too early for these, and checks them itself.
    if clients > MAX_CLIENTS_FOR_LINEARIZABILITY:
        skipped.append(LINEARIZABILITY)
    if with_rules:
        check_outcomes_and_rules(submission, runs, skipped)
    else:
        runs.satisfy(*list_outcomes(submission, skipped))


def check_pending_read(submission, story, clients):
    """Check a get that is still pending at the end of a story, in all orders of the next messages.

    `story` sets up the pending get, and returns a function that finishes the story. First a search
    starts from the pending get, with no timer firing, which keeps it small. Then an ordinary run
    finishes the story, which covers servers that answer only at a heartbeat, or never.
    """
    devices = READ_STORY_SERVERS + clients
    settings = build_idle_settings(clients)
    search = submission.schedules(
        story=story,
        devices=devices,
        settings=settings,
        states=READ_SEARCH_STATES,
        timers=0,
        bounds=Bounds(most=1),  # The length of a timeout does not matter, because none expires.
    )
    search.satisfy(LINEARIZABILITY)

    def whole_story(stage):
        finish = story(stage)
        finish()

    runs = submission.runs(
        story=whole_story, devices=(devices,), settings=settings, seeds=1, types=ASYNC
    )
    runs.satisfy(LINEARIZABILITY)


def build_idle_settings(clients):
    """Return the settings under which nothing is submitted unless a story says so."""
    return {"PROPOSERS": 0, "CLIENTS": max(clients, 1), "OPERATIONS": 0}
