"""`Submission.at_each_message`: which runs it makes, and what it reports."""

import pytest

from emulators.api.lectures import ticks
from emulators.api.suites import Adversary
from emulators.teaching.grading.outcome import Outcome
from tests.exercise_runs import EXERCISES
from tests.framework.teaching.grading.test_stress_cases import verdict

ONE_PING = {"types": ("async",), "devices": (2,), "mix": ()}


def count_runs(faults, **options):
    """Return how many runs have no late message, one, two and so on."""
    delays = []

    def collect(run):
        receipts = run.trace.of("receive")
        delays.append(sum(event.time - event.envelope.sent > ticks(0.5) for event in receipts))

    def judge(submission):
        submission.at_each_message(faults, **ONE_PING, **options).satisfy(collect)

    assert verdict(0, "PingPong", judge, folder=EXERCISES, seeds=5).outcome is Outcome.PASSED
    return [delays.count(number) for number in range(max(delays) + 1)]


def delay(adversary, send):
    adversary.hold(send, 1)


def lose_and_fail(adversary, send):
    adversary.lose(send)
    adversary.crash(99)


def test_each_fault_strikes_each_message():
    assert count_runs([delay, delay]) == [1, 4]  # There is a ping and a pong.


def test_second_faults_strike_later_messages():
    assert count_runs([delay], then=[delay]) == [1, 2, 1]


def test_targets_select_the_messages():
    def pongs(trace):
        return [send for send in trace.of("send") if not send.message.is_ping]

    assert count_runs([delay], targets=pongs) == [1, 1]


def test_story_is_told_with_each_fault():
    assert count_runs([delay], story=lambda story: story.wait(3)) == [1, 2]


@pytest.mark.parametrize(
    ("options", "outcome"),
    [
        ({"faults": [Adversary.lose]}, Outcome.FAILED),
        ({"faults": [lose_and_fail]}, Outcome.SUITE_ERROR),
        ({"faults": []}, Outcome.SUITE_ERROR),
        ({"faults": [delay], "targets": lambda trace: []}, Outcome.COULD_NOT_RUN),
    ],
    ids=["harmful fault", "exception in a fault", "no fault", "no target"],
)
def test_outcome(options, outcome):
    def judge(submission):
        submission.at_each_message(**options, **ONE_PING).satisfy()

    assert verdict(0, "PingPong", judge, folder=EXERCISES).outcome is outcome


def test_dropped_result_is_a_suite_error():
    def judge(submission):
        submission.at_each_message([delay], **ONE_PING)

    assert "never made" in verdict(0, "PingPong", judge, folder=EXERCISES).happened
