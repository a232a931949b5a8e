"""Lecture 3: what the properties of clocks say, and the given code."""

import re

import pytest

from emulators.engine.scenarios.network import Network
from tests.exercise_runs import SOLUTIONS, run
from tests.framework.command_line import command
from tests.framework.teaching.grading.suites import judging

pytestmark = pytest.mark.slow


def report(tmp_path, algorithm, old, new, kind="async"):
    """What a run prints of the reference with one mistake."""
    source = (SOLUTIONS / "exercise3.py").read_text(encoding="utf-8")
    assert old in source
    (tmp_path / "exercise3.py").write_text(source.replace(old, new), encoding="utf-8")
    asked = ("--lecture", 3, "--algorithm", algorithm, "--type", kind, "--seed", 1)
    answer = command(*asked, "--exercises", tmp_path, "--quiet", "--check", "all")
    return answer.out + answer.err


def test_wall_clocks_let_a_message_arrive_before_it_is_sent():
    (violation,) = run(3, "WallClocks", "async", checks=("all",)).violations
    assert [kind for kind, *_ in violation.events] == ["send", "receive"]


def test_a_report_names_the_chain_between_two_events(tmp_path):
    said = report(
        tmp_path, "VectorClocks", "first != second and", "sum(second) - sum(first) < 5 and"
    )
    assert "the chain: event 1 of device 0 (stamp [1,0,0]) → event 2 of device 0" in said


def test_a_report_says_that_no_chain_leads_between_concurrent_events(tmp_path):
    said = report(tmp_path, "VectorClocks", "max(mine, theirs)", "max(mine, theirs) + 1")
    assert "no chain leads from event" in said


@pytest.mark.parametrize(
    ("algorithm", "old"),
    [("LamportClocks", "return self.time"), ("VectorClocks", "return list(self.vector)")],
)
def test_a_method_that_returns_no_stamp_is_told_so(tmp_path, algorithm, old):
    assert "returns the stamp None" in report(tmp_path, algorithm, old, "pass")


@pytest.mark.parametrize("algorithm", ["Cristian", "Ntp"])
def test_clocks_are_set_in_rounds_too(algorithm):
    asked = ("--lecture", 3, "--algorithm", algorithm, "--type", "sync", "--seed", 2, "--quiet")
    assert "bounded_error holds" in command(*asked, "--exercises", SOLUTIONS, "--check", "all").out


def test_a_client_that_holds_up_the_rounds_is_not_blamed_for_its_clock(tmp_path):
    said = report(tmp_path, "Cristian", "self.pause(", "__import__('time').sleep(", "sync")
    assert "cannot tell" in said
    assert "self.pause" in said


def test_a_client_without_answers_is_not_blamed_for_its_clock():
    silent = Network.parse({"loss": 1.0})
    result = run(3, "Ntp", "async", 2, solution=True, checks=("all",), network=silent, max_time=20)
    assert result.violations == []


def verdict_on(tmp_path, case, old, new):
    """The verdict of one case on the reference with one change."""
    source = (SOLUTIONS / "exercise3.py").read_text(encoding="utf-8")
    assert old in source
    (tmp_path / "exercise3.py").write_text(source.replace(old, new), encoding="utf-8")
    graded = judging(3, tmp_path, seeds=1, evidence=False)
    return graded.grade(graded.cases[case])


def test_a_right_comparison_earns_its_point_although_the_stamps_are_wrong(tmp_path):
    assert verdict_on(tmp_path, "two_stamps_are_compared", "max(mine,", "min(mine,").has_full_points


def test_an_accurate_client_that_asks_too_often_breaks_only_a_rule(tmp_path):
    verdict = verdict_on(tmp_path, "cristian_keeps_up_with_drift", "self.pause(INTERVAL)", "pass")
    assert verdict.only_rule


def test_a_comparison_for_three_devices_only_earns_nothing(tmp_path):
    old = "zip(first, second, strict=True)"
    new = "[(first[i], second[i]) for i in range(3)]"
    assert verdict_on(tmp_path, "two_stamps_are_compared", old, new).points == 0


def test_the_bound_on_a_clock_is_given_as_an_allowance(tmp_path):
    said = " ".join(report(tmp_path, "Cristian", "round_trip / 2", "-round_trip / 2").split())
    assert re.search(r"an allowance of 0.030 s for drift and 0.0\d\d s for unequal delays", said)
