"""Lecture 19: the accounts, the scenarios of a student, and whom the properties excuse."""

import json

import pytest

from emulators.engine.scenarios.network import Network
from emulators.support.base.errors import UsageError
from tests.exercise_runs import SOLUTIONS, run
from tests.framework.command_line import command

pytestmark = pytest.mark.slow
DOWN = {"crash": [{"device": 0, "at": 3}]}
UNHEARD = {
    "link": [{"from": 1, "to": 0, "loss": 1}],
    "crash": [{"device": 1, "at": 3, "recovery": 20}],
}


def solved(algorithm="TwoPhaseCommit", scenario=None, **options):
    network = scenario and Network.parse(scenario)
    return run(19, algorithm, solution=True, checks=("all",), network=network, **options)


def test_one_phase_commit_loses_money_at_a_closed_account():
    result = run(19, "OnePhaseCommit", settings={"CLOSED": 2}, checks=("all",))
    assert "Bank 1: balance 90, committed\nBank 2: balance 100, refused" in result.output
    assert [violation.property for violation in result.violations] == ["atomicity"]


def test_an_account_survives_a_crash_although_the_bank_does_not_name_it():
    result = solved(scenario={"crash": [{"device": 1, "at": 6, "recovery": 2}]}, devices=4)
    assert "Bank 1: balance 80, committed" in result.output


@pytest.mark.parametrize("algorithm", ["TwoPhaseCommit", "CooperativeCommit"])
def test_banks_that_are_all_uncertain_are_shown_so_and_break_no_promise(algorithm):
    result = solved(algorithm, DOWN)
    assert [bank.appearance()["role"] for bank in result.devices[1:]] == ["uncertain"] * 2
    assert not result.violations


def test_asking_the_others_ends_the_wait_of_a_scenario_that_blocks():
    assert "still locked" in solved(settings={"SHOW": "commit"}).output
    assert "still locked" not in solved("CooperativeCommit", settings={"SHOW": "commit"}).output


@pytest.mark.parametrize("options", [{"max_rounds": 2}, {"scenario": UNHEARD}])
def test_a_bank_is_not_blamed_while_it_has_had_no_time_without_faults(options):
    result = solved(**options)
    assert "still locked" in result.output
    assert not result.violations


def test_a_scenario_that_the_file_lacks_is_refused():
    with pytest.raises(UsageError, match="BLOCKING has no scenario"):
        solved(settings={"SHOW": "comit"})


def test_a_paused_coordinator_is_not_said_to_be_down(tmp_path):
    scenario = tmp_path / "pause.toml"
    scenario.write_text("[[pause]]\ndevice = 0\nfrom = 2\nto = 100000\n", encoding="utf-8")
    options = ("--lecture", 19, "--algorithm", "TwoPhaseCommit", "--network", scenario)
    done = command("--exercises", SOLUTIONS, *options, "--check", "all")
    assert "wait for the coordinator, which is paused" in done.out
    assert "is down" not in done.out


def test_a_blocked_commit_says_who_waits_for_whom():
    options = ("--lecture", 19, "--algorithm", "TwoPhaseCommit", "--crash", "0@3", "--json")
    done = command("--exercises", SOLUTIONS, *options, "--check", "all")
    result = json.loads(done.out)
    headline = "Blocked: banks 1 and 2 wait for the coordinator, which is down;"
    assert (done.status, result["verdict"]["tone"]) == (0, "open")
    assert result["verdict"]["text"].startswith(headline)
    assert [found["holds"] for found in result["properties"] if found["name"] == "all_decide"] == [
        None
    ]


def test_a_search_sees_what_the_accounts_do():
    program = ("--lecture", 19, "--algorithm", "TwoPhaseCommit", "--exercises", SOLUTIONS)
    said = command(
        "explore", *program, "--devices", 2, "--states", 60, "--strategy", "bfs", "--show-all"
    ).out
    assert "atomicity is not violated" in said
