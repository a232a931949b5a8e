"""Lecture 12: the random network of the template, and the rules for routes that pass."""

import io
import random

import pytest

from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import SOLUTIONS
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.single_case import grade_case
from exercises import exercise12 as template
from tests.exercise_runs import run
from tests.framework.command_line import command

pytestmark = pytest.mark.slow

# -- the template: the network


@pytest.fixture
def creator():
    """A TopologyCreator that has not created anything."""
    return type("TopologyCreator", (template.TopologyCreator,), {})


def connected(topology):
    reached = {0}
    while more := {b for a in reached for b in topology[a]} - reached:
        reached |= more
    return len(reached) == len(topology)


@pytest.mark.parametrize("devices", [2, 5, 50])
def test_the_network_is_connected_and_works_in_both_directions(devices):
    for seed in range(3):
        result = run(12, "AodvNode", "sync", devices=devices, seed=seed, max_rounds=1)
        topology = {device.index: device.neighbors for device in result.devices}
        assert connected(topology)
        for device, neighbors in topology.items():
            assert device not in neighbors
            assert sorted(set(neighbors)) == neighbors
            assert all(device in topology[neighbor] for neighbor in neighbors)


def test_all_devices_of_a_run_see_one_network_and_the_next_run_has_its_own(creator):
    random.seed(1)
    topology = creator.get_topology(10, 0.5)
    assert creator.get_topology(10, 0.5) is topology
    first, second = (run(12, "AodvNode", "sync", devices=10, seed=s, max_rounds=1) for s in (1, 2))
    assert [d.neighbors for d in first.devices] != [d.neighbors for d in second.devices]


def test_a_probability_that_is_too_small_is_refused_in_one_line(creator):
    with pytest.raises(ValueError, match="no connected network of 5 devices in 1000 attempts"):
        creator.get_topology(5, 0)


@pytest.mark.parametrize("probability", [0.2, 0.6])
def test_probability_arc_is_the_share_of_pairs_that_are_neighbors(probability):
    settings = {"probability_arc": probability}
    result = run(12, "AodvNode", "sync", devices=50, seed=1, max_rounds=1, settings=settings)
    share = sum(len(device.neighbors) for device in result.devices) / (50 * 49)
    assert share == pytest.approx(probability, abs=0.05)


# -- the suite: loops


@pytest.mark.parametrize("cost", ["(0, reply.hops)", "(-reply.sequence_number, 0)"])
def test_ranking_routes_by_length_alone_or_by_age_alone_creates_no_loop(cost, tmp_path):
    solution = (SOLUTIONS / "exercise12.py").read_text(encoding="utf-8")
    variant = solution.replace("cost = (-reply.sequence_number, reply.hops)", f"cost = {cost}")
    assert variant != solution
    (tmp_path / "exercise12.py").write_text(variant, encoding="utf-8")
    [case] = [case for case in load_cases(12) if case.name == "no_route_leads_in_a_circle"]
    verdict = grade_case(case, Submission(12, tmp_path, seeds=1, evidence=False))
    assert verdict.outcome is Outcome.PASSED
    assert "all schedules of 6 devices" in verdict.looked_at
    assert "all schedules of 8 devices" in verdict.looked_at


def test_delivery_ignores_a_request_that_is_refused_when_its_turn_comes(monkeypatch):
    typed = "request 0 send 2 hi\nrequest 0 send 0 hi\ngoto 200\nend\n"
    monkeypatch.setattr("sys.stdin", io.StringIO(typed))
    program = ("--exercises", SOLUTIONS, "--lecture", 12, "--algorithm", "AodvNode", "--seed", 1)
    output = command(*program, "--devices", 4, "--type", "stepping", "--live", "--no-gui").out
    assert output.splitlines()[-1].startswith("Finished: 4 properties hold")
