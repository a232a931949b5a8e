"""``random``, ``secrets`` and ``uuid`` are drawn through the choices of the run."""

import random
import secrets
import uuid
from random import choice, randint, shuffle

import pytest

from tests.framework.engine.stand_ins.calls_in_a_run import of

REAL = [random.Random]  # where no stand-in takes its place


def shuffled(items):
    shuffle(items)
    return items


DRAWS = {
    "random": lambda: random.random(),
    "randint": lambda: randint(1, 10**6),
    "gauss": lambda: random.gauss(0, 1),
    "choice": lambda: choice(range(10**6)),
    "sample": lambda: random.sample(range(10**6), 3),
    "shuffle": lambda: shuffled(list(range(50))),
    "getrandbits": lambda: random.getrandbits(100),
    "randbytes": lambda: random.randbytes(8),
    "Random": lambda: random.Random().random(),
    "SystemRandom": lambda: random.SystemRandom().random(),
    "many alternatives": lambda: random.randrange(10**40),
    "seed": lambda: (random.seed(42), random.seed(), random.random()),
    "token_hex": lambda: secrets.token_hex(),
    "secrets.choice": lambda: secrets.choice(range(10**6)),
    "uuid4": lambda: uuid.uuid4(),
    "uuid1": lambda: uuid.uuid1(),
}


@pytest.mark.parametrize("draw", DRAWS.values(), ids=DRAWS)
def test_the_seed_of_the_run_decides_every_draw_and_nothing_outside_of_it(draw):
    assert of(draw, seed=1) == of(draw, seed=1) != of(draw, seed=2)
    assert draw() != draw()


def test_a_seed_of_the_students_own_is_honoured():
    def drawn(generator):
        items = [1, 2, 3, 4]
        generator.shuffle(items)
        return [*(generator.randint(1, 6) for _ in range(20)), generator.random(), items]

    def seeded():
        random.seed(42)
        return drawn(random)

    assert of(seeded, seed=1) == of(seeded, seed=2) == drawn(REAL[0](42))
    assert of(lambda: drawn(random.Random(42))) == drawn(REAL[0](42))
