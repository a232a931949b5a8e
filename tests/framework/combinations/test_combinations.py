"""Random combinations of features keep the laws of laws.py."""

import re
import subprocess
import sys

import pytest

from tests.framework.combinations.cases import FOLLOW_UPS, KINDS
from tests.framework.command_line import ROOT
from tests.framework.fresh_seed import IS_FRESH, SEED

BATCH_SIZE = 16
"""The first batch is just large enough to have each kind of case."""
FIRST_SEEDS = [SEED + batch * BATCH_SIZE for batch in range(19)] if IS_FRESH else [0]


@pytest.mark.slow
@pytest.mark.random
@pytest.mark.timeout(1800)  # Each command has a limit of its own.
@pytest.mark.skipif(sys.platform != "linux", reason="forks for each command, which needs Linux")
@pytest.mark.parametrize("first_seed", FIRST_SEEDS)
def test_the_laws_hold(first_seed):
    arguments = ["-m", "tests.framework.combinations", str(first_seed), str(BATCH_SIZE)]
    batch = subprocess.run([sys.executable, *arguments], cwd=ROOT, capture_output=True, text=True)
    assert batch.returncode == 0, batch.stdout + batch.stderr

    if first_seed == 0:  # It would not be "most cases" if all of one kind were refused.
        (steps,) = (line for line in batch.stdout.splitlines() if line.startswith("Steps:"))
        done = set(re.findall(r"[:,] (\D+) \d+", steps))
        follow_ups = {f"{kind} of a recording" for kind in FOLLOW_UPS}
        assert {*KINDS, *follow_ups} <= done, batch.stdout
