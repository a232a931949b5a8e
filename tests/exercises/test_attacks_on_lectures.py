"""What the adversary may do in the lectures on consensus, elections and snapshots."""

import pytest

from emulators.execution.runs.config import RunConfig
from emulators.search.stress.model import models_of
from emulators.search.stress.search import stress
from emulators.teaching.grading.mutants import SOLUTIONS, load_mutants

pytestmark = pytest.mark.slow


def attack(lecture, algorithm, folder, runs, **options):
    config = RunConfig(lecture, algorithm, exercises=folder, **options)
    return stress(models_of(config), seed=0, runs=runs, effort=0)


def test_a_liar_speaks_out_of_turn(tmp_path):
    mutant = next(found for found in load_mutants(6) if found.name == "anybody_is_the_king")
    assert attack(6, "King", mutant.write(tmp_path), 60).found


def test_who_follows_a_winner_that_crashed_while_it_told_them_is_left_out():
    assert not attack(7, "Bully", SOLUTIONS, 60).found


def test_the_channels_of_the_bank_stay_fifo():
    answer = attack(13, "Bank", SOLUTIONS, 30, checks=("fifo",))
    assert answer.tally.faults["delay"]
    assert not answer.found
