"""The functions of ``numpy.random`` follow the seed of the run."""

import io
import re
from unittest import mock

import numpy as np
import pytest
from numpy.random import default_rng, randint

from emulators.AsyncEmulator import AsyncEmulator
from tests.framework.command_line import command, write_exercise
from tests.framework.device_runs import loaded, run
from tests.framework.engine.stand_ins.calls_in_a_run import of, program


@pytest.mark.parametrize(
    ("statement", "draw"),
    [
        ("import numpy as np", "np.random.randint(10**9)"),
        ("import numpy.random", "numpy.random.sample()"),
        ("import numpy.linalg", "numpy.random.normal()"),
        ("import numpy.random as dice", "list(dice.permutation(30))"),
        ("from numpy import random", "random.default_rng().random()"),
        ("from numpy.random import choice", "choice(10**9)"),
    ],
)
@pytest.mark.parametrize("is_late", [False, True], ids=["at the top", "in run"])
def test_a_draw_in_an_exercise_file_follows_the_seed(tmp_path, statement, draw, is_late):
    line = f"self.result = {draw}"
    source = program(statement, line) if is_late else program(line, above=statement)

    def result(seed):
        kind = loaded(tmp_path, exercise1=source).Kind
        return run(AsyncEmulator, kind, 1, seed).devices[0].result

    assert result(1) == result(1) != result(2)


@pytest.mark.parametrize(
    "draw", [lambda: np.random.rand(), lambda: randint(10**9), lambda: default_rng().random()]
)
def test_a_draw_in_a_script_follows_the_seed(draw):
    assert of(draw, seed=1) == of(draw, seed=1) != of(draw, seed=2)


def test_a_seed_of_the_program_gives_numpys_usual_numbers():
    def draw():
        np.random.seed(42)
        return np.random.rand(), np.random.rand(), default_rng(7).random()

    assert of(draw) == draw()


def test_set_state_repeats_the_draws_since_get_state():
    def draw_twice():
        state = np.random.get_state()
        first = np.random.rand()
        np.random.set_state(state)
        return first, np.random.rand()

    first, second = of(draw_twice, seed=1)
    assert first == second == of(draw_twice, seed=1)[0]


DICE = """
import random
from emulators.Device import Device
IMPORT

class Dice(Device):
    def run(self):
        DRAW
        self.medium.log(random.random())
"""


@pytest.mark.parametrize("stepping", [(), ("--type", "stepping", "--no-gui")], ids=["run", "steps"])
def test_an_earlier_releases_recording_replays_with_draws_that_it_lacks(tmp_path, stepping):
    old, saved = tmp_path / "old.jsonl", tmp_path / "saved.jsonl"
    without_numpy = DICE.replace("IMPORT", "").replace("DRAW", "pass")
    command(*write_exercise(tmp_path, without_numpy), "--algorithm", "Dice", "--record", old)
    old.write_bytes(re.sub(rb',"release":"[^"]*"', b"", old.read_bytes()))
    draws = "numpy.random.rand(), numpy.random.default_rng()"
    write_exercise(tmp_path, DICE.replace("IMPORT", "import numpy").replace("DRAW", draws))

    assert command("--replay", old, "--exercises", tmp_path, "--record", saved).status == 0
    with mock.patch("sys.stdin", io.StringIO("exit\n")):
        for recording in (old, saved):
            replay = command("--replay", recording, "--exercises", tmp_path, *stepping)
            assert (replay.status, "something else" in replay.err) == (0, False)
