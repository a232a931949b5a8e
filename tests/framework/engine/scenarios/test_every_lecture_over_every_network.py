"""Whatever an exercise does over a hostile network, the framework stays sound.

Over each shipped scenario, no failure is ours, and each message is received, lost, undeliverable or
still on its way.
"""

import contextlib
import io
from dataclasses import replace
from itertools import cycle

import pytest

from emulators.engine.scenarios.network import Network, scenario_files
from emulators.execution.runs.run import prepared
from emulators.support.base.errors import UsageError
from tests.framework.framework_faults import watched
from tests.framework.recordings import cases, main_cases

SCENARIOS = sorted(scenario_files().keys() - {"game-2", "game-4", "game-5"})  # see game-3, game-6
DEVICES = {"far-from-home": 7, "old-primary": 6}
NEEDS_OTHERS = ("BlockchainClient", "SignedBlockchainClient", "ChordNode")
"""Classes that a network makes with more arguments than the framework gives."""


def over(case, name, scratch):
    """Run a case over a scenario, short and silently."""
    config = replace(case.config(scratch), devices=DEVICES.get(name, 5), network=Network.load(name))
    nowhere = io.StringIO()
    with (
        watched() as faults,
        contextlib.redirect_stdout(nowhere),
        contextlib.redirect_stderr(nowhere),
        prepared(config, quiet=True) as made,
    ):
        result = made.go()
        result.emulator.print_result()
    assert not faults or case.algorithm in NEEDS_OTHERS, (str(case), faults)
    return result


def check(case, name, scratch):
    try:
        result = over(case, name, scratch)
    except UsageError as error:  # a lecture that needs more devices, or another kind of them
        if "this run has" not in str(error):
            raise
        return
    counted = result.statistics
    in_transit = len(result.emulator.in_transit())
    assert counted.sent + counted.duplicated == (
        counted.received + counted.lost + counted.undeliverable + in_transit
    )


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(("name", "case"), list(zip(SCENARIOS, cycle(main_cases()))), ids=str)
def test_a_lecture_stays_sound_over_a_network(name, case, tmp_path):
    check(case, name, tmp_path)


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("case", main_cases(), ids=str)
def test_a_lecture_stays_sound_in_chaos(case, tmp_path):
    check(case, "chaos", tmp_path)


@pytest.mark.very_slow
@pytest.mark.parametrize("first", range(4))
def test_everything_stays_sound(first, tmp_path):
    solved = [case for case in cases() if case.folder == "solution"]  # with all that is given
    for number, case in enumerate(solved[first::4]):
        for name in SCENARIOS[number % 3 :: 3]:
            check(case, name, tmp_path)
