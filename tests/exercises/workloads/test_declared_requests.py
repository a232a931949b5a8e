"""Every request that a lecture declares has its effect in a live run of the reference solution."""

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.course.workloads import load_workload
from emulators.execution.runs.run import open_recording, save_recording
from emulators.support.base.outcomes import BAD, UNDECIDED
from tests.exercises.workloads import lectures_0_to_12, lectures_13_to_21
from tests.exercises.workloads.cases import played
from tests.framework.stepping_helpers import events

CASES = [*lectures_0_to_12.CASES, *lectures_13_to_21.CASES]


@pytest.mark.slow
@pytest.mark.parametrize("number", BUILTIN_COURSE)
def test_every_declared_request_has_a_case(number):
    lecture = BUILTIN_COURSE[number]
    tested = [
        case.config().workload().requests.get(name)
        for case in CASES
        for name in case.requests
        if case.lecture == number
    ]
    untested = {
        f"{algorithm} {name}"
        for algorithm in ("", *lecture.algorithms)
        for name, request in load_workload(lecture.algorithm([algorithm])).requests.items()
        if request not in tested
    }
    assert not untested


@pytest.mark.sampled(every=26)
@pytest.mark.parametrize("case", CASES, ids=str)
def test_a_request_has_its_effect_keeps_all_promises_and_is_replayed(case, tmp_path):
    with played(case.config(tmp_path), f"live; {case.script}") as run:
        assert case.effect(run)
        assert not run.stepper.ended
        run.stepper.finish()
        assert run.verdict.tone != BAD, str(run.verdict)
        assert not [found for found in run.verdict.judgements if found.outcome == UNDECIDED]
        save_recording(run.config, run.stepper, tmp_path / "run")
        _, again = open_recording(tmp_path / "run", case.exercises, operations=True)
        assert [event[:3] for event in events(again)] == [
            event[:3] for event in events(run.stepper)
        ]
        again.close()


@pytest.mark.sampled(every=13)
@pytest.mark.parametrize("case", CASES, ids=str)
def test_without_the_request_a_live_run_goes_on_and_lacks_the_effect(case, tmp_path):
    others = [line for line in case.script.split(";") if line.split()[:1] != ["request"]]
    with played(case.config(tmp_path), ";".join(["live", *others])) as run:
        assert not case.effect(run)
        assert not run.stepper.ended
