"""A stepped run gives no verdict while the user keeps a device paused or holds a message."""

from contextlib import closing
from dataclasses import replace

import pytest

from emulators.api.scripts import RunConfig
from emulators.engine.scenarios.actions import Action
from emulators.engine.scenarios.schedule_options import ScheduleOptions
from emulators.execution.runs.run import in_steps, open_recording, prepared, save_recording
from emulators.execution.runs.stepping.message_choice import find_first_message
from emulators.execution.runs.verdict import verdict_of
from emulators.support.base.errors import UsageError
from emulators.ui.window.model.run_controller import RunController
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.sentences import to_plain_text
from emulators.views.visualization.typed_actions import perform_action
from tests.exercise_runs import SOLUTIONS

BOTH_NETWORKS = pytest.mark.parametrize("network", ["sync", "async"])


@pytest.fixture
def play(request):
    """Return a function that begins a run, and types lines or goes to the numbered steps."""

    def play(lecture, algorithm, devices, *lines, network="sync", exercises=SOLUTIONS):
        config, stepper = in_steps(RunConfig(lecture, algorithm, network, devices, 1, exercises))
        request.addfinalizer(stepper.close)
        for line in lines:
            if line == "wait":
                stepper.run_until(lambda event: False)
            elif isinstance(line, int):
                stepper.go_to(line)
            else:
                stepper.do(line, as_shown=True)
        return config, stepper

    return play


def describe(config, stepper):
    lookahead = Lookahead()
    try:
        return lookahead.describe_step(config, stepper, stepper.position)
    finally:
        lookahead.close()


def headline(config, stepper):
    return to_plain_text(describe(config, stepper).sentence)


@BOTH_NETWORKS
@pytest.mark.parametrize("fault", ["pause 1", "hold to 1"])
def test_run_waits_without_a_verdict(play, network, fault):
    _, stepper = play(1, "Gossip", 3, fault, "wait", network=network)
    assert (stepper.is_waiting, stepper.ended, stepper.emulator.failures) == (True, False, [])


@BOTH_NETWORKS
@pytest.mark.parametrize("fault", ["pause 1", "hold to 1", "pause 1 for 30", "pause 1 for 1e5"])
def test_finish_ends_the_fault_after_its_effect(play, network, fault):
    _, stepper = play(1, "Gossip", 3, fault, network=network)
    stepper.finish()
    assert stepper.emulator.all_terminated
    assert stepper.emulator.time > 0


@BOTH_NETWORKS
def test_pause_does_not_end_with_the_time_of_an_earlier_one(play, network):
    scene = (2, "pause 1 for 3", "resume 1", "pause 1", "wait")
    _, stepper = play(7, "Bully", 4, *scene, network=network)
    assert stepper.emulator.missing_repairs == [("resume", 1)]


@BOTH_NETWORKS
def test_long_pause_keeps_the_run_open_when_another_fault_ends(play, network):
    scene = (2, "pause 2", "pause 1 for 1e5", "resume 2", "wait")
    _, stepper = play(7, "Bully", 4, *scene, network=network)
    assert not stepper.ended


def test_limit_does_not_count_the_time_of_a_fault(play):
    _, stepper = play(19, "TwoPhaseCommit", 4)
    limit = stepper.emulator.limits.rounds
    _, stepper = play(19, "TwoPhaseCommit", 4, 12, "pause 0", "wait", "resume 0")
    assert stepper.emulator.limits.rounds == limit + 200


def test_run_without_a_user_ends_the_fault_itself():
    config = RunConfig(1, "Gossip", "stepping", 3, 1, SOLUTIONS, actions=(Action(0, "pause", 1),))
    with prepared(config, quiet=True) as run:
        assert verdict_of(run.go()).outcome_text == "Finished"


def test_recording_of_a_waiting_run_opens_waiting(play, tmp_path):
    save_recording(*play(7, "Bully", 4, "pause 3", "wait"), tmp_path / "run.jsonl")
    _, stepper = open_recording(tmp_path / "run.jsonl", SOLUTIONS)
    assert stepper.is_waiting
    stepper.close()


@pytest.mark.parametrize(
    ("scene", "text"),
    [
        ((7, "Bully", 4, "pause 3"), "Device 3 is still paused: try Resume"),
        (
            (19, "TwoPhaseCommit", 4, 12, "pause 0"),
            "Banks 1, 2 and 3 wait for a message; coordinator 0 is still paused: try Resume",
        ),
        (
            (19, "TwoPhaseCommit", 4, 13, "hold 7"),
            "All devices wait for a message; Commit to bank 1 is still held: try Release",
        ),
        (
            (1, "Gossip", 3, "pause 1", "crash 2"),
            (
                "Device 0 waits for a message; device 1 is still paused and device 2 is down: "
                "try Resume or Restart"
            ),
        ),
    ],
)
def test_headline_says_who_waits_and_what_to_try(play, scene, text):
    assert headline(*play(*scene, "wait")) == text


@pytest.mark.parametrize(("fault", "action"), [("crash 1", "Restart"), ("isolate 1", "Undo")])
def test_verdict_names_the_repair_instead_of_the_limit(play, fault, action):
    end = describe(*play(1, "Gossip", 3, fault, "wait"))
    assert f"{action} may let the run go on" in end.detail
    assert "--max" not in end.verdict


def test_verdict_suggests_healing_while_the_devices_keep_sending(play):
    end = describe(*play(21, "MovingShards", 6, 5, "isolate 1", "wait"))
    assert "Heal may let the run go on" in end.detail


def test_verdict_suggests_nothing_if_nobody_waits(play):
    end = describe(*play(2, "RipCommunication", 4, 2, "cut 0 1", "wait"))
    assert "may let the run go on" not in end.detail


@pytest.mark.parametrize("value", ["0", "[0]"])
def test_change_of_a_list_names_the_way_to_its_item(play, value):
    config, stepper = play(6, "FResilientConsensus", 4, 2)
    with pytest.raises(UsageError, match=r"type change 2 value\.0 "):
        perform_action(config, stepper, f"change 2 value {value}")


def test_paused_device_cannot_be_given_a_message(play):
    _, stepper = play(1, "Gossip", 3, "pause 1", "wait")
    with pytest.raises(UsageError, match="device 1 is paused"):
        stepper.do(f"pick {stepper.waiting()[0].serial}")
    with pytest.raises(UsageError, match="device 1 is paused"):
        find_first_message(stepper)


def test_pick_without_a_number_passes_over_a_paused_device(play):
    _, stepper = play(1, "Gossip", 3, 2, "pause 1")
    assert find_first_message(stepper) == 2


PROGRAM = """
import threading, time
from emulators.api.students import Device, MessageStub

class Counter(Device):
    count = 0

    def run(self):
        self.medium.send(MessageStub(self.index, 0))
        time.sleep(0.06)
        self.medium.wait_for_next_round()
        for _ in self.medium.receive_all():
            self.count += 1
        self.medium.wait_for_message()

class Sleeper(Counter):
    def run(self):
        self.medium.send(MessageStub(self.index, self.index))
        self.wait()
        self.count += 1

    def wait(self):
        time.sleep(1)

class Listener(Counter):
    def run(self):
        self.medium.send(MessageStub(self.index, 1 - self.index))
        while True:
            self.listen()

    def listen(self):
        self.medium.wait_for_message()

    def increment(self):
        self.count += 1

class Selective(Listener):
    def listen(self):
        self.medium.receive_from([1 - self.index])

class Polling(Listener):
    def listen(self):
        self.medium.receive()

class Timers(Counter):
    def run(self):
        self.fired = []
        self.medium.set_timer(1, lambda: last.cancel())
        for delay in (2, 3, 4):
            self.medium.set_timer(delay, lambda delay=delay: self.fired.append(delay))
        last = self.medium.set_timer(5, lambda: self.fired.append(5))
        self.medium.send(MessageStub(self.index, self.index))
        threading.Event().wait()

class Blocked(Sleeper):
    def wait(self):
        threading.Event().wait(1)

class Timed(Sleeper):
    def wait(self):
        self.medium.set_timer(1, lambda: setattr(self, "count", 1))
        threading.Event().wait()
"""


@pytest.fixture
def program(tmp_path):
    (tmp_path / "program.py").write_text(PROGRAM)
    return tmp_path / "program.py"


@BOTH_NETWORKS
@pytest.mark.parametrize(("received", "handled"), [(2, 0), (3, 3)])
def test_pause_lets_only_a_whole_batch_be_handled(play, program, network, received, handled):
    scene = (3 + received, "pause 0", "wait")
    _, stepper = play(-1, "Counter", 3, *scene, network=network, exercises=program)
    assert stepper.emulator.devices[0].count == handled


@BOTH_NETWORKS
@pytest.mark.parametrize("lines", [(), ("hold 2", "release"), ("pick 2",)])
def test_copy_names_its_original_when_it_is_received(play, program, network, lines):
    scene = (1, "duplicate 1", *lines, "wait")
    _, stepper = play(-1, "Listener", 2, *scene, network=network, exercises=program)
    receipts = [event.envelope for event in stepper.trace.of("receive")]
    assert {envelope.original for envelope in receipts if envelope.serial == 2} == {1}


@BOTH_NETWORKS
@pytest.mark.parametrize("algorithm", ["Sleeper", "Blocked", "Timed"])
def test_paused_device_does_not_wake_up(play, program, network, algorithm):
    _, stepper = play(-1, algorithm, 2, 2, "pause 0", "wait", network=network, exercises=program)
    assert [device.count for device in stepper.emulator.devices] == [0, 1]


@BOTH_NETWORKS
def test_timers_keep_their_order_and_can_be_canceled_after_a_pause(play, program, network):
    scene = (2, "pause 0", "wait", "resume 0", "wait")
    _, stepper = play(-1, "Timers", 2, *scene, network=network, exercises=program)
    assert stepper.emulator.devices[0].fired == [2, 3, 4]


@pytest.mark.parametrize("algorithm", ["Selective", "Polling"])
def test_paused_device_receives_nothing_however_it_asks(play, program, algorithm):
    scene = (2, "pause 0", "wait")
    _, stepper = play(-1, algorithm, 2, *scene, network="async", exercises=program)
    assert [event.device for event in stepper.trace.of("receive")] == [1]


def test_cue_waits_for_the_end_of_a_pause(play, program):
    _, stepper = play(-1, "Listener", 2, 2, "pause 0", "cue 0 increment", "wait", exercises=program)
    assert stepper.emulator.devices[0].count == 0


def test_request_waits_for_the_end_of_a_pause(play):
    _, stepper = play(20, "SharedCounter", 3, "live", 1, "pause 0", "request 0 increment", "wait")
    assert not list(stepper.trace.of("request"))


def test_run_without_a_clock_waits_too(play):
    config, _ = play(1, "Gossip", 3)
    config = replace(config, synchronous=False, plan=ScheduleOptions(moves=40))
    _, stepper = in_steps(config)
    with closing(stepper):
        stepper.go_to(2)
        stepper.do("pause 1")
        stepper.go_to(100)
        assert stepper.is_waiting
        assert all(event.device != 1 for event in stepper.trace.of("receive"))


def test_live_mutual_exclusion_suggests_a_request(play):
    text = headline(*play(4, "RicartAgrawala", 3, "live", "wait"))
    assert text.endswith("try the request “enter”")


def test_enter_in_the_window_first_shows_the_effect_and_then_ends_the_fault(play):
    config, _ = play(7, "Bully", 4)
    run = RunController(config, lambda *report: None)
    run.open(None)
    with closing(run.stepper), closing(run.lookahead):
        run.act_as_typed("pause 3")
        has_ended = []
        for _ in range(2):
            run.finish()
            while run.goal is not None:
                run.advance()
            has_ended.append(run.stepper.ended)
    assert has_ended == [False, True]
