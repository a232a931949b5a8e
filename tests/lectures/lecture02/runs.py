"""Chooses the runs for the suite of lecture 2, and has the steps that several cases share."""

from contextlib import contextmanager
from dataclasses import replace

from emulators.api.lectures import ROUND, Limits, about
from emulators.api.suites import CouldNotRun, Failed, NotYetImplemented, graded_run
from lectures.lecture02_routing import original
from lectures.lecture02_routing.network import build_ring
from lectures.lecture02_routing.properties import ShortestRoutes
from tests.lectures.lecture02.checks import (
    make_link_usage_checks,
    routes_come_from_offers,
    tables_go_around_the_ring,
    the_tables_come_to_rest,
)
from tests.lectures.lecture02.delivery import (
    NO_ROUTABLE_MESSAGE,
    build_no_forwarding_violation,
    collect_arrivals,
    get_ends,
    list_departures,
)
from tests.lectures.lecture02.rings import close_the_ring, is_far, split_ring
from tests.lectures.lecture02.tables import list_route_losses, make_table_recorder

SHORT = Limits(rounds=100, time=10, messages=4_000)
LONG = Limits(rounds=1000, time=100, messages=50_000)
LONG_WITH_FEW_MESSAGES = LONG._replace(messages=5_000)
"""As much time as `LONG`, but a flood is stopped much sooner."""
MAX_FLOOD_MESSAGES = 4_000

SMALLEST_PROPER_RING = 4
"""On a smaller ring, all devices are neighbors."""
SAME_IN_ALL_RUNS = "the other runs are alike"


# -- runs


def build_runs(submission, devices, seeds, limits, repair=None, **options):
    """Return runs of a submission, but fewer and shorter ones if it floods even a small ring.

    Floods are slow to simulate, and a few of them show as much as many. `repair` is a function that
    changes the devices before each run. `options` are those of `Submission.runs`.
    """
    if submission.is_original:
        devices = original.choose_ring_sizes(submission, devices)
    else:  # A report may show one of these runs instead of a long one.
        options["smaller"] = [{"devices": (3, 4, 5), "seeds": 6}]
    pilot_runs = submission.runs(
        types=("sync",), devices=(SMALLEST_PROPER_RING,), seeds=1, limits=SHORT
    )
    if replace(pilot_runs, repair=repair).floods(the_tables_come_to_rest):
        seeds = 2
        quarter_of_messages = limits.messages // 4
        limits = limits._replace(messages=min(quarter_of_messages, MAX_FLOOD_MESSAGES))
    runs = submission.runs(devices=devices, seeds=seeds, limits=limits, **options)
    return replace(runs, repair=repair)


def build_ring_runs(submission, **options):
    """Return short runs on the ring, with repaired neighbors if the program's own are wrong.

    A trial run shows whether they are wrong. That mistake should cost only the point of task 1.
    """
    runs = build_runs(submission, limits=SHORT, **options)
    first_config = runs.configs[0]
    size = max(SMALLEST_PROPER_RING, first_config.devices)
    trial_run = graded_run(replace(first_config, devices=size))
    violation = tables_go_around_the_ring(trial_run)
    if violation:
        return build_runs(submission, limits=SHORT, repair=close_the_ring, **options)
    return runs


def require_on_smallest_ring(submission, *checks):
    """Apply the `checks` on a ring of three, an edge case that only one case of a task runs."""
    runs = build_ring_runs(submission, devices=(3,), seeds=1)
    if runs.configs[0].devices == 3:  # A file from the original course may need a larger ring.
        runs.satisfy(*checks)


# -- task 2: the merge


@contextmanager
def treating_late_offers_as_a_rule(submission):
    """Count wrong routes only as a broken rule if they are right when the best offer comes first.

    Such a merge works, except for a part of rule 4. Equal delays ensure that order. They are long,
    because a device may read only one message per round.
    """
    try:
        yield
    except Failed as failure:
        if failure.check != ShortestRoutes.name:
            raise
        runs = build_ring_runs(
            submission.aside(),
            types=("async",),
            devices=(4, 7, 11),
            seeds=2,
            mix=(),
            latency=(1, 1),
        )
        if not runs.passes(ShortestRoutes(build_ring), until_failure=True):
            raise
        reason = "the routes are right when the best offer comes first"
        with submission.only_a_rule(because=reason):  # This records the failure, and goes on.
            raise


def satisfy_despite_early_routing(usual_runs, delayed_runs, checks, rules):
    """Check both series of runs, but excuse those that fail because a message is routed too early.

    A device that forwards a message before it has a route raises `KeyError`. That costs the points
    of task 5, so it should not cost those of the merge as well.
    """
    try:
        usual_runs.satisfy(*checks, rules=rules)
        delayed_runs.satisfy(*checks, rules=rules)
    except Failed as failure:
        if failure.error_name != "KeyError":
            raise
        # Check again, without the runs that fail for that reason.
        all_runs = usual_runs + delayed_runs
        configs = [
            config for config in all_runs.configs if not routes_too_early(config, all_runs.repair)
        ]
        if all(config.devices <= SMALLEST_PROPER_RING for config in configs):
            raise  # Such small rings have too little to merge.
        replace(all_runs, configs=configs).satisfy(*checks, rules=rules)


def routes_too_early(config, repair):
    """Perform a run, and return whether its first failure is a `KeyError` outside of the merge."""
    failures = graded_run(config, repair=repair).failures
    if not failures:
        return False
    failure = failures[0]
    is_outside_merge = failure.place is not None and failure.place.function != "merge_tables"
    return failure.error_name == "KeyError" and is_outside_merge


def require_routes_from_messages(submission, limits, repair=None):
    """Fail a program that computes its routes from the indices, instead of learning them.

    On a whole ring, the two cannot be told apart, so the program runs on a split ring. It need not
    survive that, and only its tables are checked.
    """
    sizes = (7,)
    if submission.is_original:
        sizes = original.choose_ring_sizes(submission, sizes)
    runs = submission.runs(
        types=("sync",), devices=sizes, seeds=1, network=split_ring, mix=(), limits=limits
    )
    runs = replace(runs, repair=repair)
    run = runs.observe()
    if violation := routes_come_from_offers(run):
        raise runs.blame(run, "the ring is split from the start", violation)


# -- tasks 5 and 6: messages over several links


def require_far_delivery(submission, runs):
    """Fail a program unless, in one of the `runs`, a message arrives over several links.

    For a file from the original course, a message to any other device is enough. The exception says
    how far the program has got: its messages were still in transit, did not go far enough, or were
    never sent.
    """
    has_sent_any = False
    has_sent_far = False
    for run in runs:
        routes = {get_ends(message) for _, message in list_departures(run)}
        if routes:
            has_sent_any = True
        if submission.is_original:
            routes = {ends for ends in routes if ends.first != ends.last}
        else:
            routes = {ends for ends in routes if is_far(run, ends.first, ends.last)}
        if not routes.isdisjoint(collect_arrivals(run)):
            return
        if routes:
            has_sent_far = True

    if has_sent_far:
        raise CouldNotRun("every run ended while its RoutableMessage was still in transit")
    if has_sent_any:
        raise runs.blame(run, SAME_IN_ALL_RUNS, build_no_forwarding_violation(run))
    reason = "no RoutableMessage is sent by any device"
    if submission.is_original or submission.is_unfinished():
        raise NotYetImplemented(reason)
    raise runs.blame(run, SAME_IN_ALL_RUNS, run.wrong(reason, about=NO_ROUTABLE_MESSAGE))


def require_far_messages(submission):
    """Fail a program that sends its `RoutableMessage`s only to direct neighbors.

    Such messages need no forwarding, so they cannot show whether a device stops too early.
    """
    runs = submission.runs(devices=(10,), seeds=3, limits=LONG)
    for run in runs:  # The first run is enough, unless the destinations are random.
        for _, message in list_departures(run):
            ends = get_ends(message)
            if is_far(run, ends.first, ends.last):
                return
    raise runs.blame(run, SAME_IN_ALL_RUNS, build_no_forwarding_violation(run))


# -- task 8: a link fails


def require_routes_over_the_link(submission):
    """Fail a program whose routes never use the link that is going to fail.

    The failure would not affect such a program, so it would pass without handling it.
    """
    runs = submission.runs(
        types=("sync",), devices=(6,), seeds=1, mix=(), limits=SHORT, max_rounds=40
    )
    runs.satisfy(*make_link_usage_checks())


def require_failure_learned_from_messages(submission):
    """Fail a program whose devices know of the failure by the clock, instead of from messages.

    The middle device has no route over the link, but a correct program may have it start over, on
    news of the failure or at regular intervals. So it fails only if it does so once, and at the
    same time even when both ends of the link are cut off.
    """
    if submission.is_original:
        return
    size = 7
    middle = size // 2
    submission = submission.with_defaults(
        types=("sync",), devices=(size,), seeds=1, mix=(), limits=SHORT
    )

    def observe_losses(runs):
        history = []
        run = runs.observe(make_table_recorder(history))
        return run, list_route_losses(run, history, middle)

    usual_run, usual_losses = observe_losses(submission.runs())
    if usual_losses:  # A longer run shows whether it starts over at regular intervals.
        usual_run, usual_losses = observe_losses(submission.runs(limits=LONG))
    if len(usual_losses) != 1:
        return
    ends = [event.time for event in usual_run.trace.of("end") if event.device == middle]
    if ends and ends[0] <= 2 * usual_losses[0].time + 2 * ROUND:
        return  # It has ended before a second interval would have passed.

    groups = [[0, size - 1], list(range(1, size - 1))]
    runs = submission.runs(network={"partition": [{"groups": groups}]})
    run, losses = observe_losses(runs)
    if [event.time for event in losses] == [usual_losses[0].time]:
        violation = run.wrong(
            f"device {middle} gives up working routes, although no message can have told it "
            "about the failure",
            losses[0],
            hint="only the two ends of the link notice the failure; the others learn of it from "
            "messages",
            about=about.value(middle, "routing_table"),
        )
        raise runs.blame(run, "both ends of the link are cut off from the start", violation)
