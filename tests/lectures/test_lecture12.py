"""Lecture 12: AODV. Route request and route reply are the tasks; the network and the end are given.

The cases check the messages: who asks whom, where data goes, and whether it arrives. The checks and
the runs that they use are in the package `lecture12` beside this file.
"""

from emulators.api.lectures import Liar, attribute, frozen, peek
from emulators.api.suites import NotAsked, case, every_case
from lectures.lecture12_aodv.discovery import requests_are_flooded, routes_come_from_messages
from lectures.lecture12_aodv.hops import DATA, REPLY, REQUEST
from lectures.lecture12_aodv.properties import DataArrives, SavedOnce
from tests.lectures.lecture12.checks import (
    a_request_is_forwarded,
    choose_arrival_check,
    floods_end,
    most_data_arrives,
    own_requests_are_dropped,
    the_run_ends,
)
from tests.lectures.lecture12.loop_search import (
    CROSSING_REPLIES,
    LATE_REQUEST,
    REQUEST_CROSSES_REPLY,
    THREE_REPLIES,
    require_no_loops,
)
from tests.lectures.lecture12.runs import (
    ASYNC,
    BOTH_TYPES,
    LARGE_LIMITS,
    SHORT_LIMITS,
    SYNC,
    USUAL_LIMITS,
    apply_to_all_devices,
    build_broken_route_runs,
    build_crash_runs,
    build_echo_runs,
    build_reordering_runs,
    build_runs,
    build_runs_with_slow_links,
    build_slow_runs,
    build_sparse_runs,
    choose_inner_device,
    choose_outer_device,
    contain_floods,
)
from tests.lectures.lecture12.steps import (
    check_requests,
    excuse_exceptions,
    require_answer_on_behalf,
    require_arrival_of_requests,
    require_discovered_routes,
    require_neighbors_only,
    require_route_from_reply,
)

REQUEST_METHODS = ("send_route_request", "handle_route_request")


@every_case
def without_rounds(submission):
    """Rounds are an edge case, so a case has them only if it asks for them."""
    yield submission.with_defaults(types=ASYNC)


# -- task 2: the request


@case(
    "AodvNode",
    task="2",
    parts=REQUEST_METHODS,
    hint="rule 2: a device drops any request that it has seen; "
    "`first` and the broadcast id identify a request",
)
def test_a_flood_ends(submission):
    """The flood ends: requests are sent, and no device forwards one that it has seen before."""
    check_requests(submission, floods_end, devices=(5, 12))
    if not submission.is_original:
        runs = build_echo_runs(submission.with_seeds(1))
        with submission.only_a_rule():
            runs.satisfy_only(own_requests_are_dropped, "slow links let a request take a detour")


@case(
    "AodvNode",
    points=2,
    task="2",
    parts=REQUEST_METHODS,
    after=[test_a_flood_ends],
    hint="rule 3: a device that receives a request for the first time forwards it to its neighbors",
)
def test_a_request_reaches_its_last_device(submission):
    """A route request goes from neighbor to neighbor until it reaches its destination."""
    network = contain_floods(submission, SendsRequestsOnce)
    no_replies = apply_to_all_devices(SendsNoReplies)
    require_arrival_of_requests(submission, (5, 10, 20), network, fallback_network=no_replies)
    runs = submission.runs(devices=(12,), seeds=2, network=no_replies, limits=SHORT_LIMITS)
    runs.satisfy(requests_are_flooded)
    if submission.is_original:  # It chooses its own workload, which may need no flood in a run.
        build_sparse_runs(submission, network=no_replies).satisfy_once(a_request_is_forwarded)


# -- task 3: the reply and the data


@case(
    "AodvNode",
    task="3",
    after=[test_a_request_reaches_its_last_device],
    hint="rules 4 and 5: a reply sets up the forward path on its way back, and the data follows it",
)
def test_all_data_arrives(submission):
    """The data of every device arrives, whatever the network looks like."""
    network = contain_floods(submission, SendsRequestsOnce)
    runs = build_runs(submission, devices=(5, 10, 20), seeds=4, network=network)
    runs += build_runs(submission, devices=(10,), seeds=6, latency=(0, 0.5), network=network)
    runs.satisfy(choose_arrival_check(submission))
    require_discovered_routes(submission, network)


@case(
    "AodvNode",
    points=2,
    task="3",
    after=[test_all_data_arrives],  # Its report shows where data gets stuck.
    hint="rules 4 and 5: a reply sets up the forward path on its way back, and the data follows it",
)
def test_data_follows_discovered_routes(submission):
    """Most data arrives on routes learned from messages, even if its destination has no data."""
    if submission.is_original:  # It gets these points if it has passed the previous case.
        raise NotAsked("the original course does not say how many devices have data")
    network = contain_floods(submission, SendsRequestsOnce)
    runs = build_runs_with_slow_links(submission, network)
    # `most_data_arrives` relies on the template's data, which a correct program may have changed.
    if not runs.passes(routes_come_from_messages, DataArrives, each=True, until_failure=True):
        runs.satisfy(routes_come_from_messages, most_data_arrives, excuse_exceptions, each=True)
    require_route_from_reply(submission, network)


@case(
    "AodvNode",
    task="3",
    after=[test_a_request_reaches_its_last_device, test_all_data_arrives],
    hint="a message goes one hop at a time, and only to a device in self.neighbors",
)
def test_every_device_sends_to_its_neighbors_only(submission):
    """No message goes to a device that is out of range."""
    network = contain_floods(submission, SendsRequestsOnce)
    runs = build_runs(submission, devices=(5, 10), seeds=4, network=network)
    require_neighbors_only(runs)


@case(
    "AodvNode",
    task="3",
    needs=[test_a_flood_ends],
    after=[test_all_data_arrives],
    hint="the provided code ends the run when it has counted one delivery for each device",
)
def test_the_run_ends_by_itself(submission):
    """Every device stops once all data has arrived, even in rounds, and with 2 or 50 devices."""
    checks = [choose_arrival_check(submission), the_run_ends]
    build_runs(submission, types=BOTH_TYPES, devices=(2, 5, 10), seeds=3).satisfy(*checks)
    build_runs(submission, types=SYNC, devices=(20,), seeds=4).satisfy(*checks)
    require_discovered_routes(submission)
    build_runs(submission, devices=(50,), seeds=1, limits=LARGE_LIMITS).satisfy(*checks)


# -- task 4 (bonus): no routing loops


@case(
    "AodvNode",
    bonus=True,
    points=2,
    task="4",
    needs=[test_a_flood_ends],
    after=[test_all_data_arrives],
    hint="rule 6: a route is replaced only by a newer one, "
    "or by a shorter one with the same sequence number",
)
def test_no_route_leads_in_a_circle(submission):
    """Data arrives on learned routes, without a loop even when replies overtake each other."""
    require_discovered_routes(submission)
    require_no_loops(submission, CROSSING_REPLIES)
    require_no_loops(submission, THREE_REPLIES)
    require_no_loops(submission, REQUEST_CROSSES_REPLY)
    build_reordering_runs(submission, runs=20).satisfy("no_loops")


# -- task 5 (bonus): others may answer


@case(
    "ImprovedAodvNode",
    bonus=True,
    task="5",
)
def test_others_may_answer(submission):
    """ImprovedAodvNode: a device that knows a route answers, and all data still arrives."""
    checks = ["neighbors_only", choose_arrival_check(submission), the_run_ends]
    submission.runs(devices=(5, 12), seeds=2, limits=USUAL_LIMITS).satisfy(*checks)
    submission.stress(runs=10).satisfy(*checks)
    require_discovered_routes(submission)
    require_answer_on_behalf(submission)


@case(
    "ImprovedAodvNode",
    bonus=True,
    task="5",
    needs=[test_others_may_answer],  # Without such answers, there is nothing to check.
    hint="a request may reach a device whose own route leads through the device that asks",
)
def test_answers_of_others_lead_in_no_circle(submission):
    """ImprovedAodvNode: no route has a loop, and data also arrives in rounds or with 2 devices."""
    require_no_loops(submission, LATE_REQUEST)
    require_no_loops(submission, CROSSING_REPLIES)
    build_slow_runs(submission, devices=(12,), seeds=12).satisfy("no_loops")
    runs = submission.runs(devices=(2,), seeds=2, limits=USUAL_LIMITS)
    runs += submission.runs(types=SYNC, devices=(2, 5, 12), seeds=2, limits=USUAL_LIMITS)
    runs.satisfy("neighbors_only", choose_arrival_check(submission), the_run_ends)


# -- task 6 (bonus): a device goes offline


@case(
    "RepairingAodvNode",
    bonus=True,
    points=1.25,
    task="6",
    hint="if a crash breaks a route, the data must arrive on another one within 40 virtual seconds",
)
def test_data_takes_another_way(submission):
    """RepairingAodvNode: if a device goes offline, data that has another route arrives."""
    checks = [DataArrives, "neighbors_only"]
    build_broken_route_runs(submission, DATA).satisfy(*checks)
    build_broken_route_runs(submission, REPLY).satisfy(*checks)
    runs = build_crash_runs(submission, devices=(10,), seeds=12, choose_victim=choose_inner_device)
    runs.satisfy(*checks)


@case(
    "RepairingAodvNode",
    bonus=True,
    points=0.75,
    task="6",
    needs=[test_data_takes_another_way],
)
def test_repeated_data_is_saved_once(submission):
    """RepairingAodvNode: data is saved once, on long routes and slow links, whoever crashes."""
    checks = [DataArrives, "neighbors_only", SavedOnce]
    build_crash_runs(submission, devices=(12,), seeds=10, link_probability=0.2).satisfy(*checks)
    runs = build_crash_runs(submission, devices=(10,), seeds=2, choose_victim=choose_outer_device)
    runs.satisfy(*checks)
    submission.stress(runs=8).satisfy(*checks)
    # With slow links, the second attempt fails, too. `patient` excuses missing data if the run ends
    # while messages are still pending.
    slow_runs = build_crash_runs(submission, devices=(12,), seeds=10, max_latency=1)
    slow_runs.satisfy(DataArrives(patient=True), SavedOnce)


# -- filters for the messages of devices
#
# Recordings refer to these classes by module and name, so they have to stay in this file.


class SendsRequestsOnce(Liar):
    """A device that sends each request to each neighbor only once. Further copies are dropped."""

    sent_requests = frozenset()

    def sends(self, message):
        """Return the message in a list, unless it repeats a request to the same neighbor."""
        if not peek.is_a(message, REQUEST):
            return [message]
        first = attribute(message, "first")
        last = attribute(message, "last")
        if first is None or last is None:  # The program has its own names for these fields.
            request_id = frozen(vars(message))
        else:
            request_id = frozen((message.destination, first, last))
        if request_id in self.sent_requests:
            return []
        self.sent_requests |= {request_id}
        return [message]


class SendsNoReplies(SendsRequestsOnce):
    """A device whose replies are dropped, too."""

    def sends(self, message):
        """Return the message in a list, unless it is a reply or repeats a request."""
        if peek.is_a(message, REPLY):
            return []
        return super().sends(message)
