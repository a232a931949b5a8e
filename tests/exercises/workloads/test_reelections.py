"""A live run holds one election after another, with programs that end after the first."""

from contextlib import closing
from dataclasses import replace

import pytest

from emulators.engine.scenarios.actions import Action
from emulators.execution.runs.prepared_run import replay_silently
from emulators.execution.runs.recording_reader import read_recording
from emulators.execution.runs.run import EXERCISES, RunConfig, prepared
from emulators.execution.runs.run_in_steps import in_steps, open_recording
from emulators.support.base.old_rules import OldRules
from emulators.support.base.outcomes import BAD, GOOD, OPEN
from emulators.support.base.usage_error import UsageError
from emulators.views.export.saved_run import save_run
from emulators.views.visualization.failure.indicators import list_indicator_labels
from emulators.views.visualization.lookahead import Lookahead
from tests.exercise_runs import SOLUTIONS
from tests.exercises.workloads.cases import Case, played
from tests.framework.recordings import as_old_recording

pytestmark = pytest.mark.slow
ELECTED = "live; request 0 elect; wait"
REPLACED = f"{ELECTED}; crash 3; request 1 elect; wait"
SPLIT = f"{ELECTED}; isolate 3; request 0 elect; wait"


def election(lecture=7, algorithm="Bully", network="sync"):
    folder = EXERCISES if lecture == 4 else SOLUTIONS
    return Case(lecture, algorithm, 4, "", bool, network, exercises=folder).config()


def leaders(run):
    return [device._leader for device in run.devices]


def indicator(run):
    with closing(Lookahead()) as lookahead:
        step = lookahead.describe_step(run.config, run.stepper, run.stepper.position)
    return list_indicator_labels(step.lights, step.is_end)[0]


@pytest.mark.parametrize(("lecture", "network"), [(7, "sync"), (7, "async"), (4, "sync")])
def test_a_crashed_leader_is_replaced_and_bullies_its_way_back(lecture, network):
    with played(election(lecture, network=network), REPLACED) as run:
        assert leaders(run)[:3] == [2, 2, 2]
        run.play("restart 3; wait")
        assert leaders(run) == [3, 3, 3, 3]
        run.stepper.finish()
        assert run.verdict.tone == GOOD


def test_a_restarted_device_of_a_ring_finds_its_leader_again():
    with played(election(4, "ChangRoberts"), f"{ELECTED}; crash 1; restart 1; wait") as run:
        assert leaders(run) == [3, 3, 3, 3]


def test_ending_the_run_lets_the_second_election_finish():
    with played(election(), f"{ELECTED}; crash 3; request 0 elect") as run:
        run.stepper.finish()
        assert leaders(run)[:3] == [2, 2, 2]
        assert run.verdict.tone == GOOD


def test_the_indicator_is_not_green_while_two_devices_lead():
    with played(election(), SPLIT) as run:
        assert indicator(run)[:2] == ("○ “one leader”: there are 2 now", OPEN)
        run.play("heal; request 0 elect; wait")
        assert indicator(run).tone == GOOD


def test_two_leaders_at_the_end_are_a_violation():
    with played(election(), SPLIT) as run:
        run.stepper.finish()
        assert run.verdict.tone == BAD


def test_a_crashed_leader_does_not_count_as_a_second_one():
    with played(election(), REPLACED) as run:
        assert indicator(run).tone == GOOD


def test_a_recording_in_which_the_devices_ended_after_one_election_still_replays(tmp_path):
    path = tmp_path / "run.jsonl"
    actions = (Action(0, "live"), Action(0, "request", method="elect"), Action(20, "restart", 3))
    rules = OldRules.of_recording("1.3", {})
    config = RunConfig(7, "Bully", "stepping", 4, 1, SOLUTIONS, actions=actions, old_rules=rules)
    with prepared(config, quiet=True, record=path) as run:
        run.run_and_record()
    path.write_bytes(as_old_recording(path.read_bytes()))
    with closing(read_recording(path, SOLUTIONS)) as recorded:
        assert recorded.header.options["fifth_release"]
        assert replay_silently(recorded, SOLUTIONS) == (recorded.event_count, "")


STAYS = """
class Bully(Bully):
    serves = True

    def run(self):
        super().run()
        while True:
            self.medium.wait_for_message()
"""
DEFAULT_IN_CLASS = """
class Bully(Bully):
    has_announced = False

    def announce(self):
        if not self.has_announced:
            self.has_announced = True
            super().announce()
"""


def variant(folder, subclass):
    solution = (SOLUTIONS / "exercise7.py").read_text(encoding="utf-8")
    (folder / "exercise7.py").write_text(solution + subclass, encoding="utf-8")
    return Case(7, "Bully", 4, "", bool, "sync", exercises=folder).config()


def test_a_program_that_never_returns_is_not_made_to_forget_its_leader(tmp_path):
    with played(variant(tmp_path, STAYS), ELECTED) as run:
        with pytest.raises(UsageError, match="already knows its leader"):
            run.play("request 1 elect")
        assert leaders(run) == [3, 3, 3, 3]


def test_a_second_election_resets_a_default_of_the_class(tmp_path):
    with played(variant(tmp_path, DEFAULT_IN_CLASS), f"{ELECTED}; request 0 elect; wait 2") as run:
        assert leaders(run) == [3, 3, 3, 3]


@pytest.mark.parametrize("is_old", [True, False])
def test_a_bookmark_on_another_branch_keeps_the_rules_under_which_it_was_made(is_old, tmp_path):
    path = tmp_path / "run.jsonl"
    rules = OldRules.of_recording("1.3" if is_old else "1.4", {})
    config, stepper = in_steps(replace(election(), old_rules=rules))
    with closing(stepper):
        stepper.do("live")
        stepper.do("request 0 elect")
        stepper.go_to(100)
        stepper.bookmark("Elected")
        stepper.undo()
        save_run(config, stepper, path)
    path.write_bytes(as_old_recording(path.read_bytes()))
    config, stepper = open_recording(path, SOLUTIONS)
    stepper.close()
    assert config.old_rules.live_run_ignores_workload == is_old
