"""The time that a suite uses is not charged to the program, and an endless suite is stopped."""

import csv
import inspect
import shutil
import time

import pytest

from emulators.api.suites import case
from emulators.engine.simulation import suite_time, watchdog
from emulators.engine.simulation.faults.adversary import Adversary
from emulators.execution.properties.property import Property
from emulators.support.base import clock
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.execution import resource_limits
from emulators.teaching.grading.outcome import Outcome
from tests.framework.command_line import command
from tests.framework.teaching.grading.small_submissions import handed_in, verdicts
from tests.framework.teaching.handout.courses import SUITE, append, own_course

PROGRAM = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class PingPong(Device):
    def run(self):
        for _ in range({messages}):
            {work}
            self.medium.send(MessageStub(self.index, 1 - self.index))
            self.medium.wait_for_message()

    def quick(self):
        return sum(range(1000))

    def endless(self):
        while True:
            pass
"""
ONE_RUN = {"types": ("async",), "devices": (2,), "seeds": 1}


@pytest.fixture(autouse=True)
def short_limits(monkeypatch):
    monkeypatch.setattr(watchdog, "_CHECK_INTERVAL", 0.025)
    monkeypatch.setattr(watchdog, "STALL_TIMEOUT", 0.3)
    monkeypatch.setattr(watchdog, "_MIN_CPU_SECONDS", 0.3)
    monkeypatch.setattr(resource_limits, "MAX_CPU_PER_RUN", 0.4)
    monkeypatch.setattr(resource_limits, "MIN_CPU_BUDGET", 0.6)
    monkeypatch.setattr(resource_limits, "CPU_BUDGET_PER_RUN", 0.6)


@pytest.fixture
def short_suite_limits(monkeypatch):
    """They are longer than the watchdog's patience, so that the program would be blamed first."""
    monkeypatch.setattr(suite_time, "MAX_STALL", 0.5)
    monkeypatch.setattr(suite_time, "MAX_OVERHEAD", 0.5)


def in_a_condition(submission, work):
    def story(stage):
        stage.throughout(lambda devices: work() or True, 20, "all is well")

    submission.runs(story=story, **ONE_RUN).satisfy("none")


def in_a_story(submission, work):
    def story(stage):
        work()
        stage.wait(20)

    submission.runs(story=story, **ONE_RUN).satisfy("none")


def in_an_adversary(submission, work):
    class Busy(Adversary):
        def on_send(self, event):
            work()

    submission.runs(adversary=Busy, **ONE_RUN).satisfy("none")


def in_a_property(submission, work):
    class Busy(Property):
        """All is well."""

        def on_send(self, event):
            work()

    submission.runs(**ONE_RUN).satisfy(Busy)


def in_a_check(submission, work):
    submission.runs(**ONE_RUN).satisfy(lambda run: work())


def in_the_case(submission, work):
    for run in submission.runs(**{**ONE_RUN, "seeds": 2}):
        work()
        assert not run.failures


PLACES = [in_a_condition, in_a_story, in_an_adversary, in_a_property, in_a_check, in_the_case]


def verdict_of(folder, place, suite_work, messages=5, work="pass", **options):
    @case("PingPong")
    def test_it(submission):
        """All is well."""
        place(submission, suite_work)

    source = PROGRAM.format(messages=messages, work=work)
    (verdict,) = verdicts(handed_in(folder, source=source, **options), get_cases(test_it))
    return verdict


def compute(seconds):
    end = time.process_time() + seconds
    while time.process_time() < end:
        pass


def loop_forever():
    while True:
        pass


@pytest.mark.slow
@pytest.mark.parametrize("place", PLACES)
def test_a_suite_may_take_longer_than_the_program_may(place, tmp_path):
    pauses = [0.7]

    def work():
        if pauses:
            compute(pauses.pop())

    assert verdict_of(tmp_path, place, work).outcome is Outcome.PASSED


@pytest.mark.slow
def test_many_short_calls_of_a_suite_are_not_charged_either(tmp_path):
    verdict = verdict_of(tmp_path, in_an_adversary, lambda: compute(0.004), messages=100)
    assert verdict.outcome is Outcome.PASSED


@pytest.mark.very_slow
def test_a_slow_program_is_stopped_beside_a_slow_suite(tmp_path):
    slow = {"messages": 10_000, "work": "sum(range(500_000))"}
    verdict = verdict_of(tmp_path, in_an_adversary, lambda: compute(0.002), **slow)
    assert verdict.outcome is Outcome.FAILED
    assert verdict.happened.startswith("a run takes more than")


@pytest.mark.slow
@pytest.mark.parametrize("place", PLACES)
@pytest.mark.usefixtures("short_suite_limits")
def test_an_endless_suite_is_a_suite_error_that_names_its_line(place, tmp_path):
    verdict = verdict_of(tmp_path, place, loop_forever)
    assert verdict.outcome is Outcome.SUITE_ERROR
    assert "test_suite_time.py" in verdict.happened
    assert "does not return within" in verdict.happened or "s for one run" in verdict.happened


@pytest.mark.slow
def test_a_condition_that_is_slow_at_every_step_has_a_limit_too(tmp_path, monkeypatch):
    monkeypatch.setattr(suite_time, "MAX_SECONDS", 0.5)
    verdict = verdict_of(tmp_path, in_a_condition, lambda: compute(0.01), messages=1000)
    assert verdict.outcome is Outcome.SUITE_ERROR


@pytest.mark.slow
@pytest.mark.usefixtures("short_suite_limits")
def test_an_endless_story_that_calls_the_program_is_a_suite_error(tmp_path):
    def story(stage):
        while True:
            stage.device(0).quick()

    def tell(submission, _):
        submission.runs(story=story, **ONE_RUN).satisfy("none")

    assert verdict_of(tmp_path, tell, None).outcome is Outcome.SUITE_ERROR


@pytest.mark.slow
@pytest.mark.parametrize("caller", ["story", "check"])
@pytest.mark.usefixtures("short_suite_limits")
def test_an_endless_method_that_the_suite_calls_is_the_programs_failure(caller, tmp_path):
    def call(submission, _):
        if caller == "story":
            submission.runs(story=lambda stage: stage.device(0).endless(), **ONE_RUN).satisfy(
                "none"
            )
        else:
            submission.runs(**ONE_RUN).satisfy(lambda run: run.devices[0].endless())

    verdict = verdict_of(tmp_path, call, None)
    assert verdict.outcome is Outcome.FAILED
    assert "in endless" in verdict.happened


@pytest.mark.slow
@pytest.mark.usefixtures("short_suite_limits")
def test_a_suite_that_is_slow_only_with_this_program_is_not_blamed(tmp_path):
    verdict = verdict_of(tmp_path, in_a_check, loop_forever, sound_cases=("it",))
    assert verdict.outcome is Outcome.COULD_NOT_RUN
    assert "than checking the reference solution" in verdict.happened


def test_a_suite_that_sleeps_forever_is_a_suite_error(tmp_path, monkeypatch):
    monkeypatch.setattr(suite_time, "MAX_STALL", 0.2)
    # The sampling itself is ten times as busy here.
    monkeypatch.setattr(suite_time, "_MAX_ASLEEP_CPU_SHARE", 0.5)

    def sleep_forever():
        while True:
            time.sleep(0.1)

    assert verdict_of(tmp_path, in_an_adversary, sleep_forever).outcome is Outcome.SUITE_ERROR


def test_a_suite_is_not_blamed_for_the_time_that_the_process_was_suspended(monkeypatch):
    timer = suite_time.SuiteTimer([__file__])
    monkeypatch.setattr(clock._last, "reading", clock._last.reading)  # restores it afterward
    monkeypatch.setattr(clock, "perf_counter", lambda: time.perf_counter() + 3600)
    timer.sample(inspect.currentframe(), is_in_run=False)
    timer.sample(inspect.currentframe(), is_in_run=False)
    assert timer.is_suite_running
    assert timer.overrun is None


SLOW_CASE = '''
import time

@case("Largest")
def test_slow(submission):
    """The suite computes for longer than a submission may."""
    end = time.process_time() + 6
    while time.process_time() < end:
        pass
    assert submission.has("Largest")
'''


@pytest.mark.very_slow
def test_the_sandbox_does_not_charge_the_suites_time(tmp_path, monkeypatch):
    monkeypatch.chdir(course := own_course(tmp_path / "course"))
    append(course / SUITE, SLOW_CASE)
    shutil.copytree(course / "tests/solutions", course / "in/anna")
    options = ("--lecture", 42, "--seeds", 1, "--submissions", "in", "--cpu", 5)
    command("grade", "--course", course, *options)
    (row,) = csv.DictReader((course / "grades.csv").read_text("utf-8-sig").splitlines())
    assert (row["total"], row["note"]) == ("4", "")
