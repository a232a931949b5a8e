"""A report leads with the most useful failure, says how close the program is, and hints at it."""

import pytest

from emulators.grading import case
from emulators.grading.closeness import TriedRun, describe_closeness
from emulators.grading.outcome import FailureKind
from emulators.grading.reports.causes import causes
from emulators.grading.suites import cases_of
from tests.framework.grading.submitting import handed_in, verdicts

PROGRAM = """
class PingPong(Device):
    heard = False

    def run(self):
        self.medium.send(MessageStub(self.index, {to}))
        self.heard = self.medium.{receive} is not None
        {then}
"""


def program(to="1 - min(self.index, 1)", receive="wait_for_message(timeout=1)", then="pass"):
    return PROGRAM.format(to=to, receive=receive, then=then)


def device_0_hears(run):
    """Device 0 hears something."""
    return None if run.devices[0].heard else "device 0 hears nothing"


def checking(*checks, name="first", after=(), **options):
    def judge(submission):
        """A sentence."""
        defaults = {"devices": (2,), "seeds": 2, "types": ("async",), "max_time": 3}
        submission.runs(**(defaults | options)).satisfy(*checks)

    judge.__name__ = f"test_{name}"
    return case("PingPong", after=after, hint="the hint of the case")(judge)


def graded(folder, source, *functions):
    cases = [each for function in functions for each in cases_of(function)]
    return verdicts(handed_in(folder, source=source), cases)


def test_a_wrong_address_comes_before_its_consequence(tmp_path):
    (verdict,) = graded(tmp_path, program(to="2"), checking(device_0_hears))
    assert "to device 2, which does not exist: with 2 devices there are only 0" in verdict.happened
    assert verdict.failure_kind is FailureKind.ERROR


def test_a_wrong_address_alone_costs_no_points(tmp_path):
    source = program(then="self.medium.send(MessageStub(self.index, 9))")
    (verdict,) = graded(tmp_path, source, checking(device_0_hears))
    assert verdict.points == 1


def test_a_later_case_with_an_exception_is_explained_before_a_run_without_end(tmp_path):
    then = "while 1 / (3 - self.number_of_devices): self.medium.wait_for_next_round()"
    first = checking("termination")
    second = checking(device_0_hears, name="second", after=[first], devices=(3,))
    leading, endless = causes(graded(tmp_path, program(then=then), first, second))
    assert "ZeroDivisionError" in leading.verdict.happened
    assert leading.verdict.why.lines
    assert endless.verdict.failure_kind is FailureKind.NO_END


def test_a_device_that_never_waits_is_told_that_receive_does_not(tmp_path):
    (verdict,) = graded(tmp_path, program(receive="receive()"), checking(device_0_hears))
    assert "wait_for_message() waits" in verdict.hint


def test_a_device_that_has_read_everything_gets_no_hint_on_reading(tmp_path):
    (verdict,) = graded(tmp_path, program(then="self.heard = False"), checking(device_0_hears))
    assert (verdict.happened, verdict.hint) == ("device 0 hears nothing", "")


def test_the_hint_of_a_case_is_shown_if_only_its_network_makes_the_program_fail(tmp_path):
    (verdict,) = graded(tmp_path, program(), checking(device_0_hears, network={"loss": 1}))
    assert verdict.evidence.run.endswith("fails on this case's network, passes on the usual one")
    assert verdict.hint == "the hint of the case"


def run_with(devices, has_failed, network="async", mix=()):
    return TriedRun(devices, network, mix, False, has_failed)


@pytest.mark.parametrize(
    ("runs", "text"),
    [
        (
            [run_with(size, size < 4) for size in range(2, 9)],
            "fails with 2 and 3 devices, passes with 4 to 8",
        ),
        (
            [run_with(2, False), run_with(3, True), run_with(3, False)],
            "fails in 1 of 2 runs with 3 devices, passes with 2",
        ),
        ([run_with(2, True), run_with(2, False, "sync")], "fails in async, passes in sync"),
        (
            [*[run_with(2, True, mix=("equal_values",))] * 2, run_with(2, False)],
            "fails with equal values, passes otherwise",
        ),
        (
            [run_with(2, True, mix=("equal_values",)), run_with(2, False)],
            "fails in 1 of 2 runs with 2 devices",
        ),
    ],
)
def test_closeness_names_what_separates_the_failing_runs_from_the_others(runs, text):
    assert describe_closeness(runs) == text
