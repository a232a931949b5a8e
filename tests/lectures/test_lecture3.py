"""Lecture 3: logical clocks against the real causality, physical ones against the true time.

Of the cases for a class, only the last has runs with two devices, such as a server and one client.
The checks and the runs that these cases use are in the package `lecture03` beside this file.
"""

from emulators.api.suites import case
from tests.lectures.lecture03.checks import (
    ClockConditionOfSends,
    ComparisonOfTwoEvents,
    StrongClockConditionOfSends,
    no_slow_sample_is_trusted,
)
from tests.lectures.lecture03.runs import (
    build_async_runs,
    build_backlog_run,
    excusing_wrong_vectors,
    only_a_rule_if,
    require_accuracy_for_a_minute,
    require_exact_vectors,
    require_first_correction,
    require_stamps,
    require_time_from_messages,
)
from tests.lectures.lecture03.scenarios import (
    ANY_ORDER,
    build_constant_delay_scenario,
    delay_some_answers,
    slow_down_few_answers,
    slow_down_some_messages,
)

# -- task 4: Lamport clocks


@case("LamportClocks", points=2, task="4")
def test_a_cause_has_the_smaller_stamp(submission):
    """LamportClocks: a cause has the smaller stamp, in any order of messages."""
    with only_a_rule_if(submission, ClockConditionOfSends):
        require_stamps(submission, "clock_condition")
        submission.stress(runs=12).satisfy()


# -- task 5: vector clocks


@case("VectorClocks", points=2, task="5", parts=("stamp_send", "stamp_receive"))
def test_vectors_tell_causes_from_concurrent_events(submission):
    """VectorClocks: an event has the smaller vector if and only if it is a cause."""
    with only_a_rule_if(submission, StrongClockConditionOfSends, small_sizes=(3,)):
        require_exact_vectors(submission)


# -- task 6: compare two vectors


@case("VectorClocks", task="6", after=[test_vectors_tell_causes_from_concurrent_events])
def test_two_stamps_are_compared(submission):
    """VectorClocks: happened_before returns True just for causes, even with two devices."""
    with excusing_wrong_vectors(submission), only_a_rule_if(submission, ComparisonOfTwoEvents):
        runs = build_async_runs(submission, devices=(2, 3, 5), seeds=1, network=ANY_ORDER)
        runs.satisfy("comparison")
        build_backlog_run(submission).satisfy("comparison")
        submission.stress(runs=10).satisfy()


# -- task 7: Cristian's method


@case("Cristian", points=2, task="7")
def test_cristian_sets_the_clock(submission):
    """Cristian: the corrected clock is off by at most half the round trip."""
    require_first_correction(submission)


@case("Cristian", task="7", after=[test_cristian_sets_the_clock])
def test_cristian_keeps_up_with_drift(submission):
    """Cristian: the clock stays accurate despite drift and slow messages, even with one client."""
    require_accuracy_for_a_minute(submission)
    submission.stress(runs=12).satisfy()


# -- task 8: NTP


@case("Ntp", points=2, task="8")
def test_the_time_of_the_server_does_not_count(submission):
    """Ntp: neither a busy server nor a single slow answer makes the clock wrong."""
    network = build_constant_delay_scenario(0.08)
    runs = build_async_runs(submission, seconds=15, devices=(4,), seeds=1, network=network)
    runs.satisfy("bounded_error")
    require_first_correction(submission)
    runs = build_async_runs(
        submission, seconds=5.5, devices=(5,), seeds=6, network=slow_down_few_answers
    )
    runs.satisfy("bounded_error", no_slow_sample_is_trusted)


@case("Ntp", task="8", after=[test_the_time_of_the_server_does_not_count])
def test_the_best_sample_is_used(submission):
    """Ntp: the sample with the shortest round trip is used, even if many messages are slow."""
    runs = build_async_runs(
        submission, seconds=6, devices=(5,), seeds=12, network=slow_down_some_messages
    )
    runs.satisfy("bounded_error", no_slow_sample_is_trusted)
    require_time_from_messages(submission)


@case("Ntp", task="8", after=[test_the_time_of_the_server_does_not_count])
def test_ntp_keeps_up_with_drift(submission):
    """Ntp: the clock stays accurate for a minute despite drift."""
    require_accuracy_for_a_minute(submission)


@case("Ntp", task="8", after=[test_the_best_sample_is_used, test_ntp_keeps_up_with_drift])
def test_late_and_lost_answers_do_no_harm(submission):
    """Ntp: an answer that is late or lost does no harm, even with a single client."""
    late_runs = build_async_runs(
        submission, seconds=20, devices=(2, 3), seeds=4, network=delay_some_answers
    )
    late_runs.satisfy("bounded_error", rules=["new_numbers"])
    lossy_runs = build_async_runs(submission, devices=(3,), seeds=2, network={"loss": 0.1})
    lossy_runs.satisfy("bounded_error", rules=["new_numbers"])
    submission.stress(runs=12).satisfy(rules=["new_numbers"])
    require_time_from_messages(submission)
