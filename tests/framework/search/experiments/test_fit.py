"""Naming the law of growth."""

import math
import random

import pytest

from emulators.search.experiments import fit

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
    return fit.fit_growth_rate(sizes, [[cost(n)] * 2 for n in sizes], variable)


def noisy(cost, sizes=SIZES, noise=0.05, seeds=20, seed=1):
    draws = random.Random(seed)
    return fit.fit_growth_rate(
        sizes, [[cost(n) * draws.gauss(1, noise) for _ in range(seeds)] for n in sizes]
    )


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


@pytest.mark.sampled(every=16)
@pytest.mark.parametrize("sizes", [SIZES, DOUBLING])
@pytest.mark.parametrize("growth", LAWS)
def test_each_law_is_mostly_named_through_noise_and_never_another(growth, sizes):
    named = [noisy(LAWS[growth], sizes, seed=seed).growth for seed in (2, 3)]
    assert growth in named
    assert set(named) <= {growth, ""}


@pytest.mark.parametrize(("sizes", "seeds"), [(SIZES, 20), ([4, 9, 16, 25, 36, 49], 5)])
def test_voting_sets_in_a_grid_grow_with_the_square_root(sizes, seeds):
    runs = [[maekawa(n, random.Random(seed)) for seed in range(seeds)] for n in sizes]
    assert fit.fit_growth_rate(sizes, runs).growth == "square root"


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(
    ("cost", "growth"),
    [
        (lambda n: sum(1 / i for i in range(1, n + 1)), "logarithmic"),
        (lambda n: sum(n / i for i in range(1, n + 1)), "n log n"),
        (lambda n: math.log2(math.factorial(n)), "n log n"),
        (lambda n: n * n // 3, "quadratic"),
    ],
)
def test_a_cost_without_noise_or_exact_formula_is_named_with_about(cost, growth):
    found = clean(cost)
    assert (found.growth, found.formula[:6]) == (growth, "about ")


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("cost", "verdict"),
    [
        (lambda n: 1 / n, "it decreases"),
        (lambda n: 100 - n, "it decreases"),
        (lambda n: min(n, 12), "it levels off"),
        (lambda n: n**1.5, "it grows like n^1.5"),
        (lambda n: n**3 - n, "it grows faster than n²"),
        (lambda n: 2**n, "it grows faster than n²"),
        (lambda n: n * n * math.log2(n), "it grows faster than n²"),
        (lambda n: n % 5, "it goes up and down"),
        (lambda n: 10 if n < 8 else 30, "it jumps"),
    ],
)
def test_a_cost_without_a_law_is_told_what_it_does(cost, verdict):
    assert clean(cost) == ("", "", f"no growth rate fits: {verdict}", ())


def test_three_sizes_are_too_few():
    doubt = "cannot tell from 3 sizes: measure at least 5"
    assert clean(lambda n: n, [3, 9, 27]) == ("", "", doubt, tuple(LAWS))


def test_one_step_of_a_logarithm_is_not_a_constant():
    found = clean(lambda n: math.ceil(math.log2(n)), range(17, 33))
    assert found.doubt == "cannot tell from n = 17 to 32: measure up to 200"


def test_a_term_that_noise_explains_is_left_out():
    assert noisy(lambda n: 30 * n, seed=3).formula in ("about 29.9n", "about 30n", "about 30.1n")


def test_measuring_as_far_as_advised_settles_a_doubt():
    first = noisy(LAWS["n log n"], range(3, 13), seeds=10, seed=3)
    assert "n log n" in first.possible_growths
    largest = int(first.doubt.split("measure up to ")[1])
    sizes = range(3, largest + 1, largest // 10)
    assert noisy(LAWS["n log n"], sizes, seeds=10, seed=3).growth == "n log n"


@pytest.mark.slow
def test_a_random_walk_of_each_seed_is_not_taken_for_a_bend():
    for seed in range(5):
        draws = random.Random(seed)
        steps = [[draws.expovariate(1) for _ in range(30)] for _ in range(5)]
        runs = [[sum(walk[:n]) for walk in steps] for n in SIZES]
        assert "linear" in fit.fit_growth_rate(SIZES, runs).possible_growths


def test_failed_runs_are_left_out():
    assert (
        fit.fit_growth_rate(SIZES, [[None, 2 * n, None if n % 2 else 2 * n] for n in SIZES]).formula
        == "2n"
    )


def test_a_long_variable_is_set_off_from_its_factor():
    assert clean(lambda n: 2 * n * n + n, variable="load").formula == "2·load² + load"


@pytest.mark.parametrize("unit", [1e300, 1e-300])
def test_the_unit_does_not_change_the_law(unit):
    assert noisy(lambda n: unit * n * n, seed=3).growth == "quadratic"


def test_a_short_staircase_that_matches_a_formula_by_luck_is_not_named():
    assert clean(lambda n: round(math.log2(n)), [3, 6, 9, 12, 15]).doubt.startswith("cannot tell")


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("rounded", [round, math.floor, math.ceil])
def test_a_law_that_is_rounded_to_whole_numbers_is_named(rounded):
    assert clean(lambda n: rounded(n * math.log2(n))).growth == "n log n"


def test_an_exact_polynomial_needs_only_a_factor_of_two():
    assert clean(lambda n: n * (n - 1), range(10, 21)).formula == "n² - n"
    assert not clean(lambda n: n * math.ceil(math.log2(n)), range(17, 33)).growth


def test_means_that_fall_are_called_so_even_if_they_are_few():
    rounds = {6: 20, 8: 15, 10: 14, 14: 12, 24: 11}
    assert clean(rounds.get, list(rounds)).doubt == "no growth rate fits: it decreases"


def test_a_curve_that_doubles_is_not_offered_two_laws_that_fit_worse():
    assert "2^n" in clean(lambda n: 2**n, range(1, 7)).doubt


def test_a_noisy_constant_says_how_much_growth_it_may_hide():
    found = noisy(lambda n: 10_000 + n, noise=0.1)
    assert (found.growth, found.doubt) == ("constant", "the noise may hide growth by up to 10 %")


@pytest.mark.slow
@pytest.mark.parametrize("factor", [3, 5, 10])
def test_a_line_plus_a_logarithm_is_not_called_a_square_root_without_a_doubt(factor):
    for seed in range(5):
        found = noisy(lambda n: n + factor * math.log2(n), noise=0.1, seeds=10, seed=seed)
        assert found.growth in ("", "linear") or "logarithm" in found.doubt


@pytest.mark.slow
def test_a_doubt_names_every_law_that_is_left():
    fits = (noisy(lambda n: n, noise=0.2, seeds=10, seed=seed) for seed in range(12))
    three = ("linear", "n log n", "quadratic")
    doubts = {found.doubt.partition(":")[0] for found in fits if found.possible_growths == three}
    assert doubts == {"cannot tell n from n log n or n²"}


@pytest.mark.slow
def test_a_noisy_curve_that_levels_off_is_not_called_logarithmic():
    for seed in range(4):
        assert not noisy(lambda n: 1 - 1 / n, noise=0.1, seeds=10, seed=seed).growth
