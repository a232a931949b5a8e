"""The benchmarks work: each measures something at a tiny size. How fast it is, they tell."""

import pytest

from benchmarks import (
    grading,
    jump,
    lectures,
    monitor,
    network,
    recording,
    spin,
    throughput,
    unasked,
)
from benchmarks.measuring import ROOT, rates
from benchmarks.release import Side
from emulators.AsyncEmulator import AsyncEmulator
from emulators.course.catalog import BUILTIN_COURSE
from emulators.SyncEmulator import SyncEmulator


@pytest.mark.slow
def test_every_candidate_of_the_exchange_does_the_same_number_of_messages():
    candidates = {
        "async": throughput.ours(AsyncEmulator, 4, 40),
        "sync": throughput.ours(SyncEmulator, 4, 40),
        "threads": throughput.on_threads(4, 40),
        "SimPy": throughput.with_simpy(4, None, 40),
        "SimPy, sync": throughput.with_simpy(4, 0.1, 40),
    }
    assert {candidate() for candidate in candidates.values()} == {40}
    assert all(rate > 0 for rate in rates(candidates, goes=1).values())


@pytest.mark.parametrize("emulator", [SyncEmulator, AsyncEmulator])
@pytest.mark.parametrize("name", network.NETWORKS)
def test_the_exchange_over_a_hostile_network_is_measured(emulator, name):
    assert network.exchange(emulator, 4, network.NETWORKS[name], 40)() == 40


@pytest.mark.slow
def test_a_class_is_graded_and_measured():
    assert grading.a_class(2, 2)() == 2
    assert grading.judge_here(1) == 10


@pytest.mark.parametrize("type_", ["sync", "async"])
@pytest.mark.slow
def test_the_cost_of_recording_is_measured(type_, tmp_path):
    best = recording.costs(type_, 1_000, tmp_path / "run", goes=1)
    assert list(best) == ["plain", "recorded", "with trace", "with trace, recorded"]
    assert (tmp_path / "run").read_bytes().count(b"\n") >= 1_000


def test_a_lecture_is_measured():
    assert len(lectures.row(BUILTIN_COURSE[0], enough=0.0001)) == 9


@pytest.mark.slow
def test_the_cost_of_judging_unasked_is_measured():
    config = next(unasked.algorithms(BUILTIN_COURSE[0]))
    assert unasked.of_command(config, goes=1) > 0
    assert unasked.of_large_run(config, goes=1) > 0


@pytest.mark.slow
def test_entries_into_a_monitor_and_hops_of_a_bare_token_are_measured():
    assert all(monitor.rate(part, (20, 20)) > 0 for part in ("bare", "monitor"))


@pytest.mark.slow
def test_a_jump_and_single_steps_in_the_window_are_measured(tmp_path):
    [seconds] = jump.measure([Side(ROOT, tmp_path)], messages=100, runs=1)
    assert list(seconds) == list(jump.GOALS)


@pytest.mark.slow
@pytest.mark.skipif(not spin.is_installed(), reason="needs spin and gcc")
def test_spin_and_a_search_without_reductions_count_the_same_states_of_paxos(tmp_path):
    states_in_spin = spin.run_spin(acceptors=3, optimization="-O0", folder=tmp_path).states
    assert spin.search_without_reductions(acceptors=3).states == states_in_spin == 39_097
