"""Some runs of `stress` have a trait of their own, such as a long outage or early timeouts."""

from contextlib import closing
from dataclasses import replace
from itertools import pairwise
from pathlib import Path

import pytest

from emulators.engine.events.model import Trace
from emulators.engine.events.recording_reader import Recorded
from emulators.engine.scenarios.attack import Attack
from emulators.engine.simulation.faults.adversary import Adversary
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.runs.run import RunConfig, config_of, prepared
from emulators.search.stress import fault_throttle, run_features, series_runner
from emulators.search.stress.counterexamples import record_to_file, shrink_run
from emulators.search.stress.model import models_of
from emulators.search.stress.narrative import narrate_run
from emulators.search.stress.report import describe_coverage, format_range
from emulators.search.stress.search import stress
from emulators.search.stress.series import Series, StressTally
from emulators.search.stress.series_runner import SeriesRunner
from emulators.search.stress.trial import Trial
from emulators.support.base.time_units import ticks

PROGRAMS = Path(__file__).with_name("patient_programs.py")
ANSWERED = (f"{PROGRAMS}:Answered",)


@pytest.fixture
def only(monkeypatch):
    """Let all runs have one trait, and no other."""

    def give(trait):
        monkeypatch.setattr(
            series_runner, "_step_adversary_probability", lambda *_: trait == "random walk"
        )
        monkeypatch.setattr(
            run_features,
            "_FEATURE_PROBABILITIES",
            {name: name == trait for name in run_features._FEATURE_PROBABILITIES},
        )

    return give


def config(algorithm, checks=("none",), **settings):
    options = {"type": "async", "max_time": 5, "checks": checks, "settings": settings}
    return RunConfig(NO_LECTURE, algorithm, exercises=PROGRAMS, **options)


def runs(run, faults, count=20, devices=2, **bounds):
    models = models_of(run, faults=faults, devices=[devices], **bounds)
    for _, _, trial, flaw in SeriesRunner(models).iter_trials(
        Series(models, 0, 1, count), StressTally()
    ):
        yield trial, flaw


def failing(*arguments, **options):
    return next((trial.config for trial, flaw in runs(*arguments, **options) if flaw), None)


def attacks(*arguments, **options):
    return [trial.config.attack for trial, _ in runs(*arguments, **options)]


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("fault", ["loss", "partition", "restart"])
@pytest.mark.parametrize("mistake", [{"LONGEST_PAUSE": 1e9}, {"TRIES": 30}])
def test_a_long_outage_shows_a_back_off_without_a_cap_and_a_retry_that_gives_up(
    only, fault, mistake
):
    only("long outage")
    run = config("Caller", ANSWERED, **mistake)
    must_cap = "LONGEST_PAUSE" in mistake
    found = failing(run, [fault], 40, victims=[1], capped_back_off=must_cap)
    assert Trial(found, ProgramCode()).build().run().violation.reason == "device 0 has no answer"


@pytest.mark.slow
def test_a_back_off_needs_no_cap_unless_that_is_assumed(only):
    only("long outage")
    run = config("Caller", ANSWERED, LONGEST_PAUSE=1e9)
    assert not failing(run, ["loss", "partition", "restart"], 60, victims=[1])


@pytest.mark.slow
@pytest.mark.parametrize("kind", [pytest.param("sync", marks=pytest.mark.slow), "async"])
@pytest.mark.parametrize("cap", [0.25, 8])
def test_a_back_off_with_a_cap_gets_over_a_long_outage_even_if_the_cap_is_above_the_limit(
    only, kind, cap
):
    only("long outage")
    run = config("Caller", ANSWERED, LONGEST_PAUSE=cap)
    assert not failing(
        run, ["loss", "partition", "restart"], victims=[1], types=[kind], capped_back_off=True
    )


@pytest.mark.slow
def test_a_long_outage_keeps_to_the_longest_that_is_assumed(only):
    only("long outage")
    run = config("Caller", ANSWERED, LONGEST_PAUSE=1e9)
    longest = 0
    for trial, _ in runs(run, ["partition"], longest_outage=20):
        Trial(trial.config, ProgramCode(), observers=[trace := Trace()]).build().run()
        times = [event.time for event in trace.of("partition", "heal")]
        longest = max(longest, 0, *map(int.__sub__, times[1::2], times[::2], strict=False))
    assert ticks(10) < longest <= ticks(20)


def test_a_run_with_a_long_outage_replays_up_to_its_lowered_limit(only, tmp_path):
    only("long outage")
    found = failing(
        config("Caller", ANSWERED, LONGEST_PAUSE=1e9),
        ["restart"],
        victims=[1],
        capped_back_off=True,
    )
    record_to_file(found, tmp_path / "run.jsonl")
    with closing(Recorded(tmp_path / "run.jsonl")) as recorded:
        read = config_of(recorded.header, PROGRAMS)
        with prepared(read, quiet=True, replay=recorded) as again:
            assert not again.go().departure
    assert ticks(again.emulator.limits.time) == found.attack.healed + found.attack.recovery


@pytest.mark.parametrize("style", ["timeout", "sleeping", "polling"])
def test_an_early_timeout_ends_any_kind_of_wait_and_is_told(only, style):
    only("early timeouts")
    tried = runs(config("Hasty", WAITS_BY=style), ["delay"], 40)
    found = next(
        trial.config for trial, flaw in tried if flaw and {*trial.size.faults} == {"timeout"}
    )
    assert any(
        "device 1 times out early" in line for line in narrate_run(found).format_fault_lines()
    )


@pytest.mark.parametrize(
    ("check", "faults", "bounds"),
    [
        ("none", ["loss"], {}),
        ("none", ["delay"], {"longest_delay": 5}),
        (f"{PROGRAMS}:Unhurried", ["delay"], {}),
    ],
)
def test_no_timeout_is_early_where_the_model_or_a_property_counts_on_the_clock(
    only, check, faults, bounds
):
    only("early timeouts")
    made = attacks(config("Chatter", (check,)), faults, 5, **bounds)
    assert "time_out" not in {fault.kind for attack in made for fault in attack.faults}


class Hurry(Adversary):
    def on_send(self, event):
        self.time_out(event.device)


def test_the_console_tells_the_early_timeout_of_an_adversary(capsys):
    with prepared(replace(config("Hasty"), devices=2), adversary=Hurry()) as run:
        run.go()
    assert "Device 1 times out early" in capsys.readouterr().out


def test_an_adversary_lets_a_device_time_out_and_the_shrinker_keeps_only_what_matters():
    run = RunConfig(NO_LECTURE, "Hasty", exercises=PROGRAMS, type="async", devices=2, seed=1)
    trial = Trial(run, ProgramCode(), adversary=Hurry()).build()
    assert trial.run()
    assert Attack.parse(trial.config.attack.to_json()) == trial.config.attack
    assert str(shrink_run(trial.config, 2_000).run.size) == "1 message and an early timeout"


def test_with_equal_times_messages_arrive_at_the_same_instant(only):
    only("equal times")
    found = failing(config("Stamps"), [], 1, devices=3)
    assert Trial(found, ProgramCode()).build().run()


def test_times_are_equal_only_until_the_faults_end(only):
    only("equal times")
    found = next(trial.config for trial, _ in runs(config("Chatter"), []) if _heals_soon(trial))
    Trial(found, ProgramCode(), observers=[trace := Trace()]).build().run()
    ways = {False: set(), True: set()}
    for event in trace.of("send"):
        ways[event.time > found.attack.healed].add(event.envelope.arrives - event.time)
    assert len(ways[False]) == 1 < len(ways[True])


def _heals_soon(trial):
    return trial.config.attack.healed < ticks(1.5)


def cuts(**bounds):
    made = attacks(config("Chatter"), ["partition"], 12, 5, **bounds)
    return {fault.groups for attack in made for fault in attack.faults}


def test_a_partition_spares_the_devices_that_are_no_victims():
    assert {device for sides in cuts(victims=[0, 1, 2]) for side in sides for device in side} == {
        *range(3)
    }


def test_the_only_victim_is_cut_off_from_all():
    assert cuts(victims=[0]) == {((0,), (1, 2, 3, 4))}


def test_on_request_a_client_is_cut_off_together_with_a_minority(only):
    only("cut clients")
    assert any(max(sides[0]) > 2 for sides in cuts(victims=[0, 1, 2], cut_clients=True))


def test_a_random_walk_lets_a_device_time_out_that_sends_nothing_unasked(only):
    only("random walk")
    assert failing(config("Hasty"), ["delay"]).has_own_clocks


def test_a_random_walk_keeps_the_order_of_fifo_channels(only):
    only("random walk")
    assert failing(config("Counter"), ["delay"])
    assert not failing(replace(config("Counter"), fifo=True), ["delay"])


def test_old_answers_come_in_place_of_a_new_one(only):
    only("stale answers")
    made = attacks(config("Client"), ["duplicate", "loss"], 10)
    pairs = {
        (first.kind, first.message.sender, second.kind, second.message.sender)
        for attack in made
        for first, second in pairwise(attack.faults)
        if first.at is not None and first.message.number < second.message.number
    }
    assert ("repeat", 1, "lose", 0) in pairs


def test_slow_faults_outlast_a_timeout_that_the_survey_does_not_see(only):
    def longest():
        made = attacks(config("Chatter"), ["restart"], 10)
        return max(fault.lasts for attack in made for fault in attack.faults)

    only("none")
    usual = longest()
    only("slow faults")
    assert longest() > 2 * usual


def searched(algorithm, runs=32):
    run = config(algorithm, ("linearizable",))
    return stress(models_of(run, faults=["loss", "partition", "delay"], devices=[2]), runs=runs)


@pytest.mark.slow
def test_where_few_runs_have_something_to_judge_the_adversary_eases_off_and_says_so(monkeypatch):
    answer = searched("Client")
    assert any("the adversary eased off" in line for line in describe_coverage(answer))
    monkeypatch.setattr(fault_throttle, "_UNCHECKED_RUNS_THRESHOLD", 99)
    assert answer.tally.judged.total() > max(16, 2 * searched("Client").tally.judged.total())


def test_where_the_runs_have_something_to_judge_it_does_not_ease_off():
    models = models_of(config("Caller", ANSWERED), faults=["loss", "delay"], devices=[2])
    assert not stress(models, runs=16).tally.eased


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("kind", ["sync", "async"])
@pytest.mark.parametrize(
    ("bound", "patience", "gives_up"),
    [(8, 7.5, True), (8, 12, True), (8, 17, False), (None, 50, True)],
    ids=["one delay", "two in a row", "beyond the bound", "no bound"],
)
def test_long_delays_show_a_timeout_after_which_nothing_is_sent(
    only, kind, bound, patience, gives_up
):
    only("long delays")
    run = config("Quitter", ANSWERED, PATIENCE=patience)
    assert bool(failing(run, ["delay"], 30, types=[kind], longest_delay=bound)) == gives_up


def test_a_run_that_long_delays_prolong_is_not_checked_for_fairness(only):
    only("long delays")
    run = RunConfig(16, "Sanders", "async", checks=("mutual_exclusion", "fairness=3"))
    models = models_of(run, faults=["delay"], devices=[3], types=["async"], longest_delay=0.5)
    tally = stress(models, runs=2).tally  # the first run has no faults
    assert tally.judged == {"mutual_exclusion": 2, "fairness": 1}


def coverage(faults, count, **bounds):
    models = models_of(config("Quitter", ANSWERED), faults=faults, **bounds)
    return "\n".join(describe_coverage(stress(models, runs=count)))


def test_the_report_has_the_longest_delay_that_a_run_has_had(only):
    only("long delays")
    assert "at the worst: a delay of 9 s" in coverage(["delay"], 8, devices=[2], longest_delay=9)
    only("none")
    assert "a delay of 9 s" not in coverage(["delay"], 8, devices=[2], longest_delay=9)


def test_the_report_sets_apart_what_was_allowed_but_never_tried():
    report = coverage(["delay", "crash"], 1, devices=[2, 3, 4], longest_delay=9)
    tried, _, untried = report.partition("Not tried in any run: ")
    assert "1 run of 4 devices" in tried
    assert "9 s" not in tried
    assert untried.startswith("delay, crash, 2 to 3 devices\n")


def test_the_report_skips_the_numbers_of_devices_that_no_run_has_had():
    assert format_range([11, 3, 2, 4]) == "2 to 4 and 11"
