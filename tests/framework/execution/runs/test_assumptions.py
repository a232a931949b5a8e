"""The verdict of a failed run says what the checks assume, if the run has gone beyond that."""

from contextlib import closing
from dataclasses import replace

import pytest

from emulators.engine.events.statistics import Statistics
from emulators.engine.scenarios.actions import Action
from emulators.engine.scenarios.network import Network
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.run_in_steps import config_of_branch, in_steps
from emulators.execution.runs.untolerated_faults import list_untolerated_faults
from emulators.execution.runs.verdict import verdict_of
from emulators.views.visualization.lookahead import build_current_result
from tests.framework.command_line import ROOT

SOLUTIONS = ROOT / "tests/solutions"
PAXOS = RunConfig(6, "PAXOS", "sync", 5, 1, SOLUTIONS)
RAFT = RunConfig(18, "Recovery", "async", 3, 1, SOLUTIONS)
MUTEX = RunConfig(4, "RicartAgrawala", "sync", 3, 1, SOLUTIONS)


def verdict_after(config, *lines):
    config, stepper = in_steps(with_default_checks(config))
    with closing(stepper):
        for line in lines:
            stepper.do(line)
        stepper.finish()
        return verdict_of(build_current_result(config_of_branch(config, stepper), stepper.emulator))


@pytest.mark.parametrize(
    ("config", "lines", "assumption"),
    [
        (PAXOS, ["partition 3 4"], "no partitions"),
        (MUTEX, ["cut 0 1"], "no cut links"),
        (MUTEX, ["crash 0", "isolate 1"], "no partitions and no crashes"),
        (PAXOS, ["crash 0", "crash 1", "crash 2"], "that at most 2 of the devices can be down"),
    ],
)
def test_failure_names_what_the_checks_assume(config, lines, assumption):
    verdict = verdict_after(config, *lines)
    assert f"; the checks of this exercise assume {assumption}" in str(verdict)


def test_endless_loss_is_beyond_checks_that_allow_losses():
    config = RunConfig(15, "LeaderNetwork", "sync", 7, 1, SOLUTIONS, max_rounds=300)
    assert "sent again and again eventually arrives" in verdict_after(config, "lose to 0").excuse


def test_failure_within_the_bounds_has_no_note_on_assumptions():
    verdict = verdict_after(replace(PAXOS, max_rounds=2), "crash 0")
    assert (verdict.tone, verdict.excuse) == ("bad", "")


@pytest.mark.parametrize(
    ("restarts", "phrases"), [(0, ["that a crashed device restarts"]), (1, [])]
)
def test_checks_with_restarts_are_not_said_to_assume_no_crashes(restarts, phrases):
    config = replace(RAFT, actions=(Action(0, "crash", 0),))
    statistics = Statistics(3)
    statistics.crashes, statistics.restarts = 1, restarts
    assert list(list_untolerated_faults(config, statistics, liars=())) == phrases


@pytest.mark.parametrize(
    ("violated", "phrases"), [("acknowledged_stored", []), ("termination", ["no lost messages"])]
)
def test_loss_is_no_excuse_for_a_property_that_the_suite_demands_under_loss(violated, phrases):
    network = Network.parse({"loss": 0.1}, "the test")
    config = RunConfig(8, "GfsNetwork", "sync", 7, 1, SOLUTIONS, network=network)
    statistics = Statistics(7)
    statistics.lost = 1
    assert list(list_untolerated_faults(config, statistics, (), violated=[violated])) == phrases


def test_passing_run_has_no_note_on_assumptions():
    verdict = verdict_after(PAXOS, "partition 3 4", "heal")
    assert (verdict.tone, "assume" in str(verdict)) == ("good", False)


def test_exemption_changes_the_color_but_not_the_tone():
    verdict = verdict_after(PAXOS, "crash 4")
    assert (verdict.tone, verdict.shown_tone) == ("good", "open")
    assert "all 7" not in str(verdict)


def test_fault_of_a_case_is_not_named_beside_that_of_the_user():
    network = Network.parse({"crash": [{"device": 0, "at": 0}]}, "the test")
    config = replace(MUTEX, network=network, is_graded=True)
    assert verdict_after(config, "isolate 1").excuse.endswith("assume no partitions")
