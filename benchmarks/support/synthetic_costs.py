"""Cost functions with known growth rates, and models of measurement noise, for `laws`."""

from __future__ import annotations

import math
from collections.abc import Callable
from functools import cache
from typing import NamedTuple

import numpy as np
from numpy.random import Generator

from emulators.search.experiments.growth_curves import Array

NoiseModel = Callable[[Generator, Array, float], Array]
"""Turns the true costs at all sizes, and a relative noise level, into one seed's measurements."""


class CostFunction(NamedTuple):
    """The cost of a synthetic program for n devices, and the growth rate that a fit should name."""

    name: str
    growth_rate: str
    """One of the six growth rates that the fit knows, or an empty string if none applies."""
    evaluate: Callable[[int], float]


def harmonic_number(n: int) -> float:
    """Return 1 + 1/2 + … + 1/n."""
    return sum(1 / i for i in range(1, n + 1))


def ceil_log(n: int, base: int = 2) -> int:
    """Return the logarithm of n, rounded up."""
    # The tolerance keeps a rounding error from pushing an exact power up to the next integer.
    return math.ceil(math.log(n, base) - 1e-9)


def sum_tree_depths(n: int) -> int:
    """Return the sum of the depths of all nodes in a complete binary tree with n nodes."""
    return sum(node.bit_length() - 1 for node in range(1, n + 1))


@cache
def count_grid_quorum_messages(n: int) -> float:
    """Return the mean messages per entry if a quorum is a row and a column of a square grid."""
    width = math.ceil(math.sqrt(n))
    rows, columns = np.divmod(np.arange(n), width)
    row_sizes = np.bincount(rows)[rows]
    column_sizes = np.bincount(columns)[columns]
    quorum_sizes = row_sizes + column_sizes - 1
    return 3 * float(np.mean(quorum_sizes))  # a request, a grant and a release for each member


BASIC_COSTS = (
    CostFunction("7", "constant", lambda n: 7),
    CostFunction("3 log n", "logarithmic", lambda n: 3 * math.log2(n)),
    CostFunction("4√n", "square root", lambda n: 4 * math.sqrt(n)),
    CostFunction("2n", "linear", lambda n: 2 * n),
    CostFunction("n log n", "n log n", lambda n: n * math.log2(n)),
    CostFunction("n²", "quadratic", lambda n: n * n),
)
TEXTBOOK_COSTS = (
    CostFunction("n·Hₙ", "n log n", lambda n: n * harmonic_number(n)),
    CostFunction("log n!", "n log n", lambda n: math.lgamma(n + 1) / math.log(2)),
    CostFunction("n(n - 1)/2", "quadratic", lambda n: n * (n - 1) / 2),
    CostFunction("(n - 1)⌈log n⌉", "n log n", lambda n: (n - 1) * ceil_log(n)),
    CostFunction("sum of depths", "n log n", sum_tree_depths),
    CostFunction("Hₙ", "logarithmic", harmonic_number),
    CostFunction("⌈log n⌉", "logarithmic", ceil_log),
    CostFunction("2n - 2", "linear", lambda n: 2 * n - 2),
    CostFunction("grid quorum", "square root", count_grid_quorum_messages),
    CostFunction("6√n - 3", "square root", lambda n: 6 * math.sqrt(n) - 3),
)
SMALL_LEADING_TERM_COSTS = (
    CostFunction("1000 + n", "linear", lambda n: 1000 + n),
    CostFunction("n + n²/100", "quadratic", lambda n: n + n * n / 100),
    CostFunction("100 + log n", "logarithmic", lambda n: 100 + math.log2(n)),
)
COSTS_WITHOUT_KNOWN_RATE = (
    CostFunction("n^1.5", "", lambda n: n**1.5),
    CostFunction("n³", "", lambda n: n**3),
    CostFunction("2ⁿ", "", lambda n: 2.0**n),
    CostFunction("n² log n", "", lambda n: n * n * math.log2(n)),
    CostFunction("1/n", "", lambda n: 1 / n),
    CostFunction("1 - 1/n", "", lambda n: 1 - 1 / n),
    CostFunction("min(n, 12)", "", lambda n: min(n, 12)),
    CostFunction("n mod 5", "", lambda n: n % 5),
    CostFunction("a jump", "", lambda n: 10 if n < 14 else 30),
)
HELD_OUT_COSTS = (
    CostFunction("40", "constant", lambda n: 40),
    CostFunction("2⌈log₃ n⌉ + 1", "logarithmic", lambda n: 2 * ceil_log(n, base=3) + 1),
    CostFunction("mean depth", "logarithmic", lambda n: (sum_tree_depths(n) + n) / n),
    CostFunction("√(πn/2) + 2/3", "square root", lambda n: math.sqrt(math.pi * n / 2) + 2 / 3),
    CostFunction("⌈√(2n)⌉", "square root", lambda n: math.ceil(math.sqrt(2 * n))),
    CostFunction("3n + 2⌈log n⌉", "linear", lambda n: 3 * n + 2 * ceil_log(n)),
    CostFunction("⌊2n/3⌋ + 1", "linear", lambda n: 2 * n // 3 + 1),
    CostFunction("quicksort", "n log n", lambda n: 2 * (n + 1) * harmonic_number(n) - 4 * n),
    CostFunction("merge sort", "n log n", lambda n: n * ceil_log(n) - 2 ** ceil_log(n) + 1),
    CostFunction("⌊n²/4⌋ + 3n", "quadratic", lambda n: n * n // 4 + 3 * n),
    CostFunction("n²(n - 1)", "", lambda n: n * n * (n - 1)),
    CostFunction("1.3ⁿ", "", lambda n: 1.3**n),
    CostFunction("n/(n + 4)", "", lambda n: n / (n + 4)),
)


def add_no_noise(rng: Generator, costs: Array, level: float) -> Array:
    """Return the exact costs."""
    return costs


def add_relative_noise(rng: Generator, costs: Array, level: float) -> Array:
    """Multiply each cost by a normally distributed factor."""
    return costs * rng.normal(1, level, len(costs))


def add_absolute_noise(rng: Generator, costs: Array, level: float) -> Array:
    """Add normally distributed errors, which are equally large at all sizes."""
    return costs + rng.normal(0, level * np.median(costs), len(costs))


def add_poisson_noise(rng: Generator, costs: Array, level: float) -> Array:
    """Draw Poisson counts, in a unit that gives the median cost this relative noise level."""
    unit = float(np.median(costs) * level**2)
    expected_counts = np.minimum(costs / unit, 1e15)  # NumPy rejects much larger means.
    return rng.poisson(expected_counts).astype(float) * unit


def add_binomial_noise(rng: Generator, costs: Array, level: float) -> Array:
    """Scale each cost by the heads in a series of coin flips, relative to the expected half."""
    flips = round(level**-2)
    heads = rng.binomial(flips, 0.5, len(costs))
    return costs * heads * 2 / flips


def add_geometric_noise(rng: Generator, costs: Array, level: float) -> Array:
    """Add skewed relative errors, like those of the number of attempts until a success."""
    success_probability = 0.2
    mean_attempts = 5
    standard_deviation = 4.5
    attempts = rng.geometric(success_probability, len(costs))
    return costs * (1 + level * (attempts - mean_attempts) / standard_deviation)


def add_random_walk(rng: Generator, costs: Array, level: float) -> Array:
    """Add errors that accumulate from size to size, and reach the noise level at the median."""
    increments = np.abs(np.diff(costs, prepend=0))
    errors = np.cumsum(rng.normal(0, np.sqrt(increments)))
    median_deviation = np.sqrt(np.median(np.cumsum(increments)))
    scale = float(level * np.median(costs) / median_deviation)
    return costs + errors * scale


def add_shared_factor(rng: Generator, costs: Array, level: float) -> Array:
    """Multiply all costs by the same random factor, which varies only a little between sizes."""
    shared_factor = rng.normal(1, level)
    variations = rng.normal(0, level / 4, len(costs))
    return costs * (shared_factor + variations)


def add_shared_offset(rng: Generator, costs: Array, level: float) -> Array:
    """Add the same random offset to all costs, which varies only a little between sizes."""
    shared_offset = rng.normal()
    variations = rng.normal(0, 0.25, len(costs))
    scale = float(level * np.median(costs))
    return costs + scale * (shared_offset + variations)


def add_outliers(rng: Generator, costs: Array, level: float) -> Array:
    """Add relative noise, and make one measurement in a hundred ten times as large."""
    measurements = add_relative_noise(rng, costs, level)
    is_outlier = rng.random(len(costs)) < 0.01
    return np.where(is_outlier, 10 * measurements, measurements)


def add_rounding_noise(rng: Generator, costs: Array, level: float) -> Array:
    """Add errors of about half a unit, whatever the level, and round to integers."""
    return np.round(costs + rng.normal(0, 0.5, len(costs)))


def add_log_normal_noise(rng: Generator, costs: Array, level: float) -> Array:
    """Multiply each cost by a log-normally distributed factor."""
    return costs * rng.lognormal(0, level, len(costs))


def add_heavy_tailed_noise(rng: Generator, costs: Array, level: float) -> Array:
    """Add relative errors from Student's t-distribution with three degrees of freedom."""
    standard_deviation = 1.7
    errors = rng.standard_t(df=3, size=len(costs))
    return costs * (1 + level * errors / standard_deviation)


def add_drift(rng: Generator, costs: Array, level: float) -> Array:
    """Add relative errors that change slowly from one size to the next."""
    errors = [rng.normal()]
    while len(errors) < len(costs):
        # These weights keep the variance at 1, because 0.8² + 0.6² = 1.
        errors.append(0.8 * errors[-1] + 0.6 * rng.normal())
    return costs * (1 + level * np.array(errors))


COMMON_NOISE_MODELS = (
    add_relative_noise,
    add_absolute_noise,
    add_poisson_noise,
    add_binomial_noise,
    add_geometric_noise,
    add_random_walk,
    add_shared_factor,
    add_shared_offset,
)
HELD_OUT_NOISE_MODELS = (add_log_normal_noise, add_heavy_tailed_noise, add_drift)
