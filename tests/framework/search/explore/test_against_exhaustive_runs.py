"""The searched states against every schedule run from the beginning: the same outcomes."""

import random

import pytest

from emulators.engine.scenarios.byzantine import Liar
from emulators.engine.scenarios.network import Network
from emulators.search.explore.fault_model import Faults, fault_model_of
from tests.framework.device_runs import loaded
from tests.framework.search.explore.exhaustive_runs import (
    NONE,
    TooMany,
    compared,
    searched,
    seen_in_rounds,
)
from tests.framework.search.explore.random_programs import STEPS, WEAVER, Player, planned, program

pytestmark = pytest.mark.slow

SMALL = [
    (Faults(), (2, 4, 5, 6, 9)),
    (Faults(losses=1), (3, 4, 7, 8, 12)),
    (Faults(duplicates=1), (3, 4, 6, 9, 17)),
    (Faults(crashes=1), (1, 3, 12, 14, 18)),
    (Faults(restarts=1), (1, 3, 12)),
]
"""Seeds of programs that have few schedules."""


@pytest.mark.parametrize(("faults", "seeds"), SMALL, ids=str)
def test_small_programs_come_out_as_in_every_single_run(faults, seeds, tmp_path):
    for seed in seeds:
        compared(tmp_path, program(seed, 2, 3), 2, faults, fifo=seed % 3 == 0)


def test_who_takes_messages_of_chosen_senders_gets_only_these(tmp_path):
    chosen = ["receive from itself", "listen from the other", "receive"]
    plans = (["send to itself", *chosen], ["send", "send to itself", "receive", "send"])
    compared(tmp_path, planned(plans), 2)


@pytest.mark.very_slow
@pytest.mark.parametrize("faults", [faults for faults, _ in SMALL], ids=str)
def test_larger_programs_come_out_the_same_reduced_and_not(faults, tmp_path):
    equal = 0
    for seed in range(1000, 1012):
        asked = (tmp_path, program(seed, 3, 4 - faults.restarts), 3, faults, None, seed % 3 == 0)
        (every, answer), (fewer, _) = (
            searched(*asked, reduced=reduced, states=100_000) for reduced in (False, True)
        )
        if answer.verdict == "holds in every schedule":
            assert every == fewer, seed
            equal += 1
    assert equal >= 6


# -- what a scenario says may happen


class Twofold(Liar):
    """Says something else now and then, or nothing."""

    def sends(self, message):
        said = self.choices.below(3)
        message.text = ("lie", said)
        return [message] if said > 0 else []


class Impostor(Player):
    """Takes the place of a device."""

    plans = (["send", "send", "receive"],) * 3


SCENARIOS = [
    {"loss": 0.1},
    {"duplicate": 0.1},
    {"topology": "line"},
    {"fifo": True},
    {"link": [{"from": 0, "to": 1, "fifo": True}]},
    {"link": [{"from": 1, "loss": 0.5, "fifo": True}], "duplicate": 0.2},
    {"crash": [{"device": 0, "at": "3r"}]},
    {"partition": [{"groups": [[0], [1]], "start": "2r", "heal": "4r"}]},
    {"byzantine": [{"device": 0, "class": Twofold}]},
    {"byzantine": [{"device": 1, "class": Impostor}]},
    {"byzantine": [{"device": 0, "behaviour": "anything", "values": {"Note.text": [0, "x"]}}]},
    {"byzantine": [{"device": 0, "behaviour": "silent", "probability": 0.9}], "latency": "1r:9r"},
]


@pytest.mark.parametrize("given", SCENARIOS, ids=lambda given: "-".join(given))
def test_with_a_scenario_they_come_out_the_same(given, tmp_path):
    devices, steps = (3, 1) if "topology" in given else (2, 3)
    for seed in (4, 8) if devices == 2 else (0, 4):  # of programs that have few schedules
        compared(tmp_path, program(seed, devices, steps), devices, network=Network.parse(given))


@pytest.mark.parametrize(
    ("given", "asked", "faults"),
    [
        ({"loss": 0.01}, Faults(), Faults(losses=1)),
        ({"loss": 0.01}, Faults(losses=3), Faults(losses=3)),
        (
            {"partition": [{"groups": "halves", "start": "2r", "heal": "5r", "hold": True}]},
            *(Faults(), Faults()),  # it only delays
        ),
    ],
)
def test_what_a_scenario_may_lose_may_be_lost_once(given, asked, faults):
    assert fault_model_of(Network.parse(given), asked, 4, 1).faults == faults


def test_a_partition_loses_only_what_crosses_it():
    split = {"groups": [[0, 1], [2]], "start": "2r"}
    where = fault_model_of(Network.parse({"partition": [split]}), Faults(), 3, 1).scope
    assert where.losses == ((0, 2), (1, 2), (2, 0), (2, 1))


# -- in rounds


@pytest.mark.parametrize(
    ("devices", "seeds", "given", "enough"),
    [
        (3, 30, {}, 15),
        (2, 15, {"byzantine": [{"device": 0, "class": Twofold}], "topology": "ring"}, 5),
    ],
    ids=["honest", "a liar"],
)
def test_in_rounds_they_come_out_the_same(devices, seeds, given, enough, tmp_path):
    small = 0
    for seed in range(seeds):
        source = program(seed, devices, 5)
        fifo = seed % 3 == 0
        asked = (devices, Network.parse(given), fifo)
        try:
            expected = seen_in_rounds(loaded(tmp_path, "demo", demo=source).Program, *asked, 100)
        except TooMany:
            continue
        found, _ = searched(tmp_path, source, devices, NONE, *asked[1:], type="sync")
        assert found == expected, (seed, source, fifo)
        small += 1
    assert small >= enough


# -- with threads and timers


def test_timers_end_with_a_restart(tmp_path):
    compared(tmp_path, planned([["timer", "listen"], []], WEAVER), 2, Faults(restarts=1))


def test_threads_end_with_a_restart(tmp_path):
    compared(tmp_path, planned([["thread"], []], WEAVER), 2, Faults(restarts=1), victims=(0,))


@pytest.mark.very_slow
@pytest.mark.parametrize("seeds", [(1, 7, 11, 15, 23, 25, 85, 93), (4, 6, 12, 16, 18, 22, 44, 108)])
def test_threads_and_timers_come_out_as_in_every_single_run(seeds, tmp_path):
    steps = (*STEPS, "thread", "thread", "timer", "timer", "join", "locked")
    for seed in seeds:  # of programs that have few schedules
        dice = random.Random(seed)
        plans = [dice.choices(steps, k=dice.randint(1, 3)) for _ in range(2)]
        compared(tmp_path, planned(plans, WEAVER), 2, Faults(crashes=seed % 2))
