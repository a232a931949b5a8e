"""Tests the edge cases of routing, and keeps a mistake in one of them from failing every case.

There are three: a guid that is a chord id, a guid on the arc where the circle wraps around, and a
GET that overtakes its PUT. The provided client runs into them by chance in almost any series.
For a JOIN, this module tells a step that misses some items or fingers from one that is left out.
"""

from contextlib import suppress
from dataclasses import replace
from functools import partial

from emulators.api.lectures import attribute, live
from emulators.api.suites import CouldNotRun
from lectures.lecture11_chord.knowledge import wrapped_puts_take_few_hops
from lectures.lecture11_chord.ring import (
    CLIENT,
    NEWCOMER,
    as_tuple,
    find_neighbors,
    find_owner,
    read_address_bits,
    read_ring,
    read_routing_field,
)
from tests.lectures.lecture11.checks import (
    everything_is_stored,
    list_get_checks,
    list_join_confirmations,
    puts_come_near,
)
from tests.lectures.lecture11.runs import (
    FEW_PUTS,
    NO_JOIN,
    build_full_circle_runs,
    build_runs,
    build_small_and_sync_runs,
    has_adjustable_timeout,
)

HOP_CHECKS = ("few_hops", wrapped_puts_take_few_hops)
ORDINARY_PUTS = 10


def require_puts_in_edge_cases(submission):
    """Require that data under every address reaches its owner. Under FIFO, no GET overtakes it."""
    checks = ["keys_at_owners", everything_is_stored]
    if submission.is_original:  # It has no GET task, which would take the small ring and rounds.
        build_small_and_sync_runs(submission, network=NO_JOIN).satisfy(*checks, *HOP_CHECKS)
        return
    runs = build_full_circle_runs(submission, devices=(5, 12), network=NO_JOIN, fifo=True)
    runs.satisfy(*checks, *HOP_CHECKS)


def require_gets_in_edge_cases(submission):
    """Require that the client finds the data under every address, in any ring and network."""
    checks = [*list_get_checks(submission), everything_is_stored, puts_come_near, *HOP_CHECKS]
    build_full_circle_runs(submission, devices=(12,), network=NO_JOIN).satisfy(*checks)
    if not submission.is_original:
        build_small_and_sync_runs(submission, network=NO_JOIN).satisfy(*checks)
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
            entry_node = submission.constant("entry_node", usual=2)
            ordinary_runs = replace(runs, repair=partial(avoid_edge_cases, entry_node))
            if ordinary_runs.passes(*checks, *rules, until_failure=True):
                # The failure is excused only if another case is going to report one.
                for test in (require_puts_in_edge_cases, require_gets_in_edge_cases):
                    if not submission.passes(test, until_failure=True):
                        return
    runs.satisfy(*checks, rules=rules)


def avoid_edge_cases(entry_node, devices):
    """Make the client store only ordinary guids, and let its PUTs arrive before it goes on."""
    client = devices[CLIENT]

    def put_data():
        tables = [attribute(device, "routing_data") for device in devices]
        chord_ids = {attribute(table, "chord_id") for table in tables} - {None}
        lowest_id = min(chord_ids)
        span = max(chord_ids) - lowest_id
        guids = {lowest_id + span * number // ORDINARY_PUTS for number in range(ORDINARY_PUTS)}
        put_class = live.defined(client, "PutMessage")
        for guid in sorted(guids - chord_ids):
            client.stored[guid] = f"data {guid}"
            client.medium.send(put_class(CLIENT, entry_node, guid, client.stored[guid]))
        for _ in devices:  # A route visits each device at most once.
            client.medium.wait_for_next_round()

    client.put_data = put_data


# -- task 4 (bonus): JOIN


def hands_over_some_data(submission, runs):
    """Return whether the ring is correct in all `runs`, and device 1 joins with data in some."""
    if submission.is_original:
        return False
    served_data = []

    def note_answers(run):
        if list_join_confirmations(run):
            for event, answer in run.messages(of="GetRspMessage"):
                if event.device == NEWCOMER:
                    served_data.append(attribute(answer, "data"))

    with suppress(CouldNotRun):
        return runs.passes("right_ring", note_answers, until_failure=True) and any(served_data)
    return False


def updates_most_fingers(submission):
    """Return whether most fingers of device 1 end up correct, and most of those to it.

    Fingers to a node's successor do not count, since merely entering the ring sets them. Nor does
    the edge case of a finger whose address is a chord id.
    """
    if submission.is_original:
        return False
    outgoing = []  # for each finger, whether it is correct
    incoming = []

    def note_fingers(run):
        ring = read_ring(run)
        bits = read_address_bits(run)
        for node in ring:
            _, successor = find_neighbors(ring, node)
            fingers = read_routing_field(run.devices[node.device], "finger_table") or ()
            for number, finger in enumerate(fingers):
                address = (node.chord_id + 2**number) % 2**bits
                owner = find_owner(ring, address, bits)
                if owner == successor or address == owner.chord_id:
                    continue
                if node.device == NEWCOMER:
                    outgoing.append(as_tuple(finger) == owner)
                elif owner.device == NEWCOMER:
                    incoming.append(as_tuple(finger) == owner)

    runs = build_runs(submission.with_seeds(4), devices=(10,), mix=FEW_PUTS)
    with suppress(CouldNotRun):
        if runs.passes(note_fingers, until_failure=True):
            return all(sum(results) > len(results) / 2 for results in (outgoing, incoming))
    return False
