"""Tests the edge cases of routing, and keeps a mistake in one of them from failing every case.

There are three: a guid that is a chord id, a guid on the arc where the circle wraps around, and a
GET that overtakes its PUT. The provided client runs into them by chance in almost any series.
"""

from contextlib import suppress
from dataclasses import replace

from emulators.api.lectures import attribute, live
from emulators.api.suites import CouldNotRun
from lectures.lecture11_chord.knowledge import wrapped_puts_take_few_hops
from lectures.lecture11_chord.ring import CLIENT
from tests.lectures.lecture11.checks import everything_is_stored, list_get_checks, puts_come_near
from tests.lectures.lecture11.runs import (
    NO_JOIN,
    build_full_circle_runs,
    build_runs,
    has_adjustable_timeout,
)

HOP_CHECKS = ("few_hops", wrapped_puts_take_few_hops)
ORDINARY_PUTS = 10


def require_puts_in_edge_cases(submission):
    """Require that data under every address reaches its owner. In rounds, no GET overtakes it."""
    checks = ["keys_at_owners", everything_is_stored]
    if not submission.is_original:
        checks += HOP_CHECKS
    runs = build_runs(
        submission, (4, 12), types=("sync",), seeds=1, mix=("long_backlog",), network=NO_JOIN
    )
    runs.satisfy(*checks)


def require_gets_in_edge_cases(submission):
    """Require that the client finds the data under every address, and despite long delays."""
    checks = [*list_get_checks(submission), everything_is_stored, puts_come_near]
    if not submission.is_original:
        checks += HOP_CHECKS
    build_full_circle_runs(submission, devices=(12,), network=NO_JOIN).satisfy(*checks)
    if has_adjustable_timeout(submission):
        hostile_runs = submission.stress(runs=4, devices=(4, 6), network=NO_JOIN)
        hostile_runs.satisfy("data_found", "keys_at_owners")


def satisfy_apart_from_edge_cases(submission, runs, *checks, rules=()):
    """Like `runs.satisfy`, but leave a failure that needs an edge case to the cases about those."""
    # The client of a file from the original course is the student's own, and cannot be steered.
    if not submission.is_original:
        with suppress(CouldNotRun):  # `satisfy` decides whether that matters.
            if runs.passes(*checks, *rules, until_failure=True):
                return
            ordinary_runs = replace(runs, repair=avoid_edge_cases)
            if ordinary_runs.passes(*checks, *rules, until_failure=True):
                # The failure is excused only if another case is going to report one.
                for test in (require_puts_in_edge_cases, require_gets_in_edge_cases):
                    if not submission.passes(test, until_failure=True):
                        return
    runs.satisfy(*checks, rules=rules)


def avoid_edge_cases(devices):
    """Make the client store only ordinary guids, and let its PUTs arrive before it goes on."""
    client = devices[CLIENT]

    def put_data():
        tables = [attribute(device, "routing_data") for device in devices]
        chord_ids = {attribute(table, "chord_id") for table in tables} - {None}
        lowest_id = min(chord_ids)
        span = max(chord_ids) - lowest_id
        guids = {lowest_id + span * number // ORDINARY_PUTS for number in range(ORDINARY_PUTS)}
        put_class = live.defined(client, "PutMessage")
        entry_node = live.defined(client, "entry_node")
        for guid in sorted(guids - chord_ids):
            client.stored[guid] = f"data {guid}"
            client.medium.send(put_class(CLIENT, entry_node, guid, client.stored[guid]))
        for _ in devices:  # A route visits each device at most once.
            client.medium.wait_for_next_round()

    client.put_data = put_data
