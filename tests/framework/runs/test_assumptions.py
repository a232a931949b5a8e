"""The verdict of a failed run says what the checks assume, if the run has gone beyond that."""

from contextlib import closing
from dataclasses import replace

import pytest

from emulators.runs.config import RunConfig
from emulators.runs.default_checks import with_default_checks
from emulators.runs.run_in_steps import config_of_branch, in_steps
from emulators.runs.verdict import verdict_of
from emulators.scenarios.network import Network
from emulators.visualization.lookahead import build_current_result
from tests.framework.command_line import ROOT

SOLUTIONS = ROOT / "tests/solutions"
PAXOS = RunConfig(6, "PAXOS", "sync", 5, 1, SOLUTIONS)
RAFT = RunConfig(18, "Recovery", "async", 3, 1, SOLUTIONS, max_time=5)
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
        (MUTEX, ["crash 0", "isolate 1"], "no partitions and no crashes"),
        (RAFT, ["crash 0", "crash 1"], "that a crashed device restarts"),
        (RAFT, ["partition 0 | 1 | 2"], "that a cut link is"),
    ],
)
def test_failure_names_what_the_checks_assume(config, lines, assumption):
    verdict = verdict_after(config, *lines)
    assert f"; the checks of this exercise assume {assumption}" in str(verdict)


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
