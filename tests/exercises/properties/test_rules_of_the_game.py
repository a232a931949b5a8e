"""The rules of lecture 15: each fires at the answer that breaks it, and spares other designs."""

import pytest

from tests.exercise_runs import SOLUTIONS, run

pytestmark = pytest.mark.slow
RULES = ("own_stamps", "majorities", "write_back")
LATE = {"level": 2, "OPERATIONS_PER_CLIENT": 6, "SHARE_OF_READS": 0.5}
SAME_STAMP = ("return (self.counter, self.index)", "return (greatest[0] + 1, 0)")


def violations(folder, *edits, algorithm="ReplicationNetwork", devices=8, seeds=3, **settings):
    """Return the first reason of each rule that the edited reference solution breaks."""
    text = (SOLUTIONS / "exercise15.py").read_text(encoding="utf-8")
    for old, new in edits:
        assert old in text
        text = text.replace(old, new)
    (folder / "exercise15.py").write_text(text, encoding="utf-8")
    options = {"exercises": folder, "checks": RULES, "settings": LATE | settings}
    found = {}
    for seed in range(seeds):
        result = run(15, algorithm, "async", devices, seed, **options)
        assert result.failures == []
        found = {violation.property: violation.reason for violation in result.violations} | found
    return found


def test_half_of_the_nodes_are_too_few_although_nothing_has_come_of_it(tmp_path):
    found = violations(tmp_path, algorithm="WrongMajorityNetwork", seeds=1, NUMBER_OF_CLIENTS=3)
    assert "it has heard from 2 of 4 nodes" in found["majorities"]


def test_a_read_that_does_not_write_back_breaks_only_that_rule(tmp_path):
    found = violations(tmp_path, algorithm="NoWriteBackNetwork", devices=9, SHARE_OF_READS=0.7)
    assert list(found) == ["write_back"]


def test_two_values_under_one_stamp_are_reported(tmp_path):
    found = violations(tmp_path, SAME_STAMP, SHARE_OF_READS=0.3)
    assert "have the same stamp" in found["own_stamps"]


def test_the_values_themselves_may_break_a_tie(tmp_path):
    edits = [
        ("request.stamp > self.stamp", "(request.stamp, request.value or 0) > self.held()"),
        ("lambda answer: answer.stamp", "lambda answer: (answer.stamp, answer.value or 0)"),
        (
            "    def quorum(",
            "    def held(self): return self.stamp, self.value or 0\n    def quorum(",
        ),
    ]
    assert violations(tmp_path, SAME_STAMP, *edits, SHARE_OF_READS=0.3) == {}


@pytest.mark.parametrize(
    ("packed", "unpacked"),
    [("repr(value).encode()", "eval(self.packed)"), ("-(value or 0)", "-self.packed or None")],
    ids=["bytes", "another number"],
)
def test_values_that_cannot_be_seen_in_messages_are_no_false_alarm(tmp_path, packed, unpacked):
    hidden = (
        "    def __init__(self, stamp, value):\n"
        "        self.stamp = stamp\n"
        f"        self.packed = {packed}\n"
        f"    value = property(lambda self: {unpacked})\n"
    )
    edits = [("@dataclass\n", ""), ("    stamp: Stamp\n    value: object\n", hidden)]
    assert violations(tmp_path, *edits, seeds=2) == {}


def test_reads_that_never_ask_are_those_of_task_2(tmp_path):
    assert violations(tmp_path, algorithm="WriteAllNetwork", seeds=1) == {}


@pytest.mark.parametrize(("algorithm", "broken"), [("Leader", []), ("Replication", ["majorities"])])
def test_only_a_leader_may_answer_some_reads_by_itself(tmp_path, algorithm, broken):
    start = "-> ClientReadResponse | None:\n"
    local = (start, f"{start}        if request.number > 8: return ClientReadResponse(None)\n")
    assert list(violations(tmp_path, local, algorithm=f"{algorithm}Network", seeds=1)) == broken
