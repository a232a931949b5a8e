"""The benchmarks still run. Each is tried at a tiny size, and no test depends on a speed."""

import importlib
import sys

import pytest

from benchmarks import (
    grading,
    jump,
    lectures,
    monitor,
    network,
    recording,
    runaways,
    spin,
    throughput,
    unasked,
    whole_command,
)
from benchmarks.support.installations import CURRENT
from benchmarks.support.measuring import measure_rates, take_turns
from benchmarks.support.paths import SOLUTIONS
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.runs.config import RunConfig

NETWORK_TYPES = ["sync", "async"]


def test_candidates_take_turns_and_the_best_result_of_each_counts():
    results = iter([5, 2, 3, 4])
    candidates = {"first": results.__next__, "second": results.__next__}
    assert take_turns(candidates, turns=2, best=min) == {"first": 3, "second": 2}


@pytest.mark.slow
@pytest.mark.parametrize("network_type", NETWORK_TYPES)
@pytest.mark.parametrize(
    "run_exchange",
    [throughput.run_on_greenlets, throughput.run_on_threads, throughput.run_in_simpy],
)
def test_the_exchange_is_measured_in_every_simulator(run_exchange, network_type):
    def workload():
        return run_exchange(network_type, devices=4, messages=40)

    assert workload() == 40
    assert measure_rates({"exchange": workload}, turns=1)["exchange"] > 0


@pytest.mark.parametrize("network_type", NETWORK_TYPES)
@pytest.mark.parametrize("name", network.NETWORKS)
def test_the_exchange_over_a_faulty_network_is_measured(network_type, name):
    assert network.run_exchange(network_type, 4, network.NETWORKS[name], messages=40) == 40


@pytest.mark.very_slow
def test_a_class_is_graded_and_measured():
    assert grading.grade_class(size=2, parallel_jobs=2) == 2
    assert grading.grade_reference(lecture=1) == 10


@pytest.mark.slow
@pytest.mark.parametrize("network_type", NETWORK_TYPES)
@pytest.mark.parametrize("has_trace", [False, True])
def test_the_cost_of_recording_is_measured(network_type, has_trace, tmp_path):
    file = tmp_path / "run"
    rates = recording.compare_rates(network_type, 500, file, has_trace=has_trace, turns=1)
    assert list(rates) == ["unrecorded", "recorded"]
    assert file.read_bytes().count(b"\n") >= 1_000


@pytest.mark.parametrize("number", [0, 19])
def test_a_lecture_is_measured_on_an_algorithm_and_not_on_one_of_its_roles(number):
    totals = lectures.measure_lecture(BUILTIN_COURSE[number], "sync", min_seconds=0)
    assert totals.events > 0
    assert totals.last_outcome != "failed"


@pytest.mark.slow
def test_the_cost_of_the_default_checks_is_measured():
    config = next(unasked.generate_typical_runs(BUILTIN_COURSE[0], ["PingPong"]))
    assert unasked.measure_typical_run(config, turns=1) > 0
    assert unasked.measure_large_run(config, turns=1) > 0


@pytest.mark.slow
def test_the_cost_of_the_default_checks_is_not_measured_on_a_run_that_fails():
    lone_role = RunConfig(3, "CristianClient", devices=5, seed=1, exercises=SOLUTIONS)
    assert unasked.measure_typical_run(lone_role, turns=1) is None


@pytest.mark.very_slow
def test_a_mechanical_mutant_is_graded():
    output = CURRENT.read_output("-m", "benchmarks.mechanical_mutants", "--lecture=7", "--sample=2")
    assert "\ncaught " in output


@pytest.mark.slow
@pytest.mark.parametrize("participant", [monitor.pass_bare_token, monitor.enter_monitor])
def test_entries_into_a_monitor_and_hops_of_a_bare_token_are_measured(participant):
    assert monitor.measure_entry_rate(participant, [20, 20]) > 0


@pytest.mark.very_slow
def test_a_jump_and_single_steps_in_the_window_are_measured():
    best_seconds = jump.measure_moves([CURRENT], messages=100, turns=1)[CURRENT]
    assert list(best_seconds) == list(jump.MOVES)
    assert max(best_seconds.values()) < float("inf")


@pytest.mark.slow
@pytest.mark.skipif(not spin.is_installed(), reason="needs spin and gcc")
def test_spin_and_a_search_without_reductions_count_the_same_states_of_paxos(tmp_path):
    states_in_spin = spin.run_spin(acceptors=3, optimization="-O0", folder=tmp_path).states
    assert spin.search_without_reductions(acceptors=3).states == states_in_spin == 39_097


@pytest.mark.parametrize("name", runaways.load_runaways())
def test_each_runaway_still_fits_its_reference_solution(name, tmp_path):
    runaway = runaways.load_runaways()[name]
    runaway.write(tmp_path)
    assert runaway.new in (tmp_path / f"exercise{runaway.lecture}.py").read_text(encoding="utf-8")


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="needs the CPU time of a child process")
def test_a_whole_command_is_compared_with_another(capsys):
    ring = (*whole_command.RING, "--algorithm=Ring", "--max-messages=200")
    whole_command.compare("Ring", {"default": ring, "quiet": (*ring, "--quiet")}, turns=1)
    assert "| quiet |" in capsys.readouterr().out


@pytest.mark.slow
@pytest.mark.parametrize("name", ["scale", "runaways"])
def test_help_shows_the_docstring_of_a_benchmark(name):
    help_text = CURRENT.read_output("benchmarks", name, "--help")
    assert importlib.import_module(f"benchmarks.{name}").__doc__.strip() in help_text
