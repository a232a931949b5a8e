"""A search spends little time on servers that only repeat their heartbeats."""

from pathlib import Path

import pytest

from emulators.engine.stand_ins.loader import ProgramCode
from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.properties.mistakes import PropertyMistake
from emulators.execution.runs.run import RunConfig
from emulators.search.stress import run_features, series_runner
from emulators.search.stress.model import models_of
from emulators.search.stress.series import Series, StressTally
from emulators.search.stress.series_runner import SeriesRunner
from emulators.search.stress.trial import Trial
from emulators.support.base.time_units import seconds

PROGRAMS = Path(__file__).with_name("heartbeat_programs.py")
LINGERS = 6


@pytest.fixture(autouse=True)
def _plain_timed_runs(monkeypatch):
    monkeypatch.setattr(series_runner, "_step_adversary_probability", lambda *_: 0)
    monkeypatch.setattr(
        run_features,
        "_FEATURE_PROBABILITIES",
        dict.fromkeys(run_features._FEATURE_PROBABILITIES, 0),
    )


def runs(judge, tally=None, full_length=False, **settings):
    checks = (f"{PROGRAMS}:{judge}", "termination")
    config = RunConfig(
        NO_LECTURE, "Beating", exercises=PROGRAMS, max_time=20, checks=checks, settings=settings
    )
    models = models_of(config, faults=["duplicate"], devices=[3])
    done = SeriesRunner(models, full_length).iter_trials(
        Series(models, 0, 1, 3), tally or StressTally()
    )
    return [(trial, flaw) for _, _, trial, flaw in done]


def lengths(*arguments, **options):
    return [seconds(trial.scheduler.now) for trial, _ in runs(*arguments, **options)]


def test_a_run_at_rest_ends_and_counts_for_the_properties_of_its_end():
    tally = StressTally()
    assert max(lengths("AdoptedSoon", tally)) < LINGERS / 2
    assert list(tally.judged.values()) == [3, 3]


def test_a_run_that_has_ended_at_rest_is_repeated_exactly():
    (trial, _), *_ = runs("AdoptedSoon")
    again = Trial(trial.config, ProgramCode()).build()
    assert again.run() is None
    assert again.size == trial.size


def test_a_run_goes_on_until_each_property_has_its_answer():
    for trial, flaw in runs("AdoptedSoon", LATE=4):
        assert flaw is None
        assert seconds(trial.scheduler.now) > 4


def test_servers_that_are_stuck_are_not_taken_for_servers_at_rest():
    assert all(flaw.violation.at_end for _, flaw in runs("AdoptedSoon", LATE=100))


def test_a_property_of_the_end_that_does_not_say_otherwise_gets_the_whole_run():
    assert min(lengths("Adopted")) > LINGERS


def test_the_few_runs_of_a_suite_keep_their_length():
    assert min(lengths("AdoptedSoon", full_length=True)) > LINGERS


def test_an_exception_in_holds_at_rest_is_a_mistake_of_the_property():
    with pytest.raises(PropertyMistake, match="ZeroDivisionError"):
        runs("Careless")
