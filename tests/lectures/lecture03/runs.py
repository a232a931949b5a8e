"""Builds the runs for the suite of lecture 3, and has the steps that several cases share."""

from contextlib import contextmanager
from functools import partial
from statistics import mean

from emulators.api.lectures import Limits, about
from emulators.api.suites import Failed
from tests.lectures.lecture03.checks import (
    close_to_the_true_time,
    compares_right_stamps,
    every_event_is_stamped,
    few_requests,
    lasts_the_minute,
    list_clock_errors,
    make_determinism_check,
    the_server_is_busy,
)
from tests.lectures.lecture03.scenarios import (
    ANY_ORDER,
    FAST,
    SLOW,
    build_constant_delay_scenario,
    build_unequal_delay_scenario,
    maximize_drift,
)

MAX_MESSAGES = 3_000
BRIEF_SECONDS = 8
"""This is long enough for a client to set its clock, and for a few readings."""
STEADY_DELAYS = (0.01, 0.13)
"""No constant correction suits both delays. With either, a busy server still answers in time."""


def build_async_runs(submission, seconds=None, **options):
    """Return asynchronous runs with a limit on messages, and on time if `seconds` is given."""
    limits = Limits(time=seconds, messages=MAX_MESSAGES)
    return submission.runs(types=("async",), limits=limits, **options)


# -- logical clocks


def build_backlog_run(submission):
    """Return `Runs` with one run that has so many messages that the stamps reach two digits."""
    return build_async_runs(
        submission, devices=(3,), seeds=1, network=ANY_ORDER, mix=("long_backlog",)
    )


def require_stamps(submission, condition, small_sizes=(2, 3)):
    """Require that the stamps satisfy the property `condition`, with and without rounds.

    The ordinary asynchronous runs also check that a stamp depends only on its device's history.
    """
    submission.runs(devices=(*small_sizes, 5), seeds=1, types=("sync",)).satisfy(condition)
    build_backlog_run(submission).satisfy(condition)
    checks = [condition, every_event_is_stamped, make_determinism_check()]
    sizes = (*small_sizes, 4)
    build_async_runs(submission, devices=sizes, seeds=1).satisfy(*checks)
    build_async_runs(submission, devices=sizes, seeds=4, network=ANY_ORDER).satisfy(*checks)


def require_exact_vectors(submission):
    """Check that vector stamps tell causes from concurrent events, among three or more devices."""
    require_stamps(submission, "strong_clock_condition", small_sizes=(3,))


@contextmanager
def only_a_rule_if(submission, weaker_condition, small_sizes=(2, 3)):
    """Count a failure in the block as a broken rule if the property `weaker_condition` holds."""
    try:
        yield
    except Failed:
        test = partial(require_stamps, condition=weaker_condition, small_sizes=small_sizes)
        if not submission.aside().passes(test, until_failure=True):
            raise
        with submission.only_a_rule():
            raise


@contextmanager
def excusing_wrong_vectors(submission):
    """Excuse a failed test of `happened_before` in the block if the student's vectors are wrong.

    No comparison can be right with wrong stamps, and those have cost their points already. The
    method is then tested on correct stamps from the suite instead.
    """
    try:
        yield
    except Failed:
        if submission.aside().passes(require_exact_vectors):
            # If the stamps are wrong only with two devices, that is the better report.
            pair_runs = build_async_runs(submission, devices=(2,), seeds=1, network=ANY_ORDER)
            pair_runs.satisfy("strong_clock_condition")
            raise
        build_async_runs(submission, devices=(2, 3, 5), seeds=1).satisfy(compares_right_stamps)


# -- physical clocks


def require_first_correction(submission):
    """Check the first seconds, in the default network and with very different round trips."""
    default_runs = build_async_runs(submission, BRIEF_SECONDS, devices=(4,), seeds=2)
    default_runs.satisfy("bounded_error", close_to_the_true_time, each=True)
    for delay in STEADY_DELAYS:
        build_brief_run(submission, build_constant_delay_scenario(delay)).satisfy("bounded_error")
    require_time_from_messages(submission, "bounded_error")


def require_accuracy_for_a_minute(submission):
    """Check whole runs, first with the largest drift and then in the default network."""
    drift_runs = build_async_runs(submission, devices=(3,), seeds=1, network=maximize_drift)
    drift_runs.satisfy("bounded_error", lasts_the_minute, rules=[few_requests])
    build_async_runs(submission, devices=(3,), seeds=2).satisfy(
        "bounded_error", close_to_the_true_time, lasts_the_minute, rules=[few_requests], each=True
    )
    require_time_from_messages(submission)


def require_time_from_messages(submission, *checks):
    """Fail a client that learns the time from anything but the answers of the provided server.

    An honest client cannot tell a slow request from a slow answer, so it must have a different
    error in these two situations. Both runs must also satisfy `checks`.
    """
    slow_answer_runs = build_brief_run(submission, build_unequal_delay_scenario(FAST, SLOW))
    slow_answer_run = check_first_run(submission, slow_answer_runs, checks)
    slow_answer_error = measure_mean_error(slow_answer_run)
    slow_request_runs = build_brief_run(submission, build_unequal_delay_scenario(SLOW, FAST))
    slow_request_run = check_first_run(submission, slow_request_runs, checks)
    slow_request_error = measure_mean_error(slow_request_run)

    expected_difference = SLOW - FAST
    if slow_request_error - slow_answer_error < expected_difference / 2:
        violation = slow_request_run.wrong(
            f"device 1 is {slow_request_error:+.3f} s off when requests are slow, and "
            f"{slow_answer_error:+.3f} s when answers are: it knows more than its messages can "
            "tell it",
            hint="use only the device's clock and the answers, not the start of the run or "
            "anything that devices share",
            about=about.value(1, "correction"),
        )
        raise slow_request_runs.blame(slow_request_run, violation=violation)


def build_brief_run(submission, network):
    """Return `Runs` with a single short run of the server and two clients."""
    return build_async_runs(submission, BRIEF_SECONDS, devices=(3,), seeds=1, network=network)


def check_first_run(submission, runs, checks):
    """Apply any `checks` to `runs`, and return the first run.

    This also fails an `Ntp` whose server answers at once, which would make its task too easy.
    """
    if checks:
        runs.satisfy(*checks)
    run = runs.first_run()
    if submission.algorithm == "Ntp":
        violation = the_server_is_busy(run)
        if violation:
            raise runs.blame(run, violation=violation)
    return run


def measure_mean_error(run):
    """Return how many seconds the corrected clock of device 1 is ahead, on average."""
    return mean(error for reading, error in list_clock_errors(run) if reading.device == 1)
