"""From every step of a run, a search sees exactly what the runs from there show."""

from dataclasses import replace

import pytest

from emulators.engine.scenarios.attack import Attack, AttackStep
from emulators.engine.scenarios.network import Network
from emulators.search.explore.explorer import Explorer
from emulators.search.explore.fault_model import Faults
from emulators.search.explore.search_options import SearchOptions
from emulators.search.explore.situation import Situation
from tests.framework.search.explore.exhaustive_runs import noting
from tests.framework.search.explore.situations import (
    branch,
    compare_with_runs,
    final_state,
    options_from,
    search_from,
    situations,
    written,
)

BLOCKING = ["send, send, listen", "listen, send, listen"]
POLLING = ["send, wait, receive, send", "wait, receive all"]
STYLES = {
    "blocking": BLOCKING,
    "polling": POLLING,
    "timeouts": ["send, listen for a time", "listen for a time, wait, send"],
    "chosen senders": ["send, receive from itself", "send to itself, listen from the other"],
    "call spelling": ["send, listen in call spelling", "listen in call spelling, send"],
    "methods in variables": ["use kept methods", "send, listen"],
    "a wrapped medium": ["wrap send, send, wait, send", "listen"],
    "threads": ["thread, locked, join", "listen"],
    "timers": ["timer, send, await event", "listen, listen"],
    "an event with a timeout": ["timer, await event for a time, await event", ""],
}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("style", "kind"),
    [*((style, "async") for style in STYLES), ("polling", "sync"), ("timers", "sync")],
)
def test_the_original_run_is_one_of_the_outcomes_from_each_step(style, kind, tmp_path):
    config = written(tmp_path, STYLES[style], type=kind)
    original = final_state(config)
    for situation in situations(config):
        assert original <= compare_with_runs(situation)


@pytest.mark.slow
@pytest.mark.parametrize("style", ["blocking", "polling", "timeouts"])
def test_a_synchronous_run_can_be_continued_in_rounds(style, tmp_path):
    config = written(tmp_path, [f"{plan}, draw" for plan in STYLES[style]], type="sync")
    original = final_state(config)
    for situation in situations(config):
        assert original <= compare_with_runs(situation, in_rounds=True)


@pytest.mark.slow
@pytest.mark.parametrize("faults", [Faults(), Faults(duplicates=1), Faults(restarts=1)], ids=str)
@pytest.mark.parametrize("style", ["blocking", "polling", "timers"])
def test_from_step_zero_the_search_is_the_ordinary_one(style, faults, tmp_path):
    config = written(tmp_path, STYLES[style])
    ordinary = set()
    from_start = set()
    Explorer(
        SearchOptions(config, (), "bfs", faults=faults, invariants=(noting(ordinary),))
    ).search()
    search_from(Situation.at_step(config, 0), faults=faults, invariants=(noting(from_start),))
    assert from_start == ordinary


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["async", "sync"])
@pytest.mark.parametrize("action", ["hold 1", "hold all", "pick 1", "delay 1", "pause 0", "swap"])
def test_an_action_that_only_delays_rules_nothing_out(action, kind, tmp_path):
    config = written(tmp_path, ["send, wait, send", "wait, receive, listen"], type=kind)
    untouched = compare_with_runs(Situation.at_step(config, 1))
    assert compare_with_runs(Situation.at_step(branch(config, (1, action)), 1)) == untouched


@pytest.mark.slow
@pytest.mark.parametrize(
    "action",
    [
        *("change 1 text 7", "duplicate 1", "repeat 1", "lose 1", "lose Note to 0", "cut 0 1"),
        *("crash 1", "crash 1 for 0.1", "restart 0", "timeout 1", "pause 1 for 0.2"),
    ],
)
def test_the_effect_of_an_action_carries_over(action, tmp_path):
    config = written(tmp_path, ["send, listen for a time", "listen for a time, send"])
    for situation in situations(branch(config, (1, action))):
        compare_with_runs(situation)


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["async", "sync"])
@pytest.mark.parametrize(
    "scenario",
    [
        {"pause": [{"device": 0, "from": "0r", "factor": 4}]},
        {"pause": [{"device": 0, "from": "0r", "to": "4r"}]},
        {"partition": [{"groups": [[0], [1]], "start": "0r", "heal": "9r", "hold": True}]},
        {"clock": [{"device": 0, "drift": 0.5, "offset": 3}]},
        {"byzantine": [{"device": 0, "behaviour": "silent", "probability": 0.9}]},
        {"topology": "line", "fifo": True},
    ],
    ids=["slow", "paused", "held", "drifting", "Byzantine", "FIFO"],
)
def test_a_scenario_carries_over(scenario, kind, tmp_path):
    plans = ["wait, wait, send", "send, listen"]
    config = written(tmp_path, plans, type=kind, network=Network.parse(scenario))
    for situation in situations(config):
        compare_with_runs(situation, in_rounds=kind == "sync")


def test_a_byzantine_device_that_is_rarely_honest_is_also_tried_honest(tmp_path):
    silent = {"byzantine": [{"device": 0, "behaviour": "silent", "probability": 0.99}]}
    config = written(tmp_path, ["send", "listen"], network=Network.parse(silent))
    answer = search_from(Situation.at_step(config, 0), goals=("len(device[1].got) > 0",))
    assert answer.counterexample.is_goal


@pytest.mark.slow
@pytest.mark.parametrize(
    "faults",
    [Faults(losses=1), Faults(duplicates=1), Faults(crashes=1), Faults(restarts=1)],
    ids=str,
)
def test_further_faults_can_follow_each_step(faults, tmp_path):
    config = written(tmp_path, ["send", "listen, listen"])
    for situation in situations(config):
        compare_with_runs(situation, faults=faults)


def test_a_duplicate_of_an_earlier_message_has_its_changed_content(tmp_path):
    config = branch(written(tmp_path, ["send", "listen, listen"]), (1, "change 1 text 7"))
    seen = compare_with_runs(Situation.at_step(config, 2), faults=Faults(duplicates=1))
    assert ((0, ("end",)), (1, ((0, 7), (0, 7), "end"))) in seen


@pytest.mark.slow
@pytest.mark.parametrize("faults", [Faults(losses=1), Faults(duplicates=1)], ids=str)
def test_a_fault_leaves_a_fifo_channel_in_order(faults, tmp_path):
    plans = ["send, note, send, note, sleep, send", "listen, listen, listen, listen"]
    config = written(tmp_path, plans, fifo=True)
    compare_with_runs(Situation.at_step(config, 2), faults=faults)


@pytest.mark.slow
def test_a_run_in_which_each_device_has_its_own_clock_can_be_continued(tmp_path):
    steps = (
        AttackStep("wake", 0, wait=50_000),
        AttackStep("receive", 1, messages=(1,)),
        AttackStep("wake", 0, wait=900_000),
        AttackStep("receive", 1, messages=(2,)),
    )
    config = written(tmp_path, STYLES["timers"], attack=Attack(steps=steps))
    outcomes = [compare_with_runs(situation) for situation in situations(config)]
    assert len(outcomes) == 5


@pytest.mark.slow
@pytest.mark.parametrize("from_situation", [False, True])
def test_a_run_that_a_search_has_found_can_be_continued(from_situation, tmp_path):
    config = written(tmp_path, ["send, listen", "listen, send"])
    options = (
        options_from(Situation.at_step(config, 1)) if from_situation else SearchOptions(config)
    )
    [run] = Explorer(replace(options, faults=Faults(duplicates=1))).random_runs(1)
    original = final_state(run.replay_config())
    for situation in situations(run.replay_config()):
        assert original <= compare_with_runs(situation, faults=Faults(duplicates=1))


@pytest.mark.parametrize("step", [0, 1], ids=["before run returns", "afterward"])
def test_a_cue_outlives_the_run_of_its_device(step, tmp_path):
    config = written(tmp_path, ["", "send to itself, listen from the other, send"])
    config = branch(config, (step, "cue 0 serve"))
    seen = compare_with_runs(Situation.at_step(config, step))
    assert final_state(config) <= seen


@pytest.mark.slow
def test_two_cues_of_an_ended_device_are_both_finished(tmp_path):
    config = written(tmp_path, ["", "send, send"])
    config = branch(config, (1, "cue 0 listen"), (1, "cue 0 listen"))
    assert final_state(config) <= compare_with_runs(Situation.at_step(config, 1))


def test_constructors_may_have_filled_a_list_of_their_class(tmp_path):
    plans = ["send, read indices", "listen, read indices"]
    config = written(tmp_path, plans, constructor="self.indices.append(self.index)")
    assert final_state(config) <= compare_with_runs(Situation.at_step(config, 0))
