"""Lecture 13: the given bank, snapshots that overlap, and what FIFO is good for."""

import re

import pytest

from emulators.execution.runs.run import RunConfig, prepared
from lectures.lecture13_bank.properties import ChannelStates, Conservation, ConsistentCut
from lectures.lecture13_bank.record_rules import ClosingRule, MoneyRules
from tests.exercise_runs import SOLUTIONS, run

KINDS = ["sync", "async"]


def violations(seed, kind="async", devices=6, **settings):
    """Run the solution; what its snapshots violate."""
    judges = [Conservation(), ConsistentCut(), ChannelStates()]
    config = RunConfig(13, "Bank", kind, devices, seed, SOLUTIONS, settings=settings)
    with prepared(config, quiet=True, properties=judges) as made:
        result = made.go()
    assert result.failures == [] or any(judge.violation for judge in judges)
    return [judge.name for judge in judges if judge.violation]


# -- the template


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("kind", KINDS)
def test_no_money_is_lost_between_the_nodes(kind):
    result = run(13, "Bank", kind, devices=8)
    balances = [int(balance) for balance in re.findall(r"balance (\d+)", result.output)]
    assert len(balances) == 6
    assert sum(balances) == 6000


@pytest.mark.slow
def test_devices_say_what_they_are():
    result = run(13, "Bank", devices=4, settings={"TRANSFERS": 0})
    names = [device.appearance()["name"] for device in result.devices]
    assert names == ["node 0", "node 1", "observer", "master"]


# -- the solution


@pytest.mark.slow
def test_snapshots_overlap():
    result = run(13, "Bank", "async", 8, solution=True, settings={"SNAPSHOTS": 6})
    cuts = [event.subject for event in result.trace if event.kind == "cut"]
    assert sorted(cuts) != cuts
    assert len(cuts) == 6 * 6


@pytest.mark.slow
def test_without_fifo_snapshots_are_wrong():
    broken = [seed for seed in range(8) if violations(seed, FIFO=False)]
    assert len(broken) > 4


@pytest.mark.slow
def test_the_records_of_a_correct_bank_are_checked_without_copying_a_node(monkeypatch):
    monkeypatch.delattr(
        "emulators.execution.properties.snapshots.plain_snapshot.SnapshotCache.snapshot"
    )
    rules = [ClosingRule(), MoneyRules()]
    run(13, "Bank", "async", devices=8, solution=True, properties=rules)
    assert [(rule.violation, rule.not_judged()) for rule in rules] == [(None, "")] * 2
