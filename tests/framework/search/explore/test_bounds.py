"""A search within bounds covers what its verdict claims, and the verdict names every bound."""

import random
from contextlib import suppress

import pytest

from emulators.engine.scenarios.network import Network
from emulators.engine.scenarios.schedule_options import Bounds
from emulators.search.explore.answer import BOUNDED, HOLDS, REACHED, UNVIOLATED, VIOLATED
from emulators.search.explore.fault_model import Faults
from emulators.search.explore.search import default_search
from tests.framework.command_line import command
from tests.framework.fresh_seed import list_seeds
from tests.framework.search.explore.bounded_runs import (
    Subject,
    condition_on,
    has_shown,
    random_bounds,
    random_plans,
)
from tests.framework.search.explore.exhaustive_runs import NONE, TooMany
from tests.framework.search.explore.search_helpers import CRASH, LOSS, ask, ask_about

DUPLICATE = Faults(duplicates=1)
RESTART = Faults(restarts=1)
FAULTS = [
    *(NONE, LOSS, DUPLICATE, CRASH, RESTART, Faults(duplicates=2)),
    *(Faults(losses=1, duplicates=1), Faults(duplicates=1, crashes=1)),
    Faults(losses=1, restarts=1),
]

# -- against every run


def small_subject(folder, rng, faults=NONE, devices=2, in_rounds=False):
    """Return a random program that has few schedules."""
    while True:
        has_victim = (faults.crashes or faults.restarts) and rng.random() < 0.6
        victims = (rng.randrange(devices),) if has_victim else ()
        fifo = rng.random() < 0.4
        plans = random_plans(rng, devices)
        subject = Subject(folder, plans, faults, fifo, victims, in_rounds=in_rounds, max_runs=150)
        with suppress(TooMany):
            if len(subject.runs) > 1:
                return subject


def test_another_device_may_act_before_a_step_that_shows_only_after_a_draw(tmp_path):
    Subject(tmp_path, [["send", "wait", "draw"], ["listen"]]).check()


@pytest.mark.slow
@pytest.mark.random
@pytest.mark.parametrize("seed", list_seeds(usual=3, fresh=12))
@pytest.mark.parametrize("faults", FAULTS, ids=str)
def test_any_combination_of_bounds_covers_what_it_claims(faults, seed, tmp_path):
    rng = random.Random(f"{seed} {tuple(faults)}")
    subject = small_subject(tmp_path, rng, faults)
    subject.check()
    for _ in range(5):
        subject.check(**random_bounds(rng))


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(24))
def test_bounds_cover_what_they_claim_in_rounds(seed, tmp_path):
    rng = random.Random(seed)
    subject = small_subject(tmp_path, rng, devices=3, in_rounds=True)
    for _ in range(5):
        subject.check(**random_bounds(rng, devices=3) | {"timeouts": False})


@pytest.mark.slow
@pytest.mark.parametrize("faults", [Faults(losses=1, duplicates=1), CRASH], ids=str)
@pytest.mark.parametrize("limit", [{"depth": 4}, {"states": 30}, {}], ids=str)
def test_several_processes_cover_what_they_claim(faults, limit, tmp_path):
    plans = [["send", "send hello"], ["listen", "show", "listen"]]
    Subject(tmp_path, plans, faults, max_runs=1000).check(jobs=2, **limit)


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("faults", [NONE, CRASH, RESTART], ids=str)
@pytest.mark.parametrize("bounds", [Bounds(1), Bounds(2), Bounds(1, eager=True)], ids=str)
def test_a_worker_enters_as_often_as_in_the_runs(bounds, faults, tmp_path):
    subject = Subject(
        tmp_path,
        [["work", "show", "work"], []],
        faults,
        victims=(0,) if faults else (),
        bounds=bounds,
    )
    subject.check()
    subject.check(depth=3)


@pytest.mark.slow
@pytest.mark.parametrize("faults", [LOSS, DUPLICATE], ids=str)
def test_a_message_to_oneself_can_be_lost_or_duplicated(faults, tmp_path):
    plans = [["wait", "receive", "send to itself", "listen", "receive"], []]
    Subject(tmp_path, plans, faults).check()


def test_a_device_can_crash_between_what_a_property_sees_and_its_first_send(tmp_path):
    (tmp_path / "relayed.py").write_text(RELAYED, encoding="utf-8")
    checks = (f"{tmp_path / 'relayed.py'}:Relayed",)
    answer = ask_about(tmp_path, RELAYS, checks=checks, faults=CRASH, strategy="bfs")
    assert answer.verdict == VIOLATED


RELAYS = """
if self.index == 0:
    self.medium.send(Note(0, 1))
else:
    self.medium.wait_for_message()
    self.medium.send(Note(1, 0))
"""
RELAYED = """
from emulators.execution.properties.property import Property

class Relayed(Property):
    owes = False

    def on_receive(self, event):
        self.owes = True

    def on_send(self, event):
        self.owes = False

    def on_crash(self, event):
        if self.owes:
            self.violated("it crashes before it relays")
"""


@pytest.mark.sampled(every=10)
@pytest.mark.parametrize("strategy", ["bfs", "dfs"])
@pytest.mark.parametrize("fifo", [False, True])
@pytest.mark.parametrize("texts", [("hello", 0), (0, 0), ("hello", "hello")], ids=str)
def test_a_goal_is_reached_exactly_if_some_run_reaches_it(texts, fifo, strategy, tmp_path):
    subject = Subject(tmp_path, [["send", "send hello"], ["listen", "listen"]], DUPLICATE, fifo)
    shown = (*((0, text) for text in texts), "end")
    goal = condition_on(lambda view: dict(view)[1] == shown)
    _, answer = subject.search(goals=(goal,), strategy=strategy)
    is_reachable = any(goal.test(view) for view in subject.views)
    assert answer.verdict == (REACHED if is_reachable else HOLDS)


@pytest.mark.slow
@pytest.mark.parametrize("strategy", ["random", "pct"])
def test_random_walks_see_only_what_some_run_shows(strategy, tmp_path):
    subject = Subject(tmp_path, [["send", "draw", "send"], ["receive", "show", "listen"]], LOSS)
    seen, answer = subject.search(strategy=strategy, states=15)
    assert answer.verdict == UNVIOLATED
    assert seen <= subject.views


# -- stages

COUNTS_MESSAGES = """
class Program(Device):
    serves = True
    got = 0

    def run(self):
        if self.index == 0:
            self.medium.send(Note(0, 1, "first"))
            self.medium.wait_for_message()
            self.medium.send(Note(0, 1, "second"))
            return
        while True:
            text = self.medium.wait_for_message().text
            assert text == "second" or self.got < 2, "the first message comes again"
            self.got += 1
            if self.got == 1:
                self.medium.send(Note(1, 0))
"""


@pytest.mark.parametrize("stages", [(1,), (2,), (1, 2)], ids=str)
def test_a_message_from_before_the_stages_can_be_repeated_after_them(stages, tmp_path):
    conditions = tuple(f"device[1].got == {count}" for count in stages)
    answer = ask_about(tmp_path, COUNTS_MESSAGES, stages=conditions, faults=DUPLICATE)
    assert "comes again" in answer.counterexample.violation.reason


@pytest.mark.sampled(every=8)
@pytest.mark.parametrize(
    ("plans", "faults", "options"),
    [
        ([["send", "send hello"], ["listen", "show", "listen", "listen"]], DUPLICATE, {}),
        ([["send", "send hello"], ["listen", "show", "listen for a time"]], LOSS, {}),
        ([["send", "listen"], ["listen", "show", "send", "listen"]], CRASH, {}),
        ([["send"], ["listen", "show", "listen"]], RESTART, {}),
        ([["listen for a time", "send"], ["send", "listen", "show"]], NONE, {"timeouts": True}),
        ([["send", "listen for a time"], ["listen", "show", "send"]], NONE, {"timeouts": True}),
    ],
    ids=str,
)
@pytest.mark.parametrize("fifo", [False, True])
def test_a_fault_or_timeout_on_the_way_does_not_miss_a_stage(
    plans, faults, options, fifo, tmp_path
):
    subject = Subject(tmp_path, plans, faults, fifo, victims=(1,) if faults.restarts else ())
    stage = has_shown(1, 1)
    seen, _ = subject.search(stages=(stage,), **options)
    assert {view for view in subject.views if stage.test(view)} <= seen


def test_a_stage_says_which_runs_it_gives_up(tmp_path):
    answer = ask_about(tmp_path, COUNTS_MESSAGES, stages=("device[1].got == 1",), faults=LOSS)
    limit = "more than 2 moves, plus 2 for each fault,"
    assert answer.because == [f"gave up runs that take {limit} to reach device[1].got == 1"]


@pytest.mark.slow
def test_a_stage_still_makes_a_search_with_faults_smaller():
    options = {"checks": ("one_leader",), "faults": DUPLICATE, "strategy": "bfs"}
    staged = ask("ChangRoberts", stages=("device[2].leader == 2",), **options)
    unreached = ask("ChangRoberts", stages=("device[2].leader == 9",), **options)
    assert staged.states < unreached.states


def test_a_stage_that_only_pruned_states_reach_says_so(tmp_path):
    condition = ("device[1].got == 1",)
    answer = ask_about(tmp_path, COUNTS_MESSAGES, stages=condition, prunes=condition)
    assert answer.because[-1].endswith("never reached, except perhaps in those states")


# -- depth


@pytest.mark.parametrize(
    "options",
    [{"strategy": "bfs"}, {"strategy": "dfs"}, pytest.param({"jobs": 2}, marks=pytest.mark.slow)],
    ids=str,
)
def test_a_deadlock_after_the_last_move_is_within_the_depth(options, tmp_path):
    source = "self.medium.send(Note(self.index, 1 - self.index))\nthreading.Event().wait()"
    assert ask_about(tmp_path, source, depth=2, **options).verdict == VIOLATED


def test_the_default_strategy_searches_as_deep_as_it_is_told(monkeypatch):
    monkeypatch.setattr(default_search, "FIRST_SEARCH_STATES", 3)
    answer = ask("Centralised", depth=5)
    assert answer.because == ["stopped at --depth: all schedules of 5 moves"]


def test_a_bound_of_one_move_is_named_in_the_singular():
    assert ask("Centralised", depth=1).because == ["stopped at --depth: all schedules of 1 move"]


@pytest.mark.parametrize("check", ["can_finish", "livelock"])
@pytest.mark.parametrize("limit", [{"depth": 3}, {"states": 30, "strategy": "bfs"}], ids=str)
def test_a_check_of_all_states_is_undecided_if_the_search_stops_early(check, limit):
    answer = ask("TokenRing", checks=(check,), **limit)
    assert str(answer.judgements[0]).startswith(f"{check}: cannot tell: it needs all states")


@pytest.mark.parametrize("check", ["can_finish", "livelock"])
def test_explore_cannot_tell_if_a_check_of_all_states_is_undecided(check):
    ring = ("--lecture", 4, "--algorithm", "TokenRing")
    status, out, _ = command("explore", *ring, "--check", check, "--depth", 3)
    assert (status, f"Cannot tell: {check} needs all states" in out) == (3, True)


# -- symmetry

TELLS_TWO = """
if self.index == 0:
    first = self.medium.wait_for_message()
    second = self.medium.wait_for_message()
    assert first.source != second.source
else:
    self.medium.send(Note(self.index, 0))
"""


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("faults", [NONE, LOSS, DUPLICATE], ids=str)
@pytest.mark.parametrize("depth", [None, 2, 3, 4])
def test_symmetry_changes_no_verdict(faults, depth, tmp_path):
    options = {"devices": 3, "faults": faults, "depth": depth, "strategy": "bfs"}
    plain = ask_about(tmp_path, TELLS_TWO, **options)
    symmetric = ask_about(tmp_path, TELLS_TWO, symmetric=(1, 2), **options)
    assert (symmetric.verdict, symmetric.because) == (plain.verdict, plain.because)


# -- what was not tried


def test_a_random_float_is_a_bound(tmp_path):
    answer = ask_about(tmp_path, "assert random.random() < 0.9", strategy="bfs")
    assert (answer.verdict, answer.is_complete) == (BOUNDED, False)
    assert answer.because == ["for random floats, only 4 evenly spaced values were tried (--draws)"]


def test_a_draw_whose_outcomes_are_all_tried_is_no_bound(tmp_path):
    answer = ask_about(tmp_path, "random.randrange(6)", bounds=Bounds(most=6))
    assert answer.verdict == HOLDS


@pytest.mark.parametrize(
    ("scenario", "options", "phrase"),
    [
        ({"link": [{"from": 0, "to": 1, "fifo": True}]}, {}, "reordered messages"),
        ({}, {"fifo": True, "kind": "sync"}, "reordered messages"),
        ({"link": [{"from": 0, "loss": 0.1}]}, {}, "losses on other channels"),
        ({"link": [{"from": 0, "duplicate": 0.1}]}, {}, "duplicates on other channels"),
        ({"crash": [{"device": 0, "at": "3r"}]}, {}, "other victims"),
        ({}, {"bounds": Bounds(work=1, eager=True)}, "later requests to enter"),
    ],
    ids=str,
)
def test_a_verdict_names_what_the_options_and_the_scenario_rule_out(scenario, options, phrase):
    question = {"devices": 2, "depth": 1, "strategy": "bfs"}
    assert phrase not in ask("TokenRing", **question).not_tried
    answer = ask("TokenRing", network=Network.parse(scenario), **question, **options)
    assert phrase in answer.not_tried
