"""The limits of every case leave room for a correct program that is more wasteful than ours.

A program that sends ten times as much reaches a limit where the reference solution reaches a tenth
of it. So the solution has to earn its points within that tenth, and likewise in half of the time.
"""

from math import ceil

import pytest

from emulators.api.suites import Submission
from emulators.engine.simulation.simulation import Simulation
from emulators.support.base.time_units import ticks
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.execution import resource_limits
from emulators.teaching.grading.mutants import SOLUTIONS
from emulators.teaching.grading.verdicts.single_case import grade_case
from tests.framework.teaching.grading.suites import told

pytestmark = [pytest.mark.very_slow, pytest.mark.usefixtures("by_name_only")]

TRAFFIC_FACTOR = 10
TIME_FACTOR = 2
"""Most of a run's time is the suite's own outages and pauses, which no program makes longer."""

STATED_MESSAGE_LIMITS = {19: 3_000}
"""By lecture: a limit that its text states, which needs no room beyond it."""
STATED_DURATIONS = {3, 19}
"""The lectures whose texts say when a run ends: after a minute, or 10 s after the last fault."""


def assert_full_points(case, lecture, scarce):
    verdict = grade_case(case, Submission(lecture, SOLUTIONS, evidence=False))
    assert verdict.has_full_points, f"with less {scarce}, {told([verdict])}"


def has_ended_close_to_its_limits(simulation):
    """Only runs that end by themselves count. The others are meant to last that long."""
    rounds, time, _ = simulation.limits
    is_close = (rounds and simulation.statistics.rounds * TIME_FACTOR > rounds) or (
        time and simulation.statistics.time * TIME_FACTOR > ticks(time)
    )
    return is_close and not simulation.stopped_by


@pytest.mark.parametrize("lecture", list_lectures_with_suites())
def test_the_solution_passes_with_less_traffic_and_time(lecture, monkeypatch):
    """One grading cuts the traffic, and finds the few cases in which less time could matter."""
    run = Simulation.run
    close_limits = set()

    def run_with_fewer_messages(simulation):
        limit = simulation.max_messages
        stated_limit = min(limit, STATED_MESSAGE_LIMITS.get(lecture, 0))
        simulation.max_messages = max(limit // TRAFFIC_FACTOR, stated_limit)
        run(simulation)
        if has_ended_close_to_its_limits(simulation):
            close_limits.add(simulation.limits)

    def run_with_less_time(simulation):
        if simulation.limits in close_limits:
            rounds, time, _ = simulation.limits
            simulation.limits = simulation.limits._replace(
                rounds=rounds and ceil(rounds / TIME_FACTOR), time=time and time / TIME_FACTOR
            )
        run(simulation)

    monkeypatch.setattr(resource_limits, "MAX_BYTES", resource_limits.MAX_BYTES // TRAFFIC_FACTOR)
    for case in load_cases(lecture):
        close_limits.clear()
        monkeypatch.setattr(Simulation, "run", run_with_fewer_messages)
        assert_full_points(case, lecture, "traffic")
        if close_limits and lecture not in STATED_DURATIONS:
            monkeypatch.setattr(Simulation, "run", run_with_less_time)
            assert_full_points(case, lecture, "time")
