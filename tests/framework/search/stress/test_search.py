"""The adversary of `stress` finds mistakes, stays within its model, and makes its finds short."""

from dataclasses import replace
from pathlib import Path

import pytest

from benchmarks.stress_raft import MISTAKES, build_raft_models
from emulators.engine.events.model import Trace
from emulators.engine.scenarios.network import Network
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.runs.recording_reader import read_recording
from emulators.execution.runs.run import RunConfig, config_of, open_recording, prepared
from emulators.search.stress.counterexamples import shrink_failure, shrink_run
from emulators.search.stress.model import models_of
from emulators.search.stress.repetition import truncate_at_repetition
from emulators.search.stress.search import stress
from emulators.search.stress.series import Series, StressTally
from emulators.search.stress.series_runner import SeriesRunner
from emulators.search.stress.trial import EFFORT_PROPERTY, Trial
from emulators.support.base.errors import UsageError

PROGRAMS = Path(__file__).with_name("programs.py")
QUICK = 3_000  # effort for making a run short


def config(algorithm, check="none", right=False, **options):
    checks = (check if check == "none" else f"{PROGRAMS}:{check}",)
    options = {"type": "async", "max_time": 4, "settings": {"IS_RIGHT": right}, **options}
    return RunConfig(NO_LECTURE, algorithm, exercises=PROGRAMS, checks=checks, **options)


def search(run, faults, runs=60, effort=QUICK, **bounds):
    models = models_of(run, faults=faults, **{"devices": [3], **bounds})
    return stress(models, runs=runs, effort=effort)


def traces(run, faults, runs=25, **bounds):
    """The events of the first runs of a search, each repeated from its configuration."""
    models = models_of(run, faults=faults, **{"devices": [4], **bounds})
    for _, _, trial, _ in SeriesRunner(models).iter_trials(
        Series(models, 0, 0, runs), StressTally()
    ):
        Trial(trial.config, ProgramCode(), observers=[trace := Trace()]).build().run()
        yield trace


@pytest.mark.slow
def test_what_is_announced_before_it_is_stored_is_found_and_shrunk():
    find = search(config("Tickets", "tickets_differ"), ["restart", "delay"], victims=[0]).find
    assert str(find.run.size) == "4 messages and a restart"


@pytest.mark.slow
def test_what_is_stored_first_is_not_broken():
    answer = search(config("Tickets", "tickets_differ", True), ["restart", "delay"], victims=[0])
    assert (answer.found, answer.tally.runs) == (None, 60)
    assert answer.tally.faults["restart"] > 20


@pytest.mark.slow
def test_a_run_of_threads_and_polling_loops_is_shrunk():
    seldom_late = {"model": "sometimes", "delay": 0.5, "probability": 0.04, "otherwise": 0.01}
    network = Network.parse({"latency": seldom_late})
    long = config("Stream", "never_backwards", seed=2, network=network)
    find = shrink_run(replace(long, devices=4), QUICK, faults=["delay"])
    assert find.original_size.messages > 10
    assert (find.run.size.messages, find.run.config.has_own_clocks) == (2, True)


def test_a_variant_with_too_many_bytes_is_given_up(monkeypatch):
    monkeypatch.setattr("emulators.search.stress.counterexamples.MAX_BYTES", 1_000)
    find = search(config("Swells"), ["delay"]).find
    assert "RuntimeError: too long" in find.run.defect.violation.reason
    assert find.run.size == find.original_size


def test_a_costly_run_is_repeated_only_until_it_has_too_many_bytes(monkeypatch):
    monkeypatch.setattr("emulators.search.stress.counterexamples.MAX_BYTES", 1_000)
    models = models_of(config("Swells"), faults=["delay"], devices=[3])
    failure = stress(models, runs=1, effort=0).found._replace(signature=(EFFORT_PROPERTY,))
    run = shrink_failure(failure, SeriesRunner(models)).run
    assert run.defect.violation.reason == "the messages of a run have more than 1,000 bytes"
    assert Trial(run.config, ProgramCode()).build().run() is None


def test_a_seed_that_does_not_fail_is_not_shrunk():
    assert shrink_run(config("Stream", "never_backwards", seed=1), QUICK) is None


@pytest.mark.slow
def test_a_bounded_delay_keeps_one_clock_and_its_bound():
    find = search(config("Stream", "never_backwards"), ["delay"], longest_delay=0.4).find
    (hold,) = find.run.config.attack.faults
    assert not find.run.config.has_own_clocks
    assert hold.lasts <= 400_000


@pytest.mark.slow
def test_a_delay_below_the_gap_between_messages_breaks_nothing():
    assert not search(config("Stream", "never_backwards"), ["delay"], 20, longest_delay=0.05).found


@pytest.mark.slow
def test_a_find_has_fewer_devices_where_fewer_show_it():
    long = config("Stream", "never_backwards")
    assert search(long, ["delay"], devices=range(2, 6), effort=20_000).find.run.size.devices == 2


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("right", [False, True])
def test_progress_is_judged_after_the_network_has_healed(right):
    answer = search(config("Insisting", "all_know", right), ["loss", "partition"], 30)
    assert bool(answer.found) != right
    assert answer.found or answer.tally.judged.total() == 30


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["sync", "async"])
def test_fifo_channels_are_never_reordered(kind):
    faults = ["delay", "duplicate", "loss", "partition"]
    run = config("Trusting", "InOrder", max_time=1)
    assert search(run, faults, types=[kind], effort=0).found
    assert not search(replace(run, fifo=True), faults, types=[kind]).found


@pytest.mark.slow
def test_only_victims_crash_and_no_more_than_allowed():
    most = 0
    for trace in traces(
        config("Insisting", right=True),
        ["crash", "restart", "delay"],
        victims=[1, 2, 3],
        most_crashes=2,
    ):
        down = set()
        for event in trace.of("crash", "restart"):
            down ^= {event.device}
            most = max(most, len(down))
            assert 0 not in down
    assert most == 2


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "kinds"),
    [
        ("delay", set()),
        ("loss", {"lose"}),
        ("duplicate", {"duplicate"}),
        ("crash", {"crash", "lose"}),
    ],
)
def test_no_other_fault_happens_than_the_one_that_is_allowed(fault, kinds):
    faults = ("lose", "duplicate", "corrupt", "crash", "restart", "partition")
    runs = traces(config("Insisting", right=True), [fault], 15)
    assert {event.kind for trace in runs for event in trace.of(*faults)} == kinds


@pytest.mark.slow
def test_one_liar_of_four_changes_omits_and_repeats_its_messages():
    lies = set()
    for trace in traces(config("Trusting"), ["byzantine"]):
        events = list(trace.of("lose", "duplicate", "corrupt"))
        assert len({event.envelope.sender for event in events}) <= 1
        lies |= {(event.kind, event.message.is_answer) for event in events}
    assert lies >= {("lose", False), ("duplicate", False), ("corrupt", False), ("corrupt", True)}


@pytest.mark.slow
def test_a_copy_is_no_later_than_the_longest_delay():
    for trace in traces(config("Insisting", right=True), ["duplicate"], longest_delay=0.1):
        assert all(event.time - event.envelope.sent <= 150_001 for event in trace.of("receive"))


@pytest.mark.slow
def test_a_device_that_never_sends_gets_old_messages_again():
    assert search(config("Stream", "never_backwards"), ["duplicate"], 20, effort=0).found


@pytest.mark.slow
def test_only_the_lie_that_matters_is_left():
    liar = {"victims": [0], "most_liars": 1}
    find = search(config("Tickets", "tickets_differ", right=True), ["byzantine"], **liar).find
    assert find.run.size.faults == {"byzantine": 1}


@pytest.mark.parametrize("faults", [["restart"], ["restart", "delay"]], ids=["one clock", "own"])
@pytest.mark.slow
def test_a_find_is_a_recording_that_replays_and_steps_to_the_same_violation(faults, tmp_path):
    short = search(config("Tickets", "tickets_differ"), faults, victims=[0]).find.run
    with prepared(short.config, quiet=True, record=tmp_path / "run") as run:
        run.run_and_record()
    recorded = read_recording(tmp_path / "run", PROGRAMS)
    again = replace(config_of(recorded.header, PROGRAMS), checks=short.config.checks)
    with prepared(again, quiet=True, replay=recorded) as run:
        result = run.go()
    recorded.close()
    _, stepper = open_recording(tmp_path / "run", PROGRAMS, checks=again.checks)
    stepped = stepper.emulator.properties[0].violation
    stepper.emulator.close()
    assert (result.departure, result.violations) == ("", [short.defect.violation])
    assert stepped.reason == short.defect.violation.reason


def test_an_unknown_fault_is_refused_with_what_was_meant():
    with pytest.raises(UsageError, match="did you mean partition"):
        models_of(config("Tickets"), faults=["partitions"])


@pytest.mark.slow
@pytest.mark.parametrize("name", list(MISTAKES["classic"])[:8])
def test_a_classic_mistake_of_raft_is_found(name, tmp_path):
    assert stress(
        build_raft_models(tmp_path, **MISTAKES["classic"][name]), runs=150, effort=0
    ).found


@pytest.mark.very_slow
def test_figure_8_is_made_as_short_as_in_the_paper(tmp_path):
    find = stress(build_raft_models(tmp_path, **MISTAKES["classic"]["figure 8"]), runs=150).find
    assert find.run.size.messages <= 25


@pytest.mark.very_slow
def test_the_right_raft_is_not_broken_also_by_walks_that_go_on_from_others(tmp_path):
    models = build_raft_models(tmp_path)
    assert SeriesRunner(models).run_series(Series(models, 0, 192, 80)).failure is None


@pytest.mark.slow
def test_a_failure_of_progress_ends_where_it_repeats_itself():
    nagging = config("Nagging", "Answered", seed=1, max_time=20)
    find = truncate_at_repetition(shrink_run(nagging, QUICK, faults=[]))
    assert find.is_truncated
    assert find.run.size.messages < 12 < find.original_size.messages
    assert find.run.config.finding.reason == find.run.defect.violation.reason
    assert shrink_run(find.run.config, QUICK, faults=[]).original_size == find.original_size


def test_a_corner_that_a_flaw_does_not_need_is_left_out():
    mixed = config("Nagging", "Answered", seed=1, max_time=1, mix=("equal_values",))
    assert "equal_values" not in shrink_run(mixed, QUICK, faults=[]).run.config.mix


def test_the_signature_of_a_failure_without_a_location_omits_its_details():
    run = config("NeverEndsItsRound", type="sync", max_time=None, devices=2, seed=1)
    defect = Trial(run, ProgramCode()).build().run()
    assert defect.signature == ("no_failure", "the round does not end")
