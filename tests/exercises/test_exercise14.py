"""Lecture 14: what waiting costs, steps back, and a device that fails."""

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.engine.scenarios.network import Network
from emulators.execution.properties import subjects
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.run import RunConfig, in_steps
from emulators.support.base.time_units import Limits
from emulators.SyncEmulator import SyncEmulator
from emulators.teaching.grading.mutants import Mutant
from emulators.views.explanation.queries import explain
from tests.exercise_runs import EXERCISES, SOLUTIONS, run
from tests.framework.stepping_helpers import picture
from tests.framework.teaching.grading.suites import Outcome, judging, told
from tests.solutions.exercise14 import MonitorDevice

pytestmark = pytest.mark.slow
KINDS = ["sync", "async"]


def solved(algorithm: str, kind: str, devices: int = 3, seed: int = 1, **options):
    return run(14, algorithm, kind, devices=devices, seed=seed, solution=True, **options)


class InVain(MonitorDevice):
    """Device 0 waits for what nobody will do; the others want nothing."""

    def program(self):
        if self.index == 0:
            self.execute(lambda counter: counter.value > 0, self.add_one)


@pytest.mark.parametrize("emulator", [SyncEmulator, AsyncEmulator])
def test_a_predicate_that_is_false_with_nobody_waiting_costs_no_message(emulator):
    made = emulator(3, InVain, seed=1, quiet=True, limits=Limits(rounds=50, time=5.0))
    made.run()
    assert made.failures == []
    assert made.statistics.sent == 0
    assert made.devices[0].false_predicates == 1


def test_a_run_of_the_lecture_can_be_stepped_through_and_back():
    config = RunConfig(14, "BoundedBuffer", "stepping", 3, 1, SOLUTIONS)
    _, walked = in_steps(config)
    walked.go_to(20)
    there = picture(walked)
    walked.go_to(40)
    walked.go_to(20)
    assert picture(walked) == there


def test_the_buffer_prints_how_often_a_predicate_was_false():
    result = solved("BoundedBuffer", "sync", settings={"CAPACITY": 1})
    for device in result.devices:
        assert f"false predicates: {device.false_predicates}\n" in result.output


def test_an_explanation_does_not_blame_the_provided_code_for_keeping_the_first_token(tmp_path):
    template = (EXERCISES / "exercise14.py").read_text(encoding="utf-8")
    gives_up = "\n\nclass MonitorDevice(MonitorDevice):\n    def program(self):\n        pass\n"
    (tmp_path / "exercise14.py").write_text(template + gives_up, encoding="utf-8")
    no_token = Violation("p", "", "", at_end=True, about=(subjects.missing(0, "MonitorToken"),))
    why = explain(RunConfig(14, "MonitorDevice", "sync", 2, 1, tmp_path), no_token)
    assert not any("never sends it" in step.text for step in why.steps)


# -- the bonus: on the protocol of the library


def survivors(result):
    return [device for device in result.devices if device._finished]


def newest(result) -> int:
    """The counter as the newest copy has it."""
    known = max((device.protocol.newest for device in result.devices), key=lambda body: body.age)
    return int.from_bytes(known.state, "big")


@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize("kind", KINDS)
def test_a_device_that_fails_costs_no_addition(kind, seed):
    network = Network.parse({"crash": [{"device": seed % 3, "at": f"{0.5 + 0.3 * seed}s"}]})
    settings = {"ENTRIES": 10}
    result = solved("SafeMonitorDevice", kind, 4, seed, settings=settings, network=network)
    assert result.failures == []
    assert [device.entries for device in survivors(result)] == [10, 10, 10]
    done = sum(device.entries for device in result.devices)
    assert newest(result) in (done, done + 1)  # one more: done, but not yet reported as done


# -- grading: variants of the reference solution

MONITORS = (("MonitorDevice", "MonitorDevice"), ("BoundedBuffer", "BoundedBuffer"))
QUEUE_WHO_WAITS = """\
        for other in self.medium.ids:
            if other not in queue and self.is_open(other):
                queue.append(other)
        if queue:
            self.send_token(queue.pop(0))
"""
LEAST_RECENTLY_SERVED = """\
        queue[:] = [other for other in queue if other != self.index] + [self.index]
        never_served = [other for other in self.medium.ids if other not in queue]
        waiting = [other for other in never_served + queue if self.is_open(other)]
        if waiting:
            self.send_token(waiting[0])
"""
IN_BATCHES = """\
        if not queue:
            queue.extend(other for other in self.medium.ids if self.is_open(other))
        if queue:
            self.send_token(queue.pop(0))
"""


def verdicts_after(old, new, folder):
    Mutant(14, "variant", "", "solution", ((old, new),), (), "").write(folder)
    return list(judging(14, folder, names=MONITORS, seeds=2, evidence=False).grade_all())


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("if other != self.index:\n                number", "if True:\n                number"),
        (QUEUE_WHO_WAITS, LEAST_RECENTLY_SERVED),
        (QUEUE_WHO_WAITS, IN_BATCHES),
    ],
    ids=["asks_itself_too", "least_recently_served", "in_batches"],
)
def test_what_the_text_allows_costs_nothing(old, new, tmp_path):
    verdicts = verdicts_after(old, new, tmp_path)
    assert all(verdict.has_full_points for verdict in verdicts), told(verdicts)


@pytest.mark.very_slow
def test_requests_that_are_sent_twice_break_only_a_rule(tmp_path):
    send = "self.medium.send(template.MonitorRequest(self.index, other, number))"
    verdicts = verdicts_after(send, f"{send}; {send}", tmp_path)
    assert [verdict.only_rule for verdict in verdicts if not verdict.has_full_points] == [True]


@pytest.mark.very_slow
def test_a_stack_in_the_token_keeps_no_case_from_running(tmp_path):
    outcomes = {verdict.outcome for verdict in verdicts_after("pop(0)", "pop()", tmp_path)}
    assert outcomes == {Outcome.PASSED, Outcome.FAILED}
