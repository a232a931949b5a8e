"""Files as strangers wrote them for the course, of both generations, run unchanged."""

import io
from contextlib import redirect_stdout
from pathlib import Path

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.engine.stand_ins.loader import Loader
from emulators.execution.runs.run import RunConfig, in_steps
from emulators.support.base.time_units import Limits
from emulators.SyncEmulator import SyncEmulator
from tests.exercise_runs import run as run_lecture
from tests.framework.device_runs import both, run

DATA = Path(__file__).parents[2] / "data"
ALL = {
    "calls exercise1 Gossip 4": "",
    "calls exercise1 RingGossip 4": "",
    "calls exercise1 PollingGossip 4": "polls",
    "calls exercise4 Centralised 4": "never ends",
    "calls exercise4 Grid 4": "",
    "calls exercise5 BasicMulticast 3": "never ends",
    "calls exercise5 ReliableMulticast 3": "never ends",
    "calls exercise6 FResilientConsensus 3": "needs rounds",
    "calls exercise6 Pings 3": "",
    "properties exercise1 Gossip 4": "",
    "properties exercise1 Busy 4": "polls",
    "properties exercise8 GfsNetwork 6": "",
    "properties exercise10 BlockchainNetwork 3": "",
    "properties exercise11 ChordNetwork 5": "",
}
"""Folder, file, class and number of devices, and what is special about it."""


def started(name, emulator, seed=1, **limits):
    """Run a device class of a student's file; return the run and the module."""
    folder, file, kind, devices = name.split()
    module = Loader(DATA / folder).load(file)
    enough = Limits(**{"rounds": 300, "time": 60.0, "messages": 20_000, **limits})
    return run(emulator, getattr(module, kind), int(devices), seed, enough), module


def printed(ran):
    output = io.StringIO()
    with redirect_stdout(output):
        ran.simulation.print_result()
    return output.getvalue().strip().split("\n")


@pytest.mark.sampled(every=4)
@both
@pytest.mark.parametrize("name", ALL)
def test_a_students_file_runs_to_its_end_and_gives_the_same_trace_for_the_same_seed(emulator, name):
    first, again, other = (started(name, emulator, seed)[0] for seed in (1, 1, 2))
    assert first.events == again.events
    assert printed(first) == printed(again)
    if ALL[name] == "polls" and emulator is SyncEmulator:
        assert first.simulation.stopped_by == "polling"
        assert "without calling wait_for_next_round()" in first.problems[0]
    elif not (ALL[name] == "needs rounds" and emulator is AsyncEmulator):
        for ran in (first, other):
            assert [failure.text for failure in ran.simulation.failures if failure.fatal] == []
            assert ran.simulation.all_terminated == (ALL[name] != "never ends")


# -- what came of it


def test_a_miner_may_pickle_its_chain_in_a_run_and_in_one_that_is_walked_through():
    ran = run_lecture(10, "Exporter", "async", 2, exercises=DATA / "properties")
    _, stepper = in_steps(RunConfig(10, "Exporter", "async", 2, 1, DATA / "properties"))
    stepper.finish()
    for result in (ran, stepper.emulator):
        assert result.failures == []
        assert [len(made.imported) >= 6 for made in result.devices] == [True, True]
