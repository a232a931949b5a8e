"""An early timeout lets the time of one device pass, in whichever way its program waits."""

from dataclasses import replace

import pytest

from emulators.api.scripts import RunConfig, UsageError, in_steps
from emulators.Device import Device
from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.execution.runs.verdict import verdict_of
from emulators.support.base.time_units import seconds
from emulators.views.visualization.lookahead import Lookahead, build_current_result
from tests.framework.stepping_helpers import stepper

PROGRAM = """
import threading, time
from emulators.api.students import Device, MessageStub

class Patient(Device):
    time_unit = "seconds"

    def run(self):
        self.wait(5)
        self.woke_at = self.medium.now
        self.medium.send(MessageStub(self.index, self.index))

    def wait(self, seconds):
        {}
"""
WAYS_TO_WAIT = {
    "a timeout": "self.medium.wait_for_message(seconds)",
    "a timer": "over = []; self.medium.set_timer(seconds, lambda: over.append(1))\n"
    "        while not over: self.medium.wait_for_next_round()",
    "a sleep": "time.sleep(seconds)",
    "an event": "done = threading.Event(); threading.Timer(seconds, done.set).start()\n"
    "        while not done.is_set(): self.medium.wait_for_next_round()",
    "the clock of the medium": "while self.medium.now < seconds: self.medium.wait_for_next_round()",
    "the clock of Python": "while time.monotonic() < seconds: self.medium.wait_for_next_round()",
    "rounds": "for _ in range(20 * seconds): self.medium.wait_for_next_round()",
}
SOLUTIONS = PROJECT_ROOT / "tests" / "solutions"


@pytest.fixture
def patient(tmp_path):
    def made(way, timing="async"):
        file = tmp_path / "patient.py"
        file.write_text(PROGRAM.format(WAYS_TO_WAIT[way]))
        return in_steps(RunConfig(-1, "Patient", timing, 3, seed=1, exercises=file))

    return made


@pytest.mark.parametrize("timing", ["sync", "async"])
@pytest.mark.parametrize("way", WAYS_TO_WAIT)
def test_the_device_acts_at_once_and_by_its_own_clock_the_time_is_over(patient, way, timing):
    _, walked = patient(way, timing)
    walked.do("timeout 2")
    walked.follow()
    assert (walked.last.kind, walked.last.device, walked.last.seconds) == ("send", 2, 0)
    assert walked.emulator.devices[2].woke_at > 4


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("timing", ["sync", "async"])
@pytest.mark.parametrize("way", WAYS_TO_WAIT)
def test_the_others_wait_as_long_as_ever(patient, way, timing):
    _, walked = patient(way, timing)
    walked.do("timeout 2")
    walked.finish()
    times = {event.device: event.seconds for event in walked.trace.of("send")}
    assert min(times[0], times[1]) > 4
    assert not walked.emulator.failures


@pytest.mark.parametrize("way", ["a timeout", "a timer", "an event"])
def test_a_step_shows_the_timers_that_are_running(patient, way):
    config, walked = patient(way)
    walked.do("timeout 2")
    timers = Lookahead().describe_step(config, walked, 2).timers
    assert [(timer.device, seconds(timer.due - timer.began)) for timer in timers] == [
        (0, 5),
        (1, 5),
    ]


class Listener(Device):
    def run(self):
        self.medium.wait_for_message()


class Poller(Device):
    def run(self):
        while not self.medium.receive():
            self.medium.wait_for_next_round()


def test_a_device_that_waits_without_a_timeout_is_refused():
    walked = stepper(Listener)
    walked.do("live")
    walked.step()
    with pytest.raises(UsageError, match="no timer running"):
        walked.do("timeout 1")


def test_one_that_turns_out_to_wait_so_says_that():
    walked = stepper(Listener)
    walked.do("timeout 1")
    walked.finish()
    assert "no timer running" in next(walked.trace.of("log")).subject


def test_a_device_that_polls_for_ever_is_said_to_do_nothing():
    walked = stepper(Poller)
    walked.do("timeout 1")
    walked.finish()
    assert [event.subject for event in walked.trace.of("log")] == [
        "does nothing in 30 virtual seconds"
    ]


def verdict_after_timeout(lecture, algorithm, timing, devices, device=0):
    config = RunConfig(lecture, algorithm, timing, devices, 1, SOLUTIONS, checks=("all",))
    config, walked = in_steps(config)
    walked.go_to(2)
    config = replace(config, actions=(walked.do(f"timeout {device}"),))
    walked.finish()
    return str(verdict_of(build_current_result(config, walked.emulator)))


def test_it_breaks_bully_and_the_verdict_says_that_it_is_outside_the_model():
    verdict = verdict_after_timeout(7, "Bully", "sync", 3)
    assert "thinks that the leader is 0" in verdict
    assert "the checks of this exercise assume no early timeouts" in verdict


def test_it_is_inside_the_model_of_raft():
    verdict = verdict_after_timeout(18, "Election", "async", 3)
    assert verdict.startswith("Finished: ")
    assert "assume" not in verdict


def test_it_breaks_an_assumption_of_an_algorithm_that_compares_clocks():
    assert "no device times out early" in verdict_after_timeout(3, "Cristian", "async", 3, 1)
