"""Liars act together and speak out of turn; their lies are shrunk, replayed and told."""

from functools import cache
from pathlib import Path

import pytest

from emulators.api.scripts import run
from emulators.engine.scenarios.attack import Attack, AttackStep, Fault, ForgedMessage
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.runs.config import RunConfig
from emulators.search.stress.byzantine.collusion import CollusionStrategy, add_byzantine_devices
from emulators.search.stress.counterexamples import record_to_file
from emulators.search.stress.model import models_of
from emulators.search.stress.narrative import narrate_run
from emulators.search.stress.search import stress
from emulators.search.stress.series import Series, StressTally
from emulators.search.stress.series_runner import SeriesRunner
from emulators.search.stress.trial import Trial
from tests.framework.command_line import in_one_process

PROGRAMS = Path(__file__).with_name("byzantine_programs.py")
CHECK = f"{PROGRAMS}:Consensus"
IN_ROUNDS = {"faults": ["byzantine"], "types": ["sync"], "victims": None}


def config(algorithm, **options):
    return RunConfig(NO_LECTURE, algorithm, exercises=PROGRAMS, checks=(CHECK,), **options)


def models(algorithm, **options):
    usual = {"faults": ["byzantine", "delay"], "devices": [4], "victims": [1, 2, 3]}
    return models_of(config(algorithm, max_time=3), **{**usual, "most_liars": 1, **options})


@cache
def find_of(algorithm):
    return stress(models(algorithm), runs=60, effort=3_000).find


@pytest.mark.slow
@pytest.mark.parametrize("algorithm", ["Obedient", "Nested"])
def test_a_message_that_the_code_of_a_liar_never_sends_is_made_up(algorithm):
    find = find_of(algorithm)
    assert find.run.size.faults == {"byzantine": 1}
    assert " makes up " in narrate_run(find.run.config).format_fault_lines()[0]


@pytest.mark.slow
def test_the_chain_says_who_has_made_a_message_up():
    assert "(byzantine) makes up Order(" in "\n".join(find_of("Obedient").explain_failure().text())


def test_a_made_up_message_is_replayed(tmp_path):
    record_to_file(find_of("Obedient").run.config, file := tmp_path / "find.jsonl")
    assert run(file=PROGRAMS, replay=file, checks=[CHECK]).properties[0].violation


def test_a_page_says_that_a_message_is_made_up(tmp_path):
    record_to_file(find_of("Obedient").run.config, file := tmp_path / "find.jsonl")
    in_one_process("--file", PROGRAMS, "--replay", file, "--html", page := tmp_path / "find.html")
    assert " makes up " in page.read_text(encoding="utf-8")


def test_liars_in_walks_make_up_messages_too():
    attacked = models("Obedient")
    runs = SeriesRunner(attacked).iter_trials(Series(attacked, 0, 0, 30), StressTally())
    assert any(flaw and trial.emulator.timing.has_own_clocks for _, _, trial, flaw in runs)


@pytest.mark.slow
def test_liars_that_keep_their_turn_make_up_nothing():
    assert stress(models("Obedient", liars_keep_turn=True), runs=30).found is None


@pytest.mark.slow
def test_a_liar_takes_no_seal_from_another_run():
    answer = stress(models("Sealed"), runs=40)
    assert answer.found is None
    assert answer.tally.faults["byzantine"]


@pytest.mark.parametrize("has_own_clocks", [False, True])
@pytest.mark.parametrize(("sender", "kind"), [(0, "Order"), (1, "Device"), (1, "Missing")])
def test_only_a_liar_makes_up_only_a_message(sender, kind, has_own_clocks):
    invention = ForgedMessage(sender, 2, kind, ((("bit",), 1), (("seal",), None)))
    attack = Attack((Fault("invent", 1, invention=invention),))
    if has_own_clocks:
        attack = Attack(steps=(AttackStep("receive", 2, invention=invention),))
    attacked = add_byzantine_devices(
        config("Obedient", type="async", max_time=3, attack=attack), [1]
    )
    trial = Trial(attacked, ProgramCode()).build()
    assert trial.run() is None
    assert not trial.size.faults["byzantine"]


def test_an_attack_without_inventions_is_stored_without_their_fields():
    plain = Attack((Fault("crash", 1),), (AttackStep("wake", 0),)).to_json()
    assert (len(plain["faults"][0]), len(plain["steps"][0])) == (8, 5)


def test_a_conspiracy_tells_a_device_the_same_each_time():
    (model,) = models("Kings", **IN_ROUNDS | {"devices": [7], "most_liars": 2})
    survey = SeriesRunner([model]).calibration_for(model)
    vote = {"tag": "vote", "bit": 1}
    for seed in range(10):
        conspiracy = CollusionStrategy.from_seed(model, survey, seed, 1)
        first, again = (
            [conspiracy.versions_for("Note", vote, to) for to in range(7)] for _ in "12"
        )
        assert (len(conspiracy.byzantine_devices), first) == (2, again)


@pytest.mark.slow
@pytest.mark.parametrize("algorithm", ["Kings", "BackedByLiars", "AnyKing"])
def test_only_the_wrong_consensus_is_broken(algorithm):
    answer = stress(models(algorithm, **IN_ROUNDS), runs=100, effort=0)
    assert (answer.found is None) == (algorithm == "Kings")
