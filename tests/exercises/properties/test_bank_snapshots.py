"""Snapshots are judged: consistent cuts, exact channels, no money made or lost."""

import pytest

from emulators.execution.runs.run import RunConfig, prepared
from tests.exercise_runs import run
from tests.exercises.pasted_solutions import pasted

pytestmark = pytest.mark.slow
ALL = ("conservation", "consistent_cut", "channel_states")
FREE = {"BALANCE": 200, "TRANSFERS": 12, "SNAPSHOTS": 4}
SCRIPT = """StartMaster
CreateNode 7 100
CreateNode 8 100
CreateNode 9 0
Send 7 8 10
BeginSnapshot 8
Send 7 8 20
Send 8 9 5
Receive 9 8
Receive 9 8
Receive 8 7
Receive 8 7
ReceiveAll
CollectState
"""
EARLY = SCRIPT.replace("BeginSnapshot 8\n", "BeginSnapshot 8\nCollectState\n")


def reasons(result):
    """What the properties say about a run."""
    return {violation.property: violation.reason for violation in result.violations}


def bank(kind="async", seed=1, devices=6, **options):
    return run(13, "Bank", kind, devices, seed, checks=ALL, **options)


NOTES = "record.channels[message.source].append(message.amount)"
RECORDS = "self.record(snapshot)\n"


@pytest.mark.parametrize(
    ("old", "new", "settings", "name", "end"),
    [
        (NOTES, "pass", FREE, ALL[0], "was lost"),
        ("source in record.open:", "source in record.channels:", FREE, ALL[0], "was created"),
        (
            *(NOTES, "pass", {"SCRIPT": SCRIPT}, ALL[2]),
            "snapshot 1: the state of channel 7 -> 8 is nothing, but 10, 20 was in transit",
        ),
        (
            *(RECORDS, f"{RECORDS}        self.records[snapshot].open.clear()\n"),
            *({"SCRIPT": EARLY}, ALL[2]),
            "snapshot 1: channel 7 -> 8 is complete before both ends have recorded",
        ),
    ],
    ids=["not recorded", "recorded too late", "names of the script", "complete too early"],
)
def test_a_mistake_in_the_solution_is_found_at_some_seed(tmp_path, old, new, settings, name, end):
    text = pasted("exercise13")
    assert text.count(old) == 1
    (tmp_path / "exercise13.py").write_text(text.replace(old, new), encoding="utf-8")
    devices = 5 if "SCRIPT" in settings else 6
    runs = (bank("async", n, devices, exercises=tmp_path, settings=settings) for n in range(20))
    assert next(filter(None, map(reasons, runs)))[name].endswith(end)


def test_snapshots_that_are_never_complete_are_not_said_to_hold(tmp_path):
    text = pasted("exercise13").replace(".open.discard(message.source)", "")
    (tmp_path / "exercise13.py").write_text(text, encoding="utf-8")
    config = RunConfig(13, "Bank", "sync", 4, 1, tmp_path, checks=ALL, max_rounds=100)
    with prepared(config, quiet=True) as made:
        judges = made.go().properties
    assert [judge.not_judged() for judge in judges] == [
        *("no snapshot is complete", ""),
        "no complete record of a channel was collected",
    ]


RULES = ("token_rules", "closing_rule", "money_rules")


def changed(folder, old, new, script):
    text = pasted("exercise13")
    assert text.count(old) == 1
    (folder / "exercise13.py").write_text(text.replace(old, new), encoding="utf-8")
    options = {"exercises": folder, "settings": {"SCRIPT": script}, "checks": (*ALL, *RULES)}
    return reasons(run(13, "Bank", "sync", script.count("CreateNode") + 2, 1, **options))


def test_a_wrong_record_is_reported_although_nobody_collects_it(tmp_path):
    found = changed(tmp_path, NOTES, "pass", SCRIPT.replace("CollectState", ""))
    assert list(found) == ["money_rules"]


def test_a_node_may_record_for_a_snapshot_that_was_over_before_it_joined(tmp_path):
    credit = "        self.balance += message.amount\n        for record"
    late = "        if self.number == 10:\n            self.begin_snapshot(1)\n"
    script = f"{SCRIPT}CreateNode 10 0\nSend 7 10 1\nReceiveAll\n"
    assert changed(tmp_path, credit, late + credit, script) == {}


def test_the_marker_rules_are_not_blamed_for_channels_that_are_not_fifo():
    options = {"solution": True, "settings": {"FIFO": False}, "checks": (*ALL, *RULES)}
    found = reasons(run(13, "Bank", "async", 6, 1, **options))
    assert found
    assert found.keys().isdisjoint(RULES)


def test_a_rule_that_is_not_written_yet_is_not_broken():
    assert reasons(run(13, "Bank", "async", 5, 1, checks=RULES)) == {}


def test_a_node_that_is_never_created_takes_the_tokens_that_it_is_sent(tmp_path):
    """Recordings of such programs have these events."""
    text = pasted("exercise13").replace("in self.others:", "in {0, 1, 2, 3} - {self.index}:")
    (tmp_path / "exercise13.py").write_text(text, encoding="utf-8")
    result = bank(exercises=tmp_path, settings={"SCRIPT": SCRIPT})
    assert {event.device for event in result.trace.of("cut")} == {0, 1, 2, 3}
