"""Naming the law of growth."""

import math
import random

import pytest

from emulators.experiments import fit

SIZES = range(3, 31)
DOUBLING = [4, 8, 16, 32, 64, 128, 256]
LAWS = {
    "constant": lambda n: 7,
    "logarithmic": math.log2,
    "square root": math.sqrt,
    "linear": lambda n: n,
    "n log n": lambda n: n * math.log2(n),
    "quadratic": lambda n: n * n,
}


def clean(cost, sizes=SIZES, variable="n"):
    return fit.fit(sizes, [[cost(n)] * 2 for n in sizes], variable)


def noisy(cost, sizes=SIZES, noise=0.05, seeds=20, seed=1):
    draws = random.Random(seed)
    return fit.fit(sizes, [[cost(n) * draws.gauss(1, noise) for _ in range(seeds)] for n in sizes])


def maekawa(n, draws):
    width = math.ceil(math.sqrt(n))
    devices = draws.choices(range(n), [1.6 - 0.6 * i / n for i in range(n)], k=25)
    voters = [
        j for i in devices for j in range(n) if j // width == i // width or (j - i) % width == 0
    ]
    return 3 * len(voters) / len(devices)


@pytest.mark.parametrize(
    ("cost", "growth", "formula"),
    [
        (lambda n: 0, "constant", "0"),
        (lambda n: -3, "constant", "-3"),
        (lambda n: 2 * n - 2, "linear", "2n - 2"),
        (lambda n: n / 3, "linear", "n/3"),
        (lambda n: n // 2 + 1, "linear", "⌊n/2⌋ + 1"),
        (lambda n: n * (n - 1) / 2, "quadratic", "0.5n² - 0.5n"),
        (lambda n: n + n * n / 100, "quadratic", "0.01n² + n"),
        (lambda n: 100 + math.log2(n), "logarithmic", "log₂ n + 100"),
        (lambda n: n * math.ceil(math.log2(n)), "n log n", "n⌈log₂ n⌉"),
    ],
)
def test_exact_values_get_their_formula(cost, growth, formula):
    assert clean(cost) == (growth, formula, "", (growth,))


@pytest.mark.parametrize("sizes", [SIZES, DOUBLING])
@pytest.mark.parametrize("growth", LAWS)
def test_each_law_is_named_through_noise(growth, sizes):
    assert noisy(LAWS[growth], sizes).growth == growth


@pytest.mark.parametrize(("sizes", "seeds"), [(SIZES, 20), ([4, 9, 16, 25, 36, 49], 5)])
def test_voting_sets_in_a_grid_grow_with_the_square_root(sizes, seeds):
    runs = [[maekawa(n, random.Random(seed)) for seed in range(seeds)] for n in sizes]
    assert fit.fit(sizes, runs).growth == "square root"
