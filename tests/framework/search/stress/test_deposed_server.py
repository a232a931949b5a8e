"""`stress` has a server replaced behind its back, and then sends a reader to it."""

from contextlib import closing
from pathlib import Path

import pytest

from emulators.engine.events.model import Trace
from emulators.engine.events.recording_reader import Recorded
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.runs.run import RunConfig, config_of, prepared
from emulators.search.stress.calibration import calibrate
from emulators.search.stress.counterexamples import record_to_file
from emulators.search.stress.deposed_server import DeposedServerAdversary, can_depose_server
from emulators.search.stress.model import models_of
from emulators.search.stress.search import stress
from emulators.search.stress.trial import Trial
from emulators.support.base.time_units import ticks

PROGRAMS = Path(__file__).with_name("failover_programs.py")
NETWORK = ("loss", "duplicate", "delay", "partition")
SERVERS = (1, 2)


def model_of(algorithm, faults, *, is_careless=True, devices=5, **bounds):
    config = RunConfig(
        NO_LECTURE,
        algorithm,
        exercises=PROGRAMS,
        max_time=10,
        checks=("linearizable", "termination"),
        settings={"IS_CARELESS": is_careless},
    )
    (model,) = models_of(config, faults=faults, devices=[devices], **bounds)
    return model


def attacked_runs(model, count):
    """Yield the configuration and the defect of some runs that each depose a server."""
    program = ProgramCode()
    calibration = calibrate(model, program)
    for seed in range(count):
        adversary = DeposedServerAdversary(model, calibration, seed, to_the_end=True)
        trial = Trial(adversary.config, program, adversary=adversary).build()
        defect = trial.run()
        yield trial.config, defect


def first_failing_run(model):
    return next((config, defect) for config, defect in attacked_runs(model, 20) if defect)


def faults_of(model):
    return [fault for config, _ in attacked_runs(model, 5) for fault in config.attack.faults]


@pytest.mark.slow
@pytest.mark.parametrize("algorithm", ["Mirrors", "Leases"])
def test_a_short_search_finds_the_stale_read(algorithm):
    model = model_of(algorithm, NETWORK, victims=SERVERS, cut_clients=True, longest_delay=3)
    assert stress([model], runs=100, effort=0).found.signature == ("linearizable",)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "kind"), [("partition", "cut"), ("loss", "lose"), ("delay", "hold")]
)
def test_any_one_fault_that_cuts_links_is_enough(fault, kind):
    config, defect = first_failing_run(model_of("Mirrors", [fault]))
    assert defect.signature == ("linearizable",)
    assert {fault.kind for fault in config.attack.faults} == {kind}


def test_a_single_client_writes_to_the_new_server_and_reads_from_the_old_one():
    _, defect = first_failing_run(model_of("Leases", ["loss"], devices=4))
    assert defect.signature == ("linearizable",)


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("algorithm", ["Mirrors", "Leases"])
def test_a_correct_store_stays_linearizable_and_finishes(algorithm):
    model = model_of(algorithm, NETWORK, is_careless=False, longest_delay=3)
    assert not any(defect for _, defect in attacked_runs(model, 6))


def test_only_victims_are_in_a_partition_unless_clients_may_be_cut():
    faults = faults_of(model_of("Mirrors", NETWORK, victims=SERVERS))
    assert {device for fault in faults for side in fault.groups for device in side} == {*SERVERS}


def test_no_message_is_held_for_longer_than_assumed():
    faults = faults_of(model_of("Mirrors", ["delay"], longest_delay=0.5))
    assert max(fault.lasts for fault in faults) == ticks(0.5)


def test_no_message_is_lost_if_losses_are_limited():
    faults = faults_of(model_of("Mirrors", ["loss", "delay"], most_losses=1))
    assert {fault.kind for fault in faults} == {"hold"}


def test_the_server_is_cut_off_for_no_longer_than_assumed():
    for config, _ in attacked_runs(model_of("Mirrors", ["partition"], longest_outage=0.5), 3):
        trace = Trace()
        Trial(config, ProgramCode(), observers=[trace]).build().run()
        times = [event.time for event in trace.of("partition", "heal")]
        assert all(time - times[0] <= ticks(0.5) for time in times)


def test_no_server_is_deposed_if_links_cannot_be_cut():
    model = model_of("Mirrors", ["crash", "duplicate"])
    assert not can_depose_server(model, calibrate(model, ProgramCode()))


def test_the_stale_read_replays_from_its_recording(tmp_path):
    config, _ = first_failing_run(model_of("Mirrors", NETWORK))
    record_to_file(config, tmp_path / "run.jsonl")
    with closing(Recorded(tmp_path / "run.jsonl")) as recorded:
        replay_config = config_of(recorded.header, PROGRAMS)
        with prepared(replay_config, quiet=True, replay=recorded) as replay:
            assert not replay.go().departure
