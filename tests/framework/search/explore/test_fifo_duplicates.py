"""A duplicate keeps a FIFO channel in order, except in recordings of release 1.2 and before."""

from dataclasses import replace

import pytest

from emulators.engine.scenarios.schedule_options import Bounds, ScheduleOptions
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.prepared_run import prepared
from emulators.search.explore.fault_model import FaultModel, Faults
from tests.framework.search.explore import search_helpers

PROGRAM = """
if self.index == 0:
    for text in range(3):
        self.medium.send(Note(0, 1, text))
        self.medium.wait_for_next_round()
else:
    self.got = []
    for _ in range(4):
        self.got.append(self.medium.wait_for_message().text)
"""
DUPLICATE_THE_FIRST = (0, 0, 0, 0, 1, 0, 0, 0, 0, 0)
RECORDED_PLAN = {"bounds": [2, False, 4], "duplicates": 1, "thread_switches": True}
CURRENT_PLAN = FaultModel(Faults(duplicates=1)).schedule_options(Bounds()).to_json()


@pytest.mark.parametrize(
    ("plan", "received"), [(RECORDED_PLAN, [0, 0, 2, 1]), (CURRENT_PLAN, [0, 1, 2, 0])]
)
def test_the_stored_plan_decides_whether_a_duplicate_reorders(plan, received, tmp_path):
    config = RunConfig(
        0, "Program", "stepping", 2, 1, search_helpers.written(tmp_path, PROGRAM), fifo=True
    )
    config = replace(
        config, synchronous=False, plan=ScheduleOptions.parse(plan), decisions=DUPLICATE_THE_FIRST
    )
    with prepared(config, quiet=True) as run:
        assert run.go().emulator.devices[1].got == received
