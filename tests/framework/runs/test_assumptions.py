"""A verdict names the bounds of a lecture's model that a person's actions have gone beyond."""

from contextlib import closing

import pytest

from emulators.runs.config import RunConfig
from emulators.runs.default_checks import with_default_checks
from emulators.runs.run_in_steps import config_of_branch, in_steps
from emulators.runs.verdict import verdict_of
from emulators.visualization.lookahead import build_current_result
from tests.framework.command_line import ROOT

RAFT = RunConfig(18, "Election", "async", 3, 1, ROOT / "tests/solutions", max_time=0.5)


def verdict_after(*lines):
    config, stepper = in_steps(with_default_checks(RAFT))
    with closing(stepper):
        for line in lines:
            stepper.do(line)
        stepper.finish()
        return verdict_of(build_current_result(config_of_branch(config, stepper), stepper.emulator))


@pytest.mark.parametrize(
    ("lines", "words"),
    [
        (["crash 0", "crash 1"], "at most 1 of the devices can be down at a time"),
        (["isolate 0"], "a cut link is eventually restored"),
    ],
)
def test_a_bound_that_actions_go_beyond_is_named(lines, words):
    assert f"Election may assume that {words}" in str(verdict_after(*lines))


@pytest.mark.parametrize("lines", [["crash 0"], ["isolate 0", "heal"]])
def test_nothing_is_said_of_faults_within_the_bounds(lines):
    assert "assume" not in str(verdict_after(*lines))
