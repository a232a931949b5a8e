"""Lecture 20: the given replicas, and which values the updates of a run allow."""

import pytest

from emulators.api.suites import Submission
from emulators.engine.scenarios.network import Network
from emulators.execution.properties.guarded_calls import takes_raw_events
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import load_mutants
from emulators.teaching.grading.verdicts.single_case import grade_case
from lectures.lecture20_eventual_consistency.given import TwoPhaseSet, snapshot
from lectures.lecture20_eventual_consistency.properties import (
    Convergence,
    NoUpdateLost,
    RightValues,
)
from lectures.lecture20_eventual_consistency.specifications import (
    AddWins,
    LastWrite,
    ReplicaUpdate,
    Sum,
)
from tests.exercise_runs import SOLUTIONS, run

pytestmark = pytest.mark.slow
CUT_OFF = Network.parse({"partition": [{"groups": [[0], [1, 2]], "heal": "3s"}]})


def update(number, method, argument, surely=(), perhaps=()):
    return ReplicaUpdate(number, number, method, argument, frozenset(surely), frozenset(perhaps))


def values(result):
    return {str(snapshot(device.value())) for device in result.devices}


@pytest.mark.parametrize("kind", ["sync", "async"])
def test_sending_once_is_enough_until_a_message_is_lost(kind):
    assert len(values(run(20, "SendOnce", kind, devices=3))) == 1
    assert len(values(run(20, "SendOnce", kind, devices=3, network=CUT_OFF))) == 2


@pytest.mark.parametrize("kind", ["sync", "async"])
def test_anti_entropy_mends_a_partition(kind):
    assert len(values(run(20, "SharedSet", kind, solution=True, devices=3, network=CUT_OFF))) == 1


def test_a_counter_has_its_own_updates_and_any_of_those_that_may_have_arrived():
    own = update(0, "increment", 1)
    up = update(1, "increment", 4)
    down = update(2, "decrement", 2)
    allowed = [v for v in range(-9, 9) if not Sum().find_objection(v, [own], [own, up, down])]
    assert allowed == [-1, 1, 3, 5]


def test_a_write_overwrites_only_what_its_replica_has_surely_seen():
    first = update(0, "write", "a")
    after_any_message = [first, update(1, "write", "b", perhaps=[0])]
    after_reading = [first, update(1, "write", "b", surely=[0], perhaps=[0])]
    assert not LastWrite().find_objection("a", after_any_message, after_any_message)
    assert LastWrite().find_objection("a", after_reading, after_reading)


@pytest.mark.parametrize(
    ("surely", "perhaps", "allowed"),
    [([], [], [["tea"]]), ([], [0], [[], ["tea"]]), ([0], [0], [[]])],
)
def test_an_add_stays_unless_a_remove_may_have_seen_it(surely, perhaps, allowed):
    both = [update(0, "add", "tea"), update(1, "remove", "tea", surely, perhaps)]
    sets = [snapshot(()), snapshot({"tea"})]
    assert [value for value in sets if not AddWins().find_objection(value, both, both)] == allowed


def test_a_set_is_shown_in_the_same_way_in_every_run():
    replica = run(20, "SendOnce", "async", devices=2).devices[0]
    replica.data.elements = {"tea", "jam"}
    assert replica.appearance() == {"values": {"value": "{jam, tea}"}}


def test_a_value_that_was_overwritten_may_be_written_again():
    writes = [update(n, "write", text, range(n), range(n)) for n, text in enumerate("aba")]
    assert not LastWrite().find_objection("a", writes, writes)
    assert LastWrite().find_objection("b", writes, writes)


def test_an_empty_text_can_be_seen_in_a_set():
    assert str(snapshot({"", "tea"})) == '{"", tea}'


def test_the_deltas_of_a_two_phase_set_may_come_in_any_order():
    first = TwoPhaseSet(0, 2)
    second = TwoPhaseSet(1, 2)
    for delta in reversed([first.add("A"), first.add("B"), first.remove("A")]):
        second.merge(delta)
    assert second.value() == first.value() == {"B"}


def test_the_value_of_a_node_may_use_what_a_copy_of_it_lacks(tmp_path):
    text = (SOLUTIONS / "exercise20.py").read_text(encoding="utf-8")
    old = "for version in self.versions}"
    assert text.count(old) == 1
    text = text.replace(old, "for version in self.versions if self.medium.now >= 0}")
    (tmp_path / "exercise20.py").write_text(text, encoding="utf-8")
    far = Network.parse({"partition": [{"groups": [[0, 1, 2], [3, 4, 5]], "heal": "3s"}]})
    options = {"network": far, "checks": ("node_rules", "get_rule"), "max_time": 5}
    assert run(20, "Dynamo", "async", 6, exercises=tmp_path, **options).violations == []


def test_asking_the_stand_ins_at_once_breaks_only_a_rule(tmp_path):
    (variant,) = (mutant for mutant in load_mutants(20) if mutant.name == "stand_ins_at_once")
    submission = Submission(20, variant.write(tmp_path), evidence=False)
    verdicts = [
        grade_case(case, submission) for case in load_cases(20) if case.algorithm == "Dynamo"
    ]
    assert [(verdict.only_rule, verdict.points) for verdict in verdicts] == [(True, 0.75)] * 3


@pytest.mark.parametrize("property_class", [RightValues, Convergence, NoUpdateLost])
def test_the_properties_of_values_take_events_without_copies(property_class):
    assert takes_raw_events(property_class(Sum(), is_exact=True))
