"""Restarts in a search: at any moment, with what is stable, and as a run that happens again."""

import shlex

import pytest

from emulators.execution.runs.run import open_recording
from emulators.search.explore.answer import HOLDS, UNKNOWN, VIOLATED
from emulators.search.explore.fault_model import Faults
from tests.framework.command_line import command
from tests.framework.search.explore.programs import edited
from tests.framework.search.explore.search_helpers import ask_about, written

RESTART = Faults(restarts=1)
ONE_LEADER = "sum(one.leads for one in devices) < 2"
STORE = "                self.voted = note.source\n"
ANNOUNCE = "                self.medium.send(Note(0, note.source))\n"
RIGHT = f"""
class Program(Device):
    stable = ("voted",)

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.voted, self.leads = None, False

    def run(self):
        if self.index:
            self.medium.send(Note(self.index, 0))
            self.medium.wait_for_message()
            self.leads = True
            return
        while note := self.medium.wait_for_message():
            if self.voted in (None, note.source):
{STORE}{ANNOUNCE}"""
HASTY = edited(RIGHT, (STORE + ANNOUNCE, ANNOUNCE + STORE))
DRAWING = edited(HASTY, ("None, False", "None, False\n        self.luck = random.randrange(2)"))


def elected(folder, source, **asked):
    return ask_about(folder, source, 3, **{"checks": (ONE_LEADER,), "faults": RESTART, **asked})


def test_a_vote_that_is_stored_before_it_is_announced_holds(tmp_path):
    answer = elected(tmp_path, RIGHT, faults=Faults(restarts=2))
    assert (answer.verdict, answer.because) == (HOLDS, [])
    assert "more restarts than 2" in answer.not_tried


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("strategy", ["bfs", "dfs", "random"])
def test_a_vote_that_is_announced_before_it_is_stored_is_found(strategy, tmp_path):
    example = elected(tmp_path, HASTY, strategy=strategy).counterexample
    events = [line.text for line in example.lines]
    crash = events.index("device 0 crashes")
    assert events[crash - 1].startswith("device 0 sends")
    assert (events[crash + 1], example.message_event_count) == ("device 0 restarts", 8)


@pytest.mark.slow
def test_random_runs_find_it_where_no_search_is_possible(tmp_path):
    shared = edited(HASTY, ("def run(self):", "def run(self):\n        Program.last = self.index"))
    shared = edited(shared, ("    stable", "    last = None\n    stable"))
    assert elected(tmp_path, shared, strategy="bfs").verdict == UNKNOWN
    assert "^0+" in elected(tmp_path, shared, seed=2).counterexample.schedule


def test_what_is_not_stable_is_forgotten(tmp_path):
    assert elected(tmp_path, edited(RIGHT, ('("voted",)', "()"))).verdict == VIOLATED


def test_only_victims_restart(tmp_path):
    assert elected(tmp_path, HASTY, victims=(1, 2)).verdict == HOLDS


def test_a_constructor_draws_again_after_a_restart(tmp_path):
    checks = (f"{ONE_LEADER} or device[0].luck == 0",)
    assert "(1)^0+" in elected(tmp_path, DRAWING, checks=checks).counterexample.schedule


@pytest.mark.slow
def test_an_attribute_that_cannot_be_stored_fails_the_device(tmp_path):
    source = edited(RIGHT, ("voted = note.source", "voted = (vote for vote in ())"))
    assert (
        "cannot be saved across a crash"
        in elected(tmp_path, source).counterexample.violation.reason
    )


def explore(folder, source, restarts):
    program = ("--exercises", written(folder, source), "--lecture", 0, "--algorithm", "Program")
    return "explore", *program, "--devices", 3, "--restarts", restarts, "--check", ONE_LEADER


@pytest.mark.slow
def test_the_run_that_was_found_replays_steps_and_is_followed_again(tmp_path):
    asked = explore(tmp_path, HASTY, 1)
    saved = tmp_path / "run.jsonl"
    found = command(*asked, "--record", saved).out
    schedule = shlex.split(found.splitlines()[-2])[-1]
    assert command(*asked, "--schedule", schedule).out.splitlines()[-1] == found.splitlines()[-1]
    assert "Device 0 restarts" in command("--exercises", tmp_path, "--replay", saved).out
    _, stepper = open_recording(saved, tmp_path)
    for step in (8, 3, 4, 5):  # the restart follows the fourth
        stepper.go_to(step)
        assert stepper.emulator.steps == step
        assert stepper.emulator.statistics.restarts == (step > 4)
    stepper.close()


def test_a_schedule_may_restart_at_a_wait_before_a_send_and_after_it(tmp_path):
    schedule = "0^(1) 1^0 1^0+ 2 0 0<1^0+ 1 1<0 0 0<2 2<0"
    said = command(*explore(tmp_path, DRAWING, 4), "--schedule", schedule, "--show-all").out
    said = said.partition("Turn by turn")[0]
    assert (said.count("restarts"), said.count("device 1 sends")) == (4, 2)
