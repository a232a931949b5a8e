"""The steps of the cases of lecture 12 that take more than applying checks to some runs."""

from dataclasses import replace
from functools import wraps

from emulators.api.lectures import about
from emulators.api.suites import CouldNotRun, Failed
from lectures.lecture12_aodv.discovery import routes_come_from_messages
from lectures.lecture12_aodv.hops import DATA, REPLY, list_hops, list_original_requests
from tests.lectures.lecture12.checks import (
    a_request_is_answered,
    choose_arrival_check,
    data_is_relayed,
    has_answer_on_behalf,
    list_answerable_requests,
    no_request_is_lost,
    requests_arrive,
    somebody_asks,
)
from tests.lectures.lecture12.lone_discovery import only_data_gets_through, only_one_destination
from tests.lectures.lecture12.runs import (
    ASYNC,
    SPARSE_NETWORK,
    USUAL_LIMITS,
    build_runs,
    build_runs_with_slow_links,
    build_sparse_runs,
    is_endless,
)

# -- task 2: the request


def check_requests(submission, check, devices, network=None):
    """Require that all runs pass a check of route requests, and that some run has a request.

    A single run may rightly have none, because all data in it may be for its own sender.
    """
    requests = []

    # `wraps` is needed because reports show the name and the docstring of a check.
    @wraps(check)
    def collect_and_check(run):
        requests.extend(list_original_requests(run))
        return check(run)

    build_runs(submission, devices, seeds=3, network=network).satisfy(collect_and_check)
    if not requests:
        build_runs(submission, devices=(10,), seeds=1, smaller=()).satisfy(somebody_asks)


def require_arrival_of_requests(submission, devices, network, fallback_network):
    """Require that route requests reach their destinations in a `network`.

    Mistakes with replies belong to the next task. So a failure is excused if no request is lost in
    the `fallback_network`, which drops all replies.
    """

    def check_without_replies(candidate):
        check_requests(candidate, no_request_is_lost, devices, fallback_network)

    # Wrong replies can cause requests without end, and the runs without replies are then shorter.
    is_costly = is_endless(submission.aside(), network)
    if is_costly and submission.passes(check_without_replies):
        return
    try:
        check_requests(submission, requests_arrive, devices, network)
    except Failed:
        if is_costly or not submission.passes(check_without_replies):
            raise


# -- task 3: the reply and the data


def require_discovered_routes(submission, network=None):
    """Require that data arrives, on routes that come from messages and not from the template's map.

    `network` is a function that returns a scenario to add to the runs, or None.
    """
    runs = build_runs_with_slow_links(submission, network)
    checks = [choose_arrival_check(submission), routes_come_from_messages]
    runs.satisfy(*checks, each=not submission.is_original)
    require_route_from_reply(submission, network)


def require_route_from_reply(submission, network):
    """Require that data reaches a distant device that has no data of its own."""
    if submission.is_original:
        require_request_and_reply(submission, network)
        return
    submission = submission.with_defaults(
        types=ASYNC, devices=(8,), network=network, settings=SPARSE_NETWORK, limits=USUAL_LIMITS
    )
    submission.runs(story=only_one_destination, seeds=1).satisfy()


def require_request_and_reply(submission, network):
    """Fail a file from the original course whose data needs no discovery.

    That course leaves the workload open, and lets a device go offline. So no particular data has to
    travel far, but in some run some data must, and none may if no discovery gets through.
    """
    runs = build_sparse_runs(submission, network=network)
    runs.satisfy_once(data_is_relayed)
    runs.satisfy_once(a_request_is_answered)
    silent_runs = build_sparse_runs(submission, story=only_data_gets_through)
    for config in silent_runs.configs[::2]:
        single_run = replace(silent_runs, configs=[config])
        single_run.satisfy_only(routes_come_from_messages, "all requests and replies are lost")


def excuse_exceptions(run):
    """Leave the exceptions of a run to the case about the data, which has the same runs."""
    # A `NotImplementedError` stays, so that an unfinished program is still recognized.
    if not run.hangs:
        run.failures = [
            failure for failure in run.failures if failure.error_name == "NotImplementedError"
        ]


def require_neighbors_only(runs):
    """Require that messages go only to neighbors.

    Raises `CouldNotRun` if no device sends a reply or data to another, since the runs then prove
    nothing.
    """
    routed_hops = []

    # This is passed as a check so that it sees every run. It only collects hops, and never fails.
    def note_replies_and_data(run):
        hops = list_hops(run, "send", REPLY) + list_hops(run, "send", DATA)
        routed_hops.extend(hop for hop in hops if hop.receiver != hop.device)

    runs.satisfy("neighbors_only", excuse_exceptions, note_replies_and_data)
    if not routed_hops:
        raise CouldNotRun("no device sends a reply or data to another one")


# -- task 5: others may answer


def require_answer_on_behalf(submission):
    """Require that in some run, a device answers a request on behalf of its destination."""
    seeds = 8
    runs = submission.runs(
        types=ASYNC, devices=(20,), seeds=seeds, latency=(0, 0.5), limits=USUAL_LIMITS
    )
    finished_runs = []
    for run in runs:
        if has_answer_on_behalf(run):
            return
        finished_runs.append(run)

    reason = f"in {seeds} runs, no device has answered a request on behalf of its destination"
    run, subjects = find_missed_answer(finished_runs)
    raise runs.blame(run, "one of them", run.wrong(reason, about=subjects))


def find_missed_answer(runs):
    """Return a run in which a device could have answered a request, and subjects that show it.

    If there is no such run, the result is the first run and no subjects.
    """
    for run in runs:
        if requests := list_answerable_requests(run):
            return run, [about.ignored(requests[0].event)]
    return runs[0], []
