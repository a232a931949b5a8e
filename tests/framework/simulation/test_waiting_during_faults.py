"""A stepped run gives no verdict while the user keeps a device paused or holds a message."""

import pytest

from emulators.api.scripts import RunConfig
from emulators.base.errors import UsageError
from emulators.runs.run import in_steps, open_recording, prepared, save_recording
from emulators.runs.verdict import verdict_of
from emulators.scenarios.actions import Action
from emulators.visualization.lookahead import Lookahead
from emulators.visualization.sentences import to_plain_text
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
@pytest.mark.parametrize("fault", ["pause 1", "hold to 1", "pause 1 for 200"])
def test_finish_ends_the_fault_after_its_effect(play, network, fault):
    _, stepper = play(1, "Gossip", 3, fault, network=network)
    stepper.finish()
    assert stepper.emulator.all_terminated
    assert stepper.emulator.time > 0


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


@pytest.mark.parametrize(("fault", "action"), [("crash 1", "Restart"), ("isolate 1", "Heal")])
def test_verdict_names_the_repair_instead_of_the_limit(play, fault, action):
    end = describe(*play(1, "Gossip", 3, fault, "wait"))
    assert f"{action} may let the run go on" in end.detail
    assert "--max" not in end.verdict


def test_paused_device_cannot_be_given_a_message(play):
    _, stepper = play(1, "Gossip", 3, "pause 1", "wait")
    with pytest.raises(UsageError, match="device 1 is paused"):
        stepper.do(f"pick {stepper.waiting()[0].serial}")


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
@pytest.mark.parametrize("received", [1, 2, 3])
def test_pause_within_a_batch_keeps_what_was_received(play, program, network, received):
    scene = (3 + received, "pause 0", "wait")
    _, stepper = play(-1, "Counter", 3, *scene, network=network, exercises=program)
    assert stepper.emulator.devices[0].count == received


@BOTH_NETWORKS
@pytest.mark.parametrize("algorithm", ["Sleeper", "Blocked", "Timed"])
def test_paused_device_does_not_wake_up(play, program, network, algorithm):
    _, stepper = play(-1, algorithm, 2, 2, "pause 0", "wait", network=network, exercises=program)
    assert [device.count for device in stepper.emulator.devices] == [0, 1]
