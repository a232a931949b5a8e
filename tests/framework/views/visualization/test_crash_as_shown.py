"""An action, and above all a crash, applies to the state that its step shows."""

from contextlib import closing

import pytest

from emulators.execution.runs.run import RunConfig, in_steps
from emulators.execution.runs.run_in_steps import open_recording, save_recording
from emulators.support.base.usage_error import UsageError
from emulators.views.visualization.annotation_search import iter_coming_steps
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.typed_actions import find_stopping_step, perform_action

COUNTER = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Counter(Device):
    stable = ("count",)
    count = 0

    def run(self):
        if self.index > 0:
            self.medium.send(MessageStub(self.index, 0))
        while True:
            self.medium.wait_for_next_round()
            for message in {messages}:
                self.count += message.source > 0
                if {answers} and self.index == 0:
                    self.medium.send(MessageStub(0, message.source))

    def appearance(self):
        return dict(text=str(self.count))
"""
TOGETHER = "self.medium.receive_all()"
ONE_BY_ONE = "iter(self.medium.receive, None)"
SECOND_RECEIPT = 5


@pytest.fixture
def counter(tmp_path):
    steppers = []

    def start(messages=TOGETHER, answers=False, step=SECOND_RECEIPT):
        (tmp_path / "exercise1.py").write_text(COUNTER.format(messages=messages, answers=answers))
        config, stepper = in_steps(RunConfig(1, "Counter", "stepping", 4, 1, tmp_path))
        steppers.append(stepper)
        stepper.go_to(step)
        return config, stepper

    yield start
    for stepper in steppers:
        stepper.close()


def count_events(stepper, kind):
    return sum(event.kind == kind for event in stepper.trace)


@pytest.mark.slow
@pytest.mark.parametrize("messages", [TOGETHER, ONE_BY_ONE])
def test_a_crash_keeps_the_effect_of_the_shown_message_and_loses_the_next(counter, messages):
    config, stepper = counter(messages)
    stepper.do("crash 0", as_shown=True)
    with closing(Lookahead()) as lookahead:
        device = lookahead.describe_step(config, stepper, SECOND_RECEIPT).devices[0]
    assert (device.text, device.flags) == ("2", ("crashed",))
    assert count_events(stepper, "lose") == 1


def test_a_restart_keeps_what_was_stored_and_the_messages_still_to_come(counter):
    _, stepper = counter()
    stepper.do("restart 0", as_shown=True)
    stepper.step()
    stepper.do("crash 0", as_shown=True)
    assert stepper.emulator.devices[0].count == 3


def test_a_crash_comes_before_the_answer(counter):
    _, stepper = counter(ONE_BY_ONE, answers=True, step=4)
    stepper.do("crash 0", as_shown=True)
    assert (stepper.emulator.devices[0].count, count_events(stepper, "send")) == (1, 3)


def test_the_crash_of_a_script_strikes_at_the_message(counter):
    _, stepper = counter(ONE_BY_ONE)
    stepper.do("crash 0")
    assert stepper.emulator.devices[0].count == 1


def test_a_refused_crash_changes_nothing(counter):
    _, stepper = counter()
    with pytest.raises(UsageError):
        stepper.act("crash", 0, seconds=-1, after_step=True)
    assert stepper.emulator.devices[0].count == 0


def test_a_recording_keeps_when_the_crash_struck(counter, tmp_path):
    config, stepper = counter()
    stepper.do("crash 0", as_shown=True)
    save_recording(config, stepper, tmp_path / "run.jsonl")
    _, replay = open_recording(tmp_path / "run.jsonl", tmp_path)
    with closing(replay):
        assert replay.emulator.devices[0].count == 2


@pytest.mark.slow
def test_a_crash_waits_for_the_answers_that_come_before_what_is_shown(counter):
    config, stepper = counter(answers=True)
    stepper.go_to(find_stopping_step(config, stepper, 0))
    stepper.do("crash 0", as_shown=True)
    assert stepper.emulator.devices[0].count == 3


@pytest.mark.slow
def test_any_other_crash_stays_at_its_step(counter):
    config, stepper = counter()
    assert find_stopping_step(config, stepper, 0) == SECOND_RECEIPT


def test_a_live_run_that_waits_has_no_coming_steps():
    config, stepper = in_steps(RunConfig(0, "PingPong", "stepping", 3, 1))
    with closing(stepper):
        stepper.do("live")
        stepper.go_to(100)
        assert stepper.is_waiting
        assert list(iter_coming_steps(config, stepper)) == []


@pytest.mark.slow
def test_a_crash_that_waits_for_answers_replaces_the_later_actions(counter):
    config, stepper = counter(answers=True)
    perform_action(config, stepper, "crash 0")
    stepper.go_to(SECOND_RECEIPT)
    crash = perform_action(config, stepper, "crash 0 for 1").action
    assert stepper.branch.actions == [crash]


def test_an_action_after_an_interruption_happens_at_the_time_of_its_step(counter):
    _, stepper = counter(step=6)
    scheduler = stepper.emulator.scheduler
    shown_time = scheduler.now
    scheduler.call_at(shown_time + 1, stepper.interrupt)
    stepper.step()
    assert (stepper.position, scheduler.now > shown_time) == (6, True)
    stepper.do("crash 1")
    assert stepper.trace[-1].time == shown_time


def test_an_action_at_the_step_of_a_timeout_keeps_the_timeout(counter):
    _, stepper = counter(step=1)
    stepper.do("timeout 0")
    stepper.run_until(lambda event: event.kind == "timeout")
    stepper.step()
    stepper.back()
    stepper.do("crash 1")
    assert [action.kind for action in stepper.branch.actions] == ["timeout", "crash"]


@pytest.mark.slow
def test_a_pause_keeps_the_effect_of_the_shown_messages(counter):
    config, stepper = counter(step=6)
    stepper.do("swap")
    stepper.do("pause 0", as_shown=True)
    with closing(Lookahead()) as lookahead:
        assert lookahead.describe_step(config, stepper, 6).devices[0].text == "3"


@pytest.mark.parametrize("answers", [False, True])
def test_a_pause_within_a_round_takes_back_nothing(counter, answers):
    config, stepper = counter(answers=answers)
    perform_action(config, stepper, "pause 0")
    stepper.step()
    with closing(Lookahead()) as lookahead:
        assert int(lookahead.describe_step(config, stepper, stepper.position).devices[0].text) >= 2


def test_a_pause_does_not_shorten_the_result_of_receive_all(counter):
    _, stepper = counter()
    stepper.do("swap")
    assert not stepper.do("pause 0", as_shown=True).after_step


def test_a_request_to_a_paused_device_keeps_it_from_offering_another():
    config, stepper = in_steps(RunConfig(4, "RicartAgrawala", "stepping", 3, 1))
    with closing(stepper), closing(Lookahead()) as lookahead:
        for line in ("live", "pause 1", "request 1 enter"):
            stepper.do(line)
        stepper.follow()
        refusals = lookahead.describe_step(config, stepper, stepper.position).refusals
    assert (1, "request enter") in [(refusal.device, refusal.action) for refusal in refusals]


def test_a_step_can_be_described_although_its_device_is_paused_within_receive_all():
    config, stepper = in_steps(RunConfig(4, "SuzukiKasami", "async", 3, 1))
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.do("live")
        stepper.do("request 1 enter")
        stepper.run_until(lambda event: event.kind == "receive")
        stepper.act("pause", stepper.last.device)
        assert lookahead.describe_step(config, stepper, stepper.position).number == stepper.position
