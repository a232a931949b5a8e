"""Lecture 2: routing with RIP on a ring. A router never stops, so a limit ends most runs.

The checks and the runs that these cases use are in the package `lecture02` beside this file.
"""

from emulators.api.lectures import textbook
from emulators.api.suites import case
from lectures.lecture02_routing.network import build_ring
from lectures.lecture02_routing.properties import AllRoutes, ShortestRoutes
from tests.lectures.lecture02.checks import (
    WRAP_AROUND_HINT,
    NoEarlyStop,
    routes_are_learned_and_come_to_rest,
    tables_go_around_the_ring,
    the_link_has_worked,
)
from tests.lectures.lecture02.completeness import (
    complete_in_the_end,
    make_early_completion_checks,
    not_complete_at_first,
)
from tests.lectures.lecture02.delivery import all_arrive, the_network_is_used
from tests.lectures.lecture02.rings import build_broken_ring
from tests.lectures.lecture02.runs import (
    LONG,
    LONG_WITH_FEW_MESSAGES,
    SHORT,
    build_ring_runs,
    build_runs,
    require_failure_learned_from_messages,
    require_far_delivery,
    require_far_messages,
    require_on_smallest_ring,
    require_routes_from_messages,
    require_routes_over_the_link,
    satisfy_despite_early_routing,
    treating_late_offers_as_a_rule,
)

# The methods that a student must have written for tasks 1, 2 and 4.
RING_METHODS = ("RipCommunication.__init__",)
MERGE_METHODS = (*RING_METHODS, "merge_tables")
COMPLETENESS_METHODS = (*MERGE_METHODS, "routing_table_complete")

ANY_ORDER = (0, 0.5)
"""A range of delays in seconds, so wide that tables overtake each other."""


# -- task 1: the ring


@case("RipCommunication", task="1", parts=RING_METHODS, hint=WRAP_AROUND_HINT)
def test_the_devices_form_a_ring(submission):
    """Every device talks to its two neighbors on the ring, and to no other device."""
    runs = build_runs(submission, devices=(3, 4, 10), seeds=1, limits=SHORT)
    runs.satisfy(tables_go_around_the_ring)


# -- task 2: the merge


@case(
    "RipCommunication",
    points=3,
    task="2",
    after=[test_the_devices_form_a_ring],
    parts=MERGE_METHODS,
    hint="an offer counts one link more, and is accepted if the route is new or shorter (rules 3 "
    "and 4)",
)
def test_the_tables_are_right(submission):
    """In the end, every table has the shortest routes, as found by breadth-first search."""
    usual_runs = build_ring_runs(submission, devices=(4, 7, 11), seeds=3)
    delayed_runs = build_ring_runs(
        submission, types=("async",), devices=(10,), seeds=5, latency=ANY_ORDER
    )
    checks = [NoEarlyStop, ShortestRoutes(build_ring)]
    rules = ["offer_rule", "whole_merge"]
    with treating_late_offers_as_a_rule(submission):
        satisfy_despite_early_routing(usual_runs, delayed_runs, checks, rules)
    require_routes_from_messages(submission, SHORT, usual_runs.repair)


@case(
    "RipCommunication",
    task="2",
    after=[test_the_tables_are_right],
    # With its class, so that an exception raised directly in it fails the case. On a ring of three
    # no check would notice, since the tables are right from the start.
    parts=(*MERGE_METHODS, "RipCommunication.merge_tables"),
    hint="merge_tables leaves the old table as it is, and returns None if nothing changes",
)
def test_no_table_is_sent_without_a_change(submission):
    """The tables converge through offers, even on a ring of three, and no flood follows."""
    runs = build_ring_runs(submission, devices=(4, 5, 10), seeds=2)
    runs.satisfy(routes_are_learned_and_come_to_rest)
    require_routes_from_messages(submission, SHORT, runs.repair)
    require_on_smallest_ring(submission, NoEarlyStop, ShortestRoutes(build_ring))


# -- task 4: when is my table complete?


@case(
    "RipCommunication",
    task="4",
    after=[test_the_tables_are_right],
    parts=COMPLETENESS_METHODS,
)
def test_the_rule_says_when_a_table_is_complete(submission):
    """`routing_table_complete` returns True when the table is complete, but not at the start."""
    runs = build_ring_runs(submission, devices=(4, 7, 10), seeds=1)
    runs.satisfy(complete_in_the_end, not_complete_at_first)


@case(
    "RipCommunication",
    bonus=True,
    task="4",
    needs=[test_the_rule_says_when_a_table_is_complete],
    after=[test_the_tables_are_right],
    parts=COMPLETENESS_METHODS,
    hint="a table with a row for every device may still contain a detour",
)
def test_the_rule_never_says_so_too_early(submission):
    """`routing_table_complete` returns True just for right distances (rule B), on any ring."""
    runs = build_ring_runs(
        submission, types=("async",), devices=(4, 5, 10), seeds=4, latency=ANY_ORDER
    )
    runs.satisfy(*make_early_completion_checks(), each=True)
    require_on_smallest_ring(submission, complete_in_the_end)


# -- task 5: use the network
#
# From here on, no points depend on a ring of three, where `use_network` finds only neighbors.


@case(
    "RipCommunication",
    points=2,
    task="5",
    after=[test_the_tables_are_right],
    hint="pass the message to self.route, which looks up the next hop",
)
def test_messages_reach_far_devices(submission):
    """A RoutableMessage goes over several links and arrives at its last node."""
    runs = build_ring_runs(submission, devices=(4, 7, 10), seeds=3)
    runs.satisfy(all_arrive)
    require_far_delivery(submission, runs)


# -- task 6 (bonus): stop


@case(
    "TerminatingRip",
    bonus=True,
    points=2,
    task="6",
    after=[test_messages_reach_far_devices],
    hint="a device is needed as long as a message may still be routed through it",
)
def test_all_stop_and_no_message_is_stranded(submission):
    """TerminatingRip: every device stops, but only after every RoutableMessage has arrived."""
    checks = [AllRoutes, the_network_is_used, all_arrive, textbook.Termination]
    submission = submission.or_improved(
        "RipCommunication", *checks, devices=(4,), seeds=2, limits=LONG_WITH_FEW_MESSAGES
    )
    seeds = 8 if submission.is_original else 2  # Original files do not face the adversary below.
    runs = build_runs(submission, devices=(4, 5, 10), seeds=seeds, limits=LONG)
    runs.satisfy(tables_go_around_the_ring, *checks)
    if submission.is_original:
        require_far_delivery(submission, runs)
    else:
        require_far_messages(submission)
        submission.stress(runs=40, devices=(4, 5)).satisfy(*checks)


# -- task 8 (bonus): a link fails


@case(
    "LinkFailureRip",
    bonus=True,
    points=3,
    task="8",
    hint="a worse offer counts when it comes from the next hop of the row",
    review="Read what the other routers do when the link fails: they must not go by the clock.",
)
def test_a_failed_link_is_routed_around(submission):
    """LinkFailureRip: when the link between 0 and the last device fails, routes go around it.

    In the end, the tables hold the routes for a line.
    """
    runs = build_runs(submission, devices=(4, 6, 10), seeds=3, limits=LONG)
    runs.satisfy(ShortestRoutes(build_broken_ring), the_link_has_worked)
    require_routes_over_the_link(submission)
    require_routes_from_messages(submission, LONG)
    require_failure_learned_from_messages(submission)
