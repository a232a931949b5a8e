"""Lecture 11: Chord. The tasks are the routing of PUT and GET, and as a bonus the JOIN of device 1.

The finger tables and the client are provided. Routing is checked in a ring that nobody joins.
The checks and the runs that these cases use are in the package `lecture11` beside this file.
"""

from emulators.api.suites import Failed, case, every_case
from lectures.lecture11_chord.knowledge import requests_follow_known_links
from tests.lectures.lecture11.checks import (
    device_1_has_a_place,
    everything_is_stored,
    list_get_checks,
    list_join_checks,
    list_routing_rules,
    puts_come_near,
)
from tests.lectures.lecture11.edge_cases import (
    HOP_CHECKS,
    hands_over_some_data,
    require_gets_in_edge_cases,
    require_puts_in_edge_cases,
    satisfy_apart_from_edge_cases,
    updates_most_fingers,
)
from tests.lectures.lecture11.runs import (
    ASYNC,
    FEW_PUTS,
    NO_JOIN,
    build_full_circle_runs,
    build_runs,
    build_slow_runs,
    build_small_and_sync_runs,
    choose_seeds,
    require_free_chord_id,
    require_join_by_messages,
    require_real_answers,
    require_routing_by_nodes,
)

PUT_METHODS = ("is_request_for_me", "next_hop", "handle_put")
GET_METHODS = (*PUT_METHODS, "handle_get")


@every_case
def without_rounds(submission):
    """Rounds are an edge case, so a case has them only if it asks for them."""
    yield submission.with_defaults(types=ASYNC)


# -- task 3: routing


@case("ChordNetwork", points=2, task="3", parts=PUT_METHODS)
def test_a_put_ends_at_the_owner(submission):
    """What the client stores is saved by the node that owns its guid."""
    checks = ["keys_at_owners", everything_is_stored]
    seeds = choose_seeds(submission, usual=3, original=8)
    runs = build_runs(submission, devices=(5, 10), seeds=seeds, network=NO_JOIN)
    satisfy_apart_from_edge_cases(submission, runs, *checks)
    large_runs = build_runs(submission, devices=(30,), seeds=1, network=NO_JOIN)
    satisfy_apart_from_edge_cases(submission, large_runs, *checks, requests_follow_known_links)
    require_routing_by_nodes(submission)


@case("ChordNetwork", task="3", parts=GET_METHODS, after=[test_a_put_ends_at_the_owner])
def test_the_client_finds_all_data(submission):
    """The client finds everything that it has stored."""
    checks = [*list_get_checks(submission), everything_is_stored, puts_come_near]
    runs = build_runs(submission, devices=(5, 10), seeds=2, network=NO_JOIN)
    satisfy_apart_from_edge_cases(submission, runs, *checks)
    large_runs = build_runs(submission, devices=(20,), seeds=1, network=NO_JOIN)
    satisfy_apart_from_edge_cases(submission, large_runs, *checks, requests_follow_known_links)
    require_real_answers(submission)
    require_routing_by_nodes(submission)


@case("ChordNetwork", points=2, task="3", parts=PUT_METHODS, after=[test_a_put_ends_at_the_owner])
def test_a_request_takes_few_hops(submission):
    """Even in a large ring, a request takes at most one hop per finger."""
    checks = [*HOP_CHECKS, puts_come_near, requests_follow_known_links]
    seeds = choose_seeds(submission, usual=2, original=4)
    runs = build_runs(submission, devices=(20, 40), seeds=seeds, network=NO_JOIN)
    satisfy_apart_from_edge_cases(submission, runs, *checks, rules=list_routing_rules(submission))
    require_real_answers(submission)
    require_routing_by_nodes(submission)


@case(
    "ChordNetwork",
    task="3",
    parts=PUT_METHODS,
    needs=[test_a_put_ends_at_the_owner],
    after=[test_a_request_takes_few_hops],
)
def test_a_put_works_for_every_address(submission):
    """A PUT reaches its owner in few hops, even at a chord id or where the circle wraps around."""
    require_puts_in_edge_cases(submission)


@case(
    "ChordNetwork",
    task="3",
    parts=GET_METHODS,
    needs=[test_the_client_finds_all_data],
    after=[test_a_put_works_for_every_address],
)
def test_a_get_works_at_any_time(submission):
    """Any GET is answered after few hops: ahead of its PUT, in rounds, or in a ring of two."""
    require_gets_in_edge_cases(submission)


# -- task 4 (bonus): a node joins


@case(
    "ChordNetwork",
    bonus=True,
    points=2,
    task="4",
    after=[test_the_client_finds_all_data, test_a_get_works_at_any_time],
)
def test_device_1_joins(submission):
    """JOIN: device 1 gets a place in the ring, and the client finds all data once more."""
    require_free_chord_id(submission)
    runs = build_runs(submission, devices=(5, 10), seeds=3)
    try:
        satisfy_apart_from_edge_cases(submission, runs, *list_join_checks(submission))
    except Failed:
        # A handover that only misses some items is left to the next case, if that reports it.
        if not hands_over_some_data(submission, runs):
            raise
        if submission.passes(test_data_moves_to_the_new_node, until_failure=True):
            raise
    require_join_by_messages(submission, original_finger_count=1)


@case(
    "ChordNetwork",
    bonus=True,
    points=1,
    task="4",
    after=[test_device_1_joins, test_a_put_ends_at_the_owner],
)
def test_data_moves_to_the_new_node(submission):
    """JOIN: the data that device 1 owns moves to it, and all other data stays where it is."""
    checks = ["keys_at_owners", everything_is_stored, device_1_has_a_place]
    seeds = choose_seeds(submission, usual=3, original=8)
    build_runs(submission, devices=(5, 10), seeds=seeds).satisfy(*checks)
    build_full_circle_runs(submission, devices=(5, 6)).satisfy(*checks)


@case("ChordNetwork", bonus=True, points=2, task="4", after=[test_device_1_joins])
def test_the_ring_is_right_after_the_join(submission):
    """JOIN: every prev and every finger ends up correct, including device 1's."""
    runs = build_runs(submission, devices=(5, 10, 20), seeds=4, mix=FEW_PUTS)
    runs.satisfy("right_ring", device_1_has_a_place)
    require_join_by_messages(submission, "right_ring")


@case(
    "ChordNetwork",
    bonus=True,
    points=1,
    task="4",
    after=[test_data_moves_to_the_new_node, test_the_ring_is_right_after_the_join],
)
def test_a_slow_network_breaks_no_join(submission):
    """JOIN: ring and data are correct with slow messages, in rounds, and in a ring of two."""
    checks = ["keys_at_owners", *list_join_checks(submission)]
    all_series = [build_slow_runs(submission), build_small_and_sync_runs(submission)]
    try:
        for runs in all_series:
            runs.satisfy("right_ring", *checks)
    except Failed:
        # A few wrong fingers are left to the previous case, if that reports them.
        if not updates_most_fingers(submission):
            raise
        if submission.passes(test_the_ring_is_right_after_the_join, until_failure=True):
            raise
        for runs in all_series:
            runs.satisfy(*checks)
    if submission.is_original:  # Slow messages cannot disturb fingers that are looked up.
        require_join_by_messages(submission)
